/* test_keys.c - records and signatures of a threshold key that must not verify. */
#include "signers.h"

#include "signer/wire.h"
#include "threshold/ecdsa.h"

/* An Ed25519 signer, two of three. A peer id serves as a point. */
static void keys_open(struct signer_key *ret, struct mk_bytes key)
{
    const struct signer_key stated = {.name = "test",
                                      .content = {MK_STR("opaque-bytes.v1"),
                                                  signer_scheme_FrostSchnorrEd25519, .threshold = 2,
                                                  .committee_size = 3, .generation = 1,
                                                  .refresh_ms = 60000, .card_max_age_ms = 60000}};

    assert_int_equal(signer_key_with(ret, &stated, key, NULL), 0);
}

static bool keys_record_is_valid(const struct signer_key *k, struct signer_record r)
{
    struct mk_peer_signature v[SIGNERS];
    struct mk_buf text = {0};

    mk_buf_put_str(&text, SIGNER_TAG_KEY);
    mk_encode(&text, &mk_id_type, &k->deployment);
    signer_unsigned(&text, &signer_record_type, &r);
    for (size_t i = 0; i < SIGNERS; i++) {
        v[i].peer = signers_peers[i];
        mk_sign(&signers_keys[i], mk_buf_bytes(&text), &v[i].signature);
    }
    mk_buf_done(&text);
    r.signatures.v = v;
    return signer_record_valid(k, &r, &k->deployment);
}

static void test_a_signed_record_must_fit_the_key(void **state)
{
    const struct mk_peer no_points[2] = {signers_peers[0]};
    const struct signer_record good = {1,
                                       signer_scheme_FrostSchnorrEd25519,
                                       2,
                                       MK_BYTES(signers_peers, 2 * sizeof *signers_peers),
                                       {signers_peers, 3},
                                       .signatures.n = 3};
    struct signer_record wrong[] = {good, good, good, good, good, good};
    struct signer_key k;

    (void)state;
    keys_open(&k, MK_ID_BYTES(&signers_peers[0]));
    wrong[0].scheme = signer_scheme_FrostSchnorrSecp256k1;
    wrong[1].threshold = 0;
    wrong[1].commitments.n = 0;
    wrong[2].holders.n = wrong[2].signatures.n = 1;
    wrong[3].signatures.n = 2;
    wrong[4].commitments.p = (const uint8_t *)no_points;
    wrong[5].commitments.p += sizeof *signers_peers;
    assert_true(keys_record_is_valid(&k, good));
    for (size_t i = 0; i < MK_COUNT(wrong); i++)
        assert_false(keys_record_is_valid(&k, wrong[i]));
}

static int keys_verify(const struct signer_key *k, struct mk_bytes body, struct mk_bytes signed_)
{
    struct mk_signature signature;

    mk_sign(&signers_keys[0], signed_, &signature);
    return signer_verify(k, body, MK_BYTES(signature.b, sizeof signature.b));
}

static void test_a_signature_needs_a_key_and_a_valid_body(void **state)
{
    static const uint8_t large[SIGNER_BODY_MAX + 1];
    const struct mk_bytes body = MK_BYTES("body", 4), empty = MK_BYTES("", 0);
    struct signer_key k, keyless;

    (void)state;
    keys_open(&k, MK_ID_BYTES(&signers_peers[0]));
    assert_int_equal(signer_key_with(&keyless, &k, empty, NULL), 0);
    assert_int_equal(keys_verify(&k, body, body), 0);
    assert_int_equal(keys_verify(&keyless, body, body), MK_ESIGNATURE);
    assert_int_equal(keys_verify(&k, MK_BYTES(large, sizeof large), empty), MK_ESIGNATURE);
}

/* No point has x = 0. Taken for the identity, it would sign the digest 0 under every key. */
static void test_the_r_of_an_ecdsa_signature_is_on_the_curve(void **state)
{
    const uint8_t signature[THRESHOLD_ECDSA_LEN] = {[63] = 1}, encoded[33] = {2, [32] = 1};
    struct mk_point key;

    (void)state;
    assert_int_equal(mk_point_decode(&mk_secp256k1, &key, encoded), 0);
    assert_int_equal(
        threshold_ecdsa_verify(&key, MK_ZERO_ID.b, MK_BYTES(signature, sizeof signature)),
        MK_ESIGNATURE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_signed_record_must_fit_the_key),
        cmocka_unit_test(test_a_signature_needs_a_key_and_a_valid_body),
        cmocka_unit_test(test_the_r_of_an_ecdsa_signature_is_on_the_curve),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
