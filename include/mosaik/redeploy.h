/* redeploy.h - announcing and retiring deployments from inside the node that runs them. Neither
 * call blocks. */
#ifndef MOSAIK_REDEPLOY_H
#define MOSAIK_REDEPLOY_H

#include <mosaik/member.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Spreads pc(Deployment), as mk_node_add() does with its `record`; copied. MK_ESTALE,
 * MK_ECONFLICT: a newer one is known, or another of its version; MK_ELIMIT, MK_EMALFORMED,
 * MK_ESIGNATURE. */
int mk_network_publish(struct mk_network *n, struct mk_bytes record, struct mk_fault *reterr);

/** Proposes the marker, signed with the key of the operator or of the only member. A proposal can
 * be lost, so repeat the call until mk_host_marker() has one. MK_EEXISTS: this marker is there;
 * MK_ENOTLEADER, MK_ENOTSUP: try again; MK_EREFUSED, MK_EMALFORMED with the rule. */
int mk_host_retire(struct mk_host *h, const struct mk_retirement_marker *m,
                   const struct mk_key *key, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif
