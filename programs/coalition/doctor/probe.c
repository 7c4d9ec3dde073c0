/* probe.c - why a TCP connection fails. A link reports only that it did, but the remedies for a
 * stopped node, a firewall and a wrong name differ. */
#include "doctor.h"

#include <mosaik/http.h>
#include <mosaik/loop.h>

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/** 0 or an errno. */
static int probe_connect(int fd, const struct addrinfo *to, uint32_t timeout_ms)
{
    struct pollfd p = {.fd = fd, .events = POLLOUT};
    int error = 0;
    socklen_t size = sizeof error;

    if (fcntl(fd, F_SETFL, O_NONBLOCK) != 0 ||
        (connect(fd, to->ai_addr, to->ai_addrlen) != 0 && errno != EINPROGRESS))
        return errno;
    if (poll(&p, 1, (int)timeout_ms) <= 0)
        return ETIMEDOUT;
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

static enum doctor_probe probe_one(const struct addrinfo *to, uint32_t timeout_ms)
{
    const int fd = socket(to->ai_family, to->ai_socktype, to->ai_protocol);
    int error;

    if (fd < 0)
        return PROBE_NO_ROUTE;
    error = probe_connect(fd, to, timeout_ms);
    close(fd);
    if (error == 0)
        return PROBE_OPEN;
    if (error == ECONNREFUSED)
        return PROBE_REFUSED;
    return error == ETIMEDOUT ? PROBE_SILENT : PROBE_NO_ROUTE;
}

enum doctor_probe doctor_probe(const char *address, uint32_t timeout_ms)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    const char *colon = strrchr(address, ':');
    const int bracket = address[0] == '[';
    enum doctor_probe best = PROBE_NO_NAME;
    struct addrinfo *all;
    char host[256];

    if (colon == NULL)
        return best;
    snprintf(host, sizeof host, "%.*s", (int)(colon - address) - 2 * bracket, address + bracket);
    if (getaddrinfo(host, colon + 1, &hints, &all) != 0)
        return best;
    for (const struct addrinfo *to = all; to != NULL && best != PROBE_OPEN; to = to->ai_next) {
        const enum doctor_probe result = probe_one(to, timeout_ms);

        best = result < best ? result : best;
    }
    freeaddrinfo(all);
    return best;
}

struct url_probe {
    struct mk_http_call call;
    struct mk_fault why;
    unsigned status;
    bool done;
};

static void probe_part_cb(struct mk_http_call *c, const struct mk_http_message *head,
                          struct mk_bytes part)
{
    struct url_probe *p = mk_container_of(c, struct url_probe, call);

    (void)part;
    p->status = head->status;
    p->done = true;
}

static void probe_done_cb(struct mk_http_call *c, int status, const struct mk_http_message *answer,
                          const struct mk_fault *fault)
{
    struct url_probe *p = mk_container_of(c, struct url_probe, call);

    (void)answer;
    if (status != 0)
        p->why = *fault;
    p->done = true;
}

static bool probe_is_done(void *arg)
{
    return ((struct url_probe *)arg)->done;
}

const char *doctor_probe_url(struct doctor *d, enum mk_cause *ret_cause, const char *url)
{
    const struct mk_http_field fields[] = {
        {MK_STR("Sec-WebSocket-Key"), MK_STR("AAAAAAAAAAAAAAAAAAAAAA==")},
        {MK_STR("Sec-WebSocket-Version"), MK_STR("13")},
        {MK_STR("Upgrade"), MK_STR("websocket")}};
    const struct mk_http_message request = {.fields = fields, .n_fields = MK_COUNT(fields)};
    struct url_probe p = {{.part = probe_part_cb, .done = probe_done_cb}, {"no answer in time"}};

    if (mk_http_send(d->loop, &p.call, url, &request, &(struct mk_http_trust){0}, 0, d->timeout_ms,
                     &p.why) == 0)
        mk_loop_run_until(d->loop, probe_is_done, &p, d->timeout_ms);
    mk_http_cancel(&p.call);
    if (ret_cause != NULL)
        *ret_cause = mk_cause_of(p.status == 0 ? MK_EUNREACHABLE : 0, &p.why);
    if (p.status == 0)
        return mk_arena_printf(&d->arena, "%s", p.why.text);
    return p.status == 101 ? NULL
                           : mk_arena_printf(&d->arena, "the web server answered %u", p.status);
}
