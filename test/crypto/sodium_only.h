/* sodium_only.h - makes mk_sign() and mk_verify() call libsodium, for a test that wraps its
 * functions. Include this in one file, and link with --wrap=mk_s2n. */
#ifndef TEST_SODIUM_ONLY_H
#define TEST_SODIUM_ONLY_H

#include "crypto/ed25519.h"

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses this name */
const struct mk_ed25519_library *__wrap_mk_s2n(void);
const struct mk_ed25519_library *__wrap_mk_s2n(void)
{
    return NULL;
}
/* NOLINTEND(bugprone-reserved-identifier) */

#endif
