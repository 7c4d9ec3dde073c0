/* voice.h - the streams that agents publish and societies observe (spec/society.md).
 *
 * They are surfaces of the agent's own component, usually a committee of one. In each stream `seq`
 * ascends. Observers pass over an item that breaks a rule, as if it were not there. README.md in
 * this folder is the manual. */
#ifndef ORGANISMS_VOICE_H
#define ORGANISMS_VOICE_H

#include <mosaik/evidence.h>

#ifdef __cplusplus
extern "C" {
#endif

#define VOICE_BPS 10000u /* certainty, in basis points */
#define VOICE_OUTCOMES_MAX 16u
#define VOICE_HOPS_MAX 8u
#define VOICE_CITES_MAX 256u

MK_SEQ_DECLARE(voice_cites, mk_evidence_pointer) /* up to VOICE_CITES_MAX */
MK_SEQ_DECLARE(voice_probabilities, mk_u16)      /* up to VOICE_OUTCOMES_MAX */
MK_OPTION_DECLARE(voice_opt_member, mk_member_id)

#define VOICE_ASK_TABLE(F, S)                             \
    F(S, mk_u8, outcomes)   /* 2 to VOICE_OUTCOMES_MAX */ \
    F(S, mk_u64, closes_ms) /* unix */                    \
    F(S, mk_text, text)
MK_STRUCT_DECLARE(voice_ask, VOICE_ASK_TABLE)
#define VOICE_OUTCOME_TABLE(F, S) F(S, mk_u8, outcome)
MK_STRUCT_DECLARE(voice_outcome, VOICE_OUTCOME_TABLE)
#define VOICE_EVENT_TABLE(F, S)            \
    F(S, Ask, 0, voice_ask, ask)           \
    F(S, Answer, 1, voice_outcome, answer) \
    F(S, Void, 2, mk_unit, none)
MK_ENUM_DECLARE(voice_event, VOICE_EVENT_TABLE)
#define VOICE_QUESTION_TABLE(F, S) \
    F(S, mk_u64, seq)              \
    F(S, mk_id, question)          \
    F(S, voice_event, event)
MK_STRUCT_DECLARE(voice_question, VOICE_QUESTION_TABLE)

#define VOICE_FORECAST_TABLE(F, S)                                                 \
    F(S, mk_u64, seq)                                                              \
    F(S, mk_id, question)                                                          \
    F(S, voice_probabilities, p) /* one for each outcome; they sum to VOICE_BPS */ \
    F(S, voice_cites, cites)
MK_STRUCT_DECLARE(voice_forecast, VOICE_FORECAST_TABLE)

#define VOICE_OPINION_TABLE(F, S) \
    F(S, mk_u64, seq)             \
    F(S, mk_id, input)            \
    F(S, mk_u32, label)           \
    F(S, voice_cites, cites)
MK_STRUCT_DECLARE(voice_opinion, VOICE_OPINION_TABLE)

#define VOICE_RATING_TABLE(F, S)                                    \
    F(S, mk_u64, seq)                                               \
    F(S, mk_member_id, rated) /* the other side of a settled lot */ \
    F(S, mk_id, lot)                                                \
    F(S, mk_u16, value_bps)
MK_STRUCT_DECLARE(voice_rating, VOICE_RATING_TABLE)

#define VOICE_GAME_TABLE(F, S) \
    F(S, mk_u64, seq)          \
    F(S, mk_member_id, a)      \
    F(S, mk_member_id, b)      \
    F(S, mk_u16, a_bps) /* VOICE_BPS: a won */
MK_STRUCT_DECLARE(voice_game, VOICE_GAME_TABLE)

#define VOICE_SAID_TABLE(F, S)    \
    F(S, mk_u16, prompt)          \
    F(S, mk_peer, digest)         \
    F(S, mk_signature, signature) \
    F(S, mk_blob, sealed)
MK_STRUCT_DECLARE(voice_said, VOICE_SAID_TABLE)
MK_SEQ_DECLARE(voice_says, voice_said)
#define VOICE_DECLINED_TABLE(F, S) \
    F(S, mk_u16, prompt)           \
    F(S, mk_text, rule)
MK_STRUCT_DECLARE(voice_declined, VOICE_DECLINED_TABLE)
MK_SEQ_DECLARE(voice_declines, voice_declined)
/** A worker's answers to one slot. Prompts ascend in both lists, and none stands in both. */
#define VOICE_ANSWER_TABLE(F, S) \
    F(S, mk_u64, seq)            \
    F(S, mk_u64, slot)           \
    F(S, voice_says, says)       \
    F(S, voice_declines, declines)
MK_STRUCT_DECLARE(voice_answer, VOICE_ANSWER_TABLE)

#define VOICE_KIND_TABLE(F, S)                                             \
    F(S, Say, 0, mk_unit, say)                                             \
    F(S, Handoff, 1, mk_unit, handoff)     /* names `to` */                \
    F(S, Delegate, 2, mk_unit, delegate)   /* may leave `to` open */       \
    F(S, Accept, 3, mk_unit, accept)       /* cites one of those */        \
    F(S, Done, 4, mk_unit, done)           /* cites the Accept */          \
    F(S, Retract, 5, mk_unit, retract)     /* cites an act of one's own */ \
    F(S, Reconcile, 6, mk_unit, reconcile) /* cites a Retract and what it took back */
MK_ENUM_DECLARE(voice_kind, VOICE_KIND_TABLE)
#define VOICE_ACT_TABLE(F, S)                    \
    F(S, mk_u64, seq)                            \
    F(S, mk_id, thread)                          \
    F(S, voice_kind, kind)                       \
    F(S, voice_opt_member, to)                   \
    F(S, mk_u8, hops) /* up to VOICE_HOPS_MAX */ \
    F(S, voice_cites, cites)                     \
    F(S, mk_blob, body)
MK_STRUCT_DECLARE(voice_act, VOICE_ACT_TABLE)

/** A blob that an availability layer holds. */
#define VOICE_AVAILABLE_TABLE(F, S) \
    F(S, mk_u64, seq)               \
    F(S, mk_id, blob) /* H(data) */ \
    F(S, mk_u64, bytes)             \
    F(S, mk_u64, until_ms)          \
    F(S, mk_text, layer)            \
    F(S, mk_blob, reference)
MK_STRUCT_DECLARE(voice_available, VOICE_AVAILABLE_TABLE)

enum voice_stream {
    VOICE_QUESTIONS,
    VOICE_FORECASTS,
    VOICE_OPINIONS,
    VOICE_RATINGS,
    VOICE_GAMES,
    VOICE_ANSWERS,
    VOICE_ACTS,
    VOICE_SHARDS,
    VOICE_STREAMS
};
extern const struct mk_surface_spec voice_surfaces[VOICE_STREAMS];
/** The stream of that name; VOICE_STREAMS if there is none. */
enum voice_stream voice_stream_of(struct mk_str name);

/** What an item of this type cites, lent from it; empty if the type has no such field. */
struct voice_cites voice_cites_of(const struct mk_type *type, const void *item);

/** Checks the rules that one item of a stream can break by itself. MK_EMALFORMED names the rule. */
MK_NODISCARD int voice_check(enum voice_stream stream, const void *item, struct mk_fault *reterr);
/** mk_decode() into the stream's type, then voice_check(). */
MK_NODISCARD int voice_decode(void *ret, enum voice_stream stream, struct mk_bytes item,
                              struct mk_arena *arena, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_VOICE_H */
