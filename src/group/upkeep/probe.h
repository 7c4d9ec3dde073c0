/* probe.h - finds out whether writes and fresh reads complete, whatever may prevent them. */
#ifndef GROUP_UPKEEP_PROBE_H
#define GROUP_UPKEEP_PROBE_H

#include "group/parts/parts.h"

/** After certificates were assembled. */
void mk_probe_turn(struct mk_group *g);
uint64_t mk_probe_deadline(const struct mk_group *g);

#endif
