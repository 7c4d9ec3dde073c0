/* verified.h - this process's recent verdicts on Ed25519 signatures, so that mk_verify() does
 * not verify one twice. Many readers of one committee get the same certificate, and a member meets
 * a signature first in a message and again in its log.
 *
 * It changes no verdict. A name covers all that a verdict depends on, and only the verifier's own
 * verdicts are added, and no signature that was just made. So members that share
 * a process, as in the simulator, each get the answer that they would get alone.
 *
 * Any thread may call these. */
#ifndef CRYPTO_VERIFIED_H
#define CRYPTO_VERIFIED_H

#include <mosaik/id.h>

#define MK_VERIFIED_MAX 4096u /* names; a new one displaces an old one */

/** A collision-resistant hash of the three. */
struct mk_id mk_verified_name(const struct mk_peer *peer, struct mk_bytes message,
                              const struct mk_signature *sig);
/** True only for a name that was added. False says nothing. */
bool mk_verified_find(const struct mk_id *name, bool *ret_good);
void mk_verified_add(const struct mk_id *name, bool is_good);

#endif /* CRYPTO_VERIFIED_H */
