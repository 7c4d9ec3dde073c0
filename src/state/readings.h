/* readings.h - the members' clock readings, and how a member corrects its own
 * (spec/committees.md, "Machine time").
 *
 * A reading that does not exceed the member's last is a correction. Signatures cover the number of
 * the member's corrections, so nobody can log a reading again that its member has withdrawn. */
#ifndef STATE_READINGS_H
#define STATE_READINGS_H

#include "state/state.h"

#include <mosaik/key.h>

/** An Advance that this state accepts next; a correction needs MK_PROTOCOL_LIVENESS. */
struct mk_advance mk_reading_sign(const struct mk_state *s, const struct mk_key *key,
                                  uint64_t unix_ms);
/** Verifies it and makes it that member's last reading. false: refused, and nothing changed. */
bool mk_reading_apply(struct mk_state *s, const struct mk_advance *a);
/** Replaces the counts of corrections with a snapshot's (copied). false: they are malformed. */
bool mk_readings_restore(struct mk_state *s, struct mk_bytes corrections);

#endif
