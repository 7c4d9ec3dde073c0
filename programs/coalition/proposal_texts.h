/* proposal_texts.h - what `host agree` shows of each kind of proposal (host/proposal_kinds.h).
 * The table is in node/proposal_texts.c. */
#ifndef PROGRAMS_PROPOSAL_TEXTS_H
#define PROGRAMS_PROPOSAL_TEXTS_H

#include "present.h"
#include "host/proposal_kinds.h"

#include <internal/peer_status.h>

struct proposal_text {
    const struct proposal_kind *kind;
    /** Appends whole lines that say what agreeing does. After an error the owner
     * cannot agree. The caller indents the text, and escapes its control characters. */
    int (*describe)(const struct proposal_site *s, struct mk_buf *out,
                    const struct mk_proposal_view *v, struct mk_bytes content,
                    struct mk_fault *reterr);
    /** What `host agree` says once a quorum has agreed. NULL: it waits for the outcome. */
    const char *afterwards;
};
extern const struct proposal_text access_text, finish_text, program_proposal_text, recovery_text;
extern const struct proposal_text host_change_text, quorum_text, rotation_proposal_text,
    upgrade_text;

/** NULL: this program does not know it. */
const struct proposal_text *proposal_text_of(struct mk_str kind);
/** That committee in s->status, unless it is retired; lent, or mk_no_component. */
const struct mk_component_status *proposal_site_component(const struct proposal_site *s,
                                                          const struct mk_id *deployment);

#endif
