/* ticker.c - the rules by which a parsed message becomes a quote, the same for all venues. */
#include "sources/source.h"
#include "sources/venue.h"

#define RENEWABLE_MS 60000u /* heartbeats go on when a market is halted or delisted */
#define VERDICT(kind, why) ((struct sources_verdict){kind, why})

const char *sources_verdict_name(enum sources_verdict_kind kind)
{
    static const char *const names[] = {"quote",   "ignored", "refused",
                                        "renewed", "paused",  "resubscribe"};

    return names[kind];
}

static struct sources_verdict ticker_quote(struct sources_ticker *t,
                                           const struct sources_message *m, uint64_t now_ms)
{
    struct sources_verdict quote = {SOURCES_QUOTE};
    const char *rule = m->rule;
    uint64_t sequence;

    if (!mk_str_eq(m->symbol, t->symbol))
        return VERDICT(SOURCES_IGNORED, "another symbol");
    if (m->sequenced) {
        if (!web_u64(&sequence, m->sequence))
            return VERDICT(SOURCES_REFUSED, "sequence: a number is wanted");
        if (sequence < t->next_sequence)
            return VERDICT(SOURCES_IGNORED, "not newer");
        t->next_sequence = (mk_u128_d)sequence + 1;
    }
    if (rule == NULL)
        rule = sources_mid_price(&quote.price, m->bid, m->ask);
    if (rule == NULL)
        rule = sources_time_rule(m->time_ms, now_ms, t->max_age_ms);
    t->good = rule == NULL && !t->paused;
    t->renewable_until_ms = m->at_trades ? 0 : now_ms + RENEWABLE_MS;
    if (rule != NULL)
        return VERDICT(SOURCES_REFUSED, rule);
    return t->paused ? VERDICT(SOURCES_IGNORED, "the venue does not trade") : quote;
}

struct sources_verdict sources_ticker_judge(struct sources_ticker *t,
                                            const struct sources_message *m, uint64_t now_ms)
{
    switch (m->kind) {
    case SOURCES_TICKER:
        return ticker_quote(t, m, now_ms);
    case SOURCES_MALFORMED:
        return VERDICT(SOURCES_REFUSED, m->rule);
    case SOURCES_HEARTBEAT:
        /* It names no symbol, so among several it vouches for none. */
        return t->good && !t->shared && now_ms < t->renewable_until_ms
                   ? VERDICT(SOURCES_RENEWED, NULL)
                   : VERDICT(SOURCES_IGNORED, "nothing to renew");
    case SOURCES_DENIED:
        return VERDICT(SOURCES_RESUBSCRIBE, "the venue refused");
    case SOURCES_SHUTDOWN:
        return VERDICT(SOURCES_RESUBSCRIBE, "the server goes");
    case SOURCES_OFFLINE:
        t->paused = true;
        t->good = false;
        return VERDICT(SOURCES_PAUSED, m->status.p);
    case SOURCES_ONLINE:
        t->paused = t->good = false;
        break;
    case SOURCES_OTHER:
        break;
    }
    return VERDICT(SOURCES_IGNORED, "not a quote");
}

/* --- captures --- */

static struct sources_verdict
ticker_judge_captured(struct sources_capture *c, const struct sources_message *m, uint64_t now_ms)
{
    struct sources_ticker *known = (void *)c->tickers.p;
    struct sources_ticker unseen = {m->symbol, c->max_age_ms, .paused = c->paused};
    struct sources_verdict verdict = sources_ticker_judge(&unseen, m, now_ms);
    const size_t n = c->tickers.n / sizeof *known;

    c->paused = unseen.paused;
    for (size_t i = 0; i < n; i++) {
        struct sources_verdict v;

        known[i].shared = n > 1;
        v = sources_ticker_judge(&known[i], m, now_ms);
        if (v.kind == SOURCES_RENEWED ||
            (m->kind == SOURCES_TICKER && mk_str_eq(m->symbol, known[i].symbol)))
            return v;
    }
    if (m->kind == SOURCES_TICKER) {
        unseen.symbol = mk_arena_str(&c->arena, m->symbol);
        mk_buf_put(&c->tickers, &unseen, sizeof unseen);
    }
    return verdict;
}

json_t *sources_capture_judge(struct sources_capture *c, struct mk_bytes line)
{
    struct sources_message m;
    struct sources_verdict v;
    json_t *frame, *result;
    mk_i128_d mantissa = 0;
    struct mk_str raw;
    uint64_t now_ms;

    if (sources_json_parse(&frame, line) != NULL ||
        !json_is_string(json_object_get(frame, "raw")) ||
        sources_json_time(&now_ms, json_object_get(frame, "recv_ts")) != NULL) {
        json_decref(frame);
        return NULL;
    }
    raw = web_get_str(frame, "raw");
    sources_message_parse(&m, c->venue, mk_str_bytes(raw));
    v = ticker_judge_captured(c, &m, now_ms);
    if (v.kind == SOURCES_QUOTE &&
        (v.why = sources_mantissa(&mantissa, &v.price, c->scale, false)) != NULL)
        v.kind = SOURCES_REFUSED;
    result = json_pack("{ss ss*}", "verdict", sources_verdict_name(v.kind), "why", v.why);
    if (v.kind == SOURCES_QUOTE) {
        json_object_set_new(result, "symbol", json_string(m.symbol.p));
        json_object_set_new(result, "mantissa", sources_json_mantissa(mantissa));
    }
    json_decref(m.root);
    json_decref(frame);
    return result;
}
