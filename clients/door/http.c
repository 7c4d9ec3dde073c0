/* http.c - the door on loopback: MCP's streamable HTTP, A2A, the card, and who may come in.
 *
 * Each request is a client of its own. Its answer is JSON, or an event stream if something is sent
 * before the response. Host and Origin are checked first, since any web page can reach loopback. */
#include "door/card.h"
#include "door/rpc.h"
#include "web/http.h"

#include <mosaik/http_guard.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define METADATA_PATH "/.well-known/oauth-protected-resource"
#define TOKEN_BYTES 32u
#define TOKEN_DIGITS_MIN 16u
#define NONCE_DIGITS_MAX 128u
#define HEX_DIGITS "0123456789abcdefABCDEF"

struct server {
    struct mk_http_server http;
    struct door *door;
    const char *url, *auth_server;
    struct mk_id token;       /* its hash */
    struct mk_jwt_keys *keys; /* instead of the token */
    struct mk_list visits;
};

struct visit {
    struct door_client client;
    struct mk_list node;
    struct mk_http_asked *asked;
    bool streams;
};

/* --- answering -------------------------------------------------------------------------------- */

static void http_refuse(struct mk_http_asked *a, unsigned status, const char *why,
                        const struct mk_http_field *extra)
{
    web_answer_json(a, status, json_pack("{s:s}", "message", why), extra);
}

static void http_end_visit(struct visit *v)
{
    door_rpc_drop_all(&v->client);
    mk_list_del(&v->node);
    mk_free(v);
}

static void http_event(struct visit *v, json_t *message)
{
    if (!v->streams)
        web_answer(v->asked, 200, WEB_EVENTS, "", WEB_FIELD("X-Accel-Buffering", "no"));
    v->streams = true;
    web_send_event(v->asked, (struct web_event){0}, json_incref(message));
}

static void http_send(struct door_client *client, json_t *message, unsigned status)
{
    struct visit *v = mk_container_of(client, struct visit, client);

    if (status == 0 || v->streams)
        http_event(v, message);
    if (status == 0)
        return;
    if (v->streams)
        mk_http_part(v->asked, (struct mk_bytes){0});
    else
        web_answer_json(v->asked, status, json_incref(message), NULL);
    http_end_visit(v);
}

/* a NULL: all of them. */
static void http_gone(struct mk_http_server *http, struct mk_http_asked *a)
{
    mk_list_each_of (struct visit, v, &mk_container_of(http, struct server, http)->visits, node) {
        if (a == NULL || v->asked == a)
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

static bool http_is_ours(const struct server *s, const struct mk_http_message *m)
{
    struct mk_str host = mk_http_value(m, "Host"), origin = mk_http_value(m, "Origin");
    const char *authority = strstr(s->url, "://") + strlen("://");
    struct mk_str own_host = {authority, strcspn(authority, "/")};
    struct mk_str own_origin = {s->url, (size_t)(authority - s->url) + own_host.n};

    return (mk_http_is_loopback(host) || mk_str_eq(host, own_host)) &&
           (origin.p == NULL || mk_str_eq(origin, own_origin) ||
            mk_http_is_loopback_origin(origin));
}

static bool http_has_scope(const json_t *claims, const char *scope)
{
    for (struct mk_str rest = web_get_str(claims, "scope"); rest.n > 0;) {
        if (mk_str_is(mk_str_cut(&rest, ' '), scope))
            return true;
    }
    return false;
}

/* 0, 401 or 403. A caller is the token's subject, so that a consent outlasts the token's renewal.
 */
static unsigned http_admit_jwt(const struct server *s, struct door_client *io,
                               struct mk_bytes token)
{
    json_t *endpoint = json_sprintf("%s/mcp", s->url), *claims = NULL;
    struct mk_str audiences[] = {mk_str_of(s->url), web_str(endpoint)}, subject;
    struct mk_jwt_policy policy = {.keys = s->keys, .audiences = audiences, .n_audiences = 2};
    struct mk_buf payload = {0};
    struct mk_id caller;
    uint64_t expires_ms;
    unsigned status = 401;

    if (mk_jwt_judge(&policy, token, mk_wall_ms(s->door->loop), &expires_ms, &payload, NULL) == 0) {
        claims = door_parse(mk_buf_bytes(&payload));
        subject = web_get_str(claims, "sub");
        caller = mk_hash(subject.n > 0 ? MK_BYTES(subject.p, subject.n) : token);
        mk_id_hex(&caller, io->caller);
        io->read_only = !http_has_scope(claims, "write");
        status = io->read_only && !http_has_scope(claims, "read") ? 403 : 0;
    }
    mk_buf_done(&payload);
    json_decref(claims);
    json_decref(endpoint);
    return status;
}

static unsigned http_admit(const struct server *s, struct door_client *io,
                           const struct mk_http_message *m)
{
    struct mk_str token = mk_http_value(m, "Authorization");
    struct mk_id hash;

    if (!http_skip(&token, "Bearer "))
        return 401;
    if (s->keys != NULL)
        return http_admit_jwt(s, io, mk_str_bytes(token));
    hash = mk_hash(mk_str_bytes(token));
    mk_id_hex(&hash, io->caller);
    return mk_secret_eq(hash.b, s->token.b, sizeof hash.b) ? 0 : 401;
}

static void http_challenge(const struct server *s, struct mk_http_asked *a, unsigned status)
{
    struct mk_buf challenge = {0};

    mk_buf_printf(&challenge, "Bearer error=\"%s\"",
                  status == 401 ? "invalid_token" : "insufficient_scope");
    if (s->auth_server != NULL)
        mk_buf_printf(&challenge, ", resource_metadata=\"%s" METADATA_PATH "\"", s->url);
    http_refuse(a, status,
                s->keys != NULL
                    ? "A JWT is required, with this door's URL as aud and the scope read or write"
                    : "Send the line of this door's --token file as a bearer token",
                WEB_FIELD("WWW-Authenticate", mk_buf_text(&challenge)));
    mk_buf_done(&challenge);
}

/* --- pages ------------------------------------------------------------------------------------ */

static void http_card(struct server *s, struct mk_http_asked *a, struct mk_str target,
                      struct mk_arena *arena)
{
    const char *query = strstr(mk_arena_str(arena, target).p, "nonce=");
    const char *digits = query != NULL ? query + strlen("nonce=") : "";
    struct mk_str nonce = {digits, strcspn(digits, "&")};
    json_t *card;

    if (nonce.n > NONCE_DIGITS_MAX || strspn(digits, HEX_DIGITS) != nonce.n) {
        http_refuse(a, 400, "nonce: up to 128 hex digits", NULL);
        return;
    }
    card = door_card_of(s->door, s->url);
    if (nonce.n > 0)
        door_card_sign(card, s->url, &s->door->key, mk_arena_str(arena, nonce).p,
                       mk_wall_ms(s->door->loop));
    web_answer_json(a, 200, card, NULL);
}

/* RFC 9728. */
static json_t *http_metadata(const struct server *s)
{
    return json_pack("{s:s+,s:[s],s:[s,s],s:[s]}", "resource", s->url, "/mcp",
                     "authorization_servers", s->auth_server, "scopes_supported", "read", "write",
                     "bearer_methods_supported", "header");
}

static void http_metrics(const struct door *d, struct mk_http_asked *a)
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
    web_answer(a, 200, "text/plain; version=0.0.4", mk_buf_text(&text), NULL);
    mk_buf_done(&text);
}

static void http_visit(struct server *s, struct mk_http_asked *a, const struct mk_http_message *m,
                       const struct door_client *who, bool a2a)
{
    struct visit *v = mk_alloc(sizeof *v);

    v->client = *who;
    v->asked = a;
    mk_list_init(&v->client.exchanges);
    mk_list_add_tail(&s->visits, &v->node);
    if (a2a) {
        door_a2a_receive(&v->client, m);
    } else if (!door_mcp_receive(&v->client, m->body, m)) {
        mk_http_answer(a, &(struct mk_http_message){.status = 202}, false);
        http_end_visit(v);
    }
}

static void http_private(struct server *s, struct mk_http_asked *a, const struct mk_http_message *m,
                         struct mk_str path)
{
    struct door_client who = {.door = s->door, .send = http_send, .http = true};
    unsigned refusal = http_admit(s, &who, m);

    if (refusal != 0)
        http_challenge(s, a, refusal);
    else if (mk_str_is(path, "/metrics"))
        http_metrics(s->door, a);
    else if (!mk_str_is(m->method, "POST"))
        http_refuse(a, 405, "Use POST", WEB_FIELD("Allow", "POST"));
    else
        http_visit(s, a, m, &who, mk_str_is(path, "/a2a"));
}

static void http_asked(struct mk_http_server *http, struct mk_http_asked *a,
                       const struct mk_http_message *m)
{
    struct server *s = mk_container_of(http, struct server, http);
    struct mk_arena arena = {0};
    struct mk_str path = mk_http_path(m, &arena);

    if (!http_is_ours(s, m))
        http_refuse(a, 403, "Host and Origin must be loopback or the door's --url", NULL);
    else if (mk_str_is(path, "/mcp") || mk_str_is(path, "/a2a") || mk_str_is(path, "/metrics"))
        http_private(s, a, m, path);
    else if (mk_str_is(path, DOOR_CARD_PATH))
        http_card(s, a, m->target, &arena);
    else if (mk_str_is(path, DOOR_JWKS_PATH))
        web_answer_json(a, 200, door_card_jwks(&s->door->key.peer), NULL);
    else if (s->auth_server != NULL && http_skip(&path, METADATA_PATH))
        web_answer_json(a, 200, http_metadata(s), NULL);
    else
        http_refuse(a, 404, "MCP is at /mcp, A2A at /a2a", NULL);
    mk_arena_done(&arena);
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

static int http_read_issuer(struct server *s, struct coa_tool *t, const char *path)
{
    struct mk_fault fault;
    struct mk_bytes file;
    int status = coa_tool_read(t, path, false, &file);

    s->keys = mk_jwt_keys_new();
    if (status == 0 && mk_jwt_keys_add_jwk(s->keys, file, &fault) != 0)
        return coa_tool_error(t, MK_EINVALID, "%s: %s", path, fault.text);
    return status;
}

static int http_configure(struct server *s, struct coa_tool *t, const char *listen)
{
    const char *token = coa_tool_word(t, "--token", 0), *issuer = coa_tool_word(t, "--issuer", 0);
    int status = door_tool_url(t, "--url", &s->url);

    s->auth_server = coa_tool_word(t, "--auth-server", 0);
    if (status != 0)
        return status;
    if (!mk_http_is_loopback(mk_str_of(listen)))
        return coa_tool_misuse(t, "--listen: the door listens on loopback only, as 127.0.0.1:7790; "
                                  "put a TLS proxy before it and name that by --url");
    if (issuer != NULL)
        return http_read_issuer(s, t, issuer);
    if (token == NULL || s->auth_server != NULL)
        return coa_tool_misuse(
            t, "--listen needs --token FILE, or --issuer JWK, which --auth-server goes with");
    return http_read_token(s, t, token);
}

int door_serve_http(struct door *d, struct coa_tool *t)
{
    struct server s = {{http_asked, http_gone, RPC_MESSAGE_MAX, RPC_CALLS_MAX}, d};
    const char *listen = coa_tool_word(t, "--listen", 0);
    int status = http_configure(&s, t, listen);
    char local[MK_ADDRESS_MAX];
    struct mk_fault fault;

    mk_list_init(&s.visits);
    if (status == 0)
        status = coa_tool_fail(t, mk_http_listen(d->loop, &s.http, listen, &fault), &fault);
    if (status == 0) {
        snprintf(local, sizeof local, "http://%.*s:%u", (int)(strrchr(listen, ':') - listen),
                 listen, mk_http_port(&s.http));
        s.url = s.url != NULL ? s.url : local;
        coa_tool_print(t, "listening on %s/mcp", local);
        mk_loop_run(d->loop);
    }
    http_gone(&s.http, NULL);
    mk_http_close(&s.http);
    mk_jwt_keys_free(s.keys);
    return status;
}
