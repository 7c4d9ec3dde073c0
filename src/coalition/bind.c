/* bind.c - what a file knows of a component, as a reference. */
#include <coalition/bind.h>

#include "coalition/referenced.h"
#include <mosaik/issuers.h>

static void notes_fill(struct mk_str *text, struct mk_str fallback)
{
    if (text->p == NULL)
        *text = fallback;
}

struct coa_notes coa_notes_resolve(const struct coa_notes *notes, const struct coa_notes *fallback)
{
    struct coa_notes n = *notes;

    if (fallback == NULL)
        fallback = n.organism != NULL  ? &n.organism->notes
                   : n.lattice != NULL ? &n.lattice->notes
                                       : notes;
    if (!n.operator.some)
        n.operator = fallback->operator;
    if (n.committee.n == 0)
        n.committee = fallback->committee;
    n.trust = mk_trust_join(&n.trust, &fallback->trust);
    if (!n.ticket_root.some)
        n.ticket_root = fallback->ticket_root;
    if (!n.measurements.some)
        n.measurements = fallback->measurements;
    notes_fill(&n.handshake, fallback->handshake);
    notes_fill(&n.description, fallback->description);
    notes_fill(&n.state_machine, fallback->state_machine);
    notes_fill(&n.operator_name, fallback->operator_name);
    notes_fill(&n.failure_policy, fallback->failure_policy);
    notes_fill(&n.retention, fallback->retention);
    return n;
}

static void bind_put_addresses(struct mk_reference *ret, const struct coa_contacts *c,
                               struct mk_arena *arena)
{
    struct mk_str *v = mk_arena_take(arena, (c->n + 1) * sizeof *v);

    for (size_t i = 0; i < c->n; i++)
        v[i] = c->v[i].address;
    ret->addresses = v;
    ret->n_addresses = c->n;
}

int coa_module_reference(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                         enum coa_module_kind kind, struct mk_reference *ret,
                         struct mk_arena *arena)
{
    const struct coa_module_ids *m = &ids->modules[kind];
    struct mk_reference r = {.label = mk_str_of(coa_module_name(kind)),
                             .stable_id = m->module_root};

    if (!m->shipped)
        return MK_ENOTFOUND;
    r.content_hash = (struct mk_opt_id){true, m->content_hash};
    r.operator_ = f->modules[kind].operator.some ? f->modules[kind].operator : f->operator;
    r.trust = f->modules[kind].trust;
    r.deployment = m->module_id;
    r.deployed_content = m->content_hash;
    r.has_version0 = coa_first_roster(f, ids, kind, &r.roster, arena);
    bind_put_addresses(&r, &f->modules[kind].committee, arena);
    r.acl = &coa_module_body(&f->config, kind)->acl;
    r.origin = f->origin;
    *ret = r;
    return 0;
}

void coa_organism_binding(const struct coa_coalition_file *f, size_t i, struct mk_reference *ret,
                          struct mk_arena *arena)
{
    const struct coa_organism_ref *o = &f->config.organisms.v[i];
    static const struct coa_notes none;
    const struct coa_notes notes =
        coa_notes_resolve(f->organisms != NULL ? &f->organisms[i] : &none, NULL);
    const struct coa_organism_file *own = notes.organism;
    const struct coa_contacts *committee = &notes.committee;
    struct mk_reference r = {
        .label = o->role, .stable_id = o->stable_id, .content_hash = o->content_hash};
    struct coa_organism_ids ids;

    /* The config may demand more than the operator's word, such as majority trust or a quote. */
    if (notes.unreadable.p != NULL) {
        *ret = r;
        return;
    }
    r.operator_ = notes.operator;
    r.trust = notes.trust;
    r.origin = f->origin;
    if (own != NULL && committee->n > 0) {
        coa_organism_file_ids(own, &ids);
        r.has_version0 = true;
        r.deployment = ids.organism_id;
        r.deployed_content = ids.content_hash;
        r.acl = &own->config.acl;
        r.hosts = notes.hosts;
        r.spans_rotations = r.operator_.some; /* without one, a file binds one deployment alone */
        r.ancestry = own->notes.ancestry;
        coa_roster_of(committee, &ids.organism_id, &r.roster, arena);
    }
    bind_put_addresses(&r, committee, arena);
    *ret = r;
}

int coa_know_issuers(const struct coa_coalition_file *f, const struct coa_coalition_ids *ids,
                     struct mk_issuer_book *book, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_roster roster;
    int rv = 0;

    if (f->config.ticket_issuer != NULL &&
        coa_first_roster(f, ids, COA_ANCHOR_ISSUER, &roster, &arena))
        rv = mk_issuer_book_add(book, &ids->tickets_root, &roster, reterr);
    if (rv == 0 && f->config.ticket_issuer != NULL)
        rv = mk_issuer_book_trust(book, &ids->tickets_root, &f->issuer.trust, reterr);
    for (size_t i = 0; rv == 0 && i < f->foreign.n; i++) {
        const struct coa_foreign_issuer *x = &f->foreign.v[i];

        if (x->committee.n == 0 && x->operator.some)
            rv = mk_issuer_book_await(book, &(struct mk_issuer_source){x->root, x->operator.v},
                                      reterr);
        if (coa_roster_of(&x->committee, &MK_ZERO_ID, &roster, &arena))
            rv = mk_issuer_book_add(book, &x->root, &roster, reterr);
        if (rv == 0)
            rv = mk_issuer_book_trust(book, &x->root, &x->trust, reterr);
    }
    mk_arena_done(&arena);
    return rv;
}
