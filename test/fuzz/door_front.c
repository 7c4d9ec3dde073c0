/* door_front.c - all that a client sends to the door's HTTP server on one connection: who comes in,
 * and which pages may read the answer.
 *
 * The server listens in the simulated world. If the first byte is odd, the door wants the JWTs of
 * an issuer, which no fuzzer can sign. An input is accepted if the door answered a request of it.
 */
#include "door_bed.h"

#include "door/card.h"
#include "http/parser.h"
#include "world.h"

#include <mosaik/loop.h>

#include <string.h>
#include <strings.h>

#define TOKEN "0123456789abcdef"
#define OWN_HOST "door.example"
#define ALLOWED "https://app.example"
#define ISSUER                                    \
    "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":" \
    "\"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo\"}" /* RFC 8037's */
#define ROUNDS 4u
#define ROUND_MS 50u

struct front {
    struct coa_tool tool;
    bool has_issuer;
    struct mk_connect connect;
    struct mk_sock *sock;
    struct mk_buf answers;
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

/* --- the rules, written a second time --------------------------------------------------------- */

static bool front_is(struct mk_str s, const char *text)
{
    return s.n == strlen(text) && strncasecmp(s.p, text, s.n) == 0;
}

static bool front_is_local(struct mk_str host, struct mk_arena *a)
{
    const char *text = mk_arena_str(a, host).p;
    size_t n = 0;

    if (strncasecmp(text, "localhost", strlen("localhost")) == 0)
        n = strlen("localhost");
    else if (mk_str_starts(host, "[::1]"))
        n = strlen("[::1]");
    else if (mk_str_starts(host, "127."))
        n = strspn(text, "0123456789.");
    if (n > 0 && text[n] == ':')
        n += 1 + strspn(text + n + 1, "0123456789");
    return n > 0 && n == host.n;
}

static bool front_is_welcome(const struct mk_http_message *request, struct mk_arena *a)
{
    struct mk_str host = mk_http_value(request, "Host"), origin = mk_http_value(request, "Origin");

    return (mk_str_is(host, OWN_HOST) || front_is_local(host, a)) &&
           (origin.p == NULL || mk_str_is(origin, "https://" OWN_HOST) ||
            front_is(origin, ALLOWED) ||
            (mk_str_skip(&origin, "http://") && front_is_local(origin, a)));
}

static void front_judge(struct front *f, const struct mk_http_message *request,
                        const struct mk_http_message *answer)
{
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

/* The answers come in the order of the requests; the last may be a stream that goes on. */
static unsigned front_judge_all(struct front *f, struct mk_bytes requests)
{
    struct mk_bytes answers = mk_buf_bytes(&f->answers);
    unsigned judged = 0;

    for (bool whole = true; whole && requests.n > 0 && answers.n > 0;) {
        struct mk_http_parser *request = mk_http_parser_new(MK_HTTP_REQUEST, RPC_MESSAGE_MAX);
        struct mk_http_parser *answer;

        whole = mk_http_parse(request, &requests, NULL) == 0 && request->complete;
        answer = mk_http_parser_new(
            mk_str_is(request->message.method, "HEAD") ? MK_HTTP_ANSWER_TO_HEAD : MK_HTTP_ANSWER,
            SIZE_MAX);
        if (whole)
            FUZZ_CHECK(mk_http_parse(answer, &answers, NULL) == 0);
        if (answer->has_head) {
            front_judge(f, &request->message, &answer->message);
            judged++;
        }
        whole = answer->complete;
        mk_http_parser_free(answer);
        mk_http_parser_free(request);
    }
    return judged;
}

/* --- the client ------------------------------------------------------------------------------- */

static void front_received(struct mk_sock *s, const uint8_t *p, size_t n)
{
    mk_buf_put(&((struct front *)s->owner)->answers, p, n);
}

static void front_writable(struct mk_sock *s)
{
    (void)s;
}

static void front_ended(struct mk_sock *s, int status)
{
    (void)s;
    (void)status;
}

static void front_connected(struct mk_connect *c, struct mk_sock *s, int status)
{
    static const struct mk_sock_cbs cbs = {front_received, front_writable, front_ended};
    struct front *f = mk_container_of(c, struct front, connect);

    FUZZ_CHECK(status == 0);
    s->cbs = &cbs;
    s->owner = f;
    f->sock = s;
}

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
    static const struct coa_tool_ops ops = {
        .word = front_word, .read = front_read, .print = front_print, .fail = front_fail};
    struct mk_reader in = {p, n};
    struct front f = {{&ops, "fuzz"}, mk_read_u8(&in) % 2 != 0, {front_connected}};
    struct world *w = world_new(1);
    struct door_http *http = front_listen(&f, w);
    unsigned judged;

    world_hash_bytes(w, false);
    FUZZ_CHECK(mk_connect(world_node(w, 1), &f.connect, "n0:7790") == 0);
    world_run(w, ROUND_MS);
    FUZZ_CHECK(f.sock != NULL);
    if (in.n > 0)
        (void)mk_sock_write(f.sock, in.p, in.n);
    for (unsigned round = 0; round < ROUNDS; round++) {
        mk_loop_turn(fuzz_the_door()->loop, 0);
        world_run(w, ROUND_MS);
    }
    judged = front_judge_all(&f, MK_BYTES(in.p, in.n));
    mk_sock_close(f.sock);
    door_http_close(http);
    fuzz_door_check_idle();
    world_free(w);
    mk_buf_done(&f.answers);
    mk_arena_done(&f.tool.arena);
    return judged > 0;
}

/* --- requests --------------------------------------------------------------------------------- */

#define FRONT_ANY(r, choices) ((choices)[fuzz_below(r, MK_COUNT(choices))])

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
    mk_buf_printf(out, "%s HTTP/1.1\r\n", posts ? "POST /mcp" : FRONT_ANY(r, starts));
    mk_buf_printf(out, "Host: %s\r\n", FRONT_ANY(r, hosts));
    mk_buf_printf(out, "Authorization: Bearer %s\r\n", FRONT_ANY(r, tokens));
    for (uint64_t left = fuzz_below(r, 3); left > 0; left--)
        mk_buf_printf(out, "%s\r\n", FRONT_ANY(r, fields));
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
