/* members.c - the names of a file's members (coalition/members.h). */
#include <coalition/members.h>

#include <mosaik/text.h>

#include <string.h>

void coa_lattice_binding(const struct coa_coalition_file *f, size_t i, unsigned k,
                         struct mk_reference *ret, struct mk_arena *arena)
{
    static const struct coa_notes none;
    const struct coa_notes *stated = f->lattices != NULL ? &f->lattices[i] : &none;
    const struct mk_str lattice = f->config.lattices.v[i].name;
    struct coa_notes notes = {.operator = stated->operator,
                              .trust = stated->trust,
                              .unreadable = stated->unreadable,
                              .unreadable_cause = stated->unreadable_cause};
    struct coa_organism_ref ref = {mk_str_of(mk_arena_printf(
        arena, "%.*s.%s", (int)lattice.n, lattice.p, COA_LATTICE_ORGANISM_NAMES[k]))};

    ref.stable_id = coa_stable_id(ref.role, &MK_UNIVERSE);
    if (stated->lattice != NULL) {
        const struct coa_organism_file *own = stated->lattice->organisms[k];

        ref = coa_organism_reference(&own->config, own->config.name, /* pinned= */ true);
        notes = (struct coa_notes){.organism = own};
    }
    coa_organism_binding(
        &(struct coa_coalition_file){.config.organisms = {&ref, 1}, .organisms = &notes}, 0, ret,
        arena);
}

static void members_add(struct mk_buf *all, struct mk_str name, const struct mk_id *stable_id)
{
    mk_buf_put(all, &(struct coa_named){name, *stable_id}, sizeof(struct coa_named));
}

static void members_add_listed(struct mk_buf *all, const struct coa_lattice_refs *lattices,
                               const struct coa_organism_refs *organisms)
{
    for (size_t i = 0; i < lattices->n; i++)
        members_add(all, lattices->v[i].name, &lattices->v[i].stable_id);
    for (size_t i = 0; i < organisms->n; i++)
        members_add(all, organisms->v[i].role, &organisms->v[i].stable_id);
}

size_t coa_file_names(const struct coa_coalition_file *f, struct coa_named **ret,
                      struct mk_arena *arena)
{
    const struct coa_coalition_config *c = &f->config;
    struct coa_coalition_ids ids;
    struct mk_buf all = {0};
    size_t n;

    members_add_listed(&all, &c->lattices, &c->organisms);
    coa_coalition_derive(c, &ids, NULL);
    for (unsigned kind = 0; kind < COA_MODULE_KINDS; kind++) {
        if (ids.modules[kind].shipped)
            members_add(&all, mk_str_of(coa_module_name(kind)), &ids.modules[kind].module_root);
    }
    for (size_t i = 0; i < c->lattices.n * COA_LATTICE_ORGANISMS; i++) {
        struct mk_reference r;

        coa_lattice_binding(f, i / COA_LATTICE_ORGANISMS, i % COA_LATTICE_ORGANISMS, &r, arena);
        members_add(&all, r.label, &r.stable_id);
    }
    for (size_t i = 0; f->organisms != NULL && i < c->organisms.n; i++) {
        const struct coa_organism_file *own = f->organisms[i].organism;

        if (own != NULL)
            members_add_listed(&all, &own->config.lattices, &own->config.organisms);
    }
    n = all.n / sizeof **ret;
    members_add(&all, MK_STR(""), &MK_ZERO_ID); /* so that there is something to copy */
    *ret = mk_arena_copy(arena, all.p, all.n);
    mk_buf_done(&all);
    return n;
}

const struct coa_named *coa_named_by_id(const struct coa_named *v, size_t n, struct mk_bytes id)
{
    if (id.n != sizeof(struct mk_member_id) && id.n != sizeof(struct mk_id))
        return NULL;
    for (size_t i = 0; i < n; i++) {
        if (memcmp(v[i].stable_id.b, id.p, id.n) == 0)
            return &v[i];
    }
    return NULL;
}

const struct coa_named *coa_named_by_word(const struct coa_named *v, size_t n, struct mk_str word)
{
    const struct coa_named *found = NULL;
    struct mk_id id;

    for (size_t i = 0; i < n; i++) {
        if (!mk_str_eq(v[i].name, word))
            continue;
        if (found != NULL && !mk_id_eq(&found->stable_id, &v[i].stable_id))
            return NULL;
        found = found != NULL ? found : &v[i];
    }
    if (found != NULL)
        return found;
    if (word.n <= 2 * sizeof id && mk_unhex(id.b, word.n / 2, word.p, word.n) == 0)
        found = coa_named_by_id(v, n, MK_BYTES(id.b, word.n / 2));
    if (found != NULL || word.n == 0 || word.n > MK_NAME_MAX)
        return found;
    id = coa_stable_id(word, &MK_UNIVERSE);
    return coa_named_by_id(v, n, MK_ID_BYTES(&id));
}
