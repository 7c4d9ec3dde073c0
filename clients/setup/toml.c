/* toml.c - splices TOML (edit.h).
 *
 * It adds a table at the end, sets a key under a table's header, and removes either. It also
 * appends to an array of strings, and removes one of them. Values are strings, booleans and arrays
 * of them, which TOML spells as JSON does. The text is only cut into statements here; the parser
 * tells what each one defines, however its keys are spelled. */
#include "setup/edit.h"

#include <internal/toml.h>

#include <string.h>

#define BARE "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

/** A header, a key with its value, or a line with neither. */
struct statement {
    size_t start, equals, end; /* end is before any comment; it equals start if there is no code */
    size_t line_end, next;     /* before and after the line ending */
};

static json_t *toml_parse(struct mk_str text, uint64_t *ret_line)
{
    struct mk_fault fault = {""};
    json_t *root = text.n > 0 ? coa_toml_to_json("", mk_str_bytes(text), &fault) : json_object();
    struct mk_str place = mk_str_of(fault.text);

    (void)mk_str_cut(&place, ':'); /* an error begins with FILE:LINE:COLUMN */
    if (mk_str_u64(ret_line, mk_str_cut(&place, ':'), UINT32_MAX) != 0)
        *ret_line = 1;
    return root;
}

static size_t toml_skip_string(const char *s, size_t at)
{
    const char *quotes = s + at;
    const size_t n = quotes[1] == *quotes && quotes[2] == *quotes ? 3 : 1;

    for (at += n; s[at] != '\0' && strncmp(s + at, quotes, n) != 0; at++)
        at += *quotes == '"' && s[at] == '\\' && s[at + 1] != '\0';
    while (s[at] == *quotes)
        at++;
    return at;
}

static struct statement toml_statement(const char *s, size_t at)
{
    struct statement x = {at, .end = at};

    for (int depth = 0; s[at] != '\0' && (depth > 0 || (s[at] != '\n' && s[at] != '\r'));) {
        if (s[at] == '#') {
            at += strcspn(s + at, "\r\n");
        } else if (s[at] == '"' || s[at] == '\'') {
            x.end = at = toml_skip_string(s, at);
        } else if (s[at] == ' ' || s[at] == '\t') {
            at++;
        } else {
            depth += (s[at] == '[' || s[at] == '{') - (s[at] == ']' || s[at] == '}');
            x.equals = x.equals == 0 && s[at] == '=' ? at : x.equals;
            x.end = ++at;
        }
    }
    x.line_end = at;
    at += s[at] == '\r';
    x.next = at + (s[at] == '\n');
    return x;
}

static bool toml_is_header(const struct statement *x)
{
    return x->end > x->start && x->equals == 0;
}

/* What a statement defines under its header; given. NULL: nothing. */
static json_t *toml_defined_by(const char *s, const struct statement *header,
                               const struct statement *x)
{
    struct mk_buf alone = {0};
    json_t *tree;

    if (x->end == x->start)
        return NULL;
    if (!toml_is_header(x))
        mk_buf_put(&alone, s + header->start, header->next - header->start);
    mk_buf_put(&alone, s + x->start, x->end - x->start);
    tree = coa_toml_to_json("", mk_buf_bytes(&alone), NULL);
    mk_buf_done(&alone);
    return tree;
}

static void toml_put_key(struct mk_buf *out, const char *before, const char *key)
{
    mk_buf_put_str(out, before);
    if (key[strspn(key, BARE)] == '\0')
        mk_buf_put_str(out, key);
    else
        web_put(out, json_string(key));
}

static void toml_put_pair(struct mk_buf *out, const char *key, const json_t *value)
{
    toml_put_key(out, "\n", key);
    mk_buf_put_str(out, " = ");
    mk_json_dump(out, value, JSON_ENCODE_ANY);
}

static void toml_add_table(struct mk_buf *text, const char *const *path, json_t *table)
{
    struct mk_buf added = {0};
    const char *key;
    json_t *value;

    if (text->n > 0)
        mk_buf_put_str(&added, text->p[text->n - 1] == '\n' ? "\n" : "\n\n");
    for (size_t i = 0; path[i] != NULL; i++)
        toml_put_key(&added, i > 0 ? "." : "[", path[i]);
    mk_buf_put_u8(&added, ']');
    json_object_foreach(table, key, value)
    {
        toml_put_pair(&added, key, value);
    }
    mk_buf_put_u8(&added, '\n');
    setup_replace(text, text->n, text->n, mk_buf_text(&added));
    mk_buf_done(&added);
}

static void toml_set_key(struct mk_buf *text, const char *const *path, const json_t *value)
{
    struct statement header = {0}, found = {0}, x = {.next = setup_bom_size(mk_buf_str(text))};
    const char *s = mk_buf_text(text), *const *key = path;
    struct mk_buf added = {0};
    size_t table_end = 0;
    bool in_table = false;

    while (x.next < text->n) {
        json_t *tree, *table;

        x = toml_statement(s, x.next);
        table = tree = toml_defined_by(s, &header, &x);
        for (key = path; key[1] != NULL; key++)
            table = json_object_get(table, *key);
        if (toml_is_header(&x)) {
            header = x;
            in_table = table != NULL && json_object_size(table) == 0;
        } else if (json_object_get(table, *key) != NULL) {
            found = x;
        }
        table_end = in_table && tree != NULL ? x.line_end : table_end;
        json_decref(tree);
    }
    if (found.equals != 0) {
        mk_buf_put_str(&added, "= ");
        mk_json_dump(&added, value, JSON_ENCODE_ANY);
        setup_replace(text, found.equals, found.end, mk_buf_text(&added));
    } else if (table_end != 0) {
        toml_put_pair(&added, *key, value);
        setup_replace(text, table_end, table_end, mk_buf_text(&added));
    }
    mk_buf_done(&added);
}

/* A header takes the empty line before it along. */
static void toml_remove(struct mk_buf *text, const char *const *path)
{
    struct statement header = {0}, x = {.next = setup_bom_size(mk_buf_str(text))};
    const char *s = mk_buf_text(text);
    struct mk_buf kept = {0};
    size_t empty_line = 0;

    mk_buf_put(&kept, s, x.next);
    while (x.next < text->n) {
        json_t *tree;

        x = toml_statement(s, x.next);
        header = toml_is_header(&x) ? x : header;
        tree = toml_defined_by(s, &header, &x);
        if (setup_lookup(tree, path) == NULL)
            mk_buf_put(&kept, s + x.start, x.next - x.start);
        else if (toml_is_header(&x))
            kept.n -= empty_line;
        empty_line = x.line_end == x.start ? x.next - x.start : 0;
        json_decref(tree);
    }
    mk_buf_done(text);
    *text = kept;
}

/* The offset of the next token of an array from `at` on. */
static size_t toml_skip_blank(const char *s, size_t at)
{
    for (at += strspn(s + at, " \t\r\n"); s[at] == '#'; at += strspn(s + at, " \t\r\n"))
        at += strcspn(s + at, "\n");
    return at;
}

/* The array begins after `equals`. setup_edit() refuses the result if an item is no string. */
static void toml_splice_item(struct mk_buf *text, size_t equals, uint64_t index,
                             const json_t *value)
{
    const char *s = mk_buf_text(text);
    size_t end = toml_skip_blank(s, equals + 1) + 1, at = toml_skip_blank(s, end), comma = 0;
    struct mk_buf added = {0};

    for (uint64_t i = 0; i < index && (s[at] == '"' || s[at] == '\''); i++) {
        end = toml_skip_string(s, at);
        comma = toml_skip_blank(s, end);
        at = s[comma] == ',' ? toml_skip_blank(s, comma + 1) : comma;
    }
    if (value != NULL) {
        mk_buf_put_str(&added, index > 0 ? ", " : "");
        mk_json_dump(&added, value, JSON_ENCODE_ANY);
        setup_replace(text, end, end, mk_buf_text(&added));
        mk_buf_done(&added);
    } else if (comma != 0 && (s[at] == '"' || s[at] == '\'')) {
        const bool adjacent = comma + 1 + strspn(s + comma + 1, " ") == at;

        setup_replace(text, adjacent ? comma + 1 : at, toml_skip_string(s, at), "");
        setup_replace(text, comma, comma + 1, "");
    }
}

/* False: the path does not name an item of an array. */
static bool toml_edit_item(struct mk_buf *text, const char *const *path, const json_t *value)
{
    struct statement header = {0}, x = {.next = setup_bom_size(mk_buf_str(text))};
    const char *s = mk_buf_text(text);
    bool found = false;
    uint64_t index = 0;

    while (!found && x.next < text->n) {
        const char *const *key = path;
        json_t *tree, *parent;

        x = toml_statement(s, x.next);
        header = toml_is_header(&x) ? x : header;
        parent = tree = toml_defined_by(s, &header, &x);
        for (; key[1] != NULL; key++)
            parent = json_object_get(parent, *key);
        found = x.equals != 0 && json_is_array(parent) &&
                mk_str_u64(&index, mk_str_of(*key), UINT32_MAX) == 0;
        json_decref(tree);
    }
    if (found)
        toml_splice_item(text, x.equals, index, value);
    return found;
}

static void toml_splice(struct mk_buf *text, const char *const *path, json_t *value)
{
    if (toml_edit_item(text, path, value))
        return;
    if (value == NULL)
        toml_remove(text, path);
    else if (json_is_object(value))
        toml_add_table(text, path, value);
    else
        toml_set_key(text, path, value);
}

const struct setup_format setup_toml = {"TOML", toml_parse, toml_splice};
