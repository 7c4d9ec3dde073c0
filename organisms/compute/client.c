/* client.c - single commands and queries to a Compute module (client.h). */
#include "compute/client.h"

#include <internal/pause.h>
#include <mosaik/clock.h>
#include <mosaik/map.h>
#include <mosaik/world.h>

#define CLIENT_TIMEOUT_MS 10000u
#define CLIENT_LAG_MS 15000u /* a card is not dated by a machine time that is further behind */

struct mk_id compute_module_id(const struct compute_client *c)
{
    struct mk_bond_status status;

    mk_bond_status(c->bond, &status);
    return status.deployment;
}

uint64_t compute_now(const struct compute_client *c, const struct compute_report *report)
{
    if (report->unit_ms != 1)
        return report->now;
    mk_bond_time_note(c->bond, report->now);
    return mk_bond_time(c->bond).least_ms;
}

bool compute_time_is_sure(const struct compute_client *c, const struct compute_report *report)
{
    return compute_now(c, report) != 0 && (report->unit_ms != 1 || mk_bond_time(c->bond).sure);
}

bool compute_map_read(const struct mk_map *m, void *ret, const struct mk_type *type,
                      const struct mk_id *id)
{
    struct mk_bytes stored;

    return mk_map_synced(m) && mk_map_read(m, MK_ID_BYTES(id), &stored) == 0 &&
           mk_decode(ret, type, stored, NULL, NULL) == 0;
}

void compute_command_sign(struct compute_command *io, const struct mk_id *module_id,
                          const struct mk_key *key)
{
    if (io->tag == compute_command_Submit) {
        compute_request_sign(&io->u.submit.request, module_id, key);
    } else if (io->tag == compute_command_SubmitNeeds) {
        compute_request_sign(&io->u.submit_needs.submit.request, module_id, key);
        mk_sign_value(&compute_submit_needs_type, &io->u.submit_needs, COMPUTE_NEEDS_TAG, module_id,
                      key);
    } else if (io->tag == compute_command_SubmitLimits) {
        compute_request_sign(&io->u.submit_limits.submit.request, module_id, key);
        mk_sign_value(&compute_submit_limits_type, &io->u.submit_limits, COMPUTE_LIMITS_TAG,
                      module_id, key);
    } else if (io->tag == compute_command_Withdraw) {
        io->u.withdraw.signer = key->peer;
        mk_sign_value(&compute_withdraw_type, &io->u.withdraw, COMPUTE_WITHDRAW_TAG, module_id,
                      key);
    } else if (io->tag == compute_command_Attest) {
        io->u.attest.provider = key->peer;
        mk_sign_value(&compute_attest_type, &io->u.attest, COMPUTE_ATTEST_TAG, module_id, key);
    } else if (io->tag == compute_command_Trust) {
        io->u.trust.signer = key->peer;
        mk_sign_value(&compute_trust_type, &io->u.trust, COMPUTE_TRUST_TAG, module_id, key);
    } else if (io->tag == compute_command_Register) {
        compute_card_sign(&io->u.card, module_id, key);
    } else if (io->tag == compute_command_Deregister) {
        io->u.deregister.provider = compute_provider_id(&key->peer);
        mk_sign_value(&compute_deregister_type, &io->u.deregister, COMPUTE_DEREGISTER_TAG,
                      module_id, key);
    } else if (io->tag == compute_command_Log) {
        io->u.log.provider = compute_party_id(&key->peer);
        mk_sign_value(&compute_log_type, &io->u.log, COMPUTE_LOG_TAG, module_id, key);
    }
}

static struct mk_buf client_signed(const struct compute_client *c, struct compute_command *io)
{
    struct mk_id module_id = compute_module_id(c);
    struct mk_buf bytes = {0};

    compute_command_sign(io, &module_id, c->key);
    mk_encode(&bytes, &compute_command_type, io);
    return bytes;
}

static int client_report(struct compute_report *ret, struct mk_bytes answer, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    if (mk_decode(ret, &compute_report_type, answer, a, NULL) != 0 || ret->unit_ms == 0)
        return mk_fault(reterr, MK_EPROTOCOL, "the answer is no report of a Compute module");
    return 0;
}

/* --- blocking --------------------------------------------------------------------------------- */

int compute_report_wait(const struct compute_client *c, struct compute_report *ret,
                        const struct compute_query *q, uint32_t timeout_ms, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    struct mk_outcome outcome;
    int rv = mk_query_wait(c->bond, &outcome, mk_encode_in(a, &compute_query_type, q),
                           MK_READ_LINEAR, timeout_ms, a, reterr);

    return rv != 0 ? rv : client_report(ret, outcome.answer, a, reterr);
}

static uint32_t client_left_ms(const struct compute_client *c, uint64_t end_ns)
{
    return end_ns > mk_now(c->loop) ? (uint32_t)((end_ns - mk_now(c->loop)) / MK_MS) : 0;
}

void compute_pause(const struct compute_client *c)
{
    mk_loop_pause(c->loop, COMPUTE_POLL_MS);
}

static int client_date(const struct compute_client *c, struct compute_command *io, uint64_t end_ns,
                       struct mk_fault *reterr)
{
    const struct compute_query query = {.provider = {true, c->key->peer}};
    bool card = io->tag == compute_command_Register;
    struct compute_report report = {0};
    struct mk_map *reader = NULL; /* machine time moves while somebody reads */
    struct mk_arena arena = {0};
    int rv =
        card ? mk_map_open(c->bond, &reader, &compute_surfaces[COMPUTE_PROVIDERS], NULL, NULL) : 0;

    while (rv == 0) {
        rv = compute_report_wait(c, &report, &query, client_left_ms(c, end_ns) + 1, &arena, reterr);
        if (rv != 0 || !card ||
            (report.now > report.refreshed_at && compute_time_is_sure(c, &report) &&
             compute_now(c, &report) - report.now < CLIENT_LAG_MS))
            break;
        compute_pause(c);
        if (client_left_ms(c, end_ns) == 0)
            rv = mk_fault(reterr, MK_ETIMEDOUT, "the module's clock stands still");
    }
    if (card)
        io->u.card.refreshed_at = report.now;
    else
        io->u.deregister.refreshed_at = report.refreshed_at;
    mk_map_close(reader);
    mk_arena_done(&arena);
    return rv;
}

int compute_send_wait(const struct compute_client *c, struct compute_command *io,
                      uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_buf bytes;
    uint64_t end_ns;
    int rv = mk_bond_wait(c->bond, timeout_ms, reterr);

    end_ns = mk_now(c->loop) + timeout_ms * MK_MS;
    if (rv == 0 && (io->tag == compute_command_Register || io->tag == compute_command_Deregister))
        rv = client_date(c, io, end_ns, reterr);
    if (rv != 0)
        return rv;
    bytes = client_signed(c, io);
    rv = mk_execute_wait(c->bond, NULL, mk_buf_bytes(&bytes), MK_STEP_CERTIFIED,
                         client_left_ms(c, end_ns) + 1, NULL, reterr);
    mk_buf_done(&bytes);
    return rv;
}

/* --- from callbacks --------------------------------------------------------------------------- */

static void client_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct compute_call *call = mk_container_of(x, struct compute_call, exec);
    const bool query = call->flight == &compute_report_type;
    struct mk_fault why = fault != NULL ? *fault : (struct mk_fault){{0}};
    struct compute_report report;
    struct mk_arena arena = {0};

    if (status == 0 && query)
        status = client_report(&report, outcome->answer, &arena, &why);
    call->flight = NULL;
    call->cb(call, status, status == 0 && query ? &report : NULL, &why);
    mk_arena_done(&arena);
}

static int client_launch(struct compute_call *call, struct mk_bond *bond, struct mk_buf bytes,
                         bool query)
{
    int rv;

    compute_call_cancel(call);
    call->exec.cb = client_answered;
    rv = query
             ? mk_query(bond, &call->exec, mk_buf_bytes(&bytes), MK_READ_LINEAR, CLIENT_TIMEOUT_MS)
             : mk_execute(bond, &call->exec, mk_buf_bytes(&bytes), MK_STEP_CERTIFIED,
                          CLIENT_TIMEOUT_MS);
    if (rv == 0)
        call->flight = query ? &compute_report_type : &mk_unit_type;
    mk_buf_done(&bytes);
    return rv;
}

int compute_call_query(struct compute_call *call, const struct compute_client *c,
                       const struct compute_query *q)
{
    struct mk_buf bytes = {0};

    mk_encode(&bytes, &compute_query_type, q);
    return client_launch(call, c->bond, bytes, true);
}

int compute_call_send(struct compute_call *call, const struct compute_client *c,
                      struct compute_command *io)
{
    return client_launch(call, c->bond, client_signed(c, io), false);
}

int compute_call_execute(struct compute_call *call, struct mk_bond *bond, struct mk_buf command)
{
    return client_launch(call, bond, command, false);
}

void compute_call_cancel(struct compute_call *call)
{
    if (call->flight != NULL)
        mk_exec_abandon(&call->exec);
    call->flight = NULL;
}
