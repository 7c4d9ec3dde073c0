/* test_ordered_proofs.c - proofs of keys and ranges of an ordered map: the true ones are accepted,
 * and no other. */
#include "unit.h"

#include "collections/ordered.h"
#include "test_ordered.h"

static struct mk_arena arena;

static int release(void **state)
{
    (void)state;
    mk_arena_done(&arena);
    return 0;
}

static struct mk_range_proof prove(struct bed *b, const struct mk_range *r)
{
    struct mk_range_proof p;

    assert_int_equal(mk_trie_range_prove(&b->map, &p, r, &arena), 0);
    return p;
}

static bool accepts(struct bed *b, const struct mk_range *r, const struct mk_range_proof *p)
{
    const struct mk_id root = mk_trie_root(&b->map);
    bool more;

    if (mk_range_proof_check(&more, &root, &mk_blob_type, r, p, NULL) != 0)
        return false;
    assert_true(bed_is_page(b, r, &p->entries, more));
    return true;
}

static struct mk_bytes encoded(const struct mk_range_proof *p)
{
    return mk_encode_in(&arena, &mk_range_proof_type, p);
}

/* The proof of another range adds up to the root. It is shorter, longer or shifted, and only the
 * rules about its ends can refuse it. */
static void test_only_the_proof_of_that_range(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 60; seed++) {
        struct bed b;

        bed_open(&b, seed, seed / 2);
        for (unsigned i = 0; i < 20; i++) {
            const struct mk_range r = bed_random_range(&b, &arena);
            const struct mk_range_proof right = prove(&b, &r);

            assert_true(accepts(&b, &r, &right));
            for (unsigned k = 0; k < 20; k++) {
                struct mk_range other = k < 8 ? r : bed_random_range(&b, &arena);
                struct mk_range_proof p;

                other.limit = k < 8 ? k : other.limit;
                p = prove(&b, &other);
                assert_int_equal(accepts(&b, &r, &p), mk_bytes_eq(encoded(&p), encoded(&right)));
            }
        }
        mk_trie_done(&b.map);
        mk_arena_done(&arena);
    }
}

static void assert_bytes_refused(struct bed *b, const struct mk_range *r, struct mk_bytes bytes)
{
    struct mk_arena scratch = {0};
    struct mk_range_proof p;

    assert_false(mk_decode(&p, &mk_range_proof_type, bytes, &scratch, NULL) == 0 &&
                 accepts(b, r, &p));
    mk_arena_done(&scratch);
}

static void test_every_altered_bit(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 10; seed++) {
        struct mk_range_proof p;
        struct mk_range r;
        struct mk_bytes bytes;
        uint8_t *copy;
        struct bed b;

        bed_open(&b, seed, 60);
        r = bed_random_range(&b, &arena);
        p = prove(&b, &r);
        bytes = encoded(&p);
        copy = mk_arena_copy(&arena, bytes.p, bytes.n);
        for (size_t bit = 0; bit < 8 * bytes.n; bit++) {
            copy[bit / 8] ^= (uint8_t)(1u << bit % 8);
            assert_bytes_refused(&b, &r, MK_BYTES(copy, bytes.n));
            copy[bit / 8] = bytes.p[bit / 8];
        }
        for (size_t n = 0; n < bytes.n; n++)
            assert_bytes_refused(&b, &r, MK_BYTES(copy, n));
        mk_trie_done(&b.map);
    }
}

/* Each item of the list is left out in turn, and then repeated. */
static void assert_list_is_fixed(struct bed *b, const struct mk_range *r,
                                 const struct mk_range_proof *p, void *list, size_t size)
{
    struct mk_bytes was, is; /* both have the form of a seq */

    memcpy(&was, list, sizeof was);
    for (size_t i = 0; i < 2 * was.n; i++) {
        const size_t at = i / 2, rest = i % 2 == 0 ? at + 1 : at, kept = i % 2 == 0 ? at : at + 1;
        uint8_t *v = mk_arena_take(&arena, (was.n + 1) * size);

        memcpy(v, was.p, kept * size);
        memcpy(v + kept * size, was.p + rest * size, (was.n - rest) * size);
        is = MK_BYTES(v, kept + was.n - rest);
        memcpy(list, &is, sizeof is);
        assert_false(accepts(b, r, p));
    }
    memcpy(list, &was, sizeof was);
}

static void test_parts_left_out_or_added(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 100; seed++) {
        struct mk_range_proof p, cut;
        struct mk_range r;
        struct bed b;

        bed_open(&b, seed, 50);
        r = bed_random_range(&b, &arena);
        p = prove(&b, &r);
        assert_list_is_fixed(&b, &r, &p, &p.entries, sizeof *p.entries.v);
        assert_list_is_fixed(&b, &r, &p, &p.lower.v.beyond, sizeof *p.lower.v.beyond.v);
        assert_list_is_fixed(&b, &r, &p, &p.higher.v.beyond, sizeof *p.higher.v.beyond.v);
        cut = p;
        cut.lower.some = false;
        assert_int_equal(accepts(&b, &r, &cut), !p.lower.some);
        cut = p;
        cut.higher.some = false;
        assert_int_equal(accepts(&b, &r, &cut), !p.higher.some);
        mk_trie_done(&b.map);
    }
}

/* The two halves of a subtree add up to the same root. */
static void test_split_subtree(void **state)
{
    const struct mk_range r = {.reverse = true, .limit = 1};
    struct mk_range_sibling v[32];
    const struct branch *left;
    struct mk_range_proof p;
    struct bed b;

    (void)state;
    bed_open(&b, 3, 200);
    mk_trie_root(&b.map);
    p = prove(&b, &r);
    left = as_branch(as_branch(b.map.root)->child[0]);
    v[0] = (struct mk_range_sibling){left->node.bit, left->hash->v[0]};
    memcpy(v + 1, p.lower.v.beyond.v, p.lower.v.beyond.n * sizeof *v);
    v[1].hash = left->hash->v[1];
    p.lower.v.beyond = (struct mk_range_siblings){v, p.lower.v.beyond.n + 1};
    assert_false(accepts(&b, &r, &p));
    mk_trie_done(&b.map);
}

static void assert_page(struct mk_trie *t, size_t expected)
{
    const struct mk_id root = mk_trie_root(t);
    const struct mk_range all = {0};
    struct mk_range_proof p, next;
    struct mk_range rest = {.limit = 1};
    struct mk_range_entry *longer;
    struct mk_sort_key higher;
    bool more = false;

    assert_int_equal(mk_trie_range_prove(t, &p, &all, &arena), 0);
    assert_int_equal(mk_range_proof_check(&more, &root, &mk_u32_type, &all, &p, NULL), 0);
    assert_true(more);
    assert_int_equal(p.entries.n, expected);
    assert_true(encoded(&p).n <= MK_RANGE_PROOF_MAX);

    assert_int_equal(mk_sort_key_of(&higher, &mk_u32_type, p.higher.v.key, NULL), 0);
    mk_range_narrow(&rest, MK_RANGE_FROM, &higher, &arena);
    assert_int_equal(mk_trie_range_prove(t, &next, &rest, &arena), 0);
    longer = mk_arena_take(&arena, (expected + 1) * sizeof *longer);
    memcpy(longer, p.entries.v, expected * sizeof *longer);
    longer[expected] = next.entries.v[0];
    p = (struct mk_range_proof){{longer, expected + 1}, p.lower, next.higher};
    assert_int_equal(mk_range_proof_check(&more, &root, &mk_u32_type, &all, &p, NULL),
                     MK_ESIGNATURE);
}

static void test_size_of_a_page(void **state)
{
    static const uint8_t large[MK_VALUE_MAX];
    struct mk_trie t;

    (void)state;
    mk_trie_init(&t, &mk_u32_type);
    for (uint32_t i = 0; i <= MK_RANGE_ENTRIES_MAX; i++)
        mk_trie_set(&t, mk_encode_in(&arena, &mk_u32_type, &i), MK_BYTES("", 0));
    assert_page(&t, MK_RANGE_ENTRIES_MAX);
    for (uint32_t i = 5; i < 10; i++)
        mk_trie_set(&t, mk_encode_in(&arena, &mk_u32_type, &i), MK_BYTES(large, sizeof large));
    assert_page(&t, 5 + MK_RANGE_BYTES / MK_VALUE_MAX);
    mk_trie_done(&t);
}

/* --- one key ---------------------------------------------------------------------------------- */

static bool accepts_key(struct bed *b, struct mk_bytes key, const struct mk_bytes *value,
                        const struct mk_map_proof *p)
{
    const struct mk_id root = mk_trie_root(&b->map);

    return mk_entry_proof_check(&root, &mk_blob_type, key, value, p, NULL) == 0;
}

static void assert_key_proof(struct bed *b, struct mk_bytes key, struct mk_bytes other_key)
{
    const struct mk_bytes wrong = MK_BYTES("x", 1);
    struct mk_map_proof p, other;
    struct mk_bytes value;
    const bool present = mk_trie_get(&b->map, key, &value) == 0;
    struct mk_id *words;

    mk_trie_prove(&b->map, &p, key, &arena);
    assert_true(accepts_key(b, key, present ? &value : NULL, &p));
    assert_false(accepts_key(b, key, &wrong, &p));
    if (present) {
        assert_false(accepts_key(b, key, NULL, &p));
        assert_false(accepts_key(b, key, NULL, &(struct mk_map_proof){0}));
        other = p;
        other.other = (struct mk_opt_map_leaf){true, {mk_hash(key), mk_hash(value)}};
        assert_false(accepts_key(b, key, NULL, &other));
        assert_false(accepts_key(b, key, &value, &other));
        mk_trie_prove(&b->map, &other, other_key, &arena);
        assert_false(accepts_key(b, key, NULL, &other));
    }
    words = mk_arena_take(&arena, (p.siblings.n + 1) * sizeof *words);
    for (size_t i = 0; i < p.siblings.n; i++)
        words[i] = p.siblings.v[i];
    p.siblings.v = words;
    other = p;
    other.siblings.n++; /* a word of padding too many */
    assert_false(accepts_key(b, key, present ? &value : NULL, &other));
    for (size_t i = 0; i < p.siblings.n * sizeof *words; i++) {
        ((uint8_t *)words)[i] ^= 1;
        assert_false(accepts_key(b, key, present ? &value : NULL, &p));
        ((uint8_t *)words)[i] ^= 1;
    }
    while (p.siblings.n-- > 0)
        assert_false(accepts_key(b, key, present ? &value : NULL, &p));
}

static void test_keys(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 20; seed++) {
        struct bed b;

        bed_open(&b, seed, seed * seed * seed / 16);
        for (unsigned i = 0; i < 12; i++) {
            const struct bed_item one = bed_random_item(&b), other = bed_random_item(&b);
            uint8_t room[2][5];

            assert_key_proof(&b, bed_key(room[0], &one), bed_key(room[1], &other));
        }
        assert_key_proof(&b, MK_BYTES("\011not a key.", 11), MK_BYTES("", 1));
        mk_trie_done(&b.map);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_proof_of_that_range),
        cmocka_unit_test(test_every_altered_bit),
        cmocka_unit_test(test_parts_left_out_or_added),
        cmocka_unit_test(test_split_subtree),
        cmocka_unit_test(test_size_of_a_page),
        cmocka_unit_test(test_keys),
    };

    return cmocka_run_group_tests(tests, NULL, release);
}
