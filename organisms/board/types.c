/* types.c - the board's types, and the order in which agents take tasks (board.h). */
#include "board/board.h"

#include "society/numbers.h"

MK_BLOB_DEFINE(board_body, BOARD_BODY_MAX)
MK_STRUCT_DEFINE(board, "Board", BOARD_TABLE)
MK_STRUCT_DEFINE(board_content, "Board", BOARD_CONTENT_TABLE)
MK_STRUCT_DEFINE(board_held, "BoardHeld", BOARD_HELD_TABLE)
MK_STRUCT_DEFINE(board_finished, "BoardFinished", BOARD_FINISHED_TABLE)
MK_ENUM_DEFINE(board_state, "BoardState", BOARD_STATE_TABLE)
MK_STRUCT_DEFINE(board_task, "Task", BOARD_TASK_TABLE)
MK_STRUCT_DEFINE(board_marked, "BoardMarked", BOARD_MARKED_TABLE)
MK_ENUM_DEFINE(board_event, "BoardEvent", BOARD_EVENT_TABLE)
MK_STRUCT_DEFINE(board_trace, "Trace", BOARD_TRACE_TABLE)
MK_TEXT_DEFINE(board_reason, BOARD_REASON_MAX, 0)
MK_ENUM_DEFINE(board_cause, "BoardCause", BOARD_CAUSE_TABLE)
MK_STRUCT_DEFINE(board_outcome, "BoardOutcome", BOARD_OUTCOME_TABLE)
MK_OPTION_DEFINE(board_opt_outcome, board_outcome)
MK_SEQ_DEFINE(board_after, mk_id, BOARD_AFTER_MAX, 0)
MK_TEXT_DEFINE(board_tag, BOARD_TAG_MAX, 0)
MK_SEQ_DEFINE(board_tags, board_tag, BOARD_TAGS_MAX, 0)
MK_SEQ_DEFINE(board_attachments, mk_id, BOARD_ATTACHMENTS_MAX, 0)
MK_TEXT_DEFINE(board_title, BOARD_TITLE_MAX, 0)
MK_SEQ_DEFINE(board_returned, mk_peer, BOARD_RETURNED_MAX, 0)
MK_ENUM_DEFINE(board_stage, "BoardStage", BOARD_STAGE_TABLE)
MK_STRUCT_DEFINE(board_handed, "BoardHanded", BOARD_HANDED_TABLE)
MK_OPTION_DEFINE(board_opt_handed, board_handed)
MK_STRUCT_DEFINE(board_card, "BoardCard", BOARD_CARD_TABLE)
MK_STRUCT_DEFINE(board_tally, "BoardTally", BOARD_TALLY_TABLE)
MK_STRUCT_DEFINE(board_post, "BoardPost", BOARD_POST_TABLE)
MK_STRUCT_DEFINE(board_mark, "BoardMark", BOARD_MARK_TABLE)
MK_STRUCT_DEFINE(board_claim, "BoardClaim", BOARD_CLAIM_TABLE)
MK_STRUCT_DEFINE(board_fenced, "BoardFenced", BOARD_FENCED_TABLE)
MK_STRUCT_DEFINE(board_done, "BoardDone", BOARD_DONE_TABLE)
MK_STRUCT_DEFINE(board_fail, "BoardFail", BOARD_FAIL_TABLE)
MK_STRUCT_DEFINE(board_cancel, "BoardCancel", BOARD_CANCEL_TABLE)
MK_STRUCT_DEFINE(board_cancel_all, "BoardCancelAll", BOARD_CANCEL_ALL_TABLE)
MK_STRUCT_DEFINE(board_evict, "BoardEvict", BOARD_EVICT_TABLE)
MK_STRUCT_DEFINE(board_plan, "BoardPlan", BOARD_PLAN_TABLE)
MK_STRUCT_DEFINE(board_take, "BoardTake", BOARD_TAKE_TABLE)
MK_STRUCT_DEFINE(board_submit, "BoardSubmit", BOARD_SUBMIT_TABLE)
MK_STRUCT_DEFINE(board_note_key, "BoardNoteKey", BOARD_NOTE_KEY_TABLE)
MK_OPTION_DEFINE(board_opt_cause, board_cause)
MK_STRUCT_DEFINE(board_note, "BoardNote", BOARD_NOTE_TABLE)
MK_TEXT_DEFINE(board_text, BOARD_BODY_MAX, 0)
MK_STRUCT_DEFINE(board_explain, "BoardExplain", BOARD_EXPLAIN_TABLE)
MK_SEQ_DEFINE(board_batch, mk_id, BOARD_BATCH_MAX, 0)
MK_STRUCT_DEFINE(board_forget, "BoardForget", BOARD_FORGET_TABLE)
MK_STRUCT_DEFINE(board_surplus, "BoardSurplus", BOARD_SURPLUS_TABLE)
MK_ENUM_DEFINE(board_command, "BoardCommand", BOARD_COMMAND_TABLE)
MK_STRUCT_DEFINE(board_entry, "BoardEntry", BOARD_ENTRY_TABLE)
MK_STRUCT_DEFINE(board_next, "BoardNext", BOARD_NEXT_TABLE)
MK_STRUCT_DEFINE(board_pick, "BoardPick", BOARD_PICK_TABLE)
MK_STRUCT_DEFINE(board_texts, "BoardTexts", BOARD_TEXTS_TABLE)
MK_STRUCT_DEFINE(board_heads, "BoardHeads", BOARD_HEADS_TABLE)
MK_STRUCT_DEFINE(board_heads_v2, "BoardHeadsV2", BOARD_HEADS_V2_TABLE)
MK_ENUM_DEFINE(board_query, "BoardQuery", BOARD_QUERY_TABLE)

#define FIRST_SURFACES                                                                        \
    {.kind = MK_SURFACE_MAP, .name = "tasks", .key = &mk_id_type, .value = &board_task_type}, \
    {                                                                                         \
        .kind = MK_SURFACE_STREAM, .name = "traces", .value = &board_trace_type               \
    }

#define LATER_MAP(text, K, V)                                                                    \
    {                                                                                            \
        .kind = MK_SURFACE_MAP, .name = (text), .key = &K##_type, .value = &V##_type, .since = 1 \
    }

#define REVISION_1_MAPS                                                                   \
    LATER_MAP("outcomes", mk_id, board_outcome), LATER_MAP("backlog", mk_id, board_card), \
        LATER_MAP("finished", mk_id, board_card), LATER_MAP("tallies", mk_peer, board_tally)

const struct mk_surface_spec board_surfaces[BOARD_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec board_all_surfaces[BOARD_ALL_SURFACES] = {FIRST_SURFACES,
                                                                       REVISION_1_MAPS};
const struct mk_surface_spec board_surfaces_v2[BOARD_SURFACES_V2] = {
    FIRST_SURFACES,
    REVISION_1_MAPS,
    {MK_SURFACE_MAP, "history", &board_note_key_type, &board_note_type, .since = 2},
};

uint64_t board_strength(const struct board_task *task, uint64_t now_ms, uint64_t half_life)
{
    return (uint64_t)society_fade(task->strength, now_ms > task->at_ms ? now_ms - task->at_ms : 0,
                                  half_life);
}

struct board_order board_order(const struct mk_id *id, const struct board_task *task,
                               const struct mk_peer *agent, uint64_t now_ms, uint64_t half_life)
{
    struct board_order order = {
        (uint8_t)(64 - society_bits(board_strength(task, now_ms, half_life)))};

    for (size_t i = 0; i < sizeof order.distance; i++)
        order.distance[i] = id->b[i] ^ agent->b[i];
    return order;
}

bool board_claimable(const struct board_task *task, uint64_t now_ms)
{
    return task->state.tag == board_state_Open ||
           (task->state.tag == board_state_Held && task->state.u.held.until_ms <= now_ms);
}

bool board_result_is_gone(const struct board_entry *e)
{
    struct mk_id hash = mk_hash(e->body);

    return e->task.state.tag == board_state_Done && !mk_id_eq(&hash, &e->task.state.u.done.result);
}
