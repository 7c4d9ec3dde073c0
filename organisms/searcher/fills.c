/* fills.c - copies the desk's confirmed Filled events to the map `fills`, and reports what each
 * block's fills gained at the oracle's price of their slot.
 *
 * A shadow reads the same desk. It counts a fill as its own where its quote was at least as good.
 */
#include "searcher/bot.h"

#include <string.h>

#define MARKS 256u       /* more than any lattice's confirmations */
#define BLOCKS_MAX 1000u /* of one eth_getLogs; also how far back a desk without fills looks */
#define FILLED "Filled(uint64,address,uint256,uint256)"

/** The last view before a block. */
struct mark {
    uint64_t number, slot;
    struct price_decimal price;
    struct searcher_quote quotes[SEARCHER_SIDES]; /* the first of each side */
};

struct searcher_fills {
    struct searcher_bot *bot;
    struct mark marks[MARKS]; /* by number */
    struct evm_rpc rpc;
    bool reading;
    uint64_t next, asked_to, again_ms; /* next: the first block that has not been read */
    json_t *logs;
    size_t at;
    struct lattice_proposal fill;
    struct searcher_report report; /* of the logs so far; slot 0: there is none */
};

void searcher_fills_mark(struct searcher_fills *f, const struct searcher_quote *quotes, size_t n)
{
    const struct searcher_view *v = &f->bot->round.view;
    struct mark *m = &f->marks[v->number % MARKS];

    *m = (struct mark){v->number, v->slot, v->desk.v.price};
    while (n-- > 0)
        m->quotes[quotes[n].nonce % SEARCHER_SIDES] = quotes[n];
}

static mk_i128_d fills_gain(const struct searcher_bot *b, const struct mark *m,
                            struct searcher_fill fill)
{
    const unsigned side = fill.nonce % SEARCHER_SIDES;

    if (b->settings.shadow) {
        const struct searcher_quote *own = &m->quotes[side];

        if (searcher_quote_cost(own, fill.gave) > fill.took)
            return 0;
        fill.gave = fill.gave < own->most ? fill.gave : own->most;
        fill.took = searcher_quote_cost(own, fill.gave);
    }
    if (side == SEARCHER_GIVES_COIN)
        return searcher_gain(searcher_in_wei(fill.took, b->desk.decimals, &m->price), fill.gave);
    return searcher_gain(fill.took, searcher_in_wei(fill.gave, b->desk.decimals, &m->price));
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

/** Sends the report so far. False: it has to wait. */
static bool fills_flush(struct searcher_fills *f)
{
    if (f->report.slot == 0)
        return true;
    if (f->bot->reporting != 0)
        return false;
    f->report.result.tag =
        f->bot->settings.shadow ? searcher_result_Shadow : searcher_result_Landed;
    searcher_send_report(f->bot, f->report, NULL, NULL);
    f->report = (struct searcher_report){0};
    return true;
}

/** False: it has to wait. */
static bool fills_book(struct searcher_fills *f, const struct searcher_filled *filled)
{
    const struct mark *m = &f->marks[filled->fill.number % MARKS];
    const struct mk_id key = searcher_fill_key(filled);
    struct searcher_bot *b = f->bot;
    struct mk_bytes known;

    if (!b->settings.shadow && mk_map_get(mk_host_surfaces(b->base.host), SEARCHER_FILLS,
                                          MK_ID_BYTES(&key), &known) != 0) {
        if (lattice_due(&b->base, &f->fill, filled->fill.number, filled->log))
            lattice_propose(&b->base, &f->fill,
                            &(struct searcher_command){searcher_command_Fill, .u.fill = *filled},
                            NULL, 0);
        return false;
    }
    if (m->number != filled->fill.number)
        return true; /* this run had no price for that block */
    if (m->slot != f->report.slot && !fills_flush(f))
        return false;
    f->report.slot = m->slot;
    f->report.gain += fills_gain(b, m, filled->fill);
    return true;
}

static void fills_came(struct evm_rpc *rpc, int status, json_t *logs, const struct mk_fault *fault)
{
    struct searcher_fills *f = mk_container_of(rpc, struct searcher_fills, rpc);

    f->reading = false;
    lattice_wake(&f->bot->base);
    if (status != 0) {
        searcher_trouble(f->bot, "rpc: %s", fault->text);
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

    if (f->next == 0)
        f->next = b->machine->last.fill.number;
    if (f->next == 0 && confirmed > BLOCKS_MAX)
        f->next = confirmed - BLOCKS_MAX;
    if (f->next > confirmed)
        return;
    f->asked_to = confirmed - f->next < BLOCKS_MAX ? confirmed : f->next + BLOCKS_MAX - 1;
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
    if (fills_flush(f) && !f->reading && b->head.block.number > b->tally.confirmations &&
        lattice_reached(&b->base, f->again_ms))
        fills_ask(f, b->head.block.number - b->tally.confirmations);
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
