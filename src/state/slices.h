/* slices.h - applying an entry, or running a query, in several turns of the loop.
 *
 * An entry is suspended before one of its runs, or inside a module's rule. The state is then
 * partial: it holds the effects of the earlier runs, while mk_state_index() still names the entry
 * before. Whatever would hash, copy, query or advance a partial state fails an assertion. Where an
 * entry is suspended has no effect on its result.
 *
 * A suspended query leaves the state whole, but no entry may be applied until it has ended.
 *
 * Restoring or freeing a state cancels what is suspended. */
#ifndef STATE_SLICES_H
#define STATE_SLICES_H

#include "state/state.h"

#include <internal/fiber.h>

/** mk_state_apply() for the next index. The entry is copied. NULL: it is suspended. Otherwise the
 * result is lent until the next entry. */
const struct mk_applied *mk_state_begin_entry(struct mk_state *s, struct mk_bytes entry,
                                              struct mk_slice *slice);
const struct mk_applied *mk_state_continue_entry(struct mk_state *s, struct mk_slice *slice);
/** Is an entry suspended, or was one cancelled since the last restore? */
bool mk_state_is_partial(const struct mk_state *s);
/** Of the innermost machine, after the last whole entry. A suspended upgrade may still fail. */
uint16_t mk_state_revision_in_force(const struct mk_state *s);

/** Makes a call that uses mk_state_query(). false: it is suspended. */
bool mk_state_begin_query(struct mk_state *s, void (*call)(void *arg), void *arg,
                          struct mk_slice *slice);
bool mk_state_continue_query(struct mk_state *s, struct mk_slice *slice);
bool mk_state_is_queried(const struct mk_state *s);

/** Ends what is suspended, if anything. No further rule runs, and no run counts as abandoned. */
void mk_state_cancel(struct mk_state *s);

#endif
