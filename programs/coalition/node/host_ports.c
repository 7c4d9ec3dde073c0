/* host_ports.c - chooses where a new node listens, so that several can share a machine (host.h). */
#include "host.h"

#include <internal/reach.h>
#include <mosaik/http_guard.h>
#include <mosaik/text.h>

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PORTS_PEER 7700u
#define PORTS_HTTP 9464u
#define PORTS_TRIES 100u

/** Is it "127.x.y.z:PORT"? Then *ret is the part before the colon. */
static bool ports_loopback(struct in_addr *ret, const char *address, struct mk_arena *arena)
{
    const char *host = mk_arena_printf(arena, "%.*s", (int)strcspn(address, ":"), address);

    return mk_str_starts(mk_str_of(host), "127.") && inet_pton(AF_INET, host, ret) == 1;
}

/** Is it "IP:PORT", with an address that this machine has? */
static bool ports_is_own(const char *address, struct mk_arena *arena)
{
    const int is_v6 = address[0] == '[';
    const char *host = mk_arena_printf(
        arena, "%.*s", (int)strcspn(address + is_v6, is_v6 ? "]" : ":"), address + is_v6);
    struct sockaddr_in v4 = {.sin_family = AF_INET};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
    bool is_own;
    int fd;

    if ((is_v6 ? inet_pton(AF_INET6, host, &v6.sin6_addr)
               : inet_pton(AF_INET, host, &v4.sin_addr)) != 1)
        return false;
    fd = socket(is_v6 ? AF_INET6 : AF_INET, SOCK_STREAM, 0);
    if (fd < 0)
        return false;
    is_own = (is_v6 ? bind(fd, (const struct sockaddr *)&v6, sizeof v6)
                    : bind(fd, (const struct sockaddr *)&v4, sizeof v4)) == 0;
    close(fd);
    return is_own;
}

/* The address that others dial may be a name, or that of a NAT, and then it cannot be bound. */
const char *host_listen_address(struct mk_arena *arena, const char *address)
{
    if (mk_address_is_url(mk_str_of(address)) || strcmp(address, MK_ADDRESS_RELAYED) == 0)
        return "127.0.0.1:" HOST_PEER_PORT;
    if (mk_str_starts(mk_str_of(address), "localhost:"))
        return mk_arena_printf(arena, "127.0.0.1%s", strrchr(address, ':'));
    if (mk_http_is_loopback(mk_str_of(address)) || ports_is_own(address, arena))
        return address;
    return mk_arena_printf(arena, "%s%s", address[0] == '[' ? "[::]" : "0.0.0.0",
                           strrchr(address, ':'));
}

static bool ports_is_taken(struct in_addr ip, unsigned port)
{
    const struct sockaddr_in at = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr = ip};
    const int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    bool taken;

    if (fd < 0)
        return false; /* the node will say what is wrong */
    (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    taken = bind(fd, (const struct sockaddr *)&at, sizeof at) != 0 && errno == EADDRINUSE;
    close(fd);
    return taken;
}

/* The first choice follows from the node's own port, so nodes that are off at this moment, or that
 * start together, still get different ones. */
static const char *ports_free_http(struct mk_arena *arena, const char *listen)
{
    const char *colon = strrchr(listen, ':');
    struct in_addr ip;
    char text[INET_ADDRSTRLEN];
    uint64_t peer_port = PORTS_PEER;
    unsigned port;

    if (!ports_loopback(&ip, listen, arena))
        ip.s_addr = htonl(INADDR_LOOPBACK);
    if (colon != NULL)
        (void)parse_u64(&peer_port, colon + 1, UINT16_MAX); /* any first choice will do */
    port = (unsigned)peer_port + (PORTS_HTTP - PORTS_PEER);
    if (port > UINT16_MAX - PORTS_TRIES)
        port = (unsigned)peer_port - (PORTS_HTTP - PORTS_PEER);
    for (unsigned i = 0; i < PORTS_TRIES && ports_is_taken(ip, port); i++)
        port++;
    return mk_arena_printf(arena, "%s:%u", inet_ntop(AF_INET, &ip, text, sizeof text), port);
}

const char *host_stated_http(struct mk_arena *arena, const char *dir)
{
    struct coa_node_file old = {0};
    const char *http = NULL;

    if (load_node(&old, host_path(arena, dir, HOST_CONFIG), NULL) == 0 && old.http.p != NULL)
        http = mk_arena_str(arena, old.http).p;
    coa_node_file_done(&old);
    return http;
}

/* A node that runs occupies its own port, which would otherwise look taken. One that has yet to
 * found may have failed because of that port. */
const char *host_choose_http(struct mk_arena *arena, const struct host_plan *plan,
                             const char *listen)
{
    const char *http = plan->founds ? NULL : host_stated_http(arena, plan->dir);

    return http != NULL ? http : ports_free_http(arena, listen);
}
