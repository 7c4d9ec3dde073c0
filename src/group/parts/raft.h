/* raft.h - the data of ../raft. parts.h says who may use it. */
#ifndef GROUP_PARTS_RAFT_H
#define GROUP_PARTS_RAFT_H

#include "group/parts/limits.h"

struct mk_consensus;
struct mk_order_input;
struct mk_prepared;

/** The leader's work on a roster change before it is logged. */
struct mk_prepare_part {
    struct mk_prepared *change; /* NULL: none */
};

/** The wait for the switch to Simplex. */
struct mk_switching_part {
    uint64_t due_ns;   /* 0: the committee cannot switch now */
    uint64_t seen_ns;  /* the last turn, if the state and the members' protocols allowed it then */
    uint64_t open_ns;  /* for how long they have, in all */
    uint64_t leader;   /* the last one's Raft id */
    uint64_t led_ns;   /* its part of open_ns */
    uint64_t again_ns; /* of the next look, and of the next complaint */
};

/** The leader's steps towards the configuration that the seats ask for. */
struct mk_voters_part {
    uint64_t seat_ns; /* when the last seat was proposed */
    uint64_t step_ns; /* when to look again */
};

/** Who votes, as it was last told to core/course.c. */
struct mk_voter_news_part {
    void *places;
    unsigned n_places;
    uint64_t index; /* of the configuration that was looked at */
};

/** Whether this member has what the leader has committed. */
struct mk_catch_up_part {
    uint64_t goal, goal_ns; /* the leader's commit index at that time; 0: not known */
    bool reached;           /* under the present leader, and on its present link */
    bool ever_reached;
    uint64_t lead_term, lead_commit; /* the commit index when it was first ready in that term */
};

/** Consensus, and its effects that are under way. */
struct mk_drive_part {
    struct mk_consensus *raft; /* NULL until the member is founded */
    unsigned role;             /* enum mk_consensus_role */
    bool muted; /* it leads an epoch that has ended, so consensus was told that nobody is linked */
    uint64_t leader; /* Raft id; 0: not known */
    uint64_t deadline_ms;
    uint64_t meta_lsn;   /* of the last term and vote */
    struct mk_list held; /* messages that wait for meta_lsn */
    struct mk_store_wait held_wait;
    bool held_waiting;
    struct mk_list persists;
    uint64_t persisted_ns;            /* when entries last became durable here */
    uint64_t n_certificates;          /* of which consensus was told */
    bool busy;                        /* something was written or sent in this turn */
    uint64_t nudge_ns;                /* tell followers of the commit then; 0: no need */
    uint64_t told_term, committed_ns; /* of the last commit, as the leader */
    uint64_t n_forgot;                /* how often a follower had lost what it acknowledged */
    struct mk_buf scratch;
};

/** Its place among the process's groups that stand for election. */
struct mk_candidacy_part {
    struct mk_list node; /* in line, when it waits */
    bool waits, stands;
    bool tried; /* since it became a candidate */
    bool awake; /* counted so */
    uint64_t since_ns;
    uint64_t late_for, until_ms; /* the timer that was seen late, and what it is given */
};

/** Resting while idle. */
struct mk_quiet_part {
    bool resting;
    uint64_t ask_ns; /* when to ask whether all are idle */
};

/** At which entries heads are signed. */
struct mk_marks_part {
    unsigned unmarked;  /* entries proposed since the last mark */
    uint64_t due_ns;    /* they get one then */
    uint64_t latest_ns; /* further batches put that off, but not beyond this */
    bool queued;        /* an entry that is only a mark waits to be proposed */
    uint64_t again_ns;  /* one was refused: no other before */
    uint64_t paced_ns;  /* over a long path: no mark before */
    unsigned interest;  /* how many wait here for certificates of any surface */
    uint64_t interest_ns;
    bool interest_told; /* the others know that somebody does, or did a moment ago */
};

/** Where the lead should be. */
struct mk_placement_part {
    uint64_t look_ns; /* when a leader next compares round trips */
    uint64_t hold_ns; /* the lead stays where it is until then */
    uint64_t commit;  /* at the last look: a successor must have that much */
    bool far;         /* from a majority, at the last look */
};

/** Commands that a leader has not proposed yet. */
struct mk_commands_part {
    struct mk_list queue; /* of struct mk_order_input */
    bool has_proposed;    /* a command, since this process started */
};

/** What a leader proposes. */
struct mk_batch_part {
    struct mk_list extras; /* the group's own entries, for the next batch */
    uint64_t last;         /* last index of the batch that our disk has not got yet; 0: none */
};

/** Linearizable reads. */
struct mk_reads_part {
    uint64_t n_leased; /* answered under a lease */
};

/** The last batch, for which the next one may wait. */
struct mk_gather_part {
    unsigned size;
    unsigned expected;                  /* its writers, and those that waited for its end */
    uint64_t proposed_ns, certified_ns; /* 0: it is not certified yet */
    uint64_t held_ns;                   /* until when the next one gathers; 0: it does not */
};

/** A leader that passes this member over. */
struct mk_neglect_part {
    uint64_t applied; /* the cost of all entries that were applied here */
};

/** Comparing this member's disk with the others', while it leads. */
struct mk_slow_disk_part {
    uint64_t compared_ns, next_ns;
    uint64_t commit;    /* at the last comparison: a successor must have that much */
    unsigned streak;    /* comparisons in a row in which a quorum was much faster */
    unsigned doublings; /* of the streak that is needed */
    bool handing_over;
    uint64_t handed_ns;
    uint64_t yielded_ns;   /* when it last handed over because its disk hangs */
    uint64_t slow_sync_ns; /* the sync time then; 0: the disk has recovered */
};

/** Overdue writes, and the leader that was replaced for one. */
struct mk_censorship_part {
    unsigned n_tracked;
    uint64_t next_ns; /* this member announces no other overdue write before */
    bool bars;
    struct mk_peer barred;
    uint64_t until_ns;      /* when the bar and the doublings end */
    uint64_t leaderless_ns; /* when the bar ends unless another member leads; 0: one does */
    unsigned doublings;     /* of the patience with a leader */
};

/** Limits on unsealed data. */
struct mk_intake_part {
    uint64_t room;    /* bytes of entries that may come before the log is counted again */
    uint64_t exempt;  /* the last entry that was applied under trust = "all" */
    uint64_t senders; /* slots of the members that sent entries to a full log, as bits */
    uint64_t ask_ns, warn_ns;
    uint64_t large_ns; /* when a large message with entries last came */
    bool refused_snapshot;
};

/** Bringing the log to rest before a roster change. */
struct mk_settle_part {
    uint64_t until_ns, span_ns; /* commands wait until then, and for so long */
    uint64_t check;             /* the index of the Check that was proposed for it */
    uint64_t last;              /* the end of the log when a Propose was allowed */
};

/** The stored commit index, and a leader that contradicts it. */
struct mk_rollback_part {
    uint64_t stored, stored_ns, lsn; /* the commit index that was stored last */
    uint64_t entry;                  /* that a leader lacks, so that this member stops; 0: none */
    uint64_t ignored;                /* the same, where a minority may lie and it goes on */
    uint64_t outdated;               /* the same, of a leader whose epoch has ended */
    struct mk_peer leader;
    struct mk_store_wait wait;
};

#endif
