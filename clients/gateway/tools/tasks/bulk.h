/* bulk.h - the calls behind `agent import` and `agent export`. MCP and `agent do` offer none of
 * them.
 *
 *   export_page   {next?} -> {rows, next?, deployment, peer, names}
 *                 rows is base64 of pc(door_bulk_rows): each task, and then its records
 *   import        {tasks, notes, digest} -> {import}
 *                 the one action that the mandate counts; digest is H(batches)
 *   import_batch  {import, batches, command} -> {results}
 *                 batches has the hashes of all commands in hex, so only what was allowed is sent
 */
#ifndef DOOR_TOOLS_TASKS_BULK_H
#define DOOR_TOOLS_TASKS_BULK_H

#include "board/board.h"

#define DOOR_BULK_ROWS_MAX 4096u

#define DOOR_BULK_TASK_TABLE(F, S) \
    F(S, board_card, card)         \
    F(S, board_detail, detail)     \
    F(S, mk_opt_blob, text)
MK_STRUCT_DECLARE(door_bulk_task, DOOR_BULK_TASK_TABLE)
#define DOOR_BULK_ROW_TABLE(F, S)       \
    F(S, Task, 0, door_bulk_task, task) \
    F(S, Record, 1, board_record, record)
MK_ENUM_DECLARE(door_bulk_row, DOOR_BULK_ROW_TABLE)
MK_SEQ_DECLARE(door_bulk_rows, door_bulk_row)

#endif
