/* state.h - the board's replicated state, shared by its files.
 *
 *   rules.c      the commands
 *   endings.c    how an attempt or a task ends without a result
 *   results.c    how one ends with a result, and its review
 *   cards.c      the cards, and how tasks wait for each other
 *   retention.c  the caps, and what is forgotten when
 *   retain.c     the same once the operator has lifted the time limits
 *   history.c    each task's reasons and rejected results
 *   machine.c    time, queries, snapshots
 *
 * What is marked "revision 1" stays empty until that is in force (docs/reference/revisions.md). */
#ifndef ORGANISMS_BOARD_STATE_H
#define ORGANISMS_BOARD_STATE_H

#include "board/board.h"
#include "society/observer.h"
#include "society/retention.h"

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
/** Makes a task open, if it is held, blocked or submitted. */
void board_let_go(struct board_machine *b, struct board_entry *e);
/** Starts an unfinished task's time until it expires, or starts it again. */
void board_start_expiry(struct board_machine *b, const struct board_entry *e);
/** Publishes the state in which a task has ended, and moves it into that table. It frees e. */
void board_put_away(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                    struct coa_table *to);
int board_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command);

/* endings.c; each may move the task to another table, and so free e */
/** The holder's lease has ended, and another peer has come. True: that parked the task. */
bool board_lapse(struct board_machine *b, struct mk_apply *a, struct board_entry *e);
void board_give_back(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                     struct mk_str reason);
/** Gives a task back for its holder. It counts as no attempt, so e stays. */
void board_take_back(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                     struct mk_str reason);
void board_fail(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                struct mk_str reason);
void board_cancel(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                  struct mk_str reason);
void board_redo(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                struct mk_str reason);
/** Opens a parked task again, and returns its new entry. */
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
void board_accept(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                  struct mk_str words);
/** When silence next accepts a result, or UINT64_MAX; and doing that. */
uint64_t board_review_due(const struct board_machine *b);
void board_accept_overdue(struct board_machine *b, struct mk_apply *a);
/** Gives each waiting result at least so long from now. */
void board_postpone_reviews(struct board_machine *b, struct mk_apply *a, uint64_t ms);

/* cards.c */
/** NULL: the task is done, or revision 1 is not in force. */
struct board_card *board_card_of(const struct board_machine *b, const struct mk_id *task);
struct board_tally board_tally_of(const struct mk_surfaces *s, const struct mk_peer *author);
/** These three change a card, which board_publish() then shows. e is in its table already. */
void board_card_open(struct board_machine *b, const struct board_entry *e,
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
int board_check_retained_room(const struct board_machine *b, struct mk_apply *a);
/** The commands Retain and Forget, and the query Surplus. */
int board_retain(struct board_machine *b, struct mk_apply *a);
int board_forget(struct board_machine *b, struct mk_apply *a, struct board_batch tasks);
void board_surplus(const struct board_machine *b, const struct mk_surfaces *s,
                   struct mk_buf *answer);

/* history.c */
struct mk_cap board_cap_of_history(const struct board_machine *b);
uint64_t board_history_bytes(const struct mk_surfaces *s, const struct mk_id *task);
/** May one more command add its notes? False before revision 2. */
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
/** The command that an Explain stands for, with the start of its text. False: its cause has none.
 */
bool board_plain_command(struct board_command *ret, const struct board_explain *x,
                         struct mk_arena *arena);
/** What a command adds to the history, without `seq` and `by`. False: it gives no reason. */
bool board_note_of(struct board_note *ret, const struct board_command *c);

/* machine.c */
int board_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);

extern const struct coa_command board_commands[];

#endif /* ORGANISMS_BOARD_STATE_H */
