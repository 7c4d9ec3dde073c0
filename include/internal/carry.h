/* carry.h - keeping a component's state across deployments (spec/committees.md, "Carrying the
 * state"). Not installed. */
#ifndef INTERNAL_CARRY_H
#define INTERNAL_CARRY_H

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

#endif
