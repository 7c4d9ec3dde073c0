/* guard_thread.c - how much of the time that passes is the guarded thread's own (guard_parts.h). */
#include "os/guard_parts.h"

#include <mosaik/text.h>

#include <fcntl.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define THREAD_FIELDS_BEFORE_TIMES 11u /* counting from the state */

static int thread_stat = -1;

void mk_guard_thread_prepare(void)
{
    if (thread_stat >= 0)
        close(thread_stat);
    thread_stat = open("/proc/thread-self/stat", O_RDONLY | O_CLOEXEC);
}

struct mk_guard_thread mk_guard_thread_sample(void)
{
    char text[1024];
    const ssize_t n = pread(thread_stat, text, sizeof text - 1, 0);
    uint64_t user, system;
    const char *name_end;
    struct mk_str rest;

    text[n > 0 ? n : 0] = '\0';
    name_end = strrchr(text, ')');
    if (name_end == NULL || name_end[1] != ' ')
        return (struct mk_guard_thread){.sleeps = true};
    rest = mk_str_of(name_end + 2);
    for (unsigned i = 0; i < THREAD_FIELDS_BEFORE_TIMES; i++)
        mk_str_cut(&rest, ' ');
    if (mk_str_u64(&user, mk_str_cut(&rest, ' '), UINT64_MAX) != 0 ||
        mk_str_u64(&system, mk_str_cut(&rest, ' '), UINT64_MAX) != 0)
        return (struct mk_guard_thread){.sleeps = true};
    return (struct mk_guard_thread){(user + system) *
                                        (1000 * GUARD_NS_PER_MS / (uint64_t)sysconf(_SC_CLK_TCK)),
                                    name_end[2] == 'S'};
}

uint64_t mk_guard_thread_cpu_ns(void)
{
    struct timespec t = {0};

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (uint64_t)t.tv_sec * 1000 * GUARD_NS_PER_MS + (uint64_t)t.tv_nsec;
}
