/* json_values.h - the members of the JSON that commands print. */
#ifndef PROGRAMS_JSON_VALUES_H
#define PROGRAMS_JSON_VALUES_H

#include <internal/json.h>
#include <stdbool.h>

/** A field of an object: "", 0 or false when it is absent, or when o is NULL. */
const char *text_at(const json_t *o, const char *key);
long long number_of(const json_t *o, const char *key);
bool flag_at(const json_t *o, const char *key);
/** text_at() for people: "-" when it is absent. */
const char *shown_at(const json_t *o, const char *key);

/** Prints compact JSON, and no end of line. */
void print_value(const json_t *v);

#endif
