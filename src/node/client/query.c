/* query.c - a query on a bond that says who vouches for its answer (mosaik/query.h). The client
 * (reader/poll.h) asks the members and compares what they say. */
#include <mosaik/query.h>

#include "node/client/ancestors.h"
#include "node/client/exec.h"
#include "node/client/interrupt.h"
#include "node/client/query.h"
#include "node/evidence.h"

#include <internal/cause.h>

struct query_job {
    struct mk_polling polling;
    struct mk_call call; /* if one member is asked, */
    enum mk_vouched why;
    struct mk_bond *bond;
    struct mk_querying *user; /* NULL: it was cancelled */
    uint64_t deadline_ns;
    struct mk_buf query; /* only for a proof */
};

int mk_query_put_proof(struct mk_buf *out, struct mk_bond *b, struct mk_bytes query,
                       const struct mk_poll_result *r, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    const struct mk_proof signers = mk_proof_signers(b, r->certificate, &arena);
    const struct mk_query_proof p = {signers.stable_id,
                                     signers.record,
                                     signers.chain,
                                     signers.certificate,
                                     *mk_net_self(b->network->net),
                                     query,
                                     *r->outcome};
    const int rv = mk_validate(&mk_query_proof_type, &p, reterr);

    if (rv == 0)
        mk_query_proof_encode(out, &p);
    mk_arena_done(&arena);
    return rv;
}

static void query_free(struct query_job *job)
{
    mk_buf_done(&job->query);
    mk_free(job);
}

static void query_end(struct query_job *job, int status, const struct mk_poll_result *r,
                      const struct mk_fault *fault)
{
    struct mk_query_result result = {.vouched = MK_VOUCHED_ONE_MEMBER};
    struct mk_buf proof = {0};
    struct mk_fault why;

    if (r != NULL) {
        result = (struct mk_query_result){status == 0 ? r->outcome->answer : MK_BYTES(NULL, 0),
                                          r->vouched, r->entry, r->time_ms};
    }
    if (r != NULL && r->certificate != NULL) {
        const int rv = mk_query_put_proof(&proof, job->bond, mk_buf_bytes(&job->query), r, &why);

        result.proof = mk_buf_bytes(&proof);
        fault = rv != 0 ? &why : fault;
        status = rv != 0 ? rv : status;
    }
    if (status == 0)
        mk_bond_remember(job->bond, false);
    if (job->user != NULL) {
        job->user->impl = NULL;
        job->user->cb(job->user, status, &result, status != 0 ? mk_exec_advise(&why, fault) : NULL);
    }
    mk_buf_done(&proof);
    query_free(job);
}

static int query_poll_for_proof(struct query_job *job, uint32_t timeout_ms)
{
    (void)mk_ancestors_ask(job->bond);
    return mk_client_poll(job->bond->client, &job->polling, mk_buf_bytes(&job->query),
                          &(struct mk_poll_options){.with_proof = true, .timeout_ms = timeout_ms});
}

static void query_polled_cb(struct mk_polling *p, int status, const struct mk_poll_result *r,
                            const struct mk_fault *fault)
{
    struct query_job *job = mk_container_of(p, struct query_job, polling);
    const uint32_t again_ms = r != NULL && r->certificate != NULL
                                  ? mk_ancestors_again_ms(job->bond, job->deadline_ns)
                                  : 0;

    if (again_ms == 0 || query_poll_for_proof(job, again_ms) != 0)
        query_end(job, status, r, fault);
}

static void query_called_cb(struct mk_call *call, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct query_job *job = mk_container_of(call, struct query_job, call);

    query_end(job, status, &(struct mk_poll_result){outcome, job->why}, fault);
}

static int query_start(struct query_job *job, const struct mk_query_request *request)
{
    struct mk_bond *b = job->bond;
    const struct mk_poll_options o = {.timeout_ms = request->timeout_ms};

    if (request->with_proof) {
        mk_buf_put(&job->query, request->query.p, request->query.n);
        return query_poll_for_proof(job, request->timeout_ms);
    }
    if (request->mode == MK_QUERY_CERTIFIED ||
        (request->mode == MK_QUERY_BY_TRUST && mk_bond_tolerates_liars(b)))
        return mk_client_poll(b->client, &job->polling, request->query, &o);
    job->why = request->mode == MK_QUERY_ONE_MEMBER ? MK_VOUCHED_ONE_MEMBER : MK_VOUCHED_TRUSTED;
    return mk_client_query(b->client, &job->call, request->query, MK_READ_LINEAR,
                           request->timeout_ms);
}

static bool query_is_valid(const struct mk_query_request *request)
{
    return request->mode == MK_QUERY_BY_TRUST || request->mode == MK_QUERY_CERTIFIED ||
           (request->mode == MK_QUERY_ONE_MEMBER && !request->with_proof);
}

int mk_query_ask(struct mk_bond *b, struct mk_querying *q, const struct mk_query_request *request)
{
    struct query_job *job;
    int rv;

    if (!query_is_valid(request))
        return MK_EINVALID;
    if (!b->bound)
        return MK_EUNREACHABLE;
    job = mk_alloc(sizeof *job);
    *job = (struct query_job){.polling.cb = query_polled_cb,
                              .call.cb = query_called_cb,
                              .bond = b,
                              .user = q,
                              .deadline_ns = mk_now(b->network->env) + request->timeout_ms * MK_MS};
    rv = query_start(job, request);
    if (rv == 0)
        q->impl = job;
    else
        query_free(job);
    return rv;
}

void mk_querying_cancel(struct mk_querying *q)
{
    struct query_job *job = q->impl;

    q->impl = NULL;
    if (job == NULL)
        return;
    job->user = NULL;
    if (job->polling.impl == NULL)
        return; /* the member's answer frees it */
    mk_client_cancel_poll(&job->polling);
    query_free(job);
}

/* --- blocking --------------------------------------------------------------------------------- */

struct query_waiter {
    struct mk_querying querying;
    struct mk_wait wait;
    struct mk_query_result *ret;
    struct mk_arena *arena;
};

static void query_waiter_cb(struct mk_querying *q, int status, const struct mk_query_result *result,
                            const struct mk_fault *fault)
{
    struct query_waiter *w = mk_container_of(q, struct query_waiter, querying);

    w->wait.done = true;
    w->wait.status = status;
    if (status != 0)
        w->wait.fault = *fault;
    *w->ret = *result;
    w->ret->answer = mk_arena_bytes(w->arena, result->answer);
    w->ret->proof = mk_arena_bytes(w->arena, result->proof);
}

int mk_query_ask_wait(struct mk_bond *b, struct mk_query_result *ret,
                      const struct mk_query_request *request, struct mk_arena *arena,
                      struct mk_fault *reterr)
{
    struct query_waiter w = {.querying.cb = query_waiter_cb, .ret = ret, .arena = arena};
    struct mk_query_request rest = *request;
    int rv = 0;

    *ret = (struct mk_query_result){.vouched = MK_VOUCHED_ONE_MEMBER};
    if (!query_is_valid(request))
        return mk_fault(reterr, MK_EINVALID, "one member's answer has no proof");
    if (request->with_proof)
        rv = mk_bond_wait_to_prove(b, &rest.timeout_ms, reterr);
    if (rv != 0)
        return rv;
    rv = mk_query_ask(b, &w.querying, &rest);
    if (rv != 0)
        return mk_exec_not_started(b, rv, /* has_left= */ false, reterr);
    rv = mk_read_wait_for(b, &w.wait, rest.timeout_ms, reterr);
    mk_querying_cancel(&w.querying);
    return rv;
}
