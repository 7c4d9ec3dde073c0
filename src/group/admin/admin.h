/* admin.h - protocol levels, revisions and roster proposals. */
#ifndef GROUP_ADMIN_ADMIN_H
#define GROUP_ADMIN_ADMIN_H

#include "group/parts/parts.h"

/* --- level.c ---------------------------------------------------------------------------------- */

void mk_level_turn(struct mk_group *g); /* as leader: the next protocol, when all know it */
/** A statement was applied, which may allow more than this member has last proposed. */
void mk_level_stated(struct mk_group *g);
uint64_t mk_level_deadline(const struct mk_group *g);
/** A hello: its group's level as it knows it, the newest protocol of its link. 0, or the close
 * code that refuses it, with both numbers. */
unsigned mk_level_judge(const struct mk_member *m, uint16_t theirs, uint16_t newest,
                        char detail[MK_REASON_MAX]);
/** For a request that needs that level. MK_EREFUSED: the leader runs the last release, and would
 * drop the request, since it enters the level only with every member. */
[[nodiscard]] int mk_level_check_leader(const struct mk_group *g, uint16_t level,
                                        const char *purpose, struct mk_fault *reterr);
[[nodiscard]] int mk_level_check_raise(const struct mk_group *g, struct mk_fault *reterr);
/** Is it of the roster, or still of the configuration? Then it is given the log. */
bool mk_level_takes_part(const struct mk_member *m);
void mk_level_checked(struct mk_group *g, uint64_t index, uint64_t nonce);

/* --- stating.c -------------------------------------------------------------------------------- */

void mk_stating_turn(struct mk_group *g);
uint64_t mk_stating_deadline(const struct mk_group *g);
/** Asks for a Check until one with that nonce is applied. */
void mk_stating_want_check(struct mk_group *g, uint64_t nonce);
void mk_stating_checked(struct mk_group *g, uint64_t nonce); /* any Check was applied */

/* --- revise.c --------------------------------------------------------------------------------- */

/** The newest revision of that layer to which this member is ready to go. */
uint16_t mk_revise_offered(const struct mk_group *g, const struct mk_machine *x);
void mk_revise_greet(struct mk_group *g, struct mk_member *m);
void mk_revise_received(struct mk_group *g, struct mk_member *m, const struct mk_revises *known);
/** Do all members know a revision that is not in force? */
bool mk_revise_due(const struct mk_group *g);
void mk_revise_propose(struct mk_group *g);
/** A Revise entry was applied or refused. */
void mk_revise_applied(struct mk_group *g);

/* --- operate.c -------------------------------------------------------------------------------- */

/** Is this an authorised proposal to keep the present members, while a change is being prepared? */
bool mk_prepare_is_cancel(const struct mk_group *g, const struct mk_proposal *p);

#endif
