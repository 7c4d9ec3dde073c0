/* order.h - how a member gets inputs into the committee's log, and entries out of it.
 *
 *   input --submit--> the ordering --commits--> entries, the same on every member --> apply.c
 *
 * This is all that the rest of a member knows of the protocol that orders the log. raft/ and
 * simplex/ implement it. An ordering may lose an input, or log it twice. So whoever submits one
 * repeats it until the state shows its effect, and the state refuses any repeat that would have an
 * effect.
 *
 * The ordering publishes a few values in g->order (parts/order.h), such as whether it is open and
 * the committed index. It is a higher layer than most of a member, so it answers by plain calls. */
#ifndef GROUP_CORE_ORDER_H
#define GROUP_CORE_ORDER_H

#include "base/blob.h"
#include "group/parts/parts.h"

struct mk_filling;
struct mk_forced;
struct mk_query;

/* --- inputs and entries ----------------------------------------------------------------------- */

/** An entry of the log; lent until the ordering is next given anything. */
struct mk_order_entry {
    bool exists;           /* else it is not here yet, or only in a snapshot */
    bool is_input;         /* else it is the ordering's own, and the state skips it */
    struct mk_bytes bytes; /* of an input: the frame byte, and pc(Logged) */
    uint64_t branch;       /* honest logs that agree in this at one index are equal up to there */
};

/** Is it an input of that kind? */
static inline bool mk_order_entry_is(struct mk_order_entry e, enum mk_logged_tag kind)
{
    return e.is_input && e.bytes.n >= 2 && e.bytes.p[1] == kind;
}

/** What the entry adds to the hash of the log. */
struct mk_id mk_order_entry_hash(struct mk_order_entry e);

/** Submits an input that nobody waits for; e is copied. The results are those of `submit`. */
int mk_order_submit(struct mk_group *g, const struct mk_logged *e, struct mk_fault *reterr);
/** The same with the caller's own `in`, about which it can then ask `is_lost`. */
int mk_order_submit_as(struct mk_group *g, struct mk_order_input *in, const struct mk_logged *e,
                       struct mk_fault *reterr);
/** The frame byte and pc(e); given. */
struct mk_blob *mk_input_encode(const struct mk_logged *e);

/* --- snapshots -------------------------------------------------------------------------------- */

struct mk_order_snapshot {
    uint64_t index;
    struct mk_snap_info info; /* of its file, once that is known */
    struct mk_buf position;   /* the ordering's own state at that index; the member frees it */
    uint64_t branch;
    unsigned trailing;                 /* entries that stay below one of our own */
    uint64_t spare_bytes;              /* more may stay, for a member that is catching up */
    uint64_t lsn;                      /* of the record that makes it the stored one */
    uint64_t from;                     /* the seat of the member that it is fetched from */
    struct mk_member *giver;           /* that member, if known: a liar can name any seat */
    const struct mk_filling *content;  /* of a fetched one */
    const struct mk_log_point *sealed; /* likewise; zeros under trust = "all" */
};

/** Each step may be refused with an error. */
enum mk_snapshot_step {
    /* One of the member's own. */
    MK_SNAPSHOT_BEGUN,   /* sets `position`; refused if the log cannot be cut at `index` */
    MK_SNAPSHOT_WRITTEN, /* makes it the stored one, and sets `lsn`; MK_ESTALE: there is a newer */
    MK_SNAPSHOT_DURABLE, /* drops the entries below it */
    MK_SNAPSHOT_WANTED,  /* sets `index`, `info` and `branch` to those of the stored one */
    /* Another member's. The ordering starts with mk_snap_fetch(), and ends with mk_snap_install().
     */
    MK_SNAPSHOT_OFFERED,   /* may one of that size be fetched? */
    MK_SNAPSHOT_ABANDONED, /* the fetch has failed or paused */
    MK_SNAPSHOT_AWAITED,   /* it can be offered again */
    MK_SNAPSHOT_RECEIVED,  /* does `content` continue this member's history? */
    MK_SNAPSHOT_VERIFIED,  /* it can be installed */
    MK_SNAPSHOT_INSTALLED, /* and that is durable */
};

/* --- status ----------------------------------------------------------------------------------- */

/** Only while the ordering is open. */
enum mk_order_index {
    MK_ORDER_FIRST,     /* the oldest entry that is here */
    MK_ORDER_SNAPSHOT,  /* of the stored snapshot; 0: none */
    MK_ORDER_COMMITTED, /* may be ahead of g->order.committed until the next turn */
    MK_ORDER_FINAL,     /* no entry up to it can be replaced; it may be ahead of COMMITTED */
    MK_ORDER_DURABLE,
    MK_ORDER_LAST,
    MK_ORDER_VOTERS_SET, /* the last entry that changed who takes part */
    MK_ORDER_LAST_TERM,  /* no index: of two logs, the one with the higher value is newer */
    MK_ORDER_VIEW,       /* no index: the present view of Simplex; 0 under Raft */
};

enum mk_order_fact {
    /* Of this member. */
    MK_ORDER_AVAILABLE,   /* the committee can commit, as far as is known here */
    MK_ORDER_READY,       /* an input would leave at once */
    MK_ORDER_TAKES_DUE,   /* it should submit the inputs that every member sees to be due */
    MK_ORDER_HAS_LOG,     /* it votes with a log of its own */
    MK_ORDER_ALONE,       /* its vote alone commits */
    MK_ORDER_CAUGHT_UP,   /* it has applied what the others had committed a moment ago */
    MK_ORDER_WAS_CURRENT, /* that has held at some time since it started */
    MK_ORDER_GETS_LOG,    /* another member sends it new entries */
    MK_ORDER_INHERITED,   /* as the hub, it has applied all that was committed before */
    MK_ORDER_PASSIVE,     /* it only receives entries */
    MK_ORDER_BUSY,        /* it has written or sent something in this turn */
    MK_ORDER_IDLE,        /* the whole committee rests */
    MK_ORDER_SETTLED,     /* exactly the roster votes, and no change is under way */
    MK_ORDER_MARKS_FAST,  /* somebody may wait for certificates, here or elsewhere */
    MK_ORDER_LEADERLESS,  /* the hub neither orders the log nor knows more of it than others */
    /* Of another member. */
    MK_ORDER_TAKES_PART, /* it is sent the log */
    MK_ORDER_NEEDS_SLOT, /* it may take part, although it is not on the roster */
    MK_ORDER_LOST_DISK,  /* it is linked, but not with a disk that votes */
    MK_ORDER_SENDS_SOON, /* a message to it can wait for one of the ordering's */
};

/** The views that a member was to lead, in the chain that this process has finalized. */
struct mk_order_turns {
    uint64_t total, missed;         /* in this epoch */
    unsigned recent, recent_missed; /* of its last ones, since it was last away */
};

/** Has it missed half of its recent turns? Fewer than four may be one slow moment. */
static inline bool mk_order_turns_are_failing(struct mk_order_turns t)
{
    return t.recent_missed >= 4 && 2 * t.recent_missed >= t.recent;
}

struct mk_order_standing {
    const char *place; /* as mk_group_place() */
    struct mk_order_turns turns;
};

/* --- events ----------------------------------------------------------------------------------- */

/** What the ordering is told. It may ignore whatever it does not need. */
struct mk_order_event {
    enum mk_order_event_kind {
        MK_ORDER_LINKED,         /* a link to any peer came up */
        MK_ORDER_MEMBER_UP,      /* `member` has greeted */
        MK_ORDER_MEMBER_FOUNDED, /* it has greeted again, now with a log */
        MK_ORDER_MEMBER_DOWN,    /* its conversation has ended */
        MK_ORDER_MEMBER_WIPED,   /* it is about to be known by another disk */
        MK_ORDER_MEMBER_READS,   /* it needs the committed index at once */
        MK_ORDER_MEMBER_PATH,    /* its link has carried `n` bytes in a round trip */
        MK_ORDER_MEMBER_SENT,    /* a message of `n` bytes has come from it */
        MK_ORDER_MEMBER_SERVED,  /* it was sent `n` bytes of a snapshot */
        MK_ORDER_SEATS,          /* rosters, seats or what members have applied have changed */
        MK_ORDER_EPOCH,          /* the verified `change` ends the newest known epoch */
        MK_ORDER_EPOCH_MISSING,  /* g->ended.missing was computed anew */
        MK_ORDER_RESUMED,        /* a restored member takes part again */
        MK_ORDER_APPLYING,       /* entry `n` is applied next */
        MK_ORDER_APPLIED,        /* the state's last entry is an input, and gave `applied` */
        MK_ORDER_SKIPPED,        /* the state has passed entry `n`, which is no input */
        MK_ORDER_WAITER_CAME,    /* somebody here waits for a certificate */
        MK_ORDER_WAITER_WENT,
        MK_ORDER_CLIENT_LEFT,   /* without its answers */
        MK_ORDER_MARK_WANTED,   /* a mark is needed at entry `n` or later */
        MK_ORDER_STEP_ASIDE,    /* this member lags; those of the slots `n`, as bits, do not */
        MK_ORDER_COMPUTED,      /* rules may have kept the process busy */
        MK_ORDER_LOG_PINNED,    /* the stored entries must be written anew, to free their place */
        MK_ORDER_LOG_DISCARDED, /* all that the member had stored is gone */
    } kind;
    struct mk_member *member;
    uint64_t n;
    const struct mk_roster_change *change;
    const struct mk_applied *applied;
};

/** The points in a member's life (member/group.c) and turn (member/turn.c) at which it works. */
enum mk_order_phase {
    MK_ORDER_CREATE,
    MK_ORDER_LOAD, /* before `open` */
    MK_ORDER_TURN_BEGINS,
    MK_ORDER_TURN_COMMITS, /* sends and stores; before entries are applied */
    MK_ORDER_TURN_APPLIED,
    MK_ORDER_TURN_SIGNED,
    MK_ORDER_TURN_CLOSED, /* in place of those three, while it is closed or must not take part */
    MK_ORDER_TURN_FAILED,
    MK_ORDER_LEAVE,   /* the member is about to close or to reopen */
    MK_ORDER_DESTROY, /* it will not reopen */
};

enum mk_order_start {
    MK_ORDER_FROM_STORE,     /* it stays closed if the member must halt instead */
    MK_ORDER_FROM_BEGINNING, /* the log that `begin` has stored, once that is durable */
    MK_ORDER_FROM_NOTHING,   /* the others will send the log */
};

/* --- the interface ---------------------------------------------------------------------------- */

struct mk_order_ops {
    /** Stores the first log of the committee that g->found names. It starts from the snapshot
     * `first`, whose `lsn` is set, or from the Founding if that is NULL. */
    int (*begin)(struct mk_group *g, struct mk_order_snapshot *first);
    int (*open)(struct mk_group *g, enum mk_order_start start,
                const struct mk_order_snapshot *first, struct mk_fault *reterr);
    void (*close)(struct mk_group *g);

    /** Sends an input on its way; `in` is borrowed while it is QUEUED. 0 does not promise that it
     * is logged. MK_ENOTLEADER: it cannot leave now. A roster change may be refused otherwise. */
    int (*submit)(struct mk_group *g, struct mk_order_input *in, struct mk_fault *reterr);
    /** It is not applied yet: should it be submitted again? The ordering may blame a member. */
    bool (*is_lost)(struct mk_group *g, struct mk_order_input *in);
    /** Begins a linearizable read. The ordering then calls mk_query_readable(), answers it, or
     * leaves it waiting to be begun again (requests/query.h). */
    void (*read)(struct mk_group *g, struct mk_query *q);
    struct mk_order_entry (*entry)(const struct mk_group *g, uint64_t index);
    int (*snapshot)(struct mk_group *g, enum mk_snapshot_step step, struct mk_order_snapshot *s);

    /** Takes part in a verified recovery (recovery/loss.h); the results of mk_group_recover(). */
    int (*recover)(struct mk_group *g, const struct mk_recovery *r, const struct mk_log_end *end,
                   struct mk_fault *reterr);
    /** As mk_group_recovery_progress(), once the log is open. NULL: no proposal recovers it. */
    struct mk_recovery_progress (*recovery_progress)(const struct mk_group *g,
                                                     const struct mk_recovery *r,
                                                     const struct mk_log_end *end);
    /** Answers a verified request of this member's owner (recovery/forced.h). MK_EREFUSED. */
    int (*force)(const struct mk_forced *a, struct mk_fault *reterr);

    /** A message of the ordering's own, or an input from that member. */
    void (*receive)(struct mk_member *m, const struct mk_member_message *msg);
    void (*notify)(struct mk_group *g, const struct mk_order_event *e);
    void (*run)(struct mk_group *g, enum mk_order_phase phase);
    uint64_t (*deadline)(const struct mk_group *g); /* of its next turn, ns; UINT64_MAX: none */

    uint64_t (*index)(const struct mk_group *g, enum mk_order_index which);
    bool (*holds)(struct mk_group *g, enum mk_order_fact fact, const struct mk_member *m);
    /** The member, perhaps this one, that all others must be linked to and that hears from them
     * first. Results and signatures go there without delay. NULL: there is none at present. */
    struct mk_member *(*hub)(struct mk_group *g);
    /** As mk_group_transfer(). asker is the member whose key asks; NULL: the operator or this node.
     * MK_EREFUSED: `to` has lately lost the role by objections, and a member asks. */
    int (*transfer)(struct mk_group *g, const struct mk_peer *to, const struct mk_member *asker);
    /** As mk_host_expect(). Only for an ordering that is LEADERLESS. */
    void (*expect)(struct mk_group *g, unsigned duty, uint64_t step, uint64_t within_ms);
    struct mk_order_standing (*standing)(const struct mk_member *m);
    /** Fills in all but the peer. Only for an ordering that is LEADERLESS. */
    void (*judge)(struct mk_member *m, struct mk_member_health *io);
    /** As the hub: the last entry that m is known to have stored. Otherwise 0. */
    uint64_t (*stored_by)(const struct mk_member *m);
    /** Fills in the ordering's part of the operator's status. */
    void (*describe)(const struct mk_group *g, struct mk_group_status *io);
    /** A warning about this member's disk, or else about the committee's progress; false: none. */
    bool (*warn)(const struct mk_group *g, bool of_disk, char ret[MK_REASON_MAX]);
    /** Asserts what must hold inside the open driver after a turn (member/invariants.c). */
    void (*check_invariants)(const struct mk_group *g);
};

/* --- short forms ------------------------------------------------------------------------------ */

#define MK_ORDER_NOTIFY(g, ...) (g)->ordering->notify((g), &(struct mk_order_event){__VA_ARGS__})

static inline struct mk_order_entry mk_order_entry(const struct mk_group *g, uint64_t index)
{
    return g->ordering->entry(g, index);
}

static inline uint64_t mk_order_index(const struct mk_group *g, enum mk_order_index which)
{
    return g->ordering->index(g, which);
}

static inline bool mk_order_is(const struct mk_group *g, enum mk_order_fact fact)
{
    return g->ordering->holds((struct mk_group *)g, fact, NULL);
}

static inline bool mk_order_member_is(const struct mk_member *m, enum mk_order_fact fact)
{
    return m->g->ordering->holds(m->g, fact, m);
}

static inline bool mk_order_is_hub(struct mk_group *g)
{
    return g->ordering->hub(g) == g->members.v[g->members.self];
}

/** The hub if it is another member; else NULL. */
static inline struct mk_member *mk_order_remote_hub(struct mk_group *g)
{
    return mk_order_is_hub(g) ? NULL : g->ordering->hub(g);
}

/** Has a member that still runs Raft applied the switch to Simplex? It applies nothing more. */
bool mk_order_has_ended(const struct mk_group *g);
/** Could the log be cut at that index? */
bool mk_order_can_cut(struct mk_group *g, uint64_t index);

#endif
