/* types.c - the descriptors of ledger.h. */
#include "ledger/ledger.h"

MK_SEQ_DEFINE(ledger_signers, lattice_address, MK_ROSTER_MAX, MK_SEQ_SORTED)
MK_STRUCT_DEFINE(ledger_content, "Ledger", LEDGER_CONTENT_TABLE)
MK_STRUCT_DEFINE(ledger_share, "Share", LEDGER_SHARE_TABLE)
MK_SEQ_DEFINE(ledger_shares, ledger_share, LATTICE_LIST_MAX, MK_SEQ_KEYED)
MK_STRUCT_DEFINE(ledger_shared, "Shared", LEDGER_SHARED_TABLE)
MK_STRUCT_DEFINE(ledger_account, "Account", LEDGER_ACCOUNT_TABLE)
MK_STRUCT_DEFINE(ledger_balance, "Balance", LEDGER_BALANCE_TABLE)
MK_STRUCT_DEFINE(ledger_landed, "LandedLeg", LEDGER_LANDED_TABLE)
MK_SEQ_DEFINE(ledger_landings, ledger_landed, LEDGER_LANDED_MAX, 0)
MK_STRUCT_DEFINE(ledger_intent, "IntentOutcome", LEDGER_INTENT_TABLE)
MK_STRUCT_DEFINE(ledger_attestation, "SharedAttestation", LEDGER_ATTESTATION_TABLE)
MK_STRUCT_DEFINE(ledger_attest, "LedgerAttest", LEDGER_ATTEST_TABLE)
MK_ENUM_DEFINE(ledger_command, "LedgerCommand", LEDGER_COMMAND_TABLE)

#define FIRST_SURFACES                                                         \
    {MK_SURFACE_MAP, "shared", &society_at_type, &ledger_shared_type},         \
    {                                                                          \
        MK_SURFACE_MAP, "balances", &ledger_account_type, &ledger_balance_type \
    }
const struct mk_surface_spec ledger_surfaces[LEDGER_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec ledger_all_surfaces[LEDGER_ALL_SURFACES] = {
    FIRST_SURFACES,
    {MK_SURFACE_MAP, "intents", &mk_id_type, &ledger_intent_type, .since = 1},
    {MK_SURFACE_STREAM, "attestations", NULL, &ledger_attestation_type, .since = 1},
};

struct tally_signers ledger_signers_of(const struct ledger_content *c)
{
    return (struct tally_signers){c->signers.v, c->signers.n};
}
