/* admission.h - the evaluator of the ACL clauses that name a Compute module.
 *
 *   compute-module, own-compute     the peer is requester or provider of a grant that is valid now
 *   requester-acl, own-requesters   the module's own ACL admits the peer as a writer
 *
 * They judge clients. A committee's members are chosen by its roster and the other clauses. */
#ifndef ORGANISMS_COMPUTE_ADMISSION_H
#define ORGANISMS_COMPUTE_ADMISSION_H

#include <coalition/file.h>
#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Lets the network's gates judge by the Compute module of that file, if it ships one and the ACL
 * has such a clause. Nothing is borrowed. Fails as mk_bond_open(). */
int compute_admission_follow(struct mk_network *n, const struct coa_coalition_file *f,
                             const struct mk_acl_composition *acl, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_ADMISSION_H */
