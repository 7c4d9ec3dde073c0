/* arbitrary.h - log entries with arbitrary fields, as one faulty member can make them.
 *
 * Most are as close to valid as its key allows: they name the present epoch, the next level or the
 * right seat, and carry its signature under its own name or under the names of others. */
#ifndef SIM_LIARS_ARBITRARY_H
#define SIM_LIARS_ARBITRARY_H

#include "../../fuzz/targets.h"
#include "state/state.h"

#include <mosaik/key.h>

struct arbitrary {
    struct fuzz_random *random;
    struct mk_state *state; /* founded */
    const struct mk_key *key;
    struct mk_bytes command; /* of a Write */
    struct mk_arena arena;   /* the caller frees it */
};

/** An entry of the i-th variant of mk_logged, lent from a. Aborts if that has no case here. */
struct mk_logged arbitrary_entry(struct arbitrary *a, size_t i);

#endif
