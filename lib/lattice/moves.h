/* moves.h - what the organisms with seats share in a change of hosts (hosting.h).
 *
 * The contents name the seats' public keys, and the settlement contract names tally's, so a seat
 * never changes. It belongs to an owner, who brings it to the host that replaces its former one. */
#ifndef ORGANISMS_LATTICE_MOVES_H
#define ORGANISMS_LATTICE_MOVES_H

#include "hosting.h"
#include "lattice/lattice.h"

#define LATTICE_MOVE_ADVICE                                                                      \
    "give --seats with the copy that `lattice install` wrote for the host that leaves. If that " \
    "is lost too, create a new lattice"

/** The seat that a file of settings names; number 0: none. `seat` must be their first field. The
 * caller wipes it. Errors as lattice_seat_read(). */
[[nodiscard]] int lattice_move_read(struct mk_env *e, struct lattice_seat *ret,
                                    const char *settings, const struct coa_host_change *c,
                                    struct mk_fault *reterr);
/** `before` of an organism in which any `threshold` seats suffice. */
int lattice_move_before(struct mk_buf *out, const struct coa_host_change *c, unsigned threshold,
                        struct mk_fault *reterr);
/** Refuses a replacement that leaves one of so many seats without a host. `fits`: the new host's
 * seat is one of them. */
[[nodiscard]] int lattice_move_check(const struct coa_host_change *c,
                                     const struct lattice_seat *brought, bool fits, size_t seats,
                                     struct mk_fault *reterr);
/** `equipped` of an organism with a threshold key. */
[[nodiscard]] int lattice_move_check_share(struct mk_env *e, const char *settings,
                                           const struct coa_host_change *c,
                                           const struct lattice_key *key, struct mk_fault *reterr);

#endif /* ORGANISMS_LATTICE_MOVES_H */
