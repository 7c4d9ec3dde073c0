/* skips.h - the data of ../skips. parts.h says who may use it. */
#ifndef GROUP_PARTS_SKIPS_H
#define GROUP_PARTS_SKIPS_H

#include "group/parts/limits.h"

/** This member's vote to skip an input.
 * Also used by core, replication, raft, member. */
struct mk_doubts_part {
    struct mk_skip_ballot ballot; /* the last that it has signed; all zero: none */
    bool open;                    /* that may still count */
    uint64_t ended_at;            /* the entry from which on it does not; 0: none is applied */
    uint64_t lsn;                 /* of the fact */
    struct mk_store_wait wait;
    uint64_t signed_ns, send_ns;
    struct mk_run_place place; /* the first doubt, unless since_ns is 0 */
    uint64_t since_ns, ask_ns;
    uint64_t seen;        /* the last entry that the state was shown ahead */
    uint64_t unseated_at; /* the last entry in doubt at which this disk had no seat */
    uint64_t final_at;    /* the last decision that is known to be final */
    bool blocked;         /* the next entry is a roster change */
    bool lags;            /* the first doubt will not be skipped, and the next attempt must wait */
};

/** Questions about an abandoned run.
 * Also used by core. */
struct mk_stances_part {
    struct mk_run_stance asked;
    uint64_t asked_ns;
    uint64_t started_with; /* the end of the log when this process opened it */
    uint64_t promised;     /* it shows nothing until the results up to there are agreed */
    bool withheld;         /* in the last turn */
};

/** Applying the log again.
 * Also used by core. */
struct mk_rewind_part {
    uint64_t from, until; /* the snapshot's index, and where the state was */
};

/** Snapshots for a member that has the whole log. */
struct mk_bypass_part {
    uint64_t ask_ns, take_ns; /* not before */
    unsigned asked;           /* the slot of the last one */
    uint64_t fetched;         /* the index of the last */
};

#endif
