/* threshold.h - secret sharing in any group of mosaik/crypto.h: polynomials, interpolation, sealed
 * boxes, and verifiable dealing with blame. Everything is pure, so machines may call it.
 *
 * Holders are numbered from 1 to THRESHOLD_HOLDERS_MAX, and holder i has the polynomial's value at
 * i. A set of holders is a mask with bit i for holder i. An array "by holder" has THRESHOLD_SLOTS
 * items and is indexed by that number. The caller wipes the secrets that it gets. */
#ifndef ORGANISMS_THRESHOLD_H
#define ORGANISMS_THRESHOLD_H

#include <mosaik/crypto.h>
#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

#define THRESHOLD_HOLDERS_MAX MK_ROSTER_MAX
#define THRESHOLD_SLOTS (THRESHOLD_HOLDERS_MAX + 1u)
#define THRESHOLD_SCALAR_LEN 32u
#define THRESHOLD_SEC1_LEN 33u /* a point of secp256k1 */
#define THRESHOLD_SEC1_EVEN 2u /* its first byte where y is even */

/* --- sets of holders -------------------------------------------------------------------------- */

#define THRESHOLD_ONE(i) ((uint16_t)(1u << (i)))
#define THRESHOLD_ALL(n) ((uint16_t)((2u << (n)) - 2u)) /* holders 1 to n */
#define THRESHOLD_EACH(i, set) \
    for (unsigned i = threshold_next(set, 0); i != 0; i = threshold_next(set, i))

bool threshold_has(uint16_t set, unsigned i);
unsigned threshold_count(uint16_t set);
/** The lowest holder above `after`; 0: there is none. */
unsigned threshold_next(uint16_t set, unsigned after);
/** The n lowest holders of the set. */
uint16_t threshold_lowest(uint16_t set, unsigned n);
/** A peer's place in a list, from 1; 0: it is not listed. */
unsigned threshold_number(struct mk_peers holders, const struct mk_peer *peer);

/* --- scalars and points ----------------------------------------------------------------------- */

/** The arguments `parts, n` of a hash, from a list of mk_bytes. */
#define THRESHOLD_PARTS(...)                \
    (const struct mk_bytes[]){__VA_ARGS__}, \
        sizeof((const struct mk_bytes[]){__VA_ARGS__}) / sizeof(struct mk_bytes)
/** A number as two little-endian bytes. */
#define THRESHOLD_U16(v) MK_BYTES(((const uint8_t[]){(uint8_t)(v), (uint8_t)((v) >> 8)}), 2)
#define THRESHOLD_PARTS_MAX 15u

/** S(tag, parts...): a uniform scalar, of up to THRESHOLD_PARTS_MAX parts. */
void threshold_hash(const struct mk_suite *s, struct mk_scalar *ret, const char *tag,
                    const struct mk_bytes *parts, size_t n);
/** A big-endian number of up to 64 bytes, modulo the order. */
void threshold_reduce_big_endian(const struct mk_suite *s, struct mk_scalar *ret,
                                 struct mk_bytes number);
/** *io += a * b. */
void threshold_add_product(const struct mk_suite *s, struct mk_scalar *io,
                           const struct mk_scalar *a, const struct mk_scalar *b);
/** *io += k * p; p NULL is the base point. */
void threshold_add_multiple(const struct mk_suite *s, struct mk_point *io,
                            const struct mk_scalar *k, const struct mk_point *p);
/** *io = -*io. */
void threshold_negate(const struct mk_suite *s, struct mk_scalar *io);
/** Is p the base point times k? */
bool threshold_is_logarithm(const struct mk_suite *s, const struct mk_scalar *k,
                            const struct mk_point *p);

/** These append the suite's encoding. */
void threshold_put_scalar(const struct mk_suite *s, struct mk_buf *out, const struct mk_scalar *k);
void threshold_put_point(const struct mk_suite *s, struct mk_buf *out, const struct mk_point *p);
/** These give zero and set r->failed where the next bytes do not decode. */
void threshold_read_scalar(const struct mk_suite *s, struct mk_reader *r, struct mk_scalar *ret);
void threshold_read_point(const struct mk_suite *s, struct mk_reader *r, struct mk_point *ret);
/** These decode exactly one scalar, or n points. MK_EMALFORMED. */
int threshold_scalar(const struct mk_suite *s, struct mk_scalar *ret, struct mk_bytes in);
int threshold_points(const struct mk_suite *s, struct mk_point *ret, size_t n, struct mk_bytes in);

/* --- polynomials ------------------------------------------------------------------------------ */

/** The value at x of the polynomial with k coefficients, the constant first. */
void threshold_evaluate(const struct mk_suite *s, struct mk_scalar *ret,
                        const struct mk_scalar *coefficients, unsigned k, unsigned x);
/** The same of its commitments: the public share of holder x. */
void threshold_evaluate_points(const struct mk_suite *s, struct mk_point *ret,
                               const struct mk_point *commitments, unsigned k, unsigned x);
/** Lagrange's coefficient at 0 of holder i in the set. */
void threshold_lagrange(const struct mk_suite *s, struct mk_scalar *ret, uint16_t set, unsigned i);
/** The constant of the polynomial through the set's values, which are by holder. */
void threshold_interpolate(const struct mk_suite *s, struct mk_scalar *ret, uint16_t set,
                           const struct mk_scalar *values);
/** The same of public points, at 0 or at a holder's number. It costs about one multiplication. */
void threshold_interpolate_points(const struct mk_suite *s, struct mk_point *ret, uint16_t set,
                                  const struct mk_point *values, unsigned x);
/** The sum of n public points, each times its public factor. It takes few additions for each point,
 * and time that grows with the square of n, so keep n in the hundreds. */
void threshold_sum_points(const struct mk_suite *s, struct mk_point *ret,
                          const struct mk_point *points, const uint64_t *factors, size_t n);

/* --- sealed boxes ----------------------------------------------------------------------------- */

#define THRESHOLD_BOX_MORE (32u + MK_SEAL_MORE) /* the ephemeral key and the authenticator */

/** What a box is bound to. It is X(e) || seal(T(tag, X(e, kex), X(e), kex, context, from || to)).
 */
struct threshold_box {
    const char *tag;
    struct mk_id context;
    struct mk_b32 kex; /* the recipient's public X25519 key */
    unsigned from, to; /* holders; both are left out of the key where `to` is 0 */
};
/** False for a key of small order, to which nothing can be sealed. */
MK_NODISCARD bool threshold_kex_valid(const struct mk_b32 *kex);
/** Appends the box. An ephemeral secret seals one text only. MK_EREFUSED: kex is not valid. */
int threshold_box_seal(const struct threshold_box *b, struct mk_buf *out,
                       const uint8_t ephemeral[32], struct mk_bytes plain);
/** These append the plain text, by the recipient's secret or by the sender's. MK_ESIGNATURE. */
MK_NODISCARD int threshold_box_open(const struct threshold_box *b, struct mk_buf *out,
                                    const uint8_t kex_secret[32], struct mk_bytes box);
int threshold_box_audit(const struct threshold_box *b, struct mk_buf *out,
                        const uint8_t ephemeral[32], struct mk_bytes box);

/* --- dealing ---------------------------------------------------------------------------------- */

enum threshold_kind {
    THRESHOLD_CREATE,  /* all holders deal, and the deals add up to a new key */
    THRESHOLD_RESHARE, /* holders deal their shares, and the deals are interpolated */
    THRESHOLD_CARRY,   /* the same, by the holders of another deployment */
    THRESHOLD_IMPORT,  /* one dealer deals a whole key */
};
#define THRESHOLD_IMPORTER 1u /* that dealer's number */

/** What all parties of one attempt agree on. */
struct threshold_ceremony {
    const struct mk_suite *suite;
    enum threshold_kind kind;
    unsigned k, n; /* k of n shares make the key */
    struct mk_id context;
    struct mk_b32 kex[THRESHOLD_SLOTS]; /* by holder: its public X25519 key */
};
/** Fills in all but kex. */
void threshold_ceremony_init(struct threshold_ceremony *ret, const struct mk_suite *s,
                             const struct mk_id *deployment, uint32_t attempt,
                             enum threshold_kind kind, unsigned k, struct mk_peers holders);

MK_BLOB_DECLARE(threshold_blob) /* up to 4 KiB */
#define THRESHOLD_DEAL_TABLE(F, S)                                             \
    F(S, threshold_blob, commitments) /* k points */                           \
    F(S, threshold_blob, proof)       /* that the dealer knows the constant */ \
    F(S, threshold_blob, shares)      /* a box for each holder */
MK_STRUCT_DECLARE(threshold_deal, THRESHOLD_DEAL_TABLE)

/** Deals `constant`, or a new secret where that is NULL. The same seed gives the same bytes, lent
 * from a. MK_EREFUSED: a holder's kex is not valid. */
int threshold_deal_make(const struct threshold_ceremony *c, struct threshold_deal *ret,
                        unsigned dealer, const uint8_t seed[32], const struct mk_scalar *constant,
                        struct mk_arena *a);
/** What anybody can check. NULL, or the rule that it breaks: "commitments", "encoding", "constant"
 * (where one is given), "possession" or "shares". */
MK_NODISCARD const char *threshold_deal_check(const struct threshold_ceremony *c,
                                              const struct threshold_deal *d, unsigned dealer,
                                              const struct mk_point *constant);
/** A holder's new share from checked deals, which are by holder. Returns 0, or the first dealer
 * whose share for it is wrong. */
unsigned threshold_share_take(const struct threshold_ceremony *c, struct mk_scalar *ret,
                              const struct threshold_deal *deals, uint16_t dealers, unsigned holder,
                              const uint8_t kex_secret[32]);
/** The secret that a dealer shows when that holder complains. */
struct mk_id threshold_deal_ephemeral(const struct threshold_ceremony *c, const uint8_t seed[32],
                                      unsigned holder);
/** Settles a complaint: true if the share was right, so that the holder is at fault. */
bool threshold_deal_audit(const struct threshold_ceremony *c, const struct threshold_deal *d,
                          unsigned dealer, unsigned holder, const uint8_t ephemeral[32]);
/** Appends the k commitments that checked deals add up to; the first is the public key. */
void threshold_commitments(const struct threshold_ceremony *c, struct mk_buf *out,
                           const struct threshold_deal *deals, uint16_t dealers);
/** The hash of everything that was said, which each holder signs. */
struct mk_id threshold_transcript(const struct threshold_ceremony *c,
                                  const struct threshold_deal *deals, uint16_t dealers);

#ifdef __cplusplus
}
#endif

#endif
