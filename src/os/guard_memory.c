/* guard_memory.c - how much memory a process uses, and how much there is (internal/guard.h). */
#include "os/guard_parts.h"

#include <internal/os.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#ifdef __APPLE__
#include <libproc.h>
#endif

#define MEMORY_TEXT_MAX 4096
/* The reserve is well below the quarter that a full node has left, so that rules can delete. */
#define MEMORY_RESERVE_PART 16u
#define MEMORY_RESERVE_MIN (8u << 20)
#define MEMORY_RESERVE_MAX (128u << 20)

static struct mk_str memory_read(char out[MEMORY_TEXT_MAX], int fd)
{
    const ssize_t n = pread(fd, out, MEMORY_TEXT_MAX, 0);

    return (struct mk_str){out, n > 0 ? (size_t)n : 0};
}

/* Empty if the file cannot be read. */
static struct mk_str memory_read_path(char out[MEMORY_TEXT_MAX], const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    const struct mk_str text = memory_read(out, fd);

    if (fd >= 0)
        close(fd);
    return text;
}

static uint64_t memory_number(struct mk_str text, uint64_t otherwise)
{
    uint64_t n;

    return text.n > 0 && mk_str_u64(&n, mk_str_trim(text), UINT64_MAX) == 0 ? n : otherwise;
}

#ifdef __APPLE__
void mk_guard_memory_prepare(void) {}

uint64_t mk_guard_resident(pid_t process)
{
    struct rusage_info_v2 usage;

    if (proc_pid_rusage(process, RUSAGE_INFO_V2, (rusage_info_t *)&usage) != 0)
        return 0;
    return usage.ri_phys_footprint;
}
#else
static int memory_own_statm = -1;

void mk_guard_memory_prepare(void)
{
    memory_own_statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
}

/* Its fields are numbers of pages: all, the resident ones, and those of them that map files. */
static uint64_t memory_of_statm(struct mk_str text)
{
    uint64_t pages[3] = {0};

    for (size_t i = 0; i < MK_COUNT(pages) && text.n > 0; i++)
        pages[i] = memory_number(mk_str_cut(&text, ' '), 0);
    return mk_sub_sat(pages[1], pages[2]) * (uint64_t)sysconf(_SC_PAGESIZE);
}

uint64_t mk_guard_resident(pid_t process)
{
    char path[32], text[MEMORY_TEXT_MAX];
    struct rusage usage = {0};

    if (process != getpid()) {
        (void)snprintf(path, sizeof path, "/proc/%d/statm", (int)process);
        return memory_of_statm(memory_read_path(text, path));
    }
    if (memory_own_statm >= 0)
        return memory_of_statm(memory_read(text, memory_own_statm));
    getrusage(RUSAGE_SELF, &usage); /* without /proc, the peak has to do */
    return (uint64_t)usage.ru_maxrss * 1024;
}
#endif

static bool memory_fits_in(struct mk_os_memory m, uint64_t bytes)
{
    const uint64_t part = mk_add_sat(m.used, m.free) / MEMORY_RESERVE_PART;

    return mk_sub_sat(m.large, bytes) >=
           mk_min(mk_max(part, MEMORY_RESERVE_MIN), MEMORY_RESERVE_MAX);
}

bool mk_guard_memory_fits(uint64_t bytes)
{
    return memory_fits_in(mk_os_memory(/* exact= */ false), bytes) ||
           memory_fits_in(mk_os_memory(/* exact= */ true), bytes);
}

/* The lowest limit of a cgroup and its ancestors. A container may see only the last of them. */
static uint64_t memory_cgroup_limit(const char *root, struct mk_str group, const char *file)
{
    char path[PATH_MAX], text[MEMORY_TEXT_MAX];
    uint64_t least = UINT64_MAX;

    for (size_t n = group.n + 1; n-- > 0;) {
        if (n < group.n && group.p[n] != '/')
            continue;
        (void)snprintf(path, sizeof path, "%s%.*s/%s", root, (int)n, group.p, file);
        least = mk_min(least, memory_number(memory_read_path(text, path), UINT64_MAX));
    }
    return least;
}

uint64_t mk_guard_host_memory(void)
{
    const long pages = sysconf(_SC_PHYS_PAGES);
    uint64_t least = pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : UINT64_MAX;
    char text[MEMORY_TEXT_MAX];

    for (struct mk_str rest = memory_read_path(text, "/proc/self/cgroup"); rest.n > 0;) {
        struct mk_str line = mk_str_cut(&rest, '\n');
        uint64_t limit = UINT64_MAX;

        mk_str_cut(&line, ':');
        if (mk_str_skip(&line, ":"))
            limit = memory_cgroup_limit("/sys/fs/cgroup", line, "memory.max");
        else if (mk_str_skip(&line, "memory:"))
            limit = memory_cgroup_limit("/sys/fs/cgroup/memory", line, "memory.limit_in_bytes");
        least = mk_min(least, limit);
    }
    return least;
}
