/* task_lines.h - a list of tasks for a terminal, one line for each. */
#ifndef DOOR_TASK_LINES_H
#define DOOR_TASK_LINES_H

#include "web/json.h"

/** Appends a page of the tool `tasks`, whose texts are escaped already. Lines are cut at `columns`.
 */
void door_task_lines(struct mk_buf *out, const json_t *page, unsigned columns);

/** Appends " (agent of eve, removed, key changed)", as far as that is true of the member in the
 * row's `field`. */
void door_put_marks(struct mk_buf *out, const json_t *row, const char *field);

#endif
