/* fills.c - copies the desk's confirmed Filled events to the map `fills`, and reports what they
 * gained at the price of their block's view. Fills of a block without a view go into the report of
 * the next that has one. The machine knows which fills lack a report, so a restart loses none.
 *
 * A shadow reads the same desk. It counts a fill as its own where its quote was at least as good.
 */
#include "searcher/bot.h"

#include <string.h>

#define MARKS 256u       /* more than any lattice's confirmations */
#define BLOCKS_MAX 1000u /* of one eth_getLogs */
#define FILLED "Filled(uint64,address,uint256,uint256)"

/** The last view before a block. */
struct mark {
    uint64_t number, slot;
    struct price_decimal price;
    struct searcher_quote quotes[SEARCHER_SIDES]; /* the first of each side */
};

/** The fills that wait for one report. */
struct sums {
    uint64_t first; /* the block of the oldest; 0: there are none */
    mk_u128_d gave[SEARCHER_SIDES], took[SEARCHER_SIDES];
};

struct searcher_fills {
    struct searcher_bot *bot;
    struct mark marks[MARKS]; /* by number */
    struct evm_rpc rpc;
    bool reading, failed;
    uint64_t next, asked_to, again_ms; /* next: the first block that has not been read */
    json_t *logs;
    size_t at;
    struct lattice_proposal fill;
    struct sums sums;
};

/** Where reading goes on after a start. */
static uint64_t fills_first_block(const struct searcher_bot *b)
{
    const struct searcher_summary *books = &b->machine->last;
    const uint64_t quoting_ms =
        mk_sub_sat(searcher_now_ms(b), books->first_nonce / SEARCHER_NONCES_A_MS);

    if (books->fill.number != 0)
        return books->unreported != 0 ? books->unreported : books->fill.number + 1;
    if (books->quote.seq == 0)
        return b->round.view.number;
    /* A slot has at most one block. */
    return mk_max(1, mk_sub_sat(b->head.block.number, quoting_ms / b->base.clock.slot_ms + 1));
}

void searcher_fills_mark(struct searcher_fills *f, const struct searcher_quote *quotes, size_t n)
{
    const struct searcher_view *v = &f->bot->round.view;
    struct mark *m = &f->marks[v->number % MARKS];

    if (f->next == 0)
        f->next = fills_first_block(f->bot);
    *m = (struct mark){v->number, v->slot, v->desk.v.price};
    while (n-- > 0)
        m->quotes[quotes[n].nonce % SEARCHER_SIDES] = quotes[n];
}

static void fills_add(struct searcher_fills *f, struct searcher_fill fill)
{
    const unsigned side = fill.nonce % SEARCHER_SIDES;
    const struct mark *m = &f->marks[fill.number % MARKS];
    const struct searcher_quote *own = &m->quotes[side];

    if (f->sums.first == 0)
        f->sums.first = fill.number;
    if (f->bot->settings.shadow) {
        if (m->number != fill.number || searcher_quote_cost(own, fill.gave) > fill.took)
            return;
        fill.gave = fill.gave < own->most ? fill.gave : own->most;
        fill.took = searcher_quote_cost(own, fill.gave);
    }
    f->sums.gave[side] += fill.gave;
    f->sums.took[side] += fill.took;
}

/** In wei. It saturates. */
static evm_wei fills_worth(const struct searcher_bot *b, const struct mark *m, evm_wei coins,
                           mk_u128_d tokens)
{
    const evm_wei sum = coins + searcher_in_wei(tokens, b->desk.decimals, &m->price);

    return sum >= coins ? sum : SEARCHER_SATURATED;
}

static bool fills_parse(struct searcher_filled *ret, const json_t *log)
{
    const json_t *data = json_object_get(log, "data");
    struct searcher_fill *fill = &ret->fill;

    return evm_json_get_u64(&fill->nonce, json_array_get(json_object_get(log, "topics"), 1)) == 0 &&
           searcher_get_number(&fill->gave, data, 0) && searcher_get_number(&fill->took, data, 1) &&
           evm_json_get_u64(&fill->number, json_object_get(log, "blockNumber")) == 0 &&
           evm_json_get_exact(&fill->tx, sizeof fill->tx,
                              json_object_get(log, "transactionHash")) == 0 &&
           evm_json_get_u64(&ret->log, json_object_get(log, "logIndex")) == 0;
}

/** Reports the sums, if they have a price from before the block `end`. False: it has to wait. */
static bool fills_report(struct searcher_fills *f, uint64_t end)
{
    struct searcher_bot *b = f->bot;
    const struct sums *s = &f->sums;
    struct searcher_report r = {
        .result = {b->settings.shadow ? searcher_result_Shadow : searcher_result_Landed}};
    const struct mark *m = NULL;

    for (size_t i = 0; s->first != 0 && i < MARKS; i++) {
        if (s->first <= f->marks[i].number && f->marks[i].number < (m != NULL ? m->number : end))
            m = &f->marks[i];
    }
    if (m == NULL)
        return true;
    if (searcher_report_find(&r, b->machine, mk_host_surfaces(b->base.host), m->slot)) {
        f->sums = (struct sums){0};
        return true;
    }
    r.slot = m->slot;
    r.gain = searcher_gain(
        fills_worth(b, m, s->took[SEARCHER_GIVES_TOKEN], s->took[SEARCHER_GIVES_COIN]),
        fills_worth(b, m, s->gave[SEARCHER_GIVES_COIN], s->gave[SEARCHER_GIVES_TOKEN]));
    searcher_send_report(b, r, NULL, NULL);
    return false;
}

/** False: it has to wait. */
static bool fills_book(struct searcher_fills *f, const struct searcher_filled *filled)
{
    const struct mk_id key = searcher_fill_key(filled);
    struct searcher_bot *b = f->bot;
    struct mk_bytes known;

    if (filled->fill.nonce < b->machine->last.first_nonce)
        return true; /* an earlier bot of this desk made that quote */
    if (!fills_report(f, filled->fill.number))
        return false;
    if (!b->settings.shadow && mk_map_get(mk_host_surfaces(b->base.host), SEARCHER_FILLS,
                                          MK_ID_BYTES(&key), &known) != 0) {
        if (lattice_due(&b->base, &f->fill, filled->fill.number, filled->log))
            lattice_propose_value(&b->base, &f->fill, &searcher_filled_type, filled);
        return false;
    }
    fills_add(f, filled->fill);
    return true;
}

static void fills_came(struct evm_rpc *rpc, int status, json_t *logs, const struct mk_fault *fault)
{
    struct searcher_fills *f = mk_container_of(rpc, struct searcher_fills, rpc);

    f->reading = false;
    f->failed = status != 0;
    lattice_wake(&f->bot->base);
    if (status != 0) {
        searcher_trouble(f->bot, "rpc: it makes no quotes until it can read its fills: %s",
                         fault->text);
        f->again_ms = searcher_now_ms(f->bot) + f->bot->base.clock.slot_ms;
        return;
    }
    json_decref(f->logs);
    f->logs = json_incref(logs);
    f->at = 0;
    f->next = f->asked_to + 1;
}

static void fills_ask(struct searcher_fills *f, uint64_t confirmed)
{
    struct searcher_bot *b = f->bot;
    struct evm_word topic;

    if (f->next == 0 || f->next > confirmed)
        return;
    f->asked_to = mk_min(confirmed, f->next + BLOCKS_MAX - 1);
    f->reading = true;
    mk_keccak256(topic.b, MK_BYTES(FILLED, strlen(FILLED)));
    evm_rpc_start(b->base.loop, &f->rpc, b->rpc_url, "eth_getLogs",
                  json_pack("[{sososos[o]}]", "address", evm_json_address(&b->terms.contract),
                            "fromBlock", evm_json_quantity(f->next), "toBlock",
                            evm_json_quantity(f->asked_to), "topics",
                            evm_json_data(MK_ID_BYTES(&topic))),
                  b->base.clock.slot_ms);
}

void searcher_fills_step(struct searcher_fills *f)
{
    struct searcher_bot *b = f->bot;
    struct searcher_filled filled;

    searcher_log_refusal(b, &f->fill, "Fill");
    for (; f->at < json_array_size(f->logs); f->at++) {
        if (!fills_parse(&filled, json_array_get(f->logs, f->at)))
            searcher_trouble(b, "rpc: a Filled event is malformed");
        else if (!fills_book(f, &filled))
            return;
    }
    if (fills_report(f, f->next) && !f->reading && b->head.block.number > b->tally.confirmations &&
        lattice_reached(&b->base, f->again_ms))
        fills_ask(f, b->head.block.number - b->tally.confirmations);
}

bool searcher_fills_are_readable(const struct searcher_fills *f)
{
    return !f->failed;
}

void searcher_fills_open(struct searcher_bot *b)
{
    b->fills = mk_arena_take(&b->base.arena, sizeof *b->fills);
    b->fills->bot = b;
    b->fills->rpc.done = fills_came;
}

void searcher_fills_close(struct searcher_fills *f)
{
    evm_rpc_cancel(&f->rpc);
    json_decref(f->logs);
}
