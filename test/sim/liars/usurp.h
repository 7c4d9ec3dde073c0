/* usurp.h - leading without a majority. A liar's own consensus is fed votes and acknowledgements
 * that nobody sent. */
#ifndef SIM_LIARS_USURP_H
#define SIM_LIARS_USURP_H

#include "cluster.h"

/** Makes g the leader of a later term, if it has a log. */
void usurp_lead(struct cluster *c, struct mk_group *g);
/** g leads, and is told that all members outside the bits of `present` have stored its log. */
void usurp_acknowledge(const struct cluster *c, struct mk_group *g, unsigned present);

#endif
