/* form_print.c - values as TOML that reads back to the same bytes (coalition/service.h).
 *
 * d is the default that a reader has for what is left out, or NULL. */
#include "coalition/form.h"

#include "base/assert.h"
#include "codec/scalar.h"
#include "coalition/form_number.h"

#include <internal/logical.h>

#include <stdio.h>
#include <string.h>

static void toml_value(struct mk_buf *out, const struct mk_type *t, const uint8_t *p,
                       const uint8_t *d);

/* --- TOML -------------------------------------------------------------------------------- */

static void toml_hex(struct mk_buf *out, const void *p, size_t n)
{
    mk_buf_put_u8(out, '"');
    mk_buf_put_hex(out, p, n);
    mk_buf_put_u8(out, '"');
}

static void toml_name(struct mk_buf *out, const char *variant)
{
    struct mk_buf name = {0};

    coa_form_name(&name, variant);
    mk_buf_put(out, name.p, name.n);
    mk_buf_done(&name);
}

static void toml_number(struct mk_buf *out, const struct mk_type *t, const uint8_t *p)
{
    bool negative, large;
    mk_u128_d v;

    for (size_t i = 0; i < t->n_fields; i++) { /* a choice */
        if (t->fields[i].tag == *p) {
            mk_buf_put_u8(out, '"');
            toml_name(out, t->fields[i].name);
            mk_buf_put_u8(out, '"');
            return;
        }
    }
    coa_form_load(t, p, &negative, &v);
    large = v > INT64_MAX;
    if (coa_form_is_amount(t) && (large || (v > 0 && v < t->limit))) {
        coa_form_put_dollars(out, (uint64_t)v);
        return;
    }
    mk_buf_put_str(out, large ? "\"" : "");
    coa_form_put_decimal(out, negative, v);
    mk_buf_put_str(out, large && t == &coa_ms_type ? "ms" : "");
    mk_buf_put_str(out, large ? "\"" : "");
}

static void toml_float(struct mk_buf *out, double v, int digits)
{
    char text[64];

    snprintf(text, sizeof text, "%.*g", digits, v);
    mk_buf_put_str(out, text);
    if (strpbrk(text, ".einf") == NULL) /* a float shows it */
        mk_buf_put_str(out, ".0");
}

static void toml_list(struct mk_buf *out, const struct mk_type *t, const struct mk_ids *seq)
{
    enum mk_kind kind = t->inner->kind;
    bool lines = kind == MK_KIND_STRUCT || kind == MK_KIND_ENUM || kind == MK_KIND_F32 ||
                 kind == MK_KIND_F64; /* a line has few dots */

    mk_buf_put_u8(out, '[');
    for (size_t i = 0; i < seq->n; i++) {
        mk_buf_put_str(out, lines ? "\n    " : i > 0 ? ", " : "");
        toml_value(out, t->inner, (const uint8_t *)seq->v + i * t->inner->size, NULL);
        mk_buf_put_str(out, lines ? "," : "");
    }
    mk_buf_put_str(out, lines && seq->n > 0 ? "\n]" : "]");
}

static bool toml_is_none(const struct mk_type *t, const uint8_t *p)
{
    if (t->kind == MK_KIND_OPTION)
        return !*(const bool *)p;
    return (t->kind == MK_KIND_ID || t->kind == MK_KIND_PEER) &&
           memcmp(p, MK_ZERO_ID.b, sizeof MK_ZERO_ID.b) == 0;
}

/* Options that are none, and ids that are zero, which no file has, are left out where reading gives
 * them back. */
static bool toml_field(struct mk_buf *out, const char *before, const struct mk_field *f,
                       const uint8_t *p, const uint8_t *d)
{
    p += f->offset;
    d = d != NULL ? d + f->offset : NULL;
    if (toml_is_none(f->type, p) && (d == NULL || toml_is_none(f->type, d)))
        return false;
    mk_buf_printf(out, "%s%s = ", before, f->name);
    toml_value(out, f->type, p, d);
    return true;
}

static void toml_table(struct mk_buf *out, const struct mk_type *t, const uint8_t *p,
                       const uint8_t *d)
{
    bool some = false;

    for (size_t i = 0; i < t->n_fields; i++)
        some |= toml_field(out, some ? ", " : "{ ", &t->fields[i], p, d);
    mk_buf_put_str(out, some ? " }" : "{}");
}

static void toml_enum(struct mk_buf *out, const struct mk_type *t, const uint8_t *p,
                      const uint8_t *d)
{
    const struct mk_field *v = mk_variant_of(t, *(const uint32_t *)(const void *)p);

    MK_ASSERT(v != NULL);
    if (mk_variant_payload(v) == NULL) {
        mk_buf_put_u8(out, '"');
        toml_name(out, v->name);
        mk_buf_put_u8(out, '"');
        return;
    }
    mk_buf_put_str(out, "{ ");
    toml_name(out, v->name);
    mk_buf_put_str(out, " = ");
    if (d != NULL && memcmp(d, p, sizeof(uint32_t)) != 0)
        d = NULL;
    toml_table(out, v->type, p + v->offset, d != NULL ? d + v->offset : NULL);
    mk_buf_put_str(out, " }");
}

static void toml_value(struct mk_buf *out, const struct mk_type *t, const uint8_t *p,
                       const uint8_t *d)
{
    const struct mk_bytes *slice = (const struct mk_bytes *)(const void *)p;

    switch ((int)t->kind) {
    case MK_KIND_BOOL:
        mk_buf_put_str(out, *(const bool *)p ? "true" : "false");
        break;
    case MK_KIND_F32:
        toml_float(out, (double)*(const float *)(const void *)p, 9);
        break;
    case MK_KIND_F64:
        toml_float(out, *(const double *)(const void *)p, 17);
        break;
    case MK_KIND_STR:
        mk_print_json_str(out, (struct mk_str){(const char *)slice->p, slice->n});
        break;
    case MK_KIND_BYTES:
        toml_hex(out, slice->p, slice->n);
        break;
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        toml_hex(out, p, t->size);
        break;
    case MK_KIND_OPTION: /* an empty option was omitted, unless it is in a list */
        if (*(const bool *)p)
            toml_value(out, t->inner, p + t->offset,
                       d != NULL && *(const bool *)d ? d + t->offset : NULL);
        else
            mk_buf_put_str(out, "false");
        break;
    case MK_KIND_SEQ:
        toml_list(out, t, (const struct mk_ids *)(const void *)p);
        break;
    case MK_KIND_STRUCT:
        if (!mk_logical_print(out, t, p))
            toml_table(out, t, p, d);
        break;
    case MK_KIND_ENUM:
        toml_enum(out, t, p, d);
        break;
    default:
        toml_number(out, t, p);
        break;
    }
}

void coa_form_print_value(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    toml_value(out, t, value, NULL);
}

/** Was field i added by a revision, and has its default? Then it is neither printed nor encoded, so
 * earlier builds read the file and find the same ids. */
static bool form_omits(const struct coa_form *f, size_t i, const void *value)
{
    const struct mk_field *field = &f->type->fields[i];
    struct mk_arena a = {0};
    const uint8_t *defaults;
    bool same;

    if (i + f->n_added < f->type->n_fields)
        return false;
    defaults = f->defaults != NULL ? f->defaults : mk_arena_take(&a, f->type->size);
    same = mk_bytes_eq(mk_encode_in(&a, field->type, (const uint8_t *)value + field->offset),
                       mk_encode_in(&a, field->type, defaults + field->offset));
    mk_arena_done(&a);
    return same;
}

void coa_form_encode(struct mk_buf *out, const struct coa_form *f, const void *value)
{
    struct mk_type first = *f->type;

    first.n_fields -= f->n_added;
    mk_encode(out, &first, value);
    for (size_t i = first.n_fields; i < f->type->n_fields; i++) {
        if (form_omits(f, i, value))
            continue;
        mk_put_varint(out, i);
        mk_encode(out, f->type->fields[i].type, (const uint8_t *)value + f->type->fields[i].offset);
    }
}

void coa_print_toml(struct mk_buf *out, const struct coa_form *f, const void *value)
{
    for (size_t i = 0; i < f->type->n_fields; i++) {
        if (!form_omits(f, i, value) &&
            toml_field(out, "", &f->type->fields[i], value, f->defaults))
            mk_buf_put_u8(out, '\n');
    }
}
