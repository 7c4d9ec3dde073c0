/* edit.c - sets one key in the text of a TOML file (coalition/changes.h). The parser says where
 * keys and values begin and end, so nothing here reads TOML itself. */
#include "coalition/toml.h"

#include <coalition/changes.h>
#include <coalition/service.h>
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
