/* agent.h - an agent's own component: the streams on which it speaks, under a constitution that is
 * folded into its ids (spec/agents.md, part 4). README.md in this folder is the manual. */
#ifndef ORGANISMS_AGENT_H
#define ORGANISMS_AGENT_H

#include "voice/voice.h"
#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

#define AGENT_STREAMS_MAX 2u

#define AGENT_PARAM_TABLE(F, S) \
    F(S, mk_name, name)         \
    F(S, mk_i64, value)
MK_STRUCT_DECLARE(agent_param, AGENT_PARAM_TABLE)
MK_SEQ_DECLARE(agent_params, agent_param)
MK_SEQ_DECLARE(agent_judges, mk_id)
MK_SEQ_DECLARE(agent_streams, mk_name)

#define AGENT_LEADER_TABLE(F, S) F(S, mk_id, ranks)
MK_STRUCT_DECLARE(agent_leader, AGENT_LEADER_TABLE)
#define AGENT_NAMED_TABLE(F, S) F(S, mk_id, stable_id)
MK_STRUCT_DECLARE(agent_named, AGENT_NAMED_TABLE)
#define AGENT_SUCCESSOR_TABLE(F, S)       \
    F(S, Adopted, 0, mk_unit, adopted)    \
    F(S, Leader, 1, agent_leader, leader) \
    F(S, Named, 2, agent_named, named)
MK_ENUM_DECLARE(agent_successor, AGENT_SUCCESSOR_TABLE)
MK_SEQ_DECLARE(agent_successors, agent_successor)

#define AGENT_CONTENT_TABLE(F, S)                                     \
    F(S, coa_text_id, mission)                                        \
    F(S, mk_text, policy)                                             \
    F(S, mk_u64, seed)                                                \
    F(S, agent_params, params)                                        \
    F(S, mk_opt_measurements, image)                                  \
    F(S, agent_judges, judges)  /* whose questions it may forecast */ \
    F(S, agent_streams, speaks) /* names of voice.h */                \
    F(S, agent_successors, successor)                                 \
    F(S, mk_opt_id, stance)
MK_STRUCT_DECLARE(agent_content, AGENT_CONTENT_TABLE)

/** The only command: one member's vote for the next item of a stream. The item is appended once a
 * majority of the roster has sent the same bytes. MK_ESTALE: its `seq` is not the next index. */
#define AGENT_SPEAK_TABLE(F, S)                      \
    F(S, mk_u8, surface) /* its place in `speaks` */ \
    F(S, mk_blob, payload)                           \
    F(S, mk_peer, peer)                              \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(agent_speak, AGENT_SPEAK_TABLE)
/** Added to `surface`, from protocol 6 on: the item also erases the one of its stream that it cites
 * first. */
#define AGENT_ERASES 0x80u
/** Fills in peer and signature. */
void agent_speak_sign(struct agent_speak *s, const struct mk_id *deployment,
                      const struct mk_key *key);

/** The parts of agent_service (coalition/service.h). */
unsigned agent_content_surfaces(const void *content, struct mk_surface_spec *ret,
                                struct mk_arena *a);
int agent_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct coa_service agent_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_AGENT_H */
