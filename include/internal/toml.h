/* toml.h - reads another program's TOML file, for which we have no form. It is not installed. */
#ifndef INTERNAL_TOML_H
#define INTERNAL_TOML_H

#include <internal/json.h>
#include <mosaik/error.h>

/** The document as JSON; given. Dates, infinities and NaN become null. NULL: it is invalid, and
 * reterr has "file:line:column: reason". */
json_t *coa_toml_to_json(const char *file, struct mk_bytes text, struct mk_fault *reterr);

#endif
