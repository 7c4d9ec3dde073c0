/* task_lines.h - a list of tasks for a terminal, one line for each. */
#ifndef DOOR_TASK_LINES_H
#define DOOR_TASK_LINES_H

#include "web/json.h"

/** Appends a page of the tool `tasks`, whose texts are escaped already. Lines are cut at `columns`.
 */
void door_task_lines(struct mk_buf *out, const json_t *page, unsigned columns);

#endif
