/* schema.c - tools.json, made into the entries of tools/list (schema.h). */
#include "gateway/data/schema.h"
#include "gateway/data/errors.h"

/* Higher bounds are told only when a call passes them. */
#define LISTED_MAX 1000u
#define LISTED_LENGTH_MAX 16384u

extern const char *const door_files[][2];

/* An argument that is null in tools.json is one of the shared ones. */
static json_t *schema_tool(json_t *file, const json_t *shared, const char *name, json_t *tool)
{
    json_t *arguments = json_object_get(tool, "arguments"), *rule;
    bool acts = json_object_get(arguments, "once") != NULL;
    const char *argument;

    json_object_foreach(arguments, argument, rule)
    {
        if (json_is_null(rule))
            json_object_set(arguments, argument, json_object_get(shared, argument));
    }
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

static void schema_expand(json_t *file, const char *section, const char *shared)
{
    json_t *tools = json_object_get(file, section);
    const char *name;
    json_t *tool;

    json_object_foreach(tools, name, tool)
    {
        json_object_set_new(tools, name,
                            schema_tool(file, json_object_get(file, shared), name, tool));
    }
}

/* A strict client requires every argument. Where no value of its type means "left out", null does.
 */
static json_t *schema_listed_rule(const json_t *rule, bool required)
{
    json_t *listed = json_deep_copy(rule), *description;
    bool has_blank = web_has(rule, "default") ||
                     (web_is(rule, "type", "array") && !web_has(rule, "clearable")) ||
                     web_is(rule, "type", "boolean") ||
                     (web_is(rule, "type", "string") && !web_has(rule, "enum"));

    if (web_has(listed, "minLength") || /* of `once`, whose length a model need not mind */
        web_get_number(listed, "maxLength") > LISTED_LENGTH_MAX)
        json_object_del(listed, "maxLength");
    json_object_del(listed, "clearable"); /* ours: [] is a value */
    json_object_del(listed, "minLength");
    json_object_del(listed, "minItems");
    json_object_del(listed, "maxItems");
    if (web_get_number(listed, "minimum") == 0)
        json_object_del(listed, "minimum");
    json_object_del(json_object_get(listed, "items"), "minimum");
    json_object_del(json_object_get(listed, "items"), "maximum");
    if (web_get_number(listed, "maximum") > LISTED_MAX)
        json_object_del(listed, "maximum");
    if (required || has_blank)
        return listed;
    description = json_incref(json_object_get(listed, "description"));
    json_object_del(listed, "description");
    return json_pack("{s:[o,{s:s}],s:o*}", "anyOf", listed, "type", "null", "description",
                     description);
}

/* Not all clients take a list of types. */
static json_t *schema_listed_output(const json_t *output)
{
    json_t *listed = json_deep_copy(output), *member;
    const char *name;

    json_object_foreach(json_object_get(listed, "properties"), name, member)
    {
        json_t *types = json_object_get(member, "type"), *forms = json_array();

        for (size_t i = 0; i < json_array_size(types); i++)
            json_array_append_new(forms, json_pack("{s:O}", "type", json_array_get(types, i)));
        if (json_is_array(types)) {
            json_object_set(member, "anyOf", forms);
            json_object_del(member, "type");
        }
        json_decref(forms);
    }
    return listed;
}

/* An output schema costs half a tool, so only those are listed that clients may rely on.
 * Annotations with their default values are left out. */
json_t *door_schema_listed(const json_t *schema, const char *name)
{
    json_t *tool = json_object_get(json_object_get(schema, "tools"), name), *rule;
    json_t *input = json_object_get(tool, "inputSchema"), *rules = json_object();
    json_t *output = json_object_get(tool, "outputSchema");
    json_t *required = json_object_get(input, "required");
    bool reads =
        json_is_true(json_object_get(json_object_get(tool, "annotations"), "readOnlyHint"));
    const char *argument;

    json_object_foreach(json_object_get(input, "properties"), argument, rule)
    {
        if (!web_has(rule, "unlisted")) /* ours: it is for a person's command */
            json_object_set_new(rules, argument,
                                schema_listed_rule(rule, door_schema_requires(input, argument)));
    }
    return json_pack(
        "{s:O,s:O,s:{s:s,s:o,s:O*,s:b},s:o*,s:{s:b}}", "name", json_object_get(tool, "name"),
        "description", json_object_get(tool, "description"), "inputSchema", "type", "object",
        "properties", rules, "required", json_array_size(required) > 0 ? required : NULL,
        "additionalProperties", false, "outputSchema", schema_listed_output(output), "annotations",
        reads ? "readOnlyHint" : "destructiveHint",
        reads || web_has(json_object_get(schema, "destructive"), name));
}

json_t *door_schema_load(void)
{
    json_t *file = json_loads(door_files[0][1], 0, NULL);

    schema_expand(file, "tools", "shared_arguments");
    schema_expand(file, "later_tools", "later_shared_arguments");
    return file;
}

json_t *door_schema_error(const json_t *schema, const char *code, const char *what)
{
    json_t *error = json_pack("{s:s,s:o,s:s}", "code", code, "what", json_string(what), "next",
                              web_get_text(json_object_get(schema, "errors"), code));

    door_error_complete(error);
    return json_pack("{s:o}", "error", error);
}

bool door_schema_requires(const json_t *input, const char *name)
{
    json_t *required = json_object_get(input, "required");

    for (size_t i = 0; i < json_array_size(required); i++) {
        if (mk_str_is(web_str(json_array_get(required, i)), name))
            return true;
    }
    return false;
}

static void schema_unrequire_once(json_t *tool)
{
    json_t *input = json_object_get(tool, "inputSchema");
    json_t *required = json_object_get(input, "required");

    for (size_t i = json_array_size(required); i-- > 0;) {
        if (mk_str_is(web_str(json_array_get(required, i)), "once"))
            json_array_remove(required, i);
    }
    if (json_array_size(required) == 0)
        json_object_del(input, "required");
}

/* The specification's vectors pin `tools`, so `later_tools` has the additions and changes. */
json_t *door_schema_open(void)
{
    json_t *schema = door_schema_load(), *tools = json_object_get(schema, "tools"), *tool;
    const char *name;

    json_object_foreach(json_object_get(schema, "later_tools"), name, tool)
    {
        const json_t *first = json_object_get(tools, name);

        json_object_set_new(tool, "title",
                            json_string(first != NULL ? web_get_text(first, "title") : name));
        if (first == NULL)
            json_object_del(tool, "outputSchema");
        json_object_set(tools, name, tool);
    }
    json_object_update_recursive(schema, json_object_get(schema, "later_texts"));
    json_object_foreach(tools, name, tool)
    {
        schema_unrequire_once(tool);
    }
    schema_unrequire_once(json_object_get(schema, "numbered_bid"));
    return schema;
}
