/* test_deleting.c - each condition of host/deleting.h: a case changes a few facts of something that
 * may go. */
#include "host/deleting.h"
#include "unit.h"

/* The changes are assignments to f. */
#define EXPECT(check, verdict, ...) \
    assert_int_equal((f = safe, __VA_ARGS__, deleting_check_##check(&f)), DELETING_##verdict)

static void a_predecessor(void **state)
{
    const struct deleting_predecessor safe = {.is_complete = true,
                                              .has_record = true,
                                              .states_grace = true,
                                              .is_readable = true,
                                              .is_carried = true};
    struct deleting_predecessor f;

    (void)state;
    assert_int_equal(deleting_check_predecessor(&safe), DELETING_SAFE);
    EXPECT(predecessor, INCOMPLETE, f.is_complete = false);
    EXPECT(predecessor, UNSIGNED, f.has_record = false);
    EXPECT(predecessor, SAFE, f.has_record = false, f.is_detached = true);
    EXPECT(predecessor, NO_GRACE, f.states_grace = false);
    EXPECT(predecessor, UNKNOWN, f.is_readable = false);
    EXPECT(predecessor, ONLY_COPY, f.is_carried = false);
}

static void a_copy_that_was_not_carried(void **state)
{
    const struct deleting_retired safe = {.is_atlas = true,
                                          .has_successor = true,
                                          .takes_cards = true,
                                          .is_complete = true,
                                          .has_reported_cards = true};
    struct deleting_retired f;

    (void)state;
    assert_int_equal(deleting_check_retired(&safe), DELETING_SAFE);
    EXPECT(retired, ONLY_COPY, f.is_atlas = false);
    EXPECT(retired, NO_SUCCESSOR, f.has_successor = false);
    EXPECT(retired, INCOMPLETE, f.is_complete = false);
    EXPECT(retired, OWES_CARDS, f.has_reported_cards = false);
    EXPECT(retired, SAFE, f.has_reported_cards = false, f.is_successor_retired = true);
    EXPECT(retired, SAFE, f.has_reported_cards = false, f.takes_cards = false);
}

static void a_successor_that_has_got_other_hosts(void **state)
{
    const struct deleting_started safe = {
        .is_listed = true, .carries = true, .has_other_file = true};
    struct deleting_started f;

    (void)state;
    assert_int_equal(deleting_check_outdated(&safe), DELETING_SAFE);
    EXPECT(outdated, LISTED, f.has_other_file = false);
    EXPECT(outdated, IN_USE, f.carries = false);
    EXPECT(outdated, IN_USE, f.has_state = true);
}

static void an_abandoned_successor(void **state)
{
    const struct deleting_started safe = {.is_abandoned = true, .has_state = true};
    struct deleting_started f;

    (void)state;
    assert_int_equal(deleting_check_outdated(&safe), DELETING_SAFE);
    EXPECT(outdated, LISTED, f.is_listed = true);
    assert_int_equal(deleting_check_abandoned(&safe), DELETING_SAFE);
    EXPECT(abandoned, IN_USE, f.is_abandoned = false);
    EXPECT(abandoned, LISTED, f.is_listed = true);
    EXPECT(abandoned, LISTED, f.is_listed_elsewhere = true);
    EXPECT(abandoned, ONLY_COPY, f.carries = true);
}

static void a_deserted_predecessor(void **state)
{
    const struct deleting_deserted safe = {
        .is_recorded = true, .has_rosters = true, .n_hosts = 4, .n_staying = 2};
    struct deleting_deserted f;

    (void)state;
    assert_int_equal(deleting_check_deserted(&safe), DELETING_SAFE);
    EXPECT(deserted, NO_SUCCESSOR, f.is_recorded = false);
    EXPECT(deserted, UNKNOWN, f.has_rosters = false);
    EXPECT(deserted, IN_USE, f.is_ahead = true);
    EXPECT(deserted, IN_USE, f.n_hosts = 3);
}

static void a_proposed_module(void **state)
{
    const struct deleting_module safe = {.knows_all = true};
    struct deleting_module f;

    (void)state;
    assert_int_equal(deleting_check_module(&safe), DELETING_SAFE);
    EXPECT(module, IN_FORCE, f.is_in_force = true);
    EXPECT(module, WANTED, f.is_wanted = true);
    EXPECT(module, UNKNOWN, f.knows_all = false);
}

static void the_permission_to_found(void **state)
{
    const struct deleting_found_mark safe = {.knows_all = true, .is_ready = true};
    struct deleting_found_mark f;

    (void)state;
    assert_int_equal(deleting_check_found_mark(&safe), DELETING_SAFE);
    EXPECT(found_mark, UNKNOWN, f.knows_all = false);
    EXPECT(found_mark, UNFOUNDED, f.is_ready = false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_predecessor),
                                       cmocka_unit_test(a_copy_that_was_not_carried),
                                       cmocka_unit_test(a_successor_that_has_got_other_hosts),
                                       cmocka_unit_test(an_abandoned_successor),
                                       cmocka_unit_test(a_deserted_predecessor),
                                       cmocka_unit_test(a_proposed_module),
                                       cmocka_unit_test(the_permission_to_found)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
