/* reader.h - reading the JSON of other systems (drand, Ethereum), as people save it.
 *
 * The reader latches: after the first bad field every value is zero, and one look at the status of
 * web_reader_close() decides. Results are lent from the arena. */
#ifndef ORGANISMS_WEB_READER_H
#define ORGANISMS_WEB_READER_H

#include "web/json.h"

struct web_reader {
    json_t *root; /* several values in a row become a list */
    struct mk_arena *arena;
    bool failed;
    struct mk_fault fault;
};

void web_reader_open(struct web_reader *j, struct mk_bytes text, struct mk_arena *a);
/** 0, or MK_EMALFORMED with the first bad field. */
[[nodiscard]] int web_reader_close(struct web_reader *j, struct mk_fault *reterr);
/** Fails, unless it has failed before. */
void web_reader_fail(struct web_reader *j, const char *key, const char *rule);

/** `key` where o has it, else `other`. */
const char *web_reader_either(const json_t *o, const char *key, const char *other);
json_t *web_read_object(struct web_reader *j, const json_t *o, const char *key);
json_t *web_read_list(struct web_reader *j, const json_t *o, const char *key);
/** Terminated. */
struct mk_str web_read_text(struct web_reader *j, const json_t *o, const char *key);
/** A number, or decimal text. */
uint64_t web_read_number(struct web_reader *j, const json_t *o, const char *key);
/** Hex as web_unhex() takes it: of any length, or of n bytes. */
struct mk_bytes web_read_hex(struct web_reader *j, const json_t *o, const char *key);
void web_read_fixed(struct web_reader *j, void *ret, size_t n, const json_t *o, const char *key);

#endif
