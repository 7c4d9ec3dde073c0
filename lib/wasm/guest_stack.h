/* guest_stack.h - the stack on which the engine runs a guest.
 *
 * The engine would map a new one for each instance, which triples the cost of a short rule that
 * cannot reuse its instance. A guest cannot read this stack, so it needs no clearing. */
#ifndef WASM_GUEST_STACK_H
#define WASM_GUEST_STACK_H

#include <mosaik/bytes.h>

/** All zero is a closed one. */
struct wasm_guest_stack {
    uint8_t *bottom; /* above a guard */
    size_t size;
};

/** Keeps one that is open with this size, a whole number of pages. False: there is no memory. */
bool wasm_guest_stack_open(struct wasm_guest_stack *s, size_t size);
void wasm_guest_stack_close(struct wasm_guest_stack *s);

#endif
