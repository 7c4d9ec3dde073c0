/* requests.c - commands, queries, look-ups and signatures that end in a callback (ffi.h). */
#include "ffi/private.h"

#include "signer/client.h"

#include <internal/cause.h>
#include <internal/retry.h>
#include <internal/growth.h>
#include <mosaik/consistency.h>
#include <mosaik/proof.h>

#include <string.h>

struct request {
    union {
        struct mk_exec exec;
        struct mk_proving proving;
        struct signer_call call;
    } u;
    mkf_done *done;
    void *arg;
    uint8_t body[]; /* that a signer borrows */
};

static struct request *request_new(mkf_done *done, void *arg, size_t body_size)
{
    struct request *r = mk_alloc(sizeof *r + body_size);

    r->done = done;
    r->arg = arg;
    return r;
}

int mkf_begun(int status, char *err)
{
    if (status != 0) {
        mk_fault(mkf_fault(err), status, "not sent: %s", mk_strerror(status));
        mk_fault_set_effect(mkf_fault(err), MK_EFFECT_NONE);
    }
    return status;
}

void mkf_finish(mkf_done *done, void *arg, int status, struct mk_buf *result,
                const struct mk_fault *fault)
{
    struct mk_fault room;

    done(arg, status,
         mkf_bytes(status != 0 ? mkf_error_line(&room, status, fault) : mk_buf_bytes(result)));
    mk_buf_done(result);
}

static int request_begun(struct request *r, int rv, char *err)
{
    if (rv != 0)
        mk_free(r);
    return mkf_begun(rv, err);
}

static void request_end(struct request *r, int status, struct mk_bytes result,
                        const struct mk_fault *fault)
{
    struct mk_fault room;

    r->done(r->arg, status, mkf_bytes(status != 0 ? mkf_error_line(&room, status, fault) : result));
    mk_free(r);
}

/* --- commands and queries --------------------------------------------------------------------- */

static void request_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    request_end(mk_container_of(x, struct request, u.exec), status,
                status == 0 ? outcome->answer : (struct mk_bytes){0}, fault);
}

int mkf_execute_begin(struct mk_bond *b, const uint8_t *command, size_t n, uint32_t timeout_ms,
                      mkf_done *done, void *arg, char *err)
{
    struct request *r;

    if (mk_command_check_size(n, mkf_fault(err)) != 0)
        return MK_ELIMIT;
    r = request_new(done, arg, 0);
    r->u.exec.cb = request_answered;
    return request_begun(
        r, mk_execute(b, &r->u.exec, MK_BYTES(command, n), MK_STEP_CERTIFIED, timeout_ms), err);
}

int mkf_query_begin(struct mk_bond *b, const uint8_t *query, size_t n, uint32_t timeout_ms,
                    mkf_done *done, void *arg, char *err)
{
    struct request *r = request_new(done, arg, 0);

    r->u.exec.cb = request_answered;
    return request_begun(r, mk_query(b, &r->u.exec, MK_BYTES(query, n), MK_READ_LINEAR, timeout_ms),
                         err);
}

/* --- writes ----------------------------------------------------------------------------------- */

/* Members do not look inside a value, and one of another type would stop every typed reader. A
 * collection has no revisions, so its values have no additions. */
static int request_check_datum(const struct mk_surface_spec *spec, const struct mk_type *t,
                               struct mk_bytes datum, struct mk_arena *arena, char *err)
{
    struct mk_fault why = {{0}};
    int rv =
        mk_decode_at(mk_arena_take(arena, t->size), t, datum, 0, /* open= */ false, arena, &why);

    return rv == 0 ? 0
                   : mk_fault_from(mkf_fault(err), rv, &why,
                                   "%s: not of the surface's layout: %.200s", spec->name, why.text);
}

static int request_check_op(const struct mk_surface_spec *spec, const struct mk_op *op,
                            struct mk_arena *arena, char *err)
{
    int rv = 0;

    if (!mk_op_fits(spec->kind, op))
        return mk_fault(mkf_fault(err), MK_EINVALID, "%s: a %s has no such operation", spec->name,
                        mk_surface_kind_name(spec->kind));
    for (size_t i = 0; rv == 0 && op->tag == mk_op_Append && i < op->u.append.items.n; i++)
        rv = request_check_datum(spec, spec->value, op->u.append.items.v[i], arena, err);
    for (size_t i = 0; rv == 0 && op->tag == mk_op_Extend && i < op->u.extend.entries.n; i++) {
        const struct mk_op_entry *e = &op->u.extend.entries.v[i];

        rv = request_check_datum(spec, spec->key, e->key, arena, err);
        if (rv == 0)
            rv = request_check_datum(spec, spec->value, e->value, arena, err);
    }
    return rv;
}

static int request_put_conditional(struct mk_buf *out, const struct mk_surface_spec *spec,
                                   const struct mk_op *op, uint64_t version, char *err)
{
    const struct mk_op nothing = {.tag = op->tag}; /* its result has the surface's version */
    struct mk_txn *t = mk_txn_new();
    int rv;

    mk_txn_if(t, spec, (struct mk_bytes){0}, MK_TXN_SURFACE_VERSION, MK_TXN_EQUAL, version);
    mk_txn_write(t, MK_TXN_THEN, spec, op, 0);
    mk_txn_write(t, MK_TXN_ELSE, spec, &nothing, 0);
    rv = mk_txn_command_put(out, t, mkf_fault(err));
    mk_txn_free(t);
    return rv;
}

int mkf_write_begin(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *op, size_t n,
                    const uint64_t *if_version, uint32_t timeout_ms, mkf_done *done, void *arg,
                    char *err)
{
    struct mk_arena arena = {0};
    struct mk_buf command = {0};
    struct mk_op decoded;
    int rv = mk_decode(&decoded, &mk_op_type, MK_BYTES(op, n), &arena, mkf_fault(err));

    if (rv == 0)
        rv = request_check_op(mkf_spec(s), &decoded, &arena, err);
    if (rv == 0 && if_version != NULL && decoded.tag != mk_op_Append)
        rv = mk_fault(mkf_fault(err), MK_EINVALID, "only an Append takes a version");
    if (rv == 0 && if_version != NULL)
        rv = request_put_conditional(&command, mkf_spec(s), &decoded, *if_version, err);
    else if (rv == 0)
        mk_collection_command_put(&command, mkf_spec(s), &decoded);
    if (rv == 0)
        rv = mkf_execute_begin(b, command.p, command.n, timeout_ms, done, arg, err);
    mk_buf_done(&command);
    mk_arena_done(&arena);
    return rv;
}

/* --- look-ups --------------------------------------------------------------------------------- */

static void request_newest_known(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                                 const struct mk_fault *fault)
{
    static const struct mk_fault unnamed = {
        "the committee did not name the surface's newest version; upgrade its members"};
    const bool is_unnamed = status == 0 && outcome->commits.n != 1;

    request_end(mk_container_of(x, struct request, u.exec), is_unnamed ? MK_ENOTSUP : status,
                (struct mk_bytes){0}, is_unnamed ? &unnamed : fault);
}

int mkf_newest_begin(struct mk_bond *b, const struct mkf_surface *s, uint32_t timeout_ms,
                     mkf_done *done, void *arg, char *err)
{
    struct request *r = request_new(done, arg, 0);

    r->u.exec.cb = request_newest_known;
    return request_begun(r, mk_bond_ask_newest(b, &r->u.exec, mkf_spec(s), timeout_ms), err);
}

static void request_proven(struct mk_proving *p, int status, struct mk_bytes proof,
                           const struct mk_fault *fault)
{
    struct mk_arena arena = {0};
    struct mk_buf result = {0};
    struct mk_proof decoded;

    if (status == 0)
        status = mk_proof_decode(&decoded, proof, &arena, NULL);
    if (status == 0) {
        mkf_put_sized(&result, proof);
        mk_encode(&result, &mk_opt_blob_type, &decoded.stored);
    }
    request_end(mk_container_of(p, struct request, u.proving), status, mk_buf_bytes(&result),
                fault);
    mk_buf_done(&result);
    mk_arena_done(&arena);
}

int mkf_prove_begin(struct mk_bond *b, const struct mkf_surface *s, const uint8_t *key, size_t n,
                    uint32_t timeout_ms, mkf_done *done, void *arg, char *err)
{
    struct request *r = request_new(done, arg, 0);

    r->u.proving.cb = request_proven;
    return request_begun(
        r, mk_collection_prove(b, &r->u.proving, mkf_spec(s), MK_BYTES(key, n), 0, timeout_ms),
        err);
}

/* --- signatures ------------------------------------------------------------------------------- */

static void request_signed(struct signer_call *call)
{
    struct mk_buf result = {0};

    mkf_signer_answer_put(&result, call);
    request_end(mk_container_of(call, struct request, u.call), call->status, mk_buf_bytes(&result),
                &call->fault);
    mk_buf_done(&result);
}

int mkf_signer_begin(struct signer_client *c, const uint8_t *body, size_t n, uint8_t floor,
                     uint32_t timeout_ms, mkf_done *done, void *arg)
{
    struct request *r = request_new(done, arg, n);

    if (n > 0)
        memcpy(r->body, body, n);
    r->u.call = (struct signer_call){c, {r->body, n}, floor, timeout_ms, request_signed};
    signer_call_start(&r->u.call);
    return 0;
}
