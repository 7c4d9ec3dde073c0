/* blocking.h - makes the library's blocking calls run the simulator.
 *
 * A test gets this by linking with `blocking_calls` (meson.build). */
#ifndef SIM_BLOCKING_H
#define SIM_BLOCKING_H

#include <mosaik/loop.h>

/** If set, this is called each time that a blocking call begins to wait. */
extern void (*sim_before_wait)(void);
/** If set, this does the waiting instead (threads.h). */
extern bool (*sim_wait)(struct mk_env *e, bool (*cond)(void *arg), void *arg, uint32_t ms);

#endif /* SIM_BLOCKING_H */
