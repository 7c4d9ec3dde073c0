/* removal.h - changing a roster without a leader, where a minority may lie
 * (docs/how-to/removal.md). Only committees that are still on Raft need it.
 *
 * Each of a quorum of owners asks their own member for the same change, again and again. The
 * members propose an order, and on Raft they pause. Each owner then confirms its hash. */
#ifndef MOSAIK_REMOVAL_H
#define MOSAIK_REMOVAL_H

#include <mosaik/network.h>
#include <mosaik/roster.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_REMOVAL_ASK_MS \
    600000u /* a request that is neither repeated nor confirmed lasts so long */

enum mk_removal_action {
    MK_REMOVAL_LOOK = 0,     /* changes nothing: the answer has the roster */
    MK_REMOVAL_ASK = 1,      /* for the change */
    MK_REMOVAL_WITHDRAW = 2, /* the request; a member that has confirmed stays paused */
};

MK_SEQ_DECLARE(mk_removal_peers, mk_peer) /* in any order; may be empty */

/** With both lists empty the same members begin a new epoch, unless `epoch` is over. */
#define MK_REMOVAL_REQUEST_TABLE(F, S)               \
    F(S, mk_id, deployment)                          \
    F(S, mk_u8, action) /* enum mk_removal_action */ \
    F(S, mk_u64, epoch) /* of the first answer */    \
    F(S, mk_removal_peers, leaving)                  \
    F(S, mk_removal_peers, joining)                  \
    F(S, mk_id, confirmed) /* the order that the owner agrees to; ZERO: none yet */
MK_STRUCT_DECLARE(mk_removal_request, MK_REMOVAL_REQUEST_TABLE)

enum mk_removal_step {
    MK_REMOVAL_IDLE = 0,       /* nothing is asked of this member */
    MK_REMOVAL_GATHERING = 1,  /* it waits for other owners to ask */
    MK_REMOVAL_PROPOSED = 2,   /* it waits for its owner to confirm `order` */
    MK_REMOVAL_CONFIRMED = 3,  /* it waits for other owners to confirm */
    MK_REMOVAL_REBUILDING = 4, /* the order is decided */
    MK_REMOVAL_RESUMING = 5,   /* the change is certified */
    MK_REMOVAL_DONE = 6,       /* the new roster seals, or this member has left it */
};

/** `order`, `entry` and `next` are set while an order is proposed or confirmed. `next` is another
 * roster than was asked for where an earlier change must be completed first. */
#define MK_REMOVAL_PROGRESS_TABLE(F, S)                                  \
    F(S, mk_u8, step)       /* enum mk_removal_step */                   \
    F(S, mk_text, note)     /* what it waits for, and what would help */ \
    F(S, mk_roster, roster) /* the newest that is certified */           \
    F(S, mk_id, order)                                                   \
    F(S, mk_u64, entry) /* the log is kept up to here */                 \
    F(S, mk_removal_peers, next)
MK_STRUCT_DECLARE(mk_removal_progress, MK_REMOVAL_PROGRESS_TABLE)

/** Sends the request to the member at address ("PEER@HOST:PORT"), signed with that member's key.
 * n must have another key. Blocks. ret is lent from the arena.
 *
 * MK_EREFUSED with the rule and what to do; MK_EUNREACHABLE, MK_ETIMEDOUT: ask again. */
int mk_node_remove(struct mk_network *n, struct mk_removal_progress *ret, struct mk_str address,
                   const struct mk_removal_request *request, const struct mk_key *key,
                   uint32_t timeout_ms, struct mk_arena *arena, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_REMOVAL_H */
