/* venue.h - the dialects of exchanges: how to subscribe, and what a message means. Pure.
 *
 * A message is parsed once, and then judged for each source that shares the connection. */
#ifndef ORGANISMS_SOURCES_VENUE_H
#define ORGANISMS_SOURCES_VENUE_H

#include "sources/json.h"
#include "sources/ratio.h"
#include "sources/sources.h"

#define SOURCES_BINANCE_WHOLE_LEVELS 20u /* up to which Binance sends whole books */

/** As files spell it: "binance". */
const char *sources_venue_name(uint32_t venue);
/** Any case, with or without the hyphen. False: there is no such venue. */
[[nodiscard]] bool sources_venue_parse(uint32_t *ret, const char *name);
/** The least depth that Kraken offers for so many levels. */
unsigned sources_kraken_depth(unsigned levels);
/** Appends a symbol as a part of a URL: percent-encoded, with `lower` in small letters. */
void sources_put_symbol(struct mk_buf *url, struct mk_str symbol, bool lower);
/** Binance is asked for tickers (levels 0) or books by what this appends to the URL. */
void sources_venue_streams(struct mk_buf *url, uint32_t venue, const json_t *symbols,
                           unsigned levels);
/** The others are asked by the message that this writes. */
void sources_venue_subscribe(struct mk_buf *message, uint32_t venue, json_t *symbols,
                             unsigned levels);

enum sources_message_kind {
    SOURCES_OTHER,
    SOURCES_MALFORMED,
    SOURCES_TICKER,
    SOURCES_HEARTBEAT,
    SOURCES_ONLINE,
    SOURCES_OFFLINE,
    SOURCES_DENIED,
    SOURCES_SHUTDOWN,
};
/** Its texts are lent from `root`. */
struct sources_message {
    enum sources_message_kind kind;
    struct mk_bytes raw;
    json_t *root;
    const json_t *body; /* the root, without Binance's envelope */
    const char *rule;   /* that the message or its time broke; static */
    struct mk_str symbol, bid, ask, status;
    struct mk_str reason; /* of a refusal */
    bool at_trades;       /* its channel is silent while the book moves without a trade */
    bool sequenced;
    const json_t *sequence;
    uint64_t time_ms;
};
/** raw is borrowed. The caller releases ret->root. */
void sources_message_parse(struct sources_message *ret, uint32_t venue, struct mk_bytes raw);
/** Is it a refusal that names this symbol? */
bool sources_message_blames(const struct sources_message *m, struct mk_str symbol);

/** What one connection knows of one symbol. It starts with the first three fields alone. */
struct sources_ticker {
    struct mk_str symbol;
    uint32_t max_age_ms;
    bool shared; /* the connection has other symbols too */
    mk_u128_d next_sequence;
    uint64_t renewable_until_ms;
    bool paused;
    bool good; /* the last message about the price was a quote */
};
enum sources_verdict_kind {
    SOURCES_QUOTE,
    SOURCES_IGNORED,
    SOURCES_REFUSED,
    SOURCES_RENEWED,
    SOURCES_PAUSED,
    SOURCES_RESUBSCRIBE
};
struct sources_verdict {
    enum sources_verdict_kind kind;
    const char *why; /* NULL for a quote and a renewal; static, except for a pause */
    struct sources_ratio price;
};
struct sources_verdict sources_ticker_judge(struct sources_ticker *t,
                                            const struct sources_message *m, uint64_t now_ms);
const char *sources_verdict_name(enum sources_verdict_kind kind);

/** Captured messages of one connection, with a ticker for each symbol that occurs. The owner sets
 * the first three fields and frees the last two. */
struct sources_capture {
    uint32_t venue, max_age_ms;
    uint8_t scale;
    bool paused;
    struct mk_buf tickers;
    struct mk_arena arena;
};
/** Judges a line {"recv_ts", "raw"}. Gives {"verdict", "why"} or {"verdict", "symbol", "mantissa"};
 * NULL for any other line. */
json_t *sources_capture_judge(struct sources_capture *c, struct mk_bytes line);

#endif /* ORGANISMS_SOURCES_VENUE_H */
