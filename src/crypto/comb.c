/* comb.c - see comb.h. The formulas are those of RFC 8032, 5.1.3 and 5.1.4, which have no special
 * cases. Numbers in brackets are sizes (field25519.h); stored coordinates have size 1.
 *
 * An odd k is the sum of +2^i or -2^i for all i < 256, with a plus where bit i + 1 of k is set and
 * for i = 255. The terms i = c, c + 32, ... c + 224 form column c. The table has the 128 values of
 * column 0 whose last sign is a plus, and the other 128 are their negatives. So a product takes 32
 * additions, and 32 doublings that two products share. An even k is (k + 1) - 1. */
#include "crypto/comb.h"

#include "crypto/field25519.h"

#include <mosaik/bytes.h>

#include <string.h>

#define TEETH 8u
#define COLUMNS 32u
#define ENTRIES (1u << (TEETH - 1))

struct comb_point {
    struct mk_fe x, y, z, t;
};

/** A point with z = 1, ready to be added. */
struct comb_addend {
    struct mk_fe sum, difference, product; /* y + x [2], y - x [5], 2dxy */
};

struct mk_comb {
    struct comb_addend point, entries[ENTRIES];
};

static const struct mk_fe comb_zero, comb_one = {{1}}, comb_two = {{2}};

/* --- points ---------------------------------------------------------------------------------- */

static void comb_finish(struct comb_point *ret, const struct mk_fe *e, const struct mk_fe *f,
                        const struct mk_fe *g, const struct mk_fe *h)
{
    mk_fe_mul(&ret->x, e, f);
    mk_fe_mul(&ret->y, g, h);
    mk_fe_mul(&ret->z, f, g);
    mk_fe_mul(&ret->t, e, h);
}

static void comb_add(struct comb_point *io, const struct comb_addend *q, bool negated)
{
    struct mk_fe a, b, c, d, e, f, g, h;

    mk_fe_sub(&a, &io->y, &io->x); /* [5] */
    mk_fe_add(&b, &io->y, &io->x);
    mk_fe_mul(&a, &a, negated ? &q->sum : &q->difference);
    mk_fe_mul(&b, &b, negated ? &q->difference : &q->sum);
    mk_fe_mul(&c, &io->t, &q->product);
    mk_fe_add(&d, &io->z, &io->z);
    mk_fe_sub(&e, &b, &a); /* [5] */
    mk_fe_add(&h, &b, &a);
    mk_fe_sub(&f, &d, &c); /* [6] */
    mk_fe_add(&g, &d, &c);
    comb_finish(io, &e, negated ? &g : &f, negated ? &f : &g, &h);
}

static void comb_double(struct comb_point *io)
{
    struct mk_fe a, b, c, e, f, g, h;

    mk_fe_add(&e, &io->x, &io->y);
    mk_fe_square(&a, &io->x);
    mk_fe_square(&b, &io->y);
    mk_fe_square(&c, &io->z);
    mk_fe_square(&e, &e);
    mk_fe_add(&h, &a, &b);
    mk_fe_sub(&g, &a, &b); /* [5] */
    mk_fe_add(&c, &c, &c);
    mk_fe_add(&f, &c, &g); /* [7] */
    mk_fe_sub(&e, &h, &e); /* [6] */
    comb_finish(io, &e, &f, &g, &h);
}

static bool comb_is_odd(const struct mk_fe *x)
{
    uint8_t b[32];

    mk_fe_encode(b, x);
    return (b[0] & 1) != 0;
}

static bool comb_is_root(const struct mk_fe *x, const struct mk_fe *of)
{
    uint8_t left[32], right[32];
    struct mk_fe square;

    mk_fe_square(&square, x);
    mk_fe_encode(left, &square);
    mk_fe_encode(right, of);
    return memcmp(left, right, sizeof left) == 0;
}

/* a^((p + 3) / 8) is a root of a or of -a, if there is one; 2^((p - 1) / 4) is a root of -1. */
static bool comb_square_root(struct mk_fe *ret, const struct mk_fe *a)
{
    struct mk_fe i;

    mk_fe_root_power(ret, a);
    mk_fe_mul(ret, ret, a);
    if (comb_is_root(ret, a))
        return true;
    mk_fe_root_power(&i, &comb_two);
    mk_fe_square(&i, &i);
    mk_fe_add(&i, &i, &i);
    mk_fe_mul(ret, ret, &i);
    return comb_is_root(ret, a);
}

static void comb_negate(struct mk_fe *io)
{
    mk_fe_sub(io, &comb_zero, io);
    mk_fe_mul(io, io, &comb_one); /* back to size 1 */
}

static struct mk_fe comb_curve_d(void)
{
    struct mk_fe d = {{121666}};

    mk_fe_invert(&d, &d);
    mk_fe_mul(&d, &d, &(struct mk_fe){{121665}});
    comb_negate(&d);
    return d;
}

/* x^2 = (y^2 - 1) / (d y^2 + 1) */
static bool comb_decode(struct comb_point *ret, const uint8_t b[32], const struct mk_fe *d)
{
    struct mk_fe u, v;

    mk_fe_decode(&ret->y, b);
    mk_fe_square(&u, &ret->y);
    mk_fe_mul(&v, &u, d);
    mk_fe_sub(&u, &u, &comb_one);
    mk_fe_add(&v, &v, &comb_one);
    mk_fe_invert(&v, &v);
    mk_fe_mul(&u, &u, &v);
    if (!comb_square_root(&ret->x, &u))
        return false;
    if (comb_is_odd(&ret->x) != (b[31] >= 0x80))
        comb_negate(&ret->x);
    ret->z = comb_one;
    mk_fe_mul(&ret->t, &ret->x, &ret->y);
    return true;
}

static void comb_encode(uint8_t ret[32], const struct comb_point *p)
{
    struct mk_fe inverse, x, y;

    mk_fe_invert(&inverse, &p->z);
    mk_fe_mul(&x, &p->x, &inverse);
    mk_fe_mul(&y, &p->y, &inverse);
    mk_fe_encode(ret, &y);
    ret[31] |= comb_is_odd(&x) ? 0x80 : 0;
}

/* --- the table ------------------------------------------------------------------------------- */

/* One inversion serves all n <= ENTRIES points: that of the product of their z. */
static void comb_addends(struct comb_addend *ret, const struct comb_point *points, size_t n,
                         const struct mk_fe *d)
{
    struct mk_fe before[ENTRIES], all = comb_one, inverse, x, y;

    for (size_t i = 0; i < n; i++) {
        before[i] = all;
        mk_fe_mul(&all, &all, &points[i].z);
    }
    mk_fe_invert(&all, &all);
    for (size_t i = n; i-- > 0;) {
        mk_fe_mul(&inverse, &all, &before[i]);
        mk_fe_mul(&all, &all, &points[i].z);
        mk_fe_mul(&x, &points[i].x, &inverse);
        mk_fe_mul(&y, &points[i].y, &inverse);
        mk_fe_add(&ret[i].sum, &y, &x);
        mk_fe_sub(&ret[i].difference, &y, &x);
        mk_fe_mul(&x, &x, &y);
        mk_fe_add(&x, &x, &x);
        mk_fe_mul(&ret[i].product, &x, d);
    }
}

static void comb_fill(struct mk_comb *c, struct comb_point p, const struct mk_fe *d)
{
    struct comb_point *points = mk_alloc(ENTRIES * sizeof *points);
    struct comb_addend teeth[2 * (TEETH - 1)]; /* [2^(32 j)]P, then its double */

    for (size_t j = 0; j < TEETH - 1; j++) {
        for (size_t i = 0; i < COLUMNS; i++) {
            if (i < 2)
                points[2 * j + i] = p;
            comb_double(&p);
        }
    }
    comb_addends(teeth, points, MK_COUNT(teeth), d);
    c->point = teeth[0];
    points[0] = p;
    for (size_t j = 0; j < TEETH - 1; j++)
        comb_add(&points[0], &teeth[2 * j], /* negated= */ true);
    for (size_t j = 0, n = 1; j < TEETH - 1; j++, n *= 2) {
        for (size_t i = 0; i < n; i++) {
            points[n + i] = points[i];
            comb_add(&points[n + i], &teeth[2 * j + 1], /* negated= */ false);
        }
    }
    comb_addends(c->entries, points, ENTRIES, d);
    mk_free(points);
}

struct mk_comb *mk_comb_new(const uint8_t point[32])
{
    const struct mk_fe d = comb_curve_d();
    struct comb_point p;
    struct mk_comb *c;

    if (!comb_decode(&p, point, &d))
        return NULL;
    c = mk_alloc(sizeof *c);
    comb_fill(c, p, &d);
    return c;
}

/* --- products -------------------------------------------------------------------------------- */

struct comb_column {
    const struct comb_addend *entry;
    bool negated;
};

/* Among many keys a table has left the processor's cache, so all entries are requested at once. */
static void comb_columns(struct comb_column ret[COLUMNS], const uint8_t k[32],
                         const struct mk_comb *c)
{
    for (unsigned column = 0; column < COLUMNS; column++) {
        unsigned signs = 0;

        for (unsigned j = 0; j < TEETH; j++) {
            const unsigned bit = column + COLUMNS * j + 1;

            signs |= (bit == TEETH * COLUMNS ? 1u : k[bit / 8] >> bit % 8 & 1u) << j;
        }
        ret[column].negated = signs < ENTRIES;
        ret[column].entry = &c->entries[(signs < ENTRIES ? ~signs : signs) % ENTRIES];
        __builtin_prefetch(&ret[column].entry->sum);
        __builtin_prefetch(&ret[column].entry->difference.v[2]);
        __builtin_prefetch(&ret[column].entry->product.v[4]);
    }
}

void mk_comb_difference(uint8_t ret[32], const uint8_t s[32], const struct mk_comb *p,
                        const uint8_t k[32], const struct mk_comb *q)
{
    struct comb_column of_s[COLUMNS], of_k[COLUMNS];
    struct comb_point sum = {.y = comb_one, .z = comb_one};

    comb_columns(of_s, s, p);
    comb_columns(of_k, k, q);
    for (unsigned column = COLUMNS; column-- > 0;) {
        comb_double(&sum);
        comb_add(&sum, of_s[column].entry, of_s[column].negated);
        comb_add(&sum, of_k[column].entry, !of_k[column].negated);
    }
    if (s[0] % 2 == 0)
        comb_add(&sum, &p->point, /* negated= */ true);
    if (k[0] % 2 == 0)
        comb_add(&sum, &q->point, /* negated= */ false);
    comb_encode(ret, &sum);
}
