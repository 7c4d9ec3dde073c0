/* Each condition for closing a retired copy or deleting its log: a case changes a few facts of one
 * that may go. test/sim/scenario_freed.c has the same with running nodes. */
#include "unit.h"

#include "node/host/freeing.h"

#define WORKING               \
    {.is_here = true,         \
     .is_founded = true,      \
     .has_leader = true,      \
     .relies_on_state = true, \
     .has_snapshot = true,    \
     .has_files = true,       \
     .has_all_members = true}

static struct mk_freeing_facts f;

/* The changes are assignments to f. */
#define EXPECT(obstacle, ...) \
    assert_int_equal((f = safe, __VA_ARGS__, mk_freeing_obstacle(&f)), MK_OBSTACLE_##obstacle)

static void expect_working_successor(struct mk_freeing_facts safe)
{
    assert_int_equal(mk_freeing_obstacle(&safe), MK_OBSTACLE_NONE);
    EXPECT(NO_SUCCESSOR, f.next.is_here = false);
    EXPECT(SUCCESSOR_DOWN, f.next.is_founded = false);
    EXPECT(SUCCESSOR_DOWN, f.next.has_leader = false);
    EXPECT(SUCCESSOR_DOWN, f.next.relies_on_state = false);
    EXPECT(SUCCESSOR_DOWN, f.next.is_blocked = true);
}

static void expect_needless(struct mk_freeing_facts safe)
{
    expect_working_successor(safe);
    EXPECT(SUCCESSOR_DOWN, f.next.is_damaged = true);
    EXPECT(CONFLICT, f.has_conflict = true);
    EXPECT(ABSENT_MEMBER, f.next.has_all_members = false, f.absent_ms = MK_FREED_ABSENT_MS - 1);
    EXPECT(NONE, f.next.has_all_members = false, f.absent_ms = MK_FREED_ABSENT_MS);
}

static void a_carried_copy(void **state)
{
    const struct mk_freeing_facts safe = {MK_FREEING_CARRIED, .next = WORKING,
                                          .has_tombstone = true,
                                          .carried = {.is_certified = true, .has_leader = true}};

    (void)state;
    expect_needless(safe);
    EXPECT(STATE_MISSING, f.next.has_snapshot = false);
    EXPECT(STATE_MISSING, f.next.has_files = false);
    EXPECT(GRACE, f.when.grace_ms = 5, f.needless_ms = 4);
    EXPECT(NONE, f.when.grace_ms = 5, f.needless_ms = 5);
    EXPECT(UNCERTIFIED, f.carried.is_certified = false, f.needless_ms = UINT64_MAX);
    EXPECT(READERS, f.carried.has_readers = true, f.needless_ms = MK_FREED_READERS_MS - 1);
    EXPECT(NONE, f.carried.has_readers = true, f.needless_ms = MK_FREED_READERS_MS);
    EXPECT(NO_TOMBSTONE, f.has_tombstone = false);
    EXPECT(NONE, f.has_tombstone = false, f.carried.has_leader = false);
    EXPECT(NONE, f.has_tombstone = false, f.needless_ms = MK_FREED_READERS_MS);
}

static void whether_its_log_stays(void **state)
{
    const struct mk_freeing_facts kept = {MK_FREEING_CARRIED,
                                          .when = {.keep_ms = 1, .keep_bytes = 9},
                                          .carried = {.has_entries = true, .snapshot_bytes = 9}};

    (void)state;
    assert_true(mk_freeing_keeps_log(&kept));
    assert_false((f = kept, f.kind = MK_FREEING_KEPT_LOG, mk_freeing_keeps_log(&f)));
    assert_false((f = kept, f.when.keep_ms = 0, mk_freeing_keeps_log(&f)));
    assert_false((f = kept, f.carried.snapshot_bytes = 10, mk_freeing_keeps_log(&f)));
    assert_false((f = kept, f.carried.is_erasing = true, mk_freeing_keeps_log(&f)));
    assert_false((f = kept, f.carried.has_entries = false, mk_freeing_keeps_log(&f)));
}

static void a_kept_log(void **state)
{
    const struct mk_freeing_facts safe = {MK_FREEING_KEPT_LOG, .when.keep_ms = 5, .next = WORKING,
                                          .needless_ms = 5};

    (void)state;
    expect_working_successor(safe);
    assert_string_equal(mk_freeing_reason(&safe), "its time is over");
    EXPECT(STATE_MISSING, f.next.has_files = false);
    EXPECT(STATE_MISSING, f.next.has_snapshot = false, f.kept.may_hold_erased = true);
    EXPECT(STATE_MISSING, f.next.is_damaged = true, f.kept.is_damaged = true);
    EXPECT(GRACE, f.needless_ms = 4);
    EXPECT(SUCCESSOR_DOWN, f.next.has_leader = false, f.kept.is_superseded = true);
    EXPECT(SUCCESSOR_DOWN, f.next.has_leader = false, f.kept.is_in_the_way = true);
    EXPECT(NONE, f.needless_ms = 0, f.next.has_leader = false, f.kept.is_damaged = true);
    assert_string_equal(mk_freeing_reason(&f), "it is damaged");
    EXPECT(NONE, f.needless_ms = 0, f.next.has_leader = false, f.kept.may_hold_erased = true);
    assert_string_equal(mk_freeing_reason(&f), "its successor has erased data that it may hold");
    EXPECT(NONE, f.needless_ms = 0, f.kept.is_superseded = true);
    assert_string_equal(mk_freeing_reason(&f), "a later rotation has retired its successor");
    EXPECT(NONE, f.needless_ms = 0, f.kept.is_in_the_way = true);
    assert_string_equal(mk_freeing_reason(&f), "the next rotation needs its disk space");
}

static void a_copy_that_was_not_carried(void **state)
{
    const struct mk_freeing_facts safe = {
        MK_FREEING_RETIRED, .next = WORKING, .has_tombstone = true,
        .retired = {MK_FREED_MARKED_MS, MK_FREED_RETIRED_MS, .maps_fit = true}};

    (void)state;
    expect_needless(safe);
    EXPECT(NO_TOMBSTONE, f.has_tombstone = false);
    EXPECT(NEW_MARKER, f.retired.marked_ms--);
    EXPECT(GRACE, f.retired.effective_ms--);
    EXPECT(ONLY_COPY, f.retired.maps_fit = false);
}

static void an_abandoned_successor(void **state)
{
    const struct mk_freeing_facts safe = {MK_FREEING_ABANDONED, .has_tombstone = true,
                                          .abandoned.is_in_effect = true};

    (void)state;
    assert_int_equal(mk_freeing_obstacle(&safe), MK_OBSTACLE_NONE);
    EXPECT(NO_TOMBSTONE, f.has_tombstone = false);
    EXPECT(NOT_IN_EFFECT, f.abandoned.is_in_effect = false);
    EXPECT(HANDS_OVER, f.abandoned.hands_over = true);
    EXPECT(CONFLICT, f.has_conflict = true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_carried_copy), cmocka_unit_test(whether_its_log_stays),
        cmocka_unit_test(a_kept_log), cmocka_unit_test(a_copy_that_was_not_carried),
        cmocka_unit_test(an_abandoned_successor)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
