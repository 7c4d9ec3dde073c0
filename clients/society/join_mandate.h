/* join_mandate.h - the mandate that an agent gets when it joins a society. */
#ifndef SOCIETY_JOIN_MANDATE_H
#define SOCIETY_JOIN_MANDATE_H

#include "internal.h"

struct society_mandate {
    const char *text;    /* what a new agent directory gets; lent from the tool's arena */
    bool offline;        /* that text allows it */
    const char *warning; /* what the proposed mandate lets the agent do; or NULL */
};

/** Sets io->warning. MK_EINVALID: the inviter's proposal is no mandate. */
int society_mandate_review(struct society_mandate *io, struct mk_str proposed,
                           struct mk_fault *reterr);
/** Sets io->text and io->offline.  Returns an exit status. */
int society_mandate_choose(struct coa_tool *t, struct society_mandate *io, struct mk_str proposed,
                           bool is_job);
/** Changes an existing mandate only where a flag says so. Returns an exit status. */
int society_mandate_change(struct coa_tool *t, const char *path);

#endif
