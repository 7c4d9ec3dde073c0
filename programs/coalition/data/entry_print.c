/* entry_print.c - how `coalition get` prints entries. */
#include "csv.h"
#include "entry.h"
#include "names.h"
#include "terminal.h"

#include <internal/libc.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct entry {
    struct collection_entry data;
    struct mk_str word; /* its key, or a set's element, as it is printed */
    bool numeric;
};

void entry_print(struct mk_str word, char end)
{
    terminal_allow_raw();
    fwrite(word.p, 1, word.n, stdout);
    putchar(end);
}

/* Integers by size, anything else by its text. */
static int entry_order(const void *x, const void *y)
{
    const struct entry *a = x, *b = y;
    int order = mk_bytes_cmp(MK_BYTES(a->word.p, a->word.n), MK_BYTES(b->word.p, b->word.n));
    bool negative = a->word.p[0] == '-';

    if (!a->numeric || negative != (b->word.p[0] == '-'))
        return order;
    if (a->word.n != b->word.n)
        order = a->word.n < b->word.n ? -1 : 1;
    return negative ? -order : order;
}

void entry_print_line(const struct entry_call *c, const struct collection_entry *e,
                      struct mk_arena *arena)
{
    const struct mk_surface_spec *s = c->spec;
    const char between = c->null ? '\0' : '\t';
    struct mk_str value;

    if (c->csv) {
        csv_export_entry(s, e->key, e->value);
        return;
    }
    value = datum_word(s->value, e->value, arena);
    terminal_allow_raw();
    if (s->kind == MK_SURFACE_VEC || s->kind == MK_SURFACE_QUEUE)
        printf("%" PRIu64 "%c", e->number, between);
    if (s->key != NULL)
        entry_print(datum_word(s->key, e->key, arena), between);
    fwrite(value.p, 1, value.n, stdout);
    putchar(c->null ? '\0' : '\n');
    if (!c->null && s->key != NULL)
        names_note_of(s->key, e->key);
}

static bool entry_has_prefix(const struct entry_call *c, const struct entry *e)
{
    const struct mk_bytes fields = c->fields.v;
    const char *text = c->keys.prefix;

    if (c->fields.some)
        return e->data.key.n >= fields.n && mk_bytes_eq(MK_BYTES(e->data.key.p, fields.n), fields);
    return text == NULL || strncmp(e->word.p, text, strlen(text)) == 0;
}

/** Sets *ret, which is lent from the view and the arena, and returns its length. */
static size_t entry_select(const struct entry_call *c, const struct mk_view *view,
                           struct entry **ret, struct mk_arena *arena)
{
    const bool is_set = c->spec->kind == MK_SURFACE_SET;
    const struct mk_type *sorted_by = is_set ? c->spec->value : c->spec->key;
    struct entry *v = mk_arena_take(arena, (mk_view_count(view) + 1) * sizeof *v);
    struct collection_cursor cursor = {0};
    size_t n = 0;

    while (collection_next(view, &cursor, &v[n].data)) {
        if (sorted_by != NULL) {
            v[n].word = datum_word(sorted_by, is_set ? v[n].data.value : v[n].data.key, arena);
            v[n].numeric = sorted_by->kind <= MK_KIND_I128;
        }
        n += entry_has_prefix(c, &v[n]);
    }
    if (is_set || c->spec->kind == MK_SURFACE_MAP)
        mk_sort(v, n, sizeof *v, entry_order);
    *ret = v;
    return n;
}

static void entry_print_json(const struct entry_call *c, const struct mk_collection *copy,
                             const struct entry *v, size_t n)
{
    json_t *entries = json_array();
    json_t *o = json_pack("{s:o, s:I, s:I}", "entries", entries, "version",
                          (json_int_t)mk_collection_version(copy), "time_ms",
                          (json_int_t)mk_collection_time_ms(copy));

    for (size_t i = 0; i < n; i++)
        json_array_append_new(entries, collection_entry_json(c->spec, &v[i].data));
    print_json(o);
}

void entry_print_all(const struct entry_call *c, const struct mk_collection *copy)
{
    struct mk_arena arena = {0};
    struct entry *v;
    const size_t n = entry_select(c, mk_collection_view(copy), &v, &arena);

    if (c->words.json)
        entry_print_json(c, copy, v, n);
    else if (c->csv)
        csv_export_header(c->spec);
    else if (c->watch)
        printf("version %" PRIu64 ", %zu entries\n", mk_collection_version(copy), n);
    for (size_t i = 0; !c->words.json && i < n; i++)
        entry_print_line(c, &v[i].data, &arena);
    mk_arena_done(&arena);
}
