/* internal.h - what the supervisor's files share. */
#ifndef SUPERVISOR_INTERNAL_H
#define SUPERVISOR_INTERNAL_H

#include "supervisor/supervisor.h"

#include <mosaik/id.h>
#include <mosaik/text.h>

/** After SIGTERM, a host has this long before it is killed. */
#define SUPERVISOR_STOP_GRACE_MS 20000u

/** A user's service manager, which runs the supervisor as a unit. */
struct supervisor_manager {
    const char *title;
    const char *until_logout; /* tells the user what a unit survives without lingering */
    /** Does it answer? */
    bool (*is_possible)(const struct supervised *s);
    /** The folder in which a unit could not read the directory or the program; NULL: none. The
     * function may be NULL. */
    const char *(*forbidden_folder)(const struct supervised *s);
    /** The file that gets the errors of a unit before it has opened its log. It may be NULL too. */
    const char *(*error_log)(const struct supervised *s);
    const char *(*name)(const struct supervised *s);
    const char *(*path)(const struct supervised *s);
    int (*install)(const struct supervised *s, struct mk_fault *reterr);
    int (*remove)(const struct supervised *s, struct mk_fault *reterr);
    /** Turns lingering on if that needs no password. Is it on? NULL: there is no such thing. */
    bool (*linger)(const struct supervised *s);
};

extern const struct supervisor_manager supervisor_systemd, supervisor_launchd;

/** Runs a manager's command. *ret_output is lent from the arena. True: it succeeded. */
bool supervisor_ask_manager(const struct supervised *s, const char **ret_output,
                            const char *const *argv);

#endif
