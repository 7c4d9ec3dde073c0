/* test_outline.c - an outline judges a snapshot as the whole surfaces do, without their data. */
#include "unit.h"

#include "collections/history.h"
#include "collections/outline.h"
#include "collections/trie_int.h"

static const struct mk_surface_spec specs[] = {
    {MK_SURFACE_MAP, "plain", &mk_u64_type, &mk_blob_type, .retain_commits = 20},
    {MK_SURFACE_ORDERED, "ordered", &mk_u64_type, &mk_blob_type, .retain_bytes = 100},
    {MK_SURFACE_STREAM, "items", NULL, &mk_blob_type, .retain_commits = 5},
};

static struct mk_surfaces fresh(void)
{
    struct mk_surfaces s;

    mk_surfaces_init(&s, specs, MK_COUNT(specs), &(struct mk_id){{1}}, &(struct mk_id){{2}});
    s.versioned = true;
    return s;
}

/* Returns the hash of surfaces with n commits each. The stream retains all of them. */
static struct mk_id snapshot_of(struct mk_buf *out, uint64_t n)
{
    struct mk_surfaces s = fresh();
    struct mk_buf key = {0};
    struct mk_id hash;

    mk_history_keep(s.v[2].history, n, 0, 0, NULL);
    for (uint64_t k = 1; k <= n; k++) {
        mk_buf_clear(&key);
        mk_put_varint(&key, k * k);
        hash = mk_hash(mk_buf_bytes(&key));
        for (struct mk_surface *v = s.v; v < s.v + s.n; v++) {
            mk_surface_commit(v, &v->schema, mk_buf_bytes(&key));
            if (mk_surface_keyed(v->spec->kind))
                mk_trie_store(&v->map, &hash, mk_buf_bytes(&key),
                              (struct mk_trie_entry){MK_BYTES(hash.b, k % 9), k});
        }
    }
    mk_surface_erase_payload(&s.v[2], n);
    mk_surfaces_snapshot(&s, out);
    hash = mk_surfaces_hash_whole(&s);
    mk_buf_done(&key);
    mk_surfaces_done(&s);
    return hash;
}

static void assert_no_data(const struct mk_surfaces *s)
{
    for (const struct mk_surface *v = s->v; v < s->v + s->n; v++) {
        for (const struct mk_trie_node *n = v->map.root; n != NULL && !is_leaf(n);
             n = as_branch(n)->child[1])
            assert_int_equal(as_leaf(as_branch(n)->child[0])->n_key, 0);
        assert_in_range(v->history->n, 0, MK_RETAIN_COMMITS);
        for (size_t i = 0; i < v->history->n; i++)
            assert_true(mk_history_at(v->history, i)->payload == NULL ||
                        mk_history_at(v->history, i)->erased);
    }
}

/* It becomes an outline before that piece, if there is one. ZERO: the bytes are refused. */
static struct mk_id hash_of(struct mk_bytes bytes, size_t piece, size_t outline_at)
{
    struct mk_surfaces s = fresh();
    struct mk_surfaces_filler *f = mk_surfaces_fill(&s);
    struct mk_id hash = MK_ZERO_ID;
    size_t i = 0;
    int rv = 0;

    for (size_t at = 0; at < bytes.n && rv == 0; at += piece, i++) {
        if (i == outline_at)
            mk_surfaces_fill_outline(f);
        rv = mk_surfaces_fill_put(f, MK_BYTES(bytes.p + at, mk_min(piece, bytes.n - at)), NULL);
    }
    if (i > outline_at)
        assert_no_data(&s);
    if (mk_surfaces_fill_end(f, NULL) == 0 && rv == 0)
        hash = mk_surfaces_hash_whole(&s);
    mk_surfaces_done(&s);
    return hash;
}

static void test_it_has_the_same_hash_wherever_it_begins(void **state)
{
    static const uint64_t counts[] = {0, 1, 2, 3, 400};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(counts); i++) {
        struct mk_buf bytes = {0};
        const struct mk_id want = snapshot_of(&bytes, counts[i]);

        for (size_t piece = 1; piece < 20000; piece *= 11)
            for (size_t sixths = 0; sixths <= 6; sixths++)
                assert_memory_equal(
                    hash_of(mk_buf_bytes(&bytes), piece, bytes.n * sixths / 6 / piece).b, want.b,
                    sizeof want.b);
        mk_buf_done(&bytes);
    }
}

static void test_a_long_history_is_not_kept(void **state)
{
    struct mk_buf bytes = {0};
    const struct mk_id want = snapshot_of(&bytes, MK_RETAIN_COMMITS + 100);

    (void)state;
    assert_memory_equal(hash_of(mk_buf_bytes(&bytes), 100000, 0).b, want.b, sizeof want.b);
    mk_buf_done(&bytes);
}

/* Otherwise a member could drop its state for a snapshot that it then cannot load. */
static void test_a_changed_byte_gets_the_same_verdict(void **state)
{
    struct mk_buf bytes = {0};

    (void)state;
    (void)snapshot_of(&bytes, 24);
    for (size_t at = 0; at < bytes.n; at++) {
        bytes.p[at] ^= (uint8_t)(1u << at % 8);
        assert_memory_equal(hash_of(mk_buf_bytes(&bytes), 50, 0).b,
                            hash_of(mk_buf_bytes(&bytes), 50, SIZE_MAX).b, sizeof(struct mk_id));
        bytes.p[at] ^= (uint8_t)(1u << at % 8);
    }
    mk_buf_done(&bytes);
}

static void test_erased_payloads_count_as_free(void **state)
{
    static const uint8_t payload[1000];
    struct mk_surfaces s = fresh();
    uint64_t before;

    (void)state;
    mk_surface_commit(&s.v[2], &s.v[2].schema, MK_BYTES(payload, sizeof payload));
    before = mk_surfaces_data_memory(&s);
    mk_surface_erase_payload(&s.v[2], 1);
    assert_int_equal(mk_surfaces_data_memory(&s), before - sizeof payload);
    mk_surfaces_drop_data(&s);
    assert_int_equal(mk_surfaces_data_memory(&s), 0);
    mk_surfaces_done(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_has_the_same_hash_wherever_it_begins),
        cmocka_unit_test(test_erased_payloads_count_as_free),
        cmocka_unit_test(test_a_long_history_is_not_kept),
        cmocka_unit_test(test_a_changed_byte_gets_the_same_verdict),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
