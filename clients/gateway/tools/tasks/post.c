/* post.c - the tool `post_task`. */
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/action.h"
#include "gateway/tools/tasks/aside.h"
#include "gateway/tools/tasks/checkout.h"
#include "gateway/tools/tasks/withheld.h"
#include "kit/numbers.h"

#include <mosaik/refusal.h>

/* Does the call name another task or a member? */
static bool post_has_links(const json_t *arguments)
{
    return json_array_size(json_object_get(arguments, "after")) > 0 ||
           web_has(arguments, "parent") || web_has(arguments, "assignee") ||
           web_has(arguments, "reviewer");
}

/* A post without links needs nothing of the board but its traces. */
static bool tasks_plan(struct door_board *v, struct board_command *ret)
{
    struct door_call *c = v->call;
    struct board_create p = {door_tasks_nonce(v), door_task_label(v)};

    if (!door_tasks_bytes(c, &p.text, "text", BOARD_TEXT_MAX) ||
        !door_tasks_attachments(c, &p.attachments) || !door_cites_with_tasks(c, &p.cites, NULL) ||
        (post_has_links(c->arguments) && !door_tasks_light_view(v, c)) ||
        !door_tasks_fields(v, &p.fields, &(uint16_t){0}) ||
        !door_tasks_tag_repository(v, &p.fields))
        return false;
    *ret = (struct board_command){board_command_Create, .u.create = p};
    return door_aside_name_assignee(v, &ret->u.create.fields.tags);
}

static void tasks_posted(struct door_call *c)
{
    const struct board_card *card;
    struct door_board v;

    if (!door_tasks_light_view(&v, c))
        return;
    if (door_tasks_recorded(&v, &card, 0)) {
        const unsigned pending = v.pending;
        json_t *ref = door_board_trace_ref(&v, card->posted);

        if (v.pending == pending)
            c->result = json_pack("{s:o,s:o*,s:s}", "task", door_task_name(card), "ref", ref, "id",
                                  MK_HEX(&card->id));
        door_tasks_report_repository(&v, card);
        door_withheld_warn_of_bad_date(c, card->tags);
    } else if (web_is(json_object_get(c->result, "error"), "code", "not_found")) {
        const struct mk_id id = web_get_id(c->record, "task"); /* posted, and archived since */

        json_decref(c->result);
        c->result = json_pack("{s:s,s:s}", "task", board_name(&id, BOARD_NAME_BYTES).text, "id",
                              MK_HEX(&id));
    }
}

static void tasks_post(struct door_call *c)
{
    struct door_board v = {c, door_board_traces(c->door)};
    struct board_command command;
    struct board_entry answer;
    struct board_trace trace;
    struct mk_id id;

    if (c->resumed ? !door_tasks_light_view(&v, c) : !door_need_part(c, v.traces, DOOR_HEAD))
        return;
    if (door_tasks_traced(&v, &trace, DOOR_EVENT(Posted)) || door_tasks_answered(&v, &answer) ||
        (c->resumed && door_act_was_rejected(c) &&
         mk_fault_is(&c->fault, "nonce"))) { /* edited since */
        tasks_posted(c);
        return;
    }
    if (c->resumed && door_act_was_rejected(c)) /* the board accepts a nonce that it has */
        door_act_found_unapplied(c);
    if (!door_tasks_check_resumed(&v, &(const struct board_record *){NULL}, true) ||
        !door_tasks_unsent(&v) || !tasks_plan(&v, &command))
        return;
    id = society_posted_id("task|", &door_tasks_head(&v)->deployment, &c->door->key.peer,
                           door_tasks_nonce(&v));
    door_tasks_send(&v, &id, &command, NULL);
}

static void post_prepare(struct door_call *c, const json_t *given)
{
    (void)given;
    if (mk_str_trim(web_get_str(c->arguments, "text")).n == 0 &&
        json_array_size(json_object_get(c->arguments, "attachments")) == 0)
        door_fail(c, "argument", "text: it is blank; say what is to be done");
    if (json_array_size(c->request->references) > 0)
        json_object_set(c->arguments, DOOR_REFERENCES, c->request->references);
}

const struct door_tool door_post_task = {"post_task", tasks_post, door_board_traces,
                                         .prepare = post_prepare, .refresh = door_tasks_refresh};
