/* exchange.c - what an exchange sends: WebSocket frames with tickers and books, for every venue. */
#include "targets.h"

#include "feed/book.h"
#include "sources/websocket.h"
#include "web/json.h"

#include <string.h>

/* Our parser and jansson's must accept the same texts, apart from their limits. */
static void exchange_compare_parsers(struct mk_bytes text)
{
    struct mk_str trimmed = web_trim(text);
    json_error_t error = {0};
    json_t *ours, *theirs = json_loadb(trimmed.p, trimmed.n,
                                       JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, &error);
    const char *rule = sources_json_parse(&ours, text);

    if (theirs == NULL)
        FUZZ_CHECK(ours == NULL || json_error_code(&error) == json_error_numeric_overflow);
    else if (memchr(text.p, 0, text.n) == NULL) /* jansson overlooks one after a number */
        FUZZ_CHECK(ours != NULL || strstr(rule, "deep") != NULL);
    json_decref(ours);
    json_decref(theirs);
}

static void exchange_message(struct feed_book *book, struct mk_bytes text)
{
    struct sources_ticker ticker = {book->cex->symbol, UINT32_MAX};
    struct mk_arena arena = {0};
    struct sources_message m;
    struct sources_verdict v;
    struct feed_levels bids;
    mk_i128_d price;
    uint64_t ms;

    exchange_compare_parsers(text);
    sources_message_parse(&m, book->cex->venue.tag, text);
    v = sources_ticker_judge(&ticker, &m, 0);
    if (v.kind == SOURCES_QUOTE &&
        sources_mantissa(&price, &v.price, COA_SCALE_MAX, text.n % 2) == NULL)
        FUZZ_CHECK(price >= 1 && price <= SOURCES_PRICE_MAX);
    sources_json_time(&ms, sources_json_pointer(m.root, MK_STR("/time")));
    if ((book->waiting.n > 0 ? feed_book_snapshot(book, text) : feed_book_message(book, &m)) !=
        NULL)
        FUZZ_CHECK(!book->ready);
    bids = feed_book_top(book, &arena).bids;
    for (size_t i = 1; i < bids.n; i++)
        FUZZ_CHECK(bids.v[i].price < bids.v[i - 1].price && bids.v[i].size > 0);
    mk_arena_done(&arena);
    json_decref(m.root);
}

bool fuzz_exchange(const uint8_t *p, size_t n)
{
    const struct feed_market market = {.scale = 2, .size_scale = 2, .levels = 25};
    struct mk_ws_frame masked;
    size_t used = 0;

    for (uint32_t venue = 0; venue < sources_venue_type.n_fields; venue++) {
        const struct sources_cex cex = {{venue}, MK_STR("X")};
        struct feed_book book = {&cex, &market};
        struct mk_ws_frame f;

        for (used = 0; used < n && mk_ws_frame_parse(&f, MK_BYTES(p + used, n - used), n, 0) == 0 &&
                       f.size > 0;
             used += f.size)
            exchange_message(&book, f.payload);
        FUZZ_CHECK(used <= n);
        feed_book_clear(&book);
    }
    if (mk_ws_frame_parse(&masked, MK_BYTES(p, n), n, MK_WS_MASKED) == 0 && masked.size > 0)
        FUZZ_CHECK(masked.size <= n && masked.mask + 4 == masked.payload.p);
    return used == n;
}

void fuzz_make_exchange(struct fuzz_random *r, struct mk_buf *out)
{
    /* Each # becomes a digit. All fit a frame's short length. */
    static const char *const messages[] = {
        "{'u':#,'s':'X','b':'2#.#e-1#','a':2#.##e-1#,'E':#}",
        "{'type':'ticker','product_id':'X','sequence':#,'best_bid':9#,'best_ask':9#,'time':'197#-0#"
        "-01T00:00:0#.#Z'}",
        "{'a\\u004#\\n' : [true, false, null, -0.#E+#, {}, [ ], '\\\\']}",
        "[#,{'b':['9#'],'a':['9#']},'ticker','X']",
        "{'channel':'book','type':'snapshot','data':[{'symbol':'X','bids':[{'price':#,'qty':#}],'"
        "asks':[],'checksum':#}]}",
        "{'type':'snapshot','product_id':'X','lastUpdateId':#,'bids':[[#,#],[#,#],[#,#]],'asks':[["
        "1#,#]]}",
        "{'type':'l2update','product_id':'X','changes':[['buy',#,#],['sell',1#,0]]}",
        "{'e':'depthUpdate','s':'X','U':#,'u':#,'b':[[#,#],[#,0]],'a':[]}",
    };

    for (uint64_t left = 1 + fuzz_below(r, 3); left > 0; left--) {
        const char *p = messages[fuzz_below(r, sizeof messages / sizeof *messages)];

        mk_buf_printf(out, "\x81%c", (int)strlen(p));
        for (; *p != '\0'; p++)
            mk_buf_put_u8(out, *p == '#'    ? (uint8_t)('0' + fuzz_below(r, 10))
                               : *p == '\'' ? '"'
                                            : (uint8_t)*p);
    }
}
