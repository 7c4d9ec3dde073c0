/* frost.c - see frost.h. Section numbers are those of RFC 9591. */
#include "threshold/frost.h"

#include <mosaik/points.h>
#include <string.h>

#define FROST_SHA256_BLOCK 64u
#define FROST_FIELD_BYTES 48u /* that hash_to_field takes for secp256k1 */
#define FROST_HEAD_MAX 256u   /* of what a hash adds to its input */

const struct threshold_frost threshold_frost_ed25519 = {&mk_ed25519, "FROST-ED25519-SHA512-v1"};
const struct threshold_frost threshold_frost_secp256k1 = {&mk_secp256k1,
                                                          "FROST-secp256k1-SHA256-v1"};
const struct threshold_frost threshold_frost_bip340 = {&mk_secp256k1,
                                                       "FROST-secp256k1-SHA256-TR-v1", true};

/* --- the suites' hashes (6.1, 6.5) ------------------------------------------------------------ */

static size_t frost_digest(const struct threshold_frost *f, uint8_t ret[64], const char *label,
                           struct mk_bytes x)
{
    struct mk_buf text = {0};

    mk_buf_reserve(&text, FROST_HEAD_MAX + x.n);
    mk_buf_put_str(&text, f->name);
    mk_buf_put_str(&text, label);
    mk_buf_put(&text, x.p, x.n);
    (f->suite == &mk_ed25519 ? mk_sha512 : mk_sha256)(ret, mk_buf_bytes(&text));
    mk_buf_wipe(&text);
    return f->suite == &mk_ed25519 ? 64 : 32;
}

/* Hashes text || counter || DST || its length, and empties text. */
static void frost_expand_block(const struct threshold_frost *f, uint8_t ret[32],
                               struct mk_buf *text, uint8_t counter, const char *label)
{
    mk_buf_put_u8(text, counter);
    mk_buf_put_str(text, f->name);
    mk_buf_put_str(text, label);
    mk_buf_put_u8(text, (uint8_t)(strlen(f->name) + strlen(label)));
    mk_sha256(ret, mk_buf_bytes(text));
    mk_buf_clear(text);
}

/* expand_message_xmd of RFC 9380, for FROST_FIELD_BYTES. */
static void frost_expand(const struct threshold_frost *f, uint8_t ret[64], const char *label,
                         struct mk_bytes x)
{
    struct mk_buf text = {0};
    uint8_t first[32];

    mk_buf_reserve(&text, FROST_HEAD_MAX + x.n);
    mk_buf_put(&text, (const uint8_t[FROST_SHA256_BLOCK]){0}, FROST_SHA256_BLOCK);
    mk_buf_put(&text, x.p, x.n);
    mk_buf_put(&text, (const uint8_t[]){0, FROST_FIELD_BYTES}, 2);
    frost_expand_block(f, first, &text, 0, label);
    mk_buf_put(&text, first, sizeof first);
    frost_expand_block(f, ret, &text, 1, label);
    for (size_t i = 0; i < sizeof first; i++)
        first[i] ^= ret[i];
    mk_buf_put(&text, first, sizeof first);
    frost_expand_block(f, ret + sizeof first, &text, 2, label);
    mk_wipe(first, sizeof first);
    mk_buf_wipe(&text);
}

static void frost_scalar(const struct threshold_frost *f, struct mk_scalar *ret, const char *label,
                         struct mk_bytes x)
{
    uint8_t wide[64];

    if (f->suite == &mk_ed25519) {
        frost_digest(f, wide, label, x);
        mk_scalar_reduce(f->suite, ret, MK_BYTES(wide, sizeof wide));
    } else {
        frost_expand(f, wide, label, x);
        threshold_reduce_big_endian(f->suite, ret, MK_BYTES(wide, FROST_FIELD_BYTES));
    }
    mk_wipe(wide, sizeof wide);
}

/* A point as it stands in signatures and challenges. */
static void frost_put_point(const struct threshold_frost *f, struct mk_buf *out,
                            const uint8_t *encoded)
{
    mk_buf_put(out, encoded + f->x_only, mk_point_len(f->suite) - f->x_only);
}

static void frost_challenge(const struct threshold_frost *f, struct mk_scalar *ret,
                            const uint8_t *commitment, const uint8_t *key, struct mk_bytes message)
{
    static const char tag[] = "BIP0340/challenge";
    struct mk_buf text = {0};
    uint8_t hash[64];

    for (unsigned i = 0; f->x_only && i < 2; i++)
        mk_sha256(mk_buf_grow(&text, 32), MK_BYTES(tag, sizeof tag - 1));
    frost_put_point(f, &text, commitment);
    frost_put_point(f, &text, key);
    mk_buf_put(&text, message.p, message.n);
    if (f->x_only) {
        mk_sha256(hash, mk_buf_bytes(&text));
        threshold_reduce_big_endian(f->suite, ret, MK_BYTES(hash, 32));
    } else if (f->suite == &mk_ed25519) {
        mk_sha512(hash, mk_buf_bytes(&text));
        mk_scalar_reduce(f->suite, ret, MK_BYTES(hash, sizeof hash));
    } else {
        frost_scalar(f, ret, "chal", mk_buf_bytes(&text));
    }
    mk_buf_done(&text);
}

/* --- the two rounds (5.1, 5.2) ---------------------------------------------------------------- */

void threshold_frost_nonce(const struct threshold_frost *f, struct threshold_nonce *ret,
                           struct threshold_pair *ret_pair, const uint8_t random[64],
                           const struct mk_scalar *share)
{
    uint8_t input[32 + THRESHOLD_SCALAR_LEN];

    mk_scalar_encode(f->suite, input + 32, share);
    memcpy(input, random, 32);
    frost_scalar(f, &ret->hiding, "nonce", MK_BYTES(input, sizeof input));
    memcpy(input, random + 32, 32);
    frost_scalar(f, &ret->binding, "nonce", MK_BYTES(input, sizeof input));
    mk_wipe(input, sizeof input);
    mk_point_mul(f->suite, &ret_pair->hiding, &ret->hiding, NULL);
    mk_point_mul(f->suite, &ret_pair->binding, &ret->binding, NULL);
}

static void frost_binding_factors(struct threshold_session *s, const uint8_t *key,
                                  struct mk_bytes message, const uint8_t *pairs)
{
    const struct threshold_frost *f = s->frost;
    size_t length = 2 * mk_point_len(f->suite);
    struct mk_buf list = {0}, input = {0};
    uint8_t digest[64];

    THRESHOLD_EACH (i, s->signers) {
        threshold_put_scalar(f->suite, &list, &(struct mk_scalar){{(uint8_t)i}});
        mk_buf_put(&list, pairs, length);
        pairs += length;
    }
    if (f->x_only)
        mk_buf_put_u8(&input, THRESHOLD_SEC1_EVEN);
    frost_put_point(f, &input, key);
    mk_buf_put(&input, digest, frost_digest(f, digest, "msg", message));
    mk_buf_put(&input, digest, frost_digest(f, digest, "com", mk_buf_bytes(&list)));
    THRESHOLD_EACH (i, s->signers) {
        threshold_put_scalar(f->suite, &input, &(struct mk_scalar){{(uint8_t)i}});
        frost_scalar(f, &s->factors[i], "rho", mk_buf_bytes(&input));
        input.n -= THRESHOLD_SCALAR_LEN;
    }
    mk_buf_done(&list);
    mk_buf_done(&input);
}

static void frost_commit(struct threshold_session *s, const uint8_t *key, struct mk_bytes message,
                         const struct mk_point *commitment)
{
    const struct threshold_frost *f = s->frost;

    mk_point_encode(f->suite, s->commitment, commitment);
    frost_challenge(f, &s->challenge, s->commitment, key, message);
    s->odd_key = f->x_only && key[0] != THRESHOLD_SEC1_EVEN;
    s->odd_commitment = f->x_only && s->commitment[0] != THRESHOLD_SEC1_EVEN;
}

void threshold_frost_begin(const struct threshold_frost *f, struct threshold_session *ret,
                           const uint8_t *key, struct mk_bytes message, uint16_t signers,
                           const struct threshold_pair *pairs)
{
    struct mk_point sum = {{0}};
    struct mk_buf encoded = {0};

    *ret = (struct threshold_session){.frost = f, .signers = signers};
    THRESHOLD_EACH (i, signers) {
        threshold_put_point(f->suite, &encoded, &pairs[i].hiding);
        threshold_put_point(f->suite, &encoded, &pairs[i].binding);
    }
    frost_binding_factors(ret, key, message, encoded.p);
    mk_buf_done(&encoded);
    THRESHOLD_EACH (i, signers) {
        mk_point_add(f->suite, &sum, &sum, &pairs[i].hiding);
        threshold_add_multiple(f->suite, &sum, &ret->factors[i], &pairs[i].binding);
    }
    frost_commit(ret, key, message, &sum);
}

/* Its own term D + rho E is (d + rho e) G, and the base point has a table. */
uint16_t threshold_frost_begin_own(const struct threshold_frost *f, struct threshold_session *ret,
                                   const uint8_t *key, struct mk_bytes message, uint16_t signers,
                                   const uint8_t *pairs, unsigned i,
                                   const struct threshold_nonce *nonce)
{
    size_t length = mk_point_len(f->suite);
    struct mk_scalar own = nonce->hiding;
    struct mk_point sum, hiding, bound;
    uint16_t garbled = 0;

    *ret = (struct threshold_session){.frost = f, .signers = signers};
    frost_binding_factors(ret, key, message, pairs);
    threshold_add_product(f->suite, &own, &nonce->binding, &ret->factors[i]);
    mk_point_mul(f->suite, &sum, &own, NULL);
    mk_wipe(&own, sizeof own);
    THRESHOLD_EACH (j, signers) {
        const uint8_t *pair = pairs;

        pairs += 2 * length;
        if (j == i)
            continue;
        if (mk_point_decode(f->suite, &hiding, pair) != 0 ||
            mk_point_decode_mul(f->suite, &bound, &ret->factors[j], pair + length) != 0) {
            garbled |= THRESHOLD_ONE(j);
            continue;
        }
        mk_point_add(f->suite, &sum, &sum, &hiding);
        mk_point_add(f->suite, &sum, &sum, &bound);
    }
    frost_commit(ret, key, message, &sum);
    return garbled;
}

/* What holder i's share is multiplied by. */
static struct mk_scalar frost_weight(const struct threshold_session *s, unsigned i)
{
    struct mk_scalar weight;

    threshold_lagrange(s->frost->suite, &weight, s->signers, i);
    mk_scalar_do(s->frost->suite, &weight, &weight, '*', &s->challenge);
    if (s->odd_key)
        threshold_negate(s->frost->suite, &weight);
    return weight;
}

void threshold_frost_sign(const struct threshold_session *s, struct mk_buf *out, unsigned i,
                          const struct mk_scalar *share, struct threshold_nonce *nonce)
{
    const struct mk_suite *suite = s->frost->suite;
    struct mk_scalar partial = nonce->hiding, weight = frost_weight(s, i);

    threshold_add_product(suite, &partial, &nonce->binding, &s->factors[i]);
    mk_wipe(nonce, sizeof *nonce);
    if (s->odd_commitment)
        threshold_negate(suite, &partial);
    threshold_add_product(suite, &partial, &weight, share);
    threshold_put_scalar(suite, out, &partial);
}

/* --- aggregation (5.3) ------------------------------------------------------------------------ */

bool threshold_frost_check(const struct threshold_session *s, unsigned i, struct mk_bytes partial,
                           const struct threshold_pair *pair, const struct mk_point *public_share)
{
    const struct mk_suite *suite = s->frost->suite;
    struct mk_scalar z, weight = frost_weight(s, i);
    struct mk_point expected = pair->hiding;

    threshold_add_multiple(suite, &expected, &s->factors[i], &pair->binding);
    if (s->odd_commitment)
        mk_point_negate(suite, &expected, &expected);
    threshold_add_multiple(suite, &expected, &weight, public_share);
    return threshold_scalar(suite, &z, partial) == 0 &&
           threshold_is_logarithm(suite, &z, &expected);
}

int threshold_frost_combine(const struct threshold_session *s, struct mk_buf *out,
                            const struct mk_bytes *partials)
{
    struct mk_scalar sum = {{0}}, z;

    THRESHOLD_EACH (i, s->signers) {
        if (threshold_scalar(s->frost->suite, &z, partials[i]) != 0)
            return MK_EMALFORMED;
        mk_scalar_do(s->frost->suite, &sum, &sum, '+', &z);
    }
    frost_put_point(s->frost, out, s->commitment);
    threshold_put_scalar(s->frost->suite, out, &sum);
    return 0;
}

int threshold_frost_verify(const struct threshold_frost *f, const uint8_t *key,
                           struct mk_bytes message, struct mk_bytes signature)
{
    uint8_t commitment[MK_POINT_LEN_MAX] = {THRESHOLD_SEC1_EVEN};
    size_t n = mk_point_len(f->suite) - f->x_only;
    struct mk_point expected, point;
    struct mk_scalar z, challenge;

    if (signature.n != n + THRESHOLD_SCALAR_LEN)
        return MK_ESIGNATURE;
    if (f->suite == &mk_ed25519)
        return mk_verify((const struct mk_peer *)key, message,
                         (const struct mk_signature *)signature.p);
    memcpy(commitment + f->x_only, signature.p, n);
    if (mk_point_decode(f->suite, &expected, commitment) != 0 ||
        mk_point_decode(f->suite, &point, key) != 0 ||
        mk_scalar_decode(f->suite, &z, signature.p + n) != 0)
        return MK_ESIGNATURE;
    frost_challenge(f, &challenge, commitment, key, message);
    if (f->x_only && key[0] != THRESHOLD_SEC1_EVEN)
        threshold_negate(f->suite, &challenge);
    threshold_add_multiple(f->suite, &expected, &challenge, &point);
    return threshold_is_logarithm(f->suite, &z, &expected) ? 0 : MK_ESIGNATURE;
}
