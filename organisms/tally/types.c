/* types.c - the descriptors of tally.h. */
#include "tally/tally.h"

MK_SEQ_DEFINE(tally_signers, lattice_address, MK_ROSTER_MAX, MK_SEQ_SORTED | MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(tally_content, "TallyContent", TALLY_CONTENT_TABLE)
MK_STRUCT_DEFINE(tally_for_order, "TallyForOrder", TALLY_FOR_ORDER_TABLE)
MK_STRUCT_DEFINE(tally_for_searcher, "TallyForSearcher", TALLY_FOR_SEARCHER_TABLE)
MK_ENUM_DEFINE(tally_why, "TallyWhy", TALLY_WHY_TABLE)
MK_STRUCT_DEFINE(tally_payment, "TallyPayment", TALLY_PAYMENT_TABLE)
MK_SEQ_DEFINE(tally_payments, tally_payment, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(tally_refund, "Refund", TALLY_REFUND_TABLE)
MK_SEQ_DEFINE(tally_signatures, lattice_ecdsa, MK_ROSTER_MAX, 0)
MK_STRUCT_DEFINE(tally_attestation, "Attestation", TALLY_ATTESTATION_TABLE)
MK_STRUCT_DEFINE(tally_take, "TallyTake", TALLY_TAKE_TABLE)
MK_SEQ_DEFINE(tally_fees, mk_u128, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(tally_seen, "Seen", TALLY_SEEN_TABLE)
MK_STRUCT_DEFINE(tally_attest, "Attest", TALLY_ATTEST_TABLE)
MK_STRUCT_DEFINE(tally_credit, "LegCredit", TALLY_CREDIT_TABLE)
MK_SEQ_DEFINE(tally_credits, tally_credit, LATTICE_LEGS_MAX, 0)
MK_STRUCT_DEFINE(tally_release, "EscrowRelease", TALLY_RELEASE_TABLE)
MK_STRUCT_DEFINE(tally_take_legs, "TallyTakeLegs", TALLY_TAKE_LEGS_TABLE)
MK_STRUCT_DEFINE(tally_attest_legs, "AttestLegs", TALLY_ATTEST_LEGS_TABLE)
MK_ENUM_DEFINE(tally_command, "TallyCommand", TALLY_COMMAND_TABLE)

#define FIRST_SURFACES                                                                     \
    {MK_SURFACE_STREAM, "refunds", NULL, &tally_refund_type, LATTICE_RETAINED},            \
    {                                                                                      \
        MK_SURFACE_STREAM, "attestations", NULL, &tally_attestation_type, LATTICE_RETAINED \
    }
const struct mk_surface_spec tally_surfaces[TALLY_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec tally_all_surfaces[TALLY_ALL_SURFACES] = {
    FIRST_SURFACES,
    {MK_SURFACE_STREAM, "credits", NULL, &tally_release_type, LATTICE_RETAINED, .since = 1},
};
const struct mk_evidence_surface tally_evidence = {&tally_surfaces[TALLY_REFUNDS], "slot"};
const struct mk_evidence_surface tally_credits_evidence = {&tally_all_surfaces[TALLY_CREDITS],
                                                           "slot"};
