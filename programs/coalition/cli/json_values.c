/* json_values.c - see the header. */
#include "json_values.h"

#include <internal/output.h>

#include <stdio.h>

const char *text_at(const json_t *o, const char *key)
{
    const char *s = json_string_value(json_object_get(o, key));

    return s != NULL ? s : "";
}

long long number_of(const json_t *o, const char *key)
{
    return (long long)json_integer_value(json_object_get(o, key));
}

bool flag_at(const json_t *o, const char *key)
{
    return json_is_true(json_object_get(o, key));
}

const char *shown_at(const json_t *o, const char *key)
{
    return json_is_string(json_object_get(o, key)) ? text_at(o, key) : "-";
}

void print_value(const json_t *v)
{
    json_dumpf(v, stdout, JSON_ENCODE_ANY | JSON_COMPACT);
}
