/* heap.h - what the C library's allocator holds. Only glibc reports it; elsewhere all is 0. */
#ifndef OS_HEAP_H
#define OS_HEAP_H

#include <stdbool.h>
#include <stdint.h>

struct mk_os_heap {
    uint64_t used, unused; /* bytes that are allocated, and that are kept for later */
    uint64_t large;        /* of `unused`, at least so many can be allocated in blocks of 1 MiB */
};

/** It visits every free block, and does so twice with `counts_large`. Without, `large` is 0. */
struct mk_os_heap mk_os_heap(bool counts_large);

#endif
