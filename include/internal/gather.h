/* gather.h - members send each other their signatures over a change, and whoever has a quorum
 * submits it (spec/proposals.md). It is not installed.
 *
 * Each call is one attempt: it signs, sends the signature to the other members, and submits the
 * change if a quorum has signed. Repeat it every second or two until the change is done. Nothing is
 * stored, so a restart needs no recovery. A signature cannot be taken back: call only for a change
 * that the node's owner has agreed to.
 *
 * All return 0 if the change was submitted; MK_ENOMAJORITY while signatures are missing;
 * MK_ENOTFOUND if this node is not a member; or the committee's refusal, which may be temporary. */
#ifndef INTERNAL_GATHER_H
#define INTERNAL_GATHER_H

#include <internal/proposals.h>

/** takes is MK_TRUST_ALL, unless the committee is to take a trust with this roster. */
int mk_gather_roster(struct mk_node *n, const struct mk_roster *next, enum mk_trust_rule takes,
                     struct mk_fault *reterr);
/** Also MK_EEXISTS: the marker is committed. */
int mk_gather_retirement(struct mk_node *n, const struct mk_id *deployment,
                         const struct mk_retirement_marker *marker, struct mk_fault *reterr);
/** Tells the other members that this one will never sign the retirement that a proposal asks for.
 * 0: so many have said the same that the rest, with the members that may lie, are no quorum. */
int mk_gather_renunciation(struct mk_node *n, const struct mk_id *deployment,
                           const struct mk_id *proposal, struct mk_fault *reterr);
/** Sends the same signature, but only while another member is gathering them. */
void mk_gather_answer_renunciation(struct mk_node *n, const struct mk_id *deployment,
                                   const struct mk_id *proposal);
/** Takes a member's signature over the roster of that id, which arrived some other way. */
void mk_gather_hear(struct mk_node *n, const struct mk_id *roster,
                    const struct mk_peer_signature *signature);

/** A change of one committee's hosts. */
struct mk_seating {
    struct mk_proposal_committee committee;
    const struct mk_peer *joins, *leaves; /* either may be NULL */
    bool takes_trust; /* with its third member, the committee takes trust = "majority" */
};
/** Has it happened, at any time since committee.epoch? Such a change is never made again, so old
 * consent cannot undo a later change. False if the node does not run that committee. */
bool mk_seating_is_done(struct mk_node *n, const struct mk_seating *s);
/** Is it done, and did a quorum of the roster before it agree to r? */
bool mk_seating_was_agreed(struct mk_node *n, const struct mk_seating *s,
                           const struct mk_proposal_record *r);
/** Does the node run a member of that deployment, which is not retired? Then *ret is the newest
 * roster that it has applied, lent until the loop is entered again. */
bool mk_seating_roster(struct mk_node *n, const struct mk_roster **ret,
                       const struct mk_id *deployment);
/** mk_gather_roster() for the present roster with that change. It signs only while this member and
 * a quorum agree to r, and the new host is linked. r is NULL where the caller has the consent. Also
 * MK_EEXISTS: it is done; MK_ERETIRED. */
int mk_gather_seating(struct mk_node *n, const struct mk_seating *s,
                      const struct mk_proposal_record *r, struct mk_fault *reterr);
/** mk_gather_roster() for the present peers with a quorum of two thirds. It signs only while the
 * change is possible, and this member and a quorum agree to r. r is NULL where the caller has its
 * owner's consent. Also MK_EEXISTS: two thirds sign already; MK_ERETIRED. */
int mk_gather_raise(struct mk_node *n, const struct mk_id *deployment,
                    const struct mk_proposal_record *r, struct mk_fault *reterr);
/** Has the member of that committee, or of its successor, insist on that protocol and revision
 * while its owner and a quorum agree to r. The members tell each other, so nothing is signed here.
 * Three results are final. MK_EEXISTS: both are in force; MK_ERETIRED; MK_EREFUSED: the upgrade
 * rule has failed. MK_ENOTSUP: the node runs another program. */
int mk_gather_finish(struct mk_node *n, const struct mk_id *deployment, uint16_t protocol,
                     uint16_t revision, const struct mk_proposal_record *r,
                     struct mk_fault *reterr);
/** The roster that the node knows for that epoch, also of a retired committee; lent as above. An
 * epoch before the first gives the first. NULL: it has not reached it, or runs no such member. */
const struct mk_roster *mk_seating_roster_at(struct mk_node *n,
                                             const struct mk_proposal_committee *at);
/** mk_gather_roster() for the next change of hosts or of the quorum that a committee has made since
 * that epoch, and its successor has not. Also MK_EEXISTS: none is left for this node. */
int mk_gather_succession(struct mk_node *n, const struct mk_proposal_committee *since,
                         const struct mk_id *successor, struct mk_fault *reterr);
/** Can that committee certify a write? Also 0 if the node is not its member, or it is retired.
 * MK_ETIMEDOUT: it is stalled, with the cause and the next command; MK_ENOMAJORITY: not yet. */
[[nodiscard]] int mk_seating_check_service(struct mk_node *n, const struct mk_id *deployment,
                                           struct mk_fault *reterr);

#endif
