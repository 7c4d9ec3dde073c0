/* randomness.h - the Randomness module: a value for each round, verified before it is committed.
 *
 * A consumer first fixes a round whose value does not exist yet, then waits for it, and derives its
 * own draw with coa_draw() of coalition/identity.h:
 *
 *     randomness_position_wait(bond, &now, 10000, &fault);
 *     ... publish now.round + 2 to whoever relies on the draw ...
 *     randomness_tick_wait(bond, &tick, now.round + 2, 60000, &arena, &fault); */
#ifndef ORGANISMS_RANDOMNESS_H
#define ORGANISMS_RANDOMNESS_H

#include "compute/card.h"
#include "randomness/drand.h"

#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

#define RANDOMNESS_SKIP_PERIODS 10u /* after so many, a round may be skipped */
#define RANDOMNESS_PROOF_MAX (56u << 10)

MK_BLOB_DECLARE(randomness_proof)

#define RANDOMNESS_TICK_TABLE(F, S)                                \
    F(S, mk_u64, round) /* ascending; a missing one was skipped */ \
    F(S, mk_member_id, provider)                                   \
    F(S, mk_b32, value)                                            \
    F(S, randomness_proof, proof)                                  \
    F(S, mk_u64, committed_at) /* machine time, unix ms */
MK_STRUCT_DECLARE(randomness_tick, RANDOMNESS_TICK_TABLE)

/** The params of a `tdx-attested` source; its proof is a quote. */
#define RANDOMNESS_ENCLAVE_TABLE(F, S)  \
    F(S, mk_measurements, measurements) \
    F(S, mk_blob, root) /* a certificate; empty: Intel's */
MK_STRUCT_DECLARE(randomness_enclave, RANDOMNESS_ENCLAVE_TABLE)

/** The params of an `external` source; its proof is pc(Exhibit) of that module's same round. */
#define RANDOMNESS_EXTERNAL_TABLE(F, S) \
    F(S, mk_id, module)                 \
    F(S, mk_roster, roster)
MK_STRUCT_DECLARE(randomness_external, RANDOMNESS_EXTERNAL_TABLE)

#define RANDOMNESS_COMMIT_TABLE(F, S) \
    F(S, mk_u64, round)               \
    F(S, mk_b32, value)               \
    F(S, randomness_proof, proof)
MK_STRUCT_DECLARE(randomness_commit, RANDOMNESS_COMMIT_TABLE)
#define RANDOMNESS_NUMBER_TABLE(F, S) F(S, mk_u64, round)
MK_STRUCT_DECLARE(randomness_number, RANDOMNESS_NUMBER_TABLE)
#define RANDOMNESS_COMMAND_TABLE(F, S)               \
    F(S, RegisterProvider, 0, compute_card, card)    \
    F(S, CommitBeacon, 1, randomness_commit, commit) \
    F(S, Skipped, 2, randomness_number, skipped)
MK_ENUM_DECLARE(randomness_command, RANDOMNESS_COMMAND_TABLE)

/** The answer to the empty query. */
#define RANDOMNESS_POSITION_TABLE(F, S)                          \
    F(S, mk_u64, round)      /* the open one */                  \
    F(S, mk_b32, previous)   /* the last value; zero at first */ \
    F(S, mk_u64, skipped)    /* rounds so far */                 \
    F(S, mk_u64, time_ms)    /* machine time */                  \
    F(S, mk_u64, skip_at_ms) /* from when it may be skipped; 0: not fixed yet */
MK_STRUCT_DECLARE(randomness_position, RANDOMNESS_POSITION_TABLE)

enum { RANDOMNESS_BEACON, RANDOMNESS_PROVIDERS, RANDOMNESS_SURFACES };
extern const struct mk_surface_spec randomness_surfaces[RANDOMNESS_SURFACES];
extern const struct coa_service randomness_service;

/** Asks where the module stands. Blocks, and fails as mk_query_wait(). */
int randomness_position_wait(struct mk_bond *b, struct randomness_position *ret,
                             uint32_t timeout_ms, struct mk_fault *reterr);
/** Blocks for the certified tick of a round, lent from a; timeout_ms bounds the wait for each tick
 * on the way. MK_ENOTFOUND: it was skipped, or is not retained any more; MK_ETIMEDOUT. */
int randomness_tick_wait(struct mk_bond *b, struct randomness_tick *ret, uint64_t round,
                         uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr);
/** A draw as a number below `bound` (at least 1): little-endian, modulo it. The bias is under
 * 2^-192. */
uint64_t randomness_below(const struct mk_id *draw, uint64_t bound);

#ifdef __cplusplus
}
#endif

#endif
