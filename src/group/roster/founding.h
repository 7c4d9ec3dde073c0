/* founding.h - which ordering a Founding has (spec/simplex.md, "Which ordering"), and
 * how a member finds out that it was shown a false one. */
#ifndef GROUP_ROSTER_FOUNDING_H
#define GROUP_ROSTER_FOUNDING_H

#include "group/parts/parts.h"

/** How far a member is with its Founding (found.c). It only moves down this list, except that it
 * starts over with a new disk id. */
enum mk_found_phase {
    MK_FOUND_UNNAMED,   /* its disk id is not durable yet, or its data is damaged */
    MK_FOUND_UNDECIDED, /* it may still take its reserved seat */
    MK_FOUND_BLANK,     /* it names a random id */
    MK_FOUND_OFFERED,   /* it was shown a Founding with that id, and waits for a quorum */
    MK_FOUND_KNOWN,     /* it has stored a Founding, or is storing one */
};

enum mk_found_phase mk_found_phase(const struct mk_group *g);
/** The log has reached the rules that this founder knows (admin/insist.h). */
void mk_found_has_begun(struct mk_group *g);

/** Has the committee the trust from its first epoch? */
bool mk_founding_can_use_simplex(const struct mk_group *g);
/** false for a committee with that trust only if a release before 0.8 began it on Raft. */
bool mk_founding_uses_simplex(const struct mk_group *g, const struct mk_founding *f);

/** Is it linked with an earlier protocol than this member's? */
bool mk_founding_is_outdated(const struct mk_member *m);
/** One of the first roster, if so many are that the rest is no quorum; otherwise NULL. */
const struct mk_member *mk_founding_outdated_host(const struct mk_group *g);

/** Shows the Founding to a member that has one, so that it can compare. */
void mk_founding_greet(struct mk_member *m);
void mk_founding_compare(struct mk_member *m, const struct mk_founding *f);
/** false: enough members have shown another one, and the member has started over for that. */
bool mk_founding_may_be_true(const struct mk_group *g, const struct mk_founding *f);

#endif
