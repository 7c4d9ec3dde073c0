/* measure.c - clocks and percentiles for the benchmark programs. */
#include "measure.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define DESCRIPTORS_MAX 4096

static uint64_t measure_read(clockid_t clock)
{
    struct timespec t = {0};

    clock_gettime(clock, &t);
    return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

uint64_t measure_ns(void)
{
    return measure_read(CLOCK_MONOTONIC);
}

double measure_us(void)
{
    return (double)measure_ns() / 1e3;
}

double measure_seconds(void)
{
    return (double)measure_ns() / 1e9;
}

double measure_cpu_us(pid_t pid)
{
    clockid_t clock = CLOCK_PROCESS_CPUTIME_ID;

    if (pid != 0 && clock_getcpuclockid(pid, &clock) != 0)
        return 0;
    return (double)measure_read(clock) / 1e3;
}

double measure_servers_cpu_us(void)
{
    char *next = getenv("PIDS");
    double total = 0;
    long pid;

    while (next != NULL && (pid = strtol(next, &next, 10)) > 0)
        total += measure_cpu_us((pid_t)pid);
    return total;
}

double measure_received_bytes(void)
{
    double total = 0;

    for (int fd = 0; fd < DESCRIPTORS_MAX; fd++) {
        struct tcp_info info;
        socklen_t n = sizeof info;

        if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &n) == 0)
            total += (double)info.tcpi_bytes_received;
    }
    return total;
}

static int measure_compare(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return (x > y) - (x < y);
}

double measure_percentile(double *values, size_t n, double part)
{
    size_t i = (size_t)(part * (double)n);

    if (n == 0)
        return 0;
    qsort(values, n, sizeof *values, measure_compare);
    return values[i < n ? i : n - 1];
}

void samples_add(struct samples *s, double value)
{
    if (s->n == s->cap) {
        s->cap = s->cap != 0 ? 2 * s->cap : 65536;
        s->values = realloc(s->values, s->cap * sizeof *s->values);
        if (s->values == NULL)
            measure_fail("samples");
    }
    s->values[s->n++] = value;
}

double samples_percentile(struct samples *s, double part)
{
    return measure_percentile(s->values, s->n, part);
}

void samples_done(struct samples *s)
{
    free(s->values);
    *s = (struct samples){0};
}

void measure_fail(const char *what)
{
    perror(what);
    _exit(2);
}
