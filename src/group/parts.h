/* parts.h - the data of one member. The part `g->NAME` belongs to NAME.c: every file of the folder
 * may read it, and only that one writes it (tools/tidy checks assignments). */
#ifndef GROUP_PARTS_H
#define GROUP_PARTS_H

#include "collections/seal.h"
#include "consensus/consensus.h"
#include "group/group.h"
#include "group/admin/described.h"
#include "group/transport/hub.h"
#include "group/readers/serve.h"
#include "state/requests.h"
#include "state/table.h"

#include <mosaik/evidence.h>

#define MK_MEMBERS_MAX (2 * MK_ROSTER_MAX + 1) /* slots: a roster, the one before, ourselves */

/** The member's state. */
struct mk_life_part {
    enum mk_group_state state;
    char failure[240]; /* why, once it is MK_GROUP_FAILED */
    bool given_up;     /* no removal can bring it back */
};

/** When the member next works, and who is notified afterwards. */
struct mk_turn_part {
    struct mk_task task;
    struct mk_timer timer;
    uint64_t timer_ns; /* what it is set to */
    struct mk_list watches;
    bool changed; /* the watches have not heard of it yet */
    bool stopped; /* after a failure: the conversations are closed */
};

/** How conversations find this group. */
struct mk_hub_part {
    struct mk_hub *joined; /* NULL: none */
    struct mk_list node;
    struct mk_table_node by_deployment;
    struct mk_hub_door door; /* on the outer net, if members have a net of their own */
};

/** A slot for each peer that matters, this one included. */
struct mk_members_part {
    struct mk_member *v[MK_MEMBERS_MAX];
    unsigned n;
    unsigned self;
    uint64_t forward_ids; /* the last id of a request to another member */
};

/** The latest refusal by each clause. */
struct mk_admission_part {
    struct mk_refusal *refusals; /* room for MK_REFUSALS_MAX; NULL before the first */
    unsigned n_refusals;
};

/** This disk's identity, and the Founding. */
struct mk_found_part {
    uint64_t raft_id;
    bool named;     /* the Raft id is durable: it may be named on links */
    bool undecided; /* it may still take its reserved seat, and names Raft id 0 until then */
    bool known;     /* the Founding is durable here, or being made so */
    bool is_new;    /* this process has begun the log with the Founding, instead of joining */
    bool sign_wait; /* the member came with an empty disk, and signs nothing yet */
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

/** Rosters and seats. */
struct mk_reseat_part {
    struct mk_roster roster; /* the one that is applied */
    struct mk_roster ahead;  /* the newest that is known, while it is newer than that */
    struct mk_arena ahead_mem;
    uint64_t notable; /* the last applied entry that others wait for */
    uint64_t said;    /* the last one that they were told of */
    struct mk_store_wait notable_wait;
    bool notable_waiting;
    uint64_t seat_ns; /* when the last seat was proposed */
    uint64_t step_ns; /* when to look again */
};

/** Conversations about the chain of rosters. */
struct mk_lineage_part {
    struct mk_list showings;
    unsigned n_showings[2]; /* theirs, ours */
    char disowned[208];     /* rosters that were refused last: by whom, and why */
};

/** Verified roster changes that are not applied here yet. */
struct mk_ended_part {
    struct mk_roster_changes changes; /* the oldest first */
    struct mk_arena mem;
    uint64_t missing; /* the epoch of the oldest that the log lacks too; 0: it lacks none */
    bool muted;       /* it leads all the same, and consensus was told that no member is linked */
};

/** A log that comes from a backup. */
struct mk_restored_part {
    uint64_t epoch; /* the newest in that log; 0: it was never restored */
    uint64_t lsn;   /* of that fact */
    bool listens;
    uint64_t until_ns;
    bool mark_is_stale; /* the log that `restore` marked is gone */
};

/** Setting the log aside. It outlasts mk_group_reopen(). */
struct mk_diverged_part {
    struct mk_buf empty_state; /* a snapshot from before the first entry */
    char why[64];              /* the log is to be set aside; "": it is not */
    uint64_t epoch;            /* the newest that was known when it last was; 0: it never was */
    char warning[MK_REASON_MAX];
    uint64_t warning_until_ns;
};

/** The leader's work on a roster change before it is logged. */
struct mk_prepare_part {
    struct mk_prepared *change; /* NULL: none */
};

/** Peers that copy the log without a vote. */
struct mk_standby_part {
    struct mk_peer peers[MK_ROSTER_MAX];
    size_t n;
};

/** Whether this member has what the leader has committed. */
struct mk_catch_up_part {
    uint64_t goal, goal_ns; /* the leader's commit index at that time; 0: not known */
    bool reached;           /* under the present leader, and on its present link */
    bool ever_reached;
};

/** Signing a change of the roster. */
struct mk_epoch_part {
    uint64_t vouched; /* epoch of the change that we signed */
    uint64_t change_ns;
    uint64_t awaited, await_ns; /* the epoch whose new peers the leader waits for, and until when */
};

/** Consensus, and its effects that are under way. */
struct mk_drive_part {
    struct mk_consensus *raft; /* NULL until the member is founded */
    enum mk_consensus_role role;
    uint64_t leader; /* Raft id; 0: not known */
    uint64_t commit;
    uint64_t deadline_ms;
    uint64_t meta_lsn;   /* of the last term and vote */
    struct mk_list held; /* messages that wait for meta_lsn */
    struct mk_store_wait held_wait;
    bool held_waiting;
    struct mk_list persists;
    uint64_t persisted_ns;            /* when entries last became durable here */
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

/** Progress of applying. */
struct mk_apply_part {
    unsigned waited;   /* turns that it has left to consensus */
    bool yielded;      /* its slice is used up; the timer of the next loop turn ends this */
    uint64_t moved_ns; /* when an entry was last applied */
    uint64_t n_executed;
};

/** The group's protocol, and the last check of its state. */
struct mk_level_part {
    uint64_t propose_ns; /* no Level is proposed before */
    struct mk_group_check check;
};

/** Handing over the lead. */
struct mk_operate_part {
    bool ignores_operator; /* mk_hosted_ignore_operator() */
    bool tick_reached;     /* that of a retirement at a tick; not replicated */
    uint64_t yielded_ns;   /* when a leader whose disk hangs last did */
};

/** Where the lead should be. */
struct mk_placement_part {
    uint64_t look_ns; /* when a leader next compares round trips */
    uint64_t hold_ns; /* the lead stays where it is until then */
    uint64_t commit;  /* at the last look: a successor must have that much */
    bool far;         /* from a majority, at the last look */
};

/** Commands that are not answered yet. */
struct mk_pending_part {
    struct mk_table table;
    struct mk_list all;   /* by arrival */
    struct mk_list queue; /* for the next batch */
    size_t bytes;
    uint64_t old_ns;
    uint64_t n_answered;
    unsigned n_held; /* whose answers wait */
    bool reroute;
    bool has_proposed; /* a command, since this process started */
};

/** What a leader proposes. */
struct mk_batch_part {
    struct mk_list extras; /* the group's own entries, for the next batch */
    uint64_t last;         /* last index of the batch that our disk has not got yet; 0: none */
};

/** The last batch, for which the next one may wait. */
struct mk_gather_part {
    unsigned size;
    unsigned expected;                  /* its writers, and those that waited for its end */
    uint64_t proposed_ns, certified_ns; /* 0: it is not certified yet */
    uint64_t held_ns;                   /* until when the next one gathers; 0: it does not */
};

/** Writers that the members are being asked about. */
struct mk_admit_part {
    struct mk_list rounds;
};

/** When something was last given to the leader, and how often it was passed over (neglect.c). */
struct mk_sent {
    uint64_t due_ns, leader, applied;
    unsigned passes;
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
    uint64_t slow_sync_ns; /* the sync time then; 0: the disk has recovered */
    uint64_t busy_ns;      /* when rules last kept the process busy for a second or more */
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
    uint64_t exempt;  /* the last entry that was applied under the default trust */
    uint64_t senders; /* slots of the members that sent entries to a full log, as bits */
    uint64_t ask_ns, warn_ns;
    uint64_t large_ns; /* when a large message with entries last came */
    bool refused_snapshot;
};

/** Conversations with clients. */
struct mk_exec_part {
    struct mk_list clients;
    struct mk_list dead_clients;
    unsigned n_clients;
    uint64_t expires_ms;  /* the first admission to expire */
    uint64_t barriers_ns; /* the rate limit of all readers (barriers.c) */
};

/** Clients' commands that wait for certificates. */
struct mk_proving_part {
    struct mk_list waiters;
    unsigned n;
    uint64_t say_ns; /* when they are next told that they wait */
    uint64_t rounds; /* of answers, so far */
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
    uint64_t *quick;            /* fingerprints of quick queries; NULL: none yet */
    uint64_t told_ns;           /* when the others were told that queries run here; 0: none do */
    uint64_t risky_ns;          /* until then, a query may be one that has ended another member */
    struct mk_timer idle;
};

/** Reads that are not answered yet. */
struct mk_query_part {
    struct mk_list all;
    unsigned n;
    uint64_t due_ns;
    uint64_t n_leased; /* answered under a lease */
    size_t held_bytes; /* of answers that wait for agreed results */
    struct mk_list lanes;
    struct mk_query_lane members_lane, driver_lane;
    struct query *begun; /* it runs when the timer ends; or NULL */
    struct mk_timer timer;
    struct mk_kept_outcome { /* of the last slow query, whose client may have lost its link */
        struct mk_peer sender;
        uint64_t id, arguments;
        struct mk_buf outcome; /* empty: none */
    } kept;
};

/** Signatures and certificates. */
struct mk_heads_part {
    struct mk_surface_heads *surfaces;
    struct mk_timer sign_timer;
    uint64_t marked;    /* surfaces whose heads of the last mark are not computed yet, as bits */
    uint64_t caught_up; /* entries up to it were in the log at the start, or in a snapshot */
    uint64_t highest_signed;
    bool conflicted;
    struct mk_certificate conflict[2];
    struct mk_peers guilty;
    struct mk_arena conflict_mem;
    uint64_t n_certificates;
    uint64_t n_signed;
    uint64_t certified_ms;
};

#define MK_PLACE_TEXT 104u

/** The entries up to `index` in which a rule has run, counted from this member's start. */
struct mk_activity {
    uint64_t index, n_entries;
    uint64_t entry;              /* the last of them */
    char rule[MK_RULE_NAME_MAX]; /* the last that ran in it; may be empty */
};

/** Comparing results with the other members. */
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

/** The results on this member's disk. */
struct mk_recorded_part {
    struct mk_expected own, outvoted;
    struct mk_buf trail;
    uint64_t until;           /* the highest index among them at the start */
    struct mk_activity equal; /* the last at which the replay gave a recorded result */
    bool stops;
    char place[MK_PLACE_TEXT]; /* of the difference for which it stops */
    struct mk_store_wait wait;
};

/** This member's vote to skip an input. */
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
    bool other_code;      /* than that which abandoned the stored runs */
};

/** The entry up to which this member has completed every run that was not skipped. */
struct mk_completed_part {
    uint64_t index, stored;
    uint64_t lsn;
};

/** Questions about an abandoned run, and what this member may have shown of its state. */
struct mk_stances_part {
    struct mk_run_stance asked;
    uint64_t asked_ns;
    uint64_t started_with; /* the end of the log when this process opened it */
    uint64_t shown;        /* the last entry whose state this process may have shown */
    uint64_t shown_skips;  /* how many inputs that state had skipped */
    uint64_t promised;     /* it shows nothing until the results up to there are agreed */
    uint64_t undone;       /* the last entry that it may have shown, and that was then skipped */
    bool withheld;         /* in the last turn */
};

/** Applying the log again. */
struct mk_rewind_part {
    uint64_t from, until; /* the snapshot's index, and where the state was */
};

/** Snapshots for a member that has the whole log. */
struct mk_bypass_part {
    uint64_t ask_ns, take_ns; /* not before */
    unsigned asked;           /* the slot of the last one */
    uint64_t fetched;         /* the index of the last */
};

/** Bringing the log to rest before a roster change. */
struct mk_settle_part {
    uint64_t until_ns, span_ns; /* commands wait until then, and for so long */
    uint64_t check;             /* the index of the Check that was proposed for it */
    uint64_t last;              /* the end of the log when a Propose was allowed */
};

/** Seals, where a minority may lie. */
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

/** Signing a change of the roster only after its new peers are seated. */
struct mk_rejoin_part {
    uint64_t epoch, until_ns; /* how long the new peers of that epoch are waited for */
    uint64_t lsn;             /* of the fact that no more Seats are sealed */
    struct mk_store_wait wait;
};

/** What drivers wait for to be sealed. It outlasts a removal. */
struct mk_sightings_part {
    uint64_t histories; /* how often the applied state was replaced by another */
    uint64_t awaited;   /* the lowest index that a driver waits for, if is_awaited */
    bool is_awaited;
};

/** The trust that is stored, or else the file's. */
struct mk_trusted_part {
    struct mk_trust known; /* as files state it */
    uint64_t raised;       /* the epoch from which two thirds seal; 0: no such change is known */
    struct mk_trust after; /* the trust from that epoch on */
};

/** The state at the last Check, until it is sealed and written. */
struct mk_snap_check_part {
    struct mk_image *image;        /* NULL: none */
    struct mk_sealed_copy *sealed; /* NULL: not yet */
    uint64_t index, frozen_ns;
    unsigned trailing;
    uint64_t ask_ns; /* when to ask for a Check; 0: none is wanted */
};

/** Commits that wait for a certificate. */
struct mk_overdue_part {
    struct mk_waiting *surfaces;
    uint64_t unmarked_ns; /* when the first entry after the last mark was applied; 0: none was */
    uint64_t mark_epoch, mark_index; /* the first mark that a leader set in the newest epoch */
};

/** The others run code that this member lacks (code_in_force.h). */
struct mk_code_in_force_part {
    struct mk_fault lacked; /* empty: they do not */
    uint64_t lead_until_ns; /* while it hands over the lead before it stops; or 0 */
};

/** A pending revision: its failed upgrade, and the delay of this member's first clock reading. */
struct mk_revise_part {
    uint16_t failed; /* the revision whose upgrade this process has abandoned; 0: none */
    bool holds_time;
    uint16_t awaited;       /* the revision for which it does */
    uint64_t held_since_ns; /* when it could first have proposed a reading */
};

/** This member's share in machine time. */
struct mk_time_part {
    struct mk_slewed clock;
    bool linked_once; /* an Advance of this life is applied */
    bool advance_wanted;
    uint64_t advance_ns;             /* when it last proposed one */
    uint64_t first_ms;               /* the first reading that this process proposed */
    uint64_t last_ms;                /* the oldest that may not be applied yet */
    uint64_t machine_ms, machine_ns; /* a machine time, and when it was applied here */
    uint64_t deferred_ns;            /* a due reading waits until then; 0: none does */
    uint64_t lagging_ns; /* since when machine time lags far behind ours; 0: it does not */
    bool held;           /* a Write has waited for it since */
    struct mk_sent sent;
    unsigned readers;
};

/** The member's own snapshots. */
struct mk_snap_take_part {
    struct mk_snapping *running; /* NULL: none is being taken */
    uint64_t index;              /* of the last one */
    uint64_t bytes;              /* its size */
    uint64_t log_bytes;          /* of the entries that were applied since */
    uint64_t apply_ns;           /* that they took */
    uint64_t log_began_ns;       /* when the first of them was applied */
    bool again;                  /* the last one is not to be trusted */
    bool behind;                 /* our entries hold the log's oldest slot */
    bool vacates;                /* the next one keeps no entry below it */
    uint64_t n_taken;
};

struct mk_backoff {
    uint64_t failures; /* in a row */
    uint64_t until_ns; /* no attempt before */
};

/** What a full disk has refused. */
struct mk_full_disk_part {
    struct mk_backoff take, fetch; /* snapshots */
    unsigned seen;                 /* enum mk_disk_room, in the last turn */
};

/** The memory and disk space that are left. */
struct mk_headroom_part {
    struct mk_headroom measured;
    uint64_t due_ns;        /* of the next measurement; 0: there was none */
    uint64_t applied_bytes; /* since the last one */
    uint64_t most_bytes;    /* of the surfaces, since deletes last caused a snapshot */
    bool lacks_memory, lacks_disk;
    bool has_left; /* the other members, since its memory is nearly used up */
    struct mk_submit submit;
    uint64_t vote_ns; /* no vote before */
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

/** Snapshots sent to others. */
struct mk_snap_give_part {
    uint64_t bytes;
};

/** Snapshots received from others. */
struct mk_snap_fetch_part {
    struct mk_fetching *running; /* NULL: none */
    struct mk_installing *installing;
    bool beside;       /* that one is not for consensus */
    bool owes_request; /* the leader waits for us to install what a full disk refused */
    uint64_t n_installed;
    uint64_t bytes;
    uint64_t kept_bytes;
};

/** Damage to what is stored. */
struct mk_mend_part {
    char damage[160]; /* what was found last: file and place */
    uint64_t n_damages;
    uint64_t n_mended;
    uint64_t ask_ns;  /* when to ask again */
    uint64_t asked;   /* requests with a higher id are the present ones */
    uint64_t next_id; /* the Raft id that it takes once the damaged data is removed */
    bool refilling;   /* it began anew, and does not vote yet */
    bool forgot;      /* it lost what it had acknowledged, and is stopping */
    struct mk_store_wait forgot_wait;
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

/** What the operator is warned of. */
struct mk_warning_part {
    char key[MK_REASON_MAX]; /* which key two processes use, and where */
    uint64_t key_until_ns;
    char doubt[MK_REASON_MAX]; /* what a member said or sent that is not believed */
    uint64_t doubt_until_ns;
    char older[MK_REASON_MAX]; /* which node of an older release was last refused a surface */
    uint64_t older_until_ns;
    unsigned told; /* the kind that was last given out as news */
    uint64_t told_ns;
};

/** Tracing of writes. */
struct mk_trace_part {
    struct mk_tracing *active; /* NULL: nobody asked */
};

/** What became of the last changes of the roster. */
struct mk_course_part {
    struct mk_coursing *steps; /* NULL: nothing happened */
    void *places;              /* who votes, as it was told last */
    unsigned n_places;
    uint64_t index; /* of the configuration that was looked at */
};

struct mk_group {
    /* Set by group.c while it opens. */
    struct mk_env *env;
    struct mk_net *net;   /* where members meet */
    struct mk_net *outer; /* where clients and readers come; usually the same */
    struct mk_net_watch net_watch;
    struct mk_witness_watch witness_watch;
    struct mk_store *store;
    struct mk_store_group *disk;
    struct mk_state *st;
    struct mk_sightings_part sightings;
    struct mk_serve *serve;
    struct mk_serve_host serve_host;
    struct mk_arena mem;
    struct mk_id deployment, stable_id, machine_id;
    struct mk_founding plan; /* raft_ids empty */
    const struct mk_key *key;
    struct mk_code code;
    struct mk_acl_composition acl;
    struct mk_gate gate;
    const struct mk_wallet *wallet; /* what we show; own_wallet, or the network's */
    struct mk_wallet own_wallet;
    struct mk_described described;
    bool adopted; /* the log named no machine; ours is recorded there now (written.h) */
    struct {      /* as in struct mk_group_options */
        bool found, join, gathers;
        bool skips; /* the machine's `skips_inputs` */
        unsigned election_ms, heartbeat_ms, lease_ms, quiet_ms, uncured;
        uint64_t snapshot_entries;
        unsigned trailing; /* entries that are kept below a snapshot */
        void (*applied)(void *arg, uint64_t index);
        void *applied_arg;
        void (*cited)(void *arg, const struct mk_applied *a);
        void *cited_arg;
    } options;

    struct mk_life_part life;
    struct mk_turn_part turn;
    struct mk_hub_part hub;
    struct mk_removal *removal; /* NULL under the default trust */
    struct mk_diverged_part diverged;
    struct mk_filestore *files; /* NULL: the machine names no files */
    struct mk_carrying *carry;  /* NULL: it neither continues a deployment nor is continued */
    /* mk_group_reopen() begins all of these afresh. */
    struct mk_members_part members;
    struct mk_admission_part admission;
    struct mk_found_part found;
    struct mk_reserved_part reserved;
    struct mk_reseat_part reseat;
    struct mk_lineage_part lineage;
    struct mk_ended_part ended;
    struct mk_restored_part restored;
    struct mk_prepare_part prepare;
    struct mk_standby_part standby;
    struct mk_catch_up_part catch_up;
    struct mk_epoch_part epoch;
    struct mk_drive_part drive;
    struct mk_candidacy_part candidacy;
    struct mk_quiet_part quiet;
    struct mk_marks_part marks;
    struct mk_apply_part apply;
    struct mk_level_part level;
    struct mk_operate_part operate;
    struct mk_placement_part placement;
    struct mk_pending_part pending;
    struct mk_batch_part batch;
    struct mk_gather_part gather;
    struct mk_admit_part admit;
    struct mk_neglect_part neglect;
    struct mk_slow_disk_part slow_disk;
    struct mk_censorship_part censorship;
    struct mk_intake_part intake;
    struct mk_exec_part exec;
    struct mk_proving_part proving;
    struct mk_query_part query;
    struct mk_pacing_part pacing;
    struct mk_heads_part heads;
    struct mk_results_part results;
    struct mk_recorded_part recorded;
    struct mk_conflicts *conflicts; /* NULL: it has met none */
    struct mk_doubts_part doubts;
    struct mk_completed_part completed;
    struct mk_stances_part stances;
    struct mk_rewind_part rewind;
    struct mk_bypass_part bypass;
    struct mk_settle_part settle;
    struct mk_seals_part seals;
    struct mk_withheld_part withheld;
    struct mk_rejoin_part rejoin;
    struct mk_trusted_part trusted;
    struct mk_snap_check_part snap_check;
    struct mk_overdue_part overdue;
    struct mk_revise_part revise;
    struct mk_code_in_force_part code_in_force;
    struct mk_time_part time;
    struct mk_snap_take_part snap_take;
    struct mk_snap_give_part snap_give;
    struct mk_snap_fetch_part snap_fetch;
    struct mk_full_disk_part full_disk;
    struct mk_headroom_part headroom;
    struct mk_purge_part purge;
    struct mk_mend_part mend;
    struct mk_rollback_part rollback;
    struct mk_warning_part warning;
    struct mk_trace_part trace;
    struct mk_course_part course;
};

#endif
