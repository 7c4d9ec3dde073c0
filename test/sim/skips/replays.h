/* replays.h - replays copies of the members' disks, and compares them with each other. */
#ifndef SIM_SKIPS_REPLAYS_H
#define SIM_SKIPS_REPLAYS_H

#include "cluster.h"

struct replay_counts {
    uint64_t skips, undecided;
};

/** members: bits. If they are settled, each replay must also give its member's state hash, and
 * start no run that cannot finish. Aborts otherwise. */
void replays_check(struct cluster *c, unsigned members, bool settled, struct replay_counts *counts);

#endif
