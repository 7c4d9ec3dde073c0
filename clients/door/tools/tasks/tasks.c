/* tasks.c - the board's acts: posting, taking, finishing and reviewing (tasks.h).
 *
 * An act's record names its task and where the stream `traces` stood. The act is done when the
 * agent's own trace appears after that. Sending it again is safe: a post has a nonce, a claim of
 * one's own task only extends it, and results and verdicts need the present fence. */
#include "door/tools/tasks/tasks.h"

#include "door/calls/names.h"
#include "door/daemon/share.h"
#include "door/tools/workspace.h"
#include "society/numbers.h"

#include <mosaik/refusal.h>

#define RENEWALS_PER_LEASE 3u
#define RETRY_MS 1000u /* until a waiting call tries again the tasks that it has lost */
#define EVENT(name) (1u << board_event_##name) /* in a set of events */

static bool tasks_view(struct door_board *ret, struct door_call *c)
{
    return door_board_view(ret, c) && door_board_need(ret, BOARD_TRACES) != NULL;
}

static const struct mk_head *tasks_head(const struct door_board *v)
{
    return &mk_archive_status(v->traces->archive)->newest->head;
}

/* Has the act left a trace of one of these events? */
static bool tasks_traced(const struct door_board *v, struct board_trace *ret, unsigned events)
{
    const struct door_call *c = v->call;
    const struct mk_id id = web_get_id(c->record, "task");

    for (uint64_t i = mk_archive_status(v->traces->archive)->last;
         c->record != NULL && i > web_get_number(c->record, "from") && door_board_trace(v, ret, i);
         i--) {
        if ((events & 1u << ret->event.tag) != 0 && mk_id_eq(&ret->task, &id) &&
            mk_peer_eq(&ret->author, &c->door->key.peer))
            return true;
    }
    return false;
}

/* The card of the act's task, once it has caught up with that trace. */
static bool tasks_recorded(struct door_board *v, const struct board_card **ret, uint64_t seq)
{
    const struct mk_id id = web_get_id(v->call->record, "task");

    return door_board_card(v, ret, "task", &id, sizeof id) && (*ret)->seq >= seq;
}

/* The board's answer, once the act's command has been taken and its traces are here. */
static bool tasks_answered(const struct door_board *v, struct board_entry *ret)
{
    const struct door_call *c = v->call;

    return c->sent && !c->queried && c->status == 0 &&
           mk_decode(ret, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0 &&
           ret->task.seq <= tasks_head(v)->index;
}

/* false where the command is out: it then fails the call, or its trace is still to come. */
static bool tasks_unsent(const struct door_board *v)
{
    struct door_call *c = v->call;

    if (c->sent && c->status != 0 && !(c->resumed && door_before(c, c->limit_ms))) {
        door_fail_by(c, v->traces->component, c->status, &c->fault);
        if (c->status == MK_ESTALE)
            door_advise(c, "Somebody else has taken or changed the task meanwhile. Go on with "
                           "another; coalition_tasks shows its state.");
    }
    return !c->sent;
}

/* The task's first trace, to cite it and to show it to a person; NULL: it is held no more. */
static const struct door_found *tasks_posting(const struct door_board *v,
                                              const struct board_card *card)
{
    struct door_found *found = mk_arena_take(&v->call->arena, sizeof *found);

    *found = (struct door_found){.ref.index = card->posted, .surface = v->traces};
    if (!mk_archive_item(v->traces->archive, card->posted, &found->payload, NULL))
        return NULL;
    found->pointer = mk_archive_pointer(v->traces->archive, card->posted);
    return found;
}

/* card is NULL for a post. */
static void tasks_send(const struct door_board *v, const struct mk_id *id,
                       const struct board_command *command, const struct board_card *card)
{
    struct door_call *c = v->call;
    json_t *note = json_pack("{s:o,s:o*,s:I}", "task", web_json_hex(MK_ID_BYTES(id)), "name",
                             card != NULL ? door_task_name(card) : NULL, "from",
                             (json_int_t)tasks_head(v)->index);

    if (c->resumed)
        json_object_del(note, "from");
    if (!door_act_begin(c, note, card != NULL ? tasks_posting(v, card) : NULL))
        return;
    door_send(c, v->traces->component, &board_command_type, command);
    door_board_ask_again(c);
}

/* Fails the call because of the task's state, and says what can be done in that state. */
static void tasks_refuse(const struct door_board *v, const struct board_card *card,
                         const char *what)
{
    static const char *const next[BOARD_STAGES] = {
        "Nobody holds it. Take it with coalition_take_task first.",
        "It becomes ready when the tasks of its `waits_for` are done. Take another meanwhile.",
        "Another agent has it. Leave it; coalition_take_task without `task` finds a free one.",
        "Its result waits for its author's review. Go on with another task.",
        "coalition_tasks shows its result.",
        "Its author can open it again with the verdict redo.",
        "Stop working on it."};
    struct door_call *c = v->call;

    door_fail(c, "stale", "task: %s; its state is %s", what, door_task_state(v, card));
    door_advise(c, board_stage_at(card, v->copy.now_ms) == board_stage_Held &&
                           board_is_worker(card, &c->door->key.peer)
                       ? "You hold it. End that with coalition_finish_task."
                       : next[board_stage_at(card, v->copy.now_ms)]);
}

static void tasks_succeed(const struct door_board *v, const char *state, uint64_t seq)
{
    v->call->result = json_pack("{s:O*,s:s,s:o*}", "task", json_object_get(v->call->record, "name"),
                                "state", state, "ref", door_ref_at(v->traces, seq));
}

/* --- arguments -------------------------------------------------------------------------------- */

static bool tasks_bytes(struct door_call *c, struct mk_bytes *ret, const char *name, unsigned most)
{
    *ret = mk_str_bytes(web_get_str(c->arguments, name));
    return ret->n <= most || door_fail(c, "argument", "%s: at most %u bytes of UTF-8", name, most);
}

static bool tasks_tags(struct door_call *c, struct board_tags *ret)
{
    json_t *list = json_object_get(c->arguments, "tags");
    struct mk_str *tags = mk_arena_take(&c->arena, BOARD_TAGS_MAX * sizeof *tags);

    *ret = (struct board_tags){tags, mk_min(json_array_size(list), BOARD_TAGS_MAX)};
    for (size_t i = 0; i < ret->n; i++)
        tags[i] = web_str(json_array_get(list, i));
    return mk_validate(&board_tags_type, ret, NULL) == 0 ||
           door_fail(c, "argument", "tags: each has at most %u bytes of UTF-8", BOARD_TAG_MAX);
}

static bool tasks_attachments(struct door_call *c, struct board_attachments *ret)
{
    struct mk_ids ids;

    if (!door_attachments(c, &ids))
        return false;
    *ret = (struct board_attachments){ids.v, ids.n};
    return true;
}

static bool tasks_after(struct door_board *v, struct board_after *ret)
{
    json_t *list = json_object_get(v->call->arguments, "after");
    struct mk_id *ids = mk_arena_take(&v->call->arena, BOARD_AFTER_MAX * sizeof *ids);
    const struct board_card *card;

    *ret = (struct board_after){ids, mk_min(json_array_size(list), BOARD_AFTER_MAX)};
    for (size_t i = 0; i < ret->n; i++) {
        if (!door_board_find(v, &card, "after", json_array_get(list, i)))
            return false;
        ids[i] = card->id;
    }
    return true;
}

static bool tasks_named(struct door_board *v, const struct board_card **ret)
{
    return door_board_find(v, ret, "task", json_object_get(v->call->arguments, "task"));
}

static bool tasks_need_revision(const struct door_board *v, const char *what)
{
    return v->revised ||
           door_fail(v->call, "refused",
                     "%s: the board offers that once every member of its committee is upgraded",
                     what);
}

/* --- posting ---------------------------------------------------------------------------------- */

/* A plain post needs nothing of the board but its traces, and is one that revision 0 knows. */
static bool tasks_plan(struct door_board *v, struct board_command *ret)
{
    struct door_call *c = v->call;
    struct board_plan plan = {.review = json_is_true(json_object_get(c->arguments, "review"))};

    if (!tasks_bytes(c, &plan.body, "text", BOARD_BODY_MAX) || !tasks_tags(c, &plan.tags) ||
        !tasks_attachments(c, &plan.attachments) || !door_cites(c, &plan.cites, NULL))
        return false;
    if (!plan.review && plan.tags.n == 0 && plan.attachments.n == 0 &&
        json_array_size(json_object_get(c->arguments, "after")) == 0) {
        *ret = (struct board_command){board_command_Post, .u.post = {0, plan.body, plan.cites}};
        return true;
    }
    if (!tasks_view(v, c) || !tasks_need_revision(v, "after, tags, review, attachments") ||
        !tasks_after(v, &plan.after))
        return false;
    *ret = (struct board_command){board_command_Plan, .u.plan = plan};
    return true;
}

static void tasks_posted(struct door_call *c)
{
    const struct board_card *card;
    struct door_board v;

    if (tasks_view(&v, c) && tasks_recorded(&v, &card, 0))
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
    if (tasks_traced(&v, &trace, EVENT(Posted)) || tasks_answered(&v, &answer)) {
        tasks_posted(c);
        return;
    }
    if (!tasks_unsent(&v) || !tasks_plan(&v, &command))
        return;
    /* `from` tells this post from one that had the same `once` on an earlier day. */
    id = door_act_secret(c->door, c->arguments,
                         c->record != NULL ? web_get_number(c->record, "from")
                                           : tasks_head(&v)->index);
    nonce = mk_read_u64le(&(struct mk_reader){id.b, sizeof id.b});
    *(command.tag == board_command_Plan ? &command.u.plan.nonce : &command.u.post.nonce) = nonce;
    id = society_posted_id("task|", &tasks_head(&v)->deployment, &c->door->key.peer, nonce);
    tasks_send(&v, &id, &command, NULL);
}

/* --- finishing -------------------------------------------------------------------------------- */

static bool tasks_holds(const struct door_board *v, const struct board_card *card)
{
    return card->stage.tag == board_stage_Held && board_is_worker(card, &v->call->door->key.peer);
}

static bool tasks_hands_in(const json_t *arguments)
{
    if (web_has(arguments, "outcome"))
        return web_is(arguments, "outcome", "done");
    return web_has(arguments, "result") ||
           json_array_size(json_object_get(arguments, "attachments")) > 0;
}

static bool tasks_need_history(const struct door_board *v, const char *what)
{
    return v->has_history ||
           door_fail(v->call, "refused",
                     "%s: the board can store that once every member of its committee is upgraded; "
                     "until then, send it with coalition_say",
                     what);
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

/* The card of a done task is not looked at, so that a worker need not follow `finished`. */
static void tasks_finished(struct door_board *v, const struct board_trace *trace)
{
    const struct board_card *card;

    if (trace->event.tag == board_event_Done && v->revised)
        tasks_succeed(v, board_stage_names[board_stage_Done], trace->seq);
    else if (tasks_recorded(v, &card, trace->seq))
        tasks_succeed(v, door_task_state(v, card), trace->seq);
}

static void tasks_finish(struct door_call *c)
{
    const struct board_card *card;
    struct board_submit s = {0};
    struct board_command command;
    struct board_trace trace;
    struct door_board v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_traced(&v, &trace,
                     tasks_hands_in(c->arguments) ? EVENT(Done) | EVENT(Marked)
                                                  : EVENT(Released) | EVENT(Lapsed))) {
        tasks_finished(&v, &trace);
        if (!v.revised && trace.body.n < web_get_str(c->arguments, "result").n)
            json_object_set_new(
                c->result, "note",
                json_string(
                    "The reason was not stored: this board keeps none until it is upgraded."));
        return;
    }
    if (!tasks_unsent(&v) || !tasks_named(&v, &card) ||
        !tasks_bytes(c, &s.result, "result", BOARD_BODY_MAX) ||
        !tasks_attachments(c, &s.attachments) ||
        (s.attachments.n > 0 && !tasks_need_revision(&v, "attachments")) ||
        (tasks_explains(c, &s) &&
         !tasks_need_history(&v,
                             s.attachments.n > 0 ? "attachments" : "a reason over 1024 bytes")) ||
        !door_cites(c, &s.cites, tasks_posting(&v, card)))
        return;
    if (!tasks_holds(&v, card)) {
        tasks_refuse(&v, card, "you do not hold it");
        return;
    }
    s.task = card->id;
    s.fence = card->fence;
    command = tasks_ending(&v, &s);
    tasks_send(&v, &card->id, &command, card);
}

/* --- reviewing -------------------------------------------------------------------------------- */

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
        return tasks_need_revision(v, "cancel");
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
        tasks_refuse(v, card, "no result waits for a review");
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
    return tasks_bytes(v->call, &(struct mk_bytes){0}, "text", BOARD_BODY_MAX) &&
           tasks_need_history(v, "text");
}

/* Accepting leaves the worker's trace, and cancelling twice leaves none. So the state tells. */
static void tasks_review(struct door_call *c)
{
    const struct board_card *card;
    struct board_command command;
    struct board_entry answer;
    struct board_trace trace;
    struct door_board v;

    if (!tasks_view(&v, c))
        return;
    if (tasks_traced(&v, &trace, EVENT(Released)) && web_is(c->arguments, "verdict", "redo")) {
        tasks_finished(&v, &trace);
    } else if (tasks_answered(&v, &answer)) {
        if (tasks_recorded(&v, &card, 0) && card->stage.tag >= board_stage_Done)
            tasks_succeed(&v, door_task_state(&v, card), answer.task.seq);
    } else if (tasks_unsent(&v) && tasks_named(&v, &card)) {
        if (card->stage.tag == board_stage_Done && web_is(c->arguments, "verdict", "accept") &&
            mk_peer_eq(&card->author, &c->door->key.peer) &&
            !tasks_verdict_explains(card, web_get_str(c->arguments, "text")))
            c->result =
                json_pack("{s:o,s:s,s:o*}", "task", door_task_name(card), "state",
                          door_task_state(&v, card), "ref", door_ref_at(v.traces, card->seq));
        else if (tasks_verdict(&v, &command, card) && tasks_explain_verdict(&v, &command, card))
            tasks_send(&v, &card->id, &command, card);
    }
}

/* --- taking ----------------------------------------------------------------------------------- */

static uint64_t tasks_wait_ms(const struct door_call *c)
{
    return COA_SECOND_MS * web_get_number(c->arguments, "wait_s");
}

static uint64_t tasks_claim_ms(const struct door_call *c)
{
    return COA_MINUTE_MS * web_get_number(c->arguments, "minutes");
}

/* As in 0.2.0: the claim lasts one lease, and is renewed while its client is connected. */
static bool tasks_is_tied(const struct door_call *c)
{
    return c->as_0_2 && !c->request->from_shell;
}

/* Does taking one's own task ask for more time? In 0.2.0 it is refused, so that only one of an
 * agent's workers gets the task. */
static bool tasks_may_extend(const struct door_call *c)
{
    return !c->as_0_2 || door_extra(c, "extend") != NULL;
}

/* May a claim of this call be on its way, or be committed? Not after it was lost. */
static bool tasks_is_claiming(const struct door_call *c)
{
    return c->tool == &door_take_task && c->record != NULL && !c->is_duty &&
           (c->sending || c->sent || c->queried || c->resumed);
}

/* The tasks that this call has lost to other agents, and those that the agent's other calls are
 * claiming. The board would grant such a claim twice, since to it the second asks for more time. */
static struct mk_ids tasks_to_skip(struct door_call *c)
{
    json_t *lost = json_object_get(c->scratch, "lost");
    struct mk_buf ids = {0};
    struct mk_id id;
    size_t n;

    for (size_t i = 0; i < json_array_size(lost); i++) {
        mk_id_unhex(&id, web_str(json_array_get(lost, i)));
        mk_buf_put(&ids, &id, sizeof id);
    }
    mk_list_each_of (const struct door_call, other, &c->door->calls, node) {
        if (other != c && tasks_is_claiming(other)) {
            id = web_get_id(other->record, "task");
            mk_buf_put(&ids, &id, sizeof id);
        }
    }
    n = ids.n / sizeof id;
    return (struct mk_ids){(const void *)mk_arena_keep(&c->arena, &ids).p, n};
}

static bool tasks_is_skipped(struct door_call *c, const struct board_card *card)
{
    const struct mk_ids skipped = tasks_to_skip(c);

    for (size_t i = 0; i < skipped.n; i++) {
        if (mk_id_eq(&skipped.v[i], &card->id))
            return true;
    }
    return false;
}

/* `untrusted` has the reason in the form in which the board refuses a claim. */
static void tasks_refuse_claim(const struct door_board *v, const struct board_card *card)
{
    json_t *reason = NULL;

    if (card->stage.tag == board_stage_Held)
        reason =
            json_sprintf("held: %s has this task until %llu, with fence %u",
                         MK_HEX(&card->worker.v), (unsigned long long)card->until_ms, card->fence);
    else if (card->stage.tag == board_stage_Done)
        reason = json_sprintf("done: %s has finished this task", MK_HEX(&card->worker.v));
    else if (card->stage.tag == board_stage_Failed)
        reason = json_string("parked: this task has failed; its author may release it");
    tasks_refuse(v, card, "it cannot be taken");
    json_object_set_new(json_object_get(v->call->result, "error"), "untrusted", reason);
}

static void tasks_none_is_ready(struct door_board *v)
{
    struct door_call *c = v->call;
    size_t n[BOARD_STAGES] = {0};

    for (size_t i = 0; i < v->copy.n; i++)
        n[board_stage_at(&v->copy.cards[i], v->copy.now_ms)]++;
    door_fail(c, "not_found", "task: none is open%s; %zu are blocked, %zu held, %zu in review",
              web_has(c->arguments, "tags") ? " with one of these tags" : "",
              n[board_stage_Blocked], n[board_stage_Held], n[board_stage_Submitted]);
    door_advise(c, "With wait_s this call waits for one.");
}

static bool tasks_choose(struct door_board *v, const struct board_card **ret)
{
    struct door_call *c = v->call;
    struct board_pick pick = {c->door->key.peer};

    if (!tasks_tags(c, &pick.tags))
        return false;
    *ret = board_copy_pick(&v->copy, &pick, tasks_to_skip(c), web_has(c->scratch, "lost"),
                           v->terms->half_life);
    if (*ret != NULL)
        return true;
    if (!door_before(c, tasks_wait_ms(c)))
        tasks_none_is_ready(v);
    else if (door_every(c, RETRY_MS))
        json_object_del(c->scratch, "lost");
    return false;
}

/* Did the claim fail because of the task's state? The board's rules begin with that state. */
static bool tasks_claim_lost(struct door_call *c)
{
    static const char *const states[] = {"held", "done", "parked", "open", "task"};
    struct board_entry answer;

    if (c->status == 0 &&
        mk_decode(&answer, &board_entry_type, mk_buf_bytes(&c->answer), NULL, NULL) == 0)
        return answer.task.state.tag == board_state_Parked;
    for (size_t i = 0; c->status == MK_EREFUSED && i < MK_COUNT(states); i++) {
        if (mk_fault_is(&c->fault, states[i]))
            return true;
    }
    return false;
}

/* A text, also of bytes that are no UTF-8, and for a model within one page. */
static json_t *tasks_text(const struct door_board *v, struct mk_bytes body, json_t *name)
{
    json_t *exact, *shown = NULL;

    if (v->call->raw)
        return door_body(body);
    exact = mk_utf8_valid(body.p, body.n) ? door_body(body) : web_json_hex(body);
    for (size_t most = DOOR_PAGE_BYTES;
         shown == NULL || json_string_length(shown) > DOOR_PAGE_BYTES; most /= 2) {
        json_decref(shown);
        shown = door_shown(exact, most, json_string_value(name));
    }
    json_decref(exact);
    return shown;
}

/* Makes this act the only one that renews the claim, if the claim needs renewals. */
static void tasks_plan_renewals(const struct door_board *v, const struct board_card *card)
{
    struct door_call *c = v->call;
    uint64_t due = mk_wall_ms(c->door->loop) + tasks_claim_ms(c);

    mk_list_each_of (struct door_call, other, &c->door->calls, node) {
        if (other->is_duty && other->tool == c->tool && other->result == NULL &&
            web_is(other->record, "task", MK_HEX(&card->id)) &&
            web_get_number(other->record, "fence") == card->fence) {
            due = mk_max(due, web_get_number(other->record, "due"));
            other->result = json_object();
        }
    }
    if (tasks_is_tied(c)) {
        json_object_set_new(c->record, "client", door_share_client_of(c->request));
        if (c->raw)
            json_object_set_new(c->result, "compatibility", json_string("0.2"));
    }
    if (tasks_is_tied(c) || !v->revised) {
        web_set_number(c->record, "due", due);
        web_set_number(c->record, "fence", card->fence);
    }
}

static void tasks_taken(struct door_board *v, const struct board_card *card)
{
    struct door_call *c = v->call;
    struct door_task_texts texts;
    json_t *details, *ref;

    if (!door_task_texts(v, &texts, card) || (details = door_task_briefing(v, card)) == NULL)
        return;
    ref = json_object_get(details, "ref");
    c->result = json_pack("{s:o,s:o,s:O,s:o*}", "task", door_task_name(card), "by",
                          door_name_of(c->door, &card->author), "minutes",
                          json_object_get(c->arguments, "minutes"), "uncertified",
                          texts.uncertified ? json_true() : NULL);
    json_object_update(c->result, details);
    json_object_set_new(
        c->result, "untrusted",
        tasks_text(v, texts.body.v, ref != NULL ? ref : json_object_get(c->result, "task")));
    json_decref(details);
    tasks_plan_renewals(v, card);
}

static void tasks_claim(struct door_board *v, const struct board_card *card)
{
    struct board_command command = {board_command_Take,
                                    .u.take = {card->id, tasks_claim_ms(v->call)}};
    const bool leased = !v->revised || tasks_is_tied(v->call);

    if (leased && tasks_holds(v, card) && tasks_may_extend(v->call))
        command = (struct board_command){board_command_Renew, .u.renew = {card->id, card->fence}};
    else if (leased)
        command = (struct board_command){board_command_Claim, .u.claim = {card->id}};
    tasks_send(v, &card->id, &command, card);
}

/* More time leaves no trace, so there the card tells. */
static bool tasks_has_claimed(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_card *card;
    struct board_entry answer;
    struct board_trace trace;

    if (tasks_traced(v, &trace, EVENT(Claimed))) {
        if (tasks_recorded(v, &card, trace.seq))
            tasks_taken(v, card);
        return true;
    }
    if (!c->queried && (!tasks_answered(v, &answer) || answer.task.state.tag != board_state_Held))
        return false;
    if (tasks_recorded(v, &card, 0) && board_is_worker(card, &c->door->key.peer))
        tasks_taken(v, card);
    return true;
}

static void tasks_take(struct door_call *c)
{
    const bool named = web_has(c->arguments, "task");
    const struct board_card *card;
    struct door_board v;

    c->limit_ms = tasks_wait_ms(c) + c->door->timeout_ms;
    if (!tasks_view(&v, c) || (tasks_is_claiming(c) && tasks_has_claimed(&v)))
        return;
    if (c->sent && !c->resumed && tasks_claim_lost(c)) {
        c->status = MK_ESTALE;
        c->sent = named; /* otherwise the next best one is tried */
        if (!web_has(c->scratch, "lost"))
            json_object_set_new(c->scratch, "lost", json_array());
        json_array_append(json_object_get(c->scratch, "lost"), json_object_get(c->record, "task"));
    }
    if (!tasks_unsent(&v) || !(c->resumed ? tasks_recorded(&v, &card, 0)
                               : named    ? tasks_named(&v, &card)
                                          : tasks_choose(&v, &card)))
        return;
    if (!c->resumed && !tasks_may_extend(c) &&
        (tasks_is_skipped(c, card) ||
         (tasks_holds(&v, card) && board_stage_at(card, v.copy.now_ms) == board_stage_Held)))
        door_fail(c, "stale", "task: you hold it already");
    else if (c->resumed || tasks_holds(&v, card) ||
             board_stage_at(card, v.copy.now_ms) == board_stage_Open)
        tasks_claim(&v, card);
    else if (card->stage.tag >= board_stage_Done || !door_before(c, tasks_wait_ms(c)))
        tasks_refuse_claim(&v, card);
}

/* Renews a claim of one lease until `due`. A claim that is tied to a client is then given back. Any
 * other is left to run out, since a late result counts until somebody else claims. */
static void tasks_hold(struct door_call *c)
{
    const struct board_fenced held = {web_get_id(c->record, "task"),
                                      (uint32_t)web_get_number(c->record, "fence")};
    const struct door_board v = {c, door_board_traces(c->door)};
    const struct door_surface *tasks = v.traces != NULL ? door_board_need(&v, BOARD_TASKS) : NULL;
    const json_t *client = json_object_get(c->record, "client");
    const bool wanted = client == NULL || door_share_is_connected(c->door->share, client);
    const bool over = mk_wall_ms(c->door->loop) >= web_get_number(c->record, "due");
    const struct board *terms;
    struct board_task task = {0};
    struct mk_bytes value;

    if (c->result == NULL &&
        (v.traces == NULL || (over && (client == NULL || c->status == MK_EREFUSED)) ||
         mk_fault_is(&c->fault, "done") || mk_fault_is(&c->fault, "task")))
        c->result = json_object();
    if (tasks == NULL || c->result != NULL)
        return;
    terms = v.traces->component->organism->content;
    /* The copy may not show the claim yet. */
    if (mk_archive_get(door_present(tasks), MK_ID_BYTES(&held.task), &value) == 0 &&
        mk_decode(&task, &board_task_type, value, NULL, NULL) == 0 &&
        (task.fence > held.fence ||
         (task.fence == held.fence && task.state.tag != board_state_Held)))
        c->result = json_object();
    else if ((over || wanted) && door_every(c, terms->lease / RENEWALS_PER_LEASE))
        door_send(c, v.traces->component, &board_command_type,
                  &(struct board_command){over ? board_command_Release : board_command_Renew,
                                          .u.renew = held});
}

const struct door_tool door_post_task = {"post_task", tasks_post, door_board_traces};
const struct door_tool door_take_task = {"take_task", tasks_take, door_board_traces, tasks_hold};
const struct door_tool door_finish_task = {"finish_task", tasks_finish, door_board_traces};
const struct door_tool door_review_task = {"review_task", tasks_review, door_board_traces};
