/* closing.h - closes the surfaces that the revision in force marks so (spec/closed.md).
 *
 * A closed surface's hashes depend on a secret, or they would confirm a guess of its data. That
 * comes from the signature of a member's clock reading, which only the log has. */
#ifndef STATE_CLOSING_H
#define STATE_CLOSING_H

#include "state/state.h"

/** Before the machine sees the time that this reading has brought, and after. */
void mk_closing_begin_advance(struct mk_state *s, const struct mk_advance *a);
void mk_closing_end_advance(struct mk_state *s);
/** The revision has changed. If an upgrade was skipped, this opens again what it had closed. */
void mk_closing_follow_revision(struct mk_state *s);
/** May the innermost machine go from one revision to the other? Not while that would close a
 * surface which a member of an older release serves, or before there is a secret. */
bool mk_closing_allows(const struct mk_state *s, uint16_t from, uint16_t to);

#endif
