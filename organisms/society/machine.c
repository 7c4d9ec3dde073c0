/* machine.c - see machine.h. */
#include "society/machine.h"
#include "typed.h"

#define HEARD_TABLE(F, S)                                         \
    F(S, mk_member_id, member)                                    \
    F(S, mk_id, deployment) /* a new one counts from the start */ \
    F(S, mk_u64, seq)
MK_STRUCT_DECLARE(society_heard, HEARD_TABLE)
MK_STRUCT_DEFINE(society_heard, "SocietyHeard", HEARD_TABLE)

static struct society_machine *machine_of(const struct mk_machine *m)
{
    return mk_container_of((struct mk_machine *)(uintptr_t)m, struct society_machine, machine);
}

void society_machine_table(struct society_machine *m, struct society_table *t,
                           const struct mk_type *type, size_t key_size)
{
    *t = (struct society_table){type, key_size};
    m->tables[m->n_tables++] = t;
}

void society_machine_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct society_machine *s = machine_of(m);

    for (unsigned i = 0; i < s->n_tables; i++)
        society_table_save(s->tables[i], out);
    if (s->scalars_type != NULL)
        mk_encode(out, s->scalars_type, s->scalars);
}

int society_machine_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct society_machine *s = machine_of(m);
    struct mk_reader in = {snapshot.p, snapshot.n};

    for (unsigned i = 0; i < s->n_tables; i++)
        society_table_load(s->tables[i], &in);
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
        society_table_clear(s->tables[i]);
    mk_arena_done(&s->arena);
    mk_free(s);
}

void society_publish(const struct society_machine *m, struct mk_apply *a, unsigned surface,
                     void *item)
{
    *(uint64_t *)item = mk_surface_index(mk_apply_surfaces(a), surface) + 1;
    coa_typed_write(a, m->machine.ops->surfaces, surface, NULL, item);
}

void society_set(const struct society_machine *m, struct mk_apply *a, unsigned surface,
                 const void *key, const void *value)
{
    coa_typed_write(a, m->machine.ops->surfaces, surface, key, value);
}

void society_answer(struct mk_apply *a, const struct mk_type *type, const void *value)
{
    struct mk_buf b = {0};

    mk_encode(&b, type, value);
    mk_answer(a, mk_buf_bytes(&b));
    mk_buf_done(&b);
}

void society_machine_heard(struct society_machine *m, struct society_table *heard)
{
    society_machine_table(m, heard, &society_heard_type, SOCIETY_KEY(society_heard, deployment));
}

bool society_hear(struct society_table *heard, void *ret, enum voice_stream stream,
                  const struct mk_resolved *commit, struct mk_arena *arena)
{
    struct society_heard now = {commit->pointer.member, commit->deployment, commit->pointer.clock};
    struct society_heard *last = society_table_find(heard, &now);

    if ((last != NULL && now.seq <= last->seq) ||
        voice_decode(ret, stream, commit->payload, arena, NULL) != 0)
        return false;
    if (last != NULL)
        last->seq = now.seq;
    else
        society_table_put(heard, &now);
    return true;
}
