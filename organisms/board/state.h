/* state.h - the board's replicated state, shared by its files.
 *
 *   rules.c    the six commands
 *   machine.c  time, queries, opening */
#ifndef ORGANISMS_BOARD_STATE_H
#define ORGANISMS_BOARD_STATE_H

#include "board/board.h"
#include "society/observer.h"

#define BOARD_STEP_MS 1000u /* by which running machine time moves */

/** That a peer holds a task, or when it marked one. */
#define BOARD_TOUCH_TABLE(F, S) \
    F(S, mk_peer, peer)         \
    F(S, mk_id, task)           \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(board_touch, BOARD_TOUCH_TABLE)

#define BOARD_PROGRESS_TABLE(F, S)                                     \
    F(S, mk_u64, now_ms)                                               \
    F(S, mk_u64, wake_ms) /* machine time is kept moving until then */ \
    F(S, mk_u64, lapsed)
MK_STRUCT_DECLARE(board_progress, BOARD_PROGRESS_TABLE)

struct board_machine {
    struct society_machine base;
    struct board terms;
    struct board_progress progress;
    struct coa_table unfinished, parked, done; /* of board_entry; done ones have no body */
    struct coa_table holds, marks;             /* of board_touch */
};

static inline struct board_machine *board_machine_of(const struct mk_machine *m)
{
    return SOCIETY_OF(m, board_machine);
}

/* rules.c */
struct board_entry *board_find(const struct board_machine *b, const struct mk_id *id);
/** How many of these holds have a lease that has not ended. */
size_t board_running(const struct board_machine *b, struct coa_range holds);
/** Removes the done and parked tasks and the marks that are too old or too many. */
void board_sweep(struct board_machine *b, struct mk_apply *a);
int board_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command);

/* machine.c */
int board_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);

extern const struct coa_command board_commands[];

#endif /* ORGANISMS_BOARD_STATE_H */
