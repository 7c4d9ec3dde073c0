/* ledger.h - adds up what lattices pay out (README.md). Its content is a struct society_lattices.
 */
#ifndef ORGANISMS_LEDGER_H
#define ORGANISMS_LEDGER_H

#include "society/lattices.h"
#include "tally/tally.h"

#ifdef __cplusplus
extern "C" {
#endif

#define LEDGER_SHARE_TABLE(F, S)   \
    F(S, lattice_address, account) \
    F(S, mk_u128, amount) /* wei */
MK_STRUCT_DECLARE(ledger_share, LEDGER_SHARE_TABLE)
MK_SEQ_DECLARE(ledger_shares, ledger_share) /* sorted by account */

/** The value of the map `shared`, by struct society_at. */
#define LEDGER_SHARED_TABLE(F, S) \
    F(S, mk_u64, seq)             \
    F(S, ledger_shares, shares)   \
    F(S, mk_evidence_pointer, of) /* the tally's refund */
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

enum { LEDGER_SHARED, LEDGER_BALANCES, LEDGER_SURFACES };
extern const struct mk_surface_spec ledger_surfaces[LEDGER_SURFACES];
extern const struct coa_service ledger_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_LEDGER_H */
