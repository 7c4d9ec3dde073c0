/* request.h - the commands of transactions and leases, as they are stored in the log.
 *
 * Such a command is MK_REQUEST_PREFIX and pc(Request). A plain write (CollectionCommand) begins
 * with the length of a name, which is never 0: so the two are told apart, and a build that knows
 * plain writes alone refuses a request, with MK_REQUEST_UNKNOWN. */
#ifndef COLLECTIONS_REQUEST_H
#define COLLECTIONS_REQUEST_H

#include <mosaik/lease.h>

#define MK_REQUEST_PREFIX 0u
#define MK_REQUEST_UNKNOWN "not a write to a collection: "

#define MK_TXN_SURFACE_TABLE(F, S) \
    F(S, mk_name, name)            \
    F(S, mk_id, spec) /* as in CollectionCommand */
MK_STRUCT_DECLARE(mk_txn_surface, MK_TXN_SURFACE_TABLE)
MK_SEQ_DECLARE(mk_txn_surfaces, mk_txn_surface)

#define MK_TXN_KEY_VALUE 4u /* a target beside those of enum mk_txn_target */
#define MK_TXN_COMPARE_TABLE(F, S)                              \
    F(S, mk_u8, surface) /* its place in the transaction */     \
    F(S, mk_u8, target)                                         \
    F(S, mk_u8, relation)                                       \
    F(S, mk_op_value, key) /* a set's is as large as a value */ \
    F(S, mk_u64, number)                                        \
    F(S, mk_op_value, value)
MK_STRUCT_DECLARE(mk_txn_compare, MK_TXN_COMPARE_TABLE)
MK_SEQ_DECLARE(mk_txn_compares, mk_txn_compare)

#define MK_TXN_WRITE_STEP_TABLE(F, S) \
    F(S, mk_u8, surface)              \
    F(S, mk_op, op)                   \
    F(S, mk_u64, lease)
MK_STRUCT_DECLARE(mk_txn_write_step, MK_TXN_WRITE_STEP_TABLE)
#define MK_TXN_GET_STEP_TABLE(F, S) \
    F(S, mk_u8, surface)            \
    F(S, mk_op_value, key)          \
    F(S, mk_bool, with_value)
MK_STRUCT_DECLARE(mk_txn_get_step, MK_TXN_GET_STEP_TABLE)
#define MK_TXN_STEP_TABLE(F, S)              \
    F(S, Write, 0, mk_txn_write_step, write) \
    F(S, Get, 1, mk_txn_get_step, get)
MK_ENUM_DECLARE(mk_txn_step, MK_TXN_STEP_TABLE)
MK_SEQ_DECLARE(mk_txn_steps, mk_txn_step)

#define MK_TXN_REQUEST_TABLE(F, S)  \
    F(S, mk_txn_surfaces, surfaces) \
    F(S, mk_txn_compares, compares) \
    F(S, mk_txn_steps, then)        \
    F(S, mk_txn_steps, otherwise)
MK_STRUCT_DECLARE(mk_txn_request, MK_TXN_REQUEST_TABLE)

#define MK_LEASE_GRANT_TABLE(F, S) F(S, mk_u32, ttl_ms)
MK_STRUCT_DECLARE(mk_lease_grant, MK_LEASE_GRANT_TABLE)
#define MK_LEASE_REF_TABLE(F, S) F(S, mk_u64, id)
MK_STRUCT_DECLARE(mk_lease_ref, MK_LEASE_REF_TABLE)

/* The first is answered with a TxnResult, the others with a LeaseAnswer. The last two change
 * nothing, and are commands all the same: a member of protocol 2 takes no queries. */
#define MK_REQUEST_TABLE(F, S)                   \
    F(S, Transaction, 0, mk_txn_request, txn)    \
    F(S, Grant, 1, mk_lease_grant, grant)        \
    F(S, KeepAlive, 2, mk_lease_ref, keep_alive) \
    F(S, Revoke, 3, mk_lease_ref, revoke)        \
    F(S, TimeToLive, 4, mk_lease_ref, ttl)       \
    F(S, List, 5, mk_lease_ref, after)
MK_ENUM_DECLARE(mk_request, MK_REQUEST_TABLE)

#define MK_LEASE_REPORT_TABLE(F, S)                              \
    F(S, mk_lease_info, info) /* remaining_ms by machine time */ \
    F(S, mk_u64, deadline_ms) /* machine time; 0: its ttl has not begun to run */
MK_STRUCT_DECLARE(mk_lease_report, MK_LEASE_REPORT_TABLE)
MK_SEQ_DECLARE(mk_lease_answer, mk_lease_report)

/** Appends the command. */
void mk_request_put(struct mk_buf *out, const struct mk_request *r);

#endif
