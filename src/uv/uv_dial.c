/* Dialing: look the host up if it is a name, then race its addresses (RFC 8305).
 *
 * The addresses are tried in the resolver's order, but with the families taking turns. The next
 * attempt begins when the last one has failed or has been silent for DIAL_STAGGER, and the first
 * connection wins. The lookup has a time limit, and so have the attempts, from the last one's
 * start. Whatever fails, the owner hears MK_EUNREACHABLE once, from the loop, unless it canceled.
 */
#include "uv/uv_env.h"

#include "base/assert.h"
#include "env/proxy.h"

#include <internal/local_network.h>
#include <internal/reach.h>
#include <internal/os.h>
#include <mosaik/reach.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DIAL_LOOKUP_TIMEOUT (20 * MK_S) /* the resolver gives each of three servers 5 s */
#define DIAL_CONNECT_TIMEOUT (5 * MK_S)
#define DIAL_STAGGER (250 * MK_MS)
#define DIAL_ADDRESSES_MAX 16u

struct attempt {
    struct dial *dial;
    struct mk_list node;
    struct sockaddr_storage address;
    uv_poll_t poll;
    int fd;
};

struct dial {
    struct mk_connect *owner;
    struct mk_uv_env *env;
    char host[MK_HOST_MAX];
    uint16_t port;
    struct mk_uv_lookup lookup;
    struct mk_list untried, racing; /* struct attempt.node */
    struct mk_timer next, retry_lookup, give_up;
};

static void dial_after(struct dial *d, struct mk_timer *t, uint64_t ns)
{
    mk_timer_start(&d->env->base, t, ns == 0 ? 0 : mk_clock(&d->env->base) + ns);
}

static void dial_closed_cb(uv_handle_t *h)
{
    mk_free(mk_container_of(h, struct attempt, poll));
}

/* Takes an attempt out of the race. Its descriptor is given. */
static int dial_retire(struct attempt *a)
{
    mk_list_del(&a->node);
    uv_close((uv_handle_t *)&a->poll, dial_closed_cb);
    return a->fd;
}

void mk_uv_dial_cancel(struct mk_connect *c)
{
    struct dial *d = c->impl;
    struct mk_list *n;

    mk_uv_lookup_cancel(&d->lookup);
    mk_timer_stop(&d->next);
    mk_timer_stop(&d->retry_lookup);
    mk_timer_stop(&d->give_up);
    while ((n = mk_list_pop(&d->untried)) != NULL)
        mk_free(mk_container_of(n, struct attempt, node));
    while ((n = mk_list_pop(&d->racing)) != NULL)
        close(dial_retire(mk_container_of(n, struct attempt, node)));
    mk_free(d);
}

/* Answers the owner, which may start the next dial at once. */
static void dial_answer(struct dial *d, struct mk_sock *s)
{
    struct mk_connect *c = d->owner;

    mk_connect_cancel(c);
    c->cb(c, s, s != NULL ? 0 : MK_EUNREACHABLE);
}

static void dial_give_up_cb(struct mk_timer *t)
{
    dial_answer(mk_container_of(t, struct dial, give_up), NULL);
}

/* --- the race --------------------------------------------------------------------------------- */

/* Private and link-local addresses. */
static bool dial_is_on_local_network(const struct sockaddr_storage *a)
{
    const uint8_t *v4 = (const uint8_t *)&((const struct sockaddr_in *)a)->sin_addr;
    const uint8_t *v6 = ((const struct sockaddr_in6 *)a)->sin6_addr.s6_addr;

    if (a->ss_family == AF_INET6)
        return (v6[0] & 0xfe) == 0xfc || (v6[0] == 0xfe && (v6[1] & 0xc0) == 0x80);
    return v4[0] == 10 || (v4[0] == 172 && (v4[1] & 0xf0) == 16) ||
           (v4[0] == 192 && v4[1] == 168) || (v4[0] == 169 && v4[1] == 254);
}

static void dial_explain(const struct attempt *a, int err)
{
    struct mk_connect *c = a->dial->owner;

    if (err != EHOSTUNREACH || mk_os_is_linux() || !dial_is_on_local_network(&a->address))
        return;
    snprintf(c->why, sizeof c->why,
             "no route; if that machine is on, see " MK_LOCAL_NETWORK_SETTING);
    a->dial->env->lacked_local_route = true;
}

bool mk_loop_lacked_local_route(struct mk_env *loop)
{
    struct mk_uv_env *e = mk_uv_env_of(loop);
    const bool lacked = e->lacked_local_route;

    e->lacked_local_route = false;
    return lacked;
}

static void dial_poll_cb(uv_poll_t *p, int status, int events)
{
    struct attempt *a = mk_container_of(p, struct attempt, poll);
    int err = 0, fd = dial_retire(a);
    socklen_t n = sizeof err;
    struct mk_uv_sock *s;

    (void)events;
    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &n) != 0 || err != 0 || status != 0) {
        dial_explain(a, err);
        close(fd);
        dial_after(a->dial, &a->dial->next, 0);
        return;
    }
    s = mk_uv_sock_new(a->dial->env, fd, &a->address);
    dial_answer(a->dial, &s->base);
    MK_ASSERT(s->closed || s->base.cbs != NULL);
}

/* false: it failed at once. */
static bool dial_connect(struct dial *d, struct attempt *a)
{
    a->fd = mk_os_socket(a->address.ss_family, SOCK_STREAM, MK_OS_NONBLOCKING);
    if (a->fd < 0)
        return false;
    if (connect(a->fd, (struct sockaddr *)&a->address, mk_uv_net_length(&a->address)) != 0 &&
        errno != EINPROGRESS) {
        dial_explain(a, errno);
        close(a->fd);
        return false;
    }
    MK_ASSERT(uv_poll_init(&d->env->loop, &a->poll, a->fd) == 0);
    uv_poll_start(&a->poll, UV_WRITABLE, dial_poll_cb);
    mk_list_add_tail(&d->racing, &a->node);
    dial_after(d, &d->next, DIAL_STAGGER);
    dial_after(d, &d->give_up, DIAL_CONNECT_TIMEOUT);
    return true;
}

static void dial_next_cb(struct mk_timer *t)
{
    struct dial *d = mk_container_of(t, struct dial, next);
    struct mk_list *n;

    while ((n = mk_list_pop(&d->untried)) != NULL) {
        struct attempt *a = mk_container_of(n, struct attempt, node);

        if (dial_connect(d, a))
            return;
        mk_free(a);
    }
    if (mk_list_empty(&d->racing))
        dial_after(d, &d->give_up, 0);
}

/* --- the addresses ---------------------------------------------------------------------------- */

static void dial_add(struct dial *d, const void *address, size_t n)
{
    struct attempt *a = mk_alloc(sizeof *a);

    a->dial = d;
    memcpy(&a->address, address, n);
    if (a->address.ss_family == AF_INET6)
        ((struct sockaddr_in6 *)&a->address)->sin6_port = htons(d->port);
    else
        ((struct sockaddr_in *)&a->address)->sin_port = htons(d->port);
    mk_list_add_tail(&d->untried, &a->node);
}

/* Adds the next address of a family; returns what follows it. */
static const struct addrinfo *dial_add_next(struct dial *d, const struct addrinfo *ai, int family)
{
    while (ai != NULL && ai->ai_family != family)
        ai = ai->ai_next;
    if (ai == NULL)
        return NULL;
    dial_add(d, ai->ai_addr, ai->ai_addrlen);
    return ai->ai_next;
}

static void dial_found_cb(struct mk_uv_lookup *l, const struct addrinfo *found)
{
    struct dial *d = mk_container_of(l, struct dial, lookup);
    const struct addrinfo *preferred = found, *other = found;

    for (unsigned i = 0; found != NULL && i < DIAL_ADDRESSES_MAX / 2; i++) {
        preferred = dial_add_next(d, preferred, found->ai_family);
        other = dial_add_next(d, other, found->ai_family == AF_INET ? AF_INET6 : AF_INET);
    }
    dial_next_cb(&d->next);
}

static void dial_lookup_cb(struct mk_timer *t)
{
    struct dial *d = mk_container_of(t, struct dial, retry_lookup);

    if (!mk_uv_lookup_start(d->env, &d->lookup, d->host))
        dial_after(d, t, DIAL_STAGGER);
}

int mk_uv_dial(struct mk_env *base, struct mk_connect *c, const char *address)
{
    struct dial *d = mk_alloc(sizeof *d);
    struct sockaddr_storage numeric;

    if (mk_address_split(address, d->host, &d->port) != 0 || d->port == 0) {
        mk_free(d);
        return MK_EINVALID;
    }
    c->impl = d;
    d->owner = c;
    d->env = mk_uv_env_of(base);
    d->lookup.cb = dial_found_cb;
    d->next.cb = dial_next_cb;
    d->retry_lookup.cb = dial_lookup_cb;
    d->give_up.cb = dial_give_up_cb;
    mk_list_init(&d->untried);
    mk_list_init(&d->racing);
    if (mk_uv_net_numeric(&numeric, d->host, d->port) == 0) {
        dial_add(d, &numeric, sizeof numeric);
        dial_next_cb(&d->next);
    } else {
        dial_after(d, &d->give_up, DIAL_LOOKUP_TIMEOUT);
        dial_lookup_cb(&d->retry_lookup);
    }
    return 0;
}

/* --- the proxy -------------------------------------------------------------------------------- */

/* The first of the variables that is not empty; *ret_name is its name. NULL: none. */
static const char *dial_variable(const char **ret_name, const char *const *names)
{
    for (; *names != NULL; names++) {
        const char *value = getenv(*names); /* tidy: ok, as every program finds its proxy */

        *ret_name = *names;
        if (value != NULL && value[0] != '\0')
            return value;
    }
    return NULL;
}

static const char *dial_proxy(const char **ret_name, const char **ret_no_proxy)
{
    static const char *const urls[] = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY",
                                       NULL};
    static const char *const lists[] = {"no_proxy", "NO_PROXY", NULL};

    *ret_no_proxy = dial_variable(ret_name, lists);
    return dial_variable(ret_name, urls);
}

const char *mk_proxy_variables(const char **ret_no_proxy)
{
    const char *name;

    return dial_proxy(&name, ret_no_proxy);
}

void mk_uv_dial_inherit_proxy(struct mk_env *e)
{
    static const char *const plain[] = {"http_proxy", NULL}; /* in lower case only, as in curl */
    static const char *const fallback[] = {MK_PROXY_FALLBACK, NULL};
    const char *name, *no_proxy, *url = dial_proxy(&name, &no_proxy);

    mk_proxy_inherit(e, name, url, no_proxy);
    url = dial_variable(&name, plain);
    mk_proxy_inherit_options(e, url, dial_variable(&name, fallback));
}
