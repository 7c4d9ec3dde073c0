/* watch.h - the command `agent watch`. The manual: docs/how-to/news.md. */
#ifndef DOOR_COMMANDS_WATCH_H
#define DOOR_COMMANDS_WATCH_H

#include <coalition/tool.h>

extern const char *const door_watch_help[];
/** Returns an exit status. */
int door_watch(struct coa_tool *t);

#endif
