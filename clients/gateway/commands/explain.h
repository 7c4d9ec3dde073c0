/* explain.h - a tool's error, for a person at a shell.
 *
 * Tools word their errors for a model: they name MCP tools, and refer it to its owner. Here the
 * reader is that owner, who needs the next shell command. */
#ifndef DOOR_COMMANDS_EXPLAIN_H
#define DOOR_COMMANDS_EXPLAIN_H

#include "web/json.h"

#include <coalition/tool.h>

/** Prints the error of a call by the agent in `home`, and returns the exit status. Text from other
 * parties is left out. arguments are those of the call, and may be NULL. */
int door_explain(struct coa_tool *t, const char *home, const json_t *arguments,
                 const json_t *error);
/** " (did you mean ...?)" for a tool that does not exist, or ""; lent from a. */
const char *door_suggest_tool(json_t *tools, const char *typed, struct mk_arena *a);
/** Warns of names for `hold` that seem to be relative to a subfolder of the worktree. */
void door_warn_of_relative_names(struct coa_tool *t, const json_t *names);
/** Says so if a successful `finish_task` gave its task back only because it had no result. */
void door_warn_of_giving_back(struct coa_tool *t, const json_t *arguments, const json_t *answer);

#endif
