/* nats_fan.c - what fan.c measures, through a NATS server with TLS.
 *
 *     nats_fan PORT SUBSCRIBERS BYTES SECONDS [RATE]
 *
 * A child process publishes: RATE messages a second or, without one, as fast as it can while it
 * stays within 4 MiB of the slowest subscriber. This process reads one connection per subscriber.
 * The CPU per delivery is that of the publisher and of the server (PIDS in the environment). */
#include "loopback.h"
#include "measure.h"

#include <mosaik/bytes.h>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define SUBSCRIBERS_MAX 256u
#define PAYLOAD_MAX 4096u
#define WINDOW_BYTES (4u << 20)
#define BURST 256u
#define WARM_S 0.7
#define CONNECT "CONNECT {\"verbose\":false,\"pedantic\":false}\r\n"

struct subscriber {
    SSL *tls;
    uint64_t received;
    size_t n;
    char in[1 << 16];
};

static struct subscriber subscribers[SUBSCRIBERS_MAX];
static struct pollfd sockets[SUBSCRIBERS_MAX];
static unsigned n_subscribers;
static size_t payload_n;
static double rate;
static uint64_t delivered;
static struct samples latencies;
static _Atomic uint64_t *slowest; /* messages that every subscriber has; shared with the child */

static void nats_send(SSL *tls, const void *bytes, size_t n)
{
    if (SSL_write(tls, bytes, (int)n) != (int)n)
        measure_fail("sending to NATS");
}

/** Returns once the server has handled the greeting, which ends in a PING. */
static SSL *nats_connect(uint16_t port, const char *greeting)
{
    int fd = loopback_connect(port), n;
    char in[4096];
    SSL *tls;

    do /* the INFO line comes before TLS */
        n = (int)read(fd, in, sizeof in);
    while (n > 0 && in[n - 1] != '\n');
    tls = loopback_tls(fd, false);
    nats_send(tls, greeting, strlen(greeting));
    while ((n = SSL_read(tls, in, sizeof in)) > 0)
        if (memmem(in, (size_t)n, "PONG", 4) != NULL)
            return tls;
    measure_fail("greeting NATS");
}

static void nats_pause_until(uint64_t ns)
{
    struct timespec t = {(time_t)(ns / 1000000000u), (long)(ns % 1000000000u)};

    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL);
}

static _Noreturn void nats_publish(uint16_t port)
{
    static const uint8_t payload[PAYLOAD_MAX];
    SSL *tls = nats_connect(port, CONNECT "PING\r\n");
    unsigned burst = rate > 0 ? 1 : BURST;
    uint64_t begun = measure_ns();
    struct mk_buf out = {0};

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_TIMERSLACK, 1000);
    for (unsigned i = 0; i < burst; i++) {
        mk_buf_printf(&out, "PUB s %zu\r\n", payload_n);
        mk_buf_put(&out, payload, payload_n);
        mk_buf_put(&out, "\r\n", 2);
    }
    for (uint64_t sent = 0;; sent += burst) {
        while ((sent - *slowest) * payload_n > WINDOW_BYTES)
            nats_pause_until(measure_ns() + 100000);
        if (rate > 0) {
            nats_pause_until(begun + (uint64_t)((double)sent * 1e9 / rate));
            memcpy(out.p + out.n - 2 - payload_n, &(double){measure_us()}, sizeof(double));
        }
        nats_send(tls, out.p, out.n);
    }
}

/** Counts the whole messages in the buffer and keeps the rest. A run is over before the server
 * minds an unanswered PING, so other lines are skipped. */
static void nats_parse(struct subscriber *s)
{
    char *at = s->in, *end = s->in + s->n, *newline;

    while ((newline = memchr(at, '\n', (size_t)(end - at))) != NULL) {
        size_t body_n = *at == 'M' ? payload_n + 2 : 0; /* MSG */
        double sent_us;

        if ((size_t)(end - newline) <= body_n)
            break;
        at = newline + 1 + body_n;
        if (body_n == 0)
            continue;
        s->received++;
        delivered++;
        memcpy(&sent_us, newline + 1, sizeof sent_us);
        if (rate > 0)
            samples_add(&latencies, measure_us() - sent_us);
    }
    s->n = (size_t)(end - at);
    memmove(s->in, at, s->n);
}

static void nats_read(struct subscriber *s)
{
    do {
        int n = SSL_read(s->tls, s->in + s->n, (int)(sizeof s->in - s->n));

        if (n <= 0 && SSL_get_error(s->tls, n) == SSL_ERROR_WANT_READ)
            return;
        if (n <= 0)
            measure_fail("receiving from NATS");
        s->n += (size_t)n;
        nats_parse(s);
    } while (SSL_has_pending(s->tls));
}

/** Returns the seconds that it really took. */
static double nats_read_for(double seconds)
{
    double begun = measure_seconds();

    while (measure_seconds() - begun < seconds) {
        uint64_t least = UINT64_MAX;

        poll(sockets, n_subscribers, 10);
        for (unsigned i = 0; i < n_subscribers; i++) {
            if (sockets[i].revents != 0)
                nats_read(&subscribers[i]);
            if (subscribers[i].received < least)
                least = subscribers[i].received;
        }
        *slowest = least;
    }
    return measure_seconds() - begun;
}

static void nats_subscribe(uint16_t port)
{
    for (unsigned i = 0; i < n_subscribers; i++) {
        SSL *tls = subscribers[i].tls = nats_connect(port, CONNECT "SUB s 1\r\nPING\r\n");

        SSL_set_read_ahead(tls, 1);
        sockets[i] = (struct pollfd){.fd = SSL_get_fd(tls), .events = POLLIN};
        fcntl(sockets[i].fd, F_SETFL, O_NONBLOCK);
    }
}

int main(int argc, char **argv)
{
    double seconds, cpu;
    pid_t publisher;
    uint16_t port;

    if (argc < 5 || (n_subscribers = (unsigned)strtoul(argv[2], NULL, 10)) > SUBSCRIBERS_MAX ||
        (payload_n = strtoul(argv[3], NULL, 10)) > PAYLOAD_MAX || payload_n < sizeof(double)) {
        fprintf(stderr, "usage: nats_fan PORT SUBSCRIBERS BYTES SECONDS [RATE]\n");
        return 2;
    }
    port = (uint16_t)strtoul(argv[1], NULL, 10);
    rate = argc > 5 ? strtod(argv[5], NULL) : 0;
    nats_subscribe(port);
    slowest =
        mmap(NULL, sizeof *slowest, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (slowest == MAP_FAILED || (publisher = fork()) < 0)
        measure_fail("starting the publisher");
    if (publisher == 0)
        nats_publish(port);
    nats_read_for(WARM_S);
    delivered = latencies.n = 0;
    cpu = measure_servers_cpu_us() + measure_cpu_us(publisher);
    seconds = nats_read_for(strtod(argv[4], NULL));
    cpu = measure_servers_cpu_us() + measure_cpu_us(publisher) - cpu;
    kill(publisher, SIGKILL);
    if (delivered == 0)
        return 1;
    printf("delivered_per_s=%.0f cpu_us_per_delivery=%.3f p50_us=%.1f p99_us=%.1f\n",
           (double)delivered / seconds, cpu / (double)delivered,
           samples_percentile(&latencies, 0.5), samples_percentile(&latencies, 0.99));
    return 0;
}
