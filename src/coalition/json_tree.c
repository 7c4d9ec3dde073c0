/* json_tree.c - a JSON file as a tree with places (toml.h).
 *
 * jansson parses it, strictly; what it does not keep, the places and the digits of large numbers,
 * is read off the text beside it. That text is known to be JSON by then, so it is walked, not
 * parsed. */
#include "coalition/toml.h"

#include <internal/json.h>
#include <mosaik/text.h>

#include <jansson.h>
#include <string.h>

struct json_walk {
    const char *p, *end;
    struct toml_place at;
    struct mk_arena *arena;
    unsigned depth;
};

static void json_step(struct json_walk *w)
{
    if (*w->p == '\n') {
        w->at.line++;
        w->at.column = 1;
    } else if ((*w->p & 0xc0) != 0x80) {
        w->at.column++;
    }
    w->p++;
}

/* To the next value or key. */
static void json_blank(struct json_walk *w)
{
    while (w->p < w->end && strchr(" \t\r\n,:", *w->p) != NULL)
        json_step(w);
}

/* Behind the string or the word that begins here. */
static struct mk_str json_skip(struct json_walk *w)
{
    const char *start = w->p;
    bool text = *w->p == '"';

    for (json_step(w); w->p < w->end; json_step(w)) {
        if (text && *w->p == '"') {
            json_step(w);
            break;
        }
        if (text && *w->p == '\\')
            json_step(w);
        else if (!text && strchr(" \t\r\n,:]}", *w->p) != NULL)
            break;
    }
    return (struct mk_str){start, (size_t)(w->p - start)};
}

static struct mk_str json_str(struct json_walk *w, const json_t *v)
{
    return mk_arena_str(w->arena, (struct mk_str){json_string_value(v), json_string_length(v)});
}

/* jansson gives every number as a double: what is an integer is read from its digits. */
static void json_number(struct json_walk *w, struct mk_str digits, double real, struct coa_tree *n)
{
    bool negative = digits.p[0] == '-';
    uint64_t v = 0;

    n->kind = TOML_INTEGER;
    for (size_t i = negative; i < digits.n; i++) {
        if (digits.p[i] < '0' || digits.p[i] > '9') {
            n->kind = TOML_FLOAT;
            n->real = real;
            return;
        }
        if (v <= INT64_MAX / 10)
            v = v * 10 + (uint64_t)(digits.p[i] - '0');
        else
            v = UINT64_MAX;
    }
    n->integer = (int64_t)(negative ? 0 - v : v);
    if (v > INT64_MAX) {
        n->integer = negative ? INT64_MIN : INT64_MAX;
        n->text = mk_arena_str(w->arena, digits);
    }
}

static bool json_convert(struct json_walk *w, const json_t *v, struct coa_tree *n);

static bool json_items(struct json_walk *w, const json_t *v, struct coa_tree *n)
{
    bool is_table = json_is_object(v);
    void *it = is_table ? json_object_iter((json_t *)(uintptr_t)v) : NULL;

    n->kind = is_table ? TOML_TABLE : TOML_ARRAY;
    n->n = is_table ? json_object_size(v) : json_array_size(v);
    n->children = mk_arena_take(w->arena, (n->n + 1) * sizeof *n->children);
    if (++w->depth > TOML_NESTING_MAX)
        return false;
    json_step(w); /* the bracket */
    for (size_t i = 0; i < n->n; i++) {
        struct coa_tree *child = &n->children[i];
        const json_t *value = is_table ? json_object_iter_value(it) : json_array_get(v, i);

        json_blank(w);
        child->key_at = w->at;
        if (is_table) {
            child->key = mk_arena_str(w->arena, mk_str_of(json_object_iter_key(it)));
            json_skip(w);
            it = json_object_iter_next((json_t *)(uintptr_t)v, it);
        }
        if (!json_convert(w, value, child))
            return false;
    }
    while (w->p < w->end && *w->p != ']' && *w->p != '}')
        json_step(w);
    json_step(w);
    w->depth--;
    return true;
}

/* False: it is nested too deeply. */
static bool json_convert(struct json_walk *w, const json_t *v, struct coa_tree *n)
{
    struct mk_str digits;

    json_blank(w);
    n->at = w->at;
    if (json_is_object(v) || json_is_array(v))
        return json_items(w, v, n);
    digits = json_skip(w);
    switch (json_typeof(v)) {
    case JSON_STRING:
        n->kind = TOML_TEXT;
        n->text = json_str(w, v);
        break;
    case JSON_INTEGER:
    case JSON_REAL:
        json_number(w, digits, json_number_value(v), n);
        break;
    case JSON_TRUE:
    case JSON_FALSE:
        n->kind = TOML_BOOL;
        n->flag = json_is_true(v);
        break;
    case JSON_OBJECT:
    case JSON_ARRAY:
    case JSON_NULL:
        n->kind = TOML_NULL;
        break;
    }
    return true;
}

static int json_refuse(const char *file, struct mk_bytes text, const json_error_t *e,
                       struct mk_fault *reterr)
{
    const size_t read = mk_min(text.n, (size_t)mk_max(e->position, 0));
    const int line = mk_max(e->line, 1), column = mk_max(e->column, 1);
    size_t at = 0;
    const char *why = mk_json_escape_refusal(&at, text, /* forbids_zero= */ true);

    if (why != NULL && at < read)
        return mk_fault(reterr, MK_EMALFORMED, "%s:%d:%d: %s", file, line, column, why);
    return mk_fault(reterr, MK_EMALFORMED, "%s:%d:%d: not valid JSON: %s", file, line, column,
                    e->text);
}

int coa_json_parse(struct coa_tree *ret, const char *file, struct mk_bytes bytes,
                   struct mk_arena *arena, struct mk_fault *reterr)
{
    const char *text = mk_arena_str(arena, mk_bytes_str(bytes)).p;
    struct json_walk w = {.p = text, .end = text + bytes.n, .at = {1, 1}, .arena = arena};
    struct toml_doc doc = {file, arena};
    size_t mark = bytes.n - mk_without_bom(bytes).n;
    json_error_t e;
    json_t *v = json_loadb(text + mark, bytes.n - mark,
                           JSON_DECODE_ANY | JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, &e);
    bool fits;

    if (v == NULL)
        return json_refuse(file, mk_without_bom(bytes), &e, reterr);
    w.p += mark;
    *ret = (struct coa_tree){0};
    fits = json_convert(&w, v, ret);
    json_decref(v);
    if (!fits)
        return mk_fault(reterr, MK_ELIMIT, "%s:%u:%u: nested too deeply", file, w.at.line,
                        w.at.column);
    coa_tree_adopt(ret, mk_arena_copy(arena, &doc, sizeof doc));
    return 0;
}
