/* false_clock.c - a library that `check organism` preloads into a replica to give it another date.
 *
 * Each reading is one millisecond after the last. Other clocks than the wall clock start near 0, so
 * a wait for one of their deadlines ends at once. */
#include <stdlib.h>
#include <sys/select.h>
#include <time.h>

#define EXPORT __attribute__((visibility("default")))

EXPORT int gettimeofday(struct timeval *ret, void *zone);

static time_t false_clock_start(void)
{
    time_t seconds = 0;

    for (const char *p = getenv("COALITION_CHECK_TIME"); p != NULL && *p != '\0'; p++)
        seconds = 10 * seconds + (*p - '0');
    return seconds;
}

static struct timespec false_clock_read(time_t start)
{
    static long readings;
    const long ms = ++readings;

    return (struct timespec){.tv_sec = start + ms / 1000, .tv_nsec = ms % 1000 * 1000000};
}

EXPORT int clock_gettime(clockid_t id, struct timespec *ret)
{
    *ret = false_clock_read(id == CLOCK_REALTIME ? false_clock_start() : 1);
    return 0;
}

EXPORT int timespec_get(struct timespec *ret, int base)
{
    *ret = false_clock_read(false_clock_start());
    return base;
}

EXPORT int gettimeofday(struct timeval *ret, void *zone)
{
    const struct timespec now = false_clock_read(false_clock_start());

    (void)zone;
    *ret = (struct timeval){.tv_sec = now.tv_sec, .tv_usec = now.tv_nsec / 1000};
    return 0;
}

EXPORT time_t time(time_t *ret)
{
    const time_t now = false_clock_read(false_clock_start()).tv_sec;

    if (ret != NULL)
        *ret = now;
    return now;
}
