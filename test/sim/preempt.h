/* preempt.h - ends members' time slices where the seed says, also between the runs of an entry. */
#ifndef SIM_PREEMPT_H
#define SIM_PREEMPT_H

#include <stdbool.h>

struct mk_env;

/** Is SIM_PREEMPT=1 in the environment? */
bool preempt_is_used(void);
/** The answer of mk_env_preempts() in such a run. */
bool preempt_draw(struct mk_env *e);

#endif
