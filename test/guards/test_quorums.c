/* test_quorums.c - removal ballots, seals and tickets count only with the signatures of a quorum.
 */
#include "signers.h"

#include "group/raft/frozen/ballot.h"
#include "tickets/quorum.h"

#define CLAIMS MK_BYTES("{}", 2)

/* The quorums are written out, so that the test does not share a mistake of mk_trust_quorum(). */
static const struct {
    unsigned members, quorum;
    struct mk_trust trust;
} committees[] = {
    {3, 2, {MK_TRUST_MAJORITY, 1}},
    {4, 3, {MK_TRUST_MAJORITY, 1}},
    {5, 3, {MK_TRUST_MAJORITY, 1}},
    {5, 4, {MK_TRUST_TWO_THIRDS, 1}},
};

/* A ballot and a sealed point, by the same signers. */
struct votes {
    struct mk_roster roster;
    struct mk_ballot ballot;
    struct mk_sealed sealed;
    struct mk_peer_signature acceptances[SIGNERS], seals[SIGNERS];
};

static void votes_cast(struct votes *v, struct mk_roster roster, unsigned who)
{
    size_t n = 0;

    v->roster = roster;
    v->sealed.point = (struct mk_log_point){roster.deployment, roster.epoch, .index = 7};
    v->ballot = (struct mk_ballot){.round = 1, .order.point = v->sealed.point};
    v->ballot.order.next = v->ballot.order.wish = signers_next(&roster);
    for (unsigned i = 0; i < SIGNERS; i++) {
        if ((who >> i & 1) == 0)
            continue;
        v->acceptances[n].peer = v->seals[n].peer = signers_peers[i];
        mk_ballot_sign(&v->ballot, &v->acceptances[n].signature, MK_VOTE_ACCEPT, &signers_keys[i]);
        mk_log_point_sign(&signers_keys[i], &v->sealed.point, &v->seals[n++].signature);
    }
    v->ballot.signatures = (struct mk_peer_signatures){v->acceptances, n};
    v->sealed.signatures = (struct mk_peer_signatures){v->seals, n};
}

static void votes_expect(const struct votes *v, const struct mk_trust *trust, bool count)
{
    assert_int_equal(mk_ballot_has_quorum(&v->ballot, MK_VOTE_ACCEPT, &v->roster, trust), count);
    assert_int_equal(mk_sealed_check(&v->sealed, &v->roster, trust, NULL),
                     count ? 0 : MK_ESIGNATURE);
}

static void test_every_subset_of_the_members_and_a_stranger(void **state)
{
    struct votes v;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(committees); i++) {
        const unsigned stranger = 1u << committees[i].members;

        for (unsigned who = 0; who < 2 * stranger; who++) {
            const struct mk_peer_signatures ticket = signers_sign(signers_keys, who, CLAIMS);
            const bool count = who < stranger && ticket.n >= committees[i].quorum;

            votes_cast(&v, signers_roster(committees[i].members), who);
            votes_expect(&v, &committees[i].trust, count);
            assert_int_equal(
                mk_quorum_check(&v.roster, &committees[i].trust, CLAIMS, ticket.v, ticket.n, NULL),
                count ? 0 : MK_EREFUSED);
        }
    }
}

static void test_each_signature_is_verified(void **state)
{
    struct votes v;

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        votes_cast(&v, signers_roster(4), 0x7);
        v.acceptances[i].signature = v.acceptances[(i + 1) % 3].signature;
        v.seals[i].signature = v.seals[(i + 1) % 3].signature;
        votes_expect(&v, NULL, false);
    }
}

static void test_a_member_counts_once(void **state)
{
    const struct mk_peer_signature one = signers_sign(signers_keys, 0x1, CLAIMS).v[0];
    const struct mk_peer_signature thrice[] = {one, one, one};
    struct mk_ballot decoded;
    struct mk_bytes bytes;
    struct votes v;
    uint8_t *last;

    (void)state;
    votes_cast(&v, signers_roster(4), 0x7);
    assert_int_equal(mk_quorum_check(&v.roster, NULL, CLAIMS, thrice, 3, NULL), MK_EREFUSED);
    v.seals[2] = v.seals[1];
    assert_int_equal(mk_sealed_check(&v.sealed, &v.roster, NULL, NULL), MK_ESIGNATURE);

    /* For a ballot, the decoder enforces that. */
    bytes = mk_encode_in(&signers_arena, &mk_ballot_type, &v.ballot);
    assert_int_equal(mk_decode(&decoded, &mk_ballot_type, bytes, &signers_arena, NULL), 0);
    last = memmem(bytes.p, bytes.n, &v.acceptances[2], sizeof *v.acceptances);
    assert_non_null(last);
    memcpy(last, &v.acceptances[1], sizeof *v.acceptances);
    assert_int_not_equal(mk_decode(&decoded, &mk_ballot_type, bytes, &signers_arena, NULL), 0);
}

static void test_a_vote_is_for_one_phase_round_and_order(void **state)
{
    struct votes v;

    (void)state;
    votes_cast(&v, signers_roster(4), 0x7);
    assert_false(mk_ballot_has_quorum(&v.ballot, MK_VOTE_CONFIRM, &v.roster, NULL));
    v.ballot.round++;
    assert_false(mk_ballot_has_quorum(&v.ballot, MK_VOTE_ACCEPT, &v.roster, NULL));
    v.ballot.round--;
    v.ballot.order.point.index = ++v.sealed.point.index;
    votes_expect(&v, NULL, false);
}

static void test_votes_are_for_one_deployment_and_epoch(void **state)
{
    struct votes v;

    (void)state;
    votes_cast(&v, signers_roster(4), 0x7);
    v.roster = signers_next(&v.roster);
    votes_expect(&v, NULL, false);
    v.roster = signers_roster(4);
    v.roster.deployment.b[0] ^= 1;
    votes_expect(&v, NULL, false);
}

static void test_an_order_continues_the_roster(void **state)
{
    const struct mk_roster roster = signers_roster(4), next = signers_next(&roster);
    struct mk_roster wrong[] = {next, next, next, next};

    (void)state;
    wrong[0].deployment.b[0] ^= 1;
    wrong[1].epoch++;
    wrong[2].previous.b[0] ^= 1;
    wrong[3].peers.n = MK_TRUST_MEMBERS_MIN - 1;
    assert_true(mk_removal_order_continues(&next, &roster));
    for (size_t i = 0; i < MK_COUNT(wrong); i++)
        assert_false(mk_removal_order_continues(&wrong[i], &roster));
}

static void test_an_order_names_only_members_as_voters(void **state)
{
    struct mk_voter voters[] = {{signers_peers[0], 1}, {signers_peers[1], 2}};
    const struct mk_removal_order order = {.next = signers_roster(3), .voters = {voters, 2}};
    struct mk_configuration configuration;

    (void)state;
    assert_int_equal(mk_removal_order_configuration(&order, &configuration), 0);
    voters[1].peer = signers_peers[3];
    assert_int_equal(mk_removal_order_configuration(&order, &configuration), MK_EINVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_subset_of_the_members_and_a_stranger),
        cmocka_unit_test(test_each_signature_is_verified),
        cmocka_unit_test(test_a_member_counts_once),
        cmocka_unit_test(test_a_vote_is_for_one_phase_round_and_order),
        cmocka_unit_test(test_votes_are_for_one_deployment_and_epoch),
        cmocka_unit_test(test_an_order_continues_the_roster),
        cmocka_unit_test(test_an_order_names_only_members_as_voters),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
