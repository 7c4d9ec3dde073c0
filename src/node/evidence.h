/* evidence.h - the parts of an exhibit that a feed and a page make alike (evidence_feed.c). */
#ifndef NODE_EVIDENCE_H
#define NODE_EVIDENCE_H

#include "node/network.h"
#include <mosaik/proof.h>

/** Fills in whose commit it is, and what leads from the operator to the certificate. Lent from the
 * bond, c and arena. */
void mk_exhibit_certify(struct mk_exhibit *e, struct mk_bond *b, const struct mk_certificate *c,
                        struct mk_arena *arena);
struct mk_chain_link mk_exhibit_link(const struct mk_surface_spec *spec, struct mk_bytes payload,
                                     bool marker);
/** Checks the way from the anchor to a proof's certificate (proof_check.c). */
int mk_proof_certified(unsigned *ret_members, const struct mk_proof *p,
                       const struct mk_reference *anchor, struct mk_fault *reterr);

#endif
