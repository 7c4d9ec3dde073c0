/* upkeep.h - the data of ../upkeep. parts.h says who may use it. */
#ifndef GROUP_PARTS_UPKEEP_H
#define GROUP_PARTS_UPKEEP_H

#include "group/parts/limits.h"
#include "state/capacity.h"

struct mk_backoff {
    uint64_t failures; /* in a row */
    uint64_t until_ns; /* no attempt before */
};

/** What a full disk has refused.
 * Also used by core, snapshots, raft. */
struct mk_full_disk_part {
    struct mk_backoff take, fetch; /* snapshots */
    unsigned seen;                 /* enum mk_disk_room, in the last turn */
};

/** The memory and disk space that are left.
 * Also used by core, transport. */
struct mk_headroom_part {
    struct mk_headroom measured;
    uint64_t due_ns;        /* of the next measurement; 0: there was none */
    uint64_t applied_bytes; /* since the last one */
    uint64_t most_bytes;    /* of the surfaces, since deletes last caused a snapshot */
    uint64_t size;          /* of the state, at the last measurement */
    uint64_t history;       /* the memory of its retained commits, likewise */
    uint64_t budget;        /* that the owner allows the state; 0: none */
    bool lacks_memory, lacks_disk, over_budget;
    bool outgrows_budget; /* the state has grown although it is over the budget */
    bool has_left;        /* the other members, since its memory or budget is used up */
    struct mk_submit submit;
    uint64_t vote_ns; /* no vote before */
};

/** How large a state this member can hold.
 * Also used by admin. */
struct mk_capacity_part {
    struct mk_capacity planned; /* what it should have stated, if `shares` */
    bool shares;                /* it counts in mk_env_growing() */
    bool is_owed;
};

/** Freeing retained commits. */
struct mk_retention_part {
    uint64_t refusals; /* mk_state_room_refusals(), when it last looked */
};

/** Coming back after leaving for lack of room. */
struct mk_comeback_part {
    uint64_t ask_ns;   /* of the next round of questions; 0: it asks none */
    uint64_t until_ns; /* it waits so long for the smaller state; 0: it is not coming back */
    uint64_t size;     /* of its own state, when it came back */
    uint64_t pause_ns; /* no snapshot for another member before */
};

/** All zero while that member is linked. */
struct mk_member_absence {
    bool is_brief;
    uint64_t until_ns, until_size; /* it is brief until that time, or that size of the state */
};

/** What this member and one other have said about room. */
struct mk_member_room {
    struct mk_conv *question; /* ours, while it is not answered */
    bool is_ready;            /* it has a snapshot that fits here */
    uint64_t fits_since;      /* the index from which the state has fitted there; 0: it does not */
    struct mk_member_absence absence;
};

/** Removing erased data from the disk. */
struct mk_purge_part {
    enum { MK_PURGING_NOTHING, MK_PURGING_SNAPSHOT, MK_PURGING_LOG, MK_PURGING_FILES } stage;
    uint64_t target;   /* the entry whose erasure this round completes */
    uint64_t snapshot; /* the index of the first one without the erased data */
    uint64_t began_ns; /* 0: the round has not begun yet */
    uint64_t files_ns; /* it waits for the files that had lost their names by then */
    uint64_t due_ns, pause_ns;
    int error;
    struct mk_store_wait wait;
};

/** Whether this member's own requests complete.
 * Also used by certificates, member, simplex. */
struct mk_probe_part {
    enum { MK_PROBE_IDLE, MK_PROBE_DUE, MK_PROBE_ORDERING, MK_PROBE_CERTIFYING } phase;
    struct mk_submit submit;
    uint64_t number;                       /* of its barrier */
    uint64_t began_ns, ended_ns;           /* the last probe that has done so */
    uint64_t submitted_ns;                 /* its last barrier */
    uint64_t epoch, histories;             /* in which that was applied */
    uint64_t commits[MK_SURFACES_MAX + 1]; /* that must be certified */
    uint64_t serves_ns;                    /* since when it has had a quorum; 0: it has none */
    uint64_t waits_ns; /* since when the probe, a write or a read has waited; 0: none has */
};

/** What the operator is warned of. */
struct mk_warning_part {
    uint64_t busy_ns; /* when rules last kept the process busy for a second or more */
    unsigned told;    /* the kind that was last given out as news */
    uint64_t told_ns;
};

#endif
