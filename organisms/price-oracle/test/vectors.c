/* vectors.c - the sections of oracle.json that do not concern chains. */
#include "judge.h"

#include "best-bid/best_bid.h"
#include "price-oracle/internal.h"
#include "sources/venue.h"

#include <mosaik/crypto.h>
#include <mosaik/member.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PAIR_SOURCES PRICE_ORACLE_PAIR_SOURCES_MAX

static void oracle_same_evm(struct judge *j, json_t *c, const struct price_tick *tick)
{
    uint8_t digest[32], secret[32], address[20], signature[65];
    json_t *evm = judge_object(j, c, "evm");
    struct mk_key key = {0};

    price_oracle_evm_digest(digest, judge_id(j, c, "surface_id"), judge_id(j, c, "organism_id"),
                            tick);
    judge_same_bytes(j, evm, "digest", MK_BYTES(digest, sizeof digest));
    memcpy(key.secret, judge_fixed(j, c, "peer_seed", 32), 32);
    mk_key_secret(&key, PRICE_ORACLE_EVM_KEY_LABEL, 0, secret);
    mk_evm_address(address, secret);
    mk_evm_sign(signature, secret, digest);
    judge_same_bytes(j, evm, "address", MK_BYTES(address, sizeof address));
    judge_same_bytes(j, evm, "signature", MK_BYTES(signature, 64));
    judge_same_integer(j, evm, "v", signature[64]);
}

static struct price_oracle_observation oracle_observation(struct judge *j, json_t *c)
{
    struct mk_buf *whole = judge_buf(j), *record = judge_buf(j), *message = judge_buf(j);
    struct mk_bytes given = judge_bytes(j, c, "observation_unsigned");
    const struct mk_id *deployment = judge_id(j, c, "organism_id");
    struct price_oracle_observation o;

    mk_buf_put(whole, given.p, given.n);
    mk_buf_put(whole, judge_fixed(j, c, "observation_signature", sizeof o.signature),
               sizeof o.signature);
    if (mk_decode(&o, &price_oracle_observation_type, mk_buf_bytes(whole), judge_arena(j), NULL) !=
        0)
        judge_stop(j, c, "observation_unsigned", "it does not decode");
    price_oracle_put_unsigned(record, &o);
    mk_buf_put_str(message, PRICE_ORACLE_OBSERVATION_TAG);
    mk_buf_put(message, deployment, sizeof *deployment);
    mk_buf_put(message, record->p, record->n);
    judge_same_bytes(j, c, "observation_message", mk_buf_bytes(message));
    if (mk_verify_record(judge_decoded(j, c, "peer", &mk_peer_type), PRICE_ORACLE_OBSERVATION_TAG,
                         deployment, mk_buf_bytes(record), &o.signature) != 0)
        judge_differs(j, c, "observation_signature", "it does not verify");
    return o;
}

static void oracle_tick(struct judge *j, json_t *c)
{
    const struct price_oracle_content *content =
        judge_decoded(j, c, "content", &price_oracle_content_type);
    const struct price_oracle_pair *pair = &content->pairs.v[0];
    struct price_oracle_observation o = oracle_observation(j, c);
    mk_i128_d values[PAIR_SOURCES] = {0};
    struct mk_id ids[PAIR_SOURCES];
    struct price_oracle_result result;
    struct price_tick tick;
    json_t *explained;

    for (size_t i = 0; i < pair->sources.n; i++) {
        ids[i] = price_oracle_source_id(&pair->sources.v[i]);
        judge_same_id(j, judge_item(j, c, "source_ids", i), NULL, ids[i]);
    }
    for (size_t i = 0; i < o.quotes.n; i++)
        values[o.quotes.v[i].source % PAIR_SOURCES] = o.quotes.v[i].price;
    if (price_oracle_check(content, NULL) != 0 || !price_oracle_aggregate(&result, pair, values))
        judge_stop(j, c, "tick", "there is none");
    tick = price_oracle_tick_of(pair, ids, &result);
    tick.timestamp_ms = o.round * content->cadence_ms;
    tick.seq = 1;
    judge_same_encoding(j, c, "tick", &price_tick_type, &tick);
    judge_same_integer(j, c, "tick_price", result.price);
    judge_same_integer(j, c, "tick_confidence", result.confidence);
    judge_same_encoding(j, c, "source_set_digest", &mk_b32_type, &tick.source_set_digest);
    result.sources = price_oracle_tick_sources(pair, &tick);
    explained = price_oracle_result_json(&result);
    judge_same_json(j, c, "tick_sources", json_incref(json_object_get(explained, "sources")));
    json_decref(explained);
    oracle_same_evm(j, c, &tick);
}
JUDGE_SECTION("digests", "catalog_digest", oracle_tick)

/** The vectors have a feed's content with its first two kinds of datum, whose bytes must stay. */
static const struct mk_type *oracle_first_feed_content(void)
{
    static struct mk_field fields[3];
    static struct mk_type datum, content;

    datum = feed_datum_type;
    datum.n_fields = feed_datum_Depth + 1;
    for (size_t i = 0; i < MK_COUNT(fields); i++)
        fields[i] = feed_content_type.fields[i];
    fields[MK_COUNT(fields) - 1].type = &datum;
    content = feed_content_type;
    content.fields = fields;
    return &content;
}

static void oracle_ids(struct judge *j, json_t *c)
{
    const struct mk_type *const types[] = {&price_tick_type,
                                           &price_oracle_content_type,
                                           &price_oracle_observation_type,
                                           &price_oracle_report_type,
                                           oracle_first_feed_content(),
                                           &feed_record_type,
                                           &feed_depth_type,
                                           &best_bid_content_type,
                                           &best_bid_type,
                                           NULL};
    const struct price_oracle_content *content =
        judge_decoded(j, c, "content", &price_oracle_content_type);
    struct coa_service_loader loader = COA_SERVICE_LOADER(NULL, coa_services);
    struct mk_buf *text = judge_buf(j);
    struct coa_organism_file file;
    struct coa_organism_ids ids;
    struct mk_fault fault;
    struct mk_id surface;

    mk_buf_printf(text,
                  "schema_version = 1\nkind = \"organism\"\nname = \"%s\"\n[content]\ntype = "
                  "\"price-oracle\"\n",
                  judge_text(j, c, "name").p);
    coa_print_toml(text, &price_oracle_service.content, content);
    if (coa_organism_file_read(&file, "content", mk_buf_bytes(text), &loader.loader, &fault) != 0)
        judge_stop(j, c, "content", "%s", fault.text);
    coa_organism_file_ids(&file, &ids);
    surface = coa_surface_id_of(&file.surfaces.v[0], &ids.stable_id);
    coa_organism_file_done(&file);
    judge_same_id(j, c, "stable_id", ids.stable_id);
    judge_same_id(j, c, "content_fp", ids.content_fp);
    judge_same_id(j, c, "organism_id", ids.organism_id);
    judge_same_id(j, c, "surface_id", surface);
    judge_same_id(j, c, "catalog_digest", price_oracle_catalog_digest(content));
    for (const struct mk_type *const *t = types; *t != NULL; t++) {
        json_t *schema = judge_object(j, judge_object(j, c, "schemas"), (*t)->name);

        mk_buf_clear(text);
        mk_layout(text, *t);
        judge_same_text(j, schema, "layout", (struct mk_str){(const char *)text->p, text->n});
        judge_same_id(j, schema, "digest", mk_schema_digest(*t));
    }
}
JUDGE_SECTION("digests", "catalog_digest", oracle_ids)

/* --- ticks --- */

/* The inputs are taken. */
static void oracle_same_tick(struct judge *j, json_t *c, json_t *inputs)
{
    struct mk_buf *text = judge_buf(j);
    json_t *tick = NULL;
    const char *rule;

    web_put(text, inputs);
    /* A failure shows in the values that are judged. */
    (void)sources_json_parse(&inputs, mk_buf_bytes(text));
    rule = price_oracle_case_tick(&tick, inputs);
    json_decref(inputs);
    if (rule != NULL)
        judge_stop(j, c, NULL, "%s", rule);
    judge_same_json(j, c, "tick", tick);
}

static void oracle_policy(struct judge *j, json_t *c)
{
    static const char *const inputs[] = {"policy",        "k",      "floor_bps", "min_sources",
                                         "fresh_sources", "quotes", "weights"};

    for (size_t i = 0; i < sizeof inputs / sizeof *inputs; i++)
        judge_at(j, c, inputs[i]);
    oracle_same_tick(j, c, json_incref(c));
}

__attribute__((constructor)) static void oracle_register_policies(void)
{
    static struct judge_section sections[] = {{"policies.WeightedMedian", NULL, oracle_policy},
                                              {"policies.Vwap", NULL, oracle_policy},
                                              {"policies.QuorumFloor", NULL, oracle_policy}};

    for (size_t i = 0; i < sizeof sections / sizeof *sections; i++)
        judge_register(&sections[i]);
}

static void oracle_round(struct judge *j, json_t *c)
{
    size_t roster = judge_unsigned(j, c, "roster", MK_ROSTER_MAX),
           sources = judge_unsigned(j, c, "sources", PAIR_SOURCES), n[PAIR_SOURCES] = {0};
    unsigned seen_by = (unsigned)judge_unsigned(j, c, "seen_by", MK_ROSTER_MAX);
    mk_i128_d seen[PAIR_SOURCES][MK_ROSTER_MAX];
    json_t *agreed, *quotes;

    for (size_t member = 0; member < roster; member++) {
        quotes = judge_item(j, c, "observations", member);
        for (size_t i = 0; i < json_array_size(quotes); i++) {
            size_t source = judge_unsigned(j, json_array_get(quotes, i), "0", PAIR_SOURCES - 1);

            if (n[source] < roster)
                seen[source][n[source]++] = judge_integer(j, json_array_get(quotes, i), "1");
        }
    }
    agreed = json_object();
    quotes = json_array();
    for (size_t source = 0; source < sources; source++) {
        mk_i128_d value = price_oracle_agree(seen[source], n[source], seen_by, roster);
        char key[24];

        snprintf(key, sizeof key, "%zu", source);
        if (value > 0)
            json_object_set_new(agreed, key, sources_json_mantissa(value));
        json_array_append_new(quotes, value > 0 ? sources_json_mantissa(value) : json_null());
    }
    judge_same_json(j, c, "agreed", agreed);
    oracle_same_tick(j, c, json_pack("{so si}", "quotes", quotes, "min_sources", 1));
}
JUDGE_SECTION("rounds", "seen_by", oracle_round)

/* --- messages --- */

static void oracle_decimal(struct judge *j, json_t *c)
{
    struct sources_decimal d = {0};
    const char *rule = sources_decimal_parse(&d, judge_text(j, c, "text"));

    judge_same_json(j, c, "result",
                    rule != NULL ? json_pack("{ss}", "refused", rule)
                                 : json_pack("[oo]", sources_json_mantissa((mk_i128_d)d.digits),
                                             sources_json_mantissa(d.decimals)));
}
JUDGE_SECTION("decimals", "text", oracle_decimal)

static void oracle_book(struct judge *j, json_t *c)
{
    unsigned scale = (unsigned)judge_unsigned(j, c, "scale", COA_SCALE_MAX);
    bool inverse = json_is_true(judge_at(j, c, "inverse"));
    struct sources_ratio mid;
    mk_i128_d mantissa = 0;
    const char *rule = sources_mid_price(&mid, judge_text(j, c, "bid"), judge_text(j, c, "ask"));

    if (rule == NULL)
        rule = sources_mantissa(&mantissa, &mid, scale, inverse);
    judge_same_json(j, c, "mantissa",
                    rule != NULL ? json_pack("{ss}", "refused", rule)
                                 : sources_json_mantissa(mantissa));
}
JUDGE_SECTION("books", "bid", oracle_book)

static uint32_t oracle_venue(struct judge *j, json_t *c)
{
    uint32_t venue = 0;

    if (!sources_venue_parse(&venue, judge_text(j, c, "venue").p))
        judge_stop(j, c, "venue", "it is unknown");
    return venue;
}

static void oracle_dirty(struct judge *j, json_t *c)
{
    struct sources_ticker ticker = {judge_text(j, c, "symbol"),
                                    (uint32_t)judge_unsigned(j, c, "max_age_ms", UINT32_MAX)};
    uint64_t now_ms = judge_unsigned(j, c, "now_ms", INT64_MAX);
    json_t *messages = judge_list(j, c, "messages"), *last = json_null();

    for (size_t i = 0; i < json_array_size(messages); i++) {
        struct mk_str text = web_str(json_array_get(messages, i));
        struct sources_message m;
        struct sources_verdict v;
        mk_i128_d mantissa;

        sources_message_parse(&m, oracle_venue(j, c), MK_BYTES(text.p, text.n));
        v = sources_ticker_judge(&ticker, &m, now_ms);
        json_decref(last);
        last = json_pack("[s s*]", sources_verdict_name(v.kind), v.why);
        if (v.kind == SOURCES_QUOTE && sources_mantissa(&mantissa, &v.price, 8, false) == NULL)
            json_array_append_new(last, sources_json_mantissa(mantissa));
        json_decref(m.root);
    }
    judge_same_json(j, c, "last", last);
}
JUDGE_SECTION("dirty", "venue", oracle_dirty)

static void oracle_frames(struct judge *j, json_t *c)
{
    struct sources_capture capture = {oracle_venue(j, c),
                                      (uint32_t)judge_unsigned(j, c, "max_age_ms", UINT32_MAX), 10};
    const char *vectors = getenv("MK_VECTORS");
    struct mk_buf *path = judge_buf(j);
    char *line = NULL;
    size_t room = 0;
    json_t *rows;
    FILE *f;

    mk_buf_printf(path, "%s/open/exchange/%s%c", vectors != NULL ? vectors : "../shared/vectors",
                  judge_text(j, c, "file").p, 0);
    if ((f = fopen((const char *)path->p, "r")) == NULL)
        judge_leave(j, "the captures are not in $MK_VECTORS/open/exchange");
    rows = json_array();
    for (int number = 1; getline(&line, &room, f) > 0; number++) {
        json_t *r = sources_capture_judge(&capture, MK_BYTES(line, strlen(line)));

        json_array_append_new(rows,
                              json_pack("[i O* O* O* O*]", number, json_object_get(r, "verdict"),
                                        json_object_get(r, "why"), json_object_get(r, "symbol"),
                                        json_object_get(r, "mantissa")));
        json_decref(r);
    }
    free(line);
    fclose(f);
    mk_buf_done(&capture.tickers);
    mk_arena_done(&capture.arena);
    judge_same_json(j, c, "frames", rows);
}
JUDGE_SECTION("frames", "venue", oracle_frames)

/* --- towards the outside --- */

static void oracle_hermes(struct judge *j, json_t *c)
{
    judge_same_json(
        j, c, "hermes",
        price_oracle_hermes_price(judge_integer(j, c, "price"), judge_integer(j, c, "confidence"),
                                  (unsigned)judge_unsigned(j, c, "scale", COA_SCALE_MAX)));
}
JUDGE_SECTION("hermes", NULL, oracle_hermes)

static void oracle_reports_due(struct judge *j, json_t *c)
{
    const struct price_oracle_evm *rule = judge_datum(j, c, "rule", &price_oracle_evm_type);
    struct price_tick last = {0};

    for (size_t i = 0; i < json_array_size(judge_list(j, c, "ticks")); i++) {
        json_t *row = judge_item(j, c, "ticks", i);
        struct price_tick t = {judge_unsigned(j, row, "1", UINT64_MAX),
                               .price = {judge_integer(j, row, "0")},
                               .stale = json_is_true(judge_at(j, row, "2")), .seq = i + 1};
        bool due = price_oracle_report_due(rule, &t, last.seq > 0 ? &last : NULL);

        judge_same_json(j, row, "3", json_boolean(due));
        if (due)
            last = t;
    }
}
JUDGE_SECTION("reports_due", NULL, oracle_reports_due)

/* The pointer's clock stands for the feed's number. */
static struct best_bid_opt_level oracle_level(struct judge *j, json_t *level, size_t feed)
{
    if (level == NULL)
        return (struct best_bid_opt_level){0};
    return (struct best_bid_opt_level){
        true, {judge_integer(j, level, "0"), judge_integer(j, level, "1"), {.clock = feed}}};
}

static json_t *oracle_level_json(const struct best_bid_opt_level *l)
{
    return l->some ? json_pack("[IIi]", (json_int_t)l->v.price, (json_int_t)l->v.size,
                               (int)l->v.evidence.clock)
                   : json_null();
}

static void oracle_best_bid(struct judge *j, json_t *c)
{
    size_t n = json_array_size(judge_list(j, c, "feeds"));
    struct best_bid_content content = {
        .max_age_ms = (uint32_t)judge_unsigned(j, c, "max_age_ms", UINT32_MAX), .feeds.n = n};
    struct best_bid_top *tops = mk_arena_take(judge_arena(j), n * sizeof *tops);
    struct best_bid best;

    for (size_t i = 0; i < n; i++) {
        json_t *feed = judge_item(j, c, "feeds", i);

        tops[i] = (struct best_bid_top){judge_unsigned(j, feed, "0", INT64_MAX),
                                        oracle_level(j, judge_optional(j, feed, "1"), i),
                                        oracle_level(j, judge_optional(j, feed, "2"), i)};
    }
    best = best_bid_merge(&content, tops);
    judge_same_json(j, c, "result",
                    json_pack("{sI so so si sb}", "timestamp_ms", (json_int_t)best.timestamp_ms,
                              "bid", oracle_level_json(&best.bid), "ask",
                              oracle_level_json(&best.ask), "feeds", best.feeds, "stale",
                              best.stale));
}
JUDGE_SECTION("best_bid", NULL, oracle_best_bid)
