/* types.c - the descriptors of relay.h. */
#include "relay/relay.h"

MK_STRUCT_DEFINE(relay_mev_boost, "MevBoost", RELAY_MEV_BOOST_TABLE)
MK_ENUM_DEFINE(relay_policy, "RelayPolicy", RELAY_POLICY_TABLE)
MK_SEQ_DEFINE(relay_proposers, lattice_address, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(relay_content, "RelayContent", RELAY_CONTENT_TABLE)
MK_STRUCT_DEFINE(relay_accepted, "Accepted", RELAY_ACCEPTED_TABLE)
MK_STRUCT_DEFINE(relay_take, "RelayTake", RELAY_TAKE_TABLE)
MK_STRUCT_DEFINE(relay_ack, "Ack", RELAY_ACK_TABLE)
MK_STRUCT_DEFINE(relay_delivered, "Delivered", RELAY_DELIVERED_TABLE)
MK_STRUCT_DEFINE(relay_proposal, "Proposal", RELAY_PROPOSAL_TABLE)
MK_ENUM_DEFINE(relay_command, "RelayCommand", RELAY_COMMAND_TABLE)
LATTICE_ARRAY_DEFINE(relay_fork)
LATTICE_ARRAY_DEFINE(relay_signature)
LATTICE_ARRAY_DEFINE(relay_body)

const struct mk_surface_spec relay_surfaces[RELAY_SURFACES] = {
    {MK_SURFACE_STREAM, "accepted", NULL, &relay_accepted_type, LATTICE_RETAINED},
};
const struct mk_evidence_surface relay_evidence = {&relay_surfaces[RELAY_ACCEPTED], "slot"};
