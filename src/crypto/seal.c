/* seal.c - encryption under a key that both sides have, and keys made of passwords. */
#include <mosaik/crypto.h>

#include "base/assert.h"
#include "crypto/sodium_ready.h"

#include <limits.h>
#include <openssl/evp.h>
#include <sodium.h>

static const uint8_t seal_nonce[crypto_aead_chacha20poly1305_IETF_NPUBBYTES];

_Static_assert(MK_SEAL_MORE == crypto_aead_chacha20poly1305_IETF_ABYTES, "the tag's length");

void mk_seal(struct mk_buf *out, const uint8_t key[32], struct mk_bytes data, struct mk_bytes plain)
{
    uint8_t *to = mk_buf_grow(out, plain.n + MK_SEAL_MORE);

    mk_sodium_ready();
    crypto_aead_chacha20poly1305_ietf_encrypt(to, NULL, plain.p, plain.n, data.p, data.n, NULL,
                                              seal_nonce, key);
}

int mk_unseal(struct mk_buf *out, const uint8_t key[32], struct mk_bytes data,
              struct mk_bytes sealed)
{
    uint8_t *to;

    if (sealed.n < MK_SEAL_MORE)
        return MK_EMALFORMED;
    mk_sodium_ready();
    to = mk_buf_grow(out, sealed.n - MK_SEAL_MORE);
    if (crypto_aead_chacha20poly1305_ietf_decrypt(to, NULL, NULL, sealed.p, sealed.n, data.p,
                                                  data.n, seal_nonce, key) == 0)
        return 0;
    out->n -= sealed.n - MK_SEAL_MORE;
    return MK_ESIGNATURE;
}

void mk_aes128_ctr(uint8_t *io, size_t n, const uint8_t key[16], const uint8_t counter[16])
{
    EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();

    MK_ASSERT(ctx != NULL && EVP_EncryptInit_ex(ctx, EVP_aes_128_ctr(), NULL, key, counter) == 1);
    while (n > 0) { /* OpenSSL counts in int */
        int len = n < INT_MAX / 2 ? (int)n : INT_MAX / 2 + 1, done = 0;

        MK_ASSERT(EVP_EncryptUpdate(ctx, io, &done, io, len) == 1 && done == len);
        io += len;
        n -= (size_t)len;
    }
    EVP_CIPHER_CTX_free(ctx);
}

int mk_argon2id(uint8_t ret[32], struct mk_str password, const uint8_t salt[16], uint32_t kib,
                uint32_t passes)
{
    if (kib < crypto_pwhash_argon2id_MEMLIMIT_MIN / 1024 || passes == 0)
        return MK_EINVALID;
    if (kib > MK_ARGON2_KIB_MAX || passes > MK_ARGON2_PASSES_MAX)
        return MK_ELIMIT;
    mk_sodium_ready();
    if (crypto_pwhash_argon2id(ret, 32, password.p, password.n, salt, passes, (size_t)kib * 1024,
                               crypto_pwhash_argon2id_ALG_ARGON2ID13) != 0)
        return MK_ENOMEM; /* the one thing left that can fail */
    return 0;
}

int mk_scrypt(uint8_t ret[32], struct mk_str password, struct mk_bytes salt, uint64_t n, uint64_t r,
              uint64_t p)
{
    if (n == 0 || r == 0 || p == 0)
        return MK_EINVALID;
    if (n > MK_SCRYPT_WORK_MAX / r / p)
        return MK_ELIMIT;
    if (EVP_PBE_scrypt(password.p, password.n, salt.p, salt.n, n, r, p, UINT32_MAX, ret, 32) != 1)
        return MK_EINVALID;
    return 0;
}

int mk_pbkdf2_sha256(uint8_t ret[32], struct mk_str password, struct mk_bytes salt, uint64_t rounds)
{
    if (rounds > MK_PBKDF2_ROUNDS_MAX || password.n > INT_MAX || salt.n > INT_MAX)
        return MK_ELIMIT;
    if (rounds == 0 || PKCS5_PBKDF2_HMAC(password.p, (int)password.n, salt.p, (int)salt.n,
                                         (int)rounds, EVP_sha256(), 32, ret) != 1)
        return MK_EINVALID;
    return 0;
}
