/* restored.h - a member whose log comes from a backup (spec/committees.md, "Ended epochs"). */
#ifndef GROUP_RESTORED_H
#define GROUP_RESTORED_H

#include "group/parts/parts.h"

/** After the log was recovered. */
void mk_restored_open(struct mk_group *g);
void mk_restored_turn(struct mk_group *g);
uint64_t mk_restored_deadline(const struct mk_group *g);
/** What a member that listens is waiting for. */
void mk_restored_why(char out[256]);

#endif
