/* ahead.h - work that spare processors may do before the loop needs it.
 *
 * Its only effect is to fill a cache. It has no callback and may never run, so the loop never waits
 * for it, and computes whatever is still missing. The simulator runs it at once, and the browser
 * never does. */
#ifndef ENV_AHEAD_H
#define ENV_AHEAD_H

#include "env/env.h"

#define MK_AHEAD_INPUT_MAX 184u
#define MK_AHEAD_JOBS_MAX 1024u /* that wait; a further one displaces the oldest */

/** It may run on a thread of low priority, so it must neither allocate nor wait for a lock. */
typedef void mk_ahead_fn(const void *input);
/** The n bytes of input are copied, without alignment. */
void mk_work_ahead(struct mk_env *e, mk_ahead_fn *run, const void *input, size_t n);

#endif
