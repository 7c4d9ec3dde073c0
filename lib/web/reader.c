/* reader.c - see reader.h. */
#include "web/reader.h"

#include <internal/utf16.h>

#include <string.h>

void web_reader_fail(struct web_reader *j, const char *key, const char *rule)
{
    if (!j->failed)
        mk_fault(&j->fault, 0, "%s: %s", key, rule);
    j->failed = true;
}

void web_reader_open(struct web_reader *j, struct mk_bytes text, struct mk_arena *a)
{
    struct mk_str rest = web_trim(text);
    json_t *values = json_array();

    *j = (struct web_reader){.arena = a};
    if (rest.n == 0)
        web_reader_fail(j, "no JSON", "it is empty");
    if (mk_looks_like_utf16(text))
        web_reader_fail(j, "no JSON", "it looks like UTF-16; save it as UTF-8");
    while (!j->failed && rest.n > 0) {
        json_error_t error;
        json_t *value =
            json_loadb(rest.p, rest.n, JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, &error);

        if (value == NULL) {
            j->failed = true;
            mk_fault(&j->fault, 0, "no JSON: line %d: %s", error.line, error.text);
            break;
        }
        json_array_append_new(values, value);
        rest = web_trim(MK_BYTES(rest.p + error.position, rest.n - (size_t)error.position));
    }
    j->root = json_incref(json_array_size(values) == 1 ? json_array_get(values, 0) : values);
    json_decref(values);
}

int web_reader_close(struct web_reader *j, struct mk_fault *reterr)
{
    json_decref(j->root);
    return j->failed ? mk_fault_from(reterr, MK_EMALFORMED, &j->fault, "%s", j->fault.text) : 0;
}

const char *web_reader_either(const json_t *o, const char *key, const char *other)
{
    return web_has(o, key) ? key : other;
}

static json_t *reader_member(struct web_reader *j, const json_t *o, const char *key, json_type type,
                             const char *rule)
{
    json_t *v = json_object_get(o, key);

    if (v == NULL || json_typeof(v) != type)
        web_reader_fail(j, key, v == NULL ? "it is missing" : rule);
    return j->failed ? NULL : v;
}

json_t *web_read_object(struct web_reader *j, const json_t *o, const char *key)
{
    return reader_member(j, o, key, JSON_OBJECT, "it must be an object");
}

json_t *web_read_list(struct web_reader *j, const json_t *o, const char *key)
{
    return reader_member(j, o, key, JSON_ARRAY, "it must be a list");
}

struct mk_str web_read_text(struct web_reader *j, const json_t *o, const char *key)
{
    json_t *v = reader_member(j, o, key, JSON_STRING, "it must be a string");

    return v == NULL ? MK_STR("") : mk_arena_str(j->arena, mk_str_of(json_string_value(v)));
}

uint64_t web_read_number(struct web_reader *j, const json_t *o, const char *key)
{
    static const char rule[] = "it must be a whole number from 0 to 2^64 - 1";
    json_t *v = json_object_get(o, key);
    uint64_t value = 0;

    if (!j->failed && !web_u64(&value, v))
        web_reader_fail(j, key, v == NULL ? "it is missing" : rule);
    return value;
}

struct mk_bytes web_read_hex(struct web_reader *j, const json_t *o, const char *key)
{
    struct mk_bytes bytes = {0};

    if (web_unhex(&bytes, web_read_text(j, o, key), j->arena) != 0)
        web_reader_fail(j, key, "it must be an even number of hex digits");
    return bytes;
}

void web_read_fixed(struct web_reader *j, void *ret, size_t n, const json_t *o, const char *key)
{
    struct mk_bytes bytes = web_read_hex(j, o, key);
    struct mk_fault rule;

    if (bytes.n == n) {
        memcpy(ret, bytes.p, n);
        return;
    }
    memset(ret, 0, n);
    mk_fault(&rule, 0, "it must have %zu bytes, not %zu", n, bytes.n);
    web_reader_fail(j, key, rule.text);
}
