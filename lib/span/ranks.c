/* ranks.c - see ranks.h. */
#include "span/ranks.h"

#include <mosaik/standing.h>

MK_SEQ_DEFINE(reputation_peers, mk_peer, REPUTATION_STAFF_MAX, 0)
MK_SEQ_DEFINE(reputation_entries, reputation_entry, REPUTATION_SUBJECTS_MAX, 0)
MK_STRUCT_DEFINE(reputation_entry, "ReputationEntry", REPUTATION_ENTRY_TABLE)
MK_STRUCT_DEFINE(reputation_ranks, "Ranks", REPUTATION_RANKS_TABLE)

const struct mk_surface_spec reputation_surfaces[REPUTATION_SURFACES] = {
    {.kind = MK_SURFACE_MAP, .name = "scores", .key = &mk_peer_type, .value = &mk_score_type},
    {.kind = MK_SURFACE_STREAM, .name = "ranks", .value = &reputation_ranks_type},
};
