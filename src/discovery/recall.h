/* recall.h - addresses that outlast a peer's entry. */
#ifndef DISCOVERY_RECALL_H
#define DISCOVERY_RECALL_H

#include "discovery/discovery.h"

/** A wanted peer is also dialed at these addresses (each terminated; copied) whenever no entry says
 * where it is. They replace those of an earlier call. Does nothing for other peers. */
void mk_discovery_recall(struct mk_discovery *d, const struct mk_peer *peer,
                         struct mk_bytes addresses);

#endif
