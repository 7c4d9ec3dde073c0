/* Proofs across rotations: which chains link two deployments, and which do not. */
#include "unit.h"

#include "collections/certificate.h"
#include "node/evidence.h"
#include "node/proof/ancestry.h"

#include <stdlib.h>
#include <string.h>

#define KEYS 16u
#define STEPS 80u
#define OPERATOR (KEYS - 1)
#define MEMBERS 5u

/* A roster is MEMBERS consecutive keys. A replacement moves it on by one, and takes a second. */
static struct history {
    struct mk_key keys[KEYS];
    struct mk_peer peers[KEYS];
    struct mk_id ids[STEPS + 1];
    struct mk_roster firsts[STEPS + 1], roster;
    struct mk_carry_step steps[STEPS + 1];
    struct mk_roster_change changes[STEPS + 1][2];
    struct mk_trust trust;
    size_t n, quorum;
    uint64_t time_ms;
    struct mk_arena arena;
} h;

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static int begin(void **state)
{
    (void)state;
    memset(&h, 0, sizeof h);
    for (unsigned i = 0; i < KEYS; i++)
        mk_key_from_seed(&h.keys[i], (uint8_t[32]){(uint8_t)i});
    qsort(h.keys, KEYS, sizeof *h.keys, by_peer);
    for (unsigned i = 0; i < KEYS; i++)
        h.peers[i] = h.keys[i].peer;
    for (unsigned i = 0; i <= STEPS; i++)
        h.ids[i].b[0] = (uint8_t)(i + 1);
    h.firsts[0] = h.roster = (struct mk_roster){h.ids[0], 1, .peers = {h.peers, MEMBERS}};
    h.trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    h.quorum = 3;
    return 0;
}

static int end(void **state)
{
    (void)state;
    mk_arena_done(&h.arena);
    return 0;
}

static struct mk_peer_signatures sign(const struct mk_roster *r, const struct mk_buf *message)
{
    struct mk_peer_signature *v = mk_arena_take(&h.arena, h.quorum * sizeof *v);

    for (size_t i = 0; i < h.quorum; i++) {
        v[i].peer = r->peers.v[i];
        mk_sign(&h.keys[r->peers.v + i - h.peers], mk_buf_bytes(message), &v[i].signature);
    }
    return (struct mk_peer_signatures){v, h.quorum};
}

static struct mk_head present_head(void)
{
    return (struct mk_head){h.roster.deployment, h.roster.epoch, .index = 7, .time_ms = h.time_ms};
}

static void replace_host(void)
{
    struct mk_carry_changes *all = &h.steps[h.n].changes;
    struct mk_roster_change *c = &h.changes[h.n][all->n++];
    const struct mk_head last = present_head();
    struct mk_buf message = {0};

    all->v = h.changes[h.n];
    *c = (struct mk_roster_change){
        {h.ids[h.n], h.roster.epoch + 1, mk_roster_id(&h.roster), {h.roster.peers.v + 1, MEMBERS}},
        {mk_arena_copy(&h.arena, &last, sizeof last), 1}};
    mk_roster_change_message(&message, c);
    c->old = sign(&h.roster, &message);
    c->new = sign(&c->roster, &message);
    mk_buf_done(&message);
    h.roster = c->roster;
    h.time_ms += 1000;
}

static void sign_step(size_t i)
{
    struct mk_carried *c = &h.steps[i].carried.v;
    struct mk_buf message = {0};

    mk_carry_message(&message, &c->carry);
    c->signatures = sign(&c->carry.founding.roster, &message);
    mk_buf_done(&message);
}

static void rotate(void)
{
    static const uint64_t seats[MEMBERS] = {1, 2, 3, 4, 5};
    const struct mk_roster next = {h.ids[h.n + 1], 1, .peers = h.roster.peers};
    const size_t n_earlier = mk_min(h.n, MK_CARRY_EARLIER_MAX);
    struct mk_carry_step *step = &h.steps[h.n];

    step->from = h.ids[h.n];
    step->carried.some = true;
    step->carried.v.carry = (struct mk_carry){step->from,
                                              mk_roster_id(&h.roster),
                                              {h.ids + h.n - n_earlier, n_earlier},
                                              .content_hash = {{0xab, 0xcd}},
                                              .founding = {next.deployment, next, {seats, MEMBERS}},
                                              .trust = h.trust};
    sign_step(h.n);
    h.firsts[++h.n] = h.roster = next;
}

/* It passes through the released encoding. */
static struct mk_proof prove_as(struct mk_head head, const struct mk_roster *signers)
{
    struct mk_proof p = {.surface = MK_STR("s"), .certificate.head = head};
    struct mk_buf message = {0}, chain = {0};

    if (h.n > 0) {
        p.chain = mk_ancestry_pack((struct mk_carry_steps){h.steps, h.n}, &h.arena);
        mk_buf_put(&chain, p.chain.v, p.chain.n * sizeof *p.chain.v);
    }
    mk_buf_put(&chain, h.changes[h.n], h.steps[h.n].changes.n * sizeof *p.chain.v);
    p.chain = (struct mk_proof_chain){(const void *)chain.p, chain.n / sizeof *p.chain.v};
    mk_buf_put_str(&message, "mosaik.head.v1");
    mk_encode(&message, &mk_head_type, &head);
    p.certificate.signatures = sign(signers, &message);
    assert_int_equal(
        mk_decode(&p, &mk_proof_type, mk_encode_in(&h.arena, &mk_proof_type, &p), &h.arena, NULL),
        0);
    mk_buf_done(&message);
    mk_buf_done(&chain);
    return p;
}

static struct mk_proof prove(void)
{
    return prove_as(present_head(), &h.roster);
}

static struct mk_reference handshake(size_t i)
{
    const struct mk_ancestors a = {{true, h.firsts[0]}, {h.steps, i}};
    struct mk_reference r = {.has_version0 = true,
                             .deployment = h.ids[i],
                             .roster = h.firsts[i],
                             .operator_ = {true, h.peers[OPERATOR]},
                             .trust = h.trust,
                             .spans_rotations = true};

    if (i > 0)
        r.ancestry = mk_encode_in(&h.arena, &mk_ancestors_type, &a);
    return r;
}

/* part NULL: it is accepted. */
static void expect(struct mk_proof p, struct mk_reference anchor, const char *part)
{
    struct mk_fault why = {{0}};
    unsigned members;
    const int rv = mk_proof_certified(&members, &p, &anchor, &why);

    if (part == NULL ? rv != 0 : rv == 0 || strstr(why.text, part) == NULL)
        fail_msg("wanted: %s; got %d: %s", part != NULL ? part : "no error", rv, why.text);
}

static void test_every_handshake_verifies_every_proof(void **state)
{
    static const char changes[] = "hhrrrhrrhhrh";
    struct mk_proof proofs[sizeof changes];

    (void)state;
    proofs[0] = prove();
    for (size_t i = 0; changes[i] != '\0'; i++) {
        (changes[i] == 'h' ? replace_host : rotate)();
        proofs[i + 1] = prove();
    }
    for (size_t i = 0; i < MK_COUNT(proofs); i++) {
        for (size_t k = 0; k <= h.n; k++)
            expect(proofs[i], handshake(k), NULL);
    }
}

static void test_a_proof_spans_many_rotations(void **state)
{
    const struct mk_proof first = prove();
    struct mk_proof last;

    (void)state;
    while (h.n < STEPS)
        rotate();
    last = prove();
    assert_int_equal(mk_ancestry_unpack(last.chain, &h.arena).n, STEPS);
    for (size_t k = 0; k <= h.n; k++) {
        struct mk_reference r = handshake(k);

        r.ancestry.n = 0;
        expect(last, r, NULL);
    }
    expect(first, handshake(h.n), NULL);
}

static void test_a_state_machines_anchor_follows_nothing(void **state)
{
    struct mk_reference r = handshake(0);

    (void)state;
    rotate();
    r.spans_rotations = false;
    expect(prove(), r, "another deployment");
}

static void test_a_minority_links_nothing(void **state)
{
    const struct mk_proof old = prove();

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        rotate();
        h.steps[i].carried.v.signatures.n--;
        expect(prove(), handshake(0), "2 signatures");
        expect(old, handshake(h.n), "2 signatures");
        sign_step(i);
    }
}

static void test_the_operator_links_no_committee_of_its_own(void **state)
{
    struct mk_reference real;
    struct mk_proof p;

    (void)state;
    rotate();
    real = handshake(1);
    h.n = 0;
    h.roster = (struct mk_roster){h.ids[0], 1, .peers = {h.peers + KEYS - MEMBERS, MEMBERS}};
    p = prove();
    rotate();
    expect(prove(), handshake(0), "not of the newest roster");
    real.ancestry =
        mk_encode_in(&h.arena, &mk_ancestors_type, &(struct mk_ancestors){.steps = {h.steps, 1}});
    expect(p, real, "leads to another committee");
    rotate();
    p = prove();
    p.record = (struct mk_opt_deployment){true, {.deployment = h.ids[2], .roster = h.roster}};
    mk_deployment_sign(&p.record.v, &h.keys[OPERATOR]);
    expect(p, handshake(0), "not of the newest roster");
}

static void test_a_false_first_roster_is_refused(void **state)
{
    const struct mk_head head = present_head();

    (void)state;
    replace_host();
    rotate();
    h.firsts[0].peers.v += KEYS - MEMBERS;
    expect(prove_as(head, &h.firsts[0]), handshake(1), "continues another roster");
}

static void test_a_majority_cannot_lower_two_thirds(void **state)
{
    const struct mk_proof by_majority = prove();

    (void)state;
    rotate();
    h.trust.rule = MK_TRUST_TWO_THIRDS;
    h.quorum = 4;
    expect(prove(), handshake(0), "3 signatures");
    expect(by_majority, handshake(1), "too low a trust");
    rotate();
    expect(by_majority, handshake(2), "too low a trust");
}

static void test_former_members_prove_nothing_new(void **state)
{
    struct mk_head head = present_head();

    (void)state;
    rotate();
    replace_host();
    rotate();
    expect(prove_as(head, &h.firsts[0]), handshake(2), NULL);
    head.time_ms++;
    expect(prove_as(head, &h.firsts[0]), handshake(2), "replaced its signers");
    head.time_ms--;
    head.index += 2;
    expect(prove_as(head, &h.firsts[0]), handshake(2), "replaced its signers");
    head.epoch++;
    expect(prove_as(head, &h.firsts[0]), handshake(2), "no such epoch");
}

static void test_a_pin_stops_and_learns_the_new_value(void **state)
{
    const struct mk_proof old = prove();
    struct mk_reference first = handshake(0), last;

    (void)state;
    rotate();
    last = handshake(1);
    first.content_hash.some = last.content_hash.some = true;
    expect(prove(), first, "pinned one, abcd");
    expect(old, last, "another deployment");
}

static void test_other_attestation_stops_who_relies_on_it(void **state)
{
    const struct mk_acl_clause clause = {.tag = mk_acl_clause_VerifyPeerTdx};
    const struct mk_acl_composition acl = {.clauses = {&clause, 1}};
    const struct mk_proof old = prove();
    struct mk_reference first = handshake(0), last;

    (void)state;
    rotate();
    rotate();
    last = handshake(2);
    first.acl = last.acl = &acl;
    expect(old, last, "another deployment");
    expect(prove(), first, NULL);
    h.steps[0].carried.v.carry.other_attestation = true;
    sign_step(0);
    expect(prove(), first, "attestation");
    first.acl = NULL; /* a trust file */
    expect(prove(), first, "attestation");
    h.steps[0] = h.steps[1]; /* the prover leaves that step out */
    expect(prove(), first, "another deployment");
}

/* Whatever a byte of a handshake's ancestry becomes, it leads to no other committee. */
static void test_no_changed_byte_admits_strangers(void **state)
{
    const struct mk_roster strangers = {h.ids[0], 1, .peers = {h.peers + KEYS - MEMBERS, MEMBERS}};
    const struct mk_proof forged = prove_as(present_head(), &strangers);
    struct mk_reference r;
    uint8_t *bytes;

    (void)state;
    replace_host();
    rotate();
    r = handshake(1);
    r.ancestry.p = bytes = mk_arena_copy(&h.arena, r.ancestry.p, r.ancestry.n);
    for (size_t i = 0; i < r.ancestry.n; i++) {
        bytes[i] ^= 1;
        expect(forged, r, "");
        assert_int_not_equal(mk_ancestry_read(&(struct mk_ancestors){0}, r.ancestry, &r.roster,
                                              &r.trust, &h.arena, NULL),
                             0);
        bytes[i] ^= 1;
    }
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_every_handshake_verifies_every_proof),
        CASE(test_a_proof_spans_many_rotations),
        CASE(test_a_state_machines_anchor_follows_nothing),
        CASE(test_a_minority_links_nothing),
        CASE(test_the_operator_links_no_committee_of_its_own),
        CASE(test_a_false_first_roster_is_refused),
        CASE(test_a_majority_cannot_lower_two_thirds),
        CASE(test_former_members_prove_nothing_new),
        CASE(test_no_changed_byte_admits_strangers),
        CASE(test_a_pin_stops_and_learns_the_new_value),
        CASE(test_other_attestation_stops_who_relies_on_it),
    };

    return cmocka_run_group_tests_name("ancestry", tests, NULL, NULL);
}
