/* json_values.h - jansson, for text that may not be UTF-8.
 *
 * Paths, arguments and texts that were cut to fit a buffer can hold any bytes. jansson answers such
 * a text with NULL, and json_pack() then drops the whole object, so a command would print nothing.
 * In the program its constructors are therefore replaced by these, which put U+FFFD for a bad
 * byte. */
#ifndef PROGRAMS_JSON_VALUES_H
#define PROGRAMS_JSON_VALUES_H

#include <jansson.h>
#include <stdbool.h>

/** NULL for NULL. */
json_t *json_lossy_stringn(const char *p, size_t n);
json_t *json_lossy_string(const char *terminated);
/** Knows { } [ ] s s% s# o O i I b f n. A value that is NULL becomes null, with or without `?`;
 * with `*` it is left out. */
json_t *json_lossy_pack(const char *format, ...);

/** A field of an object: "", 0 or false when it is absent, or when o is NULL. */
const char *text_at(const json_t *o, const char *key);
long long number_of(const json_t *o, const char *key);
bool flag_at(const json_t *o, const char *key);
/** text_at() for people: "-" when it is absent. */
const char *shown_at(const json_t *o, const char *key);

#define json_stringn(p, n) json_lossy_stringn(p, n)
#define json_string(terminated) json_lossy_string(terminated)
#define json_pack(...) json_lossy_pack(__VA_ARGS__)

#endif
