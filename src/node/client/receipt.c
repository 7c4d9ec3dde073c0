/* receipt.c - see receipt.h.
 *
 * A look-up is repeated until the deployment's ancestry has come. A command must not be, so its
 * outcome is held back instead. */
#include "node/client/receipt.h"

#include "node/client/ancestors.h"
#include "node/evidence.h"

#include <internal/outcome.h>

#define RECEIPT_POLL_NS (5 * MK_MS)

struct receipt_job {
    struct mk_call call; /* stands in for the user's */
    struct mk_call *user;
    struct mk_bond *bond;
    struct mk_kept_receipt kept;
    struct mk_buf *out;
    uint64_t deadline_ns;
    /* Once the outcome has come: */
    int status;
    struct mk_fault fault;
    struct mk_bond_part part;
    struct mk_timer timer;
};

static void receipt_put_proof(struct receipt_job *job)
{
    struct mk_kept_receipt *k = &job->kept;
    const struct mk_proof signers = mk_proof_signers(job->bond, &k->certificate, &k->arena);
    const struct mk_receipt_proof p = {.stable_id = signers.stable_id,
                                       .record = signers.record,
                                       .chain = signers.chain,
                                       .certificate = k->certificate,
                                       .before = k->before,
                                       .sender = k->receipt.sender,
                                       .session = k->receipt.session,
                                       .number = k->receipt.number,
                                       .end_ms = k->receipt.end_ms,
                                       .command = k->command,
                                       .outcome = k->outcome,
                                       .later = k->later};

    if (mk_validate(&mk_receipt_proof_type, &p, NULL) != 0)
        return;
    mk_buf_clear(job->out);
    mk_receipt_proof_encode(job->out, &p);
}

static void receipt_end(struct receipt_job *job, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    job->user->cb(job->user, status, outcome, fault);
    mk_arena_done(&job->kept.arena);
    mk_free(job);
}

static void receipt_deliver(struct receipt_job *job)
{
    const bool is_accepted = job->status == 0;

    mk_timer_stop(&job->timer);
    receipt_end(job, job->status, is_accepted ? &job->kept.outcome : NULL,
                is_accepted ? NULL : &job->fault);
}

static bool receipt_should_wait(struct receipt_job *job)
{
    struct mk_bond *b = job->bond;

    return mk_now(b->network->env) < job->deadline_ns && mk_ancestors_ask(b);
}

static void receipt_poll_later(struct receipt_job *job)
{
    struct mk_env *e = job->bond->network->env;

    mk_timer_start(e, &job->timer, mk_now(e) + RECEIPT_POLL_NS);
}

/* A bond that has moved meanwhile no longer knows the signers, so the first proof stays. */
static void receipt_timer_cb(struct mk_timer *t)
{
    struct receipt_job *job = mk_container_of(t, struct receipt_job, timer);
    const struct mk_bond *b = job->bond;
    const bool has_stayed =
        b->bound && mk_id_eq(&b->component.deployment, &job->kept.certificate.head.deployment);

    if (has_stayed && receipt_should_wait(job)) {
        receipt_poll_later(job);
        return;
    }
    if (has_stayed)
        receipt_put_proof(job);
    mk_list_del(&job->part.node);
    receipt_deliver(job);
}

static void receipt_rebind_cb(struct mk_bond_part *p)
{
    (void)p; /* the timer notices it */
}

static void receipt_bond_ended_cb(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    (void)status, (void)fault;
    receipt_deliver(mk_container_of(p, struct receipt_job, part));
}

/* The client reports another status than the receipt's if an earlier attempt may have acted. */
static bool receipt_proves(const struct receipt_job *job, int status)
{
    struct mk_fault unused;

    return job->kept.is_set && mk_outcome_fault(&job->kept.outcome, &unused) == status;
}

static void receipt_call_cb(struct mk_call *call, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct receipt_job *job = mk_container_of(call, struct receipt_job, call);
    bool waits;

    if (!receipt_proves(job, status)) {
        receipt_end(job, status, outcome, fault);
        return;
    }
    job->status = status;
    if (status != 0)
        job->fault = *fault;
    waits = receipt_should_wait(job);
    receipt_put_proof(job);
    if (!waits) {
        receipt_deliver(job);
        return;
    }
    mk_list_add_tail(&job->bond->parts, &job->part.node);
    receipt_poll_later(job);
}

void mk_receipt_prove(struct mk_bond *b, struct mk_call *call, struct mk_buf *out,
                      uint32_t timeout_ms)
{
    struct receipt_job *job = mk_alloc(sizeof *job);

    *job = (struct receipt_job){
        .call.cb = receipt_call_cb,
        .user = call,
        .bond = b,
        .out = out,
        .deadline_ns = mk_now(b->network->env) + timeout_ms * MK_MS,
        .part = {.rebind = receipt_rebind_cb, .end = receipt_bond_ended_cb, .follows_state = true},
        .timer.cb = receipt_timer_cb};
    mk_client_keep_receipt(call, &job->call, &job->kept);
    (void)mk_ancestors_ask(b);
}
