/* finish.c - the tool `finish_task`. */
#include "door/tools/table.h"
#include "door/tools/tasks/action.h"

static bool tasks_hands_in(const json_t *arguments)
{
    if (web_has(arguments, "outcome"))
        return web_is(arguments, "outcome", "done");
    return web_has(arguments, "result") ||
           json_array_size(json_object_get(arguments, "attachments")) > 0;
}

/* Does an attempt end with more than Fail and GiveBack can carry? */
static bool tasks_explains(const struct door_call *c, const struct board_submit *s)
{
    return !tasks_hands_in(c->arguments) &&
           (s->result.n > BOARD_REASON_MAX || s->attachments.n > 0);
}

/* Revision 0 knows no failure and no reasons, so there both are a plain giving back. */
static struct board_command tasks_ending(const struct door_board *v, const struct board_submit *s)
{
    const json_t *arguments = v->call->arguments;
    const bool failed = web_is(arguments, "outcome", "failed");
    const bool cites = json_array_size(json_object_get(arguments, "cites")) > 0;
    const struct mk_str reason = web_get_str(arguments, "result");

    if (tasks_hands_in(arguments) && v->revised)
        return (struct board_command){board_command_Submit, .u.submit = *s};
    if (tasks_hands_in(arguments))
        return (struct board_command){board_command_Done,
                                      .u.done = {s->task, s->fence, s->result, s->cites}};
    if (!v->revised)
        return (struct board_command){board_command_Release, .u.release = {s->task, s->fence}};
    if (tasks_explains(v->call, s) || (cites && v->has_history))
        return (struct board_command){
            board_command_Explain,
            .u.explain = {s->task,
                          s->fence,
                          {failed ? board_cause_Failed : board_cause_GivenBack},
                          reason,
                          s->cites,
                          s->attachments}};
    return (struct board_command){failed ? board_command_Fail : board_command_GiveBack,
                                  .u.fail = {s->task, s->fence, reason}};
}

static void tasks_finish(struct door_call *c)
{
    const struct board_card *card;
    struct board_submit s = {0};
    struct board_command command;
    struct board_trace trace;
    struct door_board v;

    if (!door_tasks_view(&v, c))
        return;
    if (door_tasks_traced(&v, &trace,
                          tasks_hands_in(c->arguments)
                              ? DOOR_EVENT(Done) | DOOR_EVENT(Marked)
                              : DOOR_EVENT(Released) | DOOR_EVENT(Lapsed))) {
        door_tasks_finished(&v, &trace);
        if (!v.revised && trace.body.n < web_get_str(c->arguments, "result").n)
            json_object_set_new(
                c->result, "note",
                json_string(
                    "The reason was not stored: this board keeps none until it is upgraded."));
        return;
    }
    if (!door_tasks_unsent(&v) || !door_tasks_named(&v, &card) ||
        !door_tasks_bytes(c, &s.result, "result", BOARD_BODY_MAX) ||
        !door_tasks_attachments(c, &s.attachments) ||
        (s.attachments.n > 0 && !door_tasks_need_revision(&v, "attachments")) ||
        (tasks_explains(c, &s) &&
         !door_tasks_need_history(&v, s.attachments.n > 0 ? "attachments"
                                                          : "a reason over 1024 bytes")) ||
        !door_cites(c, &s.cites, door_tasks_posting(&v, card)))
        return;
    if (!door_tasks_holds(&v, card)) {
        door_tasks_refuse(&v, card, "you do not hold it");
        return;
    }
    s.task = card->id;
    s.fence = card->fence;
    command = tasks_ending(&v, &s);
    door_tasks_send(&v, &card->id, &command, card);
}

/* In 0.2.0 an empty `result` finishes a task. Since 0.3.0 it counts as left out. */
static void tasks_keep_empty_result(struct door_call *c, const json_t *given)
{
    json_t *result = json_object_get(given, "result");

    if (c->as_0_2 && !web_has(c->arguments, "outcome") && json_is_string(result))
        json_object_set(c->arguments, "result", result);
}

const struct door_tool door_finish_task = {"finish_task", tasks_finish, door_board_traces,
                                           .prepare = tasks_keep_empty_result,
                                           .refresh = door_tasks_refresh};
