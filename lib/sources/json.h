/* json.h - foreign JSON in which every number is the text that was written.
 *
 * No price passes through a float and no id overflows. A value that is missing reads as NULL or as
 * an empty text. Functions that return a text return NULL, or the static rule that the input broke.
 */
#ifndef ORGANISMS_SOURCES_JSON_H
#define ORGANISMS_SOURCES_JSON_H

#include "web/json.h"

/** *ret is given, and NULL on failure. */
[[nodiscard]] const char *sources_json_parse(json_t **ret, struct mk_bytes text);
/** The value at a JSON pointer (RFC 6901). */
const json_t *sources_json_pointer(const json_t *root, struct mk_str pointer);
/** Unix ms of an RFC 3339 time in UTC. */
const char *sources_json_rfc3339(uint64_t *ret, const json_t *j);
/** The same, or of unix seconds or ms, which are told apart by their size. */
const char *sources_json_time(uint64_t *ret, const json_t *j);
/** A mantissa as a JSON string; given. */
json_t *sources_json_mantissa(mk_i128_d n);

#endif /* ORGANISMS_SOURCES_JSON_H */
