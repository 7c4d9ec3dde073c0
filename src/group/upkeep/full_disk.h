/* full_disk.h - a member outlasts a full disk, and goes on once there is room.
 *
 * While only snapshots are refused, it works as usual and tries them again. While its log is
 * blocked it can promise nothing, so it leaves the other members and its clients, as if it were
 * down. They go on without it, and nothing piles up in its memory. */
#ifndef GROUP_FULL_DISK_H
#define GROUP_FULL_DISK_H

#include "group/parts/parts.h"

void mk_full_disk_turn(struct mk_group *g);
uint64_t mk_full_disk_deadline(const struct mk_group *g);

#endif
