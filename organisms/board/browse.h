/* browse.h - a board's certified cards and records, for the commands. */
#ifndef ORGANISMS_BOARD_BROWSE_H
#define ORGANISMS_BOARD_BROWSE_H

#include "board/archive.h"

/** The task that the i-th value of an option names by its id or its short id. *io keeps its value
 * where that was not given. An exit status. */
int board_browse_task(struct coa_tool *t, struct mk_bond *bond, const char *option, unsigned i,
                      struct mk_id *io);
/** The record of a task that the board has called archived, and its stored bytes; lent until the
 * command ends. *ret_bytes is empty if the task has left the archive since. An MK_E code. */
int board_browse_archived(struct coa_tool *t, struct mk_bond *bond, struct board_archived *ret,
                          struct mk_bytes *ret_bytes, const struct mk_id *task,
                          struct mk_fault *reterr);
/** The command `board list`. */
int board_browse_list(struct coa_tool *t);

#endif /* ORGANISMS_BOARD_BROWSE_H */
