/* approvals.c - see approvals.h. */
#include "gateway/calls/approvals.h"
#include "gateway/calls/acts.h"
#include "gateway/calls/site.h"
#include "gateway/calls/stored.h"
#include "gateway/data/errors.h"
#include "gateway/directory/home.h"

#include <internal/escape.h>
#include <mosaik/crypto.h>
#include <mosaik/files.h>

#include <stdio.h>
#include <string.h>

#define OPEN_MAX 32u
#define OPEN_BYTES_MAX (512u << 10)
#define KEPT_MAX 128u
#define FILE_BYTES_MAX (32u << 20)
#define WAITING_MS (UINT64_C(7) * DOOR_DAY_MS)
#define RUNNING_MS                                                                 \
    (DOOR_DAY_MS - 3600000u) /* the journal forgets an idempotency key after a day \
                              */
#define RETRY_MAX_MS 300000u

struct door_approvals {
    const char *path;
    json_t *records;       /* by id, as the file has them; NULL: it cannot be read */
    struct mk_fault fault; /* of the last read or write that failed */
    struct mk_list runs;
};

/* An approved action that has no stored outcome yet. */
struct approval_run {
    struct mk_list node;
    struct door *door;
    struct door_request request;
    json_t *record;
    uint64_t retry_ns, pause_ms;
};

/* --- the file --------------------------------------------------------------------------------- */

static void approvals_read(struct door_approvals *a, struct mk_env *loop)
{
    struct mk_buf text = {0};
    const int rv = mk_files_read(loop, &text, a->path, 0, FILE_BYTES_MAX, &a->fault);

    a->records = rv == MK_ENOTFOUND ? json_object()
                 : rv == 0          ? door_parse(mk_buf_bytes(&text))
                                    : NULL;
    if (rv == 0 && !json_is_object(a->records)) {
        json_decref(a->records);
        a->records = NULL;
        mk_fault(&a->fault, MK_ECORRUPT, "%s is damaged; restore or delete it", a->path);
    }
    mk_buf_done(&text);
}

static struct door_approvals *approvals_of(struct door *d)
{
    if (d->approvals == NULL) {
        d->approvals = mk_alloc(sizeof *d->approvals);
        *d->approvals = (struct door_approvals){
            .path = d->home.component != NULL ? door_home_file(d, "approvals.json") : NULL,
            .fault = {"approvals need an agent directory"}};
        mk_list_init(&d->approvals->runs);
    }
    if (d->approvals->records == NULL && d->approvals->path != NULL)
        approvals_read(d->approvals, d->loop);
    return d->approvals;
}

static bool approvals_save(struct door *d)
{
    struct door_approvals *a = d->approvals;
    struct mk_buf text = {0};
    int rv;

    web_dump(&text, a->records, 0);
    rv = mk_files_write(d->loop, a->path, MK_FILES_SECRET, mk_buf_bytes(&text), &a->fault);
    mk_buf_done(&text);
    return rv == 0;
}

static bool approvals_fail(struct door_call *c)
{
    const struct door_approvals *a = c->door->approvals;

    return a->records != NULL ? door_fail_storage(c, a->fault.text)
                              : door_fail(c, "refused", "%s", a->fault.text);
}

static bool approvals_is_open(const json_t *record)
{
    return web_is(record, "state", "waiting") || web_is(record, "state", "approved");
}

/* False: the change could not be stored, and the record is as it was. */
static bool approvals_set_state(struct door *d, json_t *record, const char *state, json_t *result)
{
    json_t *before = json_copy(record);
    bool saved;

    json_object_set_new(record, "state", json_string(state));
    web_set_number(record, "decided_ms", mk_wall_ms(d->loop));
    if (result != NULL) {
        result = json_copy(result);
        json_object_del(result, "news"); /* that count is out of date on delivery */
        json_object_set_new(record, "result", result);
    }
    if (!approvals_is_open(record))
        json_object_del(record, "arguments");
    saved = approvals_save(d);
    if (saved) {
        door_wake(d);
    } else {
        json_object_clear(record);
        json_object_update(record, before);
    }
    json_decref(before);
    return saved;
}

/* --- running ---------------------------------------------------------------------------------- */

static void approvals_free_run(struct approval_run *run)
{
    mk_list_del(&run->node);
    json_decref(run->record);
    mk_free(run);
}

static void approvals_answered(struct door_request *r, const struct door_answer *answer)
{
    struct approval_run *run = mk_container_of(r, struct approval_run, request);
    const json_t *error = json_object_get(answer->value, "error");

    if (web_has(error, "final"))
        approvals_set_state(run->door, run->record, "unknown", NULL);
    else if (!door_error_is_temporary(error))
        approvals_set_state(run->door, run->record, error != NULL ? "failed" : "done",
                            answer->value);
    run->pause_ms = mk_min(2 * run->pause_ms + 500, RETRY_MAX_MS);
    run->retry_ns = mk_now(run->door->loop) + run->pause_ms * MK_MS;
}

static struct approval_run *approvals_run_of(struct door *d, json_t *record)
{
    struct approval_run *fresh;

    mk_list_each_of (struct approval_run, run, &d->approvals->runs, node) {
        if (run->record == record)
            return run;
    }
    fresh = mk_alloc(sizeof *fresh);
    *fresh = (struct approval_run){.door = d, .record = json_incref(record)};
    mk_list_add_tail(&d->approvals->runs, &fresh->node);
    return fresh;
}

static void approvals_run(struct door *d, json_t *record)
{
    const struct door_tool *tool = door_tool_named(d, web_get_text(record, "tool"));
    struct approval_run *run = approvals_run_of(d, record);

    if (run->request.call != NULL || mk_now(d->loop) < run->retry_ns)
        return;
    if (tool == NULL || mk_wall_ms(d->loop) >= web_get_number(record, "decided_ms") + RUNNING_MS) {
        approvals_set_state(d, record, "unknown", NULL);
        return;
    }
    run->request.done = approvals_answered;
    door_call_start_stored(d, &run->request, tool, record);
}

void door_approvals_tick(struct door *d)
{
    struct door_approvals *a = approvals_of(d);
    const char *id;
    json_t *record;

    json_object_foreach(a->records, id, record)
    {
        if (web_is(record, "state", "approved"))
            approvals_run(d, record);
        else if (web_is(record, "state", "waiting") &&
                 mk_wall_ms(d->loop) >= web_get_number(record, "asked_ms") + WAITING_MS)
            approvals_set_state(d, record, "expired", NULL);
    }
    mk_list_each_of (struct approval_run, run, &a->runs, node) {
        if (!approvals_is_open(run->record))
            approvals_free_run(run);
    }
}

/* It saves even without a change, since an earlier call may have changed only the memory. */
int door_approvals_edit(struct door *d, bool (*edit)(const void *arg, json_t *io_request),
                        const void *arg, struct mk_fault *reterr)
{
    struct door_approvals *a = approvals_of(d);
    const char *id;
    json_t *record;

    json_object_foreach(a->records, id, record)
    {
        edit(arg, record);
    }
    if (a->records != NULL && (json_object_size(a->records) == 0 || approvals_save(d)))
        return 0;
    return mk_fault_from(reterr, MK_EIO, &a->fault, "%s", a->fault.text);
}

void door_approvals_close(struct door *d)
{
    if (d->approvals == NULL)
        return;
    mk_list_each_of (struct approval_run, run, &d->approvals->runs, node)
        approvals_free_run(run);
    json_decref(d->approvals->records);
    mk_free(d->approvals);
    d->approvals = NULL;
}

/* --- requests --------------------------------------------------------------------------------- */

/* The id of an open request for the call's action. A model that asks again often has a new
 * idempotency key, so that is ignored. */
static const char *approvals_find_same(struct door_call *c)
{
    json_t *records = approvals_of(c->door)->records, *wanted = json_copy(c->arguments), *record;
    const char *id;

    json_object_foreach(records, id, record)
    {
        const json_t *arguments = json_object_get(record, "arguments");
        const bool shared = web_has(record, DOOR_SHARED_KEY) && !c->worker_named;
        json_t *caller = json_object_get(shared ? arguments : c->arguments, "caller");

        if (arguments == NULL || !web_is(record, "tool", c->tool->name) ||
            (!shared && !web_is(record, "worker", door_worker(c))))
            continue;
        if (json_object_set(wanted, "caller", caller) != 0)
            json_object_del(wanted, "caller");
        json_object_set(wanted, "once", json_object_get(arguments, "once"));
        if (json_equal(wanted, arguments))
            break;
    }
    json_decref(wanted);
    return id;
}

/* The same for all repeats of an action. A record keeps it after its arguments are gone. Given. */
static json_t *approvals_action(struct door_call *c)
{
    json_t *normal = c->tool->normal_form != NULL ? c->tool->normal_form(c) : NULL, *digest;

    normal = normal != NULL ? normal : json_copy(c->arguments);
    json_object_del(normal, "once");
    digest = door_once_digest(normal, NULL);
    json_decref(normal);
    return digest;
}

/* As the owner sees them: whole, with invisible characters escaped. */
static json_t *approvals_shown(json_t *arguments)
{
    json_t *shown = json_object(), *value;
    const char *name;

    json_object_foreach(arguments, name, value)
    {
        if (strcmp(name, "once") != 0 && strcmp(name, "caller") != 0 &&
            strcmp(name, DOOR_CHECKOUT) != 0)
            json_object_set_new(shown, name, door_shown(value, OPEN_BYTES_MAX, "not shown"));
    }
    return shown;
}

static size_t approvals_size(json_t *arguments)
{
    json_t *shown = approvals_shown(arguments);
    const size_t bytes = door_size(shown);

    json_decref(shown);
    return bytes;
}

static bool approvals_make_room(json_t *records, json_t *arguments)
{
    size_t open = 0, bytes = approvals_size(arguments);
    const char *id;
    json_t *record;
    void *next;

    json_object_foreach_safe(records, next, id, record)
    {
        if (approvals_is_open(record)) {
            open++;
            bytes += approvals_size(json_object_get(record, "arguments"));
        } else if (json_object_size(records) >= KEPT_MAX) {
            json_object_del(records, id);
        }
    }
    return open < OPEN_MAX && bytes <= OPEN_BYTES_MAX;
}

/* The new request's id, lent for the step. NULL: it could not be stored. */
static const char *approvals_add(struct door_call *c, json_t *records)
{
    const char *id;
    uint32_t number;

    do {
        mk_entropy(c->door->loop, &number, sizeof number);
        id = mk_arena_printf(&c->arena, "a-%08x", number);
    } while (web_has(records, id));
    json_object_set_new(records, id,
                        json_pack("{s:s,s:I,s:I}", "state", "waiting", "asked_ms",
                                  (json_int_t)mk_wall_ms(c->door->loop), "microusd",
                                  (json_int_t)c->microusd));
    json_object_update_new(json_object_get(records, id), door_call_store(c));
    if (c->request->collects)
        json_object_update_new(json_object_get(records, id),
                               json_pack("{s:o,s:O}", "action", approvals_action(c), "once",
                                         json_object_get(c->arguments, "once")));
    if (approvals_save(c->door))
        return id;
    json_object_del(records, id);
    return NULL;
}

/* Outside a society a model has no `wait`, and its owner no page. */
static void approvals_explain(struct door_call *c, const char *id)
{
    const json_t *record = json_object_get(c->door->approvals->records, id);
    json_t *error = json_object_get(c->result, "error");
    json_t *once = json_object_get(json_object_get(record, "arguments"), "once");
    struct mk_buf command = {0};

    mk_buf_put_str(&command, "coalition agent approve ");
    mk_escape_sh(&command, mk_str_of(door_path_absolute(&c->arena, c->door->home.path)));
    mk_buf_printf(&command, " %s --file ", id);
    mk_escape_sh(&command, mk_str_of(c->door->file));
    door_advise(
        c, mk_arena_printf(&c->arena,
                           "Ask your owner to run this in a terminal: %s . That sends it. "
                           "Then repeat this call%s to get its outcome; it is not sent twice.",
                           mk_buf_text(&command),
                           c->request->collects
                               ? ""
                               : mk_arena_printf(&c->arena, " with once \"%s\"", web_str(once).p)));
    json_object_set_new(error, "approve", web_json_string(&command));
    json_object_set(error, "once", once);
}

bool door_approval_request(struct door_call *c)
{
    const char *id = approvals_find_same(c);
    const struct door_approvals *a = c->door->approvals;

    if (id == NULL && !approvals_make_room(a->records, c->arguments))
        return door_fail(c, "consent",
                         "%s: no person has allowed it, and no more can wait for the owner "
                         "(the limit is %u requests or %u KiB)",
                         c->tool->name, OPEN_MAX, OPEN_BYTES_MAX >> 10);
    if (id == NULL && a->records != NULL)
        id = approvals_add(c, a->records);
    if (id == NULL)
        return door_fail(c, "consent", "%s: no person has allowed it, and it cannot be kept: %s",
                         c->tool->name, a->fault.text);
    door_fail(c, "consent",
              "%s: no person has allowed it yet; it waits for the owner as %s (`coalition agent "
              "approvals`)",
              c->tool->name, id);
    door_advise(
        c, "Do not repeat it. It runs if your owner approves, and `wait` reports the outcome.");
    json_object_set_new(json_object_get(c->result, "error"), "approval", json_string(id));
    if (c->request->for_model && strcmp(c->tool->name, "call") == 0)
        approvals_explain(c, id);
    door_error_set_uncertain(json_object_get(c->result, "error")); /* it runs once it is approved */
    return false;
}

static json_t *approvals_find_decided(struct door_call *c)
{
    json_t *action = approvals_action(c), *record, *found = NULL;
    const char *id;

    json_object_foreach(approvals_of(c->door)->records, id, record)
    {
        if (json_equal(action, json_object_get(record, "action")) &&
            web_is(record, "tool", c->tool->name) && web_is(record, "worker", door_worker(c)) &&
            !web_has(record, "delivered") && !web_is(record, "state", "waiting") &&
            !web_is(record, "state", "superseded") && !web_is(record, "state", "expired"))
            found = record;
    }
    json_decref(action);
    return found;
}

static void approvals_report(struct door_call *c, const json_t *record)
{
    if (web_has(record, "result")) {
        c->result = json_pack("{s:b,s:O}", "repeated", true, "approved_ms",
                              json_object_get(record, "decided_ms"));
        json_object_update(c->result, json_object_get(record, "result"));
    } else if (web_is(record, "state", "declined")) {
        door_fail(c, "consent", "the owner has declined it");
    } else {
        door_fail(c, "unknown", "the owner has approved it, and it may have been applied");
        door_advise(c, "Read the current state to find out. Another call would act anew.");
        json_object_set_new(json_object_get(c->result, "error"), "final", json_true());
    }
}

/* Otherwise a model that repeats its call with a new key would ask the owner to allow it twice. If
 * `delivered` cannot be stored, the outcome is reported once more after a restart. */
bool door_approval_collect(struct door_call *c, bool once_is_used)
{
    json_t *record = c->request != NULL && c->request->collects ? approvals_find_decided(c) : NULL;

    if (record == NULL ||
        (once_is_used && !web_is(record, "once", web_get_text(c->arguments, "once"))))
        return false;
    if (approvals_is_open(record)) {
        if (!door_before(c, c->limit_ms))
            door_fail(c, "unknown", "the owner has approved it, and it is still under way");
        return true;
    }
    json_object_set_new(record, "delivered", json_true());
    approvals_save(c->door);
    if (!once_is_used)
        approvals_report(c, record);
    return !once_is_used;
}

bool door_approval_supersede(struct door_call *c)
{
    const char *id = approvals_find_same(c);
    json_t *record = json_object_get(c->door->approvals->records, id);

    return !web_is(record, "state", "waiting") ||
           approvals_set_state(c->door, record, "superseded", NULL) || approvals_fail(c);
}

/* --- the owner -------------------------------------------------------------------------------- */

/* It has the result only of a failure, so that the list stays small. */
static json_t *approvals_item(const struct door *d, const char *id, const json_t *record)
{
    const char *worker = web_get_text(record, "worker");
    json_t *arguments = json_object_get(record, "arguments");

    return json_pack("{s:s,s:s,s:o,s:s,s:O*,s:O*,s:O*,s:o*,s:O*}", "approval", id, "state",
                     web_get_text(record, "state"), "by",
                     json_sprintf("%s%s%s", d->home.component->name, *worker ? "/" : "", worker),
                     "tool", web_get_text(record, "tool"), "microusd",
                     web_get_number(record, "microusd") > 0 ? json_object_get(record, "microusd")
                                                            : NULL,
                     "asked_ms", json_object_get(record, "asked_ms"), "decided_ms",
                     json_object_get(record, "decided_ms"), "arguments",
                     arguments != NULL ? approvals_shown(arguments) : NULL, "failure",
                     json_object_get(json_object_get(record, "result"), "error"));
}

void door_approvals_list(struct door_call *c)
{
    json_t *records = approvals_of(c->door)->records, *record;
    const char *id;

    if (records == NULL) {
        approvals_fail(c);
        return;
    }
    c->result = json_pack("{s:[]}", "items");
    json_object_foreach(records, id, record)
    {
        json_array_append_new(json_object_get(c->result, "items"),
                              approvals_item(c->door, id, record));
    }
}

static bool approvals_was_approved(const json_t *record)
{
    return web_is(record, "state", "approved") || web_is(record, "state", "unknown") ||
           web_has(record, "result");
}

/* The same decision again is answered as the first was, so a client may retry. */
void door_approval_decide(struct door_call *c, bool approve)
{
    const char *id = web_get_text(c->arguments, "approval");
    struct door *d = c->door;
    json_t *record;

    door_approvals_tick(d); /* it may have expired while the machine was asleep */
    record = json_object_get(d->approvals->records, id);
    if (d->approvals->records == NULL ||
        (web_is(record, "state", "waiting") &&
         !approvals_set_state(d, record, approve ? "approved" : "declined", NULL)))
        approvals_fail(c);
    else if (record == NULL)
        door_fail(c, "not_found", "no request has that id; `coalition agent approvals` lists them");
    else if (approve ? !approvals_was_approved(record) : !web_is(record, "state", "declined"))
        door_fail(c, "stale", "that request no longer waits; its state is: %s",
                  web_get_text(record, "state"));
    else if (!approvals_is_open(record) || !door_before(c, c->limit_ms))
        c->result = approvals_item(d, id, record);
}

bool door_approval_erase(struct door_call *c, bool *ret_sent)
{
    struct door *d = c->door;
    json_t *record = json_object_get(approvals_of(d)->records, web_get_text(c->arguments, "id"));

    if (!approvals_is_open(record))
        return false;
    *ret_sent = web_is(record, "state", "approved");
    if (*ret_sent) {
        door_cancel(&approvals_run_of(d, record)->request);
        return approvals_set_state(d, record, "unknown", NULL) || approvals_fail(c);
    }
    json_object_update_existing(json_object_get(record, "arguments"),
                                json_object_get(c->arguments, "arguments"));
    return approvals_save(d) || approvals_fail(c);
}

/* --- news ------------------------------------------------------------------------------------- */

size_t door_approvals_news(struct door_call *c, json_t *io_rows, size_t limit)
{
    json_t *records = approvals_of(c->door)->records, *record;
    const char *id;
    size_t n = 0;

    json_object_foreach(records, id, record)
    {
        if (n == limit || approvals_is_open(record) || web_is(record, "state", "superseded") ||
            web_has(record, "delivered") || !web_is(record, "worker", door_worker(c)))
            continue;
        json_array_append_new(
            io_rows, json_pack("{s:s,s:s,s:s,s:s,s:O*}", "news", "approval", "approval", id, "tool",
                               web_get_text(record, "tool"), "state", web_get_text(record, "state"),
                               "result", json_object_get(record, "result")));
        n++;
    }
    return n;
}

/* If this is not stored, the outcomes are reported again after a restart. */
void door_approvals_delivered(struct door *d, const json_t *rows)
{
    bool changed = false;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *id = web_get_text(json_array_get(rows, i), "approval");

        changed |= json_object_set_new(json_object_get(approvals_of(d)->records, id), "delivered",
                                       json_true()) == 0;
    }
    if (changed)
        approvals_save(d);
}
