/* commands.c - commands and queries of any machine, as bytes (ffi.h). */
#include "ffi/private.h"

#include <internal/filestore.h>
#include <internal/retry.h>

#include <string.h>

void mkf_lend_encoded(struct mkf_agent *a, const struct mk_type *type, const void *value,
                      struct mkf_bytes *ret)
{
    mk_buf_clear(&a->lent);
    mk_encode(&a->lent, type, value);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

void mkf_put_sized(struct mk_buf *out, struct mk_bytes b)
{
    mk_put_varint(out, b.n);
    mk_buf_put(out, b.p, b.n);
}

void mkf_hash(const uint8_t *p, size_t n, char hex[MK_ID_HEX])
{
    struct mk_id hash = mk_hash(MK_BYTES(p, n));

    mk_id_hex(&hash, hex);
}

int mkf_execute(struct mkf_agent *a, struct mk_bond *b, const uint8_t *command, size_t n,
                bool certified, uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    return mkf_execute_once(a, b, NULL, command, n, certified, timeout_ms, ret, err);
}

_Static_assert(sizeof(struct mk_retry) <= MKF_ATTEMPT_WORDS * sizeof(uint64_t),
               "callers allocate it");

int mkf_execute_once(struct mkf_agent *a, struct mk_bond *b, void *io_attempt,
                     const uint8_t *command, size_t n, bool certified, uint32_t timeout_ms,
                     struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    struct mk_outcome outcome;
    int rv = mk_execute_once_wait(b, &outcome, io_attempt, MK_BYTES(command, n),
                                  certified ? MK_STEP_CERTIFIED : MK_STEP_COMMITTED, timeout_ms,
                                  &arena, mkf_fault(err));

    if (rv == 0)
        mkf_lend_encoded(a, &mk_outcome_type, &outcome, ret);
    mk_arena_done(&arena);
    return rv;
}

int mkf_query(struct mkf_agent *a, struct mk_bond *b, const uint8_t *query, size_t n, bool linear,
              uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    struct mk_outcome outcome;
    int rv = mk_query_wait(b, &outcome, MK_BYTES(query, n), linear ? MK_READ_LINEAR : MK_READ_WEAK,
                           timeout_ms, &arena, mkf_fault(err));

    if (rv == 0)
        mkf_lend_encoded(a, &mk_outcome_type, &outcome, ret);
    mk_arena_done(&arena);
    return rv;
}

int mkf_fetch_piece(struct mkf_agent *a, struct mk_bond *b, const uint8_t *file, uint64_t size,
                    const uint8_t *piece, uint64_t offset, uint64_t length, uint32_t timeout_ms,
                    struct mkf_bytes *ret, char *err)
{
    struct mk_file_fetch x = {.id.size = size, .offset = offset, .length = length};
    struct mk_buf bytes = {0};
    int rv;

    memcpy(x.id.hash.b, file, sizeof x.id.hash.b);
    memcpy(x.piece_hash.b, piece, sizeof x.piece_hash.b);
    rv = mk_file_fetch_wait(b, &bytes, &x, timeout_ms, mkf_fault(err));
    mkf_lend(a, mk_buf_bytes(&bytes), ret);
    mk_buf_done(&bytes);
    return rv;
}
