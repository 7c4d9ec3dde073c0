/* Queries that several members vouch for (mosaik/query.h), on each ordering and under either trust.
 * The members that lie are in generated/. */
#include "vouching_bed.h"

#include "group/core/order.h"
#include "net/net_int.h"
#include "node/network.h"
#include "reader/poll_int.h"

#include <mosaik/values.h>

#define DISSENT "answer"

enum committee { DEFAULT_TRUST, SIMPLEX, MAJORITY_ON_RAFT, COMMITTEES };

static void open_committee(enum committee which, uint64_t seed)
{
    bed_open(
        (struct cluster_options){.seed = seed,
                                 .n = which == DEFAULT_TRUST ? 3 : 4,
                                 .trust = which == DEFAULT_TRUST ? MK_TRUST_ALL : MK_TRUST_MAJORITY,
                                 .on_raft = which == MAJORITY_ON_RAFT});
    assert_int_equal(cluster_group(bed.c, 0)->simplex != NULL, which == SIMPLEX);
}

static struct mk_query_result expect(const char *query, enum mk_query_mode mode, const char *answer,
                                     enum mk_vouched vouched)
{
    struct mk_query_result r;

    assert_succeeds(bed_ask(&r, query, mode, /* with_proof= */ false));
    assert_string_equal(mk_vouched_name(r.vouched), mk_vouched_name(vouched));
    assert_true(answer == NULL || mk_bytes_eq(r.answer, TEXT(answer)));
    return r;
}

static void expect_no_certificate(const char *query)
{
    for (unsigned with_proof = 0; with_proof < 2; with_proof++) {
        struct mk_query_result r;

        assert_int_equal(bed_ask(&r, query, MK_QUERY_CERTIFIED, with_proof), MK_ENOTSUP);
        assert_int_equal(mk_fault_cause(&bed.fault), MK_CAUSE_NOT_CERTIFIED);
        assert_int_not_equal(r.vouched, MK_VOUCHED_CERTIFIED);
    }
}

static struct mk_proven_answer expect_proof(struct mk_bytes *ret, const char *query, int status)
{
    struct mk_proven_answer proven;
    struct mk_query_result r;

    if (bed_ask(&r, query, MK_QUERY_BY_TRUST, /* with_proof= */ true) != status)
        fail_msg("%s: %s", query, bed.fault.text);
    assert_succeeds(
        mk_query_proof_check(&proven, r.proof, &bed.reference, NULL, &bed.arena, &bed.fault));
    assert_int_equal(r.vouched, MK_VOUCHED_CERTIFIED);
    assert_int_equal(proven.status, status);
    assert_int_equal(proven.entry, r.entry);
    assert_true(mk_bytes_eq(proven.answer, r.answer));
    if (ret != NULL)
        *ret = r.proof;
    return proven;
}

/* The first client asks that member first. */
static void prefer(unsigned member)
{
    (void)expect("get a", MK_QUERY_CERTIFIED, NULL, MK_VOUCHED_CERTIFIED);
    world_run(bed.w, 100);
    mk_poll_members_prefer(bed_bond(0)->client->polls, 1u << member);
}

/* --- trust and orderings ---------------------------------------------------------------------- */

static void test_the_default_trust_asks_one_member_unless_more_is_demanded(void **state)
{
    for (unsigned n = 1; n <= 3; n += 2) {
        bed_open((struct cluster_options){.seed = 1, .n = n});
        (void)expect("get a", MK_QUERY_BY_TRUST, "1", MK_VOUCHED_TRUSTED);
        (void)expect("get a", MK_QUERY_ONE_MEMBER, "1", MK_VOUCHED_ONE_MEMBER);
        assert_true(expect("get a", MK_QUERY_CERTIFIED, "1", MK_VOUCHED_CERTIFIED).entry > 0);
        assert_int_equal(expect_proof(NULL, "get a", 0).signers, n / 2 + 1);
        (void)bed_close(state);
    }
}

static void test_under_the_default_trust_a_certified_answer_needs_a_majority(void **state)
{
    struct mk_query_result r;

    (void)state;
    open_committee(DEFAULT_TRUST, 2);
    world_cut(bed.w, BED_NODE, 1);
    world_cut(bed.w, BED_NODE, 2);
    (void)expect("get a", MK_QUERY_BY_TRUST, "1", MK_VOUCHED_TRUSTED);
    assert_int_equal(bed_ask(&r, "get a", MK_QUERY_CERTIFIED, false), MK_ETIMEDOUT);
    assert_non_null(strstr(bed.fault.text, "2 members must answer alike"));
    world_heal(bed.w);
    (void)expect("get a", MK_QUERY_CERTIFIED, "1", MK_VOUCHED_CERTIFIED);
}

/* The client still reaches that member, and asks it first. */
static void test_a_leader_that_is_cut_off_gives_no_stale_answer(void **state)
{
    for (unsigned run = 0; run < 2 * COMMITTEES; run++) {
        struct mk_query_result r;
        unsigned leader;

        open_committee(run / 2, 10 + run);
        leader = (unsigned)cluster_leader(bed.c);
        prefer(leader);
        world_partition(bed.w, UINT64_C(1) << leader);
        world_mend(bed.w, BED_NODE, leader);
        world_mend(bed.w, leader, BED_NODE);
        bed_write("set a 2");
        if (run / 2 == MAJORITY_ON_RAFT) { /* too few of the newer ones are current */
            if (bed_ask(&r, "get a", MK_QUERY_CERTIFIED, run % 2) == 0)
                assert_true(mk_bytes_eq(r.answer, TEXT("2")));
            world_heal(bed.w);
        }
        assert_succeeds(bed_ask(&r, "get a", MK_QUERY_CERTIFIED, run % 2));
        assert_true(mk_bytes_eq(r.answer, TEXT("2")));
        (void)bed_close(state);
    }
}

static void test_a_refusal_is_certified_and_provable(void **state)
{
    for (enum committee which = 0; which < COMMITTEES; which++) {
        struct mk_query_result r;

        open_committee(which, 30);
        assert_int_equal(bed_ask(&r, "what", MK_QUERY_CERTIFIED, false), MK_EMALFORMED);
        assert_int_equal(r.vouched, MK_VOUCHED_CERTIFIED);
        assert_non_null(strstr(expect_proof(NULL, "what", MK_EMALFORMED).refusal.text, "no such"));
        (void)bed_close(state);
    }
}

static void test_a_query_completes_while_a_member_is_down(void **state)
{
    for (unsigned run = 0; run < 4; run++) {
        const uint64_t most_ms = 3000;
        uint64_t began_ms;

        open_committee(run / 2, 60 + run);
        prefer(1);
        (run % 2 == 0 ? world_kill : world_pause)(bed.w, 1);
        began_ms = world_time(bed.w);
        (void)expect("get a", MK_QUERY_CERTIFIED, "1", MK_VOUCHED_CERTIFIED);
        (void)expect_proof(NULL, "get a", 0);
        assert_in_range(world_time(bed.w) - began_ms, 0, most_ms);
        (void)bed_close(state);
    }
}

/* --- different answers ------------------------------------------------------------------------ */

static void say(const char *a, const char *b, const char *c, const char *d)
{
    memcpy(bed.says, (const char *[]){a, b, c, d}, 4 * sizeof *bed.says);
}

static void test_one_odd_member_is_outvoted_and_reported(void **state)
{
    (void)state;
    open_committee(SIMPLEX, 70);
    say("x", "odd", "x", "x");
    prefer(1);
    (void)expect("where", MK_QUERY_BY_TRUST, "x", MK_VOUCHED_CERTIFIED);
    world_run(bed.w, 100);
    for (unsigned i = 0; i < 4; i++) {
        char name[17] = "";

        memcpy(name, MK_HEX(&bed.c->peers[1]), sizeof name - 1);
        assert_true(i == 1 || (cluster_warns(bed.c, i, DISSENT) && cluster_warns(bed.c, i, name)));
    }
    assert_true(mk_bytes_eq(expect_proof(NULL, "where", 0).answer, TEXT("x")));
}

static void test_a_query_that_is_not_deterministic_fails(void **state)
{
    for (unsigned run = 0; run < 2 * COMMITTEES; run++) {
        struct mk_query_result r;

        bed.is_paced = run % 2 == 1;
        open_committee(run / 2, 80 + run);
        say("a", "b", "c", "d");
        if (run / 2 == DEFAULT_TRUST) {
            (void)expect("where", MK_QUERY_BY_TRUST, NULL, MK_VOUCHED_TRUSTED);
        } else {
            assert_int_equal(bed_ask(&r, "where", MK_QUERY_BY_TRUST, false), MK_ENOTSUP);
            assert_int_equal(mk_fault_cause(&bed.fault), MK_CAUSE_NOT_CERTIFIED);
        }
        expect_no_certificate("where");
        (void)bed_close(state);
    }
}

/* Two answers differ, and nobody else can be heard. One of the two may be a liar. */
static void test_two_different_answers_cause_no_fallback(void **state)
{
    struct mk_query_result r;

    (void)state;
    open_committee(SIMPLEX, 90);
    say("a", "b", "a", "a");
    world_cut(bed.w, BED_NODE, 2);
    world_cut(bed.w, BED_NODE, 3);
    assert_int_equal(bed_ask(&r, "where", MK_QUERY_BY_TRUST, false), MK_ETIMEDOUT);
}

static void note_answer(struct mk_querying *q, int status, const struct mk_query_result *result,
                        const struct mk_fault *fault)
{
    (void)q;
    (void)fault;
    assert_true(status != 0 || mk_bytes_eq(result->answer, TEXT("new")));
}

/* In the place of a member that is paused. */
static void vouch(unsigned member, uint64_t entry, const char *answer)
{
    struct mk_polls *s = bed_bond(0)->client->polls;
    const struct mk_outcome outcome = {.answer = TEXT(answer)};
    const struct mk_vouch v = {1, entry,
                               .outcome = mk_encode_in(&bed.arena, &mk_outcome_type, &outcome)};

    world_run(bed.w, 100);
    mk_polls_receive(
        &s->members[member],
        &(struct mk_exec_answer){
            s->ids, MK_EXEC_STEP_VOUCH, {.answer = mk_encode_in(&bed.arena, &mk_vouch_type, &v)}});
}

/* It may have restarted since its first answer, and asks nobody before it answers again. */
static void test_a_second_answer_from_an_earlier_entry_does_not_count(void **state)
{
    static struct mk_querying q = {note_answer};

    (void)state;
    open_committee(SIMPLEX, 95);
    prefer(0);
    mk_poll_members_prefer(bed_bond(0)->client->polls, 3);
    for (unsigned i = 0; i < 4; i++)
        world_pause(bed.w, i);
    assert_int_equal(mk_query_ask(bed_bond(0), &q,
                                  &(struct mk_query_request){TEXT("get a"), .timeout_ms = BED_MS}),
                     0);
    vouch(0, 100, "new");
    vouch(1, 99, "stale");
    vouch(0, 99, "stale");
    assert_non_null(q.impl);
    vouch(2, 101, "new");
    assert_null(q.impl);
}

static struct mk_signed_answer signed_answer(const struct mk_key *key, const struct mk_peer *caller,
                                             uint8_t outcome)
{
    struct mk_signed_answer a = {key->peer, {{outcome}}};
    const struct mk_vouch_subject subject = {bed.c->deployment, *caller, .outcome = a.outcome};
    const struct mk_head head = mk_vouch_head(&subject, 1, 7, 0);

    mk_head_sign(key, &head, &a.signature);
    return a;
}

static bool report_warns(struct mk_signed_answer a, struct mk_signed_answer b)
{
    const struct mk_exec_request r = {
        mk_exec_request_Dissent,
        .u.dissent = {.epoch = 1, .entry = 7, .answers = {(struct mk_signed_answer[]){a, b}, 2}}};
    struct mk_poll_member *m = &bed_bond(0)->client->polls->members[0];

    assert_true(mk_poll_member_connect(m) && mk_poll_member_send(m, &r));
    world_run(bed.w, 1100); /* a conversation has one report a second */
    return bed_anybody_warns(DISSENT);
}

static void test_only_a_report_with_two_members_signatures_warns(void **state)
{
    const struct mk_peer *caller = &bed.clients[0].key.peer;
    struct mk_signed_answer first, second, forged;
    const struct mk_key *keys;

    (void)state;
    open_committee(SIMPLEX, 100);
    prefer(0);
    keys = bed.c->keys;
    first = signed_answer(&keys[1], caller, 1);
    forged = second = signed_answer(&keys[2], caller, 2);
    forged.signature.b[3] ^= 1;
    assert_false(report_warns(first, forged));
    assert_false(report_warns(first, signed_answer(&keys[1], caller, 2)));
    assert_false(report_warns(first, signed_answer(&keys[2], caller, 1)));
    assert_false(report_warns(first, signed_answer(&bed.clients[0].key, caller, 2)));
    assert_false(report_warns(first, signed_answer(&keys[2], &keys[3].peer, 2)));
    assert_true(report_warns(first, second));
}

/* --- load and failures ------------------------------------------------------------------------ */

/* The members are at different distances, so they are rarely at one entry when they are asked. */
static void test_an_answer_that_each_write_changes_is_certified(void **state)
{
    for (unsigned run = 0; run < 2 * COMMITTEES; run++) {
        bed.is_paced = run % 2 == 1;
        open_committee(run / 2, 110 + run);
        world_link(bed.w, WORLD_ALL, WORLD_ALL, (struct world_link){1000, 2000});
        for (unsigned i = 0; i < bed.c->n; i++)
            world_link(bed.w, BED_NODE, i, (struct world_link){1000 + 9000 * i, 2000 + 9000 * i});
        bed_keep_writing();
        for (unsigned i = 0; i < 8; i++) {
            const uint64_t least = bed.acknowledged, began_ms = world_time(bed.w);
            struct mk_query_result r;

            assert_succeeds(bed_ask(&r, "count 0", MK_QUERY_CERTIFIED, i % 2));
            assert_true(bed_number(r.answer) >= least && bed.acknowledged > least);
            assert_in_range(world_time(bed.w) - began_ms, 0, 1500);
        }
        assert_false(bed_anybody_warns(DISSENT));
        (void)bed_close(state);
    }
}

/* The client replaces its link to a member that is silent for so long, which may lose the answer.
 */
static void test_a_slow_query_runs_once_on_each_member_that_must_answer(void **state)
{
    for (unsigned run = 0; run < 12; run++) {
        struct mk_query_result r;

        bed.is_paced = true;
        open_committee(SIMPLEX, 200 + run);
        assert_succeeds(bed_ask(&r, "slow", MK_QUERY_BY_TRUST, run % 3 == 2));
        assert_int_equal(r.vouched, MK_VOUCHED_CERTIFIED);
        world_run(bed.w, BED_MS);
        if (run % 3 != 2)
            assert_int_equal(bed.runs, 2);
        (void)bed_close(state);
    }
}

static void test_a_query_that_hangs_blocks_one_member_at_a_time(void **state)
{
    for (unsigned with_proof = 0; with_proof < 2; with_proof++) {
        struct mk_query_result r;

        bed.is_paced = true;
        open_committee(SIMPLEX, 120);
        assert_int_equal(bed_ask(&r, "hang", MK_QUERY_BY_TRUST, with_proof), MK_EREFUSED);
        assert_int_equal(mk_fault_cause(&bed.fault), MK_CAUSE_RULE_FAILED);
        world_run(bed.w, BED_MS);
        assert_int_equal(bed.runs, 2);
        (void)expect("get a", MK_QUERY_BY_TRUST, "1", MK_VOUCHED_CERTIFIED);
        (void)bed_close(state);
    }
}

/* One loss may be a liar's pretence or an accident, so it takes two, as for one member's answer. */
static void test_a_query_that_crashes_members_stops_at_the_second(void **state)
{
    for (unsigned run = 0; run < 4; run++) {
        struct mk_query_result r;

        bed.is_paced = true;
        bed_open((struct cluster_options){.seed = 130 + run,
                                          .n = run < 2 ? 5 : 4,
                                          .trust = run < 2 ? MK_TRUST_ALL : MK_TRUST_MAJORITY});
        assert_int_not_equal(bed_ask(&r, "crash", MK_QUERY_CERTIFIED, run % 2), 0);
        assert_int_equal(mk_fault_cause(&bed.fault), MK_CAUSE_RULE_FAILED);
        world_run(bed.w, BED_MS);
        assert_int_equal(bed.runs, 2);
        (void)bed_close(state);
    }
}

static void test_a_reader_that_the_acl_excludes_is_refused(void **state)
{
    static struct mk_acl_clause clauses[] = {{mk_acl_clause_PeerList}, {mk_acl_clause_GateReaders}};
    static const struct mk_acl_composition acl = {.clauses = {clauses, 2}};
    static struct mk_peer listed[4];
    struct mk_read_transaction *t;
    struct mk_query_result r;

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct mk_key key;
        unsigned at = i;

        cluster_key(&key, i);
        for (; at > 0 && mk_peer_cmp(&key.peer, &listed[at - 1]) < 0; at--)
            listed[at] = listed[at - 1];
        listed[at] = key.peer;
    }
    clauses[0].u.peer_list.peers = (struct mk_peer_list){listed, 4};
    bed_open(
        (struct cluster_options){.seed = 140, .n = 4, .trust = MK_TRUST_MAJORITY, .acl = &acl});
    assert_int_equal(bed_ask(&r, "get a", MK_QUERY_BY_TRUST, false), MK_EREFUSED);
    assert_true(mk_cause_denies_access(mk_fault_cause(&bed.fault)));
    assert_int_equal(
        mk_read_begin_wait(bed_bond(0), &t, &(struct mk_read_request){BED_MS}, &bed.fault),
        MK_EREFUSED);
    assert_true(mk_cause_denies_access(mk_fault_cause(&bed.fault)));
}

/* --- proofs ----------------------------------------------------------------------------------- */

static int check(const struct mk_query_proof *p, const struct mk_query_rules *rules)
{
    struct mk_proven_answer proven;
    struct mk_buf bytes = {0};

    mk_query_proof_encode(&bytes, p);
    return mk_query_proof_check(&proven, mk_arena_keep_bytes(&bed.arena, &bytes), &bed.reference,
                                rules, &bed.arena, &bed.fault);
}

static void test_a_proof_holds_only_as_it_was_signed(void **state)
{
    struct mk_query_proof good, p;
    struct mk_head *head = &p.certificate.head;
    uint8_t *const fields[] = {p.stable_id.b,
                               p.caller.b,
                               head->deployment.b,
                               head->surface.b,
                               head->commit.b,
                               head->state.b,
                               (uint8_t *)&head->epoch,
                               (uint8_t *)&head->index,
                               (uint8_t *)&head->time_ms,
                               (uint8_t *)&p.outcome.status};
    struct mk_bytes bytes;

    (void)state;
    open_committee(SIMPLEX, 150);
    assert_int_equal(expect_proof(&bytes, "get a", 0).signers, 3);
    assert_succeeds(mk_query_proof_decode(&good, bytes, &bed.arena, &bed.fault));
    for (size_t i = 0; i < MK_COUNT(fields) + 4; i++) {
        p = good;
        if (i < MK_COUNT(fields))
            *fields[i] ^= 2;
        if (i == MK_COUNT(fields))
            p.query = TEXT("get b");
        if (i == MK_COUNT(fields) + 1)
            p.outcome.answer = TEXT("2");
        if (i == MK_COUNT(fields) + 2)
            p.outcome.rule = MK_STR("no");
        p.certificate.signatures.n -= i == MK_COUNT(fields) + 3;
        if (check(&p, NULL) == 0)
            fail_msg("change %zu is not noticed", i);
    }
}

static void test_a_verifier_can_demand_the_query_the_caller_and_an_age(void **state)
{
    const struct mk_bytes asked = TEXT("get a"), other = TEXT("get b");
    struct mk_query_proof p;
    struct mk_bytes bytes;
    uint64_t ms;

    (void)state;
    open_committee(SIMPLEX, 160);
    world_run(bed.w, 3000);
    bed_write("set b 1");
    ms = expect_proof(&bytes, "get a", 0).time_ms;
    assert_succeeds(mk_query_proof_decode(&p, bytes, &bed.arena, &bed.fault));
    assert_succeeds(
        check(&p, &(struct mk_query_rules){&asked, &bed.clients[0].key.peer, 60000, ms + 1000}));
    assert_int_equal(check(&p, &(struct mk_query_rules){&other}), MK_EREFUSED);
    assert_int_equal(check(&p, &(struct mk_query_rules){.caller = &bed.c->peers[0]}), MK_EREFUSED);
    assert_int_equal(check(&p, &(struct mk_query_rules){NULL, NULL, 60000, ms + 600000}),
                     MK_ESTALE);
}

static void test_queries_and_proofs_go_on_through_a_roster_change(void **state)
{
    for (unsigned run = 0; run < 4; run++) {
        const bool doubts = run % 2 == 1;
        unsigned later = 0;

        bed_open((struct cluster_options){.seed = 170 + run,
                                          .n = 4,
                                          .spares = 1,
                                          .trust = doubts ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
        assert_true(cluster_until_certified(bed.c, BED_MS));
        assert_int_equal(expect_proof(NULL, "get a", 0).epoch, 1);
        assert_int_equal(cluster_propose(bed.c, 0x1d), 0);
        for (unsigned i = 0; later < 3; i++) {
            char value[16];

            assert_true(i < 1000);
            (void)snprintf(value, sizeof value, "%u", i);
            bed_write("set a %s", value);
            (void)expect("get a", MK_QUERY_CERTIFIED, value, MK_VOUCHED_CERTIFIED);
            later += expect_proof(NULL, "get a", 0).epoch == 2;
            world_run(bed.w, (uint64_t)i * (run / 2));
        }
        (void)bed_close(state);
    }
}

/* --- callbacks -------------------------------------------------------------------------------- */

static struct {
    struct mk_querying v[3];
    unsigned ended, cancelled;
    bool closes;
} asking;

static void end_the_others(struct mk_querying *q, int status, const struct mk_query_result *result,
                           const struct mk_fault *fault)
{
    struct mk_bond *b = bed.clients[0].bond;

    (void)q;
    (void)fault;
    asking.ended++;
    asking.cancelled += status == MK_ECANCELED;
    if (status == MK_ECANCELED)
        return;
    if (asking.closes) {
        bed.clients[0].bond = NULL;
        mk_bond_close(b);
    }
    for (size_t i = 0; i < MK_COUNT(asking.v) && !asking.closes; i++)
        mk_querying_cancel(&asking.v[i]);
    assert_true(mk_bytes_eq(result->answer, TEXT("1")));
}

/* As a poll, with a proof, and at one member. */
static void test_a_callback_may_cancel_queries_or_close_the_bond(void **state)
{
    for (unsigned run = 0; run < 6; run++) {
        const unsigned way = run / 2;
        const struct mk_query_request request = {
            TEXT("get a"), way == 2 ? MK_QUERY_ONE_MEMBER : MK_QUERY_BY_TRUST, way == 1, BED_MS};

        bed_open((struct cluster_options){.seed = 180, .n = 4, .trust = MK_TRUST_MAJORITY});
        memset(&asking, 0, sizeof asking);
        asking.closes = run % 2 == 1;
        for (size_t i = 0; i < MK_COUNT(asking.v); i++) {
            asking.v[i].cb = end_the_others;
            assert_int_equal(mk_query_ask(bed_bond(0), &asking.v[i], &request), 0);
        }
        world_run(bed.w, 2000);
        assert_int_equal(asking.ended, asking.closes ? 3 : 1);
        assert_int_equal(asking.cancelled, asking.ended - 1);
        for (unsigned i = 0; i < bed.c->n; i++)
            assert_int_equal(cluster_group(bed.c, i)->query.n, 0);
        (void)bed_close(state);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        BED_TEST(test_the_default_trust_asks_one_member_unless_more_is_demanded),
        BED_TEST(test_under_the_default_trust_a_certified_answer_needs_a_majority),
        BED_TEST(test_a_leader_that_is_cut_off_gives_no_stale_answer),
        BED_TEST(test_a_refusal_is_certified_and_provable),
        BED_TEST(test_a_query_completes_while_a_member_is_down),
        BED_TEST(test_one_odd_member_is_outvoted_and_reported),
        BED_TEST(test_a_query_that_is_not_deterministic_fails),
        BED_TEST(test_two_different_answers_cause_no_fallback),
        BED_TEST(test_a_second_answer_from_an_earlier_entry_does_not_count),
        BED_TEST(test_only_a_report_with_two_members_signatures_warns),
        BED_TEST(test_an_answer_that_each_write_changes_is_certified),
        BED_TEST(test_a_slow_query_runs_once_on_each_member_that_must_answer),
        BED_TEST(test_a_query_that_hangs_blocks_one_member_at_a_time),
        BED_TEST(test_a_query_that_crashes_members_stops_at_the_second),
        BED_TEST(test_a_reader_that_the_acl_excludes_is_refused),
        BED_TEST(test_a_proof_holds_only_as_it_was_signed),
        BED_TEST(test_a_verifier_can_demand_the_query_the_caller_and_an_age),
        BED_TEST(test_queries_and_proofs_go_on_through_a_roster_change),
        BED_TEST(test_a_callback_may_cancel_queries_or_close_the_bond),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
