/* jetstream_load.c - runs a workload (workload.h) of writes against JetStream, without TLS.
 *
 *     jetstream_load MODE PORT ARGUMENT...
 *
 * A write is what a put into its key-value store is: a message to the key's subject, which the
 * stream acknowledges. All messages of a client's turn leave in one system call. */
#include "loopback.h"
#include "workload.h"

#include <mosaik/bytes.h>

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct client {
    struct mk_buf out, in;
};

static struct workload workload;
static struct client clients[WORKLOAD_CLIENTS_MAX];
static struct pollfd sockets[WORKLOAD_CLIENTS_MAX];
static unsigned n_clients;
static long run; /* in the subjects of answers, since an earlier run's may still arrive */

static bool jetstream_write(unsigned slot, const char *key, const uint8_t *value,
                            size_t value_bytes)
{
    struct mk_buf *out = &clients[slot % n_clients].out;

    mk_buf_printf(out, "PUB $KV.bench.%s r%ld-%u.%u %zu\r\n", key, run, slot % n_clients, slot,
                  value_bytes);
    mk_buf_put(out, value, value_bytes);
    mk_buf_put_str(out, "\r\n");
    return true;
}

/* An answer is the line "MSG rRUN-CLIENT.SLOT 1 BYTES" and a line of JSON. Returns what is left of
 * the text. */
static const char *jetstream_parse(struct client *c, const char *at, const char *end)
{
    for (const char *eol; (eol = memchr(at, '\n', (size_t)(end - at))) != NULL; at = eol + 1) {
        const char *body = eol + 1, *dot = memchr(at, '.', (size_t)(eol - at));

        if (strncmp(at, "PING", strlen("PING")) == 0)
            mk_buf_put_str(&c->out, "PONG\r\n");
        if (strncmp(at, "MSG", strlen("MSG")) != 0 || dot == NULL)
            continue;
        eol = memchr(body, '\n', (size_t)(end - body));
        if (eol == NULL)
            break;
        workload_answered(&workload, (unsigned)strtoul(dot + 1, NULL, 10) % WORKLOAD_SLOTS,
                          memmem(body, (size_t)(eol - body), "\"error\"", strlen("\"error\"")) !=
                                  NULL
                              ? "JetStream refused"
                              : NULL);
    }
    return at;
}

static void jetstream_receive(struct client *c, int fd)
{
    static char bytes[1 << 16];
    const ssize_t n = read(fd, bytes, sizeof bytes);
    const char *rest, *end;

    if (n <= 0)
        measure_fail("receiving from NATS");
    mk_buf_put(&c->in, bytes, (size_t)n);
    end = (const char *)c->in.p + c->in.n;
    rest = jetstream_parse(c, (const char *)c->in.p, end);
    c->in.n = (size_t)(end - rest);
    memmove(c->in.p, rest, c->in.n);
}

static void jetstream_turn(unsigned ms)
{
    for (unsigned i = 0; i < n_clients; i++)
        loopback_flush(sockets[i].fd, &clients[i].out);
    if (poll(sockets, n_clients, (int)ms) <= 0)
        return;
    for (unsigned i = 0; i < n_clients; i++)
        if (sockets[i].revents != 0)
            jetstream_receive(&clients[i], sockets[i].fd);
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        fprintf(stderr, "usage: jetstream_load MODE PORT ARGUMENT...\n");
        return 2;
    }
    run = getpid();
    n_clients = workload_clients();
    for (unsigned i = 0; i < n_clients; i++) {
        sockets[i] = (struct pollfd){.fd = loopback_connect((uint16_t)strtoul(argv[2], NULL, 10)),
                                     .events = POLLIN};
        mk_buf_printf(&clients[i].out, "CONNECT {\"verbose\":false}\r\nSUB r%ld-%u.* 1\r\n", run,
                      i);
    }
    workload = (struct workload){
        .write = jetstream_write, .turn = jetstream_turn, .keys = workload_keys()};
    return workload_run(&workload, argv[1], argc - 3, argv + 3);
}
