/* proof.h - the proof of step two: commits under a certificate. */
#ifndef READER_PROOF_H
#define READER_PROOF_H

#include "collections/certificate.h"
#include "reader/wire.h"

/** Each commit of the outcome, in order, has a proof that adds up to a certificate that the memory
 * accepts (or accepted before). 0; MK_ESIGNATURE: it does not add up; MK_EUNKNOWN: the member has
 * no proof any more; MK_ENOTFOUND: of an unknown epoch; MK_ECONFLICT, MK_ELIMIT as
 * mk_reader_accept(). */
int mk_commit_proofs_check(struct mk_reader_memory *memory, const struct mk_outcome *outcome,
                           const struct mk_commit_proofs *proofs, struct mk_fault *reterr);

#endif
