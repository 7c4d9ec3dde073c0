/* signatures.c - see signatures.h. */
#include "signatures.h"
#include "../../crypto/sodium_only.h"
#include "collections/certificate.h"

#include <string.h>

#define SIGNATURE_BYTES 64u
#define SEED_BYTES 32u /* of a secret key; the public key follows */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
int __real_crypto_sign_detached(uint8_t *sig, unsigned long long *ret_n, const uint8_t *m,
                                unsigned long long n, const uint8_t *secret);
int __wrap_crypto_sign_detached(uint8_t *sig, unsigned long long *ret_n, const uint8_t *m,
                                unsigned long long n, const uint8_t *secret);
int __real_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *public_key);
int __wrap_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *public_key);
void __real_mk_roster_change_message(struct mk_buf *out, const struct mk_roster_change *change);
void __wrap_mk_roster_change_message(struct mk_buf *out, const struct mk_roster_change *change);

static signatures_cb *watcher;
static void *watcher_arg;
static bool ed25519;
/* The message of a change is only its hash. A signer makes it just before it signs. */
static const struct mk_roster_change *last_change;
static struct mk_id last_change_message;

void signatures_watch(signatures_cb *cb, void *arg)
{
    watcher = cb;
    watcher_arg = arg;
}

void signatures_use_ed25519(void)
{
    ed25519 = true;
}

/* In the form that mk_verify() wants of a point and a scalar. */
static void cheap_signature(uint8_t ret[SIGNATURE_BYTES], const uint8_t *public_key,
                            struct mk_bytes message)
{
    const struct mk_bytes parts[] = {MK_BYTES(public_key, sizeof(struct mk_peer)), message};
    struct mk_id hash = mk_hash_many(parts, MK_COUNT(parts));

    hash.b[sizeof hash.b - 1] = 1;
    memcpy(ret, hash.b, sizeof hash.b);
    memcpy(ret + sizeof hash.b, hash.b, sizeof hash.b);
}

int __wrap_crypto_sign_detached(uint8_t *sig, unsigned long long *ret_n, const uint8_t *m,
                                unsigned long long n, const uint8_t *secret)
{
    struct mk_id hash = mk_hash(MK_BYTES(m, n));
    struct mk_peer signer;

    memcpy(signer.b, secret + SEED_BYTES, sizeof signer.b);
    if (watcher != NULL)
        watcher(watcher_arg, &signer, MK_BYTES(m, n),
                mk_id_eq(&hash, &last_change_message) ? last_change : NULL);
    if (ed25519)
        return __real_crypto_sign_detached(sig, ret_n, m, n, secret);
    cheap_signature(sig, signer.b, MK_BYTES(m, n));
    return 0;
}

int __wrap_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *public_key)
{
    uint8_t want[SIGNATURE_BYTES];

    if (ed25519)
        return __real_crypto_sign_verify_detached(sig, m, n, public_key);
    cheap_signature(want, public_key, MK_BYTES(m, n));
    return memcmp(sig, want, sizeof want) == 0 ? 0 : -1;
}

void __wrap_mk_roster_change_message(struct mk_buf *out, const struct mk_roster_change *change)
{
    size_t from = out->n;

    __real_mk_roster_change_message(out, change);
    last_change = change;
    last_change_message = mk_hash(MK_BYTES(out->p + from, out->n - from));
}
/* NOLINTEND(bugprone-reserved-identifier) */
