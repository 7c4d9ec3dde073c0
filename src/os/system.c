/* system.c - the choice of code paths, the clock, and this process's limits (internal/os.h). */
#include <internal/os.h>

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#ifdef __linux__
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#else
#include <pthread.h>
#endif

#ifdef __linux__
#define SUSPEND_CLOCK CLOCK_BOOTTIME

static bool system_portable;

/* Before any thread can change the environment. */
__attribute__((constructor)) static void system_choose(void)
{
    const char *value = getenv("COALITION_PORTABLE"); /* tidy: ok, children must inherit it */

    system_portable = value != NULL && strcmp(value, "1") == 0;
}
#else
#define SUSPEND_CLOCK CLOCK_MONOTONIC_RAW /* mach_continuous_time() */

static const bool system_portable = true;
#endif

bool mk_os_is_linux(void)
{
    return !system_portable;
}

uint64_t mk_os_clock_ns(void)
{
    struct timespec now;

    clock_gettime(SUSPEND_CLOCK, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

unsigned long long mk_os_thread_id(void)
{
#ifdef __linux__
    return (unsigned long long)syscall(SYS_gettid);
#else
    uint64_t id = 0;

    pthread_threadid_np(NULL, &id);
    return id;
#endif
}

uint64_t mk_os_peak_memory(void)
{
    struct rusage usage = {0};

    getrusage(RUSAGE_SELF, &usage);
#ifdef __APPLE__
    return (uint64_t)usage.ru_maxrss;
#else
    return (uint64_t)usage.ru_maxrss << 10;
#endif
}

/* Children inherit only the limit, and Linux's core handler behind a pipe obeys only the flag. */
void mk_os_forbid_core_files(void)
{
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
#ifdef __linux__
    prctl(PR_SET_DUMPABLE, 0);
#endif
}

void mk_os_raise_file_limit(void)
{
    struct rlimit limit;
    rlim_t most;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    most = limit.rlim_max;
#ifdef __APPLE__
    most = most < OPEN_MAX ? most : OPEN_MAX; /* it reports no hard limit, but has one */
#endif
    if (limit.rlim_cur < most) {
        limit.rlim_cur = most;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}
