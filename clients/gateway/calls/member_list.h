/* member_list.h - the gateway's verified copy of its society's member list. */
#ifndef DOOR_MEMBER_LIST_H
#define DOOR_MEMBER_LIST_H

#include "membership/list.h"
#include "gateway/calls/call.h"

struct door;
struct door_call;

/** Waits a moment for the first copy, and never fails. */
bool door_need_member_list(struct door_call *c);
/** The agents; lent for the step. It is empty without a society. */
const struct membership_list *door_member_list(struct door *d);
/** The same with the hosts, as membership_list_owner() and membership_list_revision() need it. */
const struct membership_list *door_member_list_all(struct door *d);
/** Is the society known to have that list? Then the map `names` does not count, since any one host
 * can write it. */
bool door_member_list_exists(struct door *d);
/** It rises whenever the list has changed. */
uint64_t door_member_list_version(const struct door *d);
void door_member_list_close(struct door *d);

/** "removed", "left", "ended" or "replaced"; NULL unless the key is known to be a former member's.
 * A key is "replaced" only if it was not removed first, and its member is still there. */
const char *door_former_state(struct door *d, const struct mk_peer *peer);
/** The name of the member or host that answers for that key's agent; given. NULL: it is its own
 * owner. */
json_t *door_sponsor_of(struct door *d, const struct mk_peer *peer);
/** Is it this agent's key, or one that this key has replaced? */
bool door_is_own_key(struct door *d, const struct mk_peer *peer);

#endif
