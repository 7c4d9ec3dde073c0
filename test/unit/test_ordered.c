/* test_ordered.c - the trie of an ordered map against the specification and a sorted array. */
#include "unit.h"

#include "collections/ordered_check.h"
#include "collections/shape.h"
#include "test_ordered.h"

#include <pthread.h>

static struct mk_id hash_of(const void *tag, struct mk_id a, struct mk_id b)
{
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put(&h, tag, 5);
    mk_hasher_put(&h, a.b, 32);
    mk_hasher_put(&h, b.b, 32);
    return mk_hasher_end(&h);
}

static unsigned bit_of(const struct bed_item *it, unsigned bit)
{
    return bed_sort_key(it).b[bit / 8] >> (7 - bit % 8) & 1u;
}

static struct mk_id model_root(const struct bed_item *v, size_t n)
{
    unsigned bit = 0;
    size_t left = 0;
    uint8_t room[5];

    if (n == 0)
        return MK_ZERO_ID;
    if (n == 1)
        return hash_of("item|", mk_hash(bed_key(room, v)), mk_hash(MK_BYTES(&v->value, 1)));
    while (bit_of(&v[0], bit) == bit_of(&v[n - 1], bit))
        bit++;
    while (bit_of(&v[left], bit) == 0)
        left++;
    return hash_of((uint8_t[]){'b', 'r', '|', (uint8_t)(bit >> 8), (uint8_t)bit},
                   model_root(v, left), model_root(v + left, n - left));
}

static void assert_root(struct mk_trie *t, struct mk_id expected)
{
    const struct mk_id root = mk_trie_root(t);

    assert_memory_equal(root.b, expected.b, sizeof root.b);
}

/* These are in spec/identity.md, "Ordered maps". */
static void test_vectors(void **state)
{
    static const char *const keys[] = {"\001a", "\002ab", "\001b"};
    static const char *const roots[] = {
        "27d554166f3ab6cffef81ee10d6e702175c6d1d6ba762d580eb7cc1d690e5347",
        "aedb5ba5450ed56c885a5ec7b0af44add0238bb0ad4a056bb2dd471d3dfda070",
        "f61b584a18f0dea5ed7504bcdbc0009bd8373e999d119b5c4b7c898356ef5b74"};
    struct mk_trie t;

    (void)state;
    mk_trie_init(&t, &mk_text_type);
    for (size_t i = 0; i < MK_COUNT(keys); i++) {
        struct mk_id root;

        mk_trie_set(&t, MK_BYTES(keys[i], strlen(keys[i])), MK_BYTES(&(uint8_t){(uint8_t)i}, 1));
        root = mk_trie_root(&t);
        assert_string_equal(MK_HEX(&root), roots[i]);
    }
    mk_trie_done(&t);
}

static void assert_listings(struct bed *b)
{
    struct mk_ordered_fold fold = {0};
    struct mk_id cursor = MK_ZERO_ID;
    struct mk_trie_edge edge = {0};
    struct mk_trie_walk walk;
    struct mk_bytes key, value;
    struct mk_trie filled;

    mk_trie_init(&filled, &mk_blob_type);
    mk_trie_walk_begin(&walk, &b->map);
    for (size_t i = 0; i < b->n; i++) {
        const struct mk_id value_hash = mk_hash(MK_BYTES(&b->v[i].value, 1));
        struct mk_id path;

        assert_true(mk_trie_next(&b->map, &cursor, &key, &value) && bed_is(&b->v[i], key, value));
        assert_true(mk_trie_walk_next(&walk, &key, &value) && bed_is(&b->v[i], key, value));
        assert_true(mk_trie_get(&b->map, key, &value) == 0 && bed_is(&b->v[i], key, value));
        path = mk_hash(key);
        assert_true(mk_trie_append(&filled, &edge, &path, key, value));
        assert_false(mk_trie_append(&filled, &edge, &path, key, value));
        if (i % 7 == 0)
            mk_trie_edge_hash(&edge);
        assert_true(mk_ordered_fold_add(&fold, &mk_blob_type, key, &value_hash));
        assert_false(mk_ordered_fold_add(&fold, &mk_blob_type, key, &value_hash));
    }
    assert_false(mk_trie_next(&b->map, &cursor, &key, &value));
    assert_false(mk_trie_walk_next(&walk, &key, &value));
    assert_int_equal(b->map.count, b->n);
    assert_int_equal(b->map.bytes, filled.bytes);
    assert_root(&b->map, mk_ordered_fold_root(&fold));
    assert_root(&b->map, mk_trie_root(&filled));
    mk_ordered_fold_done(&fold);
    mk_trie_done(&filled);
}

static void assert_range(struct bed *b)
{
    const struct bed_item *all[BED_KEYS];
    struct mk_range_cursor cursor = {0};
    struct mk_arena arena = {0};
    const struct mk_range r = bed_random_range(b, &arena);
    const size_t n = bed_select(b, &r, all);
    struct mk_bytes key, value;

    for (size_t i = 0; i < n && (r.limit == 0 || i < r.limit); i++)
        assert_true(mk_trie_range_next(&b->map, &r, &cursor, &key, &value) &&
                    bed_is(all[i], key, value));
    assert_false(mk_trie_range_next(&b->map, &r, &cursor, &key, &value));
    mk_arena_done(&arena);
}

static void apply_change(void *arg, struct mk_bytes key, struct mk_bytes was, struct mk_bytes is)
{
    struct mk_bytes old = {0};

    assert_int_equal(mk_trie_get(arg, key, &old) == 0, was.p != NULL);
    assert_true(mk_bytes_eq(old, was));
    assert_true(is.p != NULL ? mk_trie_set(arg, key, is) : mk_trie_remove(arg, key));
}

/* The model's root depends on the content alone, so this also shows that the history does not
 * matter. */
static void test_model(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 12; seed++) {
        struct bed b, before;
        struct mk_trie copy;

        bed_open(&b, seed, 0);
        mk_trie_init(&copy, &mk_blob_type);
        for (unsigned round = 0; round < 40; round++) {
            before = b;
            mk_trie_fork(&before.map, &b.map);
            for (unsigned i = bed_below(&b, 1 + 3 * (unsigned)seed); i < 1 + 3 * seed; i++)
                assert_true(bed_change(&b));
            if (round % 3 > 0) { /* else the next fork shares nodes that have no hash yet */
                assert_root(&b.map, model_root(b.v, b.n));
                assert_root(&before.map, model_root(before.v, before.n));
                assert_listings(&before);
            }
            for (unsigned i = 0; i < 10; i++)
                assert_range(&b);
            mk_trie_diff(&before.map, &b.map, apply_change, &copy);
            mk_trie_done(&before.map);
        }
        assert_root(&copy, mk_trie_root(&b.map));
        mk_trie_done(&copy);
        mk_trie_done(&b.map);
    }
}

static void test_removal_while_listing(void **state)
{
    (void)state;
    for (unsigned by_range = 0; by_range < 2; by_range++) {
        struct mk_range_cursor cursor = {0};
        struct mk_id position = MK_ZERO_ID;
        struct mk_bytes key, value;
        struct bed b;
        size_t i = 0;

        bed_open(&b, 1, 200);
        while (by_range ? mk_trie_range_next(&b.map, &(struct mk_range){0}, &cursor, &key, &value)
                        : mk_trie_next(&b.map, &position, &key, &value)) {
            assert_true(bed_is(&b.v[i++], key, value));
            if (bed_below(&b, 2) == 0)
                mk_trie_remove(&b.map, key);
        }
        assert_int_equal(i, b.n);
        mk_trie_done(&b.map);
    }
}

static void test_hashing_in_parts(void **state)
{
    struct mk_trie_part parts[8];
    struct bed b;

    (void)state;
    bed_open(&b, 2, 300);
    assert_int_equal(mk_trie_parts(&b.map, parts, MK_COUNT(parts)), MK_COUNT(parts));
    for (size_t i = 0; i < MK_COUNT(parts); i++) {
        mk_trie_part_hash(&parts[i]);
        mk_trie_part_done(&parts[i]);
    }
    assert_root(&b.map, model_root(b.v, b.n));
    mk_trie_done(&b.map);
}

/* --- the deepest map -------------------------------------------------------------------------- */

#define DEEPEST ((size_t)8 * MK_SORT_KEY_MAX)

static const struct mk_type wide_type = {.kind = MK_KIND_ARRAY, .size = MK_SORT_KEY_MAX};

/* Key i differs from `fill` in bit i alone, so each branches off one level further down. */
static struct mk_bytes deep_key(uint8_t room[MK_SORT_KEY_MAX], uint8_t fill, size_t i)
{
    memset(room, fill, MK_SORT_KEY_MAX);
    if (i < DEEPEST)
        room[i / 8] ^= (uint8_t)(0x80u >> i % 8);
    return MK_BYTES(room, MK_SORT_KEY_MAX);
}

static void count_change(void *arg, struct mk_bytes key, struct mk_bytes was, struct mk_bytes is)
{
    (void)key;
    (void)was;
    (void)is;
    ++*(size_t *)arg;
}

static void assert_deep_proofs(struct mk_trie *t, struct mk_bytes key, bool reverse)
{
    const struct mk_id root = mk_trie_root(t);
    const struct mk_range r = {.reverse = reverse, .limit = 1};
    const struct mk_bytes value = MK_BYTES("v", 1);
    struct mk_arena arena = {0};
    struct mk_range_proof range;
    struct mk_map_proof point;
    bool more = false;

    mk_trie_prove(t, &point, key, &arena);
    assert_int_equal(mk_validate(&mk_map_proof_type, &point, NULL), 0);
    assert_int_equal(mk_entry_proof_check(&root, &wide_type, key, &value, &point, NULL), 0);
    assert_int_equal(mk_trie_range_prove(t, &range, &r, &arena), 0);
    assert_int_equal(mk_validate(&mk_range_proof_type, &range, NULL), 0);
    assert_int_equal(mk_range_proof_check(&more, &root, &wide_type, &r, &range, NULL), 0);
    assert_true(more);
    mk_arena_done(&arena);
}

static void *deep_run(void *arg)
{
    const uint8_t fill = *(const uint8_t *)arg;
    uint8_t room[MK_SORT_KEY_MAX];
    struct mk_bytes key, value;
    struct mk_trie_walk walk;
    struct mk_trie t, fork;
    size_t changes = 0;

    mk_trie_init(&t, &wide_type);
    for (size_t i = DEEPEST + 1; i-- > 0;)
        assert_true(mk_trie_set(&t, deep_key(room, fill, i), MK_BYTES("v", 1)));
    assert_deep_proofs(&t, deep_key(room, fill, DEEPEST), fill != 0);
    mk_trie_walk_begin(&walk, &t);
    for (size_t i = 0; i <= DEEPEST; i++)
        assert_true(mk_trie_walk_next(&walk, &key, &value) &&
                    mk_bytes_eq(key, deep_key(room, fill, fill != 0 ? i : DEEPEST - i)));
    assert_false(mk_trie_walk_next(&walk, &key, &value));
    mk_trie_fork(&fork, &t);
    assert_true(mk_trie_remove(&fork, deep_key(room, fill, DEEPEST)));
    mk_trie_diff(&t, &fork, count_change, &changes);
    assert_int_equal(changes, 1);
    mk_trie_done(&t);
    mk_trie_done(&fork);
    return NULL;
}

/* Recursion over all levels would overflow this stack. */
static void test_deepest_map(void **state)
{
    static uint8_t fills[] = {0, 0xff};
    pthread_attr_t small;
    pthread_t thread;

    (void)state;
    assert_int_equal(pthread_attr_init(&small), 0);
    assert_int_equal(pthread_attr_setstacksize(&small, 192u << 10), 0);
    for (size_t i = 0; i < MK_COUNT(fills); i++) {
        assert_int_equal(pthread_create(&thread, &small, deep_run, &fills[i]), 0);
        assert_int_equal(pthread_join(thread, NULL), 0);
    }
    pthread_attr_destroy(&small);
}

/* --- as a surface ----------------------------------------------------------------------------- */

static const struct mk_surface_spec spec = {MK_SURFACE_ORDERED, "m", &mk_text_type, &mk_u8_type};

static int extend(struct mk_surface *s, const struct mk_op_entry *v, size_t n)
{
    const struct mk_op op = {.tag = mk_op_Extend, .u.extend.entries = {v, n}};
    struct mk_fault fault;
    bool changed;

    return mk_shape_apply(s, &op, &changed, &fault);
}

static void assert_view(struct mk_surface *s, struct mk_bytes highest)
{
    const struct mk_range last = {.reverse = true, .limit = 1};
    const struct mk_id root = mk_trie_root(&s->map);
    struct mk_range_cursor cursor = {0};
    struct mk_range_proof proof;
    struct mk_arena arena = {0};
    struct mk_bytes key, value;
    bool more = false;

    assert_true(mk_view_range_next(&s->view, &last, &cursor, &key, &value));
    assert_true(mk_bytes_eq(key, highest));
    assert_int_equal(mk_range_prove(&s->view, &proof, &last, &arena), 0);
    assert_int_equal(mk_range_proof_check(&more, &root, spec.key, &last, &proof, NULL), 0);
    assert_true(more && mk_bytes_eq(proof.entries.v[0].key, highest));
    mk_arena_done(&arena);
}

static void test_surface(void **state)
{
    const struct mk_op_entry v[] = {{MK_BYTES("\001b", 2), MK_BYTES("1", 1)},
                                    {MK_BYTES("\002aa", 3), MK_BYTES("2", 1)},
                                    {MK_BYTES("\005a", 2), MK_BYTES("3", 1)}};
    const struct mk_map_op bad = {mk_map_op_Insert, .u.insert = {v[2].key, v[2].value}};
    struct mk_range_cursor cursor = {0};
    struct mk_surfaces s, restored;
    struct mk_buf snapshot = {0};
    struct mk_bytes key, value;
    struct mk_id hashes[2];
    bool changed;

    (void)state;
    mk_surfaces_init(&s, &spec, 1, &MK_ZERO_ID, &MK_ZERO_ID);
    mk_surfaces_init(&restored, &spec, 1, &MK_ZERO_ID, &MK_ZERO_ID);
    s.versioned = restored.versioned = true;
    assert_int_equal(extend(s.v, v, 3), MK_EREFUSED);
    assert_int_equal(mk_surface_map_op(s.v, &bad, &changed), MK_EMALFORMED);
    assert_int_equal(s.v->index + mk_map_count(&s, 0), 0);
    assert_int_equal(extend(s.v, v, 1), 0);
    assert_int_equal(mk_shape_apply(s.v, &(struct mk_op){mk_op_Clear}, &changed, NULL), 0);
    assert_int_equal(extend(s.v, v, 2), 0);

    mk_surfaces_snapshot(&s, &snapshot);
    assert_int_equal(mk_surfaces_restore(&restored, mk_buf_bytes(&snapshot), NULL), 0);
    hashes[0] = mk_surfaces_hash_whole(&s);
    hashes[1] = mk_surfaces_hash_whole(&restored);
    assert_true(mk_id_eq(&hashes[0], &hashes[1]));
    assert_true(mk_map_range_next(&restored, 0, &(struct mk_range){0}, &cursor, &key, &value));
    assert_true(mk_bytes_eq(key, v[1].key));
    assert_view(s.v, v[0].key);
    mk_buf_done(&snapshot);
    mk_surfaces_done(&restored);
    mk_surfaces_done(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vectors),
        cmocka_unit_test(test_model),
        cmocka_unit_test(test_removal_while_listing),
        cmocka_unit_test(test_hashing_in_parts),
        cmocka_unit_test(test_deepest_map),
        cmocka_unit_test(test_surface),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
