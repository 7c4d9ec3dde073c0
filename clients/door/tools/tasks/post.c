/* post.c - the tool `post_task`. */
#include "door/tools/table.h"
#include "door/tools/tasks/action.h"
#include "society/numbers.h"

/* A plain post needs nothing of the board but its traces, and is one that revision 0 knows. */
static bool tasks_plan(struct door_board *v, struct board_command *ret)
{
    struct door_call *c = v->call;
    struct board_plan plan = {.review = json_is_true(json_object_get(c->arguments, "review"))};

    if (!door_tasks_bytes(c, &plan.body, "text", BOARD_BODY_MAX) ||
        !door_tasks_tags(c, &plan.tags) || !door_tasks_attachments(c, &plan.attachments) ||
        !door_cites(c, &plan.cites, NULL))
        return false;
    if (!plan.review && plan.tags.n == 0 && plan.attachments.n == 0 &&
        json_array_size(json_object_get(c->arguments, "after")) == 0) {
        *ret = (struct board_command){board_command_Post, .u.post = {0, plan.body, plan.cites}};
        return true;
    }
    if (!door_tasks_view(v, c) ||
        !door_tasks_need_revision(v, "after, tags, review, attachments") ||
        !door_tasks_after(v, &plan.after))
        return false;
    *ret = (struct board_command){board_command_Plan, .u.plan = plan};
    return true;
}

static void tasks_posted(struct door_call *c)
{
    const struct board_card *card;
    struct door_board v;

    if (door_tasks_view(&v, c) && door_tasks_recorded(&v, &card, 0))
        c->result = json_pack("{s:o,s:o*,s:s}", "task", door_task_name(card), "ref",
                              door_ref_at(v.traces, card->posted), "id", MK_HEX(&card->id));
}

static void tasks_post(struct door_call *c)
{
    struct door_board v = {c, door_board_traces(c->door)};
    struct board_command command;
    struct board_entry answer;
    struct board_trace trace;
    uint64_t nonce;
    struct mk_id id;

    if (!door_need(c, v.traces))
        return;
    if (door_tasks_traced(&v, &trace, DOOR_EVENT(Posted)) || door_tasks_answered(&v, &answer)) {
        tasks_posted(c);
        return;
    }
    if (!door_tasks_unsent(&v) || !tasks_plan(&v, &command))
        return;
    /* `from` tells this post from one that had the same `once` on an earlier day. */
    id = door_act_secret(c->door, c->arguments,
                         c->record != NULL ? web_get_number(c->record, "from")
                                           : door_tasks_head(&v)->index);
    nonce = mk_read_u64le(&(struct mk_reader){id.b, sizeof id.b});
    *(command.tag == board_command_Plan ? &command.u.plan.nonce : &command.u.post.nonce) = nonce;
    id = society_posted_id("task|", &door_tasks_head(&v)->deployment, &c->door->key.peer, nonce);
    door_tasks_send(&v, &id, &command, NULL);
}

const struct door_tool door_post_task = {"post_task", tasks_post, door_board_traces,
                                         .refresh = door_tasks_refresh};
