/* signatures.h - a cheap stand-in for Ed25519, put in libsodium's place by the linker.
 *
 * A signature is a hash of the public key and the message. Anybody could compute one, so it is
 * sound only because the simulated liars sign with their own keys alone. */
#ifndef SIM_LIARS_SIGNATURES_H
#define SIM_LIARS_SIGNATURES_H

#include <mosaik/key.h>
#include <mosaik/records.h>

/** change: what the message stands for if it is that of a roster change, else NULL. */
typedef void signatures_cb(void *arg, const struct mk_peer *signer, struct mk_bytes message,
                           const struct mk_roster_change *change);
/** cb sees every signature that is made in this process. NULL ends it. */
void signatures_watch(signatures_cb *cb, void *arg);
/** Uses libsodium after all. Call it before anything is signed. */
void signatures_use_ed25519(void);

#endif
