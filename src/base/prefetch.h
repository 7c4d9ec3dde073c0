/* prefetch.h - loading an object into the processor's cache before it is used.
 *
 * With hundreds of connections, the state of each has left the cache when its next message comes.
 * Lines that are requested together arrive in about the time of one. */
#ifndef BASE_PREFETCH_H
#define BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define MK_CACHE_LINE 64u

/** It reads nothing, so the address need not be valid. */
static inline void mk_prefetch(uintptr_t address, size_t bytes)
{
    for (size_t at = 0; at < bytes; at += MK_CACHE_LINE)
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): it may lie outside any object */
        __builtin_prefetch((const void *)(address + at));
}

#endif
