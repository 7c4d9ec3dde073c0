/* The HTTP server: with our client in both worlds, and with raw bytes on simulated time. */
#include "env_fixture.h"
#include "http_bed.h"

#define GET(path) "GET " path " HTTP/1.1\r\nHost: n1\r\n\r\n"
#define POST "POST / HTTP/1.1\r\nHost: n1\r\n"
#define CHUNKED "Transfer-Encoding: chunked\r\n"

static void ask(struct fixture *f, struct raw *r, const char *text)
{
    raw_dial(r, f->a, "n1:80");
    assert_true(fixture_run_until(f, bed_is_set, &r->connected));
    raw_say(r, text);
    world_run(f->w, 10);
}

static void both_ends(void **state)
{
    struct fixture *f = *state;
    struct site s = {0};
    struct fetch x = {.body_max = SITE_LARGE};
    char url[64];

    site_open(&s, f->b, "127.0.0.1:0");
    snprintf(url, sizeof url, "http://%s:%u", f->b_host, mk_http_port(&s.server));
    fetch_send(&x, f->a, url, &(struct mk_http_message){.target = MK_STR("/large")});
    assert_true(fixture_run_until(f, bed_is_set, &x.done));
    assert_int_equal(x.body.n, SITE_LARGE);

    x.streams = true;
    fetch_send(&x, f->a, url, &(struct mk_http_message){.target = MK_STR("/hold")});
    assert_true(fixture_run_until(f, bed_is_set, &s.holds));
    mk_http_answer(s.held, &(struct mk_http_message){.status = 202, .body = TEXT("x")}, true);
    assert_true(fixture_run_until(f, bed_is_set, &x.has_part));
    assert_int_equal(x.code, 202);
    mk_http_cancel(&x.call);
    assert_true(fixture_run_until(f, bed_is_set, &s.lost));

    fetch_send(&x, f->a, url,
               &(struct mk_http_message){.target = MK_STR("/close"), .body = TEXT("last words")});
    assert_true(fixture_run_until(f, bed_is_set, &x.done));
    assert_string_equal(bed_text(&x.body), "last words");
    fetch_send(&x, f->a, url, NULL);
    assert_true(fixture_run_until(f, bed_is_set, &x.done));
    assert_int_equal(x.status, MK_EUNREACHABLE);
    fetch_done(&x);
}

static const struct {
    const char *request, *answer;
    bool closes;
} exchanges[] = {
    {GET("/a%20b%zz?c"), "HTTP/1.1 200 OK\r\nDate: Tue, 14 Nov 2023 22:13:20 GMT\r\n"
                         "Content-Length: 0\r\nX-Path: /a b%zz\r\n\r\n"},
    {GET("http://n1/absolute"), "X-Path: /absolute\r\n"},
    {GET("/parts"), "\r\n\r\n1\r\na\r\n2\r\nbc\r\n0\r\n\r\n"},
    {"\r\nGET /parts HTTP/1.0\n\n", "\r\n\r\nabc", true},
    {"HEAD /large HTTP/1.1\r\n\r\n" GET("/"), "8388608\r\nX-Path: /large\r\n\r\nHTTP/1.1 200"},
    {POST CHUNKED "\r\n1;x=y\r\na\r\n1\r\nb\r\n0\r\nT: 1\r\n\r\n" GET("/"),
     "\r\n\r\nabHTTP/1.1 200"},
    {POST "Connection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 2\r\n\r\nab", "\r\n\r\nab"},
    {POST "Expect: 100-continue\r\nContent-Length: 8\r\n\r\n", "100 Continue"},
    {POST "Connection: close\r\n\r\n", "Connection: close", true},
    {GET("/%0d%0aSet-Cookie:%20a"), " 500 ", true},
    {POST "Content-Length: 9\r\n\r\n", " 413 ", true},
    {POST CHUNKED "\r\n5\r\n12345\r\n4\r\n6789", " 413 ", true},
    {POST CHUNKED "Content-Length: 1\r\n\r\n", " 400 ", true},
    {POST CHUNKED "\r\n1\r\naXX0\r\n\r\n", " 400 ", true},
    {POST "Content-Length: 1\r\nContent-Length: 2\r\n\r\n", " 400 ", true},
    {POST "Content-Length : 1\r\n\r\n", " 400 ", true},
    {POST "Transfer-Encoding: gzip, chunked\r\n\r\n", " 400 ", true},
    {POST "A:\rContent-Length: 1\r\n\r\n", " 400 ", true},
    {POST "A: b\r\n c\r\n\r\n", " 400 ", true},
    {POST "Host: another\r\n\r\n", " 400 ", true},
    {"PRI * HTTP/2.0\r\n\r\n", " 400 ", true},
    {"\x16\x03\x01", " 400 ", true},
};

static void requests_and_their_answers(void **state)
{
    struct fixture *f = *state;
    struct site s = {.server.body_max = 8};
    struct raw r = {0};

    site_open(&s, f->b, "n1:80");
    for (size_t i = 0; i < sizeof exchanges / sizeof *exchanges; i++) {
        ask(f, &r, exchanges[i].request);
        world_run(f->w, 2000);
        if (!raw_has(&r, exchanges[i].answer) || raw_has(&r, "Set-Cookie") ||
            r.ended != exchanges[i].closes)
            fail_msg("%s\ngot %s", exchanges[i].request, bed_text(&r.got));
        raw_close(&r);
    }
    mk_http_close(&s.server);
}

static void heads_are_limited(void **state)
{
    struct fixture *f = *state;
    struct site s = {0};
    struct raw r = {0};

    site_open(&s, f->b, "n1:80");
    for (unsigned by_fields = 0; by_fields < 2; by_fields++) {
        ask(f, &r, POST);
        for (unsigned i = 0; i < (by_fields ? MK_HTTP_FIELDS_MAX : MK_HTTP_HEAD_MAX); i++)
            raw_say(&r, by_fields ? "a: b\r\n" : "a");
        raw_say(&r, "\r\n");
        assert_true(fixture_run_until(f, bed_is_set, &r.ended));
        assert_true(raw_has(&r, " 431 "));
        raw_close(&r);
    }
    mk_http_close(&s.server);
}

static void a_late_answer_keeps_its_place(void **state)
{
    struct fixture *f = *state;
    struct site s = {.server.calls_max = 1};
    struct raw first = {0}, second = {0};

    site_open(&s, f->b, "n1:80");
    ask(f, &first, GET("/hold") GET("/next"));
    ask(f, &second, GET("/"));
    assert_true(raw_has(&second, " 503 "));
    world_run(f->w, 60000);
    assert_int_equal(s.n_asked, 1);
    mk_http_answer(s.held, &(struct mk_http_message){.body = TEXT("late")}, false);
    world_run(f->w, 330000 - 100);
    assert_true(raw_has(&first, "lateHTTP/1.1 200") && !first.ended);
    world_run(f->w, 200);
    assert_true(first.ended && !raw_has(&first, " 408 ")); /* it was idle */
    raw_close(&first);
    raw_close(&second);
    mk_http_close(&s.server);
}

static void slow_clients_keep_nobody_out(void **state)
{
    enum { PLACES = MK_HTTP_CALLS_MAX + MK_HTTP_SPARE_CONNECTIONS };
    struct fixture *f = *state;
    struct site s = {0};
    struct raw slow[PLACES] = {0}, probe = {0};

    site_open(&s, f->b, "n1:80");
    for (unsigned i = 0; i < PLACES; i++)
        ask(f, &slow[i], POST "X: ");
    ask(f, &probe, GET("/"));
    assert_true(raw_has(&probe, " 200 ") && slow[0].ended && !slow[1].ended);
    for (unsigned ms = 0; ms < MK_HTTP_DEADLINE_MS + 2000; ms += 1000) {
        for (unsigned i = 1; i < PLACES; i++)
            raw_say(&slow[i], "a");
        world_run(f->w, 1000);
    }
    for (unsigned i = 0; i < PLACES; i++) {
        assert_true(slow[i].ended && raw_has(&slow[i], " 408 ") == (i > 0));
        raw_close(&slow[i]);
    }
    raw_close(&probe);
    mk_http_close(&s.server);
}

/* With little waiting it is the deadline that drops it, with much the limit. */
static void a_client_that_does_not_read_is_dropped(void **state)
{
    static uint8_t megabyte[1u << 20];
    struct fixture *f = *state;

    for (unsigned parts = 1; parts <= 9; parts += 8) {
        struct site s = {0};
        struct raw r = {0};

        site_open(&s, f->b, "n1:80");
        ask(f, &r, GET("/hold"));
        mk_http_answer(s.held, &(struct mk_http_message){0}, true);
        world_run(f->w, 60000); /* a quiet stream has no deadline */
        assert_false(s.lost);
        mk_sock_pause(r.sock, true);
        for (unsigned i = 0; i < parts; i++)
            mk_http_part(s.held, MK_BYTES(megabyte, sizeof megabyte));
        assert_in_range(mk_http_unsent(s.held), 1, MK_SOCK_QUEUE_MAX + sizeof megabyte);
        world_run(f->w, 100);
        assert_int_equal(s.lost, parts > 1);
        assert_true(fixture_run_until(f, bed_is_set, &s.lost));
        raw_close(&r);
        mk_http_close(&s.server);
    }
}

static void uploads_share_a_budget(void **state)
{
    enum { UPLOADS = 40, FIT = 31 };
    static uint8_t body[1000000];
    struct fixture *f = *state;
    struct site s = {0};
    struct raw uploads[UPLOADS] = {0}, small = {0}, ahead = {0};

    site_open(&s, f->b, "n1:80");
    ask(f, &small, POST "Content-Length: 2\r\n\r\na");
    ask(f, &ahead, GET("/hold"));
    mk_sock_write(ahead.sock, body, sizeof body);
    for (unsigned i = 0; i < UPLOADS; i++) {
        world_run(f->w, 100);
        ask(f, &uploads[i], POST "Content-Length: 1000001\r\n\r\n");
        mk_sock_write(uploads[i].sock, body, sizeof body);
    }
    world_run(f->w, 100);
    raw_say(&small, "b");
    raw_say(&uploads[UPLOADS - 1], "b");
    mk_http_answer(s.held, &(struct mk_http_message){0}, false);
    world_run(f->w, 100);
    assert_true(raw_has(&small, " 200 ") && raw_has(&uploads[UPLOADS - 1], " 200 "));
    assert_true(raw_has(&ahead, " 200 ") && !raw_has(&ahead, " 400 ") && ahead.ended);
    for (unsigned i = 0; i < UPLOADS; i++) {
        assert_int_equal(raw_has(&uploads[i], " 503 ") && raw_has(&uploads[i], "Retry-After"),
                         i < UPLOADS - FIT);
        raw_close(&uploads[i]);
    }
    raw_close(&small);
    raw_close(&ahead);
    mk_http_close(&s.server);
}

static void comments_come_only_between_events(void **state)
{
    const struct mk_http_field type = {MK_STR("Content-Type"), MK_STR("text/event-stream")};
    struct fixture *f = *state;

    for (size_t events = 0; events < 2; events++) {
        struct site s = {0};
        struct raw r = {0};

        site_open(&s, f->b, "n1:80");
        ask(f, &r, GET("/hold"));
        mk_http_answer(s.held, &(struct mk_http_message){.fields = &type, events, TEXT("data: a")},
                       true);
        world_run(f->w, 60000);
        assert_false(raw_has(&r, ":\n\n"));
        mk_http_part(s.held, TEXT("b\n\n"));
        world_run(f->w, 17000);
        assert_int_equal(raw_has(&r, ":\n\n"), events);
        raw_close(&r);
        mk_http_close(&s.server);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(both_ends),
        SIMULATED(requests_and_their_answers),
        SIMULATED(heads_are_limited),
        SIMULATED(uploads_share_a_budget),
        SIMULATED(comments_come_only_between_events),
        SIMULATED(a_late_answer_keeps_its_place),
        SIMULATED(slow_clients_keep_nobody_out),
        SIMULATED(a_client_that_does_not_read_is_dropped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
