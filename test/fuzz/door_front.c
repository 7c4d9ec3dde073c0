/* door_front.c - all that a client sends to the door's HTTP server on one connection: who comes in,
 * and which pages may read the answer.
 *
 * The server listens in the simulated world. If the first byte is odd, the door wants the JWTs of
 * an issuer, which no fuzzer can sign. An input is accepted if the door answered a request of it.
 * For `door_jwt` the input is a token's claims, which the target signs as that issuer. */
#include "door_bed.h"
#include "http_bed.h"

#include "gateway/protocols/card.h"

#include <mosaik/jwt.h>
#include <mosaik/loop.h>

#include <string.h>
#include <strings.h>

#define TOKEN "0123456789abcdef"
#define OWN_HOST "door.example"
#define ALLOWED "https://app.example"
#define ISSUER_SECRET TOKEN TOKEN
#define ISSUER \
    "{\"kty\":\"oct\",\"alg\":\"HS256\",\"k\":\"MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY\"}"
#define ADDRESS "n0:7790"
#define ROUNDS 4u
#define CLAIMS_MAX 2048u /* so that the token fits a request's head */
#define SKEW_S 30
#define YEAR_10000 253402300800.0
#define AUDIENCES_MAX 16u

struct front {
    struct coa_tool tool;
    bool has_issuer;
    struct fuzz_client client;
    unsigned status; /* of the last answer */
};

/* --- the command line ------------------------------------------------------------------------- */

static const char *front_word(const struct coa_tool *t, const char *name, unsigned i)
{
    const bool has_issuer = mk_container_of(t, struct front, tool)->has_issuer;
    const char *const words[][2] = {{"--listen", "127.0.0.1:7790"},
                                    {"--url", "https://" OWN_HOST},
                                    {"--origin", ALLOWED},
                                    {has_issuer ? "--issuer" : "--token", "/dev/null"},
                                    {"--auth-server", has_issuer ? "https://auth.example" : NULL}};

    for (size_t k = 0; i == 0 && k < MK_COUNT(words); k++)
        if (strcmp(name, words[k][0]) == 0)
            return words[k][1];
    return NULL;
}

static int front_read(struct coa_tool *t, const char *path, bool secret, struct mk_bytes *ret)
{
    (void)t;
    (void)path;
    *ret = mk_str_bytes(mk_str_of(secret ? TOKEN : ISSUER));
    return 0;
}

static void front_print(struct coa_tool *t, struct mk_bytes line)
{
    (void)t;
    (void)line;
}

static int front_fail(struct coa_tool *t, int err, const struct mk_fault *fault)
{
    (void)t;
    if (err != 0)
        fuzz_broken(fault->text, __FILE__, __LINE__);
    return 0;
}

static const struct coa_tool_ops front_ops = {
    .word = front_word, .read = front_read, .print = front_print, .fail = front_fail};

/* --- the rules, written a second time --------------------------------------------------------- */

static bool front_is(struct mk_str s, const char *text)
{
    return s.n == strlen(text) && strncasecmp(s.p, text, s.n) == 0;
}

static bool front_is_welcome(const struct mk_http_message *request, struct mk_arena *a)
{
    struct mk_str host = mk_http_value(request, "Host"), origin = mk_http_value(request, "Origin");

    return (mk_str_is(host, OWN_HOST) || fuzz_host_is_local(host, a)) &&
           (origin.p == NULL || mk_str_is(origin, "https://" OWN_HOST) ||
            front_is(origin, ALLOWED) ||
            (mk_str_skip(&origin, "http://") && fuzz_host_is_local(origin, a)));
}

static void front_judge(struct fuzz_client *c, const struct mk_http_message *request,
                        const struct mk_http_message *answer)
{
    struct front *f = mk_container_of(c, struct front, client);
    struct mk_arena *a = &f->tool.arena;
    const struct mk_str reader = mk_http_value(answer, "Access-Control-Allow-Origin");
    const struct mk_str path = mk_http_path(request, a);
    const bool is_public =
        mk_str_is(request->method, "OPTIONS") ||
        front_is((struct mk_str){path.p, mk_min(path.n, strlen("/.well-known/"))}, "/.well-known/");
    struct mk_str shown = mk_http_value(request, "Authorization");
    const bool has_token =
        !f->has_issuer && front_is(mk_str_cut(&shown, ' '), "Bearer") && mk_str_is(shown, TOKEN);

    FUZZ_CHECK(mk_str_is(mk_http_value(answer, "X-Content-Type-Options"), "nosniff"));
    FUZZ_CHECK(reader.p == NULL || mk_str_eq(reader, mk_http_value(request, "Origin")));
    if (!front_is_welcome(request, a))
        FUZZ_CHECK(answer->status == 403 && reader.p == NULL);
    else if (has_token || is_public)
        FUZZ_CHECK(answer->status != 401);
    else
        FUZZ_CHECK(answer->status == 401 || answer->status == 404);
    FUZZ_CHECK(answer->status != 401 || mk_http_value(answer, "WWW-Authenticate").n > 0);
}

/* --- the client ------------------------------------------------------------------------------- */

/* The door has the world's loop only while its server is opened. */
static struct door_http *front_listen(struct front *f, struct world *w)
{
    struct door *door = fuzz_the_door();
    struct mk_env *own = door->loop;
    struct door_http *http;

    door->loop = world_node(w, 0);
    FUZZ_CHECK(door_http_open(&http, door, &f->tool, NULL) == 0);
    door->loop = own;
    return http;
}

bool fuzz_door_front(const uint8_t *p, size_t n)
{
    struct mk_reader in = {p, n};
    struct front f = {{&front_ops, "fuzz"}, mk_read_u8(&in) % 2 != 0, {front_judge}};
    struct world *w = world_new(1);
    struct door_http *http = front_listen(&f, w);
    unsigned judged;

    fuzz_client_send(&f.client, w, ADDRESS, MK_BYTES(in.p, in.n));
    for (unsigned round = 0; round < ROUNDS; round++) {
        mk_loop_turn(fuzz_the_door()->loop, 0);
        world_run(w, FUZZ_ROUND_MS);
    }
    judged = fuzz_client_finish(&f.client, RPC_MESSAGE_MAX);
    door_http_close(http);
    fuzz_door_check_idle();
    world_free(w);
    mk_arena_done(&f.tool.arena);
    return judged > 0;
}

/* --- requests --------------------------------------------------------------------------------- */

static void front_put_request(struct fuzz_random *r, struct mk_buf *out, bool last)
{
    static const char *const starts[] = {
        "GET /metrics/",
        "GET " DOOR_CARD_PATH,
        "HEAD " DOOR_CARD_PATH "?a&nonce=00fF",
        "GET " DOOR_JWKS_PATH,
        "GET /.well-known/oauth-protected-resource/mcp",
        "GET /%61rtifacts/" TOKEN TOKEN TOKEN TOKEN,
        "OPTIONS /mcp",
        "DELETE /a2a",
    };
    static const char *const hosts[] = {"127.0.0.1:7790", "LocalHost", "[::1]:1", OWN_HOST,
                                        "127.0.0.1.example"};
    static const char *const tokens[] = {TOKEN, TOKEN, TOKEN "0", "eyJhbGciOiJFZERTQSJ9.e30.AA"};
    static const char *const fields[] = {
        ("Origin: " ALLOWED),
        ("Origin: https://" OWN_HOST),
        "Origin: http://localhost:3000",
        "Origin: http://localhost.example",
        "Origin: null",
        "If-None-Match: \"a\"",
        "Mcp-Session-Id: a",
        "Expect: 100-continue",
        "Access-Control-Request-Headers: authorization, mcp-name",
        "Access-Control-Request-Private-Network: true",
    };
    const bool posts = last && fuzz_below(r, 2) == 0;
    struct mk_buf body = {0};

    if (posts)
        fuzz_put_mcp(r, &body);
    mk_buf_printf(out, "%s HTTP/1.1\r\n", posts ? "POST /mcp" : FUZZ_ANY(r, starts));
    mk_buf_printf(out, "Host: %s\r\n", FUZZ_ANY(r, hosts));
    mk_buf_printf(out, "Authorization: Bearer %s\r\n", FUZZ_ANY(r, tokens));
    for (uint64_t left = fuzz_below(r, 3); left > 0; left--)
        mk_buf_printf(out, "%s\r\n", FUZZ_ANY(r, fields));
    if (posts)
        mk_buf_printf(out, "Content-Type: application/json\r\nContent-Length: %zu\r\n", body.n);
    mk_buf_put_str(out, "\r\n");
    mk_buf_put(out, body.p, body.n);
    mk_buf_done(&body);
}

/* A call may wait for its committee, so it is never the only request. */
void fuzz_make_door_front(struct fuzz_random *r, struct mk_buf *out)
{
    mk_buf_put_u8(out, fuzz_below(r, 4) == 0);
    front_put_request(r, out, /* last= */ false);
    front_put_request(r, out, /* last= */ true);
}

/* --- signed claims ---------------------------------------------------------------------------- */

/* In whole seconds. An absent date is 0, and a malformed one -1. */
static int64_t front_date(const json_t *claims, const char *name)
{
    const json_t *date = json_object_get(claims, name);
    const double seconds = json_number_value(date);

    if (date != NULL && (!json_is_number(date) || seconds < 0 || seconds > YEAR_10000 - 1))
        return -1;
    return (int64_t)seconds;
}

static bool front_is_meant(const json_t *audience)
{
    return mk_str_is(web_str(audience), "https://" OWN_HOST) ||
           mk_str_is(web_str(audience), "https://" OWN_HOST "/") ||
           mk_str_is(web_str(audience), "https://" OWN_HOST "/mcp") ||
           mk_str_is(web_str(audience), "https://" OWN_HOST "/mcp/");
}

static bool front_grants(const json_t *granted, struct mk_arena *a)
{
    static const char *const paths[] = {"/", "//", "/mcp/", "/mcp//"};
    const char *words = mk_arena_printf(a, " %s ", web_str(granted).p);
    bool found = false;

    for (size_t k = 0; k < 2 * (MK_COUNT(paths) + 1); k++) {
        const char *scope = k % 2 == 0 ? "read" : "write";

        if (k / 2 < MK_COUNT(paths))
            scope = mk_arena_printf(a, "https://" OWN_HOST "%s%s", paths[k / 2], scope);
        found = found || strstr(words, mk_arena_printf(a, " %s ", scope)) != NULL;
        for (size_t i = 0; i < json_array_size(granted); i++)
            found = found || mk_str_is(web_str(json_array_get(granted, i)), scope);
    }
    return found;
}

static unsigned front_status_of(const json_t *claims, uint64_t now_ms, struct mk_arena *a)
{
    const json_t *audience = json_object_get(claims, "aud");
    const json_t *granted = json_object_get(claims, "scope");
    const int64_t now = (int64_t)(now_ms / 1000);
    const int64_t begins = front_date(claims, "nbf"), issued = front_date(claims, "iat");
    bool meant = front_is_meant(audience);

    for (size_t i = 0; i < json_array_size(audience); i++)
        meant |= front_is_meant(json_array_get(audience, i));
    if (!meant || json_array_size(audience) > AUDIENCES_MAX || front_date(claims, "exp") <= now ||
        begins < 0 || issued < 0 || begins > now + SKEW_S || issued > now + SKEW_S)
        return 401;
    if (json_object_get(claims, "iss") != NULL && !web_is(claims, "iss", "https://auth.example") &&
        !web_is(claims, "iss", "https://auth.example/"))
        return 401;
    if (granted == NULL)
        granted = json_object_get(claims, "scp");
    if (granted == NULL && json_object_get(claims, "nonce") == NULL)
        granted = json_object_get(claims, "roles");
    return front_grants(granted, a) ? 200 : 403;
}

static void front_note_status(struct fuzz_client *c, const struct mk_http_message *request,
                              const struct mk_http_message *answer)
{
    (void)request;
    mk_container_of(c, struct front, client)->status = answer->status;
}

/* The bearer comes in if and only if the token is for this door, for now, and has a scope. The door
 * keeps the world's loop for its clock, and /metrics starts nothing on it. */
bool fuzz_door_jwt(const uint8_t *p, size_t n)
{
    struct front f = {{&front_ops, "fuzz"}, /* has_issuer= */ true, {front_note_status}};
    struct door *door = fuzz_the_door();
    struct mk_env *own = door->loop;
    struct mk_buf request = {0};
    struct door_http *http;
    struct world *w;
    uint64_t sent_ms;
    json_t *claims;

    if (n == 0 || n > CLAIMS_MAX)
        return false;
    claims = json_loadb((const char *)p, n, JSON_REJECT_DUPLICATES, NULL);
    mk_buf_put_str(&request, "GET /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ");
    FUZZ_CHECK(mk_jwt_issue_secret(&request, MK_STR("HS256"), mk_str_bytes(MK_STR(ISSUER_SECRET)),
                                   MK_BYTES(p, n), NULL) == 0);
    mk_buf_put_str(&request, "\r\n\r\n");
    w = world_new(1);
    http = front_listen(&f, w);
    door->loop = world_node(w, 0);
    fuzz_client_send(&f.client, w, ADDRESS, mk_buf_bytes(&request));
    sent_ms = world_wall_ms(w, 0);
    world_run(w, FUZZ_ROUND_MS);
    door->loop = own;
    FUZZ_CHECK(fuzz_client_finish(&f.client, RPC_MESSAGE_MAX) == 1);
    FUZZ_CHECK(f.status == front_status_of(claims, sent_ms, &f.tool.arena) ||
               f.status == front_status_of(claims, world_wall_ms(w, 0), &f.tool.arena));
    door_http_close(http);
    world_free(w);
    json_decref(claims);
    mk_buf_done(&request);
    mk_arena_done(&f.tool.arena);
    return f.status == 200;
}

void fuzz_make_door_jwt(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const audiences[] = {"{'aud':'https://" OWN_HOST "',",
                                            "{'aud':[#,'https://" OWN_HOST "/mcp'],"};
    static const char *const scopes[] = {"'scope':'read',", "'scope':'write',", "'scp':[#,'read'],",
                                         "'roles':['write'],", "'scope':'openid  reader write',"};
    static const char *const others[] = {"", "'sub':$4,", "'sub':#,'iss':'https://auth.example',",
                                         "'nbf':1000000000,", "'iat':1.5e3,"};

    fuzz_put_json(r, out, FUZZ_ANY(r, audiences));
    fuzz_put_json(r, out, FUZZ_ANY(r, scopes));
    fuzz_put_json(r, out, FUZZ_ANY(r, others));
    fuzz_put_json(r, out, "'exp':4102444800}");
}
