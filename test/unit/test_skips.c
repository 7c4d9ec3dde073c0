/* skips.c and runs.c: which ballots count, and what a decision does to a member's doubts. */
#include "base/protocol.h"
#include "state/runs.h"
#include "state/statements.h"
#include "state/writes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define MEMBERS 4u
#define LOG_MAX 128u

/* --- a machine that runs one rule for each byte of a command ---------------------------------- */

struct counter {
    struct mk_machine base;
    const char *abandons; /* the bytes on which its rule does not finish */
    uint8_t finished;
    unsigned started, factor;
};
#define COUNTER(m) mk_container_of(m, struct counter, base)

static void counter_run(struct counter *c, struct mk_apply *a, char input)
{
    struct mk_attempt run;

    if (!mk_run_enter(a, "count", &run))
        return;
    c->started++;
    c->factor = run.factor;
    if (strchr(c->abandons, input) != NULL) {
        mk_run_abandon(a, MK_RUN_TIME, 1000, "it loops");
        return;
    }
    mk_run_leave(a, false);
    c->finished++;
    if (input == '!')
        mk_apply_halt(a, "it halts");
}

static int counter_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    for (size_t i = 0; i < command.n; i++)
        counter_run(COUNTER(m), a, (char)command.p[i]);
    return 0;
}

static void counter_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    mk_buf_put_u8(out, COUNTER(m)->finished);
}

static int counter_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    (void)reterr;
    COUNTER(m)->finished = snapshot.p[0];
    return 0;
}

static void counter_free(struct mk_machine *m)
{
    mk_free(m);
}

/* --- one log, and members that apply it ------------------------------------------------------- */

struct member {
    struct mk_state *s;
    struct counter *counter;
    struct mk_buf empty;
    struct mk_applied last;
};

static struct bed {
    struct mk_key keys[MEMBERS + 1]; /* the last is a stranger's */
    struct mk_peer peers[MEMBERS];
    struct mk_roster roster;
    struct mk_trust trust;
    struct mk_buf log[LOG_MAX];
    uint64_t n;
    struct member slow, fast; /* the first abandons every x */
} bed;

static bool untrusted_log; /* of the next bed */

static void member_open(struct member *m, const char *abandons)
{
    static const struct mk_machine_ops ops = {.name = "counter",
                                              .apply = counter_apply,
                                              .snapshot = counter_snapshot,
                                              .restore = counter_restore,
                                              .free = counter_free,
                                              .skips_inputs = true};

    *m = (struct member){.counter = mk_alloc(sizeof *m->counter)};
    *m->counter = (struct counter){{&ops}, abandons};
    m->s = mk_state_new(&(struct mk_state_options){.deployment = bed.roster.deployment,
                                                   .roster = &bed.roster,
                                                   .trust = bed.trust,
                                                   .untrusted_log = untrusted_log,
                                                   .machine = &m->counter->base});
    mk_state_snapshot(m->s, &m->empty);
}

static void member_close(struct member *m)
{
    mk_state_free(m->s);
    mk_buf_done(&m->empty);
}

static void catch_up(struct member *m)
{
    for (uint64_t i = mk_state_index(m->s) + 1; i <= bed.n; i++)
        mk_state_apply(m->s, i, mk_buf_bytes(&bed.log[i]), &m->last);
}

static void rewind_member(struct member *m)
{
    assert_int_equal(mk_state_restore(m->s, mk_buf_bytes(&m->empty), NULL), 0);
    catch_up(m);
}

static bool same_state(const struct member *a, const struct member *b)
{
    const struct mk_id x = mk_state_hash(a->s), y = mk_state_hash(b->s);

    return mk_id_eq(&x, &y);
}

/* Returns whether the entry counts. */
static bool append(struct mk_logged e)
{
    assert_true(++bed.n < LOG_MAX);
    mk_buf_put_u8(&bed.log[bed.n], 0);
    mk_encode(&bed.log[bed.n], &mk_logged_type, &e);
    catch_up(&bed.slow);
    catch_up(&bed.fast);
    assert_int_equal(bed.slow.last.refused, bed.fast.last.refused);
    return !bed.slow.last.refused;
}

static void open_at(enum mk_trust_rule rule, uint16_t level)
{
    static const uint64_t ids[MEMBERS] = {10, 11, 12, 13};

    bed = (struct bed){.trust = {(uint8_t)rule, rule != MK_TRUST_ALL}};
    for (unsigned i = 0; i <= MEMBERS; i++) {
        mk_key_from_seed(&bed.keys[i], (uint8_t[32]){(uint8_t)(i + 1)});
        for (unsigned k = i; k > 0 && mk_peer_cmp(&bed.keys[k - 1].peer, &bed.keys[k].peer) > 0;
             k--) {
            const struct mk_key other = bed.keys[k];

            bed.keys[k] = bed.keys[k - 1];
            bed.keys[k - 1] = other;
        }
    }
    for (unsigned i = 0; i < MEMBERS; i++)
        bed.peers[i] = bed.keys[i].peer;
    bed.roster = (struct mk_roster){mk_id_of_text(MK_STR("one")), 1, .peers = {bed.peers, MEMBERS}};
    member_open(&bed.slow, "x");
    member_open(&bed.fast, "");
    assert_true(append((struct mk_logged){
        mk_logged_Genesis, .u.genesis = {bed.roster.deployment, bed.roster, {ids, MEMBERS}}}));
    while (mk_state_level(bed.slow.s) < level)
        assert_true(append((struct mk_logged){
            mk_logged_Level, .u.level = {(uint16_t)(mk_state_level(bed.slow.s) + 1)}}));
}

static int open_bed(void **state)
{
    (void)state;
    open_at(MK_TRUST_ALL, MK_PROTOCOL_SKIPS);
    return 0;
}

static int close_bed(void **state)
{
    (void)state;
    untrusted_log = false;
    member_close(&bed.slow);
    member_close(&bed.fast);
    for (unsigned i = 0; i < LOG_MAX; i++)
        mk_buf_done(&bed.log[i]);
    return 0;
}

static void execute(const char *command)
{
    assert_true(append(
        (struct mk_logged){mk_logged_Execute, .u.execute = {bed.peers[0], bed.n, 1,
                                                            mk_str_bytes(mk_str_of(command))}}));
}

static struct mk_run_place doubt(size_t i)
{
    assert_non_null(mk_state_doubt(bed.slow.s, i));
    return mk_state_doubt(bed.slow.s, i)->place;
}

static struct mk_logged ballot(unsigned member, struct mk_run_place place, uint32_t attempt,
                               bool withdrawn)
{
    struct mk_logged e = {mk_logged_Ballot, .u.ballot = {.raft_id = 10 + member,
                                                         .place = place,
                                                         .attempt = attempt,
                                                         .withdrawn = withdrawn}};

    mk_skip_ballot_sign(&e.u.ballot, &bed.keys[member], &bed.roster.deployment);
    return e;
}

static bool vote(unsigned member, struct mk_run_place place)
{
    return append(ballot(member, place, 0, false));
}

static void decide(struct mk_run_place place)
{
    for (unsigned i = 0; i < 3; i++)
        assert_true(vote(i, place));
    assert_int_equal(mk_state_n_skips(bed.slow.s), place.skips + 1);
}

static struct mk_logged proposal(struct mk_peer_signature signatures[3])
{
    struct mk_logged e = {
        mk_logged_Propose,
        .u.propose = {{bed.roster.deployment, 2, mk_roster_id(&bed.roster), {bed.peers, 3}},
                      {signatures, 3}}};
    struct mk_buf m = {0};

    mk_proposal_message(&m, &e.u.propose.roster);
    for (unsigned i = 0; i < 3; i++) {
        signatures[i].peer = bed.peers[i];
        mk_sign(&bed.keys[i], mk_buf_bytes(&m), &signatures[i].signature);
    }
    mk_buf_done(&m);
    return e;
}

/* --- the tally -------------------------------------------------------------------------------- */

static void a_quorum_decides_and_a_member_that_completed_rewinds(void **state)
{
    struct mk_run_place place;

    (void)state;
    execute("axb");
    place = doubt(0);
    assert_int_equal(place.number, 1);
    assert_true(vote(0, place) && vote(1, place));
    assert_false(vote(1, place));
    assert_true(mk_state_in_doubt(bed.slow.s));
    assert_true(vote(3, place));
    assert_false(mk_state_in_doubt(bed.slow.s));
    assert_true(mk_state_must_rewind(bed.fast.s));
    rewind_member(&bed.fast);
    assert_false(mk_state_in_doubt(bed.fast.s));
    assert_int_equal(bed.fast.counter->finished, 2);
    assert_true(same_state(&bed.slow, &bed.fast));
}

static void only_a_seated_members_own_signature_counts(void **state)
{
    struct mk_logged e;

    (void)state;
    execute("x");
    assert_false(vote(MEMBERS, doubt(0)));
    e = ballot(0, doubt(0), 0, true);
    e.u.ballot.withdrawn = false;
    assert_false(append(e));
    mk_skip_ballot_sign(&e.u.ballot, &bed.keys[0], &MK_ZERO_ID);
    assert_false(append(e));
    assert_true(vote(0, doubt(0)) && vote(1, doubt(0)));
    assert_true(append((struct mk_logged){mk_logged_Seat, .u.seat = {bed.peers[1], 11, 21}}));
    assert_false(append(ballot(1, doubt(0), 1, false)));
    assert_true(vote(2, doubt(0)));
    assert_int_equal(mk_state_n_skips(bed.slow.s), 0);
}

static void a_ballot_cannot_be_logged_again_in_a_later_attempt(void **state)
{
    (void)state;
    execute("x");
    assert_true(vote(0, doubt(0)) && append(ballot(0, doubt(0), 0, true)));
    assert_true(append(ballot(1, doubt(0), 0, true))); /* before the vote that it withdraws */
    assert_false(vote(0, doubt(0)) || vote(1, doubt(0)));
    assert_int_equal(mk_state_votes(bed.slow.s, &mk_state_doubt(bed.slow.s, 0)->place), 0);
    assert_true(append(ballot(0, doubt(0), 1, false)));
    assert_false(append(ballot(0, doubt(0), 0, true)));
    assert_true(vote(2, doubt(0)) && vote(3, doubt(0)));
    assert_int_equal(mk_state_n_skips(bed.slow.s), 1);
}

static void votes_count_only_for_one_log_epoch_and_earlier_outcome(void **state)
{
    struct mk_run_place first, second, other;

    (void)state;
    execute("xx");
    first = other = doubt(0);
    second = doubt(1);
    assert_false(vote(0, second));
    other.epoch++;
    assert_false(vote(0, other));
    other = first;
    other.log.b[0] ^= 1;
    assert_true(vote(3, other) && vote(0, first) && vote(1, first));
    assert_int_equal(mk_state_n_skips(bed.slow.s), 0);
    assert_true(vote(2, first));
    other = second;
    other.skips = 0;
    assert_false(vote(0, other));
    first.skips = 1;
    assert_false(vote(0, first));
    decide(second);
    assert_false(mk_state_in_doubt(bed.slow.s));
}

static void a_liars_ballots_neither_grow_the_state_nor_displace_votes(void **state)
{
    struct mk_buf first = {0}, last = {0};
    struct mk_run_place other;

    (void)state;
    execute("x");
    other = doubt(0);
    assert_true(vote(0, other) && vote(1, other));
    for (other.number = 1; other.number < 50; other.number++) {
        assert_true(vote(3, other));
        mk_buf_clear(&last);
        mk_state_snapshot(bed.fast.s, other.number == 1 ? &first : &last);
    }
    assert_int_equal(first.n, last.n);
    assert_int_equal(mk_state_restore(bed.fast.s, mk_buf_bytes(&last), NULL), 0);
    assert_true(vote(2, doubt(0)));
    assert_int_equal(mk_state_n_skips(bed.fast.s), 1);
    mk_buf_done(&first);
    mk_buf_done(&last);
}

static void a_roster_change_ends_the_vote(void **state)
{
    struct mk_peer_signature signatures[3];

    (void)state;
    execute("x");
    assert_true(vote(0, doubt(0)));
    assert_true(append(proposal(signatures)));
    assert_null(mk_state_ballot(bed.slow.s, &bed.peers[0]));
    assert_false(vote(1, doubt(0)));
}

static bool settle(struct mk_log_point point, size_t n_seals)
{
    struct mk_peer_signature seals[MEMBERS];

    for (size_t i = 0; i < n_seals; i++) {
        seals[i].peer = bed.peers[i];
        mk_log_point_sign(&bed.keys[i], &point, &seals[i].signature);
    }
    return append((struct mk_logged){mk_logged_Settled, .u.settled = {point, {seals, n_seals}}});
}

static struct mk_log_point check(bool with_state)
{
    struct mk_log_point point;

    assert_true(append((struct mk_logged){mk_logged_Check}));
    mk_state_point(bed.fast.s, with_state, &point);
    return point;
}

static void a_lying_leader_cannot_change_the_roster_after_an_open_run(void **state)
{
    struct mk_peer_signature signatures[3];
    struct mk_log_point point;

    (void)state;
    open_at(MK_TRUST_MAJORITY, MK_PROTOCOL_SKIPS);
    assert_false(append(proposal(signatures)));
    assert_false(settle(check(true), 2));
    assert_false(settle(check(false), 3));
    point = check(true);
    point.log.b[0] ^= 1;
    assert_false(settle(point, 3));
    point = check(true);
    assert_true(settle(point, 3));
    assert_false(settle(point, 3));
    assert_false(append(proposal(signatures)));
    assert_true(settle(check(true), 3));
    assert_true(append(proposal(signatures)));
}

/* --- runs ------------------------------------------------------------------------------------- */

static void replay(struct member *m, const char *abandons, uint64_t foreseen_from)
{
    member_open(m, abandons);
    for (uint64_t i = foreseen_from; i <= bed.n; i++)
        assert_true(mk_state_foresee(m->s, i, mk_buf_bytes(&bed.log[i])));
    catch_up(m);
}

static void a_later_member_starts_no_run_that_it_foresees_skipped(void **state)
{
    struct member late;

    (void)state;
    execute("xax");
    decide(doubt(0));
    decide(doubt(0));
    replay(&late, "x", 1);
    assert_int_equal(late.counter->started, 1);
    assert_true(same_state(&late, &bed.slow));
    member_close(&late);
}

static void a_false_hint_is_found_out(void **state)
{
    struct member late;
    uint64_t at;

    (void)state;
    execute("x");
    assert_true(append(ballot(0, doubt(0), 0, true)));
    at = bed.n;
    assert_false(vote(0, doubt(0)));
    assert_true(vote(1, doubt(0)) && vote(2, doubt(0)));
    replay(&late, "", at + 1);
    assert_true(mk_state_must_rewind(late.s));
    rewind_member(&late);
    assert_true(same_state(&late, &bed.fast));
    member_close(&late);
}

static void limits_rise_with_each_attempt_and_end_at_a_recorded_result(void **state)
{
    static const unsigned factors[] = {10, 100, 100};

    (void)state;
    execute("x");
    assert_int_equal(bed.slow.counter->factor, 1);
    rewind_member(&bed.slow);
    assert_int_equal(bed.slow.counter->started, 1);
    for (size_t i = 0; i < MK_COUNT(factors); i++) {
        mk_state_retry(bed.slow.s, mk_state_doubt(bed.slow.s, 0));
        assert_int_equal(mk_state_restore(bed.slow.s, mk_buf_bytes(&bed.slow.empty), NULL), 0);
        for (uint32_t k = 0; k < MK_RUN_NOTES_MAX; k++) /* later runs must not displace the retry */
            mk_state_add_note(bed.slow.s, &(struct mk_run_note){{bed.n + 1, i + 1, k}, true});
        catch_up(&bed.slow);
        assert_int_equal(bed.slow.counter->factor, factors[i]);
    }
    mk_state_recall(bed.fast.s, bed.n, bed.n);
    rewind_member(&bed.fast);
    assert_int_equal(bed.fast.counter->factor, 0);
}

/* The factor of the last run, for a member that has recorded a result at the end of the log. */
static unsigned factor_in_replay(unsigned other_ballots)
{
    const struct mk_logged junk = ballot(0, (struct mk_run_place){0}, 0, false);
    struct mk_buf entry = {0};
    struct member late;
    unsigned factor;

    mk_buf_put_u8(&entry, 0);
    mk_encode(&entry, &mk_logged_type, &junk);
    member_open(&late, "x");
    mk_state_recall(late.s, bed.n, bed.n);
    for (uint64_t i = 1; i <= bed.n + other_ballots; i++)
        (void)mk_state_foresee(late.s, i, mk_buf_bytes(i <= bed.n ? &bed.log[i] : &entry));
    catch_up(&late);
    assert_int_equal(late.counter->started, 1);
    assert_true(same_state(&late, &bed.slow));
    factor = late.counter->factor;
    member_close(&late);
    mk_buf_done(&entry);
    return factor;
}

/* Begins another log, in which a minority may lie, with a run that the slow member abandons. */
static void open_with_doubt(void **state, bool untrusted)
{
    const struct mk_write_command x = {1, 1, MK_WRITE_LIFE_MS, MK_BYTES("x", 1)};
    struct mk_logged e = {mk_logged_Write, .u.write.commands = {&x, 1}};

    close_bed(state);
    untrusted_log = untrusted;
    open_at(MK_TRUST_MAJORITY, MK_PROTOCOL_SKIPS);
    mk_write_sign(&e.u.write, &bed.keys[0], &bed.roster.deployment);
    assert_true(append(e));
}

/* A liar hides it behind many ballots. */
static void a_run_has_a_limit_if_its_skip_may_be_hidden(void **state)
{
    open_with_doubt(state, /* untrusted= */ true);
    assert_int_equal(factor_in_replay(10), 0);
    assert_int_equal(factor_in_replay(5000), 100);
}

/* The entry that moves member 0 to another disk, in the present kind of log. */
static struct mk_logged seat(unsigned signer, uint64_t before, uint64_t raft_id)
{
    struct mk_logged e = {mk_logged_SignedSeat, .u.signed_seat = {{bed.peers[0], before, raft_id}}};
    struct mk_buf m = {0};

    if (!mk_state_tolerates_liars(bed.slow.s))
        return (struct mk_logged){mk_logged_Seat, .u.seat = {bed.peers[0], before, raft_id}};
    if (untrusted_log) {
        e = mk_statement_seat(bed.slow.s, &bed.keys[signer], raft_id);
        e.u.statement.member = bed.peers[0];
        return e;
    }
    mk_seat_message(&m, &bed.roster.deployment, raft_id);
    mk_sign(&bed.keys[signer], mk_buf_bytes(&m), &e.u.signed_seat.signature);
    mk_buf_done(&m);
    return e;
}

static bool vote_from_disk(uint64_t raft_id, uint32_t attempt)
{
    struct mk_logged e = ballot(0, doubt(0), attempt, false);

    e.u.ballot.raft_id = raft_id;
    mk_skip_ballot_sign(&e.u.ballot, &bed.keys[0], &bed.roster.deployment);
    return append(e);
}

/* A member that is shown the log starts the run unless the log skips it, and need not rewind. */
static void assert_foreseen(bool skipped)
{
    struct member late;

    assert_int_equal(mk_state_n_skips(bed.slow.s), skipped);
    replay(&late, "", 1);
    assert_int_equal(late.counter->started, !skipped);
    assert_false(mk_state_in_doubt(late.s));
    assert_true(same_state(&late, skipped ? &bed.slow : &bed.fast));
    member_close(&late);
}

static void check_votes_of_two_disks(void)
{
    assert_true(vote_from_disk(10, 0) && append(seat(0, 10, 99)));
    assert_true(vote(1, doubt(0)) && vote(2, doubt(0)));
    assert_foreseen(false);
    assert_false(vote_from_disk(10, 1));
    assert_foreseen(false);
    assert_true(vote_from_disk(99, 0));
    assert_foreseen(true);
}

static void only_the_vote_of_the_seated_disk_is_foreseen(void **state)
{
    execute("x");
    check_votes_of_two_disks();
    for (int untrusted = 0; untrusted <= 1; untrusted++) {
        open_with_doubt(state, untrusted);
        check_votes_of_two_disks();
    }
}

static void a_refused_seat_does_not_hide_a_skip(void **state)
{
    for (int untrusted = 0; untrusted <= 1; untrusted++) {
        struct mk_logged old;

        open_with_doubt(state, untrusted);
        old = seat(0, 10, 98);
        assert_true(append(old) && append(seat(0, 98, 99)) && vote_from_disk(99, 0));
        assert_false(append(old));
        assert_false(append(seat(1, 99, 97)));
        assert_false(append(seat(0, 99, 0)));
        assert_false(append((struct mk_logged){mk_logged_Seat, .u.seat = {bed.peers[0], 99, 97}}));
        assert_true(vote(1, doubt(0)) && vote(2, doubt(0)));
        assert_foreseen(true);
    }
}

static void more_bad_runs_than_doubts_are_decided_in_rounds(void **state)
{
    char many[MK_DOUBTS_MAX + 3] = {0};

    (void)state;
    memset(many, 'x', sizeof many - 1);
    execute(many);
    assert_int_equal(bed.slow.counter->started, MK_DOUBTS_MAX);
    while (mk_state_doubt(bed.slow.s, 0) != NULL)
        decide(doubt(0));
    assert_true(mk_state_must_rewind(bed.slow.s));
    assert_int_equal(mk_state_restore(bed.slow.s, mk_buf_bytes(&bed.slow.empty), NULL), 0);
    for (uint64_t i = 1; i <= bed.n; i++)
        mk_state_foresee(bed.slow.s, i, mk_buf_bytes(&bed.log[i]));
    catch_up(&bed.slow);
    decide(doubt(0));
    decide(doubt(0));
    assert_false(mk_state_in_doubt(bed.slow.s));
    assert_int_equal(bed.slow.counter->started, sizeof many - 1);
}

static void a_halt_in_doubt_waits_for_the_decision(void **state)
{
    struct mk_run_place place;

    (void)state;
    execute("x!");
    place = doubt(0);
    assert_null(bed.slow.last.beyond);
    decide(place);
    assert_string_equal(bed.slow.last.beyond, "it halts");
}

static void an_earlier_protocol_has_no_limits_and_halts(void **state)
{
    (void)state;
    open_at(MK_TRUST_ALL, MK_PROTOCOL_SKIPS - 1);
    assert_false(vote(0, (struct mk_run_place){.epoch = 1, .index = 1}));
    execute("x");
    assert_int_equal(bed.slow.counter->factor, 0);
    assert_string_equal(bed.slow.last.beyond, "it loops");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, open_bed, close_bed)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_quorum_decides_and_a_member_that_completed_rewinds),
        TEST(only_a_seated_members_own_signature_counts),
        TEST(a_ballot_cannot_be_logged_again_in_a_later_attempt),
        TEST(votes_count_only_for_one_log_epoch_and_earlier_outcome),
        TEST(a_liars_ballots_neither_grow_the_state_nor_displace_votes),
        TEST(a_roster_change_ends_the_vote),
        cmocka_unit_test_teardown(a_lying_leader_cannot_change_the_roster_after_an_open_run,
                                  close_bed),
        TEST(a_later_member_starts_no_run_that_it_foresees_skipped),
        TEST(a_false_hint_is_found_out),
        TEST(limits_rise_with_each_attempt_and_end_at_a_recorded_result),
        TEST(a_run_has_a_limit_if_its_skip_may_be_hidden),
        TEST(only_the_vote_of_the_seated_disk_is_foreseen),
        TEST(a_refused_seat_does_not_hide_a_skip),
        TEST(more_bad_runs_than_doubts_are_decided_in_rounds),
        TEST(a_halt_in_doubt_waits_for_the_decision),
        cmocka_unit_test_teardown(an_earlier_protocol_has_no_limits_and_halts, close_bed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
