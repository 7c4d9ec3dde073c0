/* source.c - a reader's clock, and the states of its sources. */
#include "sources/source.h"
#include "web/retry.h"

#include <string.h>

#define SLEW_DIVISOR 10u /* 100 ms a second */
#define STEP_MIN_NS (5 * MK_S)
#define STEP_LASTS_NS (10 * MK_S)
#define CONFIRMED_AFTER_NS (600 * MK_S)
#define BACKOFF_FIRST_MS 1500u

/* Slewing away an hour takes ten, so a step that lasts is taken for a correction. One forward is
 * not, once the clocks have long agreed: what is published with that time cannot be taken back. */
static bool source_clock_steps(struct sources_reader *r, uint64_t ours, uint64_t wall)
{
    const uint64_t now = mk_now(r->env);

    if (wall + STEP_MIN_NS >= ours && (wall <= ours + STEP_MIN_NS || r->clock_confirmed)) {
        r->clock_confirmed |= now - r->clock_set_ns >= CONFIRMED_AFTER_NS;
        r->clock_step_ns = 0;
        return false;
    }
    if (r->clock_step_ns == 0)
        r->clock_step_ns = now + STEP_LASTS_NS;
    return now >= r->clock_step_ns;
}

uint64_t sources_now_ms(struct sources_reader *r)
{
    uint64_t elapsed = mk_now(r->env) - r->clock_read_ns, wall = mk_wall_ms(r->env) * MK_MS;
    uint64_t least = r->clock_ns + elapsed - elapsed / SLEW_DIVISOR;
    uint64_t most = r->clock_ns + elapsed + elapsed / SLEW_DIVISOR;

    if (r->clock_ns == 0 || source_clock_steps(r, r->clock_ns + elapsed, wall)) {
        r->clock_ns = wall;
        r->clock_set_ns = mk_now(r->env);
        r->clock_step_ns = 0;
        r->clock_confirmed = false;
    } else {
        r->clock_ns = mk_min(mk_max(wall, least), most);
    }
    r->clock_read_ns += elapsed;
    return r->clock_ns / MK_MS;
}

struct mk_http_trust sources_trust(const struct sources_reader *r, const struct sources_endpoint *e)
{
    struct mk_http_trust trust = {(const void *)e->pins.v, e->pins.n, NULL};
    struct sources_url url = sources_url_split(e->url);
    struct mk_buf name = {0};

    mk_buf_printf(&name, "%.*s:%.*s", (int)url.host.n, url.host.p, (int)url.port.n, url.port.p);
    for (size_t i = 0; i < r->settings.resolve.n; i++)
        if (mk_str_eq(r->settings.resolve.v[i].name, mk_buf_str(&name)))
            trust.address = r->settings.resolve.v[i].value.p;
    for (size_t i = 0; i < r->settings.client_cert.n; i++) {
        const struct sources_client_cert *c = &r->settings.client_cert.v[i];

        if (!mk_str_eq(c->name, mk_buf_str(&name)))
            continue;
        trust.client_cert = mk_str_bytes(c->value.cert);
        trust.client_key = mk_str_bytes(c->value.key);
    }
    mk_buf_done(&name);
    return trust;
}

void sources_wake_in(struct sources_reader *r, struct mk_timer *t, uint64_t ns)
{
    mk_timer_start(r->env, t, mk_now(r->env) + ns);
}

/* Takes the text before the first of these characters. */
static struct mk_str source_take(struct mk_str *rest, const char *until)
{
    struct mk_str taken = {rest->p, 0};

    for (; rest->n > 0 && strchr(until, *rest->p) == NULL; rest->p++, rest->n--)
        taken.n++;
    return taken;
}

struct sources_url sources_url_split(struct mk_str text)
{
    struct sources_url url = {.scheme = source_take(&text, ":"), .host = MK_STR_INIT("")};

    url.tls = mk_str_is(url.scheme, "https") || mk_str_is(url.scheme, "wss");
    url.port = url.tls ? MK_STR("443") : MK_STR("80");
    if (!mk_str_skip(&text, "://"))
        return url;
    url.host = source_take(&text, text.n > 0 && text.p[0] == '[' ? "]" : ":/?#");
    url.host.n += mk_str_skip(&text, "]");
    if (mk_str_skip(&text, ":"))
        url.port = source_take(&text, "/?#");
    return url;
}

int sources_send(struct sources_reader *r, struct mk_http_call *c, const struct sources_endpoint *e,
                 const char *url, const struct mk_http_message *m, struct mk_fault *reterr)
{
    const struct mk_http_trust trust = sources_trust(r, e);

    return mk_http_send(r->env, c, url, m, &trust, SOURCES_ANSWER_MAX, SOURCES_TIMEOUT_MS, reterr);
}

uint64_t sources_backoff_ns(struct sources_reader *r, unsigned failures)
{
    return web_pause_ms(r->env, BACKOFF_FIRST_MS, failures, NULL) * MK_MS;
}

bool sources_status_denies(unsigned status)
{
    return status == 403 || status == 418 || status == 429;
}

struct mk_id sources_fold_evidence(struct mk_id evidence, struct mk_bytes message)
{
    const struct mk_id both[] = {evidence, mk_hash(message)};

    return mk_hash(MK_BYTES(both, sizeof both));
}

const char *sources_time_rule(uint64_t time_ms, uint64_t now_ms, uint32_t max_age_ms)
{
    if (time_ms == SOURCES_NO_TIME)
        return NULL;
    if (time_ms > now_ms + SOURCES_AHEAD_MS)
        return "time: in the future";
    return time_ms + max_age_ms < now_ms ? "time: too old" : NULL;
}

void sources_set_state(struct sources_source *s, enum sources_state state, const char *why)
{
    if (s->state == state && strcmp(s->why.text, why) == 0)
        return;
    s->state = state;
    mk_fault(&s->why, 0, "%s", why);
    if (s->reader->changed != NULL)
        s->reader->changed(s->reader, s);
}

bool sources_check_age(struct sources_source *s, uint64_t now_ms)
{
    if (s->state == SOURCES_FRESH && now_ms - s->time_ms > s->max_age_ms)
        sources_set_state(s, SOURCES_STALE, "the last quote is too old");
    return s->state == SOURCES_FRESH;
}

void sources_count_refusal(struct sources_reader *r, const char *rule)
{
    struct sources_refusals *at = r->refused, *last = &r->refused[SOURCES_RULES_MAX - 1];

    while (at < last && at->rule != NULL && strcmp(at->rule, rule) != 0)
        at++;
    at->rule = at < last ? rule : "other";
    at->count++;
}

void sources_explain(struct sources_source *s, const char *why)
{
    if (s->state != SOURCES_FRESH)
        sources_set_state(s, s->state, why);
}

void sources_refuse(struct sources_source *s, const char *rule)
{
    sources_count_refusal(s->reader, rule);
    sources_explain(s, rule);
}

bool sources_quote(struct sources_source *s, const struct sources_ratio *price, uint64_t time_ms,
                   struct mk_bytes raw)
{
    uint64_t now_ms = sources_now_ms(s->reader);
    const char *rule = sources_time_rule(time_ms, now_ms, s->max_age_ms);

    if (rule == NULL)
        rule = sources_mantissa(&s->price, price, s->scale, s->inverse);
    if (rule != NULL) {
        sources_refuse(s, rule);
        return false;
    }
    s->time_ms = time_ms < now_ms ? time_ms : now_ms;
    mk_buf_clear(&s->raw);
    mk_buf_put(&s->raw, raw.p, raw.n);
    s->reader->quotes++;
    sources_set_state(s, SOURCES_FRESH, "");
    return true;
}
