/* recovery.h - the data of ../recovery. parts.h says who may use it. */
#ifndef GROUP_PARTS_RECOVERY_H
#define GROUP_PARTS_RECOVERY_H

#include "group/parts/limits.h"

/** A log that comes from a backup.
 * Also used by core, requests, roster, raft, member, simplex. */
struct mk_restored_part {
    uint64_t epoch; /* the newest in that log; 0: it was never restored */
    uint64_t lsn;   /* of that fact */
    bool listens;
    uint64_t until_ns;
    bool mark_is_stale; /* the log that `restore` marked is gone */
};

/** Damage to what is stored.
 * Also used by roster, raft, member. */
struct mk_mend_part {
    uint64_t n_mended;
    uint64_t ask_ns;  /* when to ask again */
    uint64_t asked;   /* requests with a higher id are the present ones */
    uint64_t next_id; /* the Raft id that it takes once the damaged data is removed */
    bool refilling;   /* it began anew, and does not vote yet */
    bool forgot;      /* it lost what it had acknowledged, and is stopping */
    struct mk_store_wait forgot_wait;
};

#endif
