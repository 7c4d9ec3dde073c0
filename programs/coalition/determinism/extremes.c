/* extremes.c - see extremes.h. */
#include "extremes.h"
#include "organism/script.h"

#include <mosaik/machine.h>
#include <mosaik/text.h>
#include <mosaik/values.h>

#include <inttypes.h>
#include <string.h>

#define RANK_PLAIN EXTREMES_RANKS
#define LONGEST 0u                       /* repetitions: as many as fit */
#define STORABLE (MK_VALUE_MAX - 4096)   /* bytes; the rest is for the other fields */
#define SENDABLE (MK_COMMAND_MAX - 4096) /* the same */

/* --- texts and bytes -------------------------------------------------------------------------- */

/** `opens` and `closes` repeat around `middle`. */
struct extremes_text {
    struct mk_str opens, middle, closes;
    size_t times;
    bool binary;
};
#define ONCE(text) {.middle = MK_STR_INIT(text), .times = 1}
#define MANY(text, n) {MK_STR_INIT(text), .times = (n)}
#define NESTED(opens, middle, closes, n) \
    {MK_STR_INIT(opens), MK_STR_INIT(middle), MK_STR_INIT(closes), (n)}
#define BINARY(text, n) {MK_STR_INIT(text), .times = (n), .binary = true}

static const struct extremes_text extremes_texts[] = {
    ONCE(""),
    MANY("a", LONGEST),
    MANY("[", LONGEST),
    MANY("a", MK_KEY_MAX - 2), /* the longest key */
    ONCE(" "),
    MANY("9", LONGEST),
    NESTED("[", "", "]", LONGEST),
    MANY("\0", 1),
    NESTED("(", "1", ")", LONGEST),
    NESTED("{\"a\":", "0", "}", LONGEST),
    NESTED("a", "!", "", 100), /* for regular expressions that backtrack */
    MANY("\xc3\xa9", LONGEST),
    ONCE("-1"),
    MANY("9", 40),
    ONCE("1000000000"),
    NESTED("[", "", "]", 600),  /* a JSON parser takes it, and a recursive rule may not */
    NESTED("[", "", "]", 1200), /* only some versions of Python parse it */
    ONCE("{}"),
    ONCE("[]"),
    ONCE("null"),
    ONCE("1e999"),
    ONCE("\xc2\xb2"), /* a digit that is no number */
    NESTED("<a>", "", "</a>", LONGEST),
    NESTED("{", "", "}", LONGEST),
    MANY("a,", LONGEST),
    MANY("a ", LONGEST),
    MANY("a/", LONGEST),
    MANY("a.", LONGEST),
    NESTED("-", "1", "", LONGEST),
    NESTED("1", "!", "", 100),
    MANY("\n", LONGEST),
    ONCE("%s%n{0}{"),
    ONCE("\"'\\"),
    ONCE("\xc3\x9f\xc4\xb0\xf0\x9f\x98\x80"), /* a change of case changes its length */
    ONCE("\xf0\x91\xbc\x84"),                 /* a letter only since Unicode 15 */
    BINARY("\x80", 1),
    BINARY("\xff", SENDABLE),
    BINARY("\0", LONGEST),
    BINARY("\x81", LONGEST), /* nested arrays in CBOR */
    BINARY("\x91", LONGEST), /* and in MessagePack */
};
_Static_assert(MK_COUNT(extremes_texts) <= EXTREMES_RANKS, "every text has a rank");

static void extremes_store_text(const struct mk_type *t, void *ret, struct mk_bytes text)
{
    if (t->kind == MK_KIND_STR)
        *(struct mk_str *)ret = mk_bytes_str(text);
    else
        *(struct mk_bytes *)ret = text;
}

static bool extremes_set_text(const struct extremes *e, const struct mk_type *t, void *ret,
                              unsigned rank)
{
    static const struct extremes_text plain = ONCE("a");
    const struct extremes_text *x =
        rank < MK_COUNT(extremes_texts) ? &extremes_texts[rank] : &plain;
    const size_t room = x->times == LONGEST ? mk_min(t->limit, MK_TEXT_MAX) : t->limit;
    const size_t fit = mk_sub_sat(room, x->middle.n) / mk_max(x->opens.n + x->closes.n, 1);
    const size_t times = x->times == LONGEST ? fit : mk_min(x->times, fit);
    struct mk_buf text = {0};

    if ((x == &plain && rank != RANK_PLAIN) || (x->binary && t->kind == MK_KIND_STR))
        return false;
    for (size_t i = 0; i < times; i++)
        mk_buf_put(&text, x->opens.p, x->opens.n);
    mk_buf_put(&text, x->middle.p, x->middle.n);
    for (size_t i = 0; i < times; i++)
        mk_buf_put(&text, x->closes.p, x->closes.n);
    extremes_store_text(t, ret, mk_arena_keep_bytes(e->arena, &text));
    return true;
}

/* --- numbers ---------------------------------------------------------------------------------- */

static void extremes_store_bits(const struct mk_type *t, void *ret, mk_u128_d bits)
{
    const union {
        uint8_t u8;
        uint16_t u16;
        uint32_t u32;
        uint64_t u64;
        mk_u128_d u128;
    } forms[] = {{.u8 = (uint8_t)bits},
                 {.u16 = (uint16_t)bits},
                 {.u32 = (uint32_t)bits},
                 {.u64 = (uint64_t)bits},
                 {.u128 = bits}};

    memcpy(ret, &forms[__builtin_ctzl(t->size)], t->size);
}

static bool extremes_set_integer(const struct mk_type *t, void *ret, unsigned rank)
{
    /* Rules often refuse the largest numbers, and allow sizes that are still too large. */
    static const uint64_t sizes[] = {1000000000, 1ull << 32, 100000000,     1000000, 65536,
                                     256,        1ull << 31, 1000000000000, 2};
    const bool is_signed = t->kind >= MK_KIND_I8;
    const mk_u128_d ones = ~(mk_u128_d)0 >> (128 - 8 * t->size), max = ones >> is_signed;
    const mk_u128_d edges[] = {0, max, 1, ones / 2 + 1, is_signed ? ones : max - 1, max / 2};

    if (rank == RANK_PLAIN)
        extremes_store_bits(t, ret, t->n_fields > 0 ? t->fields[0].tag : 1);
    else if (rank < MK_COUNT(edges))
        extremes_store_bits(t, ret, edges[rank]);
    else if (rank - MK_COUNT(edges) < MK_COUNT(sizes) && sizes[rank - MK_COUNT(edges)] < max)
        extremes_store_bits(t, ret, sizes[rank - MK_COUNT(edges)]);
    else
        return false;
    return true;
}

static bool extremes_set_real(const struct mk_type *t, void *ret, unsigned rank)
{
    /* 0, the largest, the lowest, the smallest, and 1. */
    static const uint64_t bits[][2] = {{0, 0},
                                       {0x7f7fffff, 0x7fefffffffffffff},
                                       {0xff7fffff, 0xffefffffffffffff},
                                       {1, 1},
                                       {0x3f800000, 0x3ff0000000000000}};

    if (rank >= MK_COUNT(bits) && rank != RANK_PLAIN)
        return false;
    extremes_store_bits(t, ret, bits[mk_min(rank, MK_COUNT(bits) - 1)][t->size == 8]);
    return true;
}

static bool extremes_set_leaf(const struct extremes *e, const struct mk_type *t, void *ret,
                              unsigned rank)
{
    if (t->kind <= MK_KIND_I128)
        return extremes_set_integer(t, ret, rank);
    if (t->kind == MK_KIND_F32 || t->kind == MK_KIND_F64)
        return extremes_set_real(t, ret, rank);
    if (t->kind == MK_KIND_STR || t->kind == MK_KIND_BYTES)
        return extremes_set_text(e, t, ret, rank);
    if (rank > 1 && rank != RANK_PLAIN)
        return false;
    memset(ret, rank == 0 ? 0 : rank == 1 && t->kind != MK_KIND_BOOL ? 0xff : 1, t->size);
    return true;
}

/* --- whole values ----------------------------------------------------------------------------- */

/* How many of its fields or variants exist. */
static size_t extremes_count_fields(const struct extremes *e, const struct mk_type *t)
{
    return t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM ? organism_fields_at(t, e->revision)
                                                                : 0;
}

static void extremes_choose(const struct extremes *e, const struct mk_field *variant, char *value,
                            unsigned rank)
{
    memcpy(value, &variant->tag, sizeof variant->tag);
    if (variant->type != &mk_unit_type) {
        memset(value + variant->offset, 0, variant->type->size);
        extremes_fill(e, variant->type, value + variant->offset, rank);
    }
}

/* A list of n copies of one item. Every list has the members of struct mk_ids. */
static char *extremes_make_list(const struct extremes *e, const struct mk_type *t, void *ret,
                                size_t n, unsigned rank)
{
    char *items = mk_arena_take(e->arena, mk_max(n, 1) * t->inner->size);

    extremes_fill(e, t->inner, items, rank);
    for (size_t i = 1; i < n; i++)
        memcpy(items + i * t->inner->size, items, t->inner->size);
    *(struct mk_ids *)ret = (struct mk_ids){(const void *)items, n};
    return items;
}

void extremes_fill(const struct extremes *e, const struct mk_type *t, void *ret, unsigned rank)
{
    char *value = ret;

    if (t->kind == MK_KIND_STRUCT) {
        for (size_t i = 0; i < extremes_count_fields(e, t); i++)
            extremes_fill(e, t->fields[i].type, value + t->fields[i].offset, rank);
    } else if (t->kind == MK_KIND_ENUM) {
        extremes_choose(e, &t->fields[0], value, rank);
    } else if (t->kind == MK_KIND_OPTION) {
        *(bool *)ret = true;
        extremes_fill(e, t->inner, value + t->offset, rank);
    } else if (t->kind == MK_KIND_SEQ) {
        extremes_make_list(e, t, ret, 1, rank);
    } else if (!extremes_set_leaf(e, t, ret, rank)) {
        extremes_set_leaf(e, t, ret, RANK_PLAIN);
    }
}

void extremes_fill_plain(const struct extremes *e, const struct mk_type *t, void *ret)
{
    extremes_fill(e, t, ret, RANK_PLAIN);
}

bool extremes_number(const struct extremes *e, const struct mk_type *t, void *value, uint32_t n)
{
    if (t->kind <= MK_KIND_I128 && t->n_fields == 0) {
        extremes_store_bits(t, value, n);
    } else if (t->kind == MK_KIND_STR || t->kind == MK_KIND_BYTES) {
        extremes_store_text(t, value,
                            mk_str_bytes(mk_str_of(mk_arena_printf(e->arena, "n%05" PRIu32, n))));
    } else if (t->kind >= MK_KIND_ID && t->kind <= MK_KIND_ARRAY) {
        for (size_t i = 0; i < mk_min(t->size, sizeof n); i++)
            ((uint8_t *)value)[t->size - 1 - i] = (uint8_t)(n >> 8 * i);
    } else {
        for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < extremes_count_fields(e, t); i++)
            if (extremes_number(e, t->fields[i].type, (char *)value + t->fields[i].offset, n))
                return true;
        return false;
    }
    return true;
}

static bool extremes_set_list(const struct extremes *e, const struct mk_type *t, void *ret,
                              unsigned rank)
{
    enum { EMPTY, EQUAL, TWO_LARGEST, THOUSAND, DISTINCT };
    char *items = extremes_make_list(e, t, ret, 1, RANK_PLAIN);
    size_t n;

    if (rank > DISTINCT || (rank == DISTINCT && !extremes_number(e, t->inner, items, 65535)))
        return false;
    n = mk_min(t->limit, STORABLE / mk_max(mk_encoded_len(t->inner, items), 1));
    n = rank == EMPTY ? 0 : mk_min(n, rank == TWO_LARGEST ? 2 : rank == THOUSAND ? 1000 : n);
    items = extremes_make_list(e, t, ret, n, rank == TWO_LARGEST ? 1 : RANK_PLAIN);
    for (uint32_t i = 0; rank == DISTINCT && i < n; i++)
        extremes_number(e, t->inner, items + i * t->inner->size, i);
    return true;
}

/* --- sites ------------------------------------------------------------------------------------ */

size_t extremes_count_sites(const struct extremes *e, const struct mk_type *t)
{
    size_t n = 1;

    if (t->kind == MK_KIND_OPTION || t->kind == MK_KIND_SEQ)
        n += extremes_count_sites(e, t->inner);
    for (size_t i = 0; i < extremes_count_fields(e, t); i++)
        n += extremes_count_sites(e, t->fields[i].type);
    return n;
}

static bool extremes_set_field(const struct extremes *e, const struct mk_type *t, char *value,
                               size_t site, unsigned rank)
{
    const struct mk_field *f = t->fields;

    for (; site >= extremes_count_sites(e, f->type); f++)
        site -= extremes_count_sites(e, f->type);
    if (t->kind == MK_KIND_ENUM && memcmp(value, &f->tag, sizeof f->tag) != 0)
        extremes_choose(e, f, value, RANK_PLAIN);
    if (t->kind == MK_KIND_ENUM && site == 0)
        return rank == 0;
    return extremes_set(e, f->type, value + f->offset, site, rank);
}

bool extremes_set(const struct extremes *e, const struct mk_type *t, void *value, size_t site,
                  unsigned rank)
{
    const struct mk_ids *list = value;

    if (t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM)
        return site > 0 && extremes_set_field(e, t, value, site - 1, rank);
    if (t->kind == MK_KIND_SEQ && site == 0)
        return extremes_set_list(e, t, value, rank);
    if (t->kind == MK_KIND_SEQ)
        return extremes_set(e, t->inner,
                            list->n > 0 ? (void *)list->v
                                        : extremes_make_list(e, t, value, 1, RANK_PLAIN),
                            site - 1, rank);
    if (t->kind != MK_KIND_OPTION)
        return extremes_set_leaf(e, t, value, rank);
    if (!*(bool *)value)
        extremes_fill_plain(e, t, value);
    *(bool *)value = site > 0;
    return site > 0 ? extremes_set(e, t->inner, (char *)value + t->offset, site - 1, rank)
                    : rank == 0;
}
