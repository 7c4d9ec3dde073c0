/* proof.h - the proof of step two: commits under a certificate. */
#ifndef READER_PROOF_H
#define READER_PROOF_H

#include "collections/certificate.h"
#include "reader/wire.h"

/** Each commit of the outcome, in order, has a proof that adds up to a certificate that the memory
 * accepts (or accepted before). 0; MK_ESIGNATURE: it does not add up; MK_EUNKNOWN: the member has
 * no proof any more; MK_ENOTFOUND: of an unknown epoch; MK_ECONFLICT, MK_ELIMIT as
 * mk_reader_accept(). */
[[nodiscard]] int mk_commit_proofs_check(struct mk_reader_memory *memory,
                                         const struct mk_outcome *outcome,
                                         const struct mk_commit_proofs *proofs,
                                         struct mk_fault *reterr);
/** The same, and `proven` gets every commit from the outcome's up to the certificates. What it held
 * is dropped, and after a failure it is empty. */
int mk_commit_proofs_learn(struct mk_reader_memory *memory, struct mk_buf *proven,
                           const struct mk_outcome *outcome, const struct mk_commit_proofs *proofs,
                           struct mk_fault *reterr);
/** Are the outcome's commits among those? 0; MK_ENOTFOUND; MK_ECONFLICT. */
int mk_commit_proofs_cover(struct mk_reader_memory *memory, const struct mk_buf *proven,
                           const struct mk_outcome *outcome, struct mk_fault *reterr);

/** A proof that comes in pieces (MK_EXEC_STEP_PIECE). All zero is empty. */
struct mk_proof_pieces {
    struct mk_buf commits;   /* the first of each surface, which are all that an outcome names */
    size_t proven;           /* bytes of them that have reached a certificate */
    struct mk_commit_ref at; /* where the next piece begins, while some have not */
};
/** Takes the next piece. Fails as mk_commit_proofs_check(), and then p is empty. */
int mk_proof_pieces_add(struct mk_reader_memory *memory, struct mk_proof_pieces *p,
                        const struct mk_commit_proof *piece, struct mk_fault *reterr);
/** mk_commit_proofs_cover() with what the pieces have proven. Empties p. */
int mk_proof_pieces_cover(struct mk_reader_memory *memory, struct mk_proof_pieces *p,
                          const struct mk_outcome *outcome, struct mk_fault *reterr);
void mk_proof_pieces_done(struct mk_proof_pieces *p);

#endif
