/* handshake.c - the facts of a handshake, out of the files and what derives from them.
 *
 * The checklists of integrators and operators decide what must be stated: for every member
 * its operator, a link to that operator's own handshake and a ticket root; for every module
 * whether it is shipped, and then what it is, how it fails, who runs it; where it begins
 * (peers) and where changes are announced. A required fact that is absent becomes null and a line
 * of `missing`; silence would be ambiguous. There is no time in it: the same files give the same
 * bytes. */
#include "coalition/handshake.h"
#include "coalition/neutral.h"

#include <internal/choices.h>
#include <internal/cleanup.h>
#include <coalition/service.h>
#include <internal/code_key.h>
#include <mosaik/pins.h>

#include <stdio.h>
#include <string.h>

#define WHERE_MAX 64u
#define RETIREMENT \
    "A certified marker ends each surface, and names the replacement if there is one."

enum {
    NEED_OPERATOR = 1,
    NEED_HANDSHAKE = 2,
    NEED_TICKET_ROOT = 4,
    NEED_COMMITTEE = 8,
    NEED_DESCRIPTION = 16,
    NEED_STATE_MACHINE = 32,
    NEED_FAILURE_POLICY = 64,
    NEED_RETENTION = 128,
};

/* A component while it is described. */
struct part {
    struct handshake *h;
    json_t *o;
    char where[WHERE_MAX];       /* its table in the file; "" for the file itself */
    char role[MK_NAME_MAX + 32]; /* in the roll call; "" when it takes no part */
    struct mk_id stable_id;
    struct coa_notes notes;
    const struct mk_peer *owner;              /* when the notes state no operator; may be NULL */
    const struct mk_acl_composition *acl;     /* NULL: not known here */
    const struct coa_organism_file *organism; /* NULL: a module or issuer, or not known here */
    const struct coa_coalition_file *shipper; /* of a module */
    enum coa_module_kind kind;                /* likewise */
    unsigned needs;
};

static const struct coa_notes no_notes;

static void handshake_note_missing(struct handshake *h, const char *where, const char *key)
{
    char path[WHERE_MAX + 64];

    snprintf(path, sizeof path, "%s%s%s", where, where[0] != '\0' ? "." : "", key);
    json_array_append_new(h->missing, json_string(path));
}

/* value is given, NULL when it is not stated. */
static void handshake_state(struct part *p, const char *key, json_t *value, bool needed)
{
    if (value == NULL && needed)
        handshake_note_missing(p->h, p->where, key);
    if (value != NULL || needed)
        json_object_set_new(p->o, key, value != NULL ? value : json_null());
}

static json_t *handshake_stated(struct mk_str s)
{
    return s.p != NULL ? json_stringn(s.p, s.n) : NULL;
}

static void handshake_set_id(json_t *o, const char *key, const struct mk_id *id)
{
    json_object_set_new(o, key, json_id(id));
}

static json_t *handshake_contacts(const struct coa_contacts *c)
{
    json_t *list = json_array();

    for (size_t i = 0; i < c->n; i++)
        json_array_append_new(list, json_text(c->v[i].address));
    return list;
}

static json_t *handshake_surface_list(const struct coa_surfaces *s, const struct mk_id *stable_id)
{
    json_t *list = json_array();

    for (size_t i = 0; i < s->n; i++) {
        struct mk_id id = coa_surface_id_of(&s->v[i], stable_id);

        json_array_append_new(
            list, json_pack("{s:o, s:o, s:o, s:o, s:o*}", "kind", json_text(s->v[i].kind), "name",
                            json_text(s->v[i].name), "surface_id", json_id(&id), "layout",
                            json_text(s->v[i].layout), "grown", coa_neutral_grown(&s->v[i])));
    }
    return list;
}

/* --- the roll call ---------------------------------------------------------------------- */

static json_t *handshake_roll_entry(json_t *roll, const struct mk_peer *peer)
{
    json_t *wanted = peer != NULL ? json_id(peer) : json_null(), *entry;
    size_t i;

    json_array_foreach(roll, i, entry)
    {
        if (json_equal(json_object_get(entry, "operator"), wanted)) {
            json_decref(wanted);
            return entry;
        }
    }
    entry = json_pack("{s:o, s:[]}", "operator", wanted, "roles");
    json_array_append_new(roll, entry);
    return entry;
}

static void handshake_enlist(struct handshake *h, const struct mk_peer *peer, json_t *name,
                             const char *role)
{
    json_t *entry = handshake_roll_entry(json_object_get(h->facts, "operators"), peer);

    if (name != NULL && peer != NULL)
        json_object_set(entry, "name", name);
    json_array_append_new(json_object_get(entry, "roles"), json_string(role));
}

/* --- a component's notes --------------------------------------------------------------------- */

static bool handshake_gated_by_tdx(const struct mk_acl_clause *c)
{
    return c->tag == mk_acl_clause_RequireTdx || c->tag == mk_acl_clause_VerifyPeerTdx ||
           c->tag == mk_acl_clause_TdxInSet || c->tag == mk_acl_clause_PeerTdxInSet ||
           (c->tag == mk_acl_clause_AttestationFloor && c->u.attestation_floor.level > 0);
}

static void handshake_add_measurements(json_t *list, const struct mk_acl_clause *c)
{
    const struct mk_measurements_set set = mk_clause_pins(c);

    for (size_t i = 0; i < set.n; i++)
        json_array_append_new(list, coa_handshake_datum(&mk_measurements_type, &set.v[i]));
}

/* A gate whose measurements stand in no clause needs them stated beside it. */
static void handshake_describe_tdx(struct part *p)
{
    const struct mk_opt_measurements *m = &p->notes.measurements;
    json_t *list = json_array();
    const char *unpinned = mk_acl_unpinned(p->acl);
    bool gated = m->some;

    if (m->some && unpinned == NULL)
        unpinned = mk_measurements_unpinned(&m->v);
    if (m->some)
        json_array_append_new(list, coa_handshake_datum(&mk_measurements_type, &m->v));
    for (size_t i = 0; p->acl != NULL && i < p->acl->clauses.n; i++) {
        gated |= handshake_gated_by_tdx(&p->acl->clauses.v[i]);
        if (!m->some)
            handshake_add_measurements(list, &p->acl->clauses.v[i]);
    }
    if (p->acl != NULL || gated)
        json_object_set_new(p->o, "tdx_gated", json_boolean(gated));
    if (gated)
        handshake_state(p, "measurements", json_array_size(list) > 0 ? json_incref(list) : NULL,
                        true);
    if (unpinned != NULL)
        json_object_set_new(p->o, "warning", json_string(unpinned));
    json_decref(list);
}

/** The key that has replaced `first` as the part's operator, or NULL. */
static const struct mk_peer *handshake_later_operator(const struct part *p,
                                                      const struct mk_peer *first)
{
    for (size_t i = 0; first != NULL && i < p->h->n_present; i++) {
        const struct coa_present_hosts *now = &p->h->present[i];

        if (mk_id_eq(&now->stable_id, &p->stable_id) && now->operator_ != NULL &&
            !mk_peer_eq(now->operator_, first))
            return now->operator_;
    }
    return NULL;
}

/* `operator` stays the first one, since a new host checks the Founding against its files. */
static void handshake_describe_operator(struct part *p)
{
    const struct mk_peer *owner = p->notes.operator.some ? &p->notes.operator.v : p->owner;
    const struct mk_peer *later = handshake_later_operator(p, owner);
    json_t *name = handshake_stated(p->notes.operator_name);

    handshake_state(p, "operator", owner != NULL ? json_id(owner) : NULL, p->needs & NEED_OPERATOR);
    if (later != NULL)
        json_object_set_new(p->o, "present_operator", json_id(later));
    if (p->role[0] != '\0')
        handshake_enlist(p->h, later != NULL ? later : owner, later != NULL ? NULL : name, p->role);
    handshake_state(p, "operator_name", name, false);
}

/* The numbers are those of a roster as large as the first. */
static json_t *handshake_trust(const struct coa_notes *n)
{
    const struct mk_tolerance t = mk_tolerance_of(n->trust.rule, n->committee.n);
    json_t *o = json_pack("{s:s, s:I}", "rule", mk_trust_name(&n->trust), "since",
                          (json_int_t)n->trust.since);

    if (t.members >= (t.rule == MK_TRUST_ALL ? 1 : MK_TRUST_MEMBERS_MIN)) {
        mk_json_u64(o, "members", t.members);
        mk_json_u64(o, "quorum", t.quorum);
        mk_json_u64(o, "to_forge", t.to_forge);
        mk_json_u64(o, "to_fork", t.to_fork);
    }
    return o;
}

static void handshake_put_choice(json_t *io, const char *key, struct mk_buf *taken)
{
    json_object_set_new(io, key, json_text(mk_buf_str(taken)));
    mk_buf_done(taken);
}

/* As `doctor` words them. The numbers are those of the first roster. */
static void handshake_describe_choices(struct part *p)
{
    const struct mk_tolerance t = mk_tolerance_of(p->notes.trust.rule, p->notes.committee.n);
    struct mk_buf text = {0};
    struct coa_chooser c;
    json_t *o;

    if (p->acl == NULL)
        return;
    c = coa_chooser_of(p->organism, p->shipper, p->kind, p->h->services);
    o = json_object();
    coa_choices_put_readers(&text, &c);
    handshake_put_choice(o, "reads", &text);
    coa_choices_put_writers(&text, &c);
    handshake_put_choice(o, "writes", &text);
    if (t.members >= (t.rule == MK_TRUST_ALL ? 1 : MK_TRUST_MEMBERS_MIN)) {
        mk_tolerance_describe(&text, MK_TOLERANCE_LIARS, &t, NULL);
        handshake_put_choice(o, "liars", &text);
    }
    if (c.organism != NULL || c.service != NULL) {
        coa_choices_put_kept(&text, &c);
        handshake_put_choice(o, "keeps", &text);
    }
    json_object_set_new(p->o, "choices", o);
}

static void handshake_describe(struct part *p)
{
    const struct coa_notes *n = &p->notes;
    const struct coa_contacts *committee = &n->committee;
    const struct mk_opt_id *root = &n->ticket_root;

    handshake_state(p, "description", handshake_stated(n->description),
                    p->needs & NEED_DESCRIPTION);
    handshake_describe_operator(p);
    handshake_state(p, "handshake", handshake_stated(n->handshake), p->needs & NEED_HANDSHAKE);
    handshake_state(p, "ticket_root", root->some ? json_id(&root->v) : NULL,
                    p->needs & NEED_TICKET_ROOT);
    if (p->acl != NULL)
        json_object_set_new(p->o, "acl",
                            coa_handshake_datum(&mk_acl_clauses_type, &p->acl->clauses));
    handshake_describe_tdx(p);
    handshake_state(p, "committee", committee->n > 0 ? handshake_contacts(committee) : NULL,
                    p->needs & NEED_COMMITTEE);
    coa_handshake_enlist_hosts(p->h, &p->stable_id, *committee,
                               p->role[0] != '\0' ? p->role : "organism");
    if (committee->n > 0 || n->trust.rule != MK_TRUST_ALL)
        json_object_set_new(p->o, "trust", handshake_trust(n));
    handshake_state(p, "state_machine", handshake_stated(n->state_machine),
                    p->needs & NEED_STATE_MACHINE);
    handshake_state(p, "failure_policy", handshake_stated(n->failure_policy),
                    p->needs & NEED_FAILURE_POLICY);
    handshake_state(p, "retention", handshake_stated(n->retention),
                    (p->needs & NEED_RETENTION) && json_object_get(p->o, "retention") == NULL);
}

static void handshake_publish(struct handshake *h, const struct coa_publish *p)
{
    struct part whole = {.h = h, .o = h->facts, .where = "publish"};

    handshake_state(&whole, "change_channel", handshake_stated(p->change_channel), true);
    json_object_set_new(h->facts, "retirement", json_string(RETIREMENT));
    handshake_state(&whole, "contact", handshake_stated(p->contact), false);
    handshake_state(&whole, "notes", handshake_stated(p->notes), false);
}

/* --- organisms and lattices ------------------------------------------------------------------ */

static json_t *handshake_spanned(const char *key, struct mk_str name, const struct mk_id *stable_id,
                                 const struct mk_opt_id *pin)
{
    return json_pack("{s:o, s:o, s:o*}", key, json_text(name), "stable_id", json_id(stable_id),
                     "content_hash", pin->some ? json_id(&pin->v) : NULL);
}

static json_t *handshake_spanned_lattices(const struct coa_lattice_refs *l)
{
    json_t *list = json_array();

    for (const struct coa_lattice_ref *r = l->v; r < l->v + l->n; r++)
        json_array_append_new(list,
                              handshake_spanned("name", r->name, &r->stable_id, &r->content_hash));
    return list;
}

static json_t *handshake_spanned_organisms(const struct coa_organism_refs *o)
{
    json_t *list = json_array();

    for (const struct coa_organism_ref *r = o->v; r < o->v + o->n; r++)
        json_array_append_new(list,
                              handshake_spanned("role", r->role, &r->stable_id, &r->content_hash));
    return list;
}

/** A list of peers or a quote admits without any ticket, so there is no root to state. */
static bool handshake_wants_tickets(const struct coa_organism_file *f)
{
    for (size_t i = 0; i < f->config.acl.clauses.n; i++) {
        const struct mk_acl_clause *c = &f->config.acl.clauses.v[i];

        if (c->tag != mk_acl_clause_PeerList && c->tag != mk_acl_clause_Listed &&
            c->tag != mk_acl_clause_InMap && c->tag != mk_acl_clause_GateReaders &&
            !handshake_gated_by_tdx(c))
            return true;
    }
    return false;
}

static bool handshake_is_composite(const struct coa_organism_file *f)
{
    return f->config.lattices.n + f->config.organisms.n > 0;
}

static void handshake_organism_ids(json_t *o, const struct coa_organism_file *f)
{
    struct coa_organism_ids ids;

    coa_organism_file_ids(f, &ids);
    handshake_set_id(o, "stable_id", &ids.stable_id);
    json_object_set_new(o, "member_id", json_id(&ids.member_id));
    handshake_set_id(o, "content_hash", &ids.content_hash);
    handshake_set_id(o, "organism_id", &ids.organism_id);
    handshake_set_id(o, "committee_id", &ids.committee);
    json_object_set_new(o, "surfaces", handshake_surface_list(&f->surfaces, &ids.stable_id));
    coa_handshake_organism_service(o, f);
    json_object_set_new(o, "composite", json_boolean(handshake_is_composite(f)));
    if (f->config.lattices.n > 0)
        json_object_set_new(o, "spanned_lattices", handshake_spanned_lattices(&f->config.lattices));
    if (f->config.organisms.n > 0)
        json_object_set_new(o, "spanned_organisms",
                            handshake_spanned_organisms(&f->config.organisms));
}

static void handshake_begin(struct handshake *ret, const char *kind, struct mk_str name)
{
    ret->facts = json_pack("{s:s, s:s, s:o, s:i}", "format", "mosaik.handshake.v1", "kind", kind,
                           "name", json_text(name), "schema_version", (int)COA_SCHEMA_VERSION);
    ret->missing = json_array();
}

static unsigned handshake_organism_needs(const struct coa_organism_file *f)
{
    unsigned needs = NEED_OPERATOR | NEED_COMMITTEE | NEED_DESCRIPTION | NEED_STATE_MACHINE |
                     NEED_FAILURE_POLICY | NEED_RETENTION;

    return handshake_wants_tickets(f) ? needs | NEED_TICKET_ROOT : needs;
}

void coa_handshake_organism(struct handshake *ret, const struct coa_organism_file *f)
{
    struct part p = {.h = ret,
                     .notes = f->notes,
                     .acl = &f->config.acl,
                     .organism = f,
                     .needs = handshake_organism_needs(f)};
    struct mk_buf header = {0};
    struct coa_code code;

    handshake_begin(ret, "organism", f->config.name);
    p.o = ret->facts;
    handshake_organism_ids(p.o, f);
    p.stable_id = coa_organism_stable_id(&f->config);
    handshake_set_id(p.o, "network", &f->network);
    if (f->peers.n > 0)
        json_object_set_new(p.o, "peers", handshake_contacts(&f->peers));
    handshake_state(&p, "content_type",
                    f->published != NULL ? json_string(f->published->type)
                                         : handshake_stated(f->content_type),
                    false);
    json_object_set_new(p.o, "content", json_hex(f->config.content.p, f->config.content.n));
    if (coa_code_of(&code, f->config.content))
        handshake_set_id(p.o, "code", &code.module.hash);
    handshake_describe(&p);
    handshake_describe_choices(&p);
    handshake_publish(ret, &f->publish);
    coa_print_organism_header(&header, &f->config);
    json_object_set_new(p.o, "config_c", json_stringn((const char *)header.p, header.n));
    mk_buf_done(&header);
}

static void handshake_lattice_organism(struct handshake *h, const struct coa_lattice_file *f,
                                       unsigned i)
{
    const struct coa_organism_file *organism = f->organisms[i];
    struct part p = {.h = h,
                     .o = json_object(),
                     .notes = coa_notes_resolve(&organism->notes, &f->notes),
                     .acl = &organism->config.acl,
                     .organism = organism,
                     .needs = NEED_OPERATOR | NEED_COMMITTEE};

    snprintf(p.where, sizeof p.where, "%s", COA_LATTICE_ORGANISM_NAMES[i]);
    snprintf(p.role, sizeof p.role, "%s", COA_LATTICE_ORGANISM_NAMES[i]);
    json_object_set_new(p.o, "role", json_string(COA_LATTICE_ORGANISM_NAMES[i]));
    json_object_set_new(p.o, "organism", json_text(organism->config.name));
    handshake_organism_ids(p.o, organism);
    p.stable_id = coa_organism_stable_id(&organism->config);
    handshake_describe(&p);
    handshake_describe_choices(&p);
    json_array_append_new(json_object_get(h->facts, "organisms"), p.o);
}

void coa_handshake_lattice(struct handshake *ret, const struct coa_lattice_file *f)
{
    struct part p = {.h = ret,
                     .role = "lattice",
                     .notes = f->notes,
                     .needs = NEED_OPERATOR | NEED_TICKET_ROOT | NEED_DESCRIPTION |
                              NEED_FAILURE_POLICY | NEED_RETENTION};
    struct mk_id stable_id = coa_lattice_stable_id(&f->config), id = coa_lattice_id(&f->config);
    struct mk_member_id member = mk_member_id_of(&stable_id);
    json_t *operators;

    handshake_begin(ret, "lattice", f->config.name);
    p.o = ret->facts;
    json_object_set_new(p.o, "chain_id", json_integer((json_int_t)f->config.chain_id));
    handshake_set_id(p.o, "stable_id", &stable_id);
    json_object_set_new(p.o, "member_id", json_id(&member));
    handshake_set_id(p.o, "content_hash", &id);
    operators = json_array();
    json_object_set_new(p.o, "operators", operators);
    handshake_describe(&p);
    handshake_publish(ret, &f->publish);
    json_object_set_new(p.o, "organisms", json_array());
    for (unsigned i = 0; i < COA_LATTICE_ORGANISMS; i++)
        handshake_lattice_organism(ret, f, i);
}

/* --- coalitions ------------------------------------------------------------------------------ */

static void handshake_coalition_lattice(struct handshake *h, const struct coa_coalition_file *f,
                                        size_t i)
{
    const struct coa_lattice_ref *l = &f->config.lattices.v[i];
    const struct coa_notes *notes = f->lattices != NULL ? &f->lattices[i] : &no_notes;
    const struct coa_lattice_file *own = notes->lattice;
    struct mk_member_id member = mk_member_id_of(&l->stable_id);
    struct part p = {.h = h,
                     .o = json_object(),
                     .notes = coa_notes_resolve(notes, NULL),
                     .needs = NEED_OPERATOR | NEED_HANDSHAKE | NEED_TICKET_ROOT};

    snprintf(p.where, sizeof p.where, "lattice[%zu]", i);
    snprintf(p.role, sizeof p.role, "lattice %.*s", (int)l->name.n, l->name.p);
    json_object_set_new(p.o, "name", json_text(l->name));
    handshake_set_id(p.o, "stable_id", &l->stable_id);
    json_object_set_new(p.o, "member_id", json_id(&member));
    if (own != NULL)
        json_object_set_new(p.o, "chain_id", json_integer((json_int_t)own->config.chain_id));
    if (l->content_hash.some)
        handshake_set_id(p.o, "content_hash", &l->content_hash.v);
    handshake_describe(&p);
    json_array_append_new(json_object_get(h->facts, "lattices"), p.o);
}

static void handshake_coalition_organism(struct handshake *h, const struct coa_coalition_file *f,
                                         size_t i)
{
    const struct coa_organism_ref *r = &f->config.organisms.v[i];
    const struct coa_notes *notes = f->organisms != NULL ? &f->organisms[i] : &no_notes;
    const struct coa_organism_file *own = notes->organism;
    struct mk_member_id member = mk_member_id_of(&r->stable_id);
    struct mk_id fp = coa_organism_ref_fp(r);
    struct part p = {.h = h,
                     .o = json_object(),
                     .stable_id = r->stable_id,
                     .notes = coa_notes_resolve(notes, NULL),
                     .acl = own != NULL ? &own->config.acl : NULL,
                     .organism = own,
                     .needs = NEED_OPERATOR | NEED_HANDSHAKE | NEED_FAILURE_POLICY};

    if (own == NULL || handshake_wants_tickets(own))
        p.needs |= NEED_TICKET_ROOT;
    if (own != NULL && handshake_is_composite(own))
        p.needs |= NEED_STATE_MACHINE;
    snprintf(p.where, sizeof p.where, "organism[%zu]", i);
    snprintf(p.role, sizeof p.role, "%sorganism %.*s",
             own != NULL && handshake_is_composite(own) ? "composite " : "", (int)r->role.n,
             r->role.p);
    json_object_set_new(p.o, "role", json_text(r->role));
    handshake_set_id(p.o, "stable_id", &r->stable_id);
    json_object_set_new(p.o, "member_id", json_id(&member));
    json_object_set_new(p.o, "pinned", json_boolean(r->content_hash.some));
    if (r->content_hash.some)
        handshake_set_id(p.o, "content_hash", &r->content_hash.v);
    handshake_set_id(p.o, "fingerprint", &fp);
    if (own != NULL)
        handshake_organism_ids(p.o, own);
    handshake_describe(&p);
    handshake_describe_choices(&p);
    json_array_append_new(json_object_get(h->facts, "organisms"), p.o);
}

static void handshake_module_ids(json_t *o, enum coa_module_kind kind,
                                 const struct coa_module_ids *ids)
{
    struct coa_surfaces surfaces = coa_module_surfaces(kind);

    handshake_set_id(o, "module_root", &ids->module_root);
    handshake_set_id(o, "module_id", &ids->module_id);
    handshake_set_id(o, "module_fp", &ids->module_fp);
    handshake_set_id(o, "content_hash", &ids->content_hash);
    handshake_set_id(o, "committee_id", &ids->committee);
    json_object_set_new(o, "surfaces", handshake_surface_list(&surfaces, &ids->module_root));
}

static void handshake_coalition_module(struct handshake *h, const struct coa_coalition_file *f,
                                       const struct coa_coalition_ids *ids,
                                       enum coa_module_kind kind)
{
    const struct coa_module_config *body = coa_module_body(&f->config, kind);
    const char *name = coa_module_name(kind);
    struct part p = {.h = h,
                     .o = json_pack("{s:s, s:b}", "kind", name, "shipped", body != NULL),
                     .stable_id = ids->modules[kind].module_root,
                     .notes = f->modules[kind],
                     .owner = f->operator.some ? &f->operator.v : NULL,
                     .needs = NEED_OPERATOR | NEED_COMMITTEE | NEED_DESCRIPTION |
                              NEED_STATE_MACHINE | NEED_FAILURE_POLICY};

    json_array_append_new(json_object_get(h->facts, "modules"), p.o);
    if (body == NULL)
        return;
    snprintf(p.where, sizeof p.where, "%s", name);
    snprintf(p.role, sizeof p.role, "module %s", name);
    p.acl = &body->acl;
    p.shipper = f;
    p.kind = kind;
    json_object_set_new(p.o, "instance", json_text(body->instance));
    handshake_module_ids(p.o, kind, &ids->modules[kind]);
    coa_handshake_module_service(h, p.o, &f->config, kind);
    handshake_describe(&p);
    handshake_describe_choices(&p);
}

static void handshake_coalition_issuer(struct handshake *h, const struct coa_coalition_file *f,
                                       const struct coa_coalition_ids *ids)
{
    const struct coa_ticket_issuer_config *t = f->config.ticket_issuer;
    struct part p = {.h = h,
                     .o = json_pack("{s:b}", "shipped", t != NULL),
                     .where = "ticket_issuer",
                     .role = "ticket issuer",
                     .notes = f->issuer,
                     .owner = f->operator.some ? &f->operator.v : NULL,
                     .needs = NEED_OPERATOR | NEED_COMMITTEE};

    json_object_set_new(h->facts, "ticket_issuer", p.o);
    if (t == NULL)
        return;
    p.acl = &t->acl;
    json_object_set_new(p.o, "name", json_text(t->name));
    handshake_set_id(p.o, "root", &ids->tickets_root);
    handshake_set_id(p.o, "fingerprint", &ids->ticket_issuer_fp);
    handshake_describe(&p);
}

/* The definition itself, both ways of writing it. */
static void handshake_definition(json_t *facts, const struct coa_coalition_config *c)
{
    struct mk_buf header = {0}, serial = {0};

    coa_print_header(&header, c);
    coa_coalition_encode(c, &serial);
    json_object_set_new(facts, "config_c", json_stringn((const char *)header.p, header.n));
    json_object_set_new(facts, "config_hex", json_hex(serial.p, serial.n));
    mk_buf_done(&header);
    mk_buf_done(&serial);
}

static void handshake_coalition_head(struct handshake *h, const struct coa_coalition_file *f,
                                     const struct coa_coalition_ids *ids)
{
    struct part whole = {.h = h, .o = h->facts, .where = ""};

    handshake_set_id(whole.o, "coalition_id", &ids->coalition_id);
    if (!f->serialised) {
        struct mk_id anchors = coa_file_anchors_digest(f, ids, NULL);

        handshake_set_id(whole.o, "anchors_digest", &anchors);
    }
    json_object_set_new(
        whole.o, "retirement_policy",
        json_string(f->config.retirement_policy == COA_LENIENT ? "lenient" : "conservative"));
    handshake_state(&whole, "operator", f->operator.some ? json_id(&f->operator.v) : NULL, true);
    handshake_publish(h, &f->publish);
    handshake_state(&whole, "peers", f->peers.n > 0 ? handshake_contacts(&f->peers) : NULL, true);
    for (size_t i = 0; i < 4; i++) {
        static const char *const lists[] = {"lattices", "organisms", "modules", "operators"};

        json_object_set_new(whole.o, lists[i], json_array());
    }
    handshake_enlist(h, f->operator.some ? &f->operator.v : NULL, NULL, "coalition");
}

void coa_handshake_coalition(struct handshake *ret, const struct coa_coalition_file *f)
{
    struct coa_coalition_ids ids;

    coa_coalition_derive(&f->config, &ids, NULL);
    handshake_begin(ret, "coalition", f->config.instance_name);
    handshake_coalition_head(ret, f, &ids);
    for (size_t i = 0; i < f->config.lattices.n; i++)
        handshake_coalition_lattice(ret, f, i);
    for (size_t i = 0; i < f->config.organisms.n; i++)
        handshake_coalition_organism(ret, f, i);
    for (unsigned i = 0; i < COA_MODULE_KINDS; i++)
        handshake_coalition_module(ret, f, &ids, (enum coa_module_kind)i);
    handshake_coalition_issuer(ret, f, &ids);
    handshake_definition(ret->facts, &f->config);
}
