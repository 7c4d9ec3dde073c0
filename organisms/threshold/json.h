/* json.h - reading the JSON of other systems (drand, Ethereum), as people save it.
 *
 * The reader latches: after the first bad field every value is zero, and one look at the status of
 * threshold_json_close() decides. Results are lent from the arena. */
#ifndef ORGANISMS_THRESHOLD_JSON_H
#define ORGANISMS_THRESHOLD_JSON_H

#include <jansson.h>
#include <mosaik/datum.h>

struct threshold_json {
    json_t *root; /* several values in a row become a list */
    struct mk_arena *arena;
    bool failed;
    struct mk_fault fault;
};

void threshold_json_open(struct threshold_json *j, struct mk_bytes text, struct mk_arena *a);
/** 0, or MK_EMALFORMED with the first bad field. */
int threshold_json_close(struct threshold_json *j, struct mk_fault *reterr);
/** Fails, unless it has failed before. */
void threshold_json_fail(struct threshold_json *j, const char *key, const char *rule);

/** Is the member there, and not null? */
bool threshold_json_has(const json_t *o, const char *key);
/** `key` where o has it, else `other`. */
const char *threshold_json_either(const json_t *o, const char *key, const char *other);
json_t *threshold_json_object(struct threshold_json *j, const json_t *o, const char *key);
json_t *threshold_json_list(struct threshold_json *j, const json_t *o, const char *key);
/** Terminated. */
struct mk_str threshold_json_text(struct threshold_json *j, const json_t *o, const char *key);
/** A number, or decimal text. */
uint64_t threshold_json_number(struct threshold_json *j, const json_t *o, const char *key);
/** Hex as threshold_unhex() takes it: of any length, or of n bytes. */
struct mk_bytes threshold_json_hex(struct threshold_json *j, const json_t *o, const char *key);
void threshold_json_fixed(struct threshold_json *j, void *ret, size_t n, const json_t *o,
                          const char *key);

/** The text without a byte order mark, and without blanks at either end. */
struct mk_str threshold_trim(struct mk_bytes text);
/** Hex of either case, with or without 0x, trimmed as above. MK_EMALFORMED. */
int threshold_unhex(struct mk_bytes *ret, struct mk_str text, struct mk_arena *a);
/** Lower-case hex, terminated. */
const char *threshold_hex(struct mk_bytes b, struct mk_arena *a);
/** Decimal digits and nothing else. MK_EMALFORMED. */
int threshold_decimal(uint64_t *ret, struct mk_str text);

#endif
