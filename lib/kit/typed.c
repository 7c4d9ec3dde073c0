/* typed.c - see typed.h. */
#include "typed.h"

static int typed_wait(struct mk_bond *b, const struct typed_call *c, bool query,
                      uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_arena scratch = {0}, *arena = c->arena != NULL ? c->arena : &scratch;
    struct mk_buf sent = {0};
    struct mk_outcome o;
    int rv;

    mk_encode(&sent, c->type, c->value);
    if (query)
        rv = mk_query_wait(b, &o, mk_buf_bytes(&sent), MK_READ_LINEAR, timeout_ms, arena, reterr);
    else
        rv = mk_execute_wait(b, &o, mk_buf_bytes(&sent), MK_STEP_CERTIFIED, timeout_ms, arena,
                             reterr);
    if (rv == 0 && c->answer_type != NULL)
        rv = mk_decode(c->answer, c->answer_type, o.answer, c->arena, reterr);
    mk_buf_done(&sent);
    mk_arena_done(&scratch);
    return rv;
}

int coa_typed_execute(struct mk_bond *b, struct typed_call c, uint32_t timeout_ms,
                      struct mk_fault *reterr)
{
    return typed_wait(b, &c, /* query= */ false, timeout_ms, reterr);
}

int coa_typed_query(struct mk_bond *b, struct typed_call c, uint32_t timeout_ms,
                    struct mk_fault *reterr)
{
    return typed_wait(b, &c, /* query= */ true, timeout_ms, reterr);
}
