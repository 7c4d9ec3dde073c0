/* finish_kind.h - proposals of the kind "finish": some committees are to begin the protocol and the
 * revision that a quorum of their hosts runs, without the others (spec/proposals.md). */
#ifndef HOST_FINISH_KIND_H
#define HOST_FINISH_KIND_H

#include "host/proposal_kinds.h"

/** The body has one for each committee of the header. A module's revision is 0. */
#define FINISH_GOAL_TABLE(F, S) \
    F(S, mk_u16, protocol)      \
    F(S, mk_u16, revision)
MK_STRUCT_DECLARE(finish_goal, FINISH_GOAL_TABLE)
MK_SEQ_DECLARE(finish_goals, finish_goal)

extern const struct proposal_kind finish_kind;

/** *ret is lent from a. MK_EMALFORMED. */
[[nodiscard]] int finish_kind_read(struct finish_goals *ret, const struct mk_proposal_header *h,
                                   struct mk_arena *a, struct mk_fault *reterr);

#endif
