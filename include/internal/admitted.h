/* admitted.h - commands that a member may send only if the ACL admits it like any client. */
#ifndef INTERNAL_ADMITTED_H
#define INTERNAL_ADMITTED_H

#include <mosaik/machine.h>

/** Does the log admit the sender as a writer? Call it only where a minority may lie; there it can
 * be false only for a member. Members' tickets are checked only after a machine has asked this, so
 * refuse with MK_ESTALE: a client's repeat may succeed. */
bool mk_apply_sender_is_admitted(struct mk_apply *a);

#endif
