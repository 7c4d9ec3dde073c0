/* hosted.h - a node's own members, for code that runs beside them. It is not installed. */
#ifndef INTERNAL_HOSTED_H
#define INTERNAL_HOSTED_H

#include <mosaik/node.h>

/** A member's state as far as it has applied the log; lent until the loop is entered again. */
struct mk_hosted {
    struct mk_machine *machine;
    const struct mk_surfaces *surfaces;
};
/** False: the node runs no founded member of that deployment. */
bool mk_hosted_state(struct mk_node *n, struct mk_hosted *ret, const struct mk_id *deployment);

/** Makes the member delay its first clock reading while a revision is pending, so that the time for
 * which the committee was down passes under the new rules (docs/reference/timers.md). Call it
 * before the loop first runs. An unknown deployment is ignored. */
void mk_hosted_revise_first(struct mk_node *n, const struct mk_id *deployment);

#endif
