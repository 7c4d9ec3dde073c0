/* random.h - getrandom(), which glibc has since 2.25 (newer.c). */
#ifndef MK_GLIBC_SYS_RANDOM_H
#define MK_GLIBC_SYS_RANDOM_H

#include <sys/types.h>

ssize_t getrandom(void *p, size_t n, unsigned flags);

#endif
