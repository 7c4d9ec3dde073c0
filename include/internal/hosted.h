/* hosted.h - a node's own members, for code that runs beside them. It is not installed. */
#ifndef INTERNAL_HOSTED_H
#define INTERNAL_HOSTED_H

#include <mosaik/node.h>

/** A member's state as far as it has applied the log; lent until the loop is entered again. */
struct mk_hosted {
    struct mk_machine *machine;
    const struct mk_surfaces *surfaces;
    const struct mk_roster *roster;
    struct mk_trust trust;
    bool leads;
    bool replaying; /* the state is not yet as new as before a restart, or is below the floor */
    bool raised;    /* a roster change has raised the quorum of `trust`; files do not state that */
    bool has_leader;
    uint64_t applied;
    struct mk_opt_peer operator_; /* whom it obeys */
};
/** False: the node runs no founded member or standby of that deployment. */
bool mk_hosted_state(struct mk_node *n, struct mk_hosted *ret, const struct mk_id *deployment);
/** Does the node have a member of that deployment, founded or not? */
bool mk_hosted_runs(struct mk_node *n, const struct mk_id *deployment);
/** Has that member applied a retirement marker that is in effect? */
bool mk_hosted_is_retired(struct mk_node *n, const struct mk_id *deployment);
/** Does that member wait for a predecessor's state, and could it take that over now? */
bool mk_hosted_can_carry(struct mk_node *n, const struct mk_id *deployment);
/** The deployment that took over old's state, if this node runs it or a later one. */
bool mk_hosted_heir(struct mk_node *n, struct mk_id *ret, const struct mk_reference *old);
/** Its driver, also once it has left the roster; lent as above. NULL: there is none. */
struct mk_driver *mk_hosted_driver(struct mk_node *n, const struct mk_id *deployment);
/** The node on which a member's driver runs. */
struct mk_node *mk_host_node(const struct mk_host *h);
/** Has the node stored a log of that committee? The member need not be open. */
bool mk_hosted_has_log(struct mk_node *n, const struct mk_id *deployment);
/** Has that member taken part in founding its committee since the node started? */
bool mk_hosted_began_log(struct mk_node *n, const struct mk_id *deployment);
/** That member's retirement marker, lent as above. False: it has applied none. */
bool mk_hosted_marker(struct mk_node *n, struct mk_retirement_marker *ret,
                      const struct mk_id *deployment);

/** The certified roster change that led to an epoch; lent as above, and from a. */
bool mk_hosted_change(struct mk_node *n, struct mk_roster_change *ret,
                      const struct mk_id *deployment, uint64_t epoch, struct mk_arena *a);
/** mk_host_execute() in that member's name; x is borrowed until cb, or until the member closes.
 * MK_ENOTFOUND: it is not on the roster. */
int mk_hosted_submit(struct mk_node *n, struct mk_exec *x, const struct mk_id *deployment,
                     struct mk_bytes command);
/** For a caller that repeats a command until the state shows its effect. It does nothing while that
 * member has such a command under way. */
void mk_hosted_submit_unawaited(struct mk_node *n, const struct mk_id *deployment,
                                struct mk_bytes command);

/** Proposes the next roster through that member. 0: it is on its way. Asking again does no harm. */
int mk_hosted_propose(struct mk_node *n, const struct mk_roster *next,
                      struct mk_peer_signatures signatures, struct mk_fault *reterr);
/** On the leader, these peers get the log without a vote. A standby lists itself. */
void mk_hosted_set_standby(struct mk_node *n, const struct mk_id *deployment,
                           const struct mk_peer *peers, size_t count);
/** Until the node closes, that member refuses the requests that only the operator's key permits. */
void mk_hosted_ignore_operator(struct mk_node *n, const struct mk_id *deployment);
/** Is there a link to the peer that answers pings? */
bool mk_network_reaches(struct mk_network *n, const struct mk_peer *peer);

struct mk_hosted_watch;
/** Calls cb whenever that member may have applied something. NULL if the node has no such member.
 * End it before the node closes. */
struct mk_hosted_watch *mk_hosted_watch(struct mk_node *n, const struct mk_id *deployment,
                                        void (*cb)(void *arg), void *arg);
void mk_hosted_unwatch(struct mk_hosted_watch *w); /* NULL is fine */
/** Has every gate of the node check its admitted peers again. */
void mk_hosted_recheck(struct mk_node *n);

#endif
