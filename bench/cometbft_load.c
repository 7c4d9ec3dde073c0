/* cometbft_load.c - runs a workload (workload.h) of writes against CometBFT's kvstore, without TLS.
 *
 *     cometbft_load MODE HOST PORT ARGUMENT...
 *
 * A write is a broadcast_tx_async on its client's WebSocket, and ends with the event that reports
 * its commit. All clients share one subscription. broadcast_tx_commit would make the validator
 * subscribe once for each write, and match each commit against all those subscriptions. */
#include "loopback.h"
#include "workload.h"

#include <mosaik/bytes.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TX_MAX (WORKLOAD_KEY_BYTES + 1 + WORKLOAD_VALUE_MAX)

/* RFC 6455, section 5.2. */
enum { FRAME_FINAL = 0x80, FRAME_TEXT = 1, FRAME_MASKED = 0x80, LENGTH_16 = 126, LENGTH_64 = 127 };

static struct workload workload;
static struct loopback_client clients[WORKLOAD_CLIENTS_MAX];
static struct mk_buf messages[WORKLOAD_CLIENTS_MAX]; /* the frames so far */
static unsigned n_clients;
static bool subscribed;
static char run[32]; /* begins each value, since an earlier run's events may still arrive */

/* The mask is zero, which leaves the text as it is. */
static void cometbft_call(struct loopback_client *c, const char *method, const char *argument)
{
    char text[2 * TX_MAX];
    const int n = snprintf(text, sizeof text,
                           "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"%s\",\"params\":[\"%s\"]}",
                           method, argument);
    uint8_t header[8] = {FRAME_FINAL | FRAME_TEXT, (uint8_t)(FRAME_MASKED | mk_min(n, LENGTH_16))};

    if (n >= LENGTH_16) {
        header[2] = (uint8_t)(n >> 8);
        header[3] = (uint8_t)n;
    }
    mk_buf_put(&c->out, header, n >= LENGTH_16 ? sizeof header : sizeof header - 2);
    mk_buf_put(&c->out, text, (size_t)n);
}

/* The value's start is replaced with text that names the slot and makes the transaction unique. */
static bool cometbft_write(unsigned slot, const char *key, const uint8_t *value, size_t value_bytes)
{
    const size_t bytes = WORKLOAD_KEY_BYTES + 1 + value_bytes;
    char tx[TX_MAX], base64[(TX_MAX / 3 * 4) + 8];
    const size_t n = (size_t)snprintf(tx, sizeof tx, "%s=%s%u-%llu", key, run, slot,
                                      (unsigned long long)workload.sequence);

    if (n > bytes)
        return false;
    memcpy(tx + n, value + value_bytes - (bytes - n), bytes - n);
    EVP_EncodeBlock((uint8_t *)base64, (const uint8_t *)tx, (int)bytes);
    cometbft_call(&clients[slot % n_clients], "broadcast_tx_async", base64);
    return true;
}

/* kvstore repeats the value in the event's attributes. */
static void cometbft_handle(const char *message)
{
    const char *value = strstr(message, run);

    subscribed = true;
    if (strstr(message, "\"error\"") != NULL)
        measure_fail(message);
    if (value != NULL)
        workload_answered(&workload,
                          (unsigned)strtoul(value + strlen(run), NULL, 10) % WORKLOAD_SLOTS, NULL);
}

/* Returns the size of the frame, or 0 if it is incomplete. */
static size_t cometbft_take_frame(struct mk_buf *message, const uint8_t *frame, size_t available)
{
    size_t header = 2, n;

    if (available < header)
        return 0;
    if (frame[1] >= LENGTH_16)
        header += frame[1] == LENGTH_64 ? sizeof(uint64_t) : sizeof(uint16_t);
    n = header == 2 ? frame[1] : 0;
    for (size_t i = 2; i < mk_min(header, available); i++)
        n = n << 8 | frame[i];
    if (available < header || available - header < n)
        return 0;
    mk_buf_put(message, frame + header, n);
    if ((frame[0] & FRAME_FINAL) != 0) {
        mk_buf_put(message, "", 1);
        cometbft_handle((const char *)message->p);
        message->n = 0;
    }
    return header + n;
}

static size_t cometbft_parse(unsigned client, struct mk_bytes in)
{
    size_t at = 0;

    for (size_t taken; (taken = cometbft_take_frame(&messages[client], in.p + at, in.n - at)) > 0;)
        at += taken;
    return at;
}

static void cometbft_turn(unsigned ms)
{
    loopback_turn(clients, n_clients, ms, cometbft_parse);
}

static int cometbft_connect(struct loopback_client *c, const char *host, uint16_t port)
{
    const int fd = loopback_connect_to(host, port);
    char answer[1024] = "";

    mk_buf_put_str(&c->out, "GET /websocket HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\n"
                            "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                            "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");
    loopback_flush(fd, &c->out);
    for (size_t n = 0; strstr(answer, "\r\n\r\n") == NULL; n++)
        if (n + 1 == sizeof answer || read(fd, answer + n, 1) != 1)
            measure_fail("opening a WebSocket");
    if (strstr(answer, " 101 ") == NULL)
        measure_fail(answer);
    return fd;
}

int main(int argc, char **argv)
{
    if (argc < 4) {
        fprintf(stderr, "usage: cometbft_load MODE HOST PORT ARGUMENT...\n");
        return 2;
    }
    snprintf(run, sizeof run, "run-%ld-", (long)getpid());
    n_clients = workload_clients();
    for (unsigned i = 0; i < n_clients; i++)
        clients[i].fd =
            cometbft_connect(&clients[i], argv[2], (uint16_t)strtoul(argv[3], NULL, 10));
    cometbft_call(clients, "subscribe", "tm.event='Tx'");
    while (!subscribed)
        cometbft_turn(10);
    workload =
        (struct workload){.write = cometbft_write, .turn = cometbft_turn, .keys = workload_keys()};
    return workload_run(&workload, argv[1], argc - 4, argv + 4);
}
