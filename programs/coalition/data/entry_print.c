/* entry_print.c - how `coalition get` prints entries. */
#include "csv.h"
#include "entry.h"
#include "names.h"
#include "terminal.h"

#include <internal/libc.h>

#include <stdio.h>
#include <string.h>

json_t *entry_json(const struct entry_call *c, const struct entry *e)
{
    return json_pack("{s:o, s:o}", "key", datum_json(c->spec->key, e->key), "value",
                     e->value.p != NULL ? datum_json(c->spec->value, e->value) : json_null());
}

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

void entry_print_line(const struct entry_call *c, const struct entry *e, struct mk_arena *arena)
{
    struct mk_str value;

    if (c->csv) {
        csv_export_entry(c->spec, e->key, e->value);
        return;
    }
    value = datum_word(c->spec->value, e->value, arena);
    entry_print(e->word.p != NULL ? e->word : datum_word(c->spec->key, e->key, arena),
                c->null ? '\0' : '\t');
    fwrite(value.p, 1, value.n, stdout);
    if (!c->null)
        names_print_of("\t# ", c->spec->key, e->key);
    putchar(c->null ? '\0' : '\n');
}

static bool entry_has_prefix(const struct entry_call *c, const struct entry *e)
{
    const struct mk_bytes fields = c->fields.v;
    const char *text = c->keys.prefix;

    if (c->fields.some)
        return e->key.n >= fields.n && mk_bytes_eq(MK_BYTES(e->key.p, fields.n), fields);
    return text == NULL || strncmp(e->word.p, text, strlen(text)) == 0;
}

void entry_print_all(struct entry_call *c, const struct mk_view *view, uint64_t version)
{
    struct mk_arena *arena = &c->agent.arena;
    struct entry *v = mk_arena_take(arena, (mk_view_count(view) + 1) * sizeof *v);
    struct mk_id cursor = {{0}};
    json_t *entries = json_array();
    size_t n = 0;

    while (mk_view_next(view, &cursor, &v[n].key, &v[n].value)) {
        v[n].word = datum_word(c->spec->key, v[n].key, arena);
        v[n].numeric = c->spec->key->kind <= MK_KIND_I128;
        n += entry_has_prefix(c, &v[n]);
    }
    if (c->spec->kind != MK_SURFACE_ORDERED)
        mk_sort(v, n, sizeof *v, entry_order);
    if (c->csv)
        csv_export_header(c->spec);
    for (size_t i = 0; i < n; i++) {
        if (c->words.json) {
            json_array_append_new(entries, entry_json(c, &v[i]));
        } else {
            entry_print_line(c, &v[i], arena);
        }
    }
    if (c->words.json)
        print_json(json_pack("{s:O, s:I}", "entries", entries, "version", (json_int_t)version));
    json_decref(entries);
}
