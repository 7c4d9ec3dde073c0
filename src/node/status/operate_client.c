/* operate_client.c - asking a committee for another roster or leader, or to retire. */
#include "collections/signatures.h"
#include "group/recovery/forced.h"
#include "group/certificates/conflicts.h"
#include "state/state.h"
#include "node/status.h"
#include <internal/outcome.h>
#include <internal/queries.h>
#include <mosaik/conflict.h>
#include <mosaik/node.h>

#define RETIRE_AGAIN_MS 100u

/** The status that a member's answer states. Its bytes are appended to out, unless NULL. */
static int operate_status_of(const struct mk_status_answer *a, struct mk_buf *out,
                             struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_outcome o;
    int rv = 0;

    if (a->status != 0)
        return mk_fault_from(reterr, a->status, &a->fault, "%s", a->fault.text);
    if (mk_decode(&o, &mk_outcome_type, mk_buf_bytes(&a->json), &arena, reterr) != 0)
        rv = MK_EMALFORMED;
    else if (o.status != 0)
        rv = mk_outcome_runtime_fault(&o, reterr);
    else if (out != NULL)
        mk_buf_put(out, o.answer.p, o.answer.n);
    mk_arena_done(&arena);
    return rv;
}

static int operate_ask(struct mk_network *n, struct mk_buf *out, struct mk_str address,
                       const struct mk_operate *o, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_status_answer answer;
    struct mk_peer peer;
    char host_port[MK_HOST_PORT_MAX];
    struct mk_buf first = {0};
    int rv = mk_net_parse_address(&peer, host_port, address, reterr);

    if (rv != 0)
        return rv;
    mk_encode(&first, &mk_operate_type, o);
    mk_discovery_want(n->discovery, &peer, host_port);
    mk_network_ask(n, "operate", mk_buf_bytes(&first), &peer, &answer, 1, timeout_ms);
    rv = operate_status_of(&answer, out, reterr);
    /* Only now, because a member of release 0.7.0 needs no warrant, and takes none. */
    if (rv == MK_EREFUSED && o->tag == mk_operate_Access && n->has_warrant) {
        mk_asker_put(&first, n);
        mk_buf_done(&answer.json);
        mk_network_ask(n, "operate", mk_buf_bytes(&first), &peer, &answer, 1, timeout_ms);
        rv = operate_status_of(&answer, out, reterr);
    }
    mk_discovery_unwant(n->discovery, &peer);
    mk_buf_done(&first);
    mk_buf_done(&answer.json);
    return rv;
}

static int operate_request(struct mk_network *n, struct mk_str address, const struct mk_operate *o,
                           uint32_t timeout_ms, struct mk_fault *reterr)
{
    return operate_ask(n, NULL, address, o, timeout_ms, reterr);
}

static struct mk_operate_evidence operate_sign_evidence(struct mk_network *n,
                                                        const struct mk_id *deployment,
                                                        const struct mk_key *by, bool set_aside)
{
    struct mk_operate_evidence e = {*deployment, .by.peer = by->peer};
    struct mk_buf message = {0};

    mk_conflicts_request(&message, deployment, mk_net_self(n->net), set_aside);
    mk_sign(by, mk_buf_bytes(&message), &e.by.signature);
    mk_buf_done(&message);
    return e;
}

int mk_node_conflict_fetch(struct mk_network *n, struct mk_buf *out, struct mk_str address,
                           const struct mk_id *deployment, unsigned i, const struct mk_key *by,
                           uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Evidence,
                           .u.evidence = operate_sign_evidence(n, deployment, by, false)};

    o.u.evidence.number = i;
    return operate_ask(n, out, address, &o, timeout_ms, reterr);
}

int mk_node_conflicts_set_aside(struct mk_network *n, struct mk_str address,
                                const struct mk_id *deployment, const struct mk_key *by,
                                uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_SetAside,
                           .u.set_aside = operate_sign_evidence(n, deployment, by, true)};

    return operate_request(n, address, &o, timeout_ms, reterr);
}

void mk_failures_request(struct mk_buf *out, const struct mk_id *deployment,
                         const struct mk_peer *asker)
{
    mk_buf_put_str(out, "mosaik.failures.v1");
    mk_buf_put(out, deployment, sizeof *deployment);
    mk_buf_put(out, asker, sizeof *asker);
}

int mk_node_ask_failures(struct mk_network *n, struct mk_buf *json, struct mk_str address,
                         const struct mk_id *deployment, const struct mk_key *by,
                         uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Failures,
                           .u.failures = {*deployment, .by.peer = by->peer}};
    struct mk_buf message = {0};

    mk_failures_request(&message, deployment, mk_net_self(n->net));
    mk_sign(by, mk_buf_bytes(&message), &o.u.failures.by.signature);
    mk_buf_done(&message);
    return operate_ask(n, json, address, &o, timeout_ms, reterr);
}

/* Signatures made elsewhere are verified here, where the error can name the bad one. */
static int operate_signers_gather(const struct mk_signers *by, struct mk_peer_signatures *ret,
                                  struct mk_peer_signature v[MK_ROSTER_MAX],
                                  struct mk_bytes message, struct mk_fault *reterr)
{
    size_t n = 0;

    if (by->n_keys + by->n_made > MK_ROSTER_MAX)
        return mk_fault(reterr, MK_ELIMIT, "more than %u keys and signatures", MK_ROSTER_MAX);
    for (size_t i = 0; i < by->n_made; i++) {
        if (mk_verify(&by->made[i].peer, message, &by->made[i].signature) != 0)
            return mk_fault(reterr, MK_ESIGNATURE,
                            "the signature of %.16s is for another message, or by another key",
                            MK_HEX(&by->made[i].peer));
        mk_signatures_insert(v, &n, &by->made[i].peer, &by->made[i].signature);
    }
    for (size_t i = 0; i < by->n_keys; i++) {
        struct mk_signature s;

        mk_sign(&by->keys[i], message, &s);
        mk_signatures_insert(v, &n, &by->keys[i].peer, &s);
    }
    *ret = (struct mk_peer_signatures){v, n};
    return 0;
}

int mk_node_propose_trust(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                          enum mk_trust_rule rule, const struct mk_signers *by, uint32_t timeout_ms,
                          struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Propose, .u.propose = {next->deployment, {*next}}};
    struct mk_peer_signature v[MK_ROSTER_MAX];
    struct mk_buf message = {0};
    int rv;

    mk_trust_proposal_message(&message, next, rule);
    rv = operate_signers_gather(by, &o.u.propose.proposal.signatures, v, mk_buf_bytes(&message),
                                reterr);
    mk_buf_done(&message);
    return rv != 0 ? rv : operate_request(n, address, &o, timeout_ms, reterr);
}

int mk_node_propose_by(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                       const struct mk_signers *by, uint32_t timeout_ms, struct mk_fault *reterr)
{
    return mk_node_propose_trust(n, address, next, MK_TRUST_ALL, by, timeout_ms, reterr);
}

int mk_node_propose(struct mk_network *n, struct mk_str address, const struct mk_roster *next,
                    const struct mk_key *keys, size_t n_keys, uint32_t timeout_ms,
                    struct mk_fault *reterr)
{
    return mk_node_propose_by(n, address, next, &(struct mk_signers){keys, n_keys}, timeout_ms,
                              reterr);
}

/* A proposal can be lost with its leader, and asking twice does no harm: so the member is asked
 * until it says that the entry is there. */
static int operate_until_committed(struct mk_network *n, struct mk_str address,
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
                    "the %s was proposed, and not committed within %u ms; it may still be",
                    o->tag == mk_operate_Retire ? "marker" : "hand-over", timeout_ms);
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
    return rv != 0 ? rv : operate_until_committed(n, address, &o, timeout_ms, reterr);
}

int mk_node_hand_over(struct mk_network *n, struct mk_str address, const struct mk_handover *h,
                      uint32_t timeout_ms, struct mk_fault *reterr)
{
    const struct mk_operate o = {.tag = mk_operate_Handover, .u.handover = *h};
    int rv = mk_validate(&mk_handover_type, h, reterr);

    return rv != 0 ? rv : operate_until_committed(n, address, &o, timeout_ms, reterr);
}

int mk_node_remove(struct mk_network *n, struct mk_removal_progress *ret, struct mk_str address,
                   const struct mk_removal_request *request, const struct mk_key *key,
                   uint32_t timeout_ms, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_Remove, .u.remove = {*request}};
    struct mk_buf b = {0};
    int rv = mk_validate(&mk_removal_request_type, request, reterr);

    if (rv != 0)
        return rv;
    mk_removal_request_message(&b, request);
    mk_sign(key, mk_buf_bytes(&b), &o.u.remove.signature);
    mk_buf_clear(&b);
    rv = operate_ask(n, &b, address, &o, timeout_ms, reterr);
    if (rv == 0)
        rv = mk_decode(ret, &mk_removal_progress_type, mk_arena_bytes(arena, mk_buf_bytes(&b)),
                       arena, reterr);
    mk_buf_done(&b);
    return rv;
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

int mk_node_recover_by(struct mk_network *n, struct mk_str address, const struct mk_recovery *r,
                       const struct mk_signers *by, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_operate o = {.tag = mk_operate_RecoverBy, .u.recover_by = {*r}};
    struct mk_peer_signature v[MK_ROSTER_MAX];
    struct mk_buf message = {0};
    int rv = mk_validate(&mk_recovery_type, r, reterr);

    if (rv != 0)
        return rv;
    mk_recovery_message(&message, r);
    rv = operate_signers_gather(by, &o.u.recover_by.signatures, v, mk_buf_bytes(&message), reterr);
    mk_buf_done(&message);
    return rv != 0 ? rv : operate_request(n, address, &o, timeout_ms, reterr);
}

int mk_node_ask_access(struct mk_network *n, struct mk_access_view *ret, struct mk_str address,
                       const struct mk_id *deployment, uint32_t timeout_ms, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    const struct mk_operate o = {.tag = mk_operate_Access, .u.access = *deployment};
    struct mk_buf answer = {0};
    const int rv = operate_ask(n, &answer, address, &o, timeout_ms, reterr);
    const struct mk_bytes pc = mk_arena_keep_bytes(a, &answer);

    return rv != 0 ? rv : mk_decode(ret, &mk_access_view_type, pc, a, reterr);
}
