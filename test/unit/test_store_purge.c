/* test_store_purge.c - a purge removes dead entries from the log's files, and loses no live one,
 * whenever the power fails. */
#include "store_bed.h"

#define SEEDS 40u
#define SECRET "hunter2-hunter2"
#define ERASING GROUPS /* a group beside those of the model */

struct purge {
    struct mk_store_wait wait;
    bool done;
    int status;
};

static void purged(struct mk_store_wait *w, int status)
{
    struct purge *p = mk_container_of(w, struct purge, wait);

    p->done = true;
    p->status = status;
}

static bool is_done(void *arg)
{
    return ((const struct purge *)arg)->done;
}

static int purge(struct world *w, struct node *n)
{
    struct purge p = {{purged}};

    mk_store_purge(n->store, &p.wait);
    assert_true(world_run_until(w, is_done, &p, 10000));
    return p.status;
}

struct scan {
    struct world *w;
    struct node *n;
    unsigned found;
};

static void scan_file(void *arg, const char *name)
{
    struct scan *s = arg;
    struct mk_buf file = {0};
    char path[64];

    (void)snprintf(path, sizeof path, "log/%s", name);
    assert_int_equal(world_disk_read(s->w, 0, path, &file), 0);
    mk_frames_decrypt(file.p, file.n, s->n->env);
    s->found += file.n > 0 && memmem(file.p, file.n, SECRET, strlen(SECRET)) != NULL;
    mk_buf_done(&file);
}

static unsigned files_with_secret(struct world *w, struct node *n)
{
    struct scan s = {w, n};

    assert_int_equal(mk_dir_list(n->env, "log", scan_file, &s), 0);
    return s.found;
}

static struct mk_store_group *group_of(struct node *n, unsigned k)
{
    const struct mk_id id = group_id(k);

    return mk_store_group(n->store, &id);
}

static void put_text(struct mk_store_group *g, uint64_t index, const char *text)
{
    const struct mk_store_entry e = {index, 1, 1, MK_BYTES(text, strlen(text))};

    assert_int_equal(mk_store_append(g, NULL, &e), 0);
}

/* Group 0 keeps few entries, so slots are used again. Group 2 is idle, and holds old ones. */
static void put_others(struct world *w, struct node *n, size_t bytes)
{
    const struct model_group *g = &model.now[0];

    put_entry(w, n->store, 0, g->last + 1, bytes);
    if (g->last % 8 == 0)
        put_snapshot(n->store, 0, g->last, g->last - 2, /* void_log= */ false);
    if (world_workload(w, 30) == 0)
        put_entry(w, n->store, 2, model.now[2].last + 1, 50);
    if (world_workload(w, 10) == 0)
        put_fact(w, n->store, 1);
}

/* It ends up below a snapshot, in a replaced tail, in an old fact and in a removed group. */
static void bury_secret(struct world *w, struct node *n)
{
    struct mk_store_group *g = group_of(n, ERASING);

    put_entry(w, n->store, 2, 1, 50);
    put_text(group_of(n, ERASING + 1), 1, SECRET);
    for (uint64_t i = 1; i <= 60; i++) {
        put_text(g, i, i == 57 ? "kept" : SECRET);
        put_others(w, n, (size_t)world_workload(w, 50000));
        assert_int_equal(mk_store_put(g, NULL, "fact", MK_BYTES(SECRET, strlen(SECRET))), 0);
        world_run(w, 5);
    }
    put_text(g, 58, "kept");
    assert_int_equal(mk_store_put(g, NULL, "fact", MK_BYTES("kept", 4)), 0);
    assert_int_equal(mk_store_set_snapshot(g, NULL, 56, MK_BYTES("", 0), 57, false), 0);
    assert_int_equal(mk_store_remove(group_of(n, ERASING + 1), NULL), 0);
    settle(w);
    assert_true(files_with_secret(w, n) > 1);
}

static int count_kept(void *arg, const struct mk_store_entry *e)
{
    *(unsigned *)arg += mk_bytes_eq(e->bytes, MK_BYTES("kept", 4));
    return 0;
}

static struct node *crash(struct world *w, struct node *n, uint64_t seed)
{
    const uint64_t durable = mk_store_durable(n->store);
    struct mk_bytes fact;
    unsigned kept = 0;

    world_crash(w, 0);
    n = restart(w);
    assert_int_equal(mk_store_each_entry(group_of(n, ERASING), count_kept, &kept), 0);
    assert_int_equal(kept, 2);
    assert_int_equal(mk_store_get(group_of(n, ERASING), &fact, "fact"), 0);
    assert_memory_equal(fact.p, "kept", 4);
    check_prefix(n->store, durable, seed);
    return n;
}

static void a_purge_survives_a_crash_at_any_step(void **state)
{
    unsigned interrupted = 0;

    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct world *w = world_new(seed);
        struct node *n = boot(w);
        struct purge p = {{purged}};

        model_begin();
        bury_secret(w, n);
        mk_store_purge(n->store, &p.wait);
        for (uint64_t step = 0; step < seed * 4 && !p.done; step++) {
            if (step % 3 == 0)
                put_others(w, n, 20000);
            assert_true(world_step(w));
        }
        interrupted += !p.done;
        n = crash(w, n, seed);
        if (!p.done)
            assert_int_equal(purge(w, n), 0);
        n = crash(w, n, seed);
        assert_int_equal(files_with_secret(w, n), 0);
        world_free(w);
    }
    assert_in_range(interrupted, 5, SEEDS - 1);
}

static void a_full_disk_fails_the_purge_and_not_the_log(void **state)
{
    struct world *w = world_new(1);
    struct node *n = boot(w);

    (void)state;
    model_begin();
    bury_secret(w, n);
    world_disk_fail(w, 0, "purge.tmp", MK_ENOSPACE, 1);
    assert_int_equal(purge(w, n), MK_ENOSPACE);
    assert_true(files_with_secret(w, n) > 0);
    write_some(w, n, 2);
    assert_int_equal(mk_store_pending(n->store), 0);
    assert_int_equal(purge(w, n), 0);
    assert_int_equal(files_with_secret(w, crash(w, n, 1)), 0);
    world_free(w);
}

/* As a backup may copy them: the tail from before a purge, an older slot from after it. */
static void blanked_entries_are_never_recovered_as_live(void **state)
{
    struct world *w = world_new(2);
    struct node *n = boot(w);
    struct mk_buf blanked = {0};

    (void)state;
    model_begin();
    put_entry(w, n->store, 2, 1, 50);
    put_text(group_of(n, ERASING), 1, SECRET);
    settle(w);
    assert_int_equal(purge(w, n), 0);
    world_disk_copy(w, 1, 0, NULL);
    assert_int_equal(
        mk_store_set_snapshot(group_of(n, ERASING), NULL, 1, MK_BYTES("", 0), 2, false), 0);
    assert_int_equal(purge(w, n), 0);
    assert_int_equal(world_disk_read(w, 0, "log/000001.seg", &blanked), 0);
    world_crash(w, 0);
    world_disk_copy(w, 0, 1, NULL);
    world_disk_put(w, 0, "log/000001.seg", mk_buf_bytes(&blanked));
    world_restart(w, 0);
    assert_int_equal(((struct node *)world_state(w, 0))->rv, MK_ECORRUPT);
    mk_buf_done(&blanked);
    world_free(w);
}

/* Each purge makes a new file, so the numbers outgrow six digits. */
static void the_millionth_file_is_recovered(void **state)
{
    struct world *w = world_new(3);
    struct node *n = boot(w);
    struct mk_file *last;

    (void)state;
    model_begin();
    bury_secret(w, n);
    assert_int_equal(mk_file_open(n->env, &last, "log/999999.seg", MK_OPEN_CREATE), 0);
    mk_file_close(last);
    assert_int_equal(mk_dir_sync(n->env, "log"), 0);
    n = crash(w, n, 3);
    assert_int_equal(purge(w, n), 0);
    assert_int_equal(files_with_secret(w, crash(w, n, 3)), 0);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_purge_survives_a_crash_at_any_step),
        cmocka_unit_test(a_full_disk_fails_the_purge_and_not_the_log),
        cmocka_unit_test(blanked_entries_are_never_recovered_as_live),
        cmocka_unit_test(the_millionth_file_is_recovered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
