/* json.c - see json.h. */
#include "threshold/json.h"

#include <mosaik/text.h>
#include <ctype.h>
#include <string.h>

struct mk_str threshold_trim(struct mk_bytes text)
{
    size_t from = 0;

    text = mk_without_bom(text);
    while (from < text.n && isspace(text.p[from]))
        from++;
    while (from < text.n && isspace(text.p[text.n - 1]))
        text.n--;
    return from == text.n ? MK_STR("")
                          : (struct mk_str){(const char *)text.p + from, text.n - from};
}

int threshold_unhex(struct mk_bytes *ret, struct mk_str text, struct mk_arena *a)
{
    struct mk_str s = threshold_trim(MK_BYTES(text.p, text.n));
    uint8_t *bytes = mk_arena_take(a, s.n / 2 + 1);

    if (s.n >= 2 && s.p[0] == '0' && (s.p[1] == 'x' || s.p[1] == 'X'))
        s = (struct mk_str){s.p + 2, s.n - 2};
    if (mk_unhex(bytes, s.n / 2, s.p, s.n) != 0)
        return MK_EMALFORMED;
    *ret = MK_BYTES(bytes, s.n / 2);
    return 0;
}

const char *threshold_hex(struct mk_bytes b, struct mk_arena *a)
{
    char *text = mk_arena_take(a, 2 * b.n + 1);

    mk_hex(text, b.p, b.n);
    return text;
}

int threshold_decimal(uint64_t *ret, struct mk_str text)
{
    uint64_t value = 0;

    if (text.n == 0)
        return MK_EMALFORMED;
    for (size_t i = 0; i < text.n; i++) {
        unsigned digit = (unsigned)(text.p[i] - '0');

        if (digit > 9 || value > (UINT64_MAX - digit) / 10)
            return MK_EMALFORMED;
        value = value * 10 + digit;
    }
    *ret = value;
    return 0;
}

void threshold_json_fail(struct threshold_json *j, const char *key, const char *rule)
{
    if (!j->failed)
        mk_fault(&j->fault, 0, "%s: %s", key, rule);
    j->failed = true;
}

void threshold_json_open(struct threshold_json *j, struct mk_bytes text, struct mk_arena *a)
{
    struct mk_str rest = threshold_trim(text);
    json_t *values = json_array();

    *j = (struct threshold_json){.arena = a};
    if (rest.n == 0)
        threshold_json_fail(j, "no JSON", "it is empty");
    if (text.n >= 2 && (text.p[0] >= 0xfe || text.p[0] == 0 || text.p[1] == 0))
        threshold_json_fail(j, "no JSON", "it looks like UTF-16; save it as UTF-8");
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
        rest = threshold_trim(MK_BYTES(rest.p + error.position, rest.n - (size_t)error.position));
    }
    j->root = json_incref(json_array_size(values) == 1 ? json_array_get(values, 0) : values);
    json_decref(values);
}

int threshold_json_close(struct threshold_json *j, struct mk_fault *reterr)
{
    json_decref(j->root);
    return j->failed ? mk_fault(reterr, MK_EMALFORMED, "%s", j->fault.text) : 0;
}

bool threshold_json_has(const json_t *o, const char *key)
{
    return json_object_get(o, key) != NULL && !json_is_null(json_object_get(o, key));
}

const char *threshold_json_either(const json_t *o, const char *key, const char *other)
{
    return threshold_json_has(o, key) ? key : other;
}

static json_t *json_member(struct threshold_json *j, const json_t *o, const char *key,
                           json_type type, const char *rule)
{
    json_t *v = json_object_get(o, key);

    if (v == NULL || json_typeof(v) != type)
        threshold_json_fail(j, key, v == NULL ? "it is missing" : rule);
    return j->failed ? NULL : v;
}

json_t *threshold_json_object(struct threshold_json *j, const json_t *o, const char *key)
{
    return json_member(j, o, key, JSON_OBJECT, "it must be an object");
}

json_t *threshold_json_list(struct threshold_json *j, const json_t *o, const char *key)
{
    return json_member(j, o, key, JSON_ARRAY, "it must be a list");
}

struct mk_str threshold_json_text(struct threshold_json *j, const json_t *o, const char *key)
{
    json_t *v = json_member(j, o, key, JSON_STRING, "it must be a string");

    return v == NULL ? MK_STR("") : mk_arena_str(j->arena, mk_str_of(json_string_value(v)));
}

uint64_t threshold_json_number(struct threshold_json *j, const json_t *o, const char *key)
{
    static const char rule[] = "it must be a whole number from 0 to 2^64 - 1";
    json_t *v = json_object_get(o, key);
    uint64_t value = 0;

    if (!j->failed && json_is_integer(v) && json_integer_value(v) >= 0)
        return (uint64_t)json_integer_value(v);
    v = json_member(j, o, key, JSON_STRING, rule);
    if (v != NULL && threshold_decimal(&value, mk_str_of(json_string_value(v))) != 0)
        threshold_json_fail(j, key, rule);
    return value;
}

struct mk_bytes threshold_json_hex(struct threshold_json *j, const json_t *o, const char *key)
{
    struct mk_bytes bytes = {0};

    if (threshold_unhex(&bytes, threshold_json_text(j, o, key), j->arena) != 0)
        threshold_json_fail(j, key, "it must be an even number of hex digits");
    return bytes;
}

void threshold_json_fixed(struct threshold_json *j, void *ret, size_t n, const json_t *o,
                          const char *key)
{
    struct mk_bytes bytes = threshold_json_hex(j, o, key);
    struct mk_fault rule;

    if (bytes.n == n) {
        memcpy(ret, bytes.p, n);
        return;
    }
    memset(ret, 0, n);
    mk_fault(&rule, 0, "it must have %zu bytes, not %zu", n, bytes.n);
    threshold_json_fail(j, key, rule.text);
}
