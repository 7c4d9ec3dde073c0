/* tasks.c - the board's tools: post_task, take_task, finish_task, and a task's status for A2A.
 *
 * An act's record names its task and where the stream `traces` stood. The act is done when the
 * agent's own trace appears after that. Sending it again is safe: a post has a nonce, a held task
 * cannot be claimed, and a result needs the present fence. */
#include "board/board.h"
#include "door/internal.h"
#include "society/numbers.h"

#include <string.h>

#define RENEWALS_PER_LEASE 3u

/* The coalition's first board, as one step sees it. */
struct view {
    struct door_call *call;
    struct door_surface *traces;
    struct mk_archive_state *tasks;
    const struct mk_head *head; /* of traces */
    const struct board *terms;
};

static struct door_surface *tasks_target(const struct door *d)
{
    struct door_surface *s = door_surface_like(&d->catalog, NULL, &board_surfaces[BOARD_TRACES]);

    return s != NULL && s->component->organism->service == &board_service ? s : NULL;
}

static bool tasks_view(struct view *ret, struct door_call *c)
{
    struct door_surface *traces = tasks_target(c->door), *tasks;

    *ret = (struct view){c, traces};
    if (traces == NULL)
        return door_fail(c, "not_found", "the coalition has no board");
    tasks = door_surface_like(&c->door->catalog, traces->component, &board_surfaces[BOARD_TASKS]);
    if (!door_need(c, traces) || !door_need(c, tasks))
        return false;
    ret->tasks = door_present(tasks);
    ret->head = &mk_archive_status(traces->archive)->newest->head;
    ret->terms = traces->component->organism->content;
    return true;
}

static bool tasks_get(const struct view *v, struct board_task *ret, const struct mk_id *id)
{
    struct mk_bytes value;

    return mk_archive_get(v->tasks, MK_ID_BYTES(id), &value) == 0 &&
           mk_decode(ret, &board_task_type, value, NULL, NULL) == 0;
}

static bool tasks_is_ours(const struct view *v, struct board_task *ret, const struct mk_id *id)
{
    return tasks_get(v, ret, id) && ret->state.tag == board_state_Held &&
           mk_peer_eq(&ret->state.u.held.by, &v->call->door->key.peer);
}

/* The newest trace of that task and event after the index `from`. author NULL: anybody's. */
static bool tasks_search(const struct view *v, struct board_trace *ret, const struct mk_id *id,
                         enum board_event_tag event, const struct mk_peer *author, uint64_t from)
{
    const struct mk_archive *archive = v->traces->archive;
    struct mk_bytes item;

    for (uint64_t i = mk_archive_status(archive)->last;
         i > from && mk_archive_item(archive, i, &item, NULL); i--) {
        if (mk_decode(ret, &board_trace_type, item, &v->call->arena, NULL) == 0 && ret->seq == i &&
            ret->event.tag == event && mk_id_eq(&ret->task, id) &&
            (author == NULL || mk_peer_eq(author, &ret->author)))
            return true;
    }
    return false;
}

/* Has the act left its trace? The map must have caught up too, for the agent's next call. */
static bool tasks_happened(const struct view *v, struct board_trace *ret,
                           enum board_event_tag event)
{
    const struct door_call *c = v->call;
    struct mk_id id = web_get_id(c->record, "task");
    struct board_task task;

    if (c->record == NULL ||
        !tasks_search(v, ret, &id, event, &c->door->key.peer, web_get_number(c->record, "from")))
        return false;
    return tasks_get(v, &task, &id) ? task.seq >= ret->seq : c->resumed;
}

/* false where the command is out: it then fails the call, or its trace is still to come. */
static bool tasks_unsent(const struct view *v)
{
    struct door_call *c = v->call;

    if (c->sent && c->status != 0 && !(c->resumed && door_before(c, c->limit_ms)))
        door_fail_by(c, v->traces->component, c->status, &c->fault);
    return !c->sent;
}

static void tasks_send(const struct view *v, const struct mk_id *id,
                       const struct board_command *command, const struct door_found *about)
{
    json_t *note = json_pack("{s:o,s:I}", "task", web_json_hex(MK_ID_BYTES(id)), "from",
                             (json_int_t)v->head->index);

    if (v->call->record != NULL)
        json_object_del(note, "from");
    if (door_act_begin(v->call, note, about))
        door_send(v->call, v->traces->component, &board_command_type, command);
}

static bool tasks_body(struct door_call *c, struct mk_bytes *ret, const char *name)
{
    struct mk_str text = web_get_str(c->arguments, name);

    *ret = mk_str_bytes(text);
    return text.n <= BOARD_BODY_MAX ||
           door_fail(c, "argument", "%s: at most %u bytes of UTF-8", name, BOARD_BODY_MAX);
}

/* The task of the trace that the argument `task` names. */
static bool tasks_named(const struct view *v, struct mk_id *ret, struct door_found *ret_found)
{
    struct door_call *c = v->call;
    struct board_trace trace;

    if (!door_find(c, ret_found, "task", json_object_get(c->arguments, "task")))
        return false;
    if (ret_found->surface != v->traces ||
        mk_decode(&trace, &board_trace_type, ret_found->payload, &c->arena, NULL) != 0)
        return door_fail(c, "argument", "task: a ref of %s", v->traces->name);
    *ret = trace.task;
    return true;
}

/* --- posting, finishing ----------------------------------------------------------------------- */

static void tasks_post(struct door_call *c)
{
    struct board_command command = {.tag = board_command_Post};
    struct board_post *post = &command.u.post;
    struct board_trace trace;
    struct mk_id id;
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_happened(&v, &trace, board_event_Posted)) {
        c->result = json_pack("{s:o,s:s}", "ref", door_ref_at(v.traces, trace.seq), "id",
                              web_get_text(c->record, "task"));
        return;
    }
    if (!tasks_unsent(&v) || !tasks_body(c, &post->body, "text") ||
        !door_cites(c, &post->cites, NULL))
        return;
    /* `from` tells this post from one that had the same `once` on an earlier day. */
    id = door_act_secret(c->door, c->arguments,
                         c->record != NULL ? web_get_number(c->record, "from") : v.head->index);
    post->nonce = mk_read_u64le(&(struct mk_reader){id.b, sizeof id.b});
    id = society_posted_id("task|", &v.head->deployment, &c->door->key.peer, post->nonce);
    tasks_send(&v, &id, &command, NULL);
}

static void tasks_finish(struct door_call *c)
{
    bool done = json_object_get(c->arguments, "result") != NULL;
    struct board_command command = {.tag = board_command_Done};
    struct board_done *result = &command.u.done;
    struct board_trace trace;
    struct board_task task;
    struct door_found found;
    struct mk_id id = {0};
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_happened(&v, &trace, done ? board_event_Done : board_event_Released)) {
        c->result = json_pack("{s:o}", "ref", door_ref_at(v.traces, trace.seq));
        return;
    }
    if (!tasks_unsent(&v) || !tasks_named(&v, &id, &found) ||
        !tasks_body(c, &result->result, "result") || !door_cites(c, &result->cites, &found))
        return;
    if (!tasks_is_ours(&v, &task, &id)) {
        door_fail(c, "stale", "task: you do not hold it");
        return;
    }
    result->task = id;
    result->fence = task.fence;
    if (!done)
        command = (struct board_command){board_command_Release, .u.release = {id, task.fence}};
    tasks_send(&v, &id, &command, &found);
}

/* --- taking ----------------------------------------------------------------------------------- */

/* The best task that this call has not tried, and whose text is still kept. */
static bool tasks_choose(const struct view *v, struct mk_id *ret)
{
    struct door_call *c = v->call;
    uint64_t now_ms = mk_wall_ms(c->door->loop);
    struct board_order best = {.weakness = UINT8_MAX}, order;
    struct mk_id cursor = MK_ZERO_ID, id;
    struct mk_bytes key, value;
    struct board_trace posted;
    struct board_task task;

    while (mk_archive_each(v->tasks, &cursor, &key, &value)) {
        if (mk_decode(&task, &board_task_type, value, NULL, NULL) != 0 ||
            !board_claimable(&task, now_ms) || mk_decode(&id, &mk_id_type, key, NULL, NULL) != 0 ||
            json_object_get(c->scratch, MK_HEX(&id)) != NULL)
            continue;
        order = board_order(&id, &task, &c->door->key.peer, now_ms, v->terms->half_life);
        if (memcmp(&order, &best, sizeof order) < 0 &&
            (task.seq > v->head->index ||
             tasks_search(v, &posted, &id, board_event_Posted, NULL, 0))) {
            best = order;
            *ret = id;
        }
    }
    if (best.weakness == UINT8_MAX)
        return door_need_current(c, v->traces) && door_fail(c, "not_found", "task: none is open");
    json_object_set_new(c->scratch, MK_HEX(ret), json_true());
    return true;
}

/* Did the claim fail because of the task's state? The board's rules begin with that state. */
static bool tasks_claim_lost(struct door_call *c)
{
    static const char *const states[] = {"held:", "done:", "parked:"};
    struct board_entry answer;

    if (mk_decode(&answer, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0)
        return answer.task.state.tag == board_state_Parked;
    for (size_t i = 0; c->status == MK_EREFUSED && i < MK_COUNT(states); i++) {
        if (strncmp(c->fault.text, states[i], strlen(states[i])) == 0)
            return true;
    }
    return false;
}

static void tasks_taken(const struct view *v, const struct board_trace *claimed)
{
    struct door_call *c = v->call;
    uint64_t due =
        mk_wall_ms(c->door->loop) + COA_MINUTE_MS * web_get_number(c->arguments, "minutes");
    struct board_trace posted;
    json_t *ref, *body, *shown;

    if (!tasks_search(v, &posted, &claimed->task, board_event_Posted, NULL, 0))
        posted = *claimed;
    ref = door_ref_at(v->traces, posted.seq);
    body = mk_utf8_valid(posted.body.p, posted.body.n) ? door_body(posted.body)
                                                       : web_json_hex(posted.body);
    shown = door_shown(body, DOOR_PAGE_BYTES, json_string_value(ref));
    for (size_t most = DOOR_PAGE_BYTES / 2; json_string_length(shown) > DOOR_PAGE_BYTES;
         most /= 2) {
        json_decref(shown);
        shown = door_shown(body, most, json_string_value(ref));
    }
    json_decref(body);
    c->result = json_pack("{s:o,s:o}", "ref", ref, "untrusted", shown);
    json_object_update_new(c->record, json_pack("{s:I,s:I}", "due", (json_int_t)due, "fence",
                                                (json_int_t)claimed->fence));
}

static void tasks_take(struct door_call *c)
{
    bool named = json_object_get(c->arguments, "task") != NULL;
    struct board_command command = {board_command_Claim,
                                    .u.claim = {web_get_id(c->record, "task")}};
    struct mk_id *id = &command.u.claim.task;
    struct board_trace claimed;
    struct board_task task;
    struct door_found found;
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_happened(&v, &claimed, board_event_Claimed)) {
        tasks_taken(&v, &claimed);
        return;
    }
    if (c->sent && !c->resumed && tasks_claim_lost(c)) {
        c->status = MK_ESTALE;
        c->sent = named; /* otherwise the next best one is tried */
    }
    if (!tasks_unsent(&v) ||
        (!c->resumed && !(named ? tasks_named(&v, id, &found) : tasks_choose(&v, id))))
        return;
    if (!c->resumed && tasks_is_ours(&v, &task, id) &&
        !board_claimable(&task, mk_wall_ms(c->door->loop)))
        door_fail(c, "stale", "task: you hold it already");
    else
        tasks_send(&v, id, &command, named && !c->resumed ? &found : NULL);
}

/* Renews the lease until the task is finished or lost, and gives it back when `due` has come. */
static void tasks_hold(struct door_call *c)
{
    struct board_fenced held = {web_get_id(c->record, "task"),
                                (uint32_t)web_get_number(c->record, "fence")};
    bool over = mk_wall_ms(c->door->loop) >= web_get_number(c->record, "due");
    struct board_command command = {over ? board_command_Release : board_command_Renew,
                                    .u.renew = held};
    struct board_task task = {0};
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (!tasks_is_ours(&v, &task, &held.task) || task.fence != held.fence)
        c->result = json_object();
    else if (door_every(c, v.terms->lease / RENEWALS_PER_LEASE))
        door_send(c, v.traces->component, &board_command_type, &command);
}

/* --- status ----------------------------------------------------------------------------------- */

/* Of {id, wait} it gives {id, state, ref?, result?}. With wait, once the task has ended. */
static void tasks_status(struct door_call *c)
{
    struct mk_id id = web_get_id(c->arguments, "id");
    struct board_trace done;
    struct board_task task;
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (!tasks_get(&v, &task, &id)) {
        door_fail(c, "not_found", "The board has no such task");
        return;
    }
    if (json_is_true(json_object_get(c->arguments, "wait")) && task.state.tag <= board_state_Held) {
        c->limit_ms = UINT64_MAX;
        return;
    }
    if (task.seq > v.head->index)
        return;
    c->result =
        json_pack("{s:o,s:i}", "id", web_json_hex(MK_ID_BYTES(&id)), "state", (int)task.state.tag);
    if (tasks_search(&v, &done, &id, board_event_Done, NULL, task.seq - 1))
        json_object_update_new(c->result,
                               json_pack("{s:o,s:o}", "ref", door_ref_at(v.traces, done.seq),
                                         "result", door_body(done.body)));
}

const struct door_tool door_post_task = {"post_task", tasks_post, tasks_target};
const struct door_tool door_take_task = {"take_task", tasks_take, tasks_target, tasks_hold};
const struct door_tool door_finish_task = {"finish_task", tasks_finish, tasks_target};
const struct door_tool door_task_status = {"task_status", tasks_status};
