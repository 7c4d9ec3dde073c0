/* jetstream_load.c - runs a workload (workload.h) of writes against JetStream, without TLS.
 *
 *     jetstream_load MODE PORT ARGUMENT...
 *
 * A write is what a put into its key-value store is: a message to the key's subject, which the
 * stream acknowledges. All messages of a client's turn leave in one system call. */
#include "loopback.h"
#include "workload.h"

#include <mosaik/bytes.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct workload workload;
static struct loopback_client clients[WORKLOAD_CLIENTS_MAX];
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

/* An answer is the line "MSG rRUN-CLIENT.SLOT 1 BYTES" and a line of JSON. */
static size_t jetstream_parse(unsigned client, struct mk_bytes in)
{
    const char *start = (const char *)in.p, *at = start, *end = start + in.n;

    for (const char *eol; (eol = memchr(at, '\n', (size_t)(end - at))) != NULL; at = eol + 1) {
        const char *body = eol + 1, *dot = memchr(at, '.', (size_t)(eol - at));

        if (strncmp(at, "PING", strlen("PING")) == 0)
            mk_buf_put_str(&clients[client].out, "PONG\r\n");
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
    return (size_t)(at - start);
}

static void jetstream_turn(unsigned ms)
{
    loopback_turn(clients, n_clients, ms, jetstream_parse);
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
        clients[i].fd = loopback_connect((uint16_t)strtoul(argv[2], NULL, 10));
        mk_buf_printf(&clients[i].out, "CONNECT {\"verbose\":false}\r\nSUB r%ld-%u.* 1\r\n", run,
                      i);
    }
    workload = (struct workload){
        .write = jetstream_write, .turn = jetstream_turn, .keys = workload_keys()};
    return workload_run(&workload, argv[1], argc - 3, argv + 3);
}
