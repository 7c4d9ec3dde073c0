/* transaction.h - if these comparisons hold, then these steps, else those: over any surfaces of one
 * component of collections (collection.h), atomically. docs/reference/transactions.md has the
 * rules.
 *
 *     struct mk_txn *t = mk_txn_new();
 *     mk_txn_if(t, &stock, key, MK_TXN_KEY_VERSION, MK_TXN_EQUAL, seen);
 *     mk_txn_put(t, MK_TXN_THEN, &stock, key, one_less, 0);
 *     mk_txn_write(t, MK_TXN_THEN, &orders, &push_back, 0);
 *     mk_txn_get(t, MK_TXN_ELSE, &stock, key, true);
 *     rv = mk_txn_commit_wait(bond, t, MK_STEP_CERTIFIED, 5000, &result, &arena, &fault);
 *     if (rv == 0 && !result.succeeded)
 *         seen = result.steps.v[0].version;    // somebody else was first
 *     mk_txn_free(t);
 *
 * A key is pc(K) of a map or queue, the element's pc(T) of a set, and empty for a cell or once; a
 * vec and a stream have none. Its version is the version of its surface at which it last changed,
 * and 0 while it is absent. */
#ifndef MOSAIK_TRANSACTION_H
#define MOSAIK_TRANSACTION_H

#include <mosaik/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_TXN_MAX 128u /* comparisons of a transaction, and steps of each branch */

enum mk_txn_target {
    MK_TXN_KEY_VERSION,     /* 0: the key is absent */
    MK_TXN_KEY_LEASE,       /* the id of its lease; 0: it has none, or is absent */
    MK_TXN_SURFACE_VERSION, /* the key is empty for this and the next */
    MK_TXN_SURFACE_COUNT,   /* entries; of a stream always 0 */
};
enum mk_txn_relation {
    MK_TXN_EQUAL,
    MK_TXN_NOT_EQUAL,
    MK_TXN_LESS,
    MK_TXN_LESS_EQUAL,
    MK_TXN_GREATER,
    MK_TXN_GREATER_EQUAL,
};
enum mk_txn_branch { MK_TXN_THEN, MK_TXN_ELSE };

#define MK_TXN_STEP_RESULT_TABLE(F, S)                                                             \
    F(S, mk_u64, version)        /* write: the surface's, after the transaction; get: the key's */ \
    F(S, mk_bool, changed)       /* write: the transaction changed that surface */                 \
    F(S, mk_u64, lease)          /* get: the key's lease, or 0 */                                  \
    F(S, mk_opt_op_value, value) /* get: none where it is absent or was not asked for */
MK_STRUCT_DECLARE(mk_txn_step_result, MK_TXN_STEP_RESULT_TABLE)
MK_SEQ_DECLARE(mk_txn_step_results, mk_txn_step_result)
#define MK_TXN_RESULT_TABLE(F, S)                                          \
    F(S, mk_bool, succeeded)         /* true: `then` ran; false: `else` */ \
    F(S, mk_txn_step_results, steps) /* one for each step of that branch */
MK_STRUCT_DECLARE(mk_txn_result, MK_TXN_RESULT_TABLE)

/* --- building -------------------------------------------------------------------------------- */
/* Specs are borrowed until mk_txn_free(); everything else is copied. The first mistake (a limit, an
 * op for another shape) is kept, and reported when the transaction is sent. */

struct mk_txn;

/** An empty one, which succeeds and does nothing; given. It may be sent more than once. */
struct mk_txn *mk_txn_new(void);
void mk_txn_free(struct mk_txn *t); /* NULL is fine */

/** Adds the comparison "target relation number". `then` runs when all comparisons hold. */
void mk_txn_if(struct mk_txn *t, const struct mk_surface_spec *spec, struct mk_bytes key,
               enum mk_txn_target target, enum mk_txn_relation relation, uint64_t number);
/** The key is present, and its value is (equal) or is not (!equal) these bytes. */
void mk_txn_if_value(struct mk_txn *t, const struct mk_surface_spec *spec, struct mk_bytes key,
                     bool equal, struct mk_bytes value);
/** The key is absent: its version is 0. */
void mk_txn_if_absent(struct mk_txn *t, const struct mk_surface_spec *spec, struct mk_bytes key);

/** Adds a write. Steps run in order, and each sees those before it.
 *
 *  lease  the entries that it sets end with this lease (lease.h): of a map, set, cell or queue.
 *         0: they stay, also those that had a lease before. */
void mk_txn_write(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                  const struct mk_op *op, uint64_t lease);
/** Short for the write that sets one key of a map, or a cell. */
void mk_txn_put(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                struct mk_bytes key, struct mk_bytes value, uint64_t lease);
/** Short for the write that removes one key of a map, set or queue, or empties a cell. */
void mk_txn_remove(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                   struct mk_bytes key);
/** Adds a read of a key's version and lease, and of its value if with_value. It is linearizable,
 * and carries no proof. All results together have MK_ANSWER_MAX bytes at most. */
void mk_txn_get(struct mk_txn *t, enum mk_txn_branch branch, const struct mk_surface_spec *spec,
                struct mk_bytes key, bool with_value);

/* --- sending ---------------------------------------------------------------------------------- */

/** Blocks (network.h).
 *   0             one branch ran whole; *ret says which, and is lent from arena.
 *   MK_EREFUSED   a step was refused, with the rule; nothing changed.
 *   MK_ENOTFOUND  a step's lease has ended; nothing changed.
 *   MK_ENOTSUP    until the deadline some member ran a build without transactions.
 *   MK_EINVALID, MK_ELIMIT  a mistake in building; nothing was sent.
 * Else what mk_execute_wait() returns. */
int mk_txn_commit_wait(struct mk_bond *b, const struct mk_txn *t, enum mk_step step,
                       uint32_t timeout_ms, struct mk_txn_result *ret, struct mk_arena *arena,
                       struct mk_fault *reterr);
/** Without blocking: appends the command for mk_execute(). The outcome's answer is decoded with
 * mk_txn_result_type. MK_EINVALID, MK_ELIMIT as above. */
int mk_txn_command_put(struct mk_buf *out, const struct mk_txn *t, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_TRANSACTION_H */
