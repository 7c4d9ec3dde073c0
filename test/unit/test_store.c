/* test_store.c - writing the log on a simulated disk: slots, waits, failed writes and wrong
 * calls. */
#include "store_bed.h"

struct log_size {
    unsigned files;
    uint64_t bytes;
    struct mk_env *env;
};

static void log_size_cb(void *arg, const char *name)
{
    struct log_size *z = arg;
    struct mk_file *f;
    char path[64];
    uint64_t n;

    if (strstr(name, ".seg") == NULL)
        return;
    snprintf(path, sizeof path, "log/%s", name);
    assert_int_equal(mk_file_open(z->env, &f, path, MK_OPEN_READ), 0);
    assert_int_equal(mk_file_size(f, &n), 0);
    mk_file_close(f);
    z->files++;
    z->bytes += n;
}

static struct log_size log_size(struct mk_env *e)
{
    struct log_size z = {.env = e};

    assert_int_equal(mk_dir_list(e, "log", log_size_cb, &z), 0);
    return z;
}

/* A hundred megabytes go through a log of a few. One group is idle with three entries. */
static void slots_are_used_again(void **state)
{
    struct world *w = world_new(3);
    struct node *n = boot(w);

    (void)state;
    model_begin();
    for (uint64_t i = 1; i <= 3; i++)
        put_entry(w, n->store, 2, i, 50);
    for (uint64_t round = 0; round < 100; round++) {
        struct model_group *g = &model.now[0];

        if (round % 30 == 29) {
            put_removal(n->store, 0);
            settle(w);
        }
        for (unsigned i = 0; i < 100; i++)
            put_entry(w, n->store, 0, g->last + 1, 10000);
        put_snapshot(n->store, 0, g->last - 5, g->last - 10, false);
        settle(w);
    }
    assert_int_equal(mk_store_status(n->store), 0);
    assert_true(log_size(n->env).bytes < (60u << 20));
    assert_true(log_size(n->env).files <= 8);
    world_crash(w, 0);
    n = restart(w);
    check_prefix(n->store, model.ops[model.n - 1].lsn, 3);
    world_free(w);
}

static struct mk_store_wait *told[4];
static int told_status[4];
static unsigned n_told;

static void told_cb(struct mk_store_wait *w, int status)
{
    told[n_told] = w;
    told_status[n_told++] = status;
}

static void waits_are_told_once_in_order(void **state)
{
    struct world *w = world_new(5);
    struct node *n = boot(w);
    struct mk_store_wait a = {.cb = told_cb}, b = {.cb = told_cb}, c = {.cb = told_cb};

    (void)state;
    model_begin();
    n_told = 0;
    put_term(w, n->store, 0);
    put_term(w, n->store, 1);
    mk_store_wait(n->store, &b, model.ops[1].lsn);
    mk_store_wait(n->store, &a, model.ops[0].lsn);
    mk_store_wait(n->store, &c, model.ops[1].lsn);
    mk_store_wait_cancel(&c);
    assert_int_equal(n_told, 0);
    settle(w);
    assert_int_equal(n_told, 2);
    assert_int_equal(told_status[0] | told_status[1], 0);
    mk_store_wait(n->store, &c, model.ops[1].lsn); /* durable already */
    assert_int_equal(n_told, 2);
    settle(w);
    assert_int_equal(n_told, 3);
    assert_int_equal(mk_store_pending(n->store), 0);
    world_free(w);
}

static void a_failed_write_is_the_end(void **state)
{
    static const int errors[] = {MK_EIO, MK_ELIMIT}, reported[] = {MK_EIO, MK_ENOSPACE};

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct world *w = world_new(6);
        struct node *n = boot(w);
        struct mk_id id = group_id(0);
        struct mk_store_wait a = {.cb = told_cb}, b = {.cb = told_cb};

        model_begin();
        n_told = 0;
        put_term(w, n->store, 0);
        mk_store_wait(n->store, &a, model.ops[0].lsn);
        settle(w);
        world_disk_fail(w, 0, "log/", errors[i], 1);
        put_term(w, n->store, 0);
        mk_store_wait(n->store, &b, model.ops[1].lsn);
        settle(w);
        assert_int_equal(n_told, 2);
        assert_int_equal(told_status[0], 0);
        assert_int_equal(told_status[1], reported[i]);
        assert_int_equal(mk_store_status(n->store), reported[i]);
        assert_int_equal(mk_store_set_term(mk_store_group(n->store, &id), NULL, 9, 9), MK_EIO);
        world_crash(w, 0); /* the disk is well again: what was promised is there */
        n = restart(w);
        check_prefix(n->store, model.ops[0].lsn, 6);
        world_free(w);
    }
}

/* A kernel shows what a failed sync could not write as if it had, and its next sync succeeds. Who
 * is killed then, starts again and reads that, must not build on it: when power fails it is gone,
 * and a log with a hole is left. */
static void what_a_failed_sync_left_in_the_cache_is_made_durable(void **state)
{
    unsigned seen = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct world *w = world_new(seed);
        struct node *n = boot(w);
        uint64_t durable;

        model_begin();
        put_entry(w, n->store, 0, 1, 200);
        settle(w);
        durable = model.ops[0].lsn;
        world_disk_fail_on(w, 0, WORLD_SYNCS, "log/", MK_EIO, 1);
        put_entry(w, n->store, 0, 2, 200);
        settle(w);
        assert_int_equal(mk_store_status(n->store), MK_EIO);
        world_kill(w, 0); /* the machine runs on: its cache is what is read */
        n = restart(w);
        check_prefix(n->store, durable, seed); /* from here on this counts as durable */
        seen += model.now[0].last == 2;
        for (uint64_t i = seed % 4; i > 0; i--)
            put_entry(w, n->store, 0, model.now[0].last + 1, 200);
        settle(w);
        assert_int_equal(mk_store_status(n->store), 0);
        durable = mk_store_durable(n->store);
        world_crash(w, 0);
        n = restart(w);
        check_prefix(n->store, durable, seed);
        world_free(w);
    }
    assert_true(seen > 10); /* else this test shows nothing */
}

static void wrong_calls_are_refused(void **state)
{
    static uint8_t big[MK_STORE_VALUE_MAX + 1];
    struct world *w = world_new(7);
    struct node *n = boot(w);
    struct mk_id id = group_id(0);
    struct mk_store_group *g = mk_store_group(n->store, &id);
    struct mk_store_entry e = {.index = 5, .term = 1, .type = 1};

    (void)state;
    assert_int_equal(mk_store_append(g, NULL, &e), 0);
    e.index = 7;
    assert_int_equal(mk_store_append(g, NULL, &e), MK_EINVALID);
    e.index = 4;
    assert_int_equal(mk_store_append(g, NULL, &e), MK_EINVALID);
    e.index = 6;
    e.type = 0;
    assert_int_equal(mk_store_append(g, NULL, &e), MK_EINVALID);
    assert_int_equal(mk_store_put(g, NULL, "", MK_BYTES("x", 1)), MK_ELIMIT);
    assert_int_equal(mk_store_put(g, NULL, "k", MK_BYTES(big, sizeof big)), MK_ELIMIT);
    assert_int_equal(mk_store_set_snapshot(g, NULL, 5, MK_BYTES("x", 1), 7, false), MK_EINVALID);
    world_free(w);
}

static void reading_changes_nothing(void **state)
{
    struct world *w = world_new(9);
    struct node *n = boot(w);
    struct mk_store_options o = {.read_only = true};
    struct mk_store *s;
    struct mk_fault f;
    struct mk_buf before = {0}, after = {0};
    struct mk_id id = group_id(0);

    (void)state;
    model_begin();
    write_some(w, n, 10);
    assert_int_equal(world_disk_read(w, 0, "log/000001.seg", &before), 0);
    if (mk_store_open(n->env, &s, &o, &f) != 0) /* beside the owner */
        fail_msg("%s", f.text);
    check_prefix(s, model.ops[model.n - 1].lsn, 9);
    assert_int_equal(mk_store_set_term(mk_store_group(s, &id), NULL, 9, 9), MK_EINVALID);
    mk_store_close(s, NULL, NULL);
    settle(w);
    assert_int_equal(world_disk_read(w, 0, "log/000001.seg", &after), 0);
    assert_true(mk_bytes_eq(mk_buf_bytes(&before), mk_buf_bytes(&after)));
    mk_buf_done(&before);
    mk_buf_done(&after);
    world_free(w);
}

/* Many small records in one turn go out in one write. */
static void a_turn_is_one_write(void **state)
{
    struct world *w = world_new(13);
    struct node *n = boot(w);
    uint64_t events;

    (void)state;
    model_begin();
    settle(w);
    events = world_events(w);
    for (unsigned i = 0; i < 1000; i++)
        put_entry(w, n->store, 0, model.now[0].last + 1, 100);
    settle(w);
    assert_int_equal(mk_store_durable(n->store), model.ops[model.n - 1].lsn);
    assert_true(world_events(w) - events < 20);
    world_free(w);
}

static void a_deferred_write_delays_no_other_record(void **state)
{
    enum { ALONE, BEFORE_ANOTHER, BESIDE_ANOTHER_GROUP, N_CASES };
    struct world *w = world_new(14);
    struct node *n = boot(w);
    const struct mk_id id = group_id(0);

    (void)state;
    model_begin();
    settle(w);
    for (unsigned k = 0; k < N_CASES; k++) {
        put_term(w, n->store, k == BESIDE_ANOTHER_GROUP);
        put_term(w, n->store, 0);
        mk_store_defer(mk_store_group(n->store, &id), 50 * MK_MS);
        if (k == BEFORE_ANOTHER)
            put_term(w, n->store, 0);
        world_run(w, 40);
        assert_int_equal(mk_store_durable(n->store) < model.ops[model.n - 1].lsn, k == ALONE);
        world_run(w, 20);
        assert_int_equal(mk_store_durable(n->store), model.ops[model.n - 1].lsn);
    }
    world_free(w);
}

static void a_write_is_deferred_only_once(void **state)
{
    struct world *w = world_new(15);
    struct node *n = boot(w);
    const struct mk_id id = group_id(0);

    (void)state;
    model_begin();
    settle(w);
    for (unsigned turn = 0; turn < 4; turn++) {
        put_term(w, n->store, 0);
        mk_store_defer(mk_store_group(n->store, &id), 50 * MK_MS);
        world_run(w, 40);
        assert_int_equal(mk_store_durable(n->store) == model.ops[model.n - 1].lsn, turn % 2);
    }
    world_free(w);
}

static bool drop_entries(void *group, bool pressed)
{
    (void)pressed;
    return mk_store_remove(group, NULL) == 0;
}

/* Group 0 has an entry in the oldest slot and no owner. Group 1 compacts only when it is asked. */
static void a_group_that_is_not_run_does_not_pin_the_log(void **state)
{
    static const uint8_t bytes[20000];
    struct mk_store_entry e = {1, 1, 1, {bytes, sizeof bytes}};
    struct mk_id absent = group_id(0), running = group_id(1);
    struct world *w = world_new(1);
    struct mk_store_state st;
    struct mk_store_group *g;
    struct mk_store *s;

    (void)state;
    segment_bytes = 64u << 10;
    s = boot(w)->store;
    assert_int_equal(mk_store_append(mk_store_group(s, &absent), NULL, &e), 0);
    g = mk_store_group(s, &running);
    mk_store_on_behind(g, drop_entries, g);
    for (; e.index < 150; e.index++) {
        assert_int_equal(mk_store_append(g, NULL, &e), 0);
        world_run(w, 50);
    }
    assert_in_range(s->n_slots, 1, MK_STORE_SLOTS_FEW + MK_SLOT_SPARES + 2);
    world_crash(w, 0);
    mk_store_state(mk_store_group(restart(w)->store, &absent), &st);
    assert_int_equal(st.last_index, 1);
    world_free(w);
}

#define REWRITTEN 5u

static bool write_entries_again(void *group, bool pressed)
{
    (void)pressed;
    mk_store_rewriting(group);
    for (uint64_t i = 1; i <= REWRITTEN; i++)
        assert_int_equal(
            mk_store_append(group, NULL, &(struct mk_store_entry){i, 1, 1, MK_BYTES(&i, sizeof i)}),
            0);
    return true;
}

static int count_entry(void *arg, const struct mk_store_entry *e)
{
    assert_memory_equal(e->bytes.p, &e->index, sizeof e->index);
    ++*(unsigned *)arg;
    return 0;
}

/* Group 0 cannot drop its entries. Group 1 fills slots, and power fails again and again. */
static void entries_that_are_written_again_do_not_pin_the_log(void **state)
{
    static const uint8_t bytes[20000];
    struct mk_store_entry e = {1, 1, 1, {bytes, sizeof bytes}};
    struct mk_id stuck = group_id(0), running = group_id(1);
    struct world *w = world_new(1);
    struct mk_store *s;

    (void)state;
    segment_bytes = 64u << 10;
    s = boot(w)->store;
    write_entries_again(mk_store_group(s, &stuck), false);
    for (unsigned life = 0; life < 30; life++) {
        struct mk_store_group *g = mk_store_group(s, &running);
        unsigned n = 0;

        assert_int_equal(mk_store_remove(g, NULL), 0);
        mk_store_on_behind(mk_store_group(s, &stuck), write_entries_again,
                           mk_store_group(s, &stuck));
        mk_store_on_behind(g, drop_entries, g);
        for (unsigned i = 0; i < 20 + life; i++, e.index++) {
            world_run(w, 50);
            assert_int_equal(mk_store_append(g, NULL, &e), 0);
        }
        assert_in_range(s->n_slots, 1, MK_STORE_SLOTS_FEW + MK_SLOT_SPARES + 3);
        world_run(w, life % 3);
        world_crash(w, 0);
        s = restart(w)->store;
        assert_non_null(s);
        assert_int_equal(mk_store_each_entry(mk_store_group(s, &stuck), count_entry, &n), 0);
        assert_int_equal(n, REWRITTEN);
    }
    world_free(w);
}

/* The log is dropped at every distance from a slot's end, with or without a snapshot before its
 * end. */
static void a_dropped_log_keeps_its_facts(void **state)
{
    static const uint8_t bytes[30000];
    struct mk_id id = group_id(0);

    (void)state;
    segment_bytes = 64u << 10;
    for (unsigned k = 0; k < 48; k++) {
        struct mk_store_entry e = {1, 1, 1, {bytes, 5000}};
        struct world *w = world_new(k);
        struct mk_store_group *g = mk_store_group(boot(w)->store, &id);
        uint64_t snapshot = k % 2 * 2;
        struct mk_store_state st;
        struct mk_bytes fact;

        assert_int_equal(mk_store_put(g, NULL, "fact", MK_BYTES(bytes, sizeof bytes)), 0);
        assert_int_equal(mk_store_set_term(g, NULL, 9, 9), 0);
        for (; e.index < 5 + k / 2; e.index++) {
            assert_int_equal(mk_store_append(g, NULL, &e), 0);
            world_run(w, 20);
        }
        assert_int_equal(mk_store_set_snapshot(g, NULL, 4, MK_BYTES("old", 3), 4, false), 0);
        settle(w);
        assert_int_equal(mk_store_drop_log(g), 0);
        if (snapshot != 0)
            assert_int_equal(mk_store_set_snapshot(g, NULL, 2, MK_BYTES("new", 3), 3, true), 0);
        settle(w);
        world_crash(w, 0);
        g = mk_store_group(restart(w)->store, &id);
        mk_store_state(g, &st);
        assert_string_equal(mk_store_damage(g), "");
        assert_true(st.term == 0 && st.snapshot_index == snapshot && st.last_index == snapshot);
        assert_int_equal(mk_store_get(g, &fact, "fact"), 0);
        assert_int_equal(fact.n, sizeof bytes);
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slots_are_used_again),
        cmocka_unit_test(waits_are_told_once_in_order),
        cmocka_unit_test(a_failed_write_is_the_end),
        cmocka_unit_test(what_a_failed_sync_left_in_the_cache_is_made_durable),
        cmocka_unit_test(wrong_calls_are_refused),
        cmocka_unit_test(reading_changes_nothing),
        cmocka_unit_test(a_turn_is_one_write),
        cmocka_unit_test(a_deferred_write_delays_no_other_record),
        cmocka_unit_test(a_write_is_deferred_only_once),
        cmocka_unit_test(a_group_that_is_not_run_does_not_pin_the_log),
        cmocka_unit_test(entries_that_are_written_again_do_not_pin_the_log),
        cmocka_unit_test(a_dropped_log_keeps_its_facts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
