/* supervisor.c - the process that owns one workload: builds its sandbox, meters it, ends it on time
 * and removes what it made. It holds a lock on the file `lock` while it lives, and reports in
 * `status`. */
#include "run.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SUPERVISOR_SLOTS 4096u
#define SUPERVISOR_SAMPLE_MS 1000

struct supervisor {
    struct run *run;
    struct compute_status status;
    bool recorded; /* the file `status` has it */
    uint64_t sampled_ms, mib;
    pid_t init;
    int channel, listener, signals;
    int starter; /* `start` returns when this is closed */
};

static void supervisor_report(struct supervisor *s)
{
    struct compute_meter *m = &s->status.meter;
    struct mk_buf json = {0};
    struct timespec now;
    uint64_t ms;

    clock_gettime(CLOCK_MONOTONIC, &now);
    ms = (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
    if (s->starter < 0) { /* a workload that never ran has used nothing */
        *m = (struct compute_meter){cgroup_cpu_ns(), m->mib_ms + s->mib * (ms - s->sampled_ms),
                                    network_bytes(s->run->name)};
        s->mib = compute_units(cgroup_memory_bytes(), 1u << 20);
        s->sampled_ms = ms;
    }
    mk_print_json(&json, &compute_status_type, &s->status);
    s->recorded = os_write("status", mk_buf_bytes(&json)) == 0;
    mk_buf_done(&json);
}

/* The lock is held until the supervisor ends. */
static int supervisor_take_slot(struct run *r)
{
    for (r->slot = 0; r->slot < SUPERVISOR_SLOTS; r->slot++) {
        int fd = open(os_format("../slot-%u", r->slot), O_RDWR | O_CREAT | O_CLOEXEC, 0600);

        if (fd < 0)
            return os_fail("slot");
        if (flock(fd, LOCK_EX | LOCK_NB) == 0)
            return 0;
        close(fd);
    }
    return run_refuse("%u workloads run here already", SUPERVISOR_SLOTS);
}

static int supervisor_build(struct supervisor *s)
{
    struct run *r = s->run;
    const char *pid;
    int rv = door_listen(r, &s->listener, &s->status.port);

    mk_wipe(&r->order.host, sizeof r->order.host);
    if (rv != 0 || supervisor_take_slot(r) != 0 || (!r->unlimited && cgroup_create(r) != 0) ||
        sandbox_start(r, &s->init, &s->channel) != 0)
        return MK_EIO;
    if (r->kind == RUN_VM) /* there is nothing to enter */
        return 0;
    pid = os_format("%d", s->init);
    return os_write("pid", MK_BYTES(pid, strlen(pid)));
}

static int supervisor_hear_init(struct supervisor *s)
{
    char text[MK_FAULT_MAX] = "";

    if (read(s->channel, text, sizeof text - 1) <= 0)
        return run_refuse("the workload ended its process 1");
    if (text[0] != '\0')
        return run_refuse("%s", text);
    s->status.state = MK_STR("running");
    supervisor_report(s);
    close(s->starter);
    s->starter = -1;
    return 0;
}

/* In a guest the CA is whichever key the host's assignment names, and a CA can certify any command.
 * So no sshd starts until the measured archive has admitted that key. */
static bool supervisor_may_accept(const struct supervisor *s)
{
    return s->run->kind != RUN_IN_GUEST || s->starter < 0;
}

/* Returns when the workload must end, with the reason as the fault. */
static int supervisor_watch(struct supervisor *s)
{
    while ((uint64_t)time(NULL) < s->run->order.until) {
        struct pollfd fds[] = {{s->signals, POLLIN},
                               {s->channel, POLLIN},
                               {supervisor_may_accept(s) ? s->listener : -1, POLLIN}};

        poll(fds, MK_COUNT(fds), SUPERVISOR_SAMPLE_MS);
        if (fds[0].revents != 0)
            return run_refuse("it was stopped");
        if (cgroup_out_of_memory())
            return run_refuse("out of memory; files count as memory too");
        if (fds[1].revents != 0 && supervisor_hear_init(s) != 0)
            return MK_EREFUSED;
        if (fds[2].revents != 0)
            door_accept(s->listener, s->run, s->init);
        supervisor_report(s);
        mk_arena_done(&run_arena);
    }
    return run_refuse("the grant is over");
}

static void supervisor_clean(const char *name)
{
    cgroup_remove();
    network_remove(name);
    vm_clean();
}

static void supervisor_end(struct supervisor *s)
{
    static struct mk_fault why;

    why = run_fault;
    for (char *c = why.text; *c != '\0'; c++)
        if ((unsigned char)*c > '~')
            *c = '?'; /* it may quote the image, and JSON must be UTF-8 */
    unlink("pid");
    if (s->init > 0) {
        struct pollfd gone = {(int)syscall(SYS_pidfd_open, s->init, 0), POLLIN};

        /* Process 1 lasts until every shell is reaped, which a stalled connection can prevent. */
        kill(s->init, SIGKILL);
        if (poll(&gone, 1, SUPERVISOR_SAMPLE_MS) <= 0)
            door_end_sessions();
        os_wait(s->init);
    }
    s->status.state = MK_STR("ended");
    s->status.why = mk_str_of(why.text);
    supervisor_report(s);
    /* The first status took the disk's last room. Left there, it would blame a kill. */
    if (!s->recorded && s->starter >= 0)
        unlink("status");
    supervisor_clean(s->run->name);
}

/* A bridge reads the last usage of a cloud's machine through the door, so that stays open until
 * `stop`, or for a while. Nobody can enter any more. */
static void supervisor_linger(struct supervisor *s)
{
    const time_t until = time(NULL) + COMPUTE_LINGER_S;
    struct pollfd fds[] = {{s->signals, POLLIN}, {s->listener, POLLIN}};

    if (s->starter >= 0)
        close(s->starter);
    while (fds[0].revents == 0 && time(NULL) < until)
        if (poll(fds, MK_COUNT(fds), SUPERVISOR_SAMPLE_MS) > 0 && fds[1].revents != 0)
            door_accept(s->listener, s->run, s->init);
}

static _Noreturn void supervisor_main(struct run *r, int starter)
{
    struct supervisor s = {
        r, {{true, r->order.grant}, MK_STR("starting"), .mark = r->order.mark}, .starter = starter};
    int lock = open("lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600),
        null = open("/dev/null", O_RDWR | O_CLOEXEC);
    sigset_t signals;

    setsid();
    for (int fd = 0; fd <= STDERR_FILENO; fd++)
        dup2(null, fd);
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    s.signals = signalfd(-1, &signals, SFD_CLOEXEC);
    if (lockf(lock, F_TLOCK, 0) != 0 || access("status", F_OK) == 0)
        _exit(0);
    supervisor_report(&s);
    if (supervisor_build(&s) == 0)
        supervisor_watch(&s);
    supervisor_end(&s);
    /* On a full disk the end is not on record, and only this process's exit shows it. */
    if (s.listener > 0 && s.recorded && r->kind != RUN_VM && supervisor_may_accept(&s))
        supervisor_linger(&s);
    unlink("host_key");
    if (r->order.ends == compute_ends_Power)
        os_run((const char *[]){"poweroff", NULL}, "");
    _exit(0);
}

int supervisor_start(struct run *r)
{
    int pipes[2];
    pid_t pid;
    char none;

    mk_hex(r->name, &r->order.grant, COMPUTE_NAME_DIGITS / 2);
    mkdir(r->name, 0700);
    if (chdir(r->name) != 0)
        return os_fail(r->name);
    closefrom(STDERR_FILENO + 1);
    if (pipe2(pipes, O_CLOEXEC) != 0 || (pid = fork()) < 0)
        return os_fail("starting the supervisor");
    if (pid == 0)
        supervisor_main(r, pipes[1]);
    close(pipes[1]);
    return read(pipes[0], &none, 1) == 0 ? 0 : os_fail("waiting for the supervisor");
}

/* The kernel names the holder of the lock, so a stale number is never signalled. 0: none lives. */
static pid_t supervisor_pid(void)
{
    struct flock lock = {.l_type = F_WRLCK, .l_len = 1};
    int fd = open("lock", O_RDWR | O_CLOEXEC);
    bool held = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0)
        close(fd);
    return held ? lock.l_pid : 0;
}

struct compute_status supervisor_status(void)
{
    bool lives = supervisor_pid() > 0;
    struct compute_status s;

    if (coa_read_json(&s, &compute_status_type, "status", mk_str_of(os_read("status")), &run_arena,
                      NULL) != 0)
        return (struct compute_status){.state = mk_str_of(lives ? "starting" : "absent")};
    if (!lives && !mk_str_is(s.state, "ended")) {
        s.state = MK_STR("ended");
        s.why = MK_STR("its supervisor was killed");
    }
    return s;
}

void supervisor_stop(const char *name)
{
    pid_t pid = supervisor_pid();
    int lock = open("lock", O_RDWR | O_CLOEXEC);

    if (pid > 0)
        kill(pid, SIGTERM);
    if (lock < 0)
        return;
    /* Only a supervisor locks the first byte, so a second stop does not signal this one. */
    if (lseek(lock, 1, SEEK_SET) == 1 && lockf(lock, F_LOCK, 0) == 0)
        supervisor_clean(name);
    unlink("host_key");
    close(lock);
}
