/* closing.c - the command Close, which ends a task as done although nobody has claimed it
 * (state.h).
 *
 * The sender stands in as the worker, so readers see an ordinary result. */
#include "board/listing.h"
#include "board/state.h"

static int closing_check_state(const struct board_machine *b, const struct board_card *card,
                               struct mk_fault *reterr)
{
    switch (board_stage_at(card, b->progress.now_ms)) {
    case board_stage_Held:
        return mk_fault(reterr, MK_EREFUSED,
                        "held: somebody works on this task; its worker can finish it, or give it "
                        "back so that it can be closed");
    case board_stage_Submitted:
        return mk_fault(reterr, MK_EREFUSED,
                        "review: this task has a result that waits for a review; accept that");
    case board_stage_Cancelled:
        return mk_fault(reterr, MK_EREFUSED,
                        "parked: this task was cancelled; reopen it before closing it");
    case board_stage_Open:
    case board_stage_Blocked:
    case board_stage_Done:
    case board_stage_Failed:
        break;
    }
    return 0;
}

void board_finish_unclaimed(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                            const struct board_conclude *whole)
{
    const struct board_submit result = {e->id, e->task.fence,
                                        board_excerpt(whole->text, mk_apply_arena(a)), whole->cites,
                                        whole->attachments};

    e->task.state = (struct board_state){board_state_Held, .u.held = {*mk_apply_sender(a)}};
    b->concluding = whole;
    board_timeline_add_result(b, a, &result);
    board_finish(b, a, e, &result);
    b->concluding = NULL;
}

int board_close(struct board_machine *b, struct mk_apply *a, const struct board_close *c,
                bool imported, struct mk_fault *reterr)
{
    struct board_entry *e = board_find(b, &c->task);
    const struct board_detail *detail = board_detail_of(b, &c->task);
    const struct board_card *card = board_card_of(b, &c->task);
    struct board_conclude whole = {c->task,           c->worker,
                                   c->nonce,          .text = c->text,
                                   .cites = c->cites, .attachments = c->attachments};

    if (e == NULL)
        return board_explain_absence(b, mk_apply_surfaces(a), &c->task, reterr);
    if (board_timeline_has_nonce(a, detail, c->nonce))
        return MK_EEXISTS;
    if (!board_may_triage(b, a, e))
        return mk_fault(reterr, MK_EREFUSED,
                        "author: only a task's author, its reviewer, editors and admins may close "
                        "it; others take it and finish it");
    if (card == NULL)
        return MK_EEXISTS;
    if (board_check_label(c->worker, reterr) != 0 || closing_check_state(b, card, reterr) != 0 ||
        (c->text.n > BOARD_BODY_MAX &&
         board_timeline_check_room(b, detail->records + 1, BOARD_FOR_WORK, reterr) != 0))
        return MK_EREFUSED;
    whole.version = detail->version;
    if (card->stage.tag == board_stage_Held) {
        board_set_aside(b, a, e, board_cause_Lapsed);
        board_publish(b, a, e);
    }
    board_detail_take(b, e, (struct board_opt_label){!imported, c->worker});
    board_finish_unclaimed(b, a, e, &whole);
    return 0;
}
