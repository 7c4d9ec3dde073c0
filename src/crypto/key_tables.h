/* key_tables.h - tables (comb.h) of the Ed25519 keys that this process verifies most often: those
 * of members and of steady writers.
 *
 * A table evaluates the same equation as libsodium, for one signature at a time, so it changes no
 * verdict. Any thread may call these. */
#ifndef CRYPTO_KEY_TABLES_H
#define CRYPTO_KEY_TABLES_H

#include <mosaik/id.h>

#define MK_KEY_TABLES_MAX 256u
/* Good signatures that earn a key its table, which costs about as much as two of them. */
#define MK_KEY_TABLES_AFTER 16u

/** True only if R is the encoding of [S]B - [k]A. False says nothing: there may be no table. */
bool mk_key_tables_accept(const struct mk_peer *peer, struct mk_bytes message,
                          const struct mk_signature *sig);
/** A signature of this key was found good without a table. */
void mk_key_tables_count(const struct mk_peer *peer);

#endif
