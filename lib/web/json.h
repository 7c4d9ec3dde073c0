/* json.h - reading, making and printing jansson's values.
 *
 * Any value that is read may be NULL. What is missing, or of another type, reads as "", 0 or false;
 * reader.h refuses it instead. Texts are terminated and lent, and returned values are given. */
#ifndef ORGANISMS_WEB_JSON_H
#define ORGANISMS_WEB_JSON_H

#include "web/text.h"

#include <coalition/tool.h>
#include <internal/json.h>

/** A string with its length, since it may hold zero bytes. */
struct mk_str web_str(const json_t *v);
/** A whole number, or its decimal text. False, and *ret unchanged, for anything else. */
bool web_u64(uint64_t *ret, const json_t *v);

/** The members of an object. An id is 64 hex digits. */
struct mk_str web_get_str(const json_t *o, const char *key);
const char *web_get_text(const json_t *o, const char *key);
uint64_t web_get_number(const json_t *o, const char *key);
[[nodiscard]] bool web_get_u64(uint64_t *ret, const json_t *o, const char *key);
struct mk_id web_get_id(const json_t *o, const char *key);
/** Is the member there, and not null? Is it this text? */
bool web_has(const json_t *o, const char *key);
bool web_is(const json_t *o, const char *key, const char *text);
void web_set_number(json_t *o, const char *key, uint64_t number);

/** An object or a list without repeated keys, which may follow a byte order mark. NULL: it is none,
 * and reterr has the line. */
[[nodiscard]] json_t *web_parse(struct mk_bytes text, struct mk_fault *reterr);
/** Of a text's commas and opening brackets. 18,000 registrations at a relay have a quarter. */
#define WEB_VALUES_MAX 500000u
/** MK_ELIMIT if the text may hold more values than that. Call it before you parse a large body of
 * a stranger: a tree can take dozens of times the bytes of its text, so length is a poor bound. */
[[nodiscard]] int web_check_values(struct mk_bytes text, struct mk_fault *reterr);
/** A datum as mk_print_json() has it. */
json_t *web_json_of(const struct mk_type *type, const void *value);
/** Strings: of a buffer, which is taken; of bytes in hex. */
json_t *web_json_string(struct mk_buf *taken);
json_t *web_json_hex(struct mk_bytes b);

/** Appends a value's compact text. flags are further ones of json_dumps(). */
void web_dump(struct mk_buf *out, const json_t *v, size_t flags);
/** The same of a value that is taken; web_print() makes it a line of a command's output. */
void web_put(struct mk_buf *out, json_t *taken);
void web_print(struct coa_tool *t, json_t *taken);

#endif
