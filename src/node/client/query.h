/* query.h - what a read transaction shares with a query. */
#ifndef NODE_CLIENT_QUERY_H
#define NODE_CLIENT_QUERY_H

#include "node/network.h"
#include "reader/poll.h"

/** Appends the proof of a result that has a certificate. MK_ELIMIT: the roster changed too often.
 */
int mk_query_put_proof(struct mk_buf *out, struct mk_bond *b, struct mk_bytes query,
                       const struct mk_poll_result *r, struct mk_fault *reterr);

#endif
