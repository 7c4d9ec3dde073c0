/* ancestry.h - verifies the chain of deployments that have passed one state on. Pure.
 *
 *     roster --changes--> last roster --Carried--> the successor's first roster --changes--> ...
 *
 * It holds in both directions: the signers of a Carried are both the last roster and the next first
 * one, and each roster has the hash of the one before. A proof brings the steps that lead forward
 * to its deployment, and a handshake those that lead back from its own. */
#ifndef NODE_PROOF_ANCESTRY_H
#define NODE_PROOF_ANCESTRY_H

#include "state/carry.h"

#include <internal/ancestry.h>

#define MK_ANCESTRY_MAX (3u << 20) /* bytes; a proof in hex has room for them */

/* A state has only the hash of its oldest step's first roster, so that roster travels apart. */
MK_OPTION_DECLARE(mk_ancestry_first, mk_roster)
#define MK_ANCESTORS_TABLE(F, S)   \
    F(S, mk_ancestry_first, first) \
    F(S, mk_carry_steps, steps)
MK_STRUCT_DECLARE(mk_ancestors, MK_ANCESTORS_TABLE)

/* --- ancestry_check.c ------------------------------------------------------------------------- */

/** Decodes pc(Ancestry), and verifies that it leads to that first roster. Lent from pc and arena.
 * MK_EMALFORMED, MK_ESIGNATURE. */
[[nodiscard]] int mk_ancestry_read(struct mk_ancestors *ret, struct mk_bytes pc,
                                   const struct mk_roster *roster, const struct mk_trust *trust,
                                   struct mk_arena *arena, struct mk_fault *reterr);
/** The first roster of the ith step's deployment, and its trust. Only mk_ancestry_read() verifies
 * them. */
struct mk_roster mk_ancestry_first_of(const struct mk_ancestors *a, size_t i,
                                      struct mk_trust *ret_trust);
/** May the holder of that anchor go on to the successor that c founds? MK_EREFUSED. */
[[nodiscard]] int mk_ancestry_check_successor(const struct mk_reference *anchor,
                                              const struct mk_carry *c, struct mk_fault *reterr);
/** Moves an anchor to the deployment of p's certificate, if a chain links the two. Lent from both
 * and arena. MK_ENOTFOUND, and reterr is unchanged: none does. MK_EREFUSED, MK_ESIGNATURE. */
int mk_ancestry_move_anchor(struct mk_reference *io, const struct mk_proof *p,
                            struct mk_arena *arena, struct mk_fault *reterr);
/** `change` is the first that came after the epoch of p's head, in its deployment or a successor.
 * MK_ESIGNATURE: the head is later, so former members have signed it. */
[[nodiscard]] int mk_ancestry_check_before(const struct mk_proof *p,
                                           const struct mk_roster_change *change,
                                           struct mk_fault *reterr);
/** Must a reader with this reference stop where the attestation requirements change? */
bool mk_reference_relies_on_quotes(const struct mk_reference *r);

/* --- ancestry_chain.c ------------------------------------------------------------------------- */

/** The steps as entries of a proof's chain. Lent from arena. */
struct mk_proof_chain mk_ancestry_pack(struct mk_carry_steps steps, struct mk_arena *arena);
/** The unverified steps in a proof's chain, or none. Lent from arena. */
struct mk_carry_steps mk_ancestry_unpack(struct mk_proof_chain chain, struct mk_arena *arena);

#endif
