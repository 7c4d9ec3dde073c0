/* s2n.c - the steps of RFC 8032, sections 5.1.6 and 5.1.7, on s2n-bignum's arithmetic.
 *
 * The calls are those that AWS-LC makes. Numbers are arrays of 64-bit words, which on x86-64 have
 * the byte order of Ed25519. A point is x followed by y. */
#include "crypto/ed25519.h"

#ifdef MK_HAVE_S2N

#include "crypto/s2n_names.h"

#include <cpuid.h>
#include <s2n-bignum.h>
#include <sodium.h>
#include <stdatomic.h>
#include <string.h>

/* More than signing uses. */
#define S2N_STACK_BYTES 4096u
#define S2N_DECODED_KEYS 512u

/* Decoding the public key is nearly a tenth of a verification, and most signers sign again. */
struct s2n_decoded {
    atomic_bool locked;
    bool is_valid;
    struct mk_peer peer;
    uint64_t point[8];
};

static struct s2n_decoded s2n_decoded[S2N_DECODED_KEYS];

/* SHA-512(a || b || message) modulo the group order. */
static void s2n_hash(uint64_t ret[4], struct mk_bytes a, struct mk_bytes b, struct mk_bytes message)
{
    crypto_hash_sha512_state h;
    uint64_t hash[8];

    crypto_hash_sha512_init(&h);
    crypto_hash_sha512_update(&h, a.p, a.n);
    crypto_hash_sha512_update(&h, b.p, b.n);
    crypto_hash_sha512_update(&h, message.p, message.n);
    crypto_hash_sha512_final(&h, (uint8_t *)hash);
    bignum_mod_n25519(ret, 8, hash);
}

__attribute__((noinline)) static void
s2n_sign_unwiped(const struct mk_key *key, struct mk_bytes message, struct mk_signature *ret)
{
    uint64_t expanded[8], nonce[4], point[8], k[4], s[4];
    uint8_t *bytes = (uint8_t *)expanded, r[32];

    crypto_hash_sha512(bytes, key->secret, 32);
    bytes[0] &= 0xf8;
    bytes[31] = (bytes[31] & 0x7f) | 0x40;
    s2n_hash(nonce, MK_BYTES(bytes + 32, 32), MK_BYTES(NULL, 0), message);
    edwards25519_scalarmulbase(point, nonce);
    edwards25519_encode(r, point);
    /* Not key->peer, which a caller may change: one nonce with two challenges reveals the key. */
    s2n_hash(k, MK_BYTES(r, sizeof r), MK_BYTES(key->secret + 32, 32), message);
    bignum_madd_n25519(s, k, expanded, nonce);
    memcpy(ret->b, r, sizeof r);
    memcpy(ret->b + sizeof r, s, sizeof s);
}

/* The assembly leaves the nonce in its frames, so wiping our own variables would not suffice.
 * sodium_stackzero() does nothing in some builds of libsodium. */
__attribute__((noinline, no_sanitize_address)) static void s2n_wipe_stack(void)
{
    uint8_t frames[S2N_STACK_BYTES];

    sodium_memzero(frames, sizeof frames);
}

static void s2n_sign(const struct mk_key *key, struct mk_bytes message, struct mk_signature *ret)
{
    s2n_sign_unwiped(key, message, ret);
    s2n_wipe_stack();
}

/* false: the key is not on the curve. A thread that finds the entry locked goes on without it. */
static bool s2n_decode(uint64_t ret[8], const struct mk_peer *peer)
{
    struct s2n_decoded *d = &s2n_decoded[(peer->b[0] << 8 | peer->b[1]) % S2N_DECODED_KEYS];
    bool is_valid;

    if (atomic_exchange_explicit(&d->locked, true, memory_order_acquire))
        return edwards25519_decode(ret, peer->b) == 0;
    if (!d->is_valid || memcmp(d->peer.b, peer->b, sizeof peer->b) != 0) {
        d->peer = *peer;
        d->is_valid = edwards25519_decode(d->point, d->peer.b) == 0;
    }
    is_valid = d->is_valid;
    memcpy(ret, d->point, sizeof d->point);
    atomic_store_explicit(&d->locked, false, memory_order_release);
    return is_valid;
}

static bool s2n_accepts(const struct mk_peer *peer, struct mk_bytes message,
                        const struct mk_signature *sig)
{
    uint64_t a[8], k[4], s[4], point[8];
    uint8_t r[32];

    if (!s2n_decode(a, peer))
        return false;
    s2n_hash(k, MK_BYTES(sig->b, sizeof r), MK_BYTES(peer->b, sizeof peer->b), message);
    memcpy(s, sig->b + sizeof r, sizeof s);
    /* Negating k instead would be wrong for a key outside the prime-order subgroup. */
    bignum_neg_p25519(a, a);
    edwards25519_scalarmuldouble(point, k, a, s);
    edwards25519_encode(r, point);
    return memcmp(r, sig->b, sizeof r) == 0;
}

static bool s2n_can_run(void)
{
    const unsigned needed = bit_BMI2 | bit_ADX;
    unsigned eax, ebx, ecx, edx;

    return __get_cpuid_count(7, 0, &eax, &ebx, &ecx, &edx) && (ebx & needed) == needed;
}

const struct mk_ed25519_library *mk_s2n(void)
{
    static const struct mk_ed25519_library library = {s2n_sign, s2n_accepts};
    enum { UNKNOWN, SUPPORTED, UNSUPPORTED };
    static atomic_int processor; /* CPUID is slow in a virtual machine */

    if (processor == UNKNOWN)
        processor = s2n_can_run() ? SUPPORTED : UNSUPPORTED;
    return processor == SUPPORTED ? &library : NULL;
}

#else

const struct mk_ed25519_library *mk_s2n(void)
{
    return NULL;
}

#endif
