/* p256.h - ECDSA P-256 with SHA-256 through OpenSSL. */
#ifndef ATTEST_P256_H
#define ATTEST_P256_H

#include <mosaik/bytes.h>
#include <stdbool.h>

struct evp_pkey_st;

/** A key from x || y; given, NULL when it is no point of the curve. */
struct evp_pkey_st *mk_p256_key(const uint8_t xy[64]);
void mk_p256_key_free(struct evp_pkey_st *k); /* NULL is fine */

/** A signature in DER (SEQUENCE of r and s) over message. */
[[nodiscard]] bool mk_p256_verify_der(struct evp_pkey_st *k, struct mk_bytes message,
                                      struct mk_bytes signature);
/** A signature r || s. */
[[nodiscard]] bool mk_p256_verify(struct evp_pkey_st *k, struct mk_bytes message,
                                  const uint8_t signature[64]);

#endif /* ATTEST_P256_H */
