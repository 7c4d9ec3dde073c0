/* signers.h - refuses proofs that former members signed after their time.
 *
 * The functions that verify a proof are pure, so they cannot know that its signers have been
 * replaced. These compare a verified proof with the roster changes that this user's clients have
 * stored, as `coalition check proof` does. They read files. */
#ifndef COALITION_SIGNERS_H
#define COALITION_SIGNERS_H

#include <coalition/bind.h>
#include <mosaik/excerpt.h>

#ifdef __cplusplus
extern "C" {
#endif

/** proof is of a look-up, a page or a module, and was verified by f, which coa_file_open() has
 * read. *ret_warning (may be NULL) is empty, unless only the changes that were stored for a file in
 * another folder contradict it. MK_ESIGNATURE: its signers were no longer the committee. */
MK_NODISCARD int coa_proof_check_signers(struct mk_fault *ret_warning, struct mk_bytes proof,
                                         const struct coa_coalition_file *f,
                                         struct mk_fault *reterr);
/** The same for an excerpt that mk_excerpt_check() has accepted for that component of f. */
MK_NODISCARD int coa_excerpt_check_signers(struct mk_fault *ret_warning, const struct mk_excerpt *e,
                                           const struct coa_coalition_file *f,
                                           const struct mk_id *stable_id, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
