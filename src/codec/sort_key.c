/* sort_key.c - sort keys and ranges of them (mosaik/range.h).
 *
 * A sort key is translated straight from pc(K), without decoding it into a value. Only the layout
 * of the type is used, so a reader that knows nothing else gets the same bytes. Every second
 * spelling is refused, as in decode.c, so different keys have different sort keys. */
#include <mosaik/range.h>

#include <internal/growth.h>

#include "codec/rules.h"
#include "codec/scalar.h"

#include <string.h>

MK_BLOB_DEFINE(mk_range_bound, MK_SORT_KEY_MAX)
MK_OPTION_DEFINE(mk_opt_range_bound, mk_range_bound)
MK_STRUCT_DEFINE(mk_range, "Range", MK_RANGE_TABLE)
MK_STRUCT_DEFINE(mk_range_entry, "RangeEntry", MK_RANGE_ENTRY_TABLE)
MK_SEQ_DEFINE(mk_range_entries, mk_range_entry, MK_RANGE_ENTRIES_MAX, 0)
MK_STRUCT_DEFINE(mk_range_sibling, "RangeSibling", MK_RANGE_SIBLING_TABLE)
MK_SEQ_DEFINE(mk_range_siblings, mk_range_sibling, (size_t)8 * MK_SORT_KEY_MAX, 0)
MK_STRUCT_DEFINE(mk_range_edge, "RangeEdge", MK_RANGE_EDGE_TABLE)
MK_OPTION_DEFINE(mk_opt_range_edge, mk_range_edge)
MK_STRUCT_DEFINE(mk_range_proof, "RangeProof", MK_RANGE_PROOF_TABLE)

struct sort_state {
    struct mk_reader in;
    struct mk_sort_key *out;
    bool partial;
    bool too_long;
};

static void sort_put(struct sort_state *s, const uint8_t *p, size_t n)
{
    if (n > MK_SORT_KEY_MAX - s->out->n) {
        s->too_long = s->in.failed = true;
        return;
    }
    if (n > 0 && !s->in.failed)
        memcpy(s->out->b + s->out->n, p, n);
    s->out->n += n;
}

static void sort_put_number(struct sort_state *s, mk_u128_d v, size_t width)
{
    uint8_t b[16];

    for (size_t i = width; i > 0; i--, v >>= 8)
        b[i - 1] = (uint8_t)v;
    sort_put(s, b, width);
}

static mk_u128_d sort_read_varint(struct sort_state *s, unsigned bits)
{
    mk_u128_d v = 0;

    for (unsigned shift = 0; shift < bits; shift += 7) {
        const uint8_t byte = mk_read_u8(&s->in);

        if ((bits - shift < 7 && (byte & 0x7f) >> (bits - shift) != 0) || (shift > 0 && byte == 0))
            break;
        v |= (mk_u128_d)(byte & 0x7f) << shift;
        if (byte < 0x80)
            return v;
    }
    s->in.failed = true;
    return 0;
}

static void sort_integer(struct sort_state *s, const struct mk_type *t)
{
    const unsigned bits = mk_scalar_bits(t->kind);
    mk_u128_d v = sort_read_varint(s, bits);

    if (mk_scalar_is_signed(t->kind))
        v = (mk_u128_d)mk_unzigzag(v) ^ (mk_u128_d)1 << (bits - 1);
    sort_put_number(s, v, bits / 8);
}

static void sort_float(struct sort_state *s, size_t width)
{
    const uint64_t bits = width == 4 ? mk_read_u32le(&s->in) : mk_read_u64le(&s->in);
    const uint64_t sign = (uint64_t)1 << (8 * width - 1);

    sort_put_number(s, (bits & sign) != 0 ? ~bits : bits | sign, width);
}

static bool sort_flag(struct sort_state *s)
{
    const uint8_t flag = mk_read_u8(&s->in);

    s->in.failed |= flag > 1;
    sort_put(s, &flag, 1);
    return flag == 1;
}

/* A zero byte becomes 00 ff, and the end is 00 00, which sorts before any further byte. */
static void sort_slice(struct sort_state *s, const struct mk_type *t, bool leading)
{
    const uint64_t n = mk_read_varint(&s->in);
    struct mk_bytes rest = mk_read_bytes(&s->in, n <= s->in.n ? (size_t)n : SIZE_MAX);

    if (!s->in.failed && t->kind == MK_KIND_STR &&
        mk_text_rule(&mk_text_type, (struct mk_str){(const char *)rest.p, rest.n}) != NULL)
        s->in.failed = true;
    while (rest.n > 0 && !s->in.failed) {
        const uint8_t *zero = memchr(rest.p, 0, rest.n);
        const size_t run = zero != NULL ? (size_t)(zero - rest.p) + 1 : rest.n;

        sort_put(s, rest.p, run);
        if (zero != NULL)
            sort_put_number(s, 0xff, 1);
        rest = MK_BYTES(rest.p + run, rest.n - run);
    }
    if (!leading || !s->partial || s->in.n > 0)
        sort_put_number(s, 0, 2);
}

static void sort_value(struct sort_state *s, const struct mk_type *t, bool leading);

static void sort_enum(struct sort_state *s, const struct mk_type *t)
{
    const uint32_t tag = (uint32_t)sort_read_varint(s, 32);
    const struct mk_field *variant = mk_variant_of(t, tag);

    s->in.failed |= variant == NULL;
    sort_put_number(s, tag, 4);
    if (variant != NULL && mk_variant_payload(variant) != NULL)
        sort_value(s, variant->type, false);
}

/* leading: the input may end before this value, or between its fields. */
static void sort_value(struct sort_state *s, const struct mk_type *t, bool leading)
{
    if (s->in.failed || (leading && s->in.n == 0))
        return;
    switch (t->kind) {
    case MK_KIND_U8:
    case MK_KIND_ID:
    case MK_KIND_PEER:
    case MK_KIND_ARRAY:
        sort_put(s, mk_read_bytes(&s->in, t->size).p, t->size);
        break;
    case MK_KIND_I8:
        sort_put_number(s, mk_read_u8(&s->in) ^ 0x80u, 1);
        break;
    case MK_KIND_U16:
    case MK_KIND_U32:
    case MK_KIND_U64:
    case MK_KIND_U128:
    case MK_KIND_I16:
    case MK_KIND_I32:
    case MK_KIND_I64:
    case MK_KIND_I128:
        sort_integer(s, t);
        break;
    case MK_KIND_BOOL:
        sort_flag(s);
        break;
    case MK_KIND_F32:
    case MK_KIND_F64:
        sort_float(s, t->kind == MK_KIND_F32 ? 4 : 8);
        break;
    case MK_KIND_STR:
    case MK_KIND_BYTES:
        sort_slice(s, t, leading);
        break;
    case MK_KIND_OPTION:
        if (sort_flag(s))
            sort_value(s, t->inner, false);
        break;
    case MK_KIND_SEQ:
        for (uint64_t n = mk_read_varint(&s->in); n > 0 && !s->in.failed; n--) {
            sort_put_number(s, 1, 1);
            sort_value(s, t->inner, false);
        }
        sort_put_number(s, 0, 1);
        break;
    case MK_KIND_STRUCT:
        for (size_t i = 0; i < t->n_fields; i++)
            sort_value(s, t->fields[i].type, leading);
        break;
    case MK_KIND_ENUM:
        sort_enum(s, t);
        break;
    }
}

static int sort_translate(struct sort_state *s, const struct mk_type *t, bool leading,
                          struct mk_fault *reterr)
{
    s->out->n = 0;
    s->too_long = s->in.failed = s->in.n > MK_KEY_MAX;
    sort_value(s, t, leading);
    if (s->too_long)
        return mk_fault(reterr, MK_ELIMIT,
                        "the key is too long: an ordered map takes keys of up to %u bytes, "
                        "including 2 for each text",
                        MK_SORT_KEY_MAX);
    if (s->in.failed || s->in.n > 0)
        return mk_fault(reterr, MK_EMALFORMED, "the key does not have the map's key type");
    return 0;
}

int mk_sort_key_of(struct mk_sort_key *ret, const struct mk_type *t, struct mk_bytes key,
                   struct mk_fault *reterr)
{
    struct sort_state s = {.in = {.p = key.p, .n = key.n}, .out = ret};

    return sort_translate(&s, t, false, reterr);
}

int mk_sort_key_prefix(struct mk_sort_key *ret, const struct mk_type *t, struct mk_bytes fields,
                       bool partial, struct mk_fault *reterr)
{
    struct sort_state s = {.in = {.p = fields.p, .n = fields.n}, .out = ret, .partial = partial};

    return sort_translate(&s, t, true, reterr);
}

int mk_sort_key_type_check(const struct mk_type *t, struct mk_fault *reterr)
{
    int rv = t->inner != NULL ? mk_sort_key_type_check(t->inner, reterr) : 0;

    for (size_t i = 0; i < t->n_fields && rv == 0; i++) {
        if (t->fields[i].since != 0)
            return mk_fault(reterr, MK_EINVALID,
                            "a revision cannot add `%s` to the key of an ordered map; "
                            "add another map instead",
                            t->fields[i].name);
        if (t->fields[i].type != NULL)
            rv = mk_sort_key_type_check(t->fields[i].type, reterr);
    }
    return rv;
}

/* --- ranges ----------------------------------------------------------------------------------- */

/* The lowest string above all that start with `prefix`. It is empty if there is none. */
static struct mk_bytes sort_successor(struct mk_bytes prefix, struct mk_arena *arena)
{
    uint8_t *p;

    while (prefix.n > 0 && prefix.p[prefix.n - 1] == 0xff)
        prefix.n--;
    if (prefix.n == 0)
        return prefix;
    p = mk_arena_copy(arena, prefix.p, prefix.n);
    p[prefix.n - 1]++;
    return MK_BYTES(p, prefix.n);
}

static void sort_raise_from(struct mk_range *io, struct mk_bytes from)
{
    if (mk_bytes_cmp(from, io->from) > 0)
        io->from = from;
}

static void sort_lower_to(struct mk_range *io, struct mk_bytes to)
{
    if (!io->to.some || mk_bytes_cmp(to, io->to.v) < 0)
        io->to = (struct mk_opt_range_bound){true, to};
}

void mk_range_narrow(struct mk_range *io, enum mk_range_cut cut, const struct mk_sort_key *key,
                     struct mk_arena *arena)
{
    const struct mk_bytes start = MK_BYTES(mk_arena_copy(arena, key->b, key->n), key->n);
    const struct mk_bytes end = sort_successor(start, arena);

    if (cut == MK_RANGE_PREFIX || cut == MK_RANGE_FROM)
        sort_raise_from(io, start);
    if ((cut == MK_RANGE_PREFIX || cut == MK_RANGE_THROUGH) && end.n > 0)
        sort_lower_to(io, end);
    if (cut == MK_RANGE_BEFORE)
        sort_lower_to(io, start);
    if (cut == MK_RANGE_AFTER && end.n > 0)
        sort_raise_from(io, end);
    if (cut == MK_RANGE_AFTER && end.n == 0)
        sort_lower_to(io, end); /* nothing is higher, so the range is empty */
}

bool mk_range_contains(const struct mk_range *r, const struct mk_sort_key *key)
{
    const struct mk_bytes k = MK_BYTES(key->b, key->n);

    return mk_bytes_cmp(k, r->from) >= 0 && (!r->to.some || mk_bytes_cmp(k, r->to.v) < 0);
}
