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
/** Its peer's place in the roster. -1: it has none, or the signature is not valid in this state. */
int mk_reading_signer(const struct mk_state *s, const struct mk_advance *a);
/** Item (n - 1) / 2 of the sorted readings; n is 1 to MK_ROSTER_MAX. */
uint64_t mk_readings_median(const uint64_t *v, size_t n);
/** Verifies it and makes it that member's last reading. false: refused, and nothing changed. */
bool mk_reading_apply(struct mk_state *s, const struct mk_advance *a);
/** Replaces the counts of corrections with a snapshot's (copied). false: they are malformed. */
[[nodiscard]] bool mk_readings_restore(struct mk_state *s, struct mk_bytes corrections);

#endif
