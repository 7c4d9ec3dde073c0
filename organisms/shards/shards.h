/* shards.h - lists the blobs that a quorum of availability layers holds (README.md). */
#ifndef ORGANISMS_SHARDS_H
#define ORGANISMS_SHARDS_H

#include "span/span.h"
#include "voice/voice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SHARDS_CLAIMS_MAX 8192u /* that it keeps of one voice */

#define SHARDS_TABLE(F, S) F(S, span_frame, frame) /* its voices publish `shards` */
MK_STRUCT_DECLARE(shards, SHARDS_TABLE)

/** The value of the map `available`, by H(data). */
#define SHARDS_HELD_TABLE(F, S)                               \
    F(S, mk_u64, seq)                                         \
    F(S, mk_u64, bytes)                                       \
    F(S, mk_u64, until_ms) /* a quorum holds it until then */ \
    F(S, voice_cites, of)  /* the voices' items, which say where */
MK_STRUCT_DECLARE(shards_held, SHARDS_HELD_TABLE)

enum { SHARDS_AVAILABLE, SHARDS_SURFACES };
extern const struct mk_surface_spec shards_surfaces[SHARDS_SURFACES];
extern const struct coa_service shards_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SHARDS_H */
