/* undecided.h - explains a run that is neither skipped nor agreed yet (internal/apply.h). */
#ifndef GROUP_UNDECIDED_H
#define GROUP_UNDECIDED_H

#include "group/group.h"
#include "group/parts/parts.h"
#include "state/runs.h"

struct mk_undecided {
    struct mk_run_place place;
    bool own;            /* this member has abandoned it */
    unsigned unfinished; /* members known to have abandoned it in some attempt */
    bool blocks;         /* too few are left for a quorum of results, so writes wait */
};

/** This member's earliest doubt, or else a run on which another has voted. false: there is none. */
bool mk_group_undecided(const struct mk_group *g, struct mk_undecided *ret);
/** Says why this member answers no writes, if such a run is the cause. Callers see this text, so it
 * leaves out how the run ended. only_blocking: not if the others can do without this member. */
bool mk_undecided_why(const struct mk_group *g, char ret[MK_REASON_MAX], bool only_blocking);
const struct mk_state *mk_group_state(const struct mk_group *g);

#endif
