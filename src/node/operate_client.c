/* operate_client.c - asking a committee for another roster or leader, or to retire. */
#include "group/wire.h"
#include "state/state.h"
#include "node/network.h"
#include <mosaik/node.h>

#define RETIRE_AGAIN_MS 100u

struct question {
    struct mk_wait wait;
    struct mk_network *network;
    struct mk_peer peer;
    struct mk_conv *conv;
};

static void operate_answer_message(struct mk_conv *c, struct mk_bytes m)
{
    struct question *q = c->owner;
    struct mk_arena arena = {0};
    struct mk_outcome o;

    if (q->wait.done)
        return;
    q->wait.done = true;
    if (mk_decode(&o, &mk_outcome_type, m, &arena, &q->wait.fault) != 0)
        q->wait.status = MK_EMALFORMED;
    else if (o.status != 0)
        q->wait.status = mk_fault(&q->wait.fault, -(int)o.status, "%.*s", (int)o.rule.n, o.rule.p);
    mk_arena_done(&arena);
}

static void operate_answer_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct question *q = c->owner;

    q->conv = NULL;
    if (q->wait.done)
        return;
    q->wait.done = true;
    q->wait.status =
        mk_fault(&q->wait.fault, MK_EUNREACHABLE, "%s", mk_close_explain(close, detail).text);
}

static const struct mk_conv_cbs answer_cbs = {.message = operate_answer_message,
                                              .closed = operate_answer_closed};

static bool operate_linked(void *arg)
{
    const struct question *q = arg;

    return mk_net_link(q->network->net, &q->peer) != NULL;
}

static int operate_ask(struct question *q, struct mk_bytes first, uint32_t timeout_ms,
                       struct mk_fault *reterr)
{
    struct mk_env *e = q->network->env;
    char detail[MK_REASON_MAX];
    unsigned close;
    int rv;

    if (!mk_loop_run_until(e, operate_linked, q, timeout_ms)) {
        mk_discovery_diagnose(q->network->discovery, &q->peer, &close, detail);
        return mk_fault(reterr, MK_EUNREACHABLE, "%s", mk_close_explain(close, detail).text);
    }
    rv = mk_conv_open(mk_net_link(q->network->net, &q->peer), &q->conv, "operate", first,
                      &answer_cbs, q);
    if (rv != 0)
        return mk_fault(reterr, rv, "%s", mk_strerror(rv));
    if (!mk_loop_run_until(e, mk_wait_done, &q->wait, timeout_ms))
        rv = mk_fault(reterr, MK_ETIMEDOUT, "linked, but no answer within %u ms", timeout_ms);
    else if (q->wait.status != 0 && reterr != NULL)
        *reterr = q->wait.fault;
    if (q->conv != NULL)
        mk_conv_close(q->conv, MK_CLOSE_NONE, NULL);
    return rv != 0 ? rv : q->wait.status;
}

static int operate_request(struct mk_network *n, struct mk_str address, const struct mk_operate *o,
                           uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct question q = {.network = n};
    char host_port[MK_HOST_PORT_MAX];
    struct mk_buf first = {0};
    int rv = mk_net_parse_address(&q.peer, host_port, address, reterr);

    if (rv != 0)
        return rv;
    mk_encode(&first, &mk_operate_type, o);
    mk_discovery_want(n->discovery, &q.peer, host_port);
    rv = operate_ask(&q, mk_buf_bytes(&first), timeout_ms, reterr);
    if (rv == MK_EUNREACHABLE && o->tag == mk_operate_Retire && operate_linked(&q) &&
        mk_link_protocols(mk_net_link(n->net, &q.peer)).newest < MK_PROTOCOL_RETIRE)
        rv = mk_fault(
            reterr, MK_ENOTSUP,
            "retire: the node at %s runs a build that cannot retire; upgrade every member first",
            host_port);
    mk_discovery_unwant(n->discovery, &q.peer);
    mk_buf_done(&first);
    return rv;
}

/** Keeps v sorted by peer; a peer that signs twice counts once. Returns the new count. */
static size_t operate_signers_insert(struct mk_peer_signature *v, size_t n,
                                     const struct mk_peer_signature *s)
{
    size_t at = n;

    for (size_t i = 0; i < n; i++)
        if (mk_peer_eq(&v[i].peer, &s->peer))
            return n;
    for (; at > 0 && mk_peer_cmp(&v[at - 1].peer, &s->peer) > 0; at--)
        v[at] = v[at - 1];
    v[at] = *s;
    return n + 1;
}

/* Signatures made elsewhere are verified here, where the error can name the bad one. */
static int operate_signers_gather(const struct mk_signers *by, struct mk_peer_signatures *ret,
                                  struct mk_peer_signature v[MK_ROSTER_MAX],
                                  struct mk_bytes message, struct mk_fault *reterr)
{
    char hex[MK_ID_HEX];
    size_t n = 0;

    if (by->n_keys + by->n_made > MK_ROSTER_MAX)
        return mk_fault(reterr, MK_ELIMIT, "more than %u keys and signatures", MK_ROSTER_MAX);
    for (size_t i = 0; i < by->n_made; i++) {
        if (mk_verify(&by->made[i].peer, message, &by->made[i].signature) != 0)
            return mk_fault(reterr, MK_ESIGNATURE,
                            "the signature of %.16s is for another message, or by another key",
                            mk_peer_hex(&by->made[i].peer, hex));
        n = operate_signers_insert(v, n, &by->made[i]);
    }
    for (size_t i = 0; i < by->n_keys; i++) {
        struct mk_peer_signature s = {.peer = by->keys[i].peer};

        mk_sign(&by->keys[i], message, &s.signature);
        n = operate_signers_insert(v, n, &s);
    }
    *ret = (struct mk_peer_signatures){v, n};
    return 0;
}

int mk_node_propose_by(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                       const struct mk_signers *by, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Propose, .u.propose = {next->deployment, {*next}}};
    struct mk_peer_signature v[MK_ROSTER_MAX];
    struct mk_buf message = {0};
    int rv;

    mk_proposal_message(&message, next);
    rv = operate_signers_gather(by, &o.u.propose.proposal.signatures, v, mk_buf_bytes(&message),
                                reterr);
    mk_buf_done(&message);
    return rv != 0 ? rv : operate_request(n, address, &o, timeout_ms, reterr);
}

int mk_node_propose(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                    const struct mk_key *keys, size_t n_keys, uint32_t timeout_ms,
                    struct mk_fault *reterr)
{
    return mk_node_propose_by(n, address, next, &(struct mk_signers){keys, n_keys}, timeout_ms,
                              reterr);
}

/* A proposal can be lost with its leader, and asking twice does no harm: so the member is asked
 * until it says that the marker is there. */
static int operate_until_retired(struct mk_network *n, struct mk_str address,
                                 const struct mk_operate *o, uint32_t timeout_ms,
                                 struct mk_fault *reterr)
{
    uint64_t now = mk_clock(n->env), end = now + timeout_ms * MK_MS;
    struct mk_wait never = {0};

    do {
        int rv = operate_request(n, address, o, (uint32_t)((end - now) / MK_MS), reterr);

        if (rv != 0)
            return rv == MK_EEXISTS ? 0 : rv;
        mk_loop_run_until(n->env, mk_wait_done, &never, RETIRE_AGAIN_MS);
    } while ((now = mk_clock(n->env)) < end);
    return mk_fault(reterr, MK_ETIMEDOUT,
                    "the marker was proposed, and not committed within %u ms; it may still be",
                    timeout_ms);
}

int mk_node_retire(struct mk_network *n, struct mk_str address, const struct mk_id *deployment,
                   const struct mk_retirement_marker *m, const struct mk_signers *by,
                   uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Retire, .u.retire = {*deployment, {*m}}};
    struct mk_peer_signature v[MK_ROSTER_MAX];
    struct mk_buf message = {0};
    int rv = mk_validate(&mk_retirement_marker_type, m, reterr);

    if (rv != 0)
        return rv;
    mk_retire_message(&message, deployment, m);
    rv = operate_signers_gather(by, &o.u.retire.retire.signatures, v, mk_buf_bytes(&message),
                                reterr);
    mk_buf_done(&message);
    return rv != 0 ? rv : operate_until_retired(n, address, &o, timeout_ms, reterr);
}

int mk_node_transfer(struct mk_network *n, struct mk_str address, const struct mk_id *deployment,
                     const struct mk_peer *to, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Transfer};

    o.u.transfer.deployment = *deployment;
    if (to != NULL)
        o.u.transfer.to = (struct mk_opt_peer){.some = true, .v = *to};
    return operate_request(n, address, &o, timeout_ms, reterr);
}

int mk_node_check(struct mk_network *n, struct mk_str address, const struct mk_id *deployment,
                  uint64_t nonce, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Check};

    o.u.check.deployment = *deployment;
    o.u.check.nonce = nonce;
    return operate_request(n, address, &o, timeout_ms, reterr);
}

int mk_node_recover(struct mk_network *n, struct mk_str address, const struct mk_id *deployment,
                    uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Recover, .u.recover = *deployment};

    return operate_request(n, address, &o, timeout_ms, reterr);
}
