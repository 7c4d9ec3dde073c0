/* ancestry.h - the signed chain from the deployments whose state an organism has kept to its
 * present one (spec/committees.md, "Proofs across rotations"). It is not installed. */
#ifndef INTERNAL_ANCESTRY_H
#define INTERNAL_ANCESTRY_H

#include <mosaik/proof.h>

/** Asks the members, and blocks. *ret is the verified pc(Ancestry) of the bond's deployment, lent
 * until the loop runs again; empty if it began empty. Fails as
 * mk_bond_wait() does. */
int mk_bond_ancestry_wait(struct mk_bond *b, struct mk_bytes *ret, uint32_t timeout_ms,
                          struct mk_fault *reterr);
/** The bond's proofs will not be passed on, so they need no ancestry. */
void mk_bond_omit_ancestry(struct mk_bond *b);
/** Does the anchor lead to the committee that signed the proof's certificate? */
bool mk_proof_is_anchored(const struct mk_proof *p, const struct mk_reference *anchor);
/** Does it accept proofs of the deployments in its `ancestry`? */
bool mk_reference_looks_back(const struct mk_reference *r);

#endif
