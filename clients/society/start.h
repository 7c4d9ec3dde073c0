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

/* --- unit.c ----------------------------------------------------------------------------------- */

/** Does this user's systemd answer? */
bool society_unit_is_possible(struct coa_tool *t);
/** Lent from t. */
const char *society_unit_name(struct coa_tool *t, const char *dir);
bool society_unit_exists(struct coa_tool *t, const char *dir);
/** Writes, enables and starts it. */
int society_unit_install(struct coa_tool *t, const char *dir);
/** Disables and deletes it, even if systemd does not answer, and asks systemd to stop it. */
int society_unit_remove(struct coa_tool *t, const char *dir);
/** Turns lingering on if that needs no password. Is it on? */
bool society_unit_linger(struct coa_tool *t);

#endif
