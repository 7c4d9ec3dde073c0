/* http.c - HTTP messages and URLs. A message means the same however its bytes are cut, and a URL
 * that is accepted makes one request with exactly the fields that the client adds. */
#include "targets.h"

#include "http/message.h"
#include "http/parser.h"

#include <mosaik/http_guard.h>
#include <string.h>

#define HTTP_BODY_MAX 256u

/* A page that may write has a host that nobody can register. */
static void http_check_guard(const struct mk_http_message *m, struct mk_arena *a)
{
    const struct mk_str origin = mk_http_value(m, "Origin");
    struct mk_url url;

    if (mk_http_refusal(m, /* loopback= */ true) == NULL && mk_str_is(m->method, "POST") &&
        origin.p != NULL && mk_url_parse(&url, mk_arena_str(a, origin).p, NULL) == 0)
        FUZZ_CHECK(strcasecmp(url.host, "localhost") == 0 || strcmp(url.host, "::1") == 0 ||
                   strspn(url.host, "0123456789.") == strlen(url.host));
}

/* Feeds pieces of step bytes. Of a whole message, out gets the body and how much was left. */
static bool http_parse_by(enum mk_http_expect expect, struct mk_bytes all, size_t step,
                          struct mk_buf *out)
{
    struct mk_http_parser *p = mk_http_parser_new(expect, HTTP_BODY_MAX);
    struct mk_http_message *m = &p->message;
    struct mk_arena arena = {0};
    bool ok = true;

    while (ok && all.n > 0 && !p->complete) {
        struct mk_bytes piece = {all.p, all.n < step ? all.n : step};

        ok = mk_http_parse(p, &piece, NULL) == 0;
        all = MK_BYTES(piece.p, all.n - (size_t)(piece.p - all.p));
    }
    if (ok)
        mk_http_parser_eof(p);
    ok = ok && p->complete;
    if (ok) {
        http_check_guard(m, &arena);
        m->status = 200;
        FUZZ_CHECK(mk_http_answer_is_valid(m)); /* its fields may be passed on */
        FUZZ_CHECK(m->body.n <= HTTP_BODY_MAX && mk_http_path(m, &arena).n > 0);
        mk_buf_put_u64le(out, all.n);
        mk_buf_put(out, m->body.p, m->body.n);
    }
    mk_arena_done(&arena);
    mk_http_parser_free(p);
    return ok;
}

bool fuzz_http(const uint8_t *p, size_t n)
{
    bool accepted = false;

    for (enum mk_http_expect e = MK_HTTP_REQUEST; e <= MK_HTTP_ANSWER_TO_HEAD; e++) {
        struct mk_buf whole = {0}, cut = {0};

        accepted |= http_parse_by(e, MK_BYTES(p, n), n, &whole);
        http_parse_by(e, MK_BYTES(p, n), 1, &cut);
        FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&whole), mk_buf_bytes(&cut)));
        mk_buf_done(&whole);
        mk_buf_done(&cut);
    }
    return accepted;
}

void fuzz_make_http(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const starts[] = {"POST /a%20b?c HTTP/1.1", "GET http://a/b HTTP/1.0",
                                         "HTTP/1.1 200 OK", "HTTP/1.1 101 Switching"};
    static const char *const fields[] = {"Empty:", "A: b c ", "Connection: upgrade", "Upgrade: x"};
    static const char *const ends[] = {
        "\r\n", "Content-Length: 3\r\n\r\nabc",
        "Transfer-Encoding: chunked\r\n\r\n2;a=\"b\"\r\nab\r\n1\r\nc\r\n0\r\nT: 1\r\n\r\n"};

    mk_buf_printf(out, "%s\r\n", starts[fuzz_below(r, 4)]);
    if (fuzz_below(r, 2) == 0)
        mk_buf_put_str(out, "Host: a.internal:1\r\nOrigin: http://127.0.0.1:80\r\n");
    for (uint64_t n = fuzz_below(r, 5); n > 0; n--)
        mk_buf_printf(out, "%s\r\n", fields[fuzz_below(r, 4)]);
    mk_buf_put_str(out, ends[fuzz_below(r, 3)]);
}

bool fuzz_url(const uint8_t *p, size_t n)
{
    struct mk_arena arena = {0};
    struct mk_buf request = {0};
    struct mk_url url;
    const char *text = mk_arena_str(&arena, (struct mk_str){(const char *)p, n}).p;
    bool ok = mk_url_parse(&url, text, NULL) == 0 &&
              mk_http_put_request(&request, &url, &(struct mk_http_message){0}, NULL) == 0;
    unsigned controls = 0;

    for (size_t i = 0; i < request.n; i++)
        controls += request.p[i] < ' ';
    FUZZ_CHECK(controls == (ok ? 2 * 5 : 0)); /* the CRLF of five lines */
    mk_buf_done(&request);
    mk_arena_done(&arena);
    return ok;
}

void fuzz_make_url(struct fuzz_random *r, struct mk_buf *out)
{
    static const char *const parts[][3] = {{"http://", "HTTPS://", "wss://"},
                                           {"a.example", "127.0.0.1", "[::1]"},
                                           {"", ":1", ":65535"},
                                           {"", "/a%20b?c=d#e", "?a"}};

    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        mk_buf_put_str(out, parts[i][fuzz_below(r, 3)]);
}
