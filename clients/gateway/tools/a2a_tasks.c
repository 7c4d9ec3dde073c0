/* a2a_tasks.c - the board's tasks as A2A shows them, one or a list.
 *
 * A task's id is its id on the board. A list has the board's tasks by the time of their status, and
 * then the archive's. */
#include "gateway/tools/a2a_status.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/aside.h"
#include "gateway/tools/workspace.h"
#include "sources/json.h"

#include <internal/libc.h>

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#define PAGE_USUAL 50u
#define PAGE_MAX 100u
#define A2A_INPUT_REQUIRED "TASK_STATE_INPUT_REQUIRED"

static const char *const a2a_states[BOARD_STAGES] = {
    "TASK_STATE_SUBMITTED", "TASK_STATE_SUBMITTED", "TASK_STATE_WORKING", "TASK_STATE_WORKING",
    "TASK_STATE_COMPLETED", "TASK_STATE_FAILED",    "TASK_STATE_CANCELED"};
static const char *const unused_states[] = {"TASK_STATE_REJECTED", "TASK_STATE_AUTH_REQUIRED"};

/* --- one task --------------------------------------------------------------------------------- */

static const char *a2a_state_name(const struct door_board *v, const struct board_card *card)
{
    return door_a2a_needs_input(v, card) ? A2A_INPUT_REQUIRED
                                         : a2a_states[board_stage_at(card, v->copy.now_ms)];
}

static json_t *a2a_timestamp(uint64_t ms)
{
    const time_t seconds = (time_t)(ms / 1000);
    char text[MK_NAME_MAX];
    struct tm utc;

    strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", gmtime_r(&seconds, &utc));
    return json_sprintf("%s.%03uZ", text, (unsigned)(ms % 1000));
}

static void a2a_put_message(json_t *task, const struct board_card *card, struct mk_str text)
{
    json_object_set_new(json_object_get(task, "status"), "message",
                        json_pack("{s:o,s:O,s:O,s:s,s:[{s:s%}]}", "messageId",
                                  json_sprintf("%s.%" PRIu64, MK_HEX(&card->id), card->seq),
                                  "taskId", json_object_get(task, "id"), "contextId",
                                  json_object_get(task, "contextId"), "role", "ROLE_AGENT", "parts",
                                  "text", text.p, text.n));
}

/* Given. It may raise v->pending. */
static json_t *a2a_task(const struct door_board *v, const struct board_card *card)
{
    char id[MK_ID_HEX];
    const struct mk_str context = door_a2a_context(v, card, id);
    const struct board_record *question =
        door_a2a_needs_input(v, card) ? door_task_question_note(v, card) : NULL;
    json_t *marks = json_object();
    json_t *task = json_pack("{s:s,s:s%,s:{s:s,s:o}}", "id", MK_HEX(&card->id), "contextId",
                             context.p, context.n, "status", "state", a2a_state_name(v, card),
                             "timestamp", a2a_timestamp(door_a2a_status_ms(v, card)));

    door_archived_mark(v, marks, card);
    if (web_has(marks, "stated_by"))
        json_object_set(task, "metadata", marks);
    json_decref(marks);
    if (card->stage.tag > board_stage_Done && card->last.some && card->last.v.reason.n > 0)
        a2a_put_message(task, card, card->last.v.reason);
    if (question != NULL)
        a2a_put_message(task, card,
                        (struct mk_str){(const char *)question->text.p, question->text.n});
    return task;
}

/* The parts of a done task's result; given. NULL: the call has failed or waits. */
static json_t *a2a_parts(const struct door_board *v, const struct board_card *card)
{
    const struct board_attachments files = card->result.v.attachments;
    struct door_task_texts texts;
    json_t *parts, *body;

    if (!door_task_texts(v, &texts, card))
        return NULL;
    parts = json_array();
    if (texts.result.some && (texts.result.v.n > 0 || files.n == 0)) {
        body = door_body(texts.result.v);
        json_array_append_new(parts,
                              json_pack("{s:o}", json_is_string(body) ? "text" : "data", body));
    }
    for (size_t i = 0; i < files.n; i++)
        json_array_append_new(parts, json_pack("{s:o,s:s,s:{s:s+}}", "url",
                                               json_sprintf("%s" DOOR_ARTIFACTS_PATH "%s",
                                                            web_get_text(v->call->arguments, "url"),
                                                            MK_HEX(&files.v[i])),
                                               "mediaType", DOOR_FILE_TYPE, "metadata", "artifact",
                                               DOOR_ARTIFACT_PREFIX, MK_HEX(&files.v[i])));
    return parts;
}

struct a2a_state {
    json_t *parts; /* of results, by the task's id */
};

static void a2a_state_done(void *arg)
{
    struct a2a_state *s = arg;

    json_decref(s->parts);
}

DOOR_CALL_STATE(a2a_state, a2a_state_done)

/* The call keeps each result, since a list may have to ask the board for several in turn. */
static bool a2a_put_result(const struct door_board *v, json_t *task, const struct board_card *card)
{
    struct a2a_state *s = a2a_state(v->call);
    json_t *parts = json_object_get(s->parts, MK_HEX(&card->id)), *ref;
    const unsigned pending = v->pending;

    if (card->stage.tag != board_stage_Done)
        return true;
    ref = door_board_trace_ref(v, card->result.v.seq);
    if (v->pending > pending)
        return false;
    if (parts == NULL) {
        parts = a2a_parts(v, card);
        if (s->parts == NULL)
            s->parts = json_object();
        json_object_set_new(s->parts, MK_HEX(&card->id), parts);
    }
    if (json_array_size(parts) > 0)
        json_object_set_new(task, "artifacts",
                            json_pack("[{s:s,s:O,s:{s:O*}}]", "artifactId", "result", "parts",
                                      parts, "metadata", "ref", ref));
    else if (parts != NULL)
        a2a_put_message(task, card, MK_STR("Newer results have displaced this one."));
    json_decref(ref);
    return parts != NULL;
}

struct a2a_get_call {
    bool has_asked_again; /* since it saw the question */
};
DOOR_CALL_STATE(a2a_get_call, NULL)

static void a2a_get(struct door_call *c)
{
    const struct board_card *card;
    struct door_board v;
    struct mk_id id;
    unsigned bytes;
    json_t *task;

    if (!board_name_parse(&id, &bytes, web_get_str(c->arguments, "id"))) {
        door_fail(c, "not_found", "The board has no such task");
        return;
    }
    if (!door_board_view(&v, c) || !door_board_card(&v, &card, "id", &id, bytes))
        return;
    if (json_is_true(json_object_get(c->arguments, "wait")) && card->stage.tag < board_stage_Done &&
        !door_a2a_needs_input(&v, card)) {
        door_board_forget_miss(c);
        a2a_get_call(c)->has_asked_again = false;
        c->limit_ms = UINT64_MAX;
        return;
    }
    /* The card can arrive before the maps that have the question's text. */
    if (door_a2a_needs_input(&v, card) && !a2a_get_call(c)->has_asked_again) {
        a2a_get_call(c)->has_asked_again = true;
        door_board_ask_again(c);
        return;
    }
    task = a2a_task(&v, card);
    if (a2a_put_result(&v, task, card) && v.pending == 0)
        c->result = json_incref(task);
    json_decref(task);
}

/* --- lists ------------------------------------------------------------------------------------ */

struct listing {
    unsigned stages;
    struct mk_str state; /* if the stages do not decide it; else empty */
    struct mk_str context;
    uint64_t since_ms, size;
    struct board_card before; /* the last of the page before: at_ms and posted */
    struct mk_buf cards;      /* pointers to those that follow it, with at_ms of their status */
    size_t total;
    struct mk_str in_archive; /* the page token, if it is a cursor of the archive */
    bool reaches_archive;     /* since_ms is before the oldest done task of the board */
    const char *next;         /* a cursor of the archive */
};

static int a2a_newest_first(const void *x, const void *y)
{
    const struct board_card *a = *(const struct board_card *const *)x;
    const struct board_card *b = *(const struct board_card *const *)y;

    return a->at_ms != b->at_ms ? (a->at_ms < b->at_ms) - (a->at_ms > b->at_ms)
                                : (a->posted < b->posted) - (a->posted > b->posted);
}

static bool a2a_read_status(unsigned *ret, const json_t *params)
{
    bool known = !web_has(params, "status") || web_is(params, "status", "TASK_STATE_UNSPECIFIED");

    *ret = known ? BOARD_ANY_STAGE : 0;
    for (unsigned i = 0; i < BOARD_STAGES; i++)
        *ret |= web_is(params, "status", a2a_states[i]) ? 1u << i : 0;
    if (web_is(params, "status", A2A_INPUT_REQUIRED))
        *ret = BOARD_STAGE(Open) | BOARD_STAGE(Blocked);
    for (size_t i = 0; i < MK_COUNT(unused_states); i++)
        known |= web_is(params, "status", unused_states[i]);
    return known || *ret != 0;
}

static bool a2a_read_listing(struct listing *ret, struct door_call *c, const json_t *params)
{
    struct mk_str token = web_get_str(params, "pageToken");

    *ret = (struct listing){.context = web_get_str(params, "contextId"),
                            .size = PAGE_USUAL,
                            .before = {.at_ms = UINT64_MAX}};
    if (!a2a_read_status(&ret->stages, params))
        return door_fail(c, "argument", "status: a TaskState, such as TASK_STATE_WORKING");
    if (ret->stages == (BOARD_STAGE(Open) | BOARD_STAGE(Blocked)))
        ret->state = web_get_str(params, "status");
    if (web_has(params, "pageSize") &&
        (!web_get_u64(&ret->size, params, "pageSize") || ret->size < 1 || ret->size > PAGE_MAX))
        return door_fail(c, "argument", "pageSize: 1 to %u", PAGE_MAX);
    if (web_has(params, "statusTimestampAfter") &&
        sources_json_rfc3339(&ret->since_ms, json_object_get(params, "statusTimestampAfter")) !=
            NULL)
        return door_fail(c, "argument",
                         "statusTimestampAfter: a time such as 2027-01-31T12:00:00Z");
    if (board_is_archive_cursor(token)) {
        ret->in_archive = token;
        ret->before.at_ms = 0;
    } else if (token.n > 0 &&
               (mk_str_u64(&ret->before.at_ms, mk_str_cut(&token, '.'), UINT64_MAX) != 0 ||
                mk_str_u64(&ret->before.posted, token, UINT64_MAX) != 0)) {
        return door_fail(c, "argument", "pageToken: nextPageToken of the last answer");
    }
    return true;
}

static bool a2a_archived_passes(const void *listing, const struct board_archived *r)
{
    const struct listing *l = listing;
    char id[MK_ID_HEX];

    return r->card.at_ms >= l->since_ms &&
           (l->context.n == 0 || mk_str_eq(l->context, door_a2a_archived_context(r, id)));
}

/* The card with the time of its status as at_ms; lent for the step. */
static const struct board_card *a2a_dated(const struct door_board *v, const struct board_card *card)
{
    const uint64_t ms = door_a2a_status_ms(v, card);
    struct board_card *dated;

    if (ms == card->at_ms)
        return card;
    dated = mk_arena_take(&v->call->arena, sizeof *dated);
    *dated = *card;
    dated->at_ms = ms;
    return dated;
}

static void a2a_gather(struct listing *l, const struct door_board *v, const struct board_card *card)
{
    const struct board_card *before = &l->before;
    char id[MK_ID_HEX];

    if ((l->stages & 1u << board_stage_at(card, v->copy.now_ms)) == 0 ||
        (l->state.n > 0 && !mk_str_is(l->state, a2a_state_name(v, card))) ||
        (l->context.n > 0 && !mk_str_eq(l->context, door_a2a_context(v, card, id))))
        return;
    card = a2a_dated(v, card);
    if (card->at_ms < l->since_ms)
        return;
    l->total++;
    if (a2a_newest_first(&before, &card) < 0)
        mk_buf_put(&l->cards, &card, sizeof(const struct board_card *));
}

/* Done tasks come newest first. Where the board has counted them, only a page of them is read. */
static bool a2a_gather_all(struct listing *l, struct door_board *v)
{
    const bool counted = l->context.n == 0 && l->since_ms == 0 && l->state.n == 0;
    const struct board_card *done = NULL;
    uint64_t oldest_ms = l->since_ms;
    struct board_page all;
    size_t backlog;
    int rv = 0;

    if (counted &&
        board_copy_list(&v->copy, &all, &(struct board_filter){l->stages, .limit = 1}) != 0)
        return false;
    for (size_t i = 0; i < v->copy.n; i++)
        a2a_gather(l, v, &v->copy.cards[i]);
    backlog = l->cards.n;
    while ((l->stages & BOARD_STAGE(Done)) != 0 &&
           (rv = board_copy_older(&v->copy, &done, NULL)) == 0 && done != NULL &&
           done->at_ms >= oldest_ms) {
        a2a_gather(l, v, done);
        if (counted && l->cards.n - backlog > l->size * sizeof(const struct board_card *))
            oldest_ms = done->at_ms;
    }
    l->total = counted ? all.total : l->total;
    l->reaches_archive = counted || done == NULL;
    return rv == 0 && v->pending == 0;
}

/* Sorts the board's cards, and fills what they leave of the page from the archive. */
static bool a2a_add_archive(struct listing *l, struct door_board *v)
{
    const size_t pointer = sizeof(const struct board_card *), n = l->cards.n / pointer;
    const struct board_filter f = {l->stages, .after = l->in_archive, .limit = l->size};
    struct board_page page = {
        (const struct board_card **)mk_arena_take(&v->call->arena, l->size * pointer),
        mk_min(n, l->size), l->total, .next = n > l->size ? "" : NULL};
    const struct door_task_test test = {a2a_archived_passes, l};
    int rv;

    if (n > 0)
        mk_sort(l->cards.p, n, pointer, a2a_newest_first);
    if (!l->reaches_archive)
        return true;
    rv = door_page_add_archive(v, &page, &f, l->context.n > 0 || l->since_ms > 0 ? &test : NULL);
    if (rv == MK_EINVALID)
        return door_fail(v->call, "argument", "pageToken: nextPageToken of the last answer");
    if (rv == 0 && page.n > n)
        mk_buf_put(&l->cards, (const void *)(page.cards + n), (page.n - n) * pointer);
    l->total = page.total;
    l->next = page.next;
    return rv == 0;
}

/* The answer; given. NULL: the call has failed or waits. */
static json_t *a2a_page(struct listing *l, const struct door_board *v, bool with_results)
{
    const struct board_card **cards = (const struct board_card **)(void *)l->cards.p;
    const size_t n = l->cards.n / sizeof(const struct board_card *);
    json_t *tasks = json_array();

    for (size_t i = 0; i < n && i < l->size; i++) {
        json_t *task = a2a_task(v, cards[i]);

        json_array_append_new(tasks, task);
        if (with_results && !a2a_put_result(v, task, cards[i])) {
            json_decref(tasks);
            return NULL;
        }
    }
    return json_pack("{s:o,s:o,s:I,s:I}", "tasks", tasks, "nextPageToken",
                     n > l->size ? json_sprintf("%" PRIu64 ".%" PRIu64, cards[l->size - 1]->at_ms,
                                                cards[l->size - 1]->posted)
                                 : json_string(l->next != NULL ? l->next : ""),
                     "pageSize", (json_int_t)l->size, "totalSize", (json_int_t)l->total);
}

static void a2a_list(struct door_call *c)
{
    json_t *params = json_object_get(c->arguments, "params"), *page = NULL;
    struct door_board v = {c};
    struct listing l;

    if (a2a_read_listing(&l, c, params) &&
        (door_board_traces(c->door) == NULL ||
         (door_board_view(&v, c) && a2a_gather_all(&l, &v) && a2a_add_archive(&l, &v))))
        page = a2a_page(&l, &v, json_is_true(json_object_get(params, "includeArtifacts")));
    if (page != NULL && v.pending == 0)
        c->result = json_incref(page);
    json_decref(page);
    mk_buf_done(&l.cards);
}

/** A2A's Task of {id, wait, url}, with `wait` once it has ended or needs input; ListTasks of
 * {params, url}. */
const struct door_tool door_a2a_task = {"a2a_task", a2a_get};
const struct door_tool door_a2a_tasks = {"a2a_tasks", a2a_list};
