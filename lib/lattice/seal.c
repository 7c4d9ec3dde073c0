/* seal.c - see seal.h. Ciphertexts and shares carry the same kind of proof. */
#include "lattice/seal.h"
#include "threshold/threshold.h"

#include <mosaik/world.h>

#include <string.h>

#define GROUP (&mk_ristretto255)
#define POINT_LEN 32u
#define DIGEST_LEN 64u
#define WEIGHT_LEN 16u
#define HEADER_LEN (LATTICE_SEAL_MORE - MK_SEAL_MORE) /* two points and two scalars */

static void seal_put_scope(struct mk_buf *out, const struct lattice_label *l)
{
    mk_buf_put(out, l->deployment.b, sizeof l->deployment.b);
    mk_buf_put_u8(out, l->kind);
    mk_buf_put_u64le(out, l->slot);
}

void lattice_label_put(struct mk_buf *out, const struct lattice_label *l)
{
    seal_put_scope(out, l);
    mk_buf_put(out, l->who.b, sizeof l->who.b);
}

void lattice_context_put(struct mk_buf *out, const struct lattice_label *l, unsigned seat)
{
    seal_put_scope(out, l);
    mk_buf_put_u8(out, (uint8_t)seat);
}

static struct mk_b32 seal_encode(const struct mk_point *p)
{
    struct mk_b32 encoded;

    mk_point_encode(GROUP, encoded.b, p);
    return encoded;
}

static struct mk_point seal_generator(void)
{
    static const char tag[] = "lattice.gbar.v1";
    uint8_t digest[DIGEST_LEN];
    struct mk_point p;

    mk_sha512(digest, MK_BYTES(tag, strlen(tag)));
    mk_point_of_hash(GROUP, &p, MK_BYTES(digest, sizeof digest), NULL);
    return p;
}

struct mk_b32 lattice_second_generator(void)
{
    struct mk_point p = seal_generator();

    return seal_encode(&p);
}

void lattice_scalar_draw(struct mk_env *e, struct mk_scalar *ret)
{
    uint8_t wide[DIGEST_LEN];

    mk_entropy(e, wide, sizeof wide);
    mk_scalar_reduce(GROUP, ret, MK_BYTES(wide, sizeof wide));
    mk_wipe(wide, sizeof wide);
}

/* --- proofs of equal logarithms --------------------------------------------------------------- */

/** Chaum and Pedersen's proof that first = xG and second = x * base for one x. */
struct proof {
    struct mk_point base, first, second;
    struct mk_point commitments[2];
    struct mk_scalar challenge, response;
};

static void seal_commit(struct proof *p, const struct mk_scalar *x, const struct mk_scalar *nonce)
{
    mk_point_mul(GROUP, &p->first, x, NULL);
    mk_point_mul(GROUP, &p->second, x, &p->base);
    mk_point_mul(GROUP, &p->commitments[0], nonce, NULL);
    mk_point_mul(GROUP, &p->commitments[1], nonce, &p->base);
}

static void seal_respond(struct proof *p, const struct mk_scalar *x, const struct mk_scalar *nonce)
{
    p->response = *nonce;
    threshold_add_product(GROUP, &p->response, &p->challenge, x);
}

/** Computes the commitments that the challenge and the response imply. */
static void seal_recommit(struct proof *p)
{
    struct mk_scalar minus = p->challenge;

    threshold_negate(GROUP, &minus);
    mk_point_mul(GROUP, &p->commitments[0], &p->response, NULL);
    mk_point_mul(GROUP, &p->commitments[1], &p->response, &p->base);
    threshold_add_multiple(GROUP, &p->commitments[0], &minus, &p->first);
    threshold_add_multiple(GROUP, &p->commitments[1], &minus, &p->second);
}

/** Hs of the transcript, which is freed. */
static struct mk_scalar seal_hash(struct mk_buf *transcript)
{
    uint8_t digest[DIGEST_LEN];
    struct mk_scalar k;

    mk_sha512(digest, mk_buf_bytes(transcript));
    mk_scalar_reduce(GROUP, &k, MK_BYTES(digest, sizeof digest));
    mk_buf_done(transcript);
    return k;
}

static bool seal_is_challenge(const struct proof *p, struct mk_scalar k)
{
    return memcmp(k.b, p->challenge.b, sizeof k.b) == 0;
}

/* --- keys ------------------------------------------------------------------------------------- */

int lattice_key_check(const struct lattice_key *k, struct mk_fault *reterr)
{
    struct mk_point points[THRESHOLD_SLOTS], expected;
    const size_t n = k->shares.n;

    if (n > THRESHOLD_HOLDERS_MAX || k->threshold > n || k->threshold <= n / 2)
        return mk_fault(reterr, MK_EMALFORMED,
                        "key.threshold: it must be a majority of the seats, which are 1 to %u",
                        THRESHOLD_HOLDERS_MAX);
    for (unsigned i = 0; i <= n; i++) {
        if (mk_point_decode(GROUP, &points[i], i == 0 ? k->public.b : k->shares.v[i - 1].b) != 0)
            return mk_fault(reterr, MK_EMALFORMED,
                            "key: it has a point that is not of ristretto255");
    }
    for (unsigned i = 0; i <= n; i++) {
        if (threshold_has(THRESHOLD_ALL(k->threshold), i))
            continue; /* these define the polynomial */
        threshold_interpolate_points(GROUP, &expected, THRESHOLD_ALL(k->threshold), points, i);
        if (!mk_point_eq(GROUP, &expected, &points[i]))
            return mk_fault(reterr, MK_EMALFORMED,
                            "key: its points are not of one ceremony; copy it as `coalition "
                            "lattice join` prints it");
    }
    return 0;
}

static bool seal_seat_point(struct mk_point *ret, const struct lattice_key *k, unsigned seat)
{
    return seat >= 1 && seat <= k->shares.n &&
           mk_point_decode(GROUP, ret, k->shares.v[seat - 1].b) == 0;
}

bool lattice_key_has_seat(const struct lattice_key *k, const struct lattice_seat *seat)
{
    struct mk_scalar x;
    struct mk_point y;
    bool has = seal_seat_point(&y, k, seat->number) &&
               mk_scalar_decode(GROUP, &x, seat->secret) == 0 &&
               threshold_is_logarithm(GROUP, &x, &y);

    mk_wipe(&x, sizeof x);
    return has;
}

/* --- ciphertexts ------------------------------------------------------------------------------ */

/** Runs the authenticated cipher, one way or the other, under the key of a secret point. */
static int seal_cipher(struct mk_buf *out, bool sealing, const struct lattice_label *l,
                       const uint8_t u[POINT_LEN], const struct mk_b32 *secret, struct mk_bytes in)
{
    static const char tag[] = "lattice.key.v1";
    struct mk_buf preimage = {0};
    uint8_t key[DIGEST_LEN];
    struct mk_bytes data; /* L || U */
    int rv = 0;

    mk_buf_put_str(&preimage, tag);
    lattice_label_put(&preimage, l);
    mk_buf_put(&preimage, u, POINT_LEN);
    mk_buf_put(&preimage, secret->b, POINT_LEN);
    mk_sha512(key, mk_buf_bytes(&preimage));
    data = MK_BYTES(preimage.p + strlen(tag), preimage.n - strlen(tag) - POINT_LEN);
    if (sealing)
        mk_seal(out, key, data, in);
    else
        rv = mk_unseal(out, key, data, in);
    mk_buf_wipe(&preimage);
    mk_wipe(key, sizeof key);
    return rv;
}

static struct mk_scalar seal_sender_challenge(const struct proof *p, const struct lattice_label *l,
                                              struct mk_bytes body)
{
    struct mk_buf t = {0};

    mk_buf_put_str(&t, "lattice.ct.v1");
    lattice_label_put(&t, l);
    threshold_put_point(GROUP, &t, &p->first);
    threshold_put_point(GROUP, &t, &p->second);
    threshold_put_point(GROUP, &t, &p->commitments[0]);
    threshold_put_point(GROUP, &t, &p->commitments[1]);
    mk_sha512(mk_buf_grow(&t, DIGEST_LEN), body);
    return seal_hash(&t);
}

int lattice_seal_with(struct mk_buf *out, const struct mk_b32 *to, const struct lattice_label *l,
                      struct mk_bytes plain, const struct mk_scalar *r, const struct mk_scalar *s)
{
    struct proof p = {.base = seal_generator()};
    struct mk_buf body = {0};
    struct mk_point shared;
    struct mk_b32 u, secret;

    if (mk_point_decode(GROUP, &shared, to->b) != 0)
        return MK_EMALFORMED;
    mk_point_mul(GROUP, &shared, r, &shared);
    mk_point_encode(GROUP, secret.b, &shared);
    seal_commit(&p, r, s);
    u = seal_encode(&p.first);
    seal_cipher(&body, true, l, u.b, &secret, plain);
    p.challenge = seal_sender_challenge(&p, l, mk_buf_bytes(&body));
    seal_respond(&p, r, s);

    threshold_put_point(GROUP, out, &p.first);
    threshold_put_point(GROUP, out, &p.second);
    threshold_put_scalar(GROUP, out, &p.challenge);
    threshold_put_scalar(GROUP, out, &p.response);
    mk_buf_put(out, body.p, body.n);
    mk_buf_done(&body);
    mk_wipe(&shared, sizeof shared);
    mk_wipe(&secret, sizeof secret);
    return 0;
}

int lattice_seal(struct mk_env *e, struct mk_buf *out, const struct mk_b32 *to,
                 const struct lattice_label *l, struct mk_bytes plain)
{
    struct mk_scalar drawn[2];
    int rv;

    lattice_scalar_draw(e, &drawn[0]);
    lattice_scalar_draw(e, &drawn[1]);
    rv = lattice_seal_with(out, to, l, plain, &drawn[0], &drawn[1]);
    mk_wipe(drawn, sizeof drawn);
    return rv;
}

bool lattice_sealed_check(const struct lattice_label *l, struct mk_bytes ciphertext)
{
    struct mk_reader in = {ciphertext.p, ciphertext.n};
    struct proof p = {.base = seal_generator()};

    threshold_read_point(GROUP, &in, &p.first);
    threshold_read_point(GROUP, &in, &p.second);
    threshold_read_scalar(GROUP, &in, &p.challenge);
    threshold_read_scalar(GROUP, &in, &p.response);
    if (in.failed || in.n < MK_SEAL_MORE)
        return false;
    seal_recommit(&p);
    return seal_is_challenge(&p, seal_sender_challenge(&p, l, MK_BYTES(in.p, in.n)));
}

int lattice_open(struct mk_buf *out, const struct lattice_label *l, struct mk_bytes ciphertext,
                 const struct mk_b32 *secret)
{
    if (ciphertext.n < LATTICE_SEAL_MORE)
        return MK_EMALFORMED;
    return seal_cipher(out, false, l, ciphertext.p, secret,
                       MK_BYTES(ciphertext.p + HEADER_LEN, ciphertext.n - HEADER_LEN));
}

int lattice_pad(struct mk_buf *out, size_t size, const struct mk_type *t, const void *value)
{
    const size_t n = mk_encoded_len(t, value);

    if (n > UINT16_MAX || n + LATTICE_PAD_MORE > size)
        return MK_ELIMIT;
    mk_buf_reserve(out, size);
    mk_buf_put_u8(out, (uint8_t)n);
    mk_buf_put_u8(out, (uint8_t)(n >> 8));
    mk_encode(out, t, value);
    memset(mk_buf_grow(out, size - n - LATTICE_PAD_MORE), 0, size - n - LATTICE_PAD_MORE);
    return 0;
}

int lattice_unpad(void *ret, const struct mk_type *t, struct mk_bytes padded, struct mk_arena *a)
{
    struct mk_reader in = {padded.p, padded.n};
    const size_t low = mk_read_u8(&in), high = mk_read_u8(&in);
    const struct mk_bytes encoded = mk_read_bytes(&in, high << 8 | low);

    if (in.failed || lattice_bit_count(MK_BYTES(in.p, in.n)) > 0)
        return MK_EMALFORMED;
    return mk_decode(ret, t, encoded, a, NULL) == 0 ? 0 : MK_EMALFORMED;
}

/* --- shares ----------------------------------------------------------------------------------- */

struct mk_id lattice_heads_id(struct lattice_points heads)
{
    return mk_hash(MK_BYTES(heads.v, heads.n * POINT_LEN));
}

/** Adds up `terms` with weights that depend on all heads and shares, so that one proof about the
 * sums covers every share. False: a term is no point. */
static bool seal_weigh(struct mk_point *ret, struct lattice_points terms,
                       const struct lattice_shares *s, const struct lattice_label *l,
                       struct lattice_points heads)
{
    struct mk_buf all = {0}, t = {0};
    struct mk_point term;
    uint32_t i;

    mk_buf_put(&all, heads.v, heads.n * POINT_LEN);
    mk_buf_put(&all, s->points.v, s->points.n * POINT_LEN);
    mk_buf_put_str(&t, "lattice.rho.v1");
    lattice_context_put(&t, l, s->seat);
    mk_sha512(mk_buf_grow(&t, DIGEST_LEN), mk_buf_bytes(&all));
    *ret = (struct mk_point){{0}};
    for (i = 0; i < terms.n && mk_point_decode(GROUP, &term, terms.v[i].b) == 0; i++) {
        struct mk_scalar weight = {{0}};
        uint8_t digest[DIGEST_LEN];

        mk_buf_put_u32le(&t, i);
        mk_sha512(digest, mk_buf_bytes(&t));
        t.n -= sizeof i;
        memcpy(weight.b, digest, WEIGHT_LEN);
        threshold_add_multiple(GROUP, ret, &weight, &term);
    }
    mk_buf_done(&all);
    mk_buf_done(&t);
    return i == terms.n;
}

static struct mk_scalar seal_seat_challenge(const struct proof *p, const struct lattice_label *l,
                                            unsigned seat)
{
    const struct mk_point *points[] = {&p->first, &p->base, &p->second, &p->commitments[0],
                                       &p->commitments[1]};
    struct mk_buf t = {0};

    mk_buf_put_str(&t, "lattice.share.v1");
    lattice_context_put(&t, l, seat);
    for (size_t i = 0; i < MK_COUNT(points); i++)
        threshold_put_point(GROUP, &t, points[i]);
    return seal_hash(&t);
}

int lattice_shares_make(struct lattice_shares *ret, const struct lattice_seat *seat,
                        const struct lattice_label *l, struct lattice_points heads,
                        const struct mk_scalar *nonce, struct mk_arena *a)
{
    struct mk_b32 *points = mk_arena_take(a, heads.n * sizeof *points);
    struct lattice_shares s = {
        l->slot, lattice_heads_id(heads), (uint8_t)seat->number, {points, heads.n}};
    struct mk_scalar x;
    struct mk_point v;
    struct proof p;
    int rv = mk_scalar_decode(GROUP, &x, seat->secret);

    for (size_t i = 0; rv == 0 && i < heads.n && mk_point_decode(GROUP, &v, heads.v[i].b) == 0;
         i++) {
        mk_point_mul(GROUP, &v, &x, &v);
        points[i] = seal_encode(&v);
    }
    if (rv == 0 && !seal_weigh(&p.base, heads, &s, l, heads))
        rv = MK_EMALFORMED;
    if (rv == 0) {
        seal_commit(&p, &x, nonce);
        p.challenge = seal_seat_challenge(&p, l, s.seat);
        seal_respond(&p, &x, nonce);
        mk_scalar_encode(GROUP, s.e.b, &p.challenge);
        mk_scalar_encode(GROUP, s.z.b, &p.response);
        *ret = s;
    }
    mk_wipe(&x, sizeof x);
    return rv;
}

bool lattice_shares_verify(const struct lattice_shares *s, const struct lattice_key *k,
                           const struct lattice_label *l, struct lattice_points heads)
{
    struct proof p;

    if (s->points.n != heads.n || !seal_seat_point(&p.first, k, s->seat) ||
        mk_scalar_decode(GROUP, &p.challenge, s->e.b) != 0 ||
        mk_scalar_decode(GROUP, &p.response, s->z.b) != 0 ||
        !seal_weigh(&p.second, s->points, s, l, heads) || !seal_weigh(&p.base, heads, s, l, heads))
        return false;
    seal_recommit(&p);
    return seal_is_challenge(&p, seal_seat_challenge(&p, l, s->seat));
}

struct mk_b32 lattice_shares_combine(const struct lattice_shares *v, size_t threshold, size_t i)
{
    struct mk_point by_seat[THRESHOLD_SLOTS], secret;
    uint16_t seats = 0;

    for (const struct lattice_shares *s = v; s < v + threshold; s++) {
        if (s->seat < THRESHOLD_SLOTS && i < s->points.n &&
            mk_point_decode(GROUP, &by_seat[s->seat], s->points.v[i].b) == 0)
            seats |= THRESHOLD_ONE(s->seat);
    }
    threshold_interpolate_points(GROUP, &secret, seats, by_seat, 0);
    return seal_encode(&secret);
}
