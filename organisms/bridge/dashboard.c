/* dashboard.c - the operator's page on loopback, and its server-sent events.
 *
 * The token keeps other users of the machine out. The check of Host keeps out foreign pages that
 * point a name of theirs at this address. */
#include "bridge/shop.h"
#include "web/http.h"
#include "sources/json.h"
#include "web/text.h"

#include <internal/libc.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DASHBOARD_EVENTS 256u
#define DASHBOARD_READERS 16u
#define DASHBOARD_ENTRY "/?token="
#define DASHBOARD_POLICY                                                                     \
    "default-src 'none'; script-src 'self'; connect-src 'self'; style-src 'unsafe-inline'; " \
    "frame-ancestors 'none'"
#define DASHBOARD_OF(s) mk_container_of(s, struct bridge_dashboard, server)

extern const char *const bridge_embedded[][2];
enum { DASHBOARD_PAGE, DASHBOARD_SCRIPT };

struct bridge_dashboard {
    struct bridge_shop *shop;
    struct mk_http_server server;
    char token[MK_ID_HEX];
    char cookie[sizeof "bridge65535="]; /* browsers share cookies among ports */
    struct mk_http_asked *readers[DASHBOARD_READERS];
    struct mk_buf events[DASHBOARD_EVENTS];
    uint64_t last; /* the id of the newest event */
};

void bridge_dashboard_send(struct bridge_shop *s, const char *kind, const char *text)
{
    struct bridge_dashboard *d = s->dashboard;
    struct mk_buf *event;

    if (d == NULL)
        return;
    event = &d->events[++d->last % DASHBOARD_EVENTS];
    mk_buf_clear(event);
    web_put_event(
        event, (struct web_event){d->last, kind},
        json_pack("{s:I, s:s}", "at_ms", (json_int_t)mk_wall_ms(s->fleet.loop), "text", text));
    for (size_t i = 0; i < DASHBOARD_READERS; i++)
        if (d->readers[i] != NULL)
            mk_http_part(d->readers[i], mk_buf_bytes(event));
}

static void dashboard_subscribe(struct bridge_dashboard *d, struct mk_http_asked *a,
                                struct mk_str after)
{
    const uint64_t oldest = d->last > DASHBOARD_EVENTS ? d->last - DASHBOARD_EVENTS : 0;
    uint64_t id;
    size_t i = 0;

    while (i < DASHBOARD_READERS && d->readers[i] != NULL)
        i++;
    if (i == DASHBOARD_READERS) {
        web_answer_text(a, 503, "Too many readers.\n");
        return;
    }
    d->readers[i] = a;
    if (after.n == 0 || mk_str_u64(&id, after, UINT64_MAX) != 0 || id < oldest || id > d->last)
        id = oldest;
    web_answer(a, 200, WEB_EVENTS, ":\n\n", NULL);
    while (id < d->last)
        mk_http_part(a, mk_buf_bytes(&d->events[++id % DASHBOARD_EVENTS]));
}

static void dashboard_gone(struct mk_http_server *server, struct mk_http_asked *a)
{
    for (size_t i = 0; i < DASHBOARD_READERS; i++)
        if (DASHBOARD_OF(server)->readers[i] == a)
            DASHBOARD_OF(server)->readers[i] = NULL;
}

/* Any port will do, so that `ssh -L` can choose its own. */
static bool dashboard_is_local(const struct mk_http_message *m)
{
    static const char *const names[] = {"127.0.0.1", "localhost", "[::1]", NULL};
    static const char *const foreign[] = {"cross-site", "same-site", NULL};
    struct mk_str host = mk_http_value(m, "Host");
    const char *colon =
        host.n > 0 && host.p[host.n - 1] != ']' ? mk_find_last(host.p, ':', host.n) : NULL;

    if (colon != NULL)
        host.n = (size_t)(colon - host.p);
    return bridge_listed(names, host) &&
           !bridge_listed(foreign, mk_http_value(m, "Sec-Fetch-Site"));
}

static bool dashboard_has_token(const struct bridge_dashboard *d, struct mk_str text,
                                const char *before)
{
    const char *at = text.n > 0 ? memmem(text.p, text.n, before, strlen(before)) : NULL;
    const size_t n = strlen(d->token);

    return at != NULL && (size_t)(text.p + text.n - at) >= strlen(before) + n &&
           mk_secret_eq(at + strlen(before), d->token, n);
}

static void dashboard_admit(const struct bridge_dashboard *d, struct mk_http_asked *a)
{
    struct mk_http_field fields[] = {{MK_STR("Set-Cookie")}, {MK_STR("Location"), MK_STR("/")}};
    char cookie[MK_FAULT_MAX];

    snprintf(cookie, sizeof cookie, "%s%s; HttpOnly; SameSite=Strict; Path=/", d->cookie, d->token);
    fields[0].value = mk_str_of(cookie);
    mk_http_answer(
        a, &(struct mk_http_message){303, .fields = fields, .n_fields = MK_COUNT(fields)}, false);
}

static void dashboard_asked(struct mk_http_server *server, struct mk_http_asked *a,
                            const struct mk_http_message *m)
{
    struct bridge_dashboard *d = DASHBOARD_OF(server);

    if (!dashboard_is_local(m))
        web_answer_text(a, 403, "Open this page directly, as 127.0.0.1 or localhost.\n");
    else if (!web_is_read(m))
        web_refuse_method(a, "GET, HEAD", "This page changes nothing.\n");
    else if (dashboard_has_token(d, m->target, DASHBOARD_ENTRY))
        dashboard_admit(d, a);
    else if (!dashboard_has_token(d, mk_http_value(m, "Cookie"), d->cookie))
        web_answer_text(a, 401, "Open the URL that the node logged when it started.\n");
    else if (mk_str_is(m->target, "/"))
        web_answer(a, 200, "text/html; charset=utf-8", bridge_embedded[DASHBOARD_PAGE][1],
                   WEB_FIELD("Content-Security-Policy", DASHBOARD_POLICY));
    else if (mk_str_is(m->target, "/page.js"))
        web_answer(a, 200, "text/javascript", bridge_embedded[DASHBOARD_SCRIPT][1], NULL);
    else if (mk_str_is(m->target, "/state.json"))
        web_answer_json(a, 200, bridge_report(d->shop), NULL);
    else if (mk_str_is(m->target, "/events"))
        dashboard_subscribe(d, a, mk_http_value(m, "Last-Event-ID"));
    else
        web_answer_text(a, 404, "There is no such page.\n");
}

int bridge_dashboard_open(struct bridge_shop *s, struct mk_fault *reterr)
{
    const char *address = mk_arena_str(&s->arena, s->fleet.settings.dashboard.v).p;
    struct bridge_dashboard *d = s->dashboard = mk_alloc(sizeof *d);
    struct mk_id token;
    int rv;

    d->shop = s;
    d->server = (struct mk_http_server){dashboard_asked, dashboard_gone, .body_max = MK_NAME_MAX};
    rv = mk_http_listen(s->fleet.loop, &d->server, address, reterr);
    if (rv != 0)
        return rv;
    mk_entropy(s->fleet.loop, &token, sizeof token);
    mk_id_hex(&token, d->token);
    snprintf(d->cookie, sizeof d->cookie, "bridge%u=", mk_http_port(&d->server));
    mk_host_log(s->host, "dashboard: http://%.*s:%u" DASHBOARD_ENTRY "%s",
                (int)(strrchr(address, ':') - address), address, mk_http_port(&d->server),
                d->token);
    return 0;
}

void bridge_dashboard_close(struct bridge_shop *s)
{
    if (s->dashboard == NULL)
        return;
    mk_http_close(&s->dashboard->server);
    for (size_t i = 0; i < DASHBOARD_EVENTS; i++)
        mk_buf_done(&s->dashboard->events[i]);
    mk_free(s->dashboard);
}
