/* memory.c - how much memory this process uses, and how much more it can get (internal/os.h).
 *
 * Four things can end it: the machine's memory, its control group's limit, and the limits on its
 * data and its address space. Only Linux is measured. */
#include "os/memory.h"

#include "os/heap.h"

#include <internal/os.h>
#include <mosaik/text.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define CGROUP_ROOT "/sys/fs/cgroup"
#define TEXT_MAX 4096u

static bool memory_file(char out[TEXT_MAX], const char *folder, const char *name)
{
    char path[PATH_MAX];
    const int fd = snprintf(path, sizeof path, "%s/%s", folder, name) < (int)sizeof path
                       ? open(path, O_RDONLY | O_CLOEXEC)
                       : -1;
    const ssize_t n = fd >= 0 ? mk_os_read(fd, out, TEXT_MAX - 1) : -1;

    if (fd >= 0)
        close(fd);
    out[n > 0 ? n : 0] = '\0';
    return n > 0;
}

/* What follows `start` in the first line that begins with it; NULL if none does. */
static const char *memory_line(const char *text, const char *start)
{
    for (const char *at = strstr(text, start); at != NULL; at = strstr(at + 1, start))
        if (at == text || at[-1] == '\n')
            return at + strlen(start);
    return NULL;
}

/* The digits after any blanks; 0 if there are none. */
static uint64_t memory_digits(const char *text)
{
    const char *digits = text + strspn(text, " \t");
    uint64_t n;

    return mk_str_u64(&n, (struct mk_str){digits, strspn(digits, "0123456789")}, UINT64_MAX) == 0
               ? n
               : 0;
}

static uint64_t memory_field(const char *text, const char *name, uint64_t unit)
{
    const char *value = memory_line(text, name);

    return value != NULL ? memory_digits(value) * unit : 0;
}

static uint64_t memory_left_under(int resource, uint64_t used)
{
    struct rlimit limit;

    if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return UINT64_MAX;
    return mk_sub_sat(limit.rlim_cur, used);
}

/* The page cache is not counted, since the kernel drops it first. */
static uint64_t memory_left_in_group(const char *folder, const char *limit_file, const char *field)
{
    char text[TEXT_MAX];
    uint64_t limit;

    if (!memory_file(text, folder, limit_file) || (limit = memory_digits(text)) == 0 ||
        limit > INT64_MAX / 2)
        return UINT64_MAX; /* it says "max", or nearly 2^63 in version 1 */
    return memory_file(text, folder, "memory.stat")
               ? mk_sub_sat(limit, memory_field(text, field, 1))
               : UINT64_MAX;
}

/* Any group above this one may have the lowest limit. A container sees its own group as the root.
 */
static uint64_t memory_left_in_groups(void)
{
    char text[TEXT_MAX], folder[TEXT_MAX + sizeof CGROUP_ROOT "/memory"];
    const char *v1 = memory_file(text, "/proc/self", "cgroup") ? strstr(text, ":memory:") : NULL;
    const char *own = v1 != NULL ? v1 + strlen(":memory:") : memory_line(text, "0::");
    const char *root = v1 != NULL ? CGROUP_ROOT "/memory" : CGROUP_ROOT;
    uint64_t left = UINT64_MAX;

    if (own == NULL)
        return left;
    snprintf(folder, sizeof folder, "%s%.*s", root, (int)strcspn(own, "\n"), own);
    for (char *end = folder + strlen(folder); end != NULL;
         end = strrchr(folder + strlen(root), '/')) {
        *end = '\0';
        left = mk_min(
            left, v1 != NULL ? memory_left_in_group(folder, "memory.limit_in_bytes", "total_rss ")
                             : memory_left_in_group(folder, "memory.max", "anon "));
    }
    return left;
}

static uint64_t memory_left_in_machine(void)
{
    char text[TEXT_MAX];

    if (!memory_file(text, "/proc", "meminfo") || memory_line(text, "MemAvailable:") == NULL)
        return UINT64_MAX;
    return memory_field(text, "MemAvailable:", 1024) + memory_field(text, "SwapFree:", 1024);
}

uint64_t mk_os_memory_shared(void)
{
    return mk_min(memory_left_in_machine(), memory_left_in_groups());
}

bool mk_os_memory_is_limited(void)
{
    return mk_min(memory_left_under(RLIMIT_DATA, 0), memory_left_under(RLIMIT_AS, 0)) != UINT64_MAX;
}

/* Unused parts of the heap all count against this process's own limits, but against the shared ones
 * only while they are resident.
 *
 * Under its own limits, a small gap serves only data that fits into it. If all gaps counted as
 * free, larger data would exhaust the rest unnoticed. If none did, scattered deletes would make no
 * room. So they count for at most half of what is free. */
static struct mk_os_memory memory_with_heap(uint64_t resident, uint64_t own, uint64_t shared)
{
    const struct mk_os_heap heap = mk_os_heap(/* counts_large= */ own != UINT64_MAX);
    const uint64_t reusable = mk_min(heap.unused, mk_sub_sat(resident, heap.used));
    const uint64_t all = mk_min(mk_add_sat(own, heap.unused), mk_add_sat(shared, reusable));
    const uint64_t large = mk_min(all, mk_add_sat(own, heap.large));
    const uint64_t fragmented = mk_sub_sat(all - large, large);

    return (struct mk_os_memory){resident - reusable + fragmented, all - fragmented, large,
                                 fragmented, mk_sub_sat(all - fragmented, own)};
}

struct mk_os_memory mk_os_memory(bool exact)
{
    char text[TEXT_MAX];
    uint64_t resident, own, shared;

    if (!mk_os_is_linux() || !memory_file(text, "/proc/self", "status"))
        return (struct mk_os_memory){0, UINT64_MAX, UINT64_MAX};
    resident = memory_field(text, "RssAnon:", 1024);
    own = mk_min(memory_left_under(RLIMIT_DATA, memory_field(text, "VmData:", 1024)),
                 memory_left_under(RLIMIT_AS, memory_field(text, "VmSize:", 1024)));
    shared = mk_os_memory_shared();
    return exact ? memory_with_heap(resident, own, shared)
                 : (struct mk_os_memory){resident, mk_min(own, shared), mk_min(own, shared)};
}
