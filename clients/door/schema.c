/* schema.c - tools.json, made into the entries of tools/list (schema.h). */
#include "door/schema.h"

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

bool door_schema_requires(const json_t *input, const char *name)
{
    json_t *required = json_object_get(input, "required");

    for (size_t i = 0; i < json_array_size(required); i++) {
        if (mk_str_is(web_str(json_array_get(required, i)), name))
            return true;
    }
    return false;
}
