/* history.h - the entries as files of a member, which outlast their time in the machine's state.
 *
 * history/MODULE/ in the node's `dir` has one file for each full bundle. Its name holds the start
 * of the bundle's root, so a file of another history, as after a restore, is never taken for it. */
#ifndef CHRONICLE_HISTORY_H
#define CHRONICLE_HISTORY_H

#include "chronicle/log.h"

#include <mosaik/machine.h>

#define CHRONICLE_HISTORY_PATH_MAX 160u

/** The file of a full bundle, relative to the node's `dir`; returns out. */
const char *chronicle_history_path(const struct chronicle_log *l, uint64_t number,
                                   char out[CHRONICLE_HISTORY_PATH_MAX]);

/** Is that file there? One that cannot be opened, or is empty, is not. */
bool chronicle_history_has(struct mk_env *loop, const char *path);

/** Reads a log's dropped bundles from these files. */
struct chronicle_history {
    struct chronicle_pager pager;
    const struct chronicle_log *log;
    struct mk_env *loop;
};
/** Makes h the log's pager, until _close(). */
void chronicle_history_open(struct chronicle_history *h, struct chronicle_log *l,
                            struct mk_env *loop);
void chronicle_history_close(struct chronicle_history *h, struct chronicle_log *l);

/** Does the loop's directory hold, undamaged, all that a Chronicle's machine has dropped? Blocks.
 * MK_ENOTFOUND, MK_ECORRUPT or MK_EIO, with the first entry that it lacks. */
[[nodiscard]] int chronicle_history_check(struct mk_machine *machine, struct mk_env *loop,
                                          struct mk_fault *reterr);

#endif /* CHRONICLE_HISTORY_H */
