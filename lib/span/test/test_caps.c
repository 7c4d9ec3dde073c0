/* test_caps.c - the frame at its limits, before and after revision 1: the rate, the cases and the
 * seats. */
#include "bed.h"
#include "count.h"

#include "span/state.h"

#define OPEN_SEATS (SPAN_DEPLOYMENTS_MAX - 16u)
#define WINDOW_MS COA_HOUR_MS

static const struct mk_evidence_surface numbers = {&count_numbers};
static struct bed the_bed, *const b = &the_bed;
static struct bed_member listed; /* the one voice that the content names */

static void open_unrevised(unsigned enrol, uint16_t per_operator)
{
    struct span_member member;
    const struct span_frame frame = {
        {&member, 1}, (uint8_t)enrol, per_operator, .window = WINDOW_MS};

    listed = bed_member(0, numbers);
    member = bed_listed(&listed, SPAN_VOICE);
    bed_open_unrevised(b, count_new(&frame, false), count_new(&frame, false));
    bed_done(b, bed_enrol(b, &b->node, &listed, SPAN_VOICE));
}

static void open_revised(unsigned enrol, uint16_t per_operator)
{
    open_unrevised(enrol, per_operator);
    bed_revise(b);
}

static int tear_down(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

static const struct span *frame(void)
{
    return span_of(mk_state_machine(b->replicas[1]));
}

/* Says n numbers, which ascend from `first` by `step`. */
static void say(struct bed_member *m, unsigned n, uint64_t first, uint64_t step)
{
    struct mk_exhibit v[MK_EVIDENCE_MAX];

    b->hurried = true;
    for (unsigned i = 0; i < n; i++) {
        v[i % MK_EVIDENCE_MAX] = bed_commit(b, m, &(uint64_t){first + i * step});
        b->hurried = i + 1 < n;
        if ((i + 1) % MK_EVIDENCE_MAX == 0 || i + 1 == n)
            bed_done(b, bed_observe(b, v, i % MK_EVIDENCE_MAX + 1));
    }
}

static int enrol_itself(unsigned number)
{
    const struct bed_member m = bed_member(number, numbers);

    return bed_enrol(b, &m.operator_, &m, SPAN_VOICE);
}

/* The voices first to last enrol themselves, and perhaps leave at once. */
static void come(unsigned first, unsigned last, bool and_go)
{
    for (unsigned i = first; i <= last; i++) {
        const struct bed_member m = bed_member(i, numbers);

        b->hurried = i < last;
        bed_done(b, bed_enrol(b, &m.operator_, &m, SPAN_VOICE));
        if (and_go)
            bed_done(b, bed_dismiss(b, &m.operator_, &m));
    }
}

/* --- commits ---------------------------------------------------------------------------------- */

static void test_revision_0_drops_what_exceeds_the_rate(void **state)
{
    struct bed_member judge;

    (void)state;
    open_unrevised(span_enrolment_Curated, 1);
    judge = bed_join(b, 1, &count_numbers, SPAN_JUDGE);
    say(&judge, SPAN_RATE_MAX + 1, 1, 0);
    assert_int_equal(frame()->progress.counts.flood, 1);
    bed_revise(b);
    say(&judge, SPAN_RATE_MAX + 1, 1, 0);
    assert_int_equal(frame()->progress.counts.flood, 1);
    assert_int_equal(frame()->progress.counts.taken, 2 * SPAN_RATE_MAX + 1);
}

static void test_a_voice_above_the_rate_waits_alone(void **state) /* cheat 6 */
{
    struct bed_member other;
    struct mk_exhibit e[2];

    (void)state;
    open_revised(span_enrolment_Curated, 1);
    other = bed_join(b, 1, &count_numbers, SPAN_VOICE);
    say(&listed, SPAN_RATE_MAX - 1, 1, 0);
    bed_advance(b, COA_MINUTE_MS - 1);
    for (unsigned i = 0; i < 2; i++)
        e[i] = bed_commit(b, &listed, &(uint64_t){2});
    bed_done(b, bed_observe(b, e, 2));
    assert_true(b->counts.taken == 1 && b->counts.flood == 0);
    say(&other, 1, 3, 0);
    assert_int_equal(b->counts.taken, 1);
    bed_advance(b, COA_MINUTE_MS);
    bed_done(b, bed_observe(b, e, 2));
    assert_true(b->counts.repeated == 1 && b->counts.taken == 1 && frame()->progress.lost == 0);
}

static void test_one_voice_leaves_cases_for_the_others(void **state)
{
    struct bed_member other, judge;
    struct mk_exhibit waiting;
    const unsigned share = SPAN_CASES_MAX * 4 / 5 + 1;

    (void)state;
    open_revised(span_enrolment_Curated, 1);
    other = bed_join(b, 1, &count_numbers, SPAN_VOICE);
    judge = bed_join(b, 2, &count_numbers, SPAN_JUDGE);
    for (unsigned said = 0; said < share; said += SPAN_RATE_MAX) {
        say(&listed, (unsigned)mk_min(SPAN_RATE_MAX, share - said), said, 1);
        bed_pass(b, COA_MINUTE_MS);
    }
    waiting = bed_commit(b, &listed, &(uint64_t){share});
    bed_done(b, bed_observe(b, &waiting, 1));
    say(&other, 1, share + 1, 0);
    assert_int_equal(bed_cap(b, "cases").used, share + 1);
    say(&judge, SPAN_CASES_MAX - share, share + 2, 1);
    assert_int_equal(frame()->progress.counts.flood, 1);
    bed_pass(b, WINDOW_MS);
    for (b->hurried = true; span_cases_due(frame());)
        bed_done(b, bed_seal(b));
    bed_done(b, bed_observe(b, &waiting, 1));
    assert_int_equal(b->counts.taken, 1);
}

/* --- seats ------------------------------------------------------------------------------------ */

static void test_a_frame_that_was_left_closed_opens_again(void **state)
{
    (void)state;
    open_unrevised(span_enrolment_Open, 1);
    come(1, SPAN_DEPLOYMENTS_MAX - 1, /* and_go= */ true);
    bed_redeploy(&listed);
    bed_refused(b, enrol_itself(1000), "enrol: 240 deployments were enrolled, which is the limit");
    bed_refused(b, bed_enrol(b, &b->operator_, &listed, SPAN_VOICE), "240 deployments");
    bed_revise(b);
    bed_done(b, bed_enrol(b, &b->node, &listed, SPAN_VOICE));
    come(1000, 1000 + SPAN_DEPLOYMENTS_MAX, /* and_go= */ true);
    assert_int_equal(bed_cap(b, "members").used, 1);
    say(&listed, 1, 1, 0);
    assert_int_equal(b->counts.taken, 1);
}

static void test_renewing_never_uses_the_table_up(void **state)
{
    struct bed_member recent;
    struct mk_exhibit said;

    (void)state;
    open_unrevised(span_enrolment_Fixed, 1);
    for (unsigned i = 1; i < 2 * SPAN_DEPLOYMENTS_MAX; i++) {
        b->hurried = i + 1 < SPAN_DEPLOYMENTS_MAX || i > SPAN_DEPLOYMENTS_MAX;
        if (i == SPAN_DEPLOYMENTS_MAX)
            bed_revise(b);
        if (i >= SPAN_DEPLOYMENTS_MAX)
            assert_int_equal(frame()->seats[0].n_histories, SPAN_HISTORIES_MAX);
        bed_redeploy(&listed);
        bed_done(b, bed_enrol(b, &b->node, &listed, SPAN_VOICE));
    }
    b->hurried = false;
    said = bed_commit(b, &listed, &(uint64_t){1});
    bed_done(b, bed_observe(b, &said, 1));
    recent = listed;
    for (unsigned i = 1; i < SPAN_HISTORIES_MAX; i++) {
        bed_redeploy(&listed);
        bed_done(b, bed_enrol(b, &b->node, &listed, SPAN_VOICE));
    }
    recent.version = listed.version + 1;
    bed_done(b, bed_enrol(b, &b->node, &recent, SPAN_VOICE));
    bed_done(b, bed_observe(b, &said, 1));
    assert_int_equal(b->counts.repeated, 1);
}

static void test_one_key_has_a_share_and_the_operator_a_reserve(void **state)
{
    const struct mk_key greedy = bed_member(1, numbers).operator_;
    struct bed_member m;
    unsigned n = 0;

    (void)state;
    open_revised(span_enrolment_Open, UINT16_MAX);
    b->hurried = true;
    do {
        m = bed_member(++n, numbers);
        m.operator_ = greedy;
    } while (bed_enrol(b, &greedy, &m, SPAN_VOICE) == 0);
    assert_non_null(strstr(b->rule, "full: this key has its share"));
    come(n, OPEN_SEATS - 1, /* and_go= */ false);
    bed_refused(b, enrol_itself(1000), "full:");
    assert_int_equal(mk_cap_verdict((struct mk_cap[]){bed_cap(b, "members")}), MK_CAP_FULL);
    for (n = OPEN_SEATS; n < SPAN_DEPLOYMENTS_MAX; n++)
        m = bed_join(b, n, &count_numbers, SPAN_JUDGE);
    bed_redeploy(&m);
    bed_done(b, bed_enrol(b, &b->node, &m, SPAN_JUDGE));
    m = bed_member(1000, numbers);
    bed_refused(b, bed_enrol(b, &b->operator_, &m, SPAN_VOICE), "full:");
}

static void test_the_retired_and_the_absent_make_room(void **state)
{
    struct bed_member retired = bed_member(1, numbers), present = bed_member(2, numbers);
    const struct mk_member_id id = mk_member_id_of(&present.stable_id);

    (void)state;
    open_revised(span_enrolment_Open, 1);
    come(1, OPEN_SEATS - 1, /* and_go= */ false);
    bed_done(b, bed_say(b, &retired, NULL));
    bed_done(b, enrol_itself(1000));
    bed_pass(b, COA_SECOND_MS);
    bed_advance(b, 30 * COA_DAY_MS);
    assert_int_equal(mk_state_waits_for(b->replicas[0]), b->now_ms + COA_DAY_MS);
    bed_refused(b, enrol_itself(1001), "full:");
    say(&present, 1, 1, 0);
    bed_pass(b, COA_DAY_MS);
    assert_int_equal(bed_cap(b, "members").used, 2);
    come(1001, 1000 + OPEN_SEATS - 2, /* and_go= */ false);
    assert_non_null(span_member_find(frame(), &id));
    assert_non_null(span_member_at(frame(), 0));
    assert_true(mk_id_eq(&span_member_at(frame(), 0)->stable_id, &listed.stable_id));
}

static void test_a_bar_outlasts_the_seat_and_a_say_does_not(void **state)
{
    struct bed_member dismissed = bed_member(1, numbers), forked = bed_member(2, numbers),
                      fork = forked;
    size_t n;

    (void)state;
    open_revised(span_enrolment_Open, 1);
    come(1, 2, /* and_go= */ false);
    say(&dismissed, 1, 1, 0);
    say(&forked, 1, 1, 0);
    say(&fork, 1, 2, 0);
    bed_done(b, bed_dismiss(b, &b->operator_, &dismissed));
    bed_pass(b, 1);
    come(3, SPAN_DEPLOYMENTS_MAX + 1, /* and_go= */ true);
    assert_int_equal(bed_cap(b, "barred_members").used, 2);
    bed_refused(b, enrol_itself(1), "dismissed:");
    bed_refused(b, bed_enrol(b, &b->operator_, &forked, SPAN_VOICE), "forked:");
    bed_pass(b, WINDOW_MS);
    assert_int_equal(count_sealed(&frame()->machine, &n)->spoke, 0);
    bed_done(b, bed_enrol(b, &b->operator_, &dismissed, SPAN_VOICE));
    assert_int_equal(bed_cap(b, "barred_members").used, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_revision_0_drops_what_exceeds_the_rate, tear_down),
        cmocka_unit_test_teardown(test_a_voice_above_the_rate_waits_alone, tear_down),
        cmocka_unit_test_teardown(test_one_voice_leaves_cases_for_the_others, tear_down),
        cmocka_unit_test_teardown(test_a_frame_that_was_left_closed_opens_again, tear_down),
        cmocka_unit_test_teardown(test_renewing_never_uses_the_table_up, tear_down),
        cmocka_unit_test_teardown(test_one_key_has_a_share_and_the_operator_a_reserve, tear_down),
        cmocka_unit_test_teardown(test_the_retired_and_the_absent_make_room, tear_down),
        cmocka_unit_test_teardown(test_a_bar_outlasts_the_seat_and_a_say_does_not, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
