/* format.c - see mosaik/text.h. */
#include <mosaik/text.h>

#include <stdarg.h>
#include <stdio.h>

#define DAYS_TO_1970 719468u
#define UNIX_END 253402300799u /* the last second of 9999 */

char *mk_arena_printf(struct mk_arena *a, const char *fmt, ...)
{
    va_list measured, ap;
    size_t size;
    char *text;

    va_start(ap, fmt);
    va_copy(measured, ap);
    size = (size_t)vsnprintf(NULL, 0, fmt, measured) + 1;
    text = mk_arena_take(a, size);
    vsnprintf(text, size, fmt, ap);
    va_end(measured);
    va_end(ap);
    return text;
}

struct mk_str mk_arena_keep(struct mk_arena *a, struct mk_buf *taken)
{
    struct mk_str text = mk_arena_str(a, (struct mk_str){(const char *)taken->p, taken->n});

    mk_buf_done(taken);
    return text;
}

/* Days count from 0000-03-01, so that the leap day is the last of a year. */
const char *mk_date_text(uint64_t s, char out[MK_DATE_TEXT])
{
    uint64_t days, era, of_era, year, of_year, month, day;

    s = s > UNIX_END ? UNIX_END : s;
    days = s / 86400 + DAYS_TO_1970;
    era = days / 146097;
    of_era = days % 146097;
    year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    of_year = of_era - (365 * year + year / 4 - year / 100);
    month = (5 * of_year + 2) / 153;
    day = of_year - (153 * month + 2) / 5 + 1;
    month = month < 10 ? month + 3 : month - 9;
    year += era * 400 + (month <= 2);
    snprintf(out, MK_DATE_TEXT, "%04u-%02u-%02uT%02u:%02u:%02uZ", (unsigned)year % 10000,
             (unsigned)month % 100, (unsigned)day % 100, (unsigned)(s / 3600 % 24),
             (unsigned)(s / 60 % 60), (unsigned)(s % 60));
    return out;
}
