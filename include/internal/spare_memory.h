/* spare_memory.h - optional work that must not take the memory of a node on the same host.
 *
 * What the work needs is not known before it has run. So it runs in a child process, which is ended
 * before the machine or the control group has too little left. It is not installed. */
#ifndef INTERNAL_SPARE_MEMORY_H
#define INTERNAL_SPARE_MEMORY_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

/** Makes the call in a child process, and appends its result to ret_result. The caller must have no
 * other thread that the call needs. MK_ENOMEM: there was no room for it. MK_EIO: the child could
 * not be started, or crashed. Both come with the reason. */
int mk_call_in_spare_memory(struct mk_buf *ret_result,
                            void (*call)(void *arg, struct mk_buf *result), void *arg,
                            struct mk_fault *reterr);

#endif
