/* The file store (spec/files.md) while members join or are replaced, and across a rotation. */
#include "files_steps.h"
#include "group/core/wake.h"
#include "group/files/parts.h"
#include "group/group_int.h"
#include "group/roster/roster.h"
#include "state/image.h"

#include <internal/hosted.h>
#include <mosaik/member.h>

#include <internal/freed.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static bool names_files(void *bed)
{
    return files_status(bed, 3).files > 0;
}

static bool is_ready(void *bed)
{
    return mk_node_ready(((struct files_bed *)bed)->members[3].node, NULL);
}

static void test_a_standby_is_ready_once_it_has_all_files(void **state)
{
    struct files_bed *b = three(50);
    const struct mk_id deployment = files_group(b, 0)->deployment;
    const size_t n = 40;

    (void)state;
    for (size_t i = 0; i < n; i++)
        files_attach(b, i < 3 ? 3 * MIB : i);
    world_link(b->w, WORLD_ALL, 3, (struct world_link){20000, 21000, 0, 250000});
    files_join(b, 3);
    for (unsigned i = 0; i < 4; i++)
        mk_hosted_set_standby(b->members[i].node, &deployment, &b->peers[3], 1);
    assert_true(world_run_until(b->w, names_files, b, FILES_PATIENCE_MS));
    world_run(b->w, 1000);
    assert_false(is_ready(b));
    assert_true(world_run_until(b->w, is_ready, b, 3 * FILES_PATIENCE_MS));
    assert_int_equal(files_status(b, 3).missing, 0);
    assert_int_equal(files_status(b, 3).files, n);
    files_bed_free(b);
}

static void grow_log(struct files_bed *b)
{
    const struct files_file f = files_make(b, 1);

    for (unsigned i = 0; i < 400; i++)
        files_command(b, 0, i % 2 == 0 ? FILES_EXPECT : FILES_REMOVE, &f);
}

static void assert_ready_only_when_caught_up(struct files_bed *b, unsigned member)
{
    const uint64_t written = mk_state_index(files_group(b, files_leader(b))->st);
    const uint64_t end_ns = mk_now(world_node(b->w, 0)) + FILES_PATIENCE_MS * MK_MS;

    while (b->members[member].node == NULL || !mk_node_ready(b->members[member].node, NULL))
        assert_true(world_step(b->w) && mk_now(world_node(b->w, 0)) < end_ns);
    assert_true(mk_state_index(files_group(b, member)->st) >= written);
}

/* A new standby, one that was away, and a voter that was away. */
static void test_no_member_is_ready_before_it_has_the_log(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 8; how++) {
        struct files_bed *b = files_bed_new(how, (struct files_options){3, .no_files = how % 2});
        const struct mk_id deployment = files_group(b, 0)->deployment;

        grow_log(b);
        files_join(b, 3);
        for (unsigned i = 0; i < 4; i++)
            mk_hosted_set_standby(b->members[i].node, &deployment, &b->peers[3], 1);
        assert_ready_only_when_caught_up(b, 3);
        world_kill(b->w, 3);
        grow_log(b);
        world_restart(b->w, 3);
        mk_hosted_set_standby(b->members[3].node, &deployment, &b->peers[3], 1);
        assert_ready_only_when_caught_up(b, 3);
        world_kill(b->w, 2);
        grow_log(b);
        world_restart(b->w, 2);
        assert_ready_only_when_caught_up(b, 2);
        files_bed_free(b);
    }
}

static bool third_is_ready(void *bed)
{
    return mk_node_ready(((struct files_bed *)bed)->members[2].node, NULL);
}

/* The lost files are asked for first, and must not hold up the others. */
static void test_a_lost_disk_is_refilled_with_many_files(void **state)
{
    struct files_bed *b = three(56);
    const unsigned n = 1000, lost = 100;

    (void)state;
    world_crash(b->w, 2);
    for (unsigned i = 0; i < n; i++) {
        const struct files_file f = files_make(b, 100);

        if (i >= lost)
            assert_int_equal(
                mk_filestore_save(world_node(b->w, 0), &files_group(b, 0)->deployment, f.content),
                0);
        files_command(b, 0, FILES_COMMIT, &f);
    }
    world_lose_disk(b->w, 2);
    world_restart(b->w, 2);
    assert_true(world_run_until(b->w, third_is_ready, b, FILES_PATIENCE_MS));
    assert_int_equal(files_status(b, 2).files, n);
    assert_int_equal(files_status(b, 2).missing, lost);
    assert_int_equal(files_status(b, 2).lost, lost);
    files_bed_free(b);
}

/* The fetching member is needed for a majority, and all its links are slow. */
static void test_commits_go_on_while_a_voter_fetches(void **state)
{
    struct files_bed *b = three(51);
    const struct files_file filler = files_make(b, 1);
    struct files_file files[4];
    uint64_t term, slowest = 0;

    (void)state;
    world_crash(b->w, 2);
    for (size_t i = 0; i < MK_COUNT(files); i++)
        files[i] = files_attach(b, 4 * MIB);
    world_crash(b->w, 1);
    world_link(b->w, 0, 2, (struct world_link){20000, 21000, 0, 500000});
    world_restart(b->w, 2);
    files_command(b, 0, FILES_EXPECT, &filler);
    term = mk_consensus_term(files_group(b, 0)->drive.raft);
    for (unsigned i = 0; i < 10; i++) {
        const uint64_t began = world_time(b->w);

        files_command(b, 0, i % 2 == 0 ? FILES_REMOVE : FILES_EXPECT, &filler);
        slowest = mk_max(slowest, world_time(b->w) - began);
    }
    assert_true(files_status(b, 2).missing > 0);
    assert_in_range(slowest, 0, 1500);
    for (size_t i = 0; i < MK_COUNT(files); i++)
        files_await_holders(b, 4, &files[i]);
    assert_int_equal(mk_consensus_term(files_group(b, 0)->drive.raft), term);
    files_bed_free(b);
}

static void test_members_are_replaced_one_after_the_other(void **state)
{
    struct files_bed *b = files_bed_new(52, (struct files_options){.members = 1});
    const struct files_file f = files_attach(b, 4 * MIB);

    (void)state;
    world_link(b->w, WORLD_ALL, WORLD_ALL, (struct world_link){100, 400, 0, 500000});
    for (unsigned i = 1; i < 4; i++) {
        files_join(b, i);
        world_run(b->w, 1000);
        assert_int_equal(files_propose(b, 1u << i, NULL), 0);
        assert_true(files_await_roster(b, i, 1u << i, FILES_PATIENCE_MS));
        world_crash(b->w, i - 1);
        files_await_holders(b, 1u << i, &f);
    }
    files_bed_free(b);
}

static void test_the_only_holder_leaves_only_if_it_is_gone(void **state)
{
    struct files_bed *b = three(53);
    const struct files_file f = files_attach(b, 4 * MIB);
    struct mk_fault why;

    (void)state;
    files_await_holders(b, ALL, &f);
    for (unsigned i = 0; i < 2; i++) {
        world_kill(b->w, i);
        world_disk_remove(b->w, i, files_path(b, &f).text);
        world_disk_capacity(b->w, i, world_disk_used(b->w, i, "") + 2 * MIB);
        world_restart(b->w, i);
    }
    world_run(b->w, 10000);
    assert_int_equal(files_propose(b, 3, &why), MK_EREFUSED);
    assert_non_null(strstr(why.text, "only copy"));
    world_crash(b->w, 2);
    world_run(b->w, 20000);
    assert_int_equal(files_propose(b, 3, NULL), 0);
    assert_true(files_await_roster(b, 0, 3, FILES_PATIENCE_MS));
    /* If it returns after all, it still serves the file. */
    world_disk_capacity(b->w, 0, 0);
    world_restart(b->w, 2);
    files_await_holders(b, 1, &f);
    files_bed_free(b);
}

static void test_a_lost_file_holds_up_no_roster_change(void **state)
{
    struct files_bed *b = three(54);
    const struct files_file f = files_make(b, KIB);

    (void)state;
    files_command(b, 0, FILES_COMMIT, &f);
    world_run(b->w, 1000);
    assert_int_equal(files_propose(b, 3, NULL), 0);
    assert_true(files_await_roster(b, 0, 3, FILES_PATIENCE_MS));
    files_bed_free(b);
}

static struct files_bed *four_on_simplex(uint64_t seed)
{
    return files_bed_new(seed,
                         (struct files_options){.members = 4, .trust = {MK_TRUST_MAJORITY, 1}});
}

static void test_withholding_files_does_not_keep_a_liar_on_the_roster(void **state)
{
    (void)state;
    for (enum files_lie lie = FILES_SILENT; lie <= FILES_BUSY; lie++) {
        struct files_bed *b = four_on_simplex(55);

        files_make_liar(b, 3, lie);
        for (unsigned i = 0; i < (lie == FILES_SILENT ? 16u : 1u); i++) {
            const struct files_file f = files_make(b, MIB);

            files_command(b, 0, FILES_COMMIT, &f);
        }
        world_run(b->w, 60000);
        assert_int_equal(files_propose(b, 7, NULL), MK_EREFUSED);
        world_run(b->w, 70000);
        assert_int_equal(files_propose(b, 7, NULL), 0);
        assert_true(files_await_roster(b, 0, 7, FILES_PATIENCE_MS));
        files_bed_free(b);
    }
}

static void test_a_slow_only_holder_is_waited_for(void **state)
{
    struct files_bed *b = four_on_simplex(56);
    const struct files_file f = files_attach(b, 8 * MIB);

    (void)state;
    files_await_holders(b, 15, &f);
    world_link(b->w, WORLD_ALL, WORLD_ALL, (struct world_link){100, 400, 0, 40000});
    for (unsigned i = 0; i < 3; i++)
        lose_file(b, i, &f);
    world_run(b->w, 160000);
    assert_int_equal(files_propose(b, 7, NULL), MK_EREFUSED);
    files_await_holders(b, 15, &f);
    files_bed_free(b);
}

static void test_deleting_takes_the_word_of_a_quorum(void **state)
{
    struct files_bed *b = four_on_simplex(57);
    const struct files_file f = files_attach(b, KIB);
    const unsigned leader = files_leader(b);
    struct mk_filestore *s = files_store(b, (leader + 1) % 4);
    struct mk_file_summary *said[3];

    (void)state;
    files_await_holders(b, 15, &f);
    files_command(b, 0, FILES_REMOVE, &f);
    world_run(b->w, 3000);
    for (unsigned i = 0; i < 3; i++)
        said[i] = &mk_file_peer_find(s, &b->peers[(leader + 4 - i) % 4])->summary;
    said[1]->index = said[2]->index = UINT64_MAX; /* only the leader says that it is current */
    world_run(b->w, DELETED_MS);
    assert_int_not_equal(files_disk_used(b, (leader + 1) % 4), 0);
    said[1]->index = said[2]->index = said[0]->index;
    said[0]->index = UINT64_MAX;
    world_run(b->w, DELETED_MS);
    assert_int_equal(files_disk_used(b, (leader + 1) % 4), 0);
    files_bed_free(b);
}

static void test_a_successor_inherits_the_files(void **state)
{
    struct files_bed *b = three(55);
    const struct files_file f = files_attach(b, MIB);

    (void)state;
    files_await_holders(b, ALL, &f);
    files_carry(b);
    files_await_holders(b, ALL, &f);
    files_bed_free(b);
}

static void test_the_old_files_are_freed_only_once_the_successor_has_them(void **state)
{
    struct files_bed *b = three(56);
    const struct files_file f = files_attach(b, MIB);
    const struct mk_id old = files_group(b, 0)->deployment;
    struct mk_node *node = b->members[0].node;
    struct mk_buf content = {0};

    (void)state;
    files_await_holders(b, ALL, &f);
    world_disk_fail(b->w, 0, MK_FILE_FOLDER "/", MK_ENOSPACE, 1000);
    files_carry(b);
    world_run(b->w, 3000);
    assert_true(mk_node_free_carried(b->members[1].node, &old, (struct mk_freeing){0}));
    assert_false(mk_node_free_carried(node, &old, (struct mk_freeing){0}));
    world_disk_fail(b->w, 0, MK_FILE_FOLDER "/", MK_ENOSPACE, 0);
    files_await_holders(b, ALL, &f);
    assert_true(mk_node_free_carried(node, &old, (struct mk_freeing){0}));
    assert_int_equal(mk_filestore_load(node->env, &content, &old, &f.id), MK_ENOTFOUND);
    mk_buf_done(&content);
    files_await_holders(b, ALL, &f);
    files_bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_standby_is_ready_once_it_has_all_files),
        cmocka_unit_test(test_no_member_is_ready_before_it_has_the_log),
        cmocka_unit_test(test_a_lost_disk_is_refilled_with_many_files),
        cmocka_unit_test(test_commits_go_on_while_a_voter_fetches),
        cmocka_unit_test(test_members_are_replaced_one_after_the_other),
        cmocka_unit_test(test_the_only_holder_leaves_only_if_it_is_gone),
        cmocka_unit_test(test_a_lost_file_holds_up_no_roster_change),
        cmocka_unit_test(test_withholding_files_does_not_keep_a_liar_on_the_roster),
        cmocka_unit_test(test_a_slow_only_holder_is_waited_for),
        cmocka_unit_test(test_deleting_takes_the_word_of_a_quorum),
        cmocka_unit_test(test_a_successor_inherits_the_files),
        cmocka_unit_test(test_the_old_files_are_freed_only_once_the_successor_has_them),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
