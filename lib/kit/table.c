/* table.c - a sorted array of pointers to rows, and a list of them by age (table.h). */
#include "table.h"
#include "table_order.h"

#include <internal/checked.h>
#include <mosaik/cap.h>
#include <string.h>

/* One allocation: this header, the decoded value, and the encoding that the value points into. */
struct coa_row {
    struct coa_row *older, *newer;
    uint64_t serial;       /* ascends with the list */
    struct mk_arena arena; /* of the value's sequences */
    max_align_t value[];
};

/* The first place whose key is not below the prefix; with `past`, the first above it. */
static size_t table_seek(const struct coa_table *t, const void *prefix, size_t size, bool past)
{
    size_t low = 0, high = t->n;

    while (low < high) {
        size_t mid = (low + high) / 2;
        int order = memcmp(t->by_key[mid]->value, prefix, size);

        if (order < 0 || (past && order == 0))
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

void *coa_table_find(const struct coa_table *t, const void *key)
{
    size_t at = table_seek(t, key, t->key_size, /* past= */ false);

    return at < t->n && memcmp(t->by_key[at]->value, key, t->key_size) == 0 ? t->by_key[at]->value
                                                                            : NULL;
}

struct coa_range coa_table_range(const struct coa_table *t, const void *prefix, size_t size)
{
    return (struct coa_range){table_seek(t, prefix, size, /* past= */ false),
                              table_seek(t, prefix, size, /* past= */ true)};
}

void *coa_table_at(const struct coa_table *t, size_t i)
{
    return t->by_key[i]->value;
}

void coa_table_holders(const void *table, struct mk_holders *io)
{
    const struct coa_table *t = table;

    for (struct coa_range own = {0}; own.end < t->n;) {
        const struct mk_peer *key = coa_table_at(t, own.end);

        own = coa_table_range(t, key, sizeof *key);
        mk_holders_put(io, key, own.end - own.first);
    }
}

void *coa_table_oldest(const struct coa_table *t)
{
    return t->oldest != NULL ? t->oldest->value : NULL;
}

void *coa_table_newer(const void *row)
{
    struct coa_row *newer = mk_container_of(row, struct coa_row, value)->newer;

    return newer != NULL ? newer->value : NULL;
}

static void table_free_row(struct coa_row *row)
{
    mk_arena_done(&row->arena);
    mk_free(row);
}

void coa_table_remove_range(struct coa_table *t, struct coa_range range)
{
    if (range.first == range.end)
        return;
    for (size_t i = range.first; i < range.end; i++) {
        struct coa_row *row = t->by_key[i];

        *(row->older != NULL ? &row->older->newer : &t->oldest) = row->newer;
        *(row->newer != NULL ? &row->newer->older : &t->newest) = row->older;
        table_free_row(row);
    }
    memmove(t->by_key + range.first, t->by_key + range.end, (t->n - range.end) * sizeof *t->by_key);
    t->n -= range.end - range.first;
}

void coa_table_remove(struct coa_table *t, const void *key)
{
    coa_table_remove_range(t, coa_table_range(t, key, t->key_size));
}

static void table_link(struct coa_table *t, struct coa_row *row)
{
    struct coa_range same = coa_table_range(t, row->value, t->key_size);
    size_t at = same.first;

    coa_table_remove_range(t, same);
    if (t->n == t->room) {
        t->room = 2 * t->room + 1;
        t->by_key = mk_realloc(t->by_key, t->room * sizeof *t->by_key);
    }
    memmove(t->by_key + at + 1, t->by_key + at, (t->n - at) * sizeof *t->by_key);
    t->by_key[at] = row;
    t->n++;
    row->older = t->newest;
    row->serial = t->newest != NULL ? t->newest->serial + 1 : 0;
    *(t->newest != NULL ? &t->newest->newer : &t->oldest) = row;
    t->newest = row;
}

static void *table_put_encoded(struct coa_table *t, struct mk_bytes encoded)
{
    struct coa_row *row = mk_alloc(sizeof *row + t->type->size + encoded.n);
    uint8_t *copy = (uint8_t *)row->value + t->type->size;

    if (encoded.n > 0)
        memcpy(copy, encoded.p, encoded.n);
    if (mk_decode(row->value, t->type, MK_BYTES(copy, encoded.n), &row->arena, NULL) != 0) {
        table_free_row(row);
        return NULL;
    }
    table_link(t, row);
    return row->value;
}

void *coa_table_put(struct coa_table *t, const void *row)
{
    struct mk_buf encoded = {0};
    void *copy;

    mk_buf_reserve(&encoded, mk_encoded_len(t->type, row));
    mk_encode(&encoded, t->type, row);
    copy = table_put_encoded(t, mk_buf_bytes(&encoded));
    mk_buf_done(&encoded);
    return copy;
}

void *coa_table_put_before(struct coa_table *t, const void *row, const void *newer)
{
    void *copy = coa_table_put(t, row);
    struct coa_row *added = t->newest, *next;

    if (copy == NULL || newer == NULL)
        return copy;
    next = mk_container_of(newer, struct coa_row, value);
    t->newest = added->older;
    t->newest->newer = NULL;
    added->older = next->older;
    added->newer = next;
    added->serial = next->serial;
    *(next->older != NULL ? &next->older->newer : &t->oldest) = added;
    next->older = added;
    for (; next != NULL; next = next->newer)
        next->serial++;
    return copy;
}

void *coa_table_ensure(struct coa_table *t, const void *row)
{
    void *found = coa_table_find(t, row);

    return found != NULL ? found : coa_table_put(t, row);
}

void coa_table_trim(struct coa_table *t, size_t limit)
{
    while (t->n > limit)
        coa_table_remove(t, t->oldest->value);
}

void coa_table_trim_range(struct coa_table *t, struct coa_range range, size_t limit)
{
    for (; range.end - range.first > limit; range.end--) {
        size_t oldest = range.first;

        for (size_t i = range.first; i < range.end; i++)
            if (t->by_key[i]->serial < t->by_key[oldest]->serial)
                oldest = i;
        coa_table_remove_range(t, (struct coa_range){oldest, oldest + 1});
    }
}

void coa_table_clear(struct coa_table *t)
{
    coa_table_remove_range(t, (struct coa_range){0, t->n});
    mk_free(t->by_key);
    *t = (struct coa_table){t->type, t->key_size};
}

void coa_table_save(const struct coa_table *t, struct mk_buf *out)
{
    mk_put_varint(out, t->n);
    for (const struct coa_row *row = t->oldest; row != NULL; row = row->newer) {
        mk_put_varint(out, mk_encoded_len(t->type, row->value));
        mk_encode(out, t->type, row->value);
    }
}

void coa_table_load(struct coa_table *t, struct mk_reader *in)
{
    uint64_t n = mk_read_varint(in);

    coa_table_clear(t);
    for (uint64_t i = 0; i < n && !in->failed; i++)
        if (table_put_encoded(t, mk_read_stated(in, mk_read_varint(in))) == NULL || t->n != i + 1)
            in->failed = true;
}
