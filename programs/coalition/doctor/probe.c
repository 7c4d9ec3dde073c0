/* probe.c - why a TCP connection fails. A link reports only that it did, but the remedies for a
 * stopped node, a firewall and a wrong name differ. */
#include "doctor.h"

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
