/* news.c - the count in answers, and the tool behind `agent watch` (news.h).
 *
 * Counting the board's news takes queries and look-ups, which no answer should pay for. So each
 * active worker has a counter: a call without a request, which counts again when a source has
 * grown. Answers copy its last result. */
#include "gateway/tools/news.h"
#include "gateway/calls/approvals.h"
#include "gateway/calls/key_changes.h"
#include "gateway/calls/rollback.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/tasks.h"
#include "gateway/tools/workspace.h"

#include <string.h>

#define RECOUNT_MS 250u        /* at least, between two counts */
#define FIRST_COUNT_MS 500u    /* how long answers wait for a new counter */
#define COUNTER_IDLE_MS 60000u /* it ends this long after its worker's last call */

struct news_state {
    struct door_news_position newest; /* of the sources when the last count began */
    bool complete;                    /* that count has ended */
    uint64_t next_ms;

    /* Of a counter. Mail and lapses are counted once; a task's news can become obsolete. */
    struct door_news_position position;
    size_t settled, count;
    bool known;
    json_t *rows; /* of the last complete count; or NULL */
};

static void news_state_done(void *arg)
{
    json_decref(((struct news_state *)arg)->rows);
}

DOOR_CALL_STATE(news_state, news_state_done)

static bool news_is_due(struct door_call *c)
{
    struct news_state *s = news_state(c);
    struct door_news_position newest;
    bool coming = false;

    if (!s->complete)
        return true;
    for (unsigned i = 0; i < DOOR_NEWS_SOURCES; i++) {
        const struct mk_archive_status *status =
            door_peek_part(c->door, door_news_source(c->door, i), DOOR_HEAD, &coming);

        newest.at[i] = status != NULL ? status->last : 0;
    }
    if (memcmp(&newest, &s->newest, sizeof newest) == 0 || door_before(c, s->next_ms))
        return false;
    if (newest.at[DOOR_NEWS_BOARD] != s->newest.at[DOOR_NEWS_BOARD])
        door_board_ask_again(c);
    s->newest = newest;
    s->next_ms = c->elapsed_ms + RECOUNT_MS;
    return true;
}

/* Approvals, queued changes and key changes are in no stream, so they have no index. Given. */
static json_t *news_unindexed(struct door_call *c)
{
    json_t *rows = json_array();

    door_key_changes_news(c, rows, DOOR_NEWS_MAX);
    door_approvals_news(c, rows, DOOR_NEWS_MAX);
    door_queue_news(c, rows, DOOR_NEWS_MAX);
    return rows;
}

/* --- the count in answers --------------------------------------------------------------------- */

static void news_count(struct door_call *c)
{
    struct news_state *s = news_state(c);
    const size_t before = s->count;
    size_t of_tasks = 0;
    json_t *rows;

    if (s->settled >= DOOR_NEWS_MAX || !news_is_due(c))
        return;
    rows = json_array();
    s->position.at[DOOR_NEWS_BOARD] = 0;
    s->complete = door_news_peek(c, rows, &s->position, DOOR_NEWS_COUNT);
    for (size_t i = 0; i < json_array_size(rows); i++)
        of_tasks += web_has(json_array_get(rows, i), "task");
    s->settled += json_array_size(rows) - of_tasks;
    s->count = mk_max(s->settled + of_tasks, s->complete ? 0 : s->count);
    if ((s->complete && !s->known) || s->count > before)
        door_wake(c->door);
    s->known |= s->complete;
    if (s->complete) {
        json_decref(s->rows);
        s->rows = json_incref(rows);
    }
    json_decref(rows);
}

static const struct door_tool news_counter = {"news counter", news_count};

static struct door_call *news_counter_of(const struct door_call *c)
{
    mk_list_each_of (struct door_call, other, &c->door->calls, node) {
        if (other->tool == &news_counter && other->result == NULL &&
            strcmp(door_worker(other), door_worker(c)) == 0)
            return other;
    }
    return NULL;
}

void door_news_delivered(struct door_call *c, const json_t *rows)
{
    struct door_call *counter = news_counter_of(c);
    struct news_state *s;

    if (counter == NULL)
        return;
    s = news_state(counter);
    json_decref(s->rows);
    *s = (struct news_state){.count = s->count, .known = s->known};
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);

        if (!web_is(row, "news", "ready") && !web_is(row, "news", "approval") &&
            !web_is(row, "news", "key_changed") && !web_has(row, "change"))
            s->count = mk_sub_sat(s->count, 1);
    }
    mk_later(c->door->loop, &counter->task);
}

/* An action makes the news of its task's former state obsolete, and a claim shows the notes and
 * edits too. Its answer comes before the next count, so it discounts those itself. */
static void news_discount(struct news_state *s, const struct door_call *c)
{
    const bool takes = c->tool == &door_take_task;
    const char *task = web_get_text(c->result, "task");
    const char *state = web_has(c->result, "state") ? web_get_text(c->result, "state") : "held";

    if (c->tool->target == NULL || task[0] == '\0' || (!takes && !web_has(c->result, "state")))
        return;
    for (size_t i = json_array_size(s->rows); i-- > 0;) {
        const json_t *row = json_array_get(s->rows, i);

        if (web_is(row, "task", task) && !web_is(row, "state", state) && c->repeated == NULL &&
            (takes || !(web_is(row, "news", "note") || web_has(row, "changed")))) {
            json_array_remove(s->rows, i);
            s->count = mk_sub_sat(s->count, 1);
        }
    }
}

size_t door_news_count(struct door_call *c)
{
    struct door_call *counter = news_counter_of(c);
    json_t *unindexed = news_unindexed(c);
    const size_t count =
        (counter != NULL ? news_state(counter)->count : 0) + json_array_size(unindexed);

    json_decref(unindexed);
    return count;
}

/* The count is for the models of a society's member, not for programs or outside callers. */
static bool news_is_wanted(const struct door_call *c)
{
    return c->request != NULL && (c->request->for_model || c->request->from_shell) &&
           c->tool != NULL && c->door->member != NULL &&
           web_has(json_object_get(c->door->schema, "tools"), c->tool->name);
}

bool door_news_add(struct door_call *c)
{
    struct door_call *counter;

    if (!news_is_wanted(c))
        return true;
    counter = news_counter_of(c);
    if (counter == NULL) {
        counter = door_call_new(c->door, &news_counter);
        memcpy(counter->worker, c->worker, sizeof c->worker);
        counter->worker_named = c->worker_named;
    }
    counter->limit_ms = counter->elapsed_ms + COUNTER_IDLE_MS;
    /* `check proof` refuses a page that has anything beside what is proven. */
    if (c->result == NULL || (c->proof != NULL && !c->request->from_shell))
        return true;
    if (!news_state(counter)->known && counter->elapsed_ms < FIRST_COUNT_MS &&
        c->tool != &door_wait && door_before(c, FIRST_COUNT_MS))
        return false;
    news_discount(news_state(counter), c);
    c->news = (unsigned)mk_min(door_news_count(c), DOOR_NEWS_MAX);
    return true;
}

/* --- for `agent watch` ------------------------------------------------------------------------ */

static bool news_lists(const json_t *list, const json_t *item)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), item))
            return true;
    }
    return false;
}

/* Appends those not in `announced`, and returns the ids of all; given. */
static json_t *news_peek_unindexed(struct door_call *c, json_t *io_rows, const json_t *announced)
{
    json_t *unread = news_unindexed(c), *ids = json_array();

    for (size_t i = 0; i < json_array_size(unread); i++) {
        json_t *row = json_array_get(unread, i);
        json_t *id = web_has(row, "approval") ? json_incref(json_object_get(row, "approval"))
                     : web_has(row, "change") ? json_incref(json_object_get(row, "change"))
                                              : json_sprintf("%s %s", web_get_text(row, "name"),
                                                             web_get_text(row, "at"));

        if (!news_lists(announced, id))
            json_array_append(io_rows, row);
        json_array_append_new(ids, id);
    }
    json_decref(unread);
    return ids;
}

/* This reaches prompts and commands, so it takes nothing from a row but the id of its task. */
static json_t *news_summary(const json_t *rows, const struct door_news_position *next,
                            json_t *approvals)
{
    json_t *tasks = json_array(), *at = json_array();
    int messages = 0;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *task = json_object_get(json_array_get(rows, i), "task");

        messages += web_is(json_array_get(rows, i), "news", "mail");
        if (task != NULL && !news_lists(tasks, task))
            json_array_append(tasks, task);
    }
    for (unsigned i = 0; i < DOOR_NEWS_SOURCES; i++)
        json_array_append_new(at, json_integer((json_int_t)next->at[i]));
    return json_pack("{s:i,s:i,s:o,s:{s:o,s:O}}", "news", (int)json_array_size(rows), "messages",
                     messages, "tasks", tasks, "next", "at", at, "approvals", approvals);
}

/* "No news" is an answer only if the sources are current. */
static bool news_is_current(struct door_call *c)
{
    for (unsigned i = 0; i < DOOR_NEWS_SOURCES; i++) {
        struct door_surface *s = door_news_source(c->door, i);

        if (s != NULL &&
            !(door_rollback_check(c, s->component) && door_need_current_part(c, s, DOOR_HEAD)))
            return false;
    }
    return news_state(c)->complete;
}

/* {wait_ms, ready, after?: an earlier `next`} gives {news, messages, tasks, next}. {identify}
 * gives {worker}. */
static void news_step(struct door_call *c)
{
    const uint64_t wait_ms = mk_min(web_get_number(c->arguments, "wait_ms"), UINT32_MAX);
    const json_t *after = json_object_get(c->arguments, "after");
    struct door_news_position position = {{0}};
    struct news_state *s = news_state(c);
    json_t *rows, *approvals;

    if (!door_wait.offered(c->door)) {
        door_fail(c, "not_found", "the coalition has no board or workspace, so there is no news");
        return;
    }
    if (web_has(c->arguments, "identify")) {
        c->result = json_pack("{s:s}", "worker", door_worker(c));
        return;
    }
    rows = json_array();
    c->limit_ms = wait_ms + c->timeout_ms;
    for (unsigned i = 0; i < DOOR_NEWS_SOURCES; i++)
        web_u64(&position.at[i], json_array_get(json_object_get(after, "at"), i));
    if (news_is_due(c))
        s->complete = door_news_peek(c, rows, &position,
                                     json_is_true(json_object_get(c->arguments, "ready"))
                                         ? DOOR_NEWS_WITH_READY
                                         : DOOR_NEWS_OWN);
    approvals = news_peek_unindexed(c, rows, json_object_get(after, "approvals"));
    if (c->result == NULL &&
        (json_array_size(rows) > 0 ? s->complete || door_patience_ended(c)
                                   : news_is_current(c) && !door_before(c, wait_ms)))
        c->result = news_summary(rows, &position, approvals);
    json_decref(approvals);
    json_decref(rows);
}

const struct door_tool door_news = {"news", news_step};
