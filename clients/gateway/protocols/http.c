/* http.c - the door on loopback: MCP's streamable HTTP, A2A, the plain routes, and admission.
 *
 * Each request is a client of its own. Its answer is JSON, or an event stream if something is sent
 * before the response. Host and Origin are checked first, since any web page can reach loopback.
 * A page of an allowed origin may read the answers (CORS), and needs the token as anybody does. */
#include "gateway/protocols/card.h"
#include "gateway/protocols/oauth.h"
#include "gateway/protocols/reply.h"
#include "gateway/protocols/rest.h"
#include "gateway/protocols/rpc.h"
#include "gateway/tools/workspace.h"
#include "web/http.h"

#include <internal/interfaces.h>
#include <mosaik/http_guard.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define METADATA_PATH "/.well-known/oauth-protected-resource"
#define TOKEN_BYTES 32u
#define TOKEN_DIGITS_MIN 16u
#define NONCE_DIGITS_MAX 128u
#define PREFLIGHT_S "600"
/* Proxies commonly give up after 60 s of silence. */
#define PAD_NS (15 * MK_S)
#define STREAM_AFTER_NS (55 * MK_S)
#define SESSION "Mcp-Session-Id"
/* Requests that are answered at once find room whatever else is under way. */
#define REQUESTS_MAX \
    (RPC_CALLS_MAX + 2 * RPC_WAITS_MAX + DOOR_DOWNLOADS_MAX + 2 * REST_REQUESTS_MAX + 1)
#define HEX_DIGITS "0123456789abcdefABCDEF"

struct server {
    struct mk_http_server http;
    struct door *door;
    const char *url, *local_url, *auth_server, *worker;
    bool worker_named, brief, call_tools;
    struct mk_id token;       /* its hash */
    struct door_oauth *oauth; /* instead of the token */
    struct mk_list visits, downloads, plain;
    unsigned load[RPC_KINDS];
    struct mk_str *origins; /* of --origin; ends with a zero */
    struct mk_id card;      /* the hash of the card that was served last */
    time_t card_since;
    const uint32_t *timeout_ms;
};

struct door_http {
    struct server server;
};

struct visit {
    struct door_client client;
    struct mk_list node;
    struct server *server;
    struct door_reply reply;
    struct mk_id session; /* the hash of its Mcp-Session-Id, or of none */
    struct mk_timer silence;
    bool padded; /* its JSON answer has begun with white space */
};

/* --- answering -------------------------------------------------------------------------------- */

static bool http_is_plain_route(struct mk_str path)
{
    return mk_str_starts(path, "/v1/") || mk_str_is(path, "/openapi.json");
}

static void http_turn_away(struct door_reply *r, struct mk_str path, unsigned status,
                           const char *why)
{
    if (http_is_plain_route(path))
        door_rest_refuse(r, status, "refused", why);
    else
        door_reply_refuse(r, status, why);
}

/* RFC 6750. error is NULL where no token was shown. */
static void http_challenge(const struct server *s, struct door_reply *r, const char *error,
                           const char *scope)
{
    struct mk_buf text = {0};

    mk_buf_put_str(&text, "Bearer realm=\"coalition\"");
    if (error != NULL)
        mk_buf_printf(&text, ", error=\"%s\"", error);
    if (s->oauth != NULL)
        mk_buf_printf(&text, ", scope=\"%s\"", scope);
    if (s->auth_server != NULL)
        mk_buf_printf(&text, ", resource_metadata=\"%s" METADATA_PATH "\"", s->url);
    door_reply_field(r, "WWW-Authenticate", mk_buf_text(&text));
    mk_buf_done(&text);
}

static void http_end_visit(struct visit *v)
{
    door_rpc_drop_all(&v->client);
    mk_timer_stop(&v->silence);
    mk_list_del(&v->node);
    mk_arena_done(&v->reply.arena);
    mk_free(v);
}

static void http_begin_stream(struct visit *v)
{
    if (v->reply.goes_on)
        return;
    v->reply.goes_on = true;
    door_reply_field(&v->reply, "X-Accel-Buffering", "no");
    door_reply_send(&v->reply, 200, WEB_EVENTS, (struct mk_bytes){0});
}

static void http_end_stream(struct visit *v)
{
    http_begin_stream(v);
    mk_http_part(v->reply.asked, (struct mk_bytes){0});
    http_end_visit(v);
}

/* The HTTP server keeps an event stream alive with comments. */
static void http_stream_late(struct mk_timer *t)
{
    http_begin_stream(mk_container_of(t, struct visit, silence));
}

/* A2A's answer must be JSON, which may begin with white space. */
static void http_pad(struct mk_timer *t)
{
    struct visit *v = mk_container_of(t, struct visit, silence);

    if (!v->padded) {
        v->padded = v->reply.goes_on = true;
        door_reply_field(&v->reply, "X-Accel-Buffering", "no");
        door_reply_send(&v->reply, 200, "application/json", (struct mk_bytes){0});
    }
    mk_http_part(v->reply.asked, MK_BYTES(" ", 1));
    mk_timer_start(v->client.door->loop, t, mk_now(v->client.door->loop) + PAD_NS);
}

/* The door keeps nothing of a session. Its id only tells whose request a cancellation means. */
static void http_open_session(struct visit *v)
{
    struct mk_b16 id;

    mk_entropy(v->client.door->loop, &id, sizeof id);
    door_reply_field(&v->reply, SESSION, MK_HEX(&id));
}

static void http_send(struct door_client *client, json_t *message, unsigned status)
{
    struct visit *v = mk_container_of(client, struct visit, client);

    if (v->padded) {
        struct mk_buf body = {0};

        web_dump(&body, message, 0);
        mk_http_part(v->reply.asked, mk_buf_bytes(&body));
        mk_buf_done(&body);
        http_end_stream(v);
        return;
    }
    if (status == 0 || v->reply.goes_on) {
        http_begin_stream(v);
        web_send_event(v->reply.asked, (struct web_event){0}, json_incref(message));
        if (status != 0)
            http_end_stream(v);
        return;
    }
    if (client->greeted)
        http_open_session(v);
    else if (status == 403)
        http_challenge(v->server, &v->reply, "insufficient_scope", "write");
    else if (status == 503)
        door_reply_field(&v->reply, "Retry-After", "1");
    door_reply_json(&v->reply, status, json_incref(message));
    http_end_visit(v);
}

static bool http_may_cancel(const struct visit *by, struct visit *v, const json_t *id)
{
    if (v == by || strcmp(v->client.caller, by->client.caller) != 0 ||
        !mk_id_eq(&v->session, &by->session))
        return false;
    mk_list_each_of (const struct door_exchange, x, &v->client.exchanges, node) {
        if (json_equal(x->id, id))
            return true;
    }
    return false;
}

/* Clients without a session may share a token and an id. Then nobody knows whose request is meant.
 */
static void http_cancels(struct door_client *client, const json_t *id)
{
    const struct visit *by = mk_container_of(client, struct visit, client);
    struct mk_list *visits = &by->server->visits;
    struct visit *meant = NULL;
    unsigned n = 0;

    mk_list_each_of (struct visit, v, visits, node) {
        if (http_may_cancel(by, v, id) && ++n == 1)
            meant = v;
    }
    if (n == 1)
        door_mcp_cancel(&meant->client, id); /* which ends its visit if a batch is answered by it */
    mk_list_each_of (struct visit, v, visits, node) {
        if (v != by && mk_list_empty(&v->client.exchanges))
            http_end_stream(v);
    }
}

/* a NULL: all of them. */
static void http_gone(struct mk_http_server *http, struct mk_http_asked *a)
{
    struct server *s = mk_container_of(http, struct server, http);

    door_rest_gone(&s->plain, a);
    door_downloads_end(&s->downloads, a);
    mk_list_each_of (struct visit, v, &s->visits, node) {
        if (a == NULL || v->reply.asked == a)
            http_end_visit(v);
    }
}

/* --- who comes in ----------------------------------------------------------------------------- */

static bool http_skip(struct mk_str *io, const char *prefix)
{
    size_t n = strlen(prefix);

    if (io->n < n || strncasecmp(io->p, prefix, n) != 0)
        return false;
    *io = (struct mk_str){io->p + n, io->n - n};
    return true;
}

struct mk_str door_query_value(const struct mk_http_message *m, const char *name)
{
    struct mk_str query = m->target;

    for (mk_str_cut(&query, '?'); query.n > 0;) {
        struct mk_str pair = mk_str_cut(&query, '&');

        if (http_skip(&pair, name) && http_skip(&pair, "="))
            return pair;
    }
    return MK_STR("");
}

static bool http_is_ours(const struct server *s, const struct mk_http_message *m)
{
    struct mk_str host = mk_http_value(m, "Host"), origin = mk_http_value(m, "Origin");
    const char *authority = strstr(s->url, "://") + strlen("://");
    struct mk_str own_host = {authority, strcspn(authority, "/")};
    struct mk_str own_origin = {s->url, (size_t)(authority - s->url) + own_host.n};
    bool allowed =
        origin.p == NULL || mk_str_eq(origin, own_origin) || mk_http_is_loopback_origin(origin);

    for (const struct mk_str *o = s->origins; o->p != NULL; o++)
        allowed |= origin.n == o->n && strncasecmp(origin.p, o->p, o->n) == 0;
    return allowed && (mk_http_is_loopback(host) || mk_str_eq(host, own_host));
}

/* A browser shows no token here. It is allowed all fields, since MCP has Mcp-Param-* too. */
static void http_preflight(struct door_reply *r, const struct mk_http_message *m)
{
    struct mk_str fields = mk_http_value(m, "Access-Control-Request-Headers");

    door_reply_field(r, "Access-Control-Allow-Methods", "GET, POST, DELETE");
    if (fields.n > 0)
        door_reply_field(r, "Access-Control-Allow-Headers", mk_arena_str(&r->arena, fields).p);
    if (mk_http_value(m, "Access-Control-Request-Private-Network").n > 0)
        door_reply_field(r, "Access-Control-Allow-Private-Network", "true");
    door_reply_field(r, "Access-Control-Max-Age", PREFLIGHT_S);
    door_reply_send(r, 204, NULL, (struct mk_bytes){0});
}

/* 0, or an HTTP status. */
static unsigned http_admit(const struct server *s, struct door_client *io,
                           const struct mk_http_message *m, struct mk_fault *reterr)
{
    struct mk_str token = mk_http_value(m, "Authorization");
    struct door_access access = {.may_write = true, .may_read_history = true};
    unsigned status;

    mk_fault(reterr, 0, "%s",
             s->oauth != NULL
                 ? "A JWT for this gateway is required, with the scope read or write"
                 : "Send the contents of this gateway's --token file as a bearer token");
    if (!http_skip(&token, "Bearer "))
        return 401;
    if (s->oauth != NULL) {
        status = door_oauth_verify(s->oauth, &access, mk_str_bytes(token), s->url, reterr);
    } else {
        access.caller = mk_hash(mk_str_bytes(token));
        status = mk_secret_eq(access.caller.b, s->token.b, sizeof s->token.b) ? 0 : 401;
    }
    mk_id_hex(&access.caller, io->caller);
    io->read_only = !access.may_write;
    io->may_read_history = access.may_read_history;
    return status;
}

/* --- pages ------------------------------------------------------------------------------------ */

/* card is taken. */
static void http_cached_card(struct server *s, struct door_reply *r,
                             const struct mk_http_message *m, json_t *card)
{
    const char *held = mk_arena_str(&r->arena, mk_http_value(m, "If-None-Match")).p, *tag;
    struct mk_buf body = {0};
    char date[sizeof "Sun, 06 Nov 1994 08:49:37 GMT"];
    struct mk_id hash;
    struct tm utc;

    web_put(&body, card);
    hash = mk_hash(mk_buf_bytes(&body));
    if (!mk_id_eq(&hash, &s->card))
        s->card_since = (time_t)(mk_wall_ms(s->door->loop) / 1000);
    s->card = hash;
    tag = mk_arena_printf(&r->arena, "\"%s\"", MK_HEX(&hash));
    r->cached = true;
    door_reply_field(r, "ETag", tag);
    if (strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&s->card_since, &utc)) >
        0)
        door_reply_field(r, "Last-Modified", date);
    door_reply_send(r, strstr(held, tag) != NULL ? 304 : 200, "application/json",
                    mk_buf_bytes(&body));
    mk_buf_done(&body);
}

static void http_card(struct server *s, struct door_reply *r, const struct mk_http_message *m)
{
    struct mk_str nonce = mk_arena_str(&r->arena, door_query_value(m, "nonce"));
    json_t *card;

    if (nonce.n > NONCE_DIGITS_MAX || strspn(nonce.p, HEX_DIGITS) != nonce.n) {
        door_reply_refuse(r, 400, "nonce: up to 128 hex digits");
        return;
    }
    card = door_card_of(s->door, s->url);
    if (nonce.n == 0) {
        http_cached_card(s, r, m, card);
        return;
    }
    door_card_sign(card, s->url, &s->door->key, nonce.p, mk_wall_ms(s->door->loop));
    door_reply_json(r, 200, card);
}

/* RFC 9728. */
static json_t *http_metadata(const struct server *s)
{
    return json_pack("{s:s+,s:[s],s:[s,s],s:[s]}", "resource", s->url, "/mcp",
                     "authorization_servers", s->auth_server, "scopes_supported", "read", "write",
                     "bearer_methods_supported", "header");
}

static void http_openapi(const struct server *s, struct door_reply *r,
                         const struct mk_http_message *m)
{
    const struct door_catalog *catalog = &s->door->catalog;
    const struct mk_str version = door_query_value(m, "openapi");
    struct coa_openapi_options o = {.served_at = s->url};
    struct mk_buf text = {0};

    if (!door_rest_allows(r, "GET, HEAD", m->method))
        return;
    if (version.n > 0 && !coa_openapi_choose(&o, version)) {
        door_rest_refuse(r, 400, "argument", "openapi: expected 3.0 or 3.1");
        return;
    }
    coa_openapi_put(&text, &catalog->file, catalog->files.base.services, &o);
    door_reply_send(r, 200, "application/json", mk_buf_bytes(&text));
    mk_buf_done(&text);
}

static void http_metrics(const struct door *d, struct door_reply *r)
{
    struct mk_buf text = {0};
    const char *labels;
    json_t *count;

    mk_buf_put_str(&text, "# TYPE coalition_door_calls_total counter\n");
    json_object_foreach(d->counts, labels, count)
    {
        mk_buf_printf(&text, "coalition_door_calls_total{%s} %lld\n", labels,
                      json_integer_value(count));
    }
    mk_buf_printf(&text,
                  "# TYPE coalition_door_seconds summary\n"
                  "coalition_door_seconds_sum %" PRIu64 "e-3\ncoalition_door_seconds_count %" PRIu64
                  "\n",
                  d->busy_ms, d->answered);
    door_reply_send(r, 200, "text/plain; version=0.0.4", mk_buf_bytes(&text));
    mk_buf_done(&text);
}

/* The visit takes the reply. */
static void http_visit(struct server *s, struct door_reply *r, const struct mk_http_message *m,
                       const struct door_client *who, bool a2a)
{
    struct visit *v = mk_alloc(sizeof *v);

    *v = (struct visit){*who, .server = s, .reply = *r,
                        .session = mk_hash(mk_str_bytes(mk_http_value(m, SESSION)))};
    *r = (struct door_reply){0};
    mk_list_init(&v->client.exchanges);
    mk_list_add_tail(&s->visits, &v->node);
    v->silence.cb = a2a ? http_pad : http_stream_late;
    if (a2a ||
        strstr(mk_arena_str(&v->reply.arena, mk_http_value(m, "Accept")).p, WEB_EVENTS) != NULL)
        mk_timer_start(s->door->loop, &v->silence,
                       mk_now(s->door->loop) + (a2a ? PAD_NS : STREAM_AFTER_NS));
    if (a2a) {
        door_a2a_receive(&v->client, m);
    } else if (!door_mcp_receive(&v->client, m->body, m)) {
        door_reply_send(&v->reply, 202, NULL, (struct mk_bytes){0});
        http_end_visit(v);
    }
}

static struct mk_str http_worker(const struct server *s, const struct mk_http_message *m)
{
    const struct mk_str named = door_query_value(m, "worker");

    return named.n > 0 || s->worker == NULL ? named : mk_str_of(s->worker);
}

/* A switch such as "?brief" needs no value. */
static bool http_switch(const struct mk_http_message *m, const char *name, bool otherwise)
{
    struct mk_str query = m->target;

    for (mk_str_cut(&query, '?'); query.n > 0;) {
        struct mk_str value = mk_str_cut(&query, '&');

        if (mk_str_is(mk_str_cut(&value, '='), name))
            return !mk_str_is(value, "0") && !mk_str_is(value, "false");
    }
    return otherwise;
}

static void http_private(struct server *s, struct door_reply *r, const struct mk_http_message *m,
                         struct mk_str path)
{
    struct door_client who = {.door = s->door,
                              .send = http_send,
                              .http = true,
                              .brief = http_switch(m, "brief", s->brief),
                              .call_tools = http_switch(m, "call_tools", s->call_tools),
                              .url = s->url,
                              .timeout_ms = s->timeout_ms,
                              .shared_load = s->load,
                              .cancels = http_cancels,
                              .worker_named =
                                  s->worker_named || door_query_value(m, "worker").n > 0};
    struct mk_fault fault;
    unsigned refusal = http_admit(s, &who, m, &fault);

    if (refusal == 503) {
        door_reply_field(r, "Retry-After", "1");
        http_turn_away(r, path, refusal, fault.text);
    } else if (refusal != 0) {
        http_challenge(s, r,
                       refusal == 403                            ? "insufficient_scope"
                       : mk_http_value(m, "Authorization").n > 0 ? "invalid_token"
                                                                 : NULL,
                       "read write");
        http_turn_away(r, path, refusal, fault.text);
    } else if (mk_str_is(path, "/" COA_OPENAPI_FILE)) {
        http_openapi(s, r, m);
    } else if (http_is_plain_route(path)) {
        door_rest_receive(&s->plain, &who, r, m);
    } else if (mk_str_is(path, "/metrics")) {
        http_metrics(s->door, r);
    } else if (mk_str_skip(&path, DOOR_ARTIFACTS_PATH)) {
        door_download(s->door, &s->downloads, r, path);
    } else if (!mk_str_is(m->method, "POST")) {
        door_reply_field(r, "Allow", "POST");
        door_reply_refuse(r, 405, "Use POST");
    } else if (door_worker_named(who.worker, http_worker(s, m), &fault) != 0) {
        door_reply_refuse(r, 400, fault.text);
    } else {
        http_visit(s, r, m, &who, mk_str_is(path, "/a2a"));
    }
}

static void http_asked(struct mk_http_server *http, struct mk_http_asked *a,
                       const struct mk_http_message *m)
{
    struct server *s = mk_container_of(http, struct server, http);
    struct door_reply r = {a};
    struct mk_str path = mk_http_path(m, &r.arena), origin = mk_http_value(m, "Origin");
    bool ours = http_is_ours(s, m);

    path.n -= path.n > 1 && path.p[path.n - 1] == '/';
    if (ours && origin.n > 0) {
        door_reply_field(&r, "Access-Control-Allow-Origin", mk_arena_str(&r.arena, origin).p);
        door_reply_field(&r, "Access-Control-Expose-Headers",
                         "WWW-Authenticate, Retry-After, ETag, Idempotent-Replayed, Lost-Items, "
                         "Index-Changed, " SESSION);
    }
    if (!ours)
        http_turn_away(&r, path, 403,
                       "Host and Origin must be loopback, the gateway's --url, or an --origin");
    else if (mk_str_is(m->method, "OPTIONS"))
        http_preflight(&r, m);
    else if (mk_str_is(path, "/mcp") || mk_str_is(path, "/a2a") || mk_str_is(path, "/metrics") ||
             http_is_plain_route(path) ||
             mk_str_skip(&(struct mk_str){path.p, path.n}, DOOR_ARTIFACTS_PATH))
        http_private(s, &r, m, path);
    else if (mk_str_is(path, DOOR_CARD_PATH))
        http_card(s, &r, m);
    else if (mk_str_is(path, DOOR_JWKS_PATH))
        door_reply_json(&r, 200, door_card_jwks(&s->door->key.peer));
    else if (s->auth_server != NULL && http_skip(&path, METADATA_PATH))
        door_reply_json(&r, 200, http_metadata(s));
    else
        door_reply_refuse(&r, 404,
                          "MCP is at /mcp, A2A at /a2a; /openapi.json lists the other routes");
    mk_arena_done(&r.arena);
}

/* --- starting: each function returns an exit status ------------------------------------------- */

static int http_make_token(struct server *s, struct coa_tool *t, const char *path)
{
    uint8_t secret[TOKEN_BYTES];
    char line[2 * TOKEN_BYTES + 1];
    int status;

    mk_entropy(s->door->loop, secret, sizeof secret);
    mk_hex(line, secret, sizeof secret);
    line[2 * TOKEN_BYTES] = '\n';
    status = coa_tool_write(t, path, true, MK_BYTES(line, sizeof line));
    mk_wipe(secret, sizeof secret);
    mk_wipe(line, sizeof line);
    return status;
}

static int http_read_token(struct server *s, struct coa_tool *t, const char *path)
{
    int status = door_path_exists(path) ? 0 : http_make_token(s, t, path);
    struct mk_bytes file;
    struct mk_str line;
    size_t n = 0;

    if (status == 0)
        status = coa_tool_read(t, path, true, &file);
    if (status != 0)
        return status;
    line = mk_bytes_str(mk_without_bom(file));
    while (n < line.n && line.p[n] > ' ' && line.p[n] <= '~')
        n++;
    if (n < TOKEN_DIGITS_MIN)
        return coa_tool_error(t, MK_EINVALID,
                              "%s: a token is one word of at least %u ASCII characters; delete the "
                              "file to get a new one",
                              path, TOKEN_DIGITS_MIN);
    s->token = mk_hash(MK_BYTES(line.p, n));
    return 0;
}

static int http_read_origins(struct server *s, struct coa_tool *t)
{
    unsigned n = coa_tool_count(t, "--origin");

    s->origins = mk_arena_take(&t->arena, (n + 1) * sizeof *s->origins);
    s->origins[n] = (struct mk_str){0};
    while (n-- > 0) {
        struct mk_str origin = mk_str_of(coa_tool_word(t, "--origin", n)), host = origin;
        size_t scheme = mk_str_cut(&host, ':').n;
        size_t length = mk_str_skip(&host, "//") ? strcspn(host.p, "/*?#@ ") : 0;

        if (scheme == 0 || length == 0 || (length < host.n && strcmp(host.p + length, "/") != 0))
            return coa_tool_misuse(
                t, "--origin: expected a scheme and a host, such as https://app.example");
        s->origins[n] = (struct mk_str){origin.p, origin.n - (host.n - length)};
    }
    return 0;
}

static int http_configure(struct server *s, struct coa_tool *t, const char *listen,
                          const char *token)
{
    const char *issuer = coa_tool_word(t, "--issuer", 0);
    int status = door_tool_url(t, "--url", &s->url);

    s->auth_server = coa_tool_word(t, "--auth-server", 0);
    if (status == 0)
        status = http_read_origins(s, t);
    if (status != 0)
        return status;
    if (!mk_http_is_loopback(mk_str_of(listen)))
        return coa_tool_misuse(t,
                               "--listen: the gateway listens on loopback only, as 127.0.0.1:7790; "
                               "put a TLS proxy before it and name that by --url");
    if (issuer != NULL)
        return door_oauth_open(&s->oauth, s->door->loop, t);
    if (coa_tool_has(t, "--audience"))
        return coa_tool_misuse(t, "--audience goes with --issuer");
    if (token == NULL || s->auth_server != NULL)
        return coa_tool_misuse(
            t, "--listen needs --token FILE, or --issuer JWK, which --auth-server goes with");
    return http_read_token(s, t, token);
}

int door_http_listen(struct door_http **ret, struct door *d, struct coa_tool *t, const char *listen,
                     const char *token)
{
    struct door_http *h = mk_arena_take(&t->arena, sizeof *h);
    struct server *s = &h->server;
    struct mk_fault fault;
    int status;

    *s = (struct server){{http_asked, http_gone, RPC_MESSAGE_MAX, REQUESTS_MAX}, d};
    mk_list_init(&s->visits);
    mk_list_init(&s->downloads);
    mk_list_init(&s->plain);
    status = http_configure(s, t, listen, token);
    if (status == 0)
        status = coa_tool_fail(t, mk_http_listen(d->loop, &s->http, listen, &fault), &fault);
    if (status != 0) {
        door_http_close(h);
        return status;
    }
    s->local_url = mk_arena_printf(&t->arena, "http://%.*s:%u",
                                   (int)(strrchr(listen, ':') - listen), listen, door_http_port(h));
    s->url = s->url != NULL ? s->url : s->local_url;
    *ret = h;
    return 0;
}

int door_http_open(struct door_http **ret, struct door *d, struct coa_tool *t,
                   const uint32_t *timeout_ms)
{
    const int status = door_http_listen(ret, d, t, coa_tool_word_or(t, "--listen", ""),
                                        coa_tool_word(t, "--token", 0));

    if (status == 0) {
        (*ret)->server.timeout_ms = timeout_ms;
        coa_tool_print(t, "listening on %s/mcp", door_http_local_url(*ret));
    }
    return status;
}

const char *door_http_local_url(const struct door_http *h)
{
    return h->server.local_url;
}

void door_http_set_brief(struct door_http *h, bool brief)
{
    h->server.brief = brief;
}

void door_http_set_worker(struct door_http *h, const char *label, bool named)
{
    h->server.worker = label;
    h->server.worker_named = named;
}

void door_http_set_call_tools(struct door_http *h, bool call_tools)
{
    h->server.call_tools = call_tools;
}

uint16_t door_http_port(const struct door_http *h)
{
    return mk_http_port(&h->server.http);
}

void door_http_close(struct door_http *h)
{
    if (h == NULL)
        return;
    http_gone(&h->server.http, NULL);
    mk_http_close(&h->server.http);
    door_oauth_close(h->server.oauth);
}

int door_serve_http(struct door *d, struct coa_tool *t)
{
    struct door_http *h = NULL;
    int status = door_http_open(&h, d, t, NULL);

    if (status == 0) {
        door_http_set_brief(h, coa_tool_has(t, "--brief"));
        door_http_set_call_tools(h, coa_tool_has(t, "--call-tools"));
        mk_loop_run(d->loop);
    }
    door_http_close(h);
    return status;
}
