/* state.h - the broker's replicated state, shared by its files.
 *
 *   machine.c   what it observes     sales.c   from a lot to its coupons
 *   requests.c  from a pool to results and wages     settle.c  what a request's votes amount to
 *   wages.c     who gets what of a coupon's worth */
#ifndef ORGANISMS_BROKER_STATE_H
#define ORGANISMS_BROKER_STATE_H

#include "broker/prompt.h"
#include "span/observer.h"

/** A coupon stays spent as long as its mint is in use, so `broker sell` stops here. */
#define BROKER_SPENT_MAX (1u << 20)
#define BROKER_SPENT_REMEDY "replace the mint, as the broker's runbook says"

#define BROKER_VOTE_TABLE(F, S)                            \
    F(S, mk_u8, worker)                                    \
    F(S, broker_outcome, outcome) /* Agreed or Declined */ \
    F(S, mk_evidence_pointer, of)
MK_STRUCT_DECLARE(broker_vote, BROKER_VOTE_TABLE)
MK_SEQ_DECLARE(broker_votes, broker_vote) /* in the order of the log */

/** It outlives its result until the slot's case ends, so that slower workers are counted too. */
#define BROKER_REQUEST_TABLE(F, S)  \
    F(S, mk_u64, slot)              \
    F(S, mk_u16, prompt)            \
    F(S, mk_id, id)                 \
    F(S, mk_b16, seed)              \
    F(S, mk_evidence_pointer, pool) \
    F(S, mk_bool, published)        \
    F(S, broker_votes, votes)
MK_STRUCT_DECLARE(broker_request, BROKER_REQUEST_TABLE)

#define BROKER_HOLD_TABLE(F, S) \
    F(S, mk_b16, seed)          \
    F(S, mk_id, request)
MK_STRUCT_DECLARE(broker_hold, BROKER_HOLD_TABLE)

#define BROKER_PURCHASE_TABLE(F, S)                                  \
    F(S, mk_id, lot)                                                 \
    F(S, mk_peer, buyer)                                             \
    F(S, mk_u16, quantity)                                           \
    F(S, mk_u64, microusd)                                           \
    F(S, mk_bool, paid)                                              \
    F(S, mk_opt_id, issue)       /* the id of its only Issue */      \
    F(S, broker_points, blinded) /* until they are minted */         \
    F(S, mk_u64, due_ms)         /* of the job that asks for that */ \
    F(S, mk_u64, minted)         /* the index in `mint`, or 0 */
MK_STRUCT_DECLARE(broker_purchase, BROKER_PURCHASE_TABLE)

#define BROKER_PROGRESS_TABLE(F, S)                                      \
    F(S, broker_totals, totals)                                          \
    F(S, mk_u64, opened_slot) /* the last whose pool did not fail */     \
    F(S, mk_u64, split_ms)    /* machine time of the last such result */ \
    F(S, mk_u64, late_ms)
MK_STRUCT_DECLARE(broker_progress, BROKER_PROGRESS_TABLE)

/** A worker's weight is the product of the two. Both begin at 10000. */
#define BROKER_STANDING_TABLE(F, S)                                  \
    F(S, mk_u8, worker)                                              \
    F(S, mk_u16, record_bps) /* how it has agreed with the others */ \
    F(S, mk_u16, score_bps)  /* by the member `ranks` */
MK_STRUCT_DECLARE(broker_standing, BROKER_STANDING_TABLE)

struct broker_machine {
    struct society_machine base;
    struct broker_content content;
    struct broker_progress progress;
    struct coa_table requests, holds, accounts;
    struct coa_table lots; /* ids of coupon lots that are not cleared yet */
    struct coa_table purchases;
    uint64_t taken_microusd; /* this and the next: from revision 1 */
    struct coa_table standings;
};

/* machine.c */
int broker_machine_open(struct mk_machine **ret, const struct coa_start *s,
                        struct mk_fault *reterr);
struct broker_account broker_account_of(const struct broker_machine *m, size_t worker);
void broker_publish_books(struct broker_machine *m, struct mk_apply *a);

/* settle.c */
/** The worker's vote, or NULL. */
const struct broker_vote *broker_vote_of(struct broker_votes votes, size_t worker);
/** Adds a vote unless its worker has one. The longer list is lent from arena. */
bool broker_votes_add(struct broker_votes *io, const struct broker_vote *vote,
                      struct mk_arena *arena);
/** Does this result use up the coupon? */
bool broker_spends(const struct broker_result *r);
/** Sets outcome, agree and dissent, lent from votes and arena. Late stands for undecided. */
void broker_settle(struct broker_result *io, struct broker_votes votes, size_t workers,
                   unsigned needs, struct mk_arena *arena);

/* requests.c */
/** False: too many slots are open, so its prompts get no result. */
bool broker_observe_pool(struct broker_machine *m, struct span *s, struct mk_apply *a,
                         const struct span_datum *d, struct mk_arena *arena);
void broker_observe_answer(struct broker_machine *m, struct span *s, struct mk_apply *a,
                           const struct span_datum *d, struct mk_arena *arena);
void broker_close_slot(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                       struct span_case *c);

/* wages.c */
/** Books a request whose window is over. */
void broker_book(struct broker_machine *m, const struct broker_request *q,
                 const struct broker_result *r);
void broker_observe_ranks(struct broker_machine *m, const struct span_datum *d);
uint16_t broker_weight_of(const struct broker_machine *m, uint8_t worker);

/* sales.c */
void broker_observe_market(struct broker_machine *m, struct mk_apply *a, const struct span_datum *d,
                           struct mk_arena *arena);
int broker_apply(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                 struct mk_bytes command);

#endif /* ORGANISMS_BROKER_STATE_H */
