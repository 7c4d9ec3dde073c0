/* retry.c - see retry.h. */
#include "web/retry.h"

#include <mosaik/key.h>

#define RETRY_FIRST_MS 250u
#define RETRY_DOUBLINGS_MAX 5u    /* within one request, pauses grow to 8 s */
#define RETRY_ATTEMPT_MIN_MS 250u /* a shorter attempt would hide the cause behind a timeout */

struct web_request {
    struct web_call *owner;
    struct mk_env *env;
    struct mk_arena arena; /* of url, message and trust */
    const char *url;
    struct mk_http_message message;
    struct mk_http_trust trust;
    struct mk_buf body, client_key; /* apart, so that they can be wiped */
    size_t body_max;
    uint32_t timeout_ms;
    uint64_t deadline_ns; /* 0 until the loop's next turn */
    bool reached;
    struct mk_http_call http;
    struct mk_timer timer;
};

bool web_is_transient(int status, const struct mk_http_message *answer, bool idempotent)
{
    if (status != 0)
        return status == MK_EUNREACHABLE ||
               (idempotent && (status == MK_EIO || status == MK_ETIMEDOUT));
    if (answer->status == 408 || answer->status == 425 || answer->status == 429 ||
        answer->status == 503)
        return true;
    return idempotent && answer->status / 100 == 5 && answer->status != 501 &&
           answer->status != 505;
}

/* Unix seconds of "Sun, 06 Nov 1994 08:49:37 GMT", or 0. Years begin in March here, so that the
 * leap day comes last. */
static uint64_t retry_parse_date(struct mk_str text)
{
    static const char *const months[] = {"Mar ", "Apr ", "May ", "Jun ", "Jul ", "Aug ",
                                         "Sep ", "Oct ", "Nov ", "Dec ", "Jan ", "Feb "};
    const uint64_t days_to_1970 = 719469;
    uint64_t day, month = 0, year, hour, minute, second;

    mk_str_cut(&text, ' ');
    if (mk_str_u64(&day, mk_str_cut(&text, ' '), 31) != 0)
        return 0;
    while (month < MK_COUNT(months) && !mk_str_skip(&text, months[month]))
        month++;
    if (month == MK_COUNT(months) || mk_str_u64(&year, mk_str_cut(&text, ' '), 9999) != 0 ||
        year <= 1970 || mk_str_u64(&hour, mk_str_cut(&text, ':'), 23) != 0 ||
        mk_str_u64(&minute, mk_str_cut(&text, ':'), 59) != 0 ||
        mk_str_u64(&second, mk_str_cut(&text, ' '), 60) != 0 || !mk_str_is(text, "GMT"))
        return 0;
    year -= month >= 10;
    day += 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 - days_to_1970;
    return ((day * 24 + hour) * 60 + minute) * 60 + second;
}

uint32_t web_retry_after_ms(const struct mk_http_message *answer, uint64_t wall_ms)
{
    struct mk_str value = answer != NULL ? mk_http_value(answer, "Retry-After") : MK_STR("");
    uint64_t seconds;

    if (answer == NULL || value.n == 0)
        return 0;
    if (mk_str_u64(&seconds, value, UINT64_MAX) != 0) {
        const uint64_t now = retry_parse_date(mk_http_value(answer, "Date"));

        seconds = mk_sub_sat(retry_parse_date(value), now != 0 ? now : wall_ms / 1000);
    }
    return 1000 * (uint32_t)mk_min(seconds, WEB_RETRY_AFTER_MAX_MS / 1000);
}

uint32_t web_backoff_ms(uint32_t first_ms, unsigned failures, uint32_t random)
{
    const uint64_t doubled = (uint64_t)first_ms << mk_min(mk_sub_sat(failures, 1), 16);
    const uint32_t most = (uint32_t)mk_min(doubled, WEB_BACKOFF_MAX_MS);

    return most - random % (most / 2 + 1);
}

uint32_t web_pause_ms(struct mk_env *e, uint32_t first_ms, unsigned failures,
                      const struct mk_http_message *answer)
{
    const uint32_t asked = web_retry_after_ms(answer, mk_wall_ms(e));
    uint32_t random;

    mk_entropy(e, &random, sizeof random);
    return (uint32_t)mk_max(web_backoff_ms(first_ms, failures, random),
                            asked + random % (asked / 8 + 1));
}

/* --- one request ------------------------------------------------------------------------------ */

static int retry_attempt(struct web_request *r, uint32_t left_ms, struct mk_fault *reterr)
{
    const uint32_t limit_ms = r->owner->attempt_ms;

    r->owner->attempts++;
    return mk_http_send(r->env, &r->http, r->url, &r->message, &r->trust, r->body_max,
                        limit_ms > 0 && limit_ms < left_ms ? limit_ms : left_ms, reterr);
}

/* The loop's time is stale in web_send() if the program has been away from the loop, so the
 * deadline is set in the next turn. */
static void retry_start_clock(struct mk_timer *t)
{
    struct web_request *r = mk_container_of(t, struct web_request, timer);

    if (r->deadline_ns == 0)
        r->deadline_ns = mk_now(r->env) + r->timeout_ms * MK_MS;
}

static uint32_t retry_left_ms(const struct web_request *r)
{
    return (uint32_t)(mk_sub_sat(r->deadline_ns, mk_now(r->env)) / MK_MS);
}

static void retry_finish(struct web_call *c, int status, const struct mk_http_message *answer,
                         const struct mk_fault *fault)
{
    web_cancel(c);
    c->done(c, status, answer, fault);
}

static void retry_resume(struct mk_timer *t)
{
    struct web_request *r = mk_container_of(t, struct web_request, timer);
    const uint32_t left_ms = retry_left_ms(r); /* 0 if the process was suspended */
    struct mk_fault fault;
    int rv = left_ms > 0
                 ? retry_attempt(r, left_ms, &fault)
                 : mk_fault(&fault, MK_ETIMEDOUT, "waited %u ms for an answer", r->timeout_ms);

    if (rv != 0)
        retry_finish(r->owner, rv, NULL, &fault);
}

static bool retry_is_wanted(struct web_request *r, int status, const struct mk_http_message *answer)
{
    struct web_call *c = r->owner;
    const struct mk_http_message *m = &r->message;
    const bool reads = mk_str_is(m->method, "GET") || mk_str_is(m->method, "HEAD") ||
                       (m->method.n == 0 && m->body.n == 0);

    if (c->once || (!r->reached && !c->wait_for_server && c->attempts >= WEB_CONNECT_ATTEMPTS))
        return false;
    if (status == 0 && c->transient != NULL)
        return c->transient(c, answer);
    return web_is_transient(status, answer, c->idempotent || reads);
}

static void retry_answered(struct mk_http_call *http, int status,
                           const struct mk_http_message *answer, const struct mk_fault *fault)
{
    struct web_request *r = mk_container_of(http, struct web_request, http);
    struct web_call *c = r->owner;
    struct mk_fault why = *fault;
    uint32_t pause_ms = 0;

    retry_start_clock(&r->timer);
    r->reached = r->reached || status != MK_EUNREACHABLE;
    if (retry_is_wanted(r, status, answer))
        pause_ms = web_pause_ms(r->env, RETRY_FIRST_MS,
                                (unsigned)mk_min(c->attempts, RETRY_DOUBLINGS_MAX + 1), answer);
    if (pause_ms == 0 || pause_ms + RETRY_ATTEMPT_MIN_MS > retry_left_ms(r)) {
        retry_finish(c, status, answer, fault);
        return;
    }
    r->timer.cb = retry_resume;
    mk_timer_start(r->env, &r->timer, mk_now(r->env) + pause_ms * MK_MS);
    if (status == 0)
        mk_fault(&why, 0, "HTTP status %u", answer->status);
    if (c->retrying != NULL)
        c->retrying(c, why.text, pause_ms);
}

static void retry_copy_message(struct web_request *r, const struct mk_http_message *m)
{
    struct mk_arena *a = &r->arena;
    struct mk_http_field *fields = mk_arena_take(a, m->n_fields * sizeof *fields);

    for (size_t i = 0; i < m->n_fields; i++)
        fields[i] = (struct mk_http_field){mk_arena_str(a, m->fields[i].name),
                                           mk_arena_str(a, m->fields[i].value)};
    mk_buf_put(&r->body, m->body.p, m->body.n);
    r->message = (struct mk_http_message){.method = mk_arena_str(a, m->method),
                                          .target = mk_arena_str(a, m->target),
                                          .fields = fields,
                                          .n_fields = m->n_fields,
                                          .body = mk_buf_bytes(&r->body)};
}

static void retry_copy_trust(struct web_request *r, const struct mk_http_trust *t)
{
    r->trust.pins = mk_arena_copy(&r->arena, t->pins, t->n_pins * sizeof *t->pins);
    r->trust.n_pins = t->n_pins;
    if (t->address != NULL)
        r->trust.address = mk_arena_str(&r->arena, mk_str_of(t->address)).p;
    r->trust.client_cert = mk_arena_bytes(&r->arena, t->client_cert);
    mk_buf_put(&r->client_key, t->client_key.p, t->client_key.n);
    r->trust.client_key = mk_buf_bytes(&r->client_key);
}

int web_send(struct mk_env *e, struct web_call *c, const char *url, const struct mk_http_message *m,
             const struct mk_http_trust *t, size_t body_max, uint32_t timeout_ms,
             struct mk_fault *reterr)
{
    struct web_request *r;
    int rv;

    if (c->state != NULL)
        return mk_fault(reterr, MK_EINVALID, "the previous request is still in progress");
    r = c->state = mk_alloc(sizeof *r);
    c->attempts = 0;
    *r = (struct web_request){.owner = c,
                              .env = e,
                              .body_max = body_max,
                              .timeout_ms = timeout_ms > 0 ? timeout_ms : MK_HTTP_TIMEOUT_MS,
                              .http.done = retry_answered,
                              .timer.cb = retry_start_clock};
    r->url = mk_arena_str(&r->arena, mk_str_of(url)).p;
    if (m != NULL)
        retry_copy_message(r, m);
    if (t != NULL)
        retry_copy_trust(r, t);
    rv = retry_attempt(r, r->timeout_ms, reterr);
    if (rv == 0)
        mk_timer_start(e, &r->timer, mk_now(e));
    else
        web_cancel(c);
    return rv;
}

void web_cancel(struct web_call *c)
{
    struct web_request *r = c->state;

    if (r == NULL)
        return;
    c->state = NULL;
    mk_http_cancel(&r->http);
    mk_timer_stop(&r->timer);
    mk_buf_wipe(&r->body);
    mk_buf_wipe(&r->client_key);
    mk_arena_done(&r->arena);
    mk_free(r);
}
