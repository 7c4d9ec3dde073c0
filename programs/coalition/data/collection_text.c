/* collection_text.c - keys and values as text; see collection.h. */
#include "collection.h"
#include "names.h"

#include <coalition/service.h>
#include <internal/growth.h>
#include <internal/logical.h>

#include <ctype.h>
#include <string.h>

static int text_refuse(const char *what, const char *text, const char *wanted)
{
    return complain(STATUS_USAGE, "%s: \"%.80s\" is no %s", what, text, wanted);
}

static int text_parse_blob(struct mk_bytes *ret, const char *text, const char *what,
                           struct mk_arena *arena)
{
    size_t n = strlen(text) / 2;
    uint8_t *p = mk_arena_take(arena, n + 1);

    if (mk_unhex(p, n, text, strlen(text)) != 0)
        return text_refuse(what, text, "hex, two digits per byte");
    *ret = MK_BYTES(p, n);
    return 0;
}

/** Hex of the encoding, which is checked. */
static int text_parse_hex(struct mk_bytes *ret, const struct mk_type *t, const char *text,
                          const char *what, struct mk_arena *arena)
{
    struct mk_fault fault = {{0}};
    int status = text_parse_blob(ret, text, what, arena);

    if (status == 0 && mk_decode(mk_arena_take(arena, t->size), t, *ret, arena, &fault) != 0)
        return complain_from(STATUS_USAGE, &fault, "%s: %s", what, fault.text);
    return status;
}

static int text_parse_i64(int64_t *ret, const char *text, const char *what)
{
    bool minus = text[0] == '-';
    uint64_t n, most = (uint64_t)INT64_MAX + (minus ? 1 : 0);

    if (parse_u64(&n, text + minus, most) != 0)
        return text_refuse(what, text, "integer of 64 bits");
    *ret = minus ? (int64_t)(0 - n) : (int64_t)n;
    return 0;
}

/** As JSON has numbers. */
static int text_parse_f64(double *ret, const char *text, const char *what)
{
    json_t *o = json_loads(text, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL, NULL);

    if (!json_is_real(o)) {
        json_decref(o);
        return text_refuse(what, text, "number");
    }
    *ret = json_real_value(o);
    json_decref(o);
    return 0;
}

static int text_parse_bool(bool *ret, const char *text, const char *what)
{
    *ret = strcmp(text, "true") == 0;
    return *ret || strcmp(text, "false") == 0 ? 0 : text_refuse(what, text, "true or false");
}

static bool text_is_hex_form(const struct mk_type *t, const char *text)
{
    if (mk_is_plain_struct(t))
        return text[strspn(text, "0123456789abcdefABCDEF")] == '\0';
    return t->kind == MK_KIND_ID || t->kind == MK_KIND_PEER || t->kind == MK_KIND_ARRAY;
}

static int text_parse_json(struct mk_bytes *ret, const struct mk_type *t, const char *text,
                           const char *what, struct mk_arena *arena)
{
    bool bare = t->kind == MK_KIND_ENUM && (isalpha((unsigned char)text[0]) || text[0] == '_');
    bool is_logical = mk_logical_of(t) != MK_LOGICAL_NONE && text[0] != '"' && text[0] != '{';
    void *value = mk_arena_take(arena, t->size);
    struct mk_fault fault = {{0}};
    struct mk_buf b = {0};
    int rv;

    if (is_logical)
        mk_print_json_str(&b, mk_str_of(text));
    else
        mk_buf_printf(&b, bare ? "\"%s\"" : "%s", text);
    rv = coa_read_json(value, t, what, mk_buf_str(&b), arena, &fault);
    mk_buf_clear(&b);
    if (rv == 0) {
        *ret = mk_encode_in(arena, t, value);
    } else {
        mk_layout_at(&b, t, MK_REVISION_ANY);
        rv = complain_from(STATUS_USAGE, &fault, "%s; the type is %.*s", fault.text, (int)b.n,
                           (char *)b.p);
    }
    mk_buf_done(&b);
    return rv;
}

int datum_parse(struct mk_bytes *ret, const struct mk_type *t, const char *text, const char *what,
                struct mk_arena *arena)
{
    union {
        uint64_t u;
        int64_t i;
        double f;
        bool b;
        struct mk_str s;
        struct mk_bytes p;
    } value;
    int status = 0;

    text = names_resolve(t, text, arena);
    if (t == &mk_u64_type)
        status = parse_u64(&value.u, text, UINT64_MAX) != 0 ? text_refuse(what, text, "u64") : 0;
    else if (t == &mk_i64_type)
        status = text_parse_i64(&value.i, text, what);
    else if (t == &mk_f64_type)
        status = text_parse_f64(&value.f, text, what);
    else if (t == &mk_bool_type)
        status = text_parse_bool(&value.b, text, what);
    else if (t == &mk_text_type)
        value.s = mk_str_of(text);
    else if (t == &mk_blob_type)
        status = text_parse_blob(&value.p, text, what, arena);
    else if (text_is_hex_form(t, text))
        return text_parse_hex(ret, t, text, what, arena);
    else
        return text_parse_json(ret, t, text, what, arena);
    if (status != 0)
        return status;
    if (t == &mk_text_type && !mk_utf8_valid(text, strlen(text)))
        return text_refuse(what, text, "UTF-8");
    *ret = mk_encode_in(arena, t, &value);
    return 0;
}

json_t *datum_json(const struct mk_type *t, struct mk_bytes b)
{
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    void *value = mk_arena_take(&arena, t->size);
    struct mk_type wide = *t;
    struct mk_fault fault;
    json_t *o = NULL;

    if (t == &mk_text_type) /* the layout `str` has no limit but that of a value */
        wide.limit = MK_VALUE_MAX;
    if (mk_decode(value, &wide, b, &arena, &fault) != 0) {
        complain_from(STATUS_DONE, &fault, "warning: %s shown as hex: %s",
                      mk_is_later_variant(&fault) ? "a value that cannot be decoded is"
                                                  : "bytes that are not of their type are",
                      fault.text);
    } else {
        mk_print_json(&text, t, value);
        o = json_loadb((const char *)text.p, text.n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    }
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return o != NULL ? o : json_hex(b.p, b.n);
}

struct mk_str datum_word(const struct mk_type *t, struct mk_bytes b, struct mk_arena *arena)
{
    json_t *o = datum_json(t, b);
    struct mk_str word = {json_string_value(o), json_string_length(o)};
    void *value = mk_arena_take(arena, t->size);
    struct mk_buf text = {0};

    /* An optional text keeps its quotes, or "null" could not be told from null. */
    if ((word.p == NULL || t->kind == MK_KIND_OPTION) && mk_decode(value, t, b, arena, NULL) == 0) {
        mk_print_json(&text, t, value);
        word = mk_buf_str(&text);
    }
    word = mk_arena_str(arena, word);
    mk_buf_done(&text);
    json_decref(o);
    return word;
}
