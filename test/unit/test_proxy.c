/* Proxies: URLs, NO_PROXY, both handshakes, and HTTP through one. live_nat.py has real ones. */
#include "unit.h"

#include "env/proxy.h"
#include "world.h"
#include <internal/reach.h>
#include <mosaik/http.h>
#include <mosaik/reach.h>

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#define BYTES(literal) MK_BYTES(literal, sizeof(literal) - 1)

static void test_urls(void **state)
{
    static const char *const bad[] = {"",
                                      "https://u:secret@p:1",
                                      "socks4://p",
                                      "http://u:secret@",
                                      "http://p:0",
                                      "http://u:secret%zz@p",
                                      "http://u:secret%@p",
                                      "http://u:secret",
                                      "http://a b:1",
                                      "http://u%00:secret@p"};
    struct mk_proxy p;
    struct mk_fault f;

    (void)state;
    assert_int_equal(mk_proxy_parse(&p, "HTTP://a%40b:c:d@e%2f@proxy.example:3128/", &f), 0);
    assert_int_equal(p.kind, MK_PROXY_HTTP);
    assert_string_equal(p.address, "proxy.example:3128");
    assert_string_equal(p.user, "a@b");
    assert_string_equal(p.password, "c:d@e/");
    assert_int_equal(mk_proxy_parse(&p, "socks5h://[::1]", &f), 0);
    assert_int_equal(p.kind, MK_PROXY_SOCKS5);
    assert_string_equal(p.address, "[::1]:1080");
    assert_int_equal(mk_proxy_parse(&p, "proxy:8080", &f), 0);
    assert_int_equal(p.kind, MK_PROXY_HTTP);
    assert_int_equal(mk_proxy_parse(&p, "none", &f), 0);
    assert_int_equal(p.kind, MK_PROXY_NONE);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(mk_proxy_parse(&p, bad[i], &f), MK_EINVALID);
        assert_null(strstr(f.text, "secret"));
    }
}

static void test_who_bypasses(void **state)
{
    static const struct {
        const char *list, *host;
        bool direct;
    } cases[] = {{"", "127.8.0.1", true},
                 {"", "::1", true},
                 {"", "::ffff:127.0.0.1", true},
                 {"", "LocalHost", true},
                 {"", "0.0.0.0", true},
                 {"", "fe80::1", true},
                 {"", "127.example.org", false},
                 {"", "10.0.0.1", false},
                 {"*", "a.org", true},
                 {"b.org, A.org", "x.a.org", true},
                 {".a.org", "a.org", true},
                 {"*.a.org", "x.a.org.", true},
                 {"a.org", "bada.org", false},
                 {"a.org:443", "a.org", true},
                 {"a.org:80", "a.org", false},
                 {"10.0.0.0/9", "10.127.0.1", true},
                 {"10.0.0.0/9", "10.128.0.1", false},
                 {"0.1", "10.0.0.1", false},
                 {"x 10.0.0.1", "10.0.0.1", true},
                 {"fd00::/8", "fd12::1", true},
                 {"[fd00::1]:443", "fd00:0::1", true},
                 {"10.0.0.0/33,,", "10.0.0.0", false}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (mk_proxy_bypasses(mk_str_of(cases[i].list), cases[i].host, 443) != cases[i].direct)
            fail_msg("%s with \"%s\"", cases[i].host, cases[i].list);
    }
}

static void test_addresses_as_the_c_library_reads_them(void **state)
{
    static const char *const parts[] = {":", ":",   "::", "1",     "fE80",   "0", "10.2.3.4",
                                        ".", "256", "01", "12345", "1:2:3:", "g"};
    uint64_t x = 1;
    unsigned valid = 0;

    (void)state;
    for (unsigned i = 0; i < 50000; i++) {
        struct mk_ip ours, theirs = {{[10] = 0xff, [11] = 0xff}};
        char text[128] = "";
        bool ok;

        for (unsigned k = 0; k <= i % 8; k++) {
            x = x * 6364136223846793005u + 1442695040888963407u;
            snprintf(text + strlen(text), sizeof text - strlen(text), "%s",
                     parts[(x >> 33) % (sizeof parts / sizeof *parts)]);
        }
        ok = inet_pton(AF_INET, text, theirs.b + 12) == 1 ||
             inet_pton(AF_INET6, text, theirs.b) == 1;
        if (mk_ip_parse(&ours, mk_str_of(text)) != ok ||
            (ok && memcmp(&ours, &theirs, sizeof ours) != 0))
            fail_msg("%s", text);
        valid += ok;
    }
    assert_true(valid > 1000);
    assert_int_equal(mk_host_scope("172.31.0.1"), MK_HOST_PRIVATE);
    assert_int_equal(mk_host_scope("172.32.0.1"), MK_HOST_PUBLIC);
    assert_int_equal(mk_host_scope("a.org"), MK_HOST_PRIVATE);
}

/* Feeds reply byte by byte. why NULL: it must succeed, having sent `sent`. */
static void shake(const char *url, const char *host, struct mk_bytes reply, struct mk_bytes sent,
                  const char *why)
{
    struct mk_proxy_handshake h = {.port = 7700};
    struct mk_buf out = {0};
    struct mk_fault f = {""};
    int rv = mk_proxy_parse(&h.proxy, url, NULL);

    snprintf(h.host, sizeof h.host, "%s", host);
    assert_int_equal(rv | mk_proxy_begin(&h, &out), 0);
    for (size_t i = 0; i < reply.n && rv == 0; i++) {
        assert_false(h.done);
        rv = mk_proxy_feed(&h, &out, MK_BYTES(reply.p + i, 1), &f);
    }
    assert_int_equal(h.done, why == NULL);
    assert_true(why == NULL ? mk_bytes_eq(mk_buf_bytes(&out), sent) : strstr(f.text, why) != NULL);
    mk_proxy_done(&h);
    mk_buf_done(&out);
}

static void test_handshakes(void **state)
{
    struct mk_proxy_handshake h = {.host = "a\r\nX: y"};

    (void)state;
    shake("http://u:p@x", "fd00::1",
          BYTES("HTTP/1.1 100 Go\r\n\r\nHTTP/1.0 200 OK\r\nA: b\r\n\r\n"),
          BYTES("CONNECT [fd00::1]:7700 HTTP/1.1\r\nHost: [fd00::1]:7700\r\n"
                "Proxy-Authorization: Basic dTpw\r\n\r\n"),
          NULL);
    shake("x", "a.org", BYTES("HTTP/1.1 407 Who\r\n\r\n"), BYTES(""), "407: put USER:PASSWORD@");
    shake("x", "a.org", BYTES("SSH-2.0\r\n\r\n"), BYTES(""), "does not speak HTTP");
    shake("socks5://u:p@x", "a.org", BYTES("\5\2\1\0\5\0\0\3\1z\0\0"),
          BYTES("\5\2\0\2\1\1u\1p\5\1\0\3\5a.org\x1e\x14"), NULL);
    shake("socks5://x", "10.0.0.1", BYTES("\5\0\5\0\0\1\0\0\0\0\0\0"),
          BYTES("\5\1\0\5\1\0\1\12\0\0\1\x1e\x14"), NULL);
    shake("socks5://x", "a.org", BYTES("\5\0\5\5"), BYTES(""), "connection refused");
    shake("socks5://x", "a.org", BYTES("\5\xff"), BYTES(""), "refused the login");
    assert_int_equal(mk_proxy_begin(&h, NULL), MK_EINVALID);
}

/* --- mosaik/http.h ---------------------------------------------------------------------------- */

/* Both ends: a proxy that plays the server too, and what the client was told. */
struct exchange {
    struct mk_listener listener;
    struct mk_http_call call;
    const char *const *replies; /* one for each read */
    struct mk_buf heard;
    struct mk_fault told;
};

static void exchange_read(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct exchange *x = s->owner;

    mk_buf_put(&x->heard, p, n);
    mk_sock_write(s, *x->replies, strlen(*x->replies));
    x->replies++;
}

static void exchange_end(struct mk_sock *s, int status)
{
    (void)status;
    mk_sock_close(s);
}

static void exchange_accept(struct mk_listener *l, struct mk_sock *s)
{
    static const struct mk_sock_cbs cbs = {.read = exchange_read, .end = exchange_end};

    s->cbs = &cbs;
    s->owner = mk_container_of(l, struct exchange, listener);
}

static void exchange_done(struct mk_http_call *c, int status, const struct mk_http_message *m,
                          const struct mk_fault *fault)
{
    mk_fault(&mk_container_of(c, struct exchange, call)->told, 0, "%u %s",
             status == 0 ? m->status : 0, fault->text);
}

static void fetch(const char *inherited, const char *const *replies, const char *heard,
                  const char *told)
{
    struct exchange x = {
        .listener.accept = exchange_accept, .call.done = exchange_done, .replies = replies};
    struct world *w = world_new(1);

    assert_int_equal(mk_listen(world_node(w, 1), &x.listener, "n1:3128", NULL), 0);
    mk_proxy_inherit(world_node(w, 0), "HTTPS_PROXY", inherited, NULL);
    assert_int_equal(
        mk_http_send(world_node(w, 0), &x.call, "http://far.example/a", NULL, NULL, 0, 30000, NULL),
        0);
    world_run(w, 31000);
    mk_buf_put_u8(&x.heard, 0);
    assert_non_null(strstr((char *)x.heard.p, heard));
    assert_non_null(strstr(x.told.text, told));
    assert_null(strstr(x.told.text, "secret"));
    world_free(w);
    mk_buf_done(&x.heard);
}

static void test_a_request_through_a_proxy(void **state)
{
    (void)state;
    fetch("n1:3128", (const char *[]){"HTTP/1.1 200 OK\r\n\r\n", "HTTP/1.1 204 None\r\n\r\n"},
          "Host: far.example:80\r\n\r\nGET /a HTTP/1.1", "204");
    fetch("u:secret@n1:3128", (const char *[]){"HTTP/1.1 502 secret\r\n\r\n"},
          "CONNECT far.example:80", "the proxy n1:3128 answered 502");
    fetch("n1:3128", (const char *[]){"HTTP/1.1 403 No\r\n\r\n", "HTTP/1.1 204 None\r\n\r\n"},
          "GET http://far.example/a HTTP/1.1\r\nHost:", "204");
    fetch("u:secret@n1:3128",
          (const char *[]){"HTTP/1.1 403 secret\r\n\r\n", "HTTP/1.1 407 secret\r\n\r\n"},
          "/a HTTP/1.1\r\nProxy-Authorization: Basic dTpzZWNyZXQ=\r\n", "the proxy answered 407");
    fetch("n1:3128", (const char *[]){""}, "CONNECT", "the proxy n1:3128 did not answer in time");
    fetch("n1:1", NULL, "", "the proxy n1:1 cannot be reached");
    fetch("https://u:secret@n1:3128", NULL, "", "HTTPS_PROXY: a proxy's URL must begin with");
}

/* The server is on node 1, and nothing listens at the proxy's address. */
static void test_only_an_inherited_proxy_is_passed_by(void **state)
{
    (void)state;
    for (unsigned named = 0; named < 2; named++) {
        struct exchange x = {.listener.accept = exchange_accept,
                             .call.done = exchange_done,
                             .replies = (const char *[]){"HTTP/1.1 204 None\r\n\r\n"}};
        struct world *w = world_new(1);
        struct mk_env *e = world_node(w, 0);

        assert_int_equal(mk_listen(world_node(w, 1), &x.listener, "n1:80", NULL), 0);
        mk_proxy_inherit(e, "HTTPS_PROXY", "n1:1", NULL);
        if (named)
            assert_int_equal(mk_loop_set_proxy(e, "n1:1", NULL), 0);
        assert_int_equal(mk_http_send(e, &x.call, "http://n1/a", NULL, NULL, 0, 30000, NULL), 0);
        world_run(w, 31000);
        assert_non_null(strstr(x.told.text, named ? "cannot be reached" : "204"));
        world_free(w);
        mk_buf_done(&x.heard);
    }
}

/* Port 80 of node 1 plays the server or a proxy, and nothing listens at port 1. */
static void test_which_way_a_request_takes(void **state)
{
    static const struct {
        const char *general, *plain, *fallback;
        bool anonymous;
        const char *heard;
    } cases[] = {
        {"n1:1", NULL, "0", false, ""},
        {"n1:1", NULL, NULL, true, ""},
        {"n1:1", NULL, "1", true, "GET /a HTTP/1.1"},
        {NULL, NULL, "0", true, "GET /a HTTP/1.1"},
        {"socks5://n1:1", "n1:80", NULL, false, ""},
        {"socks4://n1:1", NULL, NULL, false, ""},
        {"socks5://n1:1", NULL, "1", false, "GET /a HTTP/1.1"},
        {NULL, "n1:80", NULL, false, "GET http://n1/a HTTP/1.1"},
        {NULL, "u:secret@n1:1", NULL, false, "GET /a HTTP/1.1"},
        {NULL, "n1:1", "0", false, ""},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct exchange x = {.listener.accept = exchange_accept,
                             .call.done = exchange_done,
                             .replies = (const char *[]){"HTTP/1.1 204 None\r\n\r\n"}};
        struct world *w = world_new(1);
        struct mk_env *e = world_node(w, 0);
        char *heard;

        assert_int_equal(mk_listen(world_node(w, 1), &x.listener, "n1:80", NULL), 0);
        mk_proxy_inherit_options(e, cases[i].plain, cases[i].fallback);
        if (cases[i].anonymous)
            mk_proxy_forbid_fallback(e);
        mk_loop_default_proxy(e, "ALL_PROXY", cases[i].general, NULL);
        assert_int_equal(mk_http_send(e, &x.call, "http://n1/a", NULL, NULL, 0, 30000, NULL), 0);
        world_run(w, 31000);
        heard = mk_buf_text(&x.heard);
        assert_null(strstr(heard, "Proxy-Authorization"));
        heard[strcspn(heard, "\r")] = '\0';
        assert_string_equal(heard, cases[i].heard);
        world_free(w);
        mk_buf_done(&x.heard);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_urls),
        cmocka_unit_test(test_who_bypasses),
        cmocka_unit_test(test_addresses_as_the_c_library_reads_them),
        cmocka_unit_test(test_which_way_a_request_takes),
        cmocka_unit_test(test_handshakes),
        cmocka_unit_test(test_a_request_through_a_proxy),
        cmocka_unit_test(test_only_an_inherited_proxy_is_passed_by),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
