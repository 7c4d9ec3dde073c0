/* ledger.h - adds up what lattices pay out, and credits routed legs to their origin (README.md). */
#ifndef ORGANISMS_LEDGER_H
#define ORGANISMS_LEDGER_H

#include "span/lattices.h"
#include "tally/tally.h"

#ifdef __cplusplus
extern "C" {
#endif

#define LEDGER_LANDED_MAX 8u /* legs of one intent */

MK_SEQ_DECLARE(ledger_signers, lattice_address) /* sorted */
#define LEDGER_CONTENT_TABLE(F, S) \
    SOCIETY_LATTICES_TABLE(F, S)   \
    F(S, mk_u8, threshold)         \
    F(S, ledger_signers, signers) /* none: it reads no credits */
MK_STRUCT_DECLARE(ledger_content, LEDGER_CONTENT_TABLE)
/** Its signers, as tally's contracts take them; lent. */
struct tally_signers ledger_signers_of(const struct ledger_content *c);

#define LEDGER_SHARE_TABLE(F, S)   \
    F(S, lattice_address, account) \
    F(S, mk_u128, amount) /* wei */
MK_STRUCT_DECLARE(ledger_share, LEDGER_SHARE_TABLE)
MK_SEQ_DECLARE(ledger_shares, ledger_share) /* sorted by account */

/** The value of the map `shared`, by struct society_at. */
#define LEDGER_SHARED_TABLE(F, S) \
    F(S, mk_u64, seq)             \
    F(S, ledger_shares, shares)   \
    F(S, mk_evidence_pointer, of) /* the last refund or credits that were booked here */
MK_STRUCT_DECLARE(ledger_shared, LEDGER_SHARED_TABLE)

/** The key and the value of the map `balances`. Each lattice's chain has its own money. */
#define LEDGER_ACCOUNT_TABLE(F, S) \
    F(S, mk_member_id, member)     \
    F(S, lattice_address, account)
MK_STRUCT_DECLARE(ledger_account, LEDGER_ACCOUNT_TABLE)
#define LEDGER_BALANCE_TABLE(F, S) \
    F(S, mk_u64, seq)              \
    F(S, mk_u128, amount)
MK_STRUCT_DECLARE(ledger_balance, LEDGER_BALANCE_TABLE)

#define LEDGER_LANDED_TABLE(F, S)                           \
    F(S, society_at, at) /* whose block has it */           \
    F(S, lattice_hash, tx)                                  \
    F(S, mk_u128, amount)                                   \
    F(S, mk_evidence_pointer, of) /* the tally's credits */ \
    F(S, mk_u64, attestation)     /* its index; 0 until that is signed */
MK_STRUCT_DECLARE(ledger_landed, LEDGER_LANDED_TABLE)
MK_SEQ_DECLARE(ledger_landings, ledger_landed)
/** The value of the map `intents`, by an intent's id. */
#define LEDGER_INTENT_TABLE(F, S)                          \
    F(S, mk_u64, seq)                                      \
    F(S, lattice_origin, origin)                           \
    F(S, mk_bool, complete) /* all its legs have landed */ \
    F(S, ledger_landings, landed)
MK_STRUCT_DECLARE(ledger_intent, LEDGER_INTENT_TABLE)

/** An item of `attestations`: all that the escrow of the lattice `member` wants to see. */
#define LEDGER_ATTESTATION_TABLE(F, S) \
    F(S, mk_u64, seq)                  \
    F(S, mk_member_id, member)         \
    F(S, tally_release, release)       \
    F(S, mk_evidence_pointer, of)      \
    F(S, tally_signatures, signatures) /* the ledger's, by signer */
MK_STRUCT_DECLARE(ledger_attestation, LEDGER_ATTESTATION_TABLE)

/** The ledger's own command, which travels through span_own_put(). */
#define LEDGER_ATTEST_TABLE(F, S) \
    F(S, society_at, at)          \
    F(S, lattice_ecdsa, signature) /* of tally_release_digest() */
MK_STRUCT_DECLARE(ledger_attest, LEDGER_ATTEST_TABLE)
#define LEDGER_COMMAND_TABLE(F, S) F(S, Attest, 0, ledger_attest, attest) /* revision 1 */
MK_ENUM_DECLARE(ledger_command, LEDGER_COMMAND_TABLE)

enum { LEDGER_SHARED, LEDGER_BALANCES, LEDGER_SURFACES };
extern const struct mk_surface_spec ledger_surfaces[LEDGER_SURFACES];
/** The same, and then those that revisions added. */
enum { LEDGER_INTENTS = LEDGER_SURFACES, LEDGER_ATTESTATIONS, LEDGER_ALL_SURFACES };
extern const struct mk_surface_spec ledger_all_surfaces[LEDGER_ALL_SURFACES];
extern const struct coa_service ledger_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_LEDGER_H */
