/* digest.c - hashes and what is made of them alone.
 *
 * SHA-2 is OpenSSL's, which uses the processor's instructions for it. Its algorithms are looked up
 * by name; that costs more than hashing a block, so each is looked up once and kept. */
#include <mosaik/crypto.h>
#include <mosaik/sha384.h>

#include "base/assert.h"
#include "crypto/hmac.h"

#include <openssl/evp.h>
#include <stdatomic.h>
#include <string.h>

#define DIGEST_TAG_MAX 64u

static void digest_compute(_Atomic(EVP_MD *) *kept, const char *name, uint8_t *ret,
                           struct mk_bytes x)
{
    EVP_MD *md = atomic_load_explicit(kept, memory_order_acquire), *other = NULL;

    if (md == NULL) {
        md = EVP_MD_fetch(NULL, name, NULL);
        if (!atomic_compare_exchange_strong(kept, &other, md)) { /* another thread was first */
            EVP_MD_free(md);
            md = other;
        }
    }
    MK_ASSERT(md != NULL && EVP_Digest(x.p, x.n, ret, NULL, md, NULL) == 1);
}

void mk_sha1(uint8_t ret[20], struct mk_bytes x)
{
    static _Atomic(EVP_MD *) kept;

    digest_compute(&kept, "SHA1", ret, x);
}

void mk_sha256(uint8_t ret[32], struct mk_bytes x)
{
    static _Atomic(EVP_MD *) kept;

    digest_compute(&kept, "SHA256", ret, x);
}

void mk_sha384(uint8_t ret[48], struct mk_bytes x)
{
    static _Atomic(EVP_MD *) kept;

    digest_compute(&kept, "SHA384", ret, x);
}

void mk_sha512(uint8_t ret[64], struct mk_bytes x)
{
    static _Atomic(EVP_MD *) kept;

    digest_compute(&kept, "SHA512", ret, x);
}

void mk_hmac_sha256(uint8_t ret[32], struct mk_bytes key, struct mk_bytes x)
{
    uint8_t mac[MK_SHA_LEN_MAX];

    mk_hmac(MK_SHA256, key, x, mac);
    memcpy(ret, mac, 32);
    mk_wipe(mac, sizeof mac);
}

void mk_hkdf_sha256(uint8_t *ret, size_t n, struct mk_bytes secret, struct mk_bytes salt,
                    struct mk_bytes info)
{
    static const uint8_t no_salt[32];
    struct mk_buf block = {0};
    uint8_t prk[32], t[32];

    MK_ASSERT(n <= 255 * sizeof t);
    mk_hmac_sha256(prk, salt.n > 0 ? salt : MK_BYTES(no_salt, sizeof no_salt), secret);
    mk_buf_reserve(&block, sizeof t + info.n + 1); /* so that growing leaves no copy */
    for (uint8_t i = 1; n > 0; i++) {
        size_t len = n < sizeof t ? n : sizeof t;

        mk_buf_put(&block, info.p, info.n);
        mk_buf_put_u8(&block, i);
        mk_hmac_sha256(t, MK_BYTES(prk, sizeof prk), mk_buf_bytes(&block));
        memcpy(ret, t, len);
        ret += len;
        n -= len;
        mk_buf_clear(&block);
        mk_buf_put(&block, t, sizeof t);
    }
    mk_buf_wipe(&block);
    mk_wipe(prk, sizeof prk);
    mk_wipe(t, sizeof t);
}

struct mk_id mk_tagged(const char *tag, const struct mk_bytes *parts, size_t n)
{
    size_t len = strlen(tag);
    struct mk_hasher h;

    MK_ASSERT(len <= DIGEST_TAG_MAX);
    mk_hasher_init(&h);
    mk_hasher_put_u64le(&h, len + 2);
    mk_hasher_put(&h, tag, len);
    mk_hasher_put(&h, "|\x01", 2);
    for (size_t i = 0; i < n; i++) {
        mk_hasher_put_u64le(&h, parts[i].n);
        mk_hasher_put(&h, parts[i].p, parts[i].n);
    }
    return mk_hasher_end(&h);
}
