/* results.h - what a member must know before it signs a result (spec/committees.md, "Results").
 *
 * A signature cannot be taken back, and the code that applies the log can change between two
 * starts. So a member signs a head only after two steps:
 *
 *   results.c   a quorum has reported the same result, so a member with other code signs nothing
 *               and can be corrected
 *   recorded.c  the result is on its own disk, so a later replay that differs stops the member */
#ifndef GROUP_RESULTS_H
#define GROUP_RESULTS_H

#include "group/core/order.h"
#include "group/parts/parts.h"

/* u64le: the stored log is committed at least up to here. The tips follow, unless an earlier build
 * wrote it. A build that records its results (recorded.c) adds one byte after them. */
#define FACT_COMMITTED "committed" /* raft/rollback.c */
#define TIP_BYTES (8u + sizeof(struct mk_id))

/* --- results.c: comparing with the other members ---------------------------------------------- */

/** An entry was applied; a is NULL for one of consensus' own. The member may fail. */
void mk_results_applied(struct mk_group *g, const struct mk_order_entry *e,
                        const struct mk_applied *a);
/** Reports new results, and looks for a quorum. Before the seals' turn. */
void mk_results_turn(struct mk_group *g);
/** Records what may be signed next. After the seals' turn, so that both share one sync. */
void mk_results_record(struct mk_group *g);
/** Has a quorum reported this member's results up to that entry? */
bool mk_results_agreed(const struct mk_group *g, uint64_t index);
/** Are they also on disk, so that heads up to there may be signed? */
bool mk_results_cover(const struct mk_group *g, uint64_t index);
/** May the roster change under way be signed? If not, a turn comes when that may be different. */
bool mk_results_may_sign_change(struct mk_group *g);
/** Would other code explain it if that member had signed another commit than ours? */
bool mk_results_may_differ(const struct mk_member *m);
/** Says why nothing is certified, if differing results are the cause. */
bool mk_results_block(const struct mk_group *g, char ret[MK_REASON_MAX]);
void mk_results_greet(struct mk_member *m);
void mk_results_repeat(struct mk_member *m); /* it is sent the newest reports again */
void mk_results_received(struct mk_member *m, const struct mk_result_report *r);
void mk_results_code_received(struct mk_member *m, const struct mk_wire_code *code);
void mk_results_forget(struct mk_member *m);  /* its slot is free */
void mk_results_replaced(struct mk_group *g); /* a snapshot was installed */
/** The state is about to be taken back, and must give the recorded results again. */
void mk_results_rewind(struct mk_group *g);
/** What was agreed from that entry on does not count, since an input there is skipped. */
void mk_results_void(struct mk_group *g, uint64_t from);
void mk_results_open(struct mk_group *g);  /* reads what is recorded */
void mk_results_close(struct mk_group *g); /* also if what was read turns out damaged */

/* --- withheld.c ------------------------------------------------------------------------------- */

/** A head of the entry that was applied last waits until it may be signed. */
void mk_withheld_add(struct mk_group *g, unsigned surface, const struct mk_head *h);
void mk_withheld_turn(struct mk_group *g);
void mk_withheld_clear(struct mk_group *g);

/* --- recorded.c: comparing with this member's earlier runs ------------------------------------ */

/** A hash of the last commit of every surface, and of the receipts. */
struct mk_id mk_result_of(struct mk_state *s);
/** Names the entries after `equal` and up to `differs`, as in "entry 7 (rule add)". */
void mk_result_place(char ret[MK_PLACE_TEXT], const struct mk_activity *equal,
                     const struct mk_activity *differs);

void mk_recorded_open(struct mk_group *g);
void mk_recorded_rewind(struct mk_group *g);
/** Does the present state contradict a recorded result? */
bool mk_recorded_contradicts(const struct mk_group *g);
/** Compares the present state with the record, and stops the member if it differs. */
[[nodiscard]] bool mk_recorded_verify(struct mk_group *g, const struct mk_activity *now);
/** Stores a result that is about to be signed. Returns the lsn; UINT64_MAX: the member failed. */
uint64_t mk_recorded_put(struct mk_group *g, uint64_t index, const struct mk_id *result,
                         struct mk_bytes tips);
/** Those of the stored result, lent until the next is put; empty: there is none. */
struct mk_bytes mk_recorded_tips(const struct mk_group *g);
/** Stops the member, because a quorum of the others has that result. If it binds, it is stored
 * first. */
void mk_recorded_outvoted(struct mk_group *g, const struct mk_expected *theirs, const char *place,
                          bool binds);
void mk_recorded_erase(struct mk_group *g); /* from the store: the log is dropped */
void mk_recorded_close(struct mk_group *g);

/** Appends the tips: the applied index, then index and hash of each surface's last commit. */
void mk_recorded_put_tips(const struct mk_group *g, struct mk_buf *out);
/** Those that a release before 0.5 has stored, lent; empty: none that a replay is sure to reach. */
struct mk_bytes mk_recorded_released_tips(const struct mk_group *g);

#endif
