/* receipts.c - commands with a proof of their outcome, and verifying it (ffi.h). */
#include "ffi/private.h"

#include <coalition/bind.h>
#include <coalition/signers.h>
#include <internal/retry.h>
#include <mosaik/receipt.h>

int mkf_execute_proven(struct mkf_agent *a, struct mk_bond *b, void *io_attempt,
                       const uint8_t *command, size_t n, uint32_t timeout_ms, struct mkf_bytes *ret,
                       char *err)
{
    struct mk_buf proof = {0}, out = {0};
    struct mk_outcome outcome = {0};
    struct mk_arena arena = {0};
    int rv = mk_execute_once_proven_wait(b, &outcome, io_attempt, &proof, MK_BYTES(command, n),
                                         timeout_ms, &arena, mkf_fault(err));

    if (rv == 0 || proof.n > 0) {
        mkf_put_reply(&out, rv, outcome.answer, mkf_fault(err));
        mkf_put_sized(&out, mk_buf_bytes(&proof));
        mkf_lend(a, mk_buf_bytes(&out), ret);
        rv = 0;
    }
    mk_buf_done(&out);
    mk_buf_done(&proof);
    mk_arena_done(&arena);
    return rv;
}

struct receipts_request {
    struct mk_exec exec;
    struct mk_buf proof;
    mkf_done *done;
    void *arg;
};

static void receipts_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    struct receipts_request *r = mk_container_of(x, struct receipts_request, exec);
    struct mk_buf out = {0};

    mkf_put_reply(&out, status, status == 0 ? outcome->answer : (struct mk_bytes){0}, fault);
    mkf_put_sized(&out, mk_buf_bytes(&r->proof));
    mkf_finish(r->done, r->arg, r->proof.n > 0 ? 0 : status, &out, fault);
    mk_buf_done(&r->proof);
    mk_free(r);
}

int mkf_execute_proven_begin(struct mk_bond *b, const uint8_t *command, size_t n,
                             uint32_t timeout_ms, mkf_done *done, void *arg, char *err)
{
    struct receipts_request *r = mk_alloc(sizeof *r);
    int rv;

    *r = (struct receipts_request){.exec.cb = receipts_answered, .done = done, .arg = arg};
    rv = mk_execute_proven(b, &r->exec, &r->proof, MK_BYTES(command, n), timeout_ms);
    if (rv != 0)
        mk_free(r);
    if (rv == MK_ENOTSUP && mk_bond_check_receipts(b, mkf_fault(err)) != 0)
        return rv;
    if (rv == MK_ELIMIT && mk_command_check_size(n, mkf_fault(err)) != 0)
        return rv;
    return mkf_begun(rv, err);
}

static void receipts_put_proven(struct mk_buf *out, const struct mk_proven_receipt *p,
                                const struct coa_component *c, struct mk_arena *arena)
{
    struct mk_buf calls = {0};

    mk_encode(out, &mk_id_type, &p->stable_id);
    mk_encode(out, &mk_id_type, &p->deployment);
    mk_encode(out, &mk_peer_type, &p->sender);
    mk_put_varint(out, p->session);
    mk_put_varint(out, p->number);
    mk_put_varint(out, p->time_ms);
    mk_put_varint(out, p->epoch);
    mkf_put_sized(out, p->command);
    mkf_put_reply(out, p->status, p->answer, &p->refusal);
    mkf_put_calls(&calls, c, arena);
    mkf_put_sized(out, mk_buf_bytes(&calls));
    mk_buf_done(&calls);
}

int mkf_file_check_receipt(const struct mkf_file *f, const uint8_t *proof, size_t n,
                           const char *component, uint64_t max_age_ms, uint64_t now_ms,
                           struct mkf_bytes *ret, char *err)
{
    const struct mk_receipt_rules rules = {.max_age_ms = max_age_ms, .now_ms = now_ms};
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct mk_proven_receipt p;
    struct coa_component c;
    int rv = coa_receipt_proof_check(&p, MK_BYTES(proof, n), mkf_parsed(f), component, &rules,
                                     &arena, mkf_fault(err));

    if (rv == 0)
        rv = coa_proof_check_signers(NULL, MK_BYTES(proof, n), mkf_parsed(f), mkf_fault(err));
    if (rv == 0)
        rv = coa_file_component(&c, mkf_parsed(f), MK_HEX(&p.stable_id), &arena, mkf_fault(err));
    if (rv == 0) {
        receipts_put_proven(&out, &p, &c, &arena);
        *ret = mkf_bytes(mk_buf_bytes(&out));
    }
    mk_arena_done(&arena);
    return rv;
}
