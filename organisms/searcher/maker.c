/* maker.c - a market maker's slot: quotes anew when it begins or the price moves, and cancels them
 * when the price is lost.
 *
 * A quote outlives its renewal. Both have one nonce, which the contract fills only once, until the
 * inventory changes. A nonce is (time in ms, place in the answer, side), so nonces rise across
 * restarts, and the lowest bit tells fills.c the side. */
#include "searcher/bot.h"

#include <inttypes.h>

#define LIFE_SLOTS 2u /* after the present one */
#define NONCES_A_MS (SEARCHER_QUOTES_MAX * SEARCHER_SIDES)

struct searcher_maker {
    struct searcher_bot *bot;
    struct searcher_desk quoted; /* as of the last answer */
    uint64_t first_nonce;        /* 0: the next quotes get new ones */
    struct searcher_quote queue[SEARCHER_QUOTES_MAX];
    size_t n_queued, n_sent;
    struct lattice_proposal quote;
    struct evm_send cancel;
    uint64_t cancelling,
        cancelled; /* nonces below these; the first is 0 unless one is on its way */
    uint64_t cancel_again_ms;
};

/* --- cancelling ------------------------------------------------------------------------------- */

static void maker_cancelled(struct evm_send *send, int status, const struct mk_fault *fault)
{
    struct searcher_maker *k = mk_container_of(send, struct searcher_maker, cancel);

    if (status == 0) {
        k->cancelled = k->cancelling;
        mk_host_log(k->bot->base.host, "cancelled its quotes in block %" PRIu64,
                    send->receipt.block);
    } else {
        searcher_trouble(k->bot, "cancel: %s", fault->text);
        k->cancel_again_ms = searcher_now_ms(k->bot) + k->bot->base.clock.slot_ms / 2;
    }
    k->cancelling = 0;
}

static void maker_cancel(struct searcher_maker *k)
{
    struct searcher_bot *b = k->bot;
    const struct searcher_quote *last = &b->machine->last.quote;
    const uint64_t below = (last->nonce / NONCES_A_MS + 1) * NONCES_A_MS;
    const struct evm_abi argument = evm_abi_uint(below);
    struct evm_send_options o = {b->rpc_url, &b->account, b->atelier.chain_id, &b->terms.contract,
                                 .timeout_ms = 2 * LIFE_SLOTS * b->base.clock.slot_ms};
    struct mk_buf data = {0};

    k->n_queued = k->n_sent = 0;
    k->first_nonce = 0;
    b->round.asking = b->round.viewed = false;
    if (last->until < searcher_block_time(b, b->round.slot) || below <= k->cancelled ||
        k->cancelling != 0 || !lattice_reached(&b->base, k->cancel_again_ms))
        return;
    evm_abi_call(&data, "cancel(uint64)", &argument, 1);
    o.data = mk_buf_bytes(&data);
    k->cancelling = below;
    evm_send_start(b->base.loop, &k->cancel, &o);
    mk_buf_done(&data);
}

/* --- quoting ---------------------------------------------------------------------------------- */

/** SEARCHER_SIDES: it is not between the desk's two tokens. */
static unsigned maker_side(const struct searcher_bot *b, const struct searcher_quote *q)
{
    if (evm_address_eq(&q->gives, &b->terms.wrapped) && evm_address_eq(&q->takes, &b->desk.token))
        return SEARCHER_GIVES_COIN;
    if (evm_address_eq(&q->gives, &b->desk.token) && evm_address_eq(&q->takes, &b->terms.wrapped))
        return SEARCHER_GIVES_TOKEN;
    return SEARCHER_SIDES;
}

void searcher_maker_answered(struct searcher_maker *k)
{
    struct searcher_bot *b = k->bot;
    struct searcher_round *r = &b->round;

    if (k->first_nonce == 0 || k->quoted.coin != r->view.desk.v.coin ||
        k->quoted.amount != r->view.desk.v.amount)
        k->first_nonce = searcher_now_ms(b) * NONCES_A_MS;
    k->quoted = r->view.desk.v;
    k->n_queued = k->n_sent = 0;
    for (size_t i = 0; i < r->answer.n_quotes; i++) {
        struct searcher_quote q = r->answer.quotes[i];

        if (maker_side(b, &q) == SEARCHER_SIDES) {
            searcher_trouble(b, "policy: a quote must be between `wrapped` and `token`");
            continue;
        }
        q.until = searcher_block_time(b, r->slot + LIFE_SLOTS);
        q.nonce = k->first_nonce + i * SEARCHER_SIDES + maker_side(b, &q);
        k->queue[k->n_queued++] = q;
        r->end = SEARCHER_BID;
    }
    searcher_fills_mark(b->fills, k->queue, k->n_queued);
}

static void maker_publish(struct searcher_maker *k)
{
    struct searcher_bot *b = k->bot;
    struct searcher_command c = {searcher_command_Quote, .u.quote = k->queue[k->n_sent++]};
    const struct evm_word digest =
        searcher_quote_digest(&c.u.quote, b->atelier.chain_id, &b->terms.contract);

    c.u.quote.seq = b->machine->last.quote.seq + 1;
    mk_evm_sign(c.u.quote.signature.b, b->account.key, digest.b);
    lattice_propose(&b->base, &k->quote, &c, NULL, 0);
}

/** By half the spread, or more. */
static bool maker_price_moved(const struct searcher_desk *now, const struct price_decimal *before)
{
    const mk_i128_d move = now->price.mantissa - before->mantissa;

    return move != 0 && (mk_u128_d)(move < 0 ? -move : move) >=
                            searcher_share((mk_u128_d)before->mantissa, now->half_bps);
}

static void maker_ask(struct searcher_bot *b)
{
    struct searcher_round *r = &b->round;

    r->observation = (struct searcher_observation){r->slot, b->head.block.hash};
    r->view = (struct searcher_view){.number = b->head.block.number + 1, .desk = {true, b->desk}};
    searcher_round_ask(b, searcher_now_ms(b) + b->base.clock.slot_ms / 2);
}

static bool maker_may_quote(struct searcher_bot *b)
{
    if (searcher_loss_reached(b->machine, b->round.slot))
        return searcher_trouble(b, "loss: limit reached");
    return searcher_price_get(b->price, &b->desk.price, b->base.clock.slot_ms);
}

void searcher_maker_step(struct searcher_maker *k)
{
    struct searcher_bot *b = k->bot;
    const struct searcher_round *r = &b->round;
    bool has_parent;

    searcher_round_enter(
        b, lattice_slot_at(&b->base.clock, searcher_now_ms(b), b->base.clock.slot_ms));
    lattice_reached(&b->base, lattice_time_ms(&b->base.clock, r->slot, 0));
    searcher_log_refusal(b, &k->quote, "Quote");
    has_parent = r->slot != 0 && (r->viewed || searcher_head_step(b));
    if (!maker_may_quote(b)) {
        maker_cancel(k);
        return;
    }
    if (has_parent &&
        (!r->viewed || (!r->asking && maker_price_moved(&b->desk, &r->view.desk.v.price))))
        maker_ask(b);
    if (searcher_round_observe(b) && k->n_sent < k->n_queued && !k->quote.sending &&
        !b->settings.shadow)
        maker_publish(k);
}

void searcher_maker_open(struct searcher_bot *b)
{
    b->maker = mk_arena_take(&b->base.arena, sizeof *b->maker);
    *b->maker = (struct searcher_maker){b, .cancel.done = maker_cancelled};
}

void searcher_maker_close(struct searcher_maker *k)
{
    evm_send_cancel(&k->cancel);
}
