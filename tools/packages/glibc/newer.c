/* newer.c - the functions of newer.h and sys/random.h, for x86-64. */
#include "newer.h"
#include "sys/random.h"

#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Linux 3.15 and 3.17 added these; the sysroot's headers are older. */
#define NR_RENAMEAT2 316
#define NR_GETRANDOM 318
#define NR_MEMFD_CREATE 319

void explicit_bzero(void *p, size_t n)
{
    memset(p, 0, n);
    __asm__ volatile("" : : "r"(p) : "memory"); /* so that the stores are not dead */
}

int gettid(void)
{
    return (int)syscall(SYS_gettid);
}

int memfd_create(const char *name, unsigned flags)
{
    return (int)syscall(NR_MEMFD_CREATE, name, flags);
}

int renameat2(int from_base, const char *from, int to_base, const char *to, unsigned flags)
{
    return (int)syscall(NR_RENAMEAT2, from_base, from, to_base, to, flags);
}

ssize_t getrandom(void *p, size_t n, unsigned flags)
{
    return syscall(NR_GETRANDOM, p, n, flags);
}
