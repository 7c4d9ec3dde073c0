/* review.c - the tool `review_task`. */
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"

/* Only the history takes a long text, or one on a task that has ended. */
static bool tasks_verdict_explains(const struct board_card *card, struct mk_str text)
{
    const bool repeats = card->stage.tag != board_stage_Failed && card->last.some &&
                         mk_str_eq(card->last.v.reason, text);

    return text.n > BOARD_REASON_MAX ||
           (text.n > 0 && card->stage.tag >= board_stage_Done && !repeats);
}

static bool review_check_state(const struct door_board *v, const struct board_card *card,
                               enum board_cause_tag cause)
{
    if (cause == board_cause_Cancelled || card->stage.tag == board_stage_Submitted ||
        card->stage.tag == board_stage_Done ||
        (cause == board_cause_Redo && card->stage.tag > board_stage_Done))
        return true;
    door_tasks_refuse(v, card, "no result waits for a review");
    if (board_stage_at(card, v->copy.now_ms) == board_stage_Held && !door_task_is_mine(v, card))
        door_advise(v->call, "Its worker has not finished yet. coalition_wait reports the result.");
    else if (cause == board_cause_Accepted &&
             board_stage_at(card, v->copy.now_ms) != board_stage_Held &&
             card->stage.tag != board_stage_Cancelled)
        door_advise(v->call, "Nobody works on it. To mark it as done, use the verdict close.");
    return false;
}

static bool review_check_closable(const struct door_board *v, const struct board_card *card)
{
    const enum board_stage_tag stage = board_stage_at(card, v->copy.now_ms);
    struct door_call *c = v->call;

    if (stage == board_stage_Held) {
        door_tasks_refuse(v, card, "only a task that nobody holds can be closed");
        if (!door_task_is_mine(v, card))
            door_advise(c, "Its worker can finish it or give it back. Tell them in a note.");
    } else if (stage == board_stage_Submitted) {
        door_tasks_refuse(v, card, "it has a result already");
        door_advise(c, "Its reviewer can accept that result, which makes it done.");
    } else if (stage == board_stage_Cancelled) {
        door_tasks_refuse(v, card, "a cancelled task cannot be closed");
        door_advise(c, "If the work was done after all, reopen it first with the verdict redo.");
    }
    return c->result == NULL;
}

static void review_close(const struct door_board *v, const struct board_card *card)
{
    struct door_call *c = v->call;
    struct board_command command = {board_command_Close,
                                    .u.close = {card->id, door_task_label(v), door_tasks_nonce(v)}};

    if (card->stage.tag == board_stage_Done)
        c->result = json_pack("{s:o,s:s,s:o*,s:s}", "task", door_task_name(card), "state",
                              door_task_state(v, card), "ref", door_ref_at(v->traces, card->seq),
                              "note", "It was done already, so nothing changed.");
    else if (review_check_closable(v, card) &&
             door_tasks_bytes(c, &command.u.close.text, "text", BOARD_TEXT_MAX))
        door_tasks_send(v, &card->id, &command, card);
}

/* The board decides who may review. */
static bool tasks_verdict(const struct door_board *v, struct board_command *ret,
                          const struct board_card *card)
{
    struct door_call *c = v->call;
    const enum board_cause_tag cause =
        web_is(c->arguments, "verdict", "cancel") ? board_cause_Cancelled
        : web_is(c->arguments, "verdict", "redo") ? board_cause_Redo
                                                  : board_cause_Accepted;

    /* Anybody else learns first whether they may, as the board checks that before the state. */
    if (mk_peer_eq(&card->author, &c->door->key.peer) && !review_check_state(v, card, cause))
        return false;
    *ret = (struct board_command){
        board_command_Conclude,
        .u.conclude = {
            card->id, door_task_label(v), door_tasks_nonce(v), card->fence, {true, {cause}}}};
    return door_tasks_bytes(c, &ret->u.conclude.text, "text", BOARD_TEXT_MAX);
}

/* Accepting leaves the worker's trace, and cancelling twice leaves none. So the state tells. */
static void tasks_review(struct door_call *c)
{
    const struct board_record *earlier;
    const struct board_card *card;
    struct board_command command = {0};
    struct board_entry answer;
    struct board_trace trace;
    struct door_board v;

    if (!door_tasks_light_view(&v, c))
        return;
    if (door_tasks_traced(&v, &trace, DOOR_EVENT(Released)) &&
        web_is(c->arguments, "verdict", "redo")) {
        door_tasks_finished(&v, &trace);
    } else if (door_tasks_answered(&v, &answer)) {
        if (door_tasks_recorded(&v, &card, 0) &&
            (card->stage.tag >= board_stage_Done || card->seq > web_get_number(c->record, "from")))
            door_tasks_succeed(&v, door_task_state(&v, card), answer.task.seq);
    } else if (door_tasks_check_resumed(&v, &earlier, web_is(c->arguments, "verdict", "redo")) &&
               !door_tasks_confirm(&v, earlier) && door_tasks_unsent(&v) &&
               door_tasks_named(&v, &card)) {
        if (web_is(c->arguments, "verdict", "close"))
            review_close(&v, card);
        else if (card->stage.tag == board_stage_Done && web_is(c->arguments, "verdict", "accept") &&
                 mk_peer_eq(&card->author, &c->door->key.peer) &&
                 !tasks_verdict_explains(card, web_get_str(c->arguments, "text")))
            c->result =
                json_pack("{s:o,s:s,s:o*}", "task", door_task_name(card), "state",
                          door_task_state(&v, card), "ref", door_ref_at(v.traces, card->seq));
        else if (tasks_verdict(&v, &command, card))
            door_tasks_send(&v, &card->id, &command, card);
    }
    if (c->record != NULL && !web_is(c->arguments, "verdict", "redo")) {
        const struct mk_id task = web_get_id(c->record, "task");

        door_tasks_warn_of_subtasks(&v, &task);
    }
}

const struct door_tool door_review_task = {"review_task", tasks_review, door_board_traces,
                                           .refresh = door_tasks_refresh};
