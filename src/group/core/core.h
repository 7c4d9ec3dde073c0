/* core.h - what every folder needs: states, members, sending, rosters and trust. */
#ifndef GROUP_CORE_CORE_H
#define GROUP_CORE_CORE_H

#include "group/parts/parts.h"

#include <mosaik/cause.h>

/* --- outbox.c --------------------------------------------------------------------------------- */

/** false: over MK_OUTBOX_MAX, the conversation must be closed. */
bool mk_outbox_put(struct mk_outbox *o, const struct mk_bytes *parts, size_t n);
void mk_outbox_flush(struct mk_outbox *o);
void mk_outbox_done(struct mk_outbox *o);

/* --- send.c ----------------------------------------------------------------------------------- */

/** Queues a message of pieces; one to a member that is not up is dropped. A member whose
 * messages pile up is dropped in the next turn. */
void mk_member_put(struct mk_member *m, const struct mk_bytes *parts, size_t n);
/** As mk_member_send(), but the message may wait a moment for another one to go with: what it
 * says is needed soon, not now, and each send wakes a process. */
void mk_member_send_late(struct mk_member *m, const struct mk_member_message *msg);
/** false: not up; the message is dropped. */
bool mk_member_send(struct mk_member *m, const struct mk_member_message *msg);
void mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg);
void mk_member_drop(struct mk_member *m, unsigned close, const char *detail);
/** It and we are of different versions, or its log went back: what was said is kept for the status
 * and the log. */
void mk_member_estranged(struct mk_member *m, unsigned close, const char *detail);
void mk_peers_rejudge(struct mk_group *g);
/** Sends the messages that have waited for another. */
void mk_member_flush_late(struct mk_member *m);
void mk_member_retry_later(struct mk_member *m);
/** Its conversation has ended. */
void mk_member_down(struct mk_member *m);

/* --- members.c -------------------------------------------------------------------------------- */

/** By the Raft id that it named on the link; or NULL. */
struct mk_member *mk_member_of_raft(struct mk_group *g, uint64_t raft_id);
uint64_t mk_members_forward_id(struct mk_group *g); /* a fresh id for a Forward */
struct mk_member *mk_member_of_peer(struct mk_group *g, const struct mk_peer *peer);
/** When a large message last advanced between us and a member; 0: never. */
uint64_t mk_members_transfer_ns(const struct mk_group *g);
/** The link of the member that completes our nearest majority; NULL: none is needed or up. */
const struct mk_link *mk_members_majority_link(const struct mk_group *g);
/** Is it this member, or linked and answering pings? m may be NULL. */
bool mk_member_is_live(const struct mk_member *m);
/** As mk_member_of_peer(), but finds this member too. */
struct mk_member *mk_members_find(const struct mk_group *g, const struct mk_peer *peer);
/** One more slot, unused; NULL: there is no room. */
struct mk_member *mk_members_grow(struct mk_group *g);
void mk_members_set_self(struct mk_member *m);
/** The ith member that the status lists; or NULL. */
const struct mk_member *mk_member_at(const struct mk_group *g, unsigned i);
/** A deployment's place in a hub's table. */
uint64_t mk_hub_hash(const struct mk_id *id);
/** Is it another member that is up, and answers pings? */
bool mk_member_is_heard(const struct mk_member *m);

/* --- rosters.c -------------------------------------------------------------------------------- */

/** The newest roster that is known here, applied or not; lent until another one is. */
const struct mk_roster *mk_rosters_newest(const struct mk_group *g);
uint64_t mk_rosters_epoch(const struct mk_group *g); /* the newest that is known here */
/** The certified change that led to an epoch, applied or still in the log; lent from arena, until
 * the loop is entered again. false: it is not here. */
bool mk_rosters_change(const struct mk_group *g, struct mk_roster_change *ret, uint64_t epoch,
                       struct mk_arena *arena);
/** Another group of this process has g among its predecessors. */
void mk_group_note_continued(struct mk_group *g);
/** Should clients ask for a successor? The marker alone does not tell: a member that restarts
 * applies it only under a leader, and only the successor replaces lost hosts. */
bool mk_carry_has_successor(const struct mk_group *g);
/** The change to that epoch, lent until the loop is entered again; NULL: it is not kept here. */
const struct mk_roster_change *mk_ended_change(const struct mk_group *g, uint64_t epoch);
/** Does the change that this leader prepares admit the peer? */
bool mk_unlisted_is_proposed(const struct mk_group *g, const struct mk_peer *peer);
/** Is the peer on the roster that is being prepared, or on standby for one? */
bool mk_rosters_expect(const struct mk_group *g, const struct mk_peer *peer);
/** Is the peer on the first roster, or on one of the recent ones? */
bool mk_rosters_ever_had(const struct mk_group *g, const struct mk_peer *peer);
bool mk_standby_names(const struct mk_group *g, const struct mk_peer *peer);
bool mk_rosters_are_equal(const struct mk_roster *a, const struct mk_roster *b);
/** Has the state reached that change, or passed it? */
bool mk_ended_is_applied(const struct mk_group *g, const struct mk_roster_change *c);
bool mk_rosters_have_same_peers(const struct mk_roster *a, const struct mk_roster *b);

/* --- facts.c ---------------------------------------------------------------------------------- */

/** Is that pc(Founding) the stored one? */
bool mk_fact_is_founding(const struct mk_group *g, struct mk_bytes founding);
/** Puts a fact, and returns its lsn. If the store refuses, the member fails and the lsn never
 * comes. */
uint64_t mk_fact_put(struct mk_group *g, const char *fact, const struct mk_type *type,
                     const void *value);
/** The hash of a value's encoding, which a fact may hold in its place. */
struct mk_id mk_fact_hash(const struct mk_type *type, const void *value);
/** Decodes a copy of a fact into the arena. false: there is none, or it is malformed. */
bool mk_fact_get(const struct mk_store_group *disk, void *ret, const char *fact,
                 const struct mk_type *type, struct mk_arena *arena);
/** Reads a fact that is a pc(Sealed). false: there is none. */
bool mk_fact_get_sealed(const struct mk_group *g, struct mk_sealed_copy *ret, const char *fact);

/* --- notices.c -------------------------------------------------------------------------------- */

/** Reports damaged stored bytes, with file and position. The repair is up to the caller. */
void mk_group_damaged(struct mk_group *g, const char *what);
/** Two processes use that member's key, or it says so of ours. May drop its conversation. */
void mk_warning_copied_key(struct mk_member *m, const char *detail);
/** What that member (may be NULL) said or sent is not believed. The text follows its name. */
void mk_warning_doubt(struct mk_group *g, const struct mk_member *m, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** Why this member cannot go on, if an honest member runs code that it lacks; else NULL. */
const struct mk_fault *mk_code_in_force_lacked(const struct mk_group *g);

/* --- course.c --------------------------------------------------------------------------------- */

/** A step of the change to an epoch. */
void mk_course_epoch(struct mk_group *g, enum mk_course_step step, uint64_t epoch);
void mk_course_close(struct mk_group *g);
/** x is copied, and gets the time. */
void mk_course_add(struct mk_group *g, const struct mk_course *x);

/* --- life.c ----------------------------------------------------------------------------------- */

/** Asserts that the move is allowed. false: it is in that state already, or has failed. */
bool mk_life_move(struct mk_group *g, enum mk_group_state to);
/** Stops the member for a removal, which will open it again. */
void mk_life_halt(struct mk_group *g, const char *why);
/** As mk_group_fail(), also of a member that has failed, and no removal brings it back. */
void mk_life_give_up(struct mk_group *g, int err, const char *what);
/** The same, with this text alone. */
void mk_life_stop(struct mk_group *g, const char *why);
/** Names the cause of the failure that has just been recorded. */
void mk_life_set_cause(struct mk_group *g, enum mk_cause cause);
/** The same from a fault, which may also name a module that is lacking. */
void mk_life_take_cause(struct mk_group *g, const struct mk_fault *why);
bool mk_life_has_given_up(const struct mk_group *g);
/** This member stops: its disk failed, or its log and consensus contradict each other. */
void mk_group_fail(struct mk_group *g, int err, const char *what);

/* --- trusted.c -------------------------------------------------------------------------------- */

/** The best that is known: the state's, else the stored one, else the file's. */
const struct mk_trust *mk_seals_trust(const struct mk_group *g);
/** The trust by which the seals and orders of that epoch count, which the state may not have
 * reached. Epoch 0 gives the trust that files state. */
const struct mk_trust *mk_trusted_at(const struct mk_group *g, uint64_t epoch);
/** Does that tolerate liars, now or from a later epoch on? Then no member's word is enough. */
bool mk_trusted_doubts(const struct mk_group *g);
void mk_trusted_init(struct mk_group *g, const struct mk_trust *file);
/** Compares the file's trust with the stored one. MK_EINVALID with what to do. */
int mk_trusted_open(struct mk_group *g, struct mk_fault *reterr);
/** Stores the state's trust, if it has one that is not stored. */
void mk_trusted_store(struct mk_group *g);
/** The same for one that a verified change brings. */
void mk_trusted_learn(struct mk_group *g, const struct mk_roster_change *c);
/** The trust in a member's hello. 0, or the close code that refuses it. */
unsigned mk_trusted_judge(const struct mk_member *m, const struct mk_trust *theirs,
                          char detail[MK_REASON_MAX]);

/* --- removals.c ------------------------------------------------------------------------------- */

/** Has this member confirmed an end of that epoch? Then it seals nothing of it, ever. */
bool mk_removal_has_ended(const struct mk_group *g, uint64_t epoch);
/** The epoch in which this member's Raft was last begun afresh; 0: never. */
uint64_t mk_removal_generation(const struct mk_group *g);
/** Did the removal that began this epoch leave it out? */
bool mk_removal_bars(const struct mk_group *g, const struct mk_peer *peer);
/** Must a paused member refuse a snapshot of that point? */
bool mk_removal_refuses(const struct mk_group *g, const struct mk_log_point *p);
/** The certified change to the epoch in which our generation began, lent; NULL: that is not it. */
const struct mk_roster_change *mk_removal_change(const struct mk_group *g, uint64_t epoch);
/** Copied; what it points to is borrowed until the next call. */
void mk_removals_set(struct mk_group *g, const struct mk_removals_part *now);
/** The newest roster whose change is certified. */
const struct mk_roster *mk_removals_roster(const struct mk_group *g);
/** Does a removal stop the sealing of the newest epoch? Only while a removal is possible. */
bool mk_removals_pause(const struct mk_group *g);

/* --- shown.c ---------------------------------------------------------------------------------- */

/** The last entry that was skipped after this process may have answered from it; 0: none. */
uint64_t mk_group_undone(const struct mk_group *g);
/** The state after that entry may have been shown to somebody. */
void mk_shown_up_to(struct mk_group *g, uint64_t index);

#endif
