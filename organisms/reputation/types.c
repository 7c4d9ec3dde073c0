/* types.c - the reputation's types and surfaces (reputation.h). */
#include "reputation/reputation.h"

#include <mosaik/standing.h>

MK_SEQ_DEFINE(reputation_seeds, mk_id, SPAN_MEMBERS_MAX, MK_SEQ_SORTED)
MK_SEQ_DEFINE(reputation_peers, mk_peer, REPUTATION_STAFF_MAX, 0)
MK_SEQ_DEFINE(reputation_entries, reputation_entry, REPUTATION_SUBJECTS_MAX, 0)
MK_CHOICE_DEFINE(reputation_rule, REPUTATION_RULE_TABLE)
MK_STRUCT_DEFINE(reputation, "Reputation", REPUTATION_TABLE)
MK_STRUCT_DEFINE(reputation_entry, "ReputationEntry", REPUTATION_ENTRY_TABLE)
MK_STRUCT_DEFINE(reputation_ranks, "Ranks", REPUTATION_RANKS_TABLE)
MK_STRUCT_DEFINE(reputation_staff, "ReputationStaff", REPUTATION_STAFF_TABLE)
MK_ENUM_DEFINE(reputation_command, "ReputationCommand", REPUTATION_COMMAND_TABLE)
MK_STRUCT_DEFINE(reputation_mean, "ReputationMean", REPUTATION_MEAN_TABLE)

const struct mk_surface_spec reputation_surfaces[REPUTATION_SURFACES] = {
    {.kind = MK_SURFACE_MAP, .name = "scores", .key = &mk_peer_type, .value = &mk_score_type},
    {.kind = MK_SURFACE_STREAM, .name = "ranks", .value = &reputation_ranks_type},
};
