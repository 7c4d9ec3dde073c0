/* read_transaction.h - what the reads in a transaction need of it. */
#ifndef NODE_CLIENT_READ_TRANSACTION_H
#define NODE_CLIENT_READ_TRANSACTION_H

#include "node/network.h"

#include <mosaik/read_transaction.h>

#define MK_READ_THROUGH_TEXT \
    "no read transaction is possible: replicas hold none, so bind the members instead"

/** Where that surface is read in t. MK_EINVALID: it is a stream; MK_EREFUSED: t has no such
 * surface; MK_ESTALE: the bond has closed or moved. */
[[nodiscard]] int mk_read_locate(const struct mk_read_transaction *t, struct mk_bond **ret_bond,
                                 struct mk_held_ref *ret, const struct mk_surface_spec *spec,
                                 struct mk_fault *reterr);

#endif
