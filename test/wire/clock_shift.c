/* clock_shift.c - preloaded into a process, lets its clocks be set from outside.
 *
 * CLOCK_SHIFT names a file of signed numbers of eight bytes, as the machine stores them; those
 * that are not there are 0, and whoever writes there changes the clocks at once:
 *
 *     ns that are added to the real time: the wall clock jumps, as when an administrator sets it;
 *     the monotonic time from which that clock runs otherwise, 0: it does not;
 *     how fast it runs from there, in millionths: 1000000 as all others, 0: it stands still;
 *     ns spent suspended: added to the wall clock and CLOCK_BOOTTIME, but not to CLOCK_MONOTONIC;
 *     ns that have passed while awake: added to all three;
 *     not 0: the rate applies to CLOCK_MONOTONIC alone, so a rate of 0 is a suspend in real time.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define EXPORT __attribute__((visibility("default")))
#define SECOND 1000000000

enum { SHIFT, FROM, RATE, SUSPENDED, AWAKE, MONOTONIC_ONLY, NUMBERS };

static const _Atomic int64_t *numbers;

static __attribute__((constructor)) void map(void)
{
    const char *path = getenv("CLOCK_SHIFT");
    int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *p =
        fd >= 0 ? mmap(NULL, NUMBERS * sizeof *numbers, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;

    if (fd >= 0)
        close(fd);
    if (p != MAP_FAILED)
        numbers = p; /* behind the end of the file, on its page, are zeros */
}

static int64_t at_rate(int64_t ns)
{
    const int64_t from = atomic_load(&numbers[FROM]);

    return from == 0 || ns < from ? ns
                                  : from + (ns - from) / 1000 * atomic_load(&numbers[RATE]) / 1000;
}

static int64_t otherwise(clockid_t clock, int64_t ns)
{
    const int64_t awake = atomic_load(&numbers[AWAKE]);
    const int64_t passed = awake + atomic_load(&numbers[SUSPENDED]);

    switch (clock) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
        return ns + atomic_load(&numbers[SHIFT]) + passed;
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_COARSE:
        return at_rate(ns) + awake;
    case CLOCK_BOOTTIME:
        return (atomic_load(&numbers[MONOTONIC_ONLY]) != 0 ? ns : at_rate(ns)) + passed;
    default:
        return ns;
    }
}

EXPORT int clock_gettime(clockid_t clock, struct timespec *ret)
{
    int rv = (int)syscall(SYS_clock_gettime, clock, ret);

    if (rv == 0 && numbers != NULL) {
        int64_t ns = otherwise(clock, (int64_t)ret->tv_sec * SECOND + ret->tv_nsec);

        ret->tv_sec = ns / SECOND;
        ret->tv_nsec = ns % SECOND;
    }
    return rv;
}

/* Python's locks wait until a deadline of the shifted clock, which the kernel would take as its
 * own. */
EXPORT int sem_clockwait(sem_t *restrict sem, clockid_t clock,
                         const struct timespec *restrict abstime)
{
    int (*real)(sem_t *, clockid_t, const struct timespec *);
    struct timespec shifted, t;
    int64_t ns;

    *(void **)&real = dlsym(RTLD_NEXT, "sem_clockwait");
    if (clock_gettime(clock, &shifted) != 0 || syscall(SYS_clock_gettime, clock, &t) != 0)
        return -1;
    ns = t.tv_nsec + abstime->tv_nsec - shifted.tv_nsec + SECOND; /* so that it is positive */
    t.tv_sec += abstime->tv_sec - shifted.tv_sec - 1 + ns / SECOND;
    t.tv_nsec = ns % SECOND;
    return real(sem, clock, &t);
}

EXPORT int gettimeofday(struct timeval *restrict ret, void *restrict zone)
{
    struct timespec t;

    (void)zone;
    if (clock_gettime(CLOCK_REALTIME, &t) != 0)
        return -1;
    *ret = (struct timeval){.tv_sec = t.tv_sec, .tv_usec = t.tv_nsec / 1000};
    return 0;
}

EXPORT time_t time(time_t *ret)
{
    struct timespec t;

    if (clock_gettime(CLOCK_REALTIME, &t) != 0)
        return (time_t)-1;
    if (ret != NULL)
        *ret = t.tv_sec;
    return t.tv_sec;
}
