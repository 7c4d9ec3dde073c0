/* revise.c - the item Revise of an Import, which brings an imported task up to date (state.h).
 *
 * The importer's `extra` is replaced last. If a step before is refused, it still describes what the
 * importer had sent earlier, so the next attempt finds the remaining differences. */
#include "board/listing.h"
#include "board/state.h"

#define REVISE_RECORDS 5u /* that one item may add: reopened, edited, lapsed, ended, imported */

static enum board_stage_tag revise_stage_of(const struct board_machine *b, const struct mk_id *task)
{
    if (!board_has_ended(b, task))
        return board_stage_Open;
    return board_card_of(b, task) == NULL ? board_stage_Done : board_stage_Cancelled;
}

bool board_revision_reopens(const struct board_machine *b, const struct board_import_revision *x)
{
    return board_find(b, &x->update.task) != NULL && board_has_ended(b, &x->update.task) &&
           x->stage.tag != revise_stage_of(b, &x->update.task);
}

static int revise_check_stage(const struct board_machine *b, struct mk_apply *a,
                              const struct board_import_revision *x, struct mk_fault *reterr)
{
    const struct board_card *card = board_card_of(b, &x->update.task);
    const enum board_stage_tag now =
        card != NULL ? board_stage_at(card, b->progress.now_ms) : board_stage_Done;

    if (x->stage.tag != board_stage_Open && x->stage.tag != board_stage_Done &&
        x->stage.tag != board_stage_Cancelled)
        return mk_fault(reterr, MK_EREFUSED, "stage: an imported task is open, done or cancelled");
    if (x->stage.tag == revise_stage_of(b, &x->update.task))
        return 0;
    if (now == board_stage_Held || now == board_stage_Submitted)
        return mk_fault(reterr, MK_EREFUSED, "held: somebody works on this task, so it stays open");
    if (mk_apply_get(a, BOARD_TEXTS, &x->update.task) == NULL)
        return mk_fault(reterr, MK_EREFUSED, "text: the board no longer has this task's text");
    return 0;
}

static int revise_check(const struct board_machine *b, struct mk_apply *a,
                        const struct board_import_revision *x, struct mk_fault *reterr)
{
    const struct board_detail *detail = board_detail_of(b, &x->update.task);
    const struct board_record first = board_timeline_get(
        mk_apply_surfaces(a), (struct board_note_key){x->update.task}, mk_apply_arena(a));

    if (!board_may_triage(b, a, board_find(b, &x->update.task)))
        return mk_fault(reterr, MK_EREFUSED,
                        "author: only a task's author, its reviewer, editors and admins may update "
                        "it from its source");
    if (first.kind.tag != board_kind_Imported || !detail->source.some)
        return mk_fault(reterr, MK_EREFUSED, "task: this task was not imported");
    if (x->update.nonce == 0 || x->extra.n == 0)
        return mk_fault(reterr, MK_EREFUSED, "nonce: a revision needs a nonce and an extra");
    if (detail->records != x->records)
        return mk_fault(reterr, MK_EREFUSED, "version: the task has changed since it was read");
    if (board_check_label(x->update.worker, reterr) != 0 ||
        board_timeline_check_room(b, detail->records + REVISE_RECORDS, BOARD_FOR_NOTES, reterr) !=
            0)
        return MK_EREFUSED;
    return revise_check_stage(b, a, x, reterr);
}

/* Reopens or cancels a task, with the whole reason in its timeline. */
static void revise_turn(struct board_machine *b, struct mk_apply *a,
                        const struct board_import_revision *x, struct mk_bytes text, bool reopen)
{
    const struct board_conclude whole = {x->update.task, x->update.worker, .text = text};
    const struct mk_str reason = board_reason_of(text, mk_apply_arena(a));

    b->concluding = &whole;
    if (reopen)
        board_reopen(b, a, board_find(b, &whole.task), reason);
    else
        board_cancel(b, a, board_find(b, &whole.task), reason);
    b->concluding = NULL;
    board_publish(b, a, board_find(b, &whole.task));
}

/* As with a task's text, the present `extra` has a fixed place, and a record keeps the one before.
 */
static void revise_replace_extra(struct board_machine *b, struct mk_apply *a,
                                 const struct board_import_revision *x)
{
    const struct board_note_key key = {x->update.task};
    struct board_record first = board_timeline_get(mk_apply_surfaces(a), key, mk_apply_arena(a));
    const struct mk_bytes before = mk_arena_bytes(mk_apply_arena(a), first.text);
    const size_t old_bytes = mk_encoded_len(&board_record_type, &first);
    struct board_detail detail;
    size_t new_bytes;

    first.text = x->extra;
    new_bytes = mk_encoded_len(&board_record_type, &first);
    mk_apply_set(a, BOARD_TIMELINE, &key, &first);
    b->keeping.history_bytes = b->keeping.history_bytes - old_bytes + new_bytes;
    board_queue_touch(b, &key.task, mk_sub_sat(new_bytes, old_bytes));
    board_trace_update(b, a, &key.task, mk_apply_sender(a));
    board_timeline_add(b, a, &key.task,
                       (struct board_record){.by = *mk_apply_sender(a),
                                             .worker = x->update.worker,
                                             .nonce = x->update.nonce,
                                             .kind.tag = board_kind_Imported,
                                             .text = before});
    detail = *board_detail_of(b, &key.task);
    detail.source.v.assignee = x->source.assignee;
    detail.source.v.status = x->source.status;
    detail.source.v.updated_ms = x->source.updated_ms;
    detail.source.v.closed_ms = x->source.closed_ms;
    coa_table_put(&b->details, &detail);
    board_publish(b, a, board_find(b, &key.task));
}

int board_revise(struct board_machine *b, struct mk_apply *a, const struct board_import_revision *x,
                 struct mk_fault *reterr)
{
    const struct mk_id *task = &x->update.task;
    struct board_update edit = x->update;
    bool moves;

    if (board_find(b, task) == NULL)
        return board_explain_absence(b, mk_apply_surfaces(a), task, reterr);
    if (board_timeline_has_nonce(a, board_detail_of(b, task), x->update.nonce))
        return MK_EEXISTS;
    if (revise_check(b, a, x, reterr) != 0)
        return MK_EREFUSED;
    moves = x->stage.tag != revise_stage_of(b, task);
    if (moves && board_has_ended(b, task))
        revise_turn(b, a, x, x->stage.tag == board_stage_Open ? x->result : (struct mk_bytes){0},
                    /* reopen= */ true);
    edit.nonce = 0; /* only the last step marks the item as applied */
    edit.note.n = edit.attachments.n = 0;
    if (board_update(b, a, &edit, (struct board_opt_source){true, x->source}, reterr) ==
        MK_EREFUSED)
        return MK_EREFUSED;
    if (moves && x->stage.tag == board_stage_Cancelled)
        revise_turn(b, a, x, x->result, /* reopen= */ false);
    if (moves && x->stage.tag == board_stage_Done &&
        board_close(b, a, &(struct board_close){*task, edit.worker, .text = x->result},
                    /* imported= */ true, reterr) == MK_EREFUSED)
        return MK_EREFUSED;
    revise_replace_extra(b, a, x);
    return 0;
}
