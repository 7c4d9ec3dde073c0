/* timers.c - see timers.h. */
#include "organism/timers.h"

#include <coalition/organism.h>

#define NAMED_TABLE(F, S) \
    F(S, mk_id, hash)     \
    F(S, mk_u64, at_ms)
COA_STRUCT(organism_named, "Named", NAMED_TABLE)
#define DUE_TABLE(F, S)                         \
    F(S, mk_b16, order) /* at_ms, big-endian */ \
    F(S, mk_id, hash)                           \
    F(S, mk_u64, at_ms)                         \
    F(S, mk_blob, name)
COA_STRUCT(organism_due, "Due", DUE_TABLE)

void organism_timers_init(struct organism_timers *t)
{
    t->by_name = (struct coa_table){&organism_named_type, COA_KEY_SIZE(organism_named, hash)};
    t->by_time = (struct coa_table){&organism_due_type, COA_KEY_SIZE(organism_due, hash)};
}

void organism_timers_clear(struct organism_timers *t)
{
    coa_table_clear(&t->by_name);
    coa_table_clear(&t->by_time);
}

bool organism_timers_has(const struct organism_timers *t, struct mk_bytes name)
{
    const struct mk_id hash = mk_hash(name);

    return coa_table_find(&t->by_name, &hash) != NULL;
}

uint64_t organism_timers_time(const struct organism_timers *t, struct mk_bytes name)
{
    const struct mk_id hash = mk_hash(name);
    const struct organism_named *named = coa_table_find(&t->by_name, &hash);

    return named != NULL ? named->at_ms : COA_NEVER;
}

static struct organism_due timers_due(const struct organism_named *named, struct mk_bytes name)
{
    struct organism_due due = {.hash = named->hash, .at_ms = named->at_ms, .name = name};

    for (unsigned i = 0; i < 8; i++)
        due.order.b[i] = (uint8_t)(named->at_ms >> (56 - 8 * i));
    return due;
}

void organism_timers_set(struct organism_timers *t, struct mk_bytes name, uint64_t at_ms)
{
    const struct organism_named named = {mk_hash(name), at_ms};
    const struct organism_named *before = coa_table_find(&t->by_name, &named);
    struct organism_due due;

    if (before != NULL) {
        if (before->at_ms == at_ms)
            return;
        due = timers_due(before, name);
        coa_table_remove(&t->by_time, &due);
    }
    if (at_ms == COA_NEVER) {
        coa_table_remove(&t->by_name, &named);
        return;
    }
    due = timers_due(&named, name);
    coa_table_put(&t->by_name, &named);
    coa_table_put(&t->by_time, &due);
}

bool organism_timers_take(struct organism_timers *t, uint64_t now_ms, struct mk_buf *ret_name)
{
    const struct organism_due *due = t->by_time.n > 0 ? coa_table_at(&t->by_time, 0) : NULL;

    if (due == NULL || due->at_ms > now_ms)
        return false;
    mk_buf_put(ret_name, due->name.p, due->name.n);
    coa_table_remove(&t->by_name, &due->hash);
    coa_table_remove(&t->by_time, due);
    return true;
}

void organism_timers_save(const struct organism_timers *t, struct mk_buf *out)
{
    mk_put_varint(out, t->by_time.n);
    for (size_t i = 0; i < t->by_time.n; i++) {
        const struct organism_due *due = coa_table_at(&t->by_time, i);

        mk_put_varint(out, due->at_ms);
        mk_encode(out, &mk_blob_type, &due->name);
    }
}

void organism_timers_load(struct organism_timers *t, struct mk_reader *in)
{
    const uint64_t n = mk_read_varint(in);

    organism_timers_clear(t);
    in->failed |= n > ORGANISM_TIMERS_MAX;
    for (uint64_t i = 0; i < n && !in->failed; i++) {
        const uint64_t at_ms = mk_read_varint(in);
        const struct mk_bytes name = mk_read_bytes(in, mk_read_varint(in));

        in->failed |= name.n > MK_KEY_MAX || !mk_utf8_valid(name.p, name.n);
        if (!in->failed)
            organism_timers_set(t, name, at_ms);
    }
    in->failed |= t->by_time.n != n;
}
