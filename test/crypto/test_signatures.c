/* The signatures of other systems: VRF proofs, Ethereum's, RS256. */
#include <mosaik/crypto.h>

#include "../unit/unit.h"

#include <openssl/pem.h>
#include <sodium.h>

static void test_vrf(void **state)
{
    /* RFC 9381, example 17, whose hash to the curve takes two tries */
    struct mk_id key = unit_id("3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c");
    struct mk_buf proof =
        unit_unhex("f3141cd382dc42909d19ec5110469e4feae18300e94f304590abdced48aed593"
                   "3bf0864a62558b3ed7f2fea45c92a465"
                   "301b3bbf5e3e54ddf2d935be3b67926da3ef39226bbc355bdc9850112c8f4b02");
    struct mk_bytes alpha = MK_BYTES("\x72", 1);
    uint8_t beta[64], order[32] = {1}, made[80], made_beta[64];
    struct mk_key prover;

    (void)state;
    assert_int_equal(mk_vrf_verify(beta, key.b, alpha, proof.p), 0);
    mk_key_from_seed(&prover,
                     unit_id("4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb").b);
    mk_vrf_prove(made, made_beta, &prover, alpha);
    assert_memory_equal(made, proof.p, sizeof made);
    assert_memory_equal(made_beta, beta, sizeof beta);
    assert_int_equal(mk_vrf_verify(beta, key.b, MK_BYTES(NULL, 0), proof.p), MK_ESIGNATURE);
    assert_int_equal(mk_vrf_verify(beta, MK_ZERO_ID.b, alpha, proof.p), MK_EMALFORMED);
    for (size_t i = 0; i < 80 + 32; i++) {
        uint8_t *byte = i < 80 ? &proof.p[i] : &key.b[i - 80];

        *byte ^= 1u << i % 8;
        assert_int_not_equal(mk_vrf_verify(beta, key.b, alpha, proof.p), 0);
        *byte ^= 1u << i % 8;
    }
    crypto_core_ed25519_scalar_negate(order, order);
    order[0]++;
    sodium_add(proof.p + 48, order, 32);
    assert_int_equal(mk_vrf_verify(beta, key.b, alpha, proof.p), MK_EMALFORMED);
    unit_assert_hex(beta, 64,
                    "eb4440665d3891d668e7e0fcaf587f1b4bd7fbfe99d0eb2211ccec90496310eb"
                    "5e33821bc613efb94db5e5b54c70a848a0bef4553a41befc57663b56373a5031");
    mk_buf_done(&proof);
}

static void test_evm(void **state)
{
    struct mk_id key = {{[31] = 1}}, digest = {0};
    uint8_t address[20], who[20], sig[65];
    struct mk_scalar s;

    (void)state;
    assert_int_equal(mk_evm_address(address, key.b), 0);
    unit_assert_hex(address, 20, "7e5f4552091a69125d5dfcb7b8c2659029395bdf");
    for (unsigned i = 0; i < 16; i++, digest = key, key = mk_hash(MK_ID_BYTES(&key))) {
        assert_int_equal(mk_evm_address(address, key.b), 0);
        mk_evm_sign(sig, key.b, digest.b);
        assert_int_equal(mk_evm_recover(who, digest.b, sig), 0);
        assert_memory_equal(who, address, 20);
        sig[64] -= 27;
        assert_int_equal(mk_evm_recover(who, digest.b, sig), MK_EMALFORMED);
        sig[64] = 28 - sig[64]; /* with -s, the second form of the same signature */
        assert_int_equal(mk_scalar_decode(&mk_secp256k1, &s, sig + 32), 0);
        mk_scalar_do(&mk_secp256k1, &s, &(struct mk_scalar){0}, '-', &s);
        mk_scalar_encode(&mk_secp256k1, sig + 32, &s);
        assert_int_equal(mk_evm_recover(who, digest.b, sig), MK_EMALFORMED);
    }
    assert_int_equal(mk_evm_address(address, MK_ZERO_ID.b), MK_EMALFORMED);
    mk_evm_sign(sig, MK_ZERO_ID.b, digest.b);
    assert_true(sodium_is_zero(sig, sizeof sig));
}

/* Signs with the key as a PEM file; a signature must verify, a refusal must hold `why`. */
static void assert_rs256(EVP_PKEY *key, const char *before, const EVP_CIPHER *cipher,
                         const char *why)
{
    BIO *file = BIO_new(BIO_s_mem());
    EVP_MD_CTX *ctx = EVP_MD_CTX_new();
    struct mk_bytes pem, message = MK_BYTES("a.b", 3);
    struct mk_buf sig = {0};
    struct mk_fault f;

    BIO_puts(file, before);
    if (key != NULL)
        PEM_write_bio_PrivateKey(file, key, cipher, NULL, 0, NULL, "password");
    pem.n = (size_t)BIO_get_mem_data(file, &pem.p);
    assert_int_equal(mk_rs256_sign(&sig, pem, message, &f) == 0, why == NULL);
    if (why != NULL) {
        assert_true(sig.n == 0 && strstr(f.text, why) != NULL);
    } else {
        EVP_DigestVerifyInit(ctx, NULL, EVP_sha256(), NULL, key);
        assert_int_equal(EVP_DigestVerify(ctx, sig.p, sig.n, message.p, message.n), 1);
    }
    mk_buf_done(&sig);
    EVP_MD_CTX_free(ctx);
    BIO_free(file);
}

static void test_rs256(void **state)
{
    EVP_PKEY *good = EVP_RSA_gen(2048), *small = EVP_RSA_gen(512), *ec = EVP_EC_gen("P-256");

    (void)state;
    assert_rs256(good, "", NULL, NULL);
    assert_rs256(good, "\xef\xbb\xbf", NULL, NULL);
    assert_rs256(good, "Bag Attributes\r\n", NULL, NULL);
    assert_rs256(good, "", EVP_aes_128_cbc(), "encrypted");
    assert_rs256(small, "", NULL, "2048");
    assert_rs256(ec, "", NULL, "RSA");
    assert_rs256(NULL, "", NULL, "no private key");
    assert_rs256(NULL, "-----BEGIN PRIVATE KEY-----\nAAAA", NULL, "no private key");
    EVP_PKEY_free(good);
    EVP_PKEY_free(small);
    EVP_PKEY_free(ec);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_vrf),
        cmocka_unit_test(test_evm),
        cmocka_unit_test(test_rs256),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
