/* parts.h - the data of one member.
 *
 * The part `g->NAME` is written only by NAME.c, and is declared in the header of that file's
 * folder. Another folder may read it only if its comment says so. tools/tidy and tools/check-layers
 * enforce both rules. The one exception is `g->order`, which the files of the ordering write. */
#ifndef GROUP_PARTS_PARTS_H
#define GROUP_PARTS_PARTS_H

#include "base/assert.h"
#include "group/parts/admin.h"
#include "group/parts/certificates.h"
#include "group/parts/core.h"
#include "group/parts/member.h"
#include "group/parts/order.h"
#include "group/parts/past.h"
#include "group/parts/raft.h"
#include "group/parts/recovery.h"
#include "group/parts/replication.h"
#include "group/parts/requests.h"
#include "group/parts/roster.h"
#include "group/parts/skips.h"
#include "group/parts/snapshots.h"
#include "group/parts/transport.h"
#include "group/parts/upkeep.h"
#include "group/readers/serve.h"
#include "state/state.h"

struct mk_carrying;
struct mk_filestore;
struct mk_group_event;
struct mk_order_ops;
struct mk_process;
struct mk_recorder;
struct mk_removal;
struct mk_sx;

/** Another member, or this one, as seen from here. */
struct mk_member {
    struct mk_group *g;
    unsigned i; /* its slot: for ever; roster order at the founding */
    struct mk_peer peer;
    bool remembered; /* we had a slot for it before we opened */
    bool used;       /* else a slot for whom comes next */
    bool in_roster;  /* of the newest roster applied here */
    struct mk_conv *conv;
    struct mk_outbox out;
    struct mk_buf late; /* u32le length and bytes of messages that go with the next one, or then: */
    uint64_t late_ns;   /* 0: there are none */
    size_t unread;      /* bytes of its messages for which it has not had credit again, */
    uint64_t unread_ns; /* because the ordering has put that off until then */
    uint64_t unserved_ns; /* before which it is sent no further old block or chunk */
    bool up;              /* hello seen, admitted: messages flow */
    bool told_up;         /* by mk_group_link_news() */
    bool slow;            /* its messages pile up: to be dropped */
    bool lied;            /* it signed another history: to be dropped */
    bool founded;         /* it says */
    uint16_t newest;      /* protocol that it knows, as its link says */
    uint16_t revisions[MK_MACHINE_LAYERS_MAX]; /* that it knows, of the outermost machine first */
    struct mk_id lacked_code; /* hash of the code that it says is in force, if we lack that */
    unsigned estranged; /* the close code, when it was refused, or refused us, for its version or
                         * for a log that it has lost; else 0 */
    bool given;         /* it was given the Founding on this conversation */
    struct mk_id offer; /* found.c: the hash of the Founding that it has shown us */
    bool refused;       /* by a clause: ours or its */
    bool turned_away;   /* it refused us when we greeted it last */
    bool shown;         /* on this link: it and we know the same roster */
    uint32_t show_ms;   /* doubles */
    uint64_t show_ns;   /* when it is shown the rosters, unless it is up */
    bool rejudge;       /* what is known of its quote changed */
    uint64_t raft_id;   /* that it named on the link; 0: not known */
    uint64_t highest_signed;
    uint64_t epoch;       /* the newest that it knows */
    uint64_t hello_epoch; /* the same, before it was shown any change on this link */
    bool reported;        /* highest_signed, since we opened */
    uint64_t applied;     /* what it says, as this Raft id */
    uint64_t vouch_epoch;
    bool vouch_checked;
    struct mk_signature vouch; /* under the change to vouch_epoch */
    uint64_t expires_ms;       /* of its admission; unix */
    struct mk_arena tickets_mem;
    struct mk_bytes *tickets;
    size_t n_tickets;
    uint64_t retry_ns;
    uint32_t retry_ms;   /* doubles up to MK_REFUSED_RETRY_MS */
    uint64_t advance_ns; /* when its last Advance came */
    uint64_t seen_ms;    /* the reading in its last Advance that was applied */
    unsigned clause;
    char detail[MK_REASON_MAX];
    struct mk_list waiters;   /* answers owed to it */
    struct mk_process *rests; /* quiet.c: the group is quiet with it; NULL: not */
    bool waits;               /* somebody there waits for certificates */
    uint64_t told_commit;     /* drive.c: the last that it was sent without entries */
    uint32_t told_rto_ms;     /* drive.c: what consensus knows of its link */
    uint64_t told_transfer_ns;
    unsigned conflicts_owed; /* conflicts.c: files that it is to be sent, as bits */
    unsigned testimonies;    /* that it has sent since testimony_ns */
    uint64_t testimony_ns;
    struct mk_outbox chunks;  /* snap_give.c: its conversation "snapshot", if it has opened one */
    struct mk_giving *giving; /* snap_give.c; NULL: it is given no snapshot */
    struct mk_heard *heard;   /* seals.c; NULL: it has sent no seal */
    struct mk_position asks_held, asked_held, held; /* rejoin.c: its question, ours, its answer */
    bool sign_wait;       /* rejoin.c: it says that it signs nothing yet */
    uint64_t seat_signed; /* raft/voters.c: the Raft id that it has signed */
    uint64_t ask_seat_ns; /* when it may be asked for that again */
    struct mk_signature seat_signature;
    enum mk_seat_answer seat_told, seat_heard; /* reserved.c: on this conversation */
    bool insists, told_insists; /* insist.c: what it has said there, and what we have */

    struct mk_member_results results; /* results.c */
    struct mk_member_room room;       /* comeback.c */
    struct mk_disk_report report;     /* reports.c: its last one */
    uint64_t report_ns;
    uint8_t stance; /* stances.c: enum mk_stance_kind; ASKS: it has not replied */
    uint64_t stance_ns;
    unsigned unanswered;              /* questions since then */
    uint64_t ballot_ns;               /* doubts.c: no other ballot of it is logged before */
    struct mk_tracked_write *tracked; /* censorship.c: a write that it finds overdue, or NULL */
    struct mk_peer complains_of;
    uint64_t complains_until_ns;
    uint64_t querying_ns; /* pacing.c: when it last said that it runs queries; 0: it runs none */
    uint64_t pausing_ns;  /* ... the end of its pause after a slow one */

    uint32_t consents_from; /* consent.c: the revision that it has named on this conversation */
    bool owes_consent;      /* it has named none yet */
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
    const struct mk_order_ops *ordering;                                  /* core/order.h */
    void (*on_event)(struct mk_group *g, const struct mk_group_event *e); /* core/wake.h */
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
        unsigned election_ms, heartbeat_ms, lease_ms, quiet_ms, switch_ms, uncured;
        uint64_t snapshot_entries;
        unsigned trailing; /* entries that are kept below a snapshot */
        void (*applied)(void *arg, uint64_t index);
        void *applied_arg;
        void (*cited)(void *arg, const struct mk_applied *a);
        void *cited_arg;
    } options;

    struct mk_life_part life;
    struct mk_wake_part wake;
    struct mk_turn_part turn;
    struct mk_hub_part hub;
    struct mk_removal *removal; /* NULL under trust = "all" */
    struct mk_removals_part removals;
    struct mk_rosters_part rosters;
    struct mk_diverged_part diverged;
    struct mk_consent_part consent;
    struct mk_filestore *files;   /* NULL: the machine names no files */
    struct mk_recorder *recorder; /* NULL: it keeps no journal */
    struct mk_carrying *carry;    /* NULL: it neither continues a deployment nor is continued */
    /* mk_group_reopen() begins all of these afresh. */
    struct mk_members_part members;
    struct mk_admission_part admission;
    struct mk_removed_keys_part removed_keys;
    struct mk_found_part found;
    struct mk_reserved_part reserved;
    struct mk_reseat_part reseat;
    struct mk_lineage_part lineage;
    struct mk_ended_part ended;
    struct mk_switched_part switched;
    struct mk_handoff_part handoff;
    struct mk_restored_part restored;
    struct mk_prepare_part prepare;
    struct mk_switching_part switching;
    struct mk_standby_part standby;
    struct mk_order_part order;
    struct mk_sx *simplex; /* NULL: Raft orders the log */
    struct mk_voters_part voters;
    struct mk_voter_news_part voter_news;
    struct mk_notices_part notices;
    struct mk_shown_part shown;
    struct mk_catch_up_part catch_up;
    struct mk_epoch_part epoch;
    struct mk_drive_part drive;
    struct mk_candidacy_part candidacy;
    struct mk_quiet_part quiet;
    struct mk_marks_part marks;
    struct mk_apply_part apply;
    struct mk_stating_part stating;
    struct mk_level_part level;
    struct mk_insist_part insist;
    struct mk_migration_part migration;
    struct mk_operate_part operate;
    struct mk_placement_part placement;
    struct mk_pending_part pending;
    struct mk_batch_part batch;
    struct mk_commands_part commands;
    struct mk_gather_part gather;
    struct mk_reads_part reads;
    struct mk_admit_part admit;
    struct mk_neglect_part neglect;
    struct mk_slow_disk_part slow_disk;
    struct mk_censorship_part censorship;
    struct mk_intake_part intake;
    struct mk_exec_part exec;
    struct mk_proving_part proving;
    struct mk_direct_part direct;
    struct mk_query_part query;
    struct mk_polled_part polled;
    struct mk_awaiting_part awaiting;
    struct mk_lanes_part lanes;
    struct mk_pacing_part pacing;
    struct mk_throttle_part throttle;
    struct mk_limits_part limits;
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
    struct mk_signers_part signers;
    struct mk_revise_part revise;
    struct mk_code_in_force_part code_in_force;
    struct mk_time_part time;
    struct mk_present_part present;
    struct mk_snap_take_part snap_take;
    struct mk_snap_give_part snap_give;
    struct mk_snap_fetch_part snap_fetch;
    struct mk_snap_install_part snap_install;
    struct mk_full_disk_part full_disk;
    struct mk_headroom_part headroom;
    struct mk_capacity_part capacity;
    struct mk_retention_part retention;
    struct mk_comeback_part comeback;
    struct mk_purge_part purge;
    struct mk_mend_part mend;
    struct mk_rollback_part rollback;
    struct mk_probe_part probe;
    struct mk_warning_part warning;
    struct mk_trace_part trace;
    struct mk_course_part course;
};

#endif
