/* test_verify.c - proofs and signed values in rules. Organisms replicate these verdicts and texts,
 * so a release must not change one. python/tests/test_crypto.py has the published vectors. */
#include "unit.h"

#include "collections/trie.h"
#include "proof_bed.h"

#include <coalition/crypto.h>
#include <internal/anchor.h>
#include <mosaik/handover.h>

#define UNCERTIFIED "proof: the trusted committee has not certified it"

MK_OPTION_DECLARE(opt_text, mk_text)
MK_OPTION_DEFINE(opt_text, mk_text)
#define ACCOUNT(F, S) F(S, mk_u64, balance)
COA_STRUCT(account, "Account", ACCOUNT)
#define GROWN(F, S) ACCOUNT(F, S) F(S, opt_text, memo, .since = 1)
COA_STRUCT(grown, "Account", GROWN)

static struct proof_bed bed;
static struct coa_test *replica;
static struct mk_trust_anchor by_committee, by_operator;
static struct coa_proven proven;
static uint8_t value;

/* Returns the refusal, or "". */
static const char *verify_bytes(struct mk_bytes proof, struct mk_bytes anchor,
                                const struct mk_surface_spec *map, uint8_t key)
{
    static struct mk_fault why;
    const int rv =
        coa_verify_proof(coa_test_state(replica), &proven, &value, proof, anchor, map, &key, &why);

    assert_true(rv == 0 || rv == MK_EREFUSED);
    return rv == 0 ? "" : why.text;
}

static struct mk_bytes encoded(const struct mk_proof *p)
{
    struct mk_buf out = {0};

    mk_proof_encode(&out, p);
    return mk_arena_keep_bytes(&bed.arena, &out);
}

static struct mk_bytes anchor_bytes(const struct mk_trust_anchor *a)
{
    return mk_encode_in(&bed.arena, &mk_trust_anchor_type, a);
}

static const char *verify(const struct mk_proof *p, const struct mk_trust_anchor *a)
{
    return verify_bytes(encoded(p), anchor_bytes(a), &proof_squares, p->key.p[0]);
}

static void test_presence_and_absence_in_each_epoch(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * PROOF_EPOCHS; i++) {
        const struct mk_trust_anchor *a = i % 2 == 0 ? &by_committee : &by_operator;
        struct mk_proof p = proof_bed_prove(&bed, 3, 1 + i / 2);

        assert_string_equal(verify(&p, a), "");
        assert_true(proven.present && value == 9 && proven.epoch == 1 + i / 2);
        assert_true(proven.version == PROOF_KEYS && proven.time_ms == PROOF_TIME_MS);
        assert_true(mk_id_eq(&proven.deployment, &bed.record.deployment));
        p = proof_bed_prove(&bed, PROOF_KEYS, 1 + i / 2);
        assert_string_equal(verify(&p, a), "");
        assert_false(proven.present);
    }
}

static void test_another_subject(void **state)
{
    const struct mk_proof p = proof_bed_prove(&bed, 3, 1);
    const struct mk_bytes proof = encoded(&p), anchor = anchor_bytes(&by_committee);
    struct mk_surface_spec renamed = proof_squares, retyped = proof_squares;
    struct mk_trust_anchor a = by_committee;

    (void)state;
    renamed.name = "cubes";
    retyped.value = &mk_i8_type;
    assert_string_equal(verify_bytes(proof, anchor, &proof_squares, 4),
                        "proof: it is for another key");
    assert_string_equal(verify_bytes(proof, anchor, &renamed, 3),
                        "proof: it is for a map with another name or layout");
    assert_string_equal(verify_bytes(proof, anchor, &retyped, 3),
                        "proof: it is for a map with another name or layout");
    a.root.u.committee.deployment.b[0]++;
    assert_string_equal(verify(&p, &a), "proof: it is for another deployment than the anchor");
    a.stable_id.b[0]++;
    assert_string_equal(verify(&p, &a), "proof: it is for another component than the anchor");
    a = by_operator;
    a.root.u.signer.content_hash = (struct mk_opt_id){true, bed.record.content_hash};
    assert_string_equal(verify(&p, &a), "");
    a.root.u.signer.content_hash.v.b[0]++;
    assert_string_equal(verify(&p, &a), UNCERTIFIED);
}

static void test_forgeries(void **state)
{
    const struct mk_proof honest = proof_bed_prove(&bed, 3, PROOF_EPOCHS);
    struct mk_proof v[] = {honest, honest, honest, honest, honest, honest};

    (void)state;
    v[0].stored.v = MK_BYTES("\x08", 1);
    v[1].stored.some = false;
    v[2].certificate.head.time_ms++;
    v[3].chain.n--;
    proof_bed_certify(&bed, &v[4], PROOF_EPOCHS, 1);
    proof_bed_certify(&bed, &v[5], 0, 2); /* former members */
    for (size_t i = 0; i < MK_COUNT(v); i++) {
        assert_string_equal(verify(&v[i], &by_committee), UNCERTIFIED);
        assert_string_equal(verify(&v[i], &by_operator), UNCERTIFIED);
    }
}

static void test_the_quorum_of_the_trust(void **state)
{
    struct mk_proof p = proof_bed_prove(&bed, 3, 1);
    struct mk_trust_anchor a = by_committee;

    (void)state;
    a.root.u.committee.peers.n = 5;
    a.trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    proof_bed_certify(&bed, &p, 0, 3);
    assert_string_equal(verify(&p, &a), "");
    a.trust.rule = MK_TRUST_TWO_THIRDS;
    assert_string_equal(verify(&p, &a), UNCERTIFIED);
    proof_bed_certify(&bed, &p, 0, 4);
    assert_string_equal(verify(&p, &a), "");
}

static void test_only_a_trusted_operator_names_the_committee(void **state)
{
    struct mk_proof p = proof_bed_prove(&bed, 3, 1);
    struct mk_deployment statement = mk_handover_statement(&p.stable_id, &bed.peers[0]);
    struct mk_roster_change entry;

    (void)state;
    p.record.v.roster.peers = (struct mk_peers){&bed.peers[3], 2};
    proof_bed_certify(&bed, &p, 3, 2);
    mk_deployment_sign(&p.record.v, &bed.operator_);
    assert_string_equal(verify(&p, &by_operator), "");
    assert_string_equal(verify(&p, &by_committee), UNCERTIFIED);
    mk_deployment_sign(&p.record.v, &bed.members[0]);
    assert_string_equal(verify(&p, &by_operator), UNCERTIFIED);
    mk_deployment_sign(&statement, &bed.operator_);
    entry = mk_handover_entry(&statement, &bed.arena);
    p.chain = (struct mk_proof_chain){&entry, 1};
    assert_string_equal(verify(&p, &by_operator), "");
}

static void test_malformed_input(void **state)
{
    static const uint8_t large[MK_ANCHORED_PROOF_MAX + 1];
    const struct mk_proof p = proof_bed_prove(&bed, 3, 2);
    const struct mk_bytes proof = encoded(&p), anchor = anchor_bytes(&by_committee);
    const struct mk_str hex = mk_str_of(mk_arena_hex(&bed.arena, proof.p, proof.n));

    (void)state;
    for (size_t n = 0; n < proof.n; n++)
        assert_string_equal(verify_bytes(MK_BYTES(proof.p, n), anchor, &proof_squares, 3),
                            "proof: it is malformed, or still in hex");
    assert_string_equal(verify_bytes(mk_str_bytes(hex), anchor, &proof_squares, 3),
                        "proof: it is malformed, or still in hex");
    assert_string_equal(verify_bytes(MK_BYTES(large, sizeof large), anchor, &proof_squares, 3),
                        "proof: it has over 262144 bytes");
    for (size_t n = 0; n < anchor.n; n++)
        assert_string_equal(verify_bytes(proof, MK_BYTES(anchor.p, n), &proof_squares, 3),
                            "proof: the anchor is not from `coalition anchor`");
}

/* The map `squares` holds 4 for the key 2, which is no bool. */
static void test_a_certified_value_of_another_type(void **state)
{
    struct mk_surface_spec flags = proof_squares;
    struct mk_proof p = proof_bed_prove(&bed, 2, 1);

    (void)state;
    flags.value = &mk_bool_type;
    p.certificate.head.surface = mk_surface_id(&flags, &p.stable_id);
    proof_bed_certify(&bed, &p, 0, 2);
    assert_string_equal(verify_bytes(encoded(&p), anchor_bytes(&by_committee), &flags, 2),
                        "proof: its value does not fit the layout");
}

static void test_a_value_with_a_later_field(void **state)
{
    const struct grown stored = {5, {true, MK_STR("rent")}};
    struct mk_surface_spec accounts = {MK_SURFACE_MAP, "accounts", &mk_u8_type, &account_type};
    const struct mk_bytes anchor = anchor_bytes(&by_committee);
    struct mk_proof p = proof_bed_prove(&bed, 2, 1);
    struct coa_context *c = coa_test_state(replica);
    struct mk_trie map = {0};
    struct account old;
    struct grown new;

    (void)state;
    p.stored.v = mk_encode_in(&bed.arena, &grown_type, &stored);
    mk_trie_set(&map, p.key, p.stored.v);
    mk_trie_prove(&map, &p.path, p.key, &bed.arena);
    p.certificate.head.state = mk_trie_root(&map);
    p.certificate.head.surface = mk_surface_id(&accounts, &p.stable_id);
    proof_bed_certify(&bed, &p, 0, 2);
    mk_trie_done(&map);
    assert_int_equal(
        coa_verify_proof(c, &proven, &old, encoded(&p), anchor, &accounts, p.key.p, NULL), 0);
    accounts.value = &grown_type;
    assert_int_equal(
        coa_verify_proof(c, &proven, &new, encoded(&p), anchor, &accounts, p.key.p, NULL), 0);
    assert_true(old.balance == 5 && new.balance == 5 && mk_str_is(new.memo.v, "rent"));
}

static void test_a_signature_outlasts_a_new_field(void **state)
{
    const struct mk_id *domain = coa_test_state(replica)->deployment;
    const struct mk_peer alice = coa_test_peer("alice");
    struct grown later = {5};
    struct mk_signature made;
    struct mk_key key;

    (void)state;
    coa_test_key(&key, "alice");
    made = coa_sign(&key, domain, &account_type, &(struct account){5});
    assert_true(coa_verify(&alice, domain, &grown_type, &later, MK_ID_BYTES(&made)));
    later.memo.some = true;
    assert_false(coa_verify(&alice, domain, &grown_type, &later, MK_ID_BYTES(&made)));
}

int main(void)
{
    static const struct coa_organism organism = {
        .type = "verifier", .specs = &proof_squares, .n_specs = 1};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_presence_and_absence_in_each_epoch),
        cmocka_unit_test(test_another_subject),
        cmocka_unit_test(test_forgeries),
        cmocka_unit_test(test_the_quorum_of_the_trust),
        cmocka_unit_test(test_only_a_trusted_operator_names_the_committee),
        cmocka_unit_test(test_malformed_input),
        cmocka_unit_test(test_a_certified_value_of_another_type),
        cmocka_unit_test(test_a_value_with_a_later_field),
        cmocka_unit_test(test_a_signature_outlasts_a_new_field),
    };
    int failed;

    if (coa_test_open(&replica, &organism, NULL, 0, NULL) != 0)
        return 1;
    proof_bed_open(&bed);
    by_committee = (struct mk_trust_anchor){
        bed.record.stable_id, .root = {mk_anchor_root_Committee, .u.committee = bed.record.roster}};
    by_operator = (struct mk_trust_anchor){
        bed.record.stable_id, .root = {mk_anchor_root_Operator, .u.signer = {bed.operator_.peer}}};
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    proof_bed_close(&bed);
    coa_test_close(replica);
    return failed;
}
