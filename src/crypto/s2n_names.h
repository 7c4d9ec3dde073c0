/* s2n_names.h - s2n-bignum's functions get our prefix, so a program may also link AWS-LC. */
#ifndef CRYPTO_S2N_NAMES_H
#define CRYPTO_S2N_NAMES_H

#define bignum_madd_n25519 mk_bignum_madd_n25519
#define bignum_mod_n25519 mk_bignum_mod_n25519
#define bignum_neg_p25519 mk_bignum_neg_p25519
#define edwards25519_decode mk_edwards25519_decode
#define edwards25519_encode mk_edwards25519_encode
#define edwards25519_scalarmulbase mk_edwards25519_scalarmulbase
#define edwards25519_scalarmuldouble mk_edwards25519_scalarmuldouble

#endif
