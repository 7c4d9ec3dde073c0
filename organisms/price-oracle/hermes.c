/* hermes.c - `oracle serve`: verified ticks behind the HTTP API of Pyth's Hermes. */
#include "price-oracle/history.h"

#include "evm/evm.h"
#include "sources/websocket_server.h"
#include "web/http.h"

#include <mosaik/http_guard.h>
#include <mosaik/base64.h>
#include <mosaik/loop.h>
#include <string.h>

#define UPDATES_PATH "/v2/updates/price/"
#define STREAMS_MAX 256u
#define SOCKET_MESSAGE_MAX (100u << 10)
#define READY_AGE_MS 30000u
#define READY_INTERVALS 3u /* between ticks, for an oracle that is slower than that */
#define ANY_ORIGIN WEB_FIELD("Access-Control-Allow-Origin", "*")
#define KEEP_ALIVE_NS (15 * MK_S)

struct hermes_pair {
    struct hermes *server;
    char id[MK_ID_HEX];
    struct mk_surface_spec spec;
    struct mk_evidence_surface surface;
    struct mk_evidence_feed *feed;
    struct price_oracle_history history;
    uint64_t streamed_ms;
};

struct hermes_request {
    struct mk_http_asked *asked;
    struct hermes_pair *pairs[MK_SURFACES_MAX]; /* in the order asked for, each once */
    size_t n;
    bool base64, unparsed, has_unknown, ignores_unknown, other_assets;
    const char *search, *error;
};

/** A client of /ws. */
struct hermes_socket {
    struct sources_websocket_peer peer;
    struct hermes *server;
    struct hermes_wish {
        bool subscribed, verbose, binary;
    } wishes[MK_SURFACES_MAX]; /* for each pair */
};

struct hermes {
    struct coa_tool *tool;
    struct mk_bond *bond;
    struct mk_http_server http;
    struct mk_timer keep_alive;
    struct hermes_pair pairs[MK_SURFACES_MAX];
    struct hermes_request streams[STREAMS_MAX];
    struct hermes_socket sockets[STREAMS_MAX]; /* free without peer.asked */
    size_t n_pairs, n_streams, n_sockets;
    int status;
};

/* --- answers --- */

static void hermes_answer_text(struct mk_http_asked *a, unsigned status, const char *text)
{
    web_answer(a, status, "text/plain; charset=utf-8", text, ANY_ORIGIN);
}

/* A refusal whose field says what would be accepted. */
static void hermes_refuse(struct mk_http_asked *a, unsigned status, const char *text,
                          const struct mk_http_field *advice)
{
    const struct mk_http_field fields[] = {
        *ANY_ORIGIN, *advice, *WEB_FIELD("Content-Type", "text/plain; charset=utf-8"),
        *WEB_FIELD("X-Content-Type-Options", "nosniff"), *WEB_FIELD("Cache-Control", "no-store")};

    mk_http_answer(a,
                   &(struct mk_http_message){status, .fields = fields, .n_fields = MK_COUNT(fields),
                                             .body = mk_str_bytes(mk_str_of(text))},
                   /* more= */ false);
}

static void hermes_answer_preflight(struct mk_http_asked *a)
{
    const struct mk_http_field fields[] = {*ANY_ORIGIN,
                                           *WEB_FIELD("Access-Control-Allow-Methods", "GET"),
                                           *WEB_FIELD("Access-Control-Allow-Headers", "*")};

    mk_http_answer(a,
                   &(struct mk_http_message){204, .fields = fields, .n_fields = MK_COUNT(fields)},
                   /* more= */ false);
}

/* One pair is enough: a delisted one must not take the server out of its load balancer. */
static void hermes_answer_ready(const struct hermes *h, struct mk_http_asked *a)
{
    bool ready = false;

    for (size_t i = 0; i < h->n_pairs && !ready; i++) {
        const struct price_oracle_past *p = h->pairs[i].history.latest;
        uint64_t interval_ms;

        if (p == NULL)
            continue;
        interval_ms = p->previous_ms > 0 ? mk_sub_sat(p->tick.timestamp_ms, p->previous_ms) : 0;
        ready = mk_sub_sat(mk_wall_ms(h->tool->loop), p->tick.timestamp_ms) <=
                mk_max(READY_AGE_MS, READY_INTERVALS * interval_ms);
    }
    hermes_answer_text(a, ready ? 200 : 503, ready ? "OK" : "There is no recent tick.\n");
}

json_t *price_oracle_hermes_price(mk_i128_d price, mk_i128_d confidence, unsigned scale)
{
    int exponent = -(int)scale;
    mk_i128_d unit = 1;

    for (; (price + unit / 2) / unit > INT64_MAX || (confidence + unit - 1) / unit > UINT64_MAX;
         exponent++)
        unit *= 10;
    return json_pack("{so so si}", "price", sources_json_mantissa((price + unit / 2) / unit),
                     "conf", sources_json_mantissa((confidence + unit - 1) / unit), "expo",
                     exponent);
}

static json_t *hermes_dated_price(mk_i128_d price, mk_i128_d confidence, const struct price_tick *t)
{
    json_t *o = price_oracle_hermes_price(price, confidence, t->price.scale);

    web_set_number(o, "publish_time", t->timestamp_ms / 1000);
    return o;
}

static json_t *hermes_update_new(const struct hermes_request *r)
{
    return json_pack("{s{ss s[]} so*}", "binary", "encoding", r->base64 ? "base64" : "hex", "data",
                     "parsed", r->unparsed ? NULL : json_array());
}

static json_t *hermes_feed_new(const struct hermes_pair *pair, const struct price_oracle_past *p,
                               bool with_metadata)
{
    const struct price_tick *t = &p->tick;
    json_t *feed =
        json_pack("{ss so sb so}", "id", pair->id, "price",
                  hermes_dated_price(t->price.mantissa, t->confidence.mantissa, t), "stale",
                  t->stale, "ema_price", hermes_dated_price(p->mean_price, p->mean_confidence, t));

    if (with_metadata)
        json_object_set_new(feed, "metadata",
                            json_pack("{sI so?}", "slot", (json_int_t)t->seq, "prev_publish_time",
                                      p->previous_ms > 0
                                          ? json_integer((json_int_t)(p->previous_ms / 1000))
                                          : NULL));
    return feed;
}

static void hermes_update_add(json_t *update, const struct hermes_request *r,
                              const struct hermes_pair *pair, const struct price_oracle_past *p,
                              struct mk_bytes proof)
{
    struct mk_buf text = {0};

    if (r->base64)
        mk_base64_put(&text, proof);
    else
        mk_buf_put_hex(&text, proof.p, proof.n);
    json_array_append_new(json_object_get(json_object_get(update, "binary"), "data"),
                          web_json_string(&text));
    if (!r->unparsed)
        json_array_append_new(json_object_get(update, "parsed"),
                              hermes_feed_new(pair, p, /* with_metadata= */ true));
}

/* unix_s NULL: the latest. */
static void hermes_answer_prices(const struct hermes_request *r, const uint64_t *unix_s)
{
    json_t *update = hermes_update_new(r);

    for (size_t i = 0; i < r->n; i++) {
        const struct price_oracle_history *h = &r->pairs[i]->history;
        const struct price_oracle_past *p =
            unix_s != NULL ? price_oracle_history_at(h, *unix_s) : h->latest;
        struct mk_buf proof = {0};

        if (p == NULL) {
            json_decref(update);
            hermes_answer_text(r->asked, 404,
                               unix_s != NULL ? "No tick of that time is kept.\n"
                                              : "There is no tick yet.\n");
            return;
        }
        price_oracle_history_prove(&proof, p);
        hermes_update_add(update, r, r->pairs[i], p, mk_buf_bytes(&proof));
        mk_buf_done(&proof);
    }
    web_answer_json(r->asked, 200, update, ANY_ORIGIN);
}

static void hermes_answer_feeds(const struct hermes *h, const struct hermes_request *r)
{
    json_t *feeds = json_array();

    for (const struct hermes_pair *p = h->pairs; p < h->pairs + h->n_pairs && !r->other_assets;
         p++) {
        const char *name = p->spec.name, *slash = strchr(name, '/');

        if (strcasestr(name, r->search) != NULL)
            json_array_append_new(feeds,
                                  json_pack("{ss s{ss ss% ss ss+ ss}}", "id", p->id, "attributes",
                                            "asset_type", "Crypto", "base", name,
                                            (size_t)(slash - name), "quote_currency", slash + 1,
                                            "symbol", "Crypto.", name, "display_symbol", name));
    }
    web_answer_json(r->asked, 200, feeds, ANY_ORIGIN);
}

/* --- requests --- */

static bool hermes_wants(const struct hermes_request *r, const struct hermes_pair *p)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->pairs[i] == p)
            return true;
    return false;
}

static void hermes_read_id(struct hermes *h, struct hermes_request *r, struct mk_str text)
{
    struct mk_id id;
    size_t i = 0;

    if (evm_unhex_exact(id.b, sizeof id.b, text) != 0) {
        r->error = "A price id has 64 hex digits.\n";
        return;
    }
    while (i < h->n_pairs && strcmp(h->pairs[i].id, MK_HEX(&id)) != 0)
        i++;
    if (i == h->n_pairs)
        r->has_unknown = true;
    else if (!hermes_wants(r, &h->pairs[i]))
        r->pairs[r->n++] = &h->pairs[i];
}

static void hermes_read_parameter(struct hermes *h, struct hermes_request *r, struct mk_str name,
                                  struct mk_str value)
{
    if (mk_str_is(name, "ids[]") || mk_str_is(name, "ids"))
        hermes_read_id(h, r, value);
    else if (mk_str_is(name, "encoding") && mk_str_is(value, "base64"))
        r->base64 = true;
    else if (mk_str_is(name, "encoding") && !mk_str_is(value, "hex"))
        r->error = "The encoding is hex or base64.\n";
    else if (mk_str_is(name, "parsed"))
        r->unparsed = mk_str_is(value, "false");
    else if (mk_str_is(name, "ignore_invalid_price_ids"))
        r->ignores_unknown = mk_str_is(value, "true");
    else if (mk_str_is(name, "asset_type"))
        r->other_assets = strcasecmp(value.p, "crypto") != 0;
    else if (mk_str_is(name, "query"))
        r->search = value.p;
}

/* Takes the text before one of these characters, with its %XX decoded; terminated. */
static struct mk_str hermes_take(const char **p, const char *until, struct mk_arena *a)
{
    struct mk_http_message part = {.target = {*p, strcspn(*p, until)}};

    *p += part.target.n;
    return mk_arena_str(a, mk_http_path(&part, a));
}

static void hermes_route_update(struct hermes *h, const struct hermes_request *r,
                                struct mk_str which)
{
    uint64_t unix_s;

    if (r->has_unknown && (!r->ignores_unknown || r->n == 0)) {
        hermes_answer_text(r->asked, 404, "A price id is unknown; /v2/price_feeds lists them.\n");
    } else if (r->n == 0) {
        hermes_answer_text(r->asked, 400, "Name the prices with ids[]=ID.\n");
    } else if (mk_str_is(which, "latest")) {
        hermes_answer_prices(r, NULL);
    } else if (mk_str_u64(&unix_s, which, UINT64_MAX) == 0) {
        hermes_answer_prices(r, &unix_s);
    } else if (!mk_str_is(which, "stream")) {
        hermes_answer_text(r->asked, 400, "Ask for latest, stream, or a time in unix seconds.\n");
    } else if (h->n_streams + h->n_sockets == STREAMS_MAX) {
        hermes_answer_text(r->asked, 503, "Too many streams are open.\n");
    } else {
        h->streams[h->n_streams++] = *r;
        web_answer(r->asked, 200, WEB_EVENTS, "", ANY_ORIGIN);
    }
}

/* --- WebSocket --- */

static void hermes_socket_send(struct hermes_socket *s, json_t *taken)
{
    struct mk_buf text = {0};

    web_put(&text, taken);
    sources_websocket_peer_send(&s->peer, mk_buf_bytes(&text));
    mk_buf_done(&text);
}

/* Returns NULL, or why it changes nothing. */
static const char *hermes_socket_obey(struct hermes_socket *s, const json_t *message)
{
    const json_t *ids = json_object_get(message, "ids");
    const struct hermes_wish wish = {web_is(message, "type", "subscribe"),
                                     json_is_true(json_object_get(message, "verbose")),
                                     json_is_true(json_object_get(message, "binary"))};
    struct hermes_request r = {0};

    if (!json_is_array(ids) || !(wish.subscribed || web_is(message, "type", "unsubscribe")))
        return "Send the type subscribe or unsubscribe, and a list of ids.";
    for (size_t i = 0; i < json_array_size(ids); i++)
        hermes_read_id(s->server, &r, web_str(json_array_get(ids, i)));
    if (r.error != NULL)
        return r.error;
    if (r.has_unknown && wish.subscribed &&
        !json_is_true(json_object_get(message, "ignore_invalid_price_ids")))
        return "A price id is not found; /v2/price_feeds lists them.";
    for (size_t i = 0; i < r.n; i++)
        s->wishes[r.pairs[i] - s->server->pairs] = wish;
    return NULL;
}

static void hermes_socket_message(struct sources_websocket_peer *peer, struct mk_bytes text)
{
    struct hermes_socket *s = mk_container_of(peer, struct hermes_socket, peer);
    json_t *message;
    const char *error = sources_json_parse(&message, text);

    if (error == NULL)
        error = hermes_socket_obey(s, message);
    hermes_socket_send(s, json_pack("{ss ss ss*}", "type", "response", "status",
                                    error != NULL ? "error" : "success", "error", error));
    json_decref(message);
}

static void hermes_socket_closed(struct sources_websocket_peer *peer)
{
    mk_container_of(peer, struct hermes_socket, peer)->server->n_sockets--;
}

static void hermes_socket_open(struct hermes *h, struct mk_http_asked *a,
                               const struct mk_http_message *m)
{
    struct hermes_socket *s = h->sockets;

    if (h->n_streams + h->n_sockets == STREAMS_MAX) {
        hermes_answer_text(a, 503, "Too many streams are open.\n");
        return;
    }
    while (s->peer.asked != NULL)
        s++;
    *s = (struct hermes_socket){{SOCKET_MESSAGE_MAX, hermes_socket_message, hermes_socket_closed},
                                h};
    if (sources_websocket_peer_accept(&s->peer, a, m))
        h->n_sockets++;
    else
        hermes_refuse(a, 400, "Open a WebSocket here.\n", WEB_FIELD("Sec-WebSocket-Version", "13"));
}

static void hermes_socket_update(struct hermes_socket *s, const struct hermes_pair *pair,
                                 const struct price_oracle_past *p, struct mk_bytes proof)
{
    const struct hermes_wish *wish = &s->wishes[pair - s->server->pairs];
    struct mk_buf text = {0};
    json_t *feed;

    if (!wish->subscribed)
        return;
    feed = hermes_feed_new(pair, p, wish->verbose);
    if (wish->verbose) { /* clients require both; no Wormhole chain has the id 0 */
        json_t *metadata = json_object_get(feed, "metadata");

        web_set_number(metadata, "emitter_chain", 0);
        web_set_number(metadata, "price_service_receive_time",
                       mk_wall_ms(s->server->tool->loop) / 1000);
    }
    if (wish->binary) {
        mk_base64_put(&text, proof);
        json_object_set_new(feed, "vaa", web_json_string(&text));
    }
    hermes_socket_send(s, json_pack("{ss so}", "type", "price_update", "price_feed", feed));
}

/* --- the server --- */

static void hermes_asked(struct mk_http_server *s, struct mk_http_asked *a,
                         const struct mk_http_message *m)
{
    struct hermes *h = mk_container_of(s, struct hermes, http);
    struct hermes_request r = {.asked = a, .search = ""};
    struct mk_arena arena = {0};
    struct mk_str path;
    const char *p;

    if (mk_str_is(m->method, "OPTIONS")) {
        hermes_answer_preflight(a);
        return;
    }
    if (!mk_http_admit(a, m))
        return;
    p = mk_arena_str(&arena, m->target).p;
    path = hermes_take(&p, "?", &arena);
    while (*p++ != '\0') {
        struct mk_str name = hermes_take(&p, "=&", &arena);

        p += *p == '=';
        hermes_read_parameter(h, &r, name, hermes_take(&p, "&", &arena));
    }
    if (mk_str_is(path, "/live"))
        hermes_answer_text(a, 200, "OK");
    else if (mk_str_is(path, "/ready"))
        hermes_answer_ready(h, a);
    else if (!web_is_read(m))
        hermes_refuse(a, 405, "Use GET.\n", WEB_FIELD("Allow", "GET, HEAD, OPTIONS"));
    else if (mk_str_is(path, "/ws"))
        hermes_socket_open(h, a, m);
    else if (r.error != NULL)
        hermes_answer_text(a, 400, r.error);
    else if (mk_str_is(path, "/v2/price_feeds"))
        hermes_answer_feeds(h, &r);
    else if (mk_str_skip(&path, UPDATES_PATH))
        hermes_route_update(h, &r, path);
    else
        hermes_answer_text(a, 404, "Try /v2/price_feeds.\n");
    mk_arena_done(&arena);
}

static void hermes_gone(struct mk_http_server *s, struct mk_http_asked *a)
{
    struct hermes *h = mk_container_of(s, struct hermes, http);

    for (size_t i = 0; i < h->n_streams; i++)
        if (h->streams[i].asked == a)
            h->streams[i] = h->streams[--h->n_streams];
    for (size_t i = 0; i < STREAMS_MAX; i++) {
        if (h->sockets[i].peer.asked == a) {
            sources_websocket_peer_done(&h->sockets[i].peer);
            h->n_sockets--;
        }
    }
}

/* A comment or a ping keeps proxies from closing the stream of a slow oracle. */
static void hermes_keep_alive(struct mk_timer *t)
{
    struct hermes *h = mk_container_of(t, struct hermes, keep_alive);

    for (size_t i = 0; i < h->n_streams; i++)
        mk_http_part(h->streams[i].asked, MK_BYTES(":\n\n", 3));
    for (size_t i = 0; i < STREAMS_MAX; i++)
        if (h->sockets[i].peer.asked != NULL)
            sources_websocket_peer_ping(&h->sockets[i].peer);
    mk_timer_start(h->tool->loop, t, mk_now(h->tool->loop) + KEEP_ALIVE_NS);
}

/* --- following the oracle --- */

static void hermes_tick(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct hermes_pair *pair = mk_evidence_feed_owner(feed);
    const struct price_oracle_past *p = price_oracle_history_add(&pair->history, e);
    struct hermes *h = pair->server;
    struct mk_buf proof = {0};

    /* A new deployment replays the rounds in which it ran beside the old one. */
    if (!p->priced || p->tick.timestamp_ms < pair->streamed_ms)
        return;
    pair->streamed_ms = p->tick.timestamp_ms;
    mk_encode(&proof, &mk_exhibit_type, e);
    for (const struct hermes_request *r = h->streams; r < h->streams + h->n_streams; r++) {
        json_t *update;

        if (!hermes_wants(r, pair))
            continue;
        update = hermes_update_new(r);
        hermes_update_add(update, r, pair, p, mk_buf_bytes(&proof));
        web_send_event(r->asked, (struct web_event){.no_space = true}, update);
    }
    for (size_t i = 0; i < STREAMS_MAX; i++)
        if (h->sockets[i].peer.asked != NULL)
            hermes_socket_update(&h->sockets[i], pair, p, mk_buf_bytes(&proof));
    mk_buf_done(&proof);
}

/* Serving the last price for ever would hide that the oracle is gone. */
static void hermes_ended(struct mk_evidence_feed *feed, int status, const struct mk_fault *fault)
{
    struct hermes_pair *pair = mk_evidence_feed_owner(feed);
    struct hermes *h = pair->server;

    if (h->status == 0)
        h->status = coa_tool_error_from(h->tool, status, fault, "%s ended: %s", pair->spec.name,
                                        fault != NULL ? fault->text : mk_strerror(status));
    mk_loop_stop(h->tool->loop);
}

static void hermes_follow(struct hermes *h, const struct coa_organism_file *file)
{
    static const struct mk_evidence_feed_cbs cbs = {.evidence = hermes_tick, .ended = hermes_ended};
    struct coa_organism_ids ids;

    coa_organism_file_ids(file, &ids);
    for (size_t i = 0; i < file->surfaces.n && h->n_pairs < MK_SURFACES_MAX; i++) {
        struct hermes_pair *p = &h->pairs[h->n_pairs];
        struct mk_id stated = coa_surface_id_of(&file->surfaces.v[i], &ids.stable_id), id;

        p->spec = price_feed_surface(mk_arena_str(&h->tool->arena, file->surfaces.v[i].name).p);
        id = mk_surface_id(&p->spec, &ids.stable_id);
        if (!mk_id_eq(&id, &stated) || strchr(p->spec.name, '/') == NULL)
            continue;
        p->server = h;
        p->surface = (struct mk_evidence_surface){&p->spec, "seq"};
        mk_id_hex(&id, p->id);
        h->n_pairs += mk_evidence_feed_open(h->bond, &p->feed, &p->surface, 0, NULL, &cbs, p) == 0;
    }
}

static int hermes_run(struct hermes *h, const char *address)
{
    const char *url;
    struct mk_fault fault;
    int rv;

    h->http = (struct mk_http_server){
        .asked = hermes_asked, .gone = hermes_gone, .calls_max = STREAMS_MAX + MK_HTTP_CALLS_MAX};
    rv = mk_http_listen(h->tool->loop, &h->http, address, &fault);
    if (rv != 0)
        return coa_tool_fail(h->tool, rv, &fault);
    url = mk_arena_printf(&h->tool->arena, "http://%.*s:%u", (int)(strrchr(address, ':') - address),
                          address, mk_http_port(&h->http));
    if (h->tool->json)
        web_print(h->tool, json_pack("{s:s}", "url", url));
    else
        coa_tool_print(h->tool, "listening on %s", url);
    h->keep_alive.cb = hermes_keep_alive;
    hermes_keep_alive(&h->keep_alive);
    mk_loop_stop_on_signal(h->tool->loop);
    mk_loop_run(h->tool->loop);
    mk_timer_stop(&h->keep_alive);
    for (size_t i = 0; i < STREAMS_MAX; i++) {
        if (h->sockets[i].peer.asked != NULL)
            sources_websocket_peer_close(&h->sockets[i].peer, MK_WS_CLOSE_GOING_AWAY);
    }
    mk_http_close(&h->http);
    return h->status;
}

int price_oracle_serve(struct coa_tool *t)
{
    struct hermes *h = mk_arena_take(&t->arena, sizeof *h);
    int status = coa_tool_bond(t, coa_tool_word(t, "ORGANISM", 0), NULL, &h->bond);

    if (status != 0)
        return status;
    h->tool = t;
    if (t->organism != NULL)
        hermes_follow(h, t->organism);
    if (h->n_pairs == 0)
        return coa_tool_misuse(
            t, "ORGANISM must be the file of an organism that publishes price ticks");
    status = hermes_run(h, coa_tool_word(t, "--listen", 0));
    for (size_t i = 0; i < h->n_pairs; i++) {
        mk_evidence_feed_close(h->pairs[i].feed);
        price_oracle_history_clear(&h->pairs[i].history);
    }
    return status;
}
