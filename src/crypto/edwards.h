/* edwards.h - encoded points of edwards25519, with the identity as a point like any other. */
#ifndef CRYPTO_EDWARDS_H
#define CRYPTO_EDWARDS_H

#include <mosaik/bytes.h>

extern const uint8_t mk_edwards_identity[32];
/** Of any two points of the curve; ret may be one of them. */
void mk_edwards_add(uint8_t ret[32], const uint8_t a[32], const uint8_t b[32]);
/** Of a point of the prime-order subgroup, or NULL for the base point; ret is not p. */
void mk_edwards_mul(uint8_t ret[32], const uint8_t k[32], const uint8_t *p);
/** The k of an Ed25519 signature: SHA-512(R || A || message) modulo the group order. */
void mk_edwards_challenge(uint8_t ret[32], const uint8_t r[32], const uint8_t a[32],
                          struct mk_bytes message);

#endif
