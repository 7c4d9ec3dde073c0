/* transactions.h - beginning read transactions, and those that callers of the HTTP routes hold. */
#ifndef DOOR_CALLS_TRANSACTIONS_H
#define DOOR_CALLS_TRANSACTIONS_H

#include "gateway/calls/call.h"

#include <mosaik/read_transaction.h>

/* Members hold 64 transactions, and then end those of the client that has most. So this limit and
 * the two of scans.c must add up to less. */
#define DOOR_TRANSACTIONS_MAX 24u
#define DOOR_TRANSACTION_IDLE_NS (60 * MK_S) /* as members do */

struct door_begun {
    struct mk_read_transaction *transaction; /* ends with the call, unless it is set to NULL */
    int status;
    struct mk_fault fault;
};
/** Begins the call's one transaction, on a bond that is ready. NULL: the call must wait. */
struct door_begun *door_transaction_begin(struct door_call *c, const struct door_component *k,
                                          const struct mk_read_request *request);

/* Each of these serves the caller of c's request, and knows only that caller's transactions. */

/** Begins one, and gives its unguessable id. Both are lent for the step. */
struct mk_read_transaction *door_transaction_open(struct door_call *c, const char **ret_id,
                                                  struct door_component *k, bool with_proof);
/** Lent for the step. It fails the call with `transaction_ended` if k has none of that id. */
struct mk_read_transaction *door_need_transaction(struct door_call *c,
                                                  const struct door_component *k, struct mk_str id);
/** Does nothing if k has none of that id. */
void door_transaction_end(struct door_call *c, const struct door_component *k, struct mk_str id);

/** Proves an entry of a map, or its absence, in t. A call reads one. Lent for the step. */
bool door_need_entry_in(struct door_call *c, struct mk_answer_proof *ret, struct door_surface *s,
                        struct mk_bytes key, struct mk_read_transaction *t);
/** Ends the call with the error of a verified read, and returns false. */
bool door_fail_read(struct door_call *c, struct door_component *k, int err,
                    const struct mk_fault *fault);

void door_transactions_close(struct door *d);

#endif
