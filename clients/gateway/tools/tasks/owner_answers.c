/* owner_answers.c - see owner_answers.h.
 *
 * A question is a tag, so `answer` is only one way to end it. This judges the command that is about
 * to be sent, whichever arguments have led to it. */
#include "gateway/tools/tasks/owner_answers.h"

#include "board/aside.h"
#include "gateway/calls/member_list.h"
#include "gateway/calls/names.h"
#include "gateway/calls/site.h"
#include "gateway/directory/home.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"

bool door_answers_are_reserved(const struct door_call *c)
{
    json_t *mandate = door_mandate(c->door, NULL);
    const bool reserved = !web_is(mandate, "answers", "agent");

    json_decref(mandate);
    return reserved && (c->request == NULL || !c->request->by_person);
}

static bool owner_answers_ask_person(struct door_call *c, const char *action, const char *advice)
{
    if (c->request != NULL && c->request->from_shell && !c->request->unattended) {
        struct mk_buf text = {0};
        json_t *shown = json_copy(c->arguments);

        mk_buf_printf(&text, "Only a person may %s. Send this %s as the agent's owner?", action,
                      c->tool->name);
        json_object_del(shown, DOOR_CHECKOUT);
        door_put_arguments(&text, shown);
        json_decref(shown);
        json_decref(c->question);
        c->question = web_json_string(&text);
    }
    door_fail(c, "mandate", "answers: only a person may %s, on the owner's page or at a terminal",
              action);
    door_advise(c, advice);
    return false;
}

bool door_answers_refuse(struct door_call *c)
{
    return owner_answers_ask_person(
        c, "answer or end a task's question",
        "Put what you know in a `note`, change tags only with `add_tags` and `remove_tags`, and "
        "take other work. Your owner answers on the page of `coalition agent page DIR --write`, or "
        "at a terminal with `coalition agent do DIR update_task TASK --answer TEXT`.");
}

static bool owner_answers_update_ends(const struct board_update *u)
{
    return (u->set & BOARD_ASK) != 0 ||
           ((u->set & BOARD_SET_TAGS) != 0 && !board_has_question(u->fields.tags));
}

/* A result, a failure and a verdict all take the question off the owners' page. A new claim could
 * only lead to one of those. */
static bool owner_answers_ends(const struct door_board *v, const struct board_command *command,
                               const struct board_card *card)
{
    const struct door_call *c = v->call;

    if (command->tag == board_command_Update && (command->u.update.set & BOARD_ANSWER) != 0)
        return true;
    if (card == NULL || !board_awaits_answer(card))
        return false;
    if (command->tag == board_command_Update)
        return owner_answers_update_ends(&command->u.update);
    return !door_tasks_holds(v, card) ||
           (c->tool != &door_take_task && !web_is(c->arguments, "outcome", "give_back"));
}

/* All workers of a member count as one, since a caller chooses its own label. Whoever closes a task
 * stands in as its worker, so that would skip the review. */
static bool owner_answers_approves_itself(const struct door_call *c, const struct board_card *card)
{
    if (c->tool != &door_review_task || card == NULL || !card->review ||
        card->stage.tag == board_stage_Done)
        return false;
    return web_is(c->arguments, "verdict", "close") ||
           (web_is(c->arguments, "verdict", "accept") && card->worker.some &&
            door_is_own_key(c->door, &card->worker.v));
}

bool door_answers_allow(const struct door_board *v, const struct board_command *command,
                        const struct board_card *card)
{
    const bool ends_question = owner_answers_ends(v, command, card);
    struct door_call *c = v->call;

    if ((!ends_question && !owner_answers_approves_itself(c, card)) ||
        !door_answers_are_reserved(c))
        return true;
    if (ends_question)
        return door_answers_refuse(c);
    return owner_answers_ask_person(
        c, "accept this agent's own result, or close a task that asks for a review",
        "Hand in a result with coalition_finish_task if the task has none, and take other work. "
        "A person reviews it on the page of `coalition agent page DIR --write`.");
}
