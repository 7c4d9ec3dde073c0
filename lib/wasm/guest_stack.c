/* guest_stack.c - see guest_stack.h. */
#include "wasm/guest_stack.h"

#include <sys/mman.h>

#define GUEST_STACK_GUARD_BYTES ((size_t)256 << 10)

bool wasm_guest_stack_open(struct wasm_guest_stack *s, size_t size)
{
    uint8_t *span;

    if (s->size == size)
        return true;
    wasm_guest_stack_close(s);
    span =
        mmap(NULL, GUEST_STACK_GUARD_BYTES + size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (span == MAP_FAILED)
        return false;
    *s = (struct wasm_guest_stack){span + GUEST_STACK_GUARD_BYTES, size};
    if (mprotect(s->bottom, size, PROT_READ | PROT_WRITE) != 0)
        wasm_guest_stack_close(s);
    return s->bottom != NULL;
}

void wasm_guest_stack_close(struct wasm_guest_stack *s)
{
    if (s->bottom != NULL)
        munmap(s->bottom - GUEST_STACK_GUARD_BYTES, GUEST_STACK_GUARD_BYTES + s->size);
    *s = (struct wasm_guest_stack){0};
}
