/* test_store_snapshots.c - writing, loading and fetching snapshots, on simulated disks. */
#include "store_bed.h"

static int snap_status;
static struct mk_snap_info snap_info;

static void snap_cb(void *arg, int status, const struct mk_snap_info *info)
{
    *(bool *)arg = true;
    snap_status = status;
    snap_info = *info;
}

static bool is_true(void *arg)
{
    return *(bool *)arg;
}

static int make_snapshot(struct world *w, struct mk_store_group *g, uint64_t index, size_t n,
                         const struct mk_snap_info *expect)
{
    uint8_t *p = mk_alloc(n);
    struct mk_snap_writer *sw;
    bool done = false;
    int rv = mk_snap_create(g, &sw, index);

    if (rv != 0)
        return rv;
    for (size_t i = 0; i < n; i++)
        p[i] = (uint8_t)(i * 7 + index);
    for (size_t at = 0; at < n; at += MK_SNAP_CHUNK)
        mk_snap_put(sw, MK_BYTES(p + at, n - at < MK_SNAP_CHUNK ? n - at : MK_SNAP_CHUNK), NULL);
    mk_free(p);
    mk_snap_finish(sw, expect, snap_cb, &done);
    assert_false(done);
    assert_true(world_run_until(w, is_true, &done, 5000));
    return snap_status;
}

static void check_snapshot(struct mk_store_group *g, uint64_t index, size_t n)
{
    struct mk_buf b = {0};
    struct mk_snap_reader *r;
    struct mk_snap_info info;

    assert_int_equal(mk_snap_load(g, &b, 10 << 20, index), 0);
    assert_int_equal(b.n, n);
    for (size_t i = 0; i < n; i++)
        assert_int_equal(b.p[i], (uint8_t)(i * 7 + index));
    mk_buf_done(&b);
    assert_int_equal(mk_snap_open(g, &r, &info, index, NULL), 0);
    assert_int_equal(info.size, n);
    assert_int_equal(mk_snap_chunk(r, &b, 0), 0);
    assert_int_equal(b.n, n < MK_SNAP_CHUNK ? n : MK_SNAP_CHUNK);
    assert_int_equal(b.p[3], (uint8_t)(3 * 7 + index));
    assert_int_equal(mk_snap_chunk(r, &b, mk_snap_chunks(n)), MK_EINVALID);
    mk_buf_done(&b);
    mk_snap_close(r);
}

static void snapshots_are_files_that_are_whole(void **state)
{
    static const size_t sizes[] = {5, 100, 262144, 262145, 3000000};
    struct world *w = world_new(11);
    struct node *n = boot(w);
    struct mk_id id = group_id(0);
    struct mk_store_group *g = mk_store_group(n->store, &id);
    struct mk_snap_info wrong = {.size = 9};
    struct mk_buf b = {0};

    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(make_snapshot(w, g, i + 1, sizes[i], NULL), 0);
        check_snapshot(g, i + 1, sizes[i]);
        assert_int_equal(snap_info.size, sizes[i]);
    }
    assert_int_equal(make_snapshot(w, g, 9, 500, &wrong), MK_ECORRUPT);
    assert_int_equal(mk_snap_load(g, &b, 1 << 20, 9), MK_ENOTFOUND);
    assert_int_equal(mk_snap_load(g, &b, 10, 2), MK_ELIMIT);
    /* referenced: the older ones go; the others at the next opening */
    assert_int_equal(mk_store_set_snapshot(g, NULL, 4, MK_BYTES("d", 1), 1, false), 0);
    settle(w);
    assert_int_equal(mk_snap_load(g, &b, 1 << 20, 3), MK_ENOTFOUND);
    world_crash(w, 0);
    n = restart(w);
    g = mk_store_group(n->store, &id);
    check_snapshot(g, 4, sizes[3]);
    assert_int_equal(mk_snap_load(g, &b, 10 << 20, 5), MK_ENOTFOUND);
    mk_buf_done(&b);
    world_free(w);
}

static int ignore(void *arg, struct mk_bytes chunk, struct mk_fault *reterr)
{
    (void)arg;
    (void)chunk;
    (void)reterr;
    return 0;
}

static void expect_place(const struct mk_fault *f, const char *what, size_t offset)
{
    char words[64];

    snprintf(words, sizeof words, "%s at offset %zu", what, offset);
    assert_non_null(strstr(f->text, words));
}

static void a_rotten_snapshot_is_not_loaded(void **state)
{
    struct mk_fault f = {{0}};
    struct mk_snap_info info;
    struct mk_snap_reader *r;
    struct world *w = world_new(12);
    struct node *n = boot(w);
    struct mk_id id = group_id(0);
    struct mk_store_group *g = mk_store_group(n->store, &id);
    const size_t chunk = MK_SNAP_CHUNK + mk_box_more(n->env), table = 96 + mk_box_more(n->env);
    struct mk_buf b = {0};
    char path[128], hex[MK_ID_HEX];

    (void)state;
    assert_int_equal(make_snapshot(w, g, 3, 1000, NULL), 0);
    snprintf(path, sizeof path, "snap/%s/%016x.snap", mk_id_hex(&id, hex), 3);
    if (world_disk_read(w, 0, path, &b) != 0)
        snprintf(path, sizeof path, "snap/%s/%d.snap", hex, 3);
    mk_buf_done(&b);
    world_disk_rot(w, 0, path, 500);
    assert_int_equal(mk_snap_load(g, &b, 1 << 20, 3), MK_ECORRUPT);
    assert_int_equal(make_snapshot(w, g, 4, 3 * MK_SNAP_CHUNK, NULL), 0);
    path[strlen(path) - 6] = '4';
    world_disk_rot(w, 0, path, chunk + 10);
    assert_int_equal(mk_snap_open(g, &r, &info, 4, NULL), 0);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(mk_snap_chunk(r, &b, i), i == 1 ? MK_ECORRUPT : 0);
    mk_snap_close(r);
    assert_int_equal(mk_snap_each(g, 4, MK_SNAP_MAX, ignore, NULL, &f), MK_ECORRUPT);
    assert_non_null(strstr(f.text, path));
    expect_place(&f, "a damaged chunk", chunk);
    world_disk_rot(w, 0, path, 3 * chunk + 40);
    assert_int_equal(mk_snap_open(g, &r, &info, 4, &f), MK_ECORRUPT);
    expect_place(&f, "a damaged table,", 3 * chunk);
    world_disk_rot(w, 0, path, 3 * chunk + table + 20);
    assert_int_equal(mk_snap_open(g, &r, &info, 4, &f), MK_ECORRUPT);
    expect_place(&f, "a damaged end,", 3 * chunk + table);
    mk_buf_done(&b);
    world_free(w);
}

/* Crashes while a snapshot is being written, or canceled. */
static void an_unfinished_snapshot_leaves_nothing(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 60; seed++) {
        struct world *w = world_new(seed);
        struct node *n = boot(w);
        struct mk_id id = group_id(0);
        struct mk_store_group *g = mk_store_group(n->store, &id);
        struct mk_snap_writer *sw;
        struct mk_buf b = {0};
        static uint8_t bytes[MK_SNAP_CHUNK];

        assert_int_equal(make_snapshot(w, g, 1, 1000, NULL), 0);
        assert_int_equal(mk_store_set_snapshot(g, NULL, 1, MK_BYTES("d", 1), 1, false), 0);
        settle(w);
        assert_int_equal(mk_snap_create(g, &sw, 2), 0);
        mk_snap_put(sw, MK_BYTES(bytes, sizeof bytes), NULL);
        for (unsigned k = (unsigned)world_chaos(w, 6); k > 0; k--)
            world_step(w);
        mk_snap_cancel(sw);
        settle(w);
        world_crash(w, 0);
        n = restart(w);
        g = mk_store_group(n->store, &id);
        assert_int_equal(mk_snap_load(g, &b, 1 << 20, 2), MK_ENOTFOUND);
        check_snapshot(g, 1, 1000);
        mk_buf_done(&b);
        world_free(w);
    }
}

/* Cancels after each step of finishing, until the writer gets to its end first. */
static void a_cancelled_writer_spares_the_next_of_its_index(void **state)
{
    bool done = false;

    (void)state;
    for (unsigned steps = 0; !done; steps++) {
        struct world *w = world_new(1);
        const struct mk_id id = group_id(0);
        struct mk_store_group *g = mk_store_group(boot(w)->store, &id);
        struct mk_snap_writer *sw;

        assert_int_equal(mk_snap_create(g, &sw, 2), 0);
        mk_snap_put(sw, MK_BYTES("abandoned", 9), NULL);
        mk_snap_finish(sw, NULL, snap_cb, &done);
        for (unsigned k = 0; k < steps && !done; k++)
            world_step(w);
        if (!done) {
            mk_snap_cancel(sw);
            assert_int_equal(make_snapshot(w, g, 2, 1000, NULL), 0);
            settle(w);
            assert_false(done);
            check_snapshot(g, 2, 1000);
        }
        world_free(w);
    }
}

static void put_pieces(struct mk_snap_writer *sw, const uint8_t *p, size_t from, size_t to,
                       size_t n, struct mk_id *table)
{
    for (size_t i = from; i < to; i++) {
        size_t at = i * MK_SNAP_CHUNK, size = n - at < MK_SNAP_CHUNK ? n - at : MK_SNAP_CHUNK;

        table[i] = mk_hash(MK_BYTES(p + at, size));
        mk_snap_put(sw, MK_BYTES(p + at, size), NULL);
    }
}

/* What was fetched before a crash is found again, chunk by chunk, and nothing else is taken. */
static void a_fetched_snapshot_is_resumed(void **state)
{
    const size_t n = 40 * MK_SNAP_CHUNK + 100, chunks = 41;
    uint8_t *p = mk_alloc(n);
    unsigned most = 0;

    (void)state;
    for (size_t i = 0; i < n; i++)
        p[i] = (uint8_t)(i * 31 + (i >> 15));
    for (uint64_t seed = 0; seed < 12; seed++) {
        struct world *w = world_new(100 + seed);
        struct node *node = boot(w);
        struct mk_id id = group_id(0), table[41];
        struct mk_store_group *g = mk_store_group(node->store, &id);
        struct mk_snap_info expect = {.size = n};
        struct mk_snap_writer *sw;
        struct mk_buf b = {0};
        uint64_t there, kept = 0;
        bool done = false;

        assert_int_equal(mk_store_set_term(g, NULL, 1, 0), 0); /* else nobody knows the group */
        settle(w);
        assert_int_equal(mk_snap_resume(g, &sw, &there, 7, n), 0);
        assert_int_equal(there, 0);
        put_pieces(sw, p, 0, 20 + seed, n, table);
        world_run(w, 5 * seed);
        unfinished = sw;
        world_crash(w, 0);
        node = restart(w);
        g = mk_store_group(node->store, &id);
        assert_int_equal(mk_snap_resume(g, &sw, &there, 7, n), 0);
        for (size_t i = 0; i < chunks; i++)
            table[i] = mk_hash(MK_BYTES(p + i * MK_SNAP_CHUNK, i < 40 ? MK_SNAP_CHUNK : 100));
        while (kept < there && mk_snap_kept(sw, &b, kept, MK_SNAP_CHUNK, &table[kept]) == 0) {
            mk_snap_put(sw, mk_buf_bytes(&b), &table[kept++]);
            mk_buf_clear(&b);
        }
        mk_buf_done(&b);
        most = kept > most ? (unsigned)kept : most;
        put_pieces(sw, p, kept, chunks, n, table);
        expect.hash = mk_snap_root(n, table);
        mk_snap_finish(sw, &expect, snap_cb, &done);
        assert_true(world_run_until(w, is_true, &done, 60000));
        assert_int_equal(snap_status, 0);
        assert_int_equal(mk_snap_load(g, &b, 1ull << 30, 7), 0);
        assert_int_equal(b.n, n);
        assert_memory_equal(b.p, p, n);
        mk_buf_done(&b);
        world_free(w);
    }
    assert_true(most >= 16);
    mk_free(p);
}

/* The file is whole and in its place when the store closed while it was written: the writer ends
 * by itself. */
static void a_snapshot_outlives_its_store(void **state)
{
    struct world *w = world_new(17);
    struct node *n = boot(w);
    struct mk_id id = group_id(0);
    struct mk_store_group *g = mk_store_group(n->store, &id);
    struct mk_snap_writer *sw;
    bool done = false;

    (void)state;
    assert_int_equal(mk_snap_create(g, &sw, 3), 0);
    mk_snap_put(sw, MK_BYTES("snapshot", 8), NULL);
    mk_snap_finish(sw, NULL, snap_cb, &done);
    mk_store_close(n->store, NULL, NULL);
    n->store = NULL;
    assert_true(world_run_until(w, is_true, &done, 5000));
    assert_int_equal(snap_status, 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(snapshots_are_files_that_are_whole),
        cmocka_unit_test(a_rotten_snapshot_is_not_loaded),
        cmocka_unit_test(an_unfinished_snapshot_leaves_nothing),
        cmocka_unit_test(a_cancelled_writer_spares_the_next_of_its_index),
        cmocka_unit_test(a_fetched_snapshot_is_resumed),
        cmocka_unit_test(a_snapshot_outlives_its_store),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
