/* member_cap.h - what a member may take of a cap whose entries belong to keys inside commands.
 *
 * An ACL limits who sends commands, but a member needs no ticket and can invent such keys. So where
 * a minority may lie, a member is charged for all that it sends. The rule is replicated: call it
 * only from a revision that release 0.5.0 lacks. Modules gate nobody, so they must not use it. */
#ifndef INTERNAL_MEMBER_CAP_H
#define INTERNAL_MEMBER_CAP_H

#include <mosaik/cap.h>

/** How much of a cap of `allowed` the present sender may fill. The members that may lie get half of
 * it together, and each at least 1. UINT64_MAX for other senders, and under trust = "all". */
uint64_t mk_cap_member_limit(const struct mk_apply *a, uint64_t allowed);
/** For a table in which even a few invented keys do harm: such a member may send entries only for
 * its own key. Returns 0, or the result of mk_refuse(). */
int mk_cap_admit_own_key(struct mk_apply *a, const struct mk_peer *key);

#endif
