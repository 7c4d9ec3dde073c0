/* admission.c - judges peers by the certified grants of a Compute module (admission.h). */
#include "compute/admission.h"
#include "compute/compute.h"

#include <coalition/bind.h>
#include <internal/cause.h>
#include <mosaik/map.h>
#include <mosaik/standing.h>

#include <string.h>

struct admission_map {
    struct mk_map *map; /* NULL: not asked for yet, or it ended */
    uint64_t retry_ms;
};

struct admission {
    struct mk_evaluator base;
    struct coa_coalition_ids ids;
    struct coa_compute_content content;
    struct mk_acl_composition acl; /* the module's */
    bool has_issuer, inside_acl;
    struct mk_bond *bond;
    struct admission_map requests, grants;
    struct mk_arena arena;
};

static void admission_map_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct admission_map *followed = mk_map_owner(m);

    (void)status;
    (void)fault;
    followed->map = NULL;
    mk_map_close(m);
}

static bool admission_synced(struct admission *a, struct admission_map *m,
                             enum compute_surface surface, uint64_t now_ms)
{
    static const struct mk_map_cbs cbs = {.ended = admission_map_ended};

    if (m->map == NULL && now_ms >= m->retry_ms) {
        m->retry_ms = now_ms + MK_STANDING_AGAIN_MS;
        mk_map_open(a->bond, &m->map, &compute_surfaces[surface], &cbs, m);
    }
    return m->map != NULL && mk_map_synced(m->map);
}

/* When the peer's last grant ends; at most now_ms if it has none. */
static uint64_t admission_granted_until(const struct admission *a, const struct mk_peer *peer,
                                        uint64_t now_ms)
{
    struct mk_member_id party = compute_party_id(peer);
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    uint64_t until = now_ms;

    while (mk_map_each(a->grants.map, &cursor, &key, &value)) {
        struct compute_request r;
        struct compute_grant g;

        if (mk_decode(&g, &compute_grant_type, value, NULL, NULL) != 0 || g.valid_to <= until ||
            mk_map_read(a->requests.map, key, &value) != 0 ||
            mk_decode(&r, &compute_request_type, value, NULL, NULL) != 0)
            continue;
        if (mk_peer_eq(&r.requester_key, peer) || memcmp(&g.provider, &party, sizeof party) == 0)
            until = g.valid_to;
    }
    return until;
}

static int admission_by_grant(struct admission *a, struct mk_verdict *io,
                              const struct mk_peer *peer, uint64_t now_ms, struct mk_fault *reterr)
{
    bool requests, grants;

    if (a->content.clock.tag != coa_clock_Millis)
        return mk_fault(reterr, MK_EREFUSED,
                        "this clause needs a module with the clock \"millis\"");
    requests = admission_synced(a, &a->requests, COMPUTE_REQUESTS, now_ms);
    grants = admission_synced(a, &a->grants, COMPUTE_GRANTS, now_ms);
    io->again_ms = now_ms + MK_STANDING_AGAIN_MS;
    io->pending = !requests || !grants;
    if (io->pending)
        return mk_fault(reterr, MK_EREFUSED, "the module's certified grants have not arrived yet");
    io->expires_ms = admission_granted_until(a, peer, now_ms);
    return io->expires_ms > now_ms
               ? 0
               : mk_fault(reterr, MK_EREFUSED, "the peer has no valid grant of that module");
}

static int admission_by_acl(struct admission *a, struct mk_verdict *io, struct mk_gate gate,
                            const struct mk_bearer *bearer, uint64_t now_ms,
                            struct mk_fault *reterr)
{
    if (a->inside_acl)
        return 0; /* the module's ACL names itself; its other clauses decide */
    gate.acl = &a->acl;
    gate.stable_id = a->ids.modules[COA_COMPUTE].module_root;
    gate.own_issuer = a->has_issuer ? a->ids.tickets_root : MK_ZERO_ID;
    a->inside_acl = true;
    mk_gate_judge(&gate, io, bearer, MK_SCOPE_WRITE, now_ms);
    a->inside_acl = false;
    if (io->admitted)
        return 0;
    mk_verdict_fault(io, reterr);
    return mk_fault_from(reterr, MK_EREFUSED, reterr, "by the module's %s", io->reason);
}

static bool admission_is_named(const struct admission *a, const struct mk_gate *gate,
                               const struct mk_acl_clause *clause)
{
    const struct mk_id *module_id = &a->ids.modules[COA_COMPUTE].module_id;

    if (clause->tag == mk_acl_clause_ComputeModulePin)
        return mk_id_eq(&clause->u.compute_module_pin.module, module_id);
    if (clause->tag == mk_acl_clause_RequesterAcl)
        return mk_id_eq(&clause->u.requester_acl.module, module_id);
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++)
        if (mk_id_eq(&gate->stable_id, &a->ids.modules[i].module_root))
            return true;
    return mk_id_eq(&gate->stable_id, &a->ids.tickets_root);
}

static bool admission_wants_acl(const struct mk_acl_clause *c)
{
    return c->tag == mk_acl_clause_RequesterAcl || c->tag == mk_acl_clause_OwnRequesterAcl;
}

static int admission_judge(struct mk_evaluator *e, struct mk_verdict *io,
                           const struct mk_question *q, struct mk_fault *reterr)
{
    struct admission *a = mk_container_of(e, struct admission, base);

    if (!admission_is_named(a, q->gate, q->clause))
        return MK_ENOTFOUND;
    if (q->scope == MK_SCOPE_COMMITTEE)
        return 0;
    return admission_wants_acl(q->clause)
               ? admission_by_acl(a, io, *q->gate, q->bearer, q->now_ms, reterr)
               : admission_by_grant(a, io, &q->bearer->peer, q->now_ms, reterr);
}

static void admission_free(struct mk_evaluator *e)
{
    struct admission *a = mk_container_of(e, struct admission, base);

    mk_map_close(a->requests.map);
    mk_map_close(a->grants.map);
    mk_bond_close(a->bond);
    mk_arena_done(&a->arena);
    mk_free(a);
}

static int admission_open(struct admission *a, struct mk_network *n,
                          const struct coa_coalition_file *f, struct mk_fault *reterr)
{
    const struct coa_module_config *body = &f->config.compute->body;
    struct mk_reference module;
    int rv;

    a->has_issuer = f->config.ticket_issuer != NULL;
    coa_coalition_derive(&f->config, &a->ids, NULL);
    coa_module_reference(f, &a->ids, COA_COMPUTE, &module, &a->arena);
    module.content_hash = (struct mk_opt_id){true, a->ids.modules[COA_COMPUTE].content_hash};
    mk_datum_copy(&a->acl, &mk_acl_composition_type, &body->acl, &a->arena);
    rv = mk_decode(&a->content, &coa_compute_content_type, body->content, NULL, reterr);
    return rv != 0 ? rv : mk_bond_open(n, &a->bond, &module, reterr);
}

int compute_admission_follow(struct mk_network *n, const struct coa_coalition_file *f,
                             const struct mk_acl_composition *acl, struct mk_fault *reterr)
{
    struct admission *a;
    bool wanted = false;
    int rv;

    for (size_t i = 0; i < acl->clauses.n; i++) {
        const struct mk_acl_clause *c = &acl->clauses.v[i];

        wanted |= admission_wants_acl(c) || c->tag == mk_acl_clause_ComputeModulePin ||
                  c->tag == mk_acl_clause_OwnComputeModule;
    }
    if (!wanted || f->config.compute == NULL)
        return 0;
    a = mk_alloc(sizeof *a);
    a->base = (struct mk_evaluator){admission_judge, admission_free};
    rv = admission_open(a, n, f, reterr);
    if (rv == 0)
        mk_network_add_evaluator(n, &a->base);
    else
        admission_free(&a->base);
    return rv;
}
