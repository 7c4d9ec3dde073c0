/* channel.c - see channel.h. */
#include "gateway/daemon/channel.h"

#include <internal/os.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define CHUNK_BYTES (64u << 10)
#define HELD_MAX (64u << 20) /* bytes of one line, and of all that wait to be sent */

enum use { USE_CONNECT, USE_LISTEN, USE_TRY };

/* Nobody can connect before listen(), so the mode is set in time. */
static int channel_bind(int fd, const char *home, const char *name, enum use use)
{
    char path[PATH_MAX];

    errno = ENAMETOOLONG;
    if (snprintf(path, sizeof path, "%s/%s", home, name) >= (int)sizeof path)
        return -1;
    unlink(path);
    if (mk_os_bind_in(fd, home, name) != 0)
        return -1;
    if (use == USE_TRY)
        return unlink(path);
    return chmod(path, 0600) == 0 ? listen(fd, SOMAXCONN) : -1;
}

static int channel_socket(const char *home, const char *name, enum use use)
{
    const int fd = mk_os_socket(AF_UNIX, SOCK_STREAM, MK_OS_NONBLOCKING);
    int rv, error;

    if (fd < 0)
        return -1;
    rv = use == USE_CONNECT ? mk_os_connect_in(fd, home, name) : channel_bind(fd, home, name, use);
    error = rv != 0 ? errno : 0;
    if (error != 0)
        close(fd);
    errno = error;
    return error == 0 ? fd : -1;
}

bool door_socket_possible(const char *home)
{
    char name[32];
    int fd;

    snprintf(name, sizeof name, ".try-%d", (int)getpid());
    fd = channel_socket(home, name, USE_TRY);
    return fd >= 0 && close(fd) == 0;
}

int door_socket_listen(const char *home)
{
    return channel_socket(home, DOOR_SOCKET, USE_LISTEN);
}

int door_socket_connect(const char *home)
{
    return channel_socket(home, DOOR_SOCKET, USE_CONNECT);
}

bool door_socket_peer(int fd, int *ret_pid)
{
    uid_t user;

    *ret_pid = 0;
    return mk_os_peer(fd, &user, ret_pid) == 0 && (user == geteuid() || user == 0);
}

/* --- messages --------------------------------------------------------------------------------- */

static bool channel_reads(const struct door_channel *c)
{
    return !c->finishing && !(c->paced && c->out.n > 0);
}

static void channel_watch(struct door_channel *c)
{
    mk_fd_watch_start(c->loop, &c->poll, c->fd, channel_reads(c), c->out.n > 0 || c->finishing);
}

/* After a failure there may still be last words to read, and the reading then finds the end. */
static void channel_flush(struct door_channel *c)
{
    ssize_t n = c->out.n > 0 ? send(c->fd, c->out.p, c->out.n, MSG_NOSIGNAL) : 0;

    if (n > 0)
        mk_buf_drop_front(&c->out, (size_t)n);
    else if (n < 0 && errno != EAGAIN && errno != EINTR)
        mk_buf_clear(&c->out);
    if (c->out.n > HELD_MAX) {
        mk_buf_clear(&c->out);
        c->finishing = true;
    }
}

/* False: the other end is gone. */
static bool channel_read(struct door_channel *c)
{
    uint8_t chunk[CHUNK_BYTES];
    const ssize_t n = recv(c->fd, chunk, sizeof chunk, 0);
    size_t begin = 0, from = c->in.n;
    const uint8_t *end;

    if (n <= 0)
        return n < 0 && (errno == EAGAIN || errno == EINTR);
    mk_buf_put(&c->in, chunk, (size_t)n);
    while (!c->finishing && (end = memchr(c->in.p + from, '\n', c->in.n - from)) != NULL) {
        json_t *message = door_parse(MK_BYTES(c->in.p + begin, (size_t)(end - c->in.p) - begin));

        begin = from = (size_t)(end - c->in.p) + 1;
        c->message(c, message);
        json_decref(message);
    }
    mk_buf_drop_front(&c->in, begin);
    return c->in.n <= HELD_MAX;
}

static void channel_ready(struct mk_fd_watch *p)
{
    struct door_channel *c = mk_container_of(p, struct door_channel, poll);

    channel_flush(c);
    if ((channel_reads(c) && !channel_read(c)) || (c->finishing && c->out.n == 0))
        c->end(c);
    else
        channel_watch(c);
}

void door_channel_open(struct door_channel *c, struct mk_env *loop, int fd)
{
    *c = (struct door_channel){c->message, c->end, c->paced, loop, {channel_ready}, fd};
    channel_watch(c);
}

void door_channel_send(struct door_channel *c, const char *key, json_t *value)
{
    if (c->loop == NULL || c->finishing) {
        json_decref(value);
        return;
    }
    web_put(&c->out, json_pack("{s:o?}", key, value));
    mk_buf_put_u8(&c->out, '\n');
    channel_flush(c);
    channel_watch(c);
}

void door_channel_finish(struct door_channel *c)
{
    c->finishing = true;
    channel_watch(c);
}

void door_channel_close(struct door_channel *c)
{
    if (c->loop == NULL)
        return;
    mk_fd_watch_stop(&c->poll);
    close(c->fd);
    mk_buf_done(&c->in);
    mk_buf_done(&c->out);
    c->loop = NULL;
}
