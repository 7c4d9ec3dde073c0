/* doubts.h - a member's part in skipping an input (spec/committees.md, "Skipped inputs").
 * internal/apply.h has the rules. For a machine without `skips_inputs` all of it does nothing.
 *
 *   doubts.c     votes, withdraws, and decides when to try a run again
 *   stances.c    asks the others how a run has ended there; releases answers that have waited
 *   rewind.c     takes the state back to a snapshot
 *   bypass.c     fetches a snapshot from after a run that this member cannot get past
 *
 * core/restraints.h says what a member in doubt may do. certificates/completed.c records the runs
 * that it never votes to skip, and raft/settle.c ends all voting before a roster change. */
#ifndef GROUP_DOUBTS_H
#define GROUP_DOUBTS_H

#include "group/parts/parts.h"
#include "state/runs.h"

#define FACT_ORDER_SKIPS "order-skips" /* id: the runs that this member skips in a removal */

/* --- doubts.c --------------------------------------------------------------------------------- */

void mk_doubts_open(struct mk_group *g);  /* reads what is stored */
void mk_doubts_erase(struct mk_group *g); /* from the store: the log is dropped */
void mk_doubts_close(struct mk_group *g);
/** Shows the committed entries to the state. Before they are applied. */
void mk_doubts_look_ahead(struct mk_group *g);
/** May that entry be applied next? A member in doubt stops before a roster change. */
bool mk_doubts_allow(struct mk_group *g, struct mk_bytes entry);
/** An entry was applied. true: a run was abandoned in it. A removal calls only the second. */
bool mk_doubts_applied(struct mk_group *g);
bool mk_doubts_note_abandoned(struct mk_group *g);
/** How long the next attempt waits; and storing that it is due. */
uint64_t mk_doubts_pause_ns(const struct mk_group *g, const struct mk_doubt *x);
void mk_doubts_next_attempt(struct mk_group *g, const struct mk_doubt *x);
void mk_doubts_replaced(struct mk_group *g); /* the state was rewound, or a snapshot installed */
void mk_doubts_turn(struct mk_group *g);
uint64_t mk_doubts_deadline(const struct mk_group *g);

/** Would this member never vote for its first doubt? */
bool mk_doubts_abstains(const struct mk_group *g);

/* --- stances.c -------------------------------------------------------------------------------- */

/** What the others have said of the run that this member asks about. */
struct mk_stance_count {
    unsigned completed;               /* they will not vote for it */
    bool answered;                    /* one that is heard now may have answered */
    bool awaited;                     /* one may still say so */
    const struct mk_member *finisher; /* one that has completed it and is heard now, or NULL */
};
void mk_stances_ask(struct mk_group *g, const struct mk_run_place *p);
struct mk_stance_count mk_stances_count(const struct mk_group *g);
void mk_stances_received(struct mk_member *m, const struct mk_run_stance *s);
/** As the leader: may this member, or one that it hears, have answered after that run? */
bool mk_stances_forbid(const struct mk_group *g, const struct mk_run_place *p);
/** Asks the others for their newest results and seals again. */
void mk_stances_rewound(struct mk_group *g);
void mk_stances_open(struct mk_group *g); /* consensus has opened */
/** Releases what has waited; after the results' turn. */
void mk_stances_turn(struct mk_group *g);

/* --- rewind.c --------------------------------------------------------------------------------- */

/** Does the stored snapshot come before the first entry in doubt, or bypass it? */
bool mk_rewind_is_possible(const struct mk_group *g);
/** Restores the stored snapshot, after which the entries are applied again. The member may fail. */
void mk_rewind(struct mk_group *g);

/* --- bypass.c --------------------------------------------------------------------------------- */

void mk_bypass_ask(struct mk_group *g); /* may be called in every turn */
/** That member wants a snapshot of that index or a later one. */
void mk_bypass_wanted(struct mk_member *m, uint64_t least);
void mk_bypass_offered(struct mk_member *m, const struct mk_snap_offer *offer);
/** Its file is whole, and verified. */
void mk_bypass_fetched(struct mk_group *g, uint64_t index, const struct mk_snap_info *info,
                       const struct mk_sealed_copy *sealed);
/** Is it the stored snapshot now, and not loaded yet? */
bool mk_bypass_is_ready(const struct mk_group *g);

#endif
