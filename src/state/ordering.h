/* ordering.h - how a state knows that Simplex orders its log (spec/simplex.md, "Which ordering").
 *
 * A Founding has no field for that, since stored ones predate Simplex. The top 24 bits of its disk
 * ids say it instead. A committee that began on Raft switches by a Reconfigure entry. */
#ifndef STATE_ORDERING_H
#define STATE_ORDERING_H

#include "state/state.h"

#define MK_SEAT_FIRST_RESERVED UINT64_C(0x7265736572766500) /* see group/roster/reserved.c */

enum mk_seat_tag {
    MK_SEAT_SIMPLEX = 0x53584e, /* of a blank member with the trust */
    MK_SEAT_CARRIED = 0x535843, /* in the successor of a committee that Simplex ordered */
};

uint64_t mk_seat_tagged(uint64_t seat, enum mk_seat_tag tag);
bool mk_founding_is_tagged(const struct mk_founding *f, enum mk_seat_tag tag); /* every seat */

/** The next epoch's roster with the same peers, which it borrows. */
struct mk_roster mk_roster_renewed(const struct mk_roster *r);
/** Apart from its level: may this state, which Raft orders, switch with its next epoch? */
bool mk_state_can_switch(const struct mk_state *s);
/** Would that entry end the epoch, and with it the Raft log? */
[[nodiscard]] bool mk_switch_is_valid(const struct mk_state *s, const struct mk_reconfigure *r,
                                      uint64_t index);
void mk_apply_switch(struct mk_state *s, const struct mk_reconfigure *r, struct mk_applied *ret);
bool mk_change_switches(const struct mk_roster_change *c); /* c may be NULL */
/** The roster that a Propose or Reconfigure entry names. false: it is neither. */
bool mk_entry_roster(struct mk_bytes entry, struct mk_roster *ret, struct mk_arena *arena);

#endif
