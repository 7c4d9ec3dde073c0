/* group.c - sets of holders, and small steps on scalars and points that every scheme takes. */
#include "threshold/threshold.h"

#include <stdio.h>
#include <string.h>

#define GROUP_TAG_MAX 64u

bool threshold_has(uint16_t set, unsigned i)
{
    return i < THRESHOLD_SLOTS && (set >> i & 1) != 0;
}

unsigned threshold_count(uint16_t set)
{
    return (unsigned)__builtin_popcount(set);
}

unsigned threshold_next(uint16_t set, unsigned after)
{
    unsigned above = (unsigned)set >> (after + 1);

    return above == 0 ? 0 : after + 1 + (unsigned)__builtin_ctz(above);
}

uint16_t threshold_lowest(uint16_t set, unsigned n)
{
    uint16_t lowest = 0;

    THRESHOLD_EACH (i, set) {
        if (threshold_count(lowest) < n)
            lowest |= THRESHOLD_ONE(i);
    }
    return lowest;
}

unsigned threshold_number(struct mk_peers holders, const struct mk_peer *peer)
{
    for (unsigned i = 0; i < holders.n; i++)
        if (mk_peer_eq(&holders.v[i], peer))
            return i + 1;
    return 0;
}

void threshold_hash(const struct mk_suite *s, struct mk_scalar *ret, const char *tag,
                    const struct mk_bytes *parts, size_t n)
{
    char label[GROUP_TAG_MAX + 3];
    size_t length = (size_t)snprintf(label, sizeof label, "%.*s|\x01", (int)GROUP_TAG_MAX, tag);
    struct mk_bytes all[1 + THRESHOLD_PARTS_MAX] = {MK_BYTES(label, length + 1)};
    struct mk_id halves[2];

    for (size_t i = 0; i < n; i++)
        all[1 + i] = parts[i];
    for (unsigned half = 0; half < 2; half++) {
        label[length] = (char)half;
        halves[half] = mk_hash_many(all, 1 + n);
    }
    mk_scalar_reduce(s, ret, MK_BYTES(halves, sizeof halves));
    mk_wipe(halves, sizeof halves);
}

void threshold_reduce_big_endian(const struct mk_suite *s, struct mk_scalar *ret,
                                 struct mk_bytes number)
{
    uint8_t reversed[64] = {0};

    for (size_t i = 0; i < number.n; i++)
        reversed[i] = number.p[number.n - 1 - i];
    mk_scalar_reduce(s, ret, MK_BYTES(reversed, number.n));
    mk_wipe(reversed, sizeof reversed);
}

void threshold_add_product(const struct mk_suite *s, struct mk_scalar *io,
                           const struct mk_scalar *a, const struct mk_scalar *b)
{
    struct mk_scalar product;

    mk_scalar_do(s, &product, a, '*', b);
    mk_scalar_do(s, io, io, '+', &product);
    mk_wipe(&product, sizeof product);
}

void threshold_add_multiple(const struct mk_suite *s, struct mk_point *io,
                            const struct mk_scalar *k, const struct mk_point *p)
{
    struct mk_point multiple;

    mk_point_mul(s, &multiple, k, p);
    mk_point_add(s, io, io, &multiple);
}

void threshold_negate(const struct mk_suite *s, struct mk_scalar *io)
{
    mk_scalar_do(s, io, &(struct mk_scalar){{0}}, '-', io);
}

bool threshold_is_logarithm(const struct mk_suite *s, const struct mk_scalar *k,
                            const struct mk_point *p)
{
    struct mk_point multiple;

    mk_point_mul(s, &multiple, k, NULL);
    return mk_point_eq(s, &multiple, p);
}

void threshold_put_scalar(const struct mk_suite *s, struct mk_buf *out, const struct mk_scalar *k)
{
    mk_scalar_encode(s, mk_buf_grow(out, THRESHOLD_SCALAR_LEN), k);
}

void threshold_put_point(const struct mk_suite *s, struct mk_buf *out, const struct mk_point *p)
{
    mk_point_encode(s, mk_buf_grow(out, mk_point_len(s)), p);
}

void threshold_read_scalar(const struct mk_suite *s, struct mk_reader *r, struct mk_scalar *ret)
{
    struct mk_bytes b = mk_read_bytes(r, THRESHOLD_SCALAR_LEN);

    memset(ret, 0, sizeof *ret);
    r->failed = r->failed || mk_scalar_decode(s, ret, b.p) != 0;
}

void threshold_read_point(const struct mk_suite *s, struct mk_reader *r, struct mk_point *ret)
{
    struct mk_bytes b = mk_read_bytes(r, mk_point_len(s));

    memset(ret, 0, sizeof *ret);
    r->failed = r->failed || mk_point_decode(s, ret, b.p) != 0;
}

int threshold_scalar(const struct mk_suite *s, struct mk_scalar *ret, struct mk_bytes in)
{
    return in.n == THRESHOLD_SCALAR_LEN ? mk_scalar_decode(s, ret, in.p) : MK_EMALFORMED;
}

int threshold_points(const struct mk_suite *s, struct mk_point *ret, size_t n, struct mk_bytes in)
{
    struct mk_reader r = {in.p, in.n, in.n != n * mk_point_len(s)};

    for (size_t i = 0; i < n; i++)
        threshold_read_point(s, &r, &ret[i]);
    return r.failed ? MK_EMALFORMED : 0;
}
