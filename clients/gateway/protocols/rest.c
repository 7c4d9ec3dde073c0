/* rest.c - the life of a request to the plain routes, and their errors.
 *
 * Commands and queries go through the tool `call`, so the mandate and the journal of idempotency
 * keys apply as they do for every other client. */
#include "gateway/protocols/rest.h"
#include "gateway/data/errors.h"
#include "gateway/tools/organism_call.h"

#include <mosaik/base64.h>

#include <inttypes.h>
#include <string.h>

#define REST_ARGUMENTS_MAX 65536u /* these two as in tools.json */
#define REST_ONCE_MAX 64u
#define REST_KEY_MAX 255u

static bool rest_is_call(const struct door_rest *x)
{
    return x->route.kind == DOOR_ROUTE_CALL || x->route.kind == DOOR_ROUTE_QUERY;
}

static void rest_free(struct door_rest *x)
{
    door_cancel(&x->request);
    if (x->watcher != NULL)
        door_call_free(x->watcher);
    mk_list_del(&x->node);
    mk_buf_done(&x->body);
    mk_arena_done(&x->reply.arena);
    mk_free(x);
}

/* A command runs on without its client, so that a retry finds the outcome. */
void door_rest_gone(struct mk_list *requests, const struct mk_http_asked *a)
{
    mk_list_each_of (struct door_rest, x, requests, node) {
        if (a != NULL && x->reply.asked == a && rest_is_call(x))
            x->reply.asked = NULL;
        else if (a == NULL || x->reply.asked == a)
            rest_free(x);
    }
}

/* --- errors ----------------------------------------------------------------------------------- */

void door_rest_refuse(struct door_reply *r, unsigned status, const char *code, const char *message)
{
    json_t *error = json_pack("{s:s,s:s}", "code", code, "message", message);

    door_error_complete(error);
    if (status == 413 || status == 503)
        door_error_set_cause(error, status == 413 ? MK_CAUSE_LIMIT : MK_CAUSE_BUSY);
    door_reply_json(r, status, json_pack("{s:o}", "error", error));
}

/* Returns false. */
static bool rest_refuse(struct door_rest *x, unsigned status, const char *code, const char *message)
{
    door_rest_refuse(&x->reply, status, code, message);
    return false;
}

static bool rest_is_reused_key(const json_t *error)
{
    return door_error_cause(error) == MK_CAUSE_KEY_REUSED;
}

/* Is it about what a committee or the codec said, rather than about admission? */
static bool rest_quotes_reason(const json_t *error)
{
    return web_has(error, DOOR_QUOTED);
}

static const char *rest_message(const json_t *error)
{
    if (rest_is_reused_key(error))
        return "this Idempotency-Key was used for another request, which may have acted; a new key "
               "would act again, so first repeat that request for its outcome";
    if (web_is(error, "code", "unknown") &&
        !web_is(error, "applied", mk_effect_name(MK_EFFECT_NONE)))
        return web_has(error, "final")
                   ? "the command may have been applied, and is not sent again; read the state to "
                     "find out"
                   : "the outcome is unknown; repeat the request with the same Idempotency-Key";
    return web_get_text(error, rest_quotes_reason(error) ? "untrusted" : "what");
}

/* What door_add_vouching() has said, with integers as strings. Given. */
static json_t *rest_vouching(const json_t *of)
{
    json_t *said = json_pack("{s:O*,s:O*}", "certified", json_object_get(of, "certified"),
                             "vouched", json_object_get(of, "vouched"));

    if (web_has(of, "entry")) {
        json_object_set_new(said, "entry", json_sprintf("%" PRIu64, web_get_number(of, "entry")));
        json_object_set_new(said, "time_ms",
                            json_sprintf("%" PRIu64, web_get_number(of, "time_ms")));
    }
    json_object_set(said, "proof", json_object_get(of, "proof"));
    return said;
}

json_t *door_rest_error(const json_t *error)
{
    json_t *shown = json_pack(
        "{s:s,s:s,s:O*,s:O*,s:O*,s:O*,s:O*,s:O*,s:O*}", "code", web_get_text(error, "code"),
        "message", rest_message(error), "cause", json_object_get(error, "cause"), "applied",
        json_object_get(error, "applied"), "words", json_object_get(error, "words"), "final",
        json_object_get(error, "final"), "approval", json_object_get(error, "approval"),
        "idempotency_key", json_object_get(error, "once"), "lost", json_object_get(error, "lost"));

    json_object_update_new(shown, rest_vouching(error));
    return shown;
}

static unsigned rest_status(const struct door_rest *x, const json_t *error)
{
    static const struct {
        const char *code;
        unsigned status;
    } all[] = {{"argument", 400},  {"refused", 403}, {"mandate", 403}, {"consent", 403},
               {"not_found", 404}, {"stale", 409},   {"retired", 410}, {"unknown", 504}};

    /* Clients repeat a 5xx. */
    if (web_has(error, "final") || door_error_cause(error) == MK_CAUSE_NOT_CERTIFIED)
        return 409;
    if (web_has(error, "retry_s"))
        return web_is(error, "code", "mandate") ? 429 : 503;
    if (rest_is_reused_key(error) ||
        (rest_is_call(x) && web_is(error, "code", "refused") && rest_quotes_reason(error)))
        return 422;
    for (size_t i = 0; i < MK_COUNT(all); i++) {
        if (web_is(error, "code", all[i].code))
            return all[i].status;
    }
    return 503;
}

void door_rest_fail(struct door_rest *x, const json_t *error)
{
    const unsigned status = rest_status(x, error);

    if (status == 429 || status == 503)
        door_reply_field(&x->reply, "Retry-After",
                         mk_arena_printf(&x->reply.arena, "%" PRIu64,
                                         mk_max(1, web_get_number(error, "retry_s"))));
    door_reply_json(&x->reply, status, json_pack("{s:o}", "error", door_rest_error(error)));
    rest_free(x);
}

/* --- requests: a function that returns false has answered --------------------------------------
 */

/* The answer stays a text: see exact.h. */
static void rest_put_call(struct mk_buf *out, const json_t *result, bool with_indexes)
{
    json_t *vouching = rest_vouching(result);
    size_t brace;

    if (with_indexes)
        json_object_set(vouching, "indexes", json_object_get(result, DOOR_CALL_INDEXES));
    mk_buf_put_str(out, "{\"answer\":");
    /* The gateway has encoded it itself. */
    (void)mk_base64url_get(out, web_get_str(result, DOOR_CALL_EXACT));
    brace = out->n;
    web_dump(out, vouching, 0);
    out->p[brace] = ','; /* it has at least `certified` */
    mk_buf_put_u8(out, '\n');
    json_decref(vouching);
}

static void rest_answered(struct door_request *r, const struct door_answer *a)
{
    struct door_rest *x = mk_container_of(r, struct door_rest, request);

    if (x->reply.asked == NULL) {
        rest_free(x);
        return;
    }
    if (web_has(a->value, "repeated"))
        door_reply_field(&x->reply, "Idempotent-Replayed", "true");
    if (web_has(a->value, "error")) {
        door_rest_fail(x, json_object_get(a->value, "error"));
        return;
    }
    if (rest_is_call(x))
        rest_put_call(&x->body, a->value, x->route.indexes);
    door_reply_send(&x->reply, 200, "application/json", mk_buf_bytes(&x->body));
    rest_free(x);
}

/* NULL without a key. Lent from a. */
static const char *rest_once(struct mk_str key, struct mk_arena *a)
{
    struct mk_id hash;

    if (key.p == NULL)
        return NULL;
    if (key.n <= REST_ONCE_MAX)
        return mk_arena_str(a, key).p;
    hash = mk_hash(mk_str_bytes(key));
    return mk_arena_printf(a, "%s", MK_HEX(&hash));
}

static bool rest_needs_no_escapes(struct mk_str text)
{
    return text.n > 0 && memchr(text.p, '"', text.n) == NULL &&
           memchr(text.p, '\\', text.n) == NULL;
}

/* The header's draft standard puts the key in quotes, and most clients do not. */
static struct mk_str rest_unquote(struct mk_str key)
{
    if (key.n < 2 || key.p[0] != '"' || key.p[key.n - 1] != '"' ||
        !rest_needs_no_escapes((struct mk_str){key.p + 1, key.n - 2}))
        return key;
    return (struct mk_str){key.p + 1, key.n - 2};
}

/* A stored journal may have a record for each spelling, so the one that was sent goes first. */
static void rest_set_spellings(struct door_rest *x, struct mk_str sent, struct mk_str key)
{
    struct mk_arena *a = &x->reply.arena;

    if (key.p == NULL || !rest_needs_no_escapes(key))
        return;
    x->request.spellings[0] = rest_once(sent, a);
    x->request.spellings[1] =
        rest_once(mk_str_of(mk_arena_printf(a, "\"%.*s\"", (int)key.n, key.p)), a);
}

/* One that is off is left out, so that the arguments match stored records. */
static json_t *rest_option(bool is_on)
{
    return is_on ? json_true() : NULL;
}

static bool rest_call(struct door_rest *x, struct door *d, const struct door_component *k,
                      const struct mk_http_message *m)
{
    const struct mk_str sent = mk_http_value(m, "Idempotency-Key"), key = rest_unquote(sent);
    const struct mk_str name = x->route.name;
    const struct coa_call *call =
        coa_call_find(door_calls_of(&d->catalog, k, &x->reply.arena), name.p, false);
    json_t *arguments;

    if (call == NULL || strlen(name.p) != name.n)
        return rest_refuse(x, 404, "not_found", "there is no such call; see /openapi.json");
    if (x->route.kind == DOOR_ROUTE_QUERY && !call->is_query)
        return rest_refuse(x, 404, "not_found",
                           "that is a command; send it to /v1/ROLE/calls/NAME");
    if (m->body.n > REST_ARGUMENTS_MAX)
        return rest_refuse(x, 413, "argument", "the body may have at most 64 KiB");
    if (!mk_utf8_valid(m->body.p, m->body.n))
        return rest_refuse(x, 400, "argument", "the body must be JSON in UTF-8");
    if (key.p != NULL && (key.n == 0 || key.n > REST_KEY_MAX || !mk_utf8_valid(key.p, key.n)))
        return rest_refuse(x, 400, "argument", "Idempotency-Key: expected 1 to 255 bytes of text");
    rest_set_spellings(x, sent, key);
    arguments =
        json_pack("{s:s,s:s,s:o,s:s*,s:{s:b,s:o*,s:o*,s:o*}}", "role", k->name, "name", call->name,
                  "arguments", door_body(m->body), "once", rest_once(key, &x->reply.arena), "extra",
                  DOOR_CALL_EXACT, true, "certified", rest_option(x->route.certified), "one_member",
                  rest_option(x->route.one_member), "proof", rest_option(x->route.proof));
    door_call(d, &x->request, "call", arguments);
    json_decref(arguments);
    return true;
}

static bool rest_is_watch(const struct door_rest *x)
{
    return x->route.kind == DOOR_ROUTE_WATCH_MAP || x->route.kind == DOOR_ROUTE_WATCH_STREAM;
}

static bool rest_is_history(const struct door_rest *x)
{
    return x->route.kind == DOOR_ROUTE_HISTORY || x->route.kind == DOOR_ROUTE_MAP_HISTORY ||
           x->route.kind == DOOR_ROUTE_STREAM_HISTORY;
}

static bool rest_select(struct door_rest *x, const struct door *d, const struct door_component *k)
{
    const bool keyed = x->route.kind != DOOR_ROUTE_ITEMS &&
                       x->route.kind != DOOR_ROUTE_WATCH_STREAM &&
                       x->route.kind != DOOR_ROUTE_STREAM_HISTORY;
    struct door_surface *s = d->catalog.surfaces;
    struct mk_fault fault;

    while (s != NULL && !(s->component == k && mk_str_is(x->route.name, s->spec.name) &&
                          mk_surface_keyed(s->spec.kind) == keyed))
        s = s->next;
    if (s == NULL)
        return rest_refuse(x, 404, "not_found",
                           keyed ? "there is no such map; see /openapi.json"
                                 : "there is no such stream; see /openapi.json");
    x->surface = s;
    if (keyed &&
        door_route_select(&x->selection, &x->route, &s->spec, &x->reply.arena, &fault) != 0)
        return rest_refuse(x, 400, "argument", fault.text);
    return true;
}

static bool rest_run(struct door_rest *x, struct door *d, const struct door_tool *tool)
{
    struct door_call *c = door_call_new(d, tool);

    c->request = &x->request;
    c->raw = true;
    c->limit_ms = c->timeout_ms = *x->request.timeout_ms;
    x->request.call = c;
    return true;
}

bool door_rest_allows(struct door_reply *r, const char *methods, struct mk_str method)
{
    struct mk_str rest = mk_str_of(methods);

    while (rest.n > 0) {
        if (mk_str_eq(mk_str_trim(mk_str_cut(&rest, ',')), method))
            return true;
    }
    door_reply_field(r, "Allow", methods);
    door_rest_refuse(r, 405, "argument",
                     mk_arena_printf(&r->arena, "use %.*s", (int)strcspn(methods, ","), methods));
    return false;
}

/* The method comes first, since it decides which parameters there are. */
static bool rest_parse(struct door_rest *x, const struct mk_http_message *m)
{
    const char *methods = door_route_methods(m->target, &x->reply.arena);
    struct mk_fault fault;
    int rv;

    if (methods != NULL && !door_rest_allows(&x->reply, methods, m->method))
        return false;
    rv = door_route_parse(&x->route, m->target, &x->reply.arena, &fault);
    if (rv == MK_ENOTFOUND)
        return rest_refuse(x, 404, "not_found", fault.text);
    return rv == 0 || rest_refuse(x, 400, "argument", fault.text);
}

static bool rest_admit(struct door_rest *x, struct mk_list *requests, const struct door_client *who)
{
    unsigned alike = 0;

    if (rest_is_call(x) && who->read_only)
        return rest_refuse(x, 403, "refused", "a call needs a token with the scope write");
    if (rest_is_history(x) && !who->may_read_history)
        return rest_refuse(x, 403, "refused", "the history needs a token with the scope history");
    mk_list_each_of (const struct door_rest, other, requests, node)
        alike += rest_is_watch(other) == rest_is_watch(x);
    if (alike <= REST_REQUESTS_MAX)
        return true;
    door_reply_field(&x->reply, "Retry-After", "1");
    return rest_refuse(x, 503, "refused", "too many requests are open; try again later");
}

static bool rest_start(struct door_rest *x, struct door *d, const struct mk_http_message *m)
{
    struct door_component *k = door_component_named(&d->catalog, x->route.role);

    if (k == NULL)
        return rest_refuse(x, 404, "not_found", "there is no such role; see /openapi.json");
    x->component = k;
    if (rest_is_call(x))
        return rest_call(x, d, k, m);
    if (x->route.kind == DOOR_ROUTE_BEGIN || x->route.kind == DOOR_ROUTE_END)
        return rest_run(x, d, &door_rest_transaction);
    if (x->route.kind != DOOR_ROUTE_HISTORY && !rest_select(x, d, k))
        return false;
    if (rest_is_history(x))
        return rest_run(x, d, &door_rest_history);
    if (rest_is_watch(x))
        return door_rest_watch(d, x, mk_http_value(m, "Last-Event-ID")) ||
               rest_refuse(x, 400, "argument",
                           "Last-Event-ID: pass the id of an event from this URL, or leave it out");
    return rest_run(x, d, &door_rest_read);
}

void door_rest_receive(struct mk_list *requests, const struct door_client *who,
                       struct door_reply *io_reply, const struct mk_http_message *m)
{
    struct door_rest *x = mk_alloc(sizeof *x);

    x->reply = *io_reply;
    *io_reply = (struct door_reply){0};
    x->request = (struct door_request){
        .done = rest_answered,
        .raw = true,
        .unattended = true,
        .needs_outcome = true,
        .caller = mk_arena_str(&x->reply.arena, mk_str_of(who->caller)).p,
        .timeout_ms = who->timeout_ms != NULL ? who->timeout_ms : &who->door->timeout_ms};
    mk_list_add_tail(requests, &x->node);
    if (!rest_parse(x, m) || !rest_admit(x, requests, who) || !rest_start(x, who->door, m))
        rest_free(x);
}
