/* review.c - the tool `review_task`. */
#include "door/tools/table.h"
#include "door/tools/tasks/action.h"

/* Only the history takes a long text, or one on a task that has ended. */
static bool tasks_verdict_explains(const struct board_card *card, struct mk_str text)
{
    const bool repeats = card->stage.tag != board_stage_Failed && card->last.some &&
                         mk_str_eq(card->last.v.reason, text);

    return text.n > BOARD_REASON_MAX ||
           (text.n > 0 && card->stage.tag >= board_stage_Done && !repeats);
}

static bool tasks_verdict(const struct door_board *v, struct board_command *ret,
                          const struct board_card *card)
{
    struct door_call *c = v->call;
    const bool redo = web_is(c->arguments, "verdict", "redo");
    struct board_fail verdict = {card->id, card->fence, web_get_str(c->arguments, "text")};

    if (web_is(c->arguments, "verdict", "cancel")) {
        *ret = (struct board_command){board_command_Cancel, .u.cancel = {card->id, verdict.reason}};
        return door_tasks_need_revision(v, "cancel");
    }
    if (!mk_peer_eq(&card->author, &c->door->key.peer))
        return door_fail(c, "refused", "task: only its author may review it");
    if (redo && card->stage.tag == board_stage_Failed) {
        *ret = (struct board_command){board_command_Release, .u.release = {card->id}};
        return true;
    }
    *ret = (struct board_command){redo ? board_command_Redo : board_command_Accept,
                                  .u.accept = verdict};
    if (card->stage.tag != board_stage_Submitted && (redo || card->stage.tag != board_stage_Done))
        door_tasks_refuse(v, card, "no result waits for a review");
    return c->result == NULL;
}

static bool tasks_explain_verdict(const struct door_board *v, struct board_command *io,
                                  const struct board_card *card)
{
    const struct mk_str text = web_get_str(v->call->arguments, "text");
    const bool cancels = io->tag == board_command_Cancel;
    const struct board_cause cause = {cancels                           ? board_cause_Cancelled
                                      : io->tag == board_command_Accept ? board_cause_Accepted
                                                                        : board_cause_Redo};

    if (!tasks_verdict_explains(card, text) ||
        (cancels && text.n <= BOARD_REASON_MAX && card->stage.tag != board_stage_Cancelled))
        return true;
    *io = (struct board_command){board_command_Explain,
                                 .u.explain = {card->id, card->fence, cause, text}};
    return door_tasks_bytes(v->call, &(struct mk_bytes){0}, "text", BOARD_BODY_MAX) &&
           door_tasks_need_history(v, "text");
}

/* Accepting leaves the worker's trace, and cancelling twice leaves none. So the state tells. */
static void tasks_review(struct door_call *c)
{
    const struct board_card *card;
    struct board_command command = {0};
    struct board_entry answer;
    struct board_trace trace;
    struct door_board v;

    if (!door_tasks_view(&v, c))
        return;
    if (door_tasks_traced(&v, &trace, DOOR_EVENT(Released)) &&
        web_is(c->arguments, "verdict", "redo")) {
        door_tasks_finished(&v, &trace);
    } else if (door_tasks_answered(&v, &answer)) {
        if (door_tasks_recorded(&v, &card, 0) && card->stage.tag >= board_stage_Done)
            door_tasks_succeed(&v, door_task_state(&v, card), answer.task.seq);
    } else if (door_tasks_unsent(&v) && door_tasks_named(&v, &card)) {
        if (card->stage.tag == board_stage_Done && web_is(c->arguments, "verdict", "accept") &&
            mk_peer_eq(&card->author, &c->door->key.peer) &&
            !tasks_verdict_explains(card, web_get_str(c->arguments, "text")))
            c->result =
                json_pack("{s:o,s:s,s:o*}", "task", door_task_name(card), "state",
                          door_task_state(&v, card), "ref", door_ref_at(v.traces, card->seq));
        else if (tasks_verdict(&v, &command, card) && tasks_explain_verdict(&v, &command, card))
            door_tasks_send(&v, &card->id, &command, card);
    }
}

const struct door_tool door_review_task = {"review_task", tasks_review, door_board_traces,
                                           .refresh = door_tasks_refresh};
