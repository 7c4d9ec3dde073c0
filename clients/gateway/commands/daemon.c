/* daemon.c - `agent run`, which is a door and nothing else, and `agent status` and `agent stop`.
 *
 * In the background the door has a session of its own and keeps no descriptor of whoever started
 * it. So a client may kill its process group, or wait for its pipes to close. */
#include "gateway/calls/log.h"
#include "gateway/calls/surfaces.h"
#include "gateway/commands/commands.h"
#include "gateway/commands/queue.h"
#include "gateway/daemon/share.h"
#include "gateway/directory/home.h"
#include "gateway/directory/pins.h"
#include "gateway/directory/state.h"
#include "membership/membership.h"

#include <internal/os.h>
#include <mosaik/loop.h>
#include <mosaik/version.h>

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOG_BYTES_MAX (256u << 10)
#define LOOK_MS 250u
#define TRIES_MAX 8u
/* Others read an agent's streams only from its door, so that stays so long after it has spoken. */
#define AUDIBLE_MS 600000u

struct daemon {
    struct door *door;
    struct coa_tool *tool;
    struct mk_timer timer;
    uint32_t linger_s;
    const char *log, *old_log; /* NULL: in the foreground */
};

/* --- the log ---------------------------------------------------------------------------------- */

/* It is standard error too, for the last words of a crash. */
static void daemon_open_log(const struct daemon *m)
{
    int fd = open(m->log, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW, 0600); /* tidy: ok, a log */
    int nothing = open("/dev/null", O_RDWR);                                 /* tidy: ok, a log */

    dup2(nothing, STDIN_FILENO);
    dup2(nothing, STDOUT_FILENO);
    dup2(fd >= 0 ? fd : nothing, STDERR_FILENO);
    if (fd > STDERR_FILENO)
        close(fd);
    if (nothing > STDERR_FILENO)
        close(nothing);
}

static void daemon_log(void *arg, const char *line)
{
    const struct daemon *m = arg;
    const uint64_t now_ms = mk_wall_ms(m->door->loop);
    struct stat file;

    if (m->log != NULL && fstat(STDERR_FILENO, &file) == 0 && file.st_size > LOG_BYTES_MAX &&
        rename(m->log, m->old_log) == 0)
        daemon_open_log(m);
    coa_tool_note(m->tool, "%" PRIu64 ".%03u %s", now_ms / 1000, (unsigned)(now_ms % 1000), line);
}

/* --- into the background ---------------------------------------------------------------------- */

/* Only the child returns. The parent ends when the child has written to *ret_ready, or as it does.
 */
static int daemon_fork(struct coa_tool *t, int *ret_ready)
{
    int ends[2], status = 0;
    pid_t child;
    char ready;

    mk_os_close_inherited();
    if (mk_os_pipe(ends) != 0)
        return coa_tool_error(t, MK_EIO, "cannot make a pipe: %s", strerror(errno));
    child = fork();
    if (child < 0)
        return coa_tool_error(t, MK_EIO, "cannot start a process: %s", strerror(errno));
    close(ends[child == 0 ? 0 : 1]);
    if (child == 0) {
        setsid();
        *ret_ready = ends[1];
        if (mk_loop_adopt(t->loop) == 0)
            return 0;
        return coa_tool_error(t, MK_EIO, "cannot make an event loop: %s", strerror(errno));
    }
    if (read(ends[0], &ready, 1) != 1)
        waitpid(child, &status, 0);
    _exit(WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE);
}

static void daemon_detach(struct daemon *m, int ready)
{
    m->log = door_home_file(m->door, "door.log");
    m->old_log = door_home_file(m->door, "door.log.1");
    daemon_open_log(m);
    if (chdir("/") != 0 || write(ready, "", 1) != 1)
        door_log(m->door, "while starting: %s", strerror(errno));
    close(ready);
}

/* --- asking ----------------------------------------------------------------------------------- */

/* MK_ENOTFOUND: no door runs, or it has just ended. */
static int daemon_ask(struct door_link *l, struct mk_env *loop, const char *home, const char *what,
                      struct mk_fault *reterr)
{
    int rv = door_link_connect(l, loop, home, reterr);

    if (rv != 0)
        return rv;
    door_link_ask(l, what, json_object(), DOOR_PATIENCE_MS);
    if (web_has(l->reply, "refused"))
        return mk_fault(reterr, MK_EREFUSED, "%s: %s", home,
                        web_get_text(json_object_get(l->reply, "refused"), "what"));
    if (l->reply == NULL && door_link_is_up(l))
        return mk_fault(
            reterr, MK_ETIMEDOUT,
            "%s: its gateway, process %d, does not answer; end that process and try again", home,
            l->pid);
    return 0;
}

static int daemon_end(struct mk_env *loop, const char *home, const char *how,
                      struct mk_fault *reterr)
{
    struct door_link link = {0};
    int rv = door_home_check(home, reterr);

    if (rv == 0)
        rv = daemon_ask(&link, loop, home, how, reterr);
    if (rv == 0 && !door_link_leave(&link))
        rv = mk_fault(reterr, MK_ETIMEDOUT,
                      "%s: its gateway is still stopping; try again in a moment", home);
    door_link_close(&link);
    return rv;
}

int door_stop(struct mk_env *loop, const char *home, struct mk_fault *reterr)
{
    return daemon_end(loop, home, "stop", reterr);
}

int door_stop_if_unused(struct mk_env *loop, const char *home, struct mk_fault *reterr)
{
    struct door_link link = {0};
    int rv = daemon_ask(&link, loop, home, "status", reterr);
    const json_t *status = json_object_get(link.reply, "status");
    const bool unused = web_is(status, "kept_by", "clients") &&
                        json_array_size(json_object_get(status, "clients")) == 0 &&
                        json_array_size(json_object_get(status, "duties")) == 0;

    door_link_close(&link);
    if (rv == 0 && unused)
        rv = door_stop(loop, home, reterr);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

static void daemon_add_notice(json_t *status, struct mk_env *loop, const char *home)
{
    struct membership m = {0};
    char notice[MK_FAULT_MAX];

    if (membership_read(&m, loop, home, NULL) == 0 && membership_notice(&m, notice) != NULL)
        json_object_set_new(status, "warning", json_string(notice));
    membership_done(&m);
}

static void daemon_add_key_changes(json_t *status, struct coa_tool *t, const char *home)
{
    json_t *changes = door_pin_changes_load(t->loop, home);

    if (json_object_set_new(status, "key_changes", door_pin_changes_open(t->loop, home, changes)) ==
            0 &&
        !t->json)
        coa_tool_note(t, "warning: each name under key_changes has a new key that its old key did "
                         "not sign. Ask that member's owner for the key that `coalition agent "
                         "keys` shows, and pass it to `coalition agent trust`.");
    json_decref(changes);
}

/* The wallet writes this summary (python/coalition/_ledger.py). */
static void daemon_add_books(json_t *status, struct coa_tool *t, const char *home)
{
    json_t *books =
        door_state_load(t->loop, mk_arena_printf(&t->arena, "%s/wallet.books.json", home));

    if (json_object_size(books) > 0)
        json_object_set(status, "books", books);
    json_decref(books);
}

int door_daemon_status(struct coa_tool *t)
{
    const char *home = coa_tool_word(t, "HOME", 0);
    json_t *none = json_pack("{s:b}", "running", false), *status;
    struct door_link link = {0};
    struct mk_fault fault;
    int rv = door_home_check(home, &fault);

    if (rv == 0)
        rv = daemon_ask(&link, t->loop, home, "status", &fault);
    status = json_object_get(link.reply, "status");
    daemon_add_notice(status != NULL ? status : none, t->loop, home);
    daemon_add_key_changes(status != NULL ? status : none, t, home);
    daemon_add_books(status != NULL ? status : none, t, home);
    door_queue_add_status(status != NULL ? status : none, t, home);
    if (rv == 0 || rv == MK_ENOTFOUND)
        door_outline(t, status != NULL ? status : none);
    door_link_close(&link);
    json_decref(none);
    return coa_tool_fail(t, rv == MK_ENOTFOUND ? 0 : rv, &fault);
}

/* --- running ---------------------------------------------------------------------------------- */

static bool daemon_is_idle(const struct daemon *m)
{
    const struct door *d = m->door;
    const uint64_t now = mk_now(d->loop);
    json_t *clients = door_share_clients(d->share), *duties = door_share_duties(d->share);
    bool idle = json_array_size(clients) == 0 && json_array_size(duties) == 0 &&
                now >= d->share->used_ns + m->linger_s * MK_S &&
                mk_wall_ms(d->loop) >= d->home.spoke_ms + AUDIBLE_MS;

    json_decref(clients);
    json_decref(duties);
    return idle;
}

static void daemon_look(struct mk_timer *t)
{
    struct daemon *m = mk_container_of(t, struct daemon, timer);
    struct door_share *share = m->door->share;

    if (door_downloading(m->door) > 0) /* its caller is expected back when that has ended */
        share->used_ns = mk_now(m->door->loop);
    if (share->fd >= 0 && !door_share_is_home(share))
        door_share_end(share, "stopped", "its directory or its socket is gone");
    else if (share->owner == DOOR_OWNER_CLIENTS && daemon_is_idle(m))
        door_share_end(share, "idle", "no client is left, and nothing is due");
    mk_timer_start(m->door->loop, t, mk_now(m->door->loop) + LOOK_MS * MK_MS);
}

static void daemon_signalled(void *arg, int signo)
{
    const struct daemon *m = arg;

    door_share_end(m->door->share, "stopped", strsignal(signo));
}

static void daemon_serve(struct daemon *m, int ready)
{
    struct door *d = m->door;

    d->share->owner = coa_tool_has(m->tool, "--linger") ? DOOR_OWNER_CLIENTS : DOOR_OWNER_USER;
    d->log = daemon_log;
    d->log_arg = m;
    mk_loop_on_signal(d->loop, daemon_signalled, m);
    if (ready >= 0)
        daemon_detach(m, ready);
    door_log(d, "running: process %d, release " MK_RELEASE ", %s", (int)getpid(), d->file);
    mk_timer_start(d->loop, &m->timer,
                   mk_now(d->loop) + MK_S); /* its first client needs a moment */
    mk_loop_run(d->loop);
    mk_timer_stop(&m->timer);
}

/* A door that is to stay takes the place of one that would end with its clients. */
static int daemon_open(struct daemon *m, const struct door_options *o, struct mk_fault *reterr)
{
    int rv = door_open(&m->door, o, reterr);

    for (unsigned i = 0; rv == MK_EINUSE && !coa_tool_has(m->tool, "--linger") && i < TRIES_MAX;
         i++) {
        rv = daemon_end(m->tool->loop, o->home, "yield", reterr);
        if (rv == MK_ENOTFOUND) /* it is starting or ending */
            coa_tool_pause(m->tool, LOOK_MS);
        if (rv == 0 || rv == MK_ENOTFOUND)
            rv = door_open(&m->door, o, reterr);
    }
    return rv;
}

int door_daemon_run(struct coa_tool *t, const struct door_options *given)
{
    const bool background = coa_tool_has(t, "--background");
    json_t *setup = door_setup_of(given);
    const struct door_options o = door_setup_options(setup, &t->arena); /* with absolute paths */
    struct daemon m = {.tool = t, .timer.cb = daemon_look};
    int ready = -1, rv, status = coa_tool_value(t, "--linger", 0, &mk_u32_type, &m.linger_s);
    struct mk_fault fault;

    json_decref(setup);
    if (status == 0 && background)
        status = daemon_fork(t, &ready);
    if (status != 0)
        return status;
    rv = daemon_open(&m, &o, &fault);
    if (rv != 0)
        return rv == MK_EINUSE && background && coa_tool_has(t, "--linger")
                   ? 0
                   : coa_tool_fail(t, rv, &fault);
    door_warn(m.door, t);
    if (m.door->share->fd < 0 && background)
        status = coa_tool_error(t, MK_EIO,
                                "%s cannot hold a socket, so its gateway cannot be shared", o.home);
    else
        daemon_serve(&m, ready);
    door_close(m.door);
    return status;
}
