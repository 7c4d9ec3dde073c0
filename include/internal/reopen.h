/* reopen.h - giving one running member another state machine, while the node's other components go
 * on. It is not installed. */
#ifndef INTERNAL_REOPEN_H
#define INTERNAL_REOPEN_H

#include <mosaik/node.h>

struct mk_member_view {
    struct mk_reference reference;  /* of its own committee */
    const struct mk_roster *roster; /* the newest that it has applied */
    bool withholds;                 /* its code map may rest on an input that will be skipped */
    bool retired;
    /* Why it has stopped, or else has abandoned a run that is undecided; empty: neither. */
    char stopped[256];
    struct mk_id lacked; /* the module, if its lack is that reason; or zero */
    bool has_stopped;    /* and is not merely undecided */
    /* Only of a read replica. */
    const struct mk_machine *machine;
    const struct mk_surfaces *copy;
};
/** Also for a member that has stopped, and for a read replica that serves. Lent until the loop
 * runs. False: there is no such member. */
bool mk_node_member_view(struct mk_node *n, struct mk_member_view *ret,
                         const struct mk_id *deployment);

/** Would a quorum of the members stay linked if this node's member closed for a moment? Also true
 * if it never could, as in a committee of two, or if the member takes no part now. */
bool mk_node_can_spare(struct mk_node *n, const struct mk_id *deployment);

/** Makes proposals count by the newest roster in that member's log. Its state has an older one
 * until it has replayed that log, which a stopped member never does. */
void mk_node_recall_roster(struct mk_node *n, const struct mk_id *deployment);
/** If that member leads, it hands over. This runs the loop for two seconds at most. */
void mk_node_step_down(struct mk_node *n, const struct mk_id *deployment);
/** While an earlier revision is in force, that member counts as down for all commands except
 * approvals. Call it after each mk_node_add(), before the loop runs. */
void mk_node_consent_from(struct mk_node *n, const struct mk_id *deployment, uint32_t revision);
/** Stops that member until it is opened again. It runs no more rules, but its node still takes part
 * in the committee's proposals. why is copied, and comes from mk_fault_lacks_code(). */
void mk_node_stop_member(struct mk_node *n, const struct mk_id *deployment,
                         const struct mk_fault *why);

/** Closes the member or read replica of that deployment, so that mk_node_add() opens it again from
 * the disk, as after a restart. A leader first hands over. It runs the loop for a few seconds at
 * most, so it must not be called from the loop. Commands of mk_hosted_submit() are dropped without
 * a callback.
 *
 * Call it also before another attempt, if mk_node_add() has failed. After an error the member is
 * closed, and only a restart of the node can open it. */
int mk_node_remove_member(struct mk_node *n, const struct mk_id *deployment,
                          struct mk_fault *reterr);

#endif
