/* schema.c - see schema.h. Only the keywords of JSON Schema that tools.json uses are known. */
#include "door/schema.h"

#include <inttypes.h>
#include <string.h>

#define TEXT_MAX 4096u /* characters, where a schema states no bound */

extern const char *const door_files[][2];

/* An argument that is null in tools.json is one of the shared ones. */
static json_t *schema_tool(json_t *file, const char *name, json_t *tool)
{
    json_t *arguments = json_object_get(tool, "arguments");
    bool acts = json_object_get(arguments, "once") != NULL;

    json_object_update_existing(arguments, json_object_get(file, "shared_arguments"));
    return json_pack(
        "{s:s+,s:s,s:s,s:o,s:O,s:o}", "name", DOOR_TOOL_PREFIX, name, "title",
        web_get_text(tool, "title"), "description", web_get_text(tool, "description"),
        "inputSchema",
        json_pack("{s:s,s:O,s:O*,s:b}", "type", "object", "properties", arguments, "required",
                  json_object_get(tool, "required"), "additionalProperties", false),
        "outputSchema", json_object_get(json_object_get(file, "outputs"), acts ? "act" : "read"),
        "annotations",
        json_pack("{s:b,s:b,s:b,s:b}", "readOnlyHint", !acts, "destructiveHint", false,
                  "idempotentHint", true, "openWorldHint", true));
}

static void schema_expand(json_t *file, json_t *tools)
{
    const char *name;
    json_t *tool;

    json_object_foreach(tools, name, tool)
    {
        json_object_set_new(tools, name, schema_tool(file, name, tool));
    }
}

json_t *door_schema_load(void)
{
    json_t *file = json_loads(door_files[0][1], 0, NULL);

    schema_expand(file, json_object_get(file, "tools"));
    schema_expand(file, json_object_get(file, "later_tools"));
    return file;
}

json_t *door_schema_error(const json_t *schema, const char *code, const char *what)
{
    return json_pack("{s:{s:s,s:o,s:s}}", "error", "code", code, "what", json_string(what), "next",
                     web_get_text(json_object_get(schema, "errors"), code));
}

static int schema_check_string(json_t *rule, const char *name, json_t *v, struct mk_fault *reterr)
{
    uint64_t least = web_get_number(rule, "minLength"), most = web_get_number(rule, "maxLength");
    json_t *choices = json_object_get(rule, "enum");
    size_t n = door_characters(web_str(v));
    bool listed = choices == NULL;

    most = most != 0 ? most : TEXT_MAX;
    if (!json_is_string(v) || n < least || n > most)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: a string of %" PRIu64 " to %" PRIu64 " characters", name, least, most);
    for (size_t i = 0; i < json_array_size(choices); i++)
        listed |= json_equal(json_array_get(choices, i), v);
    return listed
               ? 0
               : mk_fault(reterr, MK_EINVALID, "%s: one of the values that the tool lists", name);
}

static int schema_check_number(json_t *rule, const char *name, json_t *v, struct mk_fault *reterr)
{
    uint64_t least = web_get_number(rule, "minimum"), most = web_get_number(rule, "maximum");
    bool whole = web_is(rule, "type", "integer");

    if (!json_is_number(v) || json_number_value(v) < least || json_number_value(v) > most ||
        (whole && json_number_value(v) != (json_int_t)json_number_value(v)))
        return mk_fault(reterr, MK_EINVALID, "%s: %s, %" PRIu64 " to %" PRIu64, name,
                        whole ? "an integer" : "a number", least, most);
    return 0;
}

static int schema_check_value(json_t *rule, const char *name, json_t *v, struct mk_fault *reterr)
{
    uint64_t least = web_get_number(rule, "minItems"), most = web_get_number(rule, "maxItems");
    int rv = 0;

    if (web_is(rule, "type", "string"))
        return schema_check_string(rule, name, v, reterr);
    if (!web_is(rule, "type", "array"))
        return schema_check_number(rule, name, v, reterr);
    if (!json_is_array(v) || json_array_size(v) < least || json_array_size(v) > most)
        return mk_fault(reterr, MK_EINVALID, "%s: a list of %" PRIu64 " to %" PRIu64, name, least,
                        most);
    for (size_t i = 0; i < json_array_size(v) && rv == 0; i++)
        rv = schema_check_value(json_object_get(rule, "items"), name, json_array_get(v, i), reterr);
    return rv;
}

/* Models often send null for an argument that they mean to leave out, and 3.0 for 3. */
static int schema_copy(json_t *out, json_t *rules, json_t *arguments, struct mk_fault *reterr)
{
    const char *name;
    json_t *v, *rule;

    if (arguments != NULL && !json_is_object(arguments))
        return mk_fault(reterr, MK_EINVALID, "arguments: an object");
    json_object_foreach(arguments, name, v)
    {
        if (json_object_get(rules, name) == NULL)
            return mk_fault(reterr, MK_EINVALID, "%.*s: the tool has no such argument",
                            (int)strspn(name, "abcdefghijklmnopqrstuvwxyz_"), name);
    }
    json_object_foreach(rules, name, rule)
    {
        v = json_object_get(arguments, name);
        if (v == NULL || json_is_null(v))
            v = json_object_get(rule, "default");
        if (v == NULL)
            continue;
        if (schema_check_value(rule, name, v, reterr) != 0)
            return MK_EINVALID;
        json_object_set_new(out, name,
                            json_is_real(v) ? json_integer((json_int_t)json_real_value(v))
                                            : json_incref(v));
    }
    return 0;
}

json_t *door_schema_check(json_t *tool, json_t *arguments, struct mk_fault *reterr)
{
    json_t *input = json_object_get(tool, "inputSchema"), *out = json_object();
    json_t *required = json_object_get(input, "required");
    int rv = schema_copy(out, json_object_get(input, "properties"), arguments, reterr);

    for (size_t i = 0; i < json_array_size(required) && rv == 0; i++) {
        const char *name = json_string_value(json_array_get(required, i));

        if (json_object_get(out, name) == NULL)
            rv = mk_fault(reterr, MK_EINVALID, "%s: it is missing", name);
    }
    if (rv == 0)
        return out;
    json_decref(out);
    return NULL;
}
