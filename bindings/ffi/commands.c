/* commands.c - commands and queries of any machine, as bytes (ffi.h). */
#include "ffi/private.h"

#include <internal/filestore.h>

#include <string.h>

void mkf_lend_encoded(struct mkf_agent *a, const struct mk_type *type, const void *value,
                      struct mkf_bytes *ret)
{
    mk_buf_clear(&a->lent);
    mk_encode(&a->lent, type, value);
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
}

void mkf_hash(const uint8_t *p, size_t n, char hex[MK_ID_HEX])
{
    struct mk_id hash = mk_hash(MK_BYTES(p, n));

    mk_id_hex(&hash, hex);
}

int mkf_execute(struct mkf_agent *a, struct mk_bond *b, const uint8_t *command, size_t n,
                bool certified, uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_arena arena = {0};
    struct mk_outcome outcome;
    int rv = mk_execute_wait(b, &outcome, MK_BYTES(command, n),
                             certified ? MK_STEP_CERTIFIED : MK_STEP_COMMITTED, timeout_ms, &arena,
                             mkf_fault(err));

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

struct piece_wait {
    struct mk_file_fetch fetch;
    struct mkf_agent *agent;
    struct mk_fault *fault;
    bool ended;
    int status;
};

static void commands_piece_arrived(struct mk_file_fetch *x, int status, struct mk_bytes piece,
                                   const struct mk_fault *fault)
{
    struct piece_wait *w = mk_container_of(x, struct piece_wait, fetch);

    w->ended = true;
    w->status = status;
    mk_buf_clear(&w->agent->lent);
    if (status == 0)
        mk_buf_put(&w->agent->lent, piece.p, piece.n);
    else
        mk_fault(w->fault, status, "%s", fault != NULL ? fault->text : mk_strerror(status));
}

static bool commands_piece_has_ended(void *arg)
{
    return ((const struct piece_wait *)arg)->ended;
}

int mkf_fetch_piece(struct mkf_agent *a, struct mk_bond *b, const uint8_t *file, uint64_t size,
                    const uint8_t *piece, uint64_t offset, uint64_t length, uint32_t timeout_ms,
                    struct mkf_bytes *ret, char *err)
{
    struct piece_wait w = {
        {commands_piece_arrived, .id.size = size, .offset = offset, .length = length},
        a,
        mkf_fault(err)};
    int rv;

    memcpy(w.fetch.id.hash.b, file, sizeof w.fetch.id.hash.b);
    memcpy(w.fetch.piece_hash.b, piece, sizeof w.fetch.piece_hash.b);
    rv = mk_file_fetch(b, &w.fetch, timeout_ms);
    if (rv != 0)
        return mk_fault(w.fault, rv, "%s", mk_strerror(rv));
    while (!mk_loop_run_until(a->loop, commands_piece_has_ended, &w, mk_max(timeout_ms, 1)))
        continue; /* the fetch ends by itself when it makes no progress */
    *ret = mkf_bytes(mk_buf_bytes(&a->lent));
    return w.status;
}
