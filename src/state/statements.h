/* statements.h - what members sign for an untrusted log (spec/entries.md).
 *
 * In such a log a faulty member can commit any entry, at any time and repeatedly. So whatever
 * Raft's leader decides alone is decided there by counting the members' signed statements:
 *
 *   Knows     the protocol and revisions of its build; a Level or Revise needs every member's,
 *             or those of a quorum that insists (insisting.h)
 *   Seat      its present disk
 *   Check     it wants a state hash, which is taken once a correct member must be among the askers
 *   Settled   it has no undecided run; a quorum of these ends the epoch (reconfigure.c)
 *
 * A statement names the epoch, and the last index that its member had applied. It counts only if
 * that is not below the member's previous statement on the topic, so none counts twice or late. */
#ifndef STATE_STATEMENTS_H
#define STATE_STATEMENTS_H

#include "state/state.h"

#include <mosaik/key.h>

/** Was the state made with `untrusted_log`, and may a minority lie in its present epoch? */
bool mk_state_log_is_untrusted(const struct mk_state *s);
/** Does a roster change make it refuse commands, without an answer? */
bool mk_state_is_paused(const struct mk_state *s);

/** An entry that borrows from `claim`. Sign it anew for each repeat. */
struct mk_logged mk_statement_sign(const struct mk_state *s, const struct mk_key *key,
                                   struct mk_claim claim);
struct mk_logged mk_statement_seat(const struct mk_state *s, const struct mk_key *key,
                                   uint64_t raft_id);
/** The entry by which a member asks for a state hash, in either kind of log. */
struct mk_logged mk_check_request(const struct mk_state *s, const struct mk_key *key,
                                  uint64_t nonce);

/** That member's claim on a topic, lent until the next entry; NULL: none stands. */
const struct mk_claim *mk_state_claim(const struct mk_state *s, const struct mk_peer *member,
                                      enum mk_claim_tag topic);
unsigned mk_state_n_claims(const struct mk_state *s, enum mk_claim_tag topic);
/** The newest that every member has stated or a quorum insists on, and at least the machine's
 * baseline. UINT16_MAX unless the log is untrusted. */
uint16_t mk_state_common_level(const struct mk_state *s);
uint16_t mk_state_common_revision(const struct mk_state *s, struct mk_str machine);

/** Would it be accepted now? Errors as mk_proposal_check(). */
[[nodiscard]] int mk_reconfigure_check(const struct mk_state *s, const struct mk_reconfigure *r,
                                       struct mk_fault *reterr);
/** The roster of an accepted change that waits for Settled statements; lent. NULL: none does. */
const struct mk_roster *mk_state_held_roster(const struct mk_state *s);

#endif
