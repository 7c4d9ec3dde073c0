/* test_descent.c - what the operator of a source with majority trust can and cannot cause. */
#include "bed.h"
#include "count.h"

#include "collections/certificate.h"
#include "span/state.h"

#include <mosaik/deployment.h>
#include <mosaik/handover.h>
#include <mosaik/roster.h>

#include <stdlib.h>

#define HOSTS 4u

/** Four keys in the order of a roster. */
struct hosts {
    struct mk_key keys[HOSTS];
    struct mk_peer peers[HOSTS];
};

static struct bed the_bed, *const b = &the_bed;
static struct bed_member source;
static struct hosts owners, forgers, mixed;

static int key_order(const void *x, const void *y)
{
    return mk_peer_cmp(&((const struct mk_key *)x)->peer, &((const struct mk_key *)y)->peer);
}

/* The first n_owners are the owners' hosts. */
static struct hosts hosts_of(unsigned n_owners)
{
    struct hosts h;

    for (unsigned i = 0; i < HOSTS; i++)
        mk_key_from_seed(&h.keys[i], (const uint8_t[32]){i < n_owners ? 'o' : 'f', (uint8_t)i});
    qsort(h.keys, HOSTS, sizeof *h.keys, key_order);
    for (unsigned i = 0; i < HOSTS; i++)
        h.peers[i] = h.keys[i].peer;
    return h;
}

static struct mk_roster roster_of(const struct hosts *h, uint64_t epoch)
{
    return (struct mk_roster){source.deployment, epoch, .peers = {h->peers, HOSTS}};
}

static struct mk_deployment record_under(struct mk_roster roster, struct mk_trust trust)
{
    struct mk_deployment d = {source.stable_id, source.deployment, .version = ++source.version,
                              .roster = roster};

    mk_deployment_state_trust(&d, &trust, &b->arena);
    mk_deployment_sign(&d, &source.operator_);
    return d;
}

static struct mk_deployment record_of(const struct hosts *h, uint64_t epoch)
{
    return record_under(roster_of(h, epoch), (struct mk_trust){MK_TRUST_MAJORITY, 1});
}

static int enrol(const struct mk_key *by, struct mk_deployment d)
{
    return bed_execute(
        b, by, &(struct span_command){span_command_Enrol, .u.enrol = {SPAN_JUDGE, d}}, NULL);
}

static struct span_command acceptance(struct mk_deployment d)
{
    return (struct span_command){span_command_AcceptDeployment, .u.accept_deployment = {d}};
}

static int accept_record(const struct mk_key *by, struct mk_deployment d)
{
    const struct span_command c = acceptance(d);

    return bed_execute(b, by, &c, NULL);
}

/* Observes the next commit, as h certify it. The source moves on only if it is taken. */
static int say(const struct hosts *h, bool marker)
{
    struct bed_member next = source;
    struct mk_exhibit e = bed_commit(b, &next, marker ? NULL : &(uint64_t){source.index});
    struct mk_peer_signature v[HOSTS];
    int rv;

    for (unsigned i = 0; i < HOSTS; i++) {
        v[i].peer = h->peers[i];
        mk_head_sign(&h->keys[i], &e.certificate.head, &v[i].signature);
    }
    e.certificate.signatures = (struct mk_peer_signatures){v, HOSTS};
    rv = bed_observe(b, &e, 1);
    if (rv == 0)
        source = next;
    return rv;
}

static struct mk_machine *new_observer(void)
{
    struct span_member listed = bed_listed(&source, SPAN_JUDGE);

    return count_new(&(struct span_frame){{&listed, 1}, .per_operator = 1}, false);
}

static void make_source(void)
{
    owners = hosts_of(HOSTS);
    mixed = hosts_of(HOSTS - 1);
    forgers = hosts_of(0);
    source = bed_member(0, (struct mk_evidence_surface){&count_numbers});
}

static int set_up(void **state)
{
    (void)state;
    make_source();
    bed_open(b, new_observer(), new_observer());
    bed_done(b, enrol(&b->node, record_of(&owners, 1)));
    bed_done(b, say(&owners, false));
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    bed_close(b);
    return 0;
}

static int hand_over(const struct hosts *h)
{
    struct mk_deployment statement;
    struct mk_roster_change entry;
    struct span_command c = {span_command_Handover, .u.handover.chain = {&entry, 1}};
    const struct mk_key former = source.operator_;
    int rv;

    mk_key_from_seed(&source.operator_, (const uint8_t[32]){'n', (uint8_t)source.version});
    statement = mk_handover_statement(&source.stable_id, &source.operator_.peer);
    mk_deployment_sign(&statement, &former);
    entry = mk_handover_entry(&statement, &b->arena);
    c.u.handover.record = record_of(h, 1);
    rv = bed_execute(b, &b->node, &c, NULL);
    if (rv != 0)
        source.operator_ = former;
    return rv;
}

/* Each is also sent by a peer of the observer, which the same owner may run. */
static void test_the_operator_alone_moves_nothing(void **state)
{
    const struct mk_key *senders[] = {&source.operator_, &b->operator_, &b->node};
    const struct bed_member real = source;

    (void)state;
    for (size_t i = 0; i < 2 * MK_COUNT(senders); i++) {
        const struct mk_key *by = senders[i / 2];

        source = real;
        if (i % 2 == 1)
            bed_redeploy(&source);
        bed_refused(b, enrol(by, record_of(&forgers, 1)), "does not descend");
        bed_refused(b, enrol(by, record_of(&forgers, 2)), "does not descend");
        bed_refused(b, enrol(by, record_of(&mixed, 1)), "does not descend");
        bed_refused(b, enrol(by, record_under(roster_of(&owners, 1), (struct mk_trust){0})),
                    "never lowered");
        bed_refused(
            b,
            enrol(by, record_under(roster_of(&owners, 1), (struct mk_trust){MK_TRUST_MAJORITY, 9})),
            "does not descend");
        bed_refused(b, hand_over(&forgers), "does not descend");
        bed_refused(b, accept_record(&source.operator_, record_of(&forgers, 1)), "sender");
        bed_refused(b, say(&forgers, false), "not resolved");
    }
    bed_refused(b, enrol(&source.operator_, record_of(&owners, 1)), "has not retired");
    bed_refused(b, bed_dismiss(b, &source.operator_, &source), "cannot withdraw");
    source = real;
    bed_done(b, say(&owners, false));
    assert_int_equal(b->counts.taken, 1);
}

static void test_the_same_hosts_may_start_empty(void **state)
{
    (void)state;
    bed_done(b, enrol(&source.operator_, record_of(&owners, 1)));
    bed_done(b, hand_over(&owners));
    bed_done(b, say(&owners, /* marker= */ true));
    bed_redeploy(&source);
    bed_refused(b, enrol(&source.operator_, record_of(&mixed, 1)), "does not descend");
    bed_done(b, enrol(&source.operator_, record_of(&owners, 1)));
    bed_done(b, say(&owners, false));
    assert_int_equal(b->counts.taken, 1);
}

static void test_the_observers_operator_accepts_other_hosts(void **state)
{
    (void)state;
    bed_done(b, accept_record(&b->operator_, record_of(&forgers, 1)));
    bed_refused(b, say(&owners, false), "not resolved");
    bed_done(b, say(&forgers, false));
}

static void test_earlier_revisions_replay_as_they_ran(void **state)
{
    (void)state;
    make_source();
    bed_open(b, new_observer(), new_observer());
    for (unsigned i = 0; i < 2; i++)
        mk_state_machine(b->replicas[i])->revision = SPAN_REVISION_LOSSES;
    b->hurried = true;
    bed_done(b, enrol(&b->node, record_of(&owners, 1)));
    bed_redeploy(&source);
    bed_refused(b, accept_record(&b->operator_, record_of(&forgers, 1)), "unknown variant");
    bed_done(b, enrol(&b->node, record_of(&forgers, 1)));
    bed_done(b, say(&forgers, false));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_the_operator_alone_moves_nothing),
        TEST(test_the_same_hosts_may_start_empty),
        TEST(test_the_observers_operator_accepts_other_hosts),
        cmocka_unit_test_teardown(test_earlier_revisions_replay_as_they_ran, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
