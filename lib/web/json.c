/* json.c - see json.h. */
#include "web/json.h"

struct mk_str web_str(const json_t *v)
{
    return (struct mk_str){json_is_string(v) ? json_string_value(v) : "", json_string_length(v)};
}

bool web_u64(uint64_t *ret, const json_t *v)
{
    if (!json_is_integer(v) || json_integer_value(v) < 0)
        return mk_str_u64(ret, web_str(v), UINT64_MAX) == 0;
    *ret = (uint64_t)json_integer_value(v);
    return true;
}

struct mk_str web_get_str(const json_t *o, const char *key)
{
    return web_str(json_object_get(o, key));
}

const char *web_get_text(const json_t *o, const char *key)
{
    return web_get_str(o, key).p;
}

uint64_t web_get_number(const json_t *o, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(o, key));
}

bool web_get_u64(uint64_t *ret, const json_t *o, const char *key)
{
    return web_u64(ret, json_object_get(o, key));
}

struct mk_id web_get_id(const json_t *o, const char *key)
{
    struct mk_id id;

    return mk_id_unhex(&id, web_get_str(o, key)) == 0 ? id : MK_ZERO_ID;
}

bool web_has(const json_t *o, const char *key)
{
    return json_object_get(o, key) != NULL && !json_is_null(json_object_get(o, key));
}

bool web_is(const json_t *o, const char *key, const char *text)
{
    return mk_str_is(web_get_str(o, key), text);
}

void web_set_number(json_t *o, const char *key, uint64_t number)
{
    mk_json_u64(o, key, number);
}

json_t *web_parse(struct mk_bytes text, struct mk_fault *reterr)
{
    struct mk_str trimmed = web_trim(text);
    json_error_t error;
    json_t *v = json_loadb(trimmed.p, trimmed.n, JSON_REJECT_DUPLICATES, &error);

    if (v == NULL)
        mk_fault(reterr, 0, "not JSON in UTF-8: line %d: %s", error.line, error.text);
    return v;
}

int web_check_values(struct mk_bytes text, struct mk_fault *reterr)
{
    size_t values = 0;

    for (size_t i = 0; i < text.n; i++)
        values += text.p[i] == ',' || text.p[i] == '[' || text.p[i] == '{';
    if (values > WEB_VALUES_MAX)
        return mk_fault(reterr, MK_ELIMIT, "the body has more than %u JSON values", WEB_VALUES_MAX);
    return 0;
}

json_t *web_json_of(const struct mk_type *type, const void *value)
{
    struct mk_buf text = {0};
    json_t *v;

    mk_print_json(&text, type, value);
    v = json_loads(mk_buf_text(&text), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    mk_buf_done(&text);
    return v;
}

json_t *web_json_string(struct mk_buf *taken)
{
    json_t *s = json_stringn(taken->n > 0 ? (const char *)taken->p : "", taken->n);

    mk_buf_done(taken);
    return s;
}

json_t *web_json_hex(struct mk_bytes b)
{
    return json_hex(b.p, b.n);
}

void web_dump(struct mk_buf *out, const json_t *v, size_t flags)
{
    mk_json_dump(out, v, JSON_COMPACT | flags);
}

void web_put(struct mk_buf *out, json_t *taken)
{
    mk_json_write(out, taken);
}

void web_print(struct coa_tool *t, json_t *taken)
{
    struct mk_buf line = {0};

    web_put(&line, taken);
    t->ops->print(t, mk_buf_bytes(&line));
    mk_buf_done(&line);
}
