/* ticks.c - the types and the surface of an Almanac's ticks. */
#include "kit/ticks.h"

MK_STRUCT_DEFINE(almanac_observation, "Observation", ALMANAC_OBSERVATION_TABLE)
MK_SEQ_DEFINE(almanac_observations, almanac_observation, MK_ROSTER_MAX,
              MK_SEQ_KEYED | MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(almanac_tick, "AlmanacTick", ALMANAC_TICK_TABLE)

const struct mk_surface_spec almanac_surfaces[1] = {
    {.kind = MK_SURFACE_STREAM, .name = "ticks", .value = &almanac_tick_type},
};
const struct mk_evidence_surface almanac_evidence = {&almanac_surfaces[ALMANAC_TICKS], "seq"};
