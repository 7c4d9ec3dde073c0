/* delivery.c - runs the oldest open entry until it has an outcome (queue.h). */
#include "board/board.h"
#include "gateway/calls/acts.h"
#include "gateway/calls/log.h"
#include "gateway/calls/site.h"
#include "gateway/calls/stored.h"
#include "gateway/data/errors.h"
#include "gateway/tools/queue/queue.h"
#include "gateway/tools/table.h"

#include <mosaik/text.h>

#include <string.h>

#define DELIVERY_TIMEOUT_MS 10000u /* of one query or command */
#define DELIVERY_LIMIT_MS 30000u   /* of one attempt */
#define DELIVERY_PAUSE_MIN_MS 250u
#define DELIVERY_PAUSE_MAX_MS 5000u
#define DELIVERY_FIRST_MS 1000u /* lets the command that started the gateway drop an entry */
#define DELIVERY_UNTOLD_MS (UINT64_C(30) * DOOR_DAY_MS) /* a worker may never return */
#define DELIVERY_CUT "\n[The rest did not fit. Its author's gateway has the whole text.]"

json_t *door_queue_entries(const struct door *d)
{
    return d->queue != NULL ? d->queue->entries : NULL;
}

static void delivery_schedule(struct door_queue *q, uint64_t at_ns)
{
    mk_timer_start(q->door->loop, &q->timer, at_ns);
}

void door_queue_hurry(struct door *d)
{
    if (d->queue->running == NULL)
        delivery_schedule(d->queue, d->queue->failed_ns + DELIVERY_PAUSE_MIN_MS * MK_MS);
}

bool door_queue_store(struct door *d, json_t *entry, struct mk_fault *reterr)
{
    return door_queue_save(d->loop, d->home.path, &d->key, entry, reterr) == 0;
}

void door_queue_update(struct door *d, json_t *entry)
{
    struct mk_fault fault;

    if (!door_queue_store(d, entry, &fault))
        door_log(d, "the queued change %s is not stored: %s", web_get_text(entry, "change"),
                 fault.text);
}

static void delivery_end_attempt(struct door_queue *q)
{
    door_cancel(&q->request);
    json_decref(q->running);
    q->running = NULL;
    door_queue_hurry(q->door);
    door_wake(q->door);
}

void door_queue_interrupt(struct door *d, const json_t *entry)
{
    if (d->queue->running == entry)
        delivery_end_attempt(d->queue);
}

static void delivery_unlist(struct door_queue *q, const json_t *entry)
{
    door_queue_interrupt(q->door, entry);
    for (size_t i = json_array_size(q->entries); i-- > 0;) {
        if (json_array_get(q->entries, i) == entry)
            json_array_remove(q->entries, i);
    }
    door_wake(q->door);
}

bool door_queue_forget(struct door *d, json_t *entry)
{
    if (!door_queue_remove(d->loop, d->home.path, entry))
        return false;
    delivery_unlist(d->queue, entry);
    return true;
}

/* --- the note that a conflict becomes --------------------------------------------------------- */

static bool delivery_is_text(const char *name)
{
    return strcmp(name, "text") == 0 || strcmp(name, "note") == 0 || strcmp(name, "result") == 0 ||
           strcmp(name, "question") == 0 || strcmp(name, "answer") == 0;
}

static void delivery_put_arguments(struct mk_buf *out, json_t *arguments, bool texts)
{
    static const char *const hidden[] = {"once", "caller", "task", "if_version", DOOR_CHECKOUT};
    const char *name;
    json_t *value;

    json_object_foreach(arguments, name, value)
    {
        bool shown = delivery_is_text(name) == texts;

        for (size_t i = 0; i < MK_COUNT(hidden); i++)
            shown &= strcmp(name, hidden[i]) != 0;
        if (!shown)
            continue;
        mk_buf_printf(out, texts ? "\n\n%s:\n" : "\n%s: ", name);
        if (json_is_string(value))
            mk_buf_put(out, json_string_value(value), json_string_length(value));
        else
            web_dump(out, value, 0);
    }
}

/* Given. *ret_whole is false if it had to be cut. */
static json_t *delivery_note(const json_t *entry, bool *ret_whole)
{
    json_t *arguments = json_object_get(entry, "arguments");
    const struct mk_str code = web_get_str(json_object_get(arguments, DOOR_CHECKOUT), "line");
    const json_t *error = json_object_get(entry, "error");
    struct mk_buf text = {0};
    char date[MK_DATE_TEXT];

    /* One host's reason is not certified, so it must not appear under this agent's name. */
    mk_buf_printf(&text, "This %s was queued offline at %s and not applied (%s).",
                  web_is(entry, "tool", door_finish_task.name) ? "result" : "edit",
                  mk_date_text(web_get_number(entry, "queued_ms") / 1000, date),
                  web_has(error, "untrusted") ? "the board refused it"
                                              : web_get_text(error, "what"));
    delivery_put_arguments(&text, arguments, false);
    delivery_put_arguments(&text, arguments, true);
    if (code.n > 0)
        mk_buf_printf(&text, "\n\n%s", code.p);
    *ret_whole = text.n <= BOARD_TEXT_MAX;
    if (!*ret_whole) {
        text.n = BOARD_TEXT_MAX - strlen(DELIVERY_CUT);
        while (!mk_utf8_valid(text.p, text.n))
            text.n--;
        mk_buf_put_str(&text, DELIVERY_CUT);
    }
    return web_json_string(&text);
}

/* --- outcomes --------------------------------------------------------------------------------- */

/* If the new state cannot be stored, a later gateway tries the entry again, with the same nonce. */
static void delivery_close(struct door *d, json_t *entry, const char *state)
{
    json_t *outcome = json_pack("{s:o}", "error", json_copy(json_object_get(entry, "error")));

    door_error_complete(json_object_get(outcome, "error"));
    if (web_has(entry, "may_have_arrived"))
        door_error_set_uncertain(json_object_get(outcome, "error"));
    json_object_set(json_object_get(outcome, "error"), "change", json_object_get(entry, "change"));
    door_act_conclude(d, json_object_get(entry, "act"), outcome);
    json_decref(outcome);
    json_object_set_new(entry, "state", json_string(state));
    web_set_number(entry, "closed_ms", mk_wall_ms(d->loop));
    if (strcmp(state, "noted") == 0)
        json_object_del(entry, "arguments");
    door_queue_update(d, entry);
    door_log(d, "the queued change %s is %s: %s", web_get_text(entry, "change"), state,
             web_get_text(json_object_get(entry, "error"), "what"));
    door_queue_interrupt(d, entry);
    door_wake(d);
}

void door_queue_give_up(struct door *d, json_t *entry, json_t *error)
{
    json_object_set_new(entry, "error", error);
    delivery_close(d, entry, "undelivered");
}

/* A post gets another id than was promised if the board has been deployed anew. */
static void delivery_follow_id(struct door *d, const json_t *post, json_t *id)
{
    const json_t *entries = door_queue_entries(d);

    for (size_t i = 0; i < json_array_size(entries); i++) {
        json_t *later = json_array_get(entries, i);

        if (later == post || !door_queue_is_open(later))
            continue;
        door_queue_rename(later, post, id);
        door_queue_update(d, later);
    }
}

static void delivery_succeed(struct door *d, json_t *entry, json_t *answer)
{
    json_t *act = json_object_get(entry, "act"), *outcome = json_copy(answer);

    if (web_has(answer, "id") && !web_is(entry, "id", web_get_text(answer, "id")))
        delivery_follow_id(d, entry, json_object_get(answer, "id"));
    json_object_del(outcome, "news");
    json_object_set(act, "task", json_object_get(json_object_get(entry, "record"), "task"));
    door_act_conclude(d, act, outcome);
    json_decref(outcome);
    door_queue_remove(d->loop, d->home.path,
                      entry); /* a file that stays is found to have arrived */
    delivery_unlist(d->queue, entry);
}

static void delivery_noted(struct door *d, json_t *entry)
{
    bool whole;

    json_decref(delivery_note(entry, &whole));
    json_object_set_new(entry, "noted", json_true());
    delivery_close(d, entry, whole ? "noted" : "undelivered");
}

/* The attachments that the entry's note is to carry; or NULL. */
static json_t *delivery_note_files(const json_t *entry)
{
    json_t *files = json_object_get(json_object_get(entry, "arguments"), "attachments");

    return json_array_size(files) > 0 && !web_has(entry, "without_files") ? files : NULL;
}

static void delivery_fail(struct door *d, json_t *entry, json_t *error)
{
    const bool unknown = web_is(error, "code", "unknown");
    const bool noting = web_is(entry, "state", "noting");

    if (noting && !unknown && delivery_note_files(entry) != NULL) {
        /* A file may be the reason, and must not cost the text. */
        json_object_set_new(entry, "without_files", json_true());
        delivery_end_attempt(d->queue);
    } else if (noting) {
        delivery_close(d, entry, "undelivered");
    } else if (!unknown && !web_is(error, "code", "mandate") &&
               (web_is(entry, "tool", door_finish_task.name) || door_queue_is_edit(entry))) {
        door_queue_mark_dependants(d, entry);
        json_object_set_new(entry, "error", json_deep_copy(error));
        json_object_set_new(entry, "state", json_string("noting"));
        delivery_end_attempt(d->queue);
    } else {
        if (unknown)
            json_object_set_new(entry, "may_have_arrived", json_true());
        door_queue_give_up(d, entry, json_deep_copy(error));
    }
}

static void delivery_answered(struct door_request *r, const struct door_answer *answer)
{
    struct door_queue *q = mk_container_of(r, struct door_queue, request);
    json_t *error = json_object_get(answer->value, "error"), *entry = json_incref(q->running);

    json_decref(q->obstacle);
    q->obstacle = door_error_is_temporary(error) ? json_incref(error) : NULL;
    q->pause_ms = q->obstacle != NULL
                      ? mk_min(2 * q->pause_ms + DELIVERY_PAUSE_MIN_MS, DELIVERY_PAUSE_MAX_MS)
                      : 0;
    if (error != NULL) /* a removal explains any error, and no note could be added */
        door_queue_check_membership(q->door);
    if (q->running != NULL && q->obstacle != NULL) {
        q->failed_ns = mk_now(q->door->loop);
        delivery_end_attempt(q);
        delivery_schedule(q, q->failed_ns + q->pause_ms * MK_MS);
    } else if (q->running != NULL && error != NULL) {
        delivery_fail(q->door, entry, error);
    } else if (error == NULL && web_is(entry, "state", "noting") &&
               !web_has(answer->value, "applied")) {
        delivery_noted(q->door, entry);
    } else if (error == NULL) {
        json_object_del(answer->value, "applied");
        delivery_succeed(q->door, entry, answer->value);
    }
    json_decref(entry);
}

/* --- attempts --------------------------------------------------------------------------------- */

/* Until an ended call's command has timed out, nothing can show that it had no effect. */
static bool delivery_has_command_in_flight(const struct door *d)
{
    mk_list_each_of (const struct door_call, c, &d->calls, node) {
        if (c->result != NULL && c->sending && !c->querying && !c->is_duty)
            return true;
    }
    return false;
}

static void delivery_start(struct door_queue *q, json_t *entry, const struct door_tool *tool)
{
    const bool noting = web_is(entry, "state", "noting");
    struct door_call *c =
        door_call_start_stored(q->door, &q->request, noting ? &door_update_task : tool, entry);
    json_t *task = json_object_get(json_object_get(entry, "arguments"), "task");

    q->running = json_incref(entry);
    c->delivery = json_incref(entry);
    c->timeout_ms = DELIVERY_TIMEOUT_MS;
    c->limit_ms = DELIVERY_LIMIT_MS;
    if (noting) {
        json_decref(c->arguments);
        c->arguments =
            json_pack("{s:O?,s:o,s:O*}", "task", task, "note", delivery_note(entry, &(bool){false}),
                      "attachments", delivery_note_files(entry));
    }
}

static void delivery_next(struct mk_timer *t)
{
    struct door_queue *q = mk_container_of(t, struct door_queue, timer);
    const struct door_tool *tool;
    json_t *entry = NULL;

    if (q->running != NULL)
        return;
    for (size_t i = 0; !door_queue_is_open(entry) && i < json_array_size(q->entries); i++)
        entry = json_array_get(q->entries, i);
    if (!door_queue_is_open(entry)) {
        json_decref(q->obstacle);
        q->obstacle = NULL;
        return;
    }
    tool = door_tool_named(q->door, web_get_text(entry, "tool"));
    if (tool == NULL || tool->target == NULL || tool->target(q->door) == NULL) {
        door_queue_give_up(q->door, entry,
                           json_pack("{s:s,s:s}", "code", "not_found", "what",
                                     "this gateway or coalition does not have its tool"));
        door_queue_hurry(q->door);
    } else if (delivery_has_command_in_flight(q->door)) {
        delivery_schedule(q, mk_now(q->door->loop) + DELIVERY_PAUSE_MIN_MS * MK_MS);
    } else {
        delivery_start(q, entry, tool);
    }
}

/* --- opening ---------------------------------------------------------------------------------- */

void door_queue_open(struct door *d)
{
    struct door_queue *q = d->queue = mk_alloc(sizeof *q);

    door_queue_remove_leftovers(d->loop, d->home.path);
    *q = (struct door_queue){d, door_queue_load(d->loop, d->home.path, &d->key),
                             .request.done = delivery_answered, .timer.cb = delivery_next};
    for (size_t i = json_array_size(q->entries); i-- > 0;) {
        json_t *entry = json_array_get(q->entries, i);

        if (web_is(entry, "state", "noted") &&
            mk_wall_ms(d->loop) > web_get_number(entry, "closed_ms") + DELIVERY_UNTOLD_MS)
            door_queue_forget(d, entry);
    }
    delivery_schedule(q, mk_now(d->loop) + DELIVERY_FIRST_MS * MK_MS);
}

void door_queue_close(struct door *d)
{
    if (d->queue == NULL)
        return;
    mk_timer_stop(&d->queue->timer);
    json_decref(d->queue->entries);
    json_decref(d->queue->running);
    json_decref(d->queue->obstacle);
    mk_free(d->queue);
    d->queue = NULL;
}
