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
