/* client.c - parses requests, and keeps them until they end. */
#include "browser/request.h"

#include "net/siblings.h"
#include "node/network.h"

#include <string.h>

#define CLIENT_REQUEST_MAX COA_SERIALISED_MAX /* bytes; one holds a handshake */
#define CLIENT_TIMEOUT_MS 10000u
#define CLIENT_TICK_NS (500 * MK_MS)
#define CLIENT_ASLEEP_NS (5 * MK_S)
#define CLIENT_RETRIES_MAX 1024u /* failed calls that are kept; the oldest go first */

struct browser_request *browser_find_request(struct browser_client *c, uint64_t id)
{
    mk_list_each_of (struct browser_request, r, &c->requests, node) {
        if (r->id == id && (!r->has_ended || r->can_retry))
            return r;
    }
    return NULL;
}

static void client_sweep(struct browser_client *c)
{
    size_t kept = 0;

    mk_list_each_of (struct browser_request, r, &c->requests, node)
        kept += r->has_ended && r->can_retry;
    mk_list_each_of (struct browser_request, r, &c->requests, node) {
        if (!r->has_ended)
            continue;
        if (r->op->stop != NULL)
            r->op->stop(r);
        if (r->is_executing || (r->can_retry && kept-- <= CLIENT_RETRIES_MAX))
            continue;
        mk_list_del(&r->node);
        mk_arena_done(&r->arena);
        mk_free(r);
    }
}

static void client_end_all(struct browser_client *c)
{
    mk_list_each_of (struct browser_request, r, &c->requests, node) {
        r->can_retry = false;
        browser_fail(r, MK_ECANCELED, NULL);
    }
    client_sweep(c);
    browser_disconnect(c); /* which calls back those that are executing */
    client_sweep(c);
}

static int client_close(struct browser_request *r, const json_t *json)
{
    (void)json;
    client_end_all(r->client);
    browser_succeed(r, json_object());
    return 0;
}

static int client_cancel(struct browser_request *r, const json_t *json)
{
    struct browser_request *of = browser_find_request(r->client, web_get_number(json, "of"));

    if (of != NULL) {
        of->has_ended = true;
        of->can_retry = false;
    }
    browser_succeed(r, json_object());
    return 0;
}

/* The failed call goes on under the new id. */
static int client_retry(struct browser_request *r, const json_t *json)
{
    struct browser_request *of = browser_find_request(r->client, web_get_number(json, "of"));

    r->effect = MK_EFFECT_UNKNOWN;
    if (of == NULL || !of->has_ended)
        return mk_fault(&r->fault, MK_EUNKNOWN,
                        "this call cannot be retried, or was already; read the state to learn "
                        "whether it acted");
    of->id = r->id;
    of->timeout_ms = r->timeout_ms;
    of->deadline_ns = r->deadline_ns;
    of->fault = r->fault;
    of->has_ended = false;
    r->has_ended = true;
    return 0;
}

static const struct browser_op *const client_ops[] = {
    &browser_connect_op,
    &browser_describe_op,
    &browser_call_op,
    &browser_get_op,
    &browser_range_op,
    &browser_watch_op,
    &browser_copy_op,
    &browser_read_op,
    &browser_history_op,
    &(const struct browser_op){"retry", BROWSER_FIELDS("of"), sizeof(struct browser_request),
                               client_retry},
    &(const struct browser_op){"cancel", BROWSER_FIELDS("of"), sizeof(struct browser_request),
                               client_cancel},
    &(const struct browser_op){"close", BROWSER_FIELDS(NULL), sizeof(struct browser_request),
                               client_close},
};

static bool client_is_among(const char *name, const char *const *fields)
{
    while (*fields != NULL && strcmp(*fields, name) != 0)
        fields++;
    return *fields != NULL;
}

/* Reads what all requests have. A misspelt field is refused, since it may be `expect`. */
static int client_read_head(struct browser_request *r, json_t *json)
{
    uint64_t ms = CLIENT_TIMEOUT_MS;
    const uint64_t id = web_get_number(json, "id");

    if (id == 0 || id > INT64_MAX || browser_find_request(r->client, id) != NULL)
        return mk_fault(&r->fault, MK_EMALFORMED,
                        "expected a JSON object of at most 16 MiB, with an unused positive id");
    r->id = id;
    for (size_t i = 0; i < MK_COUNT(client_ops); i++) {
        if (web_is(json, "op", client_ops[i]->name))
            r->op = client_ops[i];
    }
    if (r->op == NULL)
        return mk_fault(&r->fault, MK_EINVALID, "unknown op");
    for (void *at = json_object_iter(json); at != NULL; at = json_object_iter_next(json, at)) {
        const char *name = json_object_iter_key(at);

        if (!client_is_among(name, BROWSER_FIELDS("op", "id", "timeout_ms")) &&
            !client_is_among(name, r->op->fields))
            return mk_fault(&r->fault, MK_EINVALID, "%s has no option \"%.64s\"", r->op->name,
                            name);
    }
    if ((web_has(json, "timeout_ms") && !web_get_u64(&ms, json, "timeout_ms")) || ms == 0 ||
        ms > INT32_MAX)
        return mk_fault(&r->fault, MK_EINVALID, "a timeout is a whole number from 1 to %d ms",
                        INT32_MAX);
    r->timeout_ms = (uint32_t)ms;
    r->deadline_ns = browser_now(r) + ms * MK_MS;
    if (r->op == &browser_connect_op)
        return r->client->network == NULL ? 0
                                          : mk_fault(&r->fault, MK_EEXISTS, "already connected");
    return r->client->network != NULL ? 0 : mk_fault(&r->fault, MK_ECLOSED, "not connected");
}

static void client_start(const struct browser_request *head, const json_t *json)
{
    struct browser_request *r = mk_alloc(head->op->size);
    int rv;

    *r = *head;
    if (r->op->advance != NULL)
        mk_net_stop_yielding(r->client->network->net);
    rv = r->op->start(r, json);
    if (rv != 0)
        browser_fail(r, rv, &r->fault);
    mk_list_add_tail(&r->client->requests, &r->node);
}

void browser_client_request(struct browser_client *c, struct mk_bytes json)
{
    struct browser_request head = {.client = c};
    json_t *parsed = NULL;
    int rv;

    browser_world_enter(&c->world);
    if (json.n <= CLIENT_REQUEST_MAX && web_check_values(json, NULL) == 0)
        parsed =
            json_loadb((const char *)json.p, json.n, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    rv = client_read_head(&head, parsed);
    if (rv == 0)
        client_start(&head, parsed);
    else
        browser_fail(&head, rv, &head.fault);
    json_decref(parsed);
}

/* Returns when the open requests need their next turn. */
static uint64_t client_advance(struct browser_client *c)
{
    const uint64_t now = c->world.now_ns;
    uint64_t due = UINT64_MAX;

    mk_list_each_of (struct browser_request, r, &c->requests, node) {
        const int rv = r->has_ended ? 0 : r->op->advance(r);

        if (rv != 0)
            browser_fail(r, rv, &r->fault);
        if (!r->has_ended)
            due = mk_min(due, now + CLIENT_TICK_NS);
        if (!r->has_ended && r->deadline_ns > now)
            due = mk_min(due, r->deadline_ns);
    }
    return due;
}

int32_t browser_client_turn(struct browser_client *c)
{
    uint64_t due;

    browser_world_enter(&c->world);
    if (c->tick.armed && c->world.now_ns > c->turned_ns + CLIENT_ASLEEP_NS) {
        c->woke_ns = c->world.now_ns;
        c->slept_ns = c->woke_ns - c->turned_ns;
    }
    c->turned_ns = c->world.now_ns;
    browser_world_run(&c->world);
    due = client_advance(c);
    client_sweep(c);
    browser_world_run(&c->world);
    if (due != UINT64_MAX)
        mk_timer_start(&c->world.env, &c->tick, due);
    else
        mk_timer_stop(&c->tick);
    return browser_world_leave(&c->world);
}

static void client_tick_cb(struct mk_timer *t)
{
    (void)t; /* the turn does the work */
}

void browser_client_init(struct browser_client *c)
{
    browser_world_init(&c->world);
    mk_list_init(&c->requests);
    c->tick.cb = client_tick_cb;
}

void browser_client_done(struct browser_client *c)
{
    client_end_all(c);
    browser_client_turn(c);
    browser_world_done(&c->world);
}
