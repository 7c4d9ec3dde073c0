/* names.h - what peers are called. Names come from the society's member list, or from its map
 * `names` while a host runs release 0.3.0. */
#ifndef DOOR_NAMES_H
#define DOOR_NAMES_H

#include "gateway/data/text.h"

struct door;
struct door_call;

extern const struct mk_surface_spec door_names_spec;

/** Call it in a step before the two below. It waits a moment for the map, and never fails. */
bool door_need_names(struct door_call *c);
/** Its name in the society, else that of an agent's file, else eight hex digits. Given. */
json_t *door_name_of(struct door *d, const struct mk_peer *peer);
/** The reverse, in any case of letters. All 64 hex digits of any peer work too. */
bool door_peer_named(struct door *d, struct mk_peer *ret, struct mk_str name);
/** The list of all names, in which some may stand twice; given. */
json_t *door_names_all(struct door *d);

#endif
