/* room.c - see room.h and internal/room.h. */
#include "state/room.h"

#include "base/protocol.h"
#include "state/capacity.h"
#include "state/headroom.h"
#include "state/state_int.h"

#include <internal/apply.h>
#include <internal/code.h>

#include <inttypes.h>
#include <stdio.h>

#define ROOM_ITEM_OVERHEAD 64U

uint64_t mk_room_size_of(enum mk_surface_kind kind, const struct mk_surface_usage *u)
{
    return u->bytes + u->count * (mk_surface_keyed(kind) ? MK_ENTRY_OVERHEAD : ROOM_ITEM_OVERHEAD);
}

static struct mk_room room_of(const struct mk_state *s, uint64_t machine_bytes)
{
    struct mk_room room = {.size = machine_bytes};

    for (unsigned i = 0; i < mk_surfaces_live(&s->surfaces); i++) {
        const struct mk_surface_usage u = mk_surface_usage(&s->surfaces, i);

        room.size += mk_room_size_of(s->surfaces.v[i].spec->kind, &u);
    }
    room.limit = mk_capacity_limit(s, room.size);
    room.left = mk_headroom_stops_growth(s) ? 0 : mk_sub_sat(room.limit, room.size);
    return room;
}

/* A member that is over its budget votes as one that is short of memory, so the budget comes first.
 */
static void room_refusal(const struct mk_state *s, const struct mk_room *room,
                         char out[MK_RULE_MAX])
{
    enum mk_capacity_bound bound = MK_BOUND_MEMORY;
    const struct mk_peer *cause = mk_capacity_cause(s, &bound, room->limit);

    if ((bound != MK_BOUND_BUDGET || room->size < room->limit) && mk_headroom_refusal(s, out))
        return;
    if (cause == NULL)
        (void)snprintf(out, MK_RULE_MAX,
                       "full: the members accept %" PRIu64 " MiB for now, " MK_PHRASE_LACKS_ROOM
                       "; try again, or delete data",
                       room->limit >> 20);
    else if (bound == MK_BOUND_BUDGET)
        (void)snprintf(out, MK_RULE_MAX,
                       "full: member %.16s has a budget of %" PRIu64 " MiB, " MK_PHRASE_LACKS_ROOM
                       "; delete data, or ask a quorum of owners to raise theirs",
                       MK_HEX(cause), room->limit >> 20);
    else
        mk_headroom_put_shortage(out, cause, bound == MK_BOUND_DISK);
}

struct mk_room mk_state_room(const struct mk_state *s)
{
    return room_of(s, s->machine_bytes);
}

static bool room_is_used_up(const struct mk_state *s, struct mk_room room, char out[MK_RULE_MAX])
{
    if (room.left == 0)
        room_refusal(s, &room, out);
    return room.left == 0;
}

bool mk_state_is_full(const struct mk_state *s, char out[MK_RULE_MAX])
{
    return room_is_used_up(s, mk_state_room(s), out);
}

bool mk_apply_lacks_room(const struct mk_apply *a, char ret_rule[MK_RULE_MAX])
{
    const bool lacks = room_is_used_up(a->s, room_of(a->s, 0), ret_rule);

    a->s->room_refusals += lacks;
    return lacks;
}

uint64_t mk_state_room_refusals(const struct mk_state *s)
{
    return s->room_refusals;
}

bool mk_apply_has_capacities(const struct mk_apply *a)
{
    return a->s->level >= MK_PROTOCOL_CAPACITY;
}

struct mk_room mk_apply_room(const struct mk_apply *a, uint64_t machine_bytes)
{
    a->s->machine_bytes = machine_bytes;
    return room_of(a->s, machine_bytes);
}

void mk_apply_room_refusal(const struct mk_apply *a, const struct mk_room *room,
                           char ret_rule[MK_RULE_MAX])
{
    a->s->room_refusals++;
    room_refusal(a->s, room, ret_rule);
}
