/* room.h - the size of a state, and how much an input may add (docs/reference/size.md).
 *
 * All of this is replicated, so how the size is counted must never change. */
#ifndef INTERNAL_ROOM_H
#define INTERNAL_ROOM_H

#include <internal/surfaces.h>

struct mk_room {
    uint64_t size;
    uint64_t limit; /* what a quorum can hold; UINT64_MAX: there is none */
    uint64_t left;  /* also 0 while members vote to stop growth */
};

/** What a surface of that kind counts for. */
uint64_t mk_room_size_of(enum mk_surface_kind kind, const struct mk_surface_usage *u);
/** Do members state their capacities, and do timers and sources wait for room (protocol 7)? */
bool mk_apply_has_capacities(const struct mk_apply *a);
/** machine_bytes: what the machine holds outside its surfaces. */
struct mk_room mk_apply_room(const struct mk_apply *a, uint64_t machine_bytes);
/** The refusal of an input that adds more than room->left. */
void mk_apply_room_refusal(const struct mk_apply *a, const struct mk_room *room,
                           char ret_rule[MK_RULE_MAX]);

#endif
