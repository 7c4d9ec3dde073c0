/* take.c - the tool `take_task`, and renewing its claim. */
#include "gateway/tools/tasks/take.h"

#include "gateway/calls/moves.h"
#include "gateway/calls/names.h"
#include "gateway/calls/site.h"
#include "gateway/tools/news.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/aside.h"
#include "gateway/tools/tasks/checkout.h"
#include "gateway/tools/tasks/claims.h"
#include "gateway/tools/tasks/context.h"
#include "gateway/tools/tasks/pages.h"
#include "gateway/tools/tasks/withheld.h"
#include "gateway/tools/worktrees.h"

#include <mosaik/refusal.h>

/* Some clients fill in the default of `minutes`, so it counts as asking for no certain time. */
#define DEFAULT_CLAIM_MS (10 * COA_MINUTE_MS)
#define TAKE_RETRY_MS 1000u   /* until a waiting call tries again the tasks that it has lost */
#define TAKE_EXPLAIN_MS 1000u /* for which advice may wait for a copy of the backlog */

struct take_state {
    struct mk_buf lost; /* the ids of the tasks that other agents claimed first */
    uint64_t explain_by_ms;
    bool has_news;
};

static void take_state_done(void *arg)
{
    struct take_state *s = arg;

    mk_buf_done(&s->lost);
}

DOOR_CALL_STATE(take_state, take_state_done)

uint64_t door_take_wait_ms(const struct door_call *c)
{
    return COA_SECOND_MS * web_get_number(c->arguments, "wait_s");
}

bool door_take_has_news(struct door_call *c)
{
    struct take_state *s = take_state(c);

    if (c->request != NULL && c->request->brief && !s->has_news &&
        c->elapsed_ms < door_take_wait_ms(c))
        s->has_news = door_news_count(c) > 0;
    return s->has_news;
}

static bool tasks_may_wait(struct door_call *c)
{
    return !door_take_has_news(c) && door_before(c, door_take_wait_ms(c));
}

uint64_t door_take_claim_ms(const struct door_call *c)
{
    return COA_MINUTE_MS * web_get_number(c->arguments, "minutes");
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
    const struct mk_buf *lost = &take_state(c)->lost;
    struct mk_buf ids = {0};
    struct mk_id id;
    size_t n;

    mk_buf_put(&ids, lost->p, lost->n);
    mk_list_each_of (const struct door_call, other, &c->door->calls, node) {
        if (other != c && tasks_is_claiming(other)) {
            id = web_get_id(other->record, "task");
            mk_buf_put(&ids, &id, sizeof id);
        }
    }
    n = ids.n / sizeof id;
    return (struct mk_ids){(const void *)mk_arena_keep(&c->arena, &ids).p, n};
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
    door_tasks_refuse(v, card, "it cannot be taken");
    if (card->stage.tag == board_stage_Held)
        json_object_update_new(json_object_get(v->call->result, "error"),
                               json_pack("{s:o,s:I}", "held_by",
                                         door_name_of(v->call->door, &card->worker.v), "until_ms",
                                         (json_int_t)card->until_ms));
    json_object_set_new(json_object_get(v->call->result, "error"), "untrusted", reason);
    if (reason != NULL) {
        door_blame(v->call, MK_CAUSE_RULE);
        json_object_set(json_object_get(v->call->result, "error"), "words", reason);
    }
}

bool door_take_match(struct door_call *c, struct board_match *io)
{
    if (!door_tasks_tags(c, &io->tags))
        return false;
    if (!board_names_repository(io->tags))
        io->repository = door_site_tag(c);
    return true;
}

static const char *tasks_count_if_any(struct door_call *c, uint32_t n, const char *what)
{
    return n > 0 ? mk_arena_printf(&c->arena, ", %u %s", n, what) : "";
}

static const char *tasks_advice_for_none(struct door_call *c, const struct board_counts *n)
{
    if (n->assigned_elsewhere.some)
        return mk_arena_printf(
            &c->arena,
            "%s is assigned to you, but its `repo:` tag names another repository. Take it with "
            "`task`, and with `worktree` if you have that repository.",
            board_name(&n->assigned_elsewhere.v, BOARD_NAME_BYTES).text);
    if (take_state(c)->has_news)
        return "You have news. Read it with coalition_wait, then call again.";
    if (n->elsewhere > 0)
        return "The ready tasks belong to other repositories. To work in one of those, pass its "
               "path as `worktree`. With wait_s this call waits for one of yours.";
    return door_take_wait_ms(c) > 0
               ? "None became ready in that time. Call again, or call coalition_wait."
               : "No task is ready for you now. With wait_s this call waits for one.";
}

/* Names a task that is kept for another member and blocks others, or is empty. NULL: the call must
 * wait. */
static const char *tasks_advice_on_kept(struct door_call *c, const struct board_counts *n)
{
    struct take_state *s = take_state(c);
    struct door_board v;

    if (n->restricted == 0 || n->blocked == n->withheld)
        return "";
    if (s->explain_by_ms == 0)
        s->explain_by_ms =
            c->elapsed_ms + mk_min(TAKE_EXPLAIN_MS, mk_sub_sat(c->limit_ms, c->elapsed_ms) / 2);
    if (!door_board_peek(&v, c))
        return c->result != NULL || door_before(c, s->explain_by_ms) ? NULL : "";
    for (size_t i = 0; i < v.copy.n; i++) {
        const struct board_card *card = &v.copy.cards[i];
        struct mk_peer member;

        if (!door_task_is_kept(&v, card))
            continue;
        member = board_copy_detail(&v.copy, &card->id).assignee.v;
        if (!mk_peer_eq(&member, &c->door->key.peer) && door_task_count_blocked(&v, card) > 0)
            return mk_arena_printf(&c->arena,
                                   " %s blocks other tasks, and is kept for its assignee until %s. "
                                   "Ask that member to continue, or ask "
                                   "your owner whether to take it over with `task`.",
                                   board_copy_name(&v.copy, &card->id).text,
                                   mk_date_text(board_kept_until(card->tags) / COA_SECOND_MS,
                                                (char[MK_DATE_TEXT]){0}));
    }
    return "";
}

void door_take_fail_none(struct door_call *c, const struct board_counts *n)
{
    const char *kept = tasks_advice_on_kept(c, n);

    if (kept == NULL)
        return;
    door_fail(c, "not_found",
              "task: none is ready for you%s; %u blocked%s, %u held, %u in review%s%s%s",
              web_has(c->arguments, "tags") ? " with one of these tags" : "",
              n->blocked - n->withheld, tasks_count_if_any(c, n->withheld, "withheld"), n->held,
              n->review, tasks_count_if_any(c, n->restricted, "assigned or with open subtasks"),
              tasks_count_if_any(c, n->elsewhere, "for other repositories"),
              tasks_count_if_any(c, n->held_back, "held back after a removal"));
    door_advise(c, mk_arena_printf(&c->arena, "%s%s", tasks_advice_for_none(c, n), kept));
    json_object_set_new(json_object_get(c->result, "error"), "none_ready", json_true());
}

static void tasks_none_is_ready(struct door_board *v, const struct board_wanted *wanted)
{
    const struct board_counts n = board_copy_count(&v->copy, wanted, v->held_back);

    door_take_fail_none(v->call, &n);
}

static bool tasks_choose(struct door_board *v, const struct board_card **ret)
{
    struct door_call *c = v->call;
    struct board_copy offered = door_board_without_held_back(v);
    struct board_wanted wanted = {c->door->key.peer};

    if (!door_take_match(c, &wanted.match))
        return false;
    offered.worker = (struct board_opt_label){true, door_task_label(v)};
    *ret = board_copy_pick(&offered, &wanted, tasks_to_skip(c), take_state(c)->lost.n > 0,
                           v->terms->half_life);
    if (offered.family->status != 0)
        return false;
    if (*ret != NULL || !door_board_confirm(c))
        return *ret != NULL;
    if (!tasks_may_wait(c))
        tasks_none_is_ready(v, &wanted);
    else if (door_every(c, TAKE_RETRY_MS))
        mk_buf_clear(&take_state(c)->lost);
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

/* Makes this act the only one that watches the claim. */
static void tasks_plan_renewals(const struct door_board *v, const struct board_card *card)
{
    struct door_call *c = v->call;

    mk_list_each_of (struct door_call, other, &c->door->calls, node) {
        if (other->is_duty && other->tool == c->tool && other->result == NULL &&
            web_is(other->record, "task", MK_HEX(&card->id)) &&
            web_get_number(other->record, "fence") == card->fence)
            other->result = json_object();
    }
    door_claim_watch(v, card, door_take_claim_ms(c) == DEFAULT_CLAIM_MS ? DEFAULT_CLAIM_MS : 0);
}

/* The part of the text that the first page has. The task's ref leads only to its first text. */
static json_t *tasks_first_text(const struct door_board *v, const struct board_card *card,
                                const json_t *answer, struct mk_bytes body)
{
    json_t *piece = json_object_get(json_object_get(answer, "untrusted"), "text");
    const bool by_ref = door_tasks_posting(v, card) != NULL &&
                        board_copy_detail(&v->copy, &card->id).text_version <= 1;

    if (body.n <= BOARD_BODY_MAX || v->call->raw)
        return tasks_text(v, body, json_object_get(answer, by_ref ? "ref" : "task"));
    return json_incref(json_is_string(piece) ? piece : json_object_get(piece, "hex"));
}

static struct mk_str tasks_parent_title(struct door_board *v, const struct board_card *card)
{
    const struct mk_opt_id id = board_copy_detail(&v->copy, &card->id).parent;
    const struct board_card *parent;

    return id.some && door_board_card_by_id(v, &parent, &id.v) == 0 ? parent->title : MK_STR("");
}

/* What the text alone does not tell the worker; given. It may raise v->pending. */
static json_t *tasks_context(struct door_board *v, const struct board_card *card,
                             const struct mk_str *parent_title)
{
    const struct mk_str title = parent_title != NULL ? *parent_title : tasks_parent_title(v, card);
    json_t *withheld = web_has(v->call->arguments, "task") ? door_withheld_reason(v, card) : NULL;
    const char *warning = NULL;

    if (withheld != NULL)
        warning = "This task is withheld, so it may not be wanted now. Give it back unless you "
                  "were asked to do it.";
    else if (web_has(v->call->arguments, "task") && door_task_awaits_other_worker(v, card->tags))
        warning = "This task waits for the worker in `assignee_label`, which may have unfinished "
                  "work on it. Give it back unless you were asked to take it over.";

    return json_pack(
        "{s:o*,s:o*,s:o*,s:s*}", "tags",
        card->tags.n > 0 ? json_pack("{s:o}", "untrusted", door_task_tags(v, card->tags)) : NULL,
        "parent_title",
        title.n > 0 ? json_pack("{s:o}", "untrusted", door_task_words(v, mk_str_bytes(title)))
                    : NULL,
        "withheld", withheld, "warning", warning);
}

void door_take_succeed(struct door_board *v, const struct board_card *card,
                       const struct door_task_texts *texts, json_t *ref,
                       const struct mk_str *parent_title)
{
    struct door_call *c = v->call;
    json_t *page = door_task_page(v, card, texts, MK_STR(""));
    json_t *context = tasks_context(v, card, parent_title);
    json_t *details = page != NULL ? door_task_details(v, card, ref) : NULL;

    if (details == NULL || !door_task_put_context(v, details, card)) {
        json_decref(details);
        json_decref(context);
        json_decref(page);
        return;
    }
    door_task_keep_taken(v, card, details, page);
    c->result = json_pack("{s:o,s:o,s:O}", "task", door_task_name(card), "by",
                          door_name_of(c->door, &card->author), "minutes",
                          json_object_get(c->arguments, "minutes"));
    door_mark(c->door, c->result, "by", &card->author);
    json_object_del(details, "updated"); /* by this claim */
    json_object_update_new(c->result, details);
    json_object_update_new(c->result, context);
    json_object_update_new(c->result, page);
    door_tasks_warn_if_elsewhere(c, card);
    door_worktrees_warn_if_shared(c);
    door_moves_report(c);
    json_object_set_new(c->result, "untrusted",
                        tasks_first_text(v, card, c->result, texts->body.v));
    if (!door_tasks_holds(v, card)) /* the claim has ended already */
        json_object_set_new(c->result, "state", json_string(door_task_state(v, card)));
    else
        tasks_plan_renewals(v, card);
}

static void tasks_taken(struct door_board *v, const struct board_card *card)
{
    struct door_task_texts texts;

    if (door_task_texts(v, &texts, card))
        door_take_succeed(v, card, &texts, NULL, NULL);
}

static void tasks_claim(struct door_board *v, const struct board_card *card)
{
    const struct board_command command = {
        board_command_Start,
        .u.start = {card->id, door_task_label_for(v, card), door_take_claim_ms(v->call)}};

    door_tasks_send(v, &card->id, &command, card);
}

/* More time leaves no trace, so there the card tells. */
static bool tasks_has_claimed(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_card *card;
    struct board_entry answer;
    struct board_trace trace;

    if (door_tasks_traced(v, &trace, DOOR_EVENT(Claimed))) {
        if (!door_tasks_recorded(v, &card, trace.seq)) {
            /* A task that has left the board cannot be held, whatever became of the claim. */
            if (c->resumed && web_is(json_object_get(c->result, "error"), "code", "not_found"))
                door_act_found_unapplied(c);
            return true;
        }
        /* The trace names only the key, so it may be that of another worker. */
        if ((board_is_worker(card, &c->door->key.peer) && !door_task_is_mine(v, card)) ||
            (!c->resumed && !c->queried && c->status == MK_EREFUSED))
            return false;
        tasks_taken(v, card);
        return true;
    }
    if (!c->queried &&
        (!door_tasks_answered(v, &answer) || answer.task.state.tag != board_state_Held))
        return false;
    if (door_tasks_recorded(v, &card, 0) &&
        (door_task_is_mine(v, card) || (c->resumed && c->queried)))
        tasks_taken(v, card);
    return true;
}

/* For a resumed call without a trace of its claim. False: it has ended or waits. */
static bool tasks_resume(struct door_board *v)
{
    struct door_call *c = v->call;
    const struct board_record *earlier;
    const struct board_card *card;
    struct board_trace others; /* that of another worker of this key may hide an earlier one */

    if (!c->resumed)
        return true;
    if (!door_tasks_check_resumed(v, &earlier, !door_tasks_traced(v, &others, DOOR_EVENT(Claimed))))
        return false;
    if (earlier != NULL) {
        if (door_tasks_recorded(v, &card, 0))
            tasks_taken(v, card);
        return false;
    }
    /* Neither claim got the task, so the call goes on like a first call that has lost it. */
    if (c->unapplied && c->sent && tasks_claim_lost(c))
        c->resumed = false;
    return true;
}

/* For the first attempt, and for the next task after losing one. More losses may be the copy's
 * fault. */
static bool tasks_may_skip_query(struct door_call *c, bool named)
{
    return c->record == NULL || (!named && !c->resumed && c->status == MK_EREFUSED &&
                                 tasks_claim_lost(c) && take_state(c)->lost.n == 0);
}

/* Only a person's confirmation needs the task's first trace before the claim. */
static bool tasks_find_named(struct door_board *v, const struct board_card **ret)
{
    struct door_call *c = v->call;

    return door_board_find(v, ret, "task", json_object_get(c->arguments, "task")) &&
           (door_board_recall(v, (*ret)->posted) ||
            (c->result == NULL && !door_act_needs_consent(c)));
}

static void tasks_take(struct door_call *c)
{
    const bool named = web_has(c->arguments, "task");
    const struct board_card *card;
    struct door_board v;

    c->limit_ms = door_take_wait_ms(c) + c->door->timeout_ms;
    if (!named && door_take_next(c))
        return;
    if (tasks_may_skip_query(c, named))
        door_board_skip_query(c);
    if (!(named ? door_tasks_light_view : door_tasks_view)(&v, c) ||
        (tasks_is_claiming(c) && tasks_has_claimed(&v)) || !tasks_resume(&v))
        return;
    if (c->sent && !c->resumed && tasks_claim_lost(c)) {
        const struct mk_id id = web_get_id(c->record, "task");

        c->status = MK_ESTALE;
        c->sent = named; /* otherwise the next best one is tried */
        mk_buf_put(&take_state(c)->lost, &id, sizeof id);
    }
    if (!door_tasks_unsent(&v) || !(c->resumed ? door_tasks_recorded(&v, &card, 0)
                                    : named    ? tasks_find_named(&v, &card)
                                               : tasks_choose(&v, &card)))
        return;
    if (card->stage.tag != board_stage_Open && !door_board_confirm(c))
        return;
    door_moves_adopt(c, &card->id, card->fence);
    if (c->resumed || door_tasks_holds(&v, card) ||
        board_stage_at(card, v.copy.now_ms) == board_stage_Open)
        tasks_claim(&v, card);
    else if (card->stage.tag >= board_stage_Done || !tasks_may_wait(c))
        tasks_refuse_claim(&v, card);
}

const struct door_tool door_take_task = {
    "take_task",     tasks_take, door_board_traces, door_claim_duty, .refresh = door_tasks_refresh,
    .acquires = true};
