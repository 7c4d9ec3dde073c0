/* test_carry.c - a member whose committee carries its state to a new deployment. */
#include "bed.h"
#include "count.h"

#include "collections/certificate.h"
#include "span/state.h"
#include "state/carry.h"

#include <mosaik/deployment.h>
#include <mosaik/roster.h>

#include <stdlib.h>

#define TAGGED_TABLE(F, S) \
    F(S, mk_u64, tag)      \
    F(S, span_run, run)
MK_STRUCT_DECLARE(tagged, TAGGED_TABLE)
MK_STRUCT_DEFINE(tagged, "Tagged", TAGGED_TABLE)

static struct bed the_bed, *const b = &the_bed;
static struct bed_member source;
static struct mk_exhibit first_commit;
static struct mk_id predecessors[4];
static size_t n_predecessors;

static const struct span *frame(void)
{
    return span_of(mk_state_machine(b->replicas[1]));
}

static void say(void)
{
    bed_done(b, bed_say(b, &source, &(uint64_t){source.index}));
}

static void open_unrevised(void)
{
    struct span_member listed;
    const struct span_frame f = {{&listed, 1}, .per_operator = 1};

    n_predecessors = 0;
    source = bed_member(0, (struct mk_evidence_surface){&count_numbers});
    listed = bed_listed(&source, SPAN_JUDGE);
    bed_open_unrevised(b, count_new(&f, false), count_new(&f, false));
    bed_done(b, bed_enrol(b, &b->node, &source, SPAN_JUDGE));
    first_commit = bed_commit(b, &source, &(uint64_t){0});
    bed_done(b, bed_observe(b, &first_commit, 1));
    say();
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

/* As the source's present deployment certifies it. */
static struct mk_exhibit certified(struct mk_exhibit e)
{
    struct mk_peer_signature *signature = mk_arena_take(&b->arena, sizeof *signature);

    e.certificate.head.deployment = source.deployment;
    e.certificate.signatures.v = signature;
    signature->peer = source.key.peer;
    mk_head_sign(&source.key, &e.certificate.head, &signature->signature);
    return e;
}

/* The successor does not have it, so the source stays before it. */
static void observe_marker(void)
{
    struct bed_member old = source;
    const struct mk_retirement_marker marker =
        mk_carry_marker(&(struct mk_reference){.label = MK_STR_INIT("source")});
    const struct mk_id digest = mk_schema_digest(&mk_retirement_marker_type);
    struct mk_exhibit e = bed_commit(b, &old, NULL);
    struct mk_id hash;

    e.payload = mk_encode_in(&b->arena, &mk_retirement_marker_type, &marker);
    hash = mk_hash(e.payload);
    e.pointer.commit = mk_commit_hash(&e.before, e.index, &digest, &hash);
    e.certificate.head.commit = e.pointer.commit;
    e = certified(e);
    bed_done(b, bed_observe(b, &e, 1));
}

static struct span_command signed_by_all(const struct mk_key *keys, size_t n, struct mk_carry carry)
{
    struct mk_peer_signature *v = mk_arena_take(&b->arena, n * sizeof *v);
    struct mk_buf message = {0};

    mk_carry_message(&message, &carry);
    for (size_t i = 0; i < n; i++) {
        v[i].peer = keys[i].peer;
        mk_sign(&keys[i], mk_buf_bytes(&message), &v[i].signature);
    }
    mk_buf_done(&message);
    return (struct span_command){
        span_command_Carry,
        .u.carry = {mk_member_id_of(&source.stable_id),
                    .carried = mk_encode_in(&b->arena, &mk_carried_type,
                                            &(struct mk_carried){carry, {v, n}})}};
}

static struct span_command signed_by(const struct mk_key *key, struct mk_carry carry)
{
    return signed_by_all(key, 1, carry);
}

/* Moves the source to a successor with the same commits. */
static struct mk_carry carry_source(void)
{
    static const uint64_t raft_id = 7;
    const struct bed_member old = source;
    struct mk_roster roster = {old.deployment, 1, .peers = {&source.key.peer, 1}};
    struct mk_carry c = {old.deployment, mk_roster_id(&roster), {predecessors, n_predecessors}};

    predecessors[n_predecessors++] = old.deployment;
    bed_redeploy(&source);
    source.index = old.index;
    source.commit = old.commit;
    roster.deployment = source.deployment;
    c.founding = (struct mk_founding){source.deployment, roster, {&raft_id, 1}};
    return c;
}

static int send_carry(struct mk_carry carry)
{
    const struct span_command c = signed_by(&source.key, carry);

    return bed_execute(b, &b->node, &c, NULL);
}

/* The first commit comes again, and then a new one. */
static void assert_each_counts_once(void)
{
    const struct mk_exhibit again = certified(first_commit);
    const uint64_t taken = frame()->progress.counts.taken;

    bed_done(b, bed_observe(b, &again, 1));
    assert_int_equal(b->counts.repeated, 1);
    say();
    assert_int_equal(frame()->progress.counts.taken, taken + 1);
    assert_true(frame()->progress.lost == 0 && frame()->missing.n == 0);
    assert_int_equal(frame()->seats[0].n_histories, 1);
}

static void test_cursors_go_on_by_the_certificate_alone(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        struct mk_carry carry;

        if (i == 1)
            observe_marker();
        assert_false(span_seat_retired(&frame()->seats[0]));
        carry = carry_source();
        bed_done(b, send_carry(carry));
        assert_each_counts_once();
        bed_done(b, send_carry(carry)); /* from another peer */
    }
    bed_done(b, bed_enrol(b, &b->node, &source, SPAN_JUDGE));
    assert_each_counts_once();
}

static void test_only_the_present_committee_can_certify_it(void **state)
{
    const struct mk_carry carry = carry_source();
    struct mk_carry other = carry;
    struct span_command c = signed_by(&source.operator_, carry);

    (void)state;
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "certificate");
    other.founding.roster.peers.v = &source.operator_.peer;
    c = signed_by(&source.operator_, other);
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "certificate");
    c.u.carry.carried.n--;
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "damaged");
    other = carry;
    other.last_roster.b[0] ^= 1;
    bed_refused(b, send_carry(other), "newest roster");
    c = signed_by(&source.key, carry);
    bed_refused(b, bed_execute(b, &source.operator_, &c, NULL), "sender");
    bed_refused(b, send_carry(carry_source()), "newest roster"); /* one is left out */
}

static int by_peer(const void *x, const void *y)
{
    return mk_peer_cmp(&((const struct mk_key *)x)->peer, &((const struct mk_key *)y)->peer);
}

static void test_the_trust_of_the_enrolled_record_counts_and_stays(void **state)
{
    struct mk_key keys[4];
    struct mk_peer peers[4];
    struct span_command c;
    struct mk_roster last;
    struct mk_carry carry;

    (void)state;
    for (unsigned i = 0; i < 4; i++)
        keys[i] = bed_member(i, source.surface).key;
    qsort(keys, 4, sizeof *keys, by_peer);
    for (unsigned i = 0; i < 4; i++)
        peers[i] = keys[i].peer;
    bed_redeploy(&source);
    c = bed_enrolment(&source, SPAN_JUDGE);
    c.u.enrol.record.roster.peers = (struct mk_peers){peers, 4};
    last = c.u.enrol.record.roster;
    mk_deployment_state_trust(&c.u.enrol.record, &(struct mk_trust){MK_TRUST_MAJORITY, 1},
                              &b->arena);
    mk_deployment_sign(&c.u.enrol.record, &source.operator_);
    bed_done(b, bed_execute(b, &b->node, &c, NULL));
    carry = carry_source(); /* it states no trust */
    carry.last_roster = mk_roster_id(&last);
    carry.founding.roster.peers = last.peers;
    c = signed_by_all(keys, 2, carry);
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "certificate");
    c = signed_by_all(keys, 3, carry);
    bed_done(b, bed_execute(b, &b->node, &c, NULL));
    assert_int_equal(span_seat_trust(&frame()->seats[0]).rule, MK_TRUST_MAJORITY);
}

static void test_a_later_roster_certifies_it_with_its_chain(void **state)
{
    const struct mk_key former = source.key;
    struct mk_peer_signature old = {former.peer}, new;
    struct mk_roster_change change = {.old = {&old, 1}, .new = {&new, 1}};
    struct mk_buf message = {0};
    struct span_command c;
    struct mk_carry carry;
    const struct mk_head head = {source.deployment, 1, first_commit.pointer.surface, source.index,
                                 source.commit};

    (void)state;
    source.key = bed_member(1, source.surface).key;
    new.peer = source.key.peer;
    change.roster = (struct mk_roster){source.deployment,
                                       2,
                                       mk_roster_id(&frame()->seats[0].record.roster),
                                       {&source.key.peer, 1}};
    change.heads = (struct mk_heads){&head, 1};
    mk_roster_change_message(&message, &change);
    mk_sign(&former, mk_buf_bytes(&message), &old.signature);
    mk_sign(&source.key, mk_buf_bytes(&message), &new.signature);
    mk_buf_done(&message);
    carry = carry_source();
    carry.last_roster = mk_roster_id(&change.roster);
    c = signed_by(&source.key, carry);
    bed_refused(b, bed_execute(b, &b->node, &c, NULL), "newest roster");
    c.u.carry.chain = (struct mk_roster_changes){&change, 1};
    bed_done(b, bed_execute(b, &b->node, &c, NULL));
    assert_each_counts_once();
}

static void test_a_successor_that_is_enrolled_first_repeats_nothing(void **state)
{
    struct mk_carry carry;
    struct span_command forged;
    struct mk_exhibit again;
    struct tagged run = {SPAN_RUN_TAG};

    (void)state;
    (void)carry_source();
    carry = carry_source();
    bed_done(b, bed_enrol(b, &b->node, &source, SPAN_JUDGE));
    again = certified(first_commit);
    bed_refused(b, bed_observe(b, &again, 1), "continues another");
    run.run = (struct span_run){again.pointer.member, .deployment = source.deployment,
                                .before = again.before, .items = {&again.payload, 1},
                                .head = {true, {.certificate = again.certificate}}};
    bed_refused(b, bed_command(b, &b->node, &tagged_type, &run), "continues another");
    forged = signed_by(&source.operator_, carry);
    bed_refused(b, bed_execute(b, &b->node, &forged, NULL), "certificate");
    bed_done(b, send_carry(carry));
    assert_each_counts_once();
}

static void test_no_record_leads_back_to_a_predecessor(void **state)
{
    struct bed_member first = source, second;

    (void)state;
    bed_done(b, send_carry(carry_source()));
    second = source;
    bed_done(b, send_carry(carry_source()));
    bed_done(b, bed_enrol(b, &b->node, &first, SPAN_JUDGE));
    assert_each_counts_once();
    bed_done(b, bed_enrol(b, &b->node, &second, SPAN_JUDGE));
    assert_each_counts_once();
}

static void test_a_successor_with_other_commits_is_a_fork(void **state)
{
    (void)state;
    bed_done(b, send_carry(carry_source()));
    source.commit.b[0] ^= 1;
    say();
    assert_int_equal(frame()->seats[0].activity.bars, SPAN_FORKED);
}

static void test_a_marker_that_an_earlier_revision_observed_is_taken_back(void **state)
{
    struct mk_carry carry;

    (void)state;
    open_unrevised();
    observe_marker();
    assert_true(span_seat_retired(&frame()->seats[0]));
    carry = carry_source();
    bed_refused(b, send_carry(carry), "unknown variant");
    bed_revise(b);
    bed_done(b, send_carry(carry));
    assert_each_counts_once();
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_cursors_go_on_by_the_certificate_alone),
        TEST(test_only_the_present_committee_can_certify_it),
        TEST(test_the_trust_of_the_enrolled_record_counts_and_stays),
        TEST(test_a_later_roster_certifies_it_with_its_chain),
        TEST(test_a_successor_that_is_enrolled_first_repeats_nothing),
        TEST(test_no_record_leads_back_to_a_predecessor),
        TEST(test_a_successor_with_other_commits_is_a_fork),
        cmocka_unit_test_teardown(test_a_marker_that_an_earlier_revision_observed_is_taken_back,
                                  tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
