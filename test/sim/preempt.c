/* preempt.c - see preempt.h. */
#include "preempt.h"

#include "world_int.h"

#include <stdlib.h>
#include <string.h>

bool preempt_is_used(void)
{
    const char *setting = getenv("SIM_PREEMPT"); /* tidy: ok, it chooses the kind of run */

    return setting != NULL && strcmp(setting, "1") == 0;
}

/* Some slices take time, so that messages, syncs and faults come before the next. */
bool preempt_draw(struct mk_env *e)
{
    struct world *w = sim_life_of(e)->w;
    const uint64_t draw = world_chaos(w, 8);

    if (draw == 0)
        (void)world_compute(w, 1);
    return draw < 3;
}
