/* erasing.h - the state and the rules behind erasure (erasure.h), for the board's files and for a
 * host's duty.
 *
 *   slots.c         a task's texts
 *   erase.c         the command: what it names, and who may send it
 *   erase_copies.c  the board's other copies of a text
 *   rewrites.c      replacing the segments that have an old record of the task */
#ifndef ORGANISMS_BOARD_ERASING_H
#define ORGANISMS_BOARD_ERASING_H

#include "board/erasure.h"
#include "kit/table.h"

struct board_machine;

/** An Erase of the last day. */
#define BOARD_ERASE_USE_TABLE(F, S)                            \
    F(S, mk_peer, peer)                                        \
    F(S, mk_b16, number) /* makes the key unique */            \
    F(S, mk_id, task)                                          \
    F(S, mk_u32, of_others) /* what it counts for the limit */ \
    F(S, mk_u64, at_ms)
MK_STRUCT_DECLARE(board_erase_use, BOARD_ERASE_USE_TABLE)

/** A record that is still in a segment, although the index no longer has it. */
#define BOARD_LEFTOVER_TABLE(F, S)                  \
    F(S, mk_id, task)                               \
    F(S, mk_b16, key) /* of the segment's number */ \
    F(S, mk_u32, segment)                           \
    F(S, mk_u8, position)
MK_STRUCT_DECLARE(board_leftover, BOARD_LEFTOVER_TABLE)

/** A segment that waits to be replaced by a copy in which some records are zeros. */
#define BOARD_REWRITE_TABLE(F, S)                            \
    F(S, mk_b16, key) /* of its number */                    \
    F(S, mk_u32, segment)                                    \
    F(S, mk_u64, job)       /* changes with `positions` */   \
    F(S, mk_b32, positions) /* a bit for each such record */ \
    F(S, board_batch, tasks)
MK_STRUCT_DECLARE(board_rewrite, BOARD_REWRITE_TABLE)

/** The copy that one member has computed. The map `sealed` names it, so that it is not deleted. */
#define BOARD_PROPOSAL_TABLE(F, S) \
    F(S, mk_b16, key)              \
    F(S, mk_peer, member)          \
    F(S, mk_id, hash)              \
    F(S, mk_bool, stored)
MK_STRUCT_DECLARE(board_proposal, BOARD_PROPOSAL_TABLE)

struct board_erasing {
    uint64_t changes; /* numbers the changes of `erasures`, and the jobs */
    struct coa_table uses, leftovers, rewrites, proposals;
};

/** Of a board, which may be wrapped; lent from it. NULL before revision 5. */
const struct board_erasing *board_erasing_of(const struct mk_machine *m);
/** NULL: that member has reported nothing for the job. */
const struct board_proposal *board_proposal_of(const struct board_erasing *x,
                                               const struct board_rewrite *job,
                                               const struct mk_peer *member);
/** Turns a segment into the job's copy. */
void board_rewrite_apply(const struct board_rewrite *job, struct mk_buf *io_segment);
/** Has a text of that task been erased? */
bool board_has_erasure(const struct mk_surfaces *s, const struct mk_id *task);

/* --- erase.c ---------------------------------------------------------------------------------- */

void board_erasing_init(struct board_erasing *ret);
void board_erasing_clear(struct board_erasing *x);
void board_erasing_save(const struct board_erasing *x, struct mk_buf *out);
/** Sets in->failed if it is malformed. */
void board_erasing_load(struct board_erasing *x, struct mk_reader *in);
/** As board_timeline_advance(); and when it next has work, or UINT64_MAX. */
void board_erasing_advance(struct board_machine *b, struct mk_apply *a, uint64_t before,
                           bool jumped);
uint64_t board_erasing_due(const struct board_machine *b);
int board_erase(struct board_machine *b, struct mk_apply *a, const struct board_erase *x);

/* --- erase_copies.c --------------------------------------------------------------------------- */

/** A copy of all of a task on the board, in the command's arena. */
struct board_archived board_task_gather(const struct board_machine *b, struct mk_apply *a,
                                        const struct mk_id *task);
/** Stores such a copy, in which only texts have changed. */
void board_task_store_texts(struct board_machine *b, struct mk_apply *a,
                            const struct board_archived *task);
/** Removes these erased texts from the maps' retained commits and from stored answers. */
void board_erase_past(struct mk_apply *a, const struct mk_id *task, struct board_slots erased);

/* --- rewrites.c ------------------------------------------------------------------------------- */

/** A number as the key of a table. */
struct mk_b16 board_number_key(uint64_t number);
void board_leftover_add(struct board_machine *b, const struct mk_id *task, uint32_t segment,
                        unsigned position);
/** Has all records of a task that is not archived overwritten. Returns how many segments wait for
 * that. */
uint32_t board_rewrites_begin(struct board_machine *b, struct mk_apply *a,
                              const struct mk_id *task);
int board_note_rewritten(struct board_machine *b, struct mk_apply *a,
                         const struct board_rewritten *report);

#endif /* ORGANISMS_BOARD_ERASING_H */
