/* late_clock.c - preloaded into a bot, it makes the wall clock LATE_S seconds late. */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* tidy: ok, it stands for the system's */
int clock_gettime(clockid_t id, struct timespec *ret)
{
    const int rv = (int)syscall(SYS_clock_gettime, id, ret);

    ret->tv_sec -= id == CLOCK_REALTIME ? LATE_S : 0;
    return rv;
}
