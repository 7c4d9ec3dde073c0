/* reporter.c - follows each bid through the auction, the candidate, the chain and the refund.
 *
 *     lost: Outbid     won -> not in the candidate: LeftOut
 *                          -> not in the slot's block: Failed
 *                          -> Landed -> refund: final
 *                                    -> gone from the chain: Reorged
 *
 * A shuffled order is in no auction, and takes the same way through the next slot's candidate. */
#include "searcher/bot.h"

#include <inttypes.h>
#include <string.h>

#define COMMITS_KEPT SEARCHER_REFUND_SLOTS
#define LOOKS_A_SLOT 4u

/* Its wealth is what the account and the contract hold, in coins and in wrapped coins. */
enum { WEALTH_PARTS = 4, GAIN_RECEIPT = 0, GAIN_BEFORE, GAIN_AFTER = GAIN_BEFORE + WEALTH_PARTS };

/** What the chain has said about a bid that won. */
struct finding {
    uint64_t slot; /* of the block */
    enum { FOUND_NOTHING, FOUND_ABSENT, FOUND_REVERTED, FOUND_LANDED } found;
    mk_i128_d gain;
    uint64_t again_ms;
};

struct searcher_reporter {
    struct searcher_bot *bot;
    struct lattice_input *outcomes, *candidates, *refunds;
    struct finding findings[COMMITS_KEPT]; /* by slot */
    /* All refunds that tally retains, followed once a bid waits for an old one. */
    struct mk_bond *tally;
    struct mk_feed *history;
    struct coa_table refunded; /* the slots that were found there */
                               /* The one look at the chain that is under way. */
    struct finding *looking;
    bool measuring; /* the gain is wanted too */
    struct evm_word tx;
    struct evm_rpc rpc;
};
#define REPORTER_OF(r) mk_container_of(r, struct searcher_reporter, rpc)

/* --- the chain -------------------------------------------------------------------------------- */

static void reporter_looked(struct searcher_reporter *p, int status, const struct mk_fault *fault)
{
    const uint32_t slot_ms = p->bot->base.clock.slot_ms;

    if (status != 0)
        searcher_trouble(p->bot, "rpc: the block of slot %" PRIu64 ": %s", p->looking->slot,
                         fault->text);
    p->looking->again_ms =
        searcher_now_ms(p->bot) + (p->measuring ? slot_ms / LOOKS_A_SLOT : slot_ms);
    p->looking = NULL;
    lattice_wake(&p->bot->base);
}

static evm_wei reporter_read_wealth(const json_t *results, size_t first)
{
    evm_wei sum = 0, part;

    for (size_t i = first; i < first + WEALTH_PARTS; i++) {
        if (evm_json_get_quantity(&part, json_array_get(results, i)) == 0)
            sum += part;
    }
    return sum;
}

static void reporter_measured(struct evm_rpc *rpc, int status, json_t *results,
                              const struct mk_fault *fault)
{
    struct searcher_reporter *p = REPORTER_OF(rpc);
    const json_t *receipt = json_array_get(results, GAIN_RECEIPT);
    struct finding *f = p->looking;

    if (status == 0 && json_is_object(receipt)) {
        f->found = evm_json_succeeded(receipt) ? FOUND_LANDED : FOUND_REVERTED;
        f->gain = searcher_gain(reporter_read_wealth(results, GAIN_AFTER),
                                reporter_read_wealth(results, GAIN_BEFORE));
    } else if (status == MK_EREFUSED && lattice_input_find(p->refunds, f->slot) != NULL &&
               p->bot->round.slot > f->slot + SEARCHER_REORG_SLOTS) {
        f->found = FOUND_LANDED; /* the node has pruned that state, so the gain stays unknown */
    }
    reporter_looked(p, status, fault);
}

static void reporter_ask_wealth(const struct searcher_bot *b, json_t *batch,
                                const struct evm_word *block)
{
    const struct evm_address *holders[] = {&b->account.address, &b->terms.contract};

    for (size_t i = 0; i < MK_COUNT(holders); i++) {
        evm_batch_add(batch, "eth_getBalance",
                      json_pack("[oo]", evm_json_address(holders[i]), evm_json_block(block)));
        evm_batch_add(batch, "eth_call",
                      json_pack("[oo]", searcher_balance_call(&b->terms.wrapped, holders[i]),
                                evm_json_block(block)));
    }
}

static void reporter_measure(struct searcher_reporter *p, const struct evm_block *block)
{
    json_t *batch = json_array();

    evm_batch_add(batch, "eth_getTransactionReceipt",
                  json_pack("[o]", evm_json_data(MK_ID_BYTES(&p->tx))));
    reporter_ask_wealth(p->bot, batch, &block->parent);
    reporter_ask_wealth(p->bot, batch, &block->hash);
    p->rpc.done = reporter_measured;
    evm_batch_start(p->bot->base.loop, &p->rpc, p->bot->rpc_url, batch, p->bot->base.clock.slot_ms);
}

/** After a missed slot the next can have the same number and transaction, so the time counts too.
 */
static bool reporter_block_has(const struct searcher_reporter *p, const struct evm_block *block)
{
    struct evm_word hash;

    for (size_t i = 0; i < json_array_size(block->txs); i++) {
        if (evm_json_get_exact(&hash, sizeof hash, json_array_get(block->txs, i)) == 0 &&
            evm_word_eq(&hash, &p->tx))
            return block->time == searcher_block_time(p->bot, p->looking->slot);
    }
    return false;
}

static void reporter_block_came(struct evm_rpc *rpc, int status, json_t *result,
                                const struct mk_fault *fault)
{
    struct searcher_reporter *p = REPORTER_OF(rpc);
    struct evm_block block;

    if (status == 0 && evm_block_read(&block, result, NULL) == 0) {
        if (!reporter_block_has(p, &block)) {
            p->looking->found = FOUND_ABSENT;
        } else if (p->measuring) {
            reporter_measure(p, &block);
            return;
        }
    }
    reporter_looked(p, status, fault);
}

/** What is known of the bundle on the chain. It looks again when that is due. */
static const struct finding *reporter_find(struct searcher_reporter *p,
                                           const struct searcher_stake *s, struct evm_word tx,
                                           const struct atelier_candidate *c)
{
    struct finding *f = &p->findings[s->slot % COMMITS_KEPT];
    struct searcher_bot *b = p->bot;

    if (f->slot != c->slot)
        *f = (struct finding){c->slot, .again_ms = lattice_time_ms(&b->base.clock, c->slot, 0) +
                                                   b->base.clock.slot_ms / LOOKS_A_SLOT};
    /* Where the contract names the wrapped coin, that comes with the first head. */
    if (p->looking != NULL || (b->settings.wrapped.n == 0 && b->head.block.number == 0) ||
        !lattice_reached(&b->base, f->again_ms))
        return f;
    p->looking = f;
    p->measuring = !s->landed;
    p->tx = tx;
    p->rpc.done = reporter_block_came;
    evm_rpc_start(b->base.loop, &p->rpc, b->rpc_url, "eth_getBlockByNumber",
                  json_pack("[ob]", evm_json_quantity(c->number), false), b->base.clock.slot_ms);
    return f;
}

/* --- the lattice ------------------------------------------------------------------------------ */

/** Has a stream whose slots ascend come to this one? */
static bool reporter_reached(const struct lattice_input *in, uint64_t slot)
{
    return lattice_input_newest(in) != NULL && lattice_input_newest(in)->slot >= slot;
}

static const struct offer_winner *reporter_winner(const struct lattice_item *outcome)
{
    const struct offer_outcome *o = outcome != NULL ? outcome->value : NULL;

    return o != NULL && o->winner.some ? &o->winner.v : NULL;
}

static const struct atelier_candidate *reporter_candidate(const struct searcher_reporter *p,
                                                          uint64_t slot)
{
    const struct lattice_item *item = lattice_input_find(p->candidates, slot);

    return item != NULL ? item->value : NULL;
}

static struct evm_word reporter_last_tx(const struct offer_bundle *bundle)
{
    return bundle->txs.n > 0 ? evm_tx_hash(bundle->txs.v[bundle->txs.n - 1])
                             : (struct evm_word){{0}};
}

static struct evm_word reporter_shuffled_tx(const struct searcher_stake *s)
{
    struct evm_word tx;

    memcpy(tx.b, s->bid.b, sizeof tx.b);
    return tx;
}

static bool reporter_is_shuffled(const struct searcher_reporter *p, const struct searcher_stake *s)
{
    return searcher_is_shuffled(p->bot->machine, mk_host_surfaces(p->bot->base.host), s->slot);
}

static void reporter_open_shuffled(struct searcher_reporter *p, const struct searcher_stake *s)
{
    const struct atelier_candidate *c = reporter_candidate(p, s->slot + 1);
    const struct evm_word tx = reporter_shuffled_tx(s);
    struct searcher_report r = {s->slot,
                                {c != NULL ? searcher_result_LeftOut : searcher_result_Failed}};

    if (!reporter_reached(p->candidates, s->slot + 1))
        return;
    for (size_t i = 0; c != NULL && i < c->orders.n; i++) {
        const struct finding *f;

        if (!evm_word_eq(&c->orders.v[i].tx, &tx))
            continue;
        f = reporter_find(p, s, tx, c);
        if (f->found == FOUND_NOTHING)
            return;
        r.gain = f->gain;
        r.result.tag = f->found == FOUND_LANDED ? searcher_result_Landed : searcher_result_Failed;
    }
    searcher_send_report(p->bot, r, NULL, NULL);
}

/** Completes the report of a bid that won. False: it is too early. */
static bool reporter_follow_win(struct searcher_reporter *p, struct searcher_report *r,
                                const struct searcher_stake *s, const struct offer_winner *w)
{
    const struct atelier_candidate *c = reporter_candidate(p, s->slot);
    const struct finding *f;

    if (c == NULL || c->cause.tag == lattice_cause_Late || c->cause.tag == lattice_cause_Overtaken)
        return reporter_reached(p->candidates, s->slot);
    if (!c->bid.some) {
        r->result.tag = searcher_result_LeftOut;
        return true;
    }
    f = reporter_find(p, s, reporter_last_tx(&w->bundle), c);
    r->gain = f->gain;
    if (f->found == FOUND_LANDED) {
        r->result.tag = searcher_result_Landed;
        if (evm_address_eq(&w->bundle.payee, &p->bot->account.address))
            r->gain += (mk_i128_d)c->back; /* the settlement returns it later */
    }
    return f->found != FOUND_NOTHING;
}

static void reporter_open_stake(struct searcher_reporter *p, const struct searcher_stake *s)
{
    const struct lattice_item *outcome = lattice_input_find(p->outcomes, s->slot);
    const struct offer_winner *w = reporter_winner(outcome);
    struct searcher_report r = {s->slot, {searcher_result_Failed}};

    if (!reporter_reached(p->outcomes, s->slot) ||
        !searcher_bidder_settled(p->bot->bidder, s->slot))
        return;
    /* The machine sees for itself that another bid won. */
    if (w == NULL || !mk_id_eq(&w->bid, &s->bid) || reporter_follow_win(p, &r, s, w))
        searcher_send_report(p->bot, r, outcome, NULL);
}

static void reporter_old_refund(struct mk_feed *feed, uint64_t index, struct mk_bytes item)
{
    struct searcher_reporter *p = mk_feed_owner(feed);
    const uint64_t slot = mk_read_varint(&(struct mk_reader){item.p, item.n});

    (void)index;
    for (uint64_t shuffled = 0; shuffled <= 1; shuffled++) {
        const struct searcher_stake *s =
            coa_table_find(&p->bot->machine->stakes, &(uint64_t){slot - shuffled});

        if (s != NULL && !s->final)
            coa_table_put(&p->refunded, &slot);
    }
    coa_table_trim(&p->refunded, SEARCHER_STAKES_MAX);
}

static void reporter_history_ended(struct mk_feed *feed, int status, const struct mk_fault *fault)
{
    struct searcher_reporter *p = mk_feed_owner(feed);

    searcher_trouble(p->bot, "refunds: %s", fault != NULL ? fault->text : mk_strerror(status));
    mk_feed_close(feed);
    p->history = NULL;
}

/** What makes the slot final, or NULL. Evidence does not reach far back, so the newest refund
 * stands for an old one that the bot has read. */
static const struct lattice_item *reporter_refund(struct searcher_reporter *p, uint64_t slot)
{
    static const struct mk_feed_cbs cbs = {.item = reporter_old_refund,
                                           .ended = reporter_history_ended};
    const struct lattice_item *own = lattice_input_find(p->refunds, slot);

    if (own != NULL || !reporter_reached(p->refunds, slot + SEARCHER_REFUND_SLOTS))
        return own;
    if (p->history == NULL)
        mk_feed_open(p->tally, &p->history, tally_evidence.spec, NULL, &cbs, p);
    return coa_table_find(&p->refunded, &slot) != NULL ? lattice_input_newest(p->refunds) : NULL;
}

static void reporter_landed_stake(struct searcher_reporter *p, const struct searcher_stake *s)
{
    const bool recent = !reporter_reached(p->outcomes, s->slot + SEARCHER_REORG_SLOTS);
    const struct offer_winner *w =
        recent ? reporter_winner(lattice_input_find(p->outcomes, s->slot)) : NULL;
    const bool shuffled = reporter_is_shuffled(p, s);
    const uint64_t landing = s->slot + shuffled;
    const struct atelier_candidate *c =
        (shuffled ? recent : w != NULL) ? reporter_candidate(p, landing) : NULL;
    const struct lattice_item *refund = NULL;

    if (c != NULL &&
        reporter_find(p, s, shuffled ? reporter_shuffled_tx(s) : reporter_last_tx(&w->bundle), c)
                ->found == FOUND_ABSENT) {
        searcher_send_report(p->bot, (struct searcher_report){s->slot, {searcher_result_Reorged}},
                             NULL, NULL);
        return;
    }
    if (!s->final && reporter_reached(p->refunds, landing))
        refund = reporter_refund(p, landing);
    if (refund != NULL)
        searcher_send_report(p->bot, (struct searcher_report){s->slot, {searcher_result_Landed}},
                             NULL, refund);
}

static void reporter_shadow(struct searcher_reporter *p, struct searcher_shadow *s)
{
    const struct lattice_item *outcome = lattice_input_find(p->outcomes, s->slot);
    const struct offer_winner *w = reporter_winner(outcome);
    const bool wins = s->pay > 0 && s->pay >= (w != NULL ? w->offered : p->bot->offer.reserve);

    if (outcome == NULL || p->bot->reporting != 0)
        return;
    searcher_send_report(
        p->bot,
        (struct searcher_report){s->slot, {searcher_result_Shadow}, .gain = wins ? s->gain : 0},
        outcome, NULL);
    s->slot = 0;
}

void searcher_reporter_step(struct searcher_reporter *p)
{
    const struct coa_table *stakes = &p->bot->machine->stakes;

    if (p->bot->shadow.slot != 0)
        reporter_shadow(p, &p->bot->shadow);
    for (size_t i = 0; i < stakes->n && p->bot->reporting == 0; i++) {
        const struct searcher_stake *s = coa_table_at(stakes, i);

        if (s->landed)
            reporter_landed_stake(p, s);
        else if (reporter_is_shuffled(p, s))
            reporter_open_shuffled(p, s);
        else
            reporter_open_stake(p, s);
    }
}

int searcher_reporter_open(struct searcher_bot *b, struct mk_fault *reterr)
{
    struct searcher_reporter *p = b->reporter = mk_arena_take(&b->base.arena, sizeof *p);

    p->bot = b;
    p->outcomes =
        lattice_follow(&b->base, &b->machine->content.offer, &offer_evidence, COMMITS_KEPT);
    p->candidates = lattice_follow(&b->base, &b->tally.atelier, &atelier_evidence, COMMITS_KEPT);
    p->refunds =
        lattice_follow(&b->base, &b->machine->content.tally, &tally_evidence, COMMITS_KEPT);
    p->refunded = (struct coa_table){&mk_u64_type, sizeof(uint64_t)};
    return lattice_source_bond(mk_host_network(b->base.host), &p->tally, &b->machine->content.tally,
                               "tally", reterr);
}

void searcher_reporter_close(struct searcher_reporter *p)
{
    evm_rpc_cancel(&p->rpc);
    mk_feed_close(p->history);
    mk_bond_close(p->tally);
    coa_table_clear(&p->refunded);
}
