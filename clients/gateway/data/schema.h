/* schema.h - the constant texts of the door (tools.json), and arguments judged by them. No name or
 * text of a coalition gets into these. Functions that return json_t give a new reference. */
#ifndef DOOR_SCHEMA_H
#define DOOR_SCHEMA_H

#include "gateway/data/text.h"

#define DOOR_TOOL_PREFIX "coalition_"

/** {instructions, errors: {code: advice}, tools: {name: its whole schema}}. */
json_t *door_schema_load(void);
/** A tool as tools/list has it: only what a model needs, since it pays for the list in each turn.
 */
json_t *door_schema_listed(const json_t *schema, const char *name);
/** Does this inputSchema require that argument? */
bool door_schema_requires(const json_t *input, const char *name);
/** A copy of a call's arguments with defaults filled in (arguments.c). null is left out. Unless
 * exact, so is "" for an optional argument, and a value of another type is read as what it spells:
 * "5", "true", "[1, 2]", or one item for a list. NULL: reterr names the wrong one. */
[[nodiscard]] json_t *door_schema_check(json_t *tool, json_t *arguments, bool exact,
                                        struct mk_fault *reterr);
/** {error: {code, what, next, cause, applied}}. */
json_t *door_schema_error(const json_t *schema, const char *code, const char *what);

/** tools.json as a door offers it; given. */
json_t *door_schema_open(void);

#endif
