/* Child processes: a shell in a group of its own, two pipes, and a guard.
 *
 * Nothing of ours runs after kill -9, and the kernel's parent-death signal would reach the shell
 * but not its pipeline. So each child has a guard: a second shell that reads the group's number
 * from a pipe, the lifeline, and kills that group when the pipe ends, as it does when we die. The
 * child writes the number itself before it runs the command, so it is never unguarded.
 *
 * A child that is closed lingers without its owner until both shells are reaped. */
#include "uv/uv_env.h"

#include "base/assert.h"
#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHILD_GRACE (2 * MK_S) /* between SIGTERM and SIGKILL */
#define CHILD_GUARD "read group || exit; read rest; kill -s KILL -- \"-$group\""
#define CHILD_START "echo $$ >&3; ulimit -S -n \"$2\" 2>/dev/null; exec /bin/sh -c \"$1\" 3>&-"

struct child_pipe {
    uv_poll_t poll;
    int fd;
    bool open;
};

struct child {
    struct mk_child *owner; /* NULL once closed */
    struct mk_uv_env *env;
    struct mk_list node;       /* in env->children */
    uv_process_t shell, guard; /* each runs while its handle is active */
    struct child_pipe in, out, lifeline;
    pid_t group; /* 0 once it is gone, since its number may then become another's */
    struct mk_timer grace;
    unsigned refs; /* the owner, and libuv's handles */
    int status;
};

/* A node raises its own limit of descriptors, which breaks children that use select(). They get the
 * limit with which this program was started. */
static char child_descriptors[24];

__attribute__((constructor)) static void child_note_limit(void)
{
    struct rlimit l = {.rlim_cur = FD_SETSIZE};

    getrlimit(RLIMIT_NOFILE, &l);
    snprintf(child_descriptors, sizeof child_descriptors, "%llu", (unsigned long long)l.rlim_cur);
}

/* --- ending ----------------------------------------------------------------------------------- */

static void child_unref(struct child *c)
{
    if (--c->refs > 0)
        return;
    mk_list_del(&c->node);
    mk_free(c);
}

static void child_closed_cb(uv_handle_t *h)
{
    child_unref(h->data);
}

static void child_close_pipe(struct child_pipe *p)
{
    if (!p->open)
        return;
    p->open = false;
    uv_close((uv_handle_t *)&p->poll, child_closed_cb);
    close(p->fd);
}

static bool child_runs(const uv_process_t *p)
{
    return uv_is_active((const uv_handle_t *)p);
}

/* Kills what is left of the group, and dismisses the guard. */
static void child_kill(struct child *c)
{
    if (c->group != 0)
        kill(-c->group, SIGKILL);
    c->group = 0;
    if (child_runs(&c->guard))
        kill(c->guard.pid, SIGKILL);
    child_close_pipe(&c->lifeline);
    mk_timer_stop(&c->grace);
}

static void child_grace_cb(struct mk_timer *t)
{
    child_kill(mk_container_of(t, struct child, grace));
}

static void child_check_end(struct child *c)
{
    if (c->owner == NULL || c->out.open || child_runs(&c->shell))
        return;
    child_kill(c);
    mk_child_ended(c->owner, c->status);
}

static void child_exit_cb(uv_process_t *p, int64_t exit_status, int term_signal)
{
    struct child *c = p->data;

    uv_close((uv_handle_t *)p, child_closed_cb);
    if (p == &c->guard)
        return;
    if (exit_status != 0 || term_signal != 0)
        c->status = MK_EIO;
    if (c->group != 0 && kill(-c->group, 0) != 0) {
        c->group = 0;
        child_kill(c);
    }
    child_check_end(c);
}

void mk_uv_child_close(struct mk_child *owner)
{
    struct child *c = owner->impl;

    c->owner = NULL;
    if (c->group != 0 && kill(-c->group, SIGTERM) == 0)
        mk_timer_start(&c->env->base, &c->grace, mk_clock(&c->env->base) + CHILD_GRACE);
    else
        child_kill(c);
    child_close_pipe(&c->in);
    child_close_pipe(&c->out);
    child_unref(c);
}

static void child_wait(uv_process_t *p)
{
    if (!child_runs(p))
        return;
    while (waitpid(p->pid, NULL, 0) < 0 && errno == EINTR)
        ;
    uv_close((uv_handle_t *)p, child_closed_cb);
}

void mk_uv_children_reap(struct mk_uv_env *e)
{
    mk_list_each_of (struct child, c, &e->children, node) {
        child_kill(c);
        child_wait(&c->shell);
        child_wait(&c->guard);
    }
}

/* --- the pipes -------------------------------------------------------------------------------- */

static void child_readable_cb(uv_poll_t *p, int status, int events)
{
    struct child *c = p->data;
    ssize_t n = read(c->out.fd, c->env->read_buf, MK_UV_READ_CHUNK);

    (void)events;
    if (n > 0) {
        mk_child_output(c->owner, MK_BYTES(c->env->read_buf, (size_t)n));
    } else if (n == 0 || status != 0 || (errno != EAGAIN && errno != EINTR)) {
        if (n < 0)
            c->status = MK_EIO;
        child_close_pipe(&c->out);
        child_check_end(c);
    }
}

static void child_writable_cb(uv_poll_t *p, int status, int events)
{
    struct child *c = p->data;
    struct mk_buf *input = &c->owner->input;
    ssize_t n = write(c->in.fd, input->p, input->n);

    (void)events;
    if (n > 0) {
        mk_buf_drop_front(input, (size_t)n);
        if (input->n == 0)
            uv_poll_stop(p);
    } else if (status != 0 || (errno != EAGAIN && errno != EINTR)) {
        c->owner->reads = false;
        child_close_pipe(&c->in);
    }
}

static void child_watch(struct child_pipe *p, bool wanted, int events, uv_poll_cb cb)
{
    if (!p->open || wanted == (uv_is_active((uv_handle_t *)&p->poll) != 0))
        return;
    if (wanted)
        uv_poll_start(&p->poll, events, cb);
    else
        uv_poll_stop(&p->poll);
}

void mk_uv_child_update(struct mk_child *owner)
{
    struct child *c = owner->impl;

    child_watch(&c->in, owner->input.n > 0, UV_WRITABLE, child_writable_cb);
    child_watch(&c->out, !owner->paused, UV_READABLE, child_readable_cb);
}

/* --- starting: these return 0 or an error of libuv -------------------------------------------- */

static int child_open_pipe(struct child *c, struct child_pipe *p, int *ret_theirs, bool we_write)
{
    int fds[2];

    if (mk_os_pipe(fds) != 0)
        return uv_translate_sys_error(errno);
    *ret_theirs = fds[!we_write];
    p->fd = fds[we_write];
    MK_ASSERT(uv_poll_init(&c->env->loop, &p->poll, p->fd) == 0);
    p->poll.data = c;
    p->open = true;
    c->refs++;
    return 0;
}

/* fds become its descriptors 0 to 3; -1 stands for none. */
static int child_spawn(struct child *c, uv_process_t *p, const char *script, const char *command,
                       const int fds[4])
{
    const char *argv[] = {"/bin/sh", "-c", script, "sh", command, child_descriptors, NULL};
    uv_stdio_container_t io[4];
    uv_process_options_t options = {.file = argv[0],
                                    .args = (char **)argv,
                                    .exit_cb = child_exit_cb,
                                    .stdio = io,
                                    .stdio_count = 4,
                                    .flags = UV_PROCESS_DETACHED};
    int rv;

    for (int i = 0; i < 4; i++)
        io[i] = (uv_stdio_container_t){fds[i] < 0 ? UV_IGNORE : UV_INHERIT_FD, {.fd = fds[i]}};
    rv = uv_spawn(&c->env->loop, p, &options);
    p->data = c;
    c->refs++;
    if (rv != 0)
        uv_close((uv_handle_t *)p, child_closed_cb);
    return rv;
}

static int child_start(struct child *c, const char *command)
{
    enum { IN, OUT, LIFELINE, ENDS };
    int theirs[ENDS] = {-1, -1, -1};
    int rv = child_open_pipe(c, &c->lifeline, &theirs[LIFELINE], /* we_write= */ true);

    if (rv == 0)
        rv = child_open_pipe(c, &c->out, &theirs[OUT], /* we_write= */ false);
    if (rv == 0 && c->owner->reads)
        rv = child_open_pipe(c, &c->in, &theirs[IN], /* we_write= */ true);
    if (rv == 0)
        rv = child_spawn(c, &c->guard, CHILD_GUARD, NULL, (int[]){theirs[LIFELINE], -1, -1, -1});
    if (rv == 0)
        rv = child_spawn(c, &c->shell, CHILD_START, command,
                         (int[]){theirs[IN], theirs[OUT], STDERR_FILENO, c->lifeline.fd});
    for (int i = 0; i < ENDS; i++) {
        if (theirs[i] >= 0)
            close(theirs[i]);
    }
    return rv;
}

int mk_uv_child_open(struct mk_env *e, struct mk_child *owner, const char *command,
                     struct mk_fault *reterr)
{
    struct child *c = mk_alloc(sizeof *c);
    int rv;

    *c = (struct child){
        .owner = owner, .env = mk_uv_env_of(e), .grace.cb = child_grace_cb, .refs = 1};
    mk_list_add_tail(&c->env->children, &c->node);
    owner->impl = c;
    rv = child_start(c, command);
    if (rv != 0) {
        mk_uv_child_close(owner);
        return mk_fault(reterr, MK_EIO, "cannot run a command: %s", uv_strerror(rv));
    }
    c->group = c->shell.pid;
    mk_uv_child_update(owner);
    return 0;
}
