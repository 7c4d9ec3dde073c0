/* key_changes.h - pins the names of the member list, and reports the keys that differ from a pin.
 *
 * A name is pinned to the key that had it when this agent joined, or first had it after that. The
 * pin moves to a new key only if the pinned key signed the change. The gateway verifies that
 * signature itself, so the hosts cannot move a pin. Any other change stays open until the owner
 * runs `agent trust`.
 *
 * Changes are found by comparing the list with the pins, so none is missed while the gateway is
 * stopped. */
#ifndef DOOR_CALLS_KEY_CHANGES_H
#define DOOR_CALLS_KEY_CHANGES_H

#include "gateway/calls/call.h"

/** Compares the next names that have changed in the list with their pins. False: more are left. */
bool door_keys_scan(struct door *d);
/** Continues that between calls, once a call has needed the member list. */
extern const struct door_tool door_keys_chore;
/** Brings the pin of one name up to date, if the list has that name. */
void door_keys_update(struct door *d, struct mk_str name);
/** Has the name a pin which is neither this key, nor one that this key has signed over to? */
bool door_key_has_changed(struct door *d, struct mk_str name, const struct mk_peer *key);

/** [{name, at, changed_by?, sponsor?, state?}] of the open changes; given. NULL: there is none. */
json_t *door_key_changes(struct door *d);
/** Appends at most `limit` rows of `wait` that the call's worker has not had. Returns how many. */
size_t door_key_changes_news(struct door_call *c, json_t *io_rows, size_t limit);
/** `wait` has delivered these rows. */
void door_key_changes_delivered(struct door_call *c, const json_t *rows);
void door_keys_close(struct door *d);

#endif
