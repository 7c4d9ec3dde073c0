/* maker.c - a market maker's slot: quotes anew when it begins or the price moves, and cancels them
 * when the price is lost or it has lost too much.
 *
 * A new nonce is (time in ms, place in the answer, side), so nonces rise across restarts, and the
 * lowest bit tells the side. */
#include "searcher/bot.h"
#include "evm/txmgr.h"

#include <inttypes.h>

#define SELECTOR_BYTES 4u
#define LIFE_SLOTS 2u /* after the present one */

struct searcher_maker {
    struct searcher_bot *bot;
    struct searcher_quote queue[SEARCHER_QUOTES_MAX];
    size_t n_queued, n_sent;
    mk_u128_d offered[SEARCHER_SIDES]; /* by the whole queue */
    struct lattice_proposal quote;
    struct evm_txmgr cancel;
    struct evm_request request; /* of a cancellation, without its data */
    uint64_t cancelling;        /* nonces below this; 0: no cancellation is on its way */
    uint64_t cancel_again_ms;
};

/* --- cancelling ------------------------------------------------------------------------------- */

static void maker_cancelled(struct evm_txmgr *m, int status, const struct mk_fault *fault)
{
    struct searcher_maker *k = mk_container_of(m, struct searcher_maker, cancel);
    uint64_t least = 0;

    if (status == 0) {
        /* What was mined may be an earlier cancellation, of fewer quotes. */
        /* Other data cancels no quote. */
        (void)evm_abi_get_u64(&least,
                              MK_BYTES(m->data.p + SELECTOR_BYTES, m->data.n - SELECTOR_BYTES), 0);
        k->bot->standing.least = mk_max(k->bot->standing.least, least);
        evm_txmgr_acknowledge(m);
        mk_host_log(k->bot->base.host, "cancelled %s quotes in block %" PRIu64,
                    least >= k->bot->standing.revoked ? "its" : "only earlier", m->receipt.block);
    } else {
        searcher_trouble(k->bot, "cancel: %s", fault->text);
        k->cancel_again_ms = searcher_now_ms(k->bot) + k->bot->base.clock.slot_ms / 2;
    }
    k->cancelling = 0;
    lattice_wake(&k->bot->base); /* remaining quotes must not wait for the next slot */
}

static void maker_note(struct evm_txmgr *m, const char *text)
{
    mk_host_log(mk_container_of(m, struct searcher_maker, cancel)->bot->base.host, "cancel: %s",
                text);
}

static void maker_cancel(struct searcher_maker *k)
{
    struct searcher_bot *b = k->bot;
    struct evm_request request = k->request;
    struct mk_buf data = {0};

    k->n_queued = k->n_sent = 0;
    if (!searcher_standing_revoke(b) || k->cancelling != 0 ||
        !lattice_reached(&b->base, k->cancel_again_ms))
        return;
    k->cancelling = b->standing.revoked;
    evm_abi_call(&data, "cancel(uint64)", (struct evm_abi[]){evm_abi_uint(k->cancelling)}, 1);
    request.tx.data = mk_buf_bytes(&data);
    evm_txmgr_send(b->base.loop, &k->cancel, &request);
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

    k->offered[SEARCHER_GIVES_COIN] = k->offered[SEARCHER_GIVES_TOKEN] = 0;
    k->n_queued = k->n_sent = 0;
    for (size_t i = 0; i < r->answer.n_quotes; i++) {
        struct searcher_quote q = r->answer.quotes[i];

        if (maker_side(b, &q) == SEARCHER_SIDES) {
            searcher_trouble(b, "policy: a quote must be between `wrapped` and `token`");
            continue;
        }
        q.until = searcher_block_time(b, r->slot + LIFE_SLOTS);
        k->offered[maker_side(b, &q)] += q.most;
        q.nonce =
            searcher_now_ms(b) * SEARCHER_NONCES_A_MS + i * SEARCHER_SIDES + maker_side(b, &q);
        k->queue[k->n_queued++] = q;
        r->end = b->settings.shadow ? SEARCHER_BID : SEARCHER_REFUSED; /* until one is published */
    }
}

static void maker_publish(struct searcher_maker *k)
{
    struct searcher_bot *b = k->bot;
    struct searcher_quote q = k->queue[k->n_sent++];

    if (!searcher_standing_fit(b, &q, k->offered[maker_side(b, &q)]))
        return;
    b->round.end = SEARCHER_BID;
    q.seq = b->machine->last.quote.seq + 1;
    mk_evm_sign(q.signature.b, b->account.key,
                searcher_quote_digest(&q, b->atelier.chain_id, &b->terms.contract).b);
    lattice_propose_value(&b->base, &k->quote, &searcher_quote_type, &q);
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

void searcher_maker_step(struct searcher_maker *k)
{
    struct searcher_bot *b = k->bot;
    struct searcher_round *r = &b->round;
    bool has_parent, allowed;

    searcher_round_enter(
        b, lattice_slot_at(&b->base.clock, searcher_now_ms(b), b->base.clock.slot_ms));
    lattice_reached(&b->base, lattice_time_ms(&b->base.clock, r->slot, 0));
    searcher_log_refusal(b, &k->quote, "Quote");
    has_parent = r->slot != 0 && (r->viewed || searcher_head_step(b));
    if (!searcher_price_get(b->price, &b->desk.price, b->base.clock.slot_ms)) {
        r->asking = r->viewed = false;
        maker_cancel(k);
        return;
    }
    /* Views go on, since the last fills need their prices. */
    if (searcher_loss_reached(b->machine, r->slot)) {
        searcher_trouble(b, "loss: limit reached");
        maker_cancel(k);
    }
    allowed = searcher_life_allows(b);
    if (!allowed)
        maker_cancel(k);
    if (has_parent &&
        (!r->viewed || (!r->asking && maker_price_moved(&b->desk, &r->view.desk.v.price))))
        maker_ask(b);
    if (!searcher_round_observe(b) || r->asking)
        return;
    searcher_fills_mark(b->fills, k->queue, k->n_queued);
    while (allowed && k->n_sent < k->n_queued && !k->quote.sending && !b->settings.shadow &&
           searcher_fills_are_readable(b->fills))
        maker_publish(k);
}

void searcher_maker_open(struct searcher_bot *b)
{
    b->maker = mk_arena_take(&b->base.arena, sizeof *b->maker);
    *b->maker = (struct searcher_maker){b, .cancel = {maker_cancelled, maker_note}};
    b->maker->request =
        (struct evm_request){{b->rpc_url, &b->account, b->atelier.chain_id, &b->terms.contract,
                              .timeout_ms = 2 * LIFE_SLOTS * b->base.clock.slot_ms},
                             searcher_path(b, b->settings.account),
                             "cancel"};
    if (!b->settings.shadow)
        evm_txmgr_follow(b->base.loop, &b->maker->cancel, &b->maker->request);
    searcher_fills_open(b);
}

void searcher_maker_close(struct searcher_maker *k)
{
    evm_txmgr_close(&k->cancel);
    searcher_fills_close(k->bot->fills);
    mk_free(k->bot->standing.v);
}
