/* cex.c - prices from exchanges. Sources of one venue and endpoint share a connection. */
#include "sources/link.h"

#define SYMBOLS_MAX 200u /* of one connection */

struct cex_market {
    struct sources_ticker ticker;
    struct sources_source *source;
};

struct cex {
    struct cex *next;
    struct sources_link link;
    struct cex_market markets[SYMBOLS_MAX]; /* sorted by symbol */
    size_t n;
};

static int cex_symbol_order(struct mk_str a, struct mk_str b)
{
    return mk_bytes_cmp(mk_str_bytes(a), mk_str_bytes(b));
}

/* The first market whose symbol is not below this one. */
static size_t cex_find(const struct cex *c, struct mk_str symbol)
{
    size_t low = 0, high = c->n;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (cex_symbol_order(c->markets[middle].ticker.symbol, symbol) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* False: the market ignored the message. */
static bool cex_apply(struct cex *c, struct cex_market *market, const struct sources_message *m)
{
    struct sources_source *s = market->source;
    uint64_t now_ms = sources_now_ms(s->reader);
    struct sources_verdict v = sources_ticker_judge(&market->ticker, m, now_ms);

    switch (v.kind) {
    case SOURCES_QUOTE:
        market->ticker.good = sources_quote(s, &v.price, m->time_ms, m->raw);
        sources_link_delivered(&c->link);
        break;
    case SOURCES_RENEWED:
        s->time_ms = now_ms;
        sources_set_state(s, SOURCES_FRESH, "");
        break;
    case SOURCES_REFUSED:
        sources_refuse(s, v.why);
        break;
    case SOURCES_PAUSED:
        sources_set_state(s, SOURCES_STALE, v.why);
        break;
    case SOURCES_RESUBSCRIBE:
        if (m->kind == SOURCES_DENIED && s->state == SOURCES_CONNECTING)
            sources_set_state(s, SOURCES_CONNECTING, SOURCES_DENIED_TEXT);
        break;
    case SOURCES_IGNORED:
        return false;
    }
    return true;
}

static bool cex_blames_one(const struct cex *c, const struct sources_message *m)
{
    for (size_t i = 0; m->kind == SOURCES_DENIED && i < c->n; i++)
        if (sources_message_blames(m, c->markets[i].ticker.symbol))
            return true;
    return false;
}

static void cex_message(struct sources_link *l, const struct sources_message *m)
{
    struct cex *c = mk_container_of(l, struct cex, link);
    bool used = false;

    if (m->kind == SOURCES_MALFORMED) {
        sources_count_refusal(l->reader, m->rule);
        return;
    }
    if (m->kind == SOURCES_TICKER) {
        for (size_t i = cex_find(c, m->symbol);
             i < c->n && mk_str_eq(c->markets[i].ticker.symbol, m->symbol); i++)
            used |= cex_apply(c, &c->markets[i], m);
    } else if (m->kind != SOURCES_OTHER) {
        const bool to_some = cex_blames_one(c, m);

        for (size_t i = 0; i < c->n; i++)
            if (!to_some || sources_message_blames(m, c->markets[i].ticker.symbol))
                used |= cex_apply(c, &c->markets[i], m);
    }
    l->reader->ignored += !used;
}

static void cex_opened(struct sources_link *l)
{
    struct cex *c = mk_container_of(l, struct cex, link);

    for (struct cex_market *m = c->markets; m < c->markets + c->n; m++)
        m->ticker = (struct sources_ticker){m->ticker.symbol, m->source->max_age_ms, l->shared};
}

static void cex_lost(struct sources_link *l, const char *why)
{
    struct cex *c = mk_container_of(l, struct cex, link);

    for (size_t i = 0; i < c->n; i++)
        sources_set_state(c->markets[i].source, SOURCES_CONNECTING, why);
}

static bool cex_has_room_for(const struct cex *c, const struct sources_cex *from)
{
    const struct sources_endpoint *a = &c->link.cex->endpoint, *b = &from->endpoint;

    return c->n < SYMBOLS_MAX && c->link.cex->venue.tag == from->venue.tag &&
           mk_str_eq(a->url, b->url) &&
           mk_bytes_eq(MK_BYTES(a->pins.v, a->pins.n * sizeof *a->pins.v),
                       MK_BYTES(b->pins.v, b->pins.n * sizeof *b->pins.v));
}

static void cex_add(struct cex **list, struct sources_source *s)
{
    const struct sources_cex *from = &s->from->u.cex;
    struct cex *c;
    size_t at;

    while (*list != NULL && !cex_has_room_for(*list, from))
        list = &(*list)->next;
    if (*list == NULL) {
        *list = mk_alloc(sizeof **list);
        (*list)->link = (struct sources_link){s->reader,  from,        SOURCES_MESSAGE_MAX,
                                              cex_opened, cex_message, cex_lost};
    }
    c = *list;
    at = cex_find(c, from->symbol);
    for (size_t i = c->n++; i > at; i--)
        c->markets[i] = c->markets[i - 1];
    c->markets[at] = (struct cex_market){{from->symbol}, s};
}

static int cex_start(void **ret, struct sources_source *const *v, size_t n, struct mk_fault *reterr)
{
    struct cex *list = NULL;

    (void)reterr;
    for (size_t i = 0; i < n; i++)
        cex_add(&list, v[i]);
    for (struct cex *c = list; c != NULL; c = c->next) {
        json_t *symbols = json_array();

        for (size_t i = 0; i < c->n; i++) {
            struct mk_str symbol = c->markets[i].ticker.symbol;

            if (cex_find(c, symbol) == i)
                json_array_append_new(symbols, json_stringn(symbol.p, symbol.n));
        }
        sources_link_start(&c->link, symbols, 0);
    }
    *ret = list;
    return 0;
}

static void cex_stop(void *started)
{
    for (struct cex *c = started, *next; c != NULL; c = next) {
        next = c->next;
        sources_link_stop(&c->link);
        mk_free(c);
    }
}

const struct sources_kind sources_cex_kind = {cex_start, cex_stop};
