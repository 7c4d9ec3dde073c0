/* seeded_openssl.c - OpenSSL draws the same numbers in every run of a test that links this.
 *
 * Fresh keys and ECDSA's nonces decide the bytes and lengths of certificates, and so what a sweep
 * damages. A failure that depended on them could not be replayed. */
#define OPENSSL_SUPPRESS_DEPRECATED /* the successor of RAND_METHOD takes a whole provider */
#include "prng.h"

#include <openssl/rand.h>
#include <stdatomic.h>

static int seeded_bytes(unsigned char *out, int n)
{
    static _Atomic uint64_t draws;
    struct prng p = prng_of(1, atomic_fetch_add(&draws, 1) + 1);

    for (int i = 0; i < n; i++)
        out[i] = (unsigned char)prng_next(&p);
    return 1;
}

static __attribute__((constructor)) void seeded_install(void)
{
    static const RAND_METHOD method = {.bytes = seeded_bytes};

    RAND_set_rand_method(&method);
}
