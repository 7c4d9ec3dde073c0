/* alloc.h - what a failed allocation does. */
#ifndef BASE_ALLOC_H
#define BASE_ALLOC_H

/** From now on the process exits silently with this status, instead of aborting. It is for a child
 * whose parent reports the cause. Call it before any thread is started. */
void mk_alloc_exit_on_failure(int status);

#endif
