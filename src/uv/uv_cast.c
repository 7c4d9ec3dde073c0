/* uv_cast.c - multicast over IPv4, for neighbours on the local network.
 *
 * Each interface has its own socket, because Linux allows one socket only 20 memberships. It is
 * bound to the group, so it receives nothing else. The interfaces are listed again every few
 * seconds, since they come and go. A turn reads a bounded number of datagrams, so that a flood
 * cannot hold up the loop. */
#include "uv/uv_env.h"

#include "base/assert.h"
#include "env/address.h"
#include <internal/os.h>

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CAST_INTERFACES_MAX 256u
#define CAST_READS_A_TURN 64u
#define CAST_SCAN_NS (3 * MK_S)

struct cast_socket {
    struct mk_cast *c; /* NULL once closed */
    uv_poll_t poll;
    int fd;
    size_t at; /* in the cast's routes and sockets */
    bool seen; /* by the present scan */
};

struct mk_uv_cast {
    struct mk_cast *c;
    struct sockaddr_in group;
    char only[IF_NAMESIZE]; /* "*": every interface */
    struct mk_timer scan;
    bool changed;                                     /* by the present scan */
    struct mk_cast_route routes[CAST_INTERFACES_MAX]; /* c->n_routes of both */
    struct cast_socket *sockets[CAST_INTERFACES_MAX];
};

static int cast_group(struct sockaddr_in *ret, const char *group, struct mk_fault *reterr)
{
    char host[MK_HOST_MAX];
    uint16_t port;

    *ret = (struct sockaddr_in){.sin_family = AF_INET};
    if (mk_address_split(group, host, &port) != 0 ||
        inet_pton(AF_INET, host, &ret->sin_addr) != 1 || !IN_MULTICAST(ntohl(ret->sin_addr.s_addr)))
        return mk_fault(reterr, MK_EINVALID, "%s is not a multicast group and port", group);
    ret->sin_port = htons(port);
    return 0;
}

static void cast_poll_cb(uv_poll_t *p, int status, int events)
{
    struct cast_socket *s = mk_container_of(p, struct cast_socket, poll);
    uint8_t datagram[MK_CAST_MAX + 1];

    (void)status;
    (void)events;
    for (unsigned i = 0; i < CAST_READS_A_TURN && s->c != NULL; i++) {
        const struct mk_uv_cast *u = s->c->impl;
        struct mk_cast_route route = u->routes[s->at];
        struct sockaddr_in from;
        socklen_t len = sizeof from;
        ssize_t n = recvfrom(s->fd, datagram, sizeof datagram, 0, (struct sockaddr *)&from, &len);

        if (n < 0)
            return;
        if (n > (ssize_t)MK_CAST_MAX || len != sizeof from || from.sin_port == 0)
            continue;
        inet_ntop(AF_INET, &from.sin_addr, route.host, sizeof route.host);
        route.port = from.sin_port != u->group.sin_port ? ntohs(from.sin_port) : 0;
        s->c->got(s->c, MK_BYTES(datagram, (size_t)n), &route);
    }
}

/* A descriptor, or minus the errno. */
static int cast_join(const struct sockaddr_in *group, unsigned interface)
{
    int fd = mk_os_socket(AF_INET, SOCK_DGRAM, MK_OS_NONBLOCKING);
    int on = 1, ttl = 255, err;

    if (fd < 0)
        return -errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    setsockopt(fd, IPPROTO_IP, IP_MULTICAST_LOOP, &on, sizeof on);
    setsockopt(fd, IPPROTO_IP, IP_MULTICAST_TTL, &ttl, sizeof ttl);
    setsockopt(fd, IPPROTO_IP, IP_TTL, &ttl, sizeof ttl);
    if (mk_os_join_group(fd, group, interface) == 0)
        return fd;
    err = errno;
    close(fd);
    return -err;
}

static struct cast_socket *cast_find(const struct mk_uv_cast *u, unsigned interface)
{
    for (size_t i = 0; i < u->c->n_routes; i++)
        if (u->routes[i].interface == interface)
            return u->sockets[i];
    return NULL;
}

static struct cast_socket *cast_add(struct mk_uv_cast *u, unsigned interface, int fd)
{
    struct cast_socket *s = mk_alloc(sizeof *s);

    *s = (struct cast_socket){.c = u->c, .fd = fd, .at = u->c->n_routes++};
    u->sockets[s->at] = s;
    u->routes[s->at] = (struct mk_cast_route){.interface = interface};
    MK_ASSERT(uv_poll_init(&mk_uv_env_of(u->c->env)->loop, &s->poll, fd) == 0);
    uv_poll_start(&s->poll, UV_READABLE, cast_poll_cb);
    return s;
}

static void cast_closed_cb(uv_handle_t *h)
{
    mk_free(mk_container_of(h, struct cast_socket, poll));
}

static void cast_remove(struct mk_uv_cast *u, size_t at)
{
    struct cast_socket *s = u->sockets[at];
    size_t last = --u->c->n_routes;

    u->routes[at] = u->routes[last];
    u->sockets[at] = u->sockets[last];
    u->sockets[at]->at = at;
    s->c = NULL;
    uv_close((uv_handle_t *)&s->poll, cast_closed_cb);
    close(s->fd);
}

static bool cast_wants(const struct mk_uv_cast *u, const struct ifaddrs *i)
{
    if (i->ifa_addr == NULL || i->ifa_addr->sa_family != AF_INET ||
        (i->ifa_flags & IFF_RUNNING) == 0)
        return false;
    if (strcmp(u->only, "*") == 0)
        return (i->ifa_flags & (IFF_MULTICAST | IFF_LOOPBACK)) == IFF_MULTICAST;
    return strcmp(u->only, i->ifa_name) == 0;
}

/* The first address of an interface counts. 0 or an errno. */
static int cast_note(struct mk_uv_cast *u, const struct ifaddrs *i)
{
    const struct sockaddr_in *a = (const void *)i->ifa_addr;
    unsigned interface = if_nametoindex(i->ifa_name);
    struct cast_socket *s = cast_find(u, interface);

    if (s == NULL && interface != 0 && u->c->n_routes < CAST_INTERFACES_MAX) {
        int fd = cast_join(&u->group, interface);

        if (fd < 0)
            return -fd;
        s = cast_add(u, interface, fd);
    }
    if (s == NULL || s->seen)
        return 0;
    s->seen = true;
    u->changed |= memcmp(u->routes[s->at].local, &a->sin_addr, sizeof a->sin_addr) != 0;
    memcpy(u->routes[s->at].local, &a->sin_addr, sizeof a->sin_addr);
    return 0;
}

/* 0, or the errno of an interface that could not be joined. */
static int cast_scan(struct mk_uv_cast *u)
{
    struct ifaddrs *all;
    int last_err = 0;

    mk_timer_start(u->c->env, &u->scan, mk_now(u->c->env) + CAST_SCAN_NS);
    u->changed = false;
    if (getifaddrs(&all) != 0)
        return errno;
    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        int err = cast_wants(u, i) ? cast_note(u, i) : 0;

        if (err != 0)
            last_err = err;
    }
    freeifaddrs(all);
    for (size_t i = u->c->n_routes; i-- > 0;) {
        if (u->sockets[i]->seen)
            u->sockets[i]->seen = false;
        else
            cast_remove(u, i);
    }
    return last_err;
}

static void cast_scan_cb(struct mk_timer *t)
{
    struct mk_uv_cast *u = mk_container_of(t, struct mk_uv_cast, scan);

    (void)cast_scan(u); /* the next scan tries again */
    if (u->changed && u->c->changed != NULL)
        u->c->changed(u->c);
}

int mk_uv_cast_open(struct mk_env *e, struct mk_cast *c, const char *group, const char *interface,
                    struct mk_fault *reterr)
{
    struct sockaddr_in address;
    struct mk_uv_cast *u;
    int err, rv = cast_group(&address, group, reterr);

    (void)e;
    if (rv != 0)
        return rv;
    if (strcmp(interface, "*") != 0 && if_nametoindex(interface) == 0)
        return mk_fault(reterr, MK_ENOTFOUND, "no interface %s; `ip link` lists them", interface);
    c->impl = u = mk_alloc(sizeof *u);
    c->routes = u->routes;
    c->n_routes = 0;
    u->c = c;
    u->group = address;
    u->scan.cb = cast_scan_cb;
    snprintf(u->only, sizeof u->only, "%s", interface);
    err = cast_scan(u);
    if (err == 0 || c->n_routes > 0)
        return 0;
    mk_uv_cast_close(c);
    return mk_fault(reterr, mk_uv_errno(err), "cannot join %s: %s", group, strerror(err));
}

void mk_uv_cast_send(struct mk_cast *c, const struct mk_cast_route *route, struct mk_bytes datagram)
{
    const struct mk_uv_cast *u = c->impl;
    const struct cast_socket *s = cast_find(u, route->interface);
    struct sockaddr_in to = u->group;

    if (s == NULL || (route->host[0] != '\0' && inet_pton(AF_INET, route->host, &to.sin_addr) != 1))
        return;
    if (route->port != 0)
        to.sin_port = htons(route->port);
    /* The sender of a question may be forged, so nothing is sent through a router. */
    (void)!sendto(s->fd, datagram.p, datagram.n, MSG_DONTROUTE, (const struct sockaddr *)&to,
                  sizeof to);
}

void mk_uv_cast_close(struct mk_cast *c)
{
    struct mk_uv_cast *u = c->impl;

    mk_timer_stop(&u->scan);
    while (c->n_routes > 0)
        cast_remove(u, 0);
    mk_free(u);
}
