/* carry_int.h - what carry.c (the founding) and carry_status.c (whether it can happen) share. */
#ifndef GROUP_CARRY_INT_H
#define GROUP_CARRY_INT_H

#include "group/roster/carry.h"
#include "group/snapshots/snap_carry.h"

/** Another member's signature, and the hash of what it has signed. */
struct mk_carry_vote {
    struct mk_id carry;
    struct mk_peer_signature by;
};

/** What one life of a member has done towards the founding. */
struct mk_carry_progress {
    struct mk_snap_copy *copy; /* NULL: none was begun */
    bool trial;                /* it is only a trial */
    bool has_room;             /* a trial has succeeded */
    bool lacks_disk;           /* the last copy has failed for want of space */
    uint64_t other_bytes;      /* of that trial, besides those of the surfaces */
    uint64_t retry_ns;         /* after a failure */
    struct mk_fault failure;   /* the last; empty after a success */

    struct mk_carry own; /* what the copy is; its hash is in it once `derived` */
    struct mk_arena own_mem;
    uint64_t lsn; /* of FACT_CARRY_FROM */
    bool derived, has_signed;
    struct mk_carry_vote votes[MK_MEMBERS_MAX]; /* by slot */

    bool certified;
    struct mk_carried certificate;
    struct mk_arena certificate_mem;
    uint64_t old_progress, patience_ns; /* until when the old log may still reach the marker */

    struct mk_store_wait wait;
    uint64_t propose_ns;
    bool asked_snapshot;
};

/** Of a group that continues another, is continued, or both. */
struct mk_carrying {
    struct mk_group *g;
    struct mk_list successors; /* blank groups that wait for this one's state */

    bool continues;
    struct mk_id from;
    struct mk_group *old; /* NULL: it is not run here */
    struct mk_list node;  /* in old's successors */
    struct mk_carry_progress p;
};

/** May the successor vote with the Raft id that this member has in the old group? */
bool mk_carry_id_is_unused(const struct mk_group *old);
/** Has the process memory for a second copy of x->old's state? With `spare`, it must then still
 * accept new data. If not, reterr says what to do. */
bool mk_carry_fits(const struct mk_carrying *x, bool spare, struct mk_fault *reterr);

#endif
