/* json.c - builds jansson's values with numbers as strings, and reads them.
 *
 * jansson's own parser turns numbers into floats. Quoting them first would take a second pass
 * over every message, where parsing is most of a reader's work. */
#include "sources/json.h"

#include "sources/ratio.h"

#include <ctype.h>
#include <string.h>

#define DEPTH_MAX 32
#define SECONDS_BELOW 100000000000ull /* the year 5138 in seconds, 1973 in ms */

static const char *json_skip_digits(const char *p)
{
    while (*p >= '0' && *p <= '9')
        p++;
    return p;
}

struct json_parser {
    const char *p;    /* into a terminated text */
    const char *rule; /* that counts if parsing fails */
    unsigned depth;
};

/* Skips blanks, and then c if it is next. */
static bool json_accept(struct json_parser *j, char c)
{
    while (*j->p == ' ' || *j->p == '\t' || *j->p == '\r' || *j->p == '\n')
        j->p++;
    if (*j->p != c)
        return false;
    j->p++;
    return true;
}

static bool json_accept_word(struct json_parser *j, const char *word)
{
    bool there = strncmp(j->p, word, strlen(word)) == 0;

    j->p += there ? strlen(word) : 0;
    return there;
}

static json_t *json_read_number(struct json_parser *j)
{
    const char *begin = j->p, *p = begin + (*begin == '-');

    if (!isdigit((unsigned char)*p))
        return NULL;
    p = *p == '0' ? p + 1 : json_skip_digits(p);
    if (*p == '.' && isdigit((unsigned char)p[1]))
        p = json_skip_digits(p + 1);
    if (*p == 'e' || *p == 'E')
        p = json_skip_digits(p + 1 + (p[1] == '+' || p[1] == '-'));
    j->p = p;
    return isdigit((unsigned char)p[-1]) ? json_stringn_nocheck(begin, (size_t)(p - begin)) : NULL;
}

/* After the opening quote. Escapes and all that is not ASCII are left to jansson. */
static json_t *json_read_string(struct json_parser *j)
{
    const char *begin = j->p, *p = begin;
    bool plain = true;

    for (; *p != '"'; p++) {
        if (*p == '\0')
            return NULL;
        plain &= *p >= ' ' && *p <= '~' && *p != '\\';
        p += *p == '\\' && p[1] != '\0';
    }
    j->p = p + 1;
    if (plain)
        return json_stringn_nocheck(begin, (size_t)(p - begin));
    return json_loadb(begin - 1, (size_t)(p - begin) + 2, JSON_DECODE_ANY, NULL);
}

static json_t *json_read_value(struct json_parser *j);

static bool json_read_member(struct json_parser *j, json_t *object)
{
    json_t *key = json_accept(j, '"') ? json_read_string(j) : NULL;
    size_t before = json_object_size(object);
    bool stored =
        key != NULL && json_accept(j, ':') &&
        json_object_set_new_nocheck(object, json_string_value(key), json_read_value(j)) == 0;

    json_decref(key);
    if (stored && json_object_size(object) == before)
        j->rule = "json: a key stands twice";
    return json_object_size(object) > before;
}

/* After the opening bracket. The container is taken. */
static json_t *json_read_container(struct json_parser *j, json_t *container, char closing)
{
    bool good = ++j->depth <= DEPTH_MAX;

    if (!good)
        j->rule = "json: nested too deep";
    for (bool first = true; good && !json_accept(j, closing); first = false) {
        if (!first && !json_accept(j, ','))
            good = false;
        else if (json_is_object(container))
            good = json_read_member(j, container);
        else
            good = json_array_append_new(container, json_read_value(j)) == 0;
    }
    j->depth--;
    if (good)
        return container;
    json_decref(container);
    return NULL;
}

static json_t *json_read_value(struct json_parser *j)
{
    if (json_accept(j, '"'))
        return json_read_string(j);
    if (json_accept(j, '{'))
        return json_read_container(j, json_object(), '}');
    if (json_accept(j, '['))
        return json_read_container(j, json_array(), ']');
    if (*j->p == '-' || isdigit((unsigned char)*j->p))
        return json_read_number(j);
    if (json_accept_word(j, "true"))
        return json_true();
    if (json_accept_word(j, "false"))
        return json_false();
    if (json_accept_word(j, "null"))
        return json_null();
    if (json_accept_word(j, "NaN"))
        j->rule = "json: NaN";
    return NULL;
}

const char *sources_json_parse(json_t **ret, struct mk_bytes text)
{
    struct mk_str trimmed = web_trim(text);
    struct json_parser j = {.rule = "json: malformed"};
    struct mk_buf terminated = {0};

    mk_buf_put(&terminated, trimmed.p, trimmed.n);
    mk_buf_put_u8(&terminated, 0);
    j.p = (const char *)terminated.p;
    *ret = json_read_value(&j);
    if (j.p != (const char *)terminated.p + trimmed.n) {
        json_decref(*ret);
        *ret = NULL;
    }
    mk_buf_done(&terminated);
    return *ret != NULL ? NULL : j.rule;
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
        if (json_is_array(root) && mk_str_u64(&index, mk_str_of(key), UINT64_MAX) == 0)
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
    const char *p = web_str(j).p;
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

    if (sources_decimal_parse(&d, web_str(j)) != NULL)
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
    mk_u128_d left = n < 0 ? -(mk_u128_d)n : (mk_u128_d)n;
    char text[48], *at = text + sizeof text;

    *--at = '\0';
    do {
        *--at = (char)('0' + (int)(left % 10));
        left /= 10;
    } while (left > 0);
    if (n < 0)
        *--at = '-';
    return json_string(at);
}
