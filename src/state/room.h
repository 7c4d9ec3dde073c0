/* room.h - the account of a state's size: what the capacities (capacity.h) and the votes
 * (headroom.h) leave of it. Machines use <internal/room.h>. */
#ifndef STATE_ROOM_H
#define STATE_ROOM_H

#include "state/state.h"

#include <internal/room.h>

/** With the bytes that the machine last reported, so no replicated result may depend on it. */
struct mk_room mk_state_room(const struct mk_state *s);
/** Is there no room at all? out is then the refusal of a write that adds data. */
bool mk_state_is_full(const struct mk_state *s, char out[MK_RULE_MAX]);
/** How many inputs lacked room in this process. No replicated result may depend on it. */
uint64_t mk_state_room_refusals(const struct mk_state *s);

#endif
