/* ratio.c - from the texts of prices to a mantissa, without a float on the way. */
#include "sources/ratio.h"

#include <string.h>

#define TEXT_MAX 64u
#define DIGITS_MAX 38u
#define EXPONENT_DIGITS_MAX 3
#define DECIMALS_MIN (-20)
#define DECIMALS_MAX 40

static const char not_decimal[] = "price: a plain decimal is wanted";
static const char out_of_range[] = "price: out of range";

struct ratio_number {
    mk_u128_d value; /* meaningless beyond DIGITS_MAX */
    unsigned significant;
};

/* Appends the digits at *p to the number, and returns how many there were. */
static int ratio_digits(struct ratio_number *number, const char **p)
{
    int n = 0;

    for (; **p >= '0' && **p <= '9'; ++*p, n++) {
        number->significant += number->significant > 0 || **p != '0';
        number->value = number->value * 10 + (unsigned)(**p - '0');
    }
    return n;
}

static bool ratio_skip(const char **p, char c)
{
    bool there = **p == c;

    *p += there;
    return there;
}

const char *sources_decimal_parse(struct sources_decimal *ret, struct mk_str text)
{
    struct ratio_number number = {0}, exponent = {0};
    char terminated[TEXT_MAX + 1] = {0};
    const char *p = terminated;
    int decimals = 0;

    if (text.n == 0 || text.n > TEXT_MAX)
        return not_decimal;
    memcpy(terminated, text.p, text.n);
    if (ratio_digits(&number, &p) == 0)
        return not_decimal;
    if (ratio_skip(&p, '.') && (decimals = ratio_digits(&number, &p)) == 0)
        return not_decimal;
    if (ratio_skip(&p, 'e') || ratio_skip(&p, 'E')) {
        bool negative = !ratio_skip(&p, '+') && ratio_skip(&p, '-');
        int n = ratio_digits(&exponent, &p);

        if (n == 0 || n > EXPONENT_DIGITS_MAX)
            return not_decimal;
        decimals += negative ? (int)exponent.value : -(int)exponent.value;
    }
    if (p != terminated + text.n)
        return not_decimal;
    if (number.significant > DIGITS_MAX || decimals < DECIMALS_MIN || decimals > DECIMALS_MAX)
        return out_of_range;
    *ret = (struct sources_decimal){number.value, decimals};
    return NULL;
}

struct sources_ratio sources_decimal_ratio(struct sources_decimal d)
{
    struct sources_ratio r = {sources_big_of(d.digits), sources_big_of(1)};

    if (d.decimals < 0)
        r.p = sources_big_scale(r.p, (unsigned)-d.decimals);
    else
        r.q = sources_big_scale(r.q, (unsigned)d.decimals);
    return r;
}

static const char *ratio_narrow(mk_i128_d *ret, struct sources_big n)
{
    if (n.overflow || sources_big_cmp(n, sources_big_of(SOURCES_PRICE_MAX)) > 0)
        return out_of_range;
    *ret = (mk_i128_d)sources_big_low(n);
    return NULL;
}

const char *sources_decimal_exact(mk_i128_d *ret, struct mk_str text, unsigned scale)
{
    struct sources_decimal d;
    const char *rule = sources_decimal_parse(&d, text);

    if (rule != NULL)
        return rule;
    for (; d.decimals > (int)scale; d.decimals--, d.digits /= 10)
        if (d.digits % 10 != 0)
            return "number: finer than the scale";
    return ratio_narrow(
        ret, sources_big_scale(sources_big_of(d.digits), (unsigned)((int)scale - d.decimals)));
}

const char *sources_mid_price(struct sources_ratio *ret, struct mk_str bid, struct mk_str ask)
{
    struct sources_decimal b, a;
    struct sources_big low, high;
    const char *rule;
    int decimals;

    if ((rule = sources_decimal_parse(&b, bid)) != NULL ||
        (rule = sources_decimal_parse(&a, ask)) != NULL)
        return rule;
    if (b.digits == 0 || a.digits == 0)
        return "book: a side is empty";
    decimals = b.decimals > a.decimals ? b.decimals : a.decimals;
    if (decimals < 0)
        decimals = 0;
    low = sources_big_scale(sources_big_of(b.digits), (unsigned)(decimals - b.decimals));
    high = sources_big_scale(sources_big_of(a.digits), (unsigned)(decimals - a.decimals));
    if (sources_big_cmp(low, high) >= 0)
        return "book: crossed";
    if (sources_big_cmp(sources_big_scale(sources_big_sub(high, low), 1), low) > 0)
        return "book: wider than a tenth";
    ret->p = sources_big_add(low, high);
    ret->q = sources_big_scale(sources_big_of(2), (unsigned)decimals);
    return NULL;
}

const char *sources_mantissa(mk_i128_d *ret, const struct sources_ratio *price, unsigned scale,
                             bool inverse)
{
    struct sources_big n = inverse ? price->q : price->p, d = inverse ? price->p : price->q;

    if (n.overflow || d.overflow)
        return out_of_range;
    if (sources_big_bits(n) == 0 || sources_big_bits(d) == 0)
        return "price: must be above zero";
    n = sources_big_div(sources_big_add(sources_big_scale(n, scale), sources_big_shr(d, 1)), d);
    return sources_big_bits(n) == 0 ? out_of_range : ratio_narrow(ret, n);
}
