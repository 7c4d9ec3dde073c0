/* ecdsa.h - verifies ECDSA signatures on a digest. */
#ifndef INTERNAL_ECDSA_H
#define INTERNAL_ECDSA_H

#include <mosaik/bytes.h>

/** coa_verify_secp256k1() of coalition/crypto.h. */
[[nodiscard]] bool mk_secp256k1_verify(struct mk_bytes signer, const uint8_t digest[32],
                                       struct mk_bytes signature);

#endif
