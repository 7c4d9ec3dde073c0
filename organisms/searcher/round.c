/* round.c - one slot, from the view to the bid. Another parent or a late pool begins it anew. */
#include "searcher/bot.h"
#include "lattice/seal.h"
#include "offer/bid.h"

#include <string.h>

/* Of the time between the pool and the close, the policy leaves a quarter to the bot. A view that
 * comes later than that leaves it a twelfth. */
#define FIRST_MARGIN 4u
#define LAST_MARGIN 12u
#define FEE_RISE 8u    /* the base fee rises by at most an eighth in a block */
#define STRIKES_MAX 2u /* failures in a row that another pool was blamed for */

void searcher_round_enter(struct searcher_bot *b, uint64_t slot)
{
    struct searcher_round *r = &b->round;

    if (slot == r->slot)
        return;
    if (r->slot != 0 && !r->skipped)
        b->ends[r->end]++;
    atelier_executor_stop(&b->executor);
    mk_buf_done(&r->line);
    mk_arena_done(&r->arena);
    *r = (struct searcher_round){
        slot, .skipped = slot != 0 && slot <= b->machine->last.observation.slot &&
                         !searcher_rewinds(b->machine, mk_host_roster(b->base.host), slot)};
}

void searcher_round_ask(struct searcher_bot *b, uint64_t until_ms)
{
    struct searcher_round *r = &b->round;

    r->asked_ms = searcher_now_ms(b);
    r->view.slot = r->slot;
    r->view.time = searcher_block_time(b, r->slot);
    r->view.left_ms = until_ms > r->asked_ms ? (uint32_t)(until_ms - r->asked_ms) : 0;
    r->view.terms = b->terms;
    r->view.reports = (struct searcher_reports){mk_arena_copy(&r->arena, b->news.p, b->news.n),
                                                b->news.n / sizeof(struct searcher_report)};
    mk_buf_clear(&r->line);
    searcher_view_put(&r->line, &r->view);
    r->observation.view = mk_hash(mk_buf_bytes(&r->line));
    r->viewed = true;
    r->asking = b->gateway == NULL;
    r->end = r->asking ? SEARCHER_LATE : SEARCHER_NO_TRADE;
    b->question++;
    searcher_archive_add(b->archive);
}

bool searcher_round_observe(struct searcher_bot *b)
{
    const struct searcher_observation *o = &b->round.observation;
    const struct lattice_item *pool = o->pool.some ? lattice_input_find(b->pools, o->slot) : NULL;

    searcher_log_refusal(b, &b->observe, "Observe");
    if (!b->round.viewed)
        return false;
    if (!searcher_observation_is_new(b->machine, mk_host_roster(b->base.host), o))
        return true;
    if (lattice_due(&b->base, &b->observe, o->slot, b->question))
        lattice_propose(&b->base, &b->observe,
                        &(struct searcher_command){searcher_command_Observe, .u.observe = *o},
                        pool != NULL ? &pool->exhibit : NULL, pool != NULL);
    return false;
}

static uint64_t round_deadline_ms(const struct searcher_bot *b, unsigned margin)
{
    return lattice_time_ms(&b->base.clock, b->round.slot,
                           b->offer.close_ms + (b->pool_ms - b->offer.close_ms) / margin);
}

void searcher_round_viewed(struct searcher_bot *b)
{
    const bool in_time = searcher_now_ms(b) < round_deadline_ms(b, FIRST_MARGIN);

    searcher_round_ask(b, round_deadline_ms(b, in_time ? FIRST_MARGIN : LAST_MARGIN));
}

void searcher_round_step(struct searcher_bot *b)
{
    const struct searcher_round *r = &b->round;
    const struct lattice_item *pool, *routed;

    searcher_round_enter(b, offer_open_slot(&b->offer, searcher_now_ms(b)));
    lattice_reached(&b->base, lattice_time_ms(&b->base.clock, r->slot, b->offer.close_ms));
    searcher_round_observe(b);
    pool = lattice_input_find(b->pools, r->slot);
    /* Legs that come later begin no new view: the slot's observation could not be replaced. */
    routed = b->routed != NULL ? lattice_input_find(b->routed, r->slot) : NULL;
    if ((pool == NULL || (b->routed != NULL && routed == NULL)) &&
        !lattice_reached(&b->base, lattice_time_ms(&b->base.clock, r->slot, b->pool_ms)))
        return;
    if (r->skipped || searcher_now_ms(b) >= round_deadline_ms(b, LAST_MARGIN) ||
        !searcher_head_step(b))
        return;
    if (!r->viewing || !evm_word_eq(&r->observation.parent, &b->head.block.hash) ||
        (pool != NULL && !r->observation.pool.some &&
         ((const struct unseal_pool *)pool->value)->orders.n > 0))
        searcher_view_begin(b, pool, routed);
}

/* --- from the answer to the bid --------------------------------------------------------------- */

static void round_abstain(struct searcher_bot *b, enum searcher_end end)
{
    b->round.end = end;
    if (b->shadow.slot == b->round.slot)
        b->shadow.slot = 0;
    searcher_bidder_offer(b->bidder, 0, NULL);
}

static bool round_trades_in(const struct searcher_round *r, const struct searcher_pool *pool)
{
    for (size_t i = 0; i < r->answer.n_calls; i++) {
        if (searcher_call_names(&r->answer.calls[i], pool->address))
            return true;
    }
    return false;
}

/** A pool can put the blame on its partner, so the one that is not blamed gets a strike. why is
 * NULL after a trade that worked. */
static void round_blame(struct searcher_bot *b, const struct searcher_revert *why)
{
    for (size_t i = 0; i < b->settings.pools.n; i++) {
        struct searcher_watched *w = &b->watched[i];
        const struct evm_address address = searcher_address(w->pool.address);

        if (!round_trades_in(&b->round, &w->pool))
            continue;
        if (why == NULL)
            w->strikes = 0;
        else if (why->pool.some
                     ? evm_address_eq(&why->pool.v, &address) || ++w->strikes == STRIKES_MAX
                     : why->blames_token)
            searcher_set_aside(b, w, why->reason.text);
    }
}

/** At the declared gas: a node may count less, since the reads before have warmed the pools. */
static evm_wei round_gas_cost(const struct searcher_round *r, unsigned margin)
{
    uint64_t gas = 0;

    for (size_t i = 0; i < r->answer.n_calls; i++)
        gas += r->answer.calls[i].gas;
    return searcher_gas_cost(gas * margin, r->view.base_fee);
}

static void round_keep(struct searcher_bot *b)
{
    const struct searcher_round *r = &b->round;
    struct searcher_kept *k = &b->kept;

    mk_arena_done(&k->arena);
    *k = (struct searcher_kept){r->slot, r->nonce, r->answer};
    for (size_t i = 0; i < k->answer.n_calls; i++)
        k->answer.calls[i].data.p =
            mk_arena_copy(&k->arena, r->answer.calls[i].data.p, r->answer.calls[i].data.n);
}

/** Where the policy has no calls, those of an earlier slot stand, unless their nonce is used. */
static void round_repeat(struct searcher_bot *b)
{
    struct searcher_round *r = &b->round;
    const struct searcher_kept *k = &b->kept;

    r->repeated = r->answer.n_calls == 0 && k->slot != 0 && k->slot < r->slot &&
                  r->slot - k->slot <= b->settings.ahead && k->nonce == r->nonce;
    if (r->repeated)
        r->answer = k->answer;
    else
        b->kept.slot = 0;
}

static void round_simulated(struct searcher_bot *b, const struct atelier_run *run)
{
    struct searcher_round *r = &b->round;
    struct searcher_revert why;

    if (r->repeated && !searcher_bundle_ran(&why, run)) { /* the trade is gone: no pool's fault */
        b->kept.slot = 0;
        round_abstain(b, SEARCHER_NO_TRADE);
        return;
    }
    if (!searcher_bundle_ran(&why, run)) {
        searcher_trouble(b, "simulation: %s", why.reason.text);
        round_blame(b, &why);
        round_abstain(b, SEARCHER_SIMULATION);
        return;
    }
    round_blame(b, NULL);
    if (!r->repeated && b->settings.ahead > 0)
        round_keep(b);
    if (run->brought < r->answer.pay) {
        searcher_trouble(b, "simulation: the settlement gets %s wei of %s",
                         SEARCHER_WEI(run->brought), SEARCHER_WEI(r->answer.pay));
        round_abstain(b, SEARCHER_SIMULATION);
    } else if (b->settings.shadow) {
        b->shadow = (struct searcher_shadow){
            r->slot, r->answer.pay,
            searcher_gain(searcher_held_after(run), r->held + round_gas_cost(r, 1))};
        r->end = SEARCHER_BID;
    } else {
        searcher_bidder_offer(b->bidder, r->answer.pay, &run->list.winner.bundle);
    }
}

static struct lattice_hashes round_dependencies(struct searcher_round *r)
{
    struct evm_word *hashes = mk_arena_take(&r->arena, r->view.n_orders * sizeof *hashes);
    size_t n = 0;

    for (size_t i = 0; i < r->view.n_orders; i++) {
        const struct searcher_order *o = &r->view.orders[i];
        bool needed = false;

        for (size_t k = 0; k < o->n_pools && !needed; k++)
            needed = round_trades_in(r, &r->view.pools[o->pools[k]]);
        if (needed)
            hashes[n++] = r->orders.v[i].hash;
    }
    return (struct lattice_hashes){hashes, n};
}

static struct offer_bundle round_sign(struct searcher_bot *b)
{
    struct searcher_round *r = &b->round;
    struct mk_bytes *txs = mk_arena_take(&r->arena, r->answer.n_calls * sizeof *txs);
    /* A shuffled trade is for the block after the view's. */
    const evm_wei cap =
        r->view.base_fee + (b->shuffle != NULL ? r->view.base_fee / FEE_RISE + 1 : 0);

    for (size_t i = 0; i < r->answer.n_calls; i++) {
        const struct evm_tx tx =
            searcher_call_tx(&r->answer.calls[i], b->atelier.chain_id, r->nonce + i, cap);

        txs[i] = evm_tx_signed(&tx, &b->account, &r->arena);
    }
    return (struct offer_bundle){
        b->account.address, {txs, r->answer.n_calls}, round_dependencies(r)};
}

int searcher_bundle_check(const struct searcher_bot *b, const struct offer_bundle *bundle,
                          struct mk_fault *reterr)
{
    const size_t size = mk_encoded_len(&offer_bundle_type, bundle) + LATTICE_PAD_MORE;

    if (b->shuffle != NULL)
        return searcher_shuffle_check(b->shuffle, bundle, reterr);
    if (size > b->offer.bundle_bytes)
        return mk_fault(reterr, MK_ELIMIT, "bundle_bytes: it has %zu, and the auction takes %u",
                        size, b->offer.bundle_bytes);
    return 0;
}

static bool round_can_send(struct searcher_bot *b, const struct offer_bundle *bundle)
{
    const evm_wei needed = round_gas_cost(&b->round, SEARCHER_GAS_MARGIN);
    struct mk_fault fault;

    if (searcher_bundle_check(b, bundle, &fault) != 0)
        return searcher_trouble(b, "%s", fault.text);
    if (b->head.balance < needed)
        return searcher_trouble(b, "account: %s wei, %s needed", SEARCHER_WEI(b->head.balance),
                                SEARCHER_WEI(needed));
    return true;
}

void searcher_round_answered(struct searcher_bot *b)
{
    struct offer_bundle bundle;

    round_repeat(b);
    bundle = round_sign(b);
    if (bundle.txs.n == 0) {
        round_abstain(b, b->round.end);
    } else if (!round_can_send(b, &bundle)) {
        round_abstain(b, SEARCHER_REFUSED);
    } else {
        b->round.end = SEARCHER_LATE; /* unless the simulation comes back before the close */
        searcher_simulate(b, &bundle, round_simulated);
    }
}
