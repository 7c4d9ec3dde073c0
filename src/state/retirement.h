/* retirement.h - the end of a deployment (spec/committees.md, "Retirement").
 *
 *   running --Retire--> retired --effective_at--> over
 *
 * Retired: every surface has the marker as its last commit, the machine is not called any more and
 * commands are refused; queries and look-ups are answered, under heads that are renewed. Over: the
 * machine's time stands still, and queries and look-ups are answered with the marker. */
#ifndef STATE_RETIREMENT_H
#define STATE_RETIREMENT_H

#include "state/state.h"

/** Part of a state; all zero while it runs. */
struct mk_retirement {
    uint64_t index;       /* of the log entry */
    struct mk_buf marker; /* pc */
    struct mk_retirement_instant effective_at;
    struct mk_buf fixed; /* carry.c; empty unless the marker carries the state */
};

/** Would it be taken now? 0; MK_EEXISTS: this very marker is committed; MK_EREFUSED, MK_EMALFORMED,
 * MK_ENOTSUP (the group's protocol) with the rule. */
[[nodiscard]] int mk_retire_check(const struct mk_state *s, const struct mk_retire *r,
                                  struct mk_fault *reterr);
void mk_apply_retire(struct mk_state *s, const struct mk_retire *r, struct mk_applied *ret);
bool mk_state_retired(const struct mk_state *s);
bool mk_state_over(const struct mk_state *s);
/** pc(RetirementMarker), lent; empty while it runs. */
struct mk_bytes mk_state_marker(const struct mk_state *s);
/** The machine time at which a retired state is over; UINT64_MAX: none. */
uint64_t mk_retirement_waits_for(const struct mk_state *s);
/** Appends nothing while it runs, so earlier snapshots keep their form. _restore reads to the end
 * of in; MK_EMALFORMED. */
void mk_retirement_snapshot(const struct mk_state *s, struct mk_buf *out);
[[nodiscard]] int mk_retirement_restore(struct mk_state *s, struct mk_reader *in);

/** MK_ERETIRED, and "retired" with the replacement that the marker names. Outcomes in the
 * replicated state hold this text. */
int mk_retired_fault(struct mk_fault *reterr, struct mk_bytes marker);
/** The same for s's own marker, and with MK_CARRY_RULE if that carries the state. */
int mk_state_retired_fault(const struct mk_state *s, struct mk_fault *reterr);
/** Does the marker name another deployment of this stable id? */
bool mk_marker_continues(struct mk_bytes marker, const struct mk_id *stable_id);

#endif
