/* requests.h - the data of ../requests. parts.h says who may use it. */
#ifndef GROUP_PARTS_REQUESTS_H
#define GROUP_PARTS_REQUESTS_H

#include "group/parts/limits.h"

struct mk_query;
struct mk_throttle;

/** Commands that are not answered yet.
 * Also used by replication, raft, simplex, member, upkeep. */
struct mk_pending_part {
    struct mk_table table;
    struct mk_list all; /* by arrival */
    size_t bytes;
    uint64_t old_ns;
    uint64_t n_answered;
    unsigned n_held; /* whose answers wait */
    bool reroute;
    bool awaits_consent; /* some do, and later ones must not overtake them */
};

/** Clients' commands that wait for their turn. */
struct mk_throttle_part {
    struct mk_throttle *active; /* NULL until an author's rule is to run */
};

/** Why members have stopped commands. */
struct mk_limits_part {
    struct mk_buf reports; /* the oldest first */
};

/** Writers that the members are being asked about. */
struct mk_admit_part {
    struct mk_list rounds;
};

/** How far the map of the clause InMap has been searched for removals. */
struct mk_removed_keys_part {
    uint64_t map_index;
};

/** Conversations with clients.
 * Also used by transport, member. */
struct mk_exec_part {
    struct mk_list clients;
    struct mk_list dead_clients;
    unsigned n_clients;
    uint64_t expires_ms;  /* the first admission to expire */
    uint64_t barriers_ns; /* the rate limit of all readers (barriers.c) */
};

/** Clients' commands that wait for certificates.
 * Also used by core, raft, simplex, member. */
struct mk_proving_part {
    struct mk_list waiters;
    unsigned n;
    uint64_t say_ns; /* when they are next told that they wait */
    uint64_t rounds; /* of answers, so far */
};

/** Answers to direct writes that wait for this member's signature. */
struct mk_direct_part {
    struct mk_list answers;
    size_t bytes;
};

/** One client's paced queries that could run now. Lanes take turns. */
struct mk_query_lane {
    struct mk_list node, queries; /* only while n > 0 */
    unsigned n;
};

/** When an author's queries may run. */
struct mk_pacing_part {
    uint64_t pause_ns, rest_ns; /* when they end */
    uint64_t suspect, closed;   /* rules, as bits */
    struct mk_peer culprit;     /* of the last slow query, */
    uint64_t culprit_ns;        /* who waits so much longer */
    uint64_t repeatable;        /* its arguments, if it may run once more during the rest */
    uint64_t *quick;            /* fingerprints of quick queries; NULL: none yet */
    uint64_t told_ns;           /* when the others were told that queries run here; 0: none do */
    uint64_t risky_ns;          /* until then, a query may be one that has ended another member */
    struct mk_timer idle;
};

/** Reads that are not answered yet.
 * Also used by replication, raft, member, simplex. */
struct mk_query_part {
    struct mk_list all;
    unsigned n;
    uint64_t due_ns;
    size_t held_bytes; /* of answers that wait for agreed results */
};

/** Queries that run again at later entries. */
struct mk_polled_part {
    struct mk_list following;
    unsigned n_following;          /* also those that have not reached their index */
    uint64_t marked_at;            /* the last marked entry */
    uint64_t seen_at, rest_ns;     /* the log rests if it is still at that entry then */
    uint64_t forked_at, forked_ns; /* of the last read transaction */
    uint64_t hold_ns;              /* until when the log waits for paced ones; 0: it does not */
    uint64_t debt_ns;              /* when time has paid for the waits so far */
};

/** Read transactions that wait for a change. */
struct mk_awaiting_part {
    struct mk_list all;
    uint64_t due_ns;
    uint64_t versions;   /* the sum of those of all surfaces, */
    uint64_t changed_at; /* and the entry at which it was first seen */
};

/** Paced queries that are ready or running.
 * Also used by member. */
struct mk_lanes_part {
    struct mk_list ready; /* lanes that are not empty */
    struct mk_query_lane members_lane, driver_lane;
    struct mk_query *begun; /* it runs when the timer ends; or NULL */
    struct mk_timer timer;
    struct mk_kept_outcome { /* of the last slow query, whose client may have lost its link */
        struct mk_peer sender;
        uint64_t id, arguments;
        struct mk_buf outcome; /* empty: none */
        bool is_vouch;         /* it is a poll's pc(Vouch) */
    } kept;
};

#endif
