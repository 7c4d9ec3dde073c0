/* exact_json.h - the JSON form for typed clients, in which a value's type decides its form. */
#ifndef INTERNAL_EXACT_JSON_H
#define INTERNAL_EXACT_JSON_H

#include <mosaik/datum.h>

/** As mk_print_json(), but integers of 64 bits and more are always decimal strings. */
void mk_print_json_exact(struct mk_buf *out, const struct mk_type *t, const void *value);

#endif
