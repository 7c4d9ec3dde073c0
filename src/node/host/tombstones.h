/* tombstones.h - the tombstones in a node's store (proof/tombstone.h). */
#ifndef NODE_HOST_TOMBSTONES_H
#define NODE_HOST_TOMBSTONES_H

#include "node/node.h"
#include "node/proof/tombstone.h"

#define MK_FACT_TOMBSTONE "tombstone" /* pc(Tombstone) */
/* Varints: the latest end of a forgotten session, and then each session's key and last number. */
#define MK_FACT_SESSIONS "last-sessions"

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

/** The first field of the owner of each conversation with a tombstone. */
struct mk_tombstone_guest {
    struct mk_list node;
    struct mk_conv *conv;
    struct mk_arena arena;
};

/** Answers a reader of a freed deployment, as mk_service.accept. */
unsigned mk_tombstone_accept_reader(struct mk_list *guests, struct mk_conv *c,
                                    const struct mk_tombstone *t,
                                    const struct mk_surface_hello *hello,
                                    char detail[MK_REASON_MAX]);
void mk_tombstone_dismiss_all(struct mk_list *guests);
/** Frees the conversation's owner. */
void mk_tombstone_on_closed(struct mk_conv *c, unsigned close, const char *detail);
/** The same, and closes it. */
void mk_tombstone_dismiss(struct mk_conv *c, unsigned close);
/** The text of its members' MK_ERETIRED. */
void mk_tombstone_explain(const struct mk_tombstone *t, struct mk_fault *ret);

/* --- tombstone_exec.c ------------------------------------------------------------------------- */

/** The value of MK_FACT_SESSIONS, lent from arena. Empty: they are too many. */
struct mk_bytes mk_tombstone_sessions(const struct mk_host *h, struct mk_arena *arena);
/** Answers an "exec" conversation for a freed deployment. Returns 0, or the close code. */
unsigned mk_tombstone_accept_client(struct mk_node *n, struct mk_conv *c,
                                    const struct mk_tombstone *t);

#endif
