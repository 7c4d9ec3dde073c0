/* ancestors.h - a bond gets its deployment's ancestry from the members, and adds it to proofs. */
#ifndef NODE_CLIENT_ANCESTORS_H
#define NODE_CLIENT_ANCESTORS_H

#include "node/network.h"
#include "node/proof/ancestry.h"

/** Asks the linked members that have not answered. Call it before a look-up, whose answer then
 * usually comes later. Returns whether a proof should wait, which lasts a few round trips. */
bool mk_ancestors_ask(struct mk_bond *b);
/** A look-up is answered. If it should be repeated for that reason, returns its timeout; else 0. */
uint32_t mk_ancestors_again_ms(struct mk_bond *b, uint64_t deadline_ns);
/** The chain of a proof, with what is known of the ancestry. Lent from both and arena. */
struct mk_proof_chain mk_ancestors_add(const struct mk_bond *b, struct mk_proof_chain chain,
                                       struct mk_arena *arena);
/** The bond leaves its deployment. */
void mk_ancestors_close(struct mk_bond *b);

#endif
