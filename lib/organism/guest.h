/* guest.h - what an organism knows about the code that runs its WebAssembly modules (lib/wasm). */
#ifndef ORGANISM_GUEST_H
#define ORGANISM_GUEST_H

#include <mosaik/error.h>

struct organism_guest {
    /** Called before a machine opens, which fails with its error. */
    int (*prepare)(const struct organism_guest *g, struct mk_fault *reterr);
};

#endif
