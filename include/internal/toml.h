/* toml.h - reads another program's TOML file, for which we have no form. It is not installed. */
#ifndef INTERNAL_TOML_H
#define INTERNAL_TOML_H

#include <internal/json.h>
#include <mosaik/error.h>

/** The document as JSON; given. Dates, infinities and NaN become null. NULL: it is invalid, and
 * reterr has "file:line:column: reason". */
json_t *coa_toml_to_json(const char *file, struct mk_bytes text, struct mk_fault *reterr);

/* These two edit one of our own files as coa_text_set() does, and fail as that does. The rows may
 * be written as [[table]] or as an inline array. */

/** row: a line "[[table]]", and then a line for each key. */
int coa_text_add_row(struct mk_buf *text, struct mk_str row, struct mk_fault *reterr);
/** MK_EINVALID: other tables stand between the row's own. */
int coa_text_remove_row(struct mk_buf *text, const char *table, size_t index,
                        struct mk_fault *reterr);

#endif
