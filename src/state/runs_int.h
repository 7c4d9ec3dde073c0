/* runs_int.h - the data of skips.c and runs.c, and what the rest of the state asks of them. */
#ifndef STATE_RUNS_INT_H
#define STATE_RUNS_INT_H

#include "state/runs.h"

/* --- skips.c ---------------------------------------------------------------------------------- */

/** All zero is empty. Most states never see a ballot, so the arrays are allocated on first use. */
struct mk_tally {
    struct mk_skip *recent;         /* room for MK_SKIPS_KEPT */
    struct mk_skip_ballot *ballots; /* room for MK_ROSTER_MAX */
    size_t n_recent, n_ballots;
    uint64_t settled_at; /* the last Settled entry; no snapshot is taken between it and a Propose */
};

/** Counts a ballot with a good signature, which stands at that index. s gives the roster, and
 * `seats` its seats at that index. false: it does not count. */
bool mk_tally_count(struct mk_tally *t, const struct mk_state *s, const uint64_t *seats,
                    uint64_t index, const struct mk_skip_ballot *b);
void mk_tally_skip(struct mk_tally *t, const struct mk_run_place *place, uint64_t index);
/** The skip that the entry at that index has just decided; NULL: none. */
const struct mk_skip *mk_tally_decided(const struct mk_tally *t, uint64_t index);
/** Is that index between one of the last skipped runs and its decision? */
bool mk_tally_voids(const struct mk_tally *t, uint64_t index);
bool mk_tally_is_empty(const struct mk_tally *t);
void mk_tally_snapshot(const struct mk_tally *t, struct mk_buf *out); /* u64le length, and bytes */
[[nodiscard]] bool mk_tally_restore(struct mk_tally *t, struct mk_bytes pc); /* t must be empty */
struct mk_tally mk_tally_copy(const struct mk_tally *t);                     /* given */
void mk_tally_done(struct mk_tally *t);                                      /* leaves it empty */

void mk_apply_ballot(struct mk_state *s, const struct mk_skip_ballot *b, struct mk_applied *ret);
void mk_apply_settled(struct mk_state *s, const struct mk_sealed *x, struct mk_applied *ret);
/** May the entry at that index be a Propose? */
bool mk_state_is_settled_for(const struct mk_state *s, uint64_t index);

/* --- runs.c ----------------------------------------------------------------------------------- */

struct mk_local_runs {
    bool alone;
    uint64_t completed, recorded;
    struct mk_buf notes, foreseen;
    bool foreseen_cut; /* the last entry that was shown had no room */
    /* Of the present entry. */
    struct mk_bytes entry;
    uint32_t n_entered;
    struct mk_run_id id; /* of the last run */
    bool running, skipped;
    /* Since the state was made or restored. */
    struct mk_buf doubts;
    uint64_t wrong_from; /* 0: it need not be rewound */
    bool halts;          /* once the doubts are resolved */
    uint64_t ran_at, expensive_at;
};

void mk_runs_begin_entry(struct mk_state *s, struct mk_bytes entry);
void mk_runs_end_entry(struct mk_state *s);
void mk_runs_decided(struct mk_state *s, const struct mk_skip *skip);
void mk_runs_restored(struct mk_state *s);
void mk_runs_done(struct mk_state *s);

#endif
