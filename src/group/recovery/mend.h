/* mend.h - what a recovery needs of a damaged member (mend.c). */
#ifndef GROUP_MEND_H
#define GROUP_MEND_H

#include "group/group.h"
#include "group/parts/parts.h"

/** Removes the damaged data; the member starts again as one that lost its disk. */
void mk_mend_discard(struct mk_group *g);

/** Opens as damaged: nothing that is stored is used. */
void mk_mend_begin(struct mk_group *g, const char *why);
/** The leader says that we acknowledged more than we have: stops, and is damaged at the next start.
 */
void mk_mend_forgot(struct mk_member *m, const char *detail);
void mk_mend_voting(struct mk_group *g); /* it has its vote: a repair is complete */
void mk_mend_close(struct mk_group *g);
void mk_mend_turn(struct mk_group *g);
void mk_mend_answered(struct mk_group *g, uint64_t id, const struct mk_outcome *o);
uint64_t mk_mend_deadline(const struct mk_group *g);

#endif
