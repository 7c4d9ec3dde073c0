/* ranks.h - what a reputation publishes, for the organisms that observe one. */
#ifndef ORGANISMS_SOCIETY_RANKS_H
#define ORGANISMS_SOCIETY_RANKS_H

#include "span/span.h"

#ifdef __cplusplus
extern "C" {
#endif

#define REPUTATION_SUBJECTS_MAX SPAN_DEPLOYMENTS_MAX
#define REPUTATION_STAFF_MAX 64u

MK_SEQ_DECLARE(reputation_peers, mk_peer) /* up to REPUTATION_STAFF_MAX */
#define REPUTATION_ENTRY_TABLE(F, S)                                     \
    F(S, mk_member_id, member)                                           \
    F(S, mk_opt_peer, key) /* if just one has signed for it */           \
    F(S, mk_u16, score_bps)                                              \
    F(S, mk_u16, rank) /* from 1; 0: none */                             \
    F(S, mk_u32, samples)                                                \
    F(S, mk_i32, fresh_bps)             /* this round's mean, or 5000 */ \
    F(S, mk_opt_evidence_pointer, last) /* what its last sample rests on */
MK_STRUCT_DECLARE(reputation_entry, REPUTATION_ENTRY_TABLE)
MK_SEQ_DECLARE(reputation_entries, reputation_entry) /* by member */
/** An item of the stream `ranks`. The only query, which is empty, answers with the last one. */
#define REPUTATION_RANKS_TABLE(F, S) \
    F(S, mk_u64, seq)                \
    F(S, mk_u64, at_ms)              \
    F(S, reputation_peers, staff)    \
    F(S, reputation_entries, entries)
MK_STRUCT_DECLARE(reputation_ranks, REPUTATION_RANKS_TABLE)

enum { REPUTATION_SCORES, REPUTATION_RANKS, REPUTATION_SURFACES };
extern const struct mk_surface_spec reputation_surfaces[REPUTATION_SURFACES];

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_RANKS_H */
