/* json.h - jansson, for text that may not be UTF-8. The whole tree shares it; it is not installed.
 *
 * Paths, arguments, peers' words and texts that were cut to fit a buffer can hold any bytes.
 * jansson answers such a text with NULL, and json_pack() then drops the whole object, so a command
 * would print nothing. Its constructors are therefore replaced by these, which put U+FFFD for a
 * bad byte. Returned values are given. */
#ifndef INTERNAL_JSON_H
#define INTERNAL_JSON_H

#include <jansson.h>
#include <mosaik/id.h>

/** NULL for NULL. */
json_t *mk_json_stringn(const char *p, size_t n);
json_t *mk_json_string(const char *terminated);
json_t *mk_json_sprintf(const char *format, ...) __attribute__((format(printf, 1, 2)));
/** Knows { } [ ] s s% s# s+ o O i I b f n. A value that is NULL becomes null, with or without `?`;
 * with `*` it is left out. */
json_t *mk_json_pack(const char *format, ...);

/** A string; null if s.p is NULL. */
json_t *mk_json_text(struct mk_str s);
/** A string of lower-case hex. */
json_t *mk_json_hex(const void *p, size_t n);
/** Sets a member of an object to a number. */
void mk_json_u64(json_t *o, const char *key, uint64_t v);

/** Appends the value's text; flags are those of json_dumps(). */
void mk_json_dump(struct mk_buf *out, const json_t *value, size_t flags);
/** The same, compact, of a value that is taken. */
void mk_json_write(struct mk_buf *out, json_t *taken);

/** Finds the first escape in a JSON text that is no whole character, or with `forbids_zero` is
 * U+0000. jansson's own messages for these help no user. Returns the reason as a static text and
 * sets *ret_at to the escape's offset, or returns NULL. */
const char *mk_json_escape_refusal(size_t *ret_at, struct mk_bytes text, bool forbids_zero);

#define json_stringn(p, n) mk_json_stringn(p, n)
#define json_string(terminated) mk_json_string(terminated)
#define json_sprintf(...) mk_json_sprintf(__VA_ARGS__)
#define json_pack(...) mk_json_pack(__VA_ARGS__)
#define json_text(...) mk_json_text(__VA_ARGS__)
#define json_hex(p, n) mk_json_hex(p, n)
#define json_id(id) mk_json_hex((id)->b, sizeof(id)->b)

#endif
