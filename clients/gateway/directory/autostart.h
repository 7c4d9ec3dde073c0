/* autostart.h - the hosts that `society start` keeps running for this user.
 *
 * A supervisor publishes its state as record locks on DIR/host.lock. They need no disk space, and
 * cannot outlive it. Without systemd nothing starts it after a reboot, so it is listed under
 * ~/.local/state/coalition/hosts, and the user's next gateway for that society starts it. */
#ifndef DOOR_AUTOSTART_H
#define DOOR_AUTOSTART_H

#include <mosaik/files.h>
#include <mosaik/id.h>

#include <sys/types.h>

#define AUTOSTART_LOCK "host.lock"
#define AUTOSTART_LOG "host.log"

/** Each is the offset of a locked byte. */
enum autostart_flag {
    AUTOSTART_SUPERVISED,
    AUTOSTART_READY,
    AUTOSTART_FAILED, /* the host has exited, and has not been ready since */
};
/** The supervisor's process id if it has set the flag, else 0; -1: it is in another PID namespace.
 * The supervisor itself must not call this, since closing the file drops its locks. */
pid_t door_autostart_holder(const char *dir, enum autostart_flag flag);

/** dir and program are absolute, in UTF-8. MK_EINVALID: HOME is not set. */
int door_autostart_add(struct mk_env *loop, const char *dir, const char *program,
                       const struct mk_id *society, struct mk_fault *reterr);
/** False: it was not listed. */
bool door_autostart_remove(const char *dir);
/** Starts the listed hosts of a society that have no supervisor. It blocks for a few seconds at
 * most for each of them. */
void door_autostart_resume(struct mk_env *loop, const struct mk_id *society);

/** Runs a program of PATH without input, and appends its output and errors. True: it succeeded. */
bool door_autostart_run(struct mk_buf *out, const char *const *argv);

#endif
