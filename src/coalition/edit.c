/* edit.c - sets a key, or adds or removes a row, in the text of a TOML file. The parser says where
 * keys and values begin and end, so nothing here reads TOML itself. */
#include "base/assert.h"
#include "coalition/toml.h"

#include <coalition/changes.h>
#include <coalition/service.h>
#include <internal/toml.h>
#include <mosaik/text.h>

#include <string.h>

/** The offset of a place. Columns count code points. */
static size_t edit_offset(const struct mk_buf *text, struct toml_place place)
{
    size_t at = text->n - mk_without_bom(mk_buf_bytes(text)).n;

    for (uint32_t line = 1; line < place.line && at < text->n; at++)
        line += text->p[at] == '\n';
    for (uint32_t column = 1; column < place.column && at < text->n; column++) {
        do
            at++;
        while (at < text->n && (text->p[at] & 0xc0) == 0x80);
    }
    return at;
}

static void edit_splice(struct mk_buf *text, size_t from, size_t to, struct mk_bytes with)
{
    struct mk_buf out = {0};

    mk_buf_put(&out, text->p, from);
    mk_buf_put(&out, with.p, with.n);
    mk_buf_put(&out, text->p + to, text->n - to);
    mk_buf_done(text);
    *text = out;
}

/** Puts the key before a sibling. The sibling's line begins again as it did, with its indentation
 * or with the "table." of a dotted key. */
static void edit_insert(struct mk_buf *text, const struct coa_tree *table,
                        const struct coa_tree *sibling, const char *key, const char *value)
{
    size_t at = edit_offset(text, sibling->key_at);
    size_t line = edit_offset(text, (struct toml_place){sibling->key_at.line, 1});
    size_t opening = edit_offset(text, table->at);
    struct mk_buf entry = {0};

    mk_buf_printf(&entry, "%s = %s", key, value);
    if (opening < text->n && text->p[opening] == '{') {
        mk_buf_put_str(&entry, ", ");
    } else {
        mk_buf_put_str(&entry, memchr(text->p, '\r', text->n) != NULL ? "\r\n" : "\n");
        mk_buf_put(&entry, text->p + line, at - line);
    }
    edit_splice(text, at, at, mk_buf_bytes(&entry));
    mk_buf_done(&entry);
}

/** The last key of a table that cannot be a [header]; NULL: it has none. */
static const struct coa_tree *edit_sibling(const struct coa_tree *table)
{
    for (size_t i = table != NULL && table->kind == TOML_TABLE ? table->n : 0; i-- > 0;) {
        if (table->children[i].kind != TOML_TABLE && table->children[i].kind != TOML_ARRAY)
            return &table->children[i];
    }
    return NULL;
}

static int edit_tree(struct mk_buf *text, struct coa_tree *root, const char *path,
                     const char *value, struct mk_arena *arena, struct mk_fault *reterr)
{
    const struct coa_tree *old = coa_tree_at(root, path), *table = root;
    const char *dot = strrchr(path, '.');

    if (old != NULL && old->kind == TOML_TABLE)
        return mk_fault(reterr, MK_EINVALID, "%s is a table; set its keys one by one", path);
    if (old != NULL) {
        edit_splice(text, edit_offset(text, old->at), edit_offset(text, old->end),
                    MK_BYTES(value, strlen(value)));
        return 0;
    }
    if (dot != NULL)
        table =
            coa_tree_at(root, mk_arena_str(arena, (struct mk_str){path, (size_t)(dot - path)}).p);
    if (edit_sibling(table) == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "the file has no table for %s", path);
    edit_insert(text, table, edit_sibling(table), dot != NULL ? dot + 1 : path, value);
    return 0;
}

int coa_text_set(struct mk_buf *text, const char *path, const char *value, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct coa_tree root;
    int rv = coa_toml_parse(&root, path, mk_buf_bytes(text), &arena, reterr);

    if (rv == 0)
        rv = edit_tree(text, &root, path, value, &arena, reterr);
    mk_arena_done(&arena);
    return rv;
}

/* --- rows ------------------------------------------------------------------------------------- */

static bool edit_is_inline(const struct mk_buf *text, const struct coa_tree *rows)
{
    return rows->n == 0 || rows->children[0].kind != TOML_TABLE ||
           text->p[edit_offset(text, rows->children[0].at)] == '{';
}

static void edit_add_inline(struct mk_buf *text, const struct coa_tree *rows, struct mk_str keys)
{
    const size_t at = rows->n > 0 ? edit_offset(text, rows->children[rows->n - 1].end)
                                  : edit_offset(text, rows->at) + 1;
    struct mk_buf row = {0};

    mk_buf_put_str(&row, rows->n > 0 ? ", {" : "{");
    for (const char *comma = ""; keys.n > 0; comma = ",") {
        const struct mk_str line = mk_str_cut(&keys, '\n');

        mk_buf_printf(&row, "%s %.*s", comma, (int)line.n, line.p);
    }
    mk_buf_put_str(&row, " }");
    edit_splice(text, at, at, mk_buf_bytes(&row));
    mk_buf_done(&row);
}

int coa_text_add_row(struct mk_buf *text, struct mk_str row, struct mk_fault *reterr)
{
    struct mk_str keys = mk_str_trim(row);
    const struct mk_str header = mk_str_cut(&keys, '\n');
    const struct coa_tree *rows;
    struct mk_arena arena = {0};
    struct coa_tree root;
    const int rv = coa_toml_parse(&root, "", mk_buf_bytes(text), &arena, reterr);

    MK_ASSERT(header.n > 4);
    rows = rv == 0 ? coa_tree_key(&root, (struct mk_str){header.p + 2, header.n - 4}) : NULL;
    if (rows != NULL && rows->kind == TOML_ARRAY && edit_is_inline(text, rows))
        edit_add_inline(text, rows, keys);
    else if (rv == 0)
        mk_buf_printf(text, "\n%.*s\n%.*s\n", (int)header.n, header.p, (int)keys.n, keys.p);
    mk_arena_done(&arena);
    return rv;
}

/* NOLINTNEXTLINE(misc-no-recursion): coa_toml_scan() has bounded the depth */
static size_t edit_end_of(const struct mk_buf *text, const struct coa_tree *t)
{
    size_t end = edit_offset(text, t->end);

    for (size_t i = 0; i < t->n; i++)
        end = mk_max(end, edit_end_of(text, &t->children[i]));
    return end;
}

/** The first offset from `at` on that is neither white space nor in a comment. */
static size_t edit_skip_blank(const struct mk_buf *text, size_t at)
{
    for (bool comment = false; at < text->n; at++) {
        comment = text->p[at] != '\n' && (comment || text->p[at] == '#');
        if (!comment && strchr(" \t\r\n", text->p[at]) == NULL)
            break;
    }
    return at;
}

static void edit_cut_row(struct mk_buf *text, const struct coa_tree *rows, size_t index)
{
    const size_t from = edit_offset(text, rows->children[index].at);
    size_t to = edit_end_of(text, &rows->children[index]);

    if (!edit_is_inline(text, rows)) {
        while (to < text->n && text->p[to++] != '\n')
            continue;
    } else if (text->p[edit_skip_blank(text, to)] == ',') {
        to = edit_skip_blank(text, to) + 1;
    }
    edit_splice(text, from, to, MK_BYTES(NULL, 0));
}

/* A row's subtables may stand anywhere after it, so the result is compared with what was meant. */
int coa_text_remove_row(struct mk_buf *text, const char *table, size_t index,
                        struct mk_fault *reterr)
{
    json_t *meant = coa_toml_to_json("", mk_buf_bytes(text), reterr), *got = NULL;
    struct mk_arena arena = {0};
    struct coa_tree root;
    int rv = coa_toml_parse(&root, table, mk_buf_bytes(text), &arena, reterr);

    if (rv == 0 && json_array_remove(json_object_get(meant, table), index) != 0)
        rv = mk_fault(reterr, MK_ENOTFOUND, "the file has no %s number %zu", table, index + 1);
    if (rv == 0) {
        edit_cut_row(text, coa_tree_key(&root, mk_str_of(table)), index);
        got = coa_toml_to_json("", mk_buf_bytes(text), reterr);
    }
    if (rv == 0 && json_object_get(got, table) == NULL &&
        json_array_size(json_object_get(meant, table)) == 0)
        json_object_del(meant, table);
    if (rv == 0 && !json_equal(got, meant))
        rv = mk_fault(reterr, MK_EINVALID, "other tables stand within that %s; remove it by hand",
                      table);
    json_decref(meant);
    json_decref(got);
    mk_arena_done(&arena);
    return rv;
}
