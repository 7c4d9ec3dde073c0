/* json.c - puts numbers into quotes before jansson sees them, and reads the results. */
#include "sources/json.h"

#include "price-feed/price_feed.h"
#include "sources/ratio.h"
#include "threshold/json.h"

#include <ctype.h>
#include <string.h>

#define DEPTH_MAX 32
#define SECONDS_BELOW 100000000000ull /* the year 5138 in seconds, 1973 in ms */

static const char malformed[] = "json: malformed";

static const char *json_skip_digits(const char *p)
{
    while (*p >= '0' && *p <= '9')
        p++;
    return p;
}

/* The end of the number at p; NULL if it is none, or stands where a key should. */
static const char *json_skip_number(const char *p)
{
    p += *p == '-';
    if (!isdigit((unsigned char)*p))
        return NULL;
    p = *p == '0' ? p + 1 : json_skip_digits(p);
    if (*p == '.' && isdigit((unsigned char)p[1]))
        p = json_skip_digits(p + 1);
    if (*p == 'e' || *p == 'E')
        p = json_skip_digits(p + 1 + (p[1] == '+' || p[1] == '-'));
    return isdigit((unsigned char)p[-1]) && p[strspn(p, " \t\r\n")] != ':' ? p : NULL;
}

static const char *json_skip_string(const char *p)
{
    for (p++; *p != '"' && *p != '\0'; p++)
        p += *p == '\\' && p[1] != '\0';
    return p + (*p == '"');
}

static const char *json_quote_numbers(struct mk_buf *out, const char *p)
{
    const char *uncopied = p;
    int depth = 0;

    while (*p != '\0') {
        if (*p == '"') {
            p = json_skip_string(p);
        } else if (*p == '-' || (*p >= '0' && *p <= '9')) {
            const char *end = json_skip_number(p);

            if (end == NULL)
                return malformed;
            mk_buf_put(out, uncopied, (size_t)(p - uncopied));
            mk_buf_put_u8(out, '"');
            mk_buf_put(out, p, (size_t)(end - p));
            mk_buf_put_u8(out, '"');
            uncopied = p = end;
        } else if (*p == 'N' && strncmp(p, "NaN", 3) == 0) {
            return "json: NaN";
        } else {
            depth += (*p == '[' || *p == '{') - (*p == ']' || *p == '}');
            if (depth > DEPTH_MAX)
                return "json: nested too deep";
            p++;
        }
    }
    mk_buf_put_str(out, uncopied);
    return NULL;
}

const char *sources_json_parse(json_t **ret, struct mk_bytes text)
{
    struct mk_str trimmed = threshold_trim(text);
    struct mk_buf terminated = {0}, quoted = {0};
    json_error_t error;
    const char *rule;

    *ret = NULL;
    if (trimmed.n == 0 || memchr(trimmed.p, 0, trimmed.n) != NULL)
        return malformed;
    mk_buf_put(&terminated, trimmed.p, trimmed.n);
    mk_buf_put_u8(&terminated, 0);
    mk_buf_reserve(&quoted, terminated.n);
    rule = json_quote_numbers(&quoted, (const char *)terminated.p);
    if (rule == NULL) {
        *ret = json_loadb((const char *)quoted.p, quoted.n,
                          JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, &error);
        if (*ret == NULL)
            rule = json_error_code(&error) == json_error_duplicate_key ? "json: a key stands twice"
                                                                       : malformed;
    }
    mk_buf_done(&terminated);
    mk_buf_done(&quoted);
    return rule;
}

struct mk_str sources_json_str(const json_t *j)
{
    return json_is_string(j) ? (struct mk_str){json_string_value(j), json_string_length(j)}
                             : MK_STR("");
}

struct mk_str sources_json_text(const json_t *object, const char *key)
{
    return sources_json_str(json_object_get(object, key));
}

bool sources_json_is(const json_t *object, const char *key, const char *text)
{
    return mk_str_is(sources_json_text(object, key), text);
}

bool sources_json_u64(uint64_t *ret, const json_t *j)
{
    return threshold_decimal(ret, sources_json_str(j)) == 0;
}

const json_t *sources_json_pointer(const json_t *root, struct mk_str pointer)
{
    char *key = mk_alloc(pointer.n + 1);

    for (size_t at = 0; at < pointer.n && root != NULL;) {
        uint64_t index;
        size_t n = 0;

        for (at++; at < pointer.n && pointer.p[at] != '/'; at++) {
            if (pointer.p[at] == '~' && at + 1 < pointer.n)
                key[n++] = pointer.p[++at] == '1' ? '/' : '~';
            else
                key[n++] = pointer.p[at];
        }
        key[n] = '\0';
        if (json_is_array(root) && threshold_decimal(&index, mk_str_of(key)) == 0)
            root = json_array_get(root, index);
        else
            root = json_object_get(root, key);
    }
    mk_free(key);
    return root;
}

/* --- times --- */

static unsigned json_leap_years_through(unsigned year)
{
    return year / 4 - year / 100 + year / 400;
}

static uint64_t json_days_since_1970(unsigned year, unsigned month, unsigned day)
{
    static const unsigned before_month[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    unsigned leap_days =
        json_leap_years_through(month > 2 ? year : year - 1) - json_leap_years_through(1969);

    return (year - 1970) * 365 + leap_days + before_month[month - 1] + day - 1;
}

const char *sources_json_rfc3339(uint64_t *ret, const json_t *j)
{
    static const char wanted[] = "time: RFC 3339 in UTC is wanted";
    enum { YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, FIELDS };
    unsigned v[FIELDS] = {0}, field = YEAR, ms = 0;
    const char *p = sources_json_str(j).p;
    uint64_t hours;

    for (const char *shape = "####-##-##T##:##:##"; *shape != '\0'; shape++, p++) {
        if (*shape == '#' ? !isdigit((unsigned char)*p) : *p != *shape)
            return wanted;
        if (*shape == '#')
            v[field] = v[field] * 10 + (unsigned)(*p - '0');
        else
            field++;
    }
    if (*p == '.' && isdigit((unsigned char)p[1]))
        for (unsigned unit = 100; isdigit((unsigned char)*++p); unit /= 10)
            ms += unit * (unsigned)(*p - '0');
    if (strcmp(p, "Z") != 0)
        return wanted;
    if (v[YEAR] < 1970 || v[MONTH] < 1 || v[MONTH] > 12 || v[DAY] < 1 || v[DAY] > 31 ||
        v[HOUR] > 23 || v[MINUTE] > 59 || v[SECOND] > 60)
        return "time: out of range";
    hours = json_days_since_1970(v[YEAR], v[MONTH], v[DAY]) * 24 + v[HOUR];
    *ret = ((hours * 60 + v[MINUTE]) * 60 + v[SECOND]) * 1000 + ms;
    return NULL;
}

const char *sources_json_time(uint64_t *ret, const json_t *j)
{
    struct sources_decimal d;
    struct sources_ratio number;
    struct sources_big ms;

    if (sources_decimal_parse(&d, sources_json_str(j)) != NULL)
        return sources_json_rfc3339(ret, j) == NULL
                   ? NULL
                   : "time: unix time or RFC 3339 in UTC is wanted";
    number = sources_decimal_ratio(d);
    ms = sources_big_div(number.p, number.q);
    if (sources_big_bits(ms) >= 64)
        return "time: out of range";
    if (sources_big_low(ms) < SECONDS_BELOW)
        ms = sources_big_div(sources_big_scale(number.p, 3), number.q);
    *ret = (uint64_t)sources_big_low(ms);
    return NULL;
}

/* --- output --- */

json_t *sources_json_mantissa(mk_i128_d n)
{
    char text[64];

    price_decimal_format(&(struct price_decimal){n, 0}, text);
    return json_string(text);
}

static int json_append(const char *p, size_t n, void *out)
{
    mk_buf_put(out, p, n);
    return 0;
}

void sources_json_put(struct mk_buf *out, json_t *j)
{
    json_dump_callback(j, json_append, out, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(j);
}
