/* loopback.h - blocking TCP and TLS on 127.0.0.1 for the baselines. A failure ends the process. */
#ifndef BENCH_LOOPBACK_H
#define BENCH_LOOPBACK_H

#include <mosaik/bytes.h>

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>

/** Listens on a port that the kernel chooses. */
int loopback_listen(uint16_t *ret_port);
int loopback_connect(uint16_t port);
/** To an IPv4 address, for the rows at a distance. */
int loopback_connect_to(const char *host, uint16_t port);
/** Sends the buffer in one system call, and empties it. */
void loopback_flush(int fd, struct mk_buf *out);

struct loopback_client {
    int fd;
    struct mk_buf out, in;
};
/** Sends each client's output, and waits up to ms for input. parse() gets the number of a client
 * and its input, and returns how many bytes it has used. n is at most WORKLOAD_CLIENTS_MAX. */
void loopback_turn(struct loopback_client *clients, unsigned n, unsigned ms,
                   size_t (*parse)(unsigned client, struct mk_bytes in));

/** A TLS 1.3 handshake with a throw-away certificate. Neither side verifies the other. */
SSL *loopback_tls(int fd, bool server);

#endif
