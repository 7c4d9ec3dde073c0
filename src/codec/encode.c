/* encode.c - pc(v): a value into bytes, by its type's table.
 *
 * The value is our own, so there is nothing to refuse; an unknown enum tag is
 * a mistake of this program. */
#include <internal/growth.h>

#include "base/assert.h"
#include "codec/rules.h"
#include "codec/scalar.h"

#include <string.h>

#define NOTHING_LEFT (UINT16_MAX + 1u)

struct output {
    struct mk_buf *buf;
    unsigned in_place; /* added fields up to this revision are written where they stand */
    unsigned left_out; /* the earliest revision of a present field that was not; or NOTHING_LEFT */
};

static void encode_value(struct output *o, const struct mk_type *t, const void *value);

mk_u128_d mk_scalar_load_unsigned(enum mk_kind kind, const void *p)
{
    switch ((int)kind) {
    case MK_KIND_U8:
        return *(const uint8_t *)p;
    case MK_KIND_U16:
        return *(const uint16_t *)p;
    case MK_KIND_U32:
        return *(const uint32_t *)p;
    case MK_KIND_U64:
        return *(const uint64_t *)p;
    default:
        MK_ASSERT(kind == MK_KIND_U128);
        return *(const mk_u128_d *)p;
    }
}

mk_i128_d mk_scalar_load_signed(enum mk_kind kind, const void *p)
{
    switch ((int)kind) {
    case MK_KIND_I8:
        return *(const int8_t *)p;
    case MK_KIND_I16:
        return *(const int16_t *)p;
    case MK_KIND_I32:
        return *(const int32_t *)p;
    case MK_KIND_I64:
        return *(const int64_t *)p;
    default:
        MK_ASSERT(kind == MK_KIND_I128);
        return *(const mk_i128_d *)p;
    }
}

const struct mk_field *mk_variant_of(const struct mk_type *t, uint64_t tag)
{
    for (size_t i = 0; i < t->n_fields; i++) {
        if (t->fields[i].tag == tag)
            return &t->fields[i];
    }
    return NULL;
}

static void encode_put_varint128(struct mk_buf *out, mk_u128_d v)
{
    while (v >= 0x80) {
        mk_buf_put_u8(out, (uint8_t)v | 0x80);
        v >>= 7;
    }
    mk_buf_put_u8(out, (uint8_t)v);
}

static void encode_integer(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    mk_u128_d v = mk_scalar_is_signed(t->kind) ? mk_zigzag(mk_scalar_load_signed(t->kind, value))
                                               : mk_scalar_load_unsigned(t->kind, value);

    if (v <= UINT64_MAX)
        mk_put_varint(out, (uint64_t)v);
    else
        encode_put_varint128(out, v);
}

static void encode_float(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    uint32_t bits32;
    uint64_t bits64;

    if (t->kind == MK_KIND_F32) {
        memcpy(&bits32, value, sizeof bits32);
        mk_buf_put_u32le(out, bits32);
    } else {
        memcpy(&bits64, value, sizeof bits64);
        mk_buf_put_u64le(out, bits64);
    }
}

static void encode_seq(struct output *o, const struct mk_type *t, const void *value)
{
    struct mk_buf *out = o->buf;
    const struct mk_ids *seq = value; /* all seqs have this shape */
    const uint8_t *item = (const uint8_t *)seq->v;
    enum mk_kind kind = t->inner->kind;

    mk_put_varint(out, seq->n);
    if (kind == MK_KIND_ID || kind == MK_KIND_PEER || kind == MK_KIND_ARRAY) {
        mk_buf_put(out, item, seq->n * t->inner->size);
        return;
    }
    for (size_t i = 0; i < seq->n; i++)
        encode_value(o, t->inner, item + i * t->inner->size);
}

static void encode_enum(struct output *o, const struct mk_type *t, const void *value)
{
    uint32_t tag = *(const uint32_t *)value;
    const struct mk_field *variant = mk_variant_of(t, tag);

    MK_ASSERT(variant != NULL);
    mk_put_varint(o->buf, tag);
    if (mk_variant_payload(variant) != NULL)
        encode_value(o, variant->type, (const uint8_t *)value + variant->offset);
}

static void encode_field(struct output *o, const struct mk_field *f, const uint8_t *owner)
{
    if (f->since <= o->in_place)
        encode_value(o, f->type, owner + f->offset);
    else if (*(const bool *)(owner + f->offset) && f->since < o->left_out)
        o->left_out = f->since;
}

static void encode_value(struct output *o, const struct mk_type *t, const void *value)
{
    struct mk_buf *out = o->buf;
    const uint8_t *p = value;
    const struct mk_bytes *slice = value; /* mk_str has the same shape */

    switch (t->kind) {
    case MK_KIND_BOOL:
        mk_buf_put_u8(out, *(const bool *)value ? 1 : 0);
        break;
    case MK_KIND_F32:
    case MK_KIND_F64:
        encode_float(out, t, value);
        break;
    case MK_KIND_STR:
    case MK_KIND_BYTES:
        mk_put_varint(out, slice->n);
        mk_buf_put(out, slice->p, slice->n);
        break;
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        mk_buf_put(out, p, t->size);
        break;
    case MK_KIND_OPTION:
        mk_buf_put_u8(out, *(const bool *)value ? 1 : 0);
        if (*(const bool *)value)
            encode_value(o, t->inner, p + t->offset);
        break;
    case MK_KIND_SEQ:
        encode_seq(o, t, value);
        break;
    case MK_KIND_STRUCT:
        for (size_t i = 0; i < t->n_fields; i++)
            encode_field(o, &t->fields[i], p);
        break;
    case MK_KIND_ENUM:
        encode_enum(o, t, value);
        break;
    case MK_KIND_U8:
    case MK_KIND_I8:
        mk_buf_put_u8(out, *p);
        break;
    case MK_KIND_U64:
        mk_put_varint(out, *(const uint64_t *)value);
        break;
    case MK_KIND_U16:
    case MK_KIND_U32:
    case MK_KIND_U128:
    case MK_KIND_I16:
    case MK_KIND_I32:
    case MK_KIND_I64:
    case MK_KIND_I128:
    default:
        encode_integer(out, t, value);
        break;
    }
}

/* Writes the fields that revision o->in_place added, wherever the older parts have them. */
static void encode_section(struct output *o, const struct mk_type *t, const void *value)
{
    const struct mk_ids *seq = value;
    const uint8_t *p = value;

    if (t->kind == MK_KIND_OPTION && *(const bool *)value)
        encode_section(o, t->inner, p + t->offset);
    if (t->kind == MK_KIND_ENUM) {
        const struct mk_field *variant = mk_variant_of(t, *(const uint32_t *)value);

        encode_section(o, variant->type, p + variant->offset);
    }
    for (size_t i = 0; t->kind == MK_KIND_SEQ && i < seq->n; i++)
        encode_section(o, t->inner, (const uint8_t *)seq->v + i * t->inner->size);
    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields; i++) {
        if (t->fields[i].since < o->in_place)
            encode_section(o, t->fields[i].type, p + t->fields[i].offset);
        else
            encode_field(o, &t->fields[i], p);
    }
}

/* Not inlined, so that values without a trailer do not pay for its frame. */
__attribute__((noinline)) static void encode_trailer(struct mk_buf *out, const struct mk_type *t,
                                                     const void *value, unsigned first)
{
    struct mk_buf section = {0};
    struct output o = {.buf = &section, .left_out = first};

    mk_buf_put_u8(out, MK_TRAILER_MARK);
    while (o.left_out != NOTHING_LEFT) {
        o.in_place = o.left_out;
        o.left_out = NOTHING_LEFT;
        mk_buf_clear(&section);
        encode_section(&o, t, value);
        mk_put_varint(out, o.in_place);
        mk_put_varint(out, section.n);
        mk_buf_put(out, section.p, section.n);
    }
    mk_buf_done(&section);
}

void mk_encode(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    struct output o = {out, 0, NOTHING_LEFT};

    encode_value(&o, t, value);
    if (o.left_out != NOTHING_LEFT)
        encode_trailer(out, t, value, o.left_out);
}

void mk_encode_base(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    encode_value(&(struct output){out, 0, NOTHING_LEFT}, t, value);
}

void mk_encode_flat(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    encode_value(&(struct output){out, MK_REVISION_ANY, NOTHING_LEFT}, t, value);
}

/* --- lengths; *io_trailer is set if an added field is present --------------------------------- */

static size_t encode_base_len(const struct mk_type *t, const void *value, bool *io_trailer);

static size_t encode_varint_len(mk_u128_d v)
{
    size_t n = 1;

    for (; v >= 0x80; v >>= 7)
        n++;
    return n;
}

static size_t encode_seq_len(const struct mk_type *t, const struct mk_ids *seq, bool *io_trailer)
{
    const uint8_t *item = (const uint8_t *)seq->v;
    size_t n = encode_varint_len(seq->n);

    for (size_t i = 0; i < seq->n; i++)
        n += encode_base_len(t->inner, item + i * t->inner->size, io_trailer);
    return n;
}

static size_t encode_enum_len(const struct mk_type *t, const void *value, bool *io_trailer)
{
    uint32_t tag = *(const uint32_t *)value;
    const struct mk_field *variant = mk_variant_of(t, tag);
    size_t n = encode_varint_len(tag);

    MK_ASSERT(variant != NULL);
    if (mk_variant_payload(variant) != NULL)
        n += encode_base_len(variant->type, (const uint8_t *)value + variant->offset, io_trailer);
    return n;
}

struct mk_bytes mk_encode_in(struct mk_arena *a, const struct mk_type *t, const void *value)
{
    struct mk_buf b = {0};

    mk_encode(&b, t, value);
    return mk_arena_keep_bytes(a, &b);
}

static size_t encode_base_len(const struct mk_type *t, const void *value, bool *io_trailer)
{
    const uint8_t *p = value;
    size_t n = 0;

    switch ((int)t->kind) {
    case MK_KIND_U8:
    case MK_KIND_I8:
    case MK_KIND_BOOL:
        return 1;
    case MK_KIND_F32:
        return 4;
    case MK_KIND_F64:
        return 8;
    case MK_KIND_STR:
    case MK_KIND_BYTES:
        n = ((const struct mk_bytes *)value)->n;
        return encode_varint_len(n) + n;
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        return t->size;
    case MK_KIND_OPTION:
        return *(const bool *)value ? 1 + encode_base_len(t->inner, p + t->offset, io_trailer) : 1;
    case MK_KIND_SEQ:
        return encode_seq_len(t, value, io_trailer);
    case MK_KIND_STRUCT:
        for (size_t i = 0; i < t->n_fields; i++) {
            const struct mk_field *f = &t->fields[i];

            if (f->since == 0)
                n += encode_base_len(f->type, p + f->offset, io_trailer);
            else if (*(const bool *)(p + f->offset))
                *io_trailer = true;
        }
        return n;
    case MK_KIND_ENUM:
        return encode_enum_len(t, value, io_trailer);
    default:
        return encode_varint_len(mk_scalar_is_signed(t->kind)
                                     ? mk_zigzag(mk_scalar_load_signed(t->kind, value))
                                     : mk_scalar_load_unsigned(t->kind, value));
    }
}

size_t mk_encoded_len(const struct mk_type *t, const void *value)
{
    bool trailer = false;
    size_t n = encode_base_len(t, value, &trailer);

    if (trailer) {
        struct mk_buf whole = {0};

        mk_encode(&whole, t, value);
        n = whole.n;
        mk_buf_done(&whole);
    }
    return n;
}
