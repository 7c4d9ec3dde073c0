/* series.h - the state's side of internal/series.h.
 *
 * A series is ordinary sessions. The number of its own session is the last place that has run, and
 * the others keep the recent outcomes. A command runs only at the next place, so its order and its
 * single run depend neither on how it reached the log nor on any clock. */
#ifndef STATE_SERIES_H
#define STATE_SERIES_H

#include "state/state.h"

/** Is that the number of a command in a series, at the protocol in force? */
bool mk_series_has(const struct mk_state *s, const struct mk_execute *x);
bool mk_series_is_opening(const struct mk_state *s, const struct mk_execute *x);
/** For a command that is no repeat. 0: it may run, or is in no series. MK_EFULL: an earlier one is
 * missing. MK_EUNKNOWN. *ret_why is static. */
[[nodiscard]] int mk_series_check(const struct mk_state *s, const struct mk_execute *x,
                                  const char **ret_why);
/** After x has run. end_ms is that of a signed command, or 0. */
void mk_series_advance(struct mk_state *s, const struct mk_execute *x, uint64_t end_ms);

#endif
