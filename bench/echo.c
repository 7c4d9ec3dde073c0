/* echo.c - the floor of reads and deliveries: two processes exchange bytes over TLS, and do nothing
 * else. Whatever is ready for a connection goes in one write.
 *
 *     echo answer|push CONNECTIONS OUTSTANDING BYTES WARM_S MEASURE_S
 *
 * A request is one byte. With `answer`, each connection keeps OUTSTANDING requests, and gets BYTES
 * for each. With `push`, only the first asks, and a request ends when all have got BYTES. */
#include "loopback.h"
#include "measure.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define CONNECTIONS_MAX 512u
#define OUTSTANDING_MAX 4096u /* these fit a socket's buffer, so the client never blocks */
#define BYTES_MAX 4096u
#define RECORD_MAX 16384 /* of TLS: a read leaves nothing that poll() would miss */

static struct pollfd sockets[CONNECTIONS_MAX];
static SSL *links[CONNECTIONS_MAX];
static uint64_t received[CONNECTIONS_MAX]; /* bytes */
static size_t connections, outstanding, bytes;
static bool pushes;

static void echo_link(size_t i, int fd, bool server)
{
    sockets[i] = (struct pollfd){.fd = fd, .events = POLLIN};
    links[i] = loopback_tls(fd, server);
}

static void echo_send(size_t i, size_t n)
{
    static char zeros[OUTSTANDING_MAX * BYTES_MAX];

    if (n > 0 && SSL_write(links[i], zeros, (int)n) <= 0)
        measure_fail("sending");
}

static size_t echo_receive(size_t i)
{
    static char record[RECORD_MAX];
    int n;

    if (sockets[i].revents == 0)
        return 0;
    n = SSL_read(links[i], record, sizeof record);
    if (n <= 0)
        measure_fail("receiving");
    return (size_t)n;
}

static _Noreturn void echo_serve(int listener)
{
    for (size_t i = 0; i < connections; i++)
        echo_link(i, accept(listener, NULL, NULL), true);
    for (;;) {
        size_t requests = 0;

        poll(sockets, pushes ? 1 : connections, -1);
        for (size_t i = 0; i < connections; i++) {
            if (!pushes || i == 0)
                requests = echo_receive(i);
            echo_send(i, requests * bytes);
        }
    }
}

/** Replaces the requests that have ended. Takes and returns their number since the start. */
static uint64_t echo_turn(uint64_t ended)
{
    uint64_t least = UINT64_MAX, sum = 0;

    poll(sockets, connections, -1);
    for (size_t i = 0; i < connections; i++) {
        const uint64_t before = received[i] / bytes;
        uint64_t answers;

        received[i] += echo_receive(i);
        answers = received[i] / bytes;
        least = answers < least ? answers : least;
        sum += answers;
        if (!pushes)
            echo_send(i, answers - before);
    }
    if (pushes)
        echo_send(0, least - ended);
    return pushes ? least : sum;
}

static double echo_rate(uint64_t *ended, double seconds)
{
    const double began = measure_seconds();
    const uint64_t before = *ended;

    while (measure_seconds() - began < seconds)
        *ended = echo_turn(*ended);
    return (double)(*ended - before) / (measure_seconds() - began);
}

static bool echo_number(size_t *ret, const char *text, size_t most)
{
    *ret = strtoul(text, NULL, 10);
    return *ret > 0 && *ret <= most;
}

int main(int argc, char **argv)
{
    uint64_t ended = 0;
    uint16_t port;
    int listener;
    pid_t server;

    pushes = argc > 1 && strcmp(argv[1], "push") == 0;
    if (argc != 7 || (!pushes && strcmp(argv[1], "answer") != 0) ||
        !echo_number(&connections, argv[2], CONNECTIONS_MAX) ||
        !echo_number(&outstanding, argv[3], OUTSTANDING_MAX) ||
        !echo_number(&bytes, argv[4], BYTES_MAX)) {
        fprintf(stderr, "usage: echo answer|push CONNECTIONS OUTSTANDING BYTES WARM_S MEASURE_S\n");
        return 2;
    }
    listener = loopback_listen(&port);
    server = fork();
    if (server < 0)
        measure_fail("fork");
    if (server == 0)
        echo_serve(listener);
    for (size_t i = 0; i < connections; i++)
        echo_link(i, loopback_connect(port), false);
    for (size_t i = 0; i < (pushes ? 1 : connections); i++)
        echo_send(i, outstanding);
    echo_rate(&ended, strtod(argv[5], NULL));
    printf("rate=%.1f\n", echo_rate(&ended, strtod(argv[6], NULL)));
    kill(server, SIGTERM);
    waitpid(server, NULL, 0);
    return 0;
}
