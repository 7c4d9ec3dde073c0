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

#define BOARD_TEXT_MAX (64u << 10) /* bytes of any text, from revision 3 on */
#define BOARD_LABEL_MAX 32u        /* bytes of a worker's label */
#define BOARD_OWNER_LABEL "owner"  /* marks what a member's owner did in person */
#define BOARD_PRIORITY_DEFAULT 2u  /* 0 is the most urgent */
#define BOARD_PRIORITY_MAX 4u
#define BOARD_RECORDS_MAX 2048u /* in the timeline of one task; notes may fill half of it */
#define BOARD_SOURCE_MAX 256u   /* bytes of an imported id, name or status */
#define BOARD_IMPORT_MAX 128u   /* items of one Import */
#define BOARD_ADMINS_MAX 64u
#define BOARD_ROLE_KEYS_MAX 1024u /* editors, and as many readers */
#define BOARD_REMOVED_MAX 512u    /* removed authors that a claim names, and as many releasers */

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
    F(S, mk_u64, seq)       /* the newest trace when stage, fence, stuck or date changed */      \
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
    F(S, board_title, title) /* its first line, "…" if cut */                                    \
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

/** Up to BOARD_TEXT_MAX. Traces, entries and the hashes of cards have its board_excerpt(). */
MK_BLOB_DECLARE(board_long_text)
/** Tells apart the workers of one key. It may be empty. See board_label_is_valid(). */
MK_TEXT_DECLARE(board_label)
MK_OPTION_DECLARE(board_opt_label, board_label)

/** What an importer says about a task or a note. The board verifies none of it. 0 and "": unknown.
 */
MK_TEXT_DECLARE(board_source_text)
#define BOARD_SOURCE_TABLE(F, S)                                                          \
    F(S, board_source_text, id) /* in the other tracker; clients accept it as an alias */ \
    F(S, board_source_text, author)                                                       \
    F(S, board_source_text, assignee)                                                     \
    F(S, board_source_text, status)                                                       \
    F(S, mk_u64, created_ms)                                                              \
    F(S, mk_u64, updated_ms)                                                              \
    F(S, mk_u64, closed_ms)
MK_STRUCT_DECLARE(board_source, BOARD_SOURCE_TABLE)
MK_OPTION_DECLARE(board_opt_source, board_source)

/** A value of the map `details`: what revision 3 adds to the card of each task, done or not. */
#define BOARD_DETAIL_TABLE(F, S)                                                                  \
    F(S, mk_id, id)                                                                               \
    F(S, mk_u8, priority)                                                                         \
    F(S, mk_opt_id, parent)                                                                       \
    F(S, mk_opt_peer, assignee)                                                                   \
    F(S, mk_opt_peer, reviewer)                                                                   \
    F(S, mk_u32, children)                                                                        \
    F(S, mk_u32, open_children) /* neither done nor cancelled */                                  \
    F(S, mk_u32, version)       /* 1, and one more with each edit */                              \
    F(S, mk_u32, text_version)  /* the version that last changed the text */                      \
    F(S, mk_u32,                                                                                  \
      worked_version)        /* when it was last taken; with a result, the one that it answers */ \
    F(S, mk_u32, records)    /* in `timeline` */                                                  \
    F(S, mk_u32, result)     /* 1 + the index of the present result in `timeline`, or 0 */        \
    F(S, mk_u64, updated)    /* the trace of its last edit, note or passed date, or 0 */          \
    F(S, mk_u64, created_ms) /* 0: before revision 3 */                                           \
    F(S, mk_u64, updated_ms) /* of its last record or `updated`, else as created_ms */            \
    F(S, board_label, author)                                                                     \
    F(S, board_opt_label, worker) /* of the card's `worker`; none: an older command claimed it */ \
    F(S, board_opt_label, former) /* the same for the card's `former` */                          \
    F(S, board_opt_source, source)
MK_STRUCT_DECLARE(board_detail, BOARD_DETAIL_TABLE)

/** What can be edited besides the text. */
#define BOARD_FIELDS_TABLE(F, S)                                   \
    F(S, mk_u8, priority)                                          \
    F(S, mk_opt_id, parent)                                        \
    F(S, mk_opt_peer, assignee)                                    \
    F(S, mk_opt_peer, reviewer) /* naming one turns `review` on */ \
    F(S, mk_bool, review)                                          \
    F(S, board_after, after)                                       \
    F(S, board_tags, tags)
MK_STRUCT_DECLARE(board_fields, BOARD_FIELDS_TABLE)
enum {
    BOARD_SET_TEXT = 1,
    BOARD_SET_PRIORITY = 2,
    BOARD_SET_PARENT = 4,
    BOARD_SET_ASSIGNEE = 8,
    BOARD_SET_REVIEWER = 16,
    BOARD_SET_REVIEW = 32,
    BOARD_SET_AFTER = 64,
    BOARD_SET_TAGS = 128,
    BOARD_ADD_AFTER = 256, /* in Update only: `after` is added to the present blockers */
    BOARD_HAND_OVER = 512, /* in Update only, from revision 4: the holder's claim ends too */
};
#define BOARD_EDIT_TABLE(F, S)                \
    F(S, mk_u16, changed) /* BOARD_SET_... */ \
    F(S, board_fields, from)                  \
    F(S, board_fields, to)
MK_STRUCT_DECLARE(board_edit, BOARD_EDIT_TABLE)

#define BOARD_CAUSED_TABLE(F, S) F(S, board_cause, cause)
MK_STRUCT_DECLARE(board_caused, BOARD_CAUSED_TABLE)
#define BOARD_KIND_TABLE(F, S)                                                      \
    F(S, Note, 0, mk_unit, note)                                                    \
    F(S, Edited, 1, board_edit, edited) /* text: the one before, if that changed */ \
    F(S, Claimed, 2, mk_unit, claimed)                                              \
    F(S, Result, 3, mk_unit, result)                                                \
    F(S, Outcome, 4, board_caused, outcome) /* text: the reason or the verdict */   \
    F(S, Imported, 5, mk_unit, imported)    /* text: the `extra`; with a nonce, the one before */
MK_ENUM_DECLARE(board_kind, BOARD_KIND_TABLE)
/** A value of the map `timeline`, which replaces `history` and has the same keys. */
#define BOARD_RECORD_TABLE(F, S)                                                             \
    F(S, mk_u64, seq) /* the newest trace at that time */                                    \
    F(S, mk_peer, by)                                                                        \
    F(S, board_label, worker)                                                                \
    F(S, mk_u64, nonce)   /* of the command, or 0 */                                         \
    F(S, mk_u64, at_ms)   /* 0: before revision 3 */                                         \
    F(S, mk_u32, version) /* of the task afterwards; of a Result, the one that it answers */ \
    F(S, board_kind, kind)                                                                   \
    F(S, board_long_text, text)                                                              \
    F(S, voice_cites, cites)                                                                 \
    F(S, board_attachments, attachments)                                                     \
    F(S, board_opt_source, source)
MK_STRUCT_DECLARE(board_record, BOARD_RECORD_TABLE)

/** A value of the map `roles`. */
#define BOARD_ROLE_TABLE(F, S)                                 \
    F(S, Reader, 0, mk_unit, reader) /* may send no command */ \
    F(S, Editor, 1, mk_unit, editor) /* may prioritize, cancel and reopen any task */
MK_ENUM_DECLARE(board_role, BOARD_ROLE_TABLE)

/** The surfaces of the first release, and those up to each revision. */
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
enum {
    BOARD_DETAILS = BOARD_SURFACES_V2,
    BOARD_TEXTS, /* by id, each task's present text, whole */
    BOARD_TIMELINE,
    BOARD_ADMINS, /* by peer, true */
    BOARD_SURFACES_V3
};
extern const struct mk_surface_spec board_surfaces_v3[BOARD_SURFACES_V3];
enum { BOARD_ROLES = BOARD_SURFACES_V3, BOARD_SURFACES_V4 };
extern const struct mk_surface_spec board_surfaces_v4[BOARD_SURFACES_V4];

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
/** The operator removes each of these tasks that is cancelled, or is the oldest done one. A
 * board that has an archive refuses it. */
#define BOARD_FORGET_TABLE(F, S) F(S, board_batch, tasks)
MK_STRUCT_DECLARE(board_forget, BOARD_FORGET_TABLE)

/** A Plan with a long text and all fields. Its id is derived as that of a Post. */
#define BOARD_CREATE_TABLE(F, S) \
    F(S, mk_u64, nonce)          \
    F(S, board_label, worker)    \
    F(S, board_long_text, text)  \
    F(S, board_fields, fields)   \
    F(S, voice_cites, cites)     \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_create, BOARD_CREATE_TABLE)
/** Edits a task, adds a note, or both. It leaves a trace Marked of amount 0 with no body, whose seq
 * is in the answer but not in `tasks`. */
#define BOARD_UPDATE_TABLE(F, S)                                                                  \
    F(S, mk_id, task)                                                                             \
    F(S, board_label, worker)                                                                     \
    F(S, mk_u64, nonce) /* unless 0: the same again, by this key on this task, changes nothing */ \
    F(S, mk_u32, if_version) /* 0: any */                                                         \
    F(S, mk_u16, set)        /* BOARD_SET_...: which of the next two count */                     \
    F(S, board_long_text, text)                                                                   \
    F(S, board_fields, fields)                                                                    \
    F(S, board_long_text, note)                                                                   \
    F(S, voice_cites, cites) /* these two belong to the note */                                   \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_update, BOARD_UPDATE_TABLE)
/** A Take by one worker of a key, or with ms 0 a Claim. The key's other workers are refused. */
#define BOARD_START_TABLE(F, S) \
    F(S, mk_id, task)           \
    F(S, board_label, worker)   \
    F(S, mk_u64, ms)
MK_STRUCT_DECLARE(board_start, BOARD_START_TABLE)
/** A Renew for so long, or for `longest_claim`. Unlike a Take it never begins a claim. */
#define BOARD_EXTEND_TABLE(F, S) \
    BOARD_FENCED_TABLE(F, S)     \
    F(S, mk_u64, ms)
MK_STRUCT_DECLARE(board_extend, BOARD_EXTEND_TABLE)
/** Without a cause a Submit, and with one an Explain. Here GivenBack never counts as an attempt,
 * and Redo also reopens a done or cancelled task. */
#define BOARD_CONCLUDE_TABLE(F, S)                                                    \
    F(S, mk_id, task)                                                                 \
    F(S, board_label, worker)                                                         \
    F(S, mk_u64, nonce) /* as in Update */                                            \
    F(S, mk_u32, fence)                                                               \
    F(S, board_opt_cause, cause)                                                      \
    F(S, mk_u32, version) /* that a result answers; 0: the one that was last taken */ \
    F(S, board_long_text, text)                                                       \
    F(S, voice_cites, cites)                                                          \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_conclude, BOARD_CONCLUDE_TABLE)

/** Ends a task that nobody holds as done, with the text as its result. Its author, its reviewer,
 * editors and admins may. It changes nothing if the task is done. */
#define BOARD_CLOSE_TABLE(F, S)            \
    F(S, mk_id, task)                      \
    F(S, board_label, worker)              \
    F(S, mk_u64, nonce) /* as in Update */ \
    F(S, board_long_text, text)            \
    F(S, voice_cites, cites)               \
    F(S, board_attachments, attachments)
MK_STRUCT_DECLARE(board_close, BOARD_CLOSE_TABLE)

#define BOARD_IMPORT_TASK_TABLE(F, S)                                                \
    F(S, board_create, create) /* if its nonce is taken, the item changes nothing */ \
    F(S, board_source, source)                                                       \
    F(S, board_stage, stage)      /* Open, Done or Cancelled */                      \
    F(S, board_long_text, result) /* of Done; of Cancelled, the reason */            \
    F(S, board_long_text, extra)  /* what has no field here, in the importer's own format */
MK_STRUCT_DECLARE(board_import_task, BOARD_IMPORT_TASK_TABLE)
#define BOARD_IMPORT_UPDATE_TABLE(F, S) \
    F(S, board_update, update)          \
    F(S, board_source, source) /* of its note */
MK_STRUCT_DECLARE(board_import_update, BOARD_IMPORT_UPDATE_TABLE)
/** Brings an imported task up to date with its source: reopens it, edits it, ends it, and replaces
 * its `extra`, in that order. Whoever may cancel the task may send it. */
#define BOARD_IMPORT_REVISION_TABLE(F, S)                                                 \
    F(S, board_update, update)    /* it needs a nonce; a note is ignored */               \
    F(S, mk_u32, records)         /* it is refused unless the timeline has so many */     \
    F(S, board_stage, stage)      /* afterwards: Open, Done or Cancelled */               \
    F(S, board_long_text, result) /* or the reason, if the stage changes */               \
    F(S, board_source, source)    /* the id, author and creation time stay as they are */ \
    F(S, board_long_text, extra)
MK_STRUCT_DECLARE(board_import_revision, BOARD_IMPORT_REVISION_TABLE)
#define BOARD_IMPORT_ITEM_V3_TABLE(F, S)   \
    F(S, Task, 0, board_import_task, task) \
    F(S, Update, 1, board_import_update, update)
#define BOARD_IMPORT_ITEM_TABLE(F, S) \
    BOARD_IMPORT_ITEM_V3_TABLE(F, S)  \
    F(S, Revise, 2, board_import_revision, revise) /* revision 5 */
MK_ENUM_DECLARE(board_import_item, BOARD_IMPORT_ITEM_TABLE)
MK_SEQ_DECLARE(board_import_items, board_import_item) /* up to BOARD_IMPORT_MAX */
/** Applies the items in order, each by itself. It is refused as a whole only for lack of room, and
 * answers pc(board_import_results), one for each item. */
#define BOARD_IMPORT_TABLE(F, S) F(S, board_import_items, items)
MK_STRUCT_DECLARE(board_import, BOARD_IMPORT_TABLE)
#define BOARD_REFUSAL_TABLE(F, S) F(S, board_reason, reason)
MK_STRUCT_DECLARE(board_refusal, BOARD_REFUSAL_TABLE)
#define BOARD_IMPORT_RESULT_TABLE(F, S) \
    F(S, Added, 0, mk_unit, added)      \
    F(S, Present, 1, mk_unit, present)  \
    F(S, Refused, 2, board_refusal, refused)
MK_ENUM_DECLARE(board_import_result, BOARD_IMPORT_RESULT_TABLE)
MK_SEQ_DECLARE(board_import_results, board_import_result)

MK_SEQ_DECLARE(board_admins, mk_peer) /* up to BOARD_ADMINS_MAX */
/** The operator replaces the list of keys that may edit, review, cancel and reopen any task. */
#define BOARD_APPOINT_TABLE(F, S) F(S, board_admins, admins)
MK_STRUCT_DECLARE(board_appoint, BOARD_APPOINT_TABLE)
/** The operator replaces a key as author, assignee and reviewer of up to BOARD_BATCH_MAX tasks. The
 * answer is their number: pc(u32). */
#define BOARD_TRANSFER_TABLE(F, S) \
    F(S, mk_peer, from)            \
    F(S, mk_peer, to)
MK_STRUCT_DECLARE(board_transfer, BOARD_TRANSFER_TABLE)
MK_SEQ_DECLARE(board_role_keys, mk_peer) /* up to BOARD_ROLE_KEYS_MAX */
/** The operator replaces the map `roles`. A key in both lists is a reader. */
#define BOARD_SET_ROLES_TABLE(F, S) \
    F(S, board_role_keys, editors)  \
    F(S, board_role_keys, readers)
MK_STRUCT_DECLARE(board_set_roles, BOARD_SET_ROLES_TABLE)

#define BOARD_PART_BYTES (240u << 10)
MK_BLOB_DECLARE(board_part_bytes)
/** One part of something that may exceed a command (archive.h). The last part has the effect, and
 * none has an answer. Restore brings an archived task back: the subject is its id, and the bytes
 * are its record. It changes nothing if the task is on the board. With Adopt a member offers
 * records of an old archive: the bytes are a segment, and the subject is their hash. */
#define BOARD_PART_TABLE(F, S)            \
    F(S, mk_id, subject)                  \
    F(S, mk_u32, size) /* of all parts */ \
    F(S, mk_u32, index)                   \
    F(S, board_part_bytes, bytes)
MK_STRUCT_DECLARE(board_part, BOARD_PART_TABLE)
/** A member has these segments, named by their keys in `sealed`, on its disk. The first such
 * command, which names none, makes a board with Retain start its archive. */
#define BOARD_STORED_TABLE(F, S) F(S, board_batch, sealed)
MK_STRUCT_DECLARE(board_stored, BOARD_STORED_TABLE)

/** An author whose tasks are held back. */
#define BOARD_REMOVED_TABLE(F, S)               \
    F(S, mk_peer, peer)                         \
    F(S, mk_u64, removed_s) /* unix; above 0 */ \
    F(S, mk_bool, is_back)  /* so its later tasks are not */
MK_STRUCT_DECLARE(board_removed, BOARD_REMOVED_TABLE)
MK_SEQ_DECLARE(board_removals, board_removed)
MK_SEQ_DECLARE(board_releasers, mk_peer)
/** The tasks that a worker wants. */
#define BOARD_MATCH_TABLE(F, S)                                                       \
    F(S, board_tags, tags) /* any of them; none: any task */                          \
    F(S, board_removals, removed)                                                     \
    F(S, board_releasers, releasers) /* whose edit after a removal releases a task */ \
    F(S, board_tag, repository)      /* as for board_is_for_repository() */
MK_STRUCT_DECLARE(board_match, BOARD_MATCH_TABLE)
/** A Start of the matching task that board_copy_pick() prefers. It answers pc(BoardClaimed), also
 * if no task matches (claim.h). */
#define BOARD_CLAIM_NEXT_TABLE(F, S)                                                         \
    F(S, mk_u64, nonce)           /* the same again, by this key, changes nothing */         \
    F(S, mk_u64, from)            /* the number of traces before the nonce was first sent */ \
    F(S, board_opt_label, worker) /* none: as a Take or a Claim */                           \
    F(S, mk_u64, ms)                                                                         \
    F(S, board_match, match)
MK_STRUCT_DECLARE(board_claim_next, BOARD_CLAIM_NEXT_TABLE)

/** Where a task has a text, and what a cut's `index` then is (erasure.h). */
#define BOARD_SLOT_KIND_TABLE(F, S)                                                             \
    F(S, Text, 0, mk_unit, text)     /* 0 */                                                    \
    F(S, Entry, 1, mk_unit, entry)   /* in the timeline */                                      \
    F(S, Tag, 2, mk_unit, label)     /* among all that it has had */                            \
    F(S, Source, 3, mk_unit, source) /* author, assignee, status: its own, then each entry's */ \
    F(S, Result, 4, mk_unit, result) /* its trace; these three if the timeline lacks them */    \
    F(S, Reason, 5, mk_unit, reason) /* the trace of the card's `last` */                       \
    F(S, Advice, 6, mk_unit, advice) /* 0; the card's `redo` */                                 \
    F(S, Trace, 7, mk_unit, trace)   /* its seq; a body that repeats none of the above */
MK_ENUM_DECLARE(board_slot_kind, BOARD_SLOT_KIND_TABLE)
#define BOARD_CUT_TABLE(F, S)   \
    F(S, board_slot_kind, kind) \
    F(S, mk_u64, index)         \
    F(S, mk_u32, offset)        \
    F(S, mk_u32, length) /* 0: all of the text */
MK_STRUCT_DECLARE(board_cut, BOARD_CUT_TABLE)
#define BOARD_CUTS_MAX 8192u
MK_SEQ_DECLARE(board_cuts, board_cut)
/** Erases those of the named texts that the sender may erase, and answers pc(BoardErased). */
#define BOARD_ERASE_TABLE(F, S)                                               \
    F(S, mk_id, task)                                                         \
    F(S, board_label, worker)                                                 \
    F(S, mk_u32, version)     /* of the task, for which the cuts were made */ \
    F(S, board_cuts, cuts)    /* by kind, index and offset */                 \
    F(S, mk_u32, records)     /* in its timeline at that time */              \
    F(S, mk_bool, everything) /* also all of each text that has no cut */
MK_STRUCT_DECLARE(board_erase, BOARD_ERASE_TABLE)
/** A member has computed a segment without its erased records, or has also stored that. */
#define BOARD_REWRITTEN_TABLE(F, S) \
    F(S, mk_u32, segment)           \
    F(S, mk_u64, job)               \
    F(S, mk_id, hash)               \
    F(S, mk_bool, stored)
MK_STRUCT_DECLARE(board_rewritten, BOARD_REWRITTEN_TABLE)

/** A Claim that finds the last attempt lapsed succeeds and parks the task: look at its state. */
#define BOARD_COMMAND_TABLE(F, S)                                                               \
    F(S, Post, 0, board_post, post)                                                             \
    F(S, Mark, 1, board_mark, mark)                                                             \
    F(S, Claim, 2, board_claim, claim)                                                          \
    F(S, Renew, 3, board_fenced, renew)                                                         \
    F(S, Release, 4, board_fenced, release)                                                     \
    F(S, Done, 5, board_done, done)                                                             \
    F(S, Fail, 6, board_fail, fail) /* this and the next came with revision 1 */                \
    F(S, Cancel, 7, board_cancel, cancel)                                                       \
    F(S, CancelAll, 8, board_cancel_all, cancel_all)                                            \
    F(S, Plan, 9, board_plan, plan)                                                             \
    F(S, Take, 10, board_take, take)                                                            \
    F(S, Submit, 11, board_submit, submit)    /* Done with attachments */                       \
    F(S, GiveBack, 12, board_fail, give_back) /* Release with a reason */                       \
    F(S, Accept, 13, board_fail, accept)      /* by the author; the fence names the result */   \
    F(S, Redo, 14, board_fail, redo)                                                            \
    F(S, Evict, 15, board_evict, evict)                                                         \
    F(S, Explain, 16, board_explain, explain) /* this and the next came with revision 2 */      \
    F(S, Retain, 17, mk_unit, retain)         /* the operator lifts keep, expire and review */  \
    F(S, Forget, 18, board_forget, forget)                                                      \
    F(S, Create, 19, board_create, create) /* this and the next came with revision 3 */         \
    F(S, Update, 20, board_update, update)                                                      \
    F(S, Start, 21, board_start, start)                                                         \
    F(S, Conclude, 22, board_conclude, conclude)                                                \
    F(S, Import, 23, board_import, import)                                                      \
    F(S, Appoint, 24, board_appoint, appoint)                                                   \
    F(S, Extend, 25, board_extend, extend)                                                      \
    F(S, Transfer, 26, board_transfer, transfer)                                                \
    F(S, SetRoles, 27, board_set_roles, set_roles) /* revision 4 */                             \
    F(S, Restore, 28, board_part, restore)         /* this and the next came with revision 5 */ \
    F(S, Stored, 29, board_stored, stored)                                                      \
    F(S, Adopt, 30, board_part, adopt)                                                          \
    F(S, ClaimNext, 31, board_claim_next, claim_next)                                           \
    F(S, Close, 32, board_close, close)                                                         \
    F(S, Erase, 33, board_erase, erase)                                                         \
    F(S, Rewritten, 34, board_rewritten, rewritten)                                             \
    F(S, StartNext, 35, board_claim_next, start_next) /* revision 7: ClaimNext with a context */
MK_ENUM_DECLARE(board_command, BOARD_COMMAND_TABLE)

/** A task as the board has it. Of commands, only Claim, Take and Start answer with the body. */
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
#define BOARD_WANTED_TABLE(F, S) \
    F(S, mk_peer, peer)          \
    F(S, board_match, match)
MK_STRUCT_DECLARE(board_wanted, BOARD_WANTED_TABLE)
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
#define BOARD_HEADS_V3_TABLE(F, S) \
    BOARD_HEADS_V2_TABLE(F, S)     \
    F(S, mk_u64, details)          \
    F(S, mk_u64, texts)            \
    F(S, mk_u64, timeline)         \
    F(S, mk_u64, admins)
MK_STRUCT_DECLARE(board_heads_v3, BOARD_HEADS_V3_TABLE)
#define BOARD_SURPLUS_TABLE(F, S)                     \
    F(S, mk_bool, retains)   /* Retain is in force */ \
    F(S, board_batch, tasks) /* the next to archive and Forget, since a cap is filling */
MK_STRUCT_DECLARE(board_surplus, BOARD_SURPLUS_TABLE)
/** The queries that answer a board_batch name at most so many. */
#define BOARD_HINTS_MAX 128u
/** The tasks that a short id of so many bytes may stand for. */
#define BOARD_NAMED_TABLE(F, S) \
    F(S, mk_id, id)             \
    F(S, mk_u8, bytes)
MK_STRUCT_DECLARE(board_named, BOARD_NAMED_TABLE)
/** The tasks whose changes after that trace may be news to a worker, other than being ready. */
#define BOARD_CONCERNING_TABLE(F, S) \
    F(S, mk_peer, peer)              \
    F(S, board_label, worker)        \
    F(S, mk_u64, after)
MK_STRUCT_DECLARE(board_concerning, BOARD_CONCERNING_TABLE)
/** The query Ready for one worker, which does not count the tasks that wait for another. */
#define BOARD_WANTED_FOR_TABLE(F, S) \
    F(S, board_wanted, wanted)       \
    F(S, board_label, worker)
MK_STRUCT_DECLARE(board_wanted_for, BOARD_WANTED_FOR_TABLE)
#define BOARD_QUERY_TABLE(F, S)                                                                  \
    F(S, Next, 0, board_next, next)        /* mk_ids: what that peer should claim, best first */ \
    F(S, Show, 1, board_claim, show)       /* BoardEntry */                                      \
    F(S, Terms, 2, mk_unit, terms)         /* Board */                                           \
    F(S, Outcome, 3, board_claim, outcome) /* an option of BoardOutcome */                       \
    F(S, Pick, 4, board_pick, pick)        /* as Next, of the tasks that have one of the tags */ \
    F(S, Texts, 5, board_claim, texts)     /* BoardTexts */                                      \
    F(S, Heads, 6, mk_unit, heads)         /* BoardHeads */                                      \
    F(S, Surplus, 7, mk_unit, surplus)     /* BoardSurplus */                                    \
    F(S, HeadsV2, 8, mk_unit, heads_v2)    /* BoardHeadsV2 */                                    \
    F(S, HeadsV3, 9, mk_unit, heads_v3)    /* BoardHeadsV3 */                                    \
    F(S, HeadsV5, 10, mk_unit, heads_v5)   /* BoardHeadsV5 of archive.h */                       \
    F(S, Ready, 11, board_wanted, ready)   /* BoardReady, from revision 5 on */                  \
    F(S, Named, 12, board_named, named)                                                          \
    F(S, Concerning, 13, board_concerning, concerning)                                           \
    F(S, Commit, 14, mk_u64, commit)    /* a board_batch: that trace's commit, if retained */    \
    F(S, Subtasks, 15, mk_id, subtasks) /* a board_batch of those that are not archived */       \
    F(S, Cited, 16, mk_u64, cited)      /* a board_batch: the commits that a trace cites */      \
    F(S, ReadyFor, 17, board_wanted_for, ready_for) /* BoardReady */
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

/** A text of up to BOARD_BODY_MAX as it is. Of a longer one the start, and a line that says so;
 * lent from the arena. */
struct mk_bytes board_excerpt(struct mk_bytes text, struct mk_arena *arena);
/** Up to BOARD_LABEL_MAX ASCII letters, digits and "._-", so it is safe to show anywhere. */
MK_NODISCARD bool board_label_is_valid(struct mk_str label);
/** Is a claim with that label this worker's? One without any belongs to all workers of its key. */
bool board_label_matches(const struct board_opt_label *claim, struct mk_str worker);
/** May this worker end that claim of its key? An empty label on either side also allows it, since
 * programs without workers take a task in one place and finish it in another. */
bool board_label_may_finish(const struct board_opt_label *claim, struct mk_str worker);
/** False for a task with open children, or one assigned to another peer. Both can be taken by name.
 */
bool board_is_offered(const struct board_detail *detail, const struct mk_peer *peer);

extern const struct coa_service board_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BOARD_H */
