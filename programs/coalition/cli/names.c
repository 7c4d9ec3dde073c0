/* names.c - see names.h. */
#include "names.h"
#include "json_values.h"
#include "program.h"

#include <coalition/members.h>
#include <internal/output.h>
#include <mosaik/text.h>

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static struct {
    struct coa_named *v;
    bool *noted; /* one for each */
    size_t n;
    struct mk_arena arena;
} names_known;

void names_learn(const struct coa_coalition_file *f)
{
    mk_arena_done(&names_known.arena);
    names_known.n = coa_file_names(f, &names_known.v, &names_known.arena);
    names_known.noted = mk_arena_take(&names_known.arena, (names_known.n + 1) * sizeof(bool));
    for (size_t i = 0; i < names_known.n; i++)
        names_known.v[i].name = mk_arena_str(&names_known.arena, names_known.v[i].name);
}

const char *names_of(struct mk_str hex)
{
    const struct coa_named *named = NULL;
    struct mk_id id;

    if (hex.n <= 2 * sizeof id && mk_unhex(id.b, hex.n / 2, hex.p, hex.n) == 0)
        named = coa_named_by_id(names_known.v, names_known.n, MK_BYTES(id.b, hex.n / 2));
    return named != NULL ? named->name.p : NULL;
}

void names_note(struct mk_str text)
{
    for (size_t at = 0, end = 0; at < text.n; at = ++end) {
        const char *name;

        while (end < text.n && isxdigit((unsigned char)text.p[end]))
            end++;
        name = end > at ? names_of((struct mk_str){text.p + at, end - at}) : NULL;
        for (size_t i = 0; name != NULL && i < names_known.n; i++) {
            if (names_known.v[i].name.p != name || names_known.noted[i])
                continue;
            names_known.noted[i] = true;
            complain(STATUS_DONE, "%.*s is %s", (int)(end - at), text.p + at, name);
        }
    }
}

void names_note_of(const struct mk_type *t, struct mk_bytes value)
{
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    void *decoded = mk_arena_take(&arena, t->size);

    if (names_known.n > 0 && t->kind != mk_text_type.kind &&
        mk_decode(decoded, t, value, &arena, NULL) == 0)
        mk_print_json(&text, t, decoded);
    names_note(mk_buf_str(&text));
    mk_buf_done(&text);
    mk_arena_done(&arena);
}

/** Replaces names in place. True: it did. */
static bool names_put_ids(const struct mk_type *t, json_t *value)
{
    const struct coa_named *named;
    char hex[MK_ID_HEX];
    bool put = false;

    if (t->kind == MK_KIND_OPTION)
        return names_put_ids(t->inner, value);
    for (size_t i = 0; t->kind == MK_KIND_SEQ && i < json_array_size(value); i++)
        put |= names_put_ids(t->inner, json_array_get(value, i));
    for (size_t i = 0; t->kind == MK_KIND_STRUCT && i < t->n_fields; i++)
        put |= names_put_ids(t->fields[i].type, json_object_get(value, t->fields[i].name));
    if (!json_is_string(value) ||
        (t->kind != MK_KIND_ID &&
         (t->kind != MK_KIND_ARRAY || t->size != sizeof(struct mk_member_id))))
        return put;
    named = coa_named_by_word(names_known.v, names_known.n, mk_str_of(json_string_value(value)));
    return named != NULL &&
           json_string_setn(value, mk_id_hex(&named->stable_id, hex), 2 * t->size) == 0;
}

const char *names_resolve(const struct mk_type *t, const char *word, struct mk_arena *arena)
{
    const bool bare = t->kind == MK_KIND_ID || t->kind == MK_KIND_ARRAY;
    json_t *value = bare ? json_string(word) : json_loads(word, JSON_DECODE_ANY, NULL);
    char *text = NULL;

    if (names_put_ids(t, value)) {
        text = bare ? NULL : json_dumps(value, JSON_ENCODE_ANY | JSON_COMPACT);
        word = mk_arena_printf(arena, "%s", text != NULL ? text : json_string_value(value));
    }
    free(text);
    json_decref(value);
    return word;
}
