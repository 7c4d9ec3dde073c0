/* polynomial.c - evaluation and interpolation.
 *
 * Holders' numbers are small and public, so Lagrange's coefficients are fractions of machine
 * integers. Points are weighted by the numerators with a few additions, and divided once. */
#include "threshold/threshold.h"

#include <stdlib.h>

/* Either part is a product of at most 14 distinct numbers up to 15, so it is below 2^41. */
struct fraction {
    int64_t numerator, denominator; /* in lowest terms; the denominator is positive */
};

static int64_t polynomial_gcd(int64_t a, int64_t b)
{
    return b == 0 ? llabs(a) : polynomial_gcd(b, a % b);
}

static struct fraction polynomial_weight(uint16_t set, unsigned i, unsigned x)
{
    struct fraction f = {1, 1};
    int64_t common;

    THRESHOLD_EACH (j, set & ~THRESHOLD_ONE(i)) {
        f.numerator *= (int64_t)x - j;
        f.denominator *= (int64_t)i - j;
    }
    common = polynomial_gcd(f.numerator, f.denominator) * (f.denominator < 0 ? -1 : 1);
    return (struct fraction){f.numerator / common, f.denominator / common};
}

/* Long division gives order - 1 = quotient * d + rest, so 1/d = -quotient / (rest + 1). For a prime
 * order rest + 1 is below d, which ends the recursion. */
static void polynomial_divide(const struct mk_suite *s, struct mk_scalar *io, uint64_t d)
{
    while (d > 1) {
        struct mk_scalar quotient = {{1}};
        uint64_t rest = 0;

        threshold_negate(s, &quotient);
        for (size_t i = sizeof quotient.b; i-- > 0;) {
            rest = rest << 8 | quotient.b[i];
            quotient.b[i] = (uint8_t)(rest / d);
            rest %= d;
        }
        threshold_negate(s, &quotient);
        mk_scalar_do(s, io, io, '*', &quotient);
        d = rest + 1;
    }
}

/* Double and add, for a public factor. */
static void polynomial_scale(const struct mk_suite *s, struct mk_point *io, mk_i128_d factor)
{
    struct mk_point power = *io;

    *io = (struct mk_point){{0}};
    for (; factor > 0; factor >>= 1) {
        if (factor & 1)
            mk_point_add(s, io, io, &power);
        if (factor > 1)
            mk_point_add(s, &power, &power, &power);
    }
}

struct term {
    mk_i128_d factor; /* public, and not negative */
    struct mk_point point;
};

/* Bos and Coster's method: with a = qb + r, aP + bQ = rP + b(Q + qP). Applied to the two greatest
 * factors until one is left, it needs far fewer additions than scaling each point. */
static struct mk_point polynomial_sum(const struct mk_suite *s, struct term *terms, size_t n)
{
    for (;;) {
        struct term none = {0}, *first = &none, *second = &none;
        struct mk_point multiple;

        for (struct term *t = terms; t < terms + n; t++) {
            if (t->factor > first->factor) {
                second = first;
                first = t;
            } else if (t->factor > second->factor) {
                second = t;
            }
        }
        multiple = first->point;
        polynomial_scale(s, &multiple,
                         second == &none ? first->factor : first->factor / second->factor);
        if (second == &none)
            return multiple;
        mk_point_add(s, &second->point, &second->point, &multiple);
        first->factor %= second->factor;
    }
}

void threshold_evaluate(const struct mk_suite *s, struct mk_scalar *ret,
                        const struct mk_scalar *coefficients, unsigned k, unsigned x)
{
    *ret = (struct mk_scalar){{0}};
    while (k-- > 0) {
        mk_scalar_do(s, ret, ret, '*', &(struct mk_scalar){{(uint8_t)x}});
        mk_scalar_do(s, ret, ret, '+', &coefficients[k]);
    }
}

void threshold_evaluate_points(const struct mk_suite *s, struct mk_point *ret,
                               const struct mk_point *commitments, unsigned k, unsigned x)
{
    *ret = (struct mk_point){{0}};
    while (k-- > 0) {
        polynomial_scale(s, ret, x);
        mk_point_add(s, ret, ret, &commitments[k]);
    }
}

void threshold_lagrange(const struct mk_suite *s, struct mk_scalar *ret, uint16_t set, unsigned i)
{
    struct fraction f = polynomial_weight(set, i, 0);

    *ret = (struct mk_scalar){{0}};
    for (size_t at = 0; at < sizeof f.numerator; at++)
        ret->b[at] = (uint8_t)(llabs(f.numerator) >> 8 * at);
    if (f.numerator < 0)
        threshold_negate(s, ret);
    polynomial_divide(s, ret, (uint64_t)f.denominator);
}

void threshold_interpolate(const struct mk_suite *s, struct mk_scalar *ret, uint16_t set,
                           const struct mk_scalar *values)
{
    *ret = (struct mk_scalar){{0}};
    THRESHOLD_EACH (i, set) {
        struct mk_scalar weight;

        threshold_lagrange(s, &weight, set, i);
        threshold_add_product(s, ret, &weight, &values[i]);
    }
}

void threshold_interpolate_points(const struct mk_suite *s, struct mk_point *ret, uint16_t set,
                                  const struct mk_point *values, unsigned x)
{
    struct mk_scalar inverse = {{1}};
    struct term terms[THRESHOLD_HOLDERS_MAX], *t = terms;
    struct mk_point sum;
    int64_t common = 1; /* the least common denominator, which divides 14! */

    THRESHOLD_EACH (i, set) {
        int64_t d = polynomial_weight(set, i, x).denominator;

        common *= d / polynomial_gcd(common, d);
    }
    THRESHOLD_EACH (i, set) {
        struct fraction f = polynomial_weight(set, i, x);

        *t = (struct term){(mk_i128_d)llabs(f.numerator) * (common / f.denominator), values[i]};
        if (f.numerator < 0)
            mk_point_negate(s, &t->point, &t->point);
        t++;
    }
    sum = polynomial_sum(s, terms, (size_t)(t - terms));
    if (common > 1) {
        polynomial_divide(s, &inverse, (uint64_t)common);
        mk_point_mul(s, &sum, &inverse, &sum);
    }
    *ret = sum;
}

void threshold_sum_points(const struct mk_suite *s, struct mk_point *ret,
                          const struct mk_point *points, const uint64_t *factors, size_t n)
{
    struct term *terms = mk_alloc((n + 1) * sizeof *terms);

    for (size_t i = 0; i < n; i++)
        terms[i] = (struct term){factors[i], points[i]};
    *ret = polynomial_sum(s, terms, n);
    mk_free(terms);
}
