/* venue.c - Binance, Coinbase and both versions of Kraken's protocol. */
#include "sources/venue.h"

#include "sources/source.h"

#include <internal/escape.h>

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define BINANCE_TIME_MAX 999999999999999ull

static void venue_malformed(struct sources_message *m, const char *rule)
{
    m->kind = SOURCES_MALFORMED;
    m->rule = rule;
}

static void venue_status(struct sources_message *m, struct mk_str status)
{
    m->kind = mk_str_is(status, "online") ? SOURCES_ONLINE : SOURCES_OFFLINE;
    m->status = status;
}

static void venue_denied(struct sources_message *m, const json_t *o, const char *key,
                         const char *other_key)
{
    m->kind = SOURCES_DENIED;
    m->reason = web_get_str(o, web_get_str(o, key).n > 0 ? key : other_key);
}

/* The arguments are the keys of a ticker's fields; `sequence` may be NULL. */
static void venue_ticker(struct sources_message *m, const json_t *o, const char *symbol,
                         const char *bid, const char *ask, const char *sequence)
{
    m->kind = SOURCES_TICKER;
    m->symbol = web_get_str(o, symbol);
    m->bid = web_get_str(o, bid);
    m->ask = web_get_str(o, ask);
    m->sequenced = sequence != NULL;
    m->sequence = m->sequenced ? json_object_get(o, sequence) : NULL;
}

static void venue_binance(struct sources_message *m, const json_t *o)
{
    const json_t *data = json_object_get(o, "data"), *event;

    if (json_is_object(data))
        m->body = o = data;
    event = json_object_get(o, "e");
    if (json_object_get(o, "error") != NULL || json_object_get(o, "code") != NULL) {
        m->kind = SOURCES_DENIED;
    } else if (mk_str_is(web_str(event), "serverShutdown")) {
        m->kind = SOURCES_SHUTDOWN;
    } else if ((event == NULL || mk_str_is(web_str(event), "bookTicker")) &&
               json_object_get(o, "result") == NULL) {
        venue_ticker(m, o, "s", "b", "a", "u");
        if (!web_get_u64(&m->time_ms, o, "E") || m->time_ms > BINANCE_TIME_MAX)
            m->time_ms = SOURCES_NO_TIME;
    }
}

static void venue_coinbase(struct sources_message *m, const json_t *o)
{
    if (web_is(o, "type", "ticker")) {
        venue_ticker(m, o, "product_id", "best_bid", "best_ask", "sequence");
        m->rule = sources_json_rfc3339(&m->time_ms, json_object_get(o, "time"));
    } else if (web_is(o, "type", "error")) {
        venue_denied(m, o, "reason", "message");
    }
}

static void venue_kraken(struct sources_message *m, const json_t *o)
{
    const json_t *data = json_object_get(o, "data"), *item = json_array_get(data, 0);
    bool single = json_array_size(data) == 1 && json_is_object(item);
    struct mk_str channel = web_get_str(o, "channel");

    if (json_is_false(json_object_get(o, "success"))) {
        venue_denied(m, o, "symbol", "error");
    } else if (mk_str_is(channel, "heartbeat")) {
        m->kind = SOURCES_HEARTBEAT;
    } else if (mk_str_is(channel, "status") && single) {
        venue_status(m, web_get_str(item, "system"));
    } else if (mk_str_is(channel, "ticker") && single) {
        venue_ticker(m, item, "symbol", "bid", "ask", NULL);
        if (json_object_get(item, "timestamp") != NULL)
            m->rule = sources_json_rfc3339(&m->time_ms, json_object_get(item, "timestamp"));
    } else if (mk_str_is(channel, "ticker")) {
        venue_malformed(m, "message: one ticker is wanted");
    }
}

static void venue_kraken_v1(struct sources_message *m, const json_t *o)
{
    if (web_is(o, "event", "heartbeat")) {
        m->kind = SOURCES_HEARTBEAT;
    } else if (web_is(o, "event", "systemStatus")) {
        venue_status(m, web_get_str(o, "status"));
    } else if (web_is(o, "status", "error")) {
        venue_denied(m, o, "pair", "errorMessage");
    } else if (json_array_size(o) == 4 && mk_str_is(web_str(json_array_get(o, 2)), "spread")) {
        m->kind = SOURCES_TICKER;
        m->symbol = web_str(json_array_get(o, 3));
        m->bid = web_str(sources_json_pointer(o, MK_STR("/1/0")));
        m->ask = web_str(sources_json_pointer(o, MK_STR("/1/1")));
        m->rule = sources_json_time(&m->time_ms, sources_json_pointer(o, MK_STR("/1/2")));
    } else if (json_array_size(o) == 4 && mk_str_is(web_str(json_array_get(o, 2)), "ticker")) {
        m->kind = SOURCES_TICKER;
        m->at_trades = true;
        m->symbol = web_str(json_array_get(o, 3));
        m->bid = web_str(sources_json_pointer(o, MK_STR("/1/b/0")));
        m->ask = web_str(sources_json_pointer(o, MK_STR("/1/a/0")));
    }
}

static const struct {
    const char *name;
    void (*parse)(struct sources_message *m, const json_t *root);
} venues[] = {
    [sources_venue_Binance] = {"binance", venue_binance},
    [sources_venue_Coinbase] = {"coinbase", venue_coinbase},
    [sources_venue_Kraken] = {"kraken", venue_kraken},
    [sources_venue_KrakenV1] = {"kraken-v1", venue_kraken_v1},
};

const char *sources_venue_name(uint32_t venue)
{
    return venues[venue].name;
}

bool sources_venue_parse(uint32_t *ret, const char *name)
{
    for (uint32_t i = 0; i < sources_venue_type.n_fields; i++) {
        if (strcasecmp(name, venues[i].name) == 0 ||
            strcasecmp(name, sources_venue_type.fields[i].name) == 0) {
            *ret = i;
            return true;
        }
    }
    return false;
}

void sources_message_parse(struct sources_message *ret, uint32_t venue, struct mk_bytes raw)
{
    json_t *root;
    const char *rule = sources_json_parse(&root, raw);

    *ret = (struct sources_message){
        .raw = raw, .root = root, .body = root, .time_ms = SOURCES_NO_TIME};
    if (rule != NULL)
        venue_malformed(ret, rule);
    else if (!json_is_object(root) && venue != sources_venue_KrakenV1)
        venue_malformed(ret, "message: an object is wanted");
    else
        venues[venue].parse(ret, root);
}

static bool venue_is_of_symbol(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '/' || c == '_';
}

/* As a whole word: an error about ETH-USDC is none about ETH-USD. */
/* messages: outside, an exchange names the market only in its error's text */
bool sources_message_blames(const struct sources_message *m, struct mk_str symbol)
{
    const struct mk_str r = m->reason;

    for (size_t at = 0, end = symbol.n; symbol.n > 0 && end <= r.n; at++, end++) {
        if (strncasecmp(r.p + at, symbol.p, symbol.n) == 0 &&
            (at == 0 || !venue_is_of_symbol(r.p[at - 1])) &&
            (end == r.n || !venue_is_of_symbol(r.p[end])))
            return true;
    }
    return false;
}

/* --- subscribing --- */

unsigned sources_kraken_depth(unsigned levels)
{
    return levels <= 10 ? 10 : levels <= 25 ? 25 : levels <= 100 ? 100 : 500;
}

void sources_put_symbol(struct mk_buf *url, struct mk_str symbol, bool lower)
{
    for (size_t i = 0; i < symbol.n; i++) {
        const unsigned char c = (unsigned char)symbol.p[i];
        const char wanted = (char)(lower && c < 0x80 ? tolower(c) : c);

        mk_escape_percent(url, (struct mk_str){&wanted, 1}, "_");
    }
}

void sources_venue_streams(struct mk_buf *url, uint32_t venue, const json_t *symbols,
                           unsigned levels)
{
    const char *stream = levels == 0                              ? "@bookTicker"
                         : levels <= SOURCES_BINANCE_WHOLE_LEVELS ? "@depth20@100ms"
                                                                  : "@depth";

    if (venue != sources_venue_Binance)
        return;
    mk_buf_put_str(url, memchr(url->p, '?', url->n) != NULL ? "&streams=" : "?streams=");
    for (size_t i = 0; i < json_array_size(symbols); i++) {
        mk_buf_put_str(url, i > 0 ? "/" : "");
        sources_put_symbol(url, web_str(json_array_get(symbols, i)), /* lower= */ true);
        mk_buf_put_str(url, stream);
    }
}

void sources_venue_subscribe(struct mk_buf *message, uint32_t venue, json_t *symbols,
                             unsigned levels)
{
    json_t *params;

    switch ((enum sources_venue_tag)venue) {
    case sources_venue_Binance:
        break;
    case sources_venue_Coinbase:
        web_put(message,
                json_pack("{ss sO s[ss]}", "type", "subscribe", "product_ids", symbols, "channels",
                          levels == 0 ? "ticker" : "level2_batch", "heartbeat"));
        break;
    case sources_venue_Kraken:
        if (levels == 0)
            params = json_pack("{ss ss}", "channel", "ticker", "event_trigger", "bbo");
        else
            params = json_pack("{ss si}", "channel", "book", "depth", sources_kraken_depth(levels));
        json_object_set(params, "symbol", symbols);
        web_put(message, json_pack("{ss so}", "method", "subscribe", "params", params));
        break;
    case sources_venue_KrakenV1:
        web_put(message, json_pack("{ss sO s{ss}}", "event", "subscribe", "pair", symbols,
                                   "subscription", "name", "spread"));
        break;
    }
}
