/* ed25519_edges.h - signatures on which verifiers of Ed25519 are known to disagree, for any
 * message.
 *
 * With T of order 8, a case has A = aB + iT, R = rB + jT and S = r + ka. The cofactored equation
 * then always holds, and the cofactorless one if 8 divides j + ki. So each verdict follows from the
 * rule of spec/identity.md, and from no verifier. */
#ifndef TEST_ED25519_EDGES_H
#define TEST_ED25519_EDGES_H

#include "crypto/edwards.h"

#include <mosaik/crypto.h>
#include <string.h>

#define EDGE_TRIES 32u

/** Other encodings of the same values. Those of a point are of the identity. */
enum edge_form {
    EDGE_CANONICAL,
    EDGE_S_PLUS_L,
    EDGE_S_TOP_BIT,
    EDGE_A_PLUS_P,
    EDGE_A_NEGATIVE_ZERO,
    EDGE_R_PLUS_P,
    EDGE_R_NEGATIVE_ZERO,
    EDGE_FORMS
};

struct edge {
    bool small_a, small_r; /* a = 0; r = 0 */
    unsigned i, j;
    bool seek; /* tries several r, for one with which the cofactorless equation holds */
    enum edge_form form;
};

#define EDGE_POINTS 128u
#define EDGE_CASES (EDGE_POINTS + EDGE_FORMS)

static inline struct edge edge_case(unsigned n)
{
    static const unsigned multiples[] = {0, 1, 2, 4}; /* of order 1, 8, 4 and 2 */
    enum edge_form form = n < EDGE_POINTS ? EDGE_CANONICAL : (enum edge_form)(n - EDGE_POINTS);

    if (n < EDGE_POINTS)
        return (struct edge){n & 1, n & 2, multiples[n >> 2 & 3], multiples[n >> 4 & 3], n & 64};
    return (struct edge){form == EDGE_A_PLUS_P || form == EDGE_A_NEGATIVE_ZERO,
                         form == EDGE_R_PLUS_P || form == EDGE_R_NEGATIVE_ZERO, .form = form};
}

static inline struct mk_scalar edge_scalar(bool zero, uint32_t seed)
{
    struct mk_id hash = mk_hash(MK_BYTES(&seed, sizeof seed));
    struct mk_scalar k = {{0}};

    if (!zero)
        mk_scalar_reduce(&mk_ed25519, &k, MK_ID_BYTES(&hash));
    return k;
}

static inline void edge_point(uint8_t ret[32], const struct mk_scalar *k, unsigned torsion,
                              bool plus_p, bool negative_zero)
{
    static const uint8_t t[32] = {0xc7, 0x17, 0x6a, 0x70, 0x3d, 0x4d, 0xd8, 0x4f, 0xba, 0x3c, 0x0b,
                                  0x76, 0x0d, 0x10, 0x67, 0x0f, 0x2a, 0x20, 0x53, 0xfa, 0x2c, 0x39,
                                  0xcc, 0xc6, 0x4e, 0xc7, 0xfd, 0x77, 0x92, 0xac, 0x03, 0x7a};

    mk_edwards_mul(ret, k->b, NULL);
    for (unsigned n = 0; n < torsion; n++)
        mk_edwards_add(ret, ret, t);
    if (plus_p) {
        memset(ret, 0xff, 32);
        ret[0] = 0xee;
        ret[31] = 0x7f;
    }
    ret[31] |= negative_zero ? 0x80 : 0;
}

static inline struct mk_peer edge_peer(struct edge e)
{
    const struct mk_scalar a = edge_scalar(e.small_a, 0);
    struct mk_peer peer;

    edge_point(peer.b, &a, e.i, e.form == EDGE_A_PLUS_P, e.form == EDGE_A_NEGATIVE_ZERO);
    return peer;
}

static inline struct mk_scalar edge_challenge(const uint8_t r[32], const struct mk_peer *peer,
                                              struct mk_bytes message)
{
    struct mk_buf input = {0};
    struct mk_scalar k;
    uint8_t hash[64];

    mk_buf_put(&input, r, 32);
    mk_buf_put(&input, peer->b, sizeof peer->b);
    mk_buf_put(&input, message.p, message.n);
    mk_sha512(hash, mk_buf_bytes(&input));
    mk_buf_done(&input);
    mk_scalar_reduce(&mk_ed25519, &k, MK_BYTES(hash, sizeof hash));
    return k;
}

/* L is one more than -1. */
static inline void edge_add_order(uint8_t s[32])
{
    struct mk_scalar minus_one;
    unsigned carry = 1;

    mk_scalar_do(&mk_ed25519, &minus_one, &(struct mk_scalar){{0}}, '-', &(struct mk_scalar){{1}});
    for (unsigned n = 0; n < 32; n++, carry >>= 8) {
        carry += s[n] + minus_one.b[n];
        s[n] = (uint8_t)carry;
    }
}

/** Signs as edge_peer(e). True: the rule accepts the signature. */
static inline bool edge_sign(struct mk_signature *ret, struct edge e, struct mk_bytes message)
{
    const struct mk_scalar a = edge_scalar(e.small_a, 0);
    const struct mk_peer peer = edge_peer(e);
    const unsigned tries = e.seek && !e.small_r && e.i > 0 ? EDGE_TRIES : 1;
    struct mk_scalar r, k;
    bool holds = false;

    for (unsigned n = 1; n <= tries && !holds; n++) {
        r = edge_scalar(e.small_r, n);
        edge_point(ret->b, &r, e.j, e.form == EDGE_R_PLUS_P, e.form == EDGE_R_NEGATIVE_ZERO);
        k = edge_challenge(ret->b, &peer, message);
        holds = (e.j + k.b[0] * e.i) % 8 == 0;
    }
    mk_scalar_do(&mk_ed25519, &k, &k, '*', &a);
    mk_scalar_do(&mk_ed25519, &k, &k, '+', &r);
    mk_scalar_encode(&mk_ed25519, ret->b + 32, &k);
    if (e.form == EDGE_S_PLUS_L)
        edge_add_order(ret->b + 32);
    ret->b[63] |= e.form == EDGE_S_TOP_BIT ? 0x80 : 0;
    return holds && !e.small_a && !e.small_r && e.form == EDGE_CANONICAL;
}

#endif /* TEST_ED25519_EDGES_H */
