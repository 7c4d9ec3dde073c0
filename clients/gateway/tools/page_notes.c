/* page_notes.c - the tool `page_notes` of {query?, after?, key?}: the shared notes (page.h).
 *
 * It gives {items, total, next?, version, note?}. The items come in the order of their keys, each
 * with the start of its text, and `note` is the whole one that `key` names. */
#include "board/words.h"
#include "gateway/tools/page.h"
#include "gateway/tools/table.h"

#include <internal/libc.h>
#include <mosaik/values.h>

#include <string.h>

#define NOTES_ROWS 50u
#define NOTES_START_BYTES 160u
#define NOTES_WORDS_MAX 16u

struct shared_note {
    struct mk_str key, text;
};

struct notes_search {
    struct board_word words[NOTES_WORDS_MAX];
    unsigned n;
    struct mk_buf found;
};

static void page_notes_visit(void *arg, struct mk_bytes key, struct mk_bytes was,
                             struct mk_bytes value)
{
    struct notes_search *s = arg;
    struct shared_note note;

    (void)was;
    if (mk_decode(&note.key, &mk_text_type, key, NULL, NULL) != 0 ||
        mk_decode(&note.text, &mk_text_type, value, NULL, NULL) != 0)
        return;
    for (unsigned i = 0; i < s->n; i++) {
        if (!board_word_occurs(&s->words[i], mk_str_bytes(note.key)) &&
            !board_word_occurs(&s->words[i], mk_str_bytes(note.text)))
            return;
    }
    mk_buf_put(&s->found, &note, sizeof note);
}

static int page_notes_by_key(const void *x, const void *y)
{
    const struct mk_str a = ((const struct shared_note *)x)->key;
    const struct mk_str b = ((const struct shared_note *)y)->key;
    const int order = a.n > 0 && b.n > 0 ? memcmp(a.p, b.p, mk_min(a.n, b.n)) : 0;

    return order != 0 ? order : (a.n > b.n) - (a.n < b.n);
}

static json_t *page_notes_row(const struct shared_note *note)
{
    size_t n = mk_min(note->text.n, NOTES_START_BYTES);

    while (n < note->text.n && ((uint8_t)note->text.p[n] & 0xc0) == 0x80)
        n--;
    return json_pack("{s:o,s:o,s:I}", "key", json_text(note->key), "start",
                     json_text((struct mk_str){note->text.p, n}), "bytes",
                     (json_int_t)note->text.n);
}

static json_t *page_notes_list(struct door_call *c, const struct mk_archive_state *state)
{
    const struct mk_str query = mk_str_trim(web_get_str(c->arguments, "query"));
    const uint64_t from = web_get_number(c->arguments, "after");
    struct notes_search s = {0};
    struct shared_note *notes;
    json_t *rows = json_array(), *list;
    size_t n;

    s.n = query.n > 0 ? board_words_split(s.words, NOTES_WORDS_MAX, query) : 0;
    if (s.n > 0 || query.n == 0)
        mk_archive_diff(NULL, state, page_notes_visit, &s);
    notes = (struct shared_note *)(void *)s.found.p;
    n = s.found.n / sizeof *notes;
    if (n > 0)
        mk_sort(notes, n, sizeof *notes, page_notes_by_key);
    for (size_t i = from; i < n && i - from < NOTES_ROWS; i++)
        json_array_append_new(rows, page_notes_row(&notes[i]));
    list = door_page_list(rows, n);
    if (from < n && n - from > NOTES_ROWS)
        web_set_number(list, "next", from + NOTES_ROWS);
    mk_buf_done(&s.found);
    return list;
}

static void page_notes_step(struct door_call *c)
{
    struct door_surface *s = door_surface_named(&c->door->catalog, MK_STR(DOOR_MEMORY));
    const struct mk_str name = web_get_str(c->arguments, "key");
    const struct mk_bytes key = mk_encode_in(&c->arena, &mk_text_type, &name);
    struct mk_bytes value;
    struct mk_str text;

    if (s == NULL || s->spec.kind != MK_SURFACE_MAP) {
        door_fail(c, "not_found", "this coalition has no shared notes");
        return;
    }
    if (!door_need_current(c, s))
        return;
    c->result = page_notes_list(c, door_present(s));
    web_set_number(c->result, "version", mk_archive_head(door_present(s))->index);
    if (name.n > 0 && mk_archive_get(door_present(s), key, &value) == 0 &&
        mk_decode(&text, &mk_text_type, value, NULL, NULL) == 0)
        json_object_set_new(c->result, "note",
                            json_pack("{s:o,s:o,s:s+}", "key", json_text(name), "text",
                                      json_text(text), "exact_key",
                                      "hex:", mk_arena_hex(&c->arena, key.p, key.n)));
}

const struct door_tool door_page_notes = {"page_notes", page_notes_step};
