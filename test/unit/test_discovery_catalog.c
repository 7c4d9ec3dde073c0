/* test_discovery_catalog.c - the table of records: versions, each source's share, and expiry. */
#include "discovery_bed.h"

struct shelf {
    struct mk_catalog t;
    struct mk_peer a, b;
    uint64_t now_ns;
};

static int shelf_setup(void **state)
{
    struct shelf *s = mk_alloc(sizeof *s);

    mk_catalog_init(&s->t, (const size_t[]){8, 4, 2});
    s->a = bed_peer(1);
    s->b = bed_peer(2);
    *state = s;
    return 0;
}

static int shelf_teardown(void **state)
{
    struct shelf *s = *state;

    mk_catalog_done(&s->t);
    mk_free(s);
    return 0;
}

static int put(struct shelf *s, unsigned who, uint64_t version, const struct mk_peer *source,
               bool needed)
{
    struct mk_record_head h;
    struct mk_buf bytes = {0};
    struct mk_key k;
    int rv;

    bed_key(&k, who);
    bed_entry(&bytes, &k, (struct bed_entry){.version = version, .expires_ms = 1000 + who});
    assert_int_equal(mk_record_read(&h, MK_RECORD_PEER, mk_buf_bytes(&bytes), &MK_UNIVERSE, NULL),
                     0);
    assert_int_equal(mk_record_verify(&h, mk_buf_bytes(&bytes)), 0);
    rv = mk_catalog_put(&s->t, &h, mk_buf_bytes(&bytes),
                        &(struct mk_source){.peer = *source, .group = 1}, ++s->now_ns, needed);
    mk_buf_done(&bytes);
    mk_key_done(&k);
    return rv;
}

static bool holds(struct shelf *s, unsigned who)
{
    struct mk_peer peer = bed_peer(who);
    struct mk_record_key key = mk_record_peer_key(&peer);

    return mk_catalog_find(&s->t, &key) != NULL;
}

static void check_order(const struct mk_catalog *t)
{
    uint64_t seq = 0;
    size_t n = 0, bytes = 0;

    for (size_t i = 1; i < t->n; i++)
        assert_true(mk_record_key_cmp(&t->v[i - 1]->head.key, &t->v[i]->head.key) < 0);
    for (size_t i = 0; i < t->n; i++) {
        assert_int_equal(mk_catalog_after(t, &t->v[i]->head.key), i + 1);
        bytes += t->v[i]->bytes.n + t->v[i]->rival.n;
    }
    mk_list_each(l, &t->recent)
    {
        const struct mk_record *r = mk_container_of(l, struct mk_record, recent);

        assert_true(r->seq > seq);
        seq = r->seq;
        n++;
    }
    assert_int_equal(n, t->n);
    assert_int_equal(bytes, t->bytes);
}

static void test_table_versions(void **state)
{
    struct shelf *s = *state;

    assert_int_equal(put(s, 10, 5, &s->a, false), 0);
    assert_int_equal(put(s, 10, 5, &s->b, false), MK_EEXISTS);
    assert_int_equal(put(s, 10, 4, &s->b, false), MK_ESTALE);
    assert_int_equal(put(s, 10, 6, &s->b, false), 0);
    assert_int_equal(s->t.n, 1);
    check_order(&s->t);
}

static void test_table_share_of_a_source(void **state)
{
    struct shelf *s = *state;

    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(put(s, 10 + i, 1, &s->a, false), 0);
    assert_int_equal(put(s, 20, 1, &s->a, false), MK_EFULL); /* half of eight */
    assert_int_equal(put(s, 12, 2, &s->a, false), 0);        /* an update takes no place */
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(put(s, 30 + i, 1, &s->b, false), 0);
    assert_int_equal(put(s, 40, 1, &s->b, false), MK_EFULL);
    check_order(&s->t);
}

static void test_table_makes_room_for_what_is_needed(void **state)
{
    struct shelf *s = *state;
    struct mk_peer self = bed_peer(3);

    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(put(s, 10 + i, 1, &s->a, false), 0);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(put(s, 30 + i, 1, &s->b, false), 0);
    assert_int_equal(put(s, 50, 1, &self, true), 0);
    assert_int_equal(put(s, 51, 1, &self, true), 0); /* takes one of a's */
    assert_true(holds(s, 50) && holds(s, 51));
    assert_int_equal(holds(s, 10) + holds(s, 11) + holds(s, 12) + holds(s, 13), 3);
    assert_true(holds(s, 30) && holds(s, 31) && holds(s, 32));
    assert_int_equal(s->t.n, 8);
    check_order(&s->t);
}

static void test_table_purge(void **state)
{
    struct shelf *s = *state;
    uint64_t next;

    for (unsigned i = 0; i < 8; i++)
        assert_int_equal(put(s, 10 + i, 1, i < 4 ? &s->a : &s->b, false), 0);
    assert_int_equal(mk_catalog_purge(&s->t, 1009, &next), 0);
    assert_int_equal(next, 1010);
    assert_int_equal(mk_catalog_purge(&s->t, 1012, &next), 3);
    assert_int_equal(next, 1013);
    assert_false(holds(s, 12));
    assert_true(holds(s, 13));
    check_order(&s->t);
    assert_int_equal(put(s, 60, 1, &s->a, false), 0); /* a's share is free again */
    assert_int_equal(mk_catalog_purge(&s->t, 5000, &next), 6);
    assert_true(next == UINT64_MAX);
    assert_int_equal(s->t.bytes, 0);
    assert_int_equal(s->t.n_sources, 0);
}

#define SHELF(f) cmocka_unit_test_setup_teardown(f, shelf_setup, shelf_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHELF(test_table_versions),
        SHELF(test_table_share_of_a_source),
        SHELF(test_table_makes_room_for_what_is_needed),
        SHELF(test_table_purge),
    };

    return cmocka_run_group_tests_name("discovery_catalog", tests, NULL, NULL);
}
