/* spki.h - signatures under a key that comes as an X.509 SubjectPublicKeyInfo. */
#ifndef MOSAIK_SPKI_H
#define MOSAIK_SPKI_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Verifies an ECDSA signature over the SHA-256 of message; key and signature are DER.
 * MK_EINVALID: key is not an elliptic-curve key; MK_ESIGNATURE. */
MK_NODISCARD int mk_spki_ecdsa_verify(struct mk_bytes key, struct mk_bytes message,
                                      struct mk_bytes signature);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_SPKI_H */
