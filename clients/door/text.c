/* text.c - see text.h. */
#include "door/text.h"

#include <mosaik/text.h>
#include <mosaik/base64.h>
#include <mosaik/display.h>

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

static json_t *text_show_string(struct mk_str s, size_t most, const char *ref)
{
    struct mk_buf out = {0};
    struct mk_str rest = s;

    for (; rest.n > 0 && most > 0; most--)
        text_skip(&rest);
    mk_display_put(&out, (struct mk_str){s.p, s.n - rest.n}, MK_DISPLAY_BRACES);
    if (rest.n > 0)
        mk_buf_printf(&out, " \u2026 (%zu more: %s)", door_characters(rest), ref);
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
