/* adoption.h - which machine can take over a carried state, and what a WebAssembly module adds to
 * that of a native program (spec/code.md, "From a native program"). Pure. */
#ifndef STATE_ADOPTION_H
#define STATE_ADOPTION_H

#include "state/state.h"

/** Can `next`, which has no state yet, continue s? MK_EINVALID with what differs. */
[[nodiscard]] int mk_adoption_check(const struct mk_state *s, const struct mk_machine *next,
                                    struct mk_fault *reterr);

/** io is the first state of the successor, and still has the old machine and copies of its
 * surfaces. If only `next` has a code map, this adds that map to io and to `frozen`. */
void mk_adoption_add_code(struct mk_state *io, struct mk_surfaces_frozen *frozen,
                          const struct mk_machine *next, struct mk_arena *arena);

#endif
