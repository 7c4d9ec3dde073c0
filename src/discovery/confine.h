/* confine.h - a client that strangers cannot lead anywhere.
 *
 * Anybody can announce an address. A web page that dialed it would show its visitor's address to a
 * stranger, or reach into the visitor's own network. */
#ifndef DISCOVERY_CONFINE_H
#define DISCOVERY_CONFINE_H

#include "discovery/discovery.h"

/** From now on only hints and wanted peers are dialed, and only those can reach us through a relay.
 * With prefer_secure, a peer that has a wss:// address is dialed at no other kind. */
void mk_discovery_confine(struct mk_discovery *d, bool prefer_secure);
/** If so, do not want a peer merely because of what its own entry claims. */
bool mk_discovery_is_confined(const struct mk_discovery *d);

#endif
