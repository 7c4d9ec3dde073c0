/* tasks.c - the board's tools: posting, taking, finishing and cancelling, and a task's status.
 *
 * An act's record names its task and where the stream `traces` stood. The act is done when the
 * agent's own trace appears after that. Sending it again is safe: a post has a nonce, a held task
 * cannot be claimed, and a result needs the present fence. */
#include "board/board.h"
#include "door/internal.h"
#include "society/numbers.h"

#include <mosaik/refusal.h>

#define RENEWALS_PER_LEASE 3u
#define EVENT(name) (1u << board_event_##name) /* in a set of events */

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

/* The newest trace of that task and one of these events after the index `from`. author NULL:
 * anybody's. */
static bool tasks_search(const struct view *v, struct board_trace *ret, const struct mk_id *id,
                         unsigned events, const struct mk_peer *author, uint64_t from)
{
    const struct mk_archive *archive = v->traces->archive;
    struct mk_bytes item;

    for (uint64_t i = mk_archive_status(archive)->last;
         i > from && mk_archive_item(archive, i, &item, NULL); i--) {
        if (mk_decode(ret, &board_trace_type, item, &v->call->arena, NULL) == 0 && ret->seq == i &&
            (events & 1u << ret->event.tag) != 0 && mk_id_eq(&ret->task, id) &&
            (author == NULL || mk_peer_eq(author, &ret->author)))
            return true;
    }
    return false;
}

/* Has the act left its trace? The map must have caught up too, for the agent's next call. */
static bool tasks_happened(const struct view *v, struct board_trace *ret, unsigned events)
{
    const struct door_call *c = v->call;
    struct mk_id id = web_get_id(c->record, "task");
    struct board_task task;

    if (c->record == NULL ||
        !tasks_search(v, ret, &id, events, &c->door->key.peer, web_get_number(c->record, "from")))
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

/* The task that this door holds under that ref, whose trace may have left the archive since. */
static bool tasks_held_as(const struct door *d, struct mk_id *ret, const json_t *ref)
{
    mk_list_each_of (const struct door_call, duty, &d->calls, node) {
        if (duty->is_duty && duty->tool == &door_take_task &&
            json_equal(ref, json_object_get(json_object_get(duty->record, "outcome"), "ref"))) {
            *ret = web_get_id(duty->record, "task");
            return true;
        }
    }
    return false;
}

/* The task that the argument `task` names, by its id or a trace's ref. *ret_found is that trace, or
 * NULL where the archive lacks it. */
static bool tasks_named(const struct view *v, struct mk_id *ret,
                        const struct door_found **ret_found)
{
    struct door_call *c = v->call;
    json_t *name = json_object_get(c->arguments, "task");
    struct door_found *found = mk_arena_take(&c->arena, sizeof *found);
    struct board_trace trace;
    struct door_ref ref;

    *ret_found = NULL;
    *ret = web_get_id(c->arguments, "task");
    if (!mk_id_is_zero(ret))
        return true;
    if (door_ref_parse(&ref, web_str(name)) &&
        ref.index < mk_archive_status(v->traces->archive)->first &&
        tasks_held_as(c->door, ret, name))
        return true;
    if (!door_find(c, found, "task", name))
        return false;
    if (found->surface != v->traces ||
        mk_decode(&trace, &board_trace_type, found->payload, &c->arena, NULL) != 0)
        return door_fail(c, "argument", "task: a ref of %s", v->traces->name);
    *ret = trace.task;
    *ret_found = found;
    return true;
}

/* Asks the board, once. True: c->status and c->answer are those of this query. */
static bool tasks_asked(const struct view *v, struct board_query query)
{
    if (v->call->queried)
        return true;
    if (door_need_current(v->call, v->traces))
        door_query(v->call, v->traces->component, &board_query_type, &query);
    return false;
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
    if (tasks_happened(&v, &trace, EVENT(Posted))) {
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

static enum board_command_tag tasks_outcome(const json_t *arguments)
{
    if (json_object_get(arguments, "outcome") == NULL)
        return json_object_get(arguments, "result") != NULL ? board_command_Done
                                                            : board_command_Release;
    return web_is(arguments, "outcome", "done")     ? board_command_Done
           : web_is(arguments, "outcome", "failed") ? board_command_Fail
                                                    : board_command_Release;
}

/* A reason that is too long is cut, since the failure matters more than its wording. */
static struct mk_str tasks_reason(struct mk_bytes text)
{
    size_t n = mk_min(text.n, BOARD_REASON_MAX);

    while (!mk_utf8_valid(text.p, n))
        n--;
    return (struct mk_str){(const char *)text.p, n};
}

static void tasks_finish(struct door_call *c)
{
    struct board_command command = {.tag = tasks_outcome(c->arguments)};
    const struct door_found *found;
    struct board_done done = {0};
    struct board_trace trace;
    struct board_task task;
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_happened(&v, &trace,
                       command.tag == board_command_Done ? EVENT(Done)
                                                         : EVENT(Released) | EVENT(Lapsed))) {
        c->result = json_pack("{s:o}", "ref", door_ref_at(v.traces, trace.seq));
        return;
    }
    if (!tasks_unsent(&v) || !tasks_named(&v, &done.task, &found) ||
        !tasks_body(c, &done.result, "result") || !door_cites(c, &done.cites, found))
        return;
    if (!tasks_is_ours(&v, &task, &done.task)) {
        door_fail(c, "stale", "task: you do not hold it");
        return;
    }
    done.fence = task.fence;
    if (command.tag == board_command_Done)
        command.u.done = done;
    else if (command.tag == board_command_Fail)
        command.u.fail = (struct board_fail){done.task, done.fence, tasks_reason(done.result)};
    else
        command.u.release = (struct board_fenced){done.task, done.fence};
    tasks_send(&v, &done.task, &command, found);
}

/* Cancelling twice leaves no second trace, so the board's answer says which trace to wait for. */
static void tasks_review(struct door_call *c)
{
    struct board_command command = {board_command_Cancel,
                                    .u.cancel = {.reason = web_get_str(c->arguments, "text")}};
    const struct door_found *found;
    struct board_entry answer;
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_unsent(&v)) {
        if (tasks_named(&v, &command.u.cancel.task, &found))
            tasks_send(&v, &command.u.cancel.task, &command, found);
    } else if (c->status == 0 &&
               mk_decode(&answer, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0 &&
               answer.task.seq <= v.head->index) {
        c->result = json_pack("{s:o*}", "ref", door_ref_at(v.traces, answer.task.seq));
    }
}

/* --- taking ----------------------------------------------------------------------------------- */

/* The first of the board's suggestions that this call has not lost to another agent. Only the board
 * knows what this agent gave back, and a suggestion needs no proof: the claim is certified. */
static bool tasks_choose(const struct view *v, struct mk_id *ret)
{
    struct door_call *c = v->call;
    json_t *left = json_object_get(c->scratch, "suggested");
    struct mk_ids ids;

    if (json_array_size(left) == 0) {
        if (!tasks_asked(v, (struct board_query){board_query_Next, .u.next = {c->door->key.peer}}))
            return false;
        if (c->status != 0)
            return door_fail_by(c, v->traces->component, c->status, &c->fault);
        if (mk_decode(&ids, &mk_ids_type, mk_buf_bytes(&c->answer), &c->arena, NULL) != 0 ||
            ids.n == 0) {
            c->status = MK_ESTALE; /* any claim of this call was refused, so its act is settled */
            return door_fail(c, "not_found", "task: none is open");
        }
        json_object_set_new(c->scratch, "suggested", left = json_array());
        for (size_t i = 0; i < ids.n; i++)
            json_array_append_new(left,
                                  json_pack("{s:o}", "id", web_json_hex(MK_ID_BYTES(&ids.v[i]))));
    }
    *ret = web_get_id(json_array_get(left, 0), "id");
    return true;
}

/* Did the claim fail because of the task's state? The board's rules begin with that state. */
static bool tasks_claim_lost(struct door_call *c)
{
    static const char *const states[] = {"held", "done", "parked"};
    struct board_entry answer;

    if (mk_decode(&answer, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0)
        return answer.task.state.tag == board_state_Parked;
    for (size_t i = 0; c->status == MK_EREFUSED && i < MK_COUNT(states); i++) {
        if (mk_fault_is(&c->fault, states[i]))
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

    /* A claim repeats the task where its Posted is about to be dropped, or has been. */
    if (claimed->body.n > 0 || !tasks_search(v, &posted, &claimed->task, EVENT(Posted), NULL, 0))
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
    const struct door_found *found = NULL;
    struct view v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_happened(&v, &claimed, EVENT(Claimed))) {
        tasks_taken(&v, &claimed);
        return;
    }
    if (c->sent && !c->resumed && tasks_claim_lost(c)) {
        c->status = MK_ESTALE;
        c->sent = named; /* otherwise the next best one is tried */
        json_array_remove(json_object_get(c->scratch, "suggested"), 0);
    }
    if (!tasks_unsent(&v) ||
        (!c->resumed && !(named ? tasks_named(&v, id, &found) : tasks_choose(&v, id))))
        return;
    if (!c->resumed && tasks_is_ours(&v, &task, id) &&
        !board_claimable(&task, door_time_ms(v.traces)))
        door_fail(c, "stale", "task: you hold it already");
    else
        tasks_send(&v, id, &command, found);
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

/* Its trace has the result while that is retained, and the board for longer. The certified hash
 * vouches for what the board says. False: the board has not answered yet. */
static bool tasks_put_result(const struct view *v, json_t *status, const struct mk_id *id,
                             const struct board_task *task)
{
    struct door_call *c = v->call;
    struct board_trace done;
    struct board_entry e;

    if (tasks_search(v, &done, id, EVENT(Done), NULL, task->seq - 1))
        return json_object_update_new(status, json_pack("{s:o,s:o}", "ref",
                                                        door_ref_at(v->traces, done.seq), "result",
                                                        door_body(done.body))) == 0;
    if (!tasks_asked(v, (struct board_query){board_query_Show, .u.show = {*id}}))
        return false;
    if (c->status != 0)
        return door_fail_by(c, v->traces->component, c->status, &c->fault);
    if (mk_decode(&e, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) != 0)
        e = (struct board_entry){0};
    e.task = *task;
    if (board_result_is_gone(&e))
        return door_fail(c, "not_found",
                         "The task is done, but newer results have displaced its result");
    return json_object_set_new(status, "result", door_body(e.body)) == 0;
}

/* A board of the first release refuses the query, and has nothing cancelled. */
static bool tasks_put_cancelled(const struct view *v, json_t *status, const struct mk_id *id)
{
    struct door_call *c = v->call;
    struct board_opt_outcome last;

    if (!tasks_asked(v, (struct board_query){board_query_Outcome, .u.outcome = {*id}}))
        return false;
    if (mk_decode(&last, &board_opt_outcome_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0 &&
        last.some && last.v.cause.tag == board_cause_Cancelled)
        json_object_set_new(status, "cancelled", json_true());
    return true;
}

/* Of {id, wait} it gives {id, state, cancelled?, ref?, result?}. With wait, once it has ended. */
static void tasks_status(struct door_call *c)
{
    struct mk_id id = web_get_id(c->arguments, "id");
    struct board_task task;
    json_t *status;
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
    status =
        json_pack("{s:o,s:i}", "id", web_json_hex(MK_ID_BYTES(&id)), "state", (int)task.state.tag);
    if (task.state.tag == board_state_Done
            ? tasks_put_result(&v, status, &id, &task)
            : task.state.tag != board_state_Parked || tasks_put_cancelled(&v, status, &id))
        c->result = json_incref(status);
    json_decref(status);
}

const struct door_tool door_post_task = {"post_task", tasks_post, tasks_target};
const struct door_tool door_take_task = {"take_task", tasks_take, tasks_target, tasks_hold};
const struct door_tool door_finish_task = {"finish_task", tasks_finish, tasks_target};
const struct door_tool door_review_task = {"review_task", tasks_review, tasks_target};
const struct door_tool door_task_status = {"task_status", tasks_status};
