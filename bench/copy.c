/* copy.c - a file copied by the shortest way over TLS 1.3 on loopback: one process reads and
 * sends, another receives, writes and makes it durable at the end. What the installation of a
 * snapshot is measured against.
 *
 *     copy FROM TO                   prints bytes, seconds, bytes_per_s */
#include "loopback.h"
#include "measure.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define BLOCK (256u << 10)
#define WRITE (1u << 20)

static void receive(int listener, const char *path)
{
    char *b = malloc(WRITE);
    int out = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    SSL *s = loopback_tls(accept(listener, NULL, NULL), true);
    size_t n = 0;
    int r;

    if (out < 0 || b == NULL)
        measure_fail(path);
    do {
        r = SSL_read(s, b + n, (int)(WRITE - n));
        n += r > 0 ? (size_t)r : 0;
        if (n == WRITE || r <= 0) {
            if (write(out, b, n) != (ssize_t)n)
                measure_fail(path);
            n = 0;
        }
    } while (r > 0);
    if (fdatasync(out) != 0)
        measure_fail(path);
    _exit(0);
}

int main(int argc, char **argv)
{
    uint16_t port;
    int listener = loopback_listen(&port), in;
    char *b = malloc(BLOCK);
    uint64_t total = 0;
    int status = 1;
    ssize_t got;
    double t;
    SSL *s;

    if (argc != 3 || b == NULL) {
        fprintf(stderr, "usage: copy FROM TO\n");
        return 2;
    }
    in = open(argv[1], O_RDONLY);
    if (in < 0)
        measure_fail(argv[1]);
    t = measure_seconds();
    if (fork() == 0)
        receive(listener, argv[2]);
    s = loopback_tls(loopback_connect(port), false);
    while ((got = read(in, b, BLOCK)) > 0) {
        if (SSL_write(s, b, (int)got) != (int)got)
            measure_fail("send");
        total += (uint64_t)got;
    }
    SSL_shutdown(s);
    wait(&status);
    t = measure_seconds() - t;
    printf("bytes=%llu seconds=%.3f bytes_per_s=%.0f\n", (unsigned long long)total, t,
           (double)total / t);
    return got == 0 && status == 0 ? 0 : 1;
}
