/* values.c - the values of a case: read from JSON, and compared with what the code gives. */
#include "judge.h"

#include <stdlib.h>
#include <string.h>

#define VALUE_SHOWN 96u /* characters of a long value that a report shows */

static json_t *value_typed(struct judge *j, json_t *v, const char *key, json_type type,
                           const char *what)
{
    json_t *found = judge_at(j, v, key);

    if (json_typeof(found) != type)
        judge_stop(j, v, key, "it must be %s", what);
    return found;
}

json_t *judge_list(struct judge *j, json_t *v, const char *key)
{
    return value_typed(j, v, key, JSON_ARRAY, "a list");
}

json_t *judge_object(struct judge *j, json_t *v, const char *key)
{
    return value_typed(j, v, key, JSON_OBJECT, "an object");
}

json_t *judge_item(struct judge *j, json_t *v, const char *key, size_t i)
{
    json_t *item = json_array_get(judge_list(j, v, key), i);

    if (item == NULL)
        judge_stop(j, v, key, "it has no item %zu", i);
    return item;
}

struct mk_str judge_text(struct judge *j, json_t *v, const char *key)
{
    json_t *text = value_typed(j, v, key, JSON_STRING, "a text");

    return (struct mk_str){json_string_value(text), json_string_length(text)};
}

mk_i128_d judge_integer(struct judge *j, json_t *v, const char *key)
{
    json_t *found = judge_at(j, v, key);
    const char *p = json_is_string(found) ? json_string_value(found) : "";
    int sign = *p == '-' ? -1 : 1;
    mk_i128_d n = 0;

    if (json_is_integer(found))
        return json_integer_value(found);
    p += sign < 0;
    do {
        if (*p < '0' || *p > '9' || __builtin_mul_overflow(n, 10, &n) ||
            __builtin_add_overflow(n, sign * (*p - '0'), &n))
            judge_stop(j, v, key, "it must be a whole number of at most 127 bits");
    } while (*++p != 0);
    return n;
}

uint64_t judge_unsigned(struct judge *j, json_t *v, const char *key, uint64_t max)
{
    mk_i128_d n = judge_integer(j, v, key);

    if (n < 0 || n > max)
        judge_stop(j, v, key, "it must be from 0 to %llu", (unsigned long long)max);
    return (uint64_t)n;
}

struct mk_bytes judge_bytes(struct judge *j, json_t *v, const char *key)
{
    struct mk_str hex = judge_text(j, v, key);
    uint8_t *p = mk_arena_take(judge_arena(j), hex.n / 2 + 1);

    if (mk_unhex(p, hex.n / 2, hex.p, hex.n) != 0)
        judge_stop(j, v, key, "it must be hex, two digits per byte");
    return MK_BYTES(p, hex.n / 2);
}

const uint8_t *judge_fixed(struct judge *j, json_t *v, const char *key, size_t n)
{
    struct mk_bytes b = judge_bytes(j, v, key);

    if (b.n != n)
        judge_stop(j, v, key, "it must have %zu bytes, not %zu", n, b.n);
    return b.p;
}

const struct mk_id *judge_id(struct judge *j, json_t *v, const char *key)
{
    return (const struct mk_id *)judge_fixed(j, v, key, sizeof(struct mk_id));
}

const struct mk_bytes *judge_parts(struct judge *j, json_t *v, const char *key, size_t *ret_n)
{
    json_t *list = judge_list(j, v, key);
    struct mk_bytes *parts = mk_arena_take(judge_arena(j), json_array_size(list) * sizeof *parts);

    *ret_n = json_array_size(list);
    for (size_t i = 0; i < *ret_n; i++)
        parts[i] = judge_bytes(j, json_array_get(list, i), NULL);
    return parts;
}

/* --- datums: JSON becomes an encoding, and the product's decoder applies the type's rules ---- */

static void value_encode(struct judge *j, struct mk_buf *out, json_t *v, const struct mk_type *t);

static void value_encode_struct(struct judge *j, struct mk_buf *out, json_t *v,
                                const struct mk_type *t)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        const struct mk_field *f = &t->fields[i];
        json_t *field;

        if (t->n_fields == 1 && json_object_get(v, f->name) == NULL)
            field = v;
        else if (json_is_array(v))
            field = judge_item(j, v, NULL, i);
        else if (f->type->kind == MK_KIND_OPTION)
            field = judge_optional(j, v, f->name);
        else
            field = judge_at(j, v, f->name);
        value_encode(j, out, field, f->type);
    }
}

static void value_encode_variant(struct judge *j, struct mk_buf *out, const char *name,
                                 json_t *payload, const struct mk_type *t)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        if (strcmp(t->fields[i].name, name) == 0) {
            mk_put_varint(out, t->fields[i].tag);
            value_encode_struct(j, out, payload, t->fields[i].type);
            return;
        }
    }
    judge_stop(j, payload, NULL, "%s has no variant %s", t->name, name);
}

/* Wider integers share one varint form, so the decoder is left to check their range. */
static void value_encode_number(struct judge *j, struct mk_buf *out, json_t *v, enum mk_kind kind)
{
    mk_i128_d n = judge_integer(j, v, NULL);

    if ((kind <= MK_KIND_U128 && n < 0) || (kind == MK_KIND_U8 && n != (uint8_t)n) ||
        (kind == MK_KIND_I8 && n != (int8_t)n))
        judge_stop(j, v, NULL, "it is out of range");
    if (kind == MK_KIND_U8 || kind == MK_KIND_I8)
        mk_buf_put_u8(out, (uint8_t)n);
    else
        mk_encode(out, kind <= MK_KIND_U128 ? &mk_u128_type : &mk_i128_type, &n);
}

static void value_encode(struct judge *j, struct mk_buf *out, json_t *v, const struct mk_type *t)
{
    if (t->kind <= MK_KIND_I128) {
        value_encode_number(j, out, v, t->kind);
    } else if (t->kind == MK_KIND_BOOL && json_is_boolean(v)) {
        mk_buf_put_u8(out, json_is_true(v));
    } else if (t->kind == MK_KIND_STR) {
        mk_encode(out, t, (struct mk_str[]){judge_text(j, v, NULL)});
    } else if (t->kind == MK_KIND_BYTES) {
        mk_encode(out, t, (struct mk_bytes[]){judge_bytes(j, v, NULL)});
    } else if (t->kind == MK_KIND_ID || t->kind == MK_KIND_PEER || t->kind == MK_KIND_ARRAY) {
        mk_buf_put(out, judge_fixed(j, v, NULL, t->size), t->size);
    } else if (t->kind == MK_KIND_OPTION) {
        v = judge_optional(j, v, NULL);
        mk_buf_put_u8(out, v != NULL);
        if (v != NULL)
            value_encode(j, out, v, t->inner);
    } else if (t->kind == MK_KIND_SEQ) {
        mk_put_varint(out, json_array_size(judge_list(j, v, NULL)));
        for (size_t i = 0; i < json_array_size(v); i++)
            value_encode(j, out, json_array_get(v, i), t->inner);
    } else if (t->kind == MK_KIND_STRUCT) {
        value_encode_struct(j, out, v, t);
    } else if (t->kind == MK_KIND_ENUM && json_object_size(v) == 1) {
        const char *name = json_object_iter_key(json_object_iter(v));

        value_encode_variant(j, out, name, judge_at(j, v, name), t);
    } else if (t->kind == MK_KIND_ENUM) {
        value_encode_variant(j, out, judge_text(j, v, NULL).p, NULL, t);
    } else {
        judge_stop(j, v, NULL, "it is no value of its type");
    }
}

static void *value_decode(struct judge *j, json_t *v, struct mk_bytes in, const struct mk_type *t)
{
    void *value = mk_arena_take(judge_arena(j), t->size);
    struct mk_fault f;

    if (mk_decode(value, t, in, judge_arena(j), &f) != 0)
        judge_stop(j, v, NULL, "the code refuses it: %s", f.text);
    return value;
}

void *judge_decoded(struct judge *j, json_t *v, const char *key, const struct mk_type *t)
{
    return value_decode(j, judge_at(j, v, key), judge_bytes(j, v, key), t);
}

void *judge_datum(struct judge *j, json_t *v, const char *key, const struct mk_type *t)
{
    struct mk_buf *encoded = judge_buf(j);

    v = judge_at(j, v, key);
    value_encode(j, encoded, v, t);
    return value_decode(j, v, mk_buf_bytes(encoded), t);
}

void *judge_variant(struct judge *j, const char *name, json_t *payload, const struct mk_type *t)
{
    struct mk_buf *encoded = judge_buf(j);

    value_encode_variant(j, encoded, name, payload, t);
    return value_decode(j, payload, mk_buf_bytes(encoded), t);
}

/* --- comparing ------------------------------------------------------------------------------- */

/* Long values are shown from shortly before the place where they part. */
static void value_report(struct judge *j, json_t *v, const char *key, const char *want,
                         const char *got)
{
    size_t at = 0;
    const char *cut;

    while (want[at] != 0 && want[at] == got[at])
        at++;
    at = at < VALUE_SHOWN ? 0 : (at - 16) / 2 * 2;
    cut = at > 0 ? "..." : "";
    judge_differs(j, v, key, "the file has %s%.*s%s, the code gives %s%.*s%s", cut,
                  (int)VALUE_SHOWN, want + at, strlen(want + at) > VALUE_SHOWN ? "..." : "", cut,
                  (int)VALUE_SHOWN, got + at, strlen(got + at) > VALUE_SHOWN ? "..." : "");
}

void judge_same_bytes(struct judge *j, json_t *v, const char *key, struct mk_bytes got)
{
    char *hex = mk_arena_take(judge_arena(j), 2 * got.n + 1);

    mk_hex(hex, got.p, got.n);
    if (!mk_bytes_eq(judge_bytes(j, v, key), got))
        value_report(j, v, key, judge_text(j, v, key).p, hex);
}

void judge_same_id(struct judge *j, json_t *v, const char *key, struct mk_id got)
{
    judge_same_bytes(j, v, key, MK_ID_BYTES(&got));
}

void judge_same_encoding(struct judge *j, json_t *v, const char *key, const struct mk_type *t,
                         const void *got)
{
    struct mk_buf *encoded = judge_buf(j);

    mk_encode(encoded, t, got);
    judge_same_bytes(j, v, key, mk_buf_bytes(encoded));
}

static const char *value_decimal(struct judge *j, mk_i128_d n)
{
    struct mk_buf *quoted = judge_buf(j);

    mk_print_json(quoted, &mk_i128_type, &n);
    quoted->p[quoted->n - 1] = 0;
    return (const char *)quoted->p + 1;
}

void judge_same_integer(struct judge *j, json_t *v, const char *key, mk_i128_d got)
{
    mk_i128_d want = judge_integer(j, v, key);

    if (want != got)
        value_report(j, v, key, value_decimal(j, want), value_decimal(j, got));
}

static void value_release(void *json)
{
    json_decref(json);
}

static const char *value_dump(struct judge *j, json_t *v)
{
    char *text = json_dumps(v, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS | JSON_ENSURE_ASCII);

    judge_defer(j, free, text);
    return text != NULL ? text : "nothing";
}

static void value_ask_all(struct judge *j, json_t *v)
{
    for (size_t i = 0; i < json_array_size(v); i++)
        value_ask_all(j, json_array_get(v, i));
    for (void *it = json_object_iter(v); it != NULL; it = json_object_iter_next(v, it))
        value_ask_all(j, judge_at(j, v, json_object_iter_key(it)));
}

void judge_same_json(struct judge *j, json_t *v, const char *key, json_t *got)
{
    json_t *want;

    judge_defer(j, value_release, got);
    want = judge_at(j, v, key);
    value_ask_all(j, want);
    if (!json_equal(want, got))
        value_report(j, v, key, value_dump(j, want), value_dump(j, got));
}

void judge_same_text(struct judge *j, json_t *v, const char *key, struct mk_str got)
{
    judge_same_json(j, v, key, json_stringn(got.n > 0 ? got.p : "", got.n));
}
