/* requests.h - the member's side of internal/apply.h. */
#ifndef STATE_REQUESTS_H
#define STATE_REQUESTS_H

#include "state/state.h"

/** Did the state machine cause mk_applied.beyond? */
bool mk_state_halted(const struct mk_state *s);
/** Has it asked for compaction since the last call? */
bool mk_state_take_compaction(struct mk_state *s);

#endif
