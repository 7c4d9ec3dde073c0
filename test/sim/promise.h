/* promise.h - how long a write may take beside liars, as docs/explanation/trust.md promises. */
#ifndef SIM_PROMISE_H
#define SIM_PROMISE_H

/** In the timeout that the committee had before the first lie. */
#define PROMISED_TIMEOUTS(liars) (4 * (liars) + 1)

#endif
