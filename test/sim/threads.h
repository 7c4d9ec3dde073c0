/* threads.h - code with blocking calls on several simulated nodes at once.
 *
 * A thread is a coroutine. It runs between its node's turns, as the caller of a real loop does, and
 * gives way whenever it would run the loop, so a seed still decides everything. Link with
 * `blocking_calls`.
 *
 * A crash abandons the node's threads wherever they wait, and their memory with them. So run each
 * world in a process of its own. */
#ifndef SIM_THREADS_H
#define SIM_THREADS_H

#include "world.h"

/** Calls run after the node's next turn. */
void sim_thread_start(struct mk_env *e, void (*run)(struct mk_env *e, void *arg), void *arg);

#endif
