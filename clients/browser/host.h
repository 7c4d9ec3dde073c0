/* host.h - what the client needs from JavaScript (README.md). None of these calls back. */
#ifndef BROWSER_HOST_H
#define BROWSER_HOST_H

#include <stddef.h>
#include <stdint.h>

#ifdef __wasm__
#define BROWSER_IMPORT(name) __attribute__((import_module("host"), import_name(name)))
#else
#define BROWSER_IMPORT(name)
#endif

BROWSER_IMPORT("event") void browser_host_event(const void *json, size_t n);
BROWSER_IMPORT("open") void browser_host_open(uint32_t socket, const void *url, size_t n);
BROWSER_IMPORT("send") void browser_host_send(uint32_t socket, const void *p, size_t n);
BROWSER_IMPORT("close") void browser_host_close(uint32_t socket);

/* These come through WASI (wasm.c). */
uint64_t browser_host_clock_ns(void);
uint64_t browser_host_wall_ms(void);
void browser_host_entropy(void *out, size_t n);

#endif
