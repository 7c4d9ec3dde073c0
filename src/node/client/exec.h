/* exec.h - what the other requests on a bond share with commands (exec.c). */
#ifndef NODE_CLIENT_EXEC_H
#define NODE_CLIENT_EXEC_H

#include "node/network.h"

/** The fault, or a copy in `room` with advice for a command that the committee does not know. */
const struct mk_fault *mk_exec_advise(struct mk_fault *room, const struct mk_fault *fault);
/** Explains a request that could not begin, and returns rv. has_left: an earlier attempt may have
 * been applied. */
int mk_exec_not_started(const struct mk_bond *b, int rv, bool has_left, struct mk_fault *reterr);
/** Runs the loop until a read's callback has come, and returns its status. MK_ECANCELED: the wait
 * was interrupted, and the caller must cancel the read. */
[[nodiscard]] int mk_read_wait_for(struct mk_bond *b, struct mk_wait *w, uint32_t timeout_ms,
                                   struct mk_fault *reterr);

#endif
