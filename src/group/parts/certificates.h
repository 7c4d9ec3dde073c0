/* certificates.h - the data of ../certificates. parts.h says who may use it. */
#ifndef GROUP_PARTS_CERTIFICATES_H
#define GROUP_PARTS_CERTIFICATES_H

#include "group/parts/limits.h"
#include "state/state.h"

struct mk_ledger;
struct mk_open_point;
struct mk_surface_heads;
struct mk_waiting;

#define MK_PLACE_TEXT 104u

/** Signatures and certificates.
 * Also used by requests, files, upkeep, replication, transport, raft, member, simplex. */
struct mk_heads_part {
    struct mk_surface_heads *surfaces;
    struct mk_timer sign_timer;
    uint64_t marked;    /* surfaces whose heads of the last mark are not computed yet, as bits */
    uint64_t caught_up; /* entries up to it were in the log at the start, or in a snapshot */
    uint64_t highest_signed;
    uint64_t n_marks, mark_index; /* whose heads could be signed, and the last of them */
    bool conflicted;
    struct mk_certificate conflict[2];
    struct mk_peers guilty;
    struct mk_arena conflict_mem;
    uint64_t n_certificates;
    uint64_t n_signed;
    uint64_t certified_ms;
};

/** The entries up to `index` in which a rule has run, counted from this member's start. */
struct mk_activity {
    uint64_t index, n_entries;
    uint64_t entry;              /* the last of them */
    char rule[MK_RULE_NAME_MAX]; /* the last that ran in it; may be empty */
};

/** Comparing results with the other members.
 * Also used by core, snapshots, admin, upkeep, member, simplex. */
struct mk_results_part {
    struct mk_buf points, tips;
    struct mk_activity now;
    uint64_t n_agreed; /* of now.n_entries */
    /* Indexes of marks. */
    uint64_t reported; /* to the others */
    uint64_t heard;    /* another member has a quorum for our result */
    uint64_t agreed, stored, durable;
    uint64_t lsn; /* of the last record */
    struct mk_store_wait wait;
    uint64_t change_epoch, change_index; /* the record that a roster change waits for */
    uint64_t proposed_at;                /* the last entry that began an epoch */
    struct mk_store_wait ready_wait;     /* for the first point that may not be reported yet */
};

/** What one other member has reported. */
struct mk_member_results {
    struct mk_code code;
    struct mk_buf early;      /* reports on entries that are not applied here yet */
    struct mk_activity equal; /* where it last had our result */
    uint64_t differs_at;      /* 0: nowhere */
    char place[MK_PLACE_TEXT];
    bool told; /* by mk_group_difference_news() */
};

/** A result that a replay must give. index 0: there is none. */
struct mk_expected {
    uint64_t index;
    struct mk_id result;
    bool with_receipts;
    struct mk_code code; /* that gave it */
};

/** The results on this member's disk.
 * Also used by core, skips, replication, raft, member, recovery. */
struct mk_recorded_part {
    struct mk_expected own, outvoted;
    struct mk_buf trail;
    uint64_t until;           /* the highest index among them at the start */
    struct mk_activity equal; /* the last at which the replay gave a recorded result */
    bool stops;
    char place[MK_PLACE_TEXT]; /* of the difference for which it stops */
    struct mk_store_wait wait;
};

/** The entry up to which this member has completed every run that was not skipped.
 * Also used by core, skips, raft, member. */
struct mk_completed_part {
    uint64_t index, stored;
    uint64_t lsn;
};

/** Seals, where a minority may lie.
 * Also used by core, snapshots, skips, upkeep, raft, member, simplex, recovery. */
struct mk_seals_part {
    struct mk_open_point **v; /* by index */
    unsigned n, room;
    struct mk_log_point own;         /* the highest that this member may have sealed */
    uint64_t own_lsn;                /* of that fact */
    struct mk_sealed_copy sealed;    /* the highest sealed point of this log, as put to the store */
    uint64_t durable, durable_epoch; /* index and epoch of the highest that is on disk */
    uint64_t marked;                 /* the last marked entry that was applied */
    uint64_t bytes, sealed_bytes;    /* of entries applied: all, and up to the sealed point */
    uint64_t waits_ns;               /* since when a mark waits and nothing was sealed; 0: none */
    uint64_t command;                /* the last entry that may have changed the machine's state */
    bool paused;
    struct mk_store_wait wait;
};

/** Heads that may not be signed yet. */
struct mk_withheld_part {
    struct mk_buf heads;
};

/** Signing only after this member, and the new peers of a change, are seated.
 * Also used by core, roster, raft, member, simplex, recovery. */
struct mk_rejoin_part {
    bool sign_wait;           /* the member came with an empty disk, and signs nothing yet */
    uint64_t epoch, until_ns; /* how long the new peers of that epoch are waited for */
    uint64_t lsn;             /* of the fact that no more Seats are sealed */
    struct mk_store_wait wait;
};

/** What drivers wait for to be sealed. It outlasts a removal.
 * Also used by upkeep. */
struct mk_sightings_part {
    uint64_t histories; /* how often the applied state was replaced by another */
    uint64_t awaited;   /* the lowest index that a driver waits for, if is_awaited */
    bool is_awaited;
};

/** Who has signed what this member has. */
struct mk_signers_part {
    struct mk_ledger *ledgers; /* NULL until the first use */
};

/** Commits that wait for a certificate. */
struct mk_overdue_part {
    struct mk_waiting *surfaces;
    uint64_t unmarked_ns; /* when the first entry after the last mark was applied; 0: none was */
    uint64_t mark_epoch, mark_index; /* the first mark that a leader set in the newest epoch */
};

#endif
