/* bulk.h - the calls behind `agent import` and `agent export`. MCP and `agent do` offer none of
 * them.
 *
 *   export_page      {next?, reads_archive?, count_archived?, roles?}
 *                    -> {rows, next?, deployment, peer, names, open_max?, archived?}
 *                    rows is base64 of pc(door_bulk_rows): each task of the board, and then its
 *                    records. A task that is archived meanwhile lacks its last ones.
 *                    With `roles`, the last has {admin, editor, readers, takes_revisions, now_ms}.
 *   export_segment   {segment, next?} -> {rows, next?, lost?}
 *                    the same of one segment; lost counts its tasks if no host has it
 *   locate_archived  {names?, ids?} -> {segments, tasks, found, erasures}
 *                    the archive's size, and the segments that may have these imported ids and ids
 *                    `erasures` grows with each erased text
 *   import           {tasks, notes, digest} -> {import}
 *                    the one action that the mandate counts; digest is H(batches)
 *   import_batch     {import, batches, group?, command} -> {results}
 *                    batches has the hashes of all commands in hex, so only what was allowed is
 * sent. With `group`, it has the hashes of such lists, and that is one of them.
 */
#ifndef DOOR_TOOLS_TASKS_BULK_H
#define DOOR_TOOLS_TASKS_BULK_H

#include "board/board.h"

#define DOOR_BULK_ROWS_MAX 4096u
#define DOOR_BULK_NAMES_MAX 64u /* of each kind, in one call */

#define DOOR_BULK_TASK_TABLE(F, S) \
    F(S, board_card, card)         \
    F(S, board_detail, detail)     \
    F(S, mk_opt_blob, text)
MK_STRUCT_DECLARE(door_bulk_task, DOOR_BULK_TASK_TABLE)
#define DOOR_BULK_ARCHIVED_TABLE(F, S)                   \
    DOOR_BULK_TASK_TABLE(F, S)                           \
    F(S, mk_blob, result) /* if the timeline lacks it */ \
    F(S, mk_opt_peer, stated_by)                         \
    F(S, mk_bool, superseded)
MK_STRUCT_DECLARE(door_bulk_archived, DOOR_BULK_ARCHIVED_TABLE)
#define DOOR_BULK_ROW_TABLE(F, S)         \
    F(S, Task, 0, door_bulk_task, task)   \
    F(S, Record, 1, board_record, record) \
    F(S, Archived, 2, door_bulk_archived, archived)
MK_ENUM_DECLARE(door_bulk_row, DOOR_BULK_ROW_TABLE)
MK_SEQ_DECLARE(door_bulk_rows, door_bulk_row)

#endif
