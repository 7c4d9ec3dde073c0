/* memory.h - the two kinds of limits that memory.c measures. */
#ifndef OS_MEMORY_H
#define OS_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

/** Bytes that are left in the machine and the control group; UINT64_MAX: not known. */
uint64_t mk_os_memory_shared(void);
/** Is there a limit on this process's data or address space? */
bool mk_os_memory_is_limited(void);

#endif
