/* text.c - see text.h. */
#include "door/text.h"

#include <mosaik/text.h>
#include <mosaik/base64.h>

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#define INDEX_DIGITS_MAX 18u

/* --- JSON ------------------------------------------------------------------------------------- */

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

bool door_ref_parse(struct door_ref *ret, struct mk_str text)
{
    struct mk_str surface = mk_str_cut(&text, '#');
    struct mk_str index = mk_str_cut(&text, '~');
    struct mk_str check = mk_str_cut(&text, '@');

    *ret = (struct door_ref){.surface = surface};
    return index.n <= INDEX_DIGITS_MAX && mk_str_u64(&ret->index, index, UINT64_MAX) == 0 &&
           mk_unhex(ret->check, sizeof ret->check, check.p, check.n) == 0 &&
           (text.p == NULL || mk_id_unhex(&ret->cursor, text) == 0);
}

bool door_ref_names(const struct door_ref *r, const struct mk_id *commit)
{
    return memcmp(r->check, commit->b, sizeof r->check) == 0;
}

/* --- showing ---------------------------------------------------------------------------------- */

static bool text_is_invisible(uint32_t c)
{
    static const uint32_t ranges[][2] = {
        {0x0, 0x8},         /* controls, but tab and line feed */
        {0xb, 0x1f},        /* controls */
        {0x7f, 0x9f},       /* controls */
        {0xad, 0xad},       /* soft hyphen */
        {0x34f, 0x34f},     /* grapheme joiner */
        {0x61c, 0x61c},     /* Arabic letter mark */
        {0x115f, 0x1160},   /* Hangul fillers */
        {0x17b4, 0x17b5},   /* Khmer inherent vowels */
        {0x180b, 0x180f},   /* Mongolian selectors */
        {0x200b, 0x200f},   /* zero width, direction marks */
        {0x2028, 0x202e},   /* separators, direction overrides */
        {0x2060, 0x206f},   /* invisible operators, isolates */
        {0x3164, 0x3164},   /* Hangul filler */
        {0xd800, 0xf8ff},   /* surrogates, private use */
        {0xfe00, 0xfe0f},   /* variation selectors */
        {0xfeff, 0xfeff},   /* byte order mark */
        {0xffa0, 0xffa0},   /* Hangul filler */
        {0xfff0, 0xfffb},   /* annotations */
        {0xfffe, 0xffff},   /* no characters */
        {0x1bca0, 0x1bca3}, /* shorthand formats */
        {0x1d173, 0x1d17a}, /* musical formats */
        {0xe0000, 0x10ffff} /* tags, private use */
    };

    for (size_t i = 0; i < MK_COUNT(ranges) && c >= ranges[i][0]; i++) {
        if (c <= ranges[i][1])
            return true;
    }
    return false;
}

/* Emoji and several scripts need one of these after a visible character. */
static bool text_is_joiner(uint32_t c)
{
    return c == 0x200c || c == 0x200d || c == 0xfe0f;
}

/* Takes the first character off valid UTF-8. */
static uint32_t text_take(struct mk_str *io)
{
    const uint8_t *p = (const uint8_t *)io->p;
    size_t n = p[0] < 0x80 ? 1 : p[0] < 0xe0 ? 2 : p[0] < 0xf0 ? 3 : 4;
    uint32_t c = n == 1 ? p[0] : p[0] & (0x7fu >> n);

    for (size_t i = 1; i < n; i++)
        c = c << 6 | (p[i] & 0x3f);
    *io = (struct mk_str){io->p + n, io->n - n};
    return c;
}

size_t door_characters(struct mk_str s)
{
    size_t n = 0;

    for (; s.n > 0; n++)
        text_take(&s);
    return n;
}

static json_t *text_show_string(struct mk_str s, size_t most, const char *ref)
{
    struct mk_buf out = {0};
    bool after_visible = false;

    for (; s.n > 0 && most > 0; most--) {
        const char *at = s.p;
        uint32_t c = text_take(&s);
        bool visible = !text_is_invisible(c);

        if (visible || (after_visible && text_is_joiner(c)))
            mk_buf_put(&out, at, (size_t)(s.p - at));
        else
            mk_buf_printf(&out, "\\u{%" PRIx32 "}", c);
        after_visible = visible;
    }
    if (s.n > 0)
        mk_buf_printf(&out, " \u2026 (%zu more: %s)", door_characters(s), ref);
    return web_json_string(&out);
}

json_t *door_shown(json_t *value, size_t most, const char *ref)
{
    const char *key;
    json_t *copy, *member;

    if (json_is_string(value))
        return text_show_string(web_str(value), most, ref);
    if (!json_is_array(value) && !json_is_object(value))
        return json_incref(value);
    copy = json_is_array(value) ? json_array() : json_object();
    for (size_t i = 0; i < json_array_size(value); i++)
        json_array_append_new(copy, door_shown(json_array_get(value, i), most, ref));
    json_object_foreach(value, key, member)
    {
        json_t *name = text_show_string(mk_str_of(key), SIZE_MAX, ref);

        json_object_set_new(copy, json_string_value(name), door_shown(member, most, ref));
        json_decref(name);
    }
    return copy;
}

/* The first item of a page is cut harder until it fits. What does not fit is named by its size. */
static json_t *text_fit(json_t *item, bool first)
{
    static const size_t cuts[] = {2000, 500, 100};
    size_t tries = first ? MK_COUNT(cuts) : 1;
    json_t *fitted = json_copy(item), *words = json_object_get(item, "untrusted");
    const char *ref = web_get_text(item, "ref");

    if (words == NULL)
        return fitted;
    for (size_t i = 0; i < tries; i++) {
        json_object_set_new(fitted, "untrusted", door_shown(words, cuts[i], ref));
        if (door_size(fitted) <= DOOR_PAGE_BYTES)
            return fitted;
    }
    json_object_set_new(fitted, "untrusted", json_sprintf("%zu bytes: %s", door_size(words), ref));
    return fitted;
}

json_t *door_page(json_t *items, size_t limit)
{
    json_t *shown = json_array(), *next = NULL;
    size_t used = 0;

    for (size_t i = 0; i < limit && i < json_array_size(items); i++) {
        json_t *item = text_fit(json_array_get(items, i), i == 0);

        used += door_size(item) + (i > 0); /* with its comma */
        if (i > 0 && used > DOOR_PAGE_BYTES) {
            json_decref(item);
            break;
        }
        next = json_object_get(item, "ref");
        json_array_append_new(shown, item);
    }
    return json_pack("{s:o,s:O?,s:b}", "items", shown, "next", next, "more",
                     json_array_size(shown) < json_array_size(items));
}
