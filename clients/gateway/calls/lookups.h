/* lookups.h - single entries of a map, without a copy of it (internal/archive.h).
 *
 * Look-ups of one step are sent together, so ask for all that you need before you return. An entry
 * is fetched once, and kept current by the map's changes. A whole copy is used if there is one. */
#ifndef DOOR_CALLS_LOOKUPS_H
#define DOOR_CALLS_LOOKUPS_H

#include "gateway/calls/surfaces.h"

/** An entry as it is at version `least` of the map or later, with this agent's own writes. key is
 * as stored, and *ret is lent for the step. MK_ENOTFOUND: it is proven absent. MK_ESTALE: the call
 * has failed or must wait. Afterwards door_present() gives the map's head, but no entries. */
int door_lookup(struct door_call *c, struct door_surface *s, struct mk_bytes *ret,
                struct mk_bytes key, uint64_t least);
/** The same, but it never fails the call, and does not wait for the agent's own writes. */
int door_lookup_peek(struct door *d, struct door_surface *s, struct mk_bytes *ret,
                     struct mk_bytes key, uint64_t least);
/** Proves an entry or its absence, at a head no older than the one at which this call first asked,
 * or at which the entry last changed. The map's head must be here. False: wait. */
bool door_lookup_proof(struct door_call *c, struct door_surface *s, struct mk_answer_proof *ret,
                       struct mk_bytes key);

#endif
