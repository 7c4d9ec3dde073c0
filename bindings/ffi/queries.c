/* queries.c - queries that say who vouches for their answer, and their proofs (ffi.h). */
#include "ffi/private.h"

#include <coalition/bind.h>
#include <coalition/signers.h>
#include <mosaik/cause.h>
#include <mosaik/query.h>
#include <mosaik/read_versions.h>

static void queries_put_text(struct mk_buf *out, const char *text)
{
    mkf_put_sized(out, mk_str_bytes(mk_str_of(text)));
}

/* The whole room of the line is sent, because the cause lies behind its text. */
void mkf_put_reply(struct mk_buf *out, int status, struct mk_bytes answer,
                   const struct mk_fault *fault)
{
    struct mk_fault line;

    if (status != 0)
        (void)mkf_error_line(&line, status, fault);
    mk_put_varint(out, (uint64_t)-status);
    mkf_put_sized(out, status != 0 ? MK_BYTES(line.text, sizeof line.text) : answer);
}

/* Is it an answer or a member's refusal? After other errors the library says ONE_MEMBER, or what it
 * would have been. */
static bool queries_was_answered(int status, const struct mk_fault *fault, enum mk_vouched vouched,
                                 unsigned options)
{
    if (status == 0 || vouched == MK_VOUCHED_CERTIFIED)
        return true;
    return mk_effect_of(status, fault) == MK_EFFECT_NONE &&
           mk_cause_of(status, fault) != MK_CAUSE_NOT_CERTIFIED &&
           (vouched != MK_VOUCHED_ONE_MEMBER || options == MKF_QUERY_ONE_MEMBER);
}

static void queries_put_result(struct mk_buf *out, int status, const struct mk_query_result *r,
                               const struct mk_fault *fault, unsigned options)
{
    const bool answered = queries_was_answered(status, fault, r->vouched, options);

    mkf_put_reply(out, status, r->answer, fault);
    queries_put_text(out, answered ? mk_vouched_name(r->vouched) : "");
    mk_put_varint(out, r->entry);
    mk_put_varint(out, r->time_ms);
    mkf_put_sized(out, r->proof);
}

static int queries_request(struct mk_query_request *ret, struct mk_bytes query, unsigned options,
                           uint32_t timeout_ms, char *err)
{
    const bool one_member = (options & MKF_QUERY_ONE_MEMBER) != 0;

    *ret = (struct mk_query_request){.query = query,
                                     .mode = one_member ? MK_QUERY_ONE_MEMBER : MK_QUERY_BY_TRUST,
                                     .with_proof = (options & MKF_QUERY_PROOF) != 0,
                                     .timeout_ms = timeout_ms};
    if ((options & MKF_QUERY_CERTIFIED) != 0)
        ret->mode = MK_QUERY_CERTIFIED;
    if (one_member && options != MKF_QUERY_ONE_MEMBER)
        return mk_fault(mkf_fault(err), MK_EINVALID,
                        "one member's answer is not certified and has no proof");
    return 0;
}

int mkf_query_ask(struct mkf_agent *a, struct mk_bond *b, const uint8_t *query, size_t n,
                  unsigned options, uint32_t timeout_ms, struct mkf_bytes *ret, char *err)
{
    struct mk_query_request request;
    struct mk_query_result result;
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    int rv = queries_request(&request, MK_BYTES(query, n), options, timeout_ms, err);

    if (rv != 0)
        return rv;
    rv = mk_query_ask_wait(b, &result, &request, &arena, mkf_fault(err));
    if (rv != MK_ECANCELED) {
        queries_put_result(&out, rv, &result, mkf_fault(err), options);
        mkf_lend(a, mk_buf_bytes(&out), ret);
        rv = 0;
    }
    mk_buf_done(&out);
    mk_arena_done(&arena);
    return rv;
}

struct queries_pending {
    struct mk_querying querying;
    mkf_done *done;
    void *arg;
    unsigned options;
};

static void queries_answered(struct mk_querying *q, int status,
                             const struct mk_query_result *result, const struct mk_fault *fault)
{
    struct queries_pending *p = mk_container_of(q, struct queries_pending, querying);
    struct mk_buf out = {0};

    queries_put_result(&out, status, result, fault, p->options);
    p->done(p->arg, 0, mkf_bytes(mk_buf_bytes(&out)));
    mk_buf_done(&out);
    mk_free(p);
}

int mkf_query_ask_begin(struct mk_bond *b, const uint8_t *query, size_t n, unsigned options,
                        uint32_t timeout_ms, mkf_done *done, void *arg, char *err)
{
    struct mk_query_request request;
    struct queries_pending *p;
    int rv = queries_request(&request, MK_BYTES(query, n), options, timeout_ms, err);

    if (rv != 0)
        return rv;
    p = mk_alloc(sizeof *p);
    *p = (struct queries_pending){{queries_answered}, done, arg, options};
    rv = mk_query_ask(b, &p->querying, &request);
    if (rv != 0)
        mk_free(p);
    return mkf_begun(rv, err);
}

/* --- proofs ----------------------------------------------------------------------------------- */

static struct mk_str queries_surface_name(const struct coa_component *c, const struct mk_id *id)
{
    for (size_t i = 0; i < c->surfaces.n; i++) {
        const struct mk_id declared = coa_surface_id_of(&c->surfaces.v[i], &c->reference.stable_id);

        if (mk_id_eq(&declared, id))
            return c->surfaces.v[i].name;
    }
    return MK_STR("");
}

static int queries_put_proven(struct mk_buf *out, const struct mk_proven_answer *p,
                              const struct coa_coalition_file *f, struct mk_arena *arena, char *err)
{
    struct mk_read_versions versions = {0};
    struct mk_buf calls = {0};
    struct coa_component c;
    int rv = coa_file_component(&c, f, MK_HEX(&p->stable_id), arena, mkf_fault(err));

    if (rv == 0 && p->is_read)
        rv = mk_decode(&versions, &mk_read_versions_type, p->answer, arena, mkf_fault(err));
    if (rv != 0)
        return rv;
    mk_encode(out, &mk_id_type, &p->stable_id);
    mk_encode(out, &mk_id_type, &p->deployment);
    mk_encode(out, &mk_peer_type, &p->caller);
    mk_put_varint(out, p->entry);
    mk_put_varint(out, p->time_ms);
    mk_put_varint(out, p->epoch);
    mkf_put_sized(out, p->query);
    mkf_put_reply(out, p->status, p->answer, &p->refusal);
    mk_buf_put_u8(out, p->is_read);
    mk_put_varint(out, versions.n);
    for (size_t i = 0; i < versions.n; i++) {
        mk_encode(out, &mk_id_type, &versions.v[i].surface);
        mkf_put_sized(out, mk_str_bytes(queries_surface_name(&c, &versions.v[i].surface)));
        mk_put_varint(out, versions.v[i].version);
    }
    mkf_put_calls(&calls, &c, arena);
    mkf_put_sized(out, mk_buf_bytes(&calls));
    mk_buf_done(&calls);
    return 0;
}

int mkf_file_check_answer(const struct mkf_file *f, const uint8_t *proof, size_t n,
                          const char *component, uint64_t max_age_ms, uint64_t now_ms,
                          struct mkf_bytes *ret, char *err)
{
    const struct mk_query_rules rules = {.max_age_ms = max_age_ms, .now_ms = now_ms};
    struct mk_arena arena = {0};
    struct mk_buf out = {0};
    struct mk_proven_answer p;
    int rv = coa_query_proof_check(&p, MK_BYTES(proof, n), mkf_parsed(f), component, &rules, &arena,
                                   mkf_fault(err));

    if (rv == 0)
        rv = coa_proof_check_signers(NULL, MK_BYTES(proof, n), mkf_parsed(f), mkf_fault(err));
    if (rv == 0)
        rv = queries_put_proven(&out, &p, mkf_parsed(f), &arena, err);
    if (rv == 0)
        *ret = mkf_bytes(mk_buf_bytes(&out));
    mk_arena_done(&arena);
    return rv;
}
