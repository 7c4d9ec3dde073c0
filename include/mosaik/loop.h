/* loop.h - a program's event loop on the real operating system: one loop, one directory, one
 * thread.
 *
 *     struct mk_env *e;
 *     if (mk_loop_open(&e, "data", &fault) != 0) ...
 *     mk_loop_on_signal(e, stop_cb, node);     // SIGINT, SIGTERM
 *     ... open things on e ...
 *     mk_loop_run(e);                          // until mk_loop_stop(e)
 *     ... close them ...
 *     mk_loop_free(e);
 *
 * Threads. A loop, and everything that is opened on it, is used by one thread at a time. A process
 * may have many loops, which different threads open, run and free at the same time. Between two
 * calls a loop may pass to another thread, if a mutex or pthread_join() orders the two. Only
 * mk_loop_wake() may be called beside another thread's call. A thread that runs the loop, or starts
 * a request or a timer on it, during another thread's turn ends the process with a message. That
 * check is cheap, and does not find every overlap.
 *
 * Pauses. Nothing happens while the loop does not run. A call's timeout counts from the call,
 * however long ago the last turn was. An open map is then behind: see mk_map_current(). */
#ifndef MOSAIK_LOOP_H
#define MOSAIK_LOOP_H

#include <mosaik/error.h>
#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env;

/** Opens a loop.
 *
 *  dir  where this program's files live; made (0700) when it is not there. NULL: no
 *       disk, every call that wants one answers MK_ENOTSUP.
 *
 * 0, or MK_EIO, MK_ENOTFOUND (the parent is missing) with the reason in reterr. Also
 * ignores SIGPIPE and bounds the memory arenas of the process. */
int mk_loop_open(struct mk_env **ret, const char *dir, struct mk_fault *reterr);
/** Runs turns until mk_loop_stop(). */
void mk_loop_run(struct mk_env *e);
/** Ends mk_loop_run() after the present turn. From the loop's thread. */
void mk_loop_stop(struct mk_env *e);
/** Ends the wait of the present turn, or of the next one, so that mk_loop_turn() returns and
 * mk_loop_run_until() asks its condition. The one call that any thread, and a signal handler, may
 * make, until mk_loop_free(). Several wakes may count as one. */
void mk_loop_wake(struct mk_env *e);
/** One turn: waits for something to happen, wait_ms_max at most, and handles it. */
void mk_loop_turn(struct mk_env *e, uint32_t wait_ms_max);
/** Runs turns until cond(arg), which is checked after each, is true. Returns false if timeout_ms
 * passes first. */
bool mk_loop_run_until(struct mk_env *e, bool (*cond)(void *arg), void *arg, uint32_t timeout_ms);
/** Calls cb from the loop at each SIGINT and SIGTERM. At most one such hook per loop. */
void mk_loop_on_signal(struct mk_env *e, void (*cb)(void *arg, int signo), void *arg);
/** Sets the hook that makes SIGINT and SIGTERM end mk_loop_run(). */
void mk_loop_stop_on_signal(struct mk_env *e);
/** Frees the loop. Close everything on it first: a node or network that is still open is a
 * programming error, and ends the process with a message that names it. NULL is fine. */
void mk_loop_free(struct mk_env *e);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_LOOP_H */
