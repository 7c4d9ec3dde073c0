/* test_store_presence.c - a store whose real files are deleted or replaced while it is open. */
#include "unit.h"

#include "store/presence.h"
#include "store/store_int.h"

#include <mosaik/loop.h>

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utime.h>

#define PATIENCE_MS 60000u
#define ENTRY_BYTES 600000u /* two do not fit into the first slot */

static const struct mk_id group_id = {{1}};

static struct scene {
    char folder[64];
    struct mk_env *env;
    struct mk_store *store;
    struct mk_store_group *group;
    uint64_t lsn;
    unsigned lost, rewritten, damaged, finished, closed;
    bool has_copies;
} scene;

static bool has_copies(void *arg)
{
    (void)arg;
    return scene.has_copies;
}

static void on_lost(void *arg, const char *why)
{
    (void)arg;
    (void)why;
    scene.lost++;
}

static void on_rewritten(void *arg, const char *path)
{
    (void)arg;
    (void)path;
    scene.rewritten++;
}

static void on_damage(void *arg, const char *why, bool in_log)
{
    (void)arg;
    assert_non_null(strstr(why, ".snap was"));
    assert_false(in_log);
    scene.damaged++;
}

static void on_finished(void *arg, int status, const struct mk_snap_info *info)
{
    (void)arg;
    (void)info;
    assert_int_equal(status, 0);
    scene.finished++;
}

static void on_closed(void *arg)
{
    (void)arg;
    scene.closed++;
}

static bool is_counted(void *count)
{
    return *(unsigned *)count > 0;
}

static void await(unsigned *count)
{
    assert_true(mk_loop_run_until(scene.env, is_counted, count, PATIENCE_MS));
    *count = 0;
}

static bool is_durable(void *arg)
{
    (void)arg;
    return mk_store_durable(scene.store) >= scene.lsn;
}

static const char *at(const char *path)
{
    static char whole[2][256];
    static unsigned next;

    (void)snprintf(whole[++next % 2], sizeof *whole, "%s/%s", scene.folder, path);
    return whole[next % 2];
}

static int open_store(bool lean)
{
    static const struct mk_presence_cbs cbs = {has_copies, on_lost, on_rewritten};
    struct mk_fault fault;
    int rv;

    assert_int_equal(mk_loop_open(&scene.env, at("state"), &fault), 0);
    rv = mk_store_open(scene.env, &scene.store, &(struct mk_store_options){.lean = lean}, &fault);
    if (rv != 0) {
        mk_loop_free(scene.env);
        return rv;
    }
    scene.group = mk_store_group(scene.store, &group_id);
    mk_store_on_damage(scene.group, on_damage, NULL);
    mk_presence_watch(scene.store, &cbs, NULL);
    return 0;
}

static void close_store(void)
{
    mk_store_close(scene.store, on_closed, NULL);
    await(&scene.closed);
    mk_loop_free(scene.env);
}

static void append(size_t n)
{
    static const uint8_t bytes[ENTRY_BYTES];
    const struct mk_store_entry e = {scene.group->last + 1, 1, 1, MK_BYTES(bytes, n)};

    assert_int_equal(mk_store_append(scene.group, &scene.lsn, &e), 0);
    assert_true(mk_loop_run_until(scene.env, is_durable, NULL, PATIENCE_MS));
}

static void take_snapshot(void)
{
    struct mk_snap_writer *w;

    assert_int_equal(mk_snap_create(scene.group, &w, 1), 0);
    mk_snap_put(w, MK_BYTES("state", 5), NULL);
    mk_snap_finish(w, NULL, on_finished, NULL);
    await(&scene.finished);
    assert_int_equal(mk_store_set_snapshot(scene.group, &scene.lsn, 1, MK_BYTES("", 0), 1, false),
                     0);
    assert_true(mk_loop_run_until(scene.env, is_durable, NULL, PATIENCE_MS));
}

static int set_up(void **state)
{
    (void)state;
    scene = (struct scene){"/tmp/coalition-presence-XXXXXX", .has_copies = true};
    assert_non_null(mkdtemp(scene.folder));
    assert_int_equal(open_store(false), 0);
    append(ENTRY_BYTES);
    append(ENTRY_BYTES);
    assert_true(scene.store->segment > 1);
    assert_null(mk_presence_settle(scene.store));
    return 0;
}

static int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *walk)
{
    (void)st;
    (void)kind;
    (void)walk;
    return remove(path);
}

static void remove_tree(const char *path)
{
    assert_int_equal(nftw(path, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static int tear_down(void **state)
{
    (void)state;
    close_store();
    remove_tree(scene.folder);
    return 0;
}

static void expect_loss(const char *why)
{
    const char *said = mk_presence_settle(scene.store);

    assert_non_null(said);
    assert_non_null(strstr(said, why));
    assert_int_equal(mk_store_put(scene.group, NULL, "vote", MK_BYTES("x", 1)), MK_EIO);
    await(&scene.lost);
    close_store();
}

static void expect_last(uint64_t index)
{
    assert_int_equal(open_store(false), 0);
    assert_int_equal(scene.group->last, index);
    assert_string_equal(mk_store_damage(scene.group), "");
}

static void test_an_older_slot_is_deleted(void **state)
{
    (void)state;
    assert_int_equal(unlink(at("state/log/000001.seg")), 0);
    expect_loss("log/000001.seg was deleted");
    expect_last(0);
    assert_int_equal(access(at("state/damaged/000002.seg"), F_OK), 0);
}

static void test_an_older_slot_is_emptied(void **state)
{
    (void)state;
    assert_int_equal(truncate(at("state/log/000001.seg"), 0), 0);
    expect_loss("log/000001.seg was replaced");
    expect_last(0);
}

/* Its checksums are valid, and it lacks an acknowledged entry. */
static void test_an_older_copy_takes_its_place(void **state)
{
    (void)state;
    assert_int_equal(mk_store_copy(scene.group, "older"), 0);
    append(1);
    assert_int_equal(rename(at("state"), at("own")), 0);
    assert_int_equal(rename(at("own/older"), at("state")), 0);
    expect_loss("the data directory was replaced");
    expect_last(0);
}

static void test_a_new_node_in_its_place_is_left_alone(void **state)
{
    (void)state;
    scene.has_copies = false;
    remove_tree(scene.folder);
    assert_int_equal(mkdir(scene.folder, 0700), 0);
    expect_loss("the data directory was deleted");
    assert_int_not_equal(access(at("state"), F_OK), 0);
    expect_last(0);
}

static void test_an_older_copy_of_the_whole_folder_takes_its_place(void **state)
{
    char moved[sizeof scene.folder + 32], older[sizeof moved + 32];

    (void)state;
    (void)snprintf(moved, sizeof moved, "%s.moved", scene.folder);
    (void)snprintf(older, sizeof older, "%s/state/older", moved);
    assert_int_equal(mk_store_copy(scene.group, "older"), 0);
    append(1);
    assert_int_equal(rename(scene.folder, moved), 0);
    assert_int_equal(mkdir(scene.folder, 0700), 0);
    assert_int_equal(rename(older, at("state")), 0);
    expect_loss("the data directory was replaced");
    remove_tree(moved);
    expect_last(0);
}

static void test_the_only_copy_is_kept(void **state)
{
    (void)state;
    scene.has_copies = false;
    assert_int_equal(rename(at("state/log/000001.seg"), at("moved")), 0);
    expect_loss("was deleted or moved");
    assert_int_equal(open_store(false), MK_ECORRUPT);
    assert_int_equal(rename(at("moved"), at("state/log/000001.seg")), 0);
    expect_last(2);
}

static void test_what_is_in_memory_is_written_again(void **state)
{
    (void)state;
    take_snapshot();
    assert_int_equal(unlink(at("state/log/key")), 0);
    assert_int_equal(unlink(at("state/log/top")), 0);
    remove_tree(at("state/snap"));
    await(&scene.damaged);
    assert_int_equal(scene.rewritten, 2);
    take_snapshot();
    append(1);
    assert_int_equal(scene.lost, 0);
    close_store();
    expect_last(3);
}

static void test_its_own_changes_are_no_loss(void **state)
{
    (void)state;
    for (uint64_t i = 0; i < 40; i++) {
        append(ENTRY_BYTES);
        if (i % 10 == 0)
            assert_int_equal(mk_store_drop_log(scene.group), 0);
        assert_null(mk_presence_settle(scene.store));
    }
}

/* Under load, a slot is freed, written and closed again between two looks. */
static void test_a_slot_that_was_used_again_is_no_loss(void **state)
{
    (void)state;
    for (uint64_t i = 1; i <= 240; i++) {
        append(ENTRY_BYTES);
        if (i % 20 == 0) {
            assert_null(mk_presence_settle(scene.store));
            assert_int_equal(mk_store_drop_log(scene.group), 0);
        }
    }
}

static void test_a_slot_with_another_date_is_no_loss(void **state)
{
    (void)state;
    assert_int_equal(utime(at("state/log/000001.seg"), &(struct utimbuf){1, 1}), 0);
    assert_null(mk_presence_settle(scene.store));
}

static void test_a_lean_store_holds_no_entry(void **state)
{
    (void)state;
    close_store();
    assert_int_equal(open_store(true), 0);
    assert_int_equal(scene.group->n_kept, 2);
    assert_null(scene.group->kept[1].p);
    close_store();
    assert_int_equal(truncate(at("state/log/000001.seg"), ENTRY_BYTES / 2), 0);
    assert_int_equal(open_store(true), MK_ECORRUPT);
    remove_tree(at("state"));
    expect_last(0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_an_older_slot_is_deleted, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_older_slot_is_emptied, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_older_copy_takes_its_place, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_new_node_in_its_place_is_left_alone, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_an_older_copy_of_the_whole_folder_takes_its_place,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_only_copy_is_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_what_is_in_memory_is_written_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_its_own_changes_are_no_loss, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_slot_that_was_used_again_is_no_loss, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_slot_with_another_date_is_no_loss, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_lean_store_holds_no_entry, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
