/* check.h - verifies a journal's blocks, and turns them into records (spec/journal.md,
 * "Verifying"). Pure. */
#ifndef JOURNAL_CHECK_H
#define JOURNAL_CHECK_H

#include "journal/repeats.h"

#include <mosaik/journal.h>
#include <mosaik/trust.h>

#define MK_CURSOR_HASH 16u /* bytes */

/** One deployment's rosters, all verified. */
struct mk_committee {
    struct mk_roster first;
    const struct mk_roster_change *changes; /* that follow it */
    size_t n_changes;
    struct mk_trust trust; /* after the last of them */
};
/** The deployments that have passed one state on, oldest first. */
struct mk_committees {
    const struct mk_committee *v;
    size_t n;
};

/* A point in such a line of deployments. Deployment 0 stands for the beginning of all. */
#define MK_JOURNAL_PLACE_TABLE(F, S)                   \
    F(S, mk_u64, deployment) /* mk_short_id() of it */ \
    F(S, mk_block_point, point)
MK_STRUCT_DECLARE(mk_journal_place, MK_JOURNAL_PLACE_TABLE)

struct mk_cursor {
    struct mk_journal_place place;
    uint8_t hash[MK_CURSOR_HASH]; /* the beginning of mk_chain_ends_hash() */
};

/** Never 0. */
uint64_t mk_short_id(const struct mk_id *deployment);
/** Counts from 1; 0: the beginning; SIZE_MAX: it is none of them. */
size_t mk_committees_rank(struct mk_committees all, uint64_t short_id);
/** Is a before b? */
bool mk_place_precedes(struct mk_committees all, struct mk_journal_place a,
                       struct mk_journal_place b);
struct mk_cursor mk_cursor_at(const struct mk_id *deployment, struct mk_block_point point,
                              const struct mk_chain_ends *ends);
void mk_cursor_print(char ret[MK_JOURNAL_CURSOR_MAX], const struct mk_cursor *c);
[[nodiscard]] bool mk_cursor_parse(struct mk_cursor *ret, struct mk_str text);

/** Zero it, and set the fields up to `until`. End with mk_check_done(). */
struct mk_journal_check {
    struct mk_id receipts; /* mk_receipts_id() */
    struct mk_committees committees;
    bool is_selection; /* the host chooses the blocks, so they need not follow each other */
    struct mk_cursor at;
    const struct mk_cursor *until; /* a point that the blocks must pass through; may be NULL */
    bool has_passed;               /* that point */
    bool knows_ends;               /* at the cursor: */
    struct mk_chain_ends ends;
    uint64_t markers; /* bit i: that chain ends with a retirement marker */
    struct mk_repeats repeats;
};
void mk_check_done(struct mk_journal_check *c);

/** Has it seen a retirement marker end each chain? */
bool mk_check_is_retired(const struct mk_journal_check *c);

/** About how many commands and changes lie between the cursor and the block, as it claims. */
uint64_t mk_check_gap(const struct mk_journal_check *c, const struct mk_block_head *h);

/** Appends each struct mk_journal_record after the cursor to `out`, and moves the cursor to the
 * block's end. It accepts a gap. The records are lent from the block and the arena. After an error,
 * out and the cursor are unchanged.
 *   MK_EMALFORMED, MK_ESIGNATURE  the block is false.
 *   MK_ECONFLICT                  it is of another history than the cursor. */
[[nodiscard]] int mk_check_block(struct mk_journal_check *c, struct mk_buf *out,
                                 const struct mk_journal_block *b, struct mk_arena *arena,
                                 struct mk_fault *reterr);

#endif
