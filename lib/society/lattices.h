/* lattices.h - what `intents` and `ledger` share: each voice speaks for one lattice.
 *
 * An organism's id does not reveal its lattice, so the content pairs them: lattices[i] belongs to
 * the i-th voice of `members`. */
#ifndef ORGANISMS_SOCIETY_LATTICES_H
#define ORGANISMS_SOCIETY_LATTICES_H

#include "span/span.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SOCIETY_LATTICES_MAX 16u

/** The first fields of both contents. */
#define SOCIETY_LATTICES_TABLE(F, S) \
    F(S, span_frame, frame)          \
    F(S, mk_ids, lattices) /* stable ids */
MK_STRUCT_DECLARE(society_lattices, SOCIETY_LATTICES_TABLE)

/** A slot of a lattice. */
#define SOCIETY_AT_TABLE(F, S) \
    F(S, mk_member_id, member) \
    F(S, mk_u64, slot)
MK_STRUCT_DECLARE(society_at, SOCIETY_AT_TABLE)

/** For the form and the service of such a content. Reading a file sorts `members`, so completing
 * puts `lattices` into the same order. A span may name a voice's lattice instead of the voice. */
void society_lattices_complete(void *content, struct coa_tree *table);
int society_lattices_check(const void *content, struct mk_fault *reterr);
int society_lattices_check_span(const void *content, const struct coa_organism_config *config,
                                struct mk_fault *reterr);
/** The stable id of a voice's lattice; NULL if the member is no voice of this content. */
const struct mk_id *society_lattice_of(const void *content, const struct mk_member_id *voice);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_LATTICES_H */
