/* rollback.h - reporting that a component's hosts went back to older data.
 *
 * Once one surface shows a rollback, the gateway refuses the whole component: its other copies may
 * hold lost items too. No tool accepts a rollback, because a dishonest host can stage one. */
#ifndef DOOR_ROLLBACK_H
#define DOOR_ROLLBACK_H

#include "gateway/calls/call.h"

/** Marks the component if the copy of s has failed because of a rollback. */
void door_rollback_detect(struct door_surface *s);
/** The same after a read that needs no copy has ended with err. */
void door_rollback_note(struct door_component *k, int err, const struct mk_fault *fault);
/** Fails the call and returns false if the component is marked. */
[[nodiscard]] bool door_rollback_check(struct door_call *c, const struct door_component *k);

#endif
