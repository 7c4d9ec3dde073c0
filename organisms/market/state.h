/* state.h - the market's replicated state, shared by its files.
 *
 *   rules.c    the commands
 *   listings.c the map `lots`
 *   tiers.c    who may sell at which price
 *   machine.c  what time and ranks do to a lot. Each lot is a case of the frame, and the case is
 *              due when the lot's phase ends. */
#ifndef ORGANISMS_MARKET_STATE_H
#define ORGANISMS_MARKET_STATE_H

#include "market/market.h"
#include "span/map.h"
#include "span/observer.h"

#include <mosaik/standing.h>

enum market_phase {
    MARKET_BIDDING,
    MARKET_OPENING,
    MARKET_SCORING,
    MARKET_SETTLING,
    MARKET_PHASES
};

#define MARKET_LOT_TABLE(F, S)                      \
    F(S, mk_id, id)                                 \
    F(S, market_posted, posted)                     \
    F(S, mk_u8, phase)                              \
    F(S, mk_u64, until)   /* when the phase ends */ \
    F(S, mk_bool, scored) /* a pool has seen its ranks */
MK_STRUCT_DECLARE(market_lot, MARKET_LOT_TABLE)

/** An envelope, or a bid. */
#define MARKET_TENDER_TABLE(F, S) \
    F(S, mk_id, lot)              \
    F(S, mk_peer, peer)           \
    F(S, mk_id, digest)           \
    F(S, mk_bool, opened)         \
    F(S, market_entries, entries) \
    F(S, mk_i32, fresh_bps)
MK_STRUCT_DECLARE(market_tender, MARKET_TENDER_TABLE)

#define MARKET_DEBT_TABLE(F, S) \
    F(S, mk_id, lot)            \
    F(S, mk_peer, payer)        \
    F(S, mk_peer, payee)        \
    F(S, mk_u64, amount)        \
    F(S, mk_bool, claimed)
MK_STRUCT_DECLARE(market_debt, MARKET_DEBT_TABLE)

#define MARKET_BENCHED_TABLE(F, S) \
    F(S, mk_peer, peer)            \
    F(S, mk_u64, until)
MK_STRUCT_DECLARE(market_benched, MARKET_BENCHED_TABLE)

#define MARKET_HOLDING_TABLE(F, S) \
    F(S, mk_peer, poster)          \
    F(S, mk_id, lot)
MK_STRUCT_DECLARE(market_holding, MARKET_HOLDING_TABLE)

/** A key's card at the reputation. */
#define MARKET_SCORE_TABLE(F, S) \
    F(S, mk_peer, peer)          \
    F(S, mk_score, card)
MK_STRUCT_DECLARE(market_score, MARKET_SCORE_TABLE)

/** A lot that is over and still listed. */
#define MARKET_PAST_TABLE(F, S) \
    F(S, mk_id, lot)            \
    F(S, mk_u8, awards)
MK_STRUCT_DECLARE(market_past, MARKET_PAST_TABLE)
#define MARKET_PAST_AWARDS_MAX (1u << 18) /* more than the 16 MiB of `rounds` can hold */

/* An idle market's time stands still. It moves this often, so that `closes` can be judged. */
#define MARKET_IDLE_STEP_MS COA_DAY_MS

#define MARKET_PROGRESS_TABLE(F, S) \
    F(S, mk_u64, time_ms)           \
    F(S, mk_u64, settled)
MK_STRUCT_DECLARE(market_progress, MARKET_PROGRESS_TABLE)

struct market_machine {
    struct society_machine base;
    struct market content;
    uint32_t cadence_ms; /* 0: the clock is machine time */
    struct market_progress progress;
    struct coa_table lots, tenders, debts, bench;
    struct coa_table over; /* the ids of past lots */
    struct society_map cards;
    struct coa_table past;
    struct coa_table scores; /* in the state only of a market with tiers */
    /* These follow from the tables above. */
    struct coa_table holdings;
    size_t past_awards;
};

static inline struct market_machine *market_machine_of(const struct mk_machine *m)
{
    return SOCIETY_OF(m, market_machine);
}

static inline bool market_revised(const struct market_machine *m)
{
    return m->base.machine.revision > 0;
}

/** The tenders or the debts of a lot. */
static inline struct coa_range market_rows(const struct coa_table *t, const struct mk_id *lot)
{
    return coa_table_range(t, lot, sizeof *lot);
}

int market_apply(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                 struct mk_bytes command);
int market_machine_open(struct mk_machine **ret, const struct coa_start *s,
                        struct mk_fault *reterr);
/** Ends a lot that is not cleared yet, without an award and without benching anybody. */
void market_withdraw_lot(struct market_machine *m, struct span *s, struct mk_apply *a,
                         struct market_lot *lot);
extern const struct mk_metric market_metrics[];

/* listings.c; before revision 1 nothing is listed. */
/** Lent for this command; NULL: that lot is not listed. */
struct market_listing *market_listing_of(const struct market_machine *m, struct mk_apply *a,
                                         const struct mk_id *lot);
void market_list_outcome(const struct market_machine *m, struct mk_apply *a,
                         const struct mk_id *lot, uint8_t state, struct market_awards awards);
/** The lot is over, and the oldest such lots leave the map. */
void market_list_past(struct market_machine *m, struct mk_apply *a, const struct mk_id *lot);
/** Lists the lots that are under way, as mk_machine_ops.revised. */
void market_list_all(struct mk_machine *machine, struct mk_apply *a);

/* tiers.c; without tiers in the content, these admit everybody and change nothing. */
/** MK_EMALFORMED with the rule. */
[[nodiscard]] int market_tiers_check(const struct market *c, struct mk_fault *reterr);
/** Takes a commit of the reputation's map `scores`. */
void market_tiers_observe(struct market_machine *m, struct mk_apply *a, const struct span_datum *d);
/** The machine time at which the next score expires; UINT64_MAX: never. */
uint64_t market_tiers_due(const struct market_machine *m);
void market_tiers_expire(struct market_machine *m, const struct mk_apply *a);
/** Refuses the command unless its sender may sell in a lot with this reserve. */
int market_tiers_admit(const struct market_machine *m, struct mk_apply *a, uint64_t reserve);
/** A buyer's bid with no price above the poster's tier; lent for this command. */
struct market_entries market_tiers_lower(const struct market_machine *m, struct mk_apply *a,
                                         const struct market_posted *lot,
                                         struct market_entries bid);

/* commands.c, records.c */
extern const struct coa_command market_commands[];
int market_command_records(struct coa_tool *t);
int market_command_check(struct coa_tool *t);

#endif /* ORGANISMS_MARKET_STATE_H */
