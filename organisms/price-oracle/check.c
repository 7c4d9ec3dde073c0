/* check.c - `check frames` and `check ticks`: the reader's and the machine's rules on a file. */
#include "price-oracle/internal.h"

#include "sources/venue.h"
#include "web/reader.h"

#include <string.h>

#define FRAMES_SCALE 10
#define FRAMES_MAX_AGE_MS 1000000000u /* a capture's first tickers repeat old trades */

/* Takes the next line that is not blank, and counts lines in *number. False at the end. */
static bool check_next_line(struct mk_bytes *ret, struct mk_bytes *rest, int *number)
{
    while (rest->n > 0) {
        const uint8_t *end = memchr(rest->p, '\n', rest->n);

        if (end == NULL)
            end = memchr(rest->p, '\r', rest->n);
        *ret = MK_BYTES(rest->p, end != NULL ? (size_t)(end - rest->p) + 1 : rest->n);
        *rest = MK_BYTES(rest->p + ret->n, rest->n - ret->n);
        ++*number;
        if (web_trim(*ret).n > 0)
            return true;
    }
    return false;
}

static int check_read(struct coa_tool *t, struct mk_bytes *ret)
{
    const char *path = coa_tool_word(t, "FILE", 0);
    int status = coa_tool_read(t, path, false, ret);

    if (status == 0 && web_trim(*ret).n == 0)
        return coa_tool_error(t, MK_EMALFORMED, "%s: the file is empty", path);
    if (status == 0 && (!mk_utf8_valid(ret->p, ret->n) || memchr(ret->p, 0, ret->n) != NULL))
        return coa_tool_error(t, MK_EMALFORMED,
                              "%s: the file is not UTF-8 text; convert or unpack it", path);
    return status;
}

/* --- frames --- */

static void check_print_frame(struct coa_tool *t, int line, json_t *result, uint8_t scale)
{
    struct price_decimal price = {.scale = scale};
    struct mk_fault printable; /* a venue's text may hold control characters */
    char text[64];

    if (t->json) {
        json_object_set_new(result, "line", json_integer(line));
        web_print(t, json_incref(result));
        return;
    }
    mk_fault(&printable, 0, "%s", web_get_text(result, "why"));
    if (sources_decimal_exact(&price.mantissa, web_get_str(result, "mantissa"), 0) == NULL) {
        price_decimal_format(&price, text);
        mk_fault(&printable, 0, "%s %s", web_get_text(result, "symbol"), text);
    }
    coa_tool_print(t, "%d %s%s%s", line, web_get_text(result, "verdict"),
                   printable.text[0] != '\0' ? " " : "", printable.text);
}

static int check_frames_options(struct coa_tool *t, struct sources_capture *c)
{
    coa_ms_d max_age_ms = FRAMES_MAX_AGE_MS;
    int status;

    c->scale = FRAMES_SCALE;
    if ((status = coa_tool_value(t, "--scale", 0, &mk_u8_type, &c->scale)) != 0 ||
        (status = coa_tool_value(t, "--age-limit", 0, &coa_ms_type, &max_age_ms)) != 0)
        return status;
    c->max_age_ms = max_age_ms < UINT32_MAX ? (uint32_t)max_age_ms : UINT32_MAX;
    if (!sources_venue_parse(&c->venue, coa_tool_word(t, "--venue", 0)))
        return coa_tool_misuse(t, "--venue is binance, coinbase, kraken or kraken-v1");
    return c->scale > COA_SCALE_MAX ? coa_tool_misuse(t, "--scale is 0 to 18") : 0;
}

int price_oracle_check_frames(struct coa_tool *t)
{
    struct sources_capture capture = {0};
    struct mk_bytes rest = {0}, line;
    int number = 0, refused = 0, status = check_frames_options(t, &capture);

    t->reports = true;
    if (status == 0)
        status = check_read(t, &rest);
    while (status == 0 && check_next_line(&line, &rest, &number)) {
        json_t *result = sources_capture_judge(&capture, line);

        if (result == NULL)
            status = coa_tool_error(t, MK_EMALFORMED,
                                    "%s:%d: each line must be {\"recv_ts\": unix time, \"raw\": "
                                    "the message as a string}",
                                    coa_tool_word(t, "FILE", 0), number);
        else
            check_print_frame(t, number, result, capture.scale);
        refused += web_is(result, "verdict", "refused");
        json_decref(result);
    }
    mk_buf_done(&capture.tickers);
    mk_arena_done(&capture.arena);
    return status == 0 && refused > 0
               ? coa_tool_error(t, MK_EREFUSED, "refused frames: %d", refused)
               : status;
}

/* --- ticks --- */

json_t *price_oracle_result_json(const struct price_oracle_result *r)
{
    json_t *sources = json_array();

    for (unsigned i = 0; i < PRICE_ORACLE_PAIR_SOURCES_MAX; i++)
        if (r->sources >> i & 1)
            json_array_append_new(sources, json_integer(i));
    return json_pack("{so so so sb}", "price", sources_json_mantissa(r->price), "confidence",
                     sources_json_mantissa(r->confidence), "sources", sources, "stale", r->stale);
}

/* The number, or the default where it is missing. 0, which no field allows, where it is bad. */
static uint32_t check_number(const json_t *j, size_t otherwise, uint32_t max)
{
    uint64_t n = otherwise;

    return (j == NULL || web_u64(&n, j)) && n <= max ? (uint32_t)n : 0;
}

static const char *check_read_policy(struct price_oracle_pair *pair, const json_t *c)
{
    struct price_oracle_filter *filter = &pair->policy.u.weighted_median;

    if (web_is(c, "policy", "Vwap") || web_is(c, "policy", "vwap"))
        pair->policy.tag = price_oracle_policy_Vwap;
    else if (json_object_get(c, "policy") != NULL && !web_is(c, "policy", "WeightedMedian") &&
             !web_is(c, "policy", "weighted-median"))
        return "policy is weighted-median or vwap";
    filter->k = (uint16_t)check_number(json_object_get(c, "k"), PRICE_ORACLE_DEFAULT_K, UINT16_MAX);
    filter->floor_bps = (uint16_t)check_number(json_object_get(c, "floor_bps"),
                                               PRICE_ORACLE_DEFAULT_FLOOR_BPS, UINT16_MAX);
    pair->min_sources = (uint8_t)check_number(json_object_get(c, "min_sources"),
                                              pair->weights.n > 1 ? 2 : 1, UINT8_MAX);
    pair->fresh_sources =
        (uint8_t)check_number(json_object_get(c, "fresh_sources"), pair->weights.n, UINT8_MAX);
    if (pair->min_sources == 0 || pair->fresh_sources == 0)
        return "min_sources and fresh_sources are 1 to 255";
    return price_oracle_policy_rule(pair);
}

const char *price_oracle_case_tick(json_t **ret, const json_t *c)
{
    const json_t *quotes = json_object_get(c, "quotes"), *stated = json_object_get(c, "weights");
    mk_i128_d values[PRICE_ORACLE_PAIR_SOURCES_MAX] = {0};
    uint32_t weights[PRICE_ORACLE_PAIR_SOURCES_MAX];
    size_t n = json_array_size(quotes);
    struct price_oracle_pair pair = {.weights = {weights, n}};
    struct price_oracle_result result;
    const char *rule;

    if (n == 0 || n > PRICE_ORACLE_PAIR_SOURCES_MAX ||
        (stated != NULL && json_array_size(stated) != n))
        return "a case has 1 to 15 quotes, and as many weights";
    for (size_t i = 0; i < n; i++) {
        const json_t *quote = json_array_get(quotes, i);

        if (!json_is_null(quote) &&
            (sources_decimal_exact(&values[i], web_str(quote), 0) != NULL || values[i] == 0))
            return "a quote is a whole mantissa from 1 to 10^30 - 1, or null";
        weights[i] = check_number(json_array_get(stated, i), 1, UINT32_MAX);
    }
    rule = check_read_policy(&pair, c);
    if (rule == NULL)
        *ret = price_oracle_aggregate(&result, &pair, values) ? price_oracle_result_json(&result)
                                                              : json_null();
    return rule;
}

struct check_count {
    int cases, differing;
};

static int check_case(struct coa_tool *t, const json_t *c, struct check_count *count)
{
    const json_t *expected = json_object_get(c, "tick");
    json_t *tick = NULL, *comparable;
    const char *verdict, *rule = price_oracle_case_tick(&tick, c);
    struct mk_buf text = {0};
    bool differs;

    count->cases++;
    if (rule != NULL)
        return coa_tool_error(t, MK_EMALFORMED, "case %d: %s", count->cases, rule);
    web_put(&text, tick);
    /* NULL differs from every expected tick. */
    (void)sources_json_parse(&comparable, mk_buf_bytes(&text));
    differs = expected != NULL && !json_equal(expected, comparable);
    count->differing += differs;
    verdict = expected == NULL ? "computed" : differs ? "differs" : "agrees";
    coa_tool_print(t, t->json ? "{\"case\":%d,\"verdict\":\"%s\",\"tick\":%.*s}" : "%d %s %.*s",
                   count->cases, verdict, (int)text.n, (const char *)text.p);
    json_decref(comparable);
    mk_buf_done(&text);
    return 0;
}

/* Every object with `quotes` is a case, however the file groups them. */
static int check_cases(struct coa_tool *t, json_t *j, struct check_count *count)
{
    int status = 0;

    if (json_object_get(j, "quotes") != NULL)
        return check_case(t, j, count);
    for (size_t i = 0; i < json_array_size(j) && status == 0; i++)
        status = check_cases(t, json_array_get(j, i), count);
    for (void *at = json_object_iter(j); at != NULL && status == 0;
         at = json_object_iter_next(j, at))
        status = check_cases(t, json_object_iter_value(at), count);
    return status;
}

/* The reader's parser keeps no position, so the other one is asked for the line. */
static int check_malformed(struct coa_tool *t, const char *path, struct mk_bytes text,
                           const char *rule)
{
    struct web_reader j;
    struct mk_fault fault;

    web_reader_open(&j, text, &t->arena);
    if (web_reader_close(&j, &fault) != 0)
        rule = fault.text;
    return coa_tool_error(t, MK_EMALFORMED, "%s: %s", path, rule);
}

/* One JSON value, or else a list of the values on its lines. */
static int check_parse_cases(struct coa_tool *t, json_t **ret, struct mk_bytes text)
{
    const char *whole = sources_json_parse(ret, text), *path = coa_tool_word(t, "FILE", 0);
    struct mk_bytes line, rest = text;
    int number = 0;

    if (whole == NULL)
        return 0;
    *ret = json_array();
    while (check_next_line(&line, &rest, &number)) {
        json_t *c;
        const char *rule = sources_json_parse(&c, line);

        if (rule != NULL && json_array_size(*ret) == 0)
            return check_malformed(t, path, text, whole);
        if (rule != NULL)
            return coa_tool_error(t, MK_EMALFORMED, "%s:%d: %s", path, number, rule);
        json_array_append_new(*ret, c);
    }
    return 0;
}

int price_oracle_check_ticks(struct coa_tool *t)
{
    struct check_count count = {0};
    struct mk_bytes text;
    json_t *root = NULL;
    int status = check_read(t, &text);

    t->reports = true;
    if (status == 0)
        status = check_parse_cases(t, &root, text);
    if (status == 0)
        status = check_cases(t, root, &count);
    json_decref(root);
    if (status == 0 && count.cases == 0)
        return coa_tool_error(t, MK_EMALFORMED,
                              "the file has no case; each is an object with `quotes`");
    if (status == 0 && count.differing > 0)
        return coa_tool_error(t, MK_EREFUSED, "%d of %d cases differ", count.differing,
                              count.cases);
    return status;
}
