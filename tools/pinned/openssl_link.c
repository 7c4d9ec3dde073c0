/* openssl_link.c - OpenSSL's default provider in WebAssembly, in the place of defltprov.c. It lists
 * only the algorithms that a link uses (src/net/tls.c), so that the linker drops the others. */
#include <openssl/core_dispatch.h>

#include "prov/bio.h"
#include "prov/implementations.h"
#include "prov/names.h"
#include "prov/provider_ctx.h"
#include "prov/providercommon.h"
#include "prov/seeding.h"
#include "provider_local.h"

#define ROW(name, functions) {PROV_NAMES_##name, "provider=default", ossl_##functions##_functions},
#define ROWS(rows) ((const OSSL_ALGORITHM[]){rows{NULL}})
#define PUBLIC_KEY "=der,structure=SubjectPublicKeyInfo"

static const OSSL_ALGORITHM encoders[] = {
    {PROV_NAMES_ED25519, "provider=default,output" PUBLIC_KEY,
     ossl_ed25519_to_SubjectPublicKeyInfo_der_encoder_functions},
    {NULL}};
static const OSSL_ALGORITHM decoders[] = {
    {PROV_NAMES_ED25519, "provider=default,input" PUBLIC_KEY,
     ossl_SubjectPublicKeyInfo_der_to_ed25519_decoder_functions},
    {NULL}};

/* SHA-1 only names certificates in a cache, and AES-256 serves the random generator. */
static const OSSL_ALGORITHM *const algorithms[OSSL_OP__HIGHEST + 1] = {
    [OSSL_OP_DIGEST] = ROWS(ROW(SHA1, sha1) ROW(SHA2_256, sha256) ROW(SHA2_512, sha512)),
    /* Without AES instructions only ChaCha20 runs in constant time, so a link offers no other. */
    [OSSL_OP_CIPHER] = ROWS(ROW(ChaCha20_Poly1305, chacha20_ossl_poly1305)
                                ROW(AES_256_CTR, aes256ctr) ROW(AES_256_ECB, aes256ecb)),
    [OSSL_OP_MAC] = ROWS(ROW(HMAC, hmac)),
    [OSSL_OP_KDF] = ROWS(ROW(TLS1_3_KDF, kdf_tls1_3_kdf)),
    [OSSL_OP_RAND] = ROWS(ROW(CTR_DRBG, drbg_ctr) ROW(SEED_SRC, seed_src)),
    [OSSL_OP_KEYMGMT] = ROWS(ROW(X25519, x25519_keymgmt) ROW(ED25519, ed25519_keymgmt)),
    [OSSL_OP_KEYEXCH] = ROWS(ROW(X25519, x25519_keyexch)),
    /* libssl disables Ed25519 unless it finds the name ECDSA. No key of that kind can exist here.
     */
    [OSSL_OP_SIGNATURE] = ROWS(ROW(ED25519, ed25519_signature) ROW(ECDSA, ed25519_signature)),
    [OSSL_OP_ENCODER] = encoders,
    [OSSL_OP_DECODER] = decoders,
};

static const OSSL_ALGORITHM *query(void *context, int operation, int *no_cache)
{
    *no_cache = 0;
    return operation <= OSSL_OP__HIGHEST ? algorithms[operation] : NULL;
}

static int init(const OSSL_CORE_HANDLE *handle, const OSSL_DISPATCH *in, const OSSL_DISPATCH **out,
                void **context)
{
    static const OSSL_DISPATCH functions[] = {
        {OSSL_FUNC_PROVIDER_QUERY_OPERATION, (void (*)(void))query},
        {OSSL_FUNC_PROVIDER_GET_CAPABILITIES, (void (*)(void))ossl_prov_get_capabilities},
        OSSL_DISPATCH_END};

    if (!ossl_prov_bio_from_dispatch(in) || !ossl_prov_seeding_from_dispatch(in) ||
        (*context = ossl_prov_ctx_new()) == NULL)
        return 0;
    ossl_prov_ctx_set0_handle(*context, handle);
    ossl_prov_ctx_set0_core_bio_method(*context, ossl_bio_prov_init_bio_method());
    *out = functions;
    return 1;
}

const OSSL_PROVIDER_INFO ossl_predefined_providers[] = {{"default", NULL, init, NULL, 1}, {NULL}};

/* In the place of ssl_mcnf.c: there is no configuration file. */
int ssl_ctx_system_config(SSL_CTX *context)
{
    return 1;
}
