/* door_page.c - all that a browser sends to the server of the owners' page on one connection.
 *
 * The server listens in the simulated world, and the target plays its door. Only a request from the
 * page itself that has the secret is served. The door hears only of tools that read, and each
 * request gets the answer to its own call. An input is accepted if a request of it was served. */
#include "door_bed.h"
#include "http_bed.h"

/* NOLINTNEXTLINE(bugprone-suspicious-include): its only entry would start a door as a process */
#include "gateway/commands/page.c" /* NOLINT(bugprone-suspicious-include) */

#include <sys/socket.h>
#include <unistd.h>

#define SECRET "0123456789abcdef"

static const char *const browser_tools[] = {"page_view", "page_task", "verify", "read", "fetch"};

struct browser {
    struct fuzz_client client;
    struct mk_arena arena;
    unsigned served, calls;
};

static bool browser_may_call(struct mk_str tool)
{
    bool reads = false;

    for (size_t i = 0; i < MK_COUNT(browser_tools); i++)
        reads |= mk_str_is(tool, browser_tools[i]);
    return reads;
}

static bool browser_is_own(const struct mk_http_message *request, struct mk_arena *a)
{
    const struct mk_str host = mk_http_value(request, "Host");
    const struct mk_str origin = mk_http_value(request, "Origin");

    return fuzz_host_is_local(host, a) &&
           (origin.p == NULL ||
            mk_str_is(origin, mk_arena_printf(a, "http://%.*s", (int)host.n, host.p)));
}

static void browser_check_echo(struct mk_str tool, struct mk_bytes sent, struct mk_bytes answer)
{
    json_t *arguments = web_parse(sent, NULL), *call = door_parse(answer);

    FUZZ_CHECK(mk_str_eq(tool, web_get_str(call, "tool")) && json_is_object(arguments));
    FUZZ_CHECK(json_equal(arguments, json_object_get(call, "arguments")));
    json_decref(arguments);
    json_decref(call);
}

static void browser_judge(struct fuzz_client *c, const struct mk_http_message *request,
                          const struct mk_http_message *answer)
{
    struct browser *b = mk_container_of(c, struct browser, client);
    struct mk_str name = mk_http_path(request, &b->arena);
    const bool welcome = browser_is_own(request, &b->arena) && mk_str_skip(&name, "/" SECRET "/");

    FUZZ_CHECK(mk_str_is(mk_http_value(answer, "Content-Security-Policy"), POLICY));
    FUZZ_CHECK(mk_http_value(answer, "Access-Control-Allow-Origin").p == NULL);
    FUZZ_CHECK(welcome == (answer->status != 403));
    if (answer->status != 200)
        return;
    b->served++;
    if (mk_str_is(request->method, "POST")) {
        browser_check_echo(name, request->body, answer->body);
        b->calls++;
    } else {
        FUZZ_CHECK(memchr(name.p, '/', name.n) == NULL);
    }
}

/* The door echoes each call as an error, so that `fetch` opens no file. False: none had come. */
static bool browser_play_door(struct page *p, int fd)
{
    static uint8_t line[8 * ARGUMENTS_MAX]; /* a number may grow when it is printed */
    const ssize_t n = recv(fd, line, sizeof line, 0);
    json_t *message, *call, *answer;

    if (n <= 0)
        return false;
    message = door_parse(MK_BYTES(line, (size_t)n));
    call = json_object_get(message, "call");
    FUZZ_CHECK(browser_may_call(web_get_str(call, "tool")));
    json_object_set_new(call, "error", json_object());
    answer = json_pack("{sOsO}", "id", json_object_get(call, "id"), "value", call);
    page_answered(&p->link, answer);
    json_decref(answer);
    json_decref(message);
    return true;
}

bool fuzz_door_page(const uint8_t *p, size_t n)
{
    struct world *w = world_new(1);
    struct page page = {{page_asked, page_gone, ARGUMENTS_MAX},
                        world_node(w, 0),
                        .joined = true,
                        .secret = mk_hash(mk_str_bytes(MK_STR(SECRET)))};
    struct browser b = {{browser_judge}};
    size_t heard;
    int ends[2];

    mk_list_init(&page.visits);
    mk_list_init(&page.downloads);
    FUZZ_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends) == 0);
    door_channel_open(&page.link.channel, fuzz_the_door()->loop, ends[0]);
    FUZZ_CHECK(mk_http_listen(page.loop, &page.http, "127.0.0.1:7790", NULL) == 0);
    fuzz_client_send(&b.client, w, "n0:7790", MK_BYTES(p, n));
    do {
        heard = b.client.answers.n;
        world_run(w, FUZZ_ROUND_MS);
    } while (browser_play_door(&page, ends[1]) || b.client.answers.n > heard);
    fuzz_client_finish(&b.client, ARGUMENTS_MAX);
    FUZZ_CHECK(page.calls == b.calls && mk_list_empty(&page.visits));
    mk_http_close(&page.http);
    door_link_close(&page.link);
    close(ends[1]);
    world_free(w);
    mk_arena_done(&b.arena);
    return b.served > 0;
}

static void browser_put_request(struct fuzz_random *r, struct mk_buf *out, bool welcome)
{
    static const char *const files[] = {"", "index.html?a=/", "%69ndex.html"};
    static const char *const bodies[] = {"{}", "{'task':'t-0123abcd','after':#}",
                                         "{'a':[1.5,null,{'\\u00e9':$4}]}"};
    static const char *const own[] = {"Host: 127.0.0.1:7790", "Host: LocalHost",
                                      "Host: [::1]:1\r\nOrigin: http://[::1]:1"};
    static const char *const foreign[] = {"Host: 127.0.0.1.example",
                                          "Host: localhost:1\r\nOrigin: http://localhost:2",
                                          "Host: localhost\r\nOrigin: null"};
    struct mk_buf body = {0};

    if (fuzz_below(r, 3) == 0) {
        mk_buf_printf(out, "%s ", fuzz_below(r, 2) == 0 ? "GET" : "HEAD");
        mk_buf_printf(out, "/" SECRET "/%s", FUZZ_ANY(r, files));
    } else {
        mk_buf_printf(out, "POST /" SECRET "/%s", FUZZ_ANY(r, browser_tools));
        fuzz_put_json(r, &body, FUZZ_ANY(r, bodies));
    }
    mk_buf_printf(out, " HTTP/1.1\r\n%s\r\nContent-Length: %zu\r\n\r\n",
                  welcome ? FUZZ_ANY(r, own) : FUZZ_ANY(r, foreign), body.n);
    mk_buf_put(out, body.p, body.n);
    mk_buf_done(&body);
}

void fuzz_make_door_page(struct fuzz_random *r, struct mk_buf *out)
{
    browser_put_request(r, out, /* welcome= */ true);
    browser_put_request(r, out, /* welcome= */ fuzz_below(r, 2) == 0);
}
