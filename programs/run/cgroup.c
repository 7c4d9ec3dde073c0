/* cgroup.c - a workload's limits and meters, in cgroups beneath this process's own.
 *
 * The grant's folder has a symbolic link to the cgroup of each controller; with cgroup v2 they all
 * lead to the same one. So `enter` and `stop` find them wherever they themselves run. */
#include "run.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CGROUP_MOUNT "/sys/fs/cgroup"
#define CGROUP_PERIOD_US 100000u
#define CGROUP_PROCESSES 4096u
#define CGROUP_VM_MIB 1024u /* beyond a guest's own: QEMU, and the files that it boots from */
#define CGROUP_TRIES 250u
#define CGROUP_RETRY_MS 20

static const char *const cgroup_controllers[] = {"cpu", "cpuacct", "memory", "pids"};

static bool cgroup_is_v2(void)
{
    return access(CGROUP_MOUNT "/cgroup.controllers", F_OK) == 0;
}

/* This process's cgroup of a controller, or of "" in v2; NULL if it has none. */
static const char *cgroup_own(const char *controller)
{
    char *rest = os_read("/proc/self/cgroup"), *line;

    while ((line = strsep(&rest, "\n")) != NULL) {
        char *names, *name;

        strsep(&line, ":");
        names = strsep(&line, ":");
        while (line != NULL && (name = strsep(&names, ",")) != NULL)
            if (strcmp(name, controller) == 0)
                return os_format(CGROUP_MOUNT "/%s%s", controller, line);
    }
    return NULL;
}

/* In v2 a cgroup with processes cannot pass controllers on, so these two move to a leaf first. The
 * leaf goes with the delegated cgroup around it. */
static int cgroup_delegate(const char *own)
{
    const char *control = os_format("%s/cgroup.subtree_control", own),
               *wanted = "+cpu +memory +pids";
    const char *leaf = os_format("%s/supervisor", own),
               *processes = os_format("%s/cgroup.procs", leaf);
    const char *starter = os_format("%d", getppid()), *back = os_format("%s/cgroup.procs", own);

    if (os_set(control, wanted) == 0)
        return 0;
    if (getppid() == 1 || mkdir(leaf, 0755) != 0)
        return os_fail(leaf);
    if (os_set(processes, "0") == 0 && os_set(processes, starter) == 0 &&
        os_set(control, wanted) == 0)
        return 0;
    os_set(back, "0");
    os_set(back, starter);
    rmdir(leaf);
    return run_refuse(
        "limits: start it alone in a cgroup with the cpu, memory and pids controllers");
}

static int cgroup_limit(const struct run *r, bool v2)
{
    const struct compute_order *o = &r->order;
    const uint64_t bytes = (o->ram_mib + (r->kind == RUN_VM ? CGROUP_VM_MIB : 0)) << 20;
    const struct {
        const char *path;
        uint64_t value;
        bool optional; /* the kernel may lack swap accounting */
    } limits[] = {
        {v2 ? "cpu/cpu.max" : "cpu/cpu.cfs_quota_us", o->millicores * CGROUP_PERIOD_US / 1000},
        {v2 ? "memory/memory.max" : "memory/memory.limit_in_bytes", bytes},
        {v2 ? "memory/memory.swap.max" : "memory/memory.memsw.limit_in_bytes", v2 ? 0 : bytes,
         true},
        {"pids/pids.max", CGROUP_PROCESSES},
    };

    for (size_t i = 0; i < MK_COUNT(limits); i++)
        if (os_set(limits[i].path, os_format("%" PRIu64, limits[i].value)) != 0 &&
            !limits[i].optional)
            return MK_EIO;
    return 0;
}

/* In v2 the root lists what can be delegated, and `cpu` also does the accounting. */
static bool cgroup_has(const char *controller)
{
    char *rest = os_read(CGROUP_MOUNT "/cgroup.controllers"), *name;
    const char *own = cgroup_own(controller);

    if (!cgroup_is_v2())
        return own != NULL && access(own, F_OK) == 0;
    while ((name = strsep(&rest, " \n")) != NULL)
        if (strcmp(name, controller) == 0)
            return true;
    return strcmp(controller, "cpuacct") == 0;
}

int cgroup_check(void)
{
    const char *own = cgroup_own(cgroup_is_v2() ? "" : "memory");

    for (size_t i = 0; i < MK_COUNT(cgroup_controllers); i++)
        if (!cgroup_has(cgroup_controllers[i]))
            return run_refuse(
                "limits: this machine has no %1$s cgroup; boot it with cgroup_enable=%1$s",
                cgroup_controllers[i]);
    if (own == NULL || access(own, W_OK) != 0)
        return run_refuse("limits: this process's cgroup is not writable");
    if (access(os_format("%s/cgroup.type", own), F_OK) == 0 && access(RUN_SYSTEMD, F_OK) != 0)
        return run_refuse("limits: below the root of cgroup v2, systemd must delegate a cgroup");
    return 0;
}

int cgroup_create(const struct run *r)
{
    const char *unified = cgroup_is_v2() ? cgroup_own("") : NULL;

    if (unified != NULL && cgroup_delegate(unified) != 0)
        return MK_EIO;
    for (size_t i = 0; i < MK_COUNT(cgroup_controllers); i++) {
        const char *own = unified != NULL ? unified : cgroup_own(cgroup_controllers[i]), *path;

        if (own == NULL)
            return run_refuse("limits: this machine has no %s cgroup", cgroup_controllers[i]);
        path = os_format("%s/coalition-%s", own, r->name);
        if (symlink(path, cgroup_controllers[i]) != 0 ||
            (mkdir(path, 0755) != 0 && errno != EEXIST))
            return os_fail(path);
    }
    return cgroup_limit(r, unified != NULL);
}

int cgroup_join(pid_t pid)
{
    struct stat link;

    for (size_t i = 0; i < MK_COUNT(cgroup_controllers); i++)
        if (lstat(cgroup_controllers[i], &link) == 0 &&
            os_set(os_format("%s/cgroup.procs", cgroup_controllers[i]), os_format("%d", pid)) != 0)
            return MK_EIO;
    return 0;
}

uint64_t cgroup_cpu_ns(void)
{
    return cgroup_is_v2() ? 1000 * os_number("cpu/cpu.stat", "usage_usec ", 0)
                          : os_number("cpuacct/cpuacct.usage", "", 0);
}

uint64_t cgroup_memory_bytes(void)
{
    return os_number(cgroup_is_v2() ? "memory/memory.current" : "memory/memory.usage_in_bytes", "",
                     0);
}

bool cgroup_out_of_memory(void)
{
    return os_number(cgroup_is_v2() ? "memory/memory.events" : "memory/memory.oom_control",
                     "oom_kill ", 0) > 0;
}

void cgroup_remove(void)
{
    char path[PATH_MAX];

    for (size_t i = 0; i < MK_COUNT(cgroup_controllers); i++) {
        unsigned tries = realpath(cgroup_controllers[i], path) != NULL ? CGROUP_TRIES : 0;

        /* Killed processes take a moment to leave, and v1 has no event for that. */
        while (tries-- > 0 && rmdir(path) != 0 && errno == EBUSY)
            poll(NULL, 0, CGROUP_RETRY_MS);
    }
}
