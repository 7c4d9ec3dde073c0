/* insist.h - a member's part in beginning a level and revisions with a quorum (state/insisting.h).
 *
 * It insists in two cases: it has founded the committee with this program, and machine time has yet
 * to begin; or the owners have agreed to a proposal. On Simplex it says so in its Knows statement,
 * and on Raft in a message. level.c and revise.c then log the usual entries.
 *
 * A founder also serves nothing until then (MK_RESTRAINT_BEGINNING), and on Simplex it votes for no
 * command. So not even a liar's own command meets earlier rules. */
#ifndef GROUP_ADMIN_INSIST_H
#define GROUP_ADMIN_INSIST_H

#include "group/parts/parts.h"
#include "state/insisting.h"

/** Does this member know a level or a revision that is not in force? */
bool mk_insist_is_ahead(const struct mk_group *g);
bool mk_insists(const struct mk_group *g);
/** What a quorum insists on; all zero: nothing. */
struct mk_offer mk_insist_goal(const struct mk_group *g);
/** Is that member of the roster away, or does it lack what this one is ready to begin? */
bool mk_insist_is_held_back_by(const struct mk_group *g, const struct mk_peer *peer);

/** Could it insist on exactly that level and that revision of the innermost machine? MK_EEXISTS:
 * they are in force; MK_ERETIRED; MK_EREFUSED: the upgrade rule has failed; MK_ENOTSUP: this member
 * runs another program; MK_ENOTLEADER: it has not caught up. */
[[nodiscard]] int mk_insist_check(const struct mk_group *g, uint16_t protocol, uint16_t revision,
                                  struct mk_fault *reterr);
/** The owners have agreed. That lapses within seconds unless the call is repeated. */
void mk_insist_for_owners(struct mk_group *g);

void mk_insist_greet(struct mk_member *m);
void mk_insist_received(struct mk_member *m, bool insists);
void mk_insist_turn(struct mk_group *g);
uint64_t mk_insist_deadline(const struct mk_group *g);

#endif
