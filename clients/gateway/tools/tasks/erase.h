/* erase.h - the calls behind `agent erase` and the owner's page, and the chore that removes erased
 * texts from the gateway's files. Only raw calls may use them, so no model can.
 *
 *   erase         {task, text?, result?, entries?, all?} -> {task, erased, denied}
 *                 whole texts. Entries count from 1. `denied` counts those of other members.
 *                 With `list`, it erases nothing: {task, texts: [{what, by, bytes, at?}]}. These
 *                 are the chosen ones, or else all. `attachments` has the keys that added each.
 *                 {command} -> the same; the command is base64 of pc(BoardErase)
 *   erase_traces  {after?} -> {rows, next?}
 *                 rows is base64 of pc(door_erase_trace_rows): the retained traces that have a body
 *   erase_status  {} -> {segments}: how many of the archive's still wait to be replaced
 */
#ifndef DOOR_TOOLS_TASKS_ERASE_H
#define DOOR_TOOLS_TASKS_ERASE_H

#include "board/erasure.h"

#define DOOR_ERASE_TRACES_MAX 4096u
MK_SEQ_DECLARE(door_erase_trace_rows, board_trace)

extern const struct door_tool door_erasures_chore;

#endif
