/* types.c - the board's types, and the order in which agents take tasks (board.h). */
#include "board/archive.h"

#include "board/claim.h"
#include "board/erasure.h"
#include "kit/numbers.h"

#include <mosaik/text.h>

#include <string.h>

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
MK_BLOB_DEFINE(board_long_text, BOARD_TEXT_MAX)
MK_TEXT_DEFINE(board_label, BOARD_LABEL_MAX, 0)
MK_OPTION_DEFINE(board_opt_label, board_label)
MK_TEXT_DEFINE(board_source_text, BOARD_SOURCE_MAX, 0)
MK_STRUCT_DEFINE(board_source, "BoardSource", BOARD_SOURCE_TABLE)
MK_OPTION_DEFINE(board_opt_source, board_source)
MK_STRUCT_DEFINE(board_detail, "BoardDetail", BOARD_DETAIL_TABLE)
MK_STRUCT_DEFINE(board_fields, "BoardFields", BOARD_FIELDS_TABLE)
MK_STRUCT_DEFINE(board_edit, "BoardEdit", BOARD_EDIT_TABLE)
MK_STRUCT_DEFINE(board_caused, "BoardCaused", BOARD_CAUSED_TABLE)
MK_ENUM_DEFINE(board_kind, "BoardKind", BOARD_KIND_TABLE)
MK_STRUCT_DEFINE(board_record, "BoardRecord", BOARD_RECORD_TABLE)
MK_STRUCT_DEFINE(board_create, "BoardCreate", BOARD_CREATE_TABLE)
MK_STRUCT_DEFINE(board_update, "BoardUpdate", BOARD_UPDATE_TABLE)
MK_STRUCT_DEFINE(board_start, "BoardStart", BOARD_START_TABLE)
MK_STRUCT_DEFINE(board_extend, "BoardExtend", BOARD_EXTEND_TABLE)
MK_STRUCT_DEFINE(board_conclude, "BoardConclude", BOARD_CONCLUDE_TABLE)
MK_STRUCT_DEFINE(board_close, "BoardClose", BOARD_CLOSE_TABLE)
MK_STRUCT_DEFINE(board_import_task, "BoardImportTask", BOARD_IMPORT_TASK_TABLE)
MK_STRUCT_DEFINE(board_import_update, "BoardImportUpdate", BOARD_IMPORT_UPDATE_TABLE)
MK_STRUCT_DEFINE(board_import_revision, "BoardImportRevision", BOARD_IMPORT_REVISION_TABLE)
MK_ENUM_DEFINE(board_import_item, "BoardImportItem", BOARD_IMPORT_ITEM_TABLE)
MK_SEQ_DEFINE(board_import_items, board_import_item, BOARD_IMPORT_MAX, 0)
MK_STRUCT_DEFINE(board_import, "BoardImport", BOARD_IMPORT_TABLE)
MK_STRUCT_DEFINE(board_refusal, "BoardRefusal", BOARD_REFUSAL_TABLE)
MK_ENUM_DEFINE(board_import_result, "BoardImportResult", BOARD_IMPORT_RESULT_TABLE)
MK_SEQ_DEFINE(board_import_results, board_import_result, BOARD_IMPORT_MAX, 0)
MK_ENUM_DEFINE(board_role, "BoardRole", BOARD_ROLE_TABLE)
MK_SEQ_DEFINE(board_role_keys, mk_peer, BOARD_ROLE_KEYS_MAX, 0)
MK_STRUCT_DEFINE(board_set_roles, "BoardSetRoles", BOARD_SET_ROLES_TABLE)
MK_SEQ_DEFINE(board_admins, mk_peer, BOARD_ADMINS_MAX, 0)
MK_STRUCT_DEFINE(board_transfer, "BoardTransfer", BOARD_TRANSFER_TABLE)
MK_STRUCT_DEFINE(board_appoint, "BoardAppoint", BOARD_APPOINT_TABLE)
MK_STRUCT_DEFINE(board_removed, "BoardRemoved", BOARD_REMOVED_TABLE)
MK_SEQ_DEFINE(board_removals, board_removed, BOARD_REMOVED_MAX, 0)
MK_SEQ_DEFINE(board_releasers, mk_peer, BOARD_REMOVED_MAX, 0)
MK_STRUCT_DEFINE(board_match, "BoardMatch", BOARD_MATCH_TABLE)
MK_STRUCT_DEFINE(board_claim_next, "BoardClaimNext", BOARD_CLAIM_NEXT_TABLE)
MK_STRUCT_DEFINE(board_wanted, "BoardWanted", BOARD_WANTED_TABLE)
MK_ENUM_DEFINE(board_command, "BoardCommand", BOARD_COMMAND_TABLE)
MK_STRUCT_DEFINE(board_entry, "BoardEntry", BOARD_ENTRY_TABLE)
MK_STRUCT_DEFINE(board_next, "BoardNext", BOARD_NEXT_TABLE)
MK_STRUCT_DEFINE(board_named, "BoardNamed", BOARD_NAMED_TABLE)
MK_STRUCT_DEFINE(board_concerning, "BoardConcerning", BOARD_CONCERNING_TABLE)
MK_STRUCT_DEFINE(board_wanted_for, "BoardWantedFor", BOARD_WANTED_FOR_TABLE)
MK_STRUCT_DEFINE(board_pick, "BoardPick", BOARD_PICK_TABLE)
MK_STRUCT_DEFINE(board_texts, "BoardTexts", BOARD_TEXTS_TABLE)
MK_STRUCT_DEFINE(board_heads, "BoardHeads", BOARD_HEADS_TABLE)
MK_STRUCT_DEFINE(board_heads_v2, "BoardHeadsV2", BOARD_HEADS_V2_TABLE)
MK_STRUCT_DEFINE(board_heads_v3, "BoardHeadsV3", BOARD_HEADS_V3_TABLE)
MK_ENUM_DEFINE(board_query, "BoardQuery", BOARD_QUERY_TABLE)

#define FIRST_SURFACES                                                                        \
    {.kind = MK_SURFACE_MAP, .name = "tasks", .key = &mk_id_type, .value = &board_task_type}, \
    {                                                                                         \
        .kind = MK_SURFACE_STREAM, .name = "traces", .value = &board_trace_type               \
    }

#define LATER_MAP(text, K, V) \
    {.kind = MK_SURFACE_MAP, .name = (text), .key = &K##_type, .value = &V##_type, .since = 1}

#define REVISION_1_MAPS                                                                   \
    LATER_MAP("outcomes", mk_id, board_outcome), LATER_MAP("backlog", mk_id, board_card), \
        LATER_MAP("finished", mk_id, board_card), LATER_MAP("tallies", mk_peer, board_tally)

const struct mk_surface_spec board_surfaces[BOARD_SURFACES] = {FIRST_SURFACES};
const struct mk_surface_spec board_all_surfaces[BOARD_ALL_SURFACES] = {FIRST_SURFACES,
                                                                       REVISION_1_MAPS};
#define REVISION_2_MAP \
    {MK_SURFACE_MAP, "history", &board_note_key_type, &board_note_type, .since = 2}
#define REVISION_3_MAPS                                                                     \
    {MK_SURFACE_MAP, "details", &mk_id_type, &board_detail_type, .since = 3},               \
        {MK_SURFACE_MAP, "texts", &mk_id_type, &board_long_text_type, .since = 3},          \
        {MK_SURFACE_MAP, "timeline", &board_note_key_type, &board_record_type, .since = 3}, \
        {MK_SURFACE_MAP, "admins", &mk_peer_type, &mk_bool_type, .since = 3}

const struct mk_surface_spec board_surfaces_v2[BOARD_SURFACES_V2] = {
    FIRST_SURFACES, REVISION_1_MAPS, REVISION_2_MAP};
const struct mk_surface_spec board_surfaces_v3[BOARD_SURFACES_V3] = {
    FIRST_SURFACES, REVISION_1_MAPS, REVISION_2_MAP, REVISION_3_MAPS};
#define REVISION_4_MAP {MK_SURFACE_MAP, "roles", &mk_peer_type, &board_role_type, .since = 4}
const struct mk_surface_spec board_surfaces_v4[BOARD_SURFACES_V4] = {
    FIRST_SURFACES, REVISION_1_MAPS, REVISION_2_MAP, REVISION_3_MAPS, REVISION_4_MAP};

/* Readers look these up more than they follow them, and each commit has a whole page. */
#define ARCHIVE_MAP(text, K, V)  \
    {MK_SURFACE_MAP,             \
     (text),                     \
     &K##_type,                  \
     &V##_type,                  \
     .retain_commits = 2048,     \
     .retain_bytes = 512u << 10, \
     .since = 5}
const struct mk_surface_spec board_surfaces_v5[BOARD_SURFACES_V5] = {
    FIRST_SURFACES,
    REVISION_1_MAPS,
    REVISION_2_MAP,
    REVISION_3_MAPS,
    REVISION_4_MAP,
    ARCHIVE_MAP("segments", mk_u32, board_segment),
    ARCHIVE_MAP("sealed", mk_id, board_file),
    ARCHIVE_MAP("index", board_page_key, board_index_page),
    ARCHIVE_MAP("sources", board_page_key, board_sources_page),
    ARCHIVE_MAP("archived", mk_peer, board_archive_tally),
    ARCHIVE_MAP("children", mk_id, board_children),
    ARCHIVE_MAP("transfers", mk_u32, board_key_change),
    {MK_SURFACE_MAP, "claims", &board_claim_key_type, &board_receipt_type, .retain_commits = 2048,
     .since = 5},
    ARCHIVE_MAP("erasures", mk_id, board_erasure),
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

struct mk_bytes board_excerpt(struct mk_bytes text, struct mk_arena *arena)
{
    static const char mark[] =
        "\n[The text is cut here. A newer coalition gateway shows all of it.]";
    size_t n = BOARD_BODY_MAX - strlen(mark);
    struct mk_buf excerpt = {0};

    if (text.n <= BOARD_BODY_MAX)
        return text;
    for (unsigned i = 0; i < 3 && (text.p[n] & 0xc0) == 0x80; i++)
        n--;
    mk_buf_put(&excerpt, text.p, n);
    mk_buf_put_str(&excerpt, mark);
    return mk_str_bytes(mk_arena_keep(arena, &excerpt));
}

bool board_label_is_valid(struct mk_str label)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    for (size_t i = 0; i < label.n; i++)
        if (memchr(allowed, label.p[i], sizeof allowed - 1) == NULL)
            return false;
    return label.n <= BOARD_LABEL_MAX;
}

bool board_label_matches(const struct board_opt_label *claim, struct mk_str worker)
{
    return !claim->some || mk_str_eq(claim->v, worker);
}

bool board_label_may_finish(const struct board_opt_label *claim, struct mk_str worker)
{
    return board_label_matches(claim, worker) || claim->v.n == 0 || worker.n == 0;
}

bool board_is_offered(const struct board_detail *detail, const struct mk_peer *peer)
{
    return detail->open_children == 0 &&
           (!detail->assignee.some || mk_peer_eq(&detail->assignee.v, peer));
}
