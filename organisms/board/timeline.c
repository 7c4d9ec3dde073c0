/* timeline.c - the map `timeline`: everything that happened to a task, in order (state.h).
 *
 * Notes are refused well before the timeline is full, so that they cannot crowd out results and
 * verdicts. Once it is full, only what fits a trace is still accepted, and is then only there. */
#include "board/state.h"

struct board_record board_timeline_get(const struct mk_surfaces *s, struct board_note_key key,
                                       struct mk_arena *arena)
{
    struct board_record record = {0};
    struct mk_bytes value;

    /* A malformed value counts as a missing one. */
    if (mk_map_get(s, BOARD_TIMELINE, mk_encode_in(arena, &board_note_key_type, &key), &value) == 0)
        (void)mk_decode(&record, &board_record_type, value, arena, NULL);
    return record;
}

static uint64_t timeline_bytes(const struct mk_surfaces *s, const struct board_detail *detail)
{
    struct mk_arena arena = {0};
    uint64_t bytes = 0;

    for (struct board_note_key key = {detail->id}; key.index < detail->records; key.index++) {
        const struct board_record record = board_timeline_get(s, key, &arena);

        bytes += mk_encoded_len(&board_record_type, &record);
    }
    mk_arena_done(&arena);
    return bytes;
}

uint64_t board_timeline_bytes(const struct mk_surfaces *s, const struct board_detail *detail)
{
    return timeline_bytes(s, detail) + mk_sub_sat(board_text_of(s, &detail->id).n, BOARD_BODY_MAX);
}

bool board_timeline_has_nonce(const struct mk_apply *a, const struct board_detail *detail,
                              uint64_t nonce)
{
    struct mk_arena arena = {0};
    bool found = false;

    for (uint32_t n = nonce != 0 ? detail->records : 0; n > 0 && !found; n--) {
        const struct board_record record = board_timeline_get(
            mk_apply_surfaces(a), (struct board_note_key){detail->id, n - 1}, &arena);

        found = record.nonce == nonce && mk_peer_eq(&record.by, mk_apply_sender(a));
    }
    mk_arena_done(&arena);
    return found;
}

int board_timeline_check_room(const struct board_machine *b, uint32_t records, enum board_need need,
                              struct mk_fault *reterr)
{
    const struct mk_cap cap = board_cap_of_history(b);
    const bool optional = need == BOARD_FOR_NOTES;

    if (records >= (optional ? BOARD_RECORDS_MAX / 2 : BOARD_RECORDS_MAX))
        return mk_fault(reterr, MK_EREFUSED,
                        "full: this task's history has %u entries; continue in a new task",
                        records);
    if (cap.used >= cap.allowed + (optional ? 0 : cap.allowed / 8))
        return mk_fault(reterr, MK_EREFUSED, "full: the history has no room; %s", cap.remedy);
    return 0;
}

/* --- adding ----------------------------------------------------------------------------------- */

static void timeline_append(struct board_machine *b, struct mk_apply *a,
                            struct board_detail *detail, const struct board_record *record)
{
    const size_t bytes = mk_encoded_len(&board_record_type, record);

    b->keeping.history_bytes += bytes;
    board_queue_touch(b, &detail->id, bytes);
    mk_apply_set(a, BOARD_TIMELINE, &(struct board_note_key){detail->id, detail->records}, record);
    detail->records++;
    if (record->kind.tag == board_kind_Result)
        detail->result = detail->records;
}

static void timeline_add_now(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                             struct board_record record)
{
    struct board_detail *detail = board_detail_of(b, task);

    record.seq = mk_max(record.seq, mk_surface_index(mk_apply_surfaces(a), BOARD_TRACES));
    record.at_ms = detail->updated_ms = b->progress.now_ms;
    timeline_append(b, a, detail, &record);
    coa_table_put(&b->recent, task);
    if (board_has_ended(b, task))
        coa_table_ensure(&b->ended, task);
}

void board_timeline_add(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                        struct board_record record)
{
    const struct board_detail *detail = board_detail_of(b, task);

    record.version =
        record.kind.tag == board_kind_Result ? detail->worked_version : detail->version;
    timeline_add_now(b, a, task, record);
}

void board_timeline_add_erasure(struct board_machine *b, struct mk_apply *a,
                                const struct mk_id *task, struct board_record record)
{
    MK_ASSERT(board_record_is_erasure(&record));
    timeline_add_now(b, a, task, record);
}

/* Adds the record of a step that happens whether or not there is room. */
static void timeline_add_step(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                              struct board_record record)
{
    const struct board_detail *detail = board_detail_of(b, task);
    const struct board_conclude *whole = b->concluding;

    if (detail == NULL || board_timeline_check_room(b, detail->records, BOARD_FOR_WORK, NULL) != 0)
        return;
    if (whole != NULL) {
        record.worker = whole->worker;
        record.nonce = whole->nonce;
        record.text = whole->text;
        record.cites = whole->cites;
        record.attachments = whole->attachments;
    } else if (detail->worker.some && (record.kind.tag != board_kind_Outcome ||
                                       record.kind.u.outcome.cause.tag <= board_cause_Lapsed)) {
        record.worker = detail->worker.v;
    }
    board_timeline_add(b, a, task, record);
}

void board_timeline_add_claim(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    timeline_add_step(
        b, a, task,
        (struct board_record){.by = *mk_apply_sender(a), .kind.tag = board_kind_Claimed});
}

void board_timeline_add_result(struct board_machine *b, struct mk_apply *a,
                               const struct board_submit *s)
{
    if (b->concluding != NULL && b->concluding->version != 0)
        board_detail_of(b, &s->task)->worked_version = b->concluding->version;
    timeline_add_step(b, a, &s->task,
                      (struct board_record){.seq = society_next_seq(a, BOARD_TRACES),
                                            .by = *mk_apply_sender(a),
                                            .kind.tag = board_kind_Result,
                                            .text = s->result,
                                            .cites = s->cites,
                                            .attachments = s->attachments});
}

void board_timeline_add_outcome(struct board_machine *b, struct mk_apply *a,
                                const struct mk_id *task, const struct board_outcome *outcome)
{
    timeline_add_step(
        b, a, task,
        (struct board_record){.seq = outcome->seq,
                              .by = outcome->by,
                              .kind = {board_kind_Outcome, .u.outcome.cause = outcome->cause},
                              .text = mk_str_bytes(outcome->reason)});
}

void board_timeline_save_result(struct board_machine *b, struct mk_apply *a,
                                const struct board_card *card)
{
    const struct board_submit *submitted = coa_table_find(&b->submissions, &card->id);
    const struct board_kept *kept = coa_table_find(&b->results, &card->id);
    struct board_detail *detail = board_detail_of(b, &card->id);

    if (detail->result != 0 || (submitted == NULL && kept == NULL))
        return;
    timeline_append(
        b, a, detail,
        &(struct board_record){.seq = card->result.v.seq,
                               .by = card->worker.v,
                               .version = detail->worked_version,
                               .kind.tag = board_kind_Result,
                               .text = submitted != NULL ? submitted->result : kept->bytes,
                               .attachments = card->result.v.attachments});
}

void board_timeline_adopt(struct board_machine *b, struct mk_apply *a,
                          const struct board_card *card)
{
    struct board_detail *detail = board_detail_of(b, &card->id);
    const struct board_note *note;

    for (struct board_note_key key = {card->id};
         (note = mk_apply_get(a, BOARD_HISTORY, &key)) != NULL; key.index++)
        timeline_append(b, a, detail,
                        &(struct board_record){
                            .seq = note->seq,
                            .by = note->by,
                            .version = 1,
                            .kind = {note->cause.some ? board_kind_Outcome : board_kind_Result,
                                     .u.outcome.cause = note->cause.v},
                            .text = note->text,
                            .cites = note->cites,
                            .attachments = note->attachments});
    board_history_forget(b, a, &card->id);
    detail->result = 0; /* those were sent back */
    if (card->stage.tag == board_stage_Submitted)
        board_timeline_save_result(b, a, card);
}

/* --- time ------------------------------------------------------------------------------------- */

static void timeline_redate(struct board_machine *b, struct mk_apply *a,
                            struct board_detail *detail, uint64_t before)
{
    for (uint32_t n = detail->records; n > 0; n--) {
        const struct board_note_key key = {detail->id, n - 1};
        struct board_record *record = mk_apply_get(a, BOARD_TIMELINE, &key);

        if (before - record->at_ms >= BOARD_STEP_MS)
            break;
        b->keeping.history_bytes -= mk_encoded_len(&board_record_type, record);
        record->at_ms = b->progress.now_ms;
        b->keeping.history_bytes += mk_encoded_len(&board_record_type, record);
        mk_apply_set(a, BOARD_TIMELINE, &key, record);
    }
    if (before - detail->created_ms < BOARD_STEP_MS)
        detail->created_ms = b->progress.now_ms;
    detail->updated_ms = b->progress.now_ms;
    board_detail_publish(b, a, &detail->id);
}

void board_timeline_advance(struct board_machine *b, struct mk_apply *a, uint64_t before,
                            bool jumped)
{
    const struct mk_id *task;

    for (size_t i = 0; jumped && i < b->recent.n; i++)
        timeline_redate(b, a, board_detail_of(b, coa_table_at(&b->recent, i)), before);
    while ((task = coa_table_oldest(&b->recent)) != NULL &&
           b->progress.now_ms - board_detail_of(b, task)->updated_ms >= BOARD_STEP_MS)
        coa_table_remove(&b->recent, task);
}

/* --- forgetting ------------------------------------------------------------------------------- */

void board_timeline_forget(struct board_machine *b, struct mk_apply *a, struct board_detail *detail)
{
    b->keeping.history_bytes -= timeline_bytes(mk_apply_surfaces(a), detail);
    for (; detail->records > 0; detail->records--)
        mk_apply_set(a, BOARD_TIMELINE, &(struct board_note_key){detail->id, detail->records - 1},
                     NULL);
    detail->result = 0;
}

void board_timeline_trim(struct board_machine *b, struct mk_apply *a)
{
    const uint64_t allowed = board_cap_of_history(b).allowed;
    const struct mk_id *task;

    while (society_needs_archiving(b->keeping.history_bytes, allowed) &&
           (task = coa_table_oldest(&b->ended)) != NULL) {
        if (board_text_of(mk_apply_surfaces(a), task).n > BOARD_BODY_MAX)
            board_text_set(b, a, task, NULL);
        board_timeline_forget(b, a, board_detail_of(b, task));
        board_detail_publish(b, a, task);
        coa_table_remove(&b->ended, task);
    }
}
