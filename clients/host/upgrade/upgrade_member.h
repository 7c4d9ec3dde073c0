/* upgrade_member.h - a running node's side of upgrades. */
#ifndef HOST_UPGRADE_MEMBER_H
#define HOST_UPGRADE_MEMBER_H

#include "host/proposal_kinds.h"

struct upgrade_members;

/** What the node does for them. */
struct upgrade_node {
    struct host_io *io; /* borrowed, like the texts */
    const char *config, *agree_command;
    /** Closes that member, and opens it with the chain that is allowed now. It runs the loop. */
    int (*reopen)(void *arg, const struct mk_id *deployment, struct mk_fault *reterr);
    /** A member is closed and cannot be opened, so the node must end. */
    void (*failed)(void *arg, const char *why);
    /** False: a member that may need a proposed module is not open. */
    bool (*has_all_members)(void *arg);
    void *arg;
};
struct upgrade_members *upgrade_members_new(const struct upgrade_node *node);
/** Before the node closes. It forgets the members. NULL is fine. */
void upgrade_members_free(struct upgrade_members *u);

/** Call it for each component that is about to be added, also again. It ignores all but members
 * that run a module. `from` is the deployment whose state it takes over. */
void upgrade_members_note(struct upgrade_members *u, const struct mk_component_options *o,
                          struct mk_opt_id from);
/** Call it once that component is added, before the loop runs. It stops a member whose owner has
 * withdrawn consent. */
void upgrade_members_added(struct upgrade_members *u, struct mk_node *n,
                           const struct mk_id *deployment);
/** Lent. NULL: the node has no member of that deployment that runs a module. */
const char *upgrade_members_label(const struct upgrade_members *u, const struct mk_id *deployment);

/** A round: first each open proposal, oldest first, and then the work, which runs the loop. True:
 * something is under way, so the next round should come soon. */
void upgrade_members_offer(struct upgrade_members *u, const struct mk_proposal_view *v,
                           const struct mk_peer *self);
bool upgrade_members_work(struct upgrade_members *u, const struct proposal_site *s);

#endif
