/* guest.h - what the state machine knows about rules that run as WebAssembly modules (lib/wasm). */
#ifndef ORGANISM_GUEST_H
#define ORGANISM_GUEST_H

#include "organism/definition.h"

#include <internal/filestore.h>

/** One module of a chain. */
struct organism_module {
    uint16_t revision;                 /* the newest that it knows */
    struct mk_file_id id, interpreter; /* a size of 0: it has no interpreter */
    uint64_t state_max;                /* bytes; the manifest's limit */
};

struct organism_guest {
    const struct organism_module *chain; /* oldest first, with rising revisions */
    unsigned n;
    /** How many surfaces come before the author's. lib/wasm adds it to each number that a guest
     * passes, so no guest reaches them. organism_define_guest() sets it. */
    unsigned hidden;
    /** Called before a machine opens, which fails with its error. */
    int (*prepare)(const struct organism_guest *g, struct mk_fault *reterr);
};

/** coa_organism_define() for the definition of the newest module. author has only the guest's
 * surfaces, and both arguments are borrowed. The organism's `guest` is then set. Its `author` may
 * be a copy, so lib/wasm finds its own data through `guest`. */
int organism_define_guest(const struct coa_service **ret, const struct coa_organism *author,
                          struct organism_guest *guest, struct mk_fault *reterr);

struct organism_run;
/** The position in the chain of the module that runs this rule: the first that knows its revision.
 */
unsigned organism_guest_module(const struct organism_run *r);

#endif
