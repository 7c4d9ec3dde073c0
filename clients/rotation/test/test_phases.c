/* test_phases.c - the phases of a rotation, and each condition between them. */
#include "rotation/phases.h"
#include "rotation/rotation.h"
#include "unit.h"

/* The changes are assignments to f. */
#define EXPECT(call, result, ...) \
    assert_int_equal((f = usual, __VA_ARGS__, call), ROTATION_##result)

/* In these tables, the row is the phase before, and the column the one after. */
static void the_command_takes_one_step_at_a_time_or_catches_up(void **state)
{
    static const char *const by_itself[] = {"xx....", ".xx...", "..xx..",
                                            "...xx.", "....xx", ".....x"};
    static const char *const by_nodes[] = {"......", "...x.x", "...x.x",
                                           "...x.x", "......", "......"};
    static const char phases[] = "012222223455"; /* by the steps that are done */

    (void)state;
    for (unsigned done = 0; done <= ROTATION_STEPS + 1; done++)
        assert_int_equal(rotation_phase_after(done), phases[done] - '0');
    for (unsigned from = 0; from <= ROTATION_PHASE_FINISHED; from++) {
        for (unsigned to = 0; to <= ROTATION_PHASE_FINISHED; to++) {
            assert_int_equal(rotation_may_pass(from, to, false), by_itself[from][to] == 'x');
            assert_int_equal(rotation_may_pass(from, to, true), by_nodes[from][to] == 'x');
        }
    }
}

static void a_node_never_goes_back_and_signs_only_when_ready(void **state)
{
    static const char *const phases[] = {"xxx.x", ".xx.x", "..xxx", "...xx", "....x"};
    static const char *const undoing[] = {"xx.x", ".xxx", "..xx", "...x"};

    (void)state;
    for (unsigned from = 0; from <= ROTATION_NODE_COMPLETE; from++) {
        for (unsigned to = 0; to <= ROTATION_NODE_COMPLETE; to++)
            assert_int_equal(rotation_node_may_pass(from, to), phases[from][to] == 'x');
    }
    for (unsigned from = 0; from <= ROTATION_UNDOING_CLOSED; from++) {
        for (unsigned to = 0; to <= ROTATION_UNDOING_CLOSED; to++)
            assert_int_equal(rotation_undoing_may_pass(from, to), undoing[from][to] == 'x');
    }
}

static void a_marker_decides_a_move(void **state)
{
    const struct rotation_move_facts usual = {.starts = true,
                                              .ends = true,
                                              .is_marked = true,
                                              .names_successor = true,
                                              .names_own = true};
    struct rotation_move_facts f;

    (void)state;
    assert_int_equal(rotation_move_phase_of(&usual), ROTATION_MOVE_SUCCEEDED);
    EXPECT(rotation_move_phase_of(&f), MOVE_ENDS_NOTHING, f.ends = false);
    EXPECT(rotation_move_phase_of(&f), MOVE_PENDING, f.is_marked = false);
    EXPECT(rotation_move_phase_of(&f), MOVE_RETIRED, f.names_successor = false);
    EXPECT(rotation_move_phase_of(&f), MOVE_RETIRED, f.starts = false, f.only_lists = true);
    EXPECT(rotation_move_phase_of(&f), MOVE_LOST, f.starts = false);
    EXPECT(rotation_move_phase_of(&f), MOVE_LOST, f.names_own = false);
}

static void a_seat_follows_the_old_committee(void **state)
{
    const struct rotation_seat_facts usual = {ROTATION_MOVE_SUCCEEDED};
    enum rotation_seat stored = ROTATION_SEAT_AS_PROPOSED;
    struct rotation_seat_facts f;

    (void)state;
    EXPECT(rotation_next_seat(stored, &f), SEAT_AS_PROPOSED, f.is_old_member = true);
    EXPECT(rotation_next_seat(stored, &f), SEAT_KEEPS_HOSTS, f.has_same_hosts = true);
    EXPECT(rotation_next_seat(stored, &f), SEAT_JOINS, f.has_same_hosts = f.is_old_member = true);
    EXPECT(rotation_next_seat(stored, &f), SEAT_KEEPS_HOSTS, f.carries = f.is_old_member = true);
    EXPECT(rotation_next_seat(stored, &f), SEAT_JOINS, f.awaits_old_seat = f.carries = true);
    EXPECT(rotation_next_seat(stored, &f), SEAT_AS_PROPOSED,
           f.awaits_old_seat = f.is_first_host = true);
    EXPECT(rotation_next_seat(stored, &f), SEAT_AS_PROPOSED, f.awaits_old_seat = true,
           f.phase = ROTATION_MOVE_PENDING);
    stored = ROTATION_SEAT_KEEPS_HOSTS;
    assert_int_equal(rotation_next_seat(stored, &usual), stored);
    EXPECT(rotation_next_seat(stored, &f), SEAT_JOINS, f.is_old_member = true);
    assert_int_equal(rotation_next_seat(ROTATION_SEAT_JOINS, &usual), ROTATION_SEAT_JOINS);
}

static void a_member_of_the_old_committee_does_not_take_the_operators_word(void **state)
{
    const struct rotation_completion_facts usual = {ROTATION_MOVE_PENDING,
                                                    .is_said_complete = true};
    struct rotation_completion_facts f;

    (void)state;
    assert_int_equal(rotation_check_complete(&usual), ROTATION_WAITS_NOT);
    EXPECT(rotation_check_complete(&f), WAITS_FOR_OPERATOR, f.is_said_complete = false);
    EXPECT(rotation_check_complete(&f), WAITS_FOR_MARKER, f.runs_old = true);
    EXPECT(rotation_check_complete(&f), WAITS_NOT, f.runs_old = f.is_outsider = true);
    EXPECT(rotation_check_complete(&f), WAITS_NOT, f.runs_old = true, f.is_said_complete = false,
           f.phase = ROTATION_MOVE_SUCCEEDED);
}

static void an_abandoned_successor_stays_until_its_marker_is_in_effect(void **state)
{
    const struct rotation_successor_facts usual = {.runs_here = true};
    struct rotation_successor_facts f;

    (void)state;
    assert_int_equal(rotation_successor_phase_of(&usual), ROTATION_SUCCESSOR_RUNNING);
    EXPECT(rotation_successor_phase_of(&f), SUCCESSOR_IN_GRACE, f.is_marked = true);
    EXPECT(rotation_successor_phase_of(&f), SUCCESSOR_NEEDLESS,
           f.is_marked = f.is_in_effect = true);
    EXPECT(rotation_successor_phase_of(&f), SUCCESSOR_NEEDLESS, f.runs_here = false);
    EXPECT(rotation_successor_phase_of(&f), SUCCESSOR_NEEDLESS, f.carries = true);
    EXPECT(rotation_successor_phase_of(&f), SUCCESSOR_NEEDLESS, f.is_elsewhere = true);
    EXPECT(rotation_successor_phase_of(&f), SUCCESSOR_NEEDLESS, f.is_deserted = true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_command_takes_one_step_at_a_time_or_catches_up),
        cmocka_unit_test(a_node_never_goes_back_and_signs_only_when_ready),
        cmocka_unit_test(a_marker_decides_a_move),
        cmocka_unit_test(a_seat_follows_the_old_committee),
        cmocka_unit_test(a_member_of_the_old_committee_does_not_take_the_operators_word),
        cmocka_unit_test(an_abandoned_successor_stays_until_its_marker_is_in_effect)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
