/* table.c - see table.h. */
#include "gateway/tools/table.h"

#define ROW(name) &door_##name,

const struct door_tool *const door_tools[] = {DOOR_TOOLS(ROW) NULL};
