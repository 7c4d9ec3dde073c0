/* json.c - one value as one line of JSON.
 *
 * Numbers that a double cannot hold are strings, since most readers use doubles. In the exact form,
 * so are all numbers of their types. */
#include <internal/exact_json.h>
#include <internal/logical.h>

#include "base/utf8.h"
#include "base/assert.h"
#include "codec/scalar.h"

#include <math.h>
#include <string.h>

#define JSON_EXACT ((mk_u128_d)1 << 53)

static void json_put_hex(struct mk_buf *out, const void *p, size_t n)
{
    mk_buf_put_u8(out, '"');
    mk_buf_put_hex(out, p, n);
    mk_buf_put_u8(out, '"');
}

void mk_print_json_str(struct mk_buf *out, struct mk_str s)
{
    mk_buf_put_u8(out, '"');
    for (size_t i = 0; i < s.n;) {
        size_t len = mk_utf8_sequence((const uint8_t *)s.p + i, s.n - i);
        unsigned char c = (unsigned char)s.p[i];

        if (len == 0) /* no UTF-8: the replacement character */
            mk_buf_put_str(out, "\\ufffd");
        else if (c == '"' || c == '\\')
            mk_buf_printf(out, "\\%c", c);
        else if (c < 0x20 || c == 0x7f)
            mk_buf_printf(out, "\\u%04x", c);
        else
            mk_buf_put(out, s.p + i, len);
        i += len > 0 ? len : 1;
    }
    mk_buf_put_u8(out, '"');
}

static void json_put_decimal(struct mk_buf *out, mk_u128_d v)
{
    char digits[40];
    size_t n = sizeof digits;

    do {
        digits[--n] = (char)('0' + (int)(v % 10));
        v /= 10;
    } while (v > 0);
    mk_buf_put(out, digits + n, sizeof digits - n);
}

static void json_put_integer(struct mk_buf *out, const struct mk_type *t, const void *value,
                             bool exact)
{
    bool is_signed = mk_scalar_is_signed(t->kind);
    mk_i128_d v = is_signed ? mk_scalar_load_signed(t->kind, value) : 0;
    mk_u128_d size = is_signed ? (mk_u128_d)v : mk_scalar_load_unsigned(t->kind, value);
    bool quoted;

    if (v < 0)
        size = (mk_u128_d)0 - size;
    quoted = mk_scalar_bits(t->kind) >= (exact ? 64 : 128) || size > JSON_EXACT;
    if (quoted)
        mk_buf_put_u8(out, '"');
    if (v < 0)
        mk_buf_put_u8(out, '-');
    json_put_decimal(out, size);
    if (quoted)
        mk_buf_put_u8(out, '"');
}

static void json_put_float(struct mk_buf *out, double v, int digits)
{
    if (isfinite(v))
        mk_buf_printf(out, "%.*g", digits, v);
    else
        mk_buf_put_str(out, isnan(v) ? "\"nan\"" : v > 0 ? "\"inf\"" : "\"-inf\"");
}

static void json_put_value(struct mk_buf *out, const struct mk_type *t, const void *value,
                           bool exact);

static void json_put_seq(struct mk_buf *out, const struct mk_type *t, const struct mk_ids *seq,
                         bool exact)
{
    mk_buf_put_u8(out, '[');
    for (size_t i = 0; i < seq->n; i++) {
        if (i > 0)
            mk_buf_put_u8(out, ',');
        json_put_value(out, t->inner, (const uint8_t *)seq->v + i * t->inner->size, exact);
    }
    mk_buf_put_u8(out, ']');
}

static void json_put_struct(struct mk_buf *out, const struct mk_type *t, const uint8_t *p,
                            bool exact)
{
    mk_buf_put_u8(out, '{');
    for (size_t i = 0; i < t->n_fields; i++) {
        mk_buf_printf(out, "%s\"%s\":", i > 0 ? "," : "", t->fields[i].name);
        json_put_value(out, t->fields[i].type, p + t->fields[i].offset, exact);
    }
    mk_buf_put_u8(out, '}');
}

static void json_put_enum(struct mk_buf *out, const struct mk_type *t, const uint8_t *p, bool exact)
{
    const struct mk_field *v = mk_variant_of(t, *(const uint32_t *)(const void *)p);

    MK_ASSERT(v != NULL);
    if (mk_variant_payload(v) == NULL) {
        mk_buf_printf(out, "\"%s\"", v->name);
        return;
    }
    mk_buf_printf(out, "{\"%s\":", v->name);
    json_put_value(out, v->type, p + v->offset, exact);
    mk_buf_put_u8(out, '}');
}

static void json_put_value(struct mk_buf *out, const struct mk_type *t, const void *value,
                           bool exact)
{
    const uint8_t *p = value;

    switch ((int)t->kind) {
    case MK_KIND_BOOL:
        mk_buf_put_str(out, *(const bool *)value ? "true" : "false");
        break;
    case MK_KIND_F32:
        json_put_float(out, (double)*(const float *)value, 9);
        break;
    case MK_KIND_F64:
        json_put_float(out, *(const double *)value, 17);
        break;
    case MK_KIND_STR:
        mk_print_json_str(out, *(const struct mk_str *)value);
        break;
    case MK_KIND_BYTES:
        json_put_hex(out, ((const struct mk_bytes *)value)->p, ((const struct mk_bytes *)value)->n);
        break;
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        json_put_hex(out, p, t->size);
        break;
    case MK_KIND_OPTION:
        if (*(const bool *)value)
            json_put_value(out, t->inner, p + t->offset, exact);
        else
            mk_buf_put_str(out, "null");
        break;
    case MK_KIND_SEQ:
        json_put_seq(out, t, value, exact);
        break;
    case MK_KIND_STRUCT:
        if (!mk_logical_print(out, t, p))
            json_put_struct(out, t, p, exact);
        break;
    case MK_KIND_ENUM:
        json_put_enum(out, t, p, exact);
        break;
    default:
        json_put_integer(out, t, value, exact);
        break;
    }
}

void mk_print_json(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    json_put_value(out, t, value, false);
}

void mk_print_json_exact(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    json_put_value(out, t, value, true);
}
