/* erasures.c - see erasures.h. */
#include "collections/erasures.h"

#include "base/assert.h"

#include <string.h>

#define ERASURES_TAG "mosaik.erased.v1"

void mk_erasures_done(struct mk_erasures *e)
{
    mk_buf_done(&e->list);
    *e = (struct mk_erasures){.highest = 0};
}

size_t mk_erasures_count(const struct mk_erasures *e)
{
    return e->list.n / sizeof(struct mk_erasure);
}

const struct mk_erasure *mk_erasures_at(const struct mk_erasures *e, size_t i)
{
    MK_ASSERT(i < mk_erasures_count(e));
    return (const struct mk_erasure *)(const void *)e->list.p + i;
}

bool mk_erasures_has(const struct mk_erasures *e, uint64_t index)
{
    for (size_t i = mk_erasures_count(e); i > 0 && index <= e->highest; i--)
        if (mk_erasures_at(e, i - 1)->index == index)
            return true;
    return false;
}

struct mk_id mk_erasures_root(const struct mk_erasures *e, size_t n)
{
    return n == 0 ? e->before : mk_erasures_at(e, n - 1)->root;
}

void mk_erasures_push(struct mk_erasures *e, uint64_t index, uint64_t at)
{
    const struct mk_id last = mk_erasures_root(e, mk_erasures_count(e));
    struct mk_erasure next = {.index = index, .at = at};
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, ERASURES_TAG);
    mk_hasher_put(&h, last.b, sizeof last.b);
    mk_hasher_put_u64le(&h, index);
    next.root = mk_hasher_end(&h);
    if (mk_erasures_count(e) == MK_ERASURES_MAX) {
        e->before = mk_erasures_at(e, 0)->root;
        e->unlisted = mk_max(e->unlisted, mk_erasures_at(e, 0)->index);
        mk_buf_drop_front(&e->list, sizeof next);
    }
    mk_buf_put(&e->list, &next, sizeof next);
    e->highest = mk_max(e->highest, index);
}

void mk_erasures_continue(struct mk_erasures *e, const struct mk_id *root)
{
    size_t kept = 0;

    if (!mk_erasures_find(e, &kept, root)) {
        e->before = *root;
        e->unlisted = e->highest;
    }
    e->list.n = kept * sizeof(struct mk_erasure);
}

struct mk_id mk_erasures_certified(const struct mk_erasures *e, uint64_t index)
{
    size_t n = mk_erasures_count(e);

    while (n > 0 && mk_erasures_at(e, n - 1)->at >= index)
        n--;
    return mk_erasures_root(e, n);
}

bool mk_erasures_find(const struct mk_erasures *e, size_t *ret_n, const struct mk_id *root)
{
    size_t n = mk_erasures_count(e);

    while (n > 0 && !mk_id_eq(&mk_erasures_at(e, n - 1)->root, root))
        n--;
    if (n == 0 && !mk_id_eq(&e->before, root))
        return false;
    *ret_n = n;
    return true;
}

void mk_erasures_snapshot(const struct mk_erasures *e, struct mk_buf *out)
{
    mk_buf_put(out, e->before.b, sizeof e->before.b);
    mk_put_varint(out, e->highest);
    mk_put_varint(out, e->unlisted);
    mk_put_varint(out, e->past);
    mk_put_varint(out, mk_erasures_count(e));
    for (size_t i = 0; i < mk_erasures_count(e); i++) {
        mk_put_varint(out, mk_erasures_at(e, i)->index);
        mk_put_varint(out, mk_erasures_at(e, i)->at);
    }
}

bool mk_erasures_restore(struct mk_erasures *e, struct mk_reader *in)
{
    const struct mk_bytes before = mk_read_bytes(in, sizeof e->before.b);
    uint64_t n;

    mk_erasures_done(e);
    e->highest = mk_read_varint(in);
    e->unlisted = mk_read_varint(in);
    e->past = mk_read_varint(in);
    n = mk_read_varint(in);
    if (in->failed || n > MK_ERASURES_MAX)
        return false;
    memcpy(e->before.b, before.p, before.n);
    for (; n > 0; n--) {
        const uint64_t index = mk_read_varint(in), at = mk_read_varint(in);

        if (in->failed || index == 0 || index > e->highest)
            return false;
        mk_erasures_push(e, index, at);
    }
    return true;
}
