/* test_ordered.h - an ordered map of bytes beside a simple model of it: a sorted array. */
#ifndef TEST_ORDERED_H
#define TEST_ORDERED_H

#include "collections/trie.h"

#include <string.h>

#define BED_KEYS 400u

struct bed_item {
    uint8_t name[4], n; /* the key without its length */
    uint8_t value;
};

struct bed {
    struct mk_trie map;
    struct bed_item v[BED_KEYS];
    size_t n;
    uint64_t random;
};

static inline unsigned bed_below(struct bed *b, unsigned n)
{
    b->random = b->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(b->random >> 33) % n;
}

/* Short keys from few bytes, so that they collide, start with each other, and need escapes. */
static inline struct bed_item bed_random_item(struct bed *b)
{
    static const uint8_t bytes[] = {0, 1, 'a', 0xff};
    struct bed_item it = {.n = (uint8_t)bed_below(b, 5)};

    for (unsigned i = 0; i < it.n; i++)
        it.name[i] = bytes[bed_below(b, MK_COUNT(bytes))];
    it.value = (uint8_t)bed_below(b, 3);
    return it;
}

static inline struct mk_bytes bed_name(const struct bed_item *it)
{
    return MK_BYTES(it->name, it->n);
}

/* pc(K), in room. */
static inline struct mk_bytes bed_key(uint8_t room[5], const struct bed_item *it)
{
    room[0] = it->n;
    memcpy(room + 1, it->name, it->n);
    return MK_BYTES(room, 1u + it->n);
}

/* By the specification, without the product's encoder. */
static inline struct mk_sort_key bed_sort_key(const struct bed_item *it)
{
    struct mk_sort_key k = {0};

    for (unsigned i = 0; i < it->n; i++) {
        k.b[k.n++] = it->name[i];
        if (it->name[i] == 0)
            k.b[k.n++] = 0xff;
    }
    k.n += 2;
    return k;
}

/* Sets or removes a random key in both. false: they disagree on whether that changed anything. */
static inline bool bed_change(struct bed *b)
{
    const struct bed_item it = bed_random_item(b);
    uint8_t room[5];
    size_t at = 0;
    bool there, same;

    while (at < b->n && mk_bytes_cmp(bed_name(&b->v[at]), bed_name(&it)) < 0)
        at++;
    there = at < b->n && mk_bytes_eq(bed_name(&b->v[at]), bed_name(&it));
    if (bed_below(b, 3) == 0) {
        if (there)
            memmove(&b->v[at], &b->v[at + 1], (--b->n - at) * sizeof it);
        return mk_trie_remove(&b->map, bed_key(room, &it)) == there;
    }
    same = there && b->v[at].value == it.value;
    if (!there)
        memmove(&b->v[at + 1], &b->v[at], (b->n++ - at) * sizeof it);
    b->v[at] = it;
    return mk_trie_set(&b->map, bed_key(room, &it), MK_BYTES(&it.value, 1)) != same;
}

static inline void bed_open(struct bed *b, uint64_t seed, unsigned changes)
{
    *b = (struct bed){.random = seed};
    mk_trie_init(&b->map, &mk_blob_type);
    for (unsigned i = 0; i < changes; i++)
        bed_change(b);
}

/* A sort key, cut short or with zeros after it. */
static inline struct mk_bytes bed_random_bound(struct bed *b, struct mk_arena *a)
{
    const struct bed_item it = bed_random_item(b);
    const struct mk_sort_key k = bed_sort_key(&it);

    return mk_arena_bytes(a, MK_BYTES(k.b, bed_below(b, (unsigned)k.n + 3)));
}

static inline struct mk_range bed_random_range(struct bed *b, struct mk_arena *a)
{
    struct mk_range r = {0};

    if (bed_below(b, 3) > 0)
        r.from = bed_random_bound(b, a);
    if (bed_below(b, 3) > 0)
        r.to = (struct mk_opt_range_bound){true, bed_random_bound(b, a)};
    r.reverse = bed_below(b, 2) == 0;
    r.limit = bed_below(b, 6);
    return r;
}

/* The model's items in a range, in its direction and regardless of its limit. */
static inline size_t bed_select(const struct bed *b, const struct mk_range *r,
                                const struct bed_item *ret[BED_KEYS])
{
    size_t n = 0;

    for (size_t i = 0; i < b->n; i++) {
        const struct bed_item *it = &b->v[r->reverse ? b->n - 1 - i : i];
        const struct mk_sort_key k = bed_sort_key(it);

        if (mk_bytes_cmp(MK_BYTES(k.b, k.n), r->from) >= 0 &&
            (!r->to.some || mk_bytes_cmp(MK_BYTES(k.b, k.n), r->to.v) < 0))
            ret[n++] = it;
    }
    return n;
}

static inline bool bed_is(const struct bed_item *it, struct mk_bytes key, struct mk_bytes value)
{
    uint8_t room[5];

    return mk_bytes_eq(key, bed_key(room, it)) && mk_bytes_eq(value, MK_BYTES(&it->value, 1));
}

/* Are these the first page of the range, according to the model? */
static inline bool bed_is_page(const struct bed *b, const struct mk_range *r,
                               const struct mk_range_entries *page, bool more)
{
    const struct bed_item *all[BED_KEYS];
    const size_t n = bed_select(b, r, all), shown = r->limit > 0 && r->limit < n ? r->limit : n;
    bool same = page->n == shown && more == (shown < n);

    for (size_t i = 0; same && i < shown; i++)
        same = bed_is(all[i], page->v[i].key, page->v[i].value);
    return same;
}

#endif
