/* alloc.h - what a failed allocation does. */
#ifndef BASE_ALLOC_H
#define BASE_ALLOC_H

#include <stddef.h>

/** From now on the process exits silently with this status, instead of aborting. It is for a child
 * whose parent reports the cause. Call it before any thread is started. */
void mk_alloc_exit_on_failure(int status);
/** mk_realloc() for a caller that can do without the memory: NULL leaves p unchanged. */
void *mk_try_realloc(void *p, size_t n);

#endif
