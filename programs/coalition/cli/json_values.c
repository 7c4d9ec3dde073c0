/* json_values.c - see the header. */
#include "json_values.h"

#include <mosaik/datum.h>

#include <string.h>

json_t *json_lossy_stringn(const char *p, size_t n)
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

json_t *json_lossy_string(const char *terminated)
{
    return json_lossy_stringn(terminated, mk_str_of(terminated).n);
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

    if (pack_take(p, '%'))
        return json_lossy_stringn(text, va_arg(p->args, size_t));
    if (pack_take(p, '#'))
        return json_lossy_stringn(text, (size_t)va_arg(p->args, int));
    return json_lossy_string(text);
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

json_t *json_lossy_pack(const char *format, ...)
{
    struct pack p = {.format = format};
    json_t *v;

    va_start(p.args, format);
    v = pack_value(&p);
    va_end(p.args);
    return v;
}

const char *text_at(const json_t *o, const char *key)
{
    const char *s = json_string_value(json_object_get(o, key));

    return s != NULL ? s : "";
}

long long number_of(const json_t *o, const char *key)
{
    return (long long)json_integer_value(json_object_get(o, key));
}

bool flag_at(const json_t *o, const char *key)
{
    return json_is_true(json_object_get(o, key));
}

const char *shown_at(const json_t *o, const char *key)
{
    return json_is_string(json_object_get(o, key)) ? text_at(o, key) : "-";
}
