/* texts.c - see texts.h. */
#include "import/texts.h"

#include <internal/libc.h>

#include <string.h>
#include <time.h>

#define KEY_BYTES 8u
#define TITLE_MAX 500u /* bytes that beads accepts */

static const struct {
    const char *field, *before;
} layout[] = {{"title", ""},
              {"description", "\n\n"},
              {"design", "\n\n## Design\n\n"},
              {"acceptance_criteria", "\n\n## Acceptance criteria\n\n"}};

const char *import_key(struct mk_str text, struct mk_arena *a)
{
    const struct mk_id hash = mk_hash(mk_str_bytes(text));

    return mk_arena_hex(a, hash.b, KEY_BYTES);
}

const char *import_key_of(json_t *taken, struct mk_arena *a)
{
    struct mk_buf text = {0};
    const char *key;

    web_dump(&text, taken, JSON_SORT_KEYS);
    key = import_key(mk_buf_str(&text), a);
    mk_buf_done(&text);
    json_decref(taken);
    return key;
}

uint64_t import_nonce(const char *scope, const char *name)
{
    const struct mk_bytes parts[] = {mk_str_bytes(mk_str_of(scope)), mk_str_bytes(mk_str_of(name))};
    const struct mk_id hash = mk_hash_many(parts, MK_COUNT(parts));

    return mk_read_u64le(&(struct mk_reader){hash.b, sizeof hash.b}) | 1u;
}

struct mk_str import_clip(struct mk_str text, size_t max)
{
    if (text.n <= max)
        return text;
    while (max > 0 && (text.p[max] & 0xc0) == 0x80)
        max--;
    return (struct mk_str){text.p, max};
}

struct mk_bytes import_next_part(struct mk_str *io, size_t max, struct mk_arena *a)
{
    const struct mk_str part = io->n <= max ? *io : import_clip(*io, max - sizeof IMPORT_CONTINUED);
    struct mk_buf marked = {0};

    io->n -= part.n;
    if (io->n == 0)
        return mk_str_bytes(part);
    io->p += part.n;
    mk_buf_put(&marked, part.p, part.n);
    mk_buf_put_str(&marked, IMPORT_CONTINUED);
    return mk_arena_keep_bytes(a, &marked);
}

void import_text_split(json_t *record, struct mk_str text)
{
    struct mk_str rest = mk_str_trim(text);
    const struct mk_str title = mk_str_trim(mk_str_cut(&rest, '\n'));

    for (size_t i = 0; i < MK_COUNT(layout); i++)
        json_object_del(record, layout[i].field);
    mk_str_skip(&rest, "\n");
    if (title.n > TITLE_MAX)
        rest = text;
    json_object_set_new(record, "title",
                        json_text(import_clip(title, TITLE_MAX).n > 0
                                      ? import_clip(title, TITLE_MAX)
                                      : MK_STR("(no text)")));
    if (rest.n > 0)
        json_object_set_new(record, "description", json_text(rest));
}

/* An export has `coalition.text` where the fields would not give the text back byte for byte. It
 * counts only while nobody has edited those fields in the file. */
static const json_t *texts_exact(const json_t *record)
{
    const json_t *text = json_object_get(json_object_get(record, "coalition"), "text");
    json_t *fields;

    if (web_str(text).n == 0)
        return NULL;
    fields = json_object();
    import_text_split(fields, web_str(text));
    for (size_t i = 0; i < MK_COUNT(layout); i++) {
        if (!mk_str_eq(web_get_str(fields, layout[i].field), web_get_str(record, layout[i].field)))
            text = NULL;
    }
    json_decref(fields);
    return text;
}

struct mk_str import_text_of(const json_t *record, struct mk_arena *a)
{
    const json_t *exact = texts_exact(record);
    struct mk_buf text = {0};

    if (exact != NULL)
        return web_str(exact);
    for (size_t i = 0; i < MK_COUNT(layout); i++) {
        const struct mk_str value = web_get_str(record, layout[i].field);

        if (value.n > 0)
            mk_buf_put_str(&text, layout[i].before);
        mk_buf_put(&text, value.p, value.n);
    }
    return mk_arena_keep(a, &text);
}

json_t *import_text_remove(json_t *record)
{
    json_t *lengths = texts_exact(record) == NULL ? json_array() : json_null();

    json_object_del(json_object_get(record, "coalition"), "text");
    for (size_t i = 0; i < MK_COUNT(layout); i++) {
        const size_t n = web_get_str(record, layout[i].field).n;

        json_array_append_new(lengths, json_integer((json_int_t)n));
        if (n > 0)
            json_object_del(record, layout[i].field);
    }
    return lengths;
}

void import_text_restore(json_t *record, struct mk_str text, const json_t *lengths)
{
    struct mk_str rest = text;

    for (size_t i = 0; i < MK_COUNT(layout); i++) {
        const size_t n = (size_t)json_integer_value(json_array_get(lengths, i));

        if (!web_is(record, layout[i].field, ""))
            json_object_del(record, layout[i].field);
        if (n > 0 && mk_str_skip(&rest, layout[i].before) && n <= rest.n) {
            json_object_set_new(record, layout[i].field, json_stringn(rest.p, n));
            rest = (struct mk_str){rest.p + n, rest.n - n};
        }
    }
    if (rest.n > 0 || mk_str_trim(web_get_str(record, "title")).n == 0)
        import_text_split(record, text);
}

uint64_t import_date_ms(const json_t *record, const char *key)
{
    struct tm date = {0};
    long zone_s = 0;
    const char *rest = strptime(web_get_text(record, key), "%Y-%m-%d", &date);
    time_t seconds;

    if (rest != NULL && *rest != '\0')
        rest = strptime(rest + 1, "%H:%M", &date);
    if (rest != NULL && *rest == ':')
        rest = strptime(rest, ":%S", &date);
    if (rest == NULL)
        return 0;
    rest += strspn(rest, ".0123456789");
    if (*rest != '\0' && mk_parse_zone(&zone_s, rest) == NULL)
        return 0;
    seconds = timegm(&date) - zone_s;
    return seconds > 0 ? (uint64_t)seconds * 1000 : 0;
}
