/* timers.c - see timers.h. */
#include "organism/timers.h"

#include <internal/checked.h>
#include <coalition/organism.h>

#define TIMERS_SKIPS_MAX 5u
/* Added to the number of timers in a snapshot that records skips. A snapshot without skips has
 * the format of 0.4.0. */
#define TIMERS_WITH_SKIPS (1u << 20)

#define NAMED_TABLE(F, S) \
    F(S, mk_id, hash)     \
    F(S, mk_u64, at_ms)
COA_STRUCT(organism_named, "Named", NAMED_TABLE)
#define DUE_TABLE(F, S)                         \
    F(S, mk_b16, order) /* at_ms, big-endian */ \
    F(S, mk_id, hash)                           \
    F(S, mk_u64, at_ms)                         \
    F(S, mk_u8, skips)                          \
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
    t->name_bytes = t->resume_ms = 0;
    t->last_skipped = false;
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

static void timers_put(struct organism_timers *t, struct mk_bytes name, uint64_t at_ms,
                       uint8_t skips)
{
    const struct organism_named named = {mk_hash(name), at_ms};
    const struct organism_named *before = coa_table_find(&t->by_name, &named);
    struct organism_due due;

    if (before != NULL) {
        if (before->at_ms == at_ms)
            return;
        due = timers_due(before, name);
        coa_table_remove(&t->by_time, &due);
        t->name_bytes -= name.n;
    }
    if (at_ms == COA_NEVER) {
        coa_table_remove(&t->by_name, &named);
        return;
    }
    due = timers_due(&named, name);
    due.skips = skips;
    t->name_bytes += name.n;
    coa_table_put(&t->by_name, &named);
    coa_table_put(&t->by_time, &due);
}

void organism_timers_set(struct organism_timers *t, struct mk_bytes name, uint64_t at_ms)
{
    timers_put(t, name, at_ms, 0);
}

void organism_timers_back_off(struct organism_timers *t, struct mk_bytes name, uint64_t now_ms,
                              uint8_t skips)
{
    const uint8_t n = (uint8_t)mk_min(skips + 1u, TIMERS_SKIPS_MAX);

    timers_put(t, name, mk_add_sat(now_ms, (uint64_t)COA_MINUTE_MS << 2 * (n - 1)), n);
    t->resume_ms = mk_add_sat(now_ms, t->last_skipped ? COA_MINUTE_MS : 1);
}

bool organism_timers_take(struct organism_timers *t, uint64_t now_ms, struct mk_buf *ret_name,
                          uint8_t *ret_skips)
{
    const struct organism_due *due = t->by_time.n > 0 ? coa_table_at(&t->by_time, 0) : NULL;

    if (now_ms < t->resume_ms)
        return false;
    t->resume_ms = 0;
    if (due == NULL || due->at_ms > now_ms)
        return false;
    *ret_skips = due->skips;
    mk_buf_put(ret_name, due->name.p, due->name.n);
    t->name_bytes -= due->name.n;
    coa_table_remove(&t->by_name, &due->hash);
    coa_table_remove(&t->by_time, due);
    return true;
}

uint64_t organism_timers_next(const struct organism_timers *t)
{
    const struct organism_due *due = t->by_time.n > 0 ? coa_table_at(&t->by_time, 0) : NULL;

    return due != NULL ? mk_max(due->at_ms, t->resume_ms) : COA_NEVER;
}

static bool timers_have_skips(const struct organism_timers *t)
{
    bool any = t->resume_ms != 0 || t->last_skipped;

    for (size_t i = 0; i < t->by_time.n && !any; i++)
        any = ((const struct organism_due *)coa_table_at(&t->by_time, i))->skips > 0;
    return any;
}

void organism_timers_save(const struct organism_timers *t, struct mk_buf *out)
{
    const bool with_skips = timers_have_skips(t);

    mk_put_varint(out, t->by_time.n + (with_skips ? TIMERS_WITH_SKIPS : 0));
    if (with_skips) {
        mk_put_varint(out, t->resume_ms);
        mk_buf_put_u8(out, t->last_skipped);
    }
    for (size_t i = 0; i < t->by_time.n; i++) {
        const struct organism_due *due = coa_table_at(&t->by_time, i);

        mk_put_varint(out, due->at_ms);
        mk_encode(out, &mk_blob_type, &due->name);
        if (with_skips)
            mk_buf_put_u8(out, due->skips);
    }
}

void organism_timers_load(struct organism_timers *t, struct mk_reader *in)
{
    const uint64_t head = mk_read_varint(in), n = head & ~(uint64_t)TIMERS_WITH_SKIPS;
    const bool with_skips = head != n;

    organism_timers_clear(t);
    if (with_skips) {
        const uint64_t resume_ms = mk_read_varint(in);
        const uint8_t last_skipped = mk_read_u8(in);

        t->resume_ms = resume_ms;
        in->failed |= last_skipped > 1;
        t->last_skipped = last_skipped != 0;
    }
    in->failed |= n > ORGANISM_TIMERS_MAX;
    for (uint64_t i = 0; i < n && !in->failed; i++) {
        const uint64_t at_ms = mk_read_varint(in);
        const struct mk_bytes name = mk_read_stated(in, mk_read_varint(in));
        const uint8_t skips = with_skips ? mk_read_u8(in) : 0;

        in->failed |= name.n > MK_KEY_MAX || !mk_utf8_valid(name.p, name.n);
        in->failed |= skips > TIMERS_SKIPS_MAX;
        if (!in->failed)
            timers_put(t, name, at_ms, skips);
    }
    in->failed |= t->by_time.n != n || with_skips != timers_have_skips(t);
}
