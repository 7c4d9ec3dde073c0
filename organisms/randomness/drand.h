/* drand.h - drand's chains: their schemes, the verification of a round, and the JSON of their HTTP
 * API. All of it is pure. */
#ifndef ORGANISMS_RANDOMNESS_DRAND_H
#define ORGANISMS_RANDOMNESS_DRAND_H

#include "threshold/bls.h"

#ifdef __cplusplus
extern "C" {
#endif

MK_BLOB_DECLARE(randomness_point) /* up to MK_POINT_LEN_MAX bytes */

/** A chain; also the params of a `threshold-bls` source. */
#define RANDOMNESS_CHAIN_TABLE(F, S)                    \
    F(S, mk_name, scheme) /* drand's name for it */     \
    F(S, randomness_point, public_key)                  \
    F(S, mk_u64, genesis) /* unix seconds of round 1 */ \
    F(S, mk_u32, period)  /* seconds */                 \
    F(S, mk_u64, first)   /* the round that stands for the module's first_round */
MK_STRUCT_DECLARE(randomness_chain, RANDOMNESS_CHAIN_TABLE)

#define RANDOMNESS_BLS_PROOF_TABLE(F, S)                                                         \
    F(S, randomness_point, signature)                                                            \
    F(S, randomness_point, previous) /* the signature before; empty unless the scheme is chained \
                                      */
MK_STRUCT_DECLARE(randomness_bls_proof, RANDOMNESS_BLS_PROOF_TABLE)

/** A chain's key, ready for use. */
struct randomness_drand {
    const struct threshold_bls *bls;
    bool chained;
    struct mk_point key;
};
/** MK_EMALFORMED: an unknown scheme, a bad key or period; MK_ENOTSUP: the build has no BLS. */
int randomness_drand_init(struct randomness_drand *ret, const struct randomness_chain *c,
                          struct mk_fault *reterr);
/** drand's name for unchained rounds in that suite; NULL: it has none. */
const char *randomness_drand_scheme(const struct threshold_bls *bls);
/** What is signed: SHA-256(previous || u64be round). */
struct mk_b32 randomness_drand_message(uint64_t round, struct mk_bytes previous);
/** The round's value, SHA-256(signature). MK_EMALFORMED or MK_ESIGNATURE, with the reason. */
MK_NODISCARD int randomness_drand_verify(const struct randomness_drand *d, struct mk_b32 *ret,
                                         uint64_t round, const struct randomness_bls_proof *proof,
                                         struct mk_fault *reterr);
/** When a round is due, in unix ms, at most INT64_MAX; and the last round that is due by then. */
uint64_t randomness_drand_time_ms(const struct randomness_chain *c, uint64_t round);
uint64_t randomness_drand_round_at(const struct randomness_chain *c, uint64_t unix_ms);

/** The League of Entropy's "default" or "quicknet", lent from a. MK_ENOTFOUND. */
int randomness_chain_known(struct randomness_chain *ret, const char *name, struct mk_arena *a);
/** Reads the answer to /info, of either version of the API; lent from a. MK_EMALFORMED. */
MK_NODISCARD int randomness_chain_parse(struct randomness_chain *ret, struct mk_bytes json,
                                        struct mk_arena *a, struct mk_fault *reterr);

struct randomness_round {
    uint64_t round;
    struct randomness_bls_proof proof;
    struct mk_bytes randomness; /* as it was stated; may be empty */
};
/** Reads one round, a list, or several in a row; lent from a. MK_EMALFORMED, also for none. */
MK_NODISCARD int randomness_rounds_parse(const struct randomness_round **ret, size_t *ret_n,
                                         struct mk_bytes json, struct mk_arena *a,
                                         struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
