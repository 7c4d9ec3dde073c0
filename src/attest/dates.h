/* dates.h - unix seconds and the dates of certificates and collateral. UTC, whole seconds. */
#ifndef ATTEST_DATES_H
#define ATTEST_DATES_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

struct date {
    unsigned year, month, day, hour, minute, second;
};

/** MK_EMALFORMED: no such day, or before 1970. */
int mk_date_to_unix(uint64_t *ret, const struct date *d);
/** Reads exactly what mk_date_text() writes. */
[[nodiscard]] int mk_date_parse(uint64_t *ret, struct mk_str text);

#endif /* ATTEST_DATES_H */
