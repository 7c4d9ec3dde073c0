/* quoting.c - a quote of this machine, for a client (mosaik/quoting.h). */
#include <mosaik/quoting.h>

#include "node/network.h"
#include "witness/witness.h"

#include <string.h>

struct quoting {
    struct mk_quote_order order;
    struct mk_buf *out;
    struct mk_fault *reterr;
    bool made;
    int status;
};

static void quoting_made_cb(struct mk_quote_order *o, int status, struct mk_bytes quote,
                            const struct mk_fault *fault)
{
    struct quoting *q = mk_container_of(o, struct quoting, order);

    q->made = true;
    if (status == 0)
        mk_buf_put(q->out, quote.p, quote.n);
    else
        q->status = mk_fault_from(q->reterr, status, fault, "%s", fault->text);
}

static bool quoting_is_made(void *arg)
{
    return ((const struct quoting *)arg)->made;
}

int mk_guest_quote_wait(struct mk_env *e, const uint8_t data[64], struct mk_buf *out,
                        struct mk_fault *reterr)
{
    struct mk_id entry = mk_hash(MK_BYTES(data, 64));
    char hex[MK_ID_HEX];

    return mk_tsm_quote(e, MK_TSM_DIR, mk_id_hex(&entry, hex), data, MK_QUOTE_MAX, out, reterr);
}

int mk_network_judge_quote(struct mk_network *n, struct mk_measurements *ret, struct mk_bytes quote,
                           const uint8_t data[64], struct mk_fault *reterr)
{
    if (n->witness == NULL || mk_witness_attestation(n->witness) == NULL)
        return mk_fault(reterr, MK_ENOTSUP, "no quotes are verified here; give an attest file");
    return mk_witness_judge_quote(n->witness, ret, quote, data, reterr);
}

int mk_bond_quote_wait(struct mk_bond *b, const uint8_t data[64], struct mk_buf *out,
                       uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct quoting q = {.order.made = quoting_made_cb, .out = out, .reterr = reterr};
    struct mk_witness_status status = {.source = MK_SOURCE_NONE};
    struct mk_network *n = b->network;

    if (n->witness != NULL)
        mk_witness_status(n->witness, &status);
    if (status.source == MK_SOURCE_NONE)
        return mk_guest_quote_wait(n->env, data, out, reterr);
    memcpy(q.order.data, data, sizeof q.order.data);
    mk_witness_order(n->witness, &q.order);
    if (mk_loop_run_until(n->env, quoting_is_made, &q, timeout_ms))
        return q.status;
    mk_witness_cancel(n->witness, &q.order);
    return mk_fault(reterr, MK_ETIMEDOUT, "this machine made no quote in time");
}

void mk_link_quote_data(uint8_t ret[64], const struct mk_link_quote *q,
                        const struct mk_peer *prover, const struct mk_peer *verifier)
{
    mk_quote_bond_data(prover, verifier, q->nonce, q->channel, ret);
}
