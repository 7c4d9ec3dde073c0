/* repeats.c - a short notation for long JSON values, as in Python: "["*65536 and [0]*1000. It lets
 * a report quote a large input in one line that the author can paste into a file of samples. */
#include "organism/script.h"

#include <string.h>

#define EXPANDED_MAX (4u << 20)
#define NESTING_MAX 64u /* deeper lists are copied as they are */
#define PERIOD_MAX 16u  /* bytes of a text that repeats */
#define SHORTEN_BYTES 80u
#define SHORTEN_ITEMS 16u

static void repeats_advance(struct mk_str *text, size_t n)
{
    text->p += n;
    text->n -= n;
}

/* Removes a string from the start of text, and returns what is between its quotes. */
static bool repeats_take_string(struct mk_str *text, struct mk_str *ret)
{
    size_t end = 1;

    if (!mk_str_starts(*text, "\""))
        return false;
    while (end < text->n && text->p[end] != '"')
        end += text->p[end] == '\\' ? 2 : 1;
    if (end >= text->n)
        return false;
    *ret = (struct mk_str){text->p + 1, end - 1};
    repeats_advance(text, end + 1);
    return true;
}

/* --- expanding -------------------------------------------------------------------------------- */

static bool repeats_take_sign(struct mk_str *text, const char *sign)
{
    struct mk_str rest = mk_str_trim(*text);

    if (!mk_str_skip(&rest, sign))
        return false;
    *text = mk_str_trim(rest);
    return true;
}

/* If "*N" follows, the bytes of out from `start` on appear N times, with separators between. */
static bool repeats_multiply(struct mk_buf *out, size_t start, const char *separator,
                             struct mk_str *text)
{
    const size_t n = out->n - start;
    size_t digits = 0;
    uint64_t times;

    if (!repeats_take_sign(text, "*"))
        return true;
    while (digits < text->n && text->p[digits] >= '0' && text->p[digits] <= '9')
        digits++;
    if (mk_str_u64(&times, (struct mk_str){text->p, digits}, EXPANDED_MAX) != 0 ||
        start + times * (n + strlen(separator)) > EXPANDED_MAX)
        return false;
    repeats_advance(text, digits);
    if (times == 0)
        out->n = start;
    for (; n > 0 && times > 1; times--) {
        uint8_t *copy;

        mk_buf_put_str(out, separator);
        copy = mk_buf_grow(out, n);
        memcpy(copy, out->p + start, n);
    }
    return true;
}

static bool repeats_expand_string(struct mk_buf *out, struct mk_str part, struct mk_str *text)
{
    mk_buf_put_u8(out, '"');
    for (bool more = true; more;) {
        mk_buf_put(out, part.p, part.n);
        if (!repeats_multiply(out, out->n - part.n, "", text))
            return false;
        more = repeats_take_sign(text, "+");
        if (more && !repeats_take_string(text, &part))
            return false;
    }
    mk_buf_put_u8(out, '"');
    return true;
}

bool organism_repeats_expand(struct mk_buf *out, struct mk_str text)
{
    size_t starts[NESTING_MAX] = {0}, depth = 0;
    bool ok = true;

    while (ok && text.n > 0) {
        const char c = text.p[0];
        struct mk_str part;

        if (repeats_take_string(&text, &part)) {
            ok = repeats_expand_string(out, part, &text);
            continue;
        }
        if (c == '"') { /* it never ends, which the JSON parser reports */
            mk_buf_put(out, text.p, text.n);
            break;
        }
        repeats_advance(&text, 1);
        if (c == ']' && depth > 0 && --depth < NESTING_MAX)
            ok = repeats_multiply(out, starts[depth], ",", &text);
        mk_buf_put_u8(out, (uint8_t)c);
        if (c == '[' && depth++ < NESTING_MAX)
            starts[depth - 1] = out->n;
    }
    return ok;
}

/* --- shortening ------------------------------------------------------------------------------- */

/* The bytes of the first character, or of its escape. */
static size_t repeats_character(struct mk_str s)
{
    size_t n = 1;

    if (s.p[0] == '\\')
        return mk_min(s.n > 1 && s.p[1] == 'u' ? 6 : 2, s.n);
    while (n < s.n && ((uint8_t)s.p[n] & 0xc0) == 0x80)
        n++;
    return n;
}

/* How often the start of s repeats, if that is worth shortening; else 0. */
static size_t repeats_find(struct mk_str s, size_t *ret_period)
{
    for (size_t period = repeats_character(s); period <= PERIOD_MAX && period < s.n;
         period += repeats_character((struct mk_str){s.p + period, s.n - period})) {
        size_t end = period;

        while (end + period <= s.n && memcmp(s.p, s.p + end, period) == 0)
            end += period;
        if (end >= SHORTEN_BYTES) {
            *ret_period = period;
            return end / period;
        }
    }
    return 0;
}

static void repeats_shorten_string(struct mk_buf *out, struct mk_str s)
{
    const size_t start = out->n;

    do {
        const char *first = s.p;
        size_t period = 0, times = s.n > 0 ? repeats_find(s, &period) : 0;

        mk_buf_put_str(out, out->n > start ? "+\"" : "\"");
        if (times > 0) {
            mk_buf_printf(out, "%.*s\"*%zu", (int)period, s.p, times);
            repeats_advance(&s, period * times);
            continue;
        }
        while (s.n > 0 && repeats_find(s, &period) == 0)
            repeats_advance(&s, repeats_character(s));
        mk_buf_put(out, first, (size_t)(s.p - first));
        mk_buf_put_u8(out, '"');
    } while (s.n > 0);
}

struct repeats_list {
    size_t start, first_end; /* in the output: of its items, and of the first one */
};

static void repeats_close_list(struct mk_buf *out, struct repeats_list list)
{
    const size_t period = list.first_end + 1 - list.start, n = out->n - list.start;
    const bool repeats = list.first_end > 0 && (n + 1) % period == 0 &&
                         (n + 1) / period >= SHORTEN_ITEMS &&
                         memcmp(out->p + list.start, out->p + list.start + period, n - period) == 0;

    if (repeats)
        out->n = list.first_end;
    mk_buf_put_u8(out, ']');
    if (repeats)
        mk_buf_printf(out, "*%zu", (n + 1) / period);
}

void organism_repeats_shorten(struct mk_buf *out, struct mk_str json)
{
    struct repeats_list open[NESTING_MAX] = {{0}};
    size_t depth = 0;

    while (json.n > 0) {
        const char c = json.p[0];
        struct repeats_list *top = depth > 0 && depth <= NESTING_MAX ? &open[depth - 1] : NULL;
        struct mk_str string;

        if (repeats_take_string(&json, &string)) {
            repeats_shorten_string(out, string);
            continue;
        }
        repeats_advance(&json, 1);
        if (c == ',' && top != NULL && top->first_end == 0)
            top->first_end = out->n;
        if (c == ']' && top != NULL)
            repeats_close_list(out, *top);
        else
            mk_buf_put_u8(out, (uint8_t)c);
        depth -= (c == ']' || c == '}') && depth > 0;
        if ((c == '[' || c == '{') && depth++ < NESTING_MAX)
            open[depth - 1] = (struct repeats_list){out->n};
    }
}
