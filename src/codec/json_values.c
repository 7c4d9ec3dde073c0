/* json_values.c - see internal/json.h. */
#include <internal/json.h>

#include <mosaik/datum.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

json_t *mk_json_stringn(const char *p, size_t n)
{
    struct mk_buf quoted = {0};
    json_t *text;

    if (p == NULL || mk_utf8_valid(p, n))
        return json_stringn_nocheck(p, n);
    mk_print_json_str(&quoted, (struct mk_str){p, n});
    text = json_loadb((const char *)quoted.p, quoted.n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    mk_buf_done(&quoted);
    return text;
}

json_t *mk_json_string(const char *terminated)
{
    return mk_json_stringn(terminated, mk_str_of(terminated).n);
}

json_t *mk_json_sprintf(const char *format, ...)
{
    va_list args, again;
    char *text;
    size_t n;
    json_t *v;

    va_start(args, format);
    va_copy(again, args);
    n = (size_t)vsnprintf(NULL, 0, format, args);
    text = mk_alloc(n + 1);
    vsnprintf(text, n + 1, format, again);
    va_end(again);
    va_end(args);
    v = mk_json_stringn(text, n);
    mk_free(text);
    return v;
}

json_t *mk_json_text(struct mk_str s)
{
    return s.p != NULL ? mk_json_stringn(s.p, s.n) : json_null();
}

json_t *mk_json_hex(const void *p, size_t n)
{
    char *digits = mk_alloc(2 * n + 1);
    json_t *v = json_string_nocheck(mk_hex(digits, p, n));

    mk_free(digits);
    return v;
}

void mk_json_u64(json_t *o, const char *key, uint64_t v)
{
    json_object_set_new(o, key, json_integer((json_int_t)v));
}

static int json_append(const char *bytes, size_t n, void *out)
{
    mk_buf_put(out, bytes, n);
    return 0;
}

void mk_json_dump(struct mk_buf *out, const json_t *value, size_t flags)
{
    json_dump_callback(value, json_append, out, JSON_ENCODE_ANY | flags);
}

void mk_json_write(struct mk_buf *out, json_t *taken)
{
    mk_json_dump(out, taken, JSON_COMPACT);
    json_decref(taken);
}

struct pack {
    const char *format;
    va_list args;
};

static bool pack_take(struct pack *p, char c)
{
    p->format += strspn(p->format, " \t\n:,");
    if (*p->format != c)
        return false;
    p->format++;
    return true;
}

static json_t *pack_value(struct pack *p);

static json_t *pack_members(struct pack *p, json_t *all, char end)
{
    while (!pack_take(p, end)) {
        json_t *key = end == '}' ? pack_value(p) : NULL, *v = pack_value(p);

        pack_take(p, '?');
        if (!pack_take(p, '*') && v == NULL)
            v = json_null();
        if (end == '}')
            json_object_setn_new(all, json_string_value(key), json_string_length(key), v);
        else
            json_array_append_new(all, v);
        json_decref(key);
    }
    return all;
}

static json_t *pack_text(struct pack *p)
{
    const char *text = va_arg(p->args, const char *);

    if (pack_take(p, '+'))
        return mk_json_sprintf("%s%s", text, va_arg(p->args, const char *));
    if (pack_take(p, '%'))
        return mk_json_stringn(text, va_arg(p->args, size_t));
    if (pack_take(p, '#'))
        return mk_json_stringn(text, (size_t)va_arg(p->args, int));
    return mk_json_string(text);
}

static json_t *pack_value(struct pack *p)
{
    if (pack_take(p, '{'))
        return pack_members(p, json_object(), '}');
    if (pack_take(p, '['))
        return pack_members(p, json_array(), ']');
    switch (*p->format++) {
    case 's':
        return pack_text(p);
    case 'o':
        return va_arg(p->args, json_t *);
    case 'O':
        return json_incref(va_arg(p->args, json_t *));
    case 'i':
        return json_integer(va_arg(p->args, int));
    case 'I':
        return json_integer(va_arg(p->args, json_int_t));
    case 'b':
        return json_boolean(va_arg(p->args, int));
    case 'f':
        return json_real(va_arg(p->args, double));
    case 'n':
        return json_null();
    default:
        abort(); /* formats are literals, so this is the programmer's mistake */
    }
}

json_t *mk_json_pack(const char *format, ...)
{
    struct pack p = {.format = format};
    json_t *v;

    va_start(p.args, format);
    v = pack_value(&p);
    va_end(p.args);
    return v;
}

/* The UTF-16 code unit of an escape at that offset; -1: there is none. */
static int values_code_unit(struct mk_bytes text, size_t at)
{
    uint8_t unit[2];

    if (text.n - at < 6 || text.p[at] != '\\' || text.p[at + 1] != 'u' ||
        mk_unhex(unit, sizeof unit, (const char *)text.p + at + 2, 4) != 0)
        return -1;
    return unit[0] << 8 | unit[1];
}

const char *mk_json_escape_refusal(size_t *ret_at, struct mk_bytes text, bool forbids_zero)
{
    for (size_t at = 0; at < text.n; at += text.p[at] == '\\' ? 2 : 1) {
        const int unit = values_code_unit(text, at);

        if ((unit & 0xfc00) == 0xd800 && (values_code_unit(text, at + 6) & 0xfc00) == 0xdc00) {
            at += 6;
        } else if ((unit & 0xf800) == 0xd800 || (unit == 0 && forbids_zero)) {
            *ret_at = at;
            return unit == 0 ? "a text may not contain U+0000; remove that character"
                             : "a text has half of a character (a lone UTF-16 surrogate), as "
                               "cutting an emoji leaves it; cut between characters";
        }
    }
    return NULL;
}
