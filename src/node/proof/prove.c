/* prove.c - a look-up that keeps its proof (mosaik/proof.h).
 *
 * A member sends the certificate and the path through the trie. The bond adds what it has learned
 * before and a judge has not: the operator's Deployment and the changes of the roster. */
#include <mosaik/proof.h>

#include "collections/view.h"
#include "node/client/ancestors.h"
#include "node/evidence.h"

#include <string.h>

struct proving {
    struct mk_get get;
    struct mk_wait wait;
    struct mk_bond *bond;
    const struct mk_surface_spec *spec;
    struct mk_bytes key;
    uint64_t max_age_ms, deadline_ns;
    struct mk_buf *out;
    struct mk_proving *user; /* of mk_collection_prove(); NULL once it is canceled */
};

/* That operator's record, if the certificate's roster descends from the one in it. */
static struct mk_opt_deployment prove_record(struct mk_bond *b, const struct mk_peer *operator_,
                                             uint64_t epoch)
{
    struct mk_opt_deployment d = {.some = false};
    const struct mk_roster *known;
    struct mk_id ours, theirs;

    if (!b->reference.operator_.some ||
        mk_discovery_deployment(b->network->discovery, &d.v, &b->reference.stable_id, operator_) !=
            0)
        return d;
    known = mk_reader_roster(b->memory, d.v.roster.epoch);
    if (known == NULL || known->epoch > epoch)
        return d;
    ours = mk_roster_id(known);
    theirs = mk_roster_id(&d.v.roster);
    d.some = mk_id_eq(&ours, &theirs);
    return d;
}

static struct mk_proof_chain prove_chain(struct mk_bond *b, const struct mk_opt_deployment *record,
                                         uint64_t epoch, struct mk_arena *arena)
{
    struct mk_roster_changes chain;
    struct mk_roster_change *v;
    size_t n = 0;

    while (mk_reader_change(b->memory, epoch - n) != NULL)
        n++;
    v = mk_arena_take(arena, (n + 1) * sizeof *v);
    for (size_t i = 0; i < n; i++)
        v[n - 1 - i] = *mk_reader_change(b->memory, epoch - i);
    chain = mk_handovers_prepend(b->network->discovery, &b->reference.operator_.v, record,
                                 (struct mk_roster_changes){v, n}, MK_PROOF_CHAIN_MAX, arena);
    return mk_ancestors_add(b, (struct mk_proof_chain){chain.v, chain.n}, arena);
}

struct mk_proof mk_proof_signers(struct mk_bond *b, const struct mk_certificate *c,
                                 struct mk_arena *arena)
{
    struct mk_proof p = {.stable_id = b->reference.stable_id, .certificate = *c};

    /* Older verifiers follow no hand-over, so the pinned key's record goes first. */
    p.record = prove_record(b, &b->reference.operator_.v, c->head.epoch);
    if (!p.record.some)
        p.record = prove_record(b, &b->operator_, c->head.epoch);
    p.chain = prove_chain(b, &p.record, c->head.epoch, arena);
    return p;
}

struct mk_proof mk_proof_origin(struct mk_bond *b, const struct mk_surface_spec *spec,
                                const struct mk_certificate *c, struct mk_arena *arena)
{
    const struct mk_certificate *newest = c;
    struct mk_buf layout = {0};
    struct mk_proof p;

    /* The read counted a known renewal of this head towards its age, so the verifier needs it. */
    mk_reader_newest(b->memory, &c->head.surface, &newest);
    p = mk_proof_signers(b, newest->head.index == c->head.index ? newest : c, arena);
    p.kind = (uint8_t)spec->kind;
    p.surface = mk_str_of(spec->name);
    if (spec->key != NULL) {
        mk_layout(&layout, spec->key);
        mk_buf_put_u8(&layout, '>');
    }
    mk_layout(&layout, spec->value);
    p.layout = mk_arena_str(arena, mk_buf_str(&layout));
    mk_buf_done(&layout);
    return p;
}

int mk_lookup_put_proof(struct mk_buf *out, struct mk_bond *b, const struct mk_surface_spec *spec,
                        struct mk_bytes key, struct mk_opt_blob stored,
                        const struct mk_map_proof *path, const struct mk_certificate *c,
                        struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_proof p = mk_proof_origin(b, spec, c, &arena);
    int rv;

    p.key = key;
    p.stored = stored;
    p.path = *path;
    rv = mk_validate(&mk_proof_type, &p, reterr);
    if (rv == 0)
        mk_proof_encode(out, &p);
    mk_arena_done(&arena);
    return rv;
}

static int prove_ask(struct proving *w, uint32_t timeout_ms)
{
    const struct mk_id surface = mk_surface_id(w->spec, &w->bond->reference.stable_id);
    struct mk_id element;

    (void)mk_ancestors_ask(w->bond);
    w->deadline_ns = mk_now(w->bond->network->env) + timeout_ms * MK_MS;
    w->get.order = mk_surface_order(w->spec);
    return mk_client_get(w->bond->client, &w->get, &surface,
                         w->spec->kind == MK_SURFACE_SET ? mk_element_key(&element, w->key)
                                                         : w->key,
                         w->max_age_ms, timeout_ms);
}

static void prove_cb(struct mk_get *g, int status, struct mk_bytes value,
                     const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct proving *w = mk_container_of(g, struct proving, get);
    const uint32_t again_ms = c != NULL ? mk_ancestors_again_ms(w->bond, w->deadline_ns) : 0;

    if (again_ms > 0 && prove_ask(w, again_ms) == 0)
        return;
    if (fault != NULL)
        w->wait.fault = *fault;
    w->wait.status = c != NULL ? mk_lookup_put_proof(w->out, w->bond, w->spec, w->key,
                                                     (struct mk_opt_blob){status == 0, value},
                                                     g->path, c, &w->wait.fault)
                               : status;
    w->wait.done = true;
}

/* A bond from a file is ready before gossip has brought the Deployment, and a judge that knows only
 * the operator needs it. There may be none, so a failure here does not fail the proof. */
static void prove_fetch_record(struct mk_bond *b, uint32_t timeout_ms)
{
    char address[MK_HOST_PORT_MAX];
    struct mk_peer peer;

    if (b->version > 0 || !b->reference.operator_.some)
        return;
    for (size_t i = 0; i < b->n_members; i++)
        if (mk_discovery_synced(b->network->discovery, &b->members[i]))
            return; /* it has sent what it had, and announces what it gets */
    for (size_t i = 0; i < b->reference.n_addresses; i++) {
        if (mk_net_parse_address(&peer, address, b->reference.addresses[i], NULL) == 0 &&
            mk_net_link(b->network->net, &peer) != NULL) {
            mk_network_sync_wait(b->network, b->reference.addresses[i], timeout_ms, NULL);
            return;
        }
    }
}

int mk_bond_wait_to_prove(struct mk_bond *b, uint32_t *io_timeout_ms, struct mk_fault *reterr)
{
    const uint64_t began = mk_now(b->network->env);
    const int rv = mk_bond_wait(b, *io_timeout_ms, reterr);
    uint64_t spent_ms;

    if (rv != 0)
        return rv;
    prove_fetch_record(b, *io_timeout_ms / 2);
    spent_ms = (mk_now(b->network->env) - began) / MK_MS;
    *io_timeout_ms = spent_ms < *io_timeout_ms ? *io_timeout_ms - (uint32_t)spent_ms : 1;
    return 0;
}

int mk_collection_prove_wait(struct mk_bond *b, const struct mk_surface_spec *spec,
                             struct mk_bytes key, uint64_t max_age_ms, uint32_t timeout_ms,
                             struct mk_buf *out, struct mk_fault *reterr)
{
    struct proving w = {.get = {.cb = prove_cb}, .bond = b, .spec = spec, .key = key, .out = out};
    int rv;

    if (!mk_surface_keyed(spec->kind))
        return mk_fault(reterr, MK_EINVALID, "%s is a stream; it has no keys", spec->name);
    rv = mk_bond_wait_to_prove(b, &timeout_ms, reterr);
    if (rv != 0)
        return rv;
    w.max_age_ms = max_age_ms;
    rv = prove_ask(&w, timeout_ms);
    if (rv != 0)
        return mk_fault(reterr, rv, "%s: %s", spec->name, mk_strerror(rv));
    while (!w.wait.done)
        mk_loop_run_until(b->network->env, mk_wait_done, &w.wait, timeout_ms);
    mk_bond_remember(b, false);
    return w.wait.status == 0
               ? 0
               : mk_fault_from(reterr, w.wait.status, &w.wait.fault, "%s", w.wait.fault.text);
}

static void prove_deliver(struct mk_get *g, int status, struct mk_bytes value,
                          const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct proving *w = mk_container_of(g, struct proving, get);
    struct mk_buf proof = {0};

    if (w->user != NULL) {
        w->out = &proof;
        prove_cb(g, status, value, c, fault);
        if (!w->wait.done)
            return;
        w->user->impl = NULL;
        w->user->cb(w->user, w->wait.status, mk_buf_bytes(&proof), &w->wait.fault);
    }
    mk_buf_done(&proof);
    mk_free(w);
}

int mk_collection_prove(struct mk_bond *b, struct mk_proving *p, const struct mk_surface_spec *spec,
                        struct mk_bytes key, uint64_t max_age_ms, uint32_t timeout_ms)
{
    struct proving *w;
    int rv;

    if (!mk_surface_keyed(spec->kind))
        return MK_EINVALID;
    if (b->client == NULL)
        return MK_EUNREACHABLE;
    w = mk_alloc(sizeof *w + key.n);
    *w = (struct proving){.get.cb = prove_deliver, .bond = b, .spec = spec, .user = p};
    if (key.n > 0)
        w->key = MK_BYTES(memcpy(w + 1, key.p, key.n), key.n);
    w->max_age_ms = max_age_ms;
    rv = prove_ask(w, timeout_ms);
    if (rv == 0)
        p->impl = w;
    else
        mk_free(w);
    return rv;
}

void mk_proving_cancel(struct mk_proving *p)
{
    struct proving *w = p->impl;

    if (w != NULL)
        w->user = NULL;
    p->impl = NULL;
}
