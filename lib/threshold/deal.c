/* deal.c - Feldman's verifiable secret sharing, with a proof that the dealer knows its constant
 * (spec/signer.md, "Ceremonies"). A deal follows from its seed, so a restarted dealer repeats it.
 */
#include "threshold/threshold.h"

#include <internal/assert.h>

#define DEAL_BOX_LEN (THRESHOLD_SCALAR_LEN + THRESHOLD_BOX_MORE)
#define DEAL_SEED(seed) MK_BYTES(seed, 32)

MK_BLOB_DEFINE(threshold_blob, 4096)
MK_STRUCT_DEFINE(threshold_deal, "ThresholdDeal", THRESHOLD_DEAL_TABLE)

void threshold_ceremony_init(struct threshold_ceremony *ret, const struct mk_suite *s,
                             const struct mk_id *deployment, uint32_t attempt,
                             enum threshold_kind kind, unsigned k, struct mk_peers holders)
{
    struct mk_buf numbers = {0}, list = {0};

    mk_buf_put_u32le(&numbers, attempt);
    mk_buf_put_u8(&numbers, (uint8_t)kind);
    mk_buf_put(&numbers, THRESHOLD_U16(k).p, 2);
    mk_buf_put_u32le(&list, (uint32_t)holders.n);
    mk_buf_put(&list, holders.v, holders.n * sizeof *holders.v);
    *ret = (struct threshold_ceremony){.suite = s, .kind = kind, .k = k, .n = (unsigned)holders.n};
    ret->context =
        mk_tagged("signer-ceremony", THRESHOLD_PARTS(MK_ID_BYTES(deployment),
                                                     mk_buf_bytes(&numbers), mk_buf_bytes(&list)));
    mk_buf_done(&numbers);
    mk_buf_done(&list);
}

static struct threshold_box deal_box(const struct threshold_ceremony *c, unsigned dealer,
                                     unsigned holder)
{
    return (struct threshold_box){"signer-share", c->context, c->kex[holder], dealer, holder};
}

static void deal_challenge(const struct threshold_ceremony *c, struct mk_scalar *ret,
                           unsigned dealer, const uint8_t *constant, const uint8_t *nonce)
{
    size_t n = mk_point_len(c->suite);

    threshold_hash(c->suite, ret, "signer-possession",
                   THRESHOLD_PARTS(MK_ID_BYTES(&c->context), THRESHOLD_U16(dealer), {constant, n},
                                   {nonce, n}));
}

struct mk_id threshold_deal_ephemeral(const struct threshold_ceremony *c, const uint8_t seed[32],
                                      unsigned holder)
{
    return mk_tagged("signer-ephemeral", THRESHOLD_PARTS(DEAL_SEED(seed), MK_ID_BYTES(&c->context),
                                                         THRESHOLD_U16(holder)));
}

/* --- the dealer ------------------------------------------------------------------------------- */

static struct mk_bytes deal_keep(struct mk_buf *taken, struct mk_arena *a)
{
    struct mk_bytes kept = {mk_arena_copy(a, taken->p, taken->n), taken->n};

    mk_buf_done(taken);
    return kept;
}

static void deal_prove(const struct threshold_ceremony *c, struct mk_buf *proof, unsigned dealer,
                       const uint8_t *seed, const struct mk_scalar *constant,
                       const uint8_t *commitment)
{
    struct mk_scalar response, challenge;
    struct mk_point nonce;

    threshold_hash(c->suite, &response, "signer-possession-nonce",
                   THRESHOLD_PARTS(DEAL_SEED(seed), MK_ID_BYTES(&c->context)));
    mk_point_mul(c->suite, &nonce, &response, NULL);
    threshold_put_point(c->suite, proof, &nonce);
    deal_challenge(c, &challenge, dealer, commitment, proof->p);
    threshold_add_product(c->suite, &response, &challenge, constant);
    threshold_put_scalar(c->suite, proof, &response);
}

static int deal_seal(const struct threshold_ceremony *c, struct mk_buf *out, unsigned dealer,
                     unsigned holder, const uint8_t *seed, const struct mk_scalar *polynomial)
{
    struct threshold_box box = deal_box(c, dealer, holder);
    struct mk_id ephemeral = threshold_deal_ephemeral(c, seed, holder);
    struct mk_scalar share;
    int rv;

    threshold_evaluate(c->suite, &share, polynomial, c->k, holder);
    mk_scalar_encode(c->suite, share.b, &share);
    rv = threshold_box_seal(&box, out, ephemeral.b, MK_ID_BYTES(&share));
    mk_wipe(&share, sizeof share);
    mk_wipe(&ephemeral, sizeof ephemeral);
    return rv;
}

int threshold_deal_make(const struct threshold_ceremony *c, struct threshold_deal *ret,
                        unsigned dealer, const uint8_t seed[32], const struct mk_scalar *constant,
                        struct mk_arena *a)
{
    struct mk_scalar polynomial[THRESHOLD_HOLDERS_MAX] = {0};
    struct mk_buf out = {0};
    int rv = 0;

    for (unsigned m = 0; m < c->k; m++) {
        struct mk_point commitment;

        if (m == 0 && constant != NULL)
            polynomial[0] = *constant;
        else
            threshold_hash(
                c->suite, &polynomial[m], "signer-coefficient",
                THRESHOLD_PARTS(DEAL_SEED(seed), MK_ID_BYTES(&c->context), THRESHOLD_U16(m)));
        mk_point_mul(c->suite, &commitment, &polynomial[m], NULL);
        threshold_put_point(c->suite, &out, &commitment);
    }
    ret->commitments = deal_keep(&out, a);
    deal_prove(c, &out, dealer, seed, &polynomial[0], ret->commitments.p);
    ret->proof = deal_keep(&out, a);
    for (unsigned holder = 1; rv == 0 && holder <= c->n; holder++)
        rv = deal_seal(c, &out, dealer, holder, seed, polynomial);
    ret->shares = deal_keep(&out, a);
    mk_wipe(polynomial, sizeof polynomial);
    return rv;
}

/* --- everybody else --------------------------------------------------------------------------- */

const char *threshold_deal_check(const struct threshold_ceremony *c, const struct threshold_deal *d,
                                 unsigned dealer, const struct mk_point *constant)
{
    struct mk_point commitments[THRESHOLD_HOLDERS_MAX], nonce;
    struct mk_reader proof = {d->proof.p, d->proof.n, false};
    struct mk_scalar response, challenge;

    if (d->commitments.n != c->k * mk_point_len(c->suite))
        return "commitments";
    threshold_read_point(c->suite, &proof, &nonce);
    threshold_read_scalar(c->suite, &proof, &response);
    if (proof.failed || proof.n != 0 ||
        threshold_points(c->suite, commitments, c->k, d->commitments) != 0)
        return "encoding";
    if (constant != NULL && !mk_point_eq(c->suite, constant, &commitments[0]))
        return "constant";
    deal_challenge(c, &challenge, dealer, d->commitments.p, d->proof.p);
    threshold_add_multiple(c->suite, &nonce, &challenge, &commitments[0]);
    if (!threshold_is_logarithm(c->suite, &response, &nonce))
        return "possession";
    return d->shares.n == c->n * DEAL_BOX_LEN ? NULL : "shares";
}

/* Opens a holder's box, and says whether the share in it fits the commitments. */
static bool deal_open(const struct threshold_ceremony *c, struct mk_scalar *ret,
                      const struct threshold_deal *d, unsigned dealer, unsigned holder,
                      const uint8_t *secret, bool of_dealer)
{
    struct mk_bytes sealed = {d->shares.p + (holder - 1) * DEAL_BOX_LEN, DEAL_BOX_LEN};
    struct mk_point commitments[THRESHOLD_HOLDERS_MAX], expected;
    struct threshold_box box = deal_box(c, dealer, holder);
    struct mk_buf plain = {0};
    int rv = (of_dealer ? threshold_box_audit : threshold_box_open)(&box, &plain, secret, sealed);

    if (rv == 0)
        rv = mk_scalar_decode(c->suite, ret, plain.p);
    mk_buf_wipe(&plain);
    if (rv != 0 || threshold_points(c->suite, commitments, c->k, d->commitments) != 0)
        return false;
    threshold_evaluate_points(c->suite, &expected, commitments, c->k, holder);
    return threshold_is_logarithm(c->suite, ret, &expected);
}

unsigned threshold_share_take(const struct threshold_ceremony *c, struct mk_scalar *ret,
                              const struct threshold_deal *deals, uint16_t dealers, unsigned holder,
                              const uint8_t kex_secret[32])
{
    struct mk_scalar sum = {{0}}, part, weight = {{1}};
    unsigned wrong = 0;

    THRESHOLD_EACH (i, dealers) {
        if (!deal_open(c, &part, &deals[i], i, holder, kex_secret, false)) {
            wrong = i;
            break;
        }
        if (c->kind != THRESHOLD_CREATE)
            threshold_lagrange(c->suite, &weight, dealers, i);
        threshold_add_product(c->suite, &sum, &weight, &part);
    }
    if (wrong == 0)
        *ret = sum;
    mk_wipe(&sum, sizeof sum);
    mk_wipe(&part, sizeof part);
    return wrong;
}

bool threshold_deal_audit(const struct threshold_ceremony *c, const struct threshold_deal *d,
                          unsigned dealer, unsigned holder, const uint8_t ephemeral[32])
{
    struct mk_scalar disclosed;

    return deal_open(c, &disclosed, d, dealer, holder, ephemeral, true);
}

void threshold_commitments(const struct threshold_ceremony *c, struct mk_buf *out,
                           const struct threshold_deal *deals, uint16_t dealers)
{
    for (unsigned m = 0; m < c->k; m++) {
        struct mk_point terms[THRESHOLD_SLOTS] = {0}, sum = {{0}};

        THRESHOLD_EACH (i, dealers) {
            MK_MUST(mk_point_decode(c->suite, &terms[i],
                                    deals[i].commitments.p + m * mk_point_len(c->suite)));
            mk_point_add(c->suite, &sum, &sum, &terms[i]);
        }
        if (c->kind != THRESHOLD_CREATE)
            threshold_interpolate_points(c->suite, &sum, dealers, terms, 0);
        threshold_put_point(c->suite, out, &sum);
    }
}

struct mk_id threshold_transcript(const struct threshold_ceremony *c,
                                  const struct threshold_deal *deals, uint16_t dealers)
{
    struct mk_bytes parts[2 + THRESHOLD_HOLDERS_MAX] = {
        MK_ID_BYTES(&c->context), MK_BYTES(&c->kex[1], c->n * sizeof c->kex[1])};
    struct mk_arena arena = {0};
    struct mk_id transcript;
    size_t n = 2;

    THRESHOLD_EACH (i, dealers) {
        struct mk_buf joined = {0};

        mk_buf_put(&joined, deals[i].commitments.p, deals[i].commitments.n);
        mk_buf_put(&joined, deals[i].proof.p, deals[i].proof.n);
        mk_buf_put(&joined, deals[i].shares.p, deals[i].shares.n);
        parts[n++] = deal_keep(&joined, &arena);
    }
    transcript = mk_tagged("signer-transcript", parts, n);
    mk_arena_done(&arena);
    return transcript;
}
