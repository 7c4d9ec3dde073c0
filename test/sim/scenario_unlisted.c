/* scenario_unlisted.c - members that the ACL's list of peers leaves out (spec/committees.md,
 * "Unlisted members"). Members are written as bits: 0x0b is members 0, 1 and 3. */
#include "outsider.h"

#include "collections/certificate.h"
#include "group/group_int.h"
#include "group/raft/prepare.h"
#include "group/roster/unlisted.h"
#include "group/upkeep/warning.h"

#define PATIENCE_MS 60000u
#define KILL_SEEDS 24u

/** A committee that only `writer` may read and write. */
struct closed {
    struct cluster *c;
    struct mk_key writer, operator_;
    struct mk_acl_clause clauses[3];
    struct mk_acl_composition acl;
    struct mk_fault why;
};

/* Old members stay at the first level, below the floor. */
static void closed_open(struct closed *t, struct cluster_options o)
{
    cluster_key(&t->writer, 100);
    cluster_key(&t->operator_, 101);
    t->clauses[0] =
        (struct mk_acl_clause){mk_acl_clause_PeerList, .u.peer_list.peers = {&t->writer.peer, 1}};
    t->clauses[1] = (struct mk_acl_clause){.tag = mk_acl_clause_GateReaders};
    t->clauses[2] = (struct mk_acl_clause){.tag = mk_acl_clause_RecogniseOwnIssuer};
    t->acl = (struct mk_acl_composition){{t->clauses, o.issuers != NULL ? 3 : 2}};
    o.acl = &t->acl;
    o.operator_ = &t->operator_.peer;
    t->c = cluster_new(&o);
    for (unsigned i = 0; o.old != 0 && i < t->c->n; i++)
        cluster_group(t->c, i)->level.propose_ns = UINT64_MAX;
    assert_true(cluster_until_ready(t->c, PATIENCE_MS));
    if (o.old == 0)
        assert_int_equal(cluster_set(t->c, "a", "1", PATIENCE_MS), 0);
    assert_true(cluster_until_equal(t->c, PATIENCE_MS));
}

static struct mk_group *leader_of(struct cluster *c)
{
    assert_true(cluster_until_ready(c, PATIENCE_MS));
    return cluster_group(c, (unsigned)cluster_leader(c));
}

/** Signed by the members of `signers` and by the operator. */
static int propose(struct closed *t, unsigned next, unsigned signers)
{
    struct cluster *c = t->c;
    struct mk_group *g = leader_of(c);
    struct mk_peer peers[CLUSTER_MEMBERS_MAX];
    struct mk_peer_signature v[CLUSTER_MEMBERS_MAX + 1];
    const struct mk_roster *now = mk_group_roster(g);
    struct mk_proposal p = {{c->deployment, now->epoch + 1, mk_roster_id(now), {peers, 0}}, {v, 0}};
    struct mk_buf m = {0};

    for (unsigned i = 0; i < c->n; i++)
        if ((next >> i & 1) != 0)
            peers[p.roster.peers.n++] = c->peers[i];
    mk_proposal_message(&m, &p.roster);
    for (unsigned i = 0; i <= c->n; i++) {
        const struct mk_key *key = i < c->n ? &c->keys[i] : &t->operator_;
        size_t at = p.signatures.n;

        if (i < c->n && (signers >> i & 1) == 0)
            continue;
        for (; at > 0 && mk_peer_cmp(&v[at - 1].peer, &key->peer) > 0; at--)
            v[at] = v[at - 1];
        v[at].peer = key->peer;
        mk_sign(key, mk_buf_bytes(&m), &v[at].signature);
        p.signatures.n++;
    }
    mk_buf_done(&m);
    c->proposed = next;
    c->proposed_epoch = p.roster.epoch;
    return mk_group_propose(g, &p, &t->why);
}

/** Asks again, as the command does, until exactly those members vote. */
static void change_to(struct cluster *c, unsigned next)
{
    for (unsigned tries = 0;; tries++) {
        unsigned roster = 0;

        assert_true(tries < 120);
        leader_of(c);
        for (unsigned i = 0; i < c->n; i++)
            roster |= (unsigned)cluster_in_roster(c, i) << i;
        if (roster == next && cluster_until_settled(c, 1000))
            return;
        cluster_propose(c, next);
        world_run(c->w, 1000);
    }
}

static void reboot(struct cluster *c, unsigned members)
{
    for (unsigned i = 0; i < c->n; i++) {
        if ((members >> i & 1) == 0)
            continue;
        if (world_is_up(c->w, i))
            world_crash(c->w, i);
        world_restart(c->w, i);
    }
}

static void all_have(struct cluster *c, const char *value)
{
    assert_true(cluster_until_settled(c, PATIENCE_MS));
    assert_int_equal(cluster_set(c, "a", value, PATIENCE_MS), 0);
    assert_true(cluster_until_equal(c, PATIENCE_MS));
    assert_true(cluster_until_certified(c, PATIENCE_MS));
    cluster_check_durable(c);
}

static bool admits(struct cluster *c, unsigned member, unsigned other)
{
    const struct mk_member *m = mk_members_find(cluster_group(c, member), &c->peers[other]);

    return m != NULL && m->up;
}

static int write_as(struct cluster *c, const struct mk_key *key)
{
    struct outsider *x = outsider_with_key(c, key, NULL, 0);
    int rv = outsider_execute(x, "set b 1");

    outsider_free(x);
    return rv;
}

/* Member 0 sleeps through two changes, and then knows nobody who is left. */
static void replace_every_host(enum mk_trust_rule trust, uint64_t snapshots)
{
    struct closed t;
    struct cluster *c;

    closed_open(
        &t, (struct cluster_options){
                .seed = 1 + snapshots, .spares = 4, .trust = trust, .snapshot_entries = snapshots});
    c = t.c;
    change_to(c, 0x0b);
    world_crash(c->w, 2);
    change_to(c, 0x1b);
    world_crash(c->w, 0);
    change_to(c, 0x39);
    change_to(c, 0x71);
    world_crash(c->w, 1);
    world_crash(c->w, 3);
    assert_true(cluster_write_many(c, 60));
    reboot(c, 0x71);
    all_have(c, "2");
    world_crash(c->w, 4);
    cluster_lose_disk(c, 4);
    assert_true(cluster_until_state(c, 4, MK_GROUP_FOLLOWING, PATIENCE_MS));
    all_have(c, "3");
    assert_int_equal(write_as(c, &t.writer), 0);
    assert_int_not_equal(write_as(c, &t.operator_), 0);
    cluster_free(c);
}

static void test_every_host_is_replaced(void **state)
{
    (void)state;
    replace_every_host(MK_TRUST_ALL, 0);
    replace_every_host(MK_TRUST_ALL, 16);
    replace_every_host(MK_TRUST_MAJORITY, 0);
    replace_every_host(MK_TRUST_MAJORITY, 16);
}

/* An unlisted member is replaced, and some or all members crash at a moment that the seed picks. */
static void test_crashes_during_a_change(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < KILL_SEEDS; seed++) {
        struct closed t;

        closed_open(
            &t, (struct cluster_options){.seed = 100 + seed,
                                         .spares = 2,
                                         .trust = seed % 2 != 0 ? MK_TRUST_MAJORITY : MK_TRUST_ALL,
                                         .snapshot_entries = seed % 3 == 0 ? 8 : 0});
        change_to(t.c, 0x0b);
        assert_int_equal(cluster_propose(t.c, 0x13), 0);
        world_run(t.c->w, (uint64_t)seed * seed);
        reboot(t.c, seed % 4 < 2 ? 0x1f : 1u << seed % 5);
        change_to(t.c, 0x13);
        all_have(t.c, "2");
        cluster_free(t.c);
    }
}

static void test_the_operator_needs_a_quorum(void **state)
{
    struct closed t;

    (void)state;
    closed_open(&t, (struct cluster_options){.seed = 2, .spares = 1});
    assert_int_equal(propose(&t, 0x0f, 0), MK_EREFUSED);
    assert_non_null(strstr(t.why.text, "2 of the 3 members must sign"));
    assert_int_equal(propose(&t, 0x0f, 0x09), MK_EREFUSED); /* the newcomer does not count */
    world_run(t.c->w, 5000);
    assert_string_equal(cluster_value(t.c, 3, "a"), "");
    assert_int_equal(propose(&t, 0x0f, 0x03), 0);
    all_have(t.c, "2");
    assert_string_equal(cluster_value(t.c, 3, "a"), "2");
    /* The operator may remove a member, but not bring it back. */
    assert_int_equal(propose(&t, 0x0e, 0), 0);
    all_have(t.c, "3");
    assert_int_equal(propose(&t, 0x0f, 0), MK_EREFUSED);
    cluster_free(t.c);
}

static size_t ticket_of(void *arg, struct cluster *c, unsigned member, struct mk_bytes *ret)
{
    struct issuer *o = arg;

    if (o->exp_s[member] != 0)
        ret[0] = issuer_ticket(o, &c->peers[member], &c->stable_id, o->exp_s[member]);
    return o->exp_s[member] != 0;
}

static void test_a_newcomer_needs_its_ticket(void **state)
{
    struct issuer o;
    struct closed t;

    (void)state;
    issuer_open(&o, false);
    o.exp_s[3] = 0;
    closed_open(&t, (struct cluster_options){.seed = 3,
                                             .spares = 1,
                                             .own_issuer = o.root,
                                             .issuers = mk_issuer_book_issuers(o.book),
                                             .tickets = ticket_of,
                                             .tickets_arg = &o});
    assert_int_equal(cluster_propose(t.c, 0x0f), 0);
    world_run(t.c->w, 10000);
    assert_false(cluster_in_roster(t.c, 3));
    assert_string_equal(cluster_value(t.c, 3, "a"), "");
    o.exp_s[3] = WALL_START_S + DAY_S;
    reboot(t.c, 0x08);
    change_to(t.c, 0x0f);
    cluster_free(t.c);
    issuer_close(&o);
}

/* Its key reads and writes while it is a member, and an open subscription ends with its seat. */
static void test_a_removed_key_is_a_stranger(void **state)
{
    struct outsider *x;
    struct closed t;

    (void)state;
    closed_open(&t, (struct cluster_options){.seed = 4, .n = 4, .trust = MK_TRUST_MAJORITY});
    world_crash(t.c->w, 3);
    leader_of(t.c);
    x = outsider_with_key(t.c, &t.c->keys[3], NULL, 0);
    assert_int_equal(outsider_execute(x, "set b 1"), 0);
    outsider_follow(x);
    assert_true(world_run_until(t.c->w, outsider_has_snapshot, x, PATIENCE_MS));
    change_to(t.c, 0x07);
    assert_true(world_run_until(t.c->w, outsider_has_failed, x, PATIENCE_MS));
    assert_int_equal(outsider_execute(x, "set b 2"), MK_EREFUSED);
    assert_int_equal(outsider_query(x, "get a"), MK_EREFUSED);
    outsider_free(x);
    cluster_free(t.c);
}

/* The stored list of peers still names it, and no entry after the snapshot changes the roster. */
static void test_a_restart_does_not_bring_a_removed_host_back(void **state)
{
    struct closed t;

    (void)state;
    closed_open(&t, (struct cluster_options){.seed = 5, .n = 4, .snapshot_entries = 16});
    world_crash(t.c->w, 3);
    change_to(t.c, 0x07);
    assert_true(cluster_write_many(t.c, 60));
    reboot(t.c, 0x0f);
    all_have(t.c, "2");
    world_run(t.c->w, 5000);
    for (unsigned i = 0; i < 3; i++)
        assert_false(admits(t.c, i, 3));
    cluster_free(t.c);
}

/* It names the Raft id of a member that stays. */
static void test_a_removed_host_cannot_keep_its_slot(void **state)
{
    struct closed t;
    unsigned leader, follower;
    struct mk_member *m;

    (void)state;
    closed_open(&t, (struct cluster_options){.seed = 6, .n = 4});
    world_crash(t.c->w, 3);
    leader_of(t.c);
    leader = (unsigned)cluster_leader(t.c);
    follower = (leader + 1) % 3;
    m = mk_members_find(cluster_group(t.c, follower), &t.c->peers[3]);
    m->raft_id = cluster_group(t.c, follower)->found.raft_id;
    change_to(t.c, 0x07);
    all_have(t.c, "2");
    assert_null(mk_members_find(cluster_group(t.c, follower), &t.c->peers[3]));
    cluster_free(t.c);
}

/* Its vote is still needed, since the newcomer is away. */
static void test_a_leaving_host_forwards_no_command(void **state)
{
    struct mk_member_message msg = {
        mk_member_message_Forward,
        .u.forward = {1, 0, {.session = 77, .number = 1, .command = MK_BYTES("set b 1", 7)}}};
    struct closed t;
    unsigned leader, leaver;

    (void)state;
    closed_open(&t, (struct cluster_options){.seed = 7, .spares = 1});
    leader = (unsigned)cluster_leader(t.c);
    leaver = (leader + 1) % 3;
    assert_int_equal(cluster_propose(t.c, 0x0f & ~(1u << leaver)), 0);
    for (unsigned ms = 0; cluster_in_roster(t.c, leaver); ms++) {
        assert_true(ms < PATIENCE_MS);
        world_run(t.c->w, 1);
    }
    world_crash(t.c->w, 3);
    world_run(t.c->w, 1000);
    assert_true(admits(t.c, leader, leaver));
    mk_member_send(mk_member_of_peer(cluster_group(t.c, leaver), &t.c->peers[leader]), &msg);
    world_run(t.c->w, 3000);
    assert_string_equal(cluster_value(t.c, leader, "b"), "");
    cluster_free(t.c);
}

/* Adds member 3 as a leader of release 0.3.0 did, which checked nothing before it logged a change.
 */
static void seat_for_the_operator(struct closed *t)
{
    struct mk_peer_signature signature = {t->operator_.peer};
    struct mk_logged e = {mk_logged_Propose, .u.propose.signatures = {&signature, 1}};
    struct cluster *c = t->c;
    struct mk_buf m = {0};

    e.u.propose.roster =
        (struct mk_roster){c->deployment, 2, mk_roster_id(&c->roster), {c->peers, 4}};
    mk_proposal_message(&m, &e.u.propose.roster);
    mk_sign(&t->operator_, mk_buf_bytes(&m), &signature.signature);
    mk_buf_done(&m);
    c->proposed = 0x0f;
    c->proposed_epoch = 2;
    mk_level_propose(leader_of(c), &e);
    world_run(c->w, 20000);
    assert_true(cluster_in_roster(c, 3));
}

static void run_without_member_3(struct cluster *c, unsigned ms)
{
    for (const uint64_t end = world_time(c->w) + ms; world_time(c->w) < end; world_run(c->w, 1))
        assert_true(cluster_group(c, 3) == NULL || mk_state_index(cluster_group(c, 3)->st) == 0);
}

static void test_a_peer_that_the_operator_has_seated_stays_out(void **state)
{
    struct mk_group_status s;
    char command[64];
    struct closed t;
    struct cluster *c;

    (void)state;
    closed_open(&t, (struct cluster_options){.seed = 9, .spares = 2, .old = 0x1f});
    c = t.c;
    seat_for_the_operator(&t);
    c->old = 0;
    reboot(c, 0x1f);
    run_without_member_3(c, 20000);
    assert_int_equal(mk_group_level(leader_of(c)), MK_PROTOCOL_FLOOR - 1);
    snprintf(command, sizeof command, "--remove %.16s", MK_HEX(&c->peers[3]));
    for (unsigned i = 0; i < 3; i++) {
        mk_group_status(cluster_group(c, i), &s);
        assert_non_null(strstr(s.why, command));
        assert_non_null(mk_group_warning_news(cluster_group(c, i), s.why));
        assert_non_null(strstr(s.why, command));
    }
    assert_int_equal(propose(&t, 0x1f, 0x07), MK_EREFUSED);
    assert_non_null(strstr(t.why.text, command));
    assert_int_equal(propose(&t, 0x17, 0x07), MK_EREFUSED);
    assert_non_null(strstr(t.why.text, "add it afterwards"));
    assert_int_equal(propose(&t, 0x07, 0), 0);
    run_without_member_3(c, 20000);
    assert_int_equal(mk_group_level(leader_of(c)), MK_PROTOCOL_NEWEST);
    /* A blank member replays those levels, and joins although the ACL does not list it. */
    change_to(c, 0x17);
    all_have(c, "2");
    assert_string_equal(cluster_value(c, 4, "a"), "2");
    run_without_member_3(c, 1000);
    cluster_free(c);
}

static void test_owners_seat_a_peer_without_a_leader(void **state)
{
    struct closed t;

    (void)state;
    closed_open(
        &t, (struct cluster_options){.seed = 10, .n = 4, .spares = 1, .trust = MK_TRUST_MAJORITY});
    world_run(t.c->w, 2000);
    world_crash(t.c->w, 3);
    t.c->proposed = 0x17;
    t.c->proposed_epoch = 2;
    assert_true(cluster_remove(t.c, 0x07, 0x08, 0x10, PATIENCE_MS));
    all_have(t.c, "2");
    assert_string_equal(cluster_value(t.c, 4, "a"), "2");
    cluster_free(t.c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_host_is_replaced),
        cmocka_unit_test(test_crashes_during_a_change),
        cmocka_unit_test(test_the_operator_needs_a_quorum),
        cmocka_unit_test(test_a_newcomer_needs_its_ticket),
        cmocka_unit_test(test_a_removed_key_is_a_stranger),
        cmocka_unit_test(test_a_restart_does_not_bring_a_removed_host_back),
        cmocka_unit_test(test_a_removed_host_cannot_keep_its_slot),
        cmocka_unit_test(test_a_leaving_host_forwards_no_command),
        cmocka_unit_test(test_a_peer_that_the_operator_has_seated_stays_out),
        cmocka_unit_test(test_owners_seat_a_peer_without_a_leader),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
