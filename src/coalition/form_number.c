/* form_number.c - numbers of files: plain, and with a unit.
 *
 * Only fractions of one with four decimals go through a double, which can distinguish them all. */
#include "coalition/form_number.h"

#include "codec/scalar.h"

#include <string.h>

enum form_unit coa_form_unit_of(const char *field, size_t *ret_stem)
{
    static const struct {
        const char *end;
        enum form_unit unit;
    } ends[] = {{"_ms", FORM_MS}, {"_s", FORM_S}, {"_bps", FORM_BPS}};
    size_t n = strlen(field);

    for (size_t i = 0; i < MK_COUNT(ends); i++) {
        size_t end = strlen(ends[i].end);

        if (n > end && strcmp(field + n - end, ends[i].end) == 0) {
            *ret_stem = n - end;
            return ends[i].unit;
        }
    }
    *ret_stem = n;
    return FORM_PLAIN;
}

/* Digits from *s on; false: none, or more than 128 bits. */
static bool number_take_digits(struct mk_str *s, mk_u128_d *ret)
{
    mk_u128_d v = 0;
    size_t i = 0;

    for (; i < s->n && s->p[i] >= '0' && s->p[i] <= '9'; i++) {
        mk_u128_d digit = (mk_u128_d)(s->p[i] - '0');

        if (v > (~(mk_u128_d)0 - digit) / 10)
            return false;
        v = v * 10 + digit;
    }
    s->p += i;
    s->n -= i;
    *ret = v;
    return i > 0;
}

bool coa_form_decimal(struct mk_str text, bool *ret_negative, mk_u128_d *ret)
{
    *ret_negative = text.n > 0 && text.p[0] == '-';
    if (*ret_negative)
        text = (struct mk_str){text.p + 1, text.n - 1};
    return number_take_digits(&text, ret) && text.n == 0;
}

/* "1h30m" in ms. */
bool coa_form_duration(struct mk_str text, mk_u128_d *ret_ms)
{
    static const struct {
        const char *unit;
        uint32_t ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}, {"d", 86400000}};
    mk_u128_d sum = 0;

    do {
        mk_u128_d n;
        size_t letters = 0, i;

        if (!number_take_digits(&text, &n))
            return false;
        while (letters < text.n && text.p[letters] >= 'a' && text.p[letters] <= 'z')
            letters++;
        for (i = 0; i < MK_COUNT(units); i++)
            if (mk_str_is((struct mk_str){text.p, letters}, units[i].unit))
                break;
        if (i == MK_COUNT(units) || n > UINT64_MAX)
            return false;
        sum += n * units[i].ms;
        text = (struct mk_str){text.p + letters, text.n - letters};
    } while (text.n > 0);
    *ret_ms = sum;
    return true;
}

/* "12.34" in millionths. */
bool coa_form_dollars(struct mk_str text, mk_u128_d *ret)
{
    mk_u128_d whole, part = 0;
    size_t decimals;

    if (!number_take_digits(&text, &whole) || whole > UINT64_MAX)
        return false;
    if (text.n > 0) {
        if (text.p[0] != '.')
            return false;
        text = (struct mk_str){text.p + 1, text.n - 1};
        decimals = text.n;
        if (decimals > 6 || !number_take_digits(&text, &part) || text.n > 0)
            return false;
        for (; decimals < 6; decimals++)
            part *= 10;
    }
    *ret = whole * 1000000 + part;
    return true;
}

void coa_form_put_decimal(struct mk_buf *out, bool negative, mk_u128_d v)
{
    char digits[40];
    size_t n = sizeof digits;

    do {
        digits[--n] = (char)('0' + (int)(v % 10));
        v /= 10;
    } while (v > 0);
    if (negative)
        digits[--n] = '-';
    mk_buf_put(out, digits + n, sizeof digits - n);
}

bool coa_form_fits(const struct mk_type *t, bool negative, mk_u128_d v)
{
    unsigned bits = mk_scalar_bits(t->kind);

    if (!mk_scalar_is_signed(t->kind))
        return (!negative || v == 0) && (bits == 128 || v >> bits == 0);
    return v < (mk_u128_d)1 << (bits - 1) || (negative && v == (mk_u128_d)1 << (bits - 1));
}

void coa_form_store(const struct mk_type *t, bool negative, mk_u128_d v, void *ret)
{
    if (mk_scalar_is_signed(t->kind)) {
        mk_i128_d s = (mk_i128_d)(negative ? (mk_u128_d)0 - v : v);

        if (t->kind == MK_KIND_I8)
            *(int8_t *)ret = (int8_t)s;
        else
            mk_scalar_store_signed(t->kind, ret, s);
    } else if (t->kind == MK_KIND_U8) {
        *(uint8_t *)ret = (uint8_t)v;
    } else {
        mk_scalar_store_unsigned(t->kind, ret, v);
    }
}

void coa_form_load(const struct mk_type *t, const void *p, bool *ret_negative, mk_u128_d *ret)
{
    mk_i128_d s = mk_scalar_is_signed(t->kind) ? mk_scalar_load_signed(t->kind, p) : 0;

    *ret_negative = s < 0;
    *ret = mk_scalar_is_signed(t->kind) ? (mk_u128_d)s : mk_scalar_load_unsigned(t->kind, p);
    if (s < 0)
        *ret = (mk_u128_d)0 - *ret;
}
