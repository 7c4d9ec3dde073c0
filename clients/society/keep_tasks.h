/* keep_tasks.h - a host's part in the board's archive (board/archive.h).
 *
 * It writes each segment that the board has sealed to the file store, and reports that in the log.
 * An import must not wait for the host's other duties, so this runs on callbacks. */
#ifndef SOCIETY_KEEP_TASKS_H
#define SOCIETY_KEEP_TASKS_H

#include <internal/filestore.h>
#include <internal/hosted.h>
#include <mosaik/world.h>

struct society_node;

/** The host's pass through the files archive/tasks/ID.json (past/old_tasks.c). */
struct society_adoption {
    struct mk_arena arena;
    const char **paths; /* NULL: the pass is not under way */
    size_t next, count, unreadable;
    struct mk_fault damage; /* of the first unreadable file */
    uint64_t ended_ns;      /* 0: not yet */
    bool refused;           /* its last offer; the next waits for the host's usual turn */
    bool checked;           /* for tasks that no host has */
};

struct society_task_keeper {
    struct mk_hosted_watch *watch;
    struct mk_timer timer;
    struct mk_file_add add;
    struct mk_buf adding; /* its content; empty: none is being written */
    int status;           /* of the last write */
    struct mk_exec report;
    bool reporting;
    uint64_t write_ns, report_ns, repeat_ns; /* when each may next be done */
    struct society_adoption adoption;
};

void society_keep_tasks_open(struct society_node *s);
void society_keep_tasks_close(struct society_node *s);
/** The steps that block, for a board that retains its tasks. */
[[nodiscard]] int society_keep_tasks(struct society_node *s, struct mk_fault *reterr);

#endif
