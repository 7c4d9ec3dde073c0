/* schema.h - the constant texts of the door (tools.json), and arguments judged by them. No name or
 * text of a coalition gets into these. Functions that return json_t give a new reference. */
#ifndef DOOR_SCHEMA_H
#define DOOR_SCHEMA_H

#include "door/text.h"

#define DOOR_TOOL_PREFIX "coalition_"

/** {instructions, errors: {code: advice}, tools: {name: its entry of tools/list}}. */
json_t *door_schema_load(void);
/** A copy of a call's arguments with defaults filled in. NULL: reterr names the wrong one. */
json_t *door_schema_check(json_t *tool, json_t *arguments, struct mk_fault *reterr);
/** {error: {code, what, next}}. */
json_t *door_schema_error(const json_t *schema, const char *code, const char *what);

#endif
