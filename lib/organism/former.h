/* former.h - refuses proofs that former members signed after their time, for commands and
 * libraries. */
#ifndef ORGANISM_FORMER_H
#define ORGANISM_FORMER_H

#include <coalition/bind.h>

/** mk_proof_check_stored() for each certificate in the proof of a look-up, a page or a module,
 * which was verified by f for that stable id. It reads files. ret_warning may be NULL. */
int organism_refuse_former(struct mk_fault *ret_warning, struct mk_bytes proof,
                           const struct coa_coalition_file *f, const struct mk_id *stable_id,
                           struct mk_fault *reterr);

#endif
