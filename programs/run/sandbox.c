/* sandbox.c - a workload's namespaces, its root, and its process 1. When that process ends, the
 * kernel kills everything else in the sandbox and drops its mounts. */
#include "run.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SANDBOX_FIRST_ID (1u << 20)
#define SANDBOX_IDS 65536u
#define SANDBOX_HOSTNAME "grant"
#define SANDBOX_HOSTS_MAX 65536

/* The image may have a symbolic link where a mount belongs; it is replaced, not followed. */
static int sandbox_mount(const char *type, const char *at, const char *options)
{
    unlink(at);
    mkdir(at, 0755);
    return mount(type, at, type, MS_NOSUID | MS_NOEXEC, options) == 0 ? 0 : os_fail(at);
}

static int sandbox_devices(void)
{
    static const char *const devices[] = {"/dev/null",   "/dev/zero",    "/dev/full",
                                          "/dev/random", "/dev/urandom", "/dev/tty"};
    static const char *const links[][2] = {{"pts/ptmx", "dev/ptmx"},
                                           {"/proc/self/fd", "dev/fd"},
                                           {"fd/0", "dev/stdin"},
                                           {"fd/1", "dev/stdout"},
                                           {"fd/2", "dev/stderr"}};

    if (sandbox_mount("tmpfs", "dev", "mode=755") != 0 ||
        sandbox_mount("tmpfs", "dev/shm", NULL) != 0 ||
        sandbox_mount("devpts", "dev/pts", "newinstance,ptmxmode=0666,max=64") != 0)
        return MK_EIO;
    for (size_t i = 0; i < MK_COUNT(devices); i++)
        if (mknod(devices[i] + 1, S_IFREG, 0) != 0 ||
            mount(devices[i], devices[i] + 1, NULL, MS_BIND, NULL) != 0)
            return os_fail(devices[i]);
    for (size_t i = 0; i < MK_COUNT(links); i++)
        if (symlink(links[i][0], links[i][1]) != 0)
            return os_fail(links[i][1]);
    return 0;
}

/* curl runs among the machine's files, whose resolv.conf may name a resolver on its loopback. If
 * this fails, only stores with a name are lost, and curl says so. */
void sandbox_lend_resolvers(const char *resolvers)
{
    if (*resolvers == '\0' || mount("resolvers", "/tmp", "tmpfs", MS_NOSUID | MS_NOEXEC, NULL) != 0)
        return;
    if (os_write("/tmp/resolv.conf", MK_BYTES(resolvers, strlen(resolvers))) == 0)
        mount("/tmp/resolv.conf", "/etc/resolv.conf", NULL, MS_BIND, NULL);
    umount2("/tmp", MNT_DETACH);
}

/* `docker export` leaves this file empty. What an image has in it stays, and comes first. */
static int sandbox_write_hosts(void)
{
    static const char path[] = "/etc/hosts";
    struct stat st;
    const bool own = lstat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0;
    const char *text;

    if (own && st.st_size > SANDBOX_HOSTS_MAX)
        return 0;
    text = os_format("%s%s127.0.0.1 localhost\n::1 localhost\n127.0.1.1 " SANDBOX_HOSTNAME "\n",
                     own ? os_read(path) : "", own ? "\n" : "");
    return os_write(path, MK_BYTES(text, strlen(text)));
}

/* Makes the working directory the root, and lets go of the machine's files. */
static int sandbox_pivot(const char *resolvers)
{
    if (sandbox_devices() != 0 || sandbox_mount("proc", "proc", NULL) != 0)
        return MK_EIO;
    if (syscall(SYS_pivot_root, ".", ".") != 0 || umount2(".", MNT_DETACH) != 0 || chdir("/") != 0)
        return os_fail("pivot_root");
    mkdir("/root", 0700);
    if (mkdir("/tmp", 0700) == 0)
        chmod("/tmp", 01777);
    mkdir("/etc", 0755);
    if (sandbox_write_hosts() != 0)
        return MK_EIO;
    return os_write("/etc/resolv.conf", MK_BYTES(resolvers, strlen(resolvers)));
}

/* The workload is measured, so it may have quotes made, by which it gets its keys. */
static int sandbox_lend_quotes(void)
{
    unlink("sys");
    mkdir("sys", 0755);
    return mount("/sys", "sys", NULL, MS_BIND | MS_REC, NULL) == 0 ? 0 : os_fail("image: /sys");
}

static int sandbox_build(const struct run *r, const int *images)
{
    static const char hostname[] = SANDBOX_HOSTNAME;
    const char *resolvers = network_resolvers("nameserver ", "\n");
    const bool in_guest = r->kind == RUN_IN_GUEST;
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY};

    umask(022);
    if (confine_become_root() != 0)
        return MK_EIO;
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || setsid() < 0 || chdir("/") != 0 ||
        unshare(CLONE_NEWCGROUP) != 0 || sethostname(hostname, strlen(hostname)) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
        return os_fail("namespaces");
    /* From Linux 5.12 on, tar cannot even write to the machine's world-writable folders. */
    if (!in_guest &&
        mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof read_only) != 0 &&
        errno != ENOSYS)
        return os_fail("mount_setattr");
    sandbox_lend_resolvers(resolvers);
    if ((!in_guest && network_configure(r) != 0) || image_unpack(&r->order, images) != 0 ||
        (in_guest && sandbox_lend_quotes() != 0))
        return MK_EIO;
    /* The image's links could lead out through /proc/self/fd, so no other descriptor stays open. */
    closefrom(STDERR_FILENO + 1);
    if (sandbox_pivot(resolvers) !=
        0) /* a bridge must not blame the machine for what an image has there */
        return run_refuse("%s", os_format("image: %s", run_fault.text));
    return in_guest && guest_admit(&r->order.ca) != 0 ? MK_EREFUSED : confine_lock();
}

/* A sender outside the namespace has no pid in it. systemd signals all processes of a scope, and
 * the supervisor must not take that for the workload's own `kill 1`. */
static void sandbox_terminated(int signo, siginfo_t *info, void *context)
{
    (void)signo;
    (void)context;
    if (info->si_pid != 0)
        _exit(0);
}

/* Process 1. Its standard input is the channel to the supervisor. */
static _Noreturn void sandbox_init(const struct run *r, const int *images)
{
    const struct sigaction terminated = {.sa_sigaction = sandbox_terminated,
                                         .sa_flags = SA_SIGINFO | SA_RESTART};
    char go;

    if (read(STDIN_FILENO, &go, 1) != 1)
        _exit(EXIT_FAILURE);
    if (r->kind == RUN_VM)
        prctl(PR_SET_PDEATHSIG, SIGKILL);
    if ((r->kind == RUN_VM ? vm_run(r, images) : sandbox_build(r, images)) != 0) {
        os_send(STDIN_FILENO, run_fault.text, strlen(run_fault.text));
        _exit(EXIT_FAILURE);
    }
    signal(SIGCHLD, SIG_IGN); /* the kernel reaps orphans */
    sigaction(SIGTERM, &terminated, NULL);
    os_reset_signals();
    if (os_send(STDIN_FILENO, "", 1) != 0)
        _exit(EXIT_FAILURE);
    for (;;)
        pause();
}

uid_t sandbox_first_id(const struct run *r)
{
    return SANDBOX_FIRST_ID + SANDBOX_IDS * r->slot;
}

/* QEMU needs the machine's own root, and a guest's network is its workload's. */
static unsigned long sandbox_namespaces(enum run_kind kind)
{
    return RUN_NAMESPACES & ~(kind != RUN_SANDBOX ? CLONE_NEWUSER : 0) &
           ~(kind == RUN_IN_GUEST ? CLONE_NEWNET : 0);
}

int sandbox_start(const struct run *r, pid_t *ret_init, int *ret_channel)
{
    const char *ids = os_format("0 %u %u", sandbox_first_id(r), SANDBOX_IDS);
    int channel[2], images[COMPUTE_LIST_MAX];
    pid_t init;

    image_open(&r->order, images);
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, channel) != 0)
        return os_fail("socketpair");
    init = (pid_t)syscall(SYS_clone, sandbox_namespaces(r->kind) | SIGCHLD, NULL, NULL, NULL, NULL);
    if (init == 0) {
        close(channel[0]);
        dup2(channel[1], STDIN_FILENO);
        sandbox_init(r, images);
    }
    if (init < 0)
        return os_fail("new namespaces");
    close(channel[1]);
    *ret_init = init; /* also after a failure, so that the caller ends it */
    *ret_channel = channel[0];
    /* This descriptor stays open, so that the veth's counters outlast the workload. */
    if (open(os_format("/proc/%d/ns/net", init), O_RDONLY | O_CLOEXEC) < 0)
        return os_fail("network namespace");
    if (r->kind == RUN_SANDBOX && (os_set(os_format("/proc/%d/uid_map", init), ids) != 0 ||
                                   os_set(os_format("/proc/%d/gid_map", init), ids) != 0))
        return MK_EIO;
    if (cgroup_join(init) != 0 || (r->kind != RUN_IN_GUEST && network_create(r, init) != 0))
        return MK_EIO;
    return os_send(channel[0], "", 1) == 0 ? 0 : os_fail("process 1");
}
