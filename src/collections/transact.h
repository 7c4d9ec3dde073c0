/* transact.h - a transaction, applied to a component's surfaces and leases. */
#ifndef COLLECTIONS_TRANSACT_H
#define COLLECTIONS_TRANSACT_H

#include "collections/leases.h"
#include "collections/request.h"

struct mk_transact {
    struct mk_surfaces *surfaces;
    struct mk_leases *leases;
    struct mk_stage
        *stages; /* a fresh one for each of the request's surfaces, which are distinct */
    struct mk_arena *arena;
    struct mk_fault *fault;
    struct mk_lease_quota *quota;
};

/** Runs one branch of a decoded request, whole, and appends pc(TxnResult) to answer; *ret_changed
 * has a bit for each surface with new commits. MK_EREFUSED, MK_ERETIRED, MK_ENOTFOUND (a lease)
 * with the rule in x->fault: nothing changed. The stages are done either way. */
int mk_transact(const struct mk_transact *x, const struct mk_txn_request *r, struct mk_buf *answer,
                uint64_t *ret_changed);

#endif
