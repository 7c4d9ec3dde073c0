/* heap.c - configures and measures the C library's allocator (heap.h, internal/os.h).
 *
 * The limits on data and address space count the whole heap, including its free blocks, and the
 * heap shrinks only at its end. So under such a limit, fragmentation can make an allocation fail
 * while much is free. */
#include "os/heap.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#ifdef __GLIBC__
#include <malloc.h>

#define HEAP_LARGE (1u << 20)       /* the largest value, message or log entry */
#define HEAP_MAPPED (64 << 10)      /* includes the chunks of an arena */
#define HEAP_LOW_LIMIT (2u << 30)   /* above it, mappings could exceed vm.max_map_count */
#define HEAP_KEPT (2 << 20)         /* at the heap's end, to save system calls */
#define HEAP_REPORT_MAX (16u << 10) /* a line for each of one arena's bins */
#define HEAP_SORTED_PER_CALL 10000u /* glibc's MAX_ITERS */
#define HEAP_UNCACHED 4096u         /* too large for a thread's cache */

static bool heap_limit_is_low(int resource)
{
    struct rlimit limit;

    return getrlimit(resource, &limit) == 0 && limit.rlim_cur <= HEAP_LOW_LIMIT;
}

/* By default, glibc comes to extend the heap for blocks of up to 32 MiB. Small, lasting blocks then
 * divide that space. A separate mapping is slower, but is returned whole. */
void mk_os_configure_heap(void)
{
    mallopt(M_ARENA_MAX, 1);
    if (heap_limit_is_low(RLIMIT_DATA) || heap_limit_is_low(RLIMIT_AS)) {
        mallopt(M_MMAP_THRESHOLD, HEAP_MAPPED);
        mallopt(M_TRIM_THRESHOLD, HEAP_KEPT);
    }
}

void mk_os_return_memory(void)
{
    malloc_trim(0);
}

/* Freed blocks of all sizes share one bin, until allocations sort them. */
static void heap_sort_bins(uint64_t blocks)
{
    for (uint64_t i = 0; i <= blocks / HEAP_SORTED_PER_CALL; i++) {
        void *volatile block = malloc(HEAP_UNCACHED); /* tidy: ok, it may fail */

        free(block); /* tidy: ok, from malloc */
    }
}

/* A bin is reported as `total="BYTES" count="BLOCKS"/>`. Each block may leave a remainder. */
static uint64_t heap_large_in_bin(struct mk_str text)
{
    uint64_t bytes, blocks;

    if (!mk_str_skip(&text, "total=\"") ||
        mk_str_u64(&bytes, mk_str_cut(&text, '"'), UINT64_MAX) != 0 ||
        !mk_str_skip(&text, " count=\"") ||
        mk_str_u64(&blocks, mk_str_cut(&text, '"'), UINT32_MAX) != 0 || !mk_str_skip(&text, "/>"))
        return 0;
    return mk_sub_sat(bytes, blocks * HEAP_LARGE);
}

/* Trial allocations would tell as well, but could make those of another thread fail. */
static uint64_t heap_large_in_bins(uint64_t blocks)
{
    char report[HEAP_REPORT_MAX] = "";
    FILE *file = fmemopen(report, sizeof report - 1, "w");
    uint64_t large = 0;

    if (file == NULL)
        return 0;
    heap_sort_bins(blocks);
    (void)malloc_info(0, file);
    (void)fclose(file);
    for (const char *at = strstr(report, "total="); at != NULL; at = strstr(at + 1, "total="))
        large += heap_large_in_bin(mk_str_of(at));
    return large;
}

struct mk_os_heap mk_os_heap(bool counts_large)
{
#if __GLIBC_PREREQ(2, 33)
    const struct mallinfo2 heap = mallinfo2();
#else
    const struct mallinfo heap = mallinfo(); /* it counts modulo 2^32, so it may say too little */
#endif
    const uint64_t mask = UINT64_MAX >> (64 - 8 * sizeof heap.fordblks);
    const uint64_t unused = (uint64_t)heap.fordblks & mask, end = (uint64_t)heap.keepcost & mask;
    const uint64_t blocks = ((uint64_t)heap.ordblks + (uint64_t)heap.smblks) & mask;
    const uint64_t large = counts_large ? end + heap_large_in_bins(blocks) : 0;

    return (struct mk_os_heap){((uint64_t)heap.uordblks & mask) + ((uint64_t)heap.hblkhd & mask),
                               unused, mk_min(large, unused)};
}
#else
void mk_os_configure_heap(void) {}

void mk_os_return_memory(void) {}

struct mk_os_heap mk_os_heap(bool counts_large)
{
    (void)counts_large;
    return (struct mk_os_heap){0};
}
#endif
