/* logical.c - the texts of decimals, dates, times and UUIDs; see internal/logical.h. */
#include <internal/logical.h>

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

#define LOGICAL_PLACES_MAX 38u
#define LOGICAL_DAY_FIRST (-719162) /* 0001-01-01 */
#define LOGICAL_DAY_LAST 2932896    /* 9999-12-31 */
#define LOGICAL_SECOND_US INT64_C(1000000)
#define LOGICAL_DAY_US (86400 * LOGICAL_SECOND_US)
#define LOGICAL_UUID_BYTES 16u

static const uint8_t logical_uuid_groups[] = {4, 2, 2, 2, 6};

/* --- types ------------------------------------------------------------------------------------ */

static bool logical_places_of(unsigned *ret, const char *field)
{
    struct mk_str rest = mk_str_of(field);
    uint64_t places;

    if (!mk_str_skip(&rest, MK_DECIMAL_FIELD) || (rest.n > 1 && rest.p[0] == '0') ||
        mk_str_u64(&places, rest, LOGICAL_PLACES_MAX) != 0)
        return false;
    *ret = (unsigned)places;
    return true;
}

enum mk_logical mk_logical_of(const struct mk_type *t)
{
    const struct mk_field *f = t->fields;
    unsigned places;

    if (t->kind != MK_KIND_STRUCT || t->n_fields != 1 || f->since > 0)
        return MK_LOGICAL_NONE;
    if (f->type->kind == MK_KIND_I128 && logical_places_of(&places, f->name))
        return MK_LOGICAL_DECIMAL;
    if (f->type->kind == MK_KIND_I32 && strcmp(f->name, "date__days_since_1970") == 0)
        return MK_LOGICAL_DATE;
    if (f->type->kind == MK_KIND_I64 && strcmp(f->name, "utc__microseconds_since_1970") == 0)
        return MK_LOGICAL_DATETIME;
    if (f->type->kind == MK_KIND_ARRAY && f->type->size == LOGICAL_UUID_BYTES &&
        strcmp(f->name, "uuid__bytes") == 0)
        return MK_LOGICAL_UUID;
    return MK_LOGICAL_NONE;
}

unsigned mk_logical_places(const struct mk_type *t)
{
    unsigned places = 0;

    (void)logical_places_of(&places, t->fields[0].name);
    return places;
}

/* If the layout begins with the braces of a logical type, takes them off and returns its name. */
static const char *logical_cut_struct(struct mk_str *io, char name[static 16])
{
    struct mk_str rest = *io;

    if (mk_str_skip(io, "{date__days_since_1970:i32}"))
        return "date";
    if (mk_str_skip(io, "{utc__microseconds_since_1970:i64}"))
        return "datetime";
    if (mk_str_skip(io, "{uuid__bytes:[16]u8}"))
        return "uuid";
    if (!mk_str_skip(&rest, "{" MK_DECIMAL_FIELD))
        return NULL;
    for (unsigned places = 0; places <= LOGICAL_PLACES_MAX; places++) {
        (void)snprintf(name, 16, "%u:i128}", places);
        if (mk_str_skip(&rest, name)) {
            (void)snprintf(name, 16, "decimal(%u)", places);
            *io = rest;
            return name;
        }
    }
    return NULL;
}

void mk_logical_put_short(struct mk_buf *out, struct mk_str layout)
{
    size_t word = out->n; /* where the present word began: a type's name, or a variant's tag */

    while (layout.n > 0) {
        char storage[16];
        const char c = layout.p[0], *name = logical_cut_struct(&layout, storage);

        if (name == NULL) {
            mk_buf_put_u8(out, (uint8_t)c);
            layout = (struct mk_str){layout.p + 1, layout.n - 1};
        } else if (word > 0 && out->p[word - 1] == '=') {
            mk_buf_printf(out, " %s", name);
        } else {
            out->n = word;
            mk_buf_put_str(out, name);
        }
        if (strchr("{}(),:?*=> ", c) != NULL)
            word = out->n;
    }
}

/* --- the Gregorian calendar ------------------------------------------------------------------- */

static int logical_month_length(int year, int month)
{
    static const uint8_t lengths[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};

    return lengths[month - 1] +
           (month == 2 && year % 4 == 0 && (year % 100 != 0 || year % 400 == 0));
}

static int32_t logical_first_day_of(int year)
{
    const int past = year - 1;

    return LOGICAL_DAY_FIRST + 365 * past + past / 4 - past / 100 + past / 400;
}

static bool logical_has_time(int64_t us)
{
    return us >= LOGICAL_DAY_FIRST * LOGICAL_DAY_US && us < (LOGICAL_DAY_LAST + 1) * LOGICAL_DAY_US;
}

/* --- printing --------------------------------------------------------------------------------- */

static void logical_put_decimal(struct mk_buf *out, mk_i128_d units, unsigned places)
{
    mk_u128_d rest = units < 0 ? (mk_u128_d)0 - (mk_u128_d)units : (mk_u128_d)units;
    char text[48];
    size_t at = sizeof text;

    for (unsigned i = 0; rest > 0 || i <= places; i++, rest /= 10) {
        if (i == places && i > 0)
            text[--at] = '.';
        text[--at] = (char)('0' + (int)(rest % 10));
    }
    if (units < 0)
        text[--at] = '-';
    mk_buf_put(out, text + at, sizeof text - at);
}

static void logical_put_date(struct mk_buf *out, int32_t day)
{
    int year = 1 + (day - LOGICAL_DAY_FIRST) / 366, month = 1;

    while (logical_first_day_of(year + 1) <= day)
        year++;
    for (day -= logical_first_day_of(year); day >= logical_month_length(year, month); month++)
        day -= logical_month_length(year, month);
    mk_buf_printf(out, "%04d-%02d-%02d", year, month, day + 1);
}

static void logical_put_time(struct mk_buf *out, int64_t us)
{
    const int64_t since_first = us - LOGICAL_DAY_FIRST * LOGICAL_DAY_US;
    const int second = (int)(since_first % LOGICAL_DAY_US / LOGICAL_SECOND_US);
    const int fraction = (int)(since_first % LOGICAL_SECOND_US);

    logical_put_date(out, (int32_t)(since_first / LOGICAL_DAY_US) + LOGICAL_DAY_FIRST);
    mk_buf_printf(out, "T%02d:%02d:%02d", second / 3600, second / 60 % 60, second % 60);
    if (fraction > 0)
        mk_buf_printf(out, ".%06d", fraction);
    mk_buf_put_u8(out, 'Z');
}

static void logical_put_uuid(struct mk_buf *out, const uint8_t *p)
{
    for (size_t i = 0; i < MK_COUNT(logical_uuid_groups); p += logical_uuid_groups[i++]) {
        mk_buf_put_str(out, i > 0 ? "-" : "");
        mk_buf_put_hex(out, p, logical_uuid_groups[i]);
    }
}

/* The one field of any logical type. */
union logical_value {
    mk_i128_d units;
    int32_t day;
    int64_t us;
    uint8_t uuid[LOGICAL_UUID_BYTES];
};

bool mk_logical_print(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    const enum mk_logical kind = mk_logical_of(t);
    union logical_value v = {0};

    if (kind == MK_LOGICAL_NONE)
        return false;
    memcpy(&v, (const uint8_t *)value + t->fields[0].offset, t->fields[0].type->size);
    if ((kind == MK_LOGICAL_DATE && (v.day < LOGICAL_DAY_FIRST || v.day > LOGICAL_DAY_LAST)) ||
        (kind == MK_LOGICAL_DATETIME && !logical_has_time(v.us)))
        return false;
    mk_buf_put_u8(out, '"');
    if (kind == MK_LOGICAL_DECIMAL)
        logical_put_decimal(out, v.units, mk_logical_places(t));
    else if (kind == MK_LOGICAL_DATE)
        logical_put_date(out, v.day);
    else if (kind == MK_LOGICAL_DATETIME)
        logical_put_time(out, v.us);
    else
        logical_put_uuid(out, v.uuid);
    mk_buf_put_u8(out, '"');
    return true;
}

void mk_logical_put_example(struct mk_buf *out, const struct mk_type *t)
{
    switch (mk_logical_of(t)) {
    case MK_LOGICAL_DECIMAL:
        mk_buf_put_str(out, mk_logical_places(t) > 0 ? "\"1." : "\"1");
        for (unsigned i = 0; i < mk_logical_places(t); i++)
            mk_buf_put_u8(out, i == 0 ? '5' : '0');
        mk_buf_put_u8(out, '"');
        break;
    case MK_LOGICAL_DATE:
        mk_buf_put_str(out, "\"2027-01-05\"");
        break;
    case MK_LOGICAL_DATETIME:
        mk_buf_put_str(out, "\"2027-01-05T09:30:00Z\"");
        break;
    case MK_LOGICAL_UUID:
        mk_buf_put_str(out, "\"123e4567-e89b-12d3-a456-426614174000\"");
        break;
    case MK_LOGICAL_NONE:
        break;
    }
}

void mk_logical_describe(struct mk_buf *out, const struct mk_type *t)
{
    const enum mk_logical kind = mk_logical_of(t);

    if (kind == MK_LOGICAL_DECIMAL)
        mk_buf_printf(out, "a decimal of at most %u places and 38 digits", mk_logical_places(t));
    else
        mk_buf_put_str(out, kind == MK_LOGICAL_DATE   ? "a valid date"
                            : kind == MK_LOGICAL_UUID ? "a UUID"
                                                      : "a time with its offset");
    mk_buf_put_str(out, " in quotes, like ");
    mk_logical_put_example(out, t);
}

/* --- parsing ---------------------------------------------------------------------------------- */

static struct mk_str logical_take_digits(struct mk_str *io)
{
    struct mk_str digits = {io->p, 0};

    while (digits.n < io->n && io->p[digits.n] >= '0' && io->p[digits.n] <= '9')
        digits.n++;
    if (digits.n > 0)
        *io = (struct mk_str){io->p + digits.n, io->n - digits.n};
    return digits;
}

static bool logical_append_digit(mk_u128_d *io, char digit)
{
    if (*io > ((mk_u128_d)1 << 127) / 10)
        return false;
    *io = *io * 10 + (unsigned)(digit - '0');
    return true;
}

/* Appends exactly `places` digits, from an optional ".DIGITS". Any further ones must be zeros. */
static bool logical_take_fraction(mk_u128_d *io_units, struct mk_str *io, unsigned places)
{
    const bool has_point = mk_str_skip(io, ".");
    const struct mk_str digits = has_point ? logical_take_digits(io) : MK_STR("");
    bool ok = !has_point || digits.n > 0;

    for (size_t i = 0; ok && i < places; i++)
        ok = logical_append_digit(io_units, (char)(i < digits.n ? digits.p[i] : '0'));
    for (size_t i = places; ok && i < digits.n; i++)
        ok = digits.p[i] == '0';
    return ok;
}

static bool logical_take_decimal(mk_i128_d *ret, struct mk_str *io, unsigned places)
{
    const bool negative = mk_str_skip(io, "-");
    const struct mk_str digits = logical_take_digits(io);
    mk_u128_d units = 0;
    bool ok = digits.n > 0;

    for (size_t i = 0; ok && i < digits.n; i++)
        ok = logical_append_digit(&units, digits.p[i]);
    if (!ok || !logical_take_fraction(&units, io, places) ||
        units > ((mk_u128_d)1 << 127) - !negative)
        return false;
    *ret = (mk_i128_d)(negative ? (mk_u128_d)0 - units : units);
    return true;
}

/* Exactly n digits, and then the text `after`. */
static bool logical_take_number(int *ret, struct mk_str *io, size_t n, unsigned most,
                                const char *after)
{
    const struct mk_str digits = logical_take_digits(io);
    uint64_t v = 0;

    for (size_t i = 0; i < digits.n && i < n; i++)
        v = v * 10 + (unsigned)(digits.p[i] - '0');
    *ret = (int)v;
    return digits.n == n && v <= most && mk_str_skip(io, after);
}

static bool logical_take_date(int32_t *ret, struct mk_str *io)
{
    int year, month, day;

    if (!logical_take_number(&year, io, 4, 9999, "-") ||
        !logical_take_number(&month, io, 2, 12, "-") || !logical_take_number(&day, io, 2, 31, "") ||
        year == 0 || month == 0 || day == 0 || day > logical_month_length(year, month))
        return false;
    *ret = logical_first_day_of(year) + day - 1;
    while (--month > 0)
        *ret += logical_month_length(year, month);
    return true;
}

static bool logical_take_offset(int *ret_minutes, struct mk_str *io)
{
    int hours, minutes, sign;

    *ret_minutes = 0;
    if (mk_str_skip(io, "Z") || mk_str_skip(io, "z"))
        return true;
    sign = mk_str_skip(io, "+") ? 1 : mk_str_skip(io, "-") ? -1 : 0;
    if (sign == 0 || !logical_take_number(&hours, io, 2, 23, ":") ||
        !logical_take_number(&minutes, io, 2, 59, ""))
        return false;
    *ret_minutes = sign * (60 * hours + minutes);
    return true;
}

/* RFC 3339, without leap seconds. */
static bool logical_take_time(int64_t *ret, struct mk_str *io)
{
    int hour, minute, second, offset;
    mk_u128_d fraction = 0;
    int32_t day;

    if (!logical_take_date(&day, io) ||
        !(mk_str_skip(io, "T") || mk_str_skip(io, "t") || mk_str_skip(io, " ")) ||
        !logical_take_number(&hour, io, 2, 23, ":") ||
        !logical_take_number(&minute, io, 2, 59, ":") ||
        !logical_take_number(&second, io, 2, 59, "") || !logical_take_fraction(&fraction, io, 6) ||
        !logical_take_offset(&offset, io))
        return false;
    second += 60 * (60 * hour + minute - offset);
    *ret = day * LOGICAL_DAY_US + second * LOGICAL_SECOND_US + (int64_t)fraction;
    return logical_has_time(*ret);
}

static bool logical_take_uuid(uint8_t *ret, struct mk_str *io)
{
    for (size_t i = 0; i < MK_COUNT(logical_uuid_groups); ret += logical_uuid_groups[i++]) {
        const size_t digits = (size_t)2 * logical_uuid_groups[i];

        if ((i > 0 && !mk_str_skip(io, "-")) || io->n < digits ||
            mk_unhex(ret, logical_uuid_groups[i], io->p, digits) != 0)
            return false;
        *io = (struct mk_str){io->p + digits, io->n - digits};
    }
    return true;
}

bool mk_logical_parse(void *ret, const struct mk_type *t, struct mk_str text)
{
    union logical_value v = {0};
    bool ok = false;

    switch (mk_logical_of(t)) {
    case MK_LOGICAL_DECIMAL:
        ok = logical_take_decimal(&v.units, &text, mk_logical_places(t));
        break;
    case MK_LOGICAL_DATE:
        ok = logical_take_date(&v.day, &text);
        break;
    case MK_LOGICAL_DATETIME:
        ok = logical_take_time(&v.us, &text);
        break;
    case MK_LOGICAL_UUID:
        ok = logical_take_uuid(v.uuid, &text);
        break;
    case MK_LOGICAL_NONE:
        break;
    }
    if (!ok || text.n > 0)
        return false;
    memcpy((uint8_t *)ret + t->fields[0].offset, &v, t->fields[0].type->size);
    return true;
}
