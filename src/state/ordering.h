/* ordering.h - how a state knows that Simplex orders its log (spec/simplex.md, "Which ordering").
 *
 * Older hosts must be able to read every Founding, so it has no field for that. The top 24 bits of
 * its disk ids say it instead. */
#ifndef STATE_ORDERING_H
#define STATE_ORDERING_H

#include "state/state.h"

#define MK_SEAT_FIRST_RESERVED UINT64_C(0x7265736572766500) /* see group/roster/reserved.c */

enum mk_seat_tag {
    MK_SEAT_SIMPLEX = 0x53584e, /* of a blank member that knows Simplex */
    MK_SEAT_CARRIED = 0x535843, /* in the successor of a committee that Simplex ordered */
};

uint64_t mk_seat_tagged(uint64_t seat, enum mk_seat_tag tag);
bool mk_founding_is_tagged(const struct mk_founding *f, enum mk_seat_tag tag); /* every seat */

#endif
