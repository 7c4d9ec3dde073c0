/* ballot.h - orders, the votes on them, and the messages of the conversation "removal"
 * (spec/trust.md, "Removal"). Pure. */
#ifndef GROUP_BALLOT_H
#define GROUP_BALLOT_H

#include "consensus/consensus.h"
#include "group/core/wire.h"

MK_OPTION_DECLARE(mk_opt_order_roster, mk_roster)
MK_OPTION_DECLARE(mk_opt_order_change, mk_roster_change)
MK_OPTION_DECLARE(mk_opt_order_sealed, mk_sealed)
MK_OPTION_DECLARE(mk_opt_order_signature, mk_signature)

#define MK_VOTER_TABLE(F, S) \
    F(S, mk_peer, peer)      \
    F(S, mk_u64, raft_id)
MK_STRUCT_DECLARE(mk_voter, MK_VOTER_TABLE)
MK_SEQ_DECLARE(mk_voters, mk_voter) /* sorted by peer */

/* The log is kept up to `point`. In an epoch without a sealed point that is the end of the epoch
 * before, and `change` is the entry that follows it. `wish` is the roster that the owners ask for.
 * `next` is the same, or that of a Propose which a member says is at the point. */
#define MK_REMOVAL_ORDER_TABLE(F, S)                           \
    F(S, mk_log_point, point)                                  \
    F(S, mk_opt_order_change, change)                          \
    F(S, mk_roster, next)                                      \
    F(S, mk_roster, wish)                                      \
    F(S, mk_voters, voters) /* the first Raft configuration */ \
    F(S, mk_bool, frees)    /* voters that came with an empty disk may sign */
MK_STRUCT_DECLARE(mk_removal_order, MK_REMOVAL_ORDER_TABLE)

/* Confirmations or acceptances of one round. `seals` are those of the order's point. */
#define MK_BALLOT_TABLE(F, S)       \
    F(S, mk_u64, round)             \
    F(S, mk_removal_order, order)   \
    F(S, mk_peer_signatures, seals) \
    F(S, mk_peer_signatures, signatures)
MK_STRUCT_DECLARE(mk_ballot, MK_BALLOT_TABLE)
MK_OPTION_DECLARE(mk_opt_ballot, mk_ballot)

/* What a member stores. Ballots stay when their epoch is over. */
#define MK_REMOVAL_RECORD_TABLE(F, S)                                                \
    F(S, mk_u64, generation)          /* the epoch in which its Raft began, or 0 */  \
    F(S, mk_opt_order_change, change) /* the newest that is certified, */            \
    F(S, mk_opt_order_roster, before) /* and the roster that it ended */             \
    F(S, mk_id, wish)                 /* id of the roster that its owner asks for */ \
    F(S, mk_opt_ballot, confirmed)    /* its own confirmation */                     \
    F(S, mk_opt_ballot, lock)         /* a quorum's, which it has accepted */        \
    F(S, mk_opt_ballot, decision)     /* a quorum's acceptances */
MK_STRUCT_DECLARE(mk_removal_record, MK_REMOVAL_RECORD_TABLE)

/* All that a member has to say; sent whole whenever it changes. */
#define MK_STANCE_TABLE(F, S)                                                               \
    F(S, mk_removal_record, record)                                                         \
    F(S, mk_u64, raft_id)                    /* 0: it has no Founding */                    \
    F(S, mk_bool, paused)                    /* for the newest certified roster's epoch */  \
    F(S, mk_bool, vouched)                   /* it may have signed a change that ends it */ \
    F(S, mk_opt_order_sealed, sealed)        /* its highest point there, while paused */    \
    F(S, mk_opt_order_roster, proposed)      /* if that is a Propose */                     \
    F(S, mk_opt_order_signature, acceptance) /* of its lock */                              \
    F(S, mk_opt_order_signature, vouch)      /* under the change that was decided */
MK_STRUCT_DECLARE(mk_stance, MK_STANCE_TABLE)

/* Entries from an index on. Where that is 0, or they are gone: this chunk of the snapshot. */
#define MK_LOG_WANT_TABLE(F, S) \
    F(S, mk_u64, from)          \
    F(S, mk_u64, chunk)         \
    F(S, mk_wire_tickets, tickets)
MK_STRUCT_DECLARE(mk_log_want, MK_LOG_WANT_TABLE)

#define MK_LOG_ITEM_TABLE(F, S) \
    F(S, mk_bool, command)      \
    F(S, mk_wire_raft, bytes)
MK_STRUCT_DECLARE(mk_log_item, MK_LOG_ITEM_TABLE)
MK_SEQ_DECLARE(mk_log_items, mk_log_item)

/* Without items: the sender cannot help. */
#define MK_LOG_SLICE_TABLE(F, S) \
    F(S, mk_u64, from)           \
    F(S, mk_log_items, items)
MK_STRUCT_DECLARE(mk_log_slice, MK_LOG_SLICE_TABLE)

#define MK_SEALED_CHUNK_TABLE(F, S) \
    F(S, mk_sealed, sealed)         \
    F(S, mk_u64, chunk)             \
    F(S, mk_bool, last)             \
    F(S, mk_wire_chunk, bytes)
MK_STRUCT_DECLARE(mk_sealed_chunk, MK_SEALED_CHUNK_TABLE)

/* Abandoned, from protocol 6 on: a hash of the runs that the sender would skip; ZERO: none. */
#define MK_REMOVAL_MESSAGE_TABLE(F, S)     \
    F(S, Stance, 0, mk_stance, stance)     \
    F(S, Want, 1, mk_log_want, want)       \
    F(S, Entries, 2, mk_log_slice, slice)  \
    F(S, Chunk, 3, mk_sealed_chunk, chunk) \
    F(S, Abandoned, 4, mk_id, abandoned)
MK_ENUM_DECLARE(mk_removal_message, MK_REMOVAL_MESSAGE_TABLE)

enum mk_vote { MK_VOTE_CONFIRM, MK_VOTE_ACCEPT };

/** H("mosaik.order.v1" || pc(Order)): what owners compare. */
struct mk_id mk_removal_order_id(const struct mk_removal_order *o);
uint64_t mk_removal_order_epoch(const struct mk_removal_order *o); /* that it ends */
/** Could `next` follow that roster, under a trust? */
bool mk_removal_order_continues(const struct mk_roster *next, const struct mk_roster *roster);
/** Its voters as a Raft configuration. MK_EINVALID: they make none, or are not of its roster. */
int mk_removal_order_configuration(const struct mk_removal_order *o, struct mk_configuration *ret);

void mk_ballot_sign(const struct mk_ballot *b, struct mk_signature *ret, enum mk_vote vote,
                    const struct mk_key *key);
bool mk_ballot_is_signed(const struct mk_ballot *b, enum mk_vote vote,
                         const struct mk_peer_signature *s);
/** Does it end that roster's epoch, with such votes of a quorum and of nobody else? */
bool mk_ballot_has_quorum(const struct mk_ballot *b, enum mk_vote vote,
                          const struct mk_roster *roster, const struct mk_trust *trust);
bool mk_ballot_is_like(const struct mk_ballot *a, const struct mk_ballot *b); /* round and order */

#endif
