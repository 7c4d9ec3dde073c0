/* source_fields.h - the fields of an imported task that the board has no place for.
 *
 * The first record of its timeline has two lines (import/snapshot.h). The second begins with
 * DOOR_SOURCE_START and an object of these fields. Any member can write it, so it is checked here.
 */
#ifndef DOOR_TOOLS_TASKS_SOURCE_FIELDS_H
#define DOOR_TOOLS_TASKS_SOURCE_FIELDS_H

#include "board/board.h"
#include "gateway/calls/call.h"

#define DOOR_SOURCE_KEY "!shown"
#define DOOR_SOURCE_START "{\"" DOOR_SOURCE_KEY "\":"
#define DOOR_SOURCE_TEXT_MAX 300u /* bytes */
#define DOOR_SOURCE_LIST_MAX 12u

struct door_board;

/** {url?, external_ref?, milestone?, due?, references?: [text], links?: [text]} of a record; given.
 * `url` is an address on the web. NULL: it is not a task's present Imported record. */
json_t *door_source_fields_of(const struct board_record *r);
/** The same of a task, escaped for a model; given. NULL: it has none, or `pending` was raised. */
json_t *door_task_source_fields(const struct door_board *v, const struct board_detail *d);
/** Appends all texts of such a record, one in a line. */
void door_source_fields_put(struct mk_buf *out, const struct board_record *r);

#endif
