/* sharing.h - one loop for several threads, as the Python package needs it. It is not installed.
 *
 * A thread holds the share's lock for every call on the loop, and on anything that was opened on
 * it. A blocking call lets go of the lock while it waits, so other threads' calls may run at each
 * of its waits. The caller sees to it that they close nothing which a waiting call uses. */
#ifndef INTERNAL_SHARING_H
#define INTERNAL_SHARING_H

#include <mosaik/loop.h>

struct mk_share;

/** Given. It may outlive its loop, and then is only a lock. */
struct mk_share *mk_share_new(void);
void mk_share_free(struct mk_share *s);
/** From now on the loop, which is borrowed until mk_loop_free(), is used under this lock only. */
void mk_share_attach(struct mk_share *s, struct mk_env *e);
/** The lock is recursive. The functions below need it, unless they say otherwise. */
void mk_share_enter(struct mk_share *s);
void mk_share_leave(struct mk_share *s);
/** Lets other threads have the lock for that long. */
void mk_share_yield(struct mk_share *s, uint32_t ms);
/** Is the caller in a callback of the loop? */
bool mk_share_in_callback(const struct mk_share *s);
/** Does no thread hold the lock or wait for the loop? It needs no lock, and never blocks. */
bool mk_share_is_idle(struct mk_share *s);
/** Handles what has arrived, unless a thread runs the loop or has just done so, or it is on hold.
 */
void mk_share_catch_up(struct mk_share *s);

/** From now on, each call that runs the loop then puts it on hold for that long: only another call
 * runs it. 0, the default, ends that. */
void mk_share_set_hold(struct mk_share *s, uint32_t ms);
bool mk_share_is_on_hold(const struct mk_share *s);
/** Ends the hold that the last call has begun. */
void mk_share_end_hold(struct mk_share *s);
/** Calls cond, to which a hold does not look like a pause of the process. It must not wait. */
bool mk_share_test(struct mk_share *s, bool (*cond)(void *arg), void *arg);

/** Ends the present mk_share_serve(), which starts no further turn. Returns a term for the next. */
uint64_t mk_share_next_term(struct mk_share *s);
/** For a background thread: runs the loop whenever no call does, until that term ends. */
void mk_share_serve(struct mk_share *s, uint64_t term);

/** Before a fork(): gives the loop's helper threads, which the child will lack, time to finish. */
void mk_share_before_fork(struct mk_share *s);
/** In the child of a fork() that was made under the lock: forgets the other threads. */
void mk_share_forked(struct mk_share *s);
/** Makes the loop the child's own. Its connections end without disturbing the parent's, and it
 * uses none of the parent's sessions. MK_EINUSE: a helper thread was at work; MK_EIO. */
int mk_share_adopt(struct mk_share *s, struct mk_fault *reterr);

#endif
