/* embed.h - a loop (loop.h) inside a program that has an event loop, signals or children of its
 * own.
 *
 *     struct pollfd fd = {mk_loop_fd(e), POLLIN};
 *
 *     for (;;) {
 *         poll(&fd, 1, mk_loop_timeout(e));    // together with the program's own descriptors
 *         mk_loop_turn(e, 0);
 *     }
 */
#ifndef MOSAIK_EMBED_H
#define MOSAIK_EMBED_H

#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A descriptor that is readable while the loop has events to handle. Lent; never read from it. */
int mk_loop_fd(struct mk_env *e);
/** Milliseconds until the loop needs a turn even if its descriptor stays quiet; -1: never. Any call
 * of the library may shorten it, so ask just before each wait. */
int mk_loop_timeout(struct mk_env *e);

/** The other way round: the loop watches a descriptor of the program's. Zeroed but for ready(), and
 * in place until mk_fd_watch_stop(). Only in the real world. */
struct mk_fd_watch {
    /** In each turn while the descriptor can be read or written as asked, or has failed. */
    void (*ready)(struct mk_fd_watch *p);
    void *impl; /* private */
};
/** Begins to watch a socket or pipe, which becomes non-blocking; or changes what is watched for. fd
 * is borrowed, and watched by nothing else. */
void mk_fd_watch_start(struct mk_env *e, struct mk_fd_watch *p, int fd, bool reads, bool writes);
/** No callback follows, and fd may be closed. Safe on a zeroed or stopped one. */
void mk_fd_watch_stop(struct mk_fd_watch *p);

/** For the child of a fork(): closes its copies of the loop's sockets and of the directory's lock,
 * without disturbing the parent. The child must not use or free the loop, or anything on it. */
void mk_loop_abandon(struct mk_env *e);

#define MK_INTERRUPT_EVERY_MS 100u
/** While a blocking write or query waits, interrupted(arg) is called between two turns, every
 * MK_INTERRUPT_EVERY_MS. If it returns true, the wait ends with MK_ECANCELED, and the command may
 * still be committed. It must close nothing. NULL: no such hook. */
void mk_network_on_wait(struct mk_network *n, bool (*interrupted)(void *arg), void *arg);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_EMBED_H */
