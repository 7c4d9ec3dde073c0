/* A deployment hands its state to the next one: through crashes at each step, with absent
 * members, and while a client with the first file writes and follows a feed. */
#include "carry_steps.h"
#include "group/core/order.h"

static void test_three_carries_keep_everything_and_clients_follow(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new(1, 3, majority);
        struct mk_feed_cursor first, second;

        execute(b, "bulk 1");
        execute(b, "bulk 2");
        assert_true(mk_feed_cursor(b->client.feed, &first));
        bed_carry_all(b, 0, THREE);
        assert_true(mk_feed_cursor(b->client.feed, &second));
        bed_carry_all(b, 1, THREE);
        bed_carry_all(b, 2, THREE);
        assert_int_equal(mk_map_count(mk_group_surfaces(bed_group(b, 0, 3)), 0), 128);
        bed_check_new_client(b, BED_CLIENT + 1, 0, NULL);
        bed_check_new_client(b, BED_CLIENT + 2, 0, &second);
        for (unsigned i = 0; i < 3; i++) { /* all drop the old deployments */
            b->members[i].oldest = 3;
            bed_reboot(b, i);
        }
        bed_await_client(b, 3);
        bed_check(b, 3);
        bed_check_new_client(b, BED_CLIENT + 3, 0, &first);
        bed_check_new_client(b, BED_CLIENT + 4, 3, &first);
        bed_free(b);
    }
}

/* --- crashes ---------------------------------------------------------------------------------- */

enum step { PROPOSED, APPLIED, COPYING, DERIVED, SIGNED, STORING, STARTED, LOGGED, STEPS };

struct victim {
    struct bed *b;
    unsigned member;
    enum step step;
};

static bool has_reached(void *arg)
{
    const struct victim *v = arg;
    const struct mk_group *g = bed_group(v->b, v->member, 1);
    const struct mk_carry_progress *p = &g->carry->p;
    const struct mk_carry_steps steps = mk_group_ancestry(g);
    const bool reached[STEPS] = {true,
                                 mk_state_retired(bed_group(v->b, v->member, 0)->st),
                                 p->copy != NULL && !p->trial && p->copy->bytes > 0,
                                 p->copy != NULL && p->copy->info.size > 0,
                                 p->has_signed,
                                 g->found.known,
                                 g->order.is_open,
                                 steps.n > 0 && steps.v[0].carried.some};

    for (enum step step = v->step; step < STEPS; step++) {
        if (reached[step])
            return true;
    }
    return false;
}

/* victims 3: all at once, when member 0 has reached the step. */
static void crash_at(uint64_t seed, bool majority, unsigned victim, enum step step, bool power_cut)
{
    struct bed *b = bed_new(seed, 3, majority);
    const struct mk_reference next = bed_reference(b, 1);
    const struct mk_retirement_marker marker = mk_carry_marker(&next);

    bed_prepare(b, THREE);
    bed_carry(b, 0);
    assert_true(world_run_until(b->w, has_reached, &(struct victim){b, victim % 3, step}, 20000));
    for (unsigned i = 0; i < 3; i++) {
        if (i == victim || victim == 3)
            (power_cut ? world_crash : world_kill)(b->w, i);
    }
    b->client.writes = false;
    world_run(b->w, world_chaos(b->w, 2) * 1500);
    for (unsigned i = 0; i < 3; i++) {
        if (!world_is_up(b->w, i))
            world_restart(b->w, i);
    }
    for (unsigned tries = 0; !world_run_until(b->w, is_retired, b, 1000); tries++) {
        assert_true(tries < 30);
        (void)bed_retire(b, 0, &marker, 2); /* as `rotate` does, if the marker was lost */
    }
    bed_await_client(b, 1);
    bed_check(b, 1);
    for (unsigned i = 0; i < 3; i++) /* nobody had to fetch the state from another */
        assert_int_equal(bed_group(b, i, 1)->found.raft_id,
                         bed_group(b, i, 1)->found.founding.raft_ids.v[i]);
    bed_free(b);
}

static void test_each_member_is_killed_at_each_step(void **state)
{
    uint64_t seed = 100;

    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        for (unsigned victim = 0; victim <= 3; victim++) {
            for (enum step step = 0; step < STEPS; step++) {
                crash_at(seed++, majority, victim, step, /* power_cut= */ false);
                crash_at(seed++, majority, victim, step, /* power_cut= */ true);
            }
        }
    }
}

static void test_a_command_whose_answer_was_lost_is_applied_once(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 16; seed++) {
        struct bed *b = bed_new(seed, 3, seed % 2);
        const uint64_t *count = bed_counters(bed_group(b, 0, 0));

        bed_prepare(b, THREE);
        while (*count <= b->client.count)
            assert_true(world_step(b->w));
        world_isolate(b->w, BED_CLIENT);
        bed_carry(b, 0);
        for (unsigned i = 0; i < 3; i++)
            bed_await_voter(b, i, 1);
        for (unsigned i = 0; i < 3; i++) { /* so only the successor can give the first answer */
            b->members[i].oldest = 1;
            bed_reboot(b, i);
        }
        world_heal(b->w);
        bed_await_client(b, 1);
        bed_check(b, 1);
        bed_free(b);
    }
}

/* --- absent members and lost disks ------------------------------------------------------------ */

static void test_an_absent_member_takes_its_seat_later(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 8; how++) {
        const bool is_off = (how & 2) != 0, old_is_dropped = (how & 4) != 0;
        struct bed *b = bed_new(how, 4, how % 2);

        if (is_off)
            world_kill(b->w, 3);
        bed_await_client(b, 0);
        bed_carry_all(b, 0, THREE);
        for (unsigned i = 0; i < 3 && old_is_dropped; i++) {
            b->members[i].oldest = 1;
            bed_reboot(b, i);
        }
        world_run(b->w, 5000);
        bed_release(b, 3);
        if (is_off)
            world_restart(b->w, 3);
        bed_check(b, 1);
        world_kill(b->w, 0); /* now its vote and signature are needed */
        bed_await_client(b, 1);
        bed_check(b, 1);
        bed_free(b);
    }
}

static void assert_is_in_order(const struct mk_surfaces *s, size_t count)
{
    struct mk_range_cursor cursor = {0};
    struct mk_bytes key, value;
    char last[32] = "", text[32];

    for (; mk_map_range_next(s, 0, &(struct mk_range){0}, &cursor, &key, &value); count--) {
        snprintf(text, sizeof text, "%.*s", (int)key.n - 1, (const char *)key.p + 1);
        assert_true(strcmp(last, text) < 0);
        memcpy(last, text, sizeof last);
    }
    assert_int_equal(count, 0);
}

/* The successor's log begins after the carried state, so an empty disk must fetch a snapshot. */
static void test_an_ordered_map_is_carried_and_fetched_by_an_empty_member(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new_of(1, 3, majority, toy_new_ordered);
        struct mk_id hashes[3];

        execute(b, "bulk 2");
        execute(b, "bulk 10");
        bed_carry_all(b, 0, THREE);
        world_crash(b->w, 2);
        world_lose_disk(b->w, 2);
        b->members[2].oldest = 1;
        world_restart(b->w, 2);
        execute(b, "set bulk-10-5x new");
        bed_await_client(b, 1);
        bed_check(b, 1);
        world_run(b->w, 1000);
        assert_true(mk_order_index(bed_group(b, 2, 1), MK_ORDER_SNAPSHOT) > 0);
        for (unsigned i = 0; i < 3; i++) {
            assert_is_in_order(mk_group_surfaces(bed_group(b, i, 1)), 129);
            hashes[i] = mk_trie_root(&bed_group(b, i, 1)->st->surfaces.v[0].map);
            assert_true(mk_id_eq(&hashes[i], &hashes[0]));
        }
        bed_free(b);
    }
}

static void test_no_raft_id_begins_twice(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 4; how++) {
        struct bed *b = bed_new(how, 3, how % 2);
        uint64_t used;

        bed_carry_all(b, 0, THREE);
        used = bed_group(b, 2, 1)->found.raft_id;
        world_crash(b->w, 2);
        if (how < 2) {
            b->members[2].loses_newest = true;
            world_restart(b->w, 2);
        } else { /* the old log is refilled first, so it has the marker again */
            world_lose_disk(b->w, 2);
            b->members[2].newest = 0;
            world_restart(b->w, 2);
            world_run(b->w, 10000);
            assert_true(mk_state_carries(bed_group(b, 2, 0)->st, NULL));
            bed_release(b, 2);
        }
        bed_check(b, 1);
        assert_int_not_equal(bed_group(b, 2, 1)->found.raft_id, used);
        bed_free(b);
    }
}

static void test_a_log_from_a_backup_does_not_vote_with_its_id_again(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);
    const struct mk_id old = bed_reference(b, 0).deployment;
    uint64_t used;

    (void)state;
    assert_int_equal(mk_stored_mark_old_log(world_node(b->w, 1), &old, NULL), 0);
    bed_reboot(b, 1); /* restored before the marker: that is forgotten once it has caught up */
    b->client.writes = false;
    bed_carry_all(b, 0, 3);
    world_run(b->w, 2000);
    assert_int_equal(mk_stored_mark_old_log(world_node(b->w, 2), &old, NULL), 0);
    used = bed_group(b, 2, 0)->found.raft_id;
    bed_reboot(b, 2);
    bed_release(b, 2);
    bed_check(b, 1);
    assert_int_not_equal(bed_group(b, 2, 1)->found.raft_id, used);
    bed_free(b);
}

static void test_a_member_without_room_is_not_ready(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);
    struct mk_carry_status s;

    (void)state;
    b->client.writes = false;
    world_disk_fail(b->w, 2, "snap/", MK_ENOSPACE, 1000);
    bed_release(b, 2);
    bed_prepare(b, 3);
    world_run(b->w, 1000);
    assert_true(mk_group_carry_status(bed_group(b, 2, 1), &s) && !s.ready);
    assert_non_null(strstr(s.why, "free some disk space"));
    bed_carry(b, 0);
    bed_await_client(b, 1);
    world_disk_fail(b->w, 2, NULL, 0, 0);
    bed_check(b, 1);
    bed_free(b);
}

static bool is_ready_with(struct bed *b, uint64_t used, uint64_t unused)
{
    struct mk_carry_status s;

    world_headroom(b->w, 2, (struct mk_headroom){used, unused, UINT64_MAX, UINT64_MAX});
    assert_true(mk_group_carry_status(bed_group(b, 2, 1), &s));
    assert_true(s.ready || strstr(s.why, "give it more memory") != NULL);
    return s.ready;
}

static void test_a_member_without_memory_is_not_ready_and_makes_no_copy(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);
    char command[32];

    (void)state;
    b->client.writes = false;
    for (unsigned i = 0; i < 200; i++) { /* about 50 kB */
        snprintf(command, sizeof command, "set k%u v", i);
        execute(b, command);
    }
    bed_prepare(b, THREE);
    assert_true(is_ready_with(b, 60000, 140000));
    assert_false(is_ready_with(b, 120000, 80000));   /* it would fit, and then refuse writes */
    assert_true(is_ready_with(b, 8000000, 2000000)); /* the copy makes no difference */
    assert_false(is_ready_with(b, 20000, 20000));
    bed_carry(b, 0);
    bed_await_client(b, 1);
    b->client.writes = false;
    world_run(b->w, 20000);
    assert_false(is_ready_with(b, 20000, 20000));
    world_headroom(b->w, 2, (struct mk_headroom){0, UINT64_MAX, UINT64_MAX, UINT64_MAX});
    bed_check(b, 1);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_three_carries_keep_everything_and_clients_follow),
        cmocka_unit_test(test_a_command_whose_answer_was_lost_is_applied_once),
        cmocka_unit_test(test_an_absent_member_takes_its_seat_later),
        cmocka_unit_test(test_an_ordered_map_is_carried_and_fetched_by_an_empty_member),
        cmocka_unit_test(test_no_raft_id_begins_twice),
        cmocka_unit_test(test_a_log_from_a_backup_does_not_vote_with_its_id_again),
        cmocka_unit_test(test_a_member_without_room_is_not_ready),
        cmocka_unit_test(test_a_member_without_memory_is_not_ready_and_makes_no_copy),
        cmocka_unit_test(test_each_member_is_killed_at_each_step),
    };

    if (getenv("CARRY_ONLY") != NULL)
        cmocka_set_test_filter(getenv("CARRY_ONLY"));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
