/* primitives.c - what crypto.h can compute of lattice.json, oracle.json and bridge.json. Where a
 * digest is a service's to make, it is taken from the file, and its inputs stay not judged. */
#include "judge.h"

#include <mosaik/base64.h>

#include <mosaik/crypto.h>
#include <string.h>

#define PRIMITIVES_PAD_TAG 16u
#define PRIMITIVES_PAD_MAX (64u << 20)

static struct mk_id primitives_x25519(struct judge *j, json_t *c, const char *result,
                                      const char *secret, const char *theirs)
{
    struct mk_id got;

    if (mk_x25519(got.b, judge_id(j, c, secret)->b, theirs ? judge_id(j, c, theirs)->b : NULL) != 0)
        judge_stop(j, c, theirs, "it is of small order");
    judge_same_id(j, c, result, got);
    return got;
}

static void primitives_key_stream(struct judge *j, json_t *c, const uint8_t key[16], uint64_t slot,
                                  size_t n)
{
    uint8_t *stream = mk_arena_take(judge_arena(j), n + 1);
    struct mk_buf *counter = judge_buf(j);
    struct mk_id hash;

    mk_buf_put_u64le(counter, slot);
    mk_buf_put_u64le(counter, 0);
    mk_aes128_ctr(stream, n, key, counter->p);
    mk_sha256(hash.b, MK_BYTES(stream, n));
    judge_same_integer(j, c, "bytes", n);
    judge_same_bytes(j, c, "first", MK_BYTES(stream, n < 32 ? n : 32));
    judge_same_id(j, c, "sha256", hash);
}

static void primitives_pad(struct judge *j, json_t *c)
{
    struct mk_id shared = primitives_x25519(j, c, "shared", "client_secret", "server"), prk;
    uint32_t width = judge_unsigned(j, c, "payload", PRIMITIVES_PAD_MAX) + PRIMITIVES_PAD_TAG;
    uint32_t places = judge_unsigned(j, c, "places", PRIMITIVES_PAD_MAX / width);
    uint64_t slot = judge_unsigned(j, c, "slot", UINT64_MAX);
    struct mk_buf *salt = judge_buf(j);
    uint8_t key[16];

    primitives_x25519(j, c, "client", "client_secret", NULL);
    primitives_x25519(j, c, "server", "server_secret", NULL);
    mk_buf_put_u32le(salt, 1);
    mk_buf_put_u32le(salt, places);
    mk_buf_put_u32le(salt, width);
    mk_buf_put_u32le(salt, PRIMITIVES_PAD_TAG);
    mk_buf_put_u64le(salt, slot);
    mk_buf_put(salt, judge_id(j, c, "round"), 32);
    judge_same_bytes(j, c, "salt", mk_buf_bytes(salt));
    mk_hmac_sha256(prk.b, mk_buf_bytes(salt), MK_ID_BYTES(&shared));
    judge_same_id(j, c, "prk", prk);
    mk_hkdf_sha256(key, 16, MK_ID_BYTES(&shared), mk_buf_bytes(salt),
                   MK_BYTES("zipnet/pad/v1", 13));
    judge_same_bytes(j, c, "key", MK_BYTES(key, 16));
    primitives_key_stream(j, judge_at(j, c, "pad"), key, slot, places * width);
}

static void primitives_gbar(struct judge *j, json_t *c)
{
    uint8_t b[64];
    struct mk_point p = {0};

    mk_sha512(b, MK_BYTES("lattice.gbar.v1", 15));
    mk_point_of_hash(&mk_ristretto255, &p, MK_BYTES(b, 64), NULL);
    mk_point_encode(&mk_ristretto255, b, &p);
    judge_same_bytes(j, c, NULL, MK_BYTES(b, 32));
}

static void primitives_recover(struct judge *j, json_t *c, const char *address,
                               const struct mk_id *digest, const uint8_t signature[65])
{
    uint8_t who[20];

    if (mk_evm_recover(who, digest->b, signature) != 0)
        judge_stop(j, c, "signature", "no address can be recovered");
    judge_same_bytes(j, c, address, MK_BYTES(who, sizeof who));
}

static void primitives_sign(struct judge *j, json_t *c, const char *address,
                            const struct mk_id *digest)
{
    uint8_t signature[65];

    mk_evm_sign(signature, judge_id(j, c, "secret")->b, digest->b);
    judge_same_bytes(j, c, "signature", MK_BYTES(signature, sizeof signature));
    primitives_recover(j, c, address, digest, signature);
}

static void primitives_ack(struct judge *j, json_t *c)
{
    primitives_sign(j, c, "proposer", judge_id(j, c, "digest"));
}

static void primitives_refund(struct judge *j, json_t *c)
{
    for (size_t i = 0; i < json_array_size(judge_list(j, c, "signers")); i++)
        primitives_sign(j, judge_item(j, c, "signers", i), "address", judge_id(j, c, "digest"));
}

static void primitives_report(struct judge *j, json_t *c)
{
    uint8_t signature[65];

    memcpy(signature, judge_fixed(j, c, "signature", 64), 64);
    signature[64] = (uint8_t)judge_unsigned(j, c, "v", UINT8_MAX);
    primitives_recover(j, c, "address", judge_id(j, c, "digest"), signature);
}

/* The form holds "assertion=HEADER.CLAIMS.SIGNATURE". */
static void primitives_assertion(struct judge *j, json_t *c)
{
    const char *token = strstr(judge_text(j, c, "token_form").p, "assertion="), *dot, *end;
    struct mk_str pem = judge_text(j, c, "private_key");
    struct mk_buf *raw = judge_buf(j), *text = judge_buf(j);
    struct mk_fault f;

    token = token != NULL ? token + strlen("assertion=") : "";
    end = strchrnul(token, '&');
    dot = memrchr(token, '.', (size_t)(end - token));
    if (dot == NULL)
        judge_stop(j, c, "token_form", "it holds no assertion");
    if (mk_rs256_sign(raw, MK_BYTES(pem.p, pem.n), MK_BYTES(token, (size_t)(dot - token)), &f) != 0)
        judge_stop(j, c, "private_key", "%s", f.text);
    mk_base64url_put(text, mk_buf_bytes(raw));
    if (!mk_bytes_eq(mk_buf_bytes(text), MK_BYTES(dot + 1, (size_t)(end - dot - 1))))
        judge_differs(j, c, "token_form", "the code signs it with %.*s", (int)text->n, text->p);
}

JUDGE_SECTION("pad", NULL, primitives_pad)
JUDGE_SECTION("unseal.gbar", NULL, primitives_gbar)
JUDGE_SECTION("ack", NULL, primitives_ack)
JUDGE_SECTION("refund", NULL, primitives_refund)
JUDGE_SECTION("digests.evm", NULL, primitives_report)
JUDGE_SECTION("gcp", NULL, primitives_assertion)
