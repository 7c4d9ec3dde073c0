/* cancellations.h - a writer takes back a signed command (spec/trust.md, "Final refusals").
 *
 * A command that members have turned away stays valid until its end, and any of them can log it. So
 * its writer signs a barrier with the same session, number and end. The receipt of that proves that
 * the command was never applied and never will be.
 *
 * Such a writer may have no admission, and keys cost nothing. All cancellations are therefore kept
 * as the sessions of one peer, whose key nobody has, and that peer gets a fixed number of them. */
#ifndef STATE_CANCELLATIONS_H
#define STATE_CANCELLATIONS_H

#include "state/state.h"

#define MK_CANCELLATIONS_MAX 4096U
/** The barrier's command, in the place of a surface's id. */
#define MK_CANCEL_COMMAND "mosaik.cancel.v1"

/** Does this command of a barrier cancel, at the state's level? */
bool mk_cancellation_is(const struct mk_state *s, struct mk_bytes command);
/** 0: the sender's command with c's session and number is never applied. MK_EUNKNOWN: it may have
 * been, or there is no room to prevent it. */
int mk_cancellation_apply(struct mk_state *s, const struct mk_peer *sender,
                          const struct mk_write_command *c, struct mk_fault *reterr);
bool mk_cancellation_covers(const struct mk_state *s, const struct mk_peer *sender,
                            const struct mk_write_command *c);

#endif
