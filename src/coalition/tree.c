/* tree.c - a file's tree, changed before a type reads it: for the short forms of services
 * (coalition/service.h).
 *
 * Nodes are values in their parent's array, so what is moved is copied, with its place: an error in
 * it still names the line that its writer sees. */
#include <internal/libc.h>
#include <coalition/service.h>

#include "coalition/toml.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void coa_tree_adopt(struct coa_tree *t, const struct toml_doc *doc)
{
    t->doc = doc;
    for (size_t i = 0; (t->kind == TOML_TABLE || t->kind == TOML_ARRAY) && i < t->n; i++)
        coa_tree_adopt(&t->children[i], doc);
}

struct coa_tree *coa_tree_key(const struct coa_tree *table, struct mk_str key)
{
    for (size_t i = 0; table->kind == TOML_TABLE && i < table->n; i++) {
        if (mk_str_eq(table->children[i].key, key))
            return &table->children[i];
    }
    return NULL;
}

/* The first part of a path; what follows it is left in *path, "" at the end. */
static struct mk_str tree_part(const char **path)
{
    struct mk_str part = {*path, strcspn(*path, ".")};

    *path += part.n;
    *path += **path == '.';
    return part;
}

static struct coa_tree *tree_step(const struct coa_tree *t, struct mk_str part)
{
    uint64_t i;

    if (t->kind != TOML_ARRAY)
        return coa_tree_key(t, part);
    return mk_str_u64(&i, part, UINT64_MAX) == 0 && i < t->n ? &t->children[i] : NULL;
}

struct coa_tree *coa_tree_at(struct coa_tree *t, const char *path)
{
    while (t != NULL && *path != '\0')
        t = tree_step(t, tree_part(&path));
    return t;
}

size_t coa_tree_count(const struct coa_tree *t)
{
    return t->kind == TOML_TABLE || t->kind == TOML_ARRAY ? t->n : 0;
}

struct mk_str coa_tree_text(const struct coa_tree *t)
{
    return t->kind == TOML_TEXT ? t->text : (struct mk_str){0};
}

bool coa_tree_date_to_ms(struct coa_tree *t)
{
    if (t->kind != TOML_DATE || t->integer < 0)
        return false;
    t->kind = TOML_INTEGER;
    return true;
}

struct coa_tree *coa_tree_add(struct coa_tree *t, const struct coa_tree *child)
{
    struct coa_tree *children = mk_arena_take(t->doc->arena, (t->n + 1) * sizeof *children);

    if (t->n > 0)
        memcpy(children, t->children, t->n * sizeof *children);
    children[t->n] = *child;
    t->children = children;
    return &t->children[t->n++];
}

void coa_tree_drop(struct coa_tree *t, struct coa_tree *child)
{
    size_t i = (size_t)(child - t->children);

    memmove(child, child + 1, (t->n - i - 1) * sizeof *child);
    t->n--;
}

/* The table that holds the last part of a path, created if it is missing; NULL if another value is
 * in the way. */
static struct coa_tree *tree_make(struct coa_tree *t, const char **path, struct toml_place at)
{
    while (strchr(*path, '.') != NULL) {
        struct mk_str part = tree_part(path);
        struct coa_tree *next = tree_step(t, part);

        if (next == NULL && t->kind == TOML_TABLE)
            next = coa_tree_add(t, &(struct coa_tree){.kind = TOML_TABLE,
                                                      .key = mk_arena_str(t->doc->arena, part),
                                                      .key_at = at,
                                                      .at = at,
                                                      .doc = t->doc});
        if (next == NULL)
            return NULL;
        t = next;
    }
    return t->kind == TOML_TABLE ? t : NULL;
}

/* Puts a node at a path, unless the path has one. */
static bool tree_put(struct coa_tree *t, const char *path, struct coa_tree node)
{
    t = tree_make(t, &path, node.key_at);
    if (t == NULL || coa_tree_key(t, mk_str_of(path)) != NULL)
        return false;
    node.key = mk_arena_str(t->doc->arena, mk_str_of(path));
    coa_tree_add(t, &node);
    return true;
}

/* Calls `each` with the table that holds the last part of a path with '*'. */
static void tree_each(struct coa_tree *t, const char *path,
                      void (*each)(struct coa_tree *table, const char *key, const void *arg),
                      const void *arg)
{
    while (t != NULL && strchr(path, '.') != NULL) {
        struct mk_str part = tree_part(&path);

        if (mk_str_is(part, "*")) {
            for (size_t i = 0; i < coa_tree_count(t); i++)
                tree_each(&t->children[i], path, each, arg);
            return;
        }
        t = tree_step(t, part);
    }
    if (t != NULL && t->kind == TOML_TABLE)
        each(t, path, arg);
}

static void tree_move_one(struct coa_tree *table, const char *key, const void *path)
{
    struct coa_tree *from = coa_tree_key(table, mk_str_of(key));
    struct coa_tree node;

    if (from == NULL)
        return;
    node = *from;
    coa_tree_drop(table, from);
    if (!tree_put(table, path, node))
        coa_tree_add(table, &node);
}

void coa_tree_move(struct coa_tree *table, const char *key, const char *path)
{
    tree_each(table, key, tree_move_one, path);
}

static void tree_put_one(struct coa_tree *table, const char *key, const void *number)
{
    tree_put(table, key,
             (struct coa_tree){.kind = TOML_INTEGER,
                               .key_at = table->at,
                               .at = table->at,
                               .integer = *(const int64_t *)number,
                               .doc = table->doc});
}

void coa_tree_put(struct coa_tree *table, const char *path, int64_t number)
{
    if (strchr(path, '*') != NULL)
        tree_each(table, path, tree_put_one, &number);
    else
        tree_put_one(table, path, &number);
}

bool coa_tree_append(struct coa_tree *t, const char *path, struct coa_tree *table, const char *to)
{
    const char *key = strrchr(path, '.') != NULL ? strrchr(path, '.') + 1 : path;
    struct mk_str around = mk_arena_str(t->doc->arena, (struct mk_str){path, (size_t)(key - path)});
    struct coa_tree *holder, *from, *array, node;

    if (around.n > 0)
        ((char *)(uintptr_t)around.p)[around.n - 1] = '\0';
    holder = coa_tree_at(t, around.p);
    from = holder != NULL ? coa_tree_key(holder, mk_str_of(key)) : NULL;
    if (from == NULL)
        return false;
    node = *from;
    coa_tree_drop(holder, from);
    node.key = (struct mk_str){0};
    tree_put(
        table, to,
        (struct coa_tree){.kind = TOML_ARRAY, .key_at = node.key_at, .at = node.at, .doc = t->doc});
    array = coa_tree_at(table, to);
    if (array == NULL || array->kind != TOML_ARRAY)
        return false;
    coa_tree_add(array, &node);
    return true;
}

static struct coa_tree tree_table_at(const struct coa_tree *place)
{
    return (struct coa_tree){
        .kind = TOML_TABLE, .key_at = place->key_at, .at = place->at, .doc = place->doc};
}

static void tree_entries_of_one(struct coa_tree *table, const char *key, const void *unused)
{
    struct coa_tree *t = coa_tree_key(table, mk_str_of(key));

    (void)unused;
    if (t == NULL || t->kind != TOML_TABLE)
        return;
    t->kind = TOML_ARRAY;
    for (struct coa_tree *child = t->children; t->n > 0 && child < t->children + t->n; child++) {
        struct coa_tree entry = tree_table_at(child), name = entry;

        name.kind = TOML_TEXT;
        name.text = child->key;
        tree_put(&entry, "name", name);
        tree_put(&entry, "value", *child);
        *child = entry;
    }
}

void coa_tree_entries(struct coa_tree *table, const char *path)
{
    tree_each(table, path, tree_entries_of_one, NULL);
}

void coa_tree_spread(struct coa_tree *table, const char *key, const char *const *names, size_t n)
{
    const struct coa_tree *array = coa_tree_key(table, mk_str_of(key)), *items;

    if (array == NULL || array->kind != TOML_ARRAY || array->n != n)
        return;
    items = array->children;
    for (size_t i = 0; i < n; i++)
        if (!tree_put(table, names[i], items[i]))
            return;
    coa_tree_drop(table, coa_tree_key(table, mk_str_of(key)));
}

void coa_tree_variant(struct coa_tree *t)
{
    struct coa_tree payload;

    if (t == NULL || t->kind != TOML_TEXT)
        return;
    payload = tree_table_at(t);
    payload.key = t->text;
    t->kind = TOML_TABLE;
    t->n = 0;
    coa_tree_add(t, &payload);
}

void coa_tree_sort(struct coa_tree *array, int (*order)(const void *x, const void *y))
{
    if (array->kind == TOML_ARRAY && array->n > 1)
        mk_sort(array->children, array->n, sizeof *array->children, order);
}

int coa_tree_fail(const struct coa_tree *t, struct mk_fault *reterr, const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    return mk_fault(reterr, MK_EMALFORMED, "%s:%u:%u: %s", t->doc->file, t->at.line, t->at.column,
                    text);
}

bool coa_tree_precedes(const struct coa_tree *array, size_t x, size_t y)
{
    const struct coa_tree *a = &array->children[x], *b = &array->children[y];

    return a->at.line != b->at.line ? a->at.line < b->at.line : a->at.column < b->at.column;
}
