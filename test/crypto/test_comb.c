/* test_comb.c - the arithmetic behind key tables, against OpenSSL's integers and libsodium's
 * points.
 */
#include "crypto/comb.h"
#include "crypto/field25519.h"
#include "ed25519_edges.h"

#include <openssl/bn.h>
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>

#include <cmocka.h>

#define SIZE_ONE ((UINT64_C(1) << 51) + (UINT64_C(1) << 13))
#define FIELD_ROUNDS 30000u

static BN_CTX *context;
static BIGNUM *prime;

static struct mk_id random_id(void)
{
    static uint64_t counter;

    counter++;
    return mk_hash(MK_BYTES(&counter, sizeof counter));
}

/* Most limbs lie where a carry begins, or at the limit. */
static struct mk_fe random_element(unsigned size)
{
    const uint64_t most = size * SIZE_ONE;
    struct mk_fe x;

    for (unsigned i = 0; i < MK_FE_LIMBS; i++) {
        uint64_t r[4];

        memcpy(r, random_id().b, sizeof r);
        x.v[i] = (const uint64_t[]){0,    r[0] % 40,  MK_FE_MASK, MK_FE_MASK - 38 + r[0] % 60,
                                    most, r[0] % most}[r[1] % 6];
    }
    return x;
}

static BIGNUM *integer_of(const struct mk_fe *x)
{
    BIGNUM *n = BN_CTX_get(context);

    for (unsigned i = MK_FE_LIMBS; i-- > 0;)
        assert_true(BN_lshift(n, n, MK_FE_BITS) && BN_add_word(n, x->v[i]));
    return n;
}

static void assert_element(const struct mk_fe *x, const BIGNUM *expected, unsigned size)
{
    BIGNUM *remainder = BN_CTX_get(context);
    uint8_t ours[32], theirs[32];
    struct mk_fe decoded;

    for (unsigned i = 0; i < MK_FE_LIMBS; i++)
        assert_true(x->v[i] <= size * SIZE_ONE);
    assert_true(BN_nnmod(remainder, expected, prime, context));
    BN_bn2lebinpad(remainder, theirs, sizeof theirs);
    mk_fe_encode(ours, x);
    assert_memory_equal(ours, theirs, sizeof ours);
    mk_fe_decode(&decoded, ours);
    assert_int_equal(BN_cmp(integer_of(&decoded), remainder), 0);
}

static void check_operations(struct mk_fe a, struct mk_fe b, bool invert)
{
    const struct mk_fe left = random_element(3), right = random_element(3);
    struct mk_fe result;
    BIGNUM *n;

    BN_CTX_start(context);
    n = BN_CTX_get(context);
    assert_element(&a, integer_of(&a), 7);
    mk_fe_mul(&result, &a, &b);
    BN_mul(n, integer_of(&a), integer_of(&b), context);
    assert_element(&result, n, 1);
    mk_fe_square(&result, &a);
    BN_sqr(n, integer_of(&a), context);
    assert_element(&result, n, 1);
    mk_fe_sub(&result, &left, &right);
    BN_sub(n, integer_of(&left), integer_of(&right));
    assert_element(&result, n, 7);
    if (invert) {
        mk_fe_invert(&result, &a);
        if (BN_mod_inverse(n, integer_of(&a), prime, context) == NULL)
            BN_zero(n);
        assert_element(&result, n, 1);
    }
    BN_CTX_end(context);
}

static void test_the_field_is_exact_up_to_its_limits(void **state)
{
    const uint64_t most = 7 * SIZE_ONE;
    const struct mk_fe largest = {{most, most, most, most, most}};

    (void)state;
    context = BN_CTX_new();
    prime = BN_new();
    assert_true(BN_set_bit(prime, 255) && BN_sub_word(prime, 19));
    check_operations(largest, largest, true);
    for (uint64_t m = MK_FE_MASK; m < most; m += MK_FE_MASK) /* around each multiple of p */
        for (uint64_t low = m - 130; low < m + 10; low++)
            check_operations((struct mk_fe){{low, m, m, m, m}}, largest, true);
    for (unsigned i = 0; i < FIELD_ROUNDS; i++)
        check_operations(random_element(1 + i % 7), random_element(7), i % 100 == 0);
    BN_free(prime);
    BN_CTX_free(context);
}

/* [k]([a]B + [torsion]T), for T of order 8. */
static void expected_product(uint8_t ret[32], const struct mk_id *k, const struct mk_scalar *a,
                             unsigned torsion)
{
    struct mk_scalar product;

    mk_scalar_reduce(&mk_ed25519, &product, MK_ID_BYTES(k));
    mk_scalar_do(&mk_ed25519, &product, &product, '*', a);
    edge_point(ret, &product, k->b[0] * torsion % 8, false, false);
}

/* Zero, all ones, a single one, a single zero, or random. */
static struct mk_id some_scalar(unsigned kind)
{
    struct mk_id k = random_id();
    const uint8_t bit = k.b[0];

    if (kind < 4)
        memset(k.b, kind % 2 == 0 ? 0 : 0xff, sizeof k.b);
    if (kind >= 2)
        k.b[bit / 8] ^= 1u << bit % 8;
    return k;
}

static void test_products_are_exact_for_points_of_every_order(void **state)
{
    (void)state;
    for (unsigned n = 0; n < 24; n++) {
        const struct mk_scalar a = edge_scalar(n < 8, n), b = edge_scalar(n % 5 == 0, ~n);
        uint8_t p[32], q[32], ours[32];
        struct mk_comb *of_p, *of_q;

        edge_point(p, &a, n % 8, false, false);
        edge_point(q, &b, n / 3, false, false);
        of_p = mk_comb_new(p);
        of_q = mk_comb_new(q);
        for (unsigned i = 0; i < 64; i++) {
            const struct mk_id s = some_scalar(i % 8), k = some_scalar(i / 8);

            expected_product(p, &s, &a, n % 8);
            expected_product(q, &k, &b, n / 3);
            assert_int_equal(crypto_core_ed25519_sub(p, p, q), 0);
            mk_comb_difference(ours, s.b, of_p, k.b, of_q);
            assert_memory_equal(ours, p, sizeof ours);
        }
        mk_free(of_p);
        mk_free(of_q);
    }
}

static void test_only_points_of_the_curve_get_a_table(void **state)
{
    (void)state;
    for (unsigned n = 0; n < 200; n++) {
        const struct mk_id point = random_id();
        struct mk_comb *table = mk_comb_new(point.b);
        uint8_t twice[32];

        assert_int_equal(table != NULL, crypto_core_ed25519_add(twice, point.b, point.b) == 0);
        mk_free(table);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_field_is_exact_up_to_its_limits),
        cmocka_unit_test(test_products_are_exact_for_points_of_every_order),
        cmocka_unit_test(test_only_points_of_the_curve_get_a_table),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
