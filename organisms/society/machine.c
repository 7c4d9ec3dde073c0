/* machine.c - see machine.h. */
#include "society/machine.h"

static struct society_machine *machine_of(const struct mk_machine *m)
{
    return mk_container_of((struct mk_machine *)(uintptr_t)m, struct society_machine, machine);
}

void society_machine_table(struct society_machine *m, struct coa_table *t,
                           const struct mk_type *type, size_t key_size)
{
    *t = (struct coa_table){type, key_size};
    m->tables[m->n_tables++] = t;
}

void society_machine_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct society_machine *s = machine_of(m);

    for (unsigned i = 0; i < s->n_tables; i++)
        coa_table_save(s->tables[i], out);
    if (s->scalars_type != NULL)
        mk_encode(out, s->scalars_type, s->scalars);
}

int society_machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct society_machine *s = machine_of(m);
    struct mk_reader in = {snapshot.p, snapshot.n};

    for (unsigned i = 0; i < s->n_tables; i++)
        coa_table_load(s->tables[i], &in);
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

    for (unsigned i = 0; i < s->n_tables; i++)
        coa_table_clear(s->tables[i]);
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
