/* finish.c - the tool `finish_task`. */
#include "gateway/calls/moves.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"
#include "gateway/tools/tasks/checkout.h"
#include "gateway/tools/tasks/claims.h"

static bool tasks_hands_in(const json_t *arguments)
{
    if (web_has(arguments, "outcome"))
        return web_is(arguments, "outcome", "done");
    return web_has(arguments, "result") ||
           json_array_size(json_object_get(arguments, "attachments")) > 0;
}

/* The board lets the empty label end the claim of any worker. */
static struct mk_str finish_label(const struct door_board *v, const struct mk_id *task)
{
    const struct board_detail detail = board_copy_detail(&v->copy, task);

    return board_label_may_finish(&detail.worker, door_task_label(v)) ? door_task_label(v)
                                                                      : MK_STR("");
}

static struct board_command tasks_ending(const struct door_board *v, const struct board_submit *s)
{
    const json_t *arguments = v->call->arguments;
    const bool failed = web_is(arguments, "outcome", "failed");

    return (struct board_command){
        board_command_Conclude,
        .u.conclude = {
            s->task,
            finish_label(v, &s->task),
            door_tasks_nonce(v),
            s->fence,
            {!tasks_hands_in(arguments), {failed ? board_cause_Failed : board_cause_GivenBack}},
            .text = s->result,
            .cites = s->cites,
            .attachments = s->attachments}};
}

/* A queued result stays valid if the claim follows its agent into another worktree. */
static bool finish_is_allowed(const struct door_board *v, const struct board_card *card)
{
    const struct board_detail detail = board_copy_detail(&v->copy, &card->id);

    return card->stage.tag == board_stage_Held && board_is_worker(card, &v->call->door->key.peer) &&
           (!detail.worker.some ||
            (v->call->delivery != NULL && door_may_end_work_of(v->call, detail.worker.v)) ||
            door_may_end_work_of(v->call, door_moves_claimant(v->call->door, &card->id, card->fence,
                                                              detail.worker.v)));
}

static void finish_warn_if_outdated(const struct door_board *v, const struct mk_id *task)
{
    const struct board_detail detail = board_copy_detail(&v->copy, task);

    if (tasks_hands_in(v->call->arguments) &&
        detail.text_version > mk_max(detail.worked_version, 1))
        json_object_update_new(v->call->result,
                               json_pack("{s:b,s:s}", "result_outdated", true, "note",
                                         "The task's text changed after you took it. Read it, and "
                                         "add a note if your result does not cover it."));
}

static struct mk_bytes finish_result(const struct door_board *v)
{
    return mk_str_bytes(door_result_text(v->call, BOARD_TEXT_MAX));
}

/* Since the first call, the agent may have handed in another result under another `once`. */
static bool finish_is_of_another_call(const struct door_board *v, const struct board_trace *trace)
{
    struct door_call *c = v->call;

    return c->resumed && tasks_hands_in(c->arguments) &&
           !mk_bytes_eq(trace->body, board_excerpt(finish_result(v), &c->arena));
}

static void tasks_finish(struct door_call *c)
{
    const struct board_card *card;
    struct board_submit s = {0};
    const struct board_record *earlier;
    struct board_command command;
    struct board_trace trace;
    struct door_board v;
    bool traced;

    if (c->record == NULL && json_array_size(json_object_get(c->arguments, "cites")) == 0)
        door_board_skip_query(c);
    if (!door_tasks_light_view(&v, c))
        return;
    traced =
        door_tasks_traced(&v, &trace,
                          tasks_hands_in(c->arguments) ? DOOR_EVENT(Done) | DOOR_EVENT(Marked)
                                                       : DOOR_EVENT(Released) | DOOR_EVENT(Lapsed));
    if (traced && !finish_is_of_another_call(&v, &trace)) {
        door_tasks_finished(&v, &trace);
        finish_warn_if_outdated(&v, &trace.task);
        if (tasks_hands_in(c->arguments)) {
            door_result_report_line(c, BOARD_TEXT_MAX);
            door_tasks_warn_of_subtasks(&v, &trace.task);
            door_result_warn_if_local(c);
        }
        if (web_is(c->result, "state", "ready") && !c->raw)
            json_object_set_new(
                c->result, "advice",
                json_string("It will be handed out again. If it needs a person's decision, take it "
                            "and call coalition_update_task with `question`."));
        return;
    }
    if (!door_tasks_check_resumed(&v, &earlier, !traced) || door_tasks_confirm(&v, earlier) ||
        !door_tasks_unsent(&v) || !door_tasks_named(&v, &card) ||
        !door_tasks_bytes(c, &s.result, "result", BOARD_TEXT_MAX) ||
        !door_tasks_attachments(c, &s.attachments) ||
        !door_cites_with_tasks(c, &s.cites, door_tasks_posting(&v, card)))
        return;
    door_moves_adopt(c, &card->id, card->fence);
    if (!finish_is_allowed(&v, card)) {
        if (door_board_confirm(c))
            door_tasks_refuse(&v, card, "you do not hold it");
        return;
    }
    if (tasks_hands_in(c->arguments))
        s.result = finish_result(&v);
    s.task = card->id;
    s.fence = card->fence;
    command = tasks_ending(&v, &s);
    door_tasks_send(&v, &card->id, &command, card);
}

/* Whoever hears that the task is finished should find its files free. */
static void tasks_finish_and_release(struct door_call *c)
{
    struct mk_id task;

    tasks_finish(c);
    task = web_get_id(c->record, "task");
    if (c->result != NULL && !web_has(c->result, "error") && door_claim_is_ending(c->door, &task) &&
        door_before(c, c->timeout_ms / 2)) {
        json_decref(c->result);
        c->result = NULL;
    }
}

const struct door_tool door_finish_task = {"finish_task", tasks_finish_and_release,
                                           door_board_traces, .refresh = door_tasks_refresh};
