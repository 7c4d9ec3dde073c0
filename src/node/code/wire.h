/* wire.h - the protocol "code" (spec/files.md). Opening a conversation asks for one piece of a
 * file, and one message answers. */
#ifndef NODE_CODE_WIRE_H
#define NODE_CODE_WIRE_H

#include "node/proposals/wire.h"
#include "reader/wire.h"

#include <internal/code_transfer.h>

#define MK_CODE_PROTOCOL "code"
#define MK_CODE_PIECE (256u << 10) /* bytes of each piece but the last */

#define MK_CODE_REQUEST_TABLE(F, S)                                             \
    F(S, mk_proposal_caller, caller) /* none: the peer of the link is asking */ \
    F(S, mk_wire_tickets, tickets)                                              \
    F(S, mk_id, deployment)                                                     \
    F(S, mk_id, hash)                                                           \
    F(S, mk_u64, offset)
MK_STRUCT_DECLARE(mk_code_request, MK_CODE_REQUEST_TABLE)

MK_BLOB_DECLARE(mk_code_bytes)
#define MK_CODE_PIECE_TABLE(F, S)              \
    F(S, mk_u64, size) /* of the whole file */ \
    F(S, mk_code_bytes, bytes)
MK_STRUCT_DECLARE(mk_code_piece, MK_CODE_PIECE_TABLE)

/** Appends what a key signs to let the peer `link` ask `server` for code in its name. */
void mk_code_caller_message(struct mk_buf *out, const struct mk_peer *link,
                            const struct mk_peer *server);

#endif
