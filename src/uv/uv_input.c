/* Lines from a descriptor or a growing file.
 *
 * Both end up as bytes from one descriptor put through mk_lines; they differ in
 * what wakes the reading. A pipe, a terminal or a socket is polled. A regular file
 * cannot be: it is read a chunk a turn until its end, which for standard input is the
 * end, while a followed file waits there for the kernel's word (inotify on its
 * directory, so that truncation, deletion and replacement are seen). It also looks once
 * a second, since inotify is silent about a link that is turned and about network mounts.
 *
 * Pausing: the lines already read stay in the buffer, nothing more is read, and the
 * pipe fills up at the writer's side. */
#include "uv/uv_env.h"

#include "base/assert.h"
#include "env/lines.h"
#include <errno.h>
#include <fcntl.h>
#include <internal/os.h>
#include <mosaik/loop.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define INPUT_CHUNK (64u << 10)
#define INPUT_TAIL 4096u /* bytes that are compared to notice a rewritten file */
#define INPUT_RECHECK_MS 1000u
#define INPUT_PATIENCE 2u /* rechecks, before a line without its end is reported */

struct mk_uv_input {
    struct mk_input_impl base; /* first */
    struct mk_input *in;       /* NULL once closed */
    struct mk_uv_env *env;
    enum mk_input_kind kind;
    int fd;
    bool borrowed; /* fd is the caller's, and may block */
    bool regular, paused, eof, ended;
    bool polling; /* poll is started */
    bool has_poll, has_watch;
    unsigned handles;  /* libuv's, still open */
    char *path, *name; /* followed file; its name in its directory */
    uint64_t off;
    struct mk_buf tail; /* of a followed file: the last bytes before off */
    const char *line;   /* being delivered; in lines.acc */
    void (*unfinished)(struct mk_input *in);
    unsigned rechecks; /* since anything was read */
    uv_poll_t poll;
    uv_fs_event_t watch;
    uv_timer_t recheck; /* every input has it, so none is freed inside its own callback */
    int status;
    struct mk_lines lines;
    struct mk_uv_deferred more; /* read or deliver again in the next turn */
};

static void input_free(struct mk_uv_input *u)
{
    if (u->handles > 0)
        return;
    mk_lines_done(&u->lines);
    mk_buf_done(&u->tail);
    mk_free(u->path);
    mk_free(u->name);
    mk_free(u);
}

static void input_handle_closed_cb(uv_handle_t *h)
{
    struct mk_uv_input *u = h->data;

    u->handles--;
    input_free(u);
}

static void input_close_handle(struct mk_uv_input *u, uv_handle_t *h)
{
    h->data = u;
    uv_close(h, input_handle_closed_cb);
}

static void input_poll_cb(uv_poll_t *p, int status, int events);

static void input_update(struct mk_uv_input *u)
{
    bool want = u->has_poll && !u->paused && !u->eof && u->in != NULL;

    if (want == u->polling)
        return;
    u->polling = want;
    if (want)
        uv_poll_start(&u->poll, UV_READABLE, input_poll_cb);
    else
        uv_poll_stop(&u->poll);
}

/* Hands out whole lines until there is none, or the owner pauses or closes. */
static void input_deliver(struct mk_uv_input *u)
{
    struct mk_str line;
    int rv;

    while (u->in != NULL && !u->paused) {
        rv = mk_lines_next(&u->lines, &line, /* at_end= */ u->eof);
        if (rv == MK_ENOTFOUND)
            return;
        u->line = line.p;
        u->in->line(u->in, line, rv);
    }
}

static void input_check_end(struct mk_uv_input *u)
{
    if (u->in == NULL || u->paused || u->ended || !u->eof)
        return;
    u->ended = true;
    u->in->end(u->in, u->status);
}

/* The followed file has been read up to off, and ends there with these bytes. */
static void input_advance(struct mk_uv_input *u, uint64_t off, const uint8_t *p, size_t n)
{
    size_t kept = n < INPUT_TAIL ? n : INPUT_TAIL;

    u->off = off;
    u->rechecks = 0;
    mk_buf_clear(&u->tail);
    mk_buf_put(&u->tail, p + n - kept, kept);
}

static void input_rewind(struct mk_uv_input *u)
{
    u->off = 0;
    mk_buf_clear(&u->tail);
    mk_lines_done(&u->lines);
}

/* Switches to another file if the path now names one. */
static bool input_reopen(struct mk_uv_input *u)
{
    struct stat now, ours;
    int fd;

    if (fstat(u->fd, &ours) != 0 || stat(u->path, &now) != 0 ||
        (now.st_ino == ours.st_ino && now.st_dev == ours.st_dev))
        return false;
    fd = open(u->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return false;
    close(u->fd);
    u->fd = fd;
    input_rewind(u);
    return true;
}

/* Each read overlaps the previous one. The size alone does not show that a file was rewritten. */
static bool input_read_file(struct mk_uv_input *u)
{
    uint8_t *buf = u->env->read_buf;
    size_t known = u->tail.n;
    ssize_t n = pread(u->fd, buf, INPUT_CHUNK, (off_t)(u->off - known));

    if (n < 0)
        return false;
    if ((size_t)n < known || !mk_bytes_eq(MK_BYTES(buf, known), mk_buf_bytes(&u->tail))) {
        input_rewind(u);
        return true;
    }
    if ((size_t)n == known)
        return input_reopen(u);
    mk_lines_put(&u->lines, buf + known, (size_t)n - known);
    input_advance(u, u->off + (size_t)n - known, buf, (size_t)n);
    return true;
}

/* One read. Returns whether another may bring more. */
static bool input_read(struct mk_uv_input *u)
{
    uint8_t *buf = u->env->read_buf;
    ssize_t n = read(u->fd, buf, INPUT_CHUNK);

    if (n > 0) {
        mk_lines_put(&u->lines, buf, (size_t)n);
        return u->regular;
    }
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return false;
    u->eof = true;
    if (n < 0)
        u->status = MK_EIO;
    return false;
}

static bool input_would_block(const struct mk_uv_input *u)
{
    return u->borrowed && u->has_poll && poll(&(struct pollfd){u->fd, POLLIN}, 1, 0) <= 0;
}

static void input_check_unfinished(struct mk_uv_input *u)
{
    if (u->in == NULL || u->paused || u->rechecks != INPUT_PATIENCE)
        return;
    u->rechecks++;
    if (u->unfinished != NULL && u->lines.head < u->lines.acc.n)
        u->unfinished(u->in);
}

static void input_step(struct mk_uv_input *u)
{
    bool more = false;

    input_deliver(u);
    if (u->in != NULL && !u->paused && !u->eof && !input_would_block(u)) {
        more = u->kind == MK_INPUT_FILE ? input_read_file(u) : input_read(u);
        input_deliver(u);
    }
    input_check_unfinished(u);
    if (u->in == NULL)
        return;
    input_update(u);
    input_check_end(u);
    if (more && u->in != NULL)
        mk_uv_defer(u->env, &u->more);
}

static void input_more_cb(struct mk_uv_deferred *d)
{
    input_step(mk_container_of(d, struct mk_uv_input, more));
}

static void input_poll_cb(uv_poll_t *p, int status, int events)
{
    (void)status;
    (void)events;
    input_step(mk_container_of(p, struct mk_uv_input, poll));
}

static void input_watch_cb(uv_fs_event_t *w, const char *name, int events, int status)
{
    struct mk_uv_input *u = mk_container_of(w, struct mk_uv_input, watch);

    (void)events;
    (void)status;
    if (name == NULL || strcmp(name, u->name) == 0)
        mk_uv_defer(u->env, &u->more);
}

static void input_recheck_cb(uv_timer_t *t)
{
    struct mk_uv_input *u = mk_container_of(t, struct mk_uv_input, recheck);

    u->rechecks += !u->paused && u->rechecks < INPUT_PATIENCE;
    mk_uv_defer(u->env, &u->more);
    mk_loop_wake(&u->env->base); /* libuv may run timers before it waits */
}

/* --- opening ---------------------------------------------------------------------------- */

/* fd is set: poll it, or read it as the regular file it is. */
static int input_begin(struct mk_uv_input *u, struct mk_fault *reterr)
{
    struct stat st;

    if (fstat(u->fd, &st) != 0)
        return mk_fault(reterr, MK_EIO, "cannot read descriptor %d: %s", u->fd, strerror(errno));
    u->regular = S_ISREG(st.st_mode);
    if (!u->regular) {
        if (uv_poll_init(&u->env->loop, &u->poll, u->fd) == 0) {
            u->has_poll = true;
            u->handles++;
        } else {
            u->regular = true; /* such as /dev/null: never waits */
        }
    }
    if (u->has_poll)
        input_update(u);
    else
        mk_uv_defer(u->env, &u->more);
    return 0;
}

/* Watches the directory in which the file really lies. Where that fails the timer has to do. */
static void input_watch(struct mk_uv_input *u)
{
    char real[PATH_MAX], *name;

    if (realpath(u->path, real) == NULL)
        return;
    name = strrchr(real, '/') + 1;
    u->name = mk_strdup(name);
    *name = '\0';
    uv_fs_event_init(&u->env->loop, &u->watch);
    u->has_watch = true;
    u->handles++;
    (void)uv_fs_event_start(&u->watch, input_watch_cb, real, 0);
}

static void input_resume(struct mk_uv_input *u, const struct mk_input_position *at)
{
    struct mk_buf line = {0};
    struct mk_id digest;

    if (at->length == 0 || at->length > at->offset || at->length > u->lines.max + INPUT_CHUNK)
        return;
    if (pread(u->fd, mk_buf_grow(&line, at->length), at->length,
              (off_t)(at->offset - at->length)) == (ssize_t)at->length) {
        digest = mk_hash(mk_buf_bytes(&line));
        if (mk_id_eq(&digest, &at->digest))
            input_advance(u, at->offset, line.p, line.n);
    }
    mk_buf_done(&line);
}

static int input_open_file(struct mk_uv_input *u, const struct mk_input_spec *spec,
                           struct mk_fault *reterr)
{
    const char *path = spec->path;

    u->path = mk_strdup(path);
    u->unfinished = spec->unfinished;
    u->fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (u->fd < 0)
        return mk_fault(reterr, mk_uv_errno(errno), "cannot read %s: %s", path, strerror(errno));
    input_resume(u, &spec->from);
    input_watch(u);
    uv_timer_start(&u->recheck, input_recheck_cb, INPUT_RECHECK_MS, INPUT_RECHECK_MS);
    return input_begin(u, reterr);
}

/* O_NONBLOCK is shared with all who inherited the descriptor, and makes their writes fail. So a
 * terminal is reopened; anything else keeps its flags and is read only when it has something. */
static int input_open_fd(struct mk_uv_input *u, int fd, struct mk_fault *reterr)
{
    int flags = fcntl(fd, F_GETFL), own = mk_os_reopen_terminal(fd, O_RDONLY | O_NONBLOCK), rv;

    u->borrowed = own < 0;
    u->fd = u->borrowed ? fd : own;
    rv = input_begin(u, reterr);
    if (u->borrowed && u->has_poll)
        fcntl(fd, F_SETFL, flags); /* libuv has set it */
    return rv;
}

/* --- the owner's calls ------------------------------------------------------------------ */

static void input_pause(struct mk_input *in, bool paused)
{
    struct mk_uv_input *u = in->impl;

    if (u->paused == paused)
        return;
    u->paused = paused;
    input_update(u);
    if (!paused)
        mk_uv_defer(u->env, &u->more);
}

static struct mk_input_position input_tell(const struct mk_input *in)
{
    const struct mk_uv_input *u = in->impl;
    const struct mk_lines *l = &u->lines;
    size_t n = (size_t)((const char *)l->acc.p + l->head - u->line);

    return (struct mk_input_position){u->off - (l->acc.n - l->head), n,
                                      mk_hash(MK_BYTES(u->line, n))};
}

static void input_close(struct mk_input *in)
{
    struct mk_uv_input *u = in->impl;

    u->in = NULL;
    mk_uv_defer_cancel(&u->more);
    input_close_handle(u, (uv_handle_t *)&u->recheck);
    if (u->has_poll)
        input_close_handle(u, (uv_handle_t *)&u->poll);
    if (u->has_watch)
        input_close_handle(u, (uv_handle_t *)&u->watch);
    if (!u->borrowed && u->fd >= 0)
        close(u->fd);
}

int mk_uv_input_open(struct mk_env *base, struct mk_input *in, const struct mk_input_spec *spec,
                     struct mk_fault *reterr)
{
    struct mk_uv_input *u = mk_alloc(sizeof(*u));
    int rv;

    u->base = (struct mk_input_impl){input_pause, input_close,
                                     spec->kind == MK_INPUT_FILE ? input_tell : NULL};
    u->in = in;
    u->env = mk_uv_env_of(base);
    u->kind = spec->kind;
    u->lines.max = spec->line_max == 0 ? MK_INPUT_LINE_MAX : spec->line_max;
    u->more.cb = input_more_cb;
    uv_timer_init(&u->env->loop, &u->recheck);
    u->handles = 1;
    in->impl = u;
    rv = spec->kind == MK_INPUT_FILE ? input_open_file(u, spec, reterr)
                                     : input_open_fd(u, spec->fd, reterr);
    if (rv != 0)
        input_close(in);
    return rv;
}
