/* arguments.c - a call's arguments, read and judged by its tool's schema (schema.h).
 *
 * Only the keywords of JSON Schema that tools.json uses are known. Models and their clients send ""
 * for what they mean to leave out, and quote numbers and lists, so each value is first read as what
 * it plainly means. A step sees only values of the declared types. */
#include "gateway/data/schema.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

/* The bounds where a schema states none. */
#define TEXT_MAX 4096u /* characters */
#define ITEMS_MAX 64u
#define ARGUMENTS_NUMBER_MAX ((UINT64_C(1) << 53) - 1)

#define BLANKS " \t\r\n"

/* --- reading: each function gives a value, or NULL for one that is left out ------------------- */

static json_t *arguments_read(json_t *rule, json_t *v);

static bool arguments_spell(const json_t *v, const char *word)
{
    return json_is_string(v) && json_string_length(v) == strlen(word) &&
           strcasecmp(web_str(v).p, word) == 0;
}

static bool arguments_is_blank(const json_t *v)
{
    return json_is_string(v) && (strspn(web_str(v).p, BLANKS) == json_string_length(v) ||
                                 arguments_spell(v, "null") || arguments_spell(v, "none"));
}

/* The value that a string spells as JSON; else v itself. */
static json_t *arguments_unquote(json_t *v)
{
    json_t *inner = json_is_string(v) ? door_parse(mk_str_bytes(web_str(v))) : NULL;

    return inner != NULL ? inner : json_incref(v);
}

/* Some clients parse every string that looks like JSON. */
static json_t *arguments_read_string(json_t *rule, json_t *v)
{
    json_t *choices = json_object_get(rule, "enum");
    struct mk_buf text = {0};

    for (size_t i = 0; i < json_array_size(choices); i++) {
        if (arguments_spell(v, web_str(json_array_get(choices, i)).p))
            return json_incref(json_array_get(choices, i));
    }
    if (json_is_string(v))
        return json_string_length(v) == 0 || (choices != NULL && arguments_is_blank(v))
                   ? NULL
                   : json_incref(v);
    web_dump(&text, v, JSON_ENCODE_ANY | JSON_REAL_PRECISION(15));
    return web_json_string(&text);
}

/* One value stands for a list of it. */
static json_t *arguments_read_list(json_t *rule, json_t *v)
{
    json_t *given = arguments_unquote(v), *list = json_array();
    json_t *of = json_object_get(rule, "items");

    if (!json_is_array(given))
        json_array_append_new(list, arguments_read(of, v));
    for (size_t i = 0; i < json_array_size(given); i++) {
        json_t *item = arguments_read(of, json_array_get(given, i));

        /* Numbers mean something by their places, so a gap among them is an error. */
        if (item != NULL || !web_is(of, "type", "string"))
            json_array_append_new(list, item != NULL ? item : json_null());
    }
    json_decref(given);
    if (json_array_size(list) > 0 || web_get_number(rule, "minItems") == 0)
        return list;
    json_decref(list);
    return NULL;
}

static json_t *arguments_read(json_t *rule, json_t *v)
{
    if (v == NULL || json_is_null(v))
        return NULL;
    if (web_is(rule, "type", "string"))
        return arguments_read_string(rule, v);
    if (arguments_is_blank(v))
        return NULL;
    if (web_is(rule, "type", "array"))
        return arguments_read_list(rule, v);
    if (arguments_spell(v, "true") || arguments_spell(v, "false"))
        return json_boolean(arguments_spell(v, "true"));
    return arguments_unquote(v);
}

/* --- judging ---------------------------------------------------------------------------------- */

static uint64_t arguments_bound(const json_t *rule, const char *keyword, uint64_t otherwise)
{
    return web_has(rule, keyword) ? web_get_number(rule, keyword) : otherwise;
}

static int arguments_check_choice(json_t *choices, const char *name, json_t *v,
                                  struct mk_fault *reterr)
{
    struct mk_buf all = {0};

    for (size_t i = 0; i < json_array_size(choices); i++) {
        if (json_equal(json_array_get(choices, i), v))
            return 0;
    }
    for (size_t i = 0; i < json_array_size(choices); i++)
        mk_buf_printf(&all, "%s%s", i > 0 ? ", " : "", web_str(json_array_get(choices, i)).p);
    mk_fault(reterr, MK_EINVALID, "%s: one of %s", name, mk_buf_text(&all));
    mk_buf_done(&all);
    return MK_EINVALID;
}

static int arguments_check_string(json_t *rule, const char *name, json_t *v,
                                  struct mk_fault *reterr)
{
    uint64_t least = web_get_number(rule, "minLength");
    uint64_t most = arguments_bound(rule, "maxLength", TEXT_MAX);
    size_t n = door_characters(web_str(v));

    if (web_has(rule, "enum"))
        return arguments_check_choice(json_object_get(rule, "enum"), name, v, reterr);
    if (!json_is_string(v) || n < least || n > most)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: a string of %" PRIu64 " to %" PRIu64 " characters", name, least, most);
    return 0;
}

static int arguments_check_number(json_t *rule, const char *name, json_t *v,
                                  struct mk_fault *reterr)
{
    uint64_t least = web_get_number(rule, "minimum");
    uint64_t most = arguments_bound(rule, "maximum", ARGUMENTS_NUMBER_MAX);
    bool whole = web_is(rule, "type", "integer");
    const double n = json_number_value(v); /* tidy: ok, no machine sees it */

    if (!json_is_number(v) || n < (double)least || n > (double)most || /* tidy: ok, as above */
        (whole && n != (double)(json_int_t)n))                         /* tidy: ok, as above */
        return mk_fault(reterr, MK_EINVALID, "%s: %s, %" PRIu64 " to %" PRIu64, name,
                        whole ? "an integer" : "a number", least, most);
    return 0;
}

static int arguments_check(json_t *rule, const char *name, json_t *v, struct mk_fault *reterr)
{
    uint64_t least = web_get_number(rule, "minItems");
    uint64_t most = arguments_bound(rule, "maxItems", ITEMS_MAX);
    int rv = 0;

    if (web_is(rule, "type", "string"))
        return arguments_check_string(rule, name, v, reterr);
    if (web_is(rule, "type", "boolean"))
        return json_is_boolean(v) ? 0 : mk_fault(reterr, MK_EINVALID, "%s: true or false", name);
    if (!web_is(rule, "type", "array"))
        return arguments_check_number(rule, name, v, reterr);
    if (!json_is_array(v) || json_array_size(v) < least || json_array_size(v) > most)
        return mk_fault(reterr, MK_EINVALID, "%s: a list of %" PRIu64 " to %" PRIu64, name, least,
                        most);
    for (size_t i = 0; i < json_array_size(v) && rv == 0; i++)
        rv = arguments_check(json_object_get(rule, "items"), name, json_array_get(v, i), reterr);
    return rv;
}

/* 3.0 is 3, which is how steps read an integer. v is taken. */
static json_t *arguments_whole(json_t *rule, json_t *v)
{
    json_t *whole = json_is_array(v) ? json_array() : json_integer((json_int_t)json_real_value(v));

    for (size_t i = 0; i < json_array_size(v); i++)
        json_array_append_new(whole, arguments_whole(json_object_get(rule, "items"),
                                                     json_incref(json_array_get(v, i))));
    if (json_is_array(v) || (json_is_real(v) && web_is(rule, "type", "integer"))) {
        json_decref(v);
        return whole;
    }
    json_decref(whole);
    return v;
}

/* An empty text that a tool requires is a text. */
static int arguments_put(json_t *out, json_t *input, const char *name, json_t *given, bool exact,
                         struct mk_fault *reterr)
{
    json_t *rule = json_object_get(json_object_get(input, "properties"), name), *v;
    bool required = door_schema_requires(input, name);

    if (exact || (required && web_is(rule, "type", "string") && arguments_spell(given, "")))
        v = json_is_null(given) ? NULL : json_incref(given);
    else
        v = arguments_read(rule, given);
    v = v != NULL ? v : json_incref(json_object_get(rule, "default"));
    if (v == NULL)
        return required ? mk_fault(reterr, MK_EINVALID, "%s: it is missing", name) : 0;
    if (arguments_check(rule, name, v, reterr) == 0)
        return json_object_set_new(out, name, arguments_whole(rule, v));
    json_decref(v);
    return MK_EINVALID;
}

json_t *door_schema_check(json_t *tool, json_t *arguments, bool exact, struct mk_fault *reterr)
{
    json_t *input = json_object_get(tool, "inputSchema"), *out = json_object(), *v;
    json_t *rules = json_object_get(input, "properties"), *given = arguments_unquote(arguments);
    const char *name;
    int rv = 0;

    if (given != NULL && !json_is_object(given) && !json_is_null(given) &&
        !arguments_is_blank(given))
        rv = mk_fault(reterr, MK_EINVALID, "arguments: an object");
    json_object_foreach(given, name, v)
    {
        if (rv == 0 && json_object_get(rules, name) == NULL)
            rv = mk_fault(reterr, MK_EINVALID, "%.*s: the tool has no such argument",
                          (int)strspn(name, "abcdefghijklmnopqrstuvwxyz_"), name);
    }
    json_object_foreach(rules, name, v)
    {
        if (rv == 0)
            rv = arguments_put(out, input, name, json_object_get(given, name), exact, reterr);
    }
    json_decref(given);
    if (rv == 0)
        return out;
    json_decref(out);
    return NULL;
}
