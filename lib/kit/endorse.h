/* endorse.h - lets a committee's members send its operator's commands (docs/spec/agents.md).
 *
 * Under majority trust, a member's command only counts as an endorsement, and takes effect once a
 * quorum has sent the same bytes. Otherwise one member suffices, since it could forge any sender.
 */
#ifndef ORGANISMS_SOCIETY_ENDORSE_H
#define ORGANISMS_SOCIETY_ENDORSE_H

#include "table.h"

#include <mosaik/machine.h>

#define SOCIETY_ENDORSEMENTS_MAX 256u /* per member; the oldest is dropped */
#define SOCIETY_ENDORSEMENT_MS 3600000u

#define SOCIETY_ENDORSEMENT_TABLE(F, S) \
    F(S, mk_peer, member)               \
    F(S, mk_id, command) /* its hash */ \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(society_endorsement, SOCIETY_ENDORSEMENT_TABLE)

/** An empty table of them, for the machine's state. */
struct coa_table society_endorsements(void);
bool society_sent_by_member(const struct mk_apply *a);
/** Where the members act for the operator, its key has all its rights only until they take majority
 * trust. */
bool society_sent_by_operator(const struct mk_apply *a, bool members_act);
/** Records the endorsement of the sender, which is a member. Returns whether there are enough. */
bool society_endorse(struct coa_table *t, const struct mk_apply *a, struct mk_bytes command);
/** Drops the endorsements of a command that has had its whole effect. */
void society_endorsements_spend(struct coa_table *t, const struct mk_apply *a,
                                struct mk_bytes command);

#endif
