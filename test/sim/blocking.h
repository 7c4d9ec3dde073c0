/* blocking.h - makes the library's blocking calls run the simulator.
 *
 * A test gets this by linking with `blocking_calls` (meson.build). */
#ifndef SIM_BLOCKING_H
#define SIM_BLOCKING_H

/** If set, this is called each time that a blocking call begins to wait. */
extern void (*sim_before_wait)(void);

#endif /* SIM_BLOCKING_H */
