/* state.h - the frame's replicated state, shared by its files. The driver only reads it.
 *
 *   machine.c  commands and time           members.c   enrolment and dismissal
 *   observe.c  what becomes of a commit    cases.c     open cases, and their end
 *   cards.c    who is attested             snapshot.c  all of it as bytes
 *   vacancies.c  how seats come back      gaps.c      who may pass over commits
 *   runs.c     backlogs of any length      missing.c   what was passed over
 *   carry.c    members that keep their state
 *   losses.c   who may have data dropped     descent.c   which Deployments are followed
 *   late.c     machines that begin to observe with a revision
 *
 * Whatever has a fixed size is a datum, so the codec writes and checks it in snapshots. */
#ifndef ORGANISMS_SPAN_STATE_H
#define ORGANISMS_SPAN_STATE_H

#include "table.h"
#include "span/span.h"

#include <mosaik/trust.h>

#define SPAN_CARDS_MAX 65536u
#define SPAN_BARRED_MAX 4096u
#define SPAN_CASES_ROOM (SPAN_CASES_MAX + SPAN_CASES_MAX / 16) /* with mk_cap_reserve() */

/** Why a member is not heard. Each side lifts only its own bar, and nobody lifts a fork. */
enum span_bar {
    SPAN_LEFT = 1,      /* by the member's operator */
    SPAN_DISMISSED = 2, /* by ours */
    SPAN_FORKED = 4,    /* it certified two histories */
};

/** The last commit that was observed of a surface. */
#define SPAN_CURSOR_TABLE(F, S)                                  \
    F(S, mk_u64, index)                                          \
    F(S, mk_id, commit)    /* zero: it is not known (carry.c) */ \
    F(S, mk_bool, retired) /* it was the marker */
MK_STRUCT_DECLARE(span_cursor, SPAN_CURSOR_TABLE)

/** One deployment of a member. The last few are kept, so a return to one repeats nothing. */
struct span_history {
    struct mk_id deployment;
    struct span_cursor cursors[SPAN_CITED_MAX];
};

#define SPAN_ACTIVITY_TABLE(F, S)                                    \
    F(S, mk_u8, bars)       /* of enum span_bar; 0: it is heard */   \
    F(S, mk_u64, heard)     /* when it last spoke or was enrolled */ \
    F(S, mk_u64, minute_ms) /* when its present minute began */      \
    F(S, mk_u32, sent)      /* commits in that minute */
MK_STRUCT_DECLARE(span_activity, SPAN_ACTIVITY_TABLE)

/** A member with what is known of it. A seat is never removed, but may change hands. */
struct span_seat {
    struct span_member member;
    struct span_activity activity;
    struct mk_deployment record;    /* version 0: none is enrolled yet */
    struct mk_arena arena;          /* the record's */
    struct span_history *histories; /* the present one first */
    size_t n_histories;
    /* A book for each member: one that claims another's deployment id cannot speak for it. */
    struct mk_evidence_book book;
    size_t n_cases; /* open ones in which it has spoken; it follows from them */
};

/** A bar that has outlasted its member's seat. */
#define SPAN_BARRED_TABLE(F, S) \
    F(S, mk_member_id, member)  \
    F(S, mk_u8, bars)
MK_STRUCT_DECLARE(span_barred, SPAN_BARRED_TABLE)

/** A peer's last Skip of a member's surface. */
#define SPAN_GAP_TABLE(F, S)   \
    F(S, mk_member_id, member) \
    F(S, mk_u8, surface)       \
    F(S, mk_peer, peer)        \
    F(S, mk_id, deployment)    \
    F(S, mk_u64, after)        \
    F(S, mk_u64, next)
MK_STRUCT_DECLARE(span_gap, SPAN_GAP_TABLE)

/** A peer would observe a member's commits up to `through`, although that loses data. */
#define SPAN_LOSS_VOTE_TABLE(F, S) \
    F(S, mk_member_id, member)     \
    F(S, mk_u8, surface)           \
    F(S, mk_peer, peer)            \
    F(S, mk_id, deployment)        \
    F(S, mk_u64, through)
MK_STRUCT_DECLARE(span_loss_vote, SPAN_LOSS_VOTE_TABLE)

/* A Run travels as this number followed by pc(Run), since pc(Evidenced) has no room for the largest
 * items. No pc(Evidenced) begins with it, and organisms' unwrapped commands lie above it. */
#define SPAN_RUN_TAG 900000u
/* Stands before each command for the frame of span_machine_new_late(), since a pc(Evidenced) can
 * begin with the number of one of the machine's own commands. */
#define SPAN_LATE_TAG 900001u
#define SPAN_RUN_ITEMS_MAX 1024u
#define SPAN_RUN_LINKS_MAX 2048u
#define SPAN_CHECKPOINT_STEP 1024u

#define SPAN_HEAD_TABLE(F, S)      \
    F(S, mk_roster_changes, chain) \
    F(S, mk_certificate, certificate)
MK_STRUCT_DECLARE(span_head, SPAN_HEAD_TABLE)
MK_OPTION_DECLARE(span_opt_head, span_head)
MK_SEQ_DECLARE(span_items, mk_blob)
MK_SEQ_DECLARE(span_links, mk_id)
/** Consecutive commits of one surface, which end at a certified head or at a checkpoint. */
#define SPAN_RUN_TABLE(F, S)                                                   \
    F(S, mk_member_id, member)                                                 \
    F(S, mk_u8, surface) /* its number among those of the role */              \
    F(S, mk_id, deployment)                                                    \
    F(S, mk_u64, after)       /* the index before the first commit */          \
    F(S, mk_id, before)       /* and its hash */                               \
    F(S, span_items, items)   /* the payloads of the commits to be observed */ \
    F(S, span_links, links)   /* H(payload) of those after them */             \
    F(S, mk_bool, marker)     /* the last of all is a retirement marker */     \
    F(S, span_opt_head, head) /* none: it ends at a checkpoint */
MK_STRUCT_DECLARE(span_run, SPAN_RUN_TABLE)

/** A commit ahead of the cursor that is known to lead to a certified head. */
#define SPAN_CHECKPOINT_TABLE(F, S)                              \
    F(S, mk_member_id, member)                                   \
    F(S, mk_u32, surface)                                        \
    F(S, mk_u64, index) /* a multiple of SPAN_CHECKPOINT_STEP */ \
    F(S, mk_id, deployment)                                      \
    F(S, mk_id, commit)                                          \
    F(S, mk_peers, signers) /* of that head */
MK_STRUCT_DECLARE(span_checkpoint, SPAN_CHECKPOINT_TABLE)

/** Commits that were not observed, and that no operator has accepted yet. */
#define SPAN_MISSING_TABLE(F, S)                                                             \
    F(S, mk_member_id, member)                                                               \
    F(S, mk_u8, surface)                                                                     \
    F(S, mk_bool, replaced) /* the unread end of a deployment, which counts as one commit */ \
    F(S, mk_u8, number)     /* among its surface's */                                        \
    F(S, mk_u64, first)                                                                      \
    F(S, mk_u64, last)                                                                       \
    F(S, mk_u64, count) /* differs from their distance where gaps were merged */
MK_STRUCT_DECLARE(span_missing, SPAN_MISSING_TABLE)

/** A peer's AcceptGaps, while it waits for those of others. */
#define SPAN_CONSENT_TABLE(F, S) \
    F(S, mk_member_id, member)   \
    F(S, mk_peer, peer)          \
    F(S, mk_u64, missing)
MK_STRUCT_DECLARE(span_consent, SPAN_CONSENT_TABLE)

/** A peer's AcceptDeployment, while it waits for those of others. With the peer zero, the last one
 * that took effect. */
#define SPAN_APPROVAL_TABLE(F, S) \
    F(S, mk_member_id, member)    \
    F(S, mk_peer, peer)           \
    F(S, mk_id, record) /* H(pc(Deployment)) */
MK_STRUCT_DECLARE(span_approval, SPAN_APPROVAL_TABLE)

/** A deployment that a verified certificate of a carry names. */
#define SPAN_LINEAGE_TABLE(F, S) \
    F(S, mk_member_id, member)   \
    F(S, mk_id, deployment)      \
    F(S, mk_bool, superseded) /* it has handed its state to a successor */
MK_STRUCT_DECLARE(span_lineage, SPAN_LINEAGE_TABLE)

/** Where a member sits. */
#define SPAN_SEATED_TABLE(F, S) \
    F(S, mk_member_id, member)  \
    F(S, mk_u32, number)
MK_STRUCT_DECLARE(span_seated, SPAN_SEATED_TABLE)

struct span_open_case {
    struct mk_buf key, kept;
    uint64_t opened, due;
    struct mk_b32 spoke; /* a bit for each seat */
};
_Static_assert(SPAN_DEPLOYMENTS_MAX <= 8 * sizeof(struct mk_b32), "a bit for each seat");

#define SPAN_CARD_TABLE(F, S) \
    F(S, mk_peer, peer)       \
    F(S, mk_u64, until_ms)
MK_STRUCT_DECLARE(span_card, SPAN_CARD_TABLE)

#define SPAN_PROGRESS_TABLE(F, S)                                      \
    F(S, mk_u64, now)     /* in the clock's unit */                    \
    F(S, mk_u64, time_ms) /* machine time */                           \
    F(S, mk_u64, wake_ms) /* machine time is kept moving until then */ \
    F(S, span_counts, counts)                                          \
    F(S, mk_u64, lost) /* commits that cursors have passed over */
MK_STRUCT_DECLARE(span_progress, SPAN_PROGRESS_TABLE)

struct span {
    struct mk_machine machine;
    struct mk_machine_ops ops;
    char name[MK_NAME_MAX];
    struct mk_machine *inner;
    struct span_rules rules; /* with the frame's own roles filled in */
    struct span_frame frame;
    bool late;               /* it is part of a machine of span_machine_new_late() */
    size_t n_listed;         /* the first seats are those of the content's members */
    struct coa_table seated; /* of span_seated; it follows from the seats */
    /* What follows is in snapshots. */
    struct span_progress progress;
    struct span_seat *seats;
    size_t n_seats;
    struct span_open_case *by_key[SPAN_CASES_ROOM], *by_due[SPAN_CASES_ROOM];
    size_t n_cases;
    struct coa_table cards;                                   /* of span_card */
    struct coa_table barred;                                  /* of span_barred; from revision 1 */
    struct coa_table gaps;                                    /* of span_gap; from revision 1 */
    struct coa_table checkpoints, missing, consents, lineage; /* from SPAN_REVISION_RUNS */
    struct coa_table losses;                                  /* from SPAN_REVISION_LOSSES */
    struct coa_table approvals;                               /* from SPAN_REVISION_DESCENT */
};

static inline struct span *span_of(const struct mk_machine *m)
{
    return mk_container_of((struct mk_machine *)(uintptr_t)m, struct span, machine);
}

/* clock.c */
/** Moves the clock forward. Patience with the first members begins at its first reading. */
void span_advance(struct span *s, uint64_t now);

/* late.c */
/** The frame of a machine of span_machine_new() or span_machine_new_late(). */
struct span *span_within(const struct mk_machine *m);

/* members.c */
/** How many of a role's surfaces are observed at the machine's present revision. */
unsigned span_role_surfaces(const struct span *s, unsigned role);
struct span_seat *span_seat_add(struct span *s, const struct span_member *m);
/** Gives a new or cleared seat to that member. */
struct span_seat *span_seat_assign(struct span *s, struct span_seat *seat,
                                   const struct span_member *m);
struct span_seat *span_seat_find(const struct span *s, const struct mk_member_id *member);
/** Copies a record into the seat. */
void span_seat_keep(struct span_seat *seat, const struct mk_deployment *record);
/** Who signs its Deployments now. member.operator stays the key under which it was admitted, so a
 * hand-over changes no share and cannot make one operator count as several. */
const struct mk_peer *span_seat_operator(const struct span_seat *seat);
/** What its record states. */
struct mk_trust span_seat_trust(const struct span_seat *seat);
/** Its history of a deployment; NULL: it never enrolled that one. */
struct span_history *span_seat_history(const struct span_seat *seat,
                                       const struct mk_id *deployment);
bool span_seat_retired(const struct span_seat *seat);
bool span_seat_waited_for(const struct span *s, const struct span_seat *seat);
/** "heard", "silent", "retired", "dismissed" or "forked". */
const char *span_seat_state(const struct span *s, const struct span_seat *seat);
/** The name that this organism gives the role. */
const char *span_role_label(const struct span *s, unsigned role);
void span_seat_done(struct span_seat *seat);
void span_seats_clear(struct span *s);
bool span_seat_has_record(const struct span_seat *seat, const struct mk_deployment *r);
/** Checks its version, signature and trust. seat may be NULL. 0, or the result of mk_refuse(). */
[[nodiscard]] int span_check_record(const struct span *s, struct mk_apply *a,
                                    const struct span_enrol *e, const struct span_seat *seat);
/** Enrols a checked record, and forgets the rosters that were verified before. */
void span_seat_replace(struct span *s, struct span_seat *seat, const struct mk_deployment *r);
int span_apply_enrol(struct span *s, struct mk_apply *a, const struct span_enrol *e);
int span_apply_handover(struct span *s, struct mk_apply *a, const struct span_handover *h);
int span_apply_dismiss(struct span *s, struct mk_apply *a, const struct mk_member_id *member);

/* descent.c */
enum span_descent {
    SPAN_DESCENT_NONE,
    SPAN_DESCENT_SAME,  /* it says only what the seat has verified */
    SPAN_DESCENT_HOSTS, /* another deployment, on the verified hosts */
};
/** What its record states, or what its chain of rosters has shown since. */
struct mk_trust span_verified_trust(const struct span_seat *seat);
/** Is it enrolled, and known to have majority trust? */
bool span_has_owners(const struct span_seat *seat);
/** Is that so, and SPAN_REVISION_DESCENT in force? */
bool span_requires_descent(const struct span *s, const struct span_seat *seat);
/** known may be NULL. */
bool span_same_roster(const struct mk_roster *known, const struct mk_roster *r);
/** For a seat that has owners. */
enum span_descent span_descent_of(const struct span *s, const struct span_seat *seat,
                                  const struct mk_deployment *r);
/** May the sender move the seat to r? 0, or the result of mk_refuse(). */
[[nodiscard]] int span_check_descent(const struct span *s, struct mk_apply *a,
                                     const struct span_seat *seat, const struct mk_deployment *r);
/** Has an AcceptDeployment of that member ever taken effect? */
bool span_was_accepted(const struct span *s, const struct span_seat *seat);
void span_approvals_forget(struct span *s, const struct mk_member_id *member);
int span_apply_accept_deployment(struct span *s, struct mk_apply *a, const struct mk_deployment *r);

/* vacancies.c */
/** May the seat go to a new member? */
bool span_seat_vacant(const struct span *s, const struct span_seat *seat);
struct mk_cap span_seats_cap(const struct span *s);
/** Is there room for one more member of this operator? 0, or the result of mk_refuse(). */
int span_seats_admit(const struct span *s, struct mk_apply *a, const struct mk_peer *operator_);
/** A seat for a member that was admitted: a new one, or else a vacant one. */
struct span_seat *span_seat_take(struct span *s, const struct span_member *m);
/** Forgets its oldest deployments beyond SPAN_HISTORIES_MAX. */
void span_seat_trim(struct span *s, struct span_seat *seat);
void span_seat_forget_history(struct span *s, struct span_seat *seat, size_t i);

/* carry.c */
int span_apply_carry(struct span *s, struct mk_apply *a, const struct span_carry *c);
/** NULL: no verified certificate names that deployment. */
const struct span_lineage *span_lineage_of(const struct span *s, const struct span_seat *seat,
                                           const struct mk_id *deployment);
bool span_is_superseded(const struct span *s, const struct span_seat *seat,
                        const struct mk_id *deployment);
/** Might the enrolled deployment have commits that were observed in another one? */
bool span_origin_is_open(const struct span *s, const struct span_seat *seat);
/** Is that so, and does commit `index`, which continues `before`, show that it has a predecessor?
 */
bool span_awaits_carry(const struct span *s, const struct span_seat *seat,
                       const struct mk_id *surface, uint64_t index, const struct mk_id *before);
/** Is it the marker of a carry? That is no commit of the successor, so cursors stay before it. */
bool span_is_carry_marker(const struct span *s, bool marker, struct mk_bytes payload);
bool span_cursor_has_hash(const struct span_cursor *cursor);
#define SPAN_AWAITS_CARRY \
    "its deployment continues another; if this lasts, enrol a Deployment with its first roster"

/* observe.c */
/** How many more of the member's commits may be observed now. The rest must wait. */
size_t span_allowance(const struct span *s, const struct span_seat *seat);
/** Do a certified commit and the last one observed belong to different histories? */
bool span_contradicts(const struct span_cursor *last, const struct mk_exhibit *e);
/** Takes one proven commit of the surface at `cursor`, and counts what became of it.
 * `through` is the last commit that its sender offers with these signers. */
void span_take(struct span *s, struct mk_apply *a, struct span_seat *seat,
               struct span_cursor *cursor, const struct span_datum *d, uint64_t through,
               struct span_counts *counts);
/** Moves the cursor to c, if that lies ahead, and reports a gap before it. A commit without a
 * clock, such as a removal from a map, needs no more than that. */
void span_pass(struct span *s, struct mk_apply *a, const struct span_seat *seat,
               struct span_cursor *cursor, const struct mk_resolved *c);
/** Is it a service whose commits must all be observed? A participant's loss is its own doing. */
bool span_needs_every_commit(const struct span *s, const struct span_seat *seat);
/** What a seat's evidence is verified against; lent from s. */
struct mk_evidence_anchor span_seat_anchor(const struct span *s, const struct span_seat *seat);
/** The stream's item or the map's inserted value, decoded; else NULL. */
const void *span_value_of(const struct mk_resolved *c, struct mk_arena *arena);
/** Adds one command's counts to the totals, and answers with them. */
void span_answer_counts(struct span *s, struct mk_apply *a, const struct span_counts *counts);
int span_apply_observe(struct span *s, struct mk_apply *a, const struct span_pointers *pointers,
                       const struct mk_exhibits *evidence);

/* gaps.c */
int span_apply_skip(struct span *s, struct mk_apply *a, const struct span_skip *skip);
/** Has that peer said that it cannot get the commits of the gap? */
bool span_gap_reported(const struct span *s, const struct mk_peer *by, const struct span_skip *gap);
/** May a cursor move from gap->after to gap->next? */
bool span_may_skip(const struct span *s, const struct mk_trust *trust, const struct mk_roster *r,
                   const struct span_skip *gap);
void span_gaps_forget(struct span *s, const struct mk_member_id *member);

/* losses.c */
/** May a minority lie, and is SPAN_REVISION_LOSSES in force? */
bool span_distrusts_peers(const struct span *s, const struct mk_apply *a);
/** Has its peer cast that vote, or one that goes further? */
bool span_loss_has_vote(const struct span *s, const struct span_loss_vote *vote);
/** How many peers of r have. */
size_t span_loss_votes(const struct span *s, const struct mk_roster *r, struct span_loss_vote like);
/** Casts the sender's vote up to `through`. Returns whether commit `index` now has enough. */
bool span_loss_agree(struct span *s, const struct mk_apply *a, const struct span_seat *seat,
                     const struct span_cursor *cursor, uint64_t index, uint64_t through);

/* runs.c */
void span_run_put(struct mk_buf *out, const struct span_run *run);
/** `in` is what follows SPAN_RUN_TAG. */
int span_apply_run(struct span *s, struct mk_apply *a, struct mk_bytes in);
/** NULL: there is none at that index of the member's present deployment. */
const struct span_checkpoint *span_checkpoint_at(const struct span *s, const struct span_seat *seat,
                                                 unsigned surface, uint64_t index);
struct coa_range span_checkpoints_of(const struct span *s, const struct span_seat *seat,
                                     unsigned surface);

/* missing.c */
/** Records commits of the surface `spec` that the organism does not get. */
void span_missing_add(struct span *s, const struct span_seat *seat,
                      const struct mk_surface_spec *spec, uint64_t first, uint64_t last);
/** Records each surface of the member's present deployment that was not read to its marker. */
void span_missing_add_ends(struct span *s, const struct span_seat *seat);
/** Takes that back for one cursor, since the successor has the commits after it. */
void span_missing_remove_end(struct span *s, const struct span_seat *seat, unsigned surface,
                             const struct span_cursor *cursor);
uint64_t span_missing_count(const struct span *s, const struct mk_member_id *member);
void span_missing_forget(struct span *s, const struct mk_member_id *member);
int span_apply_accept(struct span *s, struct mk_apply *a, const struct span_accept *accept);

/* cases.c */
/** Folds d into the case of that key, which is opened if need be. False: there is no room. */
bool span_case_fold(struct span *s, struct mk_apply *a, struct mk_bytes key, struct span_seat *seat,
                    const struct span_datum *d);
/** Takes the seat out of all open cases. */
void span_cases_forget(struct span *s, const struct span_seat *seat);
static inline bool span_case_has(const struct span_open_case *c, size_t number)
{
    return (c->spoke.b[number / 8] >> (number % 8) & 1) != 0;
}
/** When the next case ends; UINT64_MAX: none will. */
uint64_t span_cases_next(const struct span *s);
bool span_cases_due(const struct span *s);
void span_cases_seal(struct span *s, struct mk_apply *a);
void span_cases_clear(struct span *s);

/* cards.c */
void span_cards_learn(struct span *s, const struct span_attested *x);
/** Has each signer a card, or does the role need none? */
bool span_cards_cover(const struct span *s, const struct span_datum *d);

/* snapshot.c */
/** Drops all that snapshots hold, except the organism's own state. */
void span_clear(struct span *s);
void span_snapshot(const struct mk_machine *m, struct mk_buf *out);
int span_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr);

#endif /* ORGANISMS_SPAN_STATE_H */
