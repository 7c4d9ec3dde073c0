/* blocking.c - see blocking.h. */
#include "blocking.h"

#include "world_int.h"

void (*sim_before_wait)(void);
bool (*sim_wait)(struct mk_env *e, bool (*cond)(void *arg), void *arg, uint32_t ms);

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name */
bool __wrap_mk_loop_run_until(struct mk_env *e, bool (*cond)(void *arg), void *arg, uint32_t ms);
bool __wrap_mk_loop_run_until(struct mk_env *e, bool (*cond)(void *arg), void *arg, uint32_t ms)
{
    if (sim_before_wait != NULL)
        sim_before_wait();
    if (sim_wait != NULL)
        return sim_wait(e, cond, arg, ms);
    return world_run_until(sim_life_of(e)->w, cond, arg, ms);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
