/* sockets.c - JavaScript's WebSockets as the env's sockets.
 *
 * A WebSocket has no back-pressure in either direction. The link's credit bounds what is sent, and
 * a socket ends if too much arrives while it is paused. */
#include "browser/host.h"
#include "browser/world.h"

#include "env/address.h"

#include <internal/reach.h>
#include <stdio.h>

#define SOCKET_DIAL_NS (20 * MK_S)
#define SOCKET_MESSAGE_MAX (16u << 10)

struct browser_socket {
    struct mk_sock sock;
    struct mk_list node;
    uint32_t id;
    struct mk_connect *request; /* until it is answered */
    struct mk_timer give_up;
    struct mk_task deliver;
    struct mk_buf in;
    bool is_paused, has_ended, told_end;
    char remote[MK_ENDPOINT_MAX];
};

static int socket_write(struct mk_sock *sock, const void *p, size_t n)
{
    const struct browser_socket *s = sock->impl;

    for (size_t at = 0; at < n && !s->has_ended; at += SOCKET_MESSAGE_MAX)
        browser_host_send(s->id, (const uint8_t *)p + at, mk_min(n - at, SOCKET_MESSAGE_MAX));
    return s->told_end ? MK_ECLOSED : 0;
}

static size_t socket_queued(const struct mk_sock *sock)
{
    (void)sock;
    return 0;
}

static void socket_pause(struct mk_sock *sock, bool paused)
{
    struct browser_socket *s = sock->impl;

    s->is_paused = paused;
    mk_later(sock->env, &s->deliver);
}

static void socket_close(struct mk_sock *sock)
{
    struct browser_socket *s = sock->impl;

    browser_host_close(s->id);
    mk_list_del(&s->node);
    mk_timer_stop(&s->give_up);
    mk_later_cancel(&s->deliver);
    mk_buf_done(&s->in);
    mk_free(s);
}

static const char *socket_remote(const struct mk_sock *sock)
{
    return ((const struct browser_socket *)sock->impl)->remote;
}

static int socket_vouched(const struct mk_sock *sock, struct mk_peer *ret)
{
    (void)sock;
    (void)ret;
    return MK_ENOTSUP;
}

static void socket_answer_request(struct browser_socket *s)
{
    struct mk_connect *c = s->request;

    s->request = NULL;
    c->impl = NULL;
    mk_timer_stop(&s->give_up);
    if (!s->has_ended) {
        c->cb(c, &s->sock, 0);
        return;
    }
    snprintf(c->why, sizeof c->why, "the node%s is down, or the handshake is old",
             mk_address_is_url(mk_str_of(s->remote)) ? " or its proxy" : "");
    socket_close(&s->sock);
    c->cb(c, NULL, MK_EUNREACHABLE);
}

/* The owner may close s in any callback, so each run makes one, and queues the next run before. */
static void socket_deliver_cb(struct mk_task *t)
{
    struct browser_socket *s = mk_container_of(t, struct browser_socket, deliver);
    struct mk_buf in = s->in;

    if (s->is_paused || s->told_end)
        return;
    if (s->request != NULL) {
        mk_later(s->sock.env, t);
        socket_answer_request(s);
    } else if (in.n > 0) {
        mk_later(s->sock.env, t);
        s->in = (struct mk_buf){0};
        s->sock.cbs->read(&s->sock, in.p, in.n);
        mk_buf_done(&in);
    } else if (s->has_ended) {
        s->told_end = true;
        s->sock.cbs->end(&s->sock, 0);
    }
}

/* NULL: it has ended, or was closed here. */
static struct browser_socket *socket_wake(struct browser_world *w, uint32_t id)
{
    mk_list_each_of (struct browser_socket, s, &w->sockets, node) {
        if (s->id == id && !s->has_ended) {
            mk_later(&w->env, &s->deliver);
            return s;
        }
    }
    return NULL;
}

void browser_socket_opened(struct browser_world *w, uint32_t socket)
{
    socket_wake(w, socket);
}

void browser_socket_received(struct browser_world *w, uint32_t socket, struct mk_bytes bytes)
{
    struct browser_socket *s = socket_wake(w, socket);

    if (s != NULL && s->is_paused && s->in.n > MK_SOCK_QUEUE_MAX)
        s->has_ended = true;
    else if (s != NULL)
        mk_buf_put(&s->in, bytes.p, bytes.n);
}

void browser_socket_closed(struct browser_world *w, uint32_t socket)
{
    struct browser_socket *s = socket_wake(w, socket);

    if (s != NULL)
        s->has_ended = true;
}

static void socket_give_up_cb(struct mk_timer *t)
{
    const struct browser_socket *s = mk_container_of(t, struct browser_socket, give_up);

    browser_socket_closed(browser_world_of(s->sock.env), s->id);
}

int browser_socket_connect(struct mk_env *e, struct mk_connect *c, const char *address)
{
    static const struct mk_sock_ops ops = {socket_write, socket_queued, socket_pause,
                                           socket_close, socket_remote, socket_vouched};
    const bool is_url = mk_address_is_url(mk_str_of(address));
    struct browser_world *w = browser_world_of(e);
    struct browser_socket *s;
    struct mk_buf url = {0};
    char host[MK_HOST_MAX];
    uint16_t port;

    if (is_url ? mk_address_url_refusal(mk_str_of(address)) != NULL
               : mk_address_split(address, host, &port) != 0)
        return MK_EINVALID;
    c->impl = s = mk_alloc(sizeof *s);
    *s = (struct browser_socket){.sock = {.env = e, .impl = s, .ops = &ops},
                                 .id = ++w->last_socket,
                                 .request = c,
                                 .give_up.cb = socket_give_up_cb,
                                 .deliver.cb = socket_deliver_cb};
    snprintf(s->remote, sizeof s->remote, "%s", address);
    mk_list_add_tail(&w->sockets, &s->node);
    mk_timer_start(e, &s->give_up, mk_now(e) + SOCKET_DIAL_NS);
    mk_buf_printf(&url, is_url ? "%s" : "ws://%s/", address);
    browser_host_open(s->id, url.p, url.n);
    mk_buf_done(&url);
    return 0;
}

void browser_socket_cancel(struct mk_connect *c)
{
    socket_close(&((struct browser_socket *)c->impl)->sock);
}
