/* names.h - what peers are called. Names come from the society's member list, or from its map
 * `names` until the society has imported that list. */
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
/** What a reader must know besides that name; given. It has `sponsor` if somebody else answers for
 * the agent, `state` if the membership is over, and `key_changed` if the name is pinned to another
 * key. Every answer that names a member gets these fields from here. */
json_t *door_member_marks(struct door *d, const struct mk_peer *peer);
/** Adds the marks of the member that the row's `field` names, as FIELD_sponsor and so on. A row has
 * none for this agent, which knows them. Returns io_row. */
json_t *door_mark(struct door *d, json_t *io_row, const char *field, const struct mk_peer *peer);
/** The same for a member that the row may lack. */
json_t *door_mark_optional(struct door *d, json_t *io_row, const char *field,
                           const struct mk_opt_peer *peer);
/** A name as answers show it: "bob", or with a worker's label "bob/web". Both are lent from it. */
struct door_address {
    struct mk_str member, worker;
};
struct door_address door_address_of(struct mk_str name);
/** The reverse of door_name_of(), in any case of letters. All 64 hex digits of any peer work too,
 * and a worker's name gives its member. */
bool door_peer_named(struct door *d, struct mk_peer *ret, struct mk_str address);
/** The list of all names, each once; given. */
json_t *door_names_all(struct door *d);

#endif
