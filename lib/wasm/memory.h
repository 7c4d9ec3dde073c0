/* memory.h - a guest's linear memory, which the host owns and lends to its instances.
 *
 * A reset copies from the memory's image all that a call may have written. Most calls write the
 * same few pages, so only those are writable: the first write to any other page faults, and adds it
 * to that list. Such a reset needs no system call.
 *
 * When the list overflows, all pages become writable for some time. A small memory is then copied
 * whole. A large one is a private mapping of its image, whose written pages the system lists.
 * Where it cannot, the mapping is discarded and faults its pages in anew. */
#ifndef WASM_MEMORY_H
#define WASM_MEMORY_H

#include "wasm/sections.h"

#define WASM_LISTED_PAGES_MAX 32u

/** All zero is a closed one. */
struct wasm_memory {
    uint8_t *base; /* all of its reservation past `size` faults */
    size_t size, initial, limit;
    uint64_t room;  /* the most that this host supplies */
    uint8_t *image; /* its initial content; NULL: a reset closes it */
    bool is_mapped; /* from the image */
    bool is_listed; /* of its initial pages, only those of the list are writable */
    size_t listed[WASM_LISTED_PAGES_MAX], n_listed; /* their offsets */
    size_t page_bytes;                              /* the system's */
    unsigned resets_left;                           /* until the list starts anew */
    bool is_short; /* the system has refused memory within the limit */
};

/** Opens it with the module's data, unless it is open. False: the system has no memory for that. */
bool wasm_memory_open(struct wasm_memory *m, const struct wasm_outline *o, size_t limit);
/** False beyond the limit, or if it sets is_short. */
bool wasm_memory_grow(struct wasm_memory *m, size_t size);
/** Afterwards it is as when it was opened, or closed. */
void wasm_memory_reset(struct wasm_memory *m);
void wasm_memory_close(struct wasm_memory *m);

/** Names the memory that this thread writes from now on, or NULL. See wasm_claim_signals(). */
void wasm_memory_use(struct wasm_memory *m);
/** For the handler of a fault at this address. True: the access can be repeated. */
[[nodiscard]] bool wasm_memory_allow_write(const void *address);

#endif
