/* Addresses, and listening.
 *
 * A listener that runs out of descriptors pauses for a while: the connections wait in
 * the kernel, and the loop does not spin on an accept that must fail. */
#include "uv/uv_env.h"

#include "base/assert.h"
#include "env/address.h"
#include <internal/os.h>

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LISTEN_BACKLOG \
    4096 /* the kernel's own limit may be less; full, it costs a SYN and so a second */
#define LISTEN_ACCEPTS_A_TURN 64u
#define LISTEN_PAUSE (100 * MK_MS)

void mk_uv_net_format(const struct sockaddr_storage *a, char *out, size_t n)
{
    char host[INET6_ADDRSTRLEN] = "?";
    const struct sockaddr_in *v4 = (const void *)a;
    const struct sockaddr_in6 *v6 = (const void *)a;

    if (a->ss_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) {
        inet_ntop(AF_INET, v6->sin6_addr.s6_addr + 12, host, sizeof(host));
        snprintf(out, n, "%s:%u", host, ntohs(v6->sin6_port));
        return;
    }
    if (a->ss_family == AF_INET6) {
        inet_ntop(AF_INET6, &v6->sin6_addr, host, sizeof(host));
        snprintf(out, n, "[%s]:%u", host, ntohs(v6->sin6_port));
        return;
    }
    inet_ntop(AF_INET, &v4->sin_addr, host, sizeof(host));
    snprintf(out, n, "%s:%u", host, ntohs(v4->sin_port));
}

socklen_t mk_uv_net_length(const struct sockaddr_storage *a)
{
    return a->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);
}

int mk_uv_net_numeric(struct sockaddr_storage *ret, const char *host, uint16_t port)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};

    memset(ret, 0, sizeof(*ret));
    if (inet_pton(AF_INET, host, &v4.sin_addr) == 1)
        memcpy(ret, &v4, sizeof(v4));
    else if (inet_pton(AF_INET6, host, &v6.sin6_addr) == 1)
        memcpy(ret, &v6, sizeof(v6));
    else
        return MK_ENOTFOUND;
    return 0;
}

/* --- listening ---------------------------------------------------------------------- */

struct mk_uv_listener {
    struct mk_listener *l; /* NULL once closed */
    struct mk_uv_env *env;
    uv_poll_t poll;
    int fd;
    uint16_t port;
    struct mk_timer retry;
};

static void listener_pause(struct mk_uv_listener *ul)
{
    uv_poll_stop(&ul->poll);
    mk_timer_start(&ul->env->base, &ul->retry, mk_now(&ul->env->base) + LISTEN_PAUSE);
}

static void listener_poll_cb(uv_poll_t *p, int status, int events)
{
    struct mk_uv_listener *ul = mk_container_of(p, struct mk_uv_listener, poll);

    (void)status;
    (void)events;
    for (unsigned i = 0; i < LISTEN_ACCEPTS_A_TURN && ul->l != NULL; i++) {
        struct sockaddr_storage a;
        socklen_t n = sizeof(a);
        int fd;

        if (!mk_uv_reserve_admits(ul->env, ul->fd)) {
            listener_pause(ul);
            return;
        }
        fd = mk_os_accept(ul->fd, (struct sockaddr *)&a, &n);
        if (fd >= 0) {
            struct mk_uv_sock *s = mk_uv_sock_new(ul->env, fd, &a);

            ul->l->accept(ul->l, &s->base);
            MK_ASSERT(s->closed || s->base.cbs != NULL);
            continue;
        }
        if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)
            listener_pause(ul);
        if (errno != ECONNABORTED && errno != EINTR)
            return;
    }
}

static void listener_retry_cb(struct mk_timer *t)
{
    struct mk_uv_listener *ul = mk_container_of(t, struct mk_uv_listener, retry);

    uv_poll_start(&ul->poll, UV_READABLE, listener_poll_cb);
}

/* Names are resolved while we wait: this is done once, when the program starts. */
static int listen_address(struct sockaddr_storage *ret, const char *address,
                          struct mk_fault *reterr)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_family = AF_UNSPEC}, *ai;
    char host[MK_HOST_MAX], port_text[8];
    uint16_t port;
    int rv;

    if (mk_address_split(address, host, &port) != 0)
        return mk_fault(reterr, MK_EINVALID, "%s is not host:port", address);
    if (mk_uv_net_numeric(ret, host, port) == 0)
        return 0;
    snprintf(port_text, sizeof(port_text), "%u", port);
    rv = getaddrinfo(host, port_text, &hints, &ai);
    if (rv != 0)
        return mk_fault(reterr, MK_EINVALID, "%s: %s", address, gai_strerror(rv));
    memcpy(ret, ai->ai_addr, ai->ai_addrlen);
    freeaddrinfo(ai);
    return 0;
}

/* [::] means both families, whatever the system's default, and IPv4 where the kernel has no IPv6.
 */
static int listen_socket(struct sockaddr_storage *a)
{
    const int off = 0;
    const struct sockaddr_in6 *v6 = (const void *)a;
    const int fd = mk_os_socket(a->ss_family, SOCK_STREAM, MK_OS_NONBLOCKING);

    if (a->ss_family != AF_INET6 || !IN6_IS_ADDR_UNSPECIFIED(&v6->sin6_addr))
        return fd;
    if (fd < 0 && errno == EAFNOSUPPORT) {
        mk_uv_net_numeric(a, "0.0.0.0", ntohs(v6->sin6_port));
        return mk_os_socket(AF_INET, SOCK_STREAM, MK_OS_NONBLOCKING);
    }
    if (fd >= 0)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
    return fd;
}

static int listen_fd(struct sockaddr_storage *a, const char *address, int *ret,
                     struct mk_fault *reterr)
{
    int fd, on = 1, err;

    fd = listen_socket(a);
    if (fd < 0)
        return mk_fault(reterr, MK_EIO, "cannot make a socket: %s", strerror(errno));
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (bind(fd, (const struct sockaddr *)a, mk_uv_net_length(a)) != 0 ||
        listen(fd, LISTEN_BACKLOG) != 0) {
        err = errno;
        close(fd);
        return mk_fault(reterr, err == EADDRINUSE ? MK_EEXISTS : MK_EIO, "cannot listen on %s: %s",
                        address, strerror(err));
    }
    *ret = fd;
    return 0;
}

static uint16_t listener_fd_port(int fd)
{
    struct sockaddr_storage a;
    socklen_t n = sizeof(a);

    MK_ASSERT(getsockname(fd, (struct sockaddr *)&a, &n) == 0);
    return ntohs(a.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)(void *)&a)->sin6_port
                                         : ((struct sockaddr_in *)(void *)&a)->sin_port);
}

int mk_uv_net_listen(struct mk_env *base, struct mk_listener *l, const char *address,
                     struct mk_fault *reterr)
{
    struct mk_uv_listener *ul;
    struct sockaddr_storage a;
    int fd = -1, rv = listen_address(&a, address, reterr);

    if (rv == 0)
        rv = listen_fd(&a, address, &fd, reterr);
    if (rv != 0)
        return rv;
    ul = mk_alloc(sizeof(*ul));
    ul->l = l;
    ul->env = mk_uv_env_of(base);
    ul->fd = fd;
    ul->port = listener_fd_port(fd);
    ul->retry.cb = listener_retry_cb;
    MK_ASSERT(uv_poll_init(&ul->env->loop, &ul->poll, fd) == 0);
    uv_poll_start(&ul->poll, UV_READABLE, listener_poll_cb);
    l->impl = ul;
    return 0;
}

uint16_t mk_uv_net_listener_port(const struct mk_listener *l)
{
    return ((const struct mk_uv_listener *)l->impl)->port;
}

static void listener_closed_cb(uv_handle_t *h)
{
    mk_free(mk_container_of(h, struct mk_uv_listener, poll));
}

void mk_uv_net_listener_close(struct mk_listener *l)
{
    struct mk_uv_listener *ul = l->impl;

    ul->l = NULL;
    mk_timer_stop(&ul->retry);
    uv_close((uv_handle_t *)&ul->poll, listener_closed_cb);
    close(ul->fd);
}
