/* decode.c - bytes from a stranger into a value, or a reason why not.
 *
 * Everything that has a second spelling is refused, so that what was decoded
 * encodes to the same bytes: a signature or hash over a value is then one over
 * its bytes. Nothing is allocated before the count of items was checked against what is left of the
 * input and the type's limit; types are not recursive, so the depth is bounded too. */
#include <internal/growth.h>

#include "base/assert.h"
#include "codec/rules.h"
#include "codec/scalar.h"

#include <string.h>

#define SMALL 1024u /* bytes of a value that is decoded without asking malloc */

struct input {
    const uint8_t *start;
    const uint8_t *p;
    size_t n; /* left */
    struct mk_arena *arena;
    struct mk_fault *reterr;
    const char *field;
    uint16_t revision; /* later additions are unknown */
    uint16_t in_place; /* added fields up to this revision are read where they stand */
    bool open;         /* unknown fields are skipped */
    bool present;      /* the current section of the trailer holds a value */
};

static int decode_value(struct input *in, const struct mk_type *t, void *ret);

static int decode_fail(struct input *in, int err, const char *rule)
{
    return mk_fault(in->reterr, err, "offset %zu, field %s: %s", (size_t)(in->p - in->start),
                    in->field, rule);
}

/* Takes n bytes; NULL and a fault when there are fewer. */
static const uint8_t *decode_take(struct input *in, size_t n)
{
    const uint8_t *p = in->p;

    if (n > in->n) {
        decode_fail(in, MK_EMALFORMED, "the input ends too early");
        return NULL;
    }
    in->p += n;
    in->n -= n;
    return p;
}

static int decode_varint(struct input *in, unsigned bits, mk_u128_d *ret)
{
    mk_u128_d v = 0;

    if (in->n > 0 && *in->p < 0x80) { /* most lengths and tags */
        *ret = *decode_take(in, 1);
        return 0;
    }
    for (unsigned shift = 0; shift < bits; shift += 7) {
        const uint8_t *byte = decode_take(in, 1);

        if (byte == NULL)
            return MK_EMALFORMED;
        if (bits - shift < 7 && (*byte & 0x7f) >> (bits - shift) != 0)
            return decode_fail(in, MK_EMALFORMED, "the integer is too wide for its type");
        if (shift > 0 && *byte == 0)
            return decode_fail(in, MK_EMALFORMED, "an integer must have its shortest form");
        v |= (mk_u128_d)(*byte & 0x7f) << shift;
        if (*byte < 0x80) {
            *ret = v;
            return 0;
        }
    }
    return decode_fail(in, MK_EMALFORMED, "the integer is too wide for its type");
}

void mk_scalar_store_unsigned(enum mk_kind kind, void *p, mk_u128_d v)
{
    switch ((int)kind) {
    case MK_KIND_U16:
        *(uint16_t *)p = (uint16_t)v;
        break;
    case MK_KIND_U32:
        *(uint32_t *)p = (uint32_t)v;
        break;
    case MK_KIND_U64:
        *(uint64_t *)p = (uint64_t)v;
        break;
    default:
        MK_ASSERT(kind == MK_KIND_U128);
        *(mk_u128_d *)p = v;
        break;
    }
}

void mk_scalar_store_signed(enum mk_kind kind, void *p, mk_i128_d v)
{
    switch ((int)kind) {
    case MK_KIND_I16:
        *(int16_t *)p = (int16_t)v;
        break;
    case MK_KIND_I32:
        *(int32_t *)p = (int32_t)v;
        break;
    case MK_KIND_I64:
        *(int64_t *)p = (int64_t)v;
        break;
    default:
        MK_ASSERT(kind == MK_KIND_I128);
        *(mk_i128_d *)p = v;
        break;
    }
}

static int decode_integer(struct input *in, const struct mk_type *t, void *ret)
{
    mk_u128_d v;
    int rv;

    rv = decode_varint(in, mk_scalar_bits(t->kind), &v);
    if (rv != 0)
        return rv;
    if (mk_scalar_is_signed(t->kind))
        mk_scalar_store_signed(t->kind, ret, mk_unzigzag(v));
    else
        mk_scalar_store_unsigned(t->kind, ret, v);
    return 0;
}

static int decode_flag(struct input *in, const char *rule, bool *ret)
{
    const uint8_t *byte = decode_take(in, 1);

    if (byte == NULL)
        return MK_EMALFORMED;
    if (*byte > 1)
        return decode_fail(in, MK_EMALFORMED, rule);
    *ret = *byte == 1;
    return 0;
}

static int decode_float(struct input *in, const struct mk_type *t, void *ret)
{
    const uint8_t *p = decode_take(in, t->size);
    uint64_t bits = 0;
    uint32_t bits32;

    if (p == NULL)
        return MK_EMALFORMED;
    for (size_t i = t->size; i > 0; i--)
        bits = bits << 8 | p[i - 1];
    bits32 = (uint32_t)bits;
    if (t->kind == MK_KIND_F32)
        memcpy(ret, &bits32, sizeof bits32);
    else
        memcpy(ret, &bits, sizeof bits);
    return 0;
}

static int decode_slice(struct input *in, const struct mk_type *t, struct mk_bytes *ret)
{
    mk_u128_d n;
    const char *rule;
    int rv;

    rv = decode_varint(in, 64, &n);
    if (rv != 0)
        return rv;
    if (n > in->n)
        return decode_fail(in, MK_EMALFORMED, "the length exceeds the input");
    if (n > t->limit)
        return decode_fail(in, MK_ELIMIT, "the length exceeds the limit of this field");
    if (t->kind == MK_KIND_STR) {
        rule = mk_text_rule(t, (struct mk_str){(const char *)in->p, (size_t)n});
        if (rule != NULL)
            return decode_fail(in, MK_EMALFORMED, rule);
    }
    *ret = (struct mk_bytes){decode_take(in, (size_t)n), (size_t)n};
    return 0;
}

/* The least number of bytes that a value of t can take. */
static size_t decode_len_min(const struct mk_type *t)
{
    size_t n = 0;

    switch ((int)t->kind) {
    case MK_KIND_F32:
        return 4;
    case MK_KIND_F64:
        return 8;
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        return t->size;
    case MK_KIND_STRUCT:
        for (size_t i = 0; i < t->n_fields; i++)
            n += t->fields[i].since == 0 ? decode_len_min(t->fields[i].type) : 0;
        return n;
    default:
        return 1;
    }
}

/* The bytes of the item at p that order it: its first field's, or all. */
static struct mk_bytes decode_order_key(const struct mk_type *seq, const uint8_t *p, size_t first,
                                        size_t n)
{
    return (struct mk_bytes){p, (seq->flags & MK_SEQ_KEYED) != 0 ? first : n};
}

static int decode_struct(struct input *in, const struct mk_type *t, void *ret, size_t *ret_first)
{
    const uint8_t *start = in->p;
    const char *outer = in->field;
    int rv;

    for (size_t i = 0; i < t->n_fields; i++) {
        if (t->fields[i].since > in->in_place)
            continue;
        in->field = t->fields[i].name;
        rv = decode_value(in, t->fields[i].type, (uint8_t *)ret + t->fields[i].offset);
        if (rv != 0)
            return rv;
        if (i == 0)
            *ret_first = (size_t)(in->p - start);
    }
    in->field = outer;
    return 0;
}

static int decode_items(struct input *in, const struct mk_type *t, uint8_t *items, size_t n)
{
    struct mk_bytes before = {0};
    const char *rule;
    int rv;

    for (size_t i = 0; i < n; i++) {
        const uint8_t *start = in->p;
        struct mk_bytes key;
        size_t first = 0;

        if (t->inner->kind == MK_KIND_STRUCT)
            rv = decode_struct(in, t->inner, items + i * t->inner->size, &first);
        else
            rv = decode_value(in, t->inner, items + i * t->inner->size);
        if (rv != 0)
            return rv;
        key = decode_order_key(t, start, first, (size_t)(in->p - start));
        rule = i == 0 ? NULL : mk_order_rule(t, before, key);
        if (rule != NULL)
            return decode_fail(in, MK_EMALFORMED, rule);
        before = key;
    }
    return 0;
}

static int decode_seq(struct input *in, const struct mk_type *t, struct mk_ids *ret)
{
    size_t least;
    mk_u128_d n;
    uint8_t *items;
    int rv;

    MK_ASSERT((t->flags & MK_SEQ_KEYED) == 0 || t->inner->kind == MK_KIND_STRUCT);
    rv = decode_varint(in, 64, &n);
    if (rv != 0)
        return rv;
    /* An empty list has one byte, which must not pay for a walk over a large type. */
    least = n > 0 ? decode_len_min(t->inner) : 1;
    MK_ASSERT(least > 0);
    if (n > in->n / least)
        return decode_fail(in, MK_EMALFORMED, "the count exceeds the input");
    /* The product below could overflow where size_t has 32 bits, as in WebAssembly. */
    if (n > t->limit || n * t->inner->size > SIZE_MAX / 2)
        return decode_fail(in, MK_ELIMIT, "the count exceeds the limit of this field");
    if (n == 0 && (t->flags & MK_SEQ_NONEMPTY) != 0)
        return decode_fail(in, MK_EMALFORMED, "the list must not be empty");
    items = n == 0 ? NULL : mk_arena_take(in->arena, (size_t)n * t->inner->size);
    rv = decode_items(in, t, items, (size_t)n);
    if (rv != 0)
        return rv;
    ret->v = (const struct mk_id *)(const void *)items;
    ret->n = (size_t)n;
    return 0;
}

static int decode_option(struct input *in, const struct mk_type *t, void *ret)
{
    bool some = false;
    int rv;

    rv = decode_flag(in, "an option's tag is 0 or 1", &some);
    if (rv != 0)
        return rv;
    *(bool *)ret = some;
    return some ? decode_value(in, t->inner, (uint8_t *)ret + t->offset) : 0;
}

static int decode_enum(struct input *in, const struct mk_type *t, void *ret)
{
    const struct mk_field *variant;
    mk_u128_d tag;
    const char *why = in->open ? MK_LATER_VARIANT : "unknown variant";
    int rv = decode_varint(in, 32, &tag);

    if (rv != 0)
        return rv;
    variant = mk_variant_of(t, (uint64_t)tag);
    if (variant == NULL || variant->since > in->revision)
        return MK_NO_VARIANT(in->reterr, in->open, decode_fail(in, MK_EMALFORMED, why));
    *(uint32_t *)ret = (uint32_t)tag;
    if (mk_variant_payload(variant) == NULL)
        return 0;
    return decode_value(in, variant->type, (uint8_t *)ret + variant->offset);
}

static int decode_raw(struct input *in, const struct mk_type *t, void *ret)
{
    const uint8_t *p = decode_take(in, t->size);

    if (p == NULL)
        return MK_EMALFORMED;
    memcpy(ret, p, t->size);
    return 0;
}

static int decode_value(struct input *in, const struct mk_type *t, void *ret)
{
    size_t first;

    switch ((int)t->kind) {
    case MK_KIND_U8:
    case MK_KIND_I8:
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        return decode_raw(in, t, ret);
    case MK_KIND_BOOL:
        return decode_flag(in, "a boolean is 0 or 1", ret);
    case MK_KIND_F32:
    case MK_KIND_F64:
        return decode_float(in, t, ret);
    case MK_KIND_STR:
    case MK_KIND_BYTES:
        return decode_slice(in, t, ret);
    case MK_KIND_OPTION:
        return decode_option(in, t, ret);
    case MK_KIND_SEQ:
        return decode_seq(in, t, ret);
    case MK_KIND_STRUCT:
        return decode_struct(in, t, ret, &first);
    case MK_KIND_ENUM:
        return decode_enum(in, t, ret);
    default:
        return decode_integer(in, t, ret);
    }
}

/* --- the trailer, which holds the added fields (internal/growth.h) ---------------------------- */

/* Fills in the fields that revision in->in_place added, wherever the older parts have them. */
static int decode_section(struct input *in, const struct mk_type *t, void *io)
{
    const struct mk_ids *seq = io;
    uint8_t *p = io;
    int rv = 0;

    if (t->kind == MK_KIND_OPTION && *(const bool *)io)
        return decode_section(in, t->inner, p + t->offset);
    if (t->kind == MK_KIND_ENUM) {
        const struct mk_field *variant = mk_variant_of(t, *(const uint32_t *)io);

        return decode_section(in, variant->type, p + variant->offset);
    }
    for (size_t i = 0; t->kind == MK_KIND_SEQ && i < seq->n && rv == 0; i++)
        rv = decode_section(in, t->inner, (uint8_t *)seq->v + i * t->inner->size);
    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields && rv == 0; i++) {
        const struct mk_field *f = &t->fields[i];

        if (f->since < in->in_place) {
            rv = decode_section(in, f->type, p + f->offset);
        } else if (f->since == in->in_place) {
            MK_ASSERT(f->type->kind == MK_KIND_OPTION);
            in->field = f->name;
            rv = decode_option(in, f->type, p + f->offset);
            in->present |= *(const bool *)(p + f->offset);
        }
    }
    return rv;
}

static int decode_known_section(struct input *in, const struct mk_type *t, void *io, size_t length)
{
    const size_t after = in->n - length;
    int rv;

    in->n = length;
    in->present = false;
    rv = decode_section(in, t, io);
    if (rv == 0 && (in->n > 0 || !in->present))
        return decode_fail(in, MK_EMALFORMED,
                           "the added fields are not those of this type, or all are absent");
    in->n = after;
    return rv;
}

/* Built-in services put the error for left-over bytes into refusals, so it must not change. It is
 * not inlined, so that values without a trailer do not pay for its frame. */
__attribute__((noinline)) static int decode_trailer(struct input *in, const struct mk_type *t,
                                                    void *io)
{
    const bool marked = *in->p == MK_TRAILER_MARK && in->in_place == 0;
    const uint16_t known = marked ? mk_type_grown_at(t, in->revision) : 0;
    int rv;

    if (!marked || (known == 0 && !in->open))
        return decode_fail(in, MK_EMALFORMED, "bytes after the end of the value");
    decode_take(in, 1);
    do {
        mk_u128_d revision, length;

        if (decode_varint(in, 16, &revision) != 0 || decode_varint(in, 64, &length) != 0)
            return MK_EMALFORMED;
        if (revision <= in->in_place || length == 0 || length > in->n)
            return decode_fail(in, MK_EMALFORMED, "the trailer is malformed");
        in->in_place = (uint16_t)revision;
        rv = 0;
        if (revision <= known)
            rv = decode_known_section(in, t, io, (size_t)length);
        else if (in->open)
            decode_take(in, (size_t)length);
        else
            rv = decode_fail(in, MK_EMALFORMED, "it has fields of a later revision");
    } while (rv == 0 && in->n > 0);
    return rv;
}

/* --- whole values ----------------------------------------------------------------------------- */

static int decode_whole(void *ret, const struct mk_type *t, struct mk_bytes bytes, struct input *in)
{
    static const uint8_t nothing[1];
    struct mk_arena scratch = {0};
    _Alignas(16) uint8_t small[SMALL];
    void *value =
        t->size <= sizeof small ? memset(small, 0, t->size) : mk_arena_take(&scratch, t->size);
    int rv;

    in->p = in->start = bytes.n > 0 ? bytes.p : nothing;
    in->n = bytes.n;
    in->field = t->name != NULL ? t->name : "value";
    rv = decode_value(in, t, value);
    if (rv == 0 && in->n > 0)
        rv = decode_trailer(in, t, value);
    if (rv == 0)
        memcpy(ret, value, t->size);
    mk_arena_done(&scratch);
    return rv;
}

int mk_decode_at(void *ret, const struct mk_type *t, struct mk_bytes bytes, uint16_t revision,
                 bool open, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct input in = {.arena = arena, .reterr = reterr, .revision = revision, .open = open};

    return decode_whole(ret, t, bytes, &in);
}

int mk_decode(void *ret, const struct mk_type *t, struct mk_bytes bytes, struct mk_arena *arena,
              struct mk_fault *reterr)
{
    return mk_decode_at(ret, t, bytes, MK_REVISION_ANY, (t->flags & MK_TYPE_OPEN) != 0, arena,
                        reterr);
}

int mk_decode_known(void *ret, const struct mk_type *t, struct mk_bytes bytes,
                    struct mk_arena *arena, struct mk_fault *reterr)
{
    return mk_decode_at(ret, t, bytes, MK_REVISION_ANY, true, arena, reterr);
}

int mk_decode_flat(void *ret, const struct mk_type *t, struct mk_bytes bytes,
                   struct mk_arena *arena, struct mk_fault *reterr)
{
    struct input in = {
        .arena = arena, .reterr = reterr, .revision = MK_REVISION_ANY, .in_place = MK_REVISION_ANY};

    return decode_whole(ret, t, bytes, &in);
}

void mk_datum_copy(void *ret, const struct mk_type *t, const void *value, struct mk_arena *arena)
{
    int rv = mk_decode(ret, t, mk_encode_in(arena, t, value), arena, NULL);

    MK_ASSERT(rv == 0);
}
