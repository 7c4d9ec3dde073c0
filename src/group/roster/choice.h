/* choice.h - how the members with reserved seats come to choose the same ordering
 * (spec/simplex.md, "Which ordering"). */
#ifndef GROUP_ROSTER_CHOICE_H
#define GROUP_ROSTER_CHOICE_H

#include "group/parts/parts.h"

enum mk_choice { MK_CHOICE_OPEN, MK_CHOICE_RAFT, MK_CHOICE_SIMPLEX };

/** An undecided member settles on its own report, unless it has one, and sends it. */
void mk_choice_report(struct mk_group *g);
bool mk_choice_has_reports(const struct mk_group *g); /* of any member, or its own */
/** After mk_choice_report(). *ret_disputed: the host that keeps it OPEN, or NULL. */
enum mk_choice mk_choice_of(const struct mk_group *g, const struct mk_peer **ret_disputed);
void mk_choice_greet(struct mk_member *m);
void mk_choice_received(struct mk_member *m, uint32_t hosts);
uint64_t mk_choice_deadline(const struct mk_group *g);

#endif
