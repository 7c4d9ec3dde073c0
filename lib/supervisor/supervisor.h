/* start.h - `society start` and `society stop` (docs/how-to/keep-running.md). Functions of a
 * coa_tool return an exit status. Every dir is absolute, and has no control characters. */
#ifndef SOCIETY_START_H
#define SOCIETY_START_H

#include <coalition/tool.h>

/** After SIGTERM, a host has this long before it is killed. */
#define SOCIETY_STOP_GRACE_MS 20000u

int society_start(struct coa_tool *t);
int society_stop(struct coa_tool *t);

/* --- supervisor.c ----------------------------------------------------------------------------- */

/** Runs the host, and restarts it, until SIGINT or SIGTERM or until its directory is gone. */
int society_supervise(struct coa_tool *t, const char *dir);
/** Starts that in a session of its own, with none of this process's descriptors. */
int society_supervise_detached(struct coa_tool *t, const char *dir);

/* --- unit.c and launchd.c --------------------------------------------------------------------- */

/** A user's service manager, which runs the supervisor as a unit. */
struct society_manager {
    const char *title;
    const char *until_logout; /* tells the user what a unit survives without lingering */
    /** Does it answer? */
    bool (*is_possible)(struct coa_tool *t);
    /** The unit's; lent from t. */
    const char *(*name)(struct coa_tool *t, const char *dir);
    bool (*exists)(struct coa_tool *t, const char *dir);
    /** Writes, enables and starts the unit. */
    int (*install)(struct coa_tool *t, const char *dir);
    /** Deletes the unit, even if the manager does not answer, and asks the manager to stop it. */
    int (*remove)(struct coa_tool *t, const char *dir);
    /** Turns lingering on if that needs no password. Is it on? NULL: there is no such thing. */
    bool (*linger)(struct coa_tool *t);
};

extern const struct society_manager society_systemd, society_launchd;

/** Runs a manager's command. *ret_output is lent from t. True: it succeeded. */
bool society_manager_run(struct coa_tool *t, const char **ret_output, const char *const *argv);

#endif
