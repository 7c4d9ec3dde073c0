/* ed25519.h - what key.c needs from a library for Ed25519. */
#ifndef CRYPTO_ED25519_H
#define CRYPTO_ED25519_H

#include <mosaik/key.h>

struct mk_ed25519_library {
    void (*sign)(const struct mk_key *key, struct mk_bytes message, struct mk_signature *ret);
    /** Whether A is on the curve and R encodes [S]B - [k]A. The caller has checked that all three
     * are canonical, and that neither point has small order. */
    bool (*accepts)(const struct mk_peer *peer, struct mk_bytes message,
                    const struct mk_signature *sig);
};

/** s2n-bignum, or NULL if this build lacks it or this processor cannot run it. */
const struct mk_ed25519_library *mk_s2n(void);

#endif
