/* test_exchange.c - exchange sources against a scripted server, in virtual time.
 *
 * "dirty N" is input N of lib/sources/test/dirty_inputs.txt. */
#include "unit.h"

#include "sources/link.h"
#include "world.h"

#include <mosaik/base64.h>
#include <mosaik/crypto.h>
#include <string.h>

#define NOW_MS 1700000000000 /* 2023-11-14T22:13:20Z */
#define CONNECTIONS_MAX 16u
#define SETTLE_MS 20u
#define MID 200020

enum { TEXT = 0x81, CLOSE = 0x88, PING = 0x89, PONG = 0x8a };
enum {
    BINANCE = sources_venue_Binance,
    COINBASE = sources_venue_Coinbase,
    KRAKEN = sources_venue_Kraken,
    KRAKEN_V1 = sources_venue_KrakenV1
};

#define BOOK(u, bid, ask) "{'u':" #u ",'s':'X','b':" bid ",'a':" ask "}"
#define GOOD(u) BOOK(u, "'2000.10'", "'2000.30'")
#define OTHER(u) BOOK(u, "99", "101")
#define BID(bid) BOOK(1, bid, "2000.30")
#define TRADE(time)                                                                               \
    "{'type':'ticker','sequence':1,'product_id':'X','best_bid':2000.1,'best_ask':2000.3,'time':'" \
    "2023-11-14T" time "'}"
#define TICKER(bid) "{'channel':'ticker','data':[{'symbol':'X','bid':" bid ",'ask':2000.30}]}"
#define STATUS(word) "{'channel':'status','data':[{'id':13834774380200032777,'system':'" word "'}]}"
#define HEARTBEAT "{'channel':'heartbeat'}"
#define DENIED "{'success':false,'error':'Currency pair not supported'}"

struct connection {
    struct mk_sock *sock;
    struct mk_buf input;
    bool upgraded;
    unsigned pings, pongs, close_code;
    uint8_t last_pong;
};

static struct {
    struct world *w;
    struct mk_listener listener;
    struct connection connections[CONNECTIONS_MAX], *to;
    unsigned n;
    const char *answer; /* instead of a good handshake */
    struct sources_reader reader;
    struct sources_from from[2];
    struct sources_source sources[2], *list[2];
    void *started;
} bed;
static struct sources_source *const source = &bed.sources[0];

static void bed_handshake(struct connection *c)
{
    struct mk_buf key = {0}, answer = {0};
    uint8_t digest[20];

    mk_buf_printf(&key, "%.24s258EAFA5-E914-47DA-95CA-C5AB0DC85B11",
                  (char *)memmem(c->input.p, c->input.n, "Key: ", 5) + 5);
    mk_sha1(digest, mk_buf_bytes(&key));
    mk_buf_put_str(&answer, bed.answer != NULL
                                ? bed.answer
                                : "HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: "
                                  "WebSocket\r\nSec-WebSocket-Accept: ");
    mk_base64_put(&answer, MK_BYTES(digest, sizeof digest));
    mk_buf_put_str(&answer, "\r\n\r\n");
    mk_sock_write(c->sock, answer.p, answer.n);
    mk_buf_done(&key);
    mk_buf_done(&answer);
    mk_buf_clear(&c->input);
    c->upgraded = true;
}

/* The client's frames are short here: two bytes, the mask, the payload. */
static void bed_read(struct mk_sock *s, const uint8_t *p, size_t n)
{
    struct connection *c = s->owner;

    mk_buf_put(&c->input, p, n);
    if (!c->upgraded && memmem(c->input.p, c->input.n, "\r\n\r\n", 4) != NULL)
        bed_handshake(c);
    while (c->upgraded && c->input.n >= 6 && c->input.n >= 6u + (c->input.p[1] & 0x7f)) {
        const uint8_t *f = c->input.p;

        c->pings += f[0] == PING;
        c->pongs += f[0] == PONG;
        if (f[0] == PONG)
            c->last_pong = f[6] ^ f[2];
        if (f[0] == CLOSE)
            c->close_code = (f[6] ^ f[2]) << 8 | (f[7] ^ f[3]);
        mk_buf_drop_front(&c->input, 6u + (f[1] & 0x7f));
    }
}

static void bed_ended(struct mk_sock *s, int status)
{
    (void)s, (void)status;
}

static void bed_accept(struct mk_listener *l, struct mk_sock *s)
{
    static const struct mk_sock_cbs cbs = {.read = bed_read, .end = bed_ended};

    (void)l;
    assert_true(bed.n < CONNECTIONS_MAX);
    s->owner = bed.to = &bed.connections[bed.n++];
    s->cbs = &cbs;
    bed.to->sock = s;
}

static int bed_close(void **state)
{
    (void)state;
    if (bed.w == NULL)
        return 0;
    sources_cex_kind.stop(bed.started);
    for (unsigned i = 0; i < bed.n; i++) {
        mk_sock_close(bed.connections[i].sock);
        mk_buf_done(&bed.connections[i].input);
    }
    mk_listener_close(&bed.listener);
    mk_buf_done(&source->raw);
    world_free(bed.w);
    memset(&bed, 0, sizeof bed);
    return 0;
}

/* The symbols are X and Y. Nothing is dialed until the world runs. */
static void bed_prepare(uint32_t venue, size_t n_symbols)
{
    bed_close(NULL);
    bed.w = world_new(1);
    bed.listener.accept = bed_accept;
    assert_int_equal(mk_listen(world_node(bed.w, 1), &bed.listener, "n1:80", NULL), 0);
    bed.reader.env = world_node(bed.w, 0);
    world_clock_jump(bed.w, 0, NOW_MS - (int64_t)mk_wall_ms(bed.reader.env));
    for (size_t i = 0; i < n_symbols; i++) {
        bed.from[i].u.cex = (struct sources_cex){{venue}, {&"XY"[i], 1}, {MK_STR("ws://n1/")}};
        bed.sources[i] = (struct sources_source){&bed.reader, &bed.from[i], 5000, 2};
        bed.list[i] = &bed.sources[i];
    }
    sources_cex_kind.start(&bed.started, bed.list, n_symbols, NULL);
}

static void bed_open(uint32_t venue)
{
    bed_prepare(venue, 1);
    world_run(bed.w, SETTLE_MS);
}

/* Single quotes become double quotes. With pause_ms, each byte travels alone. */
static void bed_frame(uint8_t head, const char *p, size_t n, unsigned pause_ms)
{
    struct mk_buf f = {0};

    mk_buf_put_u8(&f, head);
    mk_buf_put_u8(&f, n < 126 ? (uint8_t)n : 127);
    if (n >= 126)
        mk_buf_put_u64le(&f, __builtin_bswap64(n));
    for (size_t i = 0; i < n; i++)
        mk_buf_put_u8(&f, p[i] == '\'' ? '"' : (uint8_t)p[i]);
    for (size_t at = 0, step = pause_ms > 0 ? 1 : f.n; at < f.n; at += step) {
        mk_sock_write(bed.to->sock, f.p + at, step);
        world_run(bed.w, pause_ms);
    }
    mk_buf_done(&f);
}

static void bed_say(const char *text)
{
    bed_frame(TEXT, text, strlen(text), 0);
    world_run(bed.w, SETTLE_MS);
}

/* What a round would observe; 0 without a fresh quote. */
static uint64_t bed_price(void)
{
    return sources_check_age(source, sources_now_ms(&bed.reader)) ? (uint64_t)source->price : 0;
}

static void bed_expect_dial(uint64_t after_ms, uint64_t before_ms)
{
    unsigned n = bed.n;

    world_run(bed.w, after_ms);
    assert_int_equal(bed.n, n);
    for (; bed.n == n && after_ms < before_ms; after_ms += SETTLE_MS)
        world_run(bed.w, SETTLE_MS);
    assert_int_equal(bed.n, n + 1);
    world_run(bed.w, SETTLE_MS);
}

/* --- messages --- */

static const struct message_case {
    const char *name;
    uint32_t venue;
    const char *messages[3];
    uint64_t price;
    const char *refused;
} message_cases[] = {
    {"dirty 1: crossed", BINANCE, {BID("2000.40")}, 0, "crossed"},
    {"dirty 1: locked", BINANCE, {GOOD(0), BID("2000.30")}, MID, "crossed"},
    {"dirty 2", BINANCE, {BID("'0.00000000'")}, 0, "a side is empty"},
    {"dirty 3", BINANCE, {BOOK(1, "0.079", "100000")}, 0, "wider than a tenth"},
    {"a spread of exactly a tenth", BINANCE, {BOOK(1, "100", "110")}, 10500},
    {"dirty 4", COINBASE, {"{'type':'ticker','product_id':'X','price':'0'}"}, 0, "sequence"},
    {"dirty 5", BINANCE, {BID("'2.0001e3'")}, MID},
    {"dirty 6: 1e1000", BINANCE, {BID("'1e1000'")}, 0, "plain decimal"},
    {"dirty 6: hex", BINANCE, {BID("'0x10'")}, 0, "plain decimal"},
    {"dirty 6: comma", BINANCE, {BID("'1,000.5'")}, 0, "plain decimal"},
    {"dirty 6: blank", BINANCE, {BID("' 1'")}, 0, "plain decimal"},
    {"dirty 6: plus", BINANCE, {BID("'+1'")}, 0, "plain decimal"},
    {"dirty 6: point", BINANCE, {BID("'.5'")}, 0, "plain decimal"},
    {"dirty 7", BINANCE, {BID("2000.10")}, MID},
    {"dirty 8: NaN", BINANCE, {BID("NaN")}, 0, "NaN"},
    {"dirty 8: null", BINANCE, {BID("null")}, 0, "plain decimal"},
    {"dirty 8: empty", BINANCE, {BID("''")}, 0, "plain decimal"},
    {"dirty 8: negative", BINANCE, {BID("'-2000'")}, 0, "plain decimal"},
    {"dirty 9", KRAKEN, {STATUS("online"), TICKER("2000.10")}, MID},
    {"dirty 10: 39 digits", BINANCE, {BID("2000.10000000000000000000000000000000000")}, 0, "range"},
    {"dirty 10: rounded once", BINANCE, {BOOK(1, "1.0040", "1.0059")}, 100},
    {"dirty 11", BINANCE, {GOOD(5), OTHER(5), OTHER(4)}, MID},
    {"dirty 12", BINANCE, {BOOK(9, "2", "1"), GOOD(8)}, 0, "crossed"},
    {"dirty 13", BINANCE, {OTHER(1), GOOD(1000001)}, MID},
    {"dirty 16", BINANCE, {"{'u':1,'s':'Y','s':'X','b':99,'a':101}"}, 0, "twice"},
    {"dirty 19: Coinbase",
     COINBASE,
     {"{'type':'last_match','product_id':'X'}", "{'type':'subscriptions'}"}},
    {"dirty 19: Binance", BINANCE, {"{'e':'24hrTicker','u':1,'s':'X','b':99,'a':101}"}},
    {"dirty 20", BINANCE, {"{'e':'novel'}", BID("2000.10,'new':[{}]")}, MID},
    {"a recent trade", COINBASE, {TRADE("22:13:19.5Z")}, MID},
    {"dirty 21", COINBASE, {TRADE("20:13:20Z")}, 0, "too old"},
    {"dirty 22: ahead", COINBASE, {TRADE("23:13:20Z")}, 0, "future"},
    {"dirty 22: offset", COINBASE, {TRADE("23:13:20+01:00")}, 0, "UTC"},
    {"dirty 23", KRAKEN, {TICKER("2000.10"), STATUS("maintenance"), TICKER("2000.10")}},
    {"dirty 24: in maintenance", KRAKEN, {TICKER("2000.10"), STATUS("maintenance"), HEARTBEAT}},
    {"dirty 27", BINANCE, {"{'u':1,'s':'X','b':'20", GOOD(2)}, MID, "malformed"},
    {"dirty 50: zero", BINANCE, {BOOK(1, "0.00100", "0.00101")}, 0, "range"},
    {"dirty 50: large", BINANCE, {BOOK(1, "100000000e20", "100000001e20")}, 0, "range"},
    {"a number as a key", BINANCE, {BID("2000.10,1:2")}, 0, "malformed"},
    {"33 levels deep", BINANCE, {"[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[["}, 0, "deep"},
};

static void test_messages(void **state)
{
    const struct message_case *c = *state;

    bed_open(c->venue);
    for (size_t i = 0; i < 3 && c->messages[i] != NULL; i++)
        bed_say(c->messages[i]);
    assert_int_equal(bed_price(), c->price);
    assert_int_equal(bed.reader.refused[0].count, c->refused != NULL);
    assert_true(c->refused == NULL || strstr(bed.reader.refused[0].rule, c->refused) != NULL);
    assert_int_equal(bed.to->close_code, 0);
}

static void dirty_15_another_symbol_leaves_the_quote_to_age(void **state)
{
    (void)state;
    bed_open(BINANCE);
    bed_say(GOOD(1));
    world_run(bed.w, 4900);
    bed_say("{'u':2,'s':'x','b':99,'a':101}");
    assert_true(bed_price() == MID && bed.reader.ignored == 1);
    world_run(bed.w, 200);
    assert_true(bed_price() == 0 && source->state == SOURCES_STALE);
}

static void dirty_24_heartbeats_renew_only_a_good_quote(void **state)
{
    (void)state;
    bed_open(KRAKEN);
    for (int good = 1; good >= 0; good--) {
        bed_say(good ? TICKER("2000.10") : TICKER("0"));
        world_run(bed.w, 6000);
        bed_say(HEARTBEAT);
        assert_int_equal(bed_price(), good ? MID : 0);
    }
}

static void heartbeats_do_not_vouch_for_a_price_that_may_have_moved(void **state)
{
    static const struct {
        uint32_t venue;
        size_t symbols;
        const char *quote, *heartbeat;
        unsigned fresh_s;
    } cases[] = {
        {KRAKEN, 1, TICKER("2000.10"), HEARTBEAT, 63},
        {KRAKEN, 2, TICKER("2000.10"), HEARTBEAT, 5},
        {KRAKEN_V1, 1, "[1,['2000.1','2000.3','1700000000.01','1','1'],'spread','X']",
         "{'event':'heartbeat'}", 63},
        {KRAKEN_V1, 1, "[1,{'b':['2000.1'],'a':['2000.3']},'ticker','X']", "{'event':'heartbeat'}",
         5},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        unsigned s = 0;

        bed_prepare(cases[i].venue, cases[i].symbols);
        world_run(bed.w, SETTLE_MS);
        for (bed_say(cases[i].quote); s < 100 && bed_price() == MID; s++) {
            world_run(bed.w, 1000 - SETTLE_MS);
            bed_say(cases[i].heartbeat);
        }
        assert_in_range(s, cases[i].fresh_s, cases[i].fresh_s + 2);
    }
}

static void dirty_49_a_clock_set_back(void **state)
{
    (void)state;
    for (int running = 0; running < 2; running++) {
        bed_open(COINBASE);
        if (running)
            sources_now_ms(&bed.reader);
        world_clock_jump(bed.w, 0, -3600000);
        bed_say(TRADE("22:13:20Z"));
        assert_int_equal(bed_price(), running ? MID : 0);
        world_run(bed.w, 6000);
        assert_int_equal(bed_price(), 0);
    }
}

/* Reads the reader's clock each second for so long, and returns how far it then is from the wall.
 */
static int64_t clock_error_after(struct world *w, struct sources_reader *r, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        sources_now_ms(r);
        world_run(w, 1000);
    }
    return (int64_t)(sources_now_ms(r) - mk_wall_ms(r->env));
}

static void a_clock_that_is_corrected_is_followed(void **state)
{
    struct world *w = world_new(1);
    struct sources_reader r = {.env = world_node(w, 0)};

    (void)state;
    assert_int_equal(clock_error_after(w, &r, 700), 0);
    world_clock_jump(w, 0, -3600000); /* it was ahead from the start */
    assert_true(clock_error_after(w, &r, 5) > 3590000);
    assert_int_equal(clock_error_after(w, &r, 10), 0);
    world_clock_jump(w, 0, 3600000); /* that was the mistake */
    assert_int_equal(clock_error_after(w, &r, 15), 0);
    assert_int_equal(clock_error_after(w, &r, 700), 0);
    world_clock_jump(w, 0, 3600000); /* ticks of that time could never be taken back */
    assert_true(clock_error_after(w, &r, 60) < -3590000);
    world_free(w);
}

/* --- frames --- */

static void dirty_28_29_split_frames_and_fragments(void **state)
{
    static const char text[] = GOOD(2);

    (void)state;
    bed_open(BINANCE);
    bed_frame(TEXT, OTHER(1), strlen(OTHER(1)), SETTLE_MS);
    assert_int_equal(bed.reader.quotes, 1);
    for (size_t i = 0; text[i] != '\0'; i++) {
        bed_frame(i == 0 ? 0x01 : text[i + 1] == '\0' ? 0x80 : 0, &text[i], 1, 0);
        bed_frame(PING, "p", 1, 0);
    }
    world_run(bed.w, SETTLE_MS);
    assert_true(bed.reader.quotes == 2 && bed_price() == MID && bed.to->pongs > 0);
}

static void dirty_30_31_32_34_bad_frames_close_with_their_code(void **state)
{
    static const struct {
        struct mk_str bytes;
        unsigned code;
    } cases[] = {
        {MK_STR_INIT("\x81\x7f\0\0\0\0\0\x10\0\x01"), 1009},
        {MK_STR_INIT("\x01\x01x\x80\x7f\0\0\0\0\0\x10\0\0"), 1009}, /* in two fragments */
        {MK_STR_INIT("\x81\x7f\0\0\0\0\0\x10\0\0"), 0},             /* exactly 1 MiB */
        {MK_STR_INIT("\xc1\x01x"), 1002},
        {MK_STR_INIT("\x81\x81maskx"), 1002},
        {MK_STR_INIT("\x82\x01x"), 1003},
        {MK_STR_INIT("\x81\x01\xff"), 1007},
        {MK_STR_INIT("\x89\x7e\0\x7e"), 1002},
        {MK_STR_INIT("\x88\x02\x03\xed"), 1002},   /* 1005 is never sent */
        {MK_STR_INIT("\x88\x02\x03\xf3"), 1011},   /* the server's status is repeated */
        {MK_STR_INIT("\x80\x01x"), 1002},          /* continues nothing */
        {MK_STR_INIT("\x01\x01x\x81\x01x"), 1002}, /* interrupts a message */
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        bed_open(BINANCE);
        bed_say(GOOD(1));
        mk_sock_write(bed.to->sock, cases[i].bytes.p, cases[i].bytes.n);
        world_run(bed.w, SETTLE_MS);
        assert_int_equal(bed.to->close_code, cases[i].code);
        assert_int_equal(source->state, cases[i].code != 0 ? SOURCES_CONNECTING : SOURCES_FRESH);
    }
}

static void dirty_33_a_flood_of_pings(void **state)
{
    (void)state;
    bed_open(BINANCE);
    for (unsigned ms = 1; ms <= 1900; ms++) {
        bed_frame(PING, ms < 1900 ? "a" : "z", 1, 0);
        world_run(bed.w, 1);
    }
    bed_say(GOOD(1));
    world_run(bed.w, 1000);
    assert_true(bed.to->pongs == 5 && bed.to->last_pong == 'z' && bed_price() == MID);
}

/* --- connections --- */

static void bed_refuse(const char *answer, const char *why)
{
    bed_prepare(BINANCE, 1);
    bed.answer = answer;
    world_run(bed.w, SETTLE_MS);
    assert_true(source->state == SOURCES_CONNECTING && strstr(source->why.text, why) != NULL);
}

static void dirty_25_refusals_wait_a_minute(void **state)
{
    (void)state;
    bed_refuse("HTTP/1.1 429 No\r\nX: ", "429");
    bed_expect_dial(59000, 61000);
    bed_refuse("HTTP/1.1 418 No\r\nX: ", "418");
    bed_expect_dial(59000, 61000);
    bed_open(KRAKEN);
    bed_say(DENIED);
    bed_expect_dial(59000, 61000);
}

static void a_refused_symbol_spares_the_others(void **state)
{
    (void)state;
    bed_prepare(KRAKEN, 2);
    world_run(bed.w, SETTLE_MS);
    bed_say(DENIED);
    bed_say(TICKER("2000.10"));
    assert_true(bed.n == 1 && bed_price() == MID);
    assert_string_equal(bed.sources[1].why.text, SOURCES_DENIED_TEXT);
}

/* The products of each message that is due, as "[A,B][C]". */
static void assert_asks(struct sources_subscription *s, const char *heard, const char *wanted)
{
    struct mk_buf all = {0}, one = {0};
    struct sources_message m;

    sources_message_parse(&m, COINBASE, mk_str_bytes(mk_str_of(heard)));
    sources_subscription_hear(s, &m);
    json_decref(m.root);
    for (sources_subscription_next(s, &one); one.n > 0; sources_subscription_next(s, &one)) {
        for (const char *p = strchr(mk_buf_text(&one), '['); p[-1] != ']'; p++)
            mk_buf_put(&all, p, *p != '"');
        mk_buf_clear(&one);
    }
    assert_string_equal(mk_buf_text(&all), wanted);
    mk_buf_done(&all);
    mk_buf_done(&one);
}

static void coinbase_is_asked_apart_for_what_it_refuses(void **state)
{
    static const char named[] = "{\"type\":\"error\",\"reason\":\"A-BC is delisted\"}",
                      unnamed[] = "{\"type\":\"error\"}";
    struct sources_subscription s;

    (void)state;
    sources_subscription_init(&s, COINBASE, json_pack("[sss]", "A-B", "A-BC", "BC"), 0);
    assert_asks(&s, "{}", "[A-B,A-BC,BC]");
    assert_asks(&s, named, "[A-B,BC][A-BC]");
    assert_asks(&s, named, "");
    sources_subscription_restart(&s);
    assert_asks(&s, "{}", "[A-B,BC][A-BC]");
    assert_asks(&s, "{\"type\":\"ticker\",\"product_id\":\"A-BC\"}", "");
    assert_asks(&s, unnamed, "");
    sources_subscription_restart(&s);
    assert_asks(&s, "{}", "[A-B,BC,A-BC]");
    assert_asks(&s, unnamed, "[A-B][BC][A-BC]");
    assert_asks(&s, unnamed, "");
    sources_subscription_done(&s);
}

static void dirty_14_26_40_the_new_connection_comes_first(void **state)
{
    (void)state;
    bed_open(BINANCE);
    bed_say(OTHER(100));
    bed_say("{'e':'serverShutdown'}");
    bed_say(GOOD(101));
    bed_expect_dial(0, 1000);
    assert_int_equal(bed.connections[0].close_code, 1000);
    bed.to = &bed.connections[0];
    bed_say(OTHER(102));
    assert_int_equal(bed_price(), MID);
    bed.to = &bed.connections[1];
    bed_say(OTHER(1));
    bed_frame(CLOSE, "\x03\xe9", 2, 0);
    bed_expect_dial(0, 1000);
    assert_int_equal(bed_price(), 10000);
    for (unsigned s = 20; s < (23 * 60 + 50) * 60; s += 20) {
        bed_say(GOOD(1));
        world_run(bed.w, 20000 - SETTLE_MS);
    }
    bed_say(GOOD(2));
    assert_int_equal(bed.n, 3);
    bed_expect_dial(19000, 21000);
    assert_int_not_equal(source->state, SOURCES_CONNECTING);
}

static void dirty_35_bad_handshakes_back_off(void **state)
{
    (void)state;
    bed_refuse(
        "HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: x",
        "accept");
    bed_refuse("HTTP/1.1 302 Found\r\nLocation: ws://n1/", "302");
    for (unsigned i = 0; i < 9; i++) {
        uint64_t pause_ms = i < 6 ? 1000u << i : 60000;

        bed_expect_dial(pause_ms / 2 - 2 * SETTLE_MS, pause_ms * 3 / 2);
    }
}

static void dirty_36_silence(void **state)
{
    (void)state;
    bed_open(BINANCE);
    bed_expect_dial(10000, 12000); /* no first quote */
    bed_say(GOOD(1));
    world_run(bed.w, 29000);
    assert_int_equal(bed.to->pings, 0);
    world_run(bed.w, 2000);
    assert_int_equal(bed.to->pings, 1);
    bed_expect_dial(9000, 11000);
    assert_int_equal(source->state, SOURCES_CONNECTING);
}

static void maintenance_is_retried_after_five_seconds(void **state)
{
    (void)state;
    bed_open(KRAKEN);
    bed_say(STATUS("maintenance"));
    world_run(bed.w, 20000);
    assert_int_equal(source->state, SOURCES_STALE);
    bed_frame(CLOSE, "", 0, 0);
    bed_expect_dial(4900, 5100);
}

int main(void)
{
    static const struct CMUnitTest scripts[] = {
        cmocka_unit_test(dirty_15_another_symbol_leaves_the_quote_to_age),
        cmocka_unit_test(dirty_24_heartbeats_renew_only_a_good_quote),
        cmocka_unit_test(heartbeats_do_not_vouch_for_a_price_that_may_have_moved),
        cmocka_unit_test(coinbase_is_asked_apart_for_what_it_refuses),
        cmocka_unit_test(dirty_49_a_clock_set_back),
        cmocka_unit_test(a_clock_that_is_corrected_is_followed),
        cmocka_unit_test(dirty_28_29_split_frames_and_fragments),
        cmocka_unit_test(dirty_30_31_32_34_bad_frames_close_with_their_code),
        cmocka_unit_test(dirty_33_a_flood_of_pings),
        cmocka_unit_test(dirty_25_refusals_wait_a_minute),
        cmocka_unit_test(a_refused_symbol_spares_the_others),
        cmocka_unit_test(dirty_14_26_40_the_new_connection_comes_first),
        cmocka_unit_test(dirty_35_bad_handshakes_back_off),
        cmocka_unit_test(dirty_36_silence),
        cmocka_unit_test(maintenance_is_retried_after_five_seconds),
    };
    enum { CASES = sizeof message_cases / sizeof *message_cases };
    struct CMUnitTest tests[CASES + sizeof scripts / sizeof *scripts];

    for (size_t i = 0; i < CASES; i++)
        tests[i] = (struct CMUnitTest){message_cases[i].name, test_messages,
                                       .initial_state = (void *)&message_cases[i]};
    memcpy(tests + CASES, scripts, sizeof scripts);
    return cmocka_run_group_tests(tests, NULL, bed_close);
}
