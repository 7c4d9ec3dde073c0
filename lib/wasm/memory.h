/* memory.h - a guest's linear memory, which the host owns and lends to each new instance.
 *
 * Resetting it is most of the cost of a call. A small memory is copied whole from its image. A
 * large one is a private mapping of its image, of which only the written pages are copied again.
 * Where the system cannot list those, the mapping is discarded and faults its pages in anew. */
#ifndef WASM_MEMORY_H
#define WASM_MEMORY_H

#include "wasm/sections.h"

/** All zero is a closed one. */
struct wasm_memory {
    uint8_t *base; /* all of its reservation past `size` faults */
    size_t size, initial, limit;
    uint64_t room;  /* the most that this host supplies */
    uint8_t *image; /* its initial content; NULL: a reset closes it */
    bool is_mapped; /* from the image */
    unsigned resets;
    bool is_short; /* the system has refused memory within the limit */
};

/** Opens it with the module's data, unless it is open. False: the system has no memory for that. */
bool wasm_memory_open(struct wasm_memory *m, const struct wasm_outline *o, size_t limit);
/** False beyond the limit, or if it sets is_short. */
bool wasm_memory_grow(struct wasm_memory *m, size_t size);
/** Afterwards it is as when it was opened, or closed. */
void wasm_memory_reset(struct wasm_memory *m);
void wasm_memory_close(struct wasm_memory *m);

#endif
