/* publish.c - see publish.h. */
#include "span/publish.h"

#include <internal/checked.h>

#include <string.h>

static struct society_machine *machine_of(const struct mk_machine *m)
{
    return mk_container_of((struct mk_machine *)(uintptr_t)m, struct society_machine, machine);
}

void society_machine_table(struct society_machine *m, struct coa_table *t,
                           const struct mk_type *type, size_t key_size)
{
    *t = (struct coa_table){type, key_size};
    if (m->later.revision > 0)
        m->later.tables[m->later.n_tables++] = t;
    else
        m->tables[m->n_tables++] = t;
}

void society_machine_since(struct society_machine *m, uint16_t revision, const struct mk_type *type,
                           void *scalars)
{
    m->later.revision = revision;
    m->later.scalars_type = type;
    m->later.scalars = scalars;
}

struct coa_table *society_machine_table_at(const struct society_machine *s, unsigned i)
{
    return i < s->n_tables ? s->tables[i] : s->later.tables[i - s->n_tables];
}

static unsigned machine_tables_in_force(const struct society_machine *s)
{
    return s->n_tables + (s->machine.revision < s->later.revision ? 0 : s->later.n_tables);
}

static bool machine_has_later_scalars(const struct society_machine *s)
{
    return s->later.scalars_type != NULL && s->machine.revision >= s->later.revision;
}

void society_machine_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct society_machine *s = machine_of(m);

    for (unsigned i = 0; i < machine_tables_in_force(s); i++)
        coa_table_save(society_machine_table_at(s, i), out);
    if (machine_has_later_scalars(s)) {
        mk_put_varint(out, mk_encoded_len(s->later.scalars_type, s->later.scalars));
        mk_encode(out, s->later.scalars_type, s->later.scalars);
    }
    if (s->scalars_type != NULL)
        mk_encode(out, s->scalars_type, s->scalars);
}

int society_machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct society_machine *s = machine_of(m);
    struct mk_reader in = {snapshot.p, snapshot.n};

    for (unsigned i = 0; i < s->n_tables + s->later.n_tables; i++) {
        coa_table_clear(society_machine_table_at(s, i));
        if (i < machine_tables_in_force(s))
            coa_table_load(society_machine_table_at(s, i), &in);
    }
    if (s->later.scalars_type != NULL)
        memset(s->later.scalars, 0, s->later.scalars_type->size);
    if (machine_has_later_scalars(s) &&
        mk_decode(s->later.scalars, s->later.scalars_type, mk_read_stated(&in, mk_read_varint(&in)),
                  NULL, NULL) != 0)
        in.failed = true;
    if (in.failed || (s->scalars_type == NULL && in.n > 0))
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: the state of %s is damaged",
                        m->ops->name);
    if (s->scalars_type == NULL)
        return 0;
    return mk_decode(s->scalars, s->scalars_type, MK_BYTES(in.p, in.n), NULL, reterr);
}

void society_machine_free(struct mk_machine *m)
{
    struct society_machine *s = machine_of(m);

    for (unsigned i = 0; i < s->n_tables + s->later.n_tables; i++)
        coa_table_clear(society_machine_table_at(s, i));
    mk_arena_done(&s->arena);
    mk_free(s);
}

uint64_t society_next_seq(const struct mk_apply *a, unsigned surface)
{
    return mk_surface_index(mk_apply_surfaces(a), surface) + 1;
}

void society_publish(struct mk_apply *a, unsigned surface, void *item)
{
    *(uint64_t *)item = society_next_seq(a, surface);
    mk_apply_append(a, surface, item);
}
