/* changes.c - pairs the parts of two files (coalition/changes.h). */
#include <coalition/changes.h>
#include <internal/libc.h>
#include <mosaik/pins.h>

#include <stdlib.h>

struct parts {
    struct coa_part *v;
    size_t n;
};

/* --- one file --------------------------------------------------------------------------------- */

static bool changes_has_image(struct mk_measurements_set set, const struct mk_measurements *image)
{
    struct mk_buf wanted = {0}, other = {0};
    bool found = false;

    mk_encode(&wanted, &mk_measurements_type, image);
    for (size_t i = 0; i < set.n && !found; i++) {
        mk_buf_clear(&other);
        mk_encode(&other, &mk_measurements_type, &set.v[i]);
        found = mk_bytes_eq(mk_buf_bytes(&wanted), mk_buf_bytes(&other));
    }
    mk_buf_done(&wanted);
    mk_buf_done(&other);
    return found;
}

static void changes_add_images(struct coa_part *p, struct mk_measurements_set more,
                               struct mk_arena *arena)
{
    struct mk_measurements *v;
    size_t n;

    if (more.n == 0)
        return;
    v = mk_arena_take(arena, (p->images.n + more.n) * sizeof *v);
    for (n = 0; n < p->images.n; n++)
        v[n] = p->images.v[n];
    for (size_t i = 0; i < more.n; i++) {
        if (!changes_has_image(p->images, &more.v[i]))
            v[n++] = more.v[i];
    }
    p->images = (struct mk_measurements_set){v, n};
}

static void changes_read_notes(struct coa_part *p, const struct coa_notes *n,
                               struct mk_arena *arena)
{
    if (!p->ticket_root.some)
        p->ticket_root = n->ticket_root;
    if (n->measurements.some)
        changes_add_images(p, (struct mk_measurements_set){&n->measurements.v, 1}, arena);
}

/** Fills in what follows from its component and its notes. */
static void changes_complete(struct coa_part *p, enum mk_component_kind kind,
                             struct mk_arena *arena)
{
    const struct mk_reference *r = &p->component.reference;

    p->ref = (struct mk_component_ref){.kind = kind,
                                       .role = r->label,
                                       .stable_id = r->stable_id,
                                       .content_hash = p->content,
                                       .deployment = {r->has_version0, r->deployment},
                                       .operator = r->operator_};
    changes_read_notes(p, p->notes, arena);
    if (p->component.organism != NULL)
        changes_read_notes(p, &p->component.organism->notes, arena);
    for (size_t i = 0; r->acl != NULL && i < r->acl->clauses.n; i++) {
        const struct mk_acl_clause *c = &r->acl->clauses.v[i];

        changes_add_images(p, mk_clause_pins(c), arena);
        if (c->tag == mk_acl_clause_RecogniseIssuer && !p->ticket_root.some)
            p->ticket_root = (struct mk_opt_id){true, c->u.recognise_issuer.root};
    }
}

static const struct coa_notes *changes_notes(const struct coa_notes *all, size_t i)
{
    static const struct coa_notes none;

    return all != NULL ? &all[i] : &none;
}

static struct coa_part changes_lattice(const struct coa_coalition_file *f, size_t i,
                                       struct mk_arena *arena)
{
    const struct coa_lattice_ref *l = &f->config.lattices.v[i];
    struct coa_part p = {f, changes_notes(f->lattices, i), .index = i, .content = l->content_hash};

    if (p.notes->lattice != NULL)
        p.content = (struct mk_opt_id){true, coa_lattice_id(&p.notes->lattice->config)};
    p.component.reference =
        (struct mk_reference){l->name, l->stable_id, .operator_ = p.notes->operator};
    changes_complete(&p, MK_COMPONENT_LATTICE, arena);
    return p;
}

static struct coa_part changes_organism(const struct coa_coalition_file *f, size_t i,
                                        struct mk_arena *arena)
{
    struct coa_part p = {f, changes_notes(f->organisms, i), .index = i};
    const struct coa_organism_file *own = p.notes->organism;
    struct coa_organism_ids ids;

    coa_organism_binding(f, i, &p.component.reference, arena);
    p.content = p.component.reference.content_hash;
    if (own != NULL) {
        coa_organism_file_ids(own, &ids);
        p.content = (struct mk_opt_id){true, ids.content_hash};
        p.component.organism = own;
        p.component.surfaces = own->surfaces;
        p.component.reference.acl = &own->config.acl;
    }
    changes_complete(&p, MK_COMPONENT_ORGANISM, arena);
    return p;
}

static struct coa_part changes_module(const struct coa_coalition_file *f,
                                      const struct coa_coalition_ids *ids,
                                      enum coa_module_kind kind, struct mk_arena *arena)
{
    struct coa_part p = {
        .file = f,
        .notes = &f->modules[kind],
        .component = {.surfaces = coa_module_surfaces(kind), .is_module = true, .kind = kind},
        .index = kind,
        .content = {true, ids->modules[kind].content_hash}};

    coa_module_reference(f, ids, kind, &p.component.reference, arena);
    changes_complete(&p, MK_COMPONENT_MODULE, arena);
    p.ref.coalition = (struct mk_opt_id){true, ids->coalition_id};
    return p;
}

static struct parts changes_parts(const struct coa_coalition_file *f, struct mk_arena *arena)
{
    size_t room = f->config.lattices.n + f->config.organisms.n + COA_MODULE_KINDS;
    struct parts all = {mk_arena_take(arena, room * sizeof *all.v)};
    struct coa_coalition_ids ids;

    coa_coalition_derive(&f->config, &ids, NULL);
    for (size_t i = 0; i < f->config.lattices.n; i++)
        all.v[all.n++] = changes_lattice(f, i, arena);
    for (size_t i = 0; i < f->config.organisms.n; i++)
        all.v[all.n++] = changes_organism(f, i, arena);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        if (ids.modules[kind].shipped)
            all.v[all.n++] = changes_module(f, &ids, kind, arena);
    }
    return all;
}

/* --- two files -------------------------------------------------------------------------------- */

static int changes_order(const void *x, const void *y)
{
    const struct coa_part *a = *(const struct coa_part *const *)x;
    const struct coa_part *b = *(const struct coa_part *const *)y;

    if (a->ref.kind != b->ref.kind)
        return a->ref.kind - b->ref.kind;
    return mk_id_cmp(&a->ref.stable_id, &b->ref.stable_id);
}

static void changes_match_ids(struct coa_change *v, size_t n, struct parts old, bool *matched)
{
    const size_t size = sizeof(struct coa_part *);
    const struct coa_part **sorted = mk_alloc((old.n + 1) * size);

    for (size_t i = 0; i < old.n; i++)
        sorted[i] = &old.v[i];
    mk_sort(sorted, old.n, size, changes_order);
    for (size_t i = 0; i < n; i++) {
        const struct coa_part **found = bsearch(&v[i].after, sorted, old.n, size, changes_order);

        if (found != NULL) {
            v[i].before = *found;
            matched[*found - old.v] = true;
        }
    }
    mk_free(sorted);
}

/* Two organism files are two versions of one organism, whatever they call it. */
static bool changes_may_replace(const struct coa_part *after, const struct coa_part *before)
{
    return after->ref.kind == before->ref.kind &&
           (mk_str_eq(after->ref.role, before->ref.role) || before->file->alone != NULL);
}

struct coa_changes coa_file_changes(const struct coa_coalition_file *before,
                                    const struct coa_coalition_file *after, struct mk_arena *arena)
{
    struct parts old = changes_parts(before, arena);
    struct parts new = after != NULL ? changes_parts(after, arena) : (struct parts){0};
    struct coa_change *v = mk_arena_take(arena, (old.n + new.n + 1) * sizeof *v);
    bool *matched = mk_arena_take(arena, (old.n + 1) * sizeof *matched);
    size_t n;

    for (n = 0; n < new.n; n++)
        v[n].after = &new.v[n];
    changes_match_ids(v, n, old, matched);
    for (size_t i = 0; i < old.n; i++) {
        size_t k = 0;

        if (matched[i])
            continue;
        while (k < new.n && (v[k].before != NULL || !changes_may_replace(v[k].after, &old.v[i])))
            k++;
        v[k < new.n ? k : n++].before = &old.v[i];
    }
    return (struct coa_changes){v, n};
}

bool coa_change_stays(const struct coa_change *p)
{
    return p->before != NULL && p->after != NULL &&
           mk_id_eq(&p->before->ref.stable_id, &p->after->ref.stable_id);
}

/* What only one side states has not changed, as far as anybody can tell. */
static bool changes_differ(const struct mk_opt_id *a, const struct mk_opt_id *b)
{
    return a->some && b->some && !mk_id_eq(&a->v, &b->v);
}

bool coa_change_moves_content(const struct coa_change *p)
{
    return coa_change_stays(p) && changes_differ(&p->before->content, &p->after->content);
}

bool coa_change_moves_root(const struct coa_change *p)
{
    return coa_change_stays(p) && changes_differ(&p->before->ticket_root, &p->after->ticket_root);
}

static bool changes_covers(struct mk_measurements_set all, struct mk_measurements_set some)
{
    for (size_t i = 0; i < some.n; i++) {
        if (!changes_has_image(all, &some.v[i]))
            return false;
    }
    return true;
}

enum coa_staging coa_change_staging(const struct coa_change *p)
{
    bool adds;

    if (p->before == NULL || p->after == NULL || p->before->images.n == 0 ||
        p->after->images.n == 0)
        return COA_IMAGES_SAME;
    adds = !changes_covers(p->before->images, p->after->images);
    if (changes_covers(p->after->images, p->before->images))
        return adds ? COA_IMAGES_ADDED : COA_IMAGES_SAME;
    return adds ? COA_IMAGES_REPLACED : COA_IMAGES_REMOVED;
}

bool coa_acl_names_issuer(const struct mk_acl_composition *acl, const struct mk_id *root, bool own)
{
    bool named = false;

    for (size_t i = 0; acl != NULL && i < acl->clauses.n; i++) {
        const struct mk_acl_clause *c = &acl->clauses.v[i];
        const struct mk_issuer_roots *any = &c->u.recognise_any_issuer.roots;

        for (size_t k = 0; c->tag == mk_acl_clause_RecogniseAnyIssuer && k < any->n; k++)
            named |= mk_id_eq(&any->v[k], root);
        if (c->tag == mk_acl_clause_RecogniseIssuer)
            named |= mk_id_eq(&c->u.recognise_issuer.root, root);
        named |= own && c->tag == mk_acl_clause_RecogniseOwnIssuer;
    }
    return named;
}

bool coa_name_is_spent(const struct coa_coalition_file *f, struct mk_str name)
{
    for (size_t i = 0; i < f->spent_names.n; i++) {
        if (mk_str_eq(f->spent_names.v[i], name))
            return true;
    }
    return false;
}
