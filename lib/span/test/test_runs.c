/* test_runs.c - backlogs that are proven through checkpoints, and the record of gaps. */
#include "bed.h"
#include "count.h"

#include "collections/certificate.h"
#include "span/driver.h"
#include "state/state_int.h"

#define COMMITS 3500u

#define TAGGED_TABLE(F, S) \
    F(S, mk_u64, tag)      \
    F(S, span_run, run)
MK_STRUCT_DECLARE(tagged, TAGGED_TABLE)
MK_STRUCT_DEFINE(tagged, "Tagged", TAGGED_TABLE)

static struct bed the_bed, *const b = &the_bed;
static struct bed_member source;

static const struct span *frame(void)
{
    return span_of(mk_state_machine(b->replicas[1]));
}

static uint64_t cursor(void)
{
    return frame()->seats[0].histories[0].cursors[0].index;
}

static void open_unrevised(void)
{
    struct span_member listed;
    const struct span_frame f = {{&listed, 1}, .per_operator = 1};

    source = bed_member(0, (struct mk_evidence_surface){&count_numbers});
    listed = bed_listed(&source, SPAN_JUDGE);
    bed_open_unrevised(b, count_new(&f, false), count_new(&f, false));
    bed_done(b, bed_enrol(b, &b->node, &source, SPAN_JUDGE));
}

static int set_up(void **state)
{
    (void)state;
    open_unrevised();
    bed_revise(b);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

/* n more commits of m, of which only the last is certified. Lent from the bed. */
static struct mk_burst burst_of(struct bed_member *m, size_t n, uint64_t value)
{
    struct mk_burst burst = {m->index + 1, m->commit, mk_arena_take(&b->arena, n * sizeof *burst.v),
                             n};
    const struct mk_bytes payload = mk_encode_in(&b->arena, &mk_u64_type, &value);
    const struct mk_chain_link link = {mk_surface_schema(&count_numbers), mk_hash(payload)};

    for (size_t i = 0; i + 1 < n; i++) {
        m->commit = mk_chain_link_hash(&m->commit, ++m->index, &link);
        burst.v[i] = (struct mk_burst_commit){m->commit, link, payload};
    }
    burst.shared = bed_commit(b, m, &value);
    burst.v[n - 1] = (struct mk_burst_commit){m->commit, link, payload};
    return burst;
}

/* What a driver that has this burst would send next. */
static struct span_run next_run(struct mk_burst *burst, size_t most)
{
    struct span_driver d = {.span = frame()};
    const struct span_source src = {&d, .deployment = source.deployment};
    const struct span_waiting w = {.exhibit.index = mk_max(cursor() + 1, burst->first),
                                   .burst = burst};

    return span_burst_run(&src, &w, most, &b->arena);
}

static int send_as(const struct mk_key *by, struct span_run run)
{
    return bed_command(b, by, &tagged_type, &(struct tagged){SPAN_RUN_TAG, run});
}

static int send_run(struct span_run run)
{
    return send_as(&b->node, run);
}

static int accept_gaps(const struct mk_key *by, uint64_t missing)
{
    return bed_execute(
        b, by,
        &(struct span_command){span_command_AcceptGaps,
                               .u.accept_gaps = {mk_member_id_of(&source.stable_id), missing}},
        NULL);
}

static void test_peers_with_different_heads_deliver_each_commit_once(void **state)
{
    uint64_t random = 70;
    struct mk_burst shorter = burst_of(&source, COMMITS, 1), longer = shorter;
    const struct mk_burst more = burst_of(&source, COMMITS, 1);

    (void)state;
    longer.n += more.n;
    longer.shared = more.shared;
    longer.v = mk_arena_take(&b->arena, longer.n * sizeof *longer.v);
    for (size_t i = 0; i < longer.n; i++)
        longer.v[i] = i < COMMITS ? shorter.v[i] : more.v[i - COMMITS];
    for (unsigned commands = 0; cursor() < longer.n; commands++) {
        struct span_run run;

        random = random * 6364136223846793005u + 1442695040888963407u;
        run = next_run(random >> 63 && cursor() < COMMITS ? &shorter : &longer,
                       1 + (random >> 32) % SPAN_RUN_ITEMS_MAX);
        bed_done(b, send_run(run));
        if (random >> 62 & 1)
            bed_done(b, send_run(run));
        assert_true(commands < 50);
    }
    assert_int_equal(frame()->progress.counts.taken, 2 * COMMITS);
    assert_true(frame()->progress.lost == 0 && frame()->checkpoints.n == 0);
}

static void test_a_run_must_lead_to_a_certified_head(void **state)
{
    struct bed_member forger = source;
    struct mk_burst good = burst_of(&source, 20, 1), invented = burst_of(&forger, 20, 2);
    struct span_run run = next_run(&invented, 20);

    (void)state;
    run.head = next_run(&good, 20).head;
    bed_refused(b, send_run(run), "do not lead to the certified head");
    run.head.some = false;
    bed_refused(b, send_run(run), "do not lead to a checkpoint");
    forger.key = b->node;
    invented = burst_of(&forger, 20, 2);
    bed_refused(b, send_run(next_run(&invented, 20)), "run: ");
    run = next_run(&good, 20);
    bed_refused(b, send_as(&b->operator_, run), "sender");
    run.surface = 1;
    bed_refused(b, send_run(run), "no such surface");
    run = next_run(&good, 20);
    run.after = UINT64_MAX - 1;
    bed_refused(b, send_run(run), "overflow");
    assert_int_equal(cursor(), 0);
}

static void test_a_conflicting_chain_does_not_replace_the_certificate(void **state)
{
    const struct mk_roster_change change = {{source.deployment, 1, .peers = {&b->node.peer, 1}}};
    struct mk_burst burst = burst_of(&source, 20, 1);
    struct span_run run = next_run(&burst, 20);

    (void)state;
    run.head.v.chain.v = &change;
    run.head.v.chain.n = 1;
    run.head.v.certificate.signatures.n = 0;
    bed_refused(b, send_run(run), "0 signatures");
    run.head.v.certificate.signatures.n = 1;
    bed_done(b, send_run(run));
}

static void test_a_checkpoint_proves_only_its_own_history(void **state)
{
    struct bed_member fork = source;
    struct mk_burst good = burst_of(&source, 1500, 1), other = burst_of(&fork, 1500, 2);
    struct span_run run;

    (void)state;
    bed_done(b, send_run(next_run(&good, 1)));
    assert_int_equal(frame()->checkpoints.n, 1);
    run = next_run(&good, 1);
    run.items.v = &other.v[0].payload;
    bed_refused(b, send_run(run), "do not lead to a checkpoint");
    bed_done(b, send_run(next_run(&other, 1)));
    assert_string_equal(span_seat_state(frame(), &frame()->seats[0]), "forked");
    assert_int_equal(cursor(), 0);
}

static void test_a_run_that_contradicts_the_cursor_ends_the_member(void **state)
{
    struct bed_member fork = source;
    struct mk_burst other = burst_of(&fork, 20, 2);

    (void)state;
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    bed_done(b, send_run(next_run(&other, 20)));
    assert_string_equal(span_seat_state(frame(), &frame()->seats[0]), "forked");
    assert_int_equal(cursor(), 1);
}

static void test_the_unread_end_of_a_deployment_is_a_gap(void **state)
{
    const struct span_missing *end;

    (void)state;
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    bed_done(b, bed_say(b, &source, NULL));
    bed_redeploy(&source);
    bed_done(b, bed_enrol(b, &b->node, &source, SPAN_JUDGE));
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    bed_done(b, bed_enrol(b, &b->node, &source, SPAN_JUDGE));
    assert_int_equal(frame()->missing.n, 0);

    bed_redeploy(&source);
    bed_done(b, bed_enrol(b, &b->node, &source, SPAN_JUDGE));
    assert_int_equal(frame()->missing.n, 1);
    end = coa_table_at(&frame()->missing, 0);
    assert_true(end->replaced && end->first == 2);
    burst_of(&source, 3, 1);
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    assert_int_equal(frame()->missing.n, 2);
    bed_done(b, accept_gaps(&b->operator_, 4));
}

static void test_a_removed_hosts_consent_to_a_gap_lapses(void **state)
{
    const struct mk_peer hosts[] = {{{1}}, {{2}}, {{3}}, {{4}}};
    const struct span_accept accept = {mk_member_id_of(&source.stable_id), 3};
    struct mk_state distrusting = {.trust = {MK_TRUST_MAJORITY, 1}, .roster.epoch = 1};

    (void)state;
    burst_of(&source, 3, 1);
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    for (size_t i = 0; i < 3; i++) { /* the first host is replaced after its consent */
        struct mk_apply a = {&distrusting, .sender = &hosts[i]};

        distrusting.roster.peers = (struct mk_peers){hosts + (i > 0), 3};
        assert_int_equal(span_apply_accept((struct span *)(uintptr_t)frame(), &a, &accept), 0);
        assert_int_equal(frame()->missing.n, i < 2);
        mk_buf_done(&a.answer);
        mk_arena_done(&a.arena);
    }
}

static void test_gaps_are_recorded_until_they_are_accepted(void **state)
{
    const struct span_missing *last;

    (void)state;
    bed_refused(b, accept_gaps(&b->operator_, 0), "no gap");
    for (unsigned i = 0; i < 10; i++) {
        burst_of(&source, 3, 1);
        bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    }
    assert_true(frame()->missing.n == 8 && frame()->progress.lost == 30);
    last = coa_table_at(&frame()->missing, 7);
    assert_true(last->first == 29 && last->last == 39 && last->count == 9);
    bed_refused(b, accept_gaps(&source.operator_, 30), "sender");
    bed_refused(b, accept_gaps(&b->operator_, 27), "30 of its commits");
    bed_done(b, accept_gaps(&b->node, 30));
    assert_int_equal(frame()->missing.n, 0);
}

static bool always(const struct mk_machine *m, const struct mk_id *stable_id)
{
    (void)m;
    (void)stable_id;
    return true;
}

static void test_no_command_passes_a_deferred_commit(void **state)
{
    (void)state;
    for (size_t i = 0; i < MK_COUNT(b->replicas); i++)
        span_of(mk_state_machine(b->replicas[i]))->rules.expects = always;
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    burst_of(&source, 1, 1);
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    assert_true(frame()->progress.counts.taken == 1 && frame()->progress.lost == 0);
}

static void test_earlier_revisions_know_neither_command(void **state)
{
    struct mk_burst burst;

    (void)state;
    open_unrevised();
    burst = burst_of(&source, 20, 1);
    assert_int_equal(send_run(next_run(&burst, 20)), MK_EREFUSED);
    bed_refused(b, accept_gaps(&b->operator_, 20), "unknown variant");
    bed_done(b, bed_say(b, &source, &(uint64_t){1}));
    assert_true(cursor() == 21 && frame()->missing.n == 0 && frame()->progress.lost == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_peers_with_different_heads_deliver_each_commit_once,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_run_must_lead_to_a_certified_head, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_conflicting_chain_does_not_replace_the_certificate,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_checkpoint_proves_only_its_own_history, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_run_that_contradicts_the_cursor_ends_the_member,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_unread_end_of_a_deployment_is_a_gap, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_removed_hosts_consent_to_a_gap_lapses, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_gaps_are_recorded_until_they_are_accepted, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_no_command_passes_a_deferred_commit, set_up,
                                        tear_down),
        cmocka_unit_test_teardown(test_earlier_revisions_know_neither_command, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
