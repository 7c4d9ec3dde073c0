/* vote.h - what a majority of voices says of an input, and who dissents (README.md). */
#ifndef ORGANISMS_VOTE_H
#define ORGANISMS_VOTE_H

#include "span/span.h"
#include "voice/voice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define VOTE_TABLE(F, S)                                        \
    F(S, span_frame, frame) /* its voices publish `opinions` */ \
    F(S, mk_u16, needs)     /* votes that a label needs; 0: more than half of all voices */
MK_STRUCT_DECLARE(vote, VOTE_TABLE)

MK_OPTION_DECLARE(vote_label, mk_u32)
/** The value of the map `labels`, by input. */
#define VOTE_VERDICT_TABLE(F, S)                                     \
    F(S, mk_u64, seq)                                                \
    F(S, vote_label, label) /* none: undecided */                    \
    F(S, mk_u16, spoke)                                              \
    F(S, mk_u16, voices)     /* all of them, also the silent ones */ \
    F(S, voice_cites, votes) /* each opinion that counted */
MK_STRUCT_DECLARE(vote_verdict, VOTE_VERDICT_TABLE)

/** An item of `dissents`: an opinion that differs from the verdict. */
#define VOTE_DISSENT_TABLE(F, S) \
    F(S, mk_u64, seq)            \
    F(S, mk_id, input)           \
    F(S, mk_member_id, member)   \
    F(S, mk_u32, label)          \
    F(S, mk_evidence_pointer, evidence)
MK_STRUCT_DECLARE(vote_dissent, VOTE_DISSENT_TABLE)

enum { VOTE_LABELS, VOTE_DISSENTS, VOTE_SURFACES };
extern const struct mk_surface_spec vote_surfaces[VOTE_SURFACES];
extern const struct coa_service vote_service;

/** The one label among n that has `needs` votes; none if there are several, or there is none. */
struct vote_label vote_decide(const uint32_t *labels, size_t n, unsigned voices, unsigned needs);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_VOTE_H */
