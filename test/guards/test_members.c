/* test_members.c - what a running member refuses under trust = "majority". */
#include "signers.h"

#include "cluster.h"
#include "group/group_int.h"
#include "group/certificates/seals.h"

static struct mk_fault fault;

static struct cluster *members_start(unsigned spares)
{
    struct cluster *c = cluster_new(
        &(struct cluster_options){.seed = 1, .n = 4, .spares = spares, .trust = MK_TRUST_MAJORITY});

    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_write_many(c, 5));
    assert_true(cluster_until_certified(c, 10000));
    return c;
}

/* Offers member 0 a snapshot at `index`, with a quorum's seals on the point. */
static int members_offer(struct cluster *c, uint64_t index, struct mk_log_point point)
{
    struct mk_sealed_copy s = {point, .n = 3};

    for (unsigned i = 0; i < s.n; i++) {
        s.v[i].peer = c->peers[i + 1];
        mk_log_point_sign(&c->keys[i + 1], &point, &s.v[i].signature);
    }
    return mk_snap_judge_seals(cluster_group(c, 0), index, &s, &fault);
}

static void test_a_snapshot_cannot_undo_what_the_member_has_sealed(void **state)
{
    struct cluster *c = members_start(0);
    const uint64_t own = cluster_group(c, 0)->seals.own.index;
    struct mk_log_point point = {c->deployment, 1, .state = {{1}}};

    (void)state;
    assert_true(own > 1);
    for (point.index = 1; point.index <= own; point.index++)
        assert_int_equal(members_offer(c, point.index, point), MK_ESTALE);
    assert_int_equal(members_offer(c, point.index, point), 0);
    cluster_free(c);
}

static void test_a_snapshot_needs_seals_on_its_index_and_state(void **state)
{
    struct cluster *c = members_start(0);
    struct mk_log_point point = {c->deployment, 1, .index = 1000, .state = {{1}}};

    (void)state;
    assert_int_equal(members_offer(c, 1000, point), 0);
    assert_refused(members_offer(c, 1001, point), fault, "no seals");
    point.state = MK_ZERO_ID;
    assert_refused(members_offer(c, 1000, point), fault, "no seals");
    cluster_free(c);
}

static void test_a_removal_keeps_a_quorum_of_the_next_roster(void **state)
{
    struct cluster *c = members_start(3);
    struct cluster_owner owner = {0, .leaving = 0x08, .joining = 0x70};

    (void)state;
    assert_refused(cluster_owner_ask(c, &owner, MK_REMOVAL_ASK), owner.note,
                   "3 members would stay");
    owner.joining = 0x30;
    assert_int_equal(cluster_owner_ask(c, &owner, MK_REMOVAL_ASK), 0);
    cluster_free(c);
}

/* Member 0 receives a head from member `from`, with the signature of member `by`. */
static void members_send_head(struct cluster *c, const struct mk_head *head, unsigned from,
                              unsigned by)
{
    struct mk_group *g = cluster_group(c, 0);
    struct mk_head_signature s = {*head};

    mk_head_sign(&c->keys[by], head, &s.signature);
    for (unsigned i = 0; i < g->members.n; i++) {
        if (mk_peer_eq(&g->members.v[i]->peer, &c->peers[from]))
            mk_heads_received(g, g->members.v[i], &(struct mk_head_signatures){&s, 1});
    }
}

/* A signature is stored unverified while its head is ahead of the member's own. */
static void test_evidence_of_a_conflict_has_only_valid_signatures(void **state)
{
    struct cluster *c = members_start(0);
    struct mk_group *g = cluster_group(c, 0);
    const struct mk_surface *map = &mk_group_surfaces(g)->v[CLUSTER_MAP];
    const struct mk_head fork = {c->deployment, 1, map->id, map->index + 1, .commit = {{1}}};
    const struct mk_certificate *theirs, *ours;
    struct mk_peers guilty;

    (void)state;
    members_send_head(c, &fork, 1, 2);
    assert_int_equal(cluster_set(c, "next", "value", 3000), 0);
    assert_true(cluster_until_equal(c, 5000));
    members_send_head(c, &fork, 2, 2);
    assert_true(mk_group_conflict(g, &theirs, &ours, &guilty));
    assert_int_equal(theirs->signatures.n, 1);
    assert_true(mk_peer_eq(&theirs->signatures.v[0].peer, &c->peers[2]));
    c->rogues = 0x6;
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_snapshot_cannot_undo_what_the_member_has_sealed),
        cmocka_unit_test(test_a_snapshot_needs_seals_on_its_index_and_state),
        cmocka_unit_test(test_a_removal_keeps_a_quorum_of_the_next_roster),
        cmocka_unit_test(test_evidence_of_a_conflict_has_only_valid_signatures),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
