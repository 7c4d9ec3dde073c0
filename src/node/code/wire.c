/* wire.c - see wire.h. */
#include "node/code/wire.h"

MK_STRUCT_DEFINE(mk_code_request, "CodeRequest", MK_CODE_REQUEST_TABLE)
MK_BLOB_DEFINE(mk_code_bytes, MK_CODE_PIECE)
MK_STRUCT_DEFINE(mk_code_piece, "CodePiece", MK_CODE_PIECE_TABLE)

void mk_code_caller_message(struct mk_buf *out, const struct mk_peer *link,
                            const struct mk_peer *server)
{
    mk_buf_put_str(out, "mosaik.code.caller.v1");
    mk_buf_put(out, link->b, sizeof link->b);
    mk_buf_put(out, server->b, sizeof server->b);
}
