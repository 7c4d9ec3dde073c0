/* carry.h - keeping a component's state across deployments (spec/committees.md, "Carrying the
 * state"). Not installed. */
#ifndef INTERNAL_CARRY_H
#define INTERNAL_CARRY_H

#include <mosaik/evidence.h>
#include <mosaik/reference.h>

struct mk_bond;
struct mk_feed;
struct mk_node;

/** The marker that retires a deployment at once, and hands its state to `next`. That has version 0,
 * and its roster is the old committee's present one. The marker depends on nothing else, so all
 * owners sign the same bytes. It borrows next's label. */
struct mk_retirement_marker mk_carry_marker(const struct mk_reference *next);
/** Is it such a marker? */
bool mk_carry_is_marker(const struct mk_retirement_marker *m);
/** The same for a commit's payload, pc(RetirementMarker). */
bool mk_marker_carries(struct mk_bytes marker);

/** A component that was added in this turn of the loop continues the deployment `from`. It is then
 * never founded empty. Does nothing if the node does not run it, or has its log already. */
void mk_node_carry(struct mk_node *n, const struct mk_id *deployment, const struct mk_id *from);

/** Asks, for each component that the node runs now, whether a complete rotation has retired it.
 * Such a one does not count for readiness: after a lost disk, nobody may be left to send it the
 * marker. */
void mk_node_note_ended(struct mk_node *n,
                        bool (*has_ended)(void *arg, const struct mk_id *stable_id,
                                          const struct mk_id *deployment),
                        void *arg);

/** Is it known that the bond's present deployment is that one, or has its state? */
bool mk_bond_continues(const struct mk_bond *b, const struct mk_id *deployment);
/** Does the feed's present deployment have the items of that earlier one, under the same numbers?
 */
bool mk_feed_continues(const struct mk_feed *f, const struct mk_id *deployment);

/* --- for state machines that observe a component ---------------------------------------------- */

/** What a certificate, pc(Carried), states. */
struct mk_carry_facts {
    const struct mk_id *predecessors; /* the latest ones, oldest first; the last one handed over */
    size_t n_predecessors;
    struct mk_id content_hash; /* this and the rest are the successor's */
    struct mk_roster roster;
    struct mk_trust trust;
    struct mk_opt_peer first_operator;
};
/** Verifies nothing. *ret is lent from arena. MK_EMALFORMED. */
[[nodiscard]] int mk_carry_read(struct mk_carry_facts *ret, struct mk_bytes carried,
                                struct mk_arena *arena);
/** The same, if a quorum has signed it. Either the deployment of anchor->first handed over, and
 * `chain` leads to its last roster, or that deployment is the successor. Pure. ret->trust is at
 * least the anchor's. MK_EMALFORMED, MK_ESIGNATURE, or an error of mk_evidence_resolve(). */
[[nodiscard]] int mk_evidence_verify_carry(struct mk_evidence_book *b, struct mk_carry_facts *ret,
                                           const struct mk_evidence_anchor *anchor,
                                           struct mk_roster_changes chain, struct mk_bytes carried,
                                           struct mk_arena *arena, struct mk_fault *reterr);
/** Does a surface whose commit 1 continues `before` have its commits from another deployment? */
bool mk_chain_is_inherited(const struct mk_id *surface, const struct mk_id *deployment,
                           const struct mk_id *before);

/* --- for their drivers; results are lent until the loop runs again ---------------------------- */

/** Have the members been asked for the predecessors and the successor of the bond's deployment? If
 * not, they are asked now; call it again later. */
bool mk_bond_trace(struct mk_bond *b);
/** The certificate that founded the bond's deployment. Empty: none is known. */
struct mk_bytes mk_bond_origin(const struct mk_bond *b);
/** The certificate by which the bond has left `from`, and the changes of that deployment's roster.
 * false: it has not. */
bool mk_bond_departure(const struct mk_bond *b, const struct mk_id *from,
                       struct mk_roster_changes *ret_chain, struct mk_bytes *ret_carried);
/** The operator's newest Deployment, if mk_bond_continues() holds for what it names. */
bool mk_bond_continued_record(struct mk_bond *b, struct mk_deployment *ret);

#endif
