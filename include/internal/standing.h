/* standing.h - one party with several keys, for clauses that ask for a card (mosaik/standing.h).
 * It is not installed. */
#ifndef INTERNAL_STANDING_H
#define INTERNAL_STANDING_H

#include <mosaik/network.h>

#define MK_SUBSTITUTES_MAX 4u

/** While `peer` has no score of its own, this network's gates use that of `other`, or else that of
 * the substitute of `other`. Add a peer before its substitute, and at most MK_SUBSTITUTES_MAX. */
void mk_network_substitute_score(struct mk_network *n, const struct mk_peer *peer,
                                 const struct mk_peer *other);

#endif
