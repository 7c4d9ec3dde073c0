/* revision.h - which rules of a machine are in force (mosaik/machine.h,
 * docs/reference/revisions.md).
 *
 * A machine that wraps another has revisions of its own, so each is named by its machine. They rise
 * by one with each Revise entry, and travel in the snapshots of protocol 4 and later. */
#ifndef STATE_REVISION_H
#define STATE_REVISION_H

#include "state/state.h"

struct mk_run_note;

/** The innermost machine, which is the service's own; lent. */
struct mk_machine *mk_state_own_machine(const struct mk_state *s);

/** The lowest revision of that layer at which a committee serves. */
uint16_t mk_revision_floor(const struct mk_machine *m);
/** Is its level below MK_PROTOCOL_FLOOR, or a revision below its floor? A retired state never is,
 * since it keeps its rules. */
bool mk_state_is_below_floor(const struct mk_state *s);

/** The entry is refused, and the revision stays, if the run of its `upgrade` is skipped. */
void mk_apply_revise(struct mk_state *s, const struct mk_revise *r, struct mk_applied *ret);
/** From now on the entries come from a test or a trial, and not from a committee. */
void mk_state_begin_trial(struct mk_state *s);
/** How this member abandoned the last run of the last entry, while that is undecided; else NULL. */
const struct mk_run_note *mk_state_abandoned_last(const struct mk_state *s);
/** How many of the machine's surfaces exist at its present revision. */
unsigned mk_revision_surfaces(const struct mk_machine *m);

/** The revisions as bytes, and back into the machine. MK_EMALFORMED; MK_ENOTSUP. */
void mk_revisions_snapshot(const struct mk_state *s, struct mk_buf *out);
[[nodiscard]] int mk_revisions_restore(struct mk_state *s, struct mk_reader *in,
                                       struct mk_fault *reterr);
/** The same errors, without changing the machine. */
[[nodiscard]] int mk_revisions_check(const struct mk_state *s, struct mk_reader in,
                                     struct mk_fault *reterr);

#endif
