/* signatures.h - gathering the signatures of several peers in the order in which certificates,
 * seals and operators' requests carry them. Pure. */
#ifndef COLLECTIONS_SIGNATURES_H
#define COLLECTIONS_SIGNATURES_H

#include <mosaik/records.h>

/** Adds one to the *n signatures of v, which are sorted by peer and have room for it. A peer that
 * is there already keeps its first signature. */
void mk_signatures_insert(struct mk_peer_signature *v, size_t *n, const struct mk_peer *peer,
                          const struct mk_signature *signature);

#endif
