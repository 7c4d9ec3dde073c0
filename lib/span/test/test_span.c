/* test_span.c - the frame's rules, with real signatures. Numbers in comments are those of the
 * cheats in lib/span/test/cheats.txt. The driver is tested with its first user, in
 * organisms/correlate. */
#include "bed.h"
#include "count.h"

#include "span/state.h"
#include "almanac/almanac.h"

#include <mosaik/handover.h>

#define VOICES 3u

static const struct mk_evidence_surface numbers = {&count_numbers};
static struct bed the_bed, *const b = &the_bed;
static struct bed_member voices[VOICES];

/* Three enrolled voices, and `other` in its role unless it is NULL. */
static void open_timed(struct span_frame frame, struct bed_member *other, enum span_role role)
{
    struct span_member listed[VOICES + 1];

    for (unsigned i = 0; i < VOICES; i++) {
        voices[i] = bed_member(i, numbers);
        listed[i] = bed_listed(&voices[i], SPAN_VOICE);
    }
    if (other != NULL)
        listed[VOICES] = bed_listed(other, role);
    frame.members = (struct span_members){listed, VOICES + (other != NULL)};
    frame.per_operator = 1;
    frame.quorum = 2;
    bed_open(b, count_new(&frame, true), count_new(&frame, true));
    for (unsigned i = 0; i < frame.members.n; i++)
        bed_done(b, bed_enrol(b, &b->node, i < VOICES ? &voices[i] : other, listed[i].role));
}

static void open_with(struct span_frame frame, struct bed_member *other, enum span_role role)
{
    frame.window = 100;
    frame.patience = 1000;
    open_timed(frame, other, role);
}

static void open_plain(unsigned enrol)
{
    open_with((struct span_frame){.enrol = (uint8_t)enrol}, NULL, SPAN_VOICE);
}

static int tear_down(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

static int say(struct bed_member *m, uint64_t number)
{
    return bed_say(b, m, &number);
}

#define assert_becomes(m, number, outcome)      \
    do {                                        \
        bed_done(b, say((m), (number)));        \
        assert_int_equal(b->counts.outcome, 1); \
    } while (0)

static const struct span *frame(void)
{
    return span_of(mk_state_machine(b->replicas[1]));
}

/* Exactly `wanted` cases have ended; returns the last. */
static struct count_sealed sealed(size_t wanted)
{
    size_t n;
    const struct count_sealed *v = count_sealed(&frame()->machine, &n);

    assert_int_equal(n, wanted);
    return n > 0 ? v[n - 1] : (struct count_sealed){0};
}

static const char *state_of(unsigned seat)
{
    return span_seat_state(frame(), &frame()->seats[seat]);
}

static void test_only_what_was_certified_is_observed_and_once(void **state) /* 1, 2 */
{
    struct bed_member forger, stranger = bed_member(9, numbers);
    struct mk_exhibit e[2];

    (void)state;
    open_plain(span_enrolment_Fixed);
    forger = voices[1];
    forger.key = stranger.key;
    e[0] = bed_commit(b, &voices[0], &(uint64_t){1});
    e[1] = bed_commit(b, &forger, &(uint64_t){1});
    bed_refused(b, bed_observe(b, e, 2), "evidence 1 is not resolved");
    assert_int_equal(frame()->n_cases, 0);
    bed_refused(b, say(&stranger, 1), "not enrolled");
    bed_refused(
        b,
        bed_execute(b, &b->operator_, &(struct span_command){.u.observe = {{&e[0].pointer, 1}}}, e),
        "sender");
    bed_refused(
        b, bed_execute(b, &b->node, &(struct span_command){.u.observe = {{&e[1].pointer, 1}}}, e),
        "another pointer");
    e[1] = e[0];
    bed_done(b, bed_observe(b, e, 2));
    assert_true(b->counts.taken == 1 && b->counts.repeated == 1);
    bed_commit(b, &voices[0], &(uint64_t){1});
    assert_becomes(&voices[0], 1, taken);
    assert_int_equal(frame()->progress.lost, 1);
}

static void test_a_case_ends_with_its_window(void **state) /* 4, 5 */
{
    (void)state;
    open_plain(span_enrolment_Fixed);
    assert_becomes(&voices[0], 1, taken);
    assert_int_equal(mk_state_waits_for(b->replicas[1]), BED_START_MS + 100);
    bed_advance(b, 99);
    bed_done(b, bed_seal(b));
    bed_advance(b, 100);
    bed_refused(
        b, bed_execute(b, &b->operator_, &(struct span_command){.tag = span_command_Seal}, NULL),
        "sender");
    sealed(0);
    bed_done(b, bed_seal(b));
    assert_true(sealed(1).spoke == 1 && sealed(1).voices == 3 && sealed(1).folded == 1);
    assert_becomes(&voices[1], 1, late);
    bed_advance(b, 1100);
    assert_true(mk_state_waits_for(b->replicas[1]) == UINT64_MAX);
}

static void test_without_a_window_a_case_waits_for_a_silent_member(void **state)
{
    (void)state;
    open_timed((struct span_frame){.window = 0, .patience = 0}, NULL, SPAN_VOICE);
    assert_becomes(&voices[0], 1, taken);
    assert_becomes(&voices[1], 1, taken);
    bed_advance(b, UINT32_MAX);
    bed_done(b, bed_seal(b));
    sealed(0);
    assert_becomes(&voices[2], 1, taken);
    assert_int_equal(sealed(1).spoke, VOICES);
}

static void test_a_seal_ends_the_first_64_and_an_end_can_move(void **state)
{
    (void)state;
    open_plain(span_enrolment_Fixed);
    for (uint64_t key = 70; key > 0; key--)
        assert_becomes(&voices[0], key, taken);
    bed_done(b, bed_execute(b, &b->operator_,
                            &(struct span_command){span_command_Own, .u.own = {MK_BYTES("\1", 1)}},
                            NULL));
    bed_advance(b, 100);
    bed_done(b, bed_seal(b));
    assert_int_equal(sealed(64).key, 65);
    bed_done(b, bed_seal(b));
    assert_int_equal(sealed(69).key, 70);
}

static void test_who_is_waited_for(void **state)
{
    (void)state;
    open_plain(span_enrolment_Fixed);
    for (unsigned i = 0; i < VOICES; i++) {
        sealed(0);
        assert_becomes(&voices[i], 1, taken);
    }
    assert_int_equal(sealed(1).spoke, 3);
    bed_advance(b, 1001);
    assert_becomes(&voices[0], 2, taken);
    assert_becomes(&voices[1], 2, taken);
    assert_string_equal(state_of(2), "silent");
    assert_int_equal(sealed(2).voices, 2);
    assert_becomes(&voices[2], 2, late);
    assert_becomes(&voices[0], 3, taken);
    assert_becomes(&voices[1], 3, taken);
    sealed(2);
    bed_done(b, bed_say(b, &voices[2], NULL));
    assert_string_equal(state_of(2), "retired");
    assert_becomes(&voices[2], 3, repeated);
    assert_becomes(&voices[1], 3, taken);
    assert_int_equal(sealed(3).spoke, 2);
}

static void test_two_histories_end_a_member(void **state) /* 7 */
{
    (void)state;
    open_plain(span_enrolment_Fixed);
    for (unsigned i = 0; i < 2; i++) {
        struct bed_member fork = voices[i];

        assert_becomes(&voices[i], 1, taken);
        if (i == 1) /* the fork shows only in what its next commit continues */
            bed_commit(b, &fork, &(uint64_t){2});
        bed_done(b, say(&fork, 2));
        assert_int_equal(b->counts.taken, 0);
        assert_string_equal(state_of(i), "forked");
        bed_refused(b, say(&voices[i], 3), "forked");
        bed_redeploy(&voices[i]);
        bed_refused(b, bed_enrol(b, &b->operator_, &voices[i], SPAN_VOICE), "forked");
    }
}

static void test_nobody_else_can_make_a_member_look_forked(void **state)
{
    struct bed_member squatter = bed_member(9, numbers);
    struct mk_roster_change unsigned_change = {
        .roster = {.epoch = 1, .peers = {&squatter.key.peer, 1}}};
    struct mk_exhibit e;

    (void)state;
    open_plain(span_enrolment_Open);
    squatter.deployment = voices[0].deployment;
    bed_done(b, bed_enrol(b, &squatter.key, &squatter, SPAN_VOICE));
    assert_becomes(&squatter, 1, taken);
    e = bed_commit(b, &voices[0], &(uint64_t){1});
    e.chain = (struct mk_roster_changes){&unsigned_change, 1};
    bed_done(b, bed_observe(b, &e, 1));
    assert_int_equal(b->counts.taken, 1);
}

static void test_deployments_follow_their_versions(void **state) /* 8 */
{
    struct bed_member old;
    struct span_command altered;
    struct mk_exhibit first;

    (void)state;
    open_plain(span_enrolment_Fixed);
    first = bed_commit(b, &voices[0], &(uint64_t){1});
    bed_done(b, bed_observe(b, &first, 1));
    old = voices[0];
    bed_redeploy(&voices[0]);
    bed_refused(b, say(&voices[0], 1), "deployment");
    for (unsigned twice = 0; twice < 2; twice++)
        bed_done(b, bed_enrol(b, &old.key, &voices[0], SPAN_VOICE));
    assert_becomes(&voices[0], 1, taken);
    altered = bed_enrolment(&voices[0], SPAN_VOICE);
    altered.u.enrol.record.version++;
    bed_refused(b, bed_execute(b, &b->node, &altered, NULL), "signed");
    bed_refused(b, bed_enrol(b, &b->node, &old, SPAN_VOICE), "version");
    bed_refused(b, bed_observe(b, &first, 1), "deployment");
    old.version = 3 + (1ull << 32);
    bed_refused(b, bed_enrol(b, &b->node, &old, SPAN_VOICE), "version");
    old.version--;
    bed_refused(b, bed_enrol(b, &b->node, &old, SPAN_JUDGE), "role");
    bed_done(b, bed_enrol(b, &b->node, &old, SPAN_VOICE));
    bed_done(b, bed_observe(b, &first, 1));
    assert_int_equal(b->counts.repeated, 1);
    old.version++;
    old.operator_ = b->operator_;
    bed_refused(b, bed_enrol(b, &b->operator_, &old, SPAN_VOICE), "another operator");
}

static struct mk_roster_change handed(const struct bed_member *from, const struct bed_member *to)
{
    struct mk_deployment statement = mk_handover_statement(&from->stable_id, &to->operator_.peer);

    mk_deployment_sign(&statement, &from->operator_);
    return mk_handover_entry(&statement, &b->arena);
}

static struct span_command handover(const struct bed_member *to,
                                    const struct mk_roster_change *chain, size_t n)
{
    return (struct span_command){
        span_command_Handover,
        .u.handover = {bed_enrolment(to, SPAN_VOICE).u.enrol.record, {chain, n}}};
}

static void test_a_member_passes_to_another_operator(void **state)
{
    struct bed_member ann, ben, cay, other;
    struct mk_roster_change chain[2];
    struct span_command c;

    (void)state;
    open_plain(span_enrolment_Fixed);
    assert_becomes(&voices[0], 1, taken);
    ann = ben = cay = other = voices[0];
    ben.operator_ = other.operator_ = bed_member(8, numbers).operator_;
    cay.operator_ = bed_member(9, numbers).operator_;
    other.stable_id = voices[1].stable_id;
    ann.version = 100;
    bed_done(b, bed_enrol(b, &b->node, &ann, SPAN_VOICE));

    c = handover(&cay, chain, 2);
    chain[0] = chain[1] = handed(&ben, &cay);
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "chain");
    chain[0] = handed(&ann, &ben);
    chain[1] = handed(&other, &cay);
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "chain");
    chain[1] = handed(&ben, &cay);
    bed_refused(b, bed_execute(b, &cay.operator_, &c, NULL), "sender");
    c.u.handover.record.version++;
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "record");
    c.u.handover.record.version--;
    for (unsigned i = 0; i < 2; i++) /* each peer may send it */
        bed_done(b, bed_execute(b, &b->node, &c, NULL));
    assert_becomes(&cay, 2, taken);

    bed_redeploy(&ann);
    bed_refused(b, bed_enrol(b, &b->node, &ann, SPAN_VOICE), "another operator");
    bed_refused(b, bed_dismiss(b, &ann.operator_, &ann), "sender");
    c = handover(&ben, chain, 1);
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "chain");
    bed_redeploy(&cay);
    bed_done(b, bed_enrol(b, &b->node, &cay, SPAN_VOICE));
    assert_becomes(&cay, 3, taken);
    bed_done(b, bed_dismiss(b, &cay.operator_, &cay));
}

static void test_who_may_enrol(void **state) /* 9 */
{
    struct bed_member m = bed_member(8, numbers), second = bed_member(9, numbers);

    (void)state;
    open_plain(span_enrolment_Fixed);
    bed_refused(b, bed_enrol(b, &b->operator_, &m, SPAN_VOICE), "fixed");
    bed_close(b);
    open_plain(span_enrolment_Curated);
    bed_refused(b, bed_enrol(b, &m.operator_, &m, SPAN_VOICE), "only this organism's operator");
    for (unsigned role = SPAN_RANKS; role <= SPAN_ROLES; role++)
        bed_refused(b, bed_enrol(b, &b->operator_, &m, role), role < SPAN_ROLES ? "role" : "");
    bed_done(b, bed_enrol(b, &b->operator_, &m, SPAN_JUDGE));
    bed_close(b);
    open_plain(span_enrolment_Open);
    bed_refused(b, bed_enrol(b, &m.operator_, &m, SPAN_JUDGE), "only this organism's operator");
    bed_done(b, bed_enrol(b, &m.key, &m, SPAN_VOICE));
    second.operator_ = m.operator_;
    bed_refused(b, bed_enrol(b, &m.key, &second, SPAN_VOICE), "per_operator");
    bed_done(b, bed_dismiss(b, &m.operator_, &m));
    bed_done(b, bed_enrol(b, &m.key, &second, SPAN_VOICE));
    bed_refused(b, bed_enrol(b, &m.operator_, &m, SPAN_VOICE), "per_operator");
}

static void test_only_who_dismissed_a_member_takes_it_back(void **state)
{
    const struct mk_key *keys[2] = {&b->operator_, &voices[0].operator_};

    (void)state;
    open_plain(span_enrolment_Fixed);
    bed_refused(b, bed_dismiss(b, &b->node, &voices[0]), "sender");
    for (unsigned i = 0; i < 2; i++) {
        bed_done(b, bed_dismiss(b, keys[i], &voices[0]));
        bed_refused(b, say(&voices[0], 1), "dismissed");
        bed_refused(b, bed_enrol(b, keys[1 - i], &voices[0], SPAN_VOICE), "dismissed");
        bed_done(b, bed_enrol(b, keys[i], &voices[0], SPAN_VOICE));
        assert_becomes(&voices[0], 1, taken);
    }
    for (unsigned i = 0; i < 2; i++)
        bed_done(b, bed_dismiss(b, keys[1 - i], &voices[0]));
    for (unsigned i = 0; i < 2; i++) {
        bed_refused(b, say(&voices[0], 1), "dismissed");
        bed_done(b, bed_enrol(b, keys[1 - i], &voices[0], SPAN_VOICE));
    }
    assert_becomes(&voices[0], 1, taken);
}

static void test_an_almanac_is_the_clock(void **state) /* 10 */
{
    struct almanac_tick tick = {.observed_at = {&(struct almanac_observation){.unix_ms = 1}, 1}};
    struct bed_member almanac = bed_member(9, almanac_evidence);

    (void)state;
    open_with((struct span_frame){.clock = {coa_clock_Tick, .u.tick = {almanac.deployment, 10}}},
              &almanac, SPAN_CLOCK);
    for (tick.seq = 5000; tick.seq <= 5100; tick.seq += 50) {
        sealed(0);
        bed_advance(b, tick.seq * 10);
        bed_done(b, bed_say(b, &almanac, &tick));
        assert_becomes(&voices[0], 1, taken);
        bed_done(b, bed_seal(b));
    }
    assert_true(sealed(1).at == 5100 && sealed(1).voices == 3);
    bed_redeploy(&almanac);
    bed_refused(b, bed_enrol(b, &b->node, &almanac, SPAN_CLOCK), "deployment");
    bed_refused(b, bed_say(b, &almanac, &tick), "deployment");
}

static void test_signers_need_a_card_of_the_fabric(void **state)
{
    const struct mk_surface_spec attested = {
        .kind = MK_SURFACE_STREAM, .name = "attested", .value = &span_attested_type};
    struct bed_member fabric = bed_member(9, (struct mk_evidence_surface){&attested, "seq"});

    (void)state;
    open_with((struct span_frame){.attested_bps = 5000}, &fabric, SPAN_FABRIC);
    for (unsigned i = 0; i < VOICES; i++) {
        assert_becomes(&voices[i], i, unattested);
        bed_done(b, bed_say(b, &fabric,
                            &(struct span_attested){i, voices[i].key.peer, 5000,
                                                    BED_START_MS + 50 + i}));
        assert_becomes(&voices[i], i, taken);
    }
    bed_done(b,
             bed_say(b, &fabric, &(struct span_attested){3, voices[2].key.peer, 4999, UINT64_MAX}));
    bed_advance(b, 50);
    assert_becomes(&voices[0], 0, unattested);
    assert_becomes(&voices[1], 1, taken);
    assert_becomes(&voices[2], 2, unattested);
}

static void test_a_damaged_snapshot_is_refused_or_kept_as_it_is(void **state)
{
    struct mk_buf bytes = {0}, again = {0};
    struct mk_machine *m;

    (void)state;
    open_plain(span_enrolment_Fixed);
    assert_becomes(&voices[0], 1, taken);
    assert_becomes(&voices[0], 2, taken);
    m = mk_state_machine(b->replicas[0]);
    m->ops->snapshot(m, &bytes);
    for (size_t i = 0; i < bytes.n; i++) {
        assert_int_equal(m->ops->restore(m, MK_BYTES(bytes.p, i), NULL), MK_EMALFORMED);
        bytes.p[i] ^= 0x0b;
        if (m->ops->restore(m, mk_buf_bytes(&bytes), NULL) == 0) {
            mk_buf_clear(&again);
            m->ops->snapshot(m, &again);
            assert_true(mk_bytes_eq(mk_buf_bytes(&again), mk_buf_bytes(&bytes)));
        }
        bytes.p[i] ^= 0x0b;
    }
    mk_buf_done(&bytes);
    mk_buf_done(&again);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_only_what_was_certified_is_observed_and_once, tear_down),
        cmocka_unit_test_teardown(test_a_case_ends_with_its_window, tear_down),
        cmocka_unit_test_teardown(test_without_a_window_a_case_waits_for_a_silent_member,
                                  tear_down),
        cmocka_unit_test_teardown(test_a_seal_ends_the_first_64_and_an_end_can_move, tear_down),
        cmocka_unit_test_teardown(test_who_is_waited_for, tear_down),
        cmocka_unit_test_teardown(test_two_histories_end_a_member, tear_down),
        cmocka_unit_test_teardown(test_nobody_else_can_make_a_member_look_forked, tear_down),
        cmocka_unit_test_teardown(test_deployments_follow_their_versions, tear_down),
        cmocka_unit_test_teardown(test_a_member_passes_to_another_operator, tear_down),
        cmocka_unit_test_teardown(test_who_may_enrol, tear_down),
        cmocka_unit_test_teardown(test_only_who_dismissed_a_member_takes_it_back, tear_down),
        cmocka_unit_test_teardown(test_an_almanac_is_the_clock, tear_down),
        cmocka_unit_test_teardown(test_signers_need_a_card_of_the_fabric, tear_down),
        cmocka_unit_test_teardown(test_a_damaged_snapshot_is_refused_or_kept_as_it_is, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
