/* roster.h - the data of ../roster. parts.h says who may use it. */
#ifndef GROUP_PARTS_ROSTER_H
#define GROUP_PARTS_ROSTER_H

#include "group/parts/limits.h"

/** This disk's identity, and the Founding.
 * Also used by core, certificates, admin, skips, recovery, raft, transport, member, simplex. */
struct mk_found_part {
    uint64_t raft_id;
    bool named;        /* the Raft id is durable: it may be named on links */
    bool undecided;    /* it may still take its reserved seat, and names Raft id 0 until then */
    bool known;        /* the Founding is durable here, or being made so */
    bool is_new;       /* this process has begun the log with the Founding, instead of joining */
    bool is_beginning; /* this disk has, and the log has yet to reach the rules that it knows */
    struct mk_founding founding;
    struct mk_id offer; /* unless known: the hash of that, which waits for a quorum; ZERO: none */
    struct mk_arena mem;
    struct mk_store_wait wait;
};

/** Founding with a quorum. */
struct mk_reserved_part {
    uint64_t begin_ns; /* when it stops waiting for the rest; 0: no quorum is there */
};

/** Whether a peer may take its reserved seat. */
enum mk_seat_answer { MK_SEAT_UNANSWERED, MK_SEAT_AGREED, MK_SEAT_REFUSED };

/** Rosters and seats.
 * Also used by all. */
struct mk_reseat_part {
    struct mk_roster roster; /* the one that is applied */
    struct mk_roster ahead;  /* the newest that is known, while it is newer than that */
    struct mk_arena ahead_mem;
    uint64_t notable; /* the last applied entry that others wait for */
    uint64_t said;    /* the last one that they were told of */
    struct mk_store_wait notable_wait;
    bool notable_waiting;
};

/** Conversations about the chain of rosters.
 * Also used by member. */
struct mk_lineage_part {
    struct mk_list showings;
    unsigned n_showings[2]; /* theirs, ours */
    char disowned[208];     /* rosters that were refused last: by whom, and why */
};

/** Verified roster changes that are not applied here yet.
 * Also used by core, raft, member, recovery. */
struct mk_ended_part {
    struct mk_roster_changes changes; /* the oldest first */
    struct mk_arena mem;
    uint64_t missing; /* the epoch of the oldest that the log lacks too; 0: it lacks none */
};

/** The change that moved the committee from Raft to Simplex.
 * Also used by all. */
struct mk_switched_part {
    const struct mk_switched *proof; /* NULL: none is known */
    struct mk_arena mem;
};

/** Setting the log aside. It outlasts mk_group_reopen().
 * Also used by skips, upkeep, member. */
struct mk_diverged_part {
    struct mk_buf empty_state; /* a snapshot from before the first entry */
    char why[64];              /* the log is to be set aside; "": it is not */
    uint64_t epoch;            /* the newest that was known when it last was; 0: it never was */
    char warning[MK_REASON_MAX];
    uint64_t warning_until_ns;
};

/** Signing a change of the roster.
 * Also used by raft. */
struct mk_epoch_part {
    uint64_t vouched; /* epoch of the change that we signed */
    uint64_t change_ns;
    uint64_t awaited, await_ns; /* the epoch whose new peers the leader waits for, and until when */
};

/** Peers that copy the log without a vote.
 * Also used by core, raft. */
struct mk_standby_part {
    struct mk_peer v[MK_ROSTER_MAX];
    size_t n;
};

#endif
