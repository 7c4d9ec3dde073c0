/* wasm.c - the module's exports, and what it takes from WASI (README.md). */
#include "browser/client.h"
#include "browser/host.h"

#include <internal/assert.h>

#include <time.h>
#include <unistd.h>

#ifdef __wasm__
#define WASM_EXPORT(name) __attribute__((export_name(name)))
#else
#define WASM_EXPORT(name)
#endif
#define WASM_ENTROPY_MAX 256u /* bytes of one getentropy() */

WASM_EXPORT("browser_alloc") void *browser_alloc(size_t n);
WASM_EXPORT("browser_request") void browser_request(uint8_t *taken, size_t n);
WASM_EXPORT("browser_received") void browser_received(uint32_t socket, uint8_t *taken, size_t n);
WASM_EXPORT("browser_opened") void browser_opened(uint32_t socket);
WASM_EXPORT("browser_closed") void browser_closed(uint32_t socket);
WASM_EXPORT("browser_turn") int32_t browser_turn(void);

static struct browser_client *wasm_client(void)
{
    static struct browser_client client;

    if (client.world.env.ops == NULL)
        browser_client_init(&client);
    return &client;
}

void *browser_alloc(size_t n)
{
    return mk_alloc(n + 1);
}

void browser_request(uint8_t *taken, size_t n)
{
    browser_client_request(wasm_client(), MK_BYTES(taken, n));
    mk_free(taken);
}

void browser_received(uint32_t socket, uint8_t *taken, size_t n)
{
    browser_socket_received(&wasm_client()->world, socket, MK_BYTES(taken, n));
    mk_free(taken);
}

void browser_opened(uint32_t socket)
{
    browser_socket_opened(&wasm_client()->world, socket);
}

void browser_closed(uint32_t socket)
{
    browser_socket_closed(&wasm_client()->world, socket);
}

int32_t browser_turn(void)
{
    return browser_client_turn(wasm_client());
}

static uint64_t wasm_read_ns(clockid_t clock)
{
    struct timespec t;
    const int rv = clock_gettime(clock, &t); /* tidy: ok, this is below the seam */

    MK_ASSERT(rv == 0);
    return (uint64_t)t.tv_sec * MK_S + (uint64_t)t.tv_nsec;
}

uint64_t browser_host_clock_ns(void)
{
    return wasm_read_ns(CLOCK_MONOTONIC);
}

uint64_t browser_host_wall_ms(void)
{
    return wasm_read_ns(CLOCK_REALTIME) / MK_MS;
}

void browser_host_entropy(void *out, size_t n)
{
    for (size_t at = 0; at < n; at += WASM_ENTROPY_MAX) {
        /* tidy: ok, this is below the seam */
        const int rv = getentropy((uint8_t *)out + at, mk_min(n - at, WASM_ENTROPY_MAX));

        MK_ASSERT(rv == 0);
    }
}
