/* proposal_state.h - how far a proposal is on one node (spec/proposals.md). It is not installed. */
#ifndef INTERNAL_PROPOSAL_STATE_H
#define INTERNAL_PROPOSAL_STATE_H

#include <mosaik/bytes.h>

#include <stdbool.h>

/* X(constant, name in a status). A row's position travels and is stored, so rows are appended. */
#define MK_PROPOSAL_STATE_MAP(X)                                                                   \
    X(OPEN, "open")                     /* and none of the later states applies */                 \
    X(DONE, "done")                     /* it has ended, and was carried out */                    \
    X(NOT_DONE, "not_done")             /* it has ended without that */                            \
    X(CANCELLED, "cancelled")           /* its proposer has ended it */                            \
    X(UNCERTIFIED, "uncertified")       /* the rosters have changed, but do not serve yet */       \
    X(STALLED, "stalled")               /* the same, and writes are blocked */                     \
    X(LACKS_MODULE, "lacks_module")     /* an upgrade's module has not arrived */                  \
    X(READY, "ready")                   /* an upgrade needs nothing but a running committee */     \
    X(DECIDED, "decided")               /* a rotation has its quorum; the operator is next */      \
    X(NEEDS_OWNER, "needs_owner")       /* the same, but this node needs its owner's consent */    \
    X(ABSENT, "absent")                 /* a rotation has begun without this node */               \
    X(RETIRING, "retiring")             /* this node signs the marker of an old deployment */      \
    X(COMPLETE, "complete")             /* a rotation is complete, but a change of hosts is not */ \
    X(LACKS_ADDITION, "lacks_addition") /* the same, but an added organism does not run here */    \
    X(ENDED_ELSEWHERE, "ended_elsewhere") /* its component is down here, so only the others know   \
                                           */

enum mk_proposal_state {
#define MK_PROPOSAL_STATE_X(constant, name) MK_PROPOSAL_##constant,
    MK_PROPOSAL_STATE_MAP(MK_PROPOSAL_STATE_X)
#undef MK_PROPOSAL_STATE_X
        MK_PROPOSAL_STATES
};

/** Has it ended without being carried out? */
static inline bool mk_proposal_has_failed(enum mk_proposal_state s)
{
    return s == MK_PROPOSAL_NOT_DONE || s == MK_PROPOSAL_CANCELLED;
}

static inline bool mk_proposal_has_ended(enum mk_proposal_state s)
{
    return s == MK_PROPOSAL_DONE || mk_proposal_has_failed(s);
}

/** Static. */
const char *mk_proposal_state_name(enum mk_proposal_state s);
/** For a proposal that ended before 0.7.0, of which only the note is stored. */
enum mk_proposal_state mk_proposal_state_from_older(struct mk_str note);

#endif
