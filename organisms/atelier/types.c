/* types.c - the descriptors of atelier.h. */
#include "atelier/atelier.h"

MK_STRUCT_DEFINE(atelier_content, "AtelierContent", ATELIER_CONTENT_TABLE)
MK_STRUCT_DEFINE(atelier_settings, "AtelierSettings", ATELIER_SETTINGS_TABLE)
MK_STRUCT_DEFINE(atelier_order, "AtelierOrder", ATELIER_ORDER_TABLE)
MK_SEQ_DEFINE(atelier_orders, atelier_order, LATTICE_LIST_MAX, 0)
MK_STRUCT_DEFINE(atelier_candidate, "Candidate", ATELIER_CANDIDATE_TABLE)
MK_STRUCT_DEFINE(atelier_block, "Block", ATELIER_BLOCK_TABLE)
MK_STRUCT_DEFINE(atelier_leg, "IncludedLeg", ATELIER_LEG_TABLE)
MK_SEQ_DEFINE(atelier_legs, atelier_leg, LATTICE_LEGS_MAX, 0)
MK_STRUCT_DEFINE(atelier_included, "IncludedLegs", ATELIER_INCLUDED_TABLE)
MK_STRUCT_DEFINE(atelier_take, "AtelierTake", ATELIER_TAKE_TABLE)
MK_STRUCT_DEFINE(atelier_built, "Built", ATELIER_BUILT_TABLE)
MK_ENUM_DEFINE(atelier_command, "AtelierCommand", ATELIER_COMMAND_TABLE)

#define FIRST_SURFACES                                                                  \
    {MK_SURFACE_STREAM, "candidates", NULL, &atelier_candidate_type, LATTICE_RETAINED}, \
    {                                                                                   \
        MK_SURFACE_STREAM, "blocks", NULL, &atelier_block_type, LATTICE_RETAINED        \
    }
const struct mk_surface_spec atelier_surfaces[ATELIER_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec atelier_all_surfaces[ATELIER_ALL_SURFACES] = {
    FIRST_SURFACES,
    {MK_SURFACE_STREAM, "legs", NULL, &atelier_included_type, LATTICE_RETAINED, .since = 1},
};
const struct mk_evidence_surface atelier_evidence = {&atelier_surfaces[ATELIER_CANDIDATES], "slot"};
const struct mk_evidence_surface atelier_block_evidence = {&atelier_surfaces[ATELIER_BLOCKS],
                                                           "slot"};
const struct mk_evidence_surface atelier_legs_evidence = {&atelier_all_surfaces[ATELIER_LEGS],
                                                          "slot"};

const struct atelier_content atelier_defaults = {
    .gas_limit = 30000000, .flow_bps = 9000, .builder_bps = 200};

struct mk_id atelier_block_id(const struct atelier_block *b)
{
    return mk_hash_value("", NULL, &atelier_block_type, b);
}
