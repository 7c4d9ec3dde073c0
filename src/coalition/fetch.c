/* fetch.c - a member's config from the member itself (coalition/members.h).
 *
 * The operator's Deployment names the deployment id, which is a hash of the name, content, span and
 * ACL. So any member may hand out the text, and a wrong one is passed over for the next member's.
 * Declared surfaces enter no such id; but their own ids stand in the certified heads, so a false
 * one can only fail to be read. */
#include <coalition/members.h>

#include "coalition/referenced.h"

#include <coalition/service.h>
#include <mosaik/describe.h>
#include <mosaik/text.h>
#include <internal/cause.h>

#include <string.h>

#define FETCH_ROUND_MS 50u
#define FETCH_ROUNDS 2u /* each member is asked so often */

int coa_config_check(struct coa_organism_file *ret, const struct mk_bond *b, struct mk_bytes text,
                     const struct coa_service *const *services, struct mk_fault *reterr)
{
    struct coa_service_loader loader = COA_SERVICE_LOADER(NULL, services);
    struct coa_organism_ids ids;
    struct mk_bond_status bound;
    int rv = coa_organism_file_read(ret, "its config", text,
                                    services != NULL ? &loader.loader : NULL, reterr);

    if (rv != 0)
        return rv;
    coa_organism_file_ids(ret, &ids);
    mk_bond_status(b, &bound);
    ret->notes = (struct coa_notes){0};
    ret->foreign = (struct coa_foreign_issuers){0};
    ret->publish = (struct coa_publish){0};
    if (mk_id_eq(&ids.organism_id, &bound.deployment) &&
        mk_id_eq(&ids.stable_id, &bound.stable_id) &&
        mk_id_eq(&ids.content_hash, &bound.content_hash))
        return 0;
    coa_organism_file_done(ret);
    return mk_fault(reterr, MK_EIDENTITY, "a member gave one that is not its Deployment's");
}

/* --- asking ----------------------------------------------------------------------------------- */

/** One config that is wanted. */
struct wanted {
    struct mk_reference reference;
    const struct coa_fetch *how;
    struct mk_bond *bond;
    struct mk_member_ask ask;
    unsigned failures;
    struct coa_organism_file *file; /* given; NULL: not yet */
    int status;
    struct mk_fault fault;
};

static void fetch_answered(struct mk_member_ask *x, int status, struct mk_bytes answer,
                           const struct mk_fault *fault)
{
    struct wanted *w = mk_container_of(x, struct wanted, ask);
    struct coa_organism_file *file = mk_alloc(sizeof *file);

    if (status != 0)
        w->fault = *fault;
    if (status == 0 && coa_config_check(file, w->bond, answer, w->how->services, &w->fault) == 0) {
        w->file = file;
        return;
    }
    w->failures++;
    mk_free(file);
}

static bool fetch_is_over(const struct wanted *w)
{
    struct mk_bond_status bond;

    if (w->status != 0 || w->file != NULL)
        return true;
    mk_bond_status(w->bond, &bond);
    return bond.state == MK_BOND_FAILED || w->failures > FETCH_ROUNDS * bond.members;
}

static void fetch_explain(struct wanted *w)
{
    const struct mk_str label = w->reference.label;
    const struct mk_fault last = w->fault;
    struct mk_bond_status bond;
    struct mk_fault why;

    mk_bond_status(w->bond, &bond);
    mk_bond_fault(w->bond, &why);
    if (bond.state == MK_BOND_FAILED)
        w->status = mk_fault_from(&w->fault, MK_EREFUSED, &why, "%s", bond.text);
    else if (w->failures == 0)
        w->status =
            mk_fault_from(&w->fault, MK_EUNREACHABLE, &why, "%.*s: not reachable within %u ms: %s",
                          (int)label.n, label.p, w->how->timeout_ms, bond.text);
    else
        w->status =
            mk_fault_from(&w->fault, MK_ENOTFOUND, &last,
                          "%.*s: its config could not be fetched (%.150s); name its file or its "
                          "handshake as `config` in the coalition file",
                          (int)label.n, label.p, last.text);
}

/** Asks for all at once. Each ends with a file or a status. */
static void fetch_all(struct wanted *v, size_t n, const struct coa_fetch *how)
{
    const uint64_t deadline = mk_now(how->loop) + how->timeout_ms * MK_MS;
    bool waits = n > 0;

    for (struct wanted *w = v; w < v + n; w++) {
        w->how = how;
        w->ask.cb = fetch_answered;
        w->status = mk_bond_open(how->network, &w->bond, &w->reference, &w->fault);
    }
    while (waits && mk_now(how->loop) < deadline) {
        mk_loop_turn(how->loop, FETCH_ROUND_MS);
        waits = false;
        for (struct wanted *w = v; w < v + n; w++) {
            if (fetch_is_over(w))
                continue;
            mk_bond_ask(w->bond, &w->ask, MK_ASK_CONFIG);
            waits = true;
        }
    }
    for (struct wanted *w = v; w < v + n; w++) {
        mk_member_ask_cancel(&w->ask);
        if (w->status == 0 && w->file == NULL)
            fetch_explain(w);
    }
}

/* --- taking ----------------------------------------------------------------------------------- */

/** A file's committee is a roster of epoch 1, so a record of a later one gives none. */
static struct coa_contacts fetch_committee(const struct mk_deployment *d, struct mk_arena *arena)
{
    const size_t n = d->roster.epoch == 1 ? d->roster.peers.n : 0;
    struct coa_contact *v = mk_arena_take(arena, (n + 1) * sizeof *v);

    for (size_t i = 0; i < n; i++) {
        v[i].peer = d->roster.peers.v[i];
        v[i].address = mk_arena_str(arena, mk_str_of(MK_HEX(&v[i].peer)));
        for (size_t k = 0; k < d->addresses.n; k++) {
            struct coa_contact named;

            if (coa_contact_parse(&named, d->addresses.v[k], NULL) == 0 &&
                mk_peer_eq(&named.peer, &v[i].peer))
                v[i].address = mk_arena_str(arena, named.address);
        }
    }
    return (struct coa_contacts){v, n};
}

/** Its file (given), with the operator and committee by which it was bound. */
static struct coa_organism_file *fetch_take(struct wanted *w)
{
    struct coa_organism_file *file = w->file;
    struct coa_organism_ids ids;
    struct mk_deployment d;

    if (file == NULL)
        return NULL;
    coa_organism_file_ids(file, &ids);
    file->notes.operator = w->reference.operator_;
    file->notes.trust = w->reference.trust;
    if (mk_bond_record(w->bond, &d) == 0 && mk_id_eq(&d.deployment, &ids.organism_id))
        file->notes.committee = fetch_committee(&d, &file->arena);
    w->file = NULL;
    return file;
}

/** Frees v; the first error among them. */
static int fetch_end(struct wanted *v, size_t n, struct mk_fault *reterr)
{
    int rv = 0;

    for (struct wanted *w = v; w < v + n; w++) {
        if (rv == 0 && w->status != 0)
            rv = mk_fault_from(reterr, w->status, &w->fault, "%s", w->fault.text);
        coa_referenced_done(w->file);
        mk_bond_close(w->bond);
    }
    mk_free(v);
    return rv;
}

/* The file owns its notes, though it shows them as constant. */
static struct coa_notes *fetch_notes(const struct coa_notes *notes)
{
    return (struct coa_notes *)(uintptr_t)notes;
}

static bool fetch_lacks(const struct coa_notes *n)
{
    return n->operator.some && n->organism == NULL && n->lattice == NULL && n->unreadable.p == NULL;
}

/** only NULL: all. */
static int fetch_organisms(struct coa_coalition_file *f, const struct mk_id *only,
                           const struct coa_fetch *how, struct mk_fault *reterr)
{
    const struct coa_organism_refs *refs = &f->config.organisms;
    size_t *places = mk_arena_take(&f->arena, (refs->n + 1) * sizeof *places), n = 0;
    struct wanted *v;

    for (size_t i = 0; i < refs->n; i++) {
        if (fetch_lacks(&f->organisms[i]) &&
            (only == NULL || mk_id_eq(only, &refs->v[i].stable_id)))
            places[n++] = i;
    }
    v = mk_alloc((n + 1) * sizeof *v);
    for (size_t i = 0; i < n; i++)
        coa_organism_binding(f, places[i], &v[i].reference, &f->arena);
    fetch_all(v, n, how);
    for (size_t i = 0; i < n; i++) {
        struct coa_notes *notes = fetch_notes(&f->organisms[places[i]]);

        notes->organism = fetch_take(&v[i]);
        if (notes->organism != NULL) /* beside no config they were only addresses */
            notes->committee = (struct coa_contacts){0};
    }
    return fetch_end(v, n, reterr);
}

/** A lattice's id folds its chain, which atelier's content states. */
static uint64_t fetch_chain_id(const struct coa_lattice_file *l)
{
    for (unsigned k = 0; k < COA_LATTICE_ORGANISMS; k++) {
        const struct coa_organism_file *o = l->organisms[k];
        const struct mk_type *t = o->content != NULL ? o->service->content.type : NULL;

        for (size_t i = 0; t != NULL && i < t->n_fields; i++) {
            if (t->fields[i].type == &mk_u64_type && strcmp(t->fields[i].name, "chain_id") == 0)
                return *(const uint64_t *)(const void *)((const char *)o->content +
                                                         t->fields[i].offset);
        }
    }
    return 0;
}

static int fetch_take_lattice(struct coa_coalition_file *f, size_t i, struct wanted *v,
                              struct mk_fault *reterr)
{
    const struct coa_lattice_ref *ref = &f->config.lattices.v[i];
    struct coa_lattice_file *l = mk_alloc(sizeof *l);
    struct mk_id id;

    for (unsigned k = 0; k < COA_LATTICE_ORGANISMS; k++)
        l->organisms[k] = fetch_take(&v[k]);
    l->config.name = ref->name;
    l->config.chain_id = fetch_chain_id(l);
    coa_lattice_take_ids(l);
    id = coa_lattice_id(&l->config);
    if (!ref->content_hash.some || mk_id_eq(&ref->content_hash.v, &id)) {
        fetch_notes(&f->lattices[i])->lattice = l;
        return 0;
    }
    coa_referenced_lattice_done(l);
    return mk_fault(reterr, MK_EREFUSED, "%s: the content hash is pinned, and it runs %s",
                    ref->name.p, MK_HEX(&id));
}

/** Does nothing unless `named` is that lattice or one of its organisms. */
static int fetch_lattice(struct coa_coalition_file *f, size_t i, const struct mk_id *named,
                         const struct coa_fetch *how, struct mk_fault *reterr)
{
    struct wanted *v = mk_alloc(COA_LATTICE_ORGANISMS * sizeof *v);
    bool meant = mk_id_eq(named, &f->config.lattices.v[i].stable_id), whole = true;
    int ended, rv = 0;

    for (unsigned k = 0; k < COA_LATTICE_ORGANISMS; k++) {
        coa_lattice_binding(f, i, k, &v[k].reference, &f->arena);
        meant |= mk_id_eq(named, &v[k].reference.stable_id);
    }
    if (meant)
        fetch_all(v, COA_LATTICE_ORGANISMS, how);
    for (unsigned k = 0; k < COA_LATTICE_ORGANISMS; k++)
        whole &= v[k].file != NULL;
    if (whole)
        rv = fetch_take_lattice(f, i, v, reterr);
    ended = fetch_end(v, COA_LATTICE_ORGANISMS, reterr);
    return rv != 0 ? rv : ended;
}

int coa_file_fetch(struct coa_coalition_file *f, const char *name, const struct coa_fetch *how,
                   struct mk_fault *reterr)
{
    const struct coa_named *named;
    struct mk_arena arena = {0};
    struct coa_named *v;
    size_t n;
    int rv = 0;

    if (f->serialised || f->organisms == NULL)
        return 0;
    if (name == NULL)
        return fetch_organisms(f, NULL, how, reterr);
    n = coa_file_names(f, &v, &arena);
    named = coa_named_by_word(v, n, mk_str_of(name));
    if (named != NULL)
        rv = fetch_organisms(f, &named->stable_id, how, reterr);
    for (size_t i = 0; rv == 0 && named != NULL && i < f->config.lattices.n; i++) {
        if (fetch_lacks(&f->lattices[i]))
            rv = fetch_lattice(f, i, &named->stable_id, how, reterr);
    }
    mk_arena_done(&arena);
    return rv;
}
