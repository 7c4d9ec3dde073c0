/* old_tasks.h - the tasks that left the board before it had an archive of its own.
 *
 * Until the board's revision 5, each host writes them to archive/tasks/ID.json. Then it offers
 * those files to the board, and keeps them. */
#ifndef SOCIETY_OLD_TASKS_H
#define SOCIETY_OLD_TASKS_H

#include "archive.h"
#include "board/archive.h"

struct society_node;

/** The record that such a file stands for; lent from a. Hosts that wrote the same task get the same
 * record. Of l it uses only `names`. MK_ECORRUPT. (old_task_file.c) */
int society_old_task_parse(struct board_archived *ret, const struct society_local *l,
                           struct mk_bytes file, struct mk_arena *a);

/** Offers the next few of the host's files. It blocks. (old_tasks.c) */
int society_adopt_old_tasks(struct society_node *s, struct mk_fault *reterr);

/** The tasks that the board's links and traces name, but that are neither on it nor in its archive.
 * With `reads_files` it also reads the traces in the host's archive. Sorted, and lent from a. The
 * board has revision 5 or later. (missing_tasks.c) */
struct mk_ids society_missing_tasks(const struct society_local *l, bool reads_files,
                                    struct mk_arena *a);

#endif
