/* type_of_layout.c - a type out of its canonical text (spec/identity.md, "The datum encoding").
 *
 * A layout that is written differently gives another digest and so another surface, which nobody
 * would ever find: so the text is read by its grammar, and what it says is built on the way. Files
 * bring layouts from strangers. What such a type could make a decoder hold is bounded here: a
 * value's size, and the memory that each byte of its input may take. */
#include <internal/growth.h>

#include "codec/scalar.h"

#include <internal/libc.h>

#include <string.h>

#define LAYOUT_DEPTH_MAX 32u
#define LAYOUT_ARRAY_MAX (128u << 10) /* bytes: as much as the value of a surface has */
#define LAYOUT_SIZE_MAX (1u << 20)    /* of the C type */
#define LAYOUT_COST_MAX 1024u         /* bytes of memory for one of input */

/* A type as it is built: what C and the decoder need to know besides. */
struct built {
    const struct mk_type *type;
    size_t align;
    size_t least; /* bytes that a value has at least, encoded */
    size_t cost;  /* bytes of memory that its lists may take for one of input */
};

struct scan {
    const char *start, *p, *end;
    struct mk_arena *arena;
    unsigned depth;
    bool grown;       /* names may be followed by "@REVISION" */
    const char *rule; /* broken; NULL while all is well */
};

static struct built layout_scan_type(struct scan *s, bool outermost);

static bool layout_fail(struct scan *s, const char *rule)
{
    if (s->rule == NULL)
        s->rule = rule;
    return false;
}

static bool layout_is_at(const struct scan *s, char c)
{
    return s->rule == NULL && s->p < s->end && *s->p == c;
}

static bool layout_accept(struct scan *s, char c)
{
    if (!layout_is_at(s, c))
        return false;
    s->p++;
    return true;
}

static bool layout_is_word(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

static struct mk_str layout_scan_word(struct scan *s)
{
    const char *start = s->p;

    while (s->p < s->end && layout_is_word(*s->p))
        s->p++;
    return (struct mk_str){start, (size_t)(s->p - start)};
}

static bool layout_is_identifier(struct mk_str word)
{
    return word.n > 0 && (word.p[0] < '0' || word.p[0] > '9');
}

/* A decimal without leading zeros, up to 9 digits. */
static uint32_t layout_scan_number(struct scan *s)
{
    struct mk_str digits = layout_scan_word(s);
    uint32_t v = 0;

    if (digits.n == 0 || digits.n > 9 || (digits.n > 1 && digits.p[0] == '0')) {
        layout_fail(s, "a number without leading zeros is expected");
        return 0;
    }
    for (size_t i = 0; i < digits.n; i++) {
        if (digits.p[i] < '0' || digits.p[i] > '9')
            layout_fail(s, "a number is expected");
        v = v * 10 + (uint32_t)(digits.p[i] - '0');
    }
    return v;
}

static size_t layout_align_up(size_t n, size_t align)
{
    return (n + align - 1) / align * align;
}

/* The type's own memory, once all is known of it. */
static struct built layout_finish(struct scan *s, struct mk_type t, struct built b)
{
    t.size = layout_align_up(t.size, b.align);
    if (t.size > LAYOUT_SIZE_MAX)
        layout_fail(s, "a value of this type would take more than 1 MiB");
    b.type = mk_arena_copy(s->arena, &t, sizeof t);
    return b;
}

static const char *layout_scan_name(struct scan *s, const char *rule)
{
    struct mk_str name = layout_scan_word(s);

    if (!layout_is_identifier(name))
        layout_fail(s, rule);
    return mk_arena_str(s->arena, name).p;
}

static uint16_t layout_scan_since(struct scan *s)
{
    uint32_t since;

    if (!s->grown || !layout_accept(s, '@'))
        return 0;
    since = layout_scan_number(s);
    if (since == 0 || since > UINT16_MAX)
        layout_fail(s, "a revision from 1 to 65535 is expected");
    return (uint16_t)since;
}

/* From behind '{' to behind '}'. */
static struct built layout_scan_fields(struct scan *s, const char *name)
{
    struct mk_type t = {.kind = MK_KIND_STRUCT, .name = name};
    struct built b = {.align = 1};
    struct mk_buf fields = {0};

    do {
        struct mk_field f = {.name = layout_scan_name(s, "a field's name is expected")};
        struct built inner;

        f.since = layout_scan_since(s);
        if (!layout_accept(s, ':'))
            layout_fail(s, "':' and the field's type are expected");
        inner = layout_scan_type(s, false);
        if (s->rule != NULL)
            break;
        f.type = inner.type;
        f.offset = layout_align_up(t.size, inner.align);
        t.size = f.offset + inner.type->size;
        b.align = inner.align > b.align ? inner.align : b.align;
        b.cost = inner.cost > b.cost ? inner.cost : b.cost;
        b.least += f.since == 0 ? inner.least : 0;
        mk_buf_put(&fields, &f, sizeof f);
        if (t.size > LAYOUT_SIZE_MAX)
            layout_fail(s, "a value of this type would take more than 1 MiB");
    } while (layout_accept(s, ','));
    if (!layout_accept(s, '}'))
        layout_fail(s, "',' or '}' is expected");
    t.n_fields = fields.n / sizeof(struct mk_field);
    t.fields = mk_arena_copy(s->arena, fields.p, fields.n);
    mk_buf_done(&fields);
    return layout_finish(s, t, b);
}

static int layout_tag_order(const void *x, const void *y)
{
    const struct mk_field *a = x, *b = y;

    return (a->tag > b->tag) - (a->tag < b->tag);
}

/* Otherwise bytes that were stored as one variant's payload could be read as another's pointers. */
static void layout_check_tags(struct scan *s, struct mk_field *io, size_t n)
{
    if (n > 1)
        mk_sort(io, n, sizeof *io, layout_tag_order);
    for (size_t i = 1; i < n; i++)
        if (io[i - 1].tag == io[i].tag)
            layout_fail(s, "two variants have the same number");
}

/* From behind '(' to behind ')'. The payloads share what follows the tag. */
static struct built layout_scan_variants(struct scan *s, const char *name)
{
    struct mk_type t = {.kind = MK_KIND_ENUM, .name = name};
    struct built b = {.align = _Alignof(uint32_t), .least = 1};
    struct mk_buf variants = {0};
    struct mk_field *v;
    size_t align = 1, size = 0;

    do {
        struct mk_field f = {.name = layout_scan_name(s, "a variant's name is expected"),
                             .type = &mk_unit_type};

        f.since = layout_scan_since(s);
        if (!layout_accept(s, '='))
            layout_fail(s, "'=' and the variant's number are expected");
        f.tag = layout_scan_number(s);
        if (layout_accept(s, '{')) {
            struct built inner = layout_scan_fields(s, "");

            if (s->rule != NULL)
                break;
            f.type = inner.type;
            align = inner.align > align ? inner.align : align;
            b.cost = inner.cost > b.cost ? inner.cost : b.cost;
        }
        size = f.type->size > size ? f.type->size : size;
        mk_buf_put(&variants, &f, sizeof f);
    } while (layout_accept(s, ','));
    if (!layout_accept(s, ')'))
        layout_fail(s, "',' or ')' is expected");
    v = mk_arena_copy(s->arena, variants.p, variants.n);
    t.n_fields = variants.n / sizeof *v;
    t.fields = v;
    layout_check_tags(s, (void *)variants.p, t.n_fields);
    mk_buf_done(&variants);
    for (size_t i = 0; i < t.n_fields; i++)
        v[i].offset = layout_align_up(sizeof(uint32_t), align);
    t.size = layout_align_up(sizeof(uint32_t), align) + size;
    b.align = align > b.align ? align : b.align;
    return layout_finish(s, t, b);
}

static struct built layout_plain(struct scan *s, struct mk_str word)
{
#define PLAIN(text, T, least)                        \
    {                                                \
        text, {&T##_type, _Alignof(T##_d), least, 0} \
    }
    static const struct {
        const char *name;
        struct built built;
    } types[] = {PLAIN("u8", mk_u8, 1),     PLAIN("u16", mk_u16, 1),   PLAIN("u32", mk_u32, 1),
                 PLAIN("u64", mk_u64, 1),   PLAIN("u128", mk_u128, 1), PLAIN("i8", mk_i8, 1),
                 PLAIN("i16", mk_i16, 1),   PLAIN("i32", mk_i32, 1),   PLAIN("i64", mk_i64, 1),
                 PLAIN("i128", mk_i128, 1), PLAIN("bool", mk_bool, 1), PLAIN("f32", mk_f32, 4),
                 PLAIN("f64", mk_f64, 8),   PLAIN("str", mk_text, 1),  PLAIN("bytes", mk_blob, 1),
                 PLAIN("id", mk_id, 32),    PLAIN("peer", mk_peer, 32)};
#undef PLAIN

    for (size_t i = 0; i < MK_COUNT(types); i++) {
        if (mk_str_is(word, types[i].name))
            return types[i].built;
    }
    if (word.n > 0) {
        struct mk_fault unknown = {{0}};

        mk_fault(&unknown, MK_EMALFORMED, "unknown type \"%.*s\"", word.n < 32 ? (int)word.n : 32,
                 word.p);
        layout_fail(s, mk_arena_str(s->arena, mk_str_of(unknown.text)).p);
    } else {
        layout_fail(s, "a type is expected");
    }
    return (struct built){0};
}

static struct built layout_scan_array(struct scan *s)
{
    struct mk_type t = {.kind = MK_KIND_ARRAY, .size = layout_scan_number(s)};
    struct built b = {.align = 1, .least = t.size};

    if (!layout_accept(s, ']') || !mk_str_is(layout_scan_word(s), "u8"))
        layout_fail(s, "an array is written [N]u8");
    else if (t.size == 0 || t.size > LAYOUT_ARRAY_MAX)
        layout_fail(s, "an array has 1 to 131072 bytes");
    return layout_finish(s, t, b);
}

static struct built layout_scan_option(struct scan *s, bool outermost)
{
    struct built inner = layout_scan_type(s, outermost), b = inner;
    struct mk_type t = {.kind = MK_KIND_OPTION, .inner = inner.type, .offset = inner.align};

    if (s->rule != NULL)
        return b;
    b.least = 1;
    t.size = t.offset + inner.type->size;
    return layout_finish(s, t, b);
}

static struct built layout_scan_seq(struct scan *s, bool outermost)
{
    struct built inner = layout_scan_type(s, outermost);
    struct built b = {.align = _Alignof(struct mk_ids), .least = 1};
    struct mk_type t = {.kind = MK_KIND_SEQ,
                        .size = sizeof(struct mk_ids),
                        .inner = inner.type,
                        .limit = mk_ids_type.limit};

    if (s->rule != NULL)
        return b;
    b.cost = inner.cost + inner.type->size / mk_max(inner.least, 1);
    if (b.cost > LAYOUT_COST_MAX)
        layout_fail(s,
                    "the items of this list would take a thousand times the memory of their bytes");
    return layout_finish(s, t, b);
}

static struct built layout_scan_named(struct scan *s, bool outermost)
{
    struct mk_str word = layout_scan_word(s);
    bool opens = layout_is_at(s, '{') || layout_is_at(s, '(');
    const char *name = "";

    if (!opens)
        return layout_plain(s, word);
    if (outermost && !layout_is_identifier(word))
        layout_fail(s, "the outermost struct or enum has a name");
    if (!outermost && word.n > 0)
        layout_fail(s, "a nested struct or enum has no name");
    if (outermost)
        name = mk_arena_str(s->arena, word).p;
    return layout_accept(s, '{') ? layout_scan_fields(s, name)
                                 : (layout_accept(s, '('), layout_scan_variants(s, name));
}

static struct built layout_scan_type(struct scan *s, bool outermost)
{
    struct built b = {0};

    if (s->rule == NULL && s->depth == LAYOUT_DEPTH_MAX)
        layout_fail(s, "the type is nested too deeply");
    if (s->rule != NULL)
        return b;
    s->depth++;
    if (layout_accept(s, '?'))
        b = layout_scan_option(s, outermost);
    else if (layout_accept(s, '*'))
        b = layout_scan_seq(s, outermost);
    else if (layout_accept(s, '['))
        b = layout_scan_array(s);
    else
        b = layout_scan_named(s, outermost);
    s->depth--;
    return b;
}

static int layout_scan(const struct mk_type **ret_key, const struct mk_type **ret,
                       struct mk_str layout, bool grown, struct mk_arena *a,
                       struct mk_fault *reterr)
{
    struct scan s = {
        .start = layout.p, .p = layout.p, .end = layout.p + layout.n, .arena = a, .grown = grown};
    const struct mk_type *key = NULL, *value = layout_scan_type(&s, true).type;

    if (layout_accept(&s, '>')) {
        key = value;
        value = layout_scan_type(&s, true).type;
    }
    if (s.rule == NULL && s.p != s.end)
        layout_fail(&s, "the layout ends here");
    if (s.rule != NULL)
        return mk_fault(reterr, MK_EMALFORMED, "at byte %zu: %s", (size_t)(s.p - s.start) + 1,
                        s.rule);
    if (grown && key != NULL && mk_growth_check(key, MK_GROWTH_FIXED, reterr) != 0)
        return MK_EMALFORMED;
    if (grown && mk_growth_check(value, MK_GROWTH_ARGUMENTS, reterr) != 0)
        return MK_EMALFORMED;
    if (ret_key != NULL)
        *ret_key = key;
    if (ret != NULL)
        *ret = value;
    return 0;
}

int mk_type_of_layout(const struct mk_type **ret_key, const struct mk_type **ret,
                      struct mk_str layout, struct mk_arena *a, struct mk_fault *reterr)
{
    return layout_scan(ret_key, ret, layout, false, a, reterr);
}

int mk_type_of_grown_layout(const struct mk_type **ret_key, const struct mk_type **ret,
                            struct mk_str layout, struct mk_arena *a, struct mk_fault *reterr)
{
    return layout_scan(ret_key, ret, layout, true, a, reterr);
}
