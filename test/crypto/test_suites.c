/* The laws of a group of prime order, for each suite, on the edges and on seeded random scalars. */
#include <mosaik/crypto.h>

#include "../unit/unit.h"

#include <openssl/bn.h>
#include <sodium.h>

#define ORDER_25519 "1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed"
#define ORDER_SECP "fffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141"
#define ORDER_BLS "73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001"
#define SAMPLES 8u

static const struct group {
    const struct mk_suite *suite;
    const char *order;
} ristretto255 = {&mk_ristretto255, ORDER_25519}, ed25519 = {&mk_ed25519, ORDER_25519},
  secp256k1 = {&mk_secp256k1, ORDER_SECP}, g1 = {&mk_bls_g1, ORDER_BLS},
  g2 = {&mk_bls_g2, ORDER_BLS};
static const struct mk_point identity;

static struct mk_scalar apply(const struct mk_suite *s, struct mk_scalar a, char op,
                              struct mk_scalar b)
{
    mk_scalar_do(s, &b, &a, op, &b);
    return b;
}

/* -2, -1, 0, 1, 2, then random ones. */
static struct mk_scalar sample(const struct mk_suite *s, uint8_t i)
{
    struct mk_scalar k = {{i}};
    uint8_t wide[64];

    if (i < 5)
        return apply(s, k, '-', (struct mk_scalar){{2}});
    mk_sha512(wide, MK_BYTES(&i, 1));
    mk_scalar_reduce(s, &k, MK_BYTES(wide, sizeof wide));
    return k;
}

static struct mk_point times(const struct mk_suite *s, struct mk_scalar k, const struct mk_point *p)
{
    struct mk_point product;

    mk_point_mul(s, &product, &k, p);
    return product;
}

/* got = a op b, by OpenSSL's numbers. */
static void assert_modular(const struct group *g, struct mk_scalar got, struct mk_bytes a, char op,
                           struct mk_scalar b)
{
    BIGNUM *x = BN_lebin2bn(a.p, (int)a.n, NULL), *y = BN_lebin2bn(b.b, 32, NULL), *q = NULL;
    BN_CTX *ctx = BN_CTX_new();

    BN_hex2bn(&q, g->order);
    if (op == '/' && !BN_is_zero(y))
        BN_mod_inverse(y, y, q, ctx);
    (op == '+' ? BN_mod_add : op == '-' ? BN_mod_sub : BN_mod_mul)(x, x, y, q, ctx);
    BN_bn2lebinpad(x, b.b, 32);
    assert_memory_equal(got.b, b.b, 32);
    BN_free(x);
    BN_free(y);
    BN_free(q);
    BN_CTX_free(ctx);
}

static void test_scalars(void **state)
{
    const struct mk_suite *s = ((const struct group *)*state)->suite;
    struct mk_scalar a, b;
    uint8_t wide[100];

    for (unsigned i = 0; i < SAMPLES * SAMPLES; i++) {
        a = sample(s, i / SAMPLES);
        b = sample(s, i % SAMPLES);
        for (const char *op = "+-*/"; *op != 0; op++)
            assert_modular(*state, apply(s, a, *op, b), MK_ID_BYTES(&a), *op, b);
    }
    for (size_t n = 0; n < sizeof wide; n++) {
        memset(wide, 0xff, sizeof wide);
        if (n % 3 == 0)
            mk_aes128_ctr(wide, n, a.b, b.b);
        mk_scalar_reduce(s, &a, MK_BYTES(wide, n));
        assert_modular(*state, a, MK_BYTES(wide, n), '+', (struct mk_scalar){0});
    }
    a = sample(s, 1);
    mk_scalar_encode(s, wide, &a);
    assert_int_equal(mk_scalar_decode(s, &b, wide), 0);
    assert_memory_equal(a.b, b.b, 32);
    a.b[0]++; /* the order */
    mk_scalar_encode(s, wide, &a);
    assert_int_equal(mk_scalar_decode(s, &b, wide), MK_EMALFORMED);
}

static void test_points(void **state)
{
    const struct mk_suite *s = ((const struct group *)*state)->suite;

    for (unsigned i = 0; i < SAMPLES * SAMPLES; i++) {
        struct mk_scalar a = sample(s, i / SAMPLES), b = sample(s, i % SAMPLES);
        struct mk_scalar sum = apply(s, a, '+', b);
        struct mk_point p = times(s, a, NULL), q = times(s, b, NULL), want = times(s, sum, NULL);
        bool zero = sodium_is_zero(sum.b, 32);
        uint8_t encoded[MK_POINT_LEN_MAX];

        assert_int_equal(mk_point_eq(s, &p, &q), i / SAMPLES == i % SAMPLES);
        mk_point_add(s, &q, &p, &q);
        mk_point_add(s, &q, &identity, &q);
        assert_true(mk_point_eq(s, &q, &want));
        assert_int_equal(mk_point_eq(s, &q, &identity), zero);
        mk_point_encode(s, encoded, &q);
        assert_int_equal(mk_point_decode(s, &want, encoded), zero ? MK_EMALFORMED : 0);
        assert_true(mk_point_eq(s, &q, &want));
        mk_point_mul(s, &p, &b, &p);
        want = times(s, apply(s, a, '*', b), NULL);
        assert_true(mk_point_eq(s, &p, &want));
    }
}

static void test_pairing_is_bilinear(void **state)
{
    const struct mk_suite *s1 = g1.suite, *s2 = g2.suite;
    const struct mk_scalar one = {{1}};
    struct mk_point base = times(s2, one, NULL);

    (void)state;
    for (uint8_t i = 0; i < SAMPLES; i++) {
        struct mk_scalar a = sample(s1, i), b = sample(s1, i + 1), ab = apply(s1, a, '*', b);
        struct mk_point p = times(s1, a, NULL), q = times(s2, b, NULL), r = times(s1, ab, NULL);

        assert_true(mk_pairings_equal(&p, &q, &r, &base));
        r = times(s1, apply(s1, ab, '+', one), NULL);
        assert_false(mk_pairings_equal(&p, &q, &r, &base));
    }
}

static void test_what_is_no_point(void **state)
{
    static const uint8_t of_order_4[32];
    struct mk_point p = times(&mk_ed25519, sample(&mk_ed25519, 5), NULL);
    uint8_t b[64] = {0};

    (void)state;
    mk_point_encode(&mk_ed25519, b, &p);
    for (unsigned i = 1; i <= 4; i++) {
        assert_int_equal(crypto_core_ed25519_add(b, b, of_order_4), 0);
        assert_int_equal(mk_point_decode(&mk_ed25519, &p, b), i < 4 ? MK_EMALFORMED : 0);
    }
    assert_int_equal(mk_point_of_hash(&mk_ed25519, &p, MK_BYTES(b, 64), "x"), MK_ENOTSUP);
    assert_int_equal(mk_point_of_hash(&mk_ristretto255, &p, MK_BYTES(b, 63), NULL), MK_EINVALID);
    assert_int_equal(mk_point_of_hash(&mk_ristretto255, &p, MK_BYTES(b, 64), NULL), 0);
    mk_point_encode(&mk_ristretto255, b, &p);
    b[31] |= 0x80;
    assert_int_equal(mk_point_decode(&mk_ristretto255, &p, b), MK_EMALFORMED);
    memset(b, 0xff, sizeof b);
    b[0] = 2; /* x is not below the field's prime */
    assert_int_equal(mk_point_decode(&mk_secp256k1, &p, b), MK_EMALFORMED);
}

#define OF(test, group) {#test "_" #group, test, .initial_state = (void *)&group}
#define OF_ALL(test) \
    OF(test, ristretto255), OF(test, ed25519), OF(test, secp256k1), OF(test, g1), OF(test, g2)

int main(void)
{
    const struct CMUnitTest tests[] = {
        OF_ALL(test_scalars),
        OF_ALL(test_points),
        cmocka_unit_test(test_pairing_is_bilinear),
        cmocka_unit_test(test_what_is_no_point),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
