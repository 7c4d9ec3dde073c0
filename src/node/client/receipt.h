/* receipt.h - turns the receipt that a client has kept into a proof (mosaik/receipt.h). */
#ifndef NODE_CLIENT_RECEIPT_H
#define NODE_CLIENT_RECEIPT_H

#include "node/network.h"

/** A certified command that has started gets a proof. Its cb is called once `out` has that, or it
 * is clear that there is none. `out` is empty, and borrowed until then. */
void mk_receipt_prove(struct mk_bond *b, struct mk_call *call, struct mk_buf *out,
                      uint32_t timeout_ms);

#endif
