/* presign.c - the three steps that make a batch of ECDSA presignatures (ecdsa.h). */
#include "threshold/ecdsa.h"

#include <internal/assert.h>

#include <string.h>

#define SECP (&mk_secp256k1)
#define PRESIGN_POLYNOMIALS 7u
/* k and a have degree c; the others share zero with degree 2c. */
#define PRESIGN_LOW_POLYNOMIALS 2u

/* An item of step 2. */
struct presign_opening {
    uint8_t r[THRESHOLD_SEC1_LEN], w[THRESHOLD_SCALAR_LEN], d[THRESHOLD_SEC1_LEN],
        e[THRESHOLD_SEC1_LEN];
};

static struct mk_scalar *presign_part(struct threshold_presecret *s, unsigned polynomial)
{
    struct mk_scalar *parts[PRESIGN_POLYNOMIALS] = {&s->k, &s->a, &s->b, &s->d,
                                                    &s->e, &s->g, &s->f};

    return parts[polynomial];
}

static const struct presign_opening *presign_opening(const struct threshold_batch *b, unsigned i,
                                                     unsigned item)
{
    return (const struct presign_opening *)b->said[1][i].p + item;
}

static const struct threshold_ecdsa_nonce *presign_nonce(const struct threshold_batch *b,
                                                         unsigned item)
{
    return (const struct threshold_ecdsa_nonce *)b->nonces.p + item;
}

static size_t presign_box_len(const struct threshold_batch *b)
{
    return b->items * PRESIGN_POLYNOMIALS * THRESHOLD_SCALAR_LEN + THRESHOLD_BOX_MORE;
}

size_t threshold_presign_len(const struct threshold_batch *b, unsigned step)
{
    if (step == 1)
        return (threshold_count(b->signers) - 1) * presign_box_len(b);
    return b->items * (step == 2 ? sizeof(struct presign_opening) : THRESHOLD_SEC1_LEN);
}

struct mk_point threshold_second_generator(void)
{
    uint8_t counter = 0, encoded[THRESHOLD_SEC1_LEN] = {THRESHOLD_SEC1_EVEN};
    struct mk_point h;

    do {
        struct mk_id x = mk_tagged("signer-generator", &MK_BYTES(&counter, 1), 1);

        memcpy(encoded + 1, x.b, sizeof x.b);
        counter++;
    } while (mk_point_decode(SECP, &h, encoded) != 0);
    return h;
}

struct mk_id threshold_batch_context(const struct threshold_batch *b,
                                     const struct mk_id *deployment, uint64_t epoch,
                                     uint64_t number)
{
    struct mk_buf which = {0}, signers = {0}, keys = {0};
    struct mk_id context;

    mk_buf_put_u64le(&which, epoch);
    mk_buf_put_u64le(&which, number);
    mk_buf_put_u32le(&keys, threshold_count(b->signers));
    THRESHOLD_EACH (i, b->signers) {
        mk_buf_put(&signers, THRESHOLD_U16(i).p, 2);
        mk_buf_put(&keys, &b->kex[i], sizeof b->kex[i]);
    }
    context =
        mk_tagged("signer-batch", THRESHOLD_PARTS(MK_ID_BYTES(deployment), mk_buf_bytes(&which),
                                                  mk_buf_bytes(&signers), mk_buf_bytes(&keys)));
    mk_buf_done(&which);
    mk_buf_done(&signers);
    mk_buf_done(&keys);
    return context;
}

/* --- step 1: everybody deals ------------------------------------------------------------------ */

/* Appends to plain[j], for each holder j of `to`, its values of all polynomials of this seed. */
static void presign_deal(const struct threshold_batch *b, struct mk_buf *plain, uint16_t to,
                         const uint8_t *seed)
{
    struct mk_scalar coefficients[THRESHOLD_HOLDERS_MAX], value;
    unsigned t = threshold_count(b->signers);

    THRESHOLD_EACH (j, to)
        mk_buf_reserve(&plain[j], presign_box_len(b));
    for (unsigned at = 0; at < b->items * PRESIGN_POLYNOMIALS; at++) {
        uint8_t item = (uint8_t)(at / PRESIGN_POLYNOMIALS), polynomial = at % PRESIGN_POLYNOMIALS;
        bool low = polynomial < PRESIGN_LOW_POLYNOMIALS;
        unsigned k = low ? (t + 1) / 2 : t;

        coefficients[0] = (struct mk_scalar){{0}};
        for (uint8_t m = low ? 0 : 1; m < k; m++) {
            const uint8_t which[] = {item, 0, polynomial, m};

            threshold_hash(
                SECP, &coefficients[m], "signer-presign",
                THRESHOLD_PARTS({seed, 32}, MK_ID_BYTES(&b->context), {which, sizeof which}));
        }
        THRESHOLD_EACH (j, to) {
            threshold_evaluate(SECP, &value, coefficients, k, j);
            threshold_put_scalar(SECP, &plain[j], &value);
        }
    }
    mk_wipe(coefficients, sizeof coefficients);
    mk_wipe(&value, sizeof value);
}

static struct threshold_box presign_box(const struct threshold_batch *b, unsigned from, unsigned to)
{
    return (struct threshold_box){"signer-presign-share", b->context, b->kex[to], from, to};
}

void threshold_presign_step1(const struct threshold_batch *b, struct mk_buf *out, unsigned i,
                             const uint8_t seed[32])
{
    uint16_t others = b->signers & ~THRESHOLD_ONE(i);
    struct mk_buf plain[THRESHOLD_SLOTS] = {0};

    presign_deal(b, plain, others, seed);
    THRESHOLD_EACH (j, others) {
        struct threshold_box box = presign_box(b, i, j);
        struct mk_id ephemeral =
            mk_tagged("signer-presign-ephemeral",
                      THRESHOLD_PARTS({seed, 32}, MK_ID_BYTES(&b->context), THRESHOLD_U16(j)));

        threshold_box_seal(&box, out, ephemeral.b, mk_buf_bytes(&plain[j]));
        mk_wipe(&ephemeral, sizeof ephemeral);
        mk_buf_wipe(&plain[j]);
    }
}

/* --- step 2: R, the masked nonce w, and the commitments --------------------------------------- */

/* Adds what one dealer gave, and wipes it. */
static bool presign_add(const struct threshold_batch *b, struct threshold_presecret *secrets,
                        struct mk_buf *plain)
{
    struct mk_reader r = {plain->p, plain->n, false};
    struct mk_scalar value;

    for (unsigned at = 0; at < b->items * PRESIGN_POLYNOMIALS; at++) {
        struct mk_scalar *sum =
            presign_part(&secrets[at / PRESIGN_POLYNOMIALS], at % PRESIGN_POLYNOMIALS);

        threshold_read_scalar(SECP, &r, &value);
        mk_scalar_do(SECP, sum, sum, '+', &value);
    }
    mk_wipe(&value, sizeof value);
    mk_buf_wipe(plain);
    return !r.failed;
}

static void presign_commit(struct mk_buf *out, const struct mk_scalar *value,
                           const struct mk_scalar *blinding, const struct mk_point *h)
{
    struct mk_point commitment;

    mk_point_mul(SECP, &commitment, value, NULL);
    threshold_add_multiple(SECP, &commitment, blinding, h);
    threshold_put_point(SECP, out, &commitment);
}

static void presign_open(const struct threshold_batch *b, struct mk_buf *out,
                         const struct threshold_presecret *secrets)
{
    struct mk_point h = threshold_second_generator(), r;

    for (const struct threshold_presecret *s = secrets; s < secrets + b->items; s++) {
        struct mk_scalar w = s->b;

        mk_point_mul(SECP, &r, &s->k, NULL);
        threshold_put_point(SECP, out, &r);
        threshold_add_product(SECP, &w, &s->a, &s->k);
        threshold_put_scalar(SECP, out, &w);
        presign_commit(out, &s->d, &s->g, &h);
        presign_commit(out, &s->e, &s->f, &h);
    }
}

int threshold_presign_step2(const struct threshold_batch *b, struct mk_buf *out,
                            struct threshold_presecret *secrets, unsigned i, const uint8_t seed[32],
                            const uint8_t kex_secret[32])
{
    struct mk_buf plain[THRESHOLD_SLOTS] = {0};
    size_t length = presign_box_len(b);

    memset(secrets, 0, b->items * sizeof *secrets);
    THRESHOLD_EACH (dealer, b->signers) {
        unsigned place =
            threshold_count(b->signers & ~THRESHOLD_ONE(dealer) & THRESHOLD_ALL(i - 1));
        struct threshold_box box = presign_box(b, dealer, i);

        if (dealer == i) {
            presign_deal(b, plain, THRESHOLD_ONE(i), seed);
        } else if (threshold_box_open(&box, &plain[i], kex_secret,
                                      MK_BYTES(b->said[0][dealer].p + place * length, length)) !=
                   0) {
            mk_buf_wipe(&plain[i]);
            return MK_ESIGNATURE;
        }
        if (!presign_add(b, secrets, &plain[i]))
            return MK_ESIGNATURE;
    }
    presign_open(b, out, secrets);
    return 0;
}

/* The constant of points that must lie on a polynomial of degree c. */
static bool presign_constant(struct mk_point *ret, uint16_t signers, const struct mk_point *points)
{
    uint16_t basis = threshold_lowest(signers, (threshold_count(signers) + 1) / 2);

    THRESHOLD_EACH (i, signers & ~basis) {
        threshold_interpolate_points(SECP, ret, basis, points, i);
        if (!mk_point_eq(SECP, ret, &points[i]))
            return false;
    }
    threshold_interpolate_points(SECP, ret, basis, points, 0);
    return true;
}

static bool presign_is_identity(const struct mk_point *p)
{
    return mk_point_eq(SECP, p, &(struct mk_point){{0}});
}

static bool presign_shares_zero(uint16_t signers, const struct mk_point *points)
{
    struct mk_point constant;

    threshold_interpolate_points(SECP, &constant, signers, points, 0);
    return presign_is_identity(&constant);
}

static bool presign_check_item(const struct threshold_batch *b, struct mk_buf *out, unsigned item)
{
    struct mk_point r[THRESHOLD_SLOTS], d[THRESHOLD_SLOTS], e[THRESHOLD_SLOTS], nonce;
    struct mk_scalar shares[THRESHOLD_SLOTS] = {0}, w, inverse;

    THRESHOLD_EACH (i, b->signers) {
        const struct presign_opening *o = presign_opening(b, i, item);

        if (mk_point_decode(SECP, &r[i], o->r) != 0 ||
            mk_scalar_decode(SECP, &shares[i], o->w) != 0 ||
            mk_point_decode(SECP, &d[i], o->d) != 0 || mk_point_decode(SECP, &e[i], o->e) != 0)
            return false;
    }
    threshold_interpolate(SECP, &w, b->signers, shares);
    if (!presign_constant(&nonce, b->signers, r) || presign_is_identity(&nonce) ||
        !presign_shares_zero(b->signers, d) || !presign_shares_zero(b->signers, e) ||
        memcmp(w.b, MK_ZERO_ID.b, sizeof w.b) == 0)
        return false;
    mk_scalar_do(SECP, &inverse, &(struct mk_scalar){{1}}, '/', &w);
    threshold_put_point(SECP, out, &nonce);
    threshold_put_scalar(SECP, out, &w);
    threshold_put_scalar(SECP, out, &inverse);
    return true;
}

bool threshold_presign_check2(const struct threshold_batch *b, struct mk_buf *out)
{
    for (unsigned item = 0; item < b->items; item++)
        if (!presign_check_item(b, out, item))
            return false;
    return true;
}

/* --- step 3: w is a times k ------------------------------------------------------------------- */

void threshold_presign_step3(const struct threshold_batch *b, struct mk_buf *out,
                             const struct threshold_presecret *secrets)
{
    for (unsigned item = 0; item < b->items; item++) {
        struct mk_point p = {{0}};

        MK_MUST(mk_point_decode(SECP, &p, presign_nonce(b, item)->r));
        mk_point_mul(SECP, &p, &secrets[item].a, &p);
        threshold_put_point(SECP, out, &p);
    }
}

bool threshold_presign_check3(const struct threshold_batch *b)
{
    for (unsigned item = 0; item < b->items; item++) {
        struct mk_point points[THRESHOLD_SLOTS], product;
        struct mk_scalar w;

        THRESHOLD_EACH (i, b->signers) {
            if (mk_point_decode(SECP, &points[i], b->said[2][i].p + item * THRESHOLD_SEC1_LEN) != 0)
                return false;
        }
        if (mk_scalar_decode(SECP, &w, presign_nonce(b, item)->w) != 0 ||
            !presign_constant(&product, b->signers, points) ||
            !threshold_is_logarithm(SECP, &w, &product))
            return false;
    }
    return true;
}

void threshold_presignature(const struct threshold_batch *b, struct threshold_presignature *ret,
                            unsigned item)
{
    *ret = (struct threshold_presignature){b->context, (uint8_t)item, *presign_nonce(b, item)};
    THRESHOLD_EACH (i, b->signers) {
        memcpy(ret->witnesses[i].d, presign_opening(b, i, item)->d, THRESHOLD_SEC1_LEN);
        memcpy(ret->witnesses[i].e, presign_opening(b, i, item)->e, THRESHOLD_SEC1_LEN);
        memcpy(ret->witnesses[i].w, b->said[2][i].p + item * THRESHOLD_SEC1_LEN,
               THRESHOLD_SEC1_LEN);
    }
}

/* --- blame ------------------------------------------------------------------------------------ */

static bool presign_is_true(const struct threshold_batch *b, unsigned step, unsigned i,
                            const struct mk_b32 *seed, const struct threshold_presecret *secrets)
{
    struct mk_buf expected = {0};
    bool same;

    if (step == 1)
        threshold_presign_step1(b, &expected, i, seed->b);
    else if (step == 2)
        presign_open(b, &expected, secrets);
    else
        threshold_presign_step3(b, &expected, secrets);
    same = mk_bytes_eq(mk_buf_bytes(&expected), b->said[step - 1][i]);
    mk_buf_done(&expected);
    return same;
}

unsigned threshold_presign_blame(const struct threshold_batch *b, const struct mk_b32 *seeds)
{
    struct threshold_presecret revealed[THRESHOLD_SLOTS][THRESHOLD_BATCH_MAX] = {0};
    struct mk_buf plain[THRESHOLD_SLOTS] = {0};

    THRESHOLD_EACH (dealer, b->signers) {
        presign_deal(b, plain, b->signers, seeds[dealer].b);
        THRESHOLD_EACH (i, b->signers)
            presign_add(b, revealed[i], &plain[i]);
    }
    for (unsigned step = 1; step <= THRESHOLD_PRESIGN_STEPS; step++) {
        THRESHOLD_EACH (i, b->signers) {
            if (b->said[step - 1][i].n > 0 && !presign_is_true(b, step, i, &seeds[i], revealed[i]))
                return i;
        }
    }
    return 0;
}
