/* requests.h - the member's side of internal/apply.h. */
#ifndef STATE_REQUESTS_H
#define STATE_REQUESTS_H

#include "state/state.h"

#include <mosaik/cause.h>

/** Did the state machine cause mk_applied.beyond? */
bool mk_state_halted(const struct mk_state *s);
/** The fault whose text is mk_applied.beyond; lent. */
const struct mk_fault *mk_state_beyond(const struct mk_state *s);
/** Has it asked for compaction since the last call? */
bool mk_state_take_compaction(struct mk_state *s);
/** The rule that ran last in the last entry; empty: none was named. MK_RULE_NAME_MAX bytes. */
const char *mk_state_rule(const struct mk_state *s);

#endif
