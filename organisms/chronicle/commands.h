/* commands.h - what the files of the Chronicle's commands share. Functions return an exit status.
 */
#ifndef CHRONICLE_COMMANDS_H
#define CHRONICLE_COMMANDS_H

#include "chronicle/audit.h"

#include <coalition/tool.h>

/** The log that FILE and --from name. */
struct command_log {
    struct chronicle_trust trust;
    struct chronicle_source source;
};
int chronicle_tool_open(struct coa_tool *t, struct command_log *ret);
/** Signs the draft with --key, appends it to the log of FILE, and prints its seq. */
[[nodiscard]] int chronicle_tool_append(struct coa_tool *t, struct chronicle_draft *d);

int chronicle_command_advise(struct coa_tool *t);
int chronicle_command_feed(struct coa_tool *t);

#endif /* CHRONICLE_COMMANDS_H */
