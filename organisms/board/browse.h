/* browse.h - a board's certified cards for the commands. Each function returns an exit status. */
#ifndef ORGANISMS_BOARD_BROWSE_H
#define ORGANISMS_BOARD_BROWSE_H

#include "board/board.h"

/** The task that the i-th value of an option names by its id or its short id. *io keeps its value
 * where that was not given. */
int board_browse_task(struct coa_tool *t, struct mk_bond *bond, const char *option, unsigned i,
                      struct mk_id *io);
/** The command `board list`. */
int board_browse_list(struct coa_tool *t);

#endif /* ORGANISMS_BOARD_BROWSE_H */
