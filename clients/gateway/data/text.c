/* text.c - see text.h. */
#include "gateway/data/text.h"

#include <mosaik/text.h>
#include <mosaik/base64.h>
#include <mosaik/range.h>
#include <mosaik/display.h>

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define SHORT_MAX 200u  /* characters of a string that `verify` shows whole at any offset */
#define ASKED_MAX 1000u /* characters of an argument that a person is shown */

/* --- JSON ------------------------------------------------------------------------------------- */

json_t *door_base64(struct mk_bytes b)
{
    struct mk_buf out = {0};

    mk_base64_put(&out, b);
    return web_json_string(&out);
}

json_t *door_base64url(struct mk_bytes b)
{
    struct mk_buf out = {0};

    mk_base64url_put(&out, b);
    return web_json_string(&out);
}

json_t *door_parse(struct mk_bytes text)
{
    text = mk_without_bom(text);
    return json_loadb((const char *)text.p, text.n,
                      JSON_DECODE_ANY | JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
}

void door_canonical(struct mk_buf *out, const json_t *v)
{
    size_t i = out->n;

    web_dump(out, v, JSON_SORT_KEYS);
    for (; i < out->n; i++) { /* jansson writes \u001F where the RFC wants \u001f */
        if (out->p[i] == '\\' && out->p[++i] == 'u')
            out->p[i + 4] = (uint8_t)tolower(out->p[i + 4]);
    }
}

size_t door_size(const json_t *v)
{
    return json_dumpb(v, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY);
}

/* --- refs ------------------------------------------------------------------------------------- */

static void text_escape_name(struct mk_buf *out, struct mk_str name)
{
    for (size_t i = 0; i < name.n; i++)
        mk_buf_printf(out, strchr("%#~: \t", name.p[i]) != NULL ? "%%%02x" : "%c", name.p[i]);
}

const char *door_surface_name(struct mk_str component, struct mk_str surface, struct mk_arena *a)
{
    struct mk_buf out = {0};

    text_escape_name(&out, component);
    mk_buf_put_u8(&out, ':');
    text_escape_name(&out, surface);
    return mk_arena_keep(a, &out).p;
}

json_t *door_ref(const char *surface, uint64_t index, const struct mk_id *commit)
{
    char check[2 * DOOR_CHECK_BYTES + 1];

    mk_hex(check, commit->b, DOOR_CHECK_BYTES);
    return json_sprintf("%s#%" PRIu64 "~%s", surface, index, check);
}

static bool text_is_hex(const char *digits, size_t n)
{
    uint8_t bytes[MK_SORT_KEY_MAX];

    return n / 2 <= sizeof bytes && mk_unhex(bytes, n / 2, digits, n) == 0;
}

bool door_ref_parse(struct door_ref *ret, struct mk_str text)
{
    struct mk_str surface = mk_str_cut(&text, '#');
    struct mk_str index = mk_str_cut(&text, '~');
    struct mk_str check = mk_str_cut(&text, '@');

    *ret = (struct door_ref){.surface = surface};
    if (text.n > 1 && text.p[0] == 'k' && text_is_hex(text.p + 1, text.n - 1)) {
        ret->place = (struct mk_str){text.p + 1, text.n - 1};
        text.p = NULL;
    }
    return mk_str_u64(&ret->index, index, DOOR_INDEX_END - 1) == 0 &&
           mk_unhex(ret->check, sizeof ret->check, check.p, check.n) == 0 &&
           (text.p == NULL || mk_id_unhex(&ret->cursor, text) == 0);
}

bool door_ref_names(const struct door_ref *r, const struct mk_id *commit)
{
    return memcmp(r->check, commit->b, sizeof r->check) == 0;
}

/* --- showing ---------------------------------------------------------------------------------- */

/* Takes the first character off valid UTF-8. */
static void text_skip(struct mk_str *io)
{
    const uint8_t first = (uint8_t)io->p[0];
    const size_t n = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;

    *io = (struct mk_str){io->p + n, io->n - n};
}

size_t door_characters(struct mk_str s)
{
    size_t n = 0;

    for (; s.n > 0; n++)
        text_skip(&s);
    return n;
}

/* Which part of each string is shown. */
struct window {
    size_t most;
    const char *ref; /* where the rest is; NULL: at a later offset */
    struct door_layout layout;
    bool cut; /* a string went on */
};

/* Appends the characters of `part`, which lies in `all`. */
static void text_escape(struct mk_buf *out, struct mk_str part, struct mk_str all, bool reversibly)
{
    size_t done = 0;

    for (size_t i = 0; reversibly && i < part.n; i++) {
        struct mk_str ahead = {part.p + i, (size_t)(all.p + all.n - (part.p + i))};
        const char *as = mk_str_skip(&ahead, "\r\n")   ? "\r"
                         : mk_str_skip(&ahead, "\\u{") ? "\\u{5c}"
                                                       : NULL;

        if (as != NULL) {
            mk_display_put(out, (struct mk_str){part.p + done, i - done}, MK_DISPLAY_BRACES);
            mk_buf_put_str(out, as);
            done = i + 1;
        }
    }
    mk_display_put(out, (struct mk_str){part.p + done, part.n - done}, MK_DISPLAY_BRACES);
}

static struct mk_str text_after(struct mk_str s, size_t characters)
{
    for (; s.n > 0 && characters > 0; characters--)
        text_skip(&s);
    return s;
}

static json_t *text_show_string(struct mk_str s, struct window *w)
{
    bool pages = !w->layout.whole || text_after(s, SHORT_MAX).n > 0;
    struct mk_str from = text_after(s, pages ? w->layout.offset : 0);
    struct mk_str rest = text_after(from, pages ? w->most : SHORT_MAX);
    struct mk_buf out = {0};

    text_escape(&out, (struct mk_str){from.p, from.n - rest.n}, s, !w->layout.first_release);
    if (rest.n > 0 && w->ref != NULL)
        mk_buf_printf(&out, " \u2026 (%zu more: %s)", door_characters(rest), w->ref);
    else if (rest.n > 0)
        mk_buf_printf(&out, " \u2026 (%zu more: offset %zu)", door_characters(rest),
                      w->layout.offset + w->most);
    w->cut |= rest.n > 0;
    return web_json_string(&out);
}

static json_t *text_show(json_t *value, struct window *w)
{
    struct window of_keys = {SIZE_MAX, .layout.first_release = w->layout.first_release};
    const char *key;
    json_t *copy, *member;

    if (json_is_string(value))
        return text_show_string(web_str(value), w);
    if (!json_is_array(value) && !json_is_object(value))
        return json_incref(value);
    copy = json_is_array(value) ? json_array() : json_object();
    for (size_t i = 0; i < json_array_size(value); i++)
        json_array_append_new(copy, text_show(json_array_get(value, i), w));
    json_object_foreach(value, key, member)
    {
        json_t *name = text_show_string(mk_str_of(key), &of_keys);

        json_object_set_new(copy, json_string_value(name), text_show(member, w));
        json_decref(name);
    }
    return copy;
}

json_t *door_shown(json_t *value, size_t most, const char *ref)
{
    return text_show(value, &(struct window){most, ref});
}

/* Shows the words in io_item, and returns its size. */
static size_t text_try(json_t *io_item, json_t *words, size_t most, const struct door_layout *l)
{
    struct window w = {most, l->whole ? NULL : web_get_text(io_item, "ref"), *l};

    json_object_set_new(io_item, "untrusted", text_show(words, &w));
    json_object_del(io_item, "next_offset");
    if (l->whole && w.cut)
        web_set_number(io_item, "next_offset", l->offset + most);
    return door_size(io_item);
}

/* The first item of a page is cut harder until it fits. What does not fit is named by its size. */
static void text_fit(json_t *io_item, json_t *words, bool first, const struct door_layout *l)
{
    static const size_t cuts[] = {2000, 500, 100};

    for (size_t i = 0; i < (first ? MK_COUNT(cuts) : 1); i++) {
        if (text_try(io_item, words, cuts[i], l) <= DOOR_PAGE_BYTES)
            return;
    }
    json_object_set_new(
        io_item, "untrusted",
        json_sprintf("%zu bytes: %s", door_size(words), web_get_text(io_item, "ref")));
}

/* A value that is large without its long strings is paged as one string, its JSON text. */
static void text_fill(json_t *io_item, json_t *words, const struct door_layout *l)
{
    json_t *shortest = text_show(words, &(struct window){.layout.whole = true}), *as_text = NULL;
    size_t fits = 1, too_many = DOOR_PAGE_BYTES;
    struct mk_buf text = {0};

    if (l->offset > 0)
        web_set_number(io_item, "offset", l->offset);
    if (text_try(io_item, words, too_many, l) <= DOOR_PAGE_BYTES && l->offset == 0) {
        json_decref(shortest);
        return;
    }
    if (door_size(shortest) > DOOR_PAGE_BYTES / 2) {
        web_dump(&text, words, JSON_ENCODE_ANY);
        words = as_text = web_json_string(&text);
    }
    while (too_many - fits > 1) {
        size_t most = fits + (too_many - fits) / 2;

        *(text_try(io_item, words, most, l) <= DOOR_PAGE_BYTES ? &fits : &too_many) = most;
    }
    text_try(io_item, words, fits, l);
    json_decref(as_text);
    json_decref(shortest);
}

json_t *door_page_in(json_t *items, size_t limit, const struct door_layout *layout)
{
    json_t *shown = json_array(), *next = NULL;
    size_t used = 0;
    bool cut = false;

    for (size_t i = 0; i < limit && i < json_array_size(items); i++) {
        json_t *item = json_copy(json_array_get(items, i));
        json_t *words = json_object_get(json_array_get(items, i), "untrusted");

        if (words != NULL && layout->whole)
            text_fill(item, words, layout);
        else if (words != NULL)
            text_fit(item, words, i == 0, layout);
        used += door_size(item) + (i > 0); /* with its comma */
        if (i > 0 && used > DOOR_PAGE_BYTES) {
            json_decref(item);
            break;
        }
        next = json_object_get(item, "ref");
        cut = web_has(item, "next_offset");
        json_array_append_new(shown, item);
    }
    return json_pack("{s:o,s:O?,s:b}", "items", shown, "next", next, "more",
                     cut || json_array_size(shown) < json_array_size(items));
}

json_t *door_page(json_t *items, size_t limit)
{
    return door_page_in(items, limit, &(struct door_layout){0});
}

/* As JSON a value has no line break, so it cannot pass for a line of the question. */
void door_put_arguments(struct mk_buf *out, json_t *arguments)
{
    const char *name;
    json_t *value;

    json_object_foreach(arguments, name, value)
    {
        json_t *shown = door_shown(value, ASKED_MAX, "not shown");
        struct mk_buf line = {0};

        web_dump(&line, shown, JSON_ENCODE_ANY);
        if (strcmp(name, "once") != 0 && strcmp(name, "extra") != 0 &&
            !mk_str_is(mk_bytes_str(mk_buf_bytes(&line)), "[]"))
            mk_buf_printf(out, "\n%s: %s", name, mk_buf_text(&line));
        mk_buf_done(&line);
        json_decref(shown);
    }
}
