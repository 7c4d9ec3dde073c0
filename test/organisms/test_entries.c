/* test_entries.c - an untrusted log (spec/entries.md): one member of four commits what it likes.
 *
 * A second replica is often restored from a snapshot, and never sees an entry that the first has
 * refused. Both must have the same state. ENTRIES_SEEDS sets the number of seeds for each service.
 */
#include "unit.h"

#include "../sim/liars/arbitrary.h"
#include "collections/certificate.h"
#include "script.h"
#include "state/headroom.h"
#include "state/readings.h"
#include "state/state_int.h"
#include "state/writes.h"

#include <mosaik/node.h>

#include <stdlib.h>

#define MEMBERS 4u
#define LIAR 0u
#define NEWCOMER MEMBERS
#define HISTORY_MAX 256u

static struct bed {
    const struct coa_service *service; /* NULL: the machine below */
    struct coa_example example;
    struct mk_key keys[MEMBERS + 1];
    struct mk_peer peers[MEMBERS + 1];
    struct mk_roster first;
    struct mk_state *s, *twin;
    struct mk_applied last;
    struct mk_bytes history[HISTORY_MAX]; /* the honest members' entries */
    size_t n_history;
    uint64_t now_ms, session;
    bool trusted, hangs;
    struct fuzz_random random;
    struct mk_arena arena;
} t;

/* --- a machine whose runs may not finish ------------------------------------------------------ */

static void toy_run(struct mk_machine *m, struct mk_apply *a)
{
    struct mk_attempt run;

    (void)m;
    if (!mk_run_enter(a, "run", &run))
        return;
    if (t.hangs)
        mk_run_abandon(a, MK_RUN_TIME, 1000, "it loops");
    else
        mk_run_leave(a, false);
}

static int toy_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    (void)command;
    toy_run(m, a);
    return 0;
}

static void toy_free(struct mk_machine *m)
{
    mk_free(m);
}

static const struct mk_machine_ops toy_ops = {.name = "toy",
                                              .revision = 1,
                                              .apply = toy_apply,
                                              .revised = toy_run,
                                              .free = toy_free,
                                              .skips_inputs = true};

/* --- two replicas of one log ------------------------------------------------------------------ */

static struct mk_state *new_state(void)
{
    struct mk_machine *m = NULL;
    struct mk_fault fault;

    if (t.service != NULL)
        assert_int_equal(t.service->machine(&m, &t.example.start, &fault), 0);
    else
        m = mk_memdup(&(struct mk_machine){&toy_ops}, sizeof *m);
    return mk_state_new(&(struct mk_state_options){t.first.deployment,
                                                   t.example.start.stable_id,
                                                   &t.first,
                                                   {MK_TRUST_MAJORITY, 1},
                                                   m,
                                                   fuzz_u64(&t.random),
                                                   MK_PROTOCOL_STATEMENTS + 1,
                                                   .untrusted_log = !t.trusted});
}

static void compare_replicas(void)
{
    struct mk_buf snapshot = {0};
    struct mk_id a, b;

    if (mk_state_in_doubt(t.s))
        return;
    mk_state_snapshot(t.twin, &snapshot);
    mk_state_free(t.twin);
    t.twin = new_state();
    assert_int_equal(mk_state_restore(t.twin, mk_buf_bytes(&snapshot), NULL), 0);
    mk_buf_done(&snapshot);
    a = mk_state_hash(t.s);
    b = mk_state_hash(t.twin);
    assert_memory_equal(&a, &b, sizeof a);
}

static struct mk_bytes framed(struct mk_logged e)
{
    const struct mk_bytes pc = mk_encode_in(&t.arena, &mk_logged_type, &e);
    uint8_t *p = mk_arena_take(&t.arena, pc.n + 1);

    p[0] = (uint8_t)fuzz_u64(&t.random);
    memcpy(p + 1, pc.p, pc.n);
    return MK_BYTES(p, pc.n + 1);
}

static bool apply(struct mk_bytes entry)
{
    const bool foretold = mk_state_would_change(t.s, entry);
    struct mk_applied other;

    mk_state_apply(t.s, t.s->index + 1, entry, &t.last);
    assert_null(t.last.beyond);
    assert_int_equal(foretold, t.last.epoch && mk_state_takes_ballots(t.s));
    if (t.last.refused && !t.hangs)
        entry.n = mk_min(entry.n, 1);
    mk_state_apply(t.twin, t.s->index, entry, &other);
    assert_int_equal(other.refused, t.last.refused);
    assert_int_equal(other.nonce, t.last.nonce);
    t.twin->log = t.s->log;
    return !t.last.refused;
}

static bool counts(struct mk_logged e)
{
    const bool counted = apply(framed(e));

    compare_replicas();
    return counted;
}

static void honest(struct mk_logged e)
{
    assert_true(counts(e) && t.n_history < HISTORY_MAX);
    t.history[t.n_history++] = framed(e);
}

static int key_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static void found(struct bed options)
{
    static const uint64_t seats[MEMBERS] = {10, 11, 12, 13};
    struct mk_logged e = {mk_logged_Genesis};

    t = options;
    t.now_ms = 1700000000000;
    if (t.service != NULL)
        assert_int_equal(coa_example_open(&t.example, t.service, NULL, NULL), 0);
    for (unsigned i = 0; i <= MEMBERS; i++)
        mk_key_from_seed(&t.keys[i], (const uint8_t[32]){'m', (uint8_t)i});
    qsort(t.keys, MEMBERS + 1, sizeof *t.keys, key_order);
    for (unsigned i = 0; i <= MEMBERS; i++)
        t.peers[i] = t.keys[i].peer;
    t.first = (struct mk_roster){t.example.start.deployment, 1, .peers = {t.peers, MEMBERS}};
    t.s = new_state();
    t.twin = new_state();
    e.u.genesis = (struct mk_founding){
        t.first.deployment, t.first, {seats, MEMBERS}, .default_operator = {true, t.peers[1]}};
    if (t.service != NULL && t.service->founding != NULL)
        t.service->founding(&e.u.genesis, &t.example.start, &t.arena);
    honest(e);
}

static int set_up(void **state)
{
    (void)state;
    found((struct bed){0});
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    mk_state_free(t.s);
    mk_state_free(t.twin);
    if (t.service != NULL)
        coa_example_done(&t.example);
    mk_arena_done(&t.arena);
    return 0;
}

/* --- valid entries ---------------------------------------------------------------------------- */

static struct mk_logged seat(unsigned i, uint64_t id)
{
    return mk_statement_seat(t.s, &t.keys[i], id);
}

static struct mk_logged check(unsigned i, uint64_t nonce)
{
    return mk_check_request(t.s, &t.keys[i], nonce);
}

static struct mk_logged settled(unsigned i)
{
    return mk_statement_sign(t.s, &t.keys[i], (struct mk_claim){mk_claim_Settled});
}

static struct mk_logged knows(unsigned i, bool upgraded)
{
    struct mk_known_revision *v = mk_arena_take(&t.arena, MK_MACHINE_LAYERS_MAX * sizeof *v);
    struct mk_knows k = {(uint16_t)(MK_PROTOCOL_STATEMENTS + upgraded), {v, 0}};

    for (const struct mk_machine *m = t.s->machine; m != NULL; m = m->inner)
        v[k.revisions.n++] = (struct mk_known_revision){
            mk_hash(mk_str_bytes(mk_str_of(m->ops->name))), upgraded ? m->ops->revision : 0};
    return mk_statement_sign(t.s, &t.keys[i], (struct mk_claim){mk_claim_Knows, .u.knows = k});
}

static void all_know(void)
{
    for (unsigned i = 0; i < MEMBERS; i++)
        honest(knows(i, true));
}

static struct mk_logged level(void)
{
    return (struct mk_logged){mk_logged_Level, .u.level = {(uint16_t)(t.s->level + 1)}};
}

static struct mk_logged revise(const struct mk_machine *m)
{
    return (struct mk_logged){mk_logged_Revise,
                              .u.revise = {mk_str_of(m->ops->name), (uint16_t)(m->revision + 1)}};
}

static struct mk_logged reading(unsigned i)
{
    return (struct mk_logged){mk_logged_Advance,
                              .u.advance = mk_reading_sign(t.s, &t.keys[i], t.now_ms)};
}

static struct mk_bytes any_command(void)
{
    struct mk_buf made = {0};
    struct mk_bytes kept;

    if (t.service != NULL && fuzz_below(&t.random, 16) != 0)
        script_command(t.service, &t.example, &t.random, &made);
    else
        mk_buf_put_u8(&made, (uint8_t)fuzz_u64(&t.random));
    kept = mk_arena_bytes(&t.arena, mk_buf_bytes(&made));
    mk_buf_done(&made);
    return kept;
}

/* The command n times, each in a new session. */
static struct mk_logged commands(unsigned i, size_t n, struct mk_bytes command)
{
    struct mk_write_command *v = mk_arena_take(&t.arena, n * sizeof *v);
    struct mk_logged e = {mk_logged_Write, .u.write.commands = {v, n}};

    for (size_t k = 0; k < n; k++)
        v[k] = (struct mk_write_command){++t.session, 1, t.s->time_ms + MK_WRITE_LIFE_MS, command};
    mk_write_sign(&e.u.write, &t.keys[i], &t.first.deployment);
    return e;
}

static void write_reaches_machine(unsigned i)
{
    honest(commands(i, 1, any_command()));
    assert_true(t.last.commands[0].receipt != 0);
}

/* By the three honest founders. Frees the message. */
static struct mk_peer_signatures quorum_signs(struct mk_buf *message)
{
    struct mk_peer_signature *v = mk_arena_take(&t.arena, MEMBERS * sizeof *v);

    for (unsigned i = 1; i < MEMBERS; i++) {
        v[i].peer = t.peers[i];
        mk_sign(&t.keys[i], mk_buf_bytes(message), &v[i].signature);
    }
    mk_buf_done(message);
    return (struct mk_peer_signatures){v + 1, MEMBERS - 1};
}

static struct mk_logged addition(struct mk_logged new_seat)
{
    struct mk_reconfigure r = {
        {{t.first.deployment, 2, mk_roster_id(&t.first), {t.peers, MEMBERS + 1}}},
        {mk_arena_copy(&t.arena, &new_seat.u.statement, sizeof new_seat.u.statement), 1}};
    struct mk_buf m = {0};

    mk_proposal_message(&m, &r.proposal.roster);
    r.proposal.signatures = quorum_signs(&m);
    return (struct mk_logged){mk_logged_Reconfigure, .u.reconfigure = r};
}

static void settle(void)
{
    for (unsigned i = 1; mk_state_held_roster(t.s) != NULL; i++)
        honest(settled(i));
}

static void certify_change(void)
{
    struct mk_logged e = {mk_logged_Changed, .u.changed = t.s->draft};
    struct mk_buf m = {0};

    mk_roster_change_message(&m, &e.u.changed);
    e.u.changed.old = e.u.changed.new = quorum_signs(&m);
    honest(e);
}

static void skip_the_run(void)
{
    const struct mk_run_place place = mk_state_doubt(t.s, 0)->place;

    t.hangs = false;
    for (unsigned i = 1; i < MEMBERS; i++) {
        struct mk_logged e = {mk_logged_Ballot, .u.ballot = {t.peers[i], t.s->seats[i], place}};

        mk_skip_ballot_sign(&e.u.ballot, &t.keys[i], &t.first.deployment);
        honest(e);
    }
    assert_false(mk_state_in_doubt(t.s));
}

static void admit_newcomer(void)
{
    struct mk_admit_share v[2];

    for (unsigned i = 0; i < 2; i++)
        v[i] = mk_admit_sign(&t.keys[i + 1], &t.first.deployment, &t.peers[NEWCOMER], t.now_ms + 1);
    honest((struct mk_logged){mk_logged_Admit, .u.admit = {t.peers[NEWCOMER], {v, 2}}});
}

static void appoint(unsigned i)
{
    struct mk_logged e = {
        mk_logged_Access,
        .u.access.change = {.version = t.s->access.version, .next_operator = {true, t.peers[i]}}};
    struct mk_buf m = {0};

    mk_access_message(&m, &t.first.deployment, &e.u.access.change);
    e.u.access.signatures = quorum_signs(&m);
    honest(e);
}

/* --- arbitrary entries ------------------------------------------------------------------------ */

static bool is_within_baseline(const struct mk_logged *e)
{
    for (const struct mk_machine *m = t.s->machine; m != NULL; m = m->inner)
        if (e->tag == mk_logged_Revise && mk_str_is(e->u.revise.machine, m->ops->name))
            return e->u.revise.revision <= m->ops->baseline;
    return false;
}

/* Only the liar's own readings, commands, ballots and statements may count, and revisions that
 * every build knows. */
static void lie(struct mk_logged e)
{
    const uint64_t skips = mk_state_n_skips(t.s);
    const struct mk_peer *by = e.tag == mk_logged_Advance  ? &e.u.advance.peer
                               : e.tag == mk_logged_Ballot ? &e.u.ballot.member
                                                           : &t.last.sender;
    struct mk_bytes entry = framed(e);

    if (fuzz_below(&t.random, 32) == 0)
        entry.n = fuzz_below(&t.random, entry.n);
    if (apply(entry) && !is_within_baseline(&e) &&
        (!mk_peer_eq(by, &t.peers[LIAR]) || e.tag == mk_logged_SignedSeat))
        fail_msg("a false %s counts", mk_logged_type.fields[e.tag].name);
    assert_false(t.last.check || t.last.epoch || mk_state_in_doubt(t.s));
    assert_int_equal(t.last.outcome.n, 0); /* which would answer another writer's command */
    assert_int_equal(mk_state_n_skips(t.s), skips);
    assert_true(t.s->time_ms <= t.now_ms);
}

static void lie_and_replay(void)
{
    struct arbitrary a = {&t.random, t.s, &t.keys[LIAR]};
    struct mk_buf vote = {0};

    for (size_t i = 0; i < mk_logged_type.n_fields; i++) {
        a.command = any_command();
        lie(arbitrary_entry(&a, i));
        lie(arbitrary_entry(&a, i % 4 == 0 ? mk_logged_Statement : mk_logged_Write));
    }
    mk_headroom_vote_put(&vote, MK_HEADROOM_SHORT_OF_DISK);
    lie(commands(LIAR, 1, mk_buf_bytes(&vote)));
    assert_false(mk_headroom_stops_growth(t.s));
    for (size_t i = 0; i < t.n_history; i++) {
        if (!apply(t.history[i]))
            continue;
        assert_int_equal(t.last.kind, mk_logged_Write);
        assert_true(t.last.commands[0].repeated && t.last.changed == 0);
    }
    compare_replicas();
    mk_buf_done(&vote);
    mk_arena_done(&a.arena);
}

static void serve(void)
{
    t.now_ms += 1 + fuzz_below(&t.random, 60000);
    for (unsigned i = 1; i < t.s->roster.peers.n; i++)
        honest(reading(i));
    assert_int_equal(t.s->time_ms, t.now_ms);
    lie_and_replay();
    write_reaches_machine(1);
}

static void live(const struct coa_service *service, uint64_t seed)
{
    found((struct bed){service, .random = {seed}});
    lie_and_replay();
    admit_newcomer();
    serve();
    all_know();
    honest(level());
    for (const struct mk_machine *m = t.s->machine; m != NULL; m = m->inner)
        while (m->revision < m->ops->revision)
            honest(revise(m));
    for (unsigned i = 1; !t.last.check; i++)
        honest(check(i, i));
    honest(seat(1, 21));
    honest(seat(1, 31));
    appoint(2);
    appoint(LIAR);
    serve();
    honest(addition(seat(NEWCOMER, 14)));
    lie_and_replay();
    settle();
    certify_change();
    serve();
    tear_down(NULL);
}

static void test_no_service_stops_or_diverges(void **state)
{
    const char *text = getenv("ENTRIES_SEEDS");
    uint64_t seed = 0, n = 1;

    (void)state;
    assert_true(text == NULL || mk_str_u64(&n, mk_str_of(text), UINT64_MAX) == 0);
    for (; n > 0; n--) {
        live(NULL, ++seed);
        for (const struct coa_service *const *s = coa_services; *s != NULL; s++) {
            if ((*s)->machine == NULL)
                continue;
            print_message("# %s, seed %llu\n", (*s)->type, (unsigned long long)++seed);
            live(*s, seed);
        }
    }
}

/* --- single rules ----------------------------------------------------------------------------- */

static void test_a_trusted_log_has_no_statements(void **state)
{
    found((struct bed){.trusted = true});
    assert_int_equal(t.s->level, MK_PROTOCOL_TRUST);
    assert_false(counts(seat(1, 21)) || counts(addition(seat(NEWCOMER, 14))));
    assert_true(counts(level()) && counts(revise(t.s->machine)) && counts(check(1, 5)));
    tear_down(state);
}

static void test_an_upgrade_needs_every_present_build(void **state)
{
    const struct mk_logged withheld = knows(1, true);

    (void)state;
    all_know();
    honest(knows(1, false));
    assert_false(counts(withheld) || counts(level()) || counts(revise(t.s->machine)));
    honest(knows(1, true));
    honest(seat(1, 21));
    assert_false(counts(level()) || counts(revise(t.s->machine)));
    honest(knows(1, true));
    assert_true(counts(level()) && counts(revise(t.s->machine)));
}

static void test_a_skipped_upgrade_needs_new_statements(void **state)
{
    (void)state;
    all_know();
    t.hangs = true;
    assert_false(counts(revise(t.s->machine)));
    skip_the_run();
    assert_false(counts(revise(t.s->machine)));
    all_know();
    assert_true(counts(revise(t.s->machine)));
}

static void test_a_seat_can_be_neither_taken_nor_undone(void **state)
{
    const struct mk_logged withheld = seat(1, 21);
    struct mk_logged redated = withheld;

    (void)state;
    assert_false(counts(seat(1, 0)) || counts(seat(NEWCOMER, 14)));
    assert_true(counts(seat(LIAR, 31)) && counts(seat(1, 31)));
    redated.u.statement.applied = t.s->index;
    assert_false(counts(withheld) || counts(redated) || counts(seat(1, 31)));
}

static void test_each_member_gets_its_check(void **state)
{
    unsigned served = 0;

    (void)state;
    for (unsigned i = 0; i < MEMBERS; i++) {
        const struct mk_logged late = check(2, 0);

        assert_true(counts(check(LIAR, 6)) && !t.last.check);
        assert_true(counts(check(1, 7)) && t.last.check && t.last.marked);
        served += t.last.nonce == 7;
        assert_false(counts(late));
    }
    assert_true(served > 0);
}

static void test_snapshots_do_not_overtake_a_nonce(void **state)
{
    const struct mk_logged wanted = check(3, 7), any = check(3, 0);

    (void)state;
    assert_true(counts(any) && !counts(any));
    assert_true(counts(check(2, 0)) && t.last.check);
    assert_true(counts(wanted) && !counts(check(3, 0)));
    assert_true(counts(check(2, 0)) && t.last.nonce == 7);
    assert_false(counts(wanted) || counts(any));
}

static void test_a_newcomer_must_have_caught_up(void **state)
{
    struct mk_logged forged = seat(LIAR, 14), early = addition(seat(NEWCOMER, 14));

    (void)state;
    forged.u.statement.member = t.peers[NEWCOMER];
    assert_false(counts(addition(forged)) || counts(addition(seat(LIAR, 14))));
    assert_false(counts(addition(check(NEWCOMER, 14))) || counts(addition(seat(NEWCOMER, 0))));
    all_know();
    assert_true(counts(level()) && !counts(early));
    early = addition(seat(NEWCOMER, 14));
    assert_true(counts(revise(t.s->machine)) && !counts(early));
    honest(addition(seat(NEWCOMER, 14)));
    settle();
    assert_int_equal(mk_state_seat(t.s, &t.peers[NEWCOMER]), 14);
}

static void test_a_change_cannot_reseat_a_member(void **state)
{
    struct mk_signed_claim v[] = {seat(LIAR, 99).u.statement, seat(NEWCOMER, 14).u.statement};
    struct mk_logged e = addition(seat(NEWCOMER, 14));

    (void)state;
    v[0].member = t.peers[1];
    e.u.reconfigure.seats = (struct mk_new_seats){v, 2};
    honest(e);
    settle();
    assert_int_equal(mk_state_seat(t.s, &t.peers[1]), 11);
}

static void test_a_change_waits_for_an_undecided_run(void **state)
{
    const struct mk_logged early = settled(3);

    (void)state;
    assert_false(counts(early));
    t.hangs = true;
    write_reaches_machine(LIAR);
    honest(addition(seat(NEWCOMER, 14)));
    assert_false(counts(early) || counts(reading(1)) || counts(commands(LIAR, 1, any_command())));
    assert_true(counts(settled(LIAR)) && counts(settled(1)) && !counts(settled(LIAR)));
    skip_the_run();
    assert_true(counts(settled(2)) && counts(settled(3)) && !t.last.epoch);
    assert_true(counts(settled(1)) && t.last.epoch);
    assert_false(counts(check(1, 0)) || counts(commands(1, 1, any_command())));
    certify_change();
    write_reaches_machine(NEWCOMER);
}

static void test_a_false_seat_does_not_hide_a_skip(void **state)
{
    (void)state;
    assert_true(mk_state_foresee(
        t.s, 9, framed((struct mk_logged){mk_logged_Seat, .u.seat = {t.peers[1], 11, 99}})));
    assert_int_equal(t.s->runs.foreseen.n, 0);
}

static void test_a_member_cannot_take_all_sessions(void **state)
{
    (void)state;
    admit_newcomer();
    for (unsigned i = 0; i < 2 * MK_SESSIONS_MAX; i += MK_WRITE_COMMANDS_MAX) {
        assert_true(apply(framed(commands(LIAR, MK_WRITE_COMMANDS_MAX, any_command()))));
        if (t.last.commands[0].refused)
            break;
    }
    assert_true(t.last.commands[0].refused);
    write_reaches_machine(1);
    write_reaches_machine(NEWCOMER);
}

#define WITH_TOY(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_trusted_log_has_no_statements),
        WITH_TOY(test_an_upgrade_needs_every_present_build),
        WITH_TOY(test_a_skipped_upgrade_needs_new_statements),
        WITH_TOY(test_a_seat_can_be_neither_taken_nor_undone),
        WITH_TOY(test_each_member_gets_its_check),
        WITH_TOY(test_snapshots_do_not_overtake_a_nonce),
        WITH_TOY(test_a_newcomer_must_have_caught_up),
        WITH_TOY(test_a_change_cannot_reseat_a_member),
        WITH_TOY(test_a_change_waits_for_an_undecided_run),
        WITH_TOY(test_a_false_seat_does_not_hide_a_skip),
        WITH_TOY(test_a_member_cannot_take_all_sessions),
        cmocka_unit_test(test_no_service_stops_or_diverges),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
