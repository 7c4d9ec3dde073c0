/* link.c - when to dial an exchange again, and which connection counts. */
#include "sources/link.h"

#define FIRST_DATA_NS (10 * MK_S)
#define MAINTENANCE_NS (5 * MK_S)
#define DIAL_SPACING_NS MK_S
#define ASK_SPACING_NS (125 * MK_MS)             /* Coinbase takes 8 requests a second */
#define LIFETIME_NS ((23 * 60 + 50) * 60 * MK_S) /* Binance ends a connection after 24 hours */

static void link_dial_in(struct sources_link *l, uint64_t ns)
{
    sources_wake_in(l->reader, &l->dial, ns);
}

static void link_back_off(struct sources_link *l, unsigned code)
{
    if (sources_status_denies(code))
        link_dial_in(l, SOURCES_DENIED_NS);
    else
        link_dial_in(l, l->paused ? MAINTENANCE_NS : sources_backoff_ns(l->reader, ++l->failures));
}

void sources_link_fail(struct sources_link *l, unsigned code, const char *why)
{
    if (l->current != NULL)
        sources_websocket_close(l->current);
    l->current = NULL;
    mk_timer_stop(&l->deadline);
    link_back_off(l, code);
    l->lost(l, why);
}

void sources_link_delivered(struct sources_link *l)
{
    l->delivered = true;
    l->failures = 0;
    mk_timer_stop(&l->deadline);
}

/* The server announced the end. One that has delivered nothing gets no quick successor. */
static void link_hand_over(struct sources_link *l, const char *why)
{
    if (!l->delivered)
        sources_link_fail(l, 0, why);
    else if (l->failures == 0)
        mk_timer_start(l->reader->env, &l->dial, l->dialed_ns + DIAL_SPACING_NS);
}

static void link_ask(struct mk_timer *t)
{
    struct sources_link *l = mk_container_of(t, struct sources_link, ask);
    struct mk_buf message = {0};

    if (l->current != NULL)
        sources_subscription_next(&l->subscription, &message);
    if (message.n > 0) {
        sources_websocket_send(l->current, mk_buf_bytes(&message));
        l->asked_ns = mk_now(l->reader->env);
        sources_wake_in(l->reader, t, ASK_SPACING_NS);
    }
    mk_buf_done(&message);
}

static void link_opened(struct sources_websocket *w)
{
    struct sources_link *l = w->owner;

    if (l->current != NULL)
        sources_websocket_close(l->current);
    l->current = w;
    l->dialing = l->paused = l->delivered = false;
    sources_subscription_restart(&l->subscription);
    link_ask(&l->ask);
    link_dial_in(l, LIFETIME_NS);
    sources_wake_in(l->reader, &l->deadline, FIRST_DATA_NS);
    l->opened(l);
}

static void link_ended(struct sources_websocket *w, unsigned code, const char *why)
{
    struct sources_link *l = w->owner;

    if (w != l->current)
        l->dialing = false;
    if (w == l->current && code == MK_WS_CLOSE_GOING_AWAY && !l->paused) {
        l->current = NULL;
        link_hand_over(l, why);
    } else if (w == l->current || l->current == NULL) {
        sources_link_fail(l, code, why);
    } else {
        link_back_off(l, code); /* the successor failed, and the old connection goes on */
    }
}

/* One delisted symbol must not silence the others of its connection. */
static void link_denied(struct sources_link *l)
{
    if (!l->shared)
        sources_link_fail(l, 0, SOURCES_DENIED_TEXT);
    mk_timer_stop(&l->deadline);
    link_dial_in(l, SOURCES_DENIED_NS);
    mk_timer_start(l->reader->env, &l->ask, l->asked_ns + ASK_SPACING_NS);
}

static void link_message(struct sources_websocket *w, struct mk_bytes text)
{
    struct sources_link *l = w->owner;
    struct sources_message m;

    sources_message_parse(&m, l->cex->venue.tag, text);
    sources_subscription_hear(&l->subscription, &m);
    l->message(l, &m);
    if (m.kind == SOURCES_DENIED) {
        link_denied(l);
    } else if (m.kind == SOURCES_SHUTDOWN) {
        link_hand_over(l, "the server is shutting down");
    } else if (m.kind == SOURCES_OFFLINE) {
        l->paused = true;
        mk_timer_stop(&l->deadline);
    } else if (m.kind == SOURCES_ONLINE && l->paused) {
        l->paused = false;
        sources_wake_in(l->reader, &l->deadline, FIRST_DATA_NS);
    }
    json_decref(m.root);
}

static void link_deadline_due(struct mk_timer *t)
{
    sources_link_fail(mk_container_of(t, struct sources_link, deadline), 0,
                      "no quote within 10 s; check the symbol and this host's clock");
}

static void link_dial_due(struct mk_timer *t)
{
    struct sources_link *l = mk_container_of(t, struct sources_link, dial);
    struct sources_websocket *spare = &l->sockets[l->current == &l->sockets[0]];
    struct mk_http_trust trust = sources_trust(l->reader, &l->cex->endpoint);
    struct mk_fault fault;

    if (l->dialing)
        return;
    l->dialing = true;
    l->dialed_ns = mk_now(l->reader->env);
    l->reader->connects++;
    if (sources_websocket_open(l->reader->env, spare, mk_buf_text(&l->url), &trust, &fault) != 0)
        link_ended(spare, 0, fault.text);
}

void sources_link_start(struct sources_link *l, json_t *symbols, unsigned levels)
{
    mk_buf_put(&l->url, l->cex->endpoint.url.p, l->cex->endpoint.url.n);
    sources_venue_streams(&l->url, l->cex->venue.tag, symbols, levels);
    l->shared = json_array_size(symbols) > 1;
    sources_subscription_init(&l->subscription, l->cex->venue.tag, symbols, levels);
    l->sockets[0] = l->sockets[1] =
        (struct sources_websocket){l, l->message_max, link_opened, link_message, link_ended};
    l->ask.cb = link_ask;
    l->dial.cb = link_dial_due;
    l->deadline.cb = link_deadline_due;
    link_dial_in(l, 0);
}

void sources_link_stop(struct sources_link *l)
{
    mk_timer_stop(&l->ask);
    mk_timer_stop(&l->dial);
    mk_timer_stop(&l->deadline);
    sources_websocket_done(&l->sockets[0]);
    sources_websocket_done(&l->sockets[1]);
    mk_buf_done(&l->url);
    sources_subscription_done(&l->subscription);
}
