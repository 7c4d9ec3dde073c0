/* board.h - tasks and traces that agents look at before they act (spec/society.md).
 *
 *   Post --> Open --Claim--> Held --Done--> Done
 *            |^ '-Release, Fail-' |
 *            ||                   '--`attempts` failures or lapsed leases--> Parked
 *            |'--------------------the author's Release---------------------'  ^
 *            '--nobody claimed it for `expire`; or Cancel, which is final------'
 *
 * A Plan may be Blocked before it is Open, and Submitted before it is Done (struct board_card).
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
#define BOARD_NEXT_MAX 16u     /* tasks that one query suggests */
#define BOARD_REASON_MAX 1024u /* bytes of why a task failed or was cancelled */
#define BOARD_BATCH_MAX 256u   /* tasks that one CancelAll or Evict changes */
#define BOARD_AFTER_MAX 16u    /* tasks that one waits for */
#define BOARD_TAGS_MAX 8u
#define BOARD_TAG_MAX 64u /* bytes */
#define BOARD_ATTACHMENTS_MAX 8u
#define BOARD_TITLE_MAX 80u   /* bytes */
#define BOARD_RETURNED_MAX 8u /* peers that a card names as having given it back */
#define BOARD_NOTES_MAX 256u  /* in the history of one task */
#define BOARD_NAME_BYTES 4u   /* of its id that a task's name has at least */

#define BOARD_TABLE(F, S)                                      \
    F(S, coa_ms, half_life) /* of a task's strength */         \
    F(S, coa_ms, lease)                                        \
    F(S, mk_u8, attempts) /* failures that park a task */      \
    F(S, mk_u16, claims)  /* tasks that one peer may hold */   \
    F(S, mk_u32, open)    /* unfinished tasks of one author */ \
    F(S, mk_u32, mark)    /* the largest mark */               \
    F(S, coa_ms, keep)    /* of done and parked tasks */
MK_STRUCT_DECLARE(board, BOARD_TABLE)

/** The content of its file. It begins as a struct board; revision 1 added the rest. */
#define BOARD_CONTENT_TABLE(F, S)                                        \
    BOARD_TABLE(F, S)                                                    \
    F(S, coa_ms, expire)      /* of a task that nobody claims */         \
    F(S, mk_u16, results_mib) /* of results that are kept */             \
    F(S, coa_ms, review)      /* after which silence accepts a result */ \
    F(S, coa_ms, longest_claim)
MK_STRUCT_DECLARE(board_content, BOARD_CONTENT_TABLE)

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
#define BOARD_TASK_TABLE(F, S)                                  \
    F(S, mk_u64, seq) /* of its last trace */                   \
    F(S, mk_peer, author)                                       \
    F(S, board_state, state)                                    \
    F(S, mk_u32, fence)                                         \
    F(S, mk_u8, lapsed)    /* attempts that failed or lapsed */ \
    F(S, mk_u64, strength) /* as of at_ms */                    \
    F(S, mk_u64, at_ms)    /* when it was last posted, marked, done or parked */
MK_STRUCT_DECLARE(board_task, BOARD_TASK_TABLE)

#define BOARD_MARKED_TABLE(F, S) F(S, mk_u32, amount)
MK_STRUCT_DECLARE(board_marked, BOARD_MARKED_TABLE)
#define BOARD_EVENT_TABLE(F, S)                                                          \
    F(S, Posted, 0, mk_unit, posted)      /* body: the task */                           \
    F(S, Marked, 1, board_marked, marked) /* of amount 0, body: a result for review */   \
    F(S, Claimed, 2, mk_unit, claimed)    /* body: the task, if Posted is far back */    \
    F(S, Lapsed, 3, mk_unit, lapsed)      /* author: who held it; body: why it failed */ \
    F(S, Released, 4, mk_unit, released)                                                 \
    F(S, Done, 5, mk_unit, done)     /* body: the result */                              \
    F(S, Parked, 6, mk_unit, parked) /* body: why it was cancelled */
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

MK_TEXT_DECLARE(board_reason) /* up to BOARD_REASON_MAX */
#define BOARD_CAUSE_TABLE(F, S)             \
    F(S, GivenBack, 0, mk_unit, given_back) \
    F(S, Failed, 1, mk_unit, failed)        \
    F(S, Lapsed, 2, mk_unit, lapsed)        \
    F(S, Expired, 3, mk_unit, expired)      \
    F(S, Cancelled, 4, mk_unit, cancelled)  \
    F(S, Redo, 5, mk_unit, redo)            \
    F(S, Accepted, 6, mk_unit, accepted) /* in cards only */
MK_ENUM_DECLARE(board_cause, BOARD_CAUSE_TABLE)

/** A value of the map `outcomes`: what last kept a task from being done. Released readers know only
 * the states above, so to them a task that expired or was cancelled is Parked. */
#define BOARD_OUTCOME_TABLE(F, S)                         \
    F(S, mk_u64, seq) /* of the trace */                  \
    F(S, board_cause, cause)                              \
    F(S, mk_peer, by) /* of Expired: the task's author */ \
    F(S, board_reason, reason)
MK_STRUCT_DECLARE(board_outcome, BOARD_OUTCOME_TABLE)
MK_OPTION_DECLARE(board_opt_outcome, board_outcome)

MK_SEQ_DECLARE(board_after, mk_id)
MK_TEXT_DECLARE(board_tag)
MK_SEQ_DECLARE(board_tags, board_tag)
MK_SEQ_DECLARE(board_attachments, mk_id) /* BLAKE3 hashes of artifacts that are kept elsewhere */
MK_TEXT_DECLARE(board_title)
MK_SEQ_DECLARE(board_returned, mk_peer)

/** To readers of `tasks`, a task that is Blocked is Held by the zero peer, and one that is
 * Submitted is Held by its worker. Failed is a task that is Parked and not cancelled. */
#define BOARD_STAGE_TABLE(F, S)            \
    F(S, Open, 0, mk_unit, open)           \
    F(S, Blocked, 1, mk_unit, blocked)     \
    F(S, Held, 2, mk_unit, held)           \
    F(S, Submitted, 3, mk_unit, submitted) \
    F(S, Done, 4, mk_unit, done)           \
    F(S, Failed, 5, mk_unit, failed)       \
    F(S, Cancelled, 6, mk_unit, cancelled)
MK_ENUM_DECLARE(board_stage, BOARD_STAGE_TABLE)

#define BOARD_HANDED_TABLE(F, S)                             \
    F(S, mk_u64, seq) /* of the trace that has the result */ \
    F(S, mk_id, hash)                                        \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_handed, BOARD_HANDED_TABLE)
MK_OPTION_DECLARE(board_opt_handed, board_handed)

/** All that a list shows of a task, and the hashes of the rest. The map `finished` has the cards of
 * done tasks and `backlog` all others, so a list of work does not grow with the work that is done.
 */
#define BOARD_CARD_TABLE(F, S)                                                                   \
    F(S, mk_id, id)                                                                              \
    F(S, mk_u8, name_bytes) /* of the id, that no other task had when it was posted */           \
    F(S, mk_u64, seq)       /* the newest trace when stage, fence or stuck last changed */       \
    F(S, mk_u64, posted)    /* its first trace */                                                \
    F(S, mk_u64, claimed)   /* the trace of its last claim, or 0 */                              \
    F(S, mk_peer, author)                                                                        \
    F(S, board_stage, stage)                                                                     \
    F(S, mk_opt_peer, worker) /* of Held, Submitted and Done */                                  \
    F(S, mk_opt_peer, former) /* the worker before */                                            \
    F(S, mk_u64, until_ms)    /* of Held: its lease; of Submitted: when silence accepts */       \
    F(S, mk_u32, fence)                                                                          \
    F(S, mk_u8, lapsed) /* these three as in `tasks` */                                          \
    F(S, mk_u64, strength)                                                                       \
    F(S, mk_u64, at_ms)                                                                          \
    F(S, board_title, title) /* its first line, "…" if cut */                                  \
    F(S, mk_id, text)        /* H(body) */                                                       \
    F(S, board_tags, tags)                                                                       \
    F(S, board_attachments, attachments)                                                         \
    F(S, mk_bool, review)                                                                        \
    F(S, board_after, after)                                                                     \
    F(S, mk_u16, waiting)          /* bit i: after[i] is not done */                             \
    F(S, mk_u16, stuck)            /* bit i: it has failed, was cancelled, or is stuck itself */ \
    F(S, board_returned, returned) /* the last who gave it back or failed it */                  \
    F(S, board_opt_outcome, last)                                                                \
    F(S, board_reason, redo)       /* why its author last sent a result back */                  \
    F(S, board_opt_handed, result) /* of Submitted and Done */                                   \
    F(S, mk_opt_id, older)         /* of Done: the task that was done before it */               \
    F(S, mk_opt_id, older_own)     /* and the same among its author's */
MK_STRUCT_DECLARE(board_card, BOARD_CARD_TABLE)

/** A value of the map `tallies`: the done tasks of an author, or under the zero peer of all. */
#define BOARD_TALLY_TABLE(F, S)            \
    F(S, mk_u32, done) /* that are kept */ \
    F(S, mk_id, newest)
MK_STRUCT_DECLARE(board_tally, BOARD_TALLY_TABLE)

/** A key of the map `history`. A task's notes count from 0. */
#define BOARD_NOTE_KEY_TABLE(F, S) \
    F(S, mk_id, task)              \
    F(S, mk_u32, index)
MK_STRUCT_DECLARE(board_note_key, BOARD_NOTE_KEY_TABLE)
MK_OPTION_DECLARE(board_opt_cause, board_cause)
#define BOARD_NOTE_TABLE(F, S)                                              \
    F(S, mk_u64, seq)            /* of the trace */                         \
    F(S, board_opt_cause, cause) /* none: a result that was not accepted */ \
    F(S, mk_peer, by)                                                       \
    F(S, board_body, text)                                                  \
    F(S, voice_cites, cites)                                                \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_note, BOARD_NOTE_TABLE)

/** The surfaces of the first release, those up to revision 1, and those up to revision 2. */
enum { BOARD_TASKS, BOARD_TRACES, BOARD_SURFACES };
extern const struct mk_surface_spec board_surfaces[BOARD_SURFACES];
enum {
    BOARD_OUTCOMES = BOARD_SURFACES,
    BOARD_BACKLOG,
    BOARD_FINISHED,
    BOARD_TALLIES,
    BOARD_ALL_SURFACES
};
extern const struct mk_surface_spec board_all_surfaces[BOARD_ALL_SURFACES];
enum { BOARD_HISTORY = BOARD_ALL_SURFACES, BOARD_SURFACES_V2 };
extern const struct mk_surface_spec board_surfaces_v2[BOARD_SURFACES_V2];

/* --- commands: those on one task answer pc(BoardEntry) --------------------------------------- */

#define BOARD_POST_TABLE(F, S)                                    \
    F(S, mk_u64, nonce) /* the same post again changes nothing */ \
    F(S, board_body, body)                                        \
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
#define BOARD_FAIL_TABLE(F, S) \
    F(S, mk_id, task)          \
    F(S, mk_u32, fence)        \
    F(S, board_reason, reason)
MK_STRUCT_DECLARE(board_fail, BOARD_FAIL_TABLE)
/** By the task's author or the operator. */
#define BOARD_CANCEL_TABLE(F, S) \
    F(S, mk_id, task)            \
    F(S, board_reason, reason)
MK_STRUCT_DECLARE(board_cancel, BOARD_CANCEL_TABLE)
/** Cancels up to BOARD_BATCH_MAX of an author's unfinished tasks, and answers how many: pc(u32). */
#define BOARD_CANCEL_ALL_TABLE(F, S) \
    F(S, mk_peer, author)            \
    F(S, board_reason, reason)
MK_STRUCT_DECLARE(board_cancel_all, BOARD_CANCEL_ALL_TABLE)
/** The operator gives back up to BOARD_BATCH_MAX of the tasks that a key holds, at the cost of no
 * attempt. Results in review stay. It answers how many: pc(u32). */
#define BOARD_EVICT_TABLE(F, S) \
    F(S, mk_peer, worker)       \
    F(S, board_reason, reason)
MK_STRUCT_DECLARE(board_evict, BOARD_EVICT_TABLE)
/** A Post with more to it. The tasks of `after` must exist, so there is no cycle. */
#define BOARD_PLAN_TABLE(F, S)                                                 \
    BOARD_POST_TABLE(F, S)                                                     \
    F(S, board_after, after)                                                   \
    F(S, board_tags, tags)                                                     \
    F(S, mk_bool, review) /* a result is Submitted until the author answers */ \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_plan, BOARD_PLAN_TABLE)
/** A Claim that needs no renewal for so long. Of the holder, it asks for more time. */
#define BOARD_TAKE_TABLE(F, S) \
    F(S, mk_id, task)          \
    F(S, mk_u64, ms)
MK_STRUCT_DECLARE(board_take, BOARD_TAKE_TABLE)
#define BOARD_SUBMIT_TABLE(F, S) \
    BOARD_DONE_TABLE(F, S)       \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_submit, BOARD_SUBMIT_TABLE)
MK_TEXT_DECLARE(board_text) /* up to BOARD_BODY_MAX */
/** GiveBack, Fail, Cancel, Redo or Accept, as `cause` says, with a long reason and attachments. All
 * of it goes into `history`. Redo also opens a failed task, and Accepted adds to a done one. */
#define BOARD_EXPLAIN_TABLE(F, S) \
    BOARD_FENCED_TABLE(F, S)      \
    F(S, board_cause, cause)      \
    F(S, board_text, text)        \
    F(S, voice_cites, cites)      \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_explain, BOARD_EXPLAIN_TABLE)
MK_SEQ_DECLARE(board_batch, mk_id) /* up to BOARD_BATCH_MAX */
/** The operator removes each of these tasks that is cancelled, or is the oldest done one. */
#define BOARD_FORGET_TABLE(F, S) F(S, board_batch, tasks)
MK_STRUCT_DECLARE(board_forget, BOARD_FORGET_TABLE)
/** A Claim that finds the last attempt lapsed succeeds and parks the task: look at its state. */
#define BOARD_COMMAND_TABLE(F, S)                                                              \
    F(S, Post, 0, board_post, post)                                                            \
    F(S, Mark, 1, board_mark, mark)                                                            \
    F(S, Claim, 2, board_claim, claim)                                                         \
    F(S, Renew, 3, board_fenced, renew)                                                        \
    F(S, Release, 4, board_fenced, release)                                                    \
    F(S, Done, 5, board_done, done)                                                            \
    F(S, Fail, 6, board_fail, fail) /* this and the next came with revision 1 */               \
    F(S, Cancel, 7, board_cancel, cancel)                                                      \
    F(S, CancelAll, 8, board_cancel_all, cancel_all)                                           \
    F(S, Plan, 9, board_plan, plan)                                                            \
    F(S, Take, 10, board_take, take)                                                           \
    F(S, Submit, 11, board_submit, submit)    /* Done with attachments */                      \
    F(S, GiveBack, 12, board_fail, give_back) /* Release with a reason */                      \
    F(S, Accept, 13, board_fail, accept)      /* by the author; the fence names the result */  \
    F(S, Redo, 14, board_fail, redo)                                                           \
    F(S, Evict, 15, board_evict, evict)                                                        \
    F(S, Explain, 16, board_explain, explain) /* this and the next came with revision 2 */     \
    F(S, Retain, 17, mk_unit, retain)         /* the operator lifts keep, expire and review */ \
    F(S, Forget, 18, board_forget, forget)
MK_ENUM_DECLARE(board_command, BOARD_COMMAND_TABLE)

/** A task as the board has it. Of commands, only Claim and Take answer with the body. */
#define BOARD_ENTRY_TABLE(F, S)                             \
    F(S, mk_id, id)                                         \
    F(S, board_task, task)                                  \
    F(S, mk_u64, posted)   /* the seq of its first trace */ \
    F(S, board_body, body) /* of a task that is done: its result, unless that is kept no more */
MK_STRUCT_DECLARE(board_entry, BOARD_ENTRY_TABLE)

/* --- queries ---------------------------------------------------------------------------------- */

#define BOARD_NEXT_TABLE(F, S) F(S, mk_peer, peer)
MK_STRUCT_DECLARE(board_next, BOARD_NEXT_TABLE)
#define BOARD_PICK_TABLE(F, S) \
    F(S, mk_peer, peer)        \
    F(S, board_tags, tags)
MK_STRUCT_DECLARE(board_pick, BOARD_PICK_TABLE)
/** Each is empty where it is kept no more. A card has their hashes. */
#define BOARD_TEXTS_TABLE(F, S) \
    F(S, board_body, body)      \
    F(S, board_body, result)
MK_STRUCT_DECLARE(board_texts, BOARD_TEXTS_TABLE)
/** How many commits each surface has. A reader whose copies have as many has missed nothing. */
#define BOARD_HEADS_TABLE(F, S) \
    F(S, mk_u16, revision)      \
    F(S, mk_u64, tasks)         \
    F(S, mk_u64, traces)        \
    F(S, mk_u64, backlog)       \
    F(S, mk_u64, finished)      \
    F(S, mk_u64, tallies)
MK_STRUCT_DECLARE(board_heads, BOARD_HEADS_TABLE)
#define BOARD_HEADS_V2_TABLE(F, S) \
    BOARD_HEADS_TABLE(F, S)        \
    F(S, mk_u64, history)
MK_STRUCT_DECLARE(board_heads_v2, BOARD_HEADS_V2_TABLE)
#define BOARD_SURPLUS_TABLE(F, S)                     \
    F(S, mk_bool, retains)   /* Retain is in force */ \
    F(S, board_batch, tasks) /* the next to archive and Forget, since a cap is filling */
MK_STRUCT_DECLARE(board_surplus, BOARD_SURPLUS_TABLE)
#define BOARD_QUERY_TABLE(F, S)                                                                  \
    F(S, Next, 0, board_next, next)        /* mk_ids: what that peer should claim, best first */ \
    F(S, Show, 1, board_claim, show)       /* BoardEntry */                                      \
    F(S, Terms, 2, mk_unit, terms)         /* Board */                                           \
    F(S, Outcome, 3, board_claim, outcome) /* an option of BoardOutcome */                       \
    F(S, Pick, 4, board_pick, pick)        /* as Next, of the tasks that have one of the tags */ \
    F(S, Texts, 5, board_claim, texts)     /* BoardTexts */                                      \
    F(S, Heads, 6, mk_unit, heads)         /* BoardHeads */                                      \
    F(S, Surplus, 7, mk_unit, surplus)     /* BoardSurplus */                                    \
    F(S, HeadsV2, 8, mk_unit, heads_v2)    /* BoardHeadsV2 */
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

/** Is the task done, and the entry's body not its result? Then that is kept no more. */
bool board_result_is_gone(const struct board_entry *e);

extern const struct coa_service board_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BOARD_H */
