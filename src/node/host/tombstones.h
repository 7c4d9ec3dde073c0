/* tombstones.h - the tombstones in a node's store (proof/tombstone.h). */
#ifndef NODE_HOST_TOMBSTONES_H
#define NODE_HOST_TOMBSTONES_H

#include "node/node.h"
#include "node/proof/tombstone.h"

#define MK_FACT_TOMBSTONE "tombstone" /* pc(Tombstone) */

/* --- tombstones.c; results are lent from arena, and until the loop runs again ----------------- */

/** NULL: none is stored. */
const struct mk_tombstone *mk_tombstone_of(struct mk_node *n, const struct mk_id *deployment,
                                           struct mk_arena *arena);
/** The same, but it is made and stored first if the member has a certified marker. */
const struct mk_tombstone *mk_tombstone_keep(struct mk_host *h, struct mk_arena *arena);
/** Adds the entries of h's surfaces. False: they are no small, public maps in their last state. */
bool mk_tombstone_add_entries(struct mk_tombstone *io, const struct mk_host *h,
                              struct mk_arena *arena);
/** Those of a deployment and its successors, in that order. Carried states have certificates
 * instead, and are left out here and below. */
struct mk_tombstones mk_tombstones_from(struct mk_node *n, const struct mk_id *deployment,
                                        struct mk_arena *arena);
/** Those that lead to a deployment, each after that of its successor. */
struct mk_tombstones mk_tombstones_before(struct mk_node *n, const struct mk_id *deployment,
                                          struct mk_arena *arena);
/** Stores those of another node's mk_tombstones_before() that verifiably lead to h. */
void mk_tombstones_take(const struct mk_host *h, struct mk_tombstones all);

/* --- tombstone_serve.c ------------------------------------------------------------------------ */

/** Answers a reader of a freed deployment, or a client if hello is NULL, as mk_service.accept. */
unsigned mk_tombstone_accept(struct mk_list *readers, struct mk_conv *c,
                             const struct mk_tombstone *t, const struct mk_surface_hello *hello,
                             char detail[MK_REASON_MAX]);
void mk_tombstone_dismiss_all(struct mk_list *readers);

#endif
