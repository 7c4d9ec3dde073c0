/* edit.c - see the header. */
#include "setup/edit.h"

#include <string.h>

size_t setup_bom_size(struct mk_str text)
{
    return mk_str_starts(text, "\xef\xbb\xbf") ? 3 : 0;
}

void setup_replace(struct mk_buf *text, size_t from, size_t to, const char *with)
{
    const char *old = mk_buf_text(text), *newline = strchr(old, '\n');
    const bool crlf = newline != NULL && newline > old && newline[-1] == '\r';
    struct mk_buf out = {0};

    mk_buf_put(&out, old, from);
    for (; *with != '\0'; with++) {
        if (*with == '\n' && crlf)
            mk_buf_put_u8(&out, '\r');
        mk_buf_put(&out, with, 1);
    }
    mk_buf_put(&out, old + to, text->n - to);
    mk_buf_done(text);
    *text = out;
}

json_t *setup_nest(const char *const *path, json_t *value)
{
    return *path == NULL ? json_incref(value)
                         : json_pack("{s:o}", *path, setup_nest(path + 1, value));
}

static size_t edit_index(const char *step)
{
    uint64_t index;

    return mk_str_u64(&index, mk_str_of(step), UINT32_MAX) == 0 ? index : SIZE_MAX;
}

static json_t *edit_child(json_t *parent, const char *step)
{
    return json_is_array(parent) ? json_array_get(parent, edit_index(step))
                                 : json_object_get(parent, step);
}

json_t *setup_lookup(json_t *root, const char *const *path)
{
    for (; *path != NULL; path++)
        root = edit_child(root, *path);
    return root;
}

static bool edit_tree(json_t *parent, const char *const *path, json_t *value)
{
    while (path[1] != NULL && edit_child(parent, *path) != NULL)
        parent = edit_child(parent, *path++);
    if (!json_is_array(parent))
        return (value != NULL ? json_object_set_new(parent, *path, setup_nest(path + 1, value))
                              : json_object_del(parent, *path)) == 0;
    if (value == NULL)
        return json_array_remove(parent, edit_index(*path)) == 0;
    if (edit_index(*path) == json_array_size(parent))
        return json_array_append_new(parent, setup_nest(path + 1, value)) == 0;
    return json_array_set(parent, edit_index(*path), value) == 0;
}

/* A copy with one type of number and no empty containers; NULL if nothing is left. */
static json_t *edit_normalize(json_t *value)
{
    json_t *copy, *child;
    const char *key;

    if (json_is_number(value))
        return json_real(json_number_value(value));
    if (!json_is_array(value) && !json_is_object(value))
        return json_incref(value);
    copy = json_is_array(value) ? json_array() : json_object();
    for (size_t i = 0; i < json_array_size(value); i++)
        json_array_append_new(copy, edit_normalize(json_array_get(value, i)));
    json_object_foreach(value, key, child)
    {
        json_object_set_new(copy, key, edit_normalize(child));
    }
    if (json_array_size(copy) + json_object_size(copy) > 0)
        return copy;
    json_decref(copy);
    return NULL;
}

static bool edit_equivalent(json_t *a, json_t *b)
{
    json_t *x = edit_normalize(a), *y = edit_normalize(b);
    const bool same = a != NULL && b != NULL && (x == y || json_equal(x, y));

    json_decref(x);
    json_decref(y);
    return same;
}

bool setup_edit(const struct setup_format *format, struct mk_buf *text, const char *const *path,
                json_t *value)
{
    uint64_t line;
    json_t *expected = format->parse(mk_buf_str(text), &line), *actual = NULL;
    json_t *old = setup_lookup(expected, path);
    bool done = expected != NULL && (old == value || edit_equivalent(old, value));
    struct mk_buf edited = {0};

    if (!done && edit_tree(expected, path, value)) {
        mk_buf_put(&edited, text->p, text->n);
        format->splice(&edited, path, value);
        actual = format->parse(mk_buf_str(&edited), &line);
        done = edit_equivalent(expected, actual);
        if (done) {
            mk_buf_clear(text);
            mk_buf_put(text, edited.p, edited.n);
        }
    }
    mk_buf_done(&edited);
    json_decref(expected);
    json_decref(actual);
    return done;
}
