/* exec.c - commands and queries on a bond: a thin layer over the group's client, which
 * retries under one (session, number) and checks the proofs. */
#include "node/client/exec.h"

#include "node/client/interrupt.h"
#include "node/client/receipt.h"
#include "node/evidence.h"
#include "reader/attempt.h"
#include "reader/poll.h"

#include <internal/bond_hosts.h>
#include <internal/cause.h>
#include <internal/retry.h>
#include <mosaik/embed.h>
#include <mosaik/node.h>
#include <mosaik/values.h>

#include <string.h>

struct exec_call {
    struct mk_call call;
    struct mk_polling polling; /* in its place */
    struct mk_exec *x;         /* NULL: its caller stopped waiting */
    struct mk_bond *bond;
    struct mk_retry attempt, *io_attempt; /* a copy, since the caller may stop waiting */
    struct mk_buf proof, *out_proof;      /* likewise */
};

/* Released machines refuse what a later revision added as malformed, and their words cannot change.
 * So the advice is added here. */
const struct mk_fault *mk_exec_advise(struct mk_fault *room, const struct mk_fault *fault)
{
    if (fault == NULL || mk_fault_cause(fault) != MK_CAUSE_UNKNOWN_COMMAND)
        return fault;
    mk_fault_from(
        room, MK_EREFUSED, fault,
        "%.200s; if this is a newer command, it works once every member of the committee is "
        "upgraded and linked",
        fault->text);
    return room;
}

static void exec_call_cb(struct mk_call *call, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    struct exec_call *c = mk_container_of(call, struct exec_call, call);
    struct mk_exec *x = c->x;
    struct mk_fault advised;

    if (status == 0)
        mk_bond_remember(c->bond, false);
    if (x != NULL && c->io_attempt != NULL)
        *c->io_attempt = c->attempt;
    if (c->proof.n > 0 && x != NULL)
        mk_buf_put(c->out_proof, c->proof.p, c->proof.n);
    if (c->out_proof != NULL)
        mk_buf_done(&c->proof);
    mk_free(c);
    if (x != NULL)
        x->cb(x, status, outcome, status != 0 ? mk_exec_advise(&advised, fault) : fault);
}

static void exec_polled_cb(struct mk_polling *p, int status, const struct mk_poll_result *result,
                           const struct mk_fault *fault)
{
    struct exec_call *c = mk_container_of(p, struct exec_call, polling);

    exec_call_cb(&c->call, status, status == 0 ? result->outcome : NULL, fault);
}

static struct exec_call *exec_call_new(struct mk_bond *b, struct mk_exec *x)
{
    struct exec_call *c = mk_alloc(sizeof *c);

    c->call.cb = exec_call_cb;
    c->polling.cb = exec_polled_cb;
    c->x = x;
    x->impl = c;
    c->bond = b;
    return c;
}

bool mk_bond_tolerates_liars(const struct mk_bond *b)
{
    return b->bound && b->component.trust.rule != MK_TRUST_ALL;
}

enum mk_read mk_bond_quick_read(const struct mk_bond *b)
{
    return mk_bond_tolerates_liars(b) ? MK_READ_LINEAR : MK_READ_WEAK;
}

int mk_execute_once(struct mk_bond *b, struct mk_exec *x, struct mk_retry *io,
                    struct mk_bytes command, enum mk_step step, uint32_t timeout_ms)
{
    const bool certified =
        step == MK_STEP_CERTIFIED || (step == MK_STEP_RELIABLE && mk_bond_tolerates_liars(b));
    const enum mk_want want = certified ? MK_WANT_CERTIFIED : MK_WANT_COMMITTED;
    struct exec_call *c;
    int rv;

    if (!b->bound)
        return MK_EUNREACHABLE;
    c = exec_call_new(b, x);
    if (io == NULL) {
        rv = mk_client_execute(b->client, &c->call, command, want, timeout_ms);
    } else {
        c->io_attempt = io;
        c->attempt = *io;
        rv = mk_client_execute_once(b->client, &c->call, &c->attempt, command, want, timeout_ms);
        *io = c->attempt;
    }
    if (rv != 0)
        mk_free(c);
    return rv;
}

int mk_execute_in_series(struct mk_bond *b, struct mk_exec *x, struct mk_series_place *io,
                         struct mk_bytes command, uint32_t timeout_ms)
{
    const enum mk_want want = mk_bond_tolerates_liars(b) ? MK_WANT_CERTIFIED : MK_WANT_COMMITTED;
    struct exec_call *c;
    int rv;

    if (!b->bound)
        return MK_EUNREACHABLE;
    c = exec_call_new(b, x);
    rv = mk_client_execute_in_series(b->client, &c->call, io, command, want, timeout_ms);
    if (rv != 0)
        mk_free(c);
    return rv;
}

int mk_bond_check_receipts(const struct mk_bond *b, struct mk_fault *reterr)
{
    if (mk_bond_tolerates_liars(b))
        return 0;
    mk_fault_for(
        reterr, MK_ENOTSUP, MK_CAUSE_NOT_CERTIFIED,
        "%.*s has trust = \"all\", under which commands get no receipts, so the command was not "
        "sent; send it without a proof, or get a new handshake once the committee has majority "
        "trust",
        (int)b->reference.label.n, b->reference.label.p);
    mk_fault_set_effect(reterr, MK_EFFECT_NONE);
    return MK_ENOTSUP;
}

int mk_execute_once_proven(struct mk_bond *b, struct mk_exec *x, struct mk_retry *io,
                           struct mk_buf *out_proof, struct mk_bytes command, uint32_t timeout_ms)
{
    int rv = b->bound ? mk_bond_check_receipts(b, NULL) : MK_EUNREACHABLE;
    struct exec_call *c;

    if (rv == 0)
        rv = mk_execute_once(b, x, io, command, MK_STEP_CERTIFIED, timeout_ms);
    if (rv != 0)
        return rv;
    c = x->impl;
    c->out_proof = out_proof;
    mk_receipt_prove(b, &c->call, &c->proof, timeout_ms);
    return 0;
}

int mk_execute_proven(struct mk_bond *b, struct mk_exec *x, struct mk_buf *out_proof,
                      struct mk_bytes command, uint32_t timeout_ms)
{
    return mk_execute_once_proven(b, x, NULL, out_proof, command, timeout_ms);
}

int mk_execute(struct mk_bond *b, struct mk_exec *x, struct mk_bytes command, enum mk_step step,
               uint32_t timeout_ms)
{
    return mk_execute_once(b, x, NULL, command, step, timeout_ms);
}

int mk_query(struct mk_bond *b, struct mk_exec *x, struct mk_bytes query, enum mk_read read,
             uint32_t timeout_ms)
{
    struct exec_call *c;
    int rv;

    if (!b->bound)
        return MK_EUNREACHABLE;
    c = exec_call_new(b, x);
    if (read != MK_READ_WEAK && mk_bond_tolerates_liars(b))
        rv = mk_client_poll(b->client, &c->polling, query,
                            &(struct mk_poll_options){.timeout_ms = timeout_ms});
    else
        rv = mk_client_query(b->client, &c->call, query, read, timeout_ms);
    if (rv != 0)
        mk_free(c);
    return rv;
}

int mk_barrier(struct mk_bond *b, struct mk_exec *x, const struct mk_surface_spec *spec,
               uint32_t timeout_ms)
{
    struct mk_id surface = mk_surface_id(spec, &b->reference.stable_id);
    struct exec_call *c;
    int rv;

    if (!b->bound)
        return MK_EUNREACHABLE;
    c = exec_call_new(b, x);
    rv = mk_client_barrier(b->client, &c->call, &surface, timeout_ms);
    if (rv != 0)
        mk_free(c);
    return rv;
}

int mk_execute_value(struct mk_bond *b, struct mk_exec *x, const struct mk_type *t,
                     const void *command, enum mk_step step, uint32_t timeout_ms)
{
    struct mk_buf encoded = {0};
    int rv;

    mk_encode(&encoded, t, command);
    rv = mk_execute(b, x, mk_buf_bytes(&encoded), step, timeout_ms);
    mk_buf_done(&encoded);
    return rv;
}

int mk_host_execute_value(struct mk_host *h, struct mk_exec *x, const struct mk_type *t,
                          const void *command)
{
    struct mk_buf encoded = {0};
    int rv;

    mk_encode(&encoded, t, command);
    rv = mk_host_execute(h, x, mk_buf_bytes(&encoded));
    mk_buf_done(&encoded);
    return rv;
}

void mk_exec_abandon(struct mk_exec *x)
{
    ((struct exec_call *)x->impl)->x = NULL;
}

/* --- blocking ------------------------------------------------------------------------------ */

struct exec_wait {
    struct mk_exec x;
    struct mk_wait wait;
    struct mk_outcome *ret;
    struct mk_arena *arena;
};

static void exec_wait_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *fault)
{
    struct exec_wait *w = mk_container_of(x, struct exec_wait, x);

    w->wait.done = true;
    w->wait.status = status;
    if (fault != NULL)
        w->wait.fault = *fault;
    if (outcome != NULL && w->ret != NULL)
        mk_datum_copy(w->ret, &mk_outcome_type, outcome, w->arena);
}

void mk_network_on_wait(struct mk_network *n, bool (*interrupted)(void *arg), void *arg)
{
    n->interrupted = interrupted;
    n->interrupted_arg = arg;
}

bool mk_wait_interrupted(struct mk_network *n, struct mk_wait *w, uint32_t timeout_ms)
{
    do {
        bool sliced = n->interrupted != NULL && timeout_ms > MK_INTERRUPT_EVERY_MS;
        uint32_t slice_ms = sliced ? MK_INTERRUPT_EVERY_MS : timeout_ms;

        if (mk_loop_run_until(n->env, mk_wait_done, w, slice_ms))
            return false;
        if (n->interrupted != NULL && n->interrupted(n->interrupted_arg))
            return !w->done;
        timeout_ms -= slice_ms;
    } while (timeout_ms > 0);
    return false;
}

int mk_exec_not_started(const struct mk_bond *b, int rv, bool has_left, struct mk_fault *reterr)
{
    mk_fault(reterr, rv, "%.*s: %s", (int)b->reference.label.n, b->reference.label.p,
             mk_strerror(rv));
    mk_fault_set_effect(reterr, has_left ? MK_EFFECT_UNKNOWN : MK_EFFECT_NONE);
    return rv;
}

int mk_read_wait_for(struct mk_bond *b, struct mk_wait *w, uint32_t timeout_ms,
                     struct mk_fault *reterr)
{
    while (!w->done) {
        if (mk_wait_interrupted(b->network, w, timeout_ms > 0 ? timeout_ms : 1))
            return mk_fault(reterr, MK_ECANCELED, "interrupted");
    }
    mk_bond_remember(b, false);
    return w->status == 0 ? 0 : mk_fault_from(reterr, w->status, &w->fault, "%s", w->fault.text);
}

/** The call itself ends at timeout_ms, so the loop runs until its callback. */
static int exec_wait_for(struct mk_bond *b, struct exec_wait *w, uint32_t timeout_ms,
                         struct mk_fault *reterr)
{
    while (!w->wait.done) {
        if (mk_wait_interrupted(b->network, &w->wait, timeout_ms > 0 ? timeout_ms : 1)) {
            mk_exec_abandon(&w->x);
            return mk_fault(reterr, MK_ECANCELED, "interrupted; the outcome is not known");
        }
    }
    if (reterr != NULL)
        *reterr = w->wait.fault;
    return w->wait.status;
}

int mk_execute_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_bytes command,
                    enum mk_step step, uint32_t timeout_ms, struct mk_arena *arena,
                    struct mk_fault *reterr)
{
    return mk_execute_once_wait(b, ret, NULL, command, step, timeout_ms, arena, reterr);
}

int mk_command_check_size(size_t n, struct mk_fault *reterr)
{
    if (n <= MK_COMMAND_MAX)
        return 0;
    mk_fault(reterr, MK_ELIMIT,
             "the call has %zu bytes; at most %u are allowed, so divide it into smaller ones", n,
             MK_COMMAND_MAX);
    mk_fault_set_effect(reterr, MK_EFFECT_NONE);
    return MK_ELIMIT;
}

static int exec_explain_unsent(const struct mk_bond *b, int rv, const struct mk_retry *io, size_t n,
                               struct mk_fault *reterr)
{
    if (rv == MK_ELIMIT && mk_command_check_size(n, reterr) != 0)
        return rv;
    if (rv == MK_EUNKNOWN)
        return mk_fault(reterr, rv,
                        "the command is not sent again, because it could be applied twice");
    return mk_exec_not_started(b, rv, io != NULL && io->has_left, reterr);
}

int mk_execute_once_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_retry *io,
                         struct mk_bytes command, enum mk_step step, uint32_t timeout_ms,
                         struct mk_arena *arena, struct mk_fault *reterr)
{
    struct exec_wait w = {.x = {.cb = exec_wait_cb}, .ret = ret, .arena = arena};
    const int rv = mk_execute_once(b, &w.x, io, command, step, timeout_ms);

    return rv != 0 ? exec_explain_unsent(b, rv, io, command.n, reterr)
                   : exec_wait_for(b, &w, timeout_ms, reterr);
}

int mk_execute_once_proven_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_retry *io,
                                struct mk_buf *out_proof, struct mk_bytes command,
                                uint32_t timeout_ms, struct mk_arena *arena,
                                struct mk_fault *reterr)
{
    struct exec_wait w = {.x = {.cb = exec_wait_cb}, .ret = ret, .arena = arena};
    int rv = mk_bond_wait_to_prove(b, &timeout_ms, reterr);

    if (rv == 0)
        rv = mk_bond_check_receipts(b, reterr);
    if (rv != 0) {
        mk_fault_set_effect(reterr,
                            io != NULL && io->has_left ? MK_EFFECT_UNKNOWN : MK_EFFECT_NONE);
        return rv;
    }
    rv = mk_execute_once_proven(b, &w.x, io, out_proof, command, timeout_ms);
    return rv != 0 ? exec_explain_unsent(b, rv, io, command.n, reterr)
                   : exec_wait_for(b, &w, timeout_ms, reterr);
}

int mk_execute_proven_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_buf *out_proof,
                           struct mk_bytes command, uint32_t timeout_ms, struct mk_arena *arena,
                           struct mk_fault *reterr)
{
    return mk_execute_once_proven_wait(b, ret, NULL, out_proof, command, timeout_ms, arena, reterr);
}

int mk_query_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_bytes query,
                  enum mk_read read, uint32_t timeout_ms, struct mk_arena *arena,
                  struct mk_fault *reterr)
{
    struct exec_wait w = {.x = {.cb = exec_wait_cb}, .ret = ret, .arena = arena};
    int rv = mk_query(b, &w.x, query, read, timeout_ms);

    if (rv != 0)
        return mk_exec_not_started(b, rv, /* has_left= */ false, reterr);
    return exec_wait_for(b, &w, timeout_ms, reterr);
}

int mk_barrier_wait(struct mk_bond *b, uint64_t *ret_version, const struct mk_surface_spec *spec,
                    uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_outcome outcome = {0};
    struct exec_wait w = {.x = {.cb = exec_wait_cb}, .ret = &outcome, .arena = &arena};
    int rv = mk_barrier(b, &w.x, spec, timeout_ms);

    if (rv != 0)
        return mk_fault(reterr, rv, "%.*s: %s", (int)b->reference.label.n, b->reference.label.p,
                        rv == MK_ENOTSUP ? "a barrier needs a committee with `trust`; without it, "
                                           "read in a transaction or by a linearizable query"
                                         : mk_strerror(rv));
    rv = exec_wait_for(b, &w, timeout_ms, reterr);
    if (rv == 0)
        *ret_version = outcome.commits.v[0].index;
    mk_arena_done(&arena);
    return rv;
}
