/* runs.h - how runs have ended on this member (internal/apply.h). None of it is replicated.
 *
 * A run that is treated as skipped before the log has decided so is a doubt. Applying the decision
 * resolves it. If the log decides otherwise, the state is wrong, and must be rewound: restored from
 * a snapshot, and given the entries again.
 *
 * Whoever applies a log should show it to mk_state_foresee() first. A run that is skipped further
 * on is then not started. That is only a hint, which is checked when the decision is due. */
#ifndef STATE_RUNS_H
#define STATE_RUNS_H

#include "state/skips.h"

#include <internal/apply.h>

#define MK_RUN_WHY_MAX 240u
#define MK_RUN_NOTES_MAX ((size_t)2 * MK_DOUBTS_MAX)

struct mk_doubt {
    struct mk_run_place place;
    uint32_t attempt;
    uint64_t foreseen;        /* the index of the decision, if that is known; otherwise 0 */
    uint64_t session, number; /* of the command, if the place has a sender */
};

/** What is known here of one run. It outlasts a rewind. */
struct mk_run_note {
    struct mk_run_id id; /* with the last attempt, or the next one */
    bool abandoned;      /* in that attempt; the next three say how */
    enum mk_run_cause cause;
    uint64_t limit_ms;
    char why[MK_RUN_WHY_MAX];
    struct mk_id lacked; /* the module for whose lack it was abandoned; or zero */
    uint64_t decided_at; /* a decision to skip it was applied there, before a rewind */
    uint64_t false_hint; /* a decision was foreseen there, and did not come */
    bool is_fuel;        /* its MK_RUN_TIME was MK_RUN_FUEL; this is not stored */
    bool retries_now;    /* the cause may be gone since that attempt, so the next does not wait */
};

/** mk_run_abandon() of an upgrade whose code this member does not have. */
bool mk_run_abandon_upgrade(struct mk_apply *a, const struct mk_fault *why);

/** There is no committee: an abandoned run is skipped at once, at any protocol. */
void mk_state_stand_alone(struct mk_state *s);

/** Shows an entry of the log that is not applied yet. Call it in the order of the log, for the
 * entries that mk_state_apply() will get. false: too many are known; show it again later. */
bool mk_state_foresee(struct mk_state *s, uint64_t index, struct mk_bytes entry);
/** Is it of a kind that mk_state_foresee() looks at? */
bool mk_state_foresees(struct mk_bytes entry);
/** Forgets those entries, so that the log can be shown again. */
void mk_state_forget_foreseen(struct mk_state *s);

/** Does the state depend on a skip that is not decided, or is it wrong? */
bool mk_state_in_doubt(const struct mk_state *s);
/** The first entry from which on that is so; UINT64_MAX: it is not. */
uint64_t mk_state_doubt_index(const struct mk_state *s);
/** The i-th doubt, the earliest first; NULL: there are no more. Lent until the next entry. */
const struct mk_doubt *mk_state_doubt(const struct mk_state *s, size_t i);
/** Is the state wrong, however its doubts are resolved? No rule runs until it is rewound. */
bool mk_state_must_rewind(const struct mk_state *s);
/** The last entries in which a run was completed, and an expensive one; 0: none since the state
 * was made or restored. */
uint64_t mk_state_ran_at(const struct mk_state *s);
uint64_t mk_state_expensive_at(const struct mk_state *s);

/** This member has completed the runs up to `completed` before, so they get the largest limits.
 * Those up to `recorded` get none. */
void mk_state_recall(struct mk_state *s, uint64_t completed, uint64_t recorded);
/** The i-th note, or that of a run; NULL: there is none. Lent until the next entry. */
const struct mk_run_note *mk_state_note_at(const struct mk_state *s, size_t i);
const struct mk_run_note *mk_state_note(const struct mk_state *s, const struct mk_run_place *p);
/** Adds a note of an earlier process; copied. */
void mk_state_add_note(struct mk_state *s, const struct mk_run_note *note);
/** After the next rewind that run is started again, as the next attempt. */
void mk_state_retry(struct mk_state *s, const struct mk_doubt *d);
/** Counts all doubts as skipped, by the decision of a removal. mk_state_order() must follow. */
void mk_state_skip_doubts(struct mk_state *s);
void mk_state_forget_notes(struct mk_state *s);

const char *mk_run_cause_name(enum mk_run_cause c); /* "time", "memory", "stack", "crash", "halt" */

#endif
