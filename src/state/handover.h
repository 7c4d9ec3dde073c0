/* handover.h - the operators that a deployment has passed to (mosaik/handover.h). The Founding
 * stays as it is. */
#ifndef STATE_HANDOVER_H
#define STATE_HANDOVER_H

#include "state/state.h"

MK_SEQ_DECLARE(mk_handovers, mk_handover) /* oldest first */

/** Would it be taken now? 0; MK_EEXISTS: it was; MK_EREFUSED, MK_ENOTSUP (the group's protocol)
 * with the rule. */
[[nodiscard]] int mk_handover_check(const struct mk_state *s, const struct mk_handover *h,
                                    struct mk_fault *reterr);
void mk_apply_handover(struct mk_state *s, const struct mk_handover *h, struct mk_applied *ret);
/** Lent until the next apply or restore. */
struct mk_handovers mk_state_handovers(const struct mk_state *s);
/** The present one; none before the founding. */
struct mk_opt_peer mk_state_operator(const struct mk_state *s);
/** Replaces them by pc(mk_handovers), or by none if that is empty. The Founding, the level and
 * the access changes must be restored first. MK_EMALFORMED. */
[[nodiscard]] int mk_handovers_restore(struct mk_state *s, struct mk_bytes pc);

#endif
