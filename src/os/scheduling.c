/* scheduling.c - see internal/scheduling.h. */
#include <internal/os.h>
#include <internal/scheduling.h>

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#define SCHEDULING_NICEST 19

unsigned mk_os_processors(void)
{
    long n = sysconf(_SC_NPROCESSORS_ONLN);
#ifdef __linux__
    cpu_set_t allowed;

    if (sched_getaffinity(0, sizeof allowed, &allowed) == 0)
        n = CPU_COUNT(&allowed);
#endif
    return n > 1 ? (unsigned)n : 1;
}

/* Not SCHED_IDLE: on a busy host, such a thread can delay the end of its process by seconds. */
void mk_os_lower_priority(void)
{
#ifdef __linux__
    pthread_setschedparam(pthread_self(), SCHED_BATCH, &(struct sched_param){0});
    setpriority(PRIO_PROCESS, (id_t)mk_os_thread_id(), SCHEDULING_NICEST);
#else
    const struct sched_param lowest = {.sched_priority = sched_get_priority_min(SCHED_OTHER)};

    pthread_setschedparam(pthread_self(), SCHED_OTHER, &lowest);
#endif
}
