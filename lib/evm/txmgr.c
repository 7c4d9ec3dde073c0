/* txmgr.c - a request's start and end, and the pacing of its rounds (manager.h). */
#include "evm/manager.h"

#include <coalition/service.h>
#include <mosaik/crypto.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <string.h>

#define TXMGR_CALL_MS 80000u /* with all its retries */
#define TXMGR_PAUSE_MAX_NS (2 * MK_S)
#define TXMGR_FOLLOW_NS (12 * MK_S)
#define TXMGR_RESEND_MS (7 * COA_DAY_MS) /* how long a reported success is worth restoring */

bool evm_txmgr_sends(const struct txmgr *x)
{
    return x->goal == EVM_SEND || x->goal == EVM_SEND_UNLIMITED;
}

uint64_t evm_txmgr_interval_ns(const struct txmgr *x)
{
    return mk_min(x->settings.replace_after_ms * MK_MS,
                  x->goal == EVM_FOLLOW ? TXMGR_FOLLOW_NS : TXMGR_PAUSE_MAX_NS);
}

int evm_txmgr_report(struct txmgr *x, int status)
{
    if (strcmp(x->why.text, x->noted.text) == 0)
        return status;
    x->noted = x->why;
    if (x->owner->note != NULL)
        x->owner->note(x->owner, x->why.text);
    else if (x->owner->tool != NULL)
        coa_tool_note(x->owner->tool, "%s", x->why.text);
    return status;
}

static void txmgr_stop(struct txmgr *x)
{
    evm_rpc_cancel(&x->rpc);
    mk_timer_stop(&x->next_round);
    mk_timer_stop(&x->deadline);
}

static void txmgr_follow_later(struct txmgr *x)
{
    txmgr_stop(x);
    x->goal = EVM_FOLLOW;
    x->pause_ns = evm_txmgr_interval_ns(x);
    mk_timer_start(x->env, &x->next_round, mk_now(x->env) + x->pause_ns);
}

/* The callback may free x. */
static void txmgr_finish(struct txmgr *x, int status)
{
    struct evm_txmgr *m = x->owner;
    struct mk_fault fault = status != 0 ? x->why : (struct mk_fault){{0}};

    m->pending = status != 0 && x->own.held;
    if (m->pending)
        mk_fault_from(
            &fault, status, &x->why,
            "transaction 0x%s was sent and may still take effect: %.200s%s",
            MK_HEX(&m->receipt.hash), x->why.text,
            m->tool != NULL && x->journal.path != NULL ? "; repeat the command to resume it" : "");
    x->status = status;
    x->why = fault;
    txmgr_follow_later(x);
    if (!x->blocking && m->done != NULL)
        m->done(m, status, &fault);
}

static void txmgr_continue(struct txmgr *x, int status)
{
    if (status == EVM_ASKED || (status == EVM_SUCCEEDED && x->goal == EVM_FOLLOW))
        return;
    if (status == EVM_LATER || status == MK_EINUSE) {
        mk_timer_start(x->env, &x->next_round,
                       mk_now(x->env) + mk_max(x->pause_ns, x->rpc.retry_after_ms * MK_MS));
        x->pause_ns = mk_min(x->pause_ns * 3 / 2, evm_txmgr_interval_ns(x));
    } else if (x->goal == EVM_FOLLOW) {
        evm_txmgr_report(x, status);
        txmgr_follow_later(x);
    } else {
        txmgr_finish(x, status == EVM_SUCCEEDED ? 0 : status);
    }
}

/* Once a transaction may be out, no error of the node ends the wait. */
static int txmgr_node_failed(const struct txmgr *x, int status)
{
    return evm_txmgr_sends(x) && x->own.held ? EVM_LATER : status;
}

int evm_txmgr_malformed(struct txmgr *x)
{
    return txmgr_node_failed(
        x, mk_fault(&x->why, MK_EPROTOCOL, "%s: the result is malformed", x->rpc.method));
}

static void txmgr_answered(struct evm_rpc *r, int status, json_t *result,
                           const struct mk_fault *fault)
{
    struct txmgr *x = mk_container_of(r, struct txmgr, rpc);

    x->refused = status == MK_EREFUSED && result != NULL;
    x->contacted = x->contacted || status == 0;
    if (status != 0)
        x->why = *fault;
    if (status == 0 || (x->refused && x->takes_refusal))
        status = x->step(x, result);
    else
        status = r->temporary && x->contacted ? EVM_LATER : txmgr_node_failed(x, status);
    txmgr_continue(x, status);
}

int evm_txmgr_ask(struct txmgr *x, const char *method, json_t *params, evm_step *next)
{
    x->step = next;
    x->takes_refusal = false;
    evm_rpc_start(x->env, &x->rpc, x->request.tx.url, method, params, TXMGR_CALL_MS);
    return EVM_ASKED;
}

int evm_txmgr_try(struct txmgr *x, const char *method, json_t *params, evm_step *next)
{
    evm_txmgr_ask(x, method, params, next);
    x->takes_refusal = true;
    return EVM_ASKED;
}

static void txmgr_run_round(struct mk_timer *t)
{
    struct txmgr *x = mk_container_of(t, struct txmgr, next_round);

    /* The clock starts here, because the loop's time is stale if the caller has been away. */
    if (!x->started && x->goal != EVM_FOLLOW)
        mk_timer_start(x->env, &x->deadline, mk_now(x->env) + x->request.tx.timeout_ms * MK_MS);
    x->started = true;
    txmgr_continue(x, evm_round_start(x));
}

static void txmgr_time_out(struct mk_timer *t)
{
    struct txmgr *x = mk_container_of(t, struct txmgr, deadline);
    const struct mk_fault last = x->rpc.fault.text[0] != 0 ? x->rpc.fault : x->why;
    const bool unsent = evm_txmgr_sends(x) && !x->own.held;

    txmgr_finish(x, mk_fault(&x->why, unsent && x->too_expensive ? MK_ELIMIT : MK_ETIMEDOUT, "%s%s",
                             unsent ? "nothing was sent: " : "",
                             x->too_expensive ? x->limit.text : last.text));
}

static struct mk_id txmgr_operation(const struct evm_tx *call, const char *name)
{
    struct mk_buf text = {0};
    struct mk_id id;

    evm_rlp_put(&text, MK_BYTES(call->to.b, call->creates ? 0 : sizeof call->to.b));
    evm_rlp_put(&text, name != NULL ? mk_str_bytes(mk_str_of(name)) : call->data);
    if (name == NULL)
        evm_rlp_put_number(&text, call->value);
    mk_keccak256(id.b, mk_buf_bytes(&text));
    mk_buf_done(&text);
    return id;
}

static void txmgr_copy_request(struct txmgr *x, const struct evm_request *r)
{
    x->request = (struct evm_request){.tx = {.url = mk_arena_printf(&x->arena, "%s", r->tx.url),
                                             .replace = r->tx.replace,
                                             .timeout_ms = r->tx.timeout_ms},
                                      .max_fee = r->max_fee,
                                      .expires_ms = r->expires_ms,
                                      .resume_only = r->resume_only};
    if (r->account_file != NULL)
        x->request.account_file = mk_arena_printf(&x->arena, "%s", r->account_file);
    x->account = *r->tx.account;
    x->call = (struct evm_tx){.chain_id = r->tx.chain_id,
                              .gas = r->tx.gas,
                              .creates = r->tx.to == NULL,
                              .value = r->tx.value,
                              .data = mk_arena_bytes(&x->arena, r->tx.data)};
    if (r->tx.to != NULL)
        x->call.to = *r->tx.to;
    x->operation = txmgr_operation(&x->call, r->name);
}

void evm_txmgr_start(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r,
                     enum evm_goal goal)
{
    struct txmgr *x = mk_alloc(sizeof *x), *old = m->impl;

    *x = (struct txmgr){.owner = m,
                        .env = e,
                        .journal.env = e,
                        .rpc = {.done = txmgr_answered, .retries = true, .reports_lag = true},
                        .next_round.cb = txmgr_run_round,
                        .deadline.cb = txmgr_time_out,
                        .goal = goal,
                        .status = MK_ECANCELED,
                        .why = {"the node did not answer"},
                        .pause_ns = EVM_PAUSE_MIN_NS};
    txmgr_copy_request(x, r);
    if (old != NULL && evm_address_eq(&old->account.address, &x->account.address)) {
        x->noted = old->noted;
        if (old->journal.path == NULL && strcmp(old->request.tx.url, r->tx.url) == 0)
            mk_buf_put(&x->journal.stored, old->journal.stored.p, old->journal.stored.n);
    }
    evm_txmgr_close(m);
    *m = (struct evm_txmgr){m->done, m->note, m->tool, .impl = x};
    mk_timer_start(e, &x->next_round, mk_now(e));
}

void evm_txmgr_send(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r)
{
    evm_txmgr_start(e, m, r, EVM_SEND);
}

void evm_txmgr_follow(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r)
{
    evm_txmgr_start(e, m, r, EVM_FOLLOW);
}

int evm_txmgr_block(struct evm_txmgr *m, struct mk_fault *reterr)
{
    struct txmgr *x = m->impl;

    x->blocking = true;
    while (x->goal != EVM_FOLLOW) {
        if (m->tool != NULL && m->tool->interrupted)
            txmgr_finish(x, mk_fault(&x->why, MK_ECANCELED, "the wait was interrupted"));
        else
            mk_loop_turn(x->env, TXMGR_CALL_MS);
    }
    return x->status == 0 ? 0 : mk_fault_from(reterr, x->status, &x->why, "%s", x->why.text);
}

int evm_txmgr_wait(struct mk_env *e, struct evm_txmgr *m, const struct evm_request *r,
                   struct mk_fault *reterr)
{
    evm_txmgr_send(e, m, r);
    return evm_txmgr_block(m, reterr);
}

static int txmgr_save_acknowledgement(struct txmgr *x)
{
    const int rv = evm_journal_load(&x->journal, &x->why);
    struct evm_entry *entry = evm_journal_at(&x->journal, x->own.nonce);

    if (rv != 0 || entry == NULL)
        return rv;
    entry->acknowledged = true;
    if (x->request.expires_ms == 0)
        entry->expires_ms = mk_wall_ms(x->env) + TXMGR_RESEND_MS;
    return evm_journal_save(&x->journal, &x->why);
}

void evm_txmgr_acknowledge(struct evm_txmgr *m)
{
    struct txmgr *x = m->impl;
    int rv = MK_EINUSE;

    if (x == NULL || x->status != 0 || !x->own.held)
        return;
    txmgr_follow_later(x); /* a round that is under way points into the journal */
    while (rv == MK_EINUSE)
        rv = txmgr_save_acknowledgement(x);
    if (rv != 0)
        evm_txmgr_report(x, rv);
    x->own.held = false;
}

void evm_txmgr_close(struct evm_txmgr *m)
{
    struct txmgr *x = m->impl;

    if (x == NULL)
        return;
    txmgr_stop(x);
    evm_journal_done(&x->journal);
    mk_arena_done(&x->arena);
    mk_arena_done(&x->round_arena);
    mk_wipe(&x->account, sizeof x->account);
    mk_free(x);
    m->impl = NULL;
    m->data = (struct mk_bytes){0};
}

int evm_txmgr_end_command(struct evm_txmgr *m, int exit_status)
{
    if (exit_status == 0)
        evm_txmgr_acknowledge(m);
    evm_txmgr_close(m);
    return exit_status;
}
