/* jsonc.c - splices JSON with comments (edit.h).
 *
 * Positions are found in a mask: a copy of the text in which comments are blanks. */
#include "setup/edit.h"

#include <string.h>
#include <strings.h>

#define BLANKS " \t\r\n"
#define LINE_ENDS "\r\n"

/** Offsets of a member or an element, and of its commas. 0: there is none. */
struct item {
    size_t start, value, end, comma_before, comma_after;
};

struct container {
    size_t opening, closing;
    struct item found, last;
};

static size_t jsonc_skip_blanks(const char *s, size_t at)
{
    return at + strspn(s + at, BLANKS);
}

static size_t jsonc_skip_back(const char *s, size_t at)
{
    while (at > 0 && strchr(BLANKS, s[at - 1]) != NULL)
        at--;
    return at;
}

/* Past one string, or one other character. */
static size_t jsonc_step(const char *s, size_t at)
{
    if (s[at++] != '"')
        return at;
    while (s[at] != '\0' && s[at] != '"')
        at += s[at] == '\\' && s[at + 1] != '\0' ? 2 : 1;
    return at + (s[at] == '"');
}

static char *jsonc_mask(struct mk_str text, struct mk_arena *a)
{
    char *s = mk_arena_take(a, text.n + 1);

    if (text.n > 0)
        memcpy(s, text.p, text.n);
    memset(s, ' ', setup_bom_size(text));
    for (size_t at = 0; s[at] != '\0'; at = jsonc_step(s, at)) {
        const char *end = s + at;

        if (s[at] == '/' && s[at + 1] == '/') {
            end += strcspn(end, LINE_ENDS);
        } else if (s[at] == '/' && s[at + 1] == '*') {
            end = strstr(end + 2, "*/");
            if (end == NULL)
                break;
            end += 2;
        }
        for (char *p = s + at; p < end; p++)
            *p = *p == '\n' ? '\n' : ' ';
    }
    return s;
}

static bool jsonc_is_surrogate(const char *s, const char *digits)
{
    return strncasecmp(s, "\\ud", 3) == 0 && strnlen(s, 6) == 6 && strchr(digits, s[3]) != NULL;
}

/* Hides what JavaScript programs write and jansson refuses: trailing commas, and the half of a
 * surrogate pair that is left when a text was cut. */
static void jsonc_make_strict(char *s)
{
    for (size_t at = 0; s[at] != '\0'; at = jsonc_step(s, at)) {
        const size_t end = s[at] == '}' || s[at] == ']' ? jsonc_skip_back(s, at) : 0;
        const size_t before = end > 0 && s[end - 1] == ',' ? jsonc_skip_back(s, end - 1) : 0;

        if (before > 0 && s[before - 1] != '{' && s[before - 1] != '[')
            s[end - 1] = ' ';
    }
    for (char *p = strchr(s, '\\'); p != NULL && p[1] != '\0'; p = strchr(p + 2, '\\')) {
        if (jsonc_is_surrogate(p, "89abAB") && jsonc_is_surrogate(p + 6, "cdefCDEF"))
            p += 6;
        else if (jsonc_is_surrogate(p, "89abcdefABCDEF"))
            p[2] = 'e';
    }
}

static json_t *jsonc_parse(struct mk_str text, uint64_t *ret_line)
{
    struct mk_arena arena = {0};
    char *mask = jsonc_mask(text, &arena);
    json_error_t error = {0};
    json_t *root = NULL;

    jsonc_make_strict(mask);
    if (jsonc_skip_blanks(mask, 0) == text.n)
        root = json_object();
    else if (strlen(mask) == text.n && mask[jsonc_skip_blanks(mask, 0)] == '{')
        root = json_loads(mask, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, &error);
    *ret_line = error.line > 0 ? (uint64_t)error.line : 1;
    mk_arena_done(&arena);
    return root;
}

/* --- finding, in a valid text ----------------------------------------------------------------- */

/* The comma or bracket that follows a value. */
static size_t jsonc_skip_value(const char *s, size_t at)
{
    for (int depth = 0; depth > 0 || strchr(",]}", s[at]) == NULL; at = jsonc_step(s, at))
        depth += (s[at] == '{' || s[at] == '[') - (s[at] == '}' || s[at] == ']');
    return at;
}

/* Of repeated keys the last one counts, as in JavaScript. */
static struct container jsonc_find(const char *s, size_t opening, const char *step)
{
    struct container c = {opening};
    size_t at = jsonc_skip_blanks(s, opening + 1);

    for (size_t i = 0; s[at] != '}' && s[at] != ']'; i++) {
        struct item item = {at, at, .comma_before = c.last.comma_after};
        json_t *key;

        if (s[opening] == '{') {
            key = json_loadb(s + at, jsonc_step(s, at) - at, JSON_DECODE_ANY, NULL);
            item.value = jsonc_skip_blanks(s, jsonc_skip_blanks(s, jsonc_step(s, at)) + 1);
        } else {
            key = json_sprintf("%zu", i);
        }
        at = jsonc_skip_value(s, item.value);
        item.end = jsonc_skip_back(s, at);
        if (s[at] == ',') {
            item.comma_after = at;
            at = jsonc_skip_blanks(s, at + 1);
        }
        if (mk_str_is(web_str(key), step))
            c.found = item;
        c.last = item;
        json_decref(key);
    }
    c.closing = at;
    return c;
}

static bool jsonc_spans_lines(const char *s, size_t from, size_t to)
{
    return from + strcspn(s + from, LINE_ENDS) < to;
}

static const char *jsonc_indent_at(const char *s, size_t at, struct mk_arena *a)
{
    while (at > 0 && s[at - 1] != '\n')
        at--;
    return mk_arena_str(a, (struct mk_str){s + at, strspn(s + at, " \t")}).p;
}

/* --- changing --------------------------------------------------------------------------------- */

struct editor {
    struct mk_buf *text;
    const char *old, *mask; /* before any change, so changes are made from the end backwards */
    const char *unit;       /* of indentation */
    struct mk_arena arena;
};

/* indent NULL: on one line. */
static const char *jsonc_print(struct editor *e, const json_t *value, const char *indent)
{
    struct mk_buf dump = {0}, out = {0};

    mk_json_dump(&dump, value, JSON_ENCODE_ANY | (indent != NULL ? JSON_INDENT(1) : 0));
    for (const char *p = mk_buf_text(&dump); *p != '\0'; p++) {
        mk_buf_put(&out, p, 1);
        if (*p != '\n')
            continue;
        for (mk_buf_put_str(&out, indent); p[1] == ' '; p++)
            mk_buf_put_str(&out, e->unit);
    }
    mk_buf_done(&dump);
    return mk_arena_keep(&e->arena, &out).p;
}

static void jsonc_append(struct editor *e, const struct container *c, const char *const *path,
                         json_t *value)
{
    const bool empty = c->last.end == 0, tall = jsonc_spans_lines(e->old, c->opening, c->closing);
    const char *outer = jsonc_indent_at(e->old, c->opening, &e->arena);
    const char *indent = empty  ? mk_arena_printf(&e->arena, "%s%s", outer, e->unit)
                         : tall ? jsonc_indent_at(e->old, c->last.start, &e->arena)
                                : NULL;
    json_t *key = json_string(*path), *nested = setup_nest(path + 1, value);
    size_t at = jsonc_skip_back(e->old, c->closing);
    struct mk_buf added = {0};

    if (jsonc_spans_lines(e->old, at, c->closing))
        at += strcspn(e->old + at, LINE_ENDS);
    mk_buf_printf(&added, "%s%s", indent != NULL ? "\n" : " ", indent != NULL ? indent : "");
    if (e->mask[c->opening] == '{')
        mk_buf_printf(&added, "%s: ", jsonc_print(e, key, NULL));
    mk_buf_printf(&added, "%s%s", jsonc_print(e, nested, indent),
                  c->last.comma_after != 0 ? "," : "");
    if (empty && !tall)
        mk_buf_printf(&added, "\n%s", outer);
    setup_replace(e->text, at, at, mk_buf_text(&added));
    if (!empty && c->last.comma_after == 0)
        setup_replace(e->text, c->last.end, c->last.end, ",");
    mk_buf_done(&added);
    json_decref(key);
    json_decref(nested);
}

static void jsonc_remove(struct editor *e, const struct item *item)
{
    const size_t next = item->end + (item->comma_after == item->end);
    size_t from = jsonc_skip_back(e->old, item->start);

    /* The line before may end in a comment, which must not swallow what follows the item. */
    if (jsonc_spans_lines(e->old, from, item->start))
        from = strchr(LINE_ENDS, e->old[next]) != NULL ? from + strcspn(e->old + from, LINE_ENDS)
                                                       : item->start;
    if (item->comma_after != 0)
        setup_replace(e->text, item->comma_after, item->comma_after + 1, "");
    setup_replace(e->text, from, item->end, "");
    if (item->comma_after == 0 && item->comma_before != 0)
        setup_replace(e->text, item->comma_before, item->comma_before + 1, "");
}

/* Has the container neither another item nor a comment? */
static bool jsonc_holds_only_found(const struct editor *e, const struct container *c)
{
    return jsonc_skip_blanks(e->old, c->opening + 1) == c->found.start &&
           c->found.end + strspn(e->old + c->found.end, "," BLANKS) == c->closing;
}

static void jsonc_splice(struct mk_buf *text, const char *const *path, json_t *value)
{
    struct editor e = {text};
    struct container c;
    struct item removed;

    if (jsonc_skip_blanks(jsonc_mask(mk_buf_str(text), &e.arena), 0) == text->n)
        setup_replace(text, text->n, text->n, text->n > 0 ? "\n{}\n" : "{}\n");
    e.old = mk_arena_str(&e.arena, mk_buf_str(text)).p;
    e.mask = jsonc_mask(mk_buf_str(text), &e.arena);
    c = jsonc_find(e.mask, jsonc_skip_blanks(e.mask, 0), *path);
    e.unit = jsonc_indent_at(e.old, c.last.start, &e.arena);
    e.unit = *e.unit != '\0' ? e.unit : "  ";
    removed = c.found;
    while (c.found.end != 0 && path[1] != NULL) {
        c = jsonc_find(e.mask, c.found.value, *++path);
        if (!jsonc_holds_only_found(&e, &c))
            removed = c.found;
    }
    if (value == NULL)
        jsonc_remove(&e, &removed);
    else if (c.found.end == 0)
        jsonc_append(&e, &c, path, value);
    else
        setup_replace(text, c.found.value, c.found.end, jsonc_print(&e, value, NULL));
    mk_arena_done(&e.arena);
}

const struct setup_format setup_jsonc = {"JSON", jsonc_parse, jsonc_splice};
