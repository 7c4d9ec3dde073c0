/* request.h - what the clients of transactions and of leases share. */
#ifndef NODE_REQUEST_H
#define NODE_REQUEST_H

#include "collections/request.h"

/** The ms that are left until a deadline on mk_clock(). */
uint32_t mk_request_left(struct mk_env *e, uint64_t deadline_ns);

/** Executes a request's command, and decodes the answer into ret, lent from arena. Blocks. */
int mk_request_wait(struct mk_bond *b, struct mk_bytes command, enum mk_step step,
                    uint32_t timeout_ms, const struct mk_type *answer, void *ret,
                    struct mk_arena *arena, struct mk_fault *reterr);

#endif
