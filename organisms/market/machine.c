/* machine.c - a lot's way through its phases (state.h).
 *
 * Each phase is timed from when the one before was sealed. So after an outage bidders still have
 * their whole opening, and nobody is benched for the committee's absence at `closes`. */
#include "market/dues.h"
#include "market/state.h"

#include "span/ranks.h"

MK_STRUCT_DEFINE(market_lot, "MarketLot", MARKET_LOT_TABLE)
MK_STRUCT_DEFINE(market_tender, "MarketTender", MARKET_TENDER_TABLE)
MK_STRUCT_DEFINE(market_debt, "MarketDebt", MARKET_DEBT_TABLE)
MK_STRUCT_DEFINE(market_benched, "MarketBenched", MARKET_BENCHED_TABLE)
MK_STRUCT_DEFINE(market_holding, "MarketHolding", MARKET_HOLDING_TABLE)
MK_STRUCT_DEFINE(market_progress, "MarketProgress", MARKET_PROGRESS_TABLE)

/* A card is dated by machine time. While a payment is open, time moves this often per card. */
#define STEPS_PER_CARD 100u

enum { METRIC_LOTS, METRIC_SETTLED };
const struct mk_metric market_metrics[] = {
    {"market_lots", "state", "Lots that are under way.", false},
    {"market_settled_total", "", "Payments that their payee confirmed.", true},
    SPAN_METRICS,
    {0},
};

static void machine_enter(struct span *s, struct market_lot *lot, enum market_phase phase,
                          uint64_t length)
{
    lot->phase = (uint8_t)phase;
    lot->until = mk_add_sat(span_now(s), length);
    span_open_admitted(s, MK_ID_BYTES(&lot->id), lot->until);
}

static void machine_bench(struct market_machine *m, const struct span *s,
                          const struct mk_peer *peer)
{
    coa_table_put(&m->bench,
                  &(struct market_benched){*peer, mk_add_sat(span_now(s), m->content.bench)});
    coa_table_trim(&m->bench, SOCIETY_KEYS_MAX);
}

/* --- clearing --------------------------------------------------------------------------------- */

static void machine_owe(struct market_machine *m, const struct market_record *r, size_t i)
{
    const struct market_due due = market_due_of(r, i);

    coa_table_put(&m->debts, &(struct market_debt){r->lot, due.payer, due.payee, due.amount});
}

static void machine_clear(struct market_machine *m, struct span *s, struct mk_apply *a,
                          struct market_lot *lot, uint8_t state)
{
    struct coa_range tenders = market_rows(&m->tenders, &lot->id);
    struct market_bid bids[MARKET_BIDS_MAX];
    struct mk_peer unopened[MARKET_BIDS_MAX];
    uint64_t merits[MARKET_BIDS_MAX];
    struct market_record r = {lot->id,
                              m->content.clearing,
                              m->content.bound,
                              lot->posted,
                              {.bids = {bids}, .unopened = {unopened}, .matched = {merits}}};
    struct market_cleared *c = &r.cleared;

    for (size_t i = tenders.first; i < tenders.end && i - tenders.first < MARKET_BIDS_MAX; i++) {
        const struct market_tender *t = coa_table_at(&m->tenders, i);

        if (t->opened) {
            bids[c->bids.n++] =
                (struct market_bid){t->peer, market_tiers_lower(m, a, &lot->posted, t->entries)};
            merits[c->matched.n++] = market_merit(t->fresh_bps);
        } else {
            unopened[c->unopened.n++] = t->peer;
            machine_bench(m, s, &t->peer);
        }
    }
    if (market_record_rule(&r) == NULL) /* a snapshot can hold anything */
        market_clear(&r, mk_apply_arena(a));
    society_publish(a, MARKET_ROUNDS,
                    &(struct market_event){0, lot->id, {market_step_Cleared, .u.cleared = *c}});
    market_list_outcome(m, a, &lot->id, state, c->awards);
    for (size_t i = 0; i < c->awards.n; i++)
        machine_owe(m, &r, i);
    machine_enter(s, lot, MARKET_SETTLING, c->awards.n > 0 ? m->content.settling : 0);
    coa_table_remove_range(&m->tenders, tenders);
}

static void machine_end(struct market_machine *m, const struct span *s, struct mk_apply *a,
                        const struct market_lot *lot)
{
    struct coa_range debts = market_rows(&m->debts, &lot->id);

    for (size_t i = debts.first; i < debts.end; i++) {
        const struct market_debt *d = coa_table_at(&m->debts, i);
        struct market_event failed = {
            0, lot->id, {market_step_Failed, .u.failed = {d->payer, d->payee, d->claimed}}};

        if (d->amount == 0)
            continue;
        society_publish(a, MARKET_ROUNDS, &failed);
        if (!d->claimed)
            machine_bench(m, s, &d->payer);
    }
    coa_table_remove_range(&m->debts, debts);
    coa_table_put(&m->over, &lot->id);
    coa_table_trim(&m->over, SOCIETY_KEYS_MAX);
    market_list_past(m, a, &lot->id);
    coa_table_remove(&m->holdings, &(struct market_holding){lot->posted.poster, lot->id});
    coa_table_remove(&m->lots, lot);
}

void market_withdraw_lot(struct market_machine *m, struct span *s, struct mk_apply *a,
                         struct market_lot *lot)
{
    coa_table_remove_range(&m->tenders, market_rows(&m->tenders, &lot->id));
    machine_clear(m, s, a, lot, market_state_Withdrawn);
    span_drop(s, MK_ID_BYTES(&lot->id));
    machine_end(m, s, a, lot);
}

static void machine_seal(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                         struct span_case *c)
{
    struct market_machine *m = market_machine_of(machine);
    struct market_lot *lot = c->key.n == sizeof lot->id ? coa_table_find(&m->lots, c->key.p) : NULL;

    if (lot == NULL)
        return;
    if (lot->phase < MARKET_OPENING && m->content.sealed)
        machine_enter(s, lot, MARKET_OPENING, m->content.opening);
    else if (lot->phase < MARKET_SCORING && m->content.clearing == market_clearing_Pool &&
             !lot->scored)
        machine_enter(s, lot, MARKET_SCORING, m->content.settling);
    else if (lot->phase < MARKET_SETTLING)
        machine_clear(m, s, a, lot, market_state_Cleared);
    else
        machine_end(m, s, a, lot);
}

/* --- ranks ------------------------------------------------------------------------------------ */

/* A key that signs for several members has the worst of their rounds. */
static int32_t machine_fresh(const struct reputation_entries *entries, const struct mk_peer *key)
{
    const struct reputation_entry *worst = NULL;

    for (size_t i = 0; i < entries->n; i++) {
        const struct reputation_entry *e = &entries->v[i];

        if (e->key.some && mk_peer_eq(&e->key.v, key) &&
            (worst == NULL || e->fresh_bps < worst->fresh_bps))
            worst = e;
    }
    return worst != NULL ? worst->fresh_bps : SOCIETY_NEUTRAL_BPS;
}

static void machine_score(struct market_machine *m, struct span *s, struct market_lot *lot,
                          const struct reputation_ranks *ranks)
{
    struct coa_range tenders = market_rows(&m->tenders, &lot->id);

    if (lot->scored || span_now(s) < lot->posted.closes)
        return;
    for (size_t i = tenders.first; i < tenders.end; i++) {
        struct market_tender *t = coa_table_at(&m->tenders, i);

        t->fresh_bps = machine_fresh(&ranks->entries, &t->peer);
    }
    lot->scored = true;
    if (lot->phase == MARKET_SCORING)
        machine_enter(s, lot, MARKET_SCORING, 0);
}

static int machine_key(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                       const struct span_datum *d, struct mk_buf *ret_key)
{
    struct market_machine *m = market_machine_of(machine);

    (void)ret_key;
    if (m->content.tiers.some) {
        market_tiers_observe(m, a, d);
        return MK_ENOTFOUND;
    }
    for (size_t i = 0; d->value != NULL && i < m->lots.n; i++)
        machine_score(m, s, coa_table_at(&m->lots, i), d->value);
    return MK_ENOTFOUND;
}

/* --- time, reports, opening ------------------------------------------------------------------- */

static void machine_advanced(struct mk_machine *machine, struct span *s, struct mk_apply *a)
{
    struct market_machine *m = market_machine_of(machine);
    const struct market_benched *b;

    m->progress.time_ms = mk_apply_time_ms(a);
    while ((b = coa_table_oldest(&m->bench)) != NULL && b->until <= span_now(s))
        coa_table_remove(&m->bench, b);
    market_tiers_expire(m, a);
}

static uint64_t machine_waits_for(const struct mk_machine *machine)
{
    const struct market_machine *m = market_machine_of(machine);
    const struct market_benched *b = coa_table_oldest(&m->bench);
    uint64_t step = m->content.valid_ms / STEPS_PER_CARD + 1;
    uint64_t due =
        mk_add_sat(m->progress.time_ms,
                   m->debts.n > 0 && step < MARKET_IDLE_STEP_MS ? step : MARKET_IDLE_STEP_MS);

    due = mk_min(due, market_tiers_due(m));
    return b != NULL && m->cadence_ms == 0 && b->until > m->progress.time_ms && b->until < due
               ? b->until
               : due;
}

static int machine_query(struct mk_machine *machine, const struct mk_surfaces *s,
                         struct mk_bytes query, struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct market_machine *m = market_machine_of(machine);
    const struct market *c = &m->content;

    if (query.n > 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "a market answers only the empty query, with its terms");
    mk_encode(answer, &market_terms_type,
              &(struct market_terms){c->clearing, c->sealed, c->opening, c->settling, c->bound,
                                     m->cadence_ms, mk_surface_index(s, MARKET_ROUNDS)});
    return 0;
}

static void machine_metrics(const struct mk_machine *machine, const struct mk_surfaces *s,
                            struct mk_metrics *out)
{
    static const char *const phases[MARKET_PHASES] = {"bidding", "opening", "scoring", "settling"};
    const struct market_machine *m = market_machine_of(machine);

    (void)s;
    for (unsigned phase = 0; phase < MARKET_PHASES; phase++) {
        size_t n = 0;

        for (size_t i = 0; i < m->lots.n; i++)
            n += ((const struct market_lot *)coa_table_at(&m->lots, i))->phase == phase;
        mk_metric_put(out, &market_metrics[METRIC_LOTS], &phases[phase], n);
    }
    mk_metric_put(out, &market_metrics[METRIC_SETTLED], NULL, m->progress.settled);
}

static void machine_holders(const void *machine, struct mk_holders *io)
{
    coa_table_holders(&market_machine_of(machine)->holdings, io);
}

static void machine_caps(const struct mk_machine *machine, const struct mk_surfaces *s,
                         struct mk_caps *io)
{
    const struct market_machine *m = market_machine_of(machine);

    mk_caps_put(io, society_rolling_cap("past_lots", m->over.n, SOCIETY_KEYS_MAX));
    mk_caps_put(io, society_rolling_cap("past_awards", m->past_awards, MARKET_PAST_AWARDS_MAX));
    mk_caps_put(io, society_rolling_cap("benched_keys", m->bench.n, SOCIETY_KEYS_MAX));
    mk_caps_put(
        io, society_rolling_cap("cards", mk_map_count(s, MARKET_SETTLEMENTS), SOCIETY_KEYS_MAX));
    if (m->content.tiers.some)
        mk_caps_put(io, society_rolling_cap("scores", m->scores.n, SOCIETY_KEYS_MAX));
}

static int machine_restore(struct mk_machine *machine, struct mk_bytes snapshot,
                           struct mk_fault *reterr)
{
    struct market_machine *m = market_machine_of(machine);
    int rv = society_machine_restore(machine, snapshot, reterr);

    coa_table_clear(&m->holdings);
    for (size_t i = 0; i < m->lots.n; i++) {
        const struct market_lot *lot = coa_table_at(&m->lots, i);

        coa_table_put(&m->holdings, &(struct market_holding){lot->posted.poster, lot->id});
    }
    m->past_awards = 0;
    for (size_t i = 0; i < m->past.n; i++)
        m->past_awards += ((const struct market_past *)coa_table_at(&m->past, i))->awards;
    return rv;
}

static void machine_free(struct mk_machine *machine)
{
    coa_table_clear(&market_machine_of(machine)->holdings);
    society_machine_free(machine);
}

static void machine_revised(struct mk_machine *machine, struct mk_apply *a)
{
    if (machine->revision == 1)
        market_list_all(machine, a);
}

int market_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {.name = "market",
                                              .version = 1,
                                              .surfaces = market_all_surfaces,
                                              .n_surfaces = MARKET_ALL_SURFACES,
                                              .query = machine_query,
                                              .snapshot = society_machine_snapshot,
                                              .restore = machine_restore,
                                              .waits_for = machine_waits_for,
                                              .free = machine_free,
                                              .revision = 2,
                                              .baseline = 1,
                                              .revised = machine_revised,
                                              .caps = machine_caps};
    struct span_rules rules = {
        .cited[SPAN_RANKS] = {{&reputation_surfaces[REPUTATION_RANKS], "seq"}},
        .key = machine_key,
        .seal = machine_seal,
        .command = market_apply,
        .metrics = machine_metrics,
        .advanced = machine_advanced,
        .cases = "lots",
        .cases_remedy = "withdraw lots with `coalition market withdraw`",
        .cases_holders = machine_holders};
    const struct market *c = s->content;
    struct market_machine *m = mk_alloc(sizeof *m);

    m->base = (struct society_machine){{&ops}, &market_progress_type, &m->progress};
    mk_datum_copy(&m->content, &market_type, c, &m->base.arena);
    m->cadence_ms = c->frame.clock.tag == coa_clock_Tick ? c->frame.clock.u.tick.cadence_ms : 0;
    society_machine_table(&m->base, &m->lots, &market_lot_type, sizeof(struct mk_id));
    society_machine_table(&m->base, &m->tenders, &market_tender_type,
                          COA_KEY_SIZE(market_tender, peer));
    society_machine_table(&m->base, &m->debts, &market_debt_type, COA_KEY_SIZE(market_debt, payee));
    society_machine_table(&m->base, &m->bench, &market_benched_type, sizeof(struct mk_peer));
    society_machine_table(&m->base, &m->over, &mk_id_type, sizeof(struct mk_id));
    society_machine_map(&m->base, &m->cards, MARKET_SETTLEMENTS);
    if (c->tiers.some) { /* such a market is no pool, so it has no use for the ranks */
        rules.cited[SPAN_RANKS][0] =
            (struct mk_evidence_surface){&reputation_surfaces[REPUTATION_SCORES]};
        society_machine_table(&m->base, &m->scores, &market_score_type, sizeof(struct mk_peer));
    }
    society_machine_since(&m->base, 1, NULL, NULL);
    society_machine_table(&m->base, &m->past, &market_past_type, sizeof(struct mk_id));
    m->holdings = (struct coa_table){&market_holding_type, COA_KEY_SIZE(market_holding, lot)};
    return society_observe(ret, &m->base, &rules, &c->frame, reterr);
}
