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
