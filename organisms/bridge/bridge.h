/* bridge.h - a bridge sells machines of clouds and of its own through a Compute module
 * (spec/bridge.md). This file has what it publishes and its arithmetic. Requesters use
 * compute/courier.h. */
#ifndef ORGANISMS_BRIDGE_H
#define ORGANISMS_BRIDGE_H

#include "compute/access.h"
#include "lattice/lattice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define BRIDGE_STALLS_MAX 32u
#define BRIDGE_MACHINES_MAX 400u /* their purchases must fit into one command */
#define BRIDGE_SCHEME "bridge.v1"
#define BRIDGE_CLOSE_TAG "bridge.close.v1"

/** One provider of the module. Each region has its own, and another for TDX. */
#define BRIDGE_STALL_TABLE(F, S) \
    F(S, mk_name, region)        \
    F(S, mk_bool, tdx)           \
    F(S, mk_id, provider)
MK_STRUCT_DECLARE(bridge_stall, BRIDGE_STALL_TABLE)
MK_SEQ_DECLARE(bridge_stalls, bridge_stall)
MK_OPTION_DECLARE(bridge_shuffle, lattice_source)
#define BRIDGE_CONTENT_TABLE(F, S)                                               \
    F(S, mk_id, module) /* its module_id */                                      \
    F(S, bridge_stalls, stalls)                                                  \
    F(S, compute_texts, backends) /* the kinds on which a workload may end up */ \
    F(S, bridge_shuffle, shuffle) /* the zipnet that carries letters */          \
    F(S, mk_opt_id, stance)
MK_STRUCT_DECLARE(bridge_content, BRIDGE_CONTENT_TABLE)
/** The stall of that provider_id, or NULL; lent from c. */
const struct bridge_stall *bridge_stall_of(const struct bridge_content *c,
                                           const struct mk_id *provider);
bool bridge_has_backend(const struct bridge_content *c, struct mk_str kind);

#define BRIDGE_POSTED_TABLE(F, S) \
    F(S, mk_u64, seq)             \
    F(S, mk_blob, item)
MK_STRUCT_DECLARE(bridge_posted, BRIDGE_POSTED_TABLE)
#define BRIDGE_SEALED_TABLE(F, S) \
    F(S, mk_blob, item)           \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(bridge_sealed, BRIDGE_SEALED_TABLE)
enum { BRIDGE_LETTERS, BRIDGE_RECEIPTS, BRIDGE_SURFACES };
extern const struct mk_surface_spec bridge_surfaces[BRIDGE_SURFACES];

#define BRIDGE_POST_TABLE(F, S) F(S, mk_blob, item)
MK_STRUCT_DECLARE(bridge_post, BRIDGE_POST_TABLE)
#define BRIDGE_RECEIPT_TABLE(F, S) \
    F(S, mk_id, grant)             \
    F(S, mk_blob, item)
MK_STRUCT_DECLARE(bridge_receipt, BRIDGE_RECEIPT_TABLE)
#define BRIDGE_DROP_TABLE(F, S) F(S, mk_ids, grants)
MK_STRUCT_DECLARE(bridge_drop, BRIDGE_DROP_TABLE)
/** Stops all selling for good. A stall's operator signs it for the bridge's deployment. */
#define BRIDGE_CLOSE_TABLE(F, S) \
    F(S, mk_peer, key)           \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(bridge_close, BRIDGE_CLOSE_TABLE)

/** What the next leader must know about one grant. */
#define BRIDGE_PURCHASE_TABLE(F, S)                                               \
    F(S, mk_id, grant)                                                            \
    F(S, mk_u64, valid_to)                                                        \
    F(S, mk_u32, site) /* 0: it has no machine */                                 \
    F(S, mk_u8, type)                                                             \
    F(S, mk_u8, failed) /* machines before this one */                            \
    F(S, mk_u8, token_number)                                                     \
    F(S, mk_u64, cost)                                                            \
    F(S, mk_u32, day)            /* whose share `cost` is */                      \
    F(S, mk_bool, served)        /* the workload has run on this machine */       \
    F(S, compute_meter, carried) /* used on the machines before */                \
    F(S, mk_u16, number)         /* of the receipt */                             \
    F(S, mk_u64, letter)         /* the position of the letter that it answers */ \
    F(S, mk_u64, index)          /* of its commit; 0: unknown */                  \
    F(S, mk_id, commit)
MK_STRUCT_DECLARE(bridge_purchase, BRIDGE_PURCHASE_TABLE)
MK_SEQ_DECLARE(bridge_purchases, bridge_purchase)
#define BRIDGE_SPENT_TABLE(F, S)                   \
    F(S, mk_u64, seq) /* one more than the last */ \
    F(S, mk_u32, day) /* since 1970, in UTC */     \
    F(S, mk_u64, today)                            \
    F(S, mk_u64, this_month)                       \
    F(S, mk_u64, total)                            \
    F(S, mk_u64, earned)                           \
    F(S, bridge_purchases, purchases)
MK_STRUCT_DECLARE(bridge_spent, BRIDGE_SPENT_TABLE)

/** Only members send Answer, Drop and Spend. */
#define BRIDGE_COMMAND_TABLE(F, S)          \
    F(S, Post, 0, bridge_post, post)        \
    F(S, Answer, 1, bridge_receipt, answer) \
    F(S, Drop, 2, bridge_drop, drop)        \
    F(S, Close, 3, bridge_close, close)     \
    F(S, Spend, 4, bridge_spent, spend)
MK_ENUM_DECLARE(bridge_command, BRIDGE_COMMAND_TABLE)

extern const struct coa_service bridge_service;
/** For coa_service.machine; and whether that machine has applied a Close. */
int bridge_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
bool bridge_machine_closed(const struct mk_machine *m);
/** Its last Spend, or zeros. The purchases are lent until it applies a command. */
struct bridge_spent bridge_machine_spent(const struct mk_machine *m);

/* --- keys and arithmetic (rules.c). Money is in micro-dollars. -------------------------------- */

struct bridge_keys {
    struct mk_key operator_;
    struct mk_id provider, reply, reply_secret;
};
/** The keys of the stall with that region and `tdx`. Wipe them. */
void bridge_keys_of(struct bridge_keys *ret, const struct mk_id *secret,
                    const struct bridge_stall *stall);

struct bridge_size {
    uint64_t millicores, ram_mib;
};
/** What is free on one host, or one type of a cloud. */
struct bridge_offer {
    struct bridge_size size;
    struct compute_rate rate;
};
/** The offer that the next grant gets: the first with `least` millicores, else the largest. NULL
 * if n is 0. */
const struct bridge_offer *bridge_offer_next(const struct bridge_offer *offers, size_t n,
                                             uint64_t least);
/** Sets a card's capacity and rates, which are lent from the offer. That may be NULL. */
void bridge_card_fill(struct compute_card *io, struct bridge_size granted,
                      const struct bridge_offer *offer);

#define BRIDGE_RATES_TABLE(F, S) \
    F(S, mk_u16, step_bps)       \
    F(S, mk_u16, margin_bps)     \
    F(S, coa_microusd, ceiling)
MK_STRUCT_DECLARE(bridge_rates, BRIDGE_RATES_TABLE)
/** The price of a core-hour after a window in which busy_bps were sold. lost: others won rounds. */
uint64_t bridge_price_next(const struct bridge_rates *r, uint64_t price, uint64_t cost,
                           uint64_t busy_bps, bool lost);
/** What a machine of that hourly price costs, rounded up. False: it would pass the cap. */
bool bridge_cost_within(uint64_t *ret, uint64_t seconds, uint64_t hour, uint64_t spent,
                        uint64_t cap);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BRIDGE_H */
