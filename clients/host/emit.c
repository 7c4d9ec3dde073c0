/* emit.c - writes configs as TOML. The caller reads the output back and compares fingerprints, so a
 * mistake here cannot pass unseen. */
#include "host/emit.h"
#include "toml_out.h"

#include <coalition/service.h>
#include <internal/choices.h>
#include <internal/code_key.h>
#include <mosaik/text.h>

#include <string.h>

static void emit_hex(struct mk_buf *out, const void *p, size_t n)
{
    mk_buf_put_u8(out, '"');
    mk_buf_put_hex(out, p, n);
    mk_buf_put_u8(out, '"');
}

static void emit_key_id(struct mk_buf *out, const char *key, const struct mk_id *id)
{
    mk_buf_printf(out, "%s = \"%s\"\n", key, MK_HEX(id));
}

/* --- clauses ---------------------------------------------------------------------------- */

static void emit_register(struct mk_buf *out, const char *key, const struct mk_opt_b48 *r)
{
    if (r->some)
        mk_buf_printf(out, ", %s = \"%s\"", key, MK_HEX(&r->v));
}

/** "mr_td = ..., rtmr0 = ...", without braces. */
static void emit_measurements(struct mk_buf *out, const struct mk_measurements *m)
{
    mk_buf_printf(out, "mr_td = \"%s\"", MK_HEX(&m->mr_td));
    emit_register(out, "mr_config_id", &m->mr_config_id);
    emit_register(out, "mr_owner", &m->mr_owner);
    emit_register(out, "mr_owner_config", &m->mr_owner_config);
    emit_register(out, "rtmr0", &m->rtmr0);
    emit_register(out, "rtmr1", &m->rtmr1);
    emit_register(out, "rtmr2", &m->rtmr2);
    emit_register(out, "rtmr3", &m->rtmr3);
}

static void emit_one_id(struct mk_buf *out, const char *require, const char *key,
                        const struct mk_id *id)
{
    mk_buf_printf(out, "require = \"%s\", %s = \"%s\"", require, key, MK_HEX(id));
}

static void emit_hex_list(struct mk_buf *out, const char *key, const void *first, size_t n)
{
    const uint8_t *p = first;

    mk_buf_printf(out, "%s = [", key);
    for (size_t i = 0; i < n; i++) {
        mk_buf_put_str(out, i > 0 ? ", " : "");
        emit_hex(out, p + 32 * i, 32);
    }
    mk_buf_put_str(out, "]");
}

static void emit_set(struct mk_buf *out, const char *word, const struct mk_measurements_set *set)
{
    mk_buf_printf(out, "require = \"%s\", set = [", word);
    for (size_t i = 0; i < set->n; i++) {
        mk_buf_put_str(out, i > 0 ? ", { " : "{ ");
        emit_measurements(out, &set->v[i]);
        mk_buf_put_str(out, " }");
    }
    mk_buf_put_str(out, "]");
}

static void emit_jwt(struct mk_buf *out, const struct mk_clause_jwt *j)
{
    coa_toml_put(out, "require = \"jwt\", issuer = \"%.*s\", algorithm = \"%.*s\", key = ",
                 (int)j->issuer.n, j->issuer.p, (int)j->algorithm.n, j->algorithm.p);
    emit_hex(out, j->key.p, j->key.n);
}

static void emit_clause(struct mk_buf *out, const struct mk_acl_clause *c)
{
    switch ((enum mk_acl_clause_tag)c->tag) {
    case mk_acl_clause_RecogniseIssuer:
        emit_one_id(out, "issuer", "root", &c->u.recognise_issuer.root);
        return;
    case mk_acl_clause_RequireTdx:
        mk_buf_put_str(out, "require = \"tdx\", ");
        emit_measurements(out, &c->u.require_tdx.measurements);
        return;
    case mk_acl_clause_VerifyPeerTdx:
        mk_buf_put_str(out, "require = \"peer-tdx\", ");
        emit_measurements(out, &c->u.verify_peer_tdx.measurements);
        return;
    case mk_acl_clause_TdxInSet:
        emit_set(out, "tdx-in", &c->u.tdx_in_set.set);
        return;
    case mk_acl_clause_PeerTdxInSet:
        emit_set(out, "peer-tdx-in", &c->u.peer_tdx_in_set.set);
        return;
    case mk_acl_clause_RequireJwt:
        emit_jwt(out, &c->u.require_jwt);
        return;
    case mk_acl_clause_ReputationFloor:
        emit_one_id(out, "reputation", "organism", &c->u.reputation_floor.organism);
        mk_buf_printf(out, ", floor = %u.%04u", c->u.reputation_floor.floor_bps / 10000,
                      c->u.reputation_floor.floor_bps % 10000);
        return;
    case mk_acl_clause_MarketSettlement:
        emit_one_id(out, "settlement", "organism", &c->u.market_settlement.organism);
        return;
    case mk_acl_clause_ComputeModulePin:
        emit_one_id(out, "compute-module", "module", &c->u.compute_module_pin.module);
        return;
    case mk_acl_clause_RequesterAcl:
        emit_one_id(out, "requester-acl", "module", &c->u.requester_acl.module);
        return;
    case mk_acl_clause_AttestationFloor:
        mk_buf_printf(out, "require = \"attestation\", level = %u", c->u.attestation_floor.level);
        return;
    case mk_acl_clause_PeerList:
        mk_buf_put_str(out, "require = \"peers\", ");
        emit_hex_list(out, "peers", c->u.peer_list.peers.v, c->u.peer_list.peers.n);
        return;
    case mk_acl_clause_Listed:
        mk_buf_put_str(out, "require = \"listed\", ");
        emit_hex_list(out, "peers", c->u.listed.peers.v, c->u.listed.peers.n);
        return;
    case mk_acl_clause_InMap:
        coa_toml_put(out, "require = \"map\", name = \"%.*s\"", (int)c->u.in_map.name.n,
                     c->u.in_map.name.p);
        return;
    case mk_acl_clause_RecogniseOwnIssuer:
        mk_buf_put_str(out, "require = \"own-issuer\"");
        return;
    case mk_acl_clause_OwnComputeModule:
        mk_buf_put_str(out, "require = \"own-compute\"");
        return;
    case mk_acl_clause_OwnRequesterAcl:
        mk_buf_put_str(out, "require = \"own-requesters\"");
        return;
    case mk_acl_clause_GateReaders:
        mk_buf_put_str(out, "require = \"readers\"");
        return;
    case mk_acl_clause_RecogniseAnyIssuer:
        mk_buf_put_str(out, "require = \"any-issuer\", ");
        emit_hex_list(out, "roots", c->u.recognise_any_issuer.roots.v,
                      c->u.recognise_any_issuer.roots.n);
        return;
    }
}

/** The keys of an `issuer` clause that say who signs for its root, if that is known. */
static void emit_issuer(struct mk_buf *out, const struct mk_id *root,
                        struct coa_foreign_issuers issuers)
{
    const struct coa_foreign_issuer *x = issuers.v;
    struct mk_buf trust = {0};
    size_t left = issuers.n;

    for (; left > 0 && !mk_id_eq(&x->root, root); left--)
        x++;
    if (left == 0)
        return;
    if (x->operator.some)
        mk_buf_printf(out, ", operator = \"%s\"", MK_HEX(&x->operator.v));
    for (size_t i = 0; i < x->committee.n; i++)
        coa_toml_put(out, "%s\"%s\"%s", i == 0 ? ", committee = [" : "",
                     x->committee.v[i].address.p, i + 1 == x->committee.n ? "]" : ", ");
    mk_trust_put_toml(&trust, &x->trust);
    for (struct mk_str lines = mk_buf_str(&trust); lines.n > 0;) {
        const struct mk_str line = mk_str_cut(&lines, '\n');

        mk_buf_printf(out, ", %.*s", (int)line.n, line.p);
    }
    mk_buf_done(&trust);
}

void emit_acl(struct mk_buf *out, const struct mk_acl_composition *acl,
              struct coa_foreign_issuers issuers)
{
    mk_buf_put_str(out, "acl = [");
    for (size_t i = 0; i < acl->clauses.n; i++) {
        mk_buf_put_str(out, i > 0 ? ", { " : "{ ");
        emit_clause(out, &acl->clauses.v[i]);
        if (acl->clauses.v[i].tag == mk_acl_clause_RecogniseIssuer)
            emit_issuer(out, &acl->clauses.v[i].u.recognise_issuer.root, issuers);
        mk_buf_put_str(out, " }");
    }
    mk_buf_put_str(out, "]\n");
}

/* --- files --------------------------------------------------------------------------------- */

static void emit_anchors(struct mk_buf *out, const struct emit_component *c)
{
    if (c == NULL)
        return;
    if (c->config != NULL)
        coa_toml_text(out, "config", mk_str_of(c->config));
    if (c->config_optional)
        mk_buf_put_str(out, "config_optional = true\n");
    if (c->operator_ != NULL)
        coa_toml_text(out, "operator", mk_str_of(c->operator_));
    if (c->n_committee > 0)
        coa_toml_list(out, "committee", c->committee, c->n_committee);
    mk_trust_put_toml(out, &c->trust);
}

/** What a handshake says of a component, whoever runs it. */
static void emit_notes(struct mk_buf *out, const struct coa_notes *n)
{
    coa_toml_text(out, "handshake", n->handshake);
    coa_toml_text(out, "description", n->description);
    coa_toml_text(out, "state_machine", n->state_machine);
    coa_toml_text(out, "failure_policy", n->failure_policy);
    coa_toml_text(out, "retention", n->retention);
    if (n->ticket_root.some)
        emit_key_id(out, "ticket_root", &n->ticket_root.v);
}

static void emit_publish(struct mk_buf *out, const struct coa_publish *p)
{
    coa_toml_text(out, "publish.change_channel", p->change_channel);
    coa_toml_text(out, "publish.contact", p->contact);
    coa_toml_text(out, "publish.notes", p->notes);
}

/** A module's table has the fields of its content, but for these three (read_module.c). */
static void emit_module_field(struct mk_buf *out, struct mk_field f, const uint8_t *content)
{
    const struct mk_type one = {.kind = MK_KIND_STRUCT, .fields = &f, .n_fields = 1};
    const void *value = content + f.offset;

    if (f.type == &coa_atlas_members_type) /* it follows from the file */
        return;
    if (strcmp(f.name, "reputation_floor_bps") == 0) {
        unsigned bps = *(const uint16_t *)value;

        mk_buf_printf(out, "reputation_floor = %u.%04u\n", bps / 10000, bps % 10000);
        return;
    }
    if (f.type == &coa_clock_type && ((const struct coa_clock *)value)->tag == coa_clock_Tick) {
        f.type = &coa_clock_tick_type;
        f.offset += offsetof(struct coa_clock, u.tick);
    }
    coa_print_toml(out, &(struct coa_form){.type = &one}, content);
}

static void emit_module(struct mk_buf *out, const struct emit_coalition *e,
                        enum coa_module_kind kind)
{
    const struct coa_module_config *body = coa_module_body(e->config, kind);
    const struct mk_type *type = coa_module_content_type(kind);
    struct mk_arena arena = {0};
    struct coa_start s;

    if (coa_module_start(&s, e->config, kind, &arena, NULL) == 0) {
        mk_buf_printf(out, "\n[%s]\n", coa_module_name(kind));
        coa_toml_text(out, "instance", body->instance);
        for (size_t i = 0; i < type->n_fields; i++)
            emit_module_field(out, type->fields[i], s.content);
        emit_acl(out, &body->acl, e->modules[kind].issuers);
        emit_anchors(out, &e->modules[kind]);
        coa_choices_put_toml(out, &e->source->modules[kind].choices, &e->modules[kind].trust);
        emit_notes(out, &e->source->modules[kind]);
    }
    mk_arena_done(&arena);
}

static void emit_organism_ref(struct mk_buf *out, const char *table,
                              const struct coa_organism_ref *r)
{
    coa_toml_organism(out, table, r->role, &r->stable_id,
                      r->content_hash.some ? &r->content_hash.v : NULL, NULL);
}

static void emit_lattice_ref(struct mk_buf *out, const char *table, const struct coa_lattice_ref *r)
{
    mk_buf_printf(out, "\n[[%s]]\n", table);
    if (r->name.n > 0)
        coa_toml_text(out, "name", r->name);
    emit_key_id(out, "stable_id", &r->stable_id);
    if (r->content_hash.some)
        emit_key_id(out, "content_hash", &r->content_hash.v);
}

void emit_coalition(struct mk_buf *out, const struct emit_coalition *e)
{
    const struct coa_coalition_config *c = e->config;

    mk_buf_printf(out, "schema_version = %u\n", c->schema_version);
    coa_toml_text(out, "instance_name", c->instance_name);
    coa_toml_text(out, "retirement_policy",
                  c->retirement_policy == COA_LENIENT ? MK_STR("lenient") : MK_STR("conservative"));
    if (e->operator_ != NULL)
        coa_toml_text(out, "operator", mk_str_of(e->operator_));
    coa_toml_list(out, "peers", e->peers, e->n_peers);
    emit_publish(out, &e->source->publish);
    for (size_t i = 0; i < c->lattices.n; i++) {
        emit_lattice_ref(out, "lattice", &c->lattices.v[i]);
        emit_anchors(out, e->lattices != NULL ? &e->lattices[i] : NULL);
        if (e->source->lattices != NULL)
            emit_notes(out, &e->source->lattices[i]);
    }
    for (size_t i = 0; i < c->organisms.n; i++) {
        emit_organism_ref(out, "organism", &c->organisms.v[i]);
        emit_anchors(out, e->organisms != NULL ? &e->organisms[i] : NULL);
        if (e->source->organisms != NULL)
            emit_notes(out, &e->source->organisms[i]);
    }
    for (unsigned k = 0; k < COA_MODULE_KINDS; k++)
        emit_module(out, e, k);
    if (c->ticket_issuer != NULL) {
        mk_buf_put_str(out, "\n[ticket_issuer]\n");
        coa_toml_text(out, "name", c->ticket_issuer->name);
        emit_acl(out, &c->ticket_issuer->acl, e->issuer.issuers);
        emit_anchors(out, &e->issuer);
        coa_choices_put_toml(out, &e->source->issuer.choices, &e->issuer.trust);
    }
}

static void emit_span(struct mk_buf *out, const struct coa_organism_config *o)
{
    for (size_t i = 0; i < o->lattices.n; i++)
        emit_lattice_ref(out, "span.lattice", &o->lattices.v[i]);
    for (size_t i = 0; i < o->organisms.n; i++)
        emit_organism_ref(out, "span.organism", &o->organisms.v[i]);
}

/** Its fields where a service knows them, else the bytes. */
static void emit_content(struct mk_buf *out, const struct coa_organism_file *f)
{
    struct coa_code code;

    if (f->content != NULL && coa_code_of(&code, f->config.content)) {
        coa_toml_content(out, f->service->type + strlen(COA_CODE_TYPE_PREFIX), NULL, NULL);
        emit_key_id(out, "code", &code.module.hash);
        coa_print_toml(out, &f->service->content, f->content);
    } else if (f->content != NULL) {
        coa_toml_content(out, f->service->type, &f->service->content, f->content);
    } else {
        mk_buf_put_str(out, "\n[content]\nhex = ");
        emit_hex(out, f->config.content.p, f->config.content.n);
        mk_buf_put_str(out, "\n");
    }
}

static void emit_declared(struct mk_buf *out, const struct coa_organism_file *f)
{
    for (unsigned i = 0; i < f->n_declared; i++) {
        const struct coa_surface *s = &f->surfaces.v[f->surfaces.n - f->n_declared + i];

        mk_buf_put_str(out, "\n[[surface]]\n");
        coa_toml_text(out, "kind", s->kind);
        coa_toml_text(out, "name", s->name);
        coa_toml_text(out, "layout", s->layout);
        if (f->declared[i].capacity > 0)
            mk_buf_printf(out, "capacity = %llu\n", (unsigned long long)f->declared[i].capacity);
    }
}

void emit_organism(struct mk_buf *out, const struct coa_organism_file *f,
                   const struct emit_component *anchors)
{
    const struct coa_organism_config *o = &f->config;

    coa_toml_head(out, "organism", o->name, NULL);
    if (o->network != NULL)
        emit_key_id(out, "network", o->network);
    emit_anchors(out, anchors);
    if (anchors != NULL)
        coa_choices_put_toml(out, &f->notes.choices, &anchors->trust);
    emit_notes(out, &f->notes);
    emit_publish(out, &f->publish);
    emit_acl(out, &o->acl, anchors != NULL ? anchors->issuers : (struct coa_foreign_issuers){0});
    if (f->config.content.n > 0 || f->content != NULL)
        emit_content(out, f);
    emit_span(out, o);
    emit_declared(out, f);
}
