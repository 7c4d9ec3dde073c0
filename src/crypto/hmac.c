/* hmac.c - see the header. OpenSSL does the arithmetic; a failure can only mean that it cannot
 * allocate, and then the process has no memory either. */
#include "crypto/hmac.h"

#include "base/assert.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <sodium.h>

static const EVP_MD *hmac_digest(enum mk_sha h)
{
    switch (h) {
    case MK_SHA256:
        return EVP_sha256();
    case MK_SHA384:
        return EVP_sha384();
    case MK_SHA512:
        return EVP_sha512();
    }
    return NULL;
}

size_t mk_sha_len(enum mk_sha h)
{
    return (size_t)EVP_MD_get_size(hmac_digest(h));
}

/* OpenSSL spends most of a short HMAC on setting up, and zipnet derives a key for every pad. */
static void hmac_sha256(struct mk_bytes key, struct mk_bytes message, uint8_t *out)
{
    crypto_auth_hmacsha256_state state;

    crypto_auth_hmacsha256_init(&state, key.n > 0 ? key.p : (const uint8_t *)"", key.n);
    crypto_auth_hmacsha256_update(&state, message.p, message.n);
    crypto_auth_hmacsha256_final(&state, out);
    sodium_memzero(&state, sizeof state);
}

void mk_hmac(enum mk_sha h, struct mk_bytes key, struct mk_bytes message,
             uint8_t out[MK_SHA_LEN_MAX])
{
    unsigned n = 0;
    const uint8_t *mac;

    if (h == MK_SHA256) {
        hmac_sha256(key, message, out);
        return;
    }
    mac = HMAC(hmac_digest(h), key.p, (int)key.n, message.p, message.n, out, &n);
    MK_ASSERT(mac != NULL && n == mk_sha_len(h));
}

bool mk_hmac_check(enum mk_sha h, struct mk_bytes key, struct mk_bytes message, struct mk_bytes mac)
{
    uint8_t own[MK_SHA_LEN_MAX];
    bool good;

    mk_hmac(h, key, message, own);
    good = mac.n == mk_sha_len(h) && CRYPTO_memcmp(own, mac.p, mac.n) == 0;
    OPENSSL_cleanse(own, sizeof own);
    return good;
}
