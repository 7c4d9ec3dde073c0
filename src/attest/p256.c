/* p256.c - see the header.
 *
 * Making a key object from scratch costs OpenSSL a fourth of a verification; copying the
 * curve from an object that has it costs a tenth of that. So one template is kept as long
 * as the process lives. A failure to allocate inside OpenSSL counts as a bad key or
 * signature: refusing is safe. */
#include "attest/p256.h"

#include "base/assert.h"
#include <mosaik/crypto.h>

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <string.h>

static EVP_PKEY *template; /* NULL when OpenSSL has no P-256 */
static CRYPTO_ONCE template_once =
    CRYPTO_ONCE_STATIC_INIT; /* verification runs on the pool's threads */

static void p256_template_make(void)
{
    OSSL_PARAM params[] = {OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME,
                                                            (char *)(uintptr_t)"prime256v1", 0),
                           OSSL_PARAM_construct_end()};
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "EC", NULL);

    if (ctx == NULL || EVP_PKEY_fromdata_init(ctx) != 1 ||
        EVP_PKEY_fromdata(ctx, &template, EVP_PKEY_KEY_PARAMETERS, params) != 1)
        template = NULL;
    EVP_PKEY_CTX_free(ctx);
}

EVP_PKEY *mk_p256_key(const uint8_t xy[64])
{
    uint8_t point[65] = {4};
    EVP_PKEY *k = EVP_PKEY_new();

    memcpy(point + 1, xy, 64);
    if (CRYPTO_THREAD_run_once(&template_once, p256_template_make) != 1 || template == NULL ||
        k == NULL || EVP_PKEY_copy_parameters(k, template) != 1 ||
        EVP_PKEY_set1_encoded_public_key(k, point, sizeof point) != 1) {
        ERR_clear_error();
        EVP_PKEY_free(k);
        return NULL;
    }
    return k;
}

void mk_p256_key_free(EVP_PKEY *k)
{
    EVP_PKEY_free(k);
}

bool mk_p256_verify_der(EVP_PKEY *k, struct mk_bytes message, struct mk_bytes signature)
{
    uint8_t digest[32];
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(k, NULL);
    bool ok;

    mk_sha256(digest, message);
    ok = ctx != NULL && EVP_PKEY_verify_init(ctx) == 1 &&
         EVP_PKEY_verify(ctx, signature.p, signature.n, digest, sizeof digest) == 1;
    EVP_PKEY_CTX_free(ctx);
    ERR_clear_error();
    return ok;
}

bool mk_p256_verify(EVP_PKEY *k, struct mk_bytes message, const uint8_t signature[64])
{
    BIGNUM *r = BN_bin2bn(signature, 32, NULL), *s = BN_bin2bn(signature + 32, 32, NULL);
    ECDSA_SIG *sig = ECDSA_SIG_new();
    uint8_t *der = NULL;
    int n = 0;
    bool ok;

    if (sig != NULL && ECDSA_SIG_set0(sig, r, s) == 1) {
        r = s = NULL; /* now sig's */
        n = i2d_ECDSA_SIG(sig, &der);
    }
    ok = n > 0 && mk_p256_verify_der(k, message, MK_BYTES(der, (size_t)n));
    OPENSSL_free(der);
    ECDSA_SIG_free(sig);
    BN_free(r);
    BN_free(s);
    ERR_clear_error();
    return ok;
}
