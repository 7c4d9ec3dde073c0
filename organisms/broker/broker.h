/* broker.h - confidential inference: texts are answered, nobody learns who asked, and no single
 * machine decides the answer (spec/agents.md, part 5).
 *
 *   market --settled lot--> Issue --jobs--> a worker --Mint--> coupons
 *   client --zipnet, unseal--> pool --jobs--> workers --answers--> results, books
 *
 * Ask with client.h. README.md in this folder is the manual. */
#ifndef ORGANISMS_BROKER_H
#define ORGANISMS_BROKER_H

#include "lattice/lattice.h"
#include "market/market.h"
#include "voice/voice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define BROKER_WORKERS_MAX 15u
#define BROKER_BATCH_MAX 64u /* coupons of one purchase */

/** Rules of a Declined result after which the coupon is worthless. */
#define BROKER_RULE_FORGED "coupon"
#define BROKER_RULE_SPENT "spent"

#define BROKER_SEAT_TABLE(F, S)                                \
    F(S, mk_peer, peer) /* certifies the worker's `answers` */ \
    F(S, mk_b32, dh)    /* prompts are sealed to it */
MK_STRUCT_DECLARE(broker_seat, BROKER_SEAT_TABLE)
MK_SEQ_DECLARE(broker_seats, broker_seat) /* results name a worker by its place here, from 0 */
#define BROKER_CONTENT_TABLE(F, S)                                          \
    F(S, span_frame, frame)                                                 \
    F(S, mk_id, model)                                                      \
    F(S, broker_seats, workers)                                             \
    F(S, mk_u8, needs) /* workers that must agree; 0: a majority */         \
    F(S, mk_b32, mint)                                                      \
    F(S, mk_u16, prompt_bytes)                                              \
    F(S, mk_u16, answer_bytes)                                              \
    F(S, mk_u16, take_bps)   /* of each coupon's worth, for the operator */ \
    F(S, mk_u16, forget_bps) /* of a worker's record, with each agreed answer */
MK_STRUCT_DECLARE(broker_content, BROKER_CONTENT_TABLE)
/** How many workers must agree. */
unsigned broker_needs(const struct broker_content *c);
/** A worker's place in the content; workers.n if the peer is none. */
size_t broker_seat_of(const struct broker_content *c, const struct mk_peer *peer);
/** Is it a lot of coupons of the broker with this operator and deployment? */
bool broker_sells(const struct market_posted *lot, const struct mk_peer *operator_,
                  const struct mk_id *deployment);

/* --- surfaces --------------------------------------------------------------------------------- */

#define BROKER_AGREED_TABLE(F, S) F(S, mk_peer, digest)
MK_STRUCT_DECLARE(broker_agreed, BROKER_AGREED_TABLE)
#define BROKER_DECLINED_TABLE(F, S) F(S, mk_text, rule)
MK_STRUCT_DECLARE(broker_declined, BROKER_DECLINED_TABLE)
#define BROKER_OUTCOME_TABLE(F, S)         \
    F(S, Agreed, 0, broker_agreed, agreed) \
    F(S, Split, 1, mk_unit, split)         \
    F(S, Late, 2, mk_unit, late)           \
    F(S, Declined, 3, broker_declined, declined)
MK_ENUM_DECLARE(broker_outcome, BROKER_OUTCOME_TABLE)
MK_SEQ_DECLARE(broker_numbers, mk_u8)
#define BROKER_RESULT_TABLE(F, S) \
    F(S, mk_u64, seq)             \
    F(S, mk_id, request)          \
    F(S, mk_u64, slot)            \
    F(S, broker_outcome, outcome) \
    F(S, broker_numbers, agree)   \
    F(S, broker_numbers, dissent) \
    F(S, voice_cites, of) /* the pool, then the answers */
MK_STRUCT_DECLARE(broker_result, BROKER_RESULT_TABLE)

MK_SEQ_DECLARE(broker_points, mk_b32) /* up to BROKER_BATCH_MAX, of ristretto255 */
#define BROKER_MINT_TABLE(F, S)    \
    F(S, mk_u64, seq)              \
    F(S, mk_id, lot)               \
    F(S, mk_peer, to)              \
    F(S, broker_points, evaluated) \
    F(S, mk_signature, proof) /* the two scalars of RFC 9497 */
MK_STRUCT_DECLARE(broker_mint, BROKER_MINT_TABLE)
#define BROKER_ISSUE_TABLE(F, S) \
    F(S, mk_id, lot)             \
    F(S, broker_points, blinded) \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(broker_issue, BROKER_ISSUE_TABLE)

#define BROKER_ORDER_TABLE(F, S)                     \
    F(S, mk_u16, prompt) /* its place in the pool */ \
    F(S, mk_blob, tx)
MK_STRUCT_DECLARE(broker_order, BROKER_ORDER_TABLE)
MK_SEQ_DECLARE(broker_orders, broker_order)
#define BROKER_INFER_TABLE(F, S) \
    F(S, mk_u64, slot)           \
    F(S, broker_orders, orders) /* those whose coupon is neither spent nor held */
MK_STRUCT_DECLARE(broker_infer, BROKER_INFER_TABLE)
#define BROKER_WORK_TABLE(F, S)         \
    F(S, Infer, 0, broker_infer, infer) \
    F(S, Issue, 1, broker_issue, issue)
MK_ENUM_DECLARE(broker_work, BROKER_WORK_TABLE)
#define BROKER_JOB_TABLE(F, S)      \
    F(S, mk_u64, seq)               \
    F(S, mk_u64, due_ms) /* unix */ \
    F(S, broker_work, work)
MK_STRUCT_DECLARE(broker_job, BROKER_JOB_TABLE)

#define BROKER_ACCOUNT_TABLE(F, S)                                               \
    F(S, mk_u8, worker)                                                          \
    F(S, mk_u64, agreed)                                                         \
    F(S, mk_u64, dissent)                                                        \
    F(S, mk_u64, missed) /* it said nothing, or declined what others answered */ \
    F(S, mk_u64, microusd)
MK_STRUCT_DECLARE(broker_account, BROKER_ACCOUNT_TABLE)
MK_SEQ_DECLARE(broker_accounts, broker_account)
#define BROKER_TOTALS_TABLE(F, S)                                 \
    F(S, mk_u64, agreed)                                          \
    F(S, mk_u64, split)                                           \
    F(S, mk_u64, late)                                            \
    F(S, mk_u64, declined)                                        \
    F(S, mk_u64, sold)                                            \
    F(S, mk_u64, used)                                            \
    F(S, mk_u64, prepaid_microusd) /* for coupons not yet used */ \
    F(S, mk_u64, kept_microusd)    /* of Split results, and remainders */
MK_STRUCT_DECLARE(broker_totals, BROKER_TOTALS_TABLE)
/** Sums since the deployment began. */
#define BROKER_BOOKS_TABLE(F, S) \
    F(S, mk_u64, seq)            \
    F(S, broker_totals, totals)  \
    F(S, broker_accounts, accounts)
MK_STRUCT_DECLARE(broker_books, BROKER_BOOKS_TABLE)

/** It follows each item of `books`, if the content has a take or weights. */
MK_SEQ_DECLARE(broker_weights, mk_u16) /* by worker, in basis points */
#define BROKER_SHARES_TABLE(F, S)                                  \
    F(S, mk_u64, seq)                                              \
    F(S, mk_u64, books)          /* the seq of that item */        \
    F(S, mk_u64, taken_microusd) /* a part of its kept_microusd */ \
    F(S, broker_weights, weights)
MK_STRUCT_DECLARE(broker_shares, BROKER_SHARES_TABLE)
bool broker_has_shares(const struct broker_content *c);

enum { BROKER_RESULTS, BROKER_MINT, BROKER_JOBS, BROKER_BOOKS, BROKER_SPENT, BROKER_SURFACES };
extern const struct mk_surface_spec broker_surfaces[BROKER_SURFACES];
enum { BROKER_SHARES = BROKER_SURFACES, BROKER_ALL_SURFACES }; /* from revision 1 */
extern const struct mk_surface_spec broker_all_surfaces[BROKER_ALL_SURFACES];

/** An Agreed result, and the secret of its digest, which only the client and the workers have. It
 * reveals no text. */
#define BROKER_RECEIPT_TABLE(F, S) \
    F(S, mk_exhibit, result)       \
    F(S, mk_id, seed) /* of the ed25519 key */
MK_STRUCT_DECLARE(broker_receipt, BROKER_RECEIPT_TABLE)
extern const struct mk_evidence_surface broker_evidence; /* of `results` */

/* --- commands: each travels by span_own_put() ------------------------------------------------- */

/** An Issue may be repeated. Its answer is empty until the coupons exist, and then pc(Mint). */
#define BROKER_COMMAND_TABLE(F, S)      \
    F(S, Issue, 0, broker_issue, issue) \
    F(S, Mint, 1, broker_mint, mint)
MK_ENUM_DECLARE(broker_command, BROKER_COMMAND_TABLE)

extern const struct coa_service broker_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BROKER_H */
