/* raft_int.h - what the files of Raft's driver share. */
#ifndef GROUP_RAFT_RAFT_INT_H
#define GROUP_RAFT_RAFT_INT_H

#include "consensus/consensus.h"
#include "group/core/order.h"
#include "group/parts/parts.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"

#define MK_SNAP_HANDLE 40u    /* bytes: u64le size, root */
#define MK_CANDIDATES_MAX 32u /* groups of a process that stand for election at once */

struct mk_filling;
struct mk_process;

/* --- batch.c ---------------------------------------------------------------------------------- */

void mk_admit_received(struct mk_group *g, const struct mk_admit *a);
/** Proposes an entry of the group's own, such as an Advance. Takes blob. */
void mk_batch_add(struct mk_group *g, struct mk_blob *blob);
/** Proposes what is queued; part of the turn. */
void mk_batch_turn(struct mk_group *g);
void mk_batch_persisted(struct mk_group *g, uint64_t index);
void mk_batch_init(struct mk_group *g);
void mk_batch_close(struct mk_group *g);
/** The same for any input, which is copied. Only the leader may call it. */
void mk_level_propose(struct mk_group *g, const struct mk_logged *e);

/* --- neglect.c -------------------------------------------------------------------------------- */

/** Something was given to the leader. */
void mk_neglect_sent(struct mk_group *g, struct mk_sent *io);
/** It is not applied yet: should it be sent again? what: "a command", for the warning. */
bool mk_neglect_due(struct mk_group *g, struct mk_sent *io, const char *what);
void mk_neglect_applied(struct mk_group *g, size_t bytes); /* an entry of that size */

/* --- role.c ----------------------------------------------------------------------------------- */

struct mk_member *mk_member_leader(struct mk_group *g); /* NULL: not known, or ourselves */
uint64_t mk_drive_now_ms(const struct mk_group *g);
bool mk_group_leads(const struct mk_group *g);
/** This member leads with a log that lacks a certified change, so it must commit nothing. */
bool mk_ended_forbids_leading(const struct mk_group *g);
bool mk_role_votes_alone(const struct mk_group *g);
void mk_role_notice_ignored_change(struct mk_group *g);

/* --- commands.c ------------------------------------------------------------------------------- */

/** The leader answered a forwarded one. */
void mk_commands_answered(struct mk_group *g, struct mk_member *m, uint64_t id,
                          const struct mk_outcome *outcome);
/** The entries of the first queued commands, given; these count as proposed. How many. */
unsigned mk_pending_take(struct mk_group *g, struct mk_blob **ret, unsigned room);
/** Queues again, in order of arrival, those whose entries neither a batch nor the log holds. */
void mk_commands_put_back(struct mk_group *g);
int mk_commands_submit(struct mk_group *g, struct mk_pending *p, struct mk_fault *reterr);
bool mk_commands_is_lost(struct mk_group *g, struct mk_order_input *in);

/* --- gather.c --------------------------------------------------------------------------------- */

void mk_gather_proposed(struct mk_group *g, unsigned n); /* a batch of n entries (gather.c) */
bool mk_gather_holds(struct mk_group *g);                /* the next one is not proposed yet */
uint64_t mk_gather_deadline(const struct mk_group *g);

/* --- reads.c ---------------------------------------------------------------------------------- */

void mk_reads_confirmed(struct mk_group *g, uint64_t ticket, uint64_t index);
void mk_reads_begin(struct mk_group *g, struct mk_query *q);

/* --- voters.c --------------------------------------------------------------------------------- */

void mk_voters_signed(struct mk_group *g, struct mk_member *m, const struct mk_signature *s);
/** What we are (voter, joining, outside); as leader, the next step. Part of the turn. */
void mk_voters_turn(struct mk_group *g);
bool mk_voters_are_settled(const struct mk_group *g);
/** Something that steps depend on is another: links, ids, the role. */
void mk_voters_look(struct mk_group *g);
uint64_t mk_voters_deadline(const struct mk_group *g);
/** Up, but not with the Raft id of its seat. */
bool mk_voters_lost_disk(const struct mk_group *g, const struct mk_member *m);
/** May the configuration have an id of that peer, which has no seat? */
bool mk_voters_need(const struct mk_member *m);

/* --- drive.c ---------------------------------------------------------------------------------- */

/** Founded: starts consensus, from what is durable. */
int mk_drive_open(struct mk_group *g, const struct mk_consensus_start *start,
                  struct mk_fault *reterr);
void mk_drive_received(struct mk_group *g, struct mk_member *m, struct mk_bytes raft);
void mk_drive_turn(struct mk_group *g);
/** The leader tells m of the commit index, in its next turn, if m may lack it. */
void mk_drive_tell_commit(struct mk_group *g, struct mk_member *m);
void mk_drive_link(struct mk_group *g, struct mk_member *m, bool up);
/** Tells consensus again which members it may speak to. */
void mk_drive_relink(struct mk_group *g);
void mk_drive_init(struct mk_group *g);
void mk_drive_close(struct mk_group *g);
bool mk_drive_sends_soon(struct mk_group *g, const struct mk_member *to);
void mk_drive_mute_if_ended(struct mk_group *g);

/* --- marks.c ---------------------------------------------------------------------------------- */

/** These entries are proposed, n > 0 of them, some marked already: marks those that are due. */
void mk_marks_set(struct mk_group *g, struct mk_blob **batch, unsigned n);
void mk_marks_leads(struct mk_group *g); /* we lead from now on */
/** What was marked last was not proposed after all; so many entries were without a mark before. */
void mk_marks_refused(struct mk_group *g, unsigned unmarked);
/** Proposes a mark, unless the log has one from that index on that is not a Check. */
void mk_marks_plain_from(struct mk_group *g, uint64_t index);
void mk_marks_interest(struct mk_group *g, int more);
void mk_marks_turn(struct mk_group *g);
/** Somebody may wait for certificates, here or at another member. */
bool mk_marks_awaited(const struct mk_group *g);
void mk_marks_abandoned(struct mk_group *g); /* a client left without its answers */
uint64_t mk_marks_deadline(const struct mk_group *g);

/* --- quiet.c ---------------------------------------------------------------------------------- */

/** Something happened: it is not idle. */
void mk_quiet_stir(struct mk_group *g);
void mk_quiet_ask(struct mk_group *g);  /* a leader that is idle; part of the turn */
void mk_quiet_turn(struct mk_group *g); /* it fell quiet, or woke */
/** It said something: its process lives. */
void mk_quiet_said(struct mk_member *m);
/** Called before anything that may wake: how long was the leader's process silent? */
void mk_quiet_heard(struct mk_group *g);
/** That process is silent, or gone: a group that rests with it wakes. */
void mk_quiet_lost(struct mk_group *g, struct mk_process *p);
uint64_t mk_quiet_deadline(const struct mk_group *g);
void mk_quiet_close(struct mk_group *g);

/* --- rollback.c ------------------------------------------------------------------------------- */

uint64_t mk_rollback_open(struct mk_group *g); /* the commit index that is stored; 0: none */
void mk_rollback_writing(struct mk_group *g);  /* entries are about to be stored */
void mk_rollback_check(struct mk_group *g,
                       const struct mk_member *from); /* after its raft message */
/** A snapshot was fetched from that Raft id. true: it is of another history, and the member stops.
 */
bool mk_rollback_refuses_snapshot(struct mk_group *g, uint64_t from, uint64_t index,
                                  const struct mk_filling *f);
void mk_rollback_erase(struct mk_group *g); /* from the store: the log is dropped */
void mk_rollback_close(struct mk_group *g);

/* --- snapshots.c ------------------------------------------------------------------------------ */

/** Fills in the handle of a snapshot's file. */
void mk_snap_name(struct mk_snapshot_meta *meta, const struct mk_snap_info *info);
bool mk_snap_handle_get(const struct mk_snapshot_meta *m, struct mk_snap_info *ret);
void mk_raft_rewrite_log(struct mk_group *g);
/** Its size is above MK_SNAP_MAX if the handle is malformed. */
struct mk_order_snapshot mk_raft_snapshot_of(const struct mk_snapshot_meta *meta);
void mk_raft_install(struct mk_group *g, const struct mk_snapshot_meta *meta);
int mk_raft_snapshot(struct mk_group *g, enum mk_snapshot_step step, struct mk_order_snapshot *s);

/* --- slow_disk.c ------------------------------------------------------------------------------ */

void mk_slow_disk_yield(struct mk_group *g); /* a leader whose disk hangs hands over */

/* --- placement.c ------------------------------------------------------------------------------ */

void mk_placement_leads(struct mk_group *g); /* we lead from now on */
/** The lead is being handed over, and is to stay where it goes. */
void mk_placement_hold(struct mk_group *g);
void mk_placement_received(struct mk_group *g, struct mk_member *m, const struct mk_placement *p);
void mk_placement_turn(struct mk_group *g);
uint64_t mk_placement_deadline(const struct mk_group *g);

/* --- candidacy.c ------------------------------------------------------------------------------ */

/** The timer of a member that does not lead has ended: may it stand? False: it waits in line, and
 * gets a turn when it may. */
bool mk_candidacy_may(struct mk_group *g);
/** Whether we are linked to a majority of the voters, counting ourselves. */
bool mk_candidacy_can_win(struct mk_group *g);
/** When its timer is to be looked at, ms; UINT64_MAX: it has none. */
uint64_t mk_candidacy_deadline(const struct mk_group *g);
/** After consensus had its say: a place that is needed no more is given to the next. */
void mk_candidacy_turn(struct mk_group *g);
void mk_candidacy_close(struct mk_group *g);
/** Before it leaves the hub. */
void mk_candidacy_gone(struct mk_group *g);

/* --- settle.c --------------------------------------------------------------------------------- */

/** As the leader: may a Propose be queued now? If not, the log is brought to rest, and the caller
 * asks again. */
bool mk_settle_for_change(struct mk_group *g);
/** Are commands kept out of the log for that? */
bool mk_settle_holds(const struct mk_group *g);
/** May that entry of the group's own be the nth of the next batch? If not, it is dropped. */
bool mk_settle_permits(const struct mk_group *g, const struct mk_blob *entry, unsigned nth);

/* --- inputs.c --------------------------------------------------------------------------------- */

int mk_inputs_submit(struct mk_group *g, struct mk_order_input *in, struct mk_fault *reterr);
/** An input other than a command, from that member. */
void mk_inputs_take(struct mk_member *m, const struct mk_logged *e);
void mk_inputs_received(struct mk_member *m, const struct mk_member_message *msg);
bool mk_inputs_is_lost(struct mk_group *g, struct mk_order_input *in);

/* --- invariants.c ----------------------------------------------------------------------------- */

void mk_raft_check_invariants(const struct mk_group *g);

/* --- recover.c -------------------------------------------------------------------------------- */

int mk_raft_recover(struct mk_group *g, const struct mk_recovery *r, const struct mk_log_end *end,
                    struct mk_fault *reterr);

/* --- start.c ---------------------------------------------------------------------------------- */

struct mk_snapshot_meta mk_raft_first_snapshot(const struct mk_founding *f, uint64_t index,
                                               const struct mk_snap_info *info);
int mk_raft_begin(struct mk_group *g, struct mk_order_snapshot *first);
int mk_raft_open(struct mk_group *g, enum mk_order_start start,
                 const struct mk_order_snapshot *first, struct mk_fault *reterr);

/* --- status.c --------------------------------------------------------------------------------- */

bool mk_raft_warn(const struct mk_group *g, bool of_disk, char ret[MK_REASON_MAX]);
struct mk_order_entry mk_raft_entry(const struct mk_group *g, uint64_t index);
uint64_t mk_raft_index(const struct mk_group *g, enum mk_order_index which);
struct mk_member *mk_raft_hub(struct mk_group *g);
bool mk_raft_holds(struct mk_group *g, enum mk_order_fact fact, const struct mk_member *m);
int mk_raft_transfer(struct mk_group *g, const struct mk_peer *to, const struct mk_member *asker);
struct mk_order_standing mk_raft_standing(const struct mk_member *m);
bool mk_raft_has_log(const struct mk_group *g);
uint64_t mk_raft_stored_by(const struct mk_member *m);
void mk_raft_describe(const struct mk_group *g, struct mk_group_status *ret);

/* --- voter_news.c ----------------------------------------------------------------------------- */

void mk_voter_news_turn(struct mk_group *g);
void mk_voter_news_close(struct mk_group *g);

#endif
