/* board.h - tasks and traces that agents look at before they act (spec/society.md).
 *
 *   Post --> Open --Claim--> Held --Done--> Done
 *             ^ '--Release----' |
 *             |                 '--its lease ended `attempts` times--> Parked
 *             '-------------------the author's Release------------------'
 *
 * Each claim raises the task's fence, and only the holder of the present fence may finish it.
 * README.md in this folder is the manual. */
#ifndef ORGANISMS_BOARD_H
#define ORGANISMS_BOARD_H

#include "voice/voice.h"

#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

#define BOARD_BODY_MAX (16u << 10) /* bytes of a task, or of its result */
#define BOARD_OPEN_MAX 16384u
#define BOARD_NEXT_MAX 16u /* tasks that one query suggests */

#define BOARD_TABLE(F, S)                                      \
    F(S, coa_ms, half_life) /* of a task's strength */         \
    F(S, coa_ms, lease)                                        \
    F(S, mk_u8, attempts) /* lapsed leases that park a task */ \
    F(S, mk_u16, claims)  /* tasks that one peer may hold */   \
    F(S, mk_u32, open)    /* tasks that may be open or held */ \
    F(S, mk_u32, mark)    /* the largest mark */               \
    F(S, coa_ms, keep)    /* of done and parked tasks */
MK_STRUCT_DECLARE(board, BOARD_TABLE)

/* --- surfaces --------------------------------------------------------------------------------- */

MK_BLOB_DECLARE(board_body) /* up to BOARD_BODY_MAX */

#define BOARD_HELD_TABLE(F, S) \
    F(S, mk_peer, by)          \
    F(S, mk_u64, until_ms) /* from then on another may claim it */
MK_STRUCT_DECLARE(board_held, BOARD_HELD_TABLE)
#define BOARD_FINISHED_TABLE(F, S) \
    F(S, mk_peer, by)              \
    F(S, mk_id, result) /* H(result) */
MK_STRUCT_DECLARE(board_finished, BOARD_FINISHED_TABLE)
#define BOARD_STATE_TABLE(F, S)         \
    F(S, Open, 0, mk_unit, open)        \
    F(S, Held, 1, board_held, held)     \
    F(S, Done, 2, board_finished, done) \
    F(S, Parked, 3, mk_unit, parked)
MK_ENUM_DECLARE(board_state, BOARD_STATE_TABLE)

/** A value of the map `tasks`. */
#define BOARD_TASK_TABLE(F, S)                \
    F(S, mk_u64, seq) /* of its last trace */ \
    F(S, mk_peer, author)                     \
    F(S, board_state, state)                  \
    F(S, mk_u32, fence)                       \
    F(S, mk_u8, lapsed)                       \
    F(S, mk_u64, strength) /* as of at_ms */  \
    F(S, mk_u64, at_ms)    /* when it was last posted, marked, done or parked */
MK_STRUCT_DECLARE(board_task, BOARD_TASK_TABLE)

#define BOARD_MARKED_TABLE(F, S) F(S, mk_u32, amount)
MK_STRUCT_DECLARE(board_marked, BOARD_MARKED_TABLE)
#define BOARD_EVENT_TABLE(F, S)                                \
    F(S, Posted, 0, mk_unit, posted) /* body: the task */      \
    F(S, Marked, 1, board_marked, marked)                      \
    F(S, Claimed, 2, mk_unit, claimed)                         \
    F(S, Lapsed, 3, mk_unit, lapsed) /* author: who held it */ \
    F(S, Released, 4, mk_unit, released)                       \
    F(S, Done, 5, mk_unit, done) /* body: the result */        \
    F(S, Parked, 6, mk_unit, parked)
MK_ENUM_DECLARE(board_event, BOARD_EVENT_TABLE)

/** An item of the stream `traces`. */
#define BOARD_TRACE_TABLE(F, S)               \
    F(S, mk_u64, seq)                         \
    F(S, mk_id, task)                         \
    F(S, mk_peer, author) /* of this trace */ \
    F(S, mk_u32, fence)                       \
    F(S, board_event, event)                  \
    F(S, board_body, body)                    \
    F(S, voice_cites, cites) /* the author's word; the board does not resolve them */
MK_STRUCT_DECLARE(board_trace, BOARD_TRACE_TABLE)

enum { BOARD_TASKS, BOARD_TRACES, BOARD_SURFACES };
extern const struct mk_surface_spec board_surfaces[BOARD_SURFACES];

/* --- commands: each answers pc(BoardEntry) ---------------------------------------------------- */

#define BOARD_POST_TABLE(F, S)                                             \
    F(S, mk_u64, nonce) /* one that the author has used changes nothing */ \
    F(S, board_body, body)                                                 \
    F(S, voice_cites, cites)
MK_STRUCT_DECLARE(board_post, BOARD_POST_TABLE)
#define BOARD_MARK_TABLE(F, S) \
    F(S, mk_id, task)          \
    F(S, mk_u32, amount)       \
    F(S, voice_cites, cites)
MK_STRUCT_DECLARE(board_mark, BOARD_MARK_TABLE)
#define BOARD_CLAIM_TABLE(F, S) F(S, mk_id, task)
MK_STRUCT_DECLARE(board_claim, BOARD_CLAIM_TABLE)
#define BOARD_FENCED_TABLE(F, S) \
    F(S, mk_id, task)            \
    F(S, mk_u32, fence)
MK_STRUCT_DECLARE(board_fenced, BOARD_FENCED_TABLE)
#define BOARD_DONE_TABLE(F, S) \
    F(S, mk_id, task)          \
    F(S, mk_u32, fence)        \
    F(S, board_body, result)   \
    F(S, voice_cites, cites)
MK_STRUCT_DECLARE(board_done, BOARD_DONE_TABLE)
/** A Claim that finds the last attempt lapsed succeeds and parks the task: look at its state. */
#define BOARD_COMMAND_TABLE(F, S)           \
    F(S, Post, 0, board_post, post)         \
    F(S, Mark, 1, board_mark, mark)         \
    F(S, Claim, 2, board_claim, claim)      \
    F(S, Renew, 3, board_fenced, renew)     \
    F(S, Release, 4, board_fenced, release) \
    F(S, Done, 5, board_done, done)
MK_ENUM_DECLARE(board_command, BOARD_COMMAND_TABLE)

/** A task as the board has it. Of commands, only Claim answers with the body. */
#define BOARD_ENTRY_TABLE(F, S)                             \
    F(S, mk_id, id)                                         \
    F(S, board_task, task)                                  \
    F(S, mk_u64, posted)   /* the seq of its first trace */ \
    F(S, board_body, body) /* of a task that is done: its result, while that trace is retained */
MK_STRUCT_DECLARE(board_entry, BOARD_ENTRY_TABLE)

/* --- queries ---------------------------------------------------------------------------------- */

#define BOARD_NEXT_TABLE(F, S) F(S, mk_peer, peer)
MK_STRUCT_DECLARE(board_next, BOARD_NEXT_TABLE)
#define BOARD_QUERY_TABLE(F, S)                                                            \
    F(S, Next, 0, board_next, next)  /* mk_ids: what that peer should claim, best first */ \
    F(S, Show, 1, board_claim, show) /* BoardEntry */                                      \
    F(S, Terms, 2, mk_unit, terms)   /* Board */
MK_ENUM_DECLARE(board_query, BOARD_QUERY_TABLE)

/* --- choosing a task -------------------------------------------------------------------------- */

/** Compare with memcmp(): an agent claims the task with the lowest first. */
struct board_order {
    uint8_t weakness;     /* 64 - the bits of its strength now */
    uint8_t distance[32]; /* its id XOR the agent's key */
};
struct board_order board_order(const struct mk_id *id, const struct board_task *task,
                               const struct mk_peer *agent, uint64_t now_ms, uint64_t half_life);
uint64_t board_strength(const struct board_task *task, uint64_t now_ms, uint64_t half_life);
/** Is it open, or held under a lease that has ended? */
bool board_claimable(const struct board_task *task, uint64_t now_ms);

extern const struct coa_service board_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BOARD_H */
