/* supervisor.h - keeps a host running without root (docs/how-to/keep-running.md).
 *
 * A supervisor is the process `coalition host start DIR --foreground`. It runs the node and
 * restarts it. It runs as a unit of the user's service manager, or else in the background.
 *
 * It publishes its state as record locks on DIR/host.lock. They need no disk space, and cannot
 * outlive it. Supervisors of all releases use the same locks, so each can stop the others. */
#ifndef SUPERVISOR_SUPERVISOR_H
#define SUPERVISOR_SUPERVISOR_H

#include <mosaik/files.h>

#include <sys/types.h>

#define SUPERVISOR_LOCK "host.lock"
#define SUPERVISOR_LOG "host.log"
#define SUPERVISOR_TIMEOUT_S 30u /* the default wait for a start */

/* --- process.c -------------------------------------------------------------------------------- */

/** Each is the offset of a locked byte. */
enum supervisor_flag {
    SUPERVISOR_RUNS,
    SUPERVISOR_READY,  /* the host has printed its kind's `ready_text` */
    SUPERVISOR_FAILED, /* the host has exited, and has not been ready since */
};
/** The supervisor's process id if it has set the flag, else 0; -1: it is in another PID namespace.
 * The supervisor itself must not call this, since closing the file drops its locks. */
pid_t supervisor_holder(const char *dir, enum supervisor_flag flag);
/** Does a node, supervised or not, use this data directory? */
bool supervisor_data_in_use(const char *data);
/** Runs a program of PATH without input, and appends its output and errors. True: it succeeded. */
bool supervisor_command(struct mk_buf *out, const char *const *argv);

/* --- a supervised host ------------------------------------------------------------------------ */

struct supervisor_kind {
    const char *name;        /* part of the unit's name */
    const char *description; /* of the unit */
    const char *ready_text;  /* in the host's output; its first byte does not recur in it */
};

/** Pointers are borrowed. Texts that the functions return are lent from the arena. */
struct supervised {
    const struct supervisor_kind *kind;
    const char *dir;     /* from supervisor_resolve() */
    const char *shown;   /* the directory as it was typed, quoted for a shell */
    const char *program; /* from supervisor_lasting_path(); stopping does not need it */
    struct mk_env *loop;
    struct mk_arena *arena;
    void (*note)(void *arg, const char *text); /* shows a line of progress or a warning */
    void *note_arg;
};

/** An absolute path without links, which stays the same after the directory has been deleted. */
const char *supervisor_resolve(struct mk_arena *a, const char *path);
/** The path itself; or, if the program is in a cache such as npx's, that of a lasting copy. It uses
 * only the loop, arena and note of s. */
const char *supervisor_lasting_path(const struct supervised *s, const char *program);
/** Can a unit state the paths of the directory and the program? */
bool supervisor_has_plain_paths(const struct supervised *s);
bool supervisor_has_flag(const struct supervised *s, enum supervisor_flag flag);
const char *supervisor_log_path(const struct supervised *s);

/** Runs the host, and restarts it, until SIGINT or SIGTERM or until its directory is gone.
 * MK_EINUSE: it has a supervisor. MK_EIO. */
int supervisor_run(const struct supervised *s, struct mk_fault *reterr);
/** Starts that in a session of its own, with none of this process's descriptors. MK_EIO. */
int supervisor_detach(const struct supervised *s, struct mk_fault *reterr);

/** Should a unit be used? A host that runs stays as it was started. It warns if only the place of
 * the directory or the program rules a unit out. */
bool supervisor_wants_unit(const struct supervised *s, bool forbidden);
bool supervisor_has_unit(const struct supervised *s);
/** Its file, which may not exist. */
const char *supervisor_unit_path(const struct supervised *s);
/** Writes, enables and starts the unit. Repeating it records the program's present path, and leaves
 * a running host alone. MK_EIO. */
int supervisor_install_unit(const struct supervised *s, struct mk_fault *reterr);
/** Deletes the unit, if there is one, even if the manager does not answer. MK_EIO. */
int supervisor_remove_unit(const struct supervised *s, struct mk_fault *reterr);
/** Removes the unit, ends the supervisor and waits for that. MK_EINUSE: it runs in another
 * container. MK_ETIMEDOUT, MK_EIO. */
int supervisor_stop_node(const struct supervised *s, struct mk_fault *reterr);

/** Returns whether the host became ready. With `is_new`, its first failure ends the wait. After a
 * few seconds it shows `progress`, unless that is NULL. */
bool supervisor_wait(const struct supervised *s, uint32_t timeout_ms, bool is_new,
                     const char *progress);
/** Shows the last lines of the log, and of the unit's own errors, as notes. */
void supervisor_show_log(const struct supervised *s);

/** What a host survives besides a crash. */
struct supervisor_outlook {
    const char *unit;      /* its name; NULL: there is none */
    const char *starts_at; /* "boot" or "login"; NULL without a unit */
    const char *text;      /* whole sentences for the user */
};
/** Turns lingering on first, if there is a unit and that needs no password. */
struct supervisor_outlook supervisor_outlook(const struct supervised *s, bool has_unit);

#endif
