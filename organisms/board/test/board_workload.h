/* board_workload.h - arbitrary work on twin boards, for the property test and the fuzz target. */
#ifndef BOARD_TEST_WORKLOAD_H
#define BOARD_TEST_WORKLOAD_H

#include "board/board.h"

#define BOARD_COMMANDS (board_command_Rewritten + 1)

/** Turns the bytes into commands of all revisions on a few tasks, with an upgrade among them.
 * Aborts if an invariant fails after any of them. Counts the accepted commands by their tags. */
void board_run_workload(struct mk_bytes choices, unsigned io_accepted[BOARD_COMMANDS]);

#endif
