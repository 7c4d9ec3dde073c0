/* export.c - a map's entries as CSV. Structs are spread over columns, and any other value is one
 * cell with what its JSON form has. */
#include "csv.h"
#include "syntax.h"
#include "terminal.h"

#include <internal/logical.h>
#include <mosaik/text.h>

#include <stdio.h>

static bool export_is_spread(const struct mk_type *t)
{
    return mk_is_plain_struct(t) && t->n_fields > 0;
}

/* Prints it without its last comma. */
static void export_print(struct mk_buf *taken)
{
    taken->p[taken->n - 1] = '\n';
    terminal_allow_raw();
    (void)fwrite(taken->p, 1, taken->n, stdout);
    mk_buf_done(taken);
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth of a layout is bounded */
static void export_put_names(struct mk_buf *out, const struct mk_type *t, const char *path,
                             struct mk_arena *a)
{
    if (!export_is_spread(t)) {
        csv_put_text(out, mk_str_of(path));
        mk_buf_put_u8(out, ',');
        return;
    }
    for (const struct mk_field *f = t->fields; f < t->fields + t->n_fields; f++)
        export_put_names(out, f->type, mk_arena_printf(a, "%s.%s", path, f->name), a);
}

void csv_export_header(const struct mk_surface_spec *map)
{
    struct mk_arena arena = {0};
    struct mk_buf line = {0};

    export_put_names(&line, map->key, "key", &arena);
    export_put_names(&line, map->value, "value", &arena);
    export_print(&line);
    mk_arena_done(&arena);
}

static void export_put_leaf(struct mk_buf *out, const struct mk_type *t, const void *value)
{
    struct mk_buf json = {0};
    struct mk_str text;
    json_t *string = NULL;

    mk_print_json(&json, t, value);
    text = mk_buf_str(&json);
    if (text.p[0] == '"') {
        string = json_loadb(text.p, text.n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
        text = (struct mk_str){json_string_value(string), json_string_length(string)};
    }
    while (t->kind == MK_KIND_OPTION)
        t = t->inner;
    /* A negative number is no formula. */
    if ((string == NULL && mk_str_is(text, "null")) ||
        (t->kind != MK_KIND_STR && csv_is_number(text)))
        mk_buf_put(out, text.p, text.n);
    else
        csv_put_text(out, text);
    mk_buf_put_u8(out, ',');
    json_decref(string);
    mk_buf_done(&json);
}

/* NOLINTNEXTLINE(misc-no-recursion): the depth of a layout is bounded */
static void export_put_cells(struct mk_buf *out, const struct mk_type *t, const uint8_t *value)
{
    if (!export_is_spread(t)) {
        export_put_leaf(out, t, value);
        return;
    }
    for (const struct mk_field *f = t->fields; f < t->fields + t->n_fields; f++)
        export_put_cells(out, f->type, value + f->offset);
}

static void export_put_encoded(struct mk_buf *out, const struct mk_type *t, struct mk_bytes bytes)
{
    struct mk_fault fault = {{0}};
    struct mk_arena arena = {0};
    void *value = mk_arena_take(&arena, t->size);

    /* mk_decode_known() would leave out the fields of a later revision without a word. */
    if (mk_decode(value, t, bytes, &arena, &fault) != 0)
        complain_exit(complain_from(STATUS_CHECK, &fault,
                                    "the export is incomplete: an entry does not fit the layout "
                                    "(%s); ask for the organism's newest handshake",
                                    fault.text));
    export_put_cells(out, t, value);
    mk_arena_done(&arena);
}

void csv_export_entry(const struct mk_surface_spec *map, struct mk_bytes key, struct mk_bytes value)
{
    struct mk_buf line = {0};

    export_put_encoded(&line, map->key, key);
    export_put_encoded(&line, map->value, value);
    export_print(&line);
}
