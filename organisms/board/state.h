/* state.h - the board's replicated state, shared by its files.
 *
 *   rules.c      the commands
 *   claim.c      the one that claims the next task
 *   offers.c     which task that is
 *   closing.c    the one that ends an unclaimed task as done
 *   posts.c      those that add tasks
 *   revise.c     updating an imported task from its source
 *   edits.c      edits and notes
 *   endings.c    how an attempt or a task ends without a result
 *   results.c    how one ends with a result, and its review
 *   cards.c      the cards, and how tasks wait for each other
 *   retention.c  the caps, and what is forgotten when
 *   retain.c     the same once the operator has lifted the time limits
 *   operate.c    the operator's commands, which the members may send too
 *   details.c    what a task has besides its card, and who may change it
 *   roles.c      editors and readers
 *   links.c      blockers and parents as a graph without cycles
 *   timeline.c   each task's history
 *   hints.c      which tasks a reader should look up
 *   history.c    what revision 2 kept of that
 *   archiving.h  lists the files of the archive
 *   erasing.h    lists those of erasure
 *   machine.c    time, queries, snapshots
 *
 * What is marked "revision 1" stays empty until that is in force (docs/reference/revisions.md). */
#ifndef ORGANISMS_BOARD_STATE_H
#define ORGANISMS_BOARD_STATE_H

#include "board/archiving.h"
#include "board/claim.h"
#include "board/erasing.h"
#include "board/withholding.h"
#include "kit/endorse.h"
#include "span/observer.h"
#include "kit/retention.h"

#include <mosaik/cap.h>

#define BOARD_STEP_MS 1000u /* by which running machine time moves */
/* While tasks wait, machine time moves at least this often. Of a longer step no more is counted
 * towards `expire`, so an outage or a jump of the clocks does not empty the board. */
#define BOARD_EXPIRY_STEP_MS COA_DAY_MS

/** That a peer holds, marked, posted or gave back a task. */
#define BOARD_TOUCH_TABLE(F, S) \
    F(S, mk_peer, peer)         \
    F(S, mk_id, task)           \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(board_touch, BOARD_TOUCH_TABLE)

/** What is remembered of a Post for as long as its task. */
#define BOARD_ORIGIN_TABLE(F, S)                                                 \
    F(S, mk_id, task)                                                            \
    F(S, mk_id, digest)  /* of the command, to tell a retry from another post */ \
    F(S, mk_u64, traced) /* board_totals.traced at that time */
MK_STRUCT_DECLARE(board_origin, BOARD_ORIGIN_TABLE)

#define BOARD_KEPT_TABLE(F, S) \
    F(S, mk_id, task)          \
    F(S, board_body, bytes)
MK_STRUCT_DECLARE(board_kept, BOARD_KEPT_TABLE)

/** That a task waits for one which is not done. */
#define BOARD_EDGE_TABLE(F, S) \
    F(S, mk_id, first)         \
    F(S, mk_id, task)
MK_STRUCT_DECLARE(board_edge, BOARD_EDGE_TABLE)

/** A peer's failures since it last finished a task. */
#define BOARD_STREAK_TABLE(F, S) \
    F(S, mk_peer, peer)          \
    F(S, mk_u32, failures)       \
    F(S, mk_u64, at_ms) /* of the last */
MK_STRUCT_DECLARE(board_streak, BOARD_STREAK_TABLE)

#define BOARD_PROGRESS_TABLE(F, S)                                     \
    F(S, mk_u64, now_ms)                                               \
    F(S, mk_u64, wake_ms) /* machine time is kept moving until then */ \
    F(S, mk_u64, lapsed)
MK_STRUCT_DECLARE(board_progress, BOARD_PROGRESS_TABLE)

#define BOARD_TOTALS_TABLE(F, S)                                                   \
    F(S, mk_u64, running_ms)      /* the clock of `expire` */                      \
    F(S, mk_u64, paused_until_ms) /* when the last pause of a failing peer ends */ \
    F(S, mk_u64, traced)          /* bytes of all traces */                        \
    F(S, mk_u64, result_bytes)    /* in `results` */                               \
    F(S, mk_u64, body_bytes)      /* in `bodies` */                                \
    F(S, mk_u64, blocked)         /* tasks */
MK_STRUCT_DECLARE(board_totals, BOARD_TOTALS_TABLE)

#define BOARD_KEEPING_TABLE(F, S)      \
    F(S, society_retention, retention) \
    F(S, mk_u64, history_bytes)
MK_STRUCT_DECLARE(board_keeping, BOARD_KEEPING_TABLE)

/** A key of the map `claims`, and the number of traces before its command. */
#define BOARD_NONCE_TABLE(F, S) \
    F(S, board_claim_key, key)  \
    F(S, mk_u64, traces)
MK_STRUCT_DECLARE(board_nonce, BOARD_NONCE_TABLE)

struct board_claims {
    struct coa_table grants, misses; /* of board_nonce */
    uint64_t known_from;             /* a lower `from` may belong to a grant that was dropped */
};

struct board_offers {
    struct board_offer *v; /* private to offers.c */
    size_t n, room, ended;
    struct board_offers_memo *memo; /* the same */
    uint64_t due_ms;                /* no task's date passes before this time; 0: none has one */
};

struct board_machine {
    struct society_machine base;
    struct board_content terms;
    struct board_progress progress;
    struct coa_table unfinished, parked, done; /* of board_entry; done ones have no body */
    struct coa_table holds, marks;             /* of board_touch */

    /* Revision 1. */
    struct board_totals totals;
    struct coa_table cancelled; /* of board_entry, without a body */
    struct coa_table authors;   /* of board_touch: each unfinished task, and running_ms when it was
                                 * last posted or claimed */
    struct coa_table returns;   /* of board_touch: who gave back or failed what */
    struct coa_table origins, streaks, edges;
    struct coa_table results, bodies; /* of board_kept: of the tasks that have ended for good */
    struct coa_table cards;           /* as the map `backlog` */
    struct coa_table submissions;     /* of board_submit: results that wait for their review */

    struct board_keeping keeping; /* revision 2 */

    /* Revision 3. */
    struct coa_table endorsements;
    struct coa_table details; /* as the map */
    struct coa_table links;   /* of board_edge: every `after`, whether or not it is done */
    struct coa_table recent;  /* of mk_id: tasks dated within the last BOARD_STEP_MS */
    struct coa_table ended; /* of mk_id: done and cancelled tasks that still have their timeline */

    struct board_claims claims; /* revision 5 */
    struct board_offers offers; /* derived from `cards` and `details` */

    struct board_archive archive; /* revision 5 */
    struct board_erasing erasing;

    /* Not state. The rules work on excerpts; while they apply a Conclude, the timeline finds the
     * whole of it here. */
    const struct board_conclude *concluding;
};

static inline struct board_machine *board_machine_of(const struct mk_machine *m)
{
    return SOCIETY_OF(m, board_machine);
}

static inline bool board_is_revised(const struct board_machine *b)
{
    return b->base.machine.revision >= 1;
}

static inline bool board_has_history(const struct board_machine *b)
{
    return b->base.machine.revision >= 2;
}

static inline bool board_has_details(const struct board_machine *b)
{
    return b->base.machine.revision >= 3;
}

static inline bool board_has_roles(const struct board_machine *b)
{
    return b->base.machine.revision >= 4;
}

static inline bool board_has_archive(const struct board_machine *b)
{
    return b->base.machine.revision >= 5;
}

/** Does `at_ms` date the changes of state that the timeline does not record? */
static inline bool board_dates_states(const struct board_machine *b)
{
    return b->base.machine.revision >= 6;
}

static inline bool board_limits_hosts(const struct board_machine *b)
{
    return b->base.machine.revision >= 6;
}

/** Have the hosts started the archive? Then no task leaves the board in any other way. */
static inline bool board_archives(const struct board_machine *b)
{
    return b->archive.progress.begun;
}

/** Is the task done or cancelled? */
static inline bool board_has_ended(const struct board_machine *b, const struct mk_id *task)
{
    return coa_table_find(&b->done, task) != NULL || coa_table_find(&b->cancelled, task) != NULL;
}

/** Do `keep`, `expire` and `review` apply now? */
static inline bool board_timers_run(const struct board_machine *b)
{
    return society_timers_run(&b->keeping.retention);
}

/** How many tasks are open, without those whose lease has ended. */
static inline size_t board_unclaimed(const struct board_machine *b)
{
    return b->unfinished.n - b->holds.n - b->totals.blocked - b->submissions.n;
}

/* rules.c */
struct board_entry *board_find(const struct board_machine *b, const struct mk_id *id);
/** How many of these holds have a lease that has not ended. */
size_t board_running(const struct board_machine *b, struct coa_range holds);
/** Publishes a trace of a task; the caller gives its author, event, body and cites. */
void board_trace(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                 struct board_trace trace);
/** Dates a task now. */
void board_stamp(const struct board_machine *b, struct board_task *task);
/** Does the sender's key hold the task? */
bool board_is_holder(const struct board_machine *b, const struct mk_apply *a,
                     const struct board_entry *e);
/** Refuses the command unless the sender may have so many more unfinished tasks. */
[[nodiscard]] int board_check_room(const struct board_machine *b, struct mk_apply *a, size_t more);
/** Ends a task's claim or submission. It is then open, or blocked. */
void board_let_go(struct board_machine *b, struct board_entry *e);
/** The same, but a kept task stays kept. */
void board_end_claim(struct board_machine *b, struct board_entry *e);
/** Starts an unfinished task's time until it expires, or starts it again. */
void board_start_expiry(struct board_machine *b, const struct board_entry *e);
/** Publishes the state in which a task has ended, and moves it into that table. It frees e. */
void board_put_away(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                    struct coa_table *to);
[[nodiscard]] int board_check_duration(const struct board_machine *b, struct mk_apply *a,
                                       uint64_t ms);
/** The effects of Claim and Take. Either may park the task instead, and so free e. */
int board_claim_task(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                     uint64_t ms, struct board_opt_label worker);
int board_take_task(struct board_machine *b, struct mk_apply *a, struct board_entry *e, uint64_t ms,
                    struct board_opt_label worker);
int board_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command);

/* claim.c */
/** The command ClaimNext or, with_context, StartNext; and the query Ready. */
int board_claim_next(struct board_machine *b, struct mk_apply *a, const struct board_claim_next *c,
                     bool with_context);
void board_claim_ready(const struct board_machine *b, const struct mk_surfaces *s,
                       const struct board_wanted *q, struct board_opt_label worker,
                       struct mk_buf *answer);
/** Empties `claims` and `offers`. */
void board_claims_reset(struct board_machine *b);
void board_claims_save(const struct board_machine *b, struct mk_buf *out);
void board_claims_load(struct board_machine *b, struct mk_reader *in);

/* offers.c */
/** Call these after a card or a detail has changed, and before a card leaves `cards`. */
void board_offers_update(struct board_machine *b, const struct mk_id *task);
void board_offers_remove(struct board_machine *b, const struct board_card *card);
void board_offers_clear(struct board_machine *b);
void board_offers_rebuild(struct board_machine *b);
/** Call this when the archive's index may have changed. */
void board_offers_forget_ancestors(struct board_machine *b);
/** Why that unfinished task is withheld now. until_ms is 0 if it is not, as before revision 5. */
struct board_withholding board_offers_withholding(const struct board_machine *b,
                                                  const struct mk_surfaces *s,
                                                  const struct mk_id *task);
/** Leaves a trace of each task whose date has passed, so that waiting readers look again. */
void board_offers_announce_dates(struct board_machine *b, struct mk_apply *a);
/** The matching task that board_copy_pick() prefers, or NULL. */
const struct board_card *board_offers_best(const struct board_machine *b,
                                           const struct mk_surfaces *s, const struct mk_peer *peer,
                                           struct board_opt_label worker,
                                           const struct board_match *match);
/** The answer to the query Ready if there is none, without `traces`. */
struct board_ready board_offers_count(const struct board_machine *b, const struct mk_surfaces *s,
                                      const struct mk_peer *peer, const struct board_match *match);

/* endings.c; each may move the task to another table, and so free e */
/** The holder's lease has ended, and another peer has come. True: that parked the task. */
bool board_lapse(struct board_machine *b, struct mk_apply *a, struct board_entry *e);
void board_give_back(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                     struct mk_str reason);
/** Gives a task back for its holder. It counts as no attempt, so e stays. */
void board_take_back(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                     struct mk_str reason);
/** Ends the claim on a task that has gained a blocker. That is held against nobody. */
void board_set_aside(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                     enum board_cause_tag cause);
void board_fail(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                struct mk_str reason);
void board_cancel(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                  struct mk_str reason);
void board_redo(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                struct mk_str reason);
/** Opens a parked, cancelled or done task again, and returns its new entry. */
struct board_entry *board_reopen(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                                 struct mk_str advice);
/** Parks the tasks that nobody has claimed for `expire`. */
void board_expire(struct board_machine *b, struct mk_apply *a);
/** For how much longer a peer that fails at everything is given no task; 0: it may claim. */
uint64_t board_pause_ms(const struct board_machine *b, const struct mk_peer *peer);

/* results.c; the same holds of e */
bool board_is_submitted(const struct board_machine *b, const struct mk_id *task);
/** The holder's result: it ends the task, or waits for a review. */
void board_hand_in(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                   const struct board_submit *s);
/** Ends a task with the result of its holder. */
void board_finish(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                  const struct board_submit *s);
void board_accept(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                  struct mk_str words);
/** When silence next accepts a result, or UINT64_MAX; and doing that. */
uint64_t board_review_due(const struct board_machine *b);
void board_accept_overdue(struct board_machine *b, struct mk_apply *a);
/** Gives each waiting result at least so long from now. */
void board_postpone_reviews(struct board_machine *b, struct mk_apply *a, uint64_t ms);

/* closing.c */
/** Returns as board_update(). It may free the task's entry. */
int board_close(struct board_machine *b, struct mk_apply *a, const struct board_close *c,
                bool imported, struct mk_fault *reterr);
/** Ends a task that nobody holds, with the sender as its worker. It frees e. */
void board_finish_unclaimed(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                            const struct board_conclude *whole);

/* cards.c */
/** NULL: the task is done, or revision 1 is not in force. */
struct board_card *board_card_of(const struct board_machine *b, const struct mk_id *task);
/** A copy of any task's card in the command's arena. NULL: there is no such task. */
struct board_card *board_card_copy(const struct board_machine *b, struct mk_apply *a,
                                   const struct mk_id *task);
/** Stores an edited copy, works out what the task now waits for, and publishes it. */
void board_card_replace(struct board_machine *b, struct mk_apply *a, struct board_card *card);
/** Moves the card of a task that is still in `done` back into the backlog. */
void board_card_unfinish(struct board_machine *b, struct mk_apply *a, const struct board_entry *e);
/** Puts the card of a restored task into the lists of done ones. e is in its place in `done`. */
void board_card_refinish(struct board_machine *b, struct mk_apply *a, const struct board_entry *e,
                         struct board_card *card);
/** The fewest bytes that tell an id from those of all other tasks. */
uint8_t board_name_bytes(const struct board_machine *b, const struct mk_apply *a,
                         const struct mk_id *id);
/** Makes the tasks that name this one in `after` wait for it again. */
void board_card_refresh_dependants(struct board_machine *b, struct mk_apply *a,
                                   const struct mk_id *task);
struct board_tally board_tally_of(const struct mk_surfaces *s, const struct mk_peer *author);
/** These three change a card, which board_publish() then shows. e is in its table already. */
void board_card_open(struct board_machine *b, struct mk_apply *a, const struct board_entry *e,
                     const struct board_plan *plan);
void board_card_note(struct board_machine *b, const struct mk_id *task,
                     const struct board_outcome *outcome);
void board_card_hand_in(struct board_machine *b, const struct mk_id *task,
                        const struct board_handed *result);
/** Makes a task open, or blocked while it waits for others. */
void board_open_or_block(const struct board_machine *b, struct board_entry *e);
/** Shows a task as it is now in all maps, and what follows for those that wait for it. */
void board_publish(struct board_machine *b, struct mk_apply *a, const struct board_entry *e);
void board_card_forget(struct board_machine *b, struct mk_apply *a, const struct board_entry *e);

/* retention.c */
struct mk_cap board_cap_of_tasks(const struct board_machine *b);
struct mk_cap board_cap_of_marks(const struct board_machine *b);
/** The room that the map `tasks` has left for done ones; and that of `results` or `bodies`. */
size_t board_done_max(const struct board_machine *b);
uint64_t board_text_bytes_max(const struct board_machine *b);
void board_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io);
/** Puts bytes into `results` or `bodies`, and counts them. */
void board_keep(struct coa_table *t, uint64_t *io_bytes, const struct mk_id *task,
                struct mk_bytes bytes);
/** Removes a task from `results` and `bodies`. */
void board_drop_kept(struct board_machine *b, const struct mk_id *task);
/** Removes an ended task of that table, with all that is kept of it. It frees e. */
void board_forget_task(struct board_machine *b, struct mk_apply *a, struct coa_table *t,
                       const struct board_entry *e);
/** Removes what is too old or too much. */
void board_sweep(struct board_machine *b, struct mk_apply *a);
/** The machine time at which board_sweep() or board_expire() next has work; or UINT64_MAX. */
uint64_t board_sweep_due(const struct board_machine *b);

/* retain.c */
void board_retained_caps(const struct board_machine *b, struct mk_caps *io);
/** Refuses a new task while one of those caps is full. */
[[nodiscard]] int board_check_retained_room(const struct board_machine *b, struct mk_apply *a);
/** A society's board retains few commits of its maps, from revision 5 on. */
void board_save_memory(const struct board_machine *b, struct mk_apply *a);
/** The commands Retain and Forget, and the query Surplus. */
void board_retain(struct board_machine *b, struct mk_apply *a);
void board_forget(struct board_machine *b, struct mk_apply *a, struct board_batch tasks);
void board_surplus(const struct board_machine *b, const struct mk_surfaces *s,
                   struct mk_buf *answer);

/* history.c */
struct mk_cap board_cap_of_history(const struct board_machine *b);
uint64_t board_history_bytes(const struct board_machine *b, const struct mk_surfaces *s,
                             const struct mk_id *task);
/** May one more command add its notes? False except at revision 2. */
bool board_history_has_room(const struct board_machine *b, const struct mk_apply *a,
                            const struct mk_id *task);
/** Appends a note, unless it is empty or repeats the last one. */
void board_history_add(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                       const struct board_note *note);
/** Appends the result that waits for a review, if there is one and there is room. */
void board_history_save_result(struct board_machine *b, struct mk_apply *a,
                               const struct board_entry *e);
/** Begins each history with the reason that the task's card has. */
void board_history_adopt(struct board_machine *b, struct mk_apply *a);
void board_history_forget(struct board_machine *b, struct mk_apply *a, const struct mk_id *task);
/** The start of a text that fits a reason; empty if that is not UTF-8. */
struct mk_str board_reason_of(struct mk_bytes text, struct mk_arena *arena);
/** The command that an Explain stands for, with the start of its text. False: its cause has none.
 */
bool board_plain_command(struct board_command *ret, const struct board_explain *x,
                         struct mk_arena *arena);
/** What a command adds to the history, without `seq` and `by`. False: it gives no reason. */
bool board_note_of(struct board_note *ret, const struct board_command *c);

/* posts.c */
/** The commands Post, Plan and Create. The caller publishes the task. */
int board_add_task(struct board_machine *b, struct mk_apply *a, struct mk_id *ret_id,
                   const struct board_command *command);
/** Refuses an Import that revisions 3 and 4 cannot decode, as their releases do. */
[[nodiscard]] int board_check_early_import(struct mk_apply *a, struct mk_bytes command);
int board_import(struct board_machine *b, struct mk_apply *a, struct board_import_items items);

/* revise.c */
/** Returns as board_update(), but a refusal may come after some of the steps. */
int board_revise(struct board_machine *b, struct mk_apply *a, const struct board_import_revision *x,
                 struct mk_fault *reterr);
/** Does it need room for one more unfinished task? */
bool board_revision_reopens(const struct board_machine *b, const struct board_import_revision *x);

/* edits.c; what has a reterr does not refuse the command, since an Import goes on after an error */
[[nodiscard]] int board_check_label(struct mk_str worker, struct mk_fault *reterr);
[[nodiscard]] int board_check_fields(const struct board_machine *b, struct mk_apply *a,
                                     const struct mk_id *task, const struct board_edit *edit,
                                     bool imported, struct mk_fault *reterr);
/** Returns 0, MK_EREFUSED, or MK_EEXISTS if there is nothing to do. It may replace the entry. */
int board_update(struct board_machine *b, struct mk_apply *a, const struct board_update *u,
                 struct board_opt_source source, struct mk_fault *reterr);
/** Publishes the trace of an edit or a note. */
void board_trace_update(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                        const struct mk_peer *by);
/** Applies an edit that the board itself has decided on. */
void board_edit_unchecked(struct board_machine *b, struct mk_apply *a,
                          const struct board_update *u);
/** Removes a peer as assignee and reviewer of up to `limit` tasks, and returns their number. An
 * admin reviews its own tasks in its place. */
uint32_t board_unassign(struct board_machine *b, struct mk_apply *a, const struct mk_peer *peer,
                        uint32_t limit);

/* transfer.c */
/** Returns how many tasks it has changed. */
uint32_t board_transfer_tasks(struct board_machine *b, struct mk_apply *a,
                              const struct board_transfer *x);

/* operate.c */

bool board_needs_operator(const struct board_command *c);
bool board_sent_by_operator(const struct board_machine *b, const struct mk_apply *a);
/** The effect of an Evict. Returns how many tasks it has changed. */
uint32_t board_evict_key(struct board_machine *b, struct mk_apply *a,
                         const struct board_evict *evict);
/** Applies or endorses c, whose encoding is `command`. */
int board_operate(struct board_machine *b, struct mk_apply *a, const struct board_command *c,
                  struct mk_bytes command);

/* details.c */
/** NULL: there is no such task, or revision 3 is not in force. */
struct board_detail *board_detail_of(const struct board_machine *b, const struct mk_id *task);
bool board_sender_is_admin(const struct board_machine *b, const struct mk_apply *a);
/** May the sender edit, review, cancel and reopen the task? */
bool board_may_manage(const struct board_machine *b, const struct mk_apply *a,
                      const struct board_entry *e);
void board_appoint(struct mk_apply *a, struct board_admins admins);
/** A task's whole text, or nothing; lent until the next change. Setting NULL removes it. */
struct mk_bytes board_text_of(const struct mk_surfaces *s, const struct mk_id *task);
void board_text_set(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                    const struct mk_bytes *text);
/** These four change a detail, which board_publish() then shows. The task has its card already. */
void board_detail_open(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                       const struct board_create *c, struct board_opt_source source);
void board_detail_set_parent(struct board_machine *b, struct mk_apply *a,
                             struct board_detail *detail, struct mk_opt_id parent);
void board_detail_take(struct board_machine *b, const struct board_entry *e,
                       struct board_opt_label worker);
/** The card is about to enter that stage. */
void board_detail_follow(struct board_machine *b, struct mk_apply *a, const struct board_card *card,
                         enum board_stage_tag stage);
/** Adds to the counts of a parent's children. */
void board_detail_count(struct board_machine *b, struct mk_apply *a, struct mk_opt_id parent,
                        int children, int open);
void board_detail_publish(struct board_machine *b, struct mk_apply *a, const struct mk_id *task);
void board_detail_forget(struct board_machine *b, struct mk_apply *a, const struct mk_id *task);
/** Gives each task its detail, text and timeline, when revision 3 begins. */
void board_details_adopt(struct board_machine *b, struct mk_apply *a);

/* roles.c */
bool board_has_role(const struct board_machine *b, const struct mk_apply *a,
                    const struct mk_peer *peer, enum board_role_tag role);
/** May the sender cancel and reopen the task? */
bool board_may_triage(const struct board_machine *b, const struct mk_apply *a,
                      const struct board_entry *e);
void board_set_roles(struct board_machine *b, struct mk_apply *a, const struct board_set_roles *x);

/* hints.c: the queries Named, Commit and Concerning */
void board_hint_named(const struct board_machine *b, const struct mk_surfaces *s,
                      const struct board_named *q, struct mk_buf *answer);
void board_hint_commit(const struct mk_surfaces *s, uint64_t seq, struct mk_buf *answer);
void board_hint_subtasks(const struct board_machine *b, const struct mk_id *parent,
                         struct mk_buf *answer);
void board_hint_cited(const struct mk_surfaces *s, uint64_t seq, struct mk_buf *answer);
void board_hint_concerning(const struct board_machine *b, const struct mk_surfaces *s,
                           const struct board_concerning *q, struct mk_buf *answer);

/* links.c */
bool board_after_has(struct board_after after, const struct mk_id *task);
void board_links_replace(struct board_machine *b, const struct mk_id *task, struct board_after from,
                         struct board_after to);
/** Do the edit's new blockers and parent exist, and close no cycle? The task may be a new one. */
[[nodiscard]] int board_links_check(const struct board_machine *b, struct mk_apply *a,
                                    const struct mk_id *task, const struct board_edit *edit,
                                    bool imported, struct mk_fault *reterr);
/** With these blockers and this parent, would the task be in a cycle of either kind of link? */
bool board_links_close_cycle(const struct board_machine *b, struct mk_apply *a,
                             const struct mk_id *task, const struct board_fields *to);

/* timeline.c */
/** Lent from s and the arena, until the next change. */
struct board_record board_timeline_get(const struct mk_surfaces *s, struct board_note_key key,
                                       struct mk_arena *arena);
/** What the task counts towards the cap `history_bytes`. */
uint64_t board_timeline_bytes(const struct mk_surfaces *s, const struct board_detail *detail);
/** Has the sender used that nonce on the task? False for 0. */
bool board_timeline_has_nonce(const struct mk_apply *a, const struct board_detail *detail,
                              uint64_t nonce);
enum board_need { BOARD_FOR_NOTES, BOARD_FOR_WORK };
/** May one more command add to a task that has so many records? */
[[nodiscard]] int board_timeline_check_room(const struct board_machine *b, uint32_t records,
                                            enum board_need need, struct mk_fault *reterr);
/** Appends a record, after setting its seq, time and version. The caller has checked the room. */
void board_timeline_add(struct board_machine *b, struct mk_apply *a, const struct mk_id *task,
                        struct board_record record);
/** The same for a note that passes board_record_is_erasure(). */
void board_timeline_add_erasure(struct board_machine *b, struct mk_apply *a,
                                const struct mk_id *task, struct board_record record);
/** These three do nothing without room, or before revision 3. A result comes before its trace. */
void board_timeline_add_claim(struct board_machine *b, struct mk_apply *a,
                              const struct mk_id *task);
void board_timeline_add_result(struct board_machine *b, struct mk_apply *a,
                               const struct board_submit *s);
void board_timeline_add_outcome(struct board_machine *b, struct mk_apply *a,
                                const struct mk_id *task, const struct board_outcome *outcome);
/** Appends the task's present result, unless the timeline has it. */
void board_timeline_save_result(struct board_machine *b, struct mk_apply *a,
                                const struct board_card *card);
/** Moves the task's entries of `history` into its timeline. */
void board_timeline_adopt(struct board_machine *b, struct mk_apply *a,
                          const struct board_card *card);
/** Machine time has moved. If it jumped, what was dated while it stood still is dated now. */
void board_timeline_advance(struct board_machine *b, struct mk_apply *a, uint64_t before,
                            bool jumped);
void board_timeline_forget(struct board_machine *b, struct mk_apply *a,
                           struct board_detail *detail);
/** Makes room on a board without an archive: drops the timelines of the tasks that ended first. */
void board_timeline_trim(struct board_machine *b, struct mk_apply *a);

/* machine.c */
int board_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);

extern const struct coa_command board_commands[];

#endif /* ORGANISMS_BOARD_STATE_H */
