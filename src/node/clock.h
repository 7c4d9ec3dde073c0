/* clock.h - the estimate behind mk_bond_time() (mosaik/clock.h). Pure: the clocks are arguments. */
#ifndef NODE_CLOCK_H
#define NODE_CLOCK_H

#include <mosaik/clock.h>

/** All zero before the first machine time. */
struct mk_estimate {
    uint64_t newest_ms;        /* the highest machine time that was seen */
    uint64_t base_ms, base_ns; /* a machine time, and the monotonic clock when it came */
    uint64_t steady_ns;        /* since when machine time has not jumped */
    uint64_t low_ms, low_ns;   /* as the base, but far below the estimate; 0: the last was not */
    int64_t ahead_ms;          /* of the wall clock, when machine time last kept pace */
};

void mk_estimate_note(struct mk_estimate *e, uint64_t machine_ms, uint64_t mono_ns,
                      uint64_t wall_ms);
struct mk_time mk_estimate_read(const struct mk_estimate *e, uint64_t mono_ns, uint64_t wall_ms);

#endif
