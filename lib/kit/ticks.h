/* ticks.h - the format of an Almanac's ticks, which any organism may take as its clock.
 * almanac/almanac.h has the rest of that service. */
#ifndef ORGANISMS_KIT_TICKS_H
#define ORGANISMS_KIT_TICKS_H

#include <mosaik/evidence.h>

#ifdef __cplusplus
extern "C" {
#endif

#define ALMANAC_TICKS 0u /* the surface's number */

/** One member's clock reading. The signature is over ALMANAC_OBSERVATION_TAG || module_id ||
 * almanac_observation_record(). */
#define ALMANAC_OBSERVATION_TABLE(F, S) \
    F(S, mk_peer, peer)                 \
    F(S, mk_u64, unix_ms)               \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(almanac_observation, ALMANAC_OBSERVATION_TABLE)
/** Sorted by peer, distinct peers, 1 to MK_ROSTER_MAX. */
MK_SEQ_DECLARE(almanac_observations, almanac_observation)

#define ALMANAC_TICK_TABLE(F, S) \
    F(S, mk_u64, seq)            \
    F(S, almanac_observations, observed_at)
MK_STRUCT_DECLARE(almanac_tick, ALMANAC_TICK_TABLE)

extern const struct mk_surface_spec almanac_surfaces[1];
/** The surface as evidence: the clock of a pointer is the tick's seq. */
extern const struct mk_evidence_surface almanac_evidence;

#ifdef __cplusplus
}
#endif

#endif
