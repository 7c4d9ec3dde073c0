/* suite.c - points and scalars of any suite.
 *
 * The libraries agree on adding and multiplying scalars, and on little else: libsecp256k1 can
 * neither invert nor reduce. So the other operations are made here of those two, in a sequence
 * that depends on the group's order alone, which keeps them constant-time. */
#include "crypto/suite.h"

#include "base/assert.h"

#include <mosaik/points.h>
#include <sodium.h>
#include <string.h>

#define SUITE_DIGIT 31u /* any number of this many bytes is below every order */

/* --- scalars --------------------------------------------------------------------------------- */

/* Horner's rule, from the most significant digit. */
void mk_scalar_reduce(const struct mk_suite *s, struct mk_scalar *ret, struct mk_bytes wide)
{
    static const uint8_t base[32] = {[SUITE_DIGIT] = 1};
    const struct mk_scalar_field *f = s->scalars;
    struct mk_scalar sum = {0}, digit = {0};

    if (wide.n == 64 && f->reduce != NULL) {
        f->reduce(ret->b, wide.p);
        return;
    }
    while (wide.n > 0) {
        size_t n = (wide.n - 1) % SUITE_DIGIT + 1;

        wide.n -= n;
        memcpy(digit.b, wide.p + wide.n, n);
        f->mul(sum.b, sum.b, base);
        f->add(sum.b, sum.b, digit.b);
    }
    *ret = sum;
    mk_wipe(&sum, sizeof sum);
    mk_wipe(&digit, sizeof digit);
}

/* Fermat: k to the power of the order less 2. */
static void suite_invert(const struct mk_scalar_field *f, struct mk_scalar *ret,
                         const struct mk_scalar *k)
{
    uint8_t exponent[32];

    f->add(exponent, f->minus_one.b, f->minus_one.b);
    *ret = (struct mk_scalar){{1}};
    for (unsigned bit = 256; bit-- > 0;) {
        f->mul(ret->b, ret->b, ret->b);
        if (exponent[bit / 8] >> bit % 8 & 1)
            f->mul(ret->b, ret->b, k->b);
    }
}

void mk_scalar_do(const struct mk_suite *s, struct mk_scalar *ret, const struct mk_scalar *a,
                  char op, const struct mk_scalar *b)
{
    const struct mk_scalar_field *f = s->scalars;
    struct mk_scalar operand = *b;

    MK_ASSERT(op == '+' || op == '-' || op == '*' || op == '/');
    if (op == '-')
        f->mul(operand.b, b->b, f->minus_one.b);
    else if (op == '/')
        suite_invert(f, &operand, b);
    (op == '+' || op == '-' ? f->add : f->mul)(ret->b, a->b, operand.b);
    mk_wipe(&operand, sizeof operand);
}

void mk_scalar_encode(const struct mk_suite *s, uint8_t ret[32], const struct mk_scalar *k)
{
    struct mk_scalar wire = *k;

    if (s->scalars->big_endian)
        mk_scalar_reverse(wire.b, k->b);
    memcpy(ret, wire.b, sizeof wire.b);
    mk_wipe(&wire, sizeof wire);
}

int mk_scalar_decode(const struct mk_suite *s, struct mk_scalar *ret, const uint8_t b[32])
{
    struct mk_scalar k;
    bool canonical;

    memcpy(k.b, b, sizeof k.b);
    if (s->scalars->big_endian)
        mk_scalar_reverse(k.b, b);
    canonical = sodium_compare(k.b, s->scalars->minus_one.b, sizeof k.b) <= 0;
    if (canonical)
        *ret = k;
    mk_wipe(&k, sizeof k);
    return canonical ? 0 : MK_EMALFORMED;
}

/* --- points ---------------------------------------------------------------------------------- */

size_t mk_point_len(const struct mk_suite *s)
{
    return s->point_len;
}

int mk_point_decode(const struct mk_suite *s, struct mk_point *ret, const uint8_t *b)
{
    struct mk_point p = {0};

    if (!s->decode(&p, b))
        return MK_EMALFORMED;
    *ret = p;
    return 0;
}

void mk_point_encode(const struct mk_suite *s, uint8_t *ret, const struct mk_point *p)
{
    s->encode(ret, p);
}

bool mk_point_eq(const struct mk_suite *s, const struct mk_point *a, const struct mk_point *b)
{
    uint8_t encoded[2][MK_POINT_LEN_MAX];

    mk_point_encode(s, encoded[0], a);
    mk_point_encode(s, encoded[1], b);
    return mk_secret_eq(encoded[0], encoded[1], s->point_len);
}

static bool suite_is_zero(const struct mk_point *p)
{
    static const struct mk_point zero;

    return memcmp(p, &zero, sizeof zero) == 0;
}

void mk_point_negate(const struct mk_suite *s, struct mk_point *ret, const struct mk_point *p)
{
    *ret = *p;
    if (!suite_is_zero(p))
        s->negate(ret);
}

/* Sums start from zero, and libsodium takes three field exponentiations for any addition. */
void mk_point_add(const struct mk_suite *s, struct mk_point *ret, const struct mk_point *a,
                  const struct mk_point *b)
{
    struct mk_point sum = {0};

    if (suite_is_zero(a))
        sum = *b;
    else
        s->add(&sum, a, b);
    *ret = sum;
}

int mk_point_decode_mul(const struct mk_suite *s, struct mk_point *ret, const struct mk_scalar *k,
                        const uint8_t *b)
{
    struct mk_point p = {0};
    int rv = 0;

    if (s->decode_mul == NULL || !s->decode_mul(&p, k, b)) {
        rv = mk_point_decode(s, &p, b);
        if (rv == 0)
            mk_point_mul(s, &p, k, &p);
    }
    if (rv == 0)
        *ret = p;
    mk_wipe(&p, sizeof p);
    return rv;
}

void mk_point_mul(const struct mk_suite *s, struct mk_point *ret, const struct mk_scalar *k,
                  const struct mk_point *p)
{
    struct mk_point product = {0};

    s->mul(&product, k, p);
    *ret = product;
    mk_wipe(&product, sizeof product);
}

int mk_point_of_hash(const struct mk_suite *s, struct mk_point *ret, struct mk_bytes x,
                     const char *dst)
{
    struct mk_point p = {0};

    if (s->of_hash == NULL)
        return MK_ENOTSUP;
    if (!s->of_hash(&p, x, dst))
        return MK_EINVALID;
    *ret = p;
    return 0;
}
