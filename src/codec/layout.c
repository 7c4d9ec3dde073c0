/* layout.c - the canonical text of a type, whose hash is its schema digest. */
#include <mosaik/datum.h>

#include "base/assert.h"
#include "codec/scalar.h"

static void layout_put_type(struct mk_buf *out, const struct mk_type *t, bool outermost,
                            uint16_t revision);

static const char *layout_plain_name(enum mk_kind kind)
{
    static const char *const names[] = {
        [MK_KIND_U8] = "u8",     [MK_KIND_U16] = "u16",   [MK_KIND_U32] = "u32",
        [MK_KIND_U64] = "u64",   [MK_KIND_U128] = "u128", [MK_KIND_I8] = "i8",
        [MK_KIND_I16] = "i16",   [MK_KIND_I32] = "i32",   [MK_KIND_I64] = "i64",
        [MK_KIND_I128] = "i128", [MK_KIND_BOOL] = "bool", [MK_KIND_F32] = "f32",
        [MK_KIND_F64] = "f64",   [MK_KIND_STR] = "str",   [MK_KIND_BYTES] = "bytes",
        [MK_KIND_ID] = "id",     [MK_KIND_PEER] = "peer",
    };

    MK_ASSERT((size_t)kind < MK_COUNT(names));
    return names[kind];
}

static void layout_put_name(struct mk_buf *out, const struct mk_type *t, const struct mk_field *f)
{
    mk_buf_printf(out, "%s%s", f > t->fields ? "," : "", f->name);
    if (f->since > 0)
        mk_buf_printf(out, "@%u", f->since);
}

static void layout_put_struct(struct mk_buf *out, const struct mk_type *t, uint16_t revision)
{
    mk_buf_put_u8(out, '{');
    for (size_t i = 0; i < t->n_fields; i++) {
        if (t->fields[i].since > revision)
            continue;
        layout_put_name(out, t, &t->fields[i]);
        mk_buf_put_u8(out, ':');
        layout_put_type(out, t->fields[i].type, false, revision);
    }
    mk_buf_put_u8(out, '}');
}

static void layout_put_enum(struct mk_buf *out, const struct mk_type *t, uint16_t revision)
{
    mk_buf_put_u8(out, '(');
    for (size_t i = 0; i < t->n_fields; i++) {
        const struct mk_field *v = &t->fields[i];

        if (v->since > revision)
            continue;
        layout_put_name(out, t, v);
        mk_buf_printf(out, "=%u", v->tag);
        if (mk_variant_payload(v) == NULL)
            continue;
        MK_ASSERT(v->type->kind == MK_KIND_STRUCT);
        /* A variant that gained its first field later had no payload before. */
        if (v->type->n_fields == 0 || v->type->fields[0].since <= revision)
            layout_put_struct(out, v->type, revision);
    }
    mk_buf_put_u8(out, ')');
}

static void layout_put_type(struct mk_buf *out, const struct mk_type *t, bool outermost,
                            uint16_t revision)
{
    if (outermost && t->name != NULL)
        mk_buf_put_str(out, t->name);
    switch ((int)t->kind) {
    case MK_KIND_ARRAY:
        mk_buf_printf(out, "[%zu]u8", t->size);
        break;
    case MK_KIND_OPTION:
        mk_buf_put_u8(out, '?');
        layout_put_type(out, t->inner, outermost, revision);
        break;
    case MK_KIND_SEQ:
        mk_buf_put_u8(out, '*');
        layout_put_type(out, t->inner, outermost, revision);
        break;
    case MK_KIND_STRUCT:
        layout_put_struct(out, t, revision);
        break;
    case MK_KIND_ENUM:
        layout_put_enum(out, t, revision);
        break;
    default:
        mk_buf_put_str(out, layout_plain_name(t->kind));
        break;
    }
}

void mk_layout(struct mk_buf *out, const struct mk_type *t)
{
    layout_put_type(out, t, true, 0);
}

void mk_layout_at(struct mk_buf *out, const struct mk_type *t, uint16_t revision)
{
    layout_put_type(out, t, true, revision);
}

struct mk_id mk_schema_digest(const struct mk_type *t)
{
    struct mk_buf text = {0};
    struct mk_id digest;

    mk_layout(&text, t);
    digest = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return digest;
}

struct mk_id mk_schema_digest_pair(const struct mk_type *k, const struct mk_type *v)
{
    struct mk_buf text = {0};
    struct mk_id digest;

    mk_layout(&text, k);
    mk_buf_put_u8(&text, '>');
    mk_layout(&text, v);
    digest = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return digest;
}
