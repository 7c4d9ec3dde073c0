/* pause.h - waits while the loop keeps running. It is not installed. */
#ifndef INTERNAL_PAUSE_H
#define INTERNAL_PAUSE_H

#include <mosaik/loop.h>

static inline bool loop_pause_never_ends(void *arg)
{
    (void)arg;
    return false;
}

/** Runs turns for that long. Do not call it from the loop. */
static inline void mk_loop_pause(struct mk_env *e, uint32_t ms)
{
    mk_loop_run_until(e, loop_pause_never_ends, NULL, ms);
}

#endif
