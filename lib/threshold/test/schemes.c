/* schemes.c - interpolation as a property, and the schemes against their standards' vectors. */
#include "vectors.h"

#include "threshold/bls.h"
#include "threshold/frost.h"
#include "web/reader.h"

static struct mk_arena arena;

static void interpolate_once(const struct mk_suite *s, uint16_t set)
{
    struct mk_scalar polynomial[THRESHOLD_HOLDERS_MAX], values[THRESHOLD_SLOTS], constant;
    struct mk_point points[THRESHOLD_SLOTS], point;
    unsigned k = threshold_count(set), x = set % THRESHOLD_SLOTS;

    for (unsigned m = 0; m < k; m++)
        threshold_hash(s, &polynomial[m], "test",
                       THRESHOLD_PARTS(THRESHOLD_U16(set), THRESHOLD_U16(m)));
    for (unsigned i = 0; i < THRESHOLD_SLOTS; i++) {
        threshold_evaluate(s, &values[i], polynomial, k, i);
        mk_point_mul(s, &points[i], &values[i], NULL);
    }
    threshold_interpolate(s, &constant, set, values);
    assert_memory_equal(&constant, &polynomial[0], sizeof constant);
    threshold_interpolate_points(s, &point, set, points, 0);
    assert_true(mk_point_eq(s, &point, &points[0]));
    threshold_interpolate_points(s, &point, set, points, x);
    assert_true(mk_point_eq(s, &point, &points[x]));
}

static void test_any_set_of_holders_interpolates(void **state)
{
    const struct mk_suite *suites[] = {&mk_ristretto255, &mk_ed25519, &mk_secp256k1, &mk_bls_g1,
                                       &mk_bls_g2};
    int stride = getenv("TEST_LONG") != NULL ? 2 * 101 : 2 * 7919;

    (void)state;
    for (size_t i = 0; i < sizeof suites / sizeof *suites; i++)
        for (int set = THRESHOLD_ALL(THRESHOLD_HOLDERS_MAX); set > 0; set -= stride)
            interpolate_once(suites[i], (uint16_t)set);
}

static struct mk_bytes hex(const char *text)
{
    struct mk_bytes b;

    assert_int_equal(web_unhex(&b, mk_str_of(text), &arena), 0);
    return b;
}

static struct mk_bytes member(const json_t *o, const char *key)
{
    return hex(json_string_value(json_object_get(o, key)));
}

static json_t *item(const json_t *o, const char *section, const char *list, size_t i)
{
    return json_array_get(json_object_get(json_object_get(o, section), list), i);
}

/* The RFC's examples are signed by holders 1 and 3. */
static void frost_example(const struct threshold_frost *f, const char *path)
{
    const uint16_t signers = THRESHOLD_ONE(1) | THRESHOLD_ONE(3);
    json_t *file = vectors_json(path), *inputs = json_object_get(file, "inputs");
    struct mk_bytes key = member(
                        inputs, web_reader_either(inputs, "group_public_key", "verifying_key_key")),
                    partials[THRESHOLD_SLOTS];
    struct threshold_nonce nonces[THRESHOLD_SLOTS];
    struct threshold_pair pairs[THRESHOLD_SLOTS];
    struct mk_scalar shares[THRESHOLD_SLOTS];
    struct threshold_session session;
    struct mk_buf out = {0};
    uint8_t entropy[64];

    THRESHOLD_EACH (i, signers) {
        threshold_scalar(
            f->suite, &shares[i],
            member(item(file, "inputs", "participant_shares", i - 1), "participant_share"));
        memcpy(
            entropy,
            member(item(file, "round_one_outputs", "outputs", i / 2), "hiding_nonce_randomness").p,
            32);
        memcpy(
            entropy + 32,
            member(item(file, "round_one_outputs", "outputs", i / 2), "binding_nonce_randomness").p,
            32);
        threshold_frost_nonce(f, &nonces[i], &pairs[i], entropy, &shares[i]);
    }
    threshold_frost_begin(f, &session, key.p, member(inputs, "message"), signers, pairs);
    THRESHOLD_EACH (i, signers) {
        partials[i] = member(item(file, "round_two_outputs", "outputs", i / 2), "sig_share");
        threshold_frost_sign(&session, &out, i, &shares[i], &nonces[i]);
        assert_true(mk_bytes_eq(mk_buf_bytes(&out), partials[i]));
        mk_buf_clear(&out);
    }
    threshold_frost_combine(&session, &out, partials);
    assert_true(
        mk_bytes_eq(mk_buf_bytes(&out), member(json_object_get(file, "final_output"), "sig")));
    mk_buf_done(&out);
    json_decref(file);
}

static void test_rfc_9591(void **state)
{
    (void)state;
    frost_example(&threshold_frost_ed25519, "open/frost/ed25519/vectors.json");
    frost_example(&threshold_frost_ed25519, "open/frost/ed25519/cfrg-poc-frost-ed25519.json");
    frost_example(&threshold_frost_secp256k1, "open/frost/secp256k1/vectors.json");
    frost_example(&threshold_frost_secp256k1, "open/frost/secp256k1/cfrg-poc-frost-secp256k1.json");
}

/* Two holders with the share 1. Returns whose pairs holder 1 refuses, once `point` has taken the
 * place of the hiding (0) or binding (1) commitment of holder 2. */
static uint16_t frost_begin_both_ways(const struct threshold_frost *f, struct mk_bytes point,
                                      size_t place)
{
    const struct mk_scalar share = {{1}};
    struct threshold_session plain, own;
    struct threshold_nonce nonces[3];
    struct threshold_pair pairs[3];
    struct mk_buf encoded = {0};
    uint16_t garbled;

    for (uint8_t i = 1; i <= 2; i++) {
        threshold_frost_nonce(f, &nonces[i], &pairs[i], (uint8_t[64]){i, [32] = i + 2}, &share);
        threshold_put_point(f->suite, &encoded, &pairs[i].hiding);
        threshold_put_point(f->suite, &encoded, &pairs[i].binding);
    }
    if (point.n > 0)
        memcpy(encoded.p + (2 + place) * point.n, point.p, point.n);
    threshold_frost_begin(f, &plain, encoded.p, hex("ab"), THRESHOLD_ALL(2), pairs);
    garbled = threshold_frost_begin_own(f, &own, encoded.p, hex("ab"), THRESHOLD_ALL(2), encoded.p,
                                        1, &nonces[1]);
    if (garbled == 0) {
        assert_memory_equal(own.commitment, plain.commitment, sizeof own.commitment);
        assert_memory_equal(&own.challenge, &plain.challenge, sizeof own.challenge);
    }
    mk_buf_done(&encoded);
    return garbled;
}

static void test_a_signer_gets_the_same_session_from_its_nonce(void **state)
{
    static const char *const refused[] = {
        "0100000000000000000000000000000000000000000000000000000000000000", /* the identity */
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", /* of order 2 */
        "9599999999999999999999999999999999999999999999999999999999999999", /* that plus G */
        "0200000000000000000000000000000000000000000000000000000000000000", /* off the curve */
        "f0ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", /* y = p + 3 */
    };

    (void)state;
    assert_int_equal(frost_begin_both_ways(&threshold_frost_ed25519, MK_BYTES(NULL, 0), 0), 0);
    assert_int_equal(frost_begin_both_ways(&threshold_frost_secp256k1, MK_BYTES(NULL, 0), 0), 0);
    assert_int_equal(frost_begin_both_ways(&threshold_frost_bip340, MK_BYTES(NULL, 0), 0), 0);
    for (size_t i = 0; i < 2 * MK_COUNT(refused); i++)
        assert_int_equal(
            frost_begin_both_ways(&threshold_frost_ed25519, hex(refused[i / 2]), i % 2),
            THRESHOLD_ONE(2));
}

/* Test vectors 1 (valid) and 6 to 13 (invalid) of BIP-340, by Wuille, Nick and Ruffing. */
static void test_bip_340(void **state)
{
    static const char *const signatures[] = {
        "6896BD60EEAE296DB48A229FF71DFE071BDE413E6D43F917DC8DCF8C78DE3341"
        "8906D11AC976ABCCB20B091292BFF4EA897EFCB639EA871CFA95F6DE339E4B0A",
        "FFF97BD5755EEEA420453A14355235D382F6472F8568A18B2F057A1460297556"
        "3CC27944640AC607CD107AE10923D9EF7A73C643E166BE5EBEAFA34B1AC553E2",
        "1FA62E331EDBC21C394792D2AB1100A7B432B013DF3F6FF4F99FCB33E0E1515F"
        "28890B3EDB6E7189B630448B515CE4F8622A954CFE545735AAEA5134FCCDB2BD",
        "6CFF5C3BA86C69EA4B7376F31A9BCB4F74C1976089B2D9963DA2E5543E177769"
        "961764B3AA9B2FFCB6EF947B6887A226E8D7C93E00C5ED0C1834FF0D0C2E6DA6",
        "0000000000000000000000000000000000000000000000000000000000000000"
        "123DDA8328AF9C23A94C1FEECFD123BA4FB73476F0D594DCB65C6425BD186051",
        "0000000000000000000000000000000000000000000000000000000000000001"
        "7615FBAF5AE28864013C099742DEADB4DBA87F11AC6754F93780D5A1837CF197",
        "4A298DACAE57395A15D0795DDBFD1DCB564DA82B0F269BC70A74F8220429BA1D"
        "69E89B4C5564D00349106B8497785DD7D1D713A8AE82B32FA79D5F7FC407D39B",
        "FFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEFFFFFC2F"
        "69E89B4C5564D00349106B8497785DD7D1D713A8AE82B32FA79D5F7FC407D39B",
        "6CFF5C3BA86C69EA4B7376F31A9BCB4F74C1976089B2D9963DA2E5543E177769"
        "FFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141",
    };
    struct mk_bytes message =
        hex("243F6A8885A308D313198A2E03707344A4093822299F31D0082EFA98EC4E6C89");
    uint8_t *key =
        (uint8_t *)hex("02DFF1D77F2A671C5F36183726DB2341BE58FEAE1DA2DECED843240F7B502BA659").p;

    (void)state;
    for (; key[0] <= THRESHOLD_SEC1_EVEN + 1; key[0]++)
        for (size_t i = 0; i < sizeof signatures / sizeof *signatures; i++)
            assert_int_equal(
                threshold_frost_verify(&threshold_frost_bip340, key, message, hex(signatures[i])),
                i == 0 ? 0 : MK_ESIGNATURE);
}

/* Keys and nonces of either parity come up among these. */
static void test_bip_340_partials_hold_for_any_parity(void **state)
{
    const struct threshold_frost *f = &threshold_frost_bip340;
    unsigned parities = 0;

    (void)state;
    for (struct mk_scalar secret = {{1}}; parities != 0xf; secret.b[0]++) {
        struct mk_buf partial = {0}, signature = {0};
        struct threshold_session session;
        struct threshold_pair pairs[2];
        struct threshold_nonce nonce;
        uint8_t key[THRESHOLD_SEC1_LEN];
        struct mk_point point;

        mk_point_mul(f->suite, &point, &secret, NULL);
        mk_point_encode(f->suite, key, &point);
        threshold_frost_nonce(f, &nonce, &pairs[1], (uint8_t[64]){1}, &secret);
        threshold_frost_begin(f, &session, key, hex("ab"), THRESHOLD_ALL(1), pairs);
        threshold_frost_sign(&session, &partial, 1, &secret, &nonce);
        assert_true(threshold_frost_check(&session, 1, mk_buf_bytes(&partial), &pairs[1], &point));
        threshold_frost_combine(&session, &signature,
                                (struct mk_bytes[]){{0}, mk_buf_bytes(&partial)});
        assert_int_equal(threshold_frost_verify(f, key, hex("ab"), mk_buf_bytes(&signature)), 0);
        parities |= 1u << (2 * session.odd_key + session.odd_commitment);
        mk_buf_done(&partial);
        mk_buf_done(&signature);
    }
}

static void ethereum_case(const json_t *input, const json_t *output)
{
    struct mk_buf signature = {0};
    struct mk_scalar secret;
    struct mk_point key;

    if (json_is_boolean(output)) {
        assert_int_equal(json_is_true(output),
                         threshold_points(&mk_bls_g1, &key, 1, member(input, "pubkey")) == 0 &&
                             threshold_bls_verify(&threshold_bls_ethereum, &key,
                                                  member(input, "message"),
                                                  member(input, "signature")) == 0);
    } else if (json_is_string(output)) {
        threshold_scalar(&mk_bls_g1, &secret, member(input, "privkey"));
        threshold_bls_sign(&threshold_bls_ethereum, &signature, &secret, member(input, "message"));
        assert_true(mk_bytes_eq(mk_buf_bytes(&signature), hex(json_string_value(output))));
    }
    mk_buf_done(&signature);
}

static void test_ethereum_bls(void **state)
{
    static const char *const folders[] = {"open/bls12381/eth-bls-v0.1.1/sign",
                                          "open/bls12381/eth-bls-v0.1.1/verify"};
    char names[64][64], path[256];

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        for (unsigned n = vectors_list(folders[i], names, 64); n-- > 0;) {
            json_t *c;

            snprintf(path, sizeof path, "%s/%.63s", folders[i], names[n]);
            c = vectors_json(path);
            ethereum_case(json_object_get(c, "input"), json_object_get(c, "output"));
            json_decref(c);
        }
    }
}

static void test_keys_of_small_order_are_refused(void **state)
{
    static const char *const keys[] = {
        "0000000000000000000000000000000000000000000000000000000000000000",
        "0100000000000000000000000000000000000000000000000000000000000000",
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
        "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
    };
    struct mk_b32 kex;

    (void)state;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        assert_int_equal(mk_unhex(kex.b, sizeof kex.b, keys[i], 2 * sizeof kex.b), 0);
        assert_false(threshold_kex_valid(&kex));
        kex.b[31] ^= 0x80; /* X25519 ignores this bit */
        assert_false(threshold_kex_valid(&kex));
        kex.b[1] ^= 1;
        assert_true(threshold_kex_valid(&kex));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_any_set_of_holders_interpolates),
        cmocka_unit_test(test_keys_of_small_order_are_refused),
        cmocka_unit_test(test_rfc_9591),
        cmocka_unit_test(test_a_signer_gets_the_same_session_from_its_nonce),
        cmocka_unit_test(test_bip_340),
        cmocka_unit_test(test_bip_340_partials_hold_for_any_parity),
        cmocka_unit_test(test_ethereum_bls),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
