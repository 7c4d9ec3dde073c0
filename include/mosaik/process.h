/* process.h - a child process that exchanges texts with its owner: lines, or texts that end with a
 * NUL.
 *
 * The command runs under /bin/sh -c, in a process group of its own. Its standard input and output
 * are pipes to the owner; its standard error, environment and directory are the program's. The
 * group is ended when the command exits, on mk_process_close(), and when the program ends, even if
 * it is killed. In the simulated world a function replaces the command.
 *
 * Callbacks come from the loop, never from inside a call, and may close the process. */
#ifndef MOSAIK_PROCESS_H
#define MOSAIK_PROCESS_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env;

#define MK_PROCESS_TEXT_MAX 65536u      /* what a text_max of 0 means */
#define MK_PROCESS_QUEUE_MAX (1u << 20) /* waiting bytes at which writes are refused */

/** Caller-allocated; it must stay in place until mk_process_close(). */
struct mk_process {
    /** A text without its separator (a line also without "\r"), lent for the call. status is 0, or
     * MK_ELIMIT when it was longer than text_max: then this is its beginning. */
    void (*text)(struct mk_process *p, struct mk_str text, int status);
    /** The command has exited and all its output was delivered: 0 if it exited with 0, else MK_EIO,
     * also when the shell did not find it. The owner still calls mk_process_close(). */
    void (*end)(struct mk_process *p, int status);
    struct mk_env *env; /* private from here on */
    void *impl;
};

/** Starts the command.
 *
 *  command    copied. A shell reads it, so send untrusted text with mk_process_write().
 *  separator  '\n' or 0, in both directions.
 *  text_max   bytes of a text of the child.
 *
 * MK_EINVALID (another separator) or MK_EIO (no process can be made), with the reason in reterr. */
int mk_process_open(struct mk_env *e, struct mk_process *p, const char *command, char separator,
                    size_t text_max, struct mk_fault *reterr);
/** Sends text (copied) and the separator, or nothing: MK_EFULL while MK_PROCESS_QUEUE_MAX bytes
 * wait; MK_EINVALID when text holds the separator; MK_ECLOSED when the child reads no more. */
int mk_process_write(struct mk_process *p, struct mk_str text);
/** Sends the group SIGTERM, and SIGKILL after two seconds or when the loop is freed. It does not
 * wait, and no callback follows. Safe on a zeroed or closed process. */
void mk_process_close(struct mk_process *p);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_PROCESS_H */
