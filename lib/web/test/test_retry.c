/* The retry policy, against a server that fails on simulated time. */
#include "env_fixture.h"
#include "web/http.h"
#include "web/retry.h"

#include <time.h>

#define TIMEOUT_MS 20000u
#define SILENT 1u /* as a status: no answer */
#define ABSENT 2u /* nothing listens on the port */

struct trial {
    unsigned failure, times; /* the status of the first answers */
    const char *retry_after;
    struct web_call call;
    unsigned status, attempts_min, attempts_max, ms_min, ms_max; /* expected */
    bool done;
    struct mk_http_server server;
};

static void asked(struct mk_http_server *s, struct mk_http_asked *a,
                  const struct mk_http_message *m)
{
    struct trial *t = mk_container_of(s, struct trial, server);

    assert_true(mk_str_is(mk_bytes_str(m->body), "body") && mk_str_is(mk_http_value(m, "A"), "b"));
    if (t->call.attempts > t->times)
        web_answer_text(a, 200, "");
    else if (t->failure != SILENT)
        web_answer(a, t->failure, "text/plain", "", WEB_FIELD("Retry-After", t->retry_after));
}

static void done(struct web_call *c, int status, const struct mk_http_message *answer,
                 const struct mk_fault *fault)
{
    struct trial *t = mk_container_of(c, struct trial, call);

    (void)fault;
    assert_int_equal(status == 0 ? answer->status : 0, t->status);
    t->done = true;
}

static bool is_done(void *trial)
{
    return ((struct trial *)trial)->done;
}

static void play(struct trial t, uint64_t seed)
{
    const struct mk_http_message post = {.fields = WEB_FIELD("A", "b"), 1, MK_BYTES("body", 4)};
    struct world *w = world_new(seed);
    struct mk_env *e = world_node(w, 0);
    const uint64_t began = mk_now(e);

    t.server.asked = asked;
    assert_int_equal(
        mk_http_listen(world_node(w, 1), &t.server, t.failure != ABSENT ? "n1:80" : "n1:81", NULL),
        0);
    assert_int_equal(web_send(e, &t.call, "http://n1", &post, NULL, 0, TIMEOUT_MS, NULL), 0);
    assert_true(world_run_until(w, is_done, &t, TIMEOUT_MS + 100));
    assert_in_range(t.call.attempts, t.attempts_min, t.attempts_max);
    assert_in_range((mk_now(e) - began) / MK_MS, t.ms_min, t.ms_max);
    mk_http_close(&t.server);
    world_free(w);
}

static void only_what_is_safe_is_repeated_until_the_deadline(void **state)
{
    static const struct trial trials[] = {
        {429, 2, "", {done}, 200, 3, 3, 375, 900},
        {429, 1, "7", {done}, 200, 2, 2, 7000, 8000},
        {429, 1, "21", {done}, 429, 1, 1, 0, 100},
        {429, 1, "", {done, .once = true}, 429, 1, 1, 0, 100},
        {503, 99, "0", {done}, 503, 7, 9, 11000, TIMEOUT_MS},
        {502, 1, "", {done}, 502, 1, 1, 0, 100},
        {502, 1, "-1", {done, .idempotent = true}, 200, 2, 2, 125, 400},
        {404, 1, "", {done, .idempotent = true}, 404, 1, 1, 0, 100},
        {SILENT, 1, "", {done, .attempt_ms = 1000}, 0, 1, 1, 1000, 1100},
        {SILENT, 1, "", {done, .idempotent = true, .attempt_ms = 1000}, 200, 2, 2, 1125, 1400},
        {ABSENT, 0, "", {done}, 0, 3, 3, 375, 900},
        {ABSENT, 0, "", {done, .wait_for_server = true}, 0, 7, 9, 11000, TIMEOUT_MS},
    };

    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++)
        for (size_t i = 0; i < MK_COUNT(trials); i++)
            play(trials[i], seed);
}

static void dates_agree_with_the_c_library(void **state)
{
    (void)state;
    for (time_t at = 1000000000; at < 5000000000; at += 999983) {
        const uint64_t ms = (uint64_t)at * 1000;
        char text[40];
        struct tm utc;
        struct mk_http_field field = {
            MK_STR("retry-after"),
            {text, strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&at, &utc))}};
        const struct mk_http_message m = {429, .fields = &field, 1};

        assert_int_equal(web_retry_after_ms(&m, ms - 9000), 9000);
        assert_int_equal(web_retry_after_ms(&m, ms + 9000), 0);
        assert_int_equal(web_retry_after_ms(&m, 0), WEB_RETRY_AFTER_MAX_MS);
        field.value.n = ms % field.value.n;
        assert_int_equal(web_retry_after_ms(&m, 0), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_is_safe_is_repeated_until_the_deadline),
        cmocka_unit_test(dates_agree_with_the_c_library),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
