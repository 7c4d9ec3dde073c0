/* The suites against data that others published: FROST, RFC 9380, Ethereum's BLS cases, drand's
 * rounds, Wycheproof. Skipped without them. */
#include <mosaik/crypto.h>

#include "../unit/vectors.h"

#include <stdio.h>

#define ETH "open/bls12381/eth-bls-v0.1.1"
#define ETH_DST "BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_"
#define at json_object_get

/* Both keep what a test reads until the end, since a skip leaves the test at once. */
static struct mk_arena arena;
static json_t *files;

static json_t *load(const char *pattern, const char *name)
{
    char path[600];

    snprintf(path, sizeof path, pattern, name);
    json_array_append_new(files, vectors_json(path));
    return json_array_get(files, json_array_size(files) - 1);
}

static struct mk_bytes hex(const json_t *v)
{
    const char *digits = json_is_string(v) ? json_string_value(v) : "";
    uint8_t *p = mk_arena_take(&arena, strlen(digits) + 1);

    digits += strncmp(digits, "0x", 2) == 0 ? 2 : 0;
    assert_int_equal(mk_unhex(p, strlen(digits) / 2, digits, strlen(digits)), 0);
    return MK_BYTES(p, strlen(digits) / 2);
}

static bool decodes(const struct mk_suite *s, struct mk_point *ret, const json_t *v)
{
    return hex(v).n == mk_point_len(s) && mk_point_decode(s, ret, hex(v).p) == 0;
}

static struct mk_scalar *scalar(const struct mk_suite *s, const json_t *v)
{
    struct mk_scalar *k = mk_arena_take(&arena, sizeof *k);

    assert_int_equal(mk_scalar_decode(s, k, hex(v).p), 0);
    return k;
}

static void assert_point(const struct mk_suite *s, const struct mk_point *p, const json_t *v)
{
    uint8_t b[MK_POINT_LEN_MAX];

    mk_point_encode(s, b, p);
    assert_memory_equal(b, hex(v).p, mk_point_len(s));
}

/* --- FROST: the signature is the sum of D + rho E, and the sum of the shares ----------------- */

static void assert_frost(const struct mk_suite *s, const char *name)
{
    json_t *file = load("open/frost/%s/vectors.json", name), *c;
    json_t *sig = at(at(file, "final_output"), "sig");
    struct mk_point r = {0}, p;
    struct mk_scalar z = {0};

    for (size_t i = 0; (c = json_array_get(at(at(file, "round_one_outputs"), "outputs"), i)); i++) {
        mk_point_mul(s, &p, scalar(s, at(c, "hiding_nonce")), NULL);
        assert_point(s, &p, at(c, "hiding_nonce_commitment"));
        mk_point_add(s, &r, &r, &p);
        assert_true(decodes(s, &p, at(c, "binding_nonce_commitment")));
        mk_point_mul(s, &p, scalar(s, at(c, "binding_factor")), &p);
        mk_point_add(s, &r, &r, &p);
        c = json_array_get(at(at(file, "round_two_outputs"), "outputs"), i);
        mk_scalar_do(s, &z, &z, '+', scalar(s, at(c, "sig_share")));
    }
    assert_point(s, &r, sig);
    mk_scalar_encode(s, z.b, &z);
    assert_memory_equal(z.b, hex(sig).p + mk_point_len(s), 32);
    c = at(load("open/frost/%s/elements.json", name), "elements");
    assert_int_equal(mk_point_decode(s, &p, hex(at(c, "invalid_element")).p), MK_EMALFORMED);
}

static void test_frost(void **state)
{
    (void)state;
    assert_frost(&mk_ed25519, "ed25519");
    assert_frost(&mk_secp256k1, "secp256k1");
}

/* --- ECDSA, verified by the suite's arithmetic: Wycheproof aims at its edge cases ------------ */

static bool ecdsa_verifies(const uint8_t key[65], const uint8_t digest[32], struct mk_bytes sig)
{
    const struct mk_suite *s = &mk_secp256k1;
    uint8_t b[33] = {2 + (key[64] & 1)};
    struct mk_scalar r, w, k;
    struct mk_point p, q;

    memcpy(b + 1, key + 1, 32);
    assert_int_equal(mk_point_decode(s, &q, b), 0);
    if (sig.n != 64 || mk_scalar_decode(s, &r, sig.p) || mk_scalar_decode(s, &w, sig.p + 32))
        return false;
    mk_scalar_encode(s, k.b, (const struct mk_scalar *)digest); /* turns the bytes round */
    mk_scalar_reduce(s, &k, MK_ID_BYTES(&k));
    mk_scalar_do(s, &w, &(struct mk_scalar){{1}}, '/', &w);
    mk_point_mul(s, &p, &k, NULL);
    mk_point_mul(s, &q, &r, &q);
    mk_point_add(s, &p, &p, &q);
    mk_point_mul(s, &p, &w, &p);
    mk_point_encode(s, b, &p);
    mk_scalar_encode(s, k.b, (const struct mk_scalar *)(b + 1));
    mk_scalar_reduce(s, &k, MK_ID_BYTES(&k));
    return b[0] != 0 && memcmp(&k, &r, sizeof r) == 0;
}

static void run_ecdsa(const json_t *group, const json_t *c)
{
    struct mk_bytes key = hex(at(at(group, "publicKey"), "uncompressed"));
    uint8_t digest[32];

    assert_int_equal(key.n, 65);
    mk_sha256(digest, hex(at(c, "msg")));
    assert_int_equal(ecdsa_verifies(key.p, digest, hex(at(c, "sig"))),
                     strcmp(json_string_value(at(c, "result")), "valid") == 0);
}

static void test_wycheproof(void **state)
{
    (void)state;
    assert_true(vectors_wycheproof("open/crypto/wycheproof/ecdsa_secp256k1_sha256_p1363_test.json",
                                   run_ecdsa) > 100);
}

/* --- BLS12-381 ------------------------------------------------------------------------------- */

static bool bls_verifies(const json_t *key, const json_t *sig, struct mk_bytes message,
                         const char *dst)
{
    bool on_g1 = hex(sig).n == 48;
    const struct mk_suite *keys = on_g1 ? &mk_bls_g2 : &mk_bls_g1,
                          *sigs = on_g1 ? &mk_bls_g1 : &mk_bls_g2;
    struct mk_point k, s, h, g;

    if (!decodes(keys, &k, key) || !decodes(sigs, &s, sig))
        return false;
    assert_int_equal(mk_point_of_hash(sigs, &h, message, dst), 0);
    mk_point_mul(keys, &g, &(struct mk_scalar){{1}}, NULL);
    return on_g1 ? mk_pairings_equal(&s, &g, &h, &k) : mk_pairings_equal(&g, &s, &k, &h);
}

/* The files give x as "0xC0" or "0xC0,0xC1"; an encoding has C1 first, and three flags. */
static void assert_hash_to_curve(const struct mk_suite *s, const char *name)
{
    json_t *file = load("open/bls12381/hash-to-curve/BLS12381%s_XMD_SHA-256_SSWU_RO_.json", name),
           *c;
    size_t len = mk_point_len(s), i;

    for (i = 0; (c = json_array_get(at(file, "vectors"), i)) != NULL; i++) {
        const char *msg = json_string_value(at(c, "msg")),
                   *x = json_string_value(at(at(c, "P"), "x"));
        uint8_t got[MK_POINT_LEN_MAX], want[MK_POINT_LEN_MAX];
        struct mk_point p;

        for (size_t part = 0; part < len / 48; part++)
            assert_int_equal(mk_unhex(want + len - 48 * (part + 1), 48, x + 2 + 99 * part, 96), 0);
        assert_int_equal(
            mk_point_of_hash(s, &p, MK_BYTES(msg, strlen(msg)), json_string_value(at(file, "dst"))),
            0);
        mk_point_encode(s, got, &p);
        got[0] &= 0x1f;
        assert_memory_equal(got, want, len);
    }
    assert_true(i > 0);
}

static void test_hash_to_curve(void **state)
{
    (void)state;
    assert_hash_to_curve(&mk_bls_g1, "G1");
    assert_hash_to_curve(&mk_bls_g2, "G2");
}

static void assert_ethereum(const json_t *in, const json_t *out)
{
    json_t *key = at(in, "pubkey"), *sig = at(in, "signature"), *secret = at(in, "privkey");
    struct mk_point p;

    if (key != NULL && sig != NULL) {
        assert_int_equal(bls_verifies(key, sig, hex(at(in, "message")), ETH_DST),
                         json_is_true(out));
    } else if (secret == NULL) {
        assert_int_equal(key ? decodes(&mk_bls_g1, &p, key) : decodes(&mk_bls_g2, &p, sig),
                         json_is_true(out));
    } else if (!json_is_null(out)) {
        mk_point_of_hash(&mk_bls_g2, &p, hex(at(in, "message")), ETH_DST);
        mk_point_mul(&mk_bls_g2, &p, scalar(&mk_bls_g2, secret), &p);
        assert_point(&mk_bls_g2, &p, out);
    }
}

static void test_ethereum(void **state)
{
    static const char *const folders[] = {ETH "/sign", ETH "/verify", ETH "/deserialization_G1",
                                          ETH "/deserialization_G2"};

    (void)state;
    for (size_t f = 0; f < sizeof folders / sizeof folders[0]; f++) {
        char names[64][64], pattern[128];
        unsigned n = vectors_list(folders[f], names, 64);

        assert_true(n > 0);
        snprintf(pattern, sizeof pattern, "%s/%%s", folders[f]);
        while (n-- > 0) {
            json_t *c = load(pattern, names[n]);

            assert_ethereum(at(c, "input"), at(c, "output"));
        }
    }
}

/* Does each round of a chain verify under the tag of the chain `rules`? */
static void assert_drand(const char *chain, const char *rules, bool verifies)
{
    json_t *info = load("%s", "open/drand/chain_info.json");
    json_t *rounds = load("open/drand/%s_rounds.json", chain), *c;

    assert_true(json_array_size(rounds) > 0);
    for (size_t i = 0; (c = json_array_get(rounds, i)) != NULL; i++) {
        struct mk_bytes previous = hex(at(c, "previous_signature"));
        struct mk_buf text = {0};
        struct mk_id digest;

        mk_buf_put(&text, previous.p, previous.n);
        mk_buf_put_u64le(&text, __builtin_bswap64((uint64_t)json_integer_value(at(c, "round"))));
        mk_sha256(digest.b, mk_buf_bytes(&text));
        mk_buf_done(&text);
        assert_int_equal(bls_verifies(at(at(info, chain), "public_key"), at(c, "signature"),
                                      MK_ID_BYTES(&digest),
                                      json_string_value(at(at(info, rules), "dst"))),
                         verifies);
    }
}

static void test_drand(void **state)
{
    (void)state;
    assert_drand("default", "default", true);
    assert_drand("quicknet", "quicknet", true);
    assert_drand("fastnet", "fastnet", true);
    assert_drand("fastnet", "quicknet", false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_frost),         cmocka_unit_test(test_wycheproof),
        cmocka_unit_test(test_hash_to_curve), cmocka_unit_test(test_ethereum),
        cmocka_unit_test(test_drand),
    };
    int failed;

    files = json_array();
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    json_decref(files);
    mk_arena_done(&arena);
    return failed;
}
