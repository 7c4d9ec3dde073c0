/* host_additions.h - the side of `host agree` of host/additions.h. */
#ifndef PROGRAMS_HOST_ADDITIONS_H
#define PROGRAMS_HOST_ADDITIONS_H

#include "proposal_texts.h"
#include "host/additions.h"

#include <coalition/bind.h>

/** What one description has said would run. All zero is valid. */
struct host_additions {
    struct mk_buf deployments; /* struct mk_id */
    bool adopts_program;       /* the node must be restarted with this command's program */
};

/** Could the node found that organism? MK_EEXISTS: the node runs it, or has run it. MK_ENOTFOUND:
 * it lacks the program. MK_ENOTSUP: this program may not become the node's. */
int host_additions_offer(const struct proposal_site *s, const struct coa_component *added,
                         struct mk_fault *reterr);
/** Stores the consent to s->additions, and the program that they need. A status. */
int host_additions_accept(const struct proposal_site *s, const struct mk_id *proposal);

#endif
