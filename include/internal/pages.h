/* pages.h - finds the pages of a private file mapping that this process has written to. */
#ifndef INTERNAL_PAGES_H
#define INTERNAL_PAGES_H

#include <stddef.h>
#include <stdint.h>

struct mk_os_pages {
    uint64_t start, end; /* addresses */
    uint64_t reserved;
};

/** Lists the ranges of such pages in [start, start + n), and returns their number. -1: there are
 * over `max`, or the system cannot tell, which needs Linux 6.7. Any thread may call it. */
int mk_os_written_pages(struct mk_os_pages *out, size_t max, const void *start, size_t n);

#endif
