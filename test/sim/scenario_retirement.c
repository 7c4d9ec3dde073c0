/* A committee retires: who may say so, what writers and readers are told, early and late, and that
 * it stays so through power cuts, snapshots, a lost disk and another roster. */
#include "readers.h"

#include "state/retirement.h"
#include <coalition/retirement.h>
#include <mosaik/node.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct cluster *running(struct cluster_options o)
{
    struct cluster *c = cluster_new(&o);

    assert_true(cluster_until_ready(c, 5000));
    assert_int_equal(cluster_set(c, "k", "v", 3000), 0);
    assert_int_equal(cluster_command(c, 0, "tick 1", 3000), 0);
    world_run(c->w, 2500);
    return c;
}

/** Asks a follower, with the signatures of the first members, and lets a second pass. */
static int retire(struct cluster *c, struct mk_retirement_marker m, size_t signers)
{
    struct mk_peer_signature v[CLUSTER_MEMBERS_MAX];
    struct mk_buf message = {0};
    int rv;

    mk_retire_message(&message, &c->deployment, &m);
    for (size_t i = 0; i < signers; i++) {
        v[i].peer = c->keys[i].peer;
        mk_sign(&c->keys[i], mk_buf_bytes(&message), &v[i].signature);
    }
    mk_buf_done(&message);
    rv = mk_group_retire(cluster_group(c, cluster_follower(c)),
                         &(struct mk_retire){m, {v, signers}}, NULL);
    world_run(c->w, 1000);
    return rv;
}

static bool has_ended(void *reader)
{
    return ((struct reader *)reader)->failed != 0;
}

static void assert_told(struct reader *r)
{
    assert_true(world_run_until(r->c->w, has_ended, r, 8000));
    assert_int_equal(r->failed, MK_ERETIRED);
    r->failed = 0;
}

/** A reader that comes now learns of it, whichever way it reads. */
static void assert_newcomer_told(struct reader *r)
{
    struct call x = {0};

    r->map = reader_follow(r, CLUSTER_MAP);
    assert_told(r);
    r->ticks = reader_follow(r, CLUSTER_TICKS);
    assert_told(r);
    assert_int_equal(reader_get(r, &x, "k", 0), MK_ERETIRED);
    reader_free(r);
}

static void test_a_majority_retires_it_once(void **state)
{
    struct cluster *c = running((struct cluster_options){.seed = 1});
    struct mk_retirement_marker m = coa_rotation(
        coa_at_sequence(0), (struct mk_component_ref){.role = MK_STR("next"), .stable_id = {{7}}});
    struct reader *r = reader_new(c, READER_NODE);
    struct call x = {0};

    (void)state;
    r->map = reader_follow(r, CLUSTER_MAP);
    assert_int_equal(retire(c, m, 1), MK_EREFUSED);
    assert_int_equal(retire(c, (struct mk_retirement_marker){.reason = m.reason}, 2),
                     MK_EMALFORMED);
    assert_int_equal(cluster_set(c, "k", "w", 3000), 0);
    assert_int_equal(retire(c, m, 2), 0);
    assert_told(r);
    assert_non_null(strstr(r->why, "retired, replacement next 0700"));
    assert_int_equal(reader_execute(r, &x, "set k x", MK_WANT_CERTIFIED), MK_ERETIRED);
    assert_non_null(strstr(x.text, "retired, replacement next 0700"));
    assert_int_equal(reader_execute(r, &x, "add n", MK_WANT_COMMITTED), MK_ERETIRED);
    assert_int_equal(retire(c, m, 2), MK_EEXISTS);
    assert_int_equal(retire(c, coa_retired(coa_at_sequence(0)), 3), MK_EREFUSED);
    assert_string_equal(cluster_value(c, 0, "k"), "w");
    reader_free(r);
    cluster_free(c);
}

static void test_keys_are_read_until_it_takes_effect(void **state)
{
    struct cluster *c = running((struct cluster_options){.seed = 2});
    uint64_t at_ms = mk_wall_ms(world_node(c->w, 0)) + 60000;
    struct reader *r = reader_new(c, READER_NODE);
    struct mk_group_status st;
    struct call x = {0};

    (void)state;
    assert_int_equal(retire(c, coa_retired(coa_at_timestamp(at_ms)), 2), 0);
    world_run(c->w, 20000);
    assert_int_equal(cluster_set(c, "k", "w", 3000), MK_ERETIRED);
    assert_int_equal(reader_get(r, &x, "k", 8000), 0);
    assert_int_equal(reader_query(r, &x, "get k", true), 0);
    world_run(c->w, 70000);
    assert_int_equal(reader_query(r, &x, "get k", true), MK_ERETIRED);
    assert_newcomer_told(r);
    cluster_status(c, 0, &st);
    assert_in_range(st.time_ms, at_ms, at_ms + 5000);
    cluster_free(c);
}

static void test_it_outlasts_snapshots_power_cuts_and_members(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 4; seed++) {
        struct cluster *c =
            running((struct cluster_options){.seed = seed, .snapshot_entries = seed % 2 * 8});
        struct mk_group_status before, after;

        assert_int_equal(retire(c, coa_retired(coa_at_sequence(seed)), 2), 0);
        cluster_status(c, 0, &before);
        for (unsigned i = 0; i < 40; i++)
            assert_int_equal(cluster_set(c, "k", "w", 3000), MK_ERETIRED);
        world_run(c->w, 1000);
        for (unsigned i = 0; i < 3; i++)
            world_crash(c->w, i);
        world_restart(c->w, 0);
        world_restart(c->w, 1);
        cluster_lose_disk(c, 2);
        assert_true(cluster_until_ready(c, 10000));
        assert_true(cluster_until_state(c, 2, MK_GROUP_FOLLOWING, 20000));
        assert_true(cluster_until_settled(c, 20000));
        cluster_status(c, 0, &after);
        assert_int_equal(after.snapshot > before.applied, seed % 2);
        assert_int_equal(cluster_command(c, 2, "tick 2", 3000), MK_ERETIRED);
        assert_newcomer_told(reader_new(c, READER_NODE));
        assert_int_equal(cluster_propose(c, 6), 0);
        world_run(c->w, 3000);
        assert_newcomer_told(reader_new(c, READER_NODE + 1));
        cluster_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_majority_retires_it_once),
        cmocka_unit_test(test_keys_are_read_until_it_takes_effect),
        cmocka_unit_test(test_it_outlasts_snapshots_power_cuts_and_members),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
