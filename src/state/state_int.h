/* state_int.h - what the files of the state share.
 *
 * state.c  entries and time      machine.c  what a machine calls during apply
 * image.c  snapshot and hash     filling.c, restore.c  from a snapshot to a state
 * rosters.c  seats and epochs */
#ifndef STATE_STATE_INT_H
#define STATE_STATE_INT_H

#include "base/assert.h"
#include "state/access.h"
#include "state/admissions.h"
#include "state/carry.h"
#include "state/handover.h"
#include "state/retirement.h"
#include "state/runs_int.h"
#include "state/slices.h"
#include "state/state.h"
#include "state/statements_int.h"

#include <mosaik/evidence.h>

/** Appends an error to s->outcome. Sessions and receipts replicate that, so it has the cause only
 * from MK_PROTOCOL_CAUSES on. */
void mk_state_put_refusal(struct mk_state *s, int err, const char *rule, struct mk_cause_tag tag);

/** One command being applied. */
struct mk_apply {
    struct mk_state *s;
    uint64_t index;
    const struct mk_peer *sender; /* NULL from the group itself */
    uint64_t session, number;     /* of its command */
    struct mk_buf refs;           /* pc of each CommitRef */
    size_t n_refs;
    struct mk_buf answer;
    struct mk_arena arena; /* the machine's, for one call */
    bool mutated, refused;
    char rule[MK_RULE_MAX];
    struct mk_cause_tag cause; /* of `rule` */
    uint64_t changed;
    const struct mk_resolved *evidence; /* of a command that came with some */
    size_t n_evidence;
    struct mk_cited *cited; /* room for MK_EVIDENCE_MAX, or NULL */
    unsigned n_cited;
};

/** What a group has only where a minority may lie (writes.c). */
struct mk_writes {
    struct mk_surfaces receipts; /* one stream */
    struct mk_admissions admissions;
    uint64_t n_batched;      /* commands that were not the first of their entry */
    struct mk_arena applied; /* what mk_applied.commands points into */
    struct mk_buf scratch;
};

/** slices.c */
struct mk_sliced {
    struct mk_fiber *fiber; /* of a suspended entry or query; or NULL */
    bool is_partial;
    uint16_t revision; /* before the entry */
    struct mk_buf entry;
    struct mk_applied applied;
};

struct mk_state {
    struct mk_id deployment, stable_id;
    struct mk_machine *machine;
    const struct mk_machine *adopter; /* whose code its snapshot names (adoption.h); else NULL */
    struct mk_arena rosters;          /* what roster and founding point into */
    struct mk_roster first, roster;
    struct mk_trust trust; /* of the present epoch */
    uint64_t raised;       /* the epoch from which a change raised the quorum; 0: none did */
    struct mk_id log;      /* points.c */
    bool founded;
    struct mk_founding founding;
    struct mk_buf founding_pc; /* its bytes, borrowed by founding */
    uint64_t index;
    uint16_t level, newest;        /* the protocol it works at, and the newest that we know */
    struct mk_fault beyond;        /* what mk_applied.beyond points to */
    bool halted, wants_compaction; /* requests.c */
    char rule[MK_RULE_NAME_MAX];   /* likewise */
    bool only_replays, untrusted_log;
    bool is_trial; /* a Revise entry needs no approvals (mk_state_begin_trial()) */
    uint64_t time_ms;
    struct mk_retention retain;
    uint64_t last_ms[MK_ROSTER_MAX]; /* in roster order */
    struct mk_buf corrections;       /* readings.c */
    struct mk_buf room_votes;        /* headroom.c */
    struct mk_buf capacities;        /* capacity.c */
    uint64_t machine_bytes;          /* room.c; not replicated */
    uint64_t room_refusals;          /* not replicated */
    /* rosters.c */
    uint64_t seats[MK_ROSTER_MAX]; /* Raft ids, in roster order; 0: none yet */
    bool changing;                 /* the change to roster is not certified yet: */
    struct mk_roster before;
    struct mk_roster_change draft;    /* without signatures */
    struct mk_roster_change *changes; /* from the first epoch's successor on */
    size_t n_changes;
    uint64_t membership_index; /* of the last entry that changed seats or roster */
    struct mk_handover *handovers;
    size_t n_handovers;
    struct mk_arena handovers_mem;
    struct mk_access access;
    struct mk_retirement retirement;
    struct mk_ancestry ancestry;
    struct mk_surfaces surfaces;
    struct mk_sessions sessions;
    struct mk_writes writes;
    struct mk_id entropy; /* closing.h; zero: it has none */
    struct mk_tally tally;
    struct mk_stated statements;
    struct mk_local_runs runs;
    struct mk_sliced sliced;
    struct mk_buf outcome; /* of the last command */
    struct mk_apply apply; /* its buffers are used again and again */
};

/** May an entry or a query begin? */
static inline bool mk_state_is_idle(const struct mk_state *s)
{
    return s->sliced.fiber == NULL && !s->sliced.is_partial;
}

/** Makes a ready for the next command. */
void mk_apply_begin(struct mk_apply *a, struct mk_state *s, uint64_t index,
                    const struct mk_peer *sender);
/** Names the surface's last commit in the outcome. */
void mk_apply_note_commit(struct mk_apply *a, unsigned surface);
/** Takes a Founding's bytes as the state's. MK_EMALFORMED; MK_EINVALID: not this component's. */
int mk_state_found(struct mk_state *s, struct mk_bytes founding);

/** Is that sender neither a writer (access.h) nor a member? */
bool mk_state_bars(const struct mk_state *s, const struct mk_peer *sender);
/** Lets the machine apply a command, and leaves its outcome in s->outcome. */
void mk_state_run(struct mk_state *s, const struct mk_execute *x, struct mk_applied *ret);

/* writes.c, admissions.c */
void mk_writes_init(struct mk_state *s);
void mk_writes_done(struct mk_state *s);
/** Where the surfaces stood before a command or an entry. */
struct mk_indexes {
    uint64_t v[MK_SURFACES_MAX];
};
void mk_writes_note_indexes(const struct mk_state *s, struct mk_indexes *ret);
/** Leaves the receipt of the commits since then, unless they are no more than `named`. */
void mk_writes_vouch(struct mk_state *s, const struct mk_indexes *before, size_t named,
                     bool of_command);
void mk_apply_write(struct mk_state *s, const struct mk_signed_write *w, struct mk_applied *ret);
void mk_apply_admit(struct mk_state *s, const struct mk_admit *x, struct mk_applied *ret);
/** Nothing, unless a minority may lie. The trust and the sessions must be restored first. */
void mk_writes_snapshot(const struct mk_state *s, struct mk_buf *out);
[[nodiscard]] bool mk_writes_restore(struct mk_state *s, struct mk_reader *in);

/* rosters.c */
/** The place of a peer in a roster, or -1. */
int mk_roster_slot(const struct mk_roster *r, const struct mk_peer *peer);
void mk_rosters_init(struct mk_state *s, const struct mk_roster *first);
void mk_rosters_done(struct mk_state *s);
void mk_rosters_reset(struct mk_state *s);   /* to the first roster */
void mk_rosters_founded(struct mk_state *s); /* the genesis was applied */
/** Its revision is not in force. An older build lacks it, so nothing may depend on it. */
bool mk_state_is_dormant(const struct mk_state *s, unsigned surface);
/** The refusal of `what` where mk_state_authorises() is false. */
int mk_state_unauthorised(const struct mk_state *s, const char *what, struct mk_fault *reterr);
[[nodiscard]] bool mk_seat_is_signed(const struct mk_signed_seat *x,
                                     const struct mk_id *deployment);
/** Applies a Seat, or a SignedSeat with a good signature, to these seats of s's roster. false: it
 * is refused. */
bool mk_seats_take(uint64_t *seats, const struct mk_state *s, enum mk_logged_tag kind,
                   const struct mk_seat *x);
void mk_apply_seat(struct mk_state *s, const struct mk_seat *x, struct mk_applied *ret);
void mk_apply_signed_seat(struct mk_state *s, const struct mk_signed_seat *x,
                          struct mk_applied *ret);
/** The present entry ends the epoch. */
void mk_rosters_begin(struct mk_state *s, const struct mk_roster *next, enum mk_trust_rule takes);
void mk_rosters_add_head(struct mk_state *s, struct mk_head head); /* to that change */
void mk_apply_propose(struct mk_state *s, const struct mk_proposal *p, struct mk_applied *ret);
void mk_apply_changed(struct mk_state *s, const struct mk_roster_change *c, struct mk_applied *ret);
/** Seats, epochs and the peers' clocks as bytes, and back. MK_EMALFORMED. */
void mk_rosters_snapshot(const struct mk_state *s, struct mk_buf *out);
[[nodiscard]] int mk_rosters_restore(struct mk_state *s, struct mk_reader *in);
void mk_rosters_skip(struct mk_reader *in);

/* points.c */
/** Adds the entry at s->index to the log hash; NULL: one of consensus' own. */
void mk_points_chain(struct mk_state *s, const struct mk_bytes *entry);
/** A Propose was applied and chained: its point joins the heads of the change. */
void mk_points_end_epoch(struct mk_state *s);
/** The change under way, as snapshots and the state hash have it. */
void mk_points_put_draft(const struct mk_state *s, struct mk_buf *out);
/** Puts back what mk_points_put_draft() left out. */
void mk_points_complete(struct mk_state *s);

#endif
