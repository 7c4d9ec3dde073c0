/* send.c - gets a transaction into a block:
 *
 *     chain id -> nonce -> gas price -> base fee -> gas -> send -> receipt, polled
 *
 * Each step takes one result and starts the next call, so they stand here in reverse order. */
#include "evm/rpc.h"

#include <mosaik/loop.h>

#include <string.h>

#define SEND_PAUSE_MIN_NS (50 * MK_MS)
#define SEND_PAUSE_MAX_NS (2 * MK_S)
#define SEND_MINED 1 /* a step's result besides 0 (it goes on) and errors */

typedef int send_step(struct evm_send *s, json_t *result, struct mk_fault *reterr);

static int send_ask(struct evm_send *s, const char *method, json_t *params, send_step *next)
{
    uint64_t left_ns = mk_sub_sat(s->deadline_ns, mk_now(s->env));

    s->step = next;
    evm_rpc_start(s->env, &s->rpc, s->options.url, method, params, (uint32_t)(left_ns / MK_MS + 1));
    return 0;
}

static int send_malformed(const struct evm_send *s, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EPROTOCOL, "%s: the result is malformed", s->rpc.method);
}

/** Asks for the receipt again, unless time is up. why: what the last answer was. */
static int send_again(struct evm_send *s, const char *why, struct mk_fault *reterr)
{
    if (mk_now(s->env) + s->pause_ns >= s->deadline_ns)
        return mk_fault(reterr, MK_ETIMEDOUT, "transaction 0x%s was sent but %s",
                        MK_HEX(&s->receipt.hash), why);
    mk_timer_start(s->env, &s->poll, mk_now(s->env) + s->pause_ns);
    if (2 * s->pause_ns <= SEND_PAUSE_MAX_NS)
        s->pause_ns *= 2;
    return 0;
}

static int send_got_receipt(struct evm_send *s, json_t *result, struct mk_fault *reterr)
{
    struct evm_receipt *r = &s->receipt;
    uint64_t succeeded;

    if (json_is_null(result))
        return send_again(s, "is not mined yet", reterr);
    if (evm_json_get_u64(&succeeded, json_object_get(result, "status")) != 0 ||
        evm_json_get_u64(&r->block, json_object_get(result, "blockNumber")) != 0 ||
        evm_json_get_u64(&r->gas_used, json_object_get(result, "gasUsed")) != 0)
        return send_malformed(s, reterr);
    if (succeeded == 0)
        return mk_fault(reterr, MK_EREFUSED, "transaction 0x%s reverted", MK_HEX(&r->hash));
    if (s->tx.creates && evm_json_get_exact(r->contract.b, sizeof r->contract.b,
                                            json_object_get(result, "contractAddress")) != 0)
        return send_malformed(s, reterr);
    return SEND_MINED;
}

static void send_poll(struct mk_timer *t)
{
    struct evm_send *s = mk_container_of(t, struct evm_send, poll);

    send_ask(s, "eth_getTransactionReceipt",
             json_pack("[o]", evm_json_data(MK_ID_BYTES(&s->receipt.hash))), send_got_receipt);
}

static int send_accepted(struct evm_send *s, json_t *result, struct mk_fault *reterr)
{
    (void)result;
    (void)reterr;
    send_poll(&s->poll);
    return 0;
}

static int send_signed(struct evm_send *s)
{
    struct mk_buf raw = {0};
    json_t *params;

    evm_tx_sign(&raw, &s->tx, s->options.account);
    s->receipt = (struct evm_receipt){evm_tx_hash(mk_buf_bytes(&raw)), s->tx.chain_id};
    params = json_pack("[o]", evm_json_data(mk_buf_bytes(&raw)));
    mk_buf_done(&raw);
    return send_ask(s, "eth_sendRawTransaction", params, send_accepted);
}

static int send_got_gas(struct evm_send *s, json_t *result, struct mk_fault *reterr)
{
    if (evm_json_get_u64(&s->tx.gas, result) != 0)
        return send_malformed(s, reterr);
    s->tx.gas += s->tx.gas / 4;
    return send_signed(s);
}

/* The gas price is the base fee and the usual tip. Twice the base fee outlasts five full blocks. */
static int send_got_block(struct evm_send *s, json_t *result, struct mk_fault *reterr)
{
    struct evm_tx *tx = &s->tx;
    evm_wei base;

    if (!json_is_object(result))
        return send_malformed(s, reterr);
    if (evm_json_get_quantity(&base, json_object_get(result, "baseFeePerGas")) == 0) {
        tx->type = EVM_TX_DYNAMIC_FEE;
        tx->max_priority_fee = tx->max_fee > base ? tx->max_fee - base : 1;
        tx->max_fee = 2 * base + tx->max_priority_fee;
    }
    tx->max_fee += (tx->max_fee / 4 + 1) * s->options.replace;
    tx->max_priority_fee += (tx->max_priority_fee / 4 + 1) * s->options.replace;
    if (tx->gas != 0)
        return send_signed(s);
    return send_ask(
        s, "eth_estimateGas",
        json_pack("[{soso*soso}s]", "from", evm_json_address(&s->options.account->address), "to",
                  tx->creates ? NULL : evm_json_address(&tx->to), "value",
                  evm_json_quantity(tx->value), "data", evm_json_data(tx->data), "latest"),
        send_got_gas);
}

static int send_got_price(struct evm_send *s, json_t *result, struct mk_fault *reterr)
{
    if (evm_json_get_quantity(&s->tx.max_fee, result) != 0)
        return send_malformed(s, reterr);
    return send_ask(s, "eth_getBlockByNumber", json_pack("[sb]", "latest", 0), send_got_block);
}

static int send_got_nonce(struct evm_send *s, json_t *result, struct mk_fault *reterr)
{
    if (evm_json_get_u64(&s->tx.nonce, result) != 0)
        return send_malformed(s, reterr);
    return send_ask(s, "eth_gasPrice", NULL, send_got_price);
}

static int send_got_chain(struct evm_send *s, json_t *result, struct mk_fault *reterr)
{
    if (evm_json_get_u64(&s->tx.chain_id, result) != 0)
        return send_malformed(s, reterr);
    if (s->options.chain_id != 0 && evm_chain_check(result, s->options.chain_id, reterr) != 0)
        return MK_EIDENTITY;
    return send_ask(s, "eth_getTransactionCount",
                    json_pack("[os]", evm_json_address(&s->options.account->address),
                              s->options.replace > 0 ? "latest" : "pending"),
                    send_got_nonce);
}

/** May the transaction be on its way in spite of this error? geth fails a poll while it indexes,
 * and a proxy can lose the answer to the sending, or repeat it. */
static bool send_is_out(const struct evm_send *s, int status, const struct mk_fault *fault)
{
    if (s->step == send_got_receipt)
        return true;
    if (s->step != send_accepted || status == MK_EUNREACHABLE || status == MK_EIDENTITY)
        return false;
    return status != MK_EREFUSED || strstr(fault->text, "already known") != NULL ||
           strstr(fault->text, "already imported") != NULL;
}

static void send_answered(struct evm_rpc *r, int status, json_t *result,
                          const struct mk_fault *fault)
{
    struct evm_send *s = mk_container_of(r, struct evm_send, rpc);
    struct mk_fault why = *fault;
    const bool answered = status == 0;

    if (answered)
        status = s->step(s, result, &why);
    if ((!answered || status == MK_EPROTOCOL) && send_is_out(s, status, &why)) {
        struct mk_fault last;

        mk_fault(&last, 0, "has no receipt yet: %s", why.text);
        status = send_again(s, last.text, &why);
    }
    if (status == 0)
        return;
    evm_send_cancel(s);
    s->done(s, status == SEND_MINED ? 0 : status, &why);
}

void evm_send_start(struct mk_env *e, struct evm_send *s, const struct evm_send_options *o)
{
    s->env = e;
    s->options = *o;
    s->deadline_ns = mk_now(e) + o->timeout_ms * MK_MS;
    s->pause_ns = SEND_PAUSE_MIN_NS;
    s->rpc.done = send_answered;
    s->poll.cb = send_poll;
    mk_buf_put(&s->data, o->data.p, o->data.n);
    s->tx = (struct evm_tx){
        .gas = o->gas, .creates = o->to == NULL, .value = o->value, .data = mk_buf_bytes(&s->data)};
    if (o->to != NULL)
        s->tx.to = *o->to;
    send_ask(s, "eth_chainId", NULL, send_got_chain);
}

void evm_send_cancel(struct evm_send *s)
{
    evm_rpc_cancel(&s->rpc);
    mk_timer_stop(&s->poll);
    mk_buf_done(&s->data);
}

struct send_waiter {
    struct evm_send send;
    struct mk_fault *reterr;
    bool over;
    int status;
};

static void send_wake(struct evm_send *s, int status, const struct mk_fault *fault)
{
    struct send_waiter *w = mk_container_of(s, struct send_waiter, send);

    w->over = true;
    if (status != 0)
        w->status = mk_fault(w->reterr, status, "%s", fault->text);
}

int evm_send_wait(struct mk_env *e, struct evm_receipt *ret, const struct evm_send_options *o,
                  struct mk_fault *reterr)
{
    struct send_waiter w = {{send_wake}, reterr};

    evm_send_start(e, &w.send, o);
    while (!w.over)
        mk_loop_turn(e, o->timeout_ms);
    if (w.status == 0)
        *ret = w.send.receipt;
    return w.status;
}
