/* purge.h - removing erased data from a member's disk (spec/erasure.md, "Disks"). */
#ifndef GROUP_MEMBER_PURGE_H
#define GROUP_MEMBER_PURGE_H

#include "group/group.h"
#include "group/parts/parts.h"

struct mk_purge_status {
    uint64_t entry; /* the last that this member applied and that erased something; 0: none */
    bool pending;   /* the disk may still hold what was erased up to there */
    int error;      /* of the last attempt; 0: none has failed */
    bool set_aside; /* the directory has a log that was set aside, which is never purged */
};
void mk_purge_status(const struct mk_group *g, struct mk_purge_status *ret);

void mk_purge_turn(struct mk_group *g);
uint64_t mk_purge_deadline(const struct mk_group *g);
void mk_purge_close(struct mk_group *g);

#endif
