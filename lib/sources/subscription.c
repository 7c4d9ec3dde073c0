/* subscription.c - see subscription.h. */
#include "sources/subscription.h"

void sources_subscription_init(struct sources_subscription *s, uint32_t venue, json_t *symbols,
                               unsigned levels)
{
    *s = (struct sources_subscription){venue, levels, symbols, json_array()};
}

void sources_subscription_done(struct sources_subscription *s)
{
    json_decref(s->together);
    json_decref(s->alone);
    *s = (struct sources_subscription){0};
}

void sources_subscription_restart(struct sources_subscription *s)
{
    s->together_sent = s->accepted = false;
    s->alone_sent = 0;
}

void sources_subscription_next(struct sources_subscription *s, struct mk_buf *out)
{
    json_t *symbols;

    if (!s->together_sent && json_array_size(s->together) > 0)
        symbols = json_incref(s->together);
    else if (s->alone_sent < json_array_size(s->alone))
        symbols = json_pack("[O]", json_array_get(s->alone, s->alone_sent++));
    else
        return;
    s->together_sent = true;
    sources_venue_subscribe(out, s->venue, symbols, s->levels);
    json_decref(symbols);
}

static void subscription_move(json_t *from, size_t i, json_t *to)
{
    json_array_append(to, json_array_get(from, i));
    json_array_remove(from, i);
}

static void subscription_refused(struct sources_subscription *s, const struct sources_message *m)
{
    bool explained = s->accepted;

    for (size_t i = 0; i < json_array_size(s->alone); i++)
        explained |= sources_message_blames(m, web_str(json_array_get(s->alone, i)));
    for (size_t i = json_array_size(s->together); i-- > 0;) {
        if (sources_message_blames(m, web_str(json_array_get(s->together, i)))) {
            subscription_move(s->together, i, s->alone);
            s->together_sent = s->accepted;
            explained = true;
        }
    }
    while (!explained && json_array_size(s->together) > 0)
        subscription_move(s->together, 0, s->alone);
}

static void subscription_served(struct sources_subscription *s, struct mk_str symbol)
{
    s->accepted = true;
    for (size_t i = 0; i < s->alone_sent; i++) {
        if (mk_str_eq(symbol, web_str(json_array_get(s->alone, i)))) {
            subscription_move(s->alone, i, s->together);
            s->alone_sent--;
            return;
        }
    }
}

void sources_subscription_hear(struct sources_subscription *s, const struct sources_message *m)
{
    if (s->venue != sources_venue_Coinbase)
        return;
    if (m->kind == SOURCES_DENIED)
        subscription_refused(s, m);
    else if (m->kind == SOURCES_TICKER || web_is(m->body, "type", "subscriptions"))
        subscription_served(s, m->symbol);
}
