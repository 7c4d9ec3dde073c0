/* renter.c - submit-and-await, and the top-up loop (client.h).
 *
 * Each step asks the module what became of the present request and acts on the answer. A request
 * that the module does not know is sent again with the same bytes, so no outage makes it rent
 * twice. A Withdraw leaves only after the request was answered, or it could overtake that. */
#include "compute/renter.h"
#include "compute/rail.h"

#include <coalition/clock.h>
#include <mosaik/clock.h>
#include <mosaik/map.h>
#include <mosaik/refusal.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define RENTER_HOLD_POLL_MS 1000u
#define RENTER_DOUBLINGS_MAX 6u
#define RENTER_EXPIRY_MS 20000u /* to learn the module's time, and of a deadline's passing */
#define RENTER_WITHDRAW_MS 10000u

MK_STRUCT_DEFINE(compute_ask, "ComputeAsk", COMPUTE_ASK_TABLE)
MK_STRUCT_DEFINE(compute_rental, "ComputeRental", COMPUTE_RENTAL_TABLE)

struct compute_renter {
    struct compute_client client;
    struct compute_renter_options options;
    struct compute_renter_journal journal;
    uint32_t patience_ms;
    enum { RENTER_IDLE, RENTER_ASKING, RENTER_HOLDING, RENTER_LEAVING } phase;
    struct compute_submit submit;
    struct compute_needs needs, sent_needs; /* of later requests; of the present one */
    struct compute_limits limits, sent_limits;
    struct mk_arena arena; /* of those */
    bool needs_required, limits_required;
    enum compute_command_tag kind; /* of Submit */
    struct mk_buf withdrawal;      /* signed, until it is sent */
    bool closed;                   /* it frees itself once it has left */
    struct mk_id id;               /* of the present request */
    bool open;                     /* the module said so of it */
    unsigned misses;
    struct mk_map *grants; /* followed while asking */
    struct compute_call call;
    struct mk_timer timer;

    bool settled; /* the result below has not been taken */
    int status;
    struct compute_rental rental;
    struct mk_fault fault;
};

static void renter_wake(struct compute_renter *r, uint64_t ms)
{
    mk_timer_start(r->client.loop, &r->timer, mk_now(r->client.loop) + ms * MK_MS);
}

/* The owner may close the renter here, so nothing may follow this call. */
static void renter_settle(struct compute_renter *r, int status)
{
    mk_map_close(r->grants);
    r->grants = NULL;
    r->phase = status == 0 ? RENTER_HOLDING : RENTER_IDLE;
    r->status = status;
    r->settled = true;
    mk_timer_stop(&r->timer);
    if (r->options.renew_ms > 0)
        renter_wake(r, status == 0 ? RENTER_HOLD_POLL_MS : (uint64_t)r->patience_ms << r->misses);
    r->misses = status == 0 ? 0 : r->misses + (r->misses < RENTER_DOUBLINGS_MAX);
    if (r->options.settled != NULL)
        r->options.settled(r->options.owner, status, status == 0 ? &r->rental : NULL, &r->fault);
}

static void renter_grants_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                                  uint64_t version)
{
    struct compute_renter *r = mk_map_owner(m);

    (void)value;
    (void)version;
    if (mk_bytes_eq(key, MK_ID_BYTES(&r->id)))
        renter_wake(r, 0);
}

static void renter_grants_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct compute_renter *r = mk_map_owner(m);

    compute_call_cancel(&r->call);
    renter_settle(r, mk_fault_from(&r->fault, status, fault, "%s",
                                   fault != NULL ? fault->text : mk_strerror(status)));
}

static void renter_send(struct compute_renter *r)
{
    struct compute_command command = {compute_command_SubmitNeeds,
                                      .u.submit_needs = {r->submit, r->sent_needs}};

    if (r->kind == compute_command_SubmitLimits)
        command =
            (struct compute_command){compute_command_SubmitLimits,
                                     .u.submit_limits = {r->submit, r->sent_needs, r->sent_limits}};
    compute_call_send(&r->call, &r->client, &command);
}

static void renter_ask(struct compute_renter *r, const struct compute_report *report)
{
    static const struct mk_map_cbs cbs = {NULL, renter_grants_changed, renter_grants_ended};
    struct compute_request *request = &r->submit.request;
    struct mk_id module_id = compute_module_id(&r->client);
    /* A member that lies could otherwise relay the request without its needs and limits. */
    const bool distrusts = mk_bond_tolerates_liars(r->client.bond);

    if (r->grants == NULL) /* which also makes the time of an idle module run */
        mk_map_open(r->client.bond, &r->grants, &compute_surfaces[COMPUTE_GRANTS], &cbs, r);
    if (!compute_time_is_sure(&r->client, report) ||
        (r->options.approve != NULL && !r->options.approve(r->options.owner, &request->settlement)))
        return;
    mk_entropy(r->client.loop, &request->nonce, sizeof request->nonce);
    if (r->limits_required || r->needs_required || distrusts)
        request->nonce = COMPUTE_LIMITED_NONCE | (uint32_t)request->nonce;
    request->deadline = (report->unit_ms == 1 ? mk_bond_time(r->client.bond).ms : report->now) +
                        compute_units(r->patience_ms, report->unit_ms);
    if (r->journal.deadline != 0) {
        request->nonce = r->journal.nonce;
        request->deadline = r->journal.deadline;
    }
    compute_request_sign(request, &module_id, r->client.key);
    if (r->journal.store != NULL && r->journal.store(r->journal.owner, request, &r->fault) != 0) {
        renter_settle(r, MK_EIO);
        return;
    }
    r->sent_needs = r->needs;
    r->sent_limits = r->limits;
    r->kind = compute_is_limited(&r->limits) || r->needs_required || distrusts
                  ? compute_command_SubmitLimits
                  : compute_command_SubmitNeeds;
    if (r->journal.deadline == 0) /* an earlier one is sent only if the module lacks it */
        renter_send(r);
    r->id = compute_request_id(request, &module_id);
    r->phase = RENTER_ASKING;
    r->open = false;
}

int compute_unmatched(const struct compute_limits *limits, struct mk_fault *reterr)
{
    const bool priced = limits->max_price.some, railed = limits->rail.n > 0;
    char price[EVM_AMOUNT_TEXT];

    return mk_fault(
        reterr, MK_ENOTFOUND, "no provider could take the request before its deadline%s%s%s%.*s",
        priced ? " for at most $" : "", priced ? compute_dollars(limits->max_price.v, price) : "",
        railed ? " on " : "", (int)limits->rail.n, railed ? limits->rail.p : "");
}

static void renter_await(struct compute_renter *r, const struct compute_report *report)
{
    struct mk_id module_id = compute_module_id(&r->client);
    const struct compute_job *job = report->jobs.n > 0 ? report->jobs.v : NULL;
    struct mk_bytes stored;

    r->open = job != NULL && job->phase == compute_phase_Open;
    if (job != NULL ? job->phase == compute_phase_Expired
                    : report->now > r->submit.request.deadline) {
        renter_settle(r, report->now <= r->submit.request.deadline
                             ? mk_fault(&r->fault, MK_ENOTFOUND, "the request was withdrawn")
                             : compute_unmatched(&r->sent_limits, &r->fault));
    } else if (job == NULL) {
        renter_send(r);
    } else if (job->phase != compute_phase_Open && mk_map_synced(r->grants) &&
               mk_map_read(r->grants, MK_ID_BYTES(&r->id), &stored) == 0) {
        int rv = mk_decode(&r->rental.grant, &compute_grant_type, stored, NULL, &r->fault);

        if (rv == 0)
            rv = compute_grant_check(&r->rental.grant, &r->submit, &module_id, report->unit_ms,
                                     &r->fault);
        r->rental.grant.endpoint_hint = MK_STR(""); /* it pointed into the map */
        r->rental.cost_microusd = job->cost_microusd;
        renter_settle(r, rv);
    }
}

static bool renter_runs_out(const struct compute_renter *r, const struct compute_report *report)
{
    const struct compute_grant *g = &r->rental.grant;
    uint64_t lead = compute_units(r->options.renew_ms, report->unit_ms),
             half = (g->valid_to - g->valid_from) / 2;

    return report->jobs.n == 0 || report->jobs.v->phase != compute_phase_Granted ||
           compute_now(&r->client, report) + (lead < half ? lead : half) >= g->valid_to;
}

static void renter_answered(struct compute_call *call, int status,
                            const struct compute_report *report, const struct mk_fault *fault)
{
    struct compute_renter *r = mk_container_of(call, struct compute_renter, call);

    if (status != 0)
        r->fault = *fault;
    if (status == MK_EREFUSED || status == MK_ERETIRED || status == MK_EMALFORMED)
        renter_settle(r, status);
    else if (report != NULL && r->phase == RENTER_ASKING)
        renter_await(r, report);
    else if (report != NULL && (r->phase == RENTER_IDLE || renter_runs_out(r, report)))
        renter_ask(r, report);
}

static void renter_step(struct mk_timer *t)
{
    struct compute_renter *r = mk_container_of(t, struct compute_renter, timer);

    renter_wake(r, r->phase == RENTER_HOLDING ? RENTER_HOLD_POLL_MS : COMPUTE_POLL_MS);
    if (r->call.flight == NULL)
        compute_call_query(&r->call, &r->client, &(struct compute_query){.request = {true, r->id}});
}

struct compute_submit compute_submit_of(const struct compute_ask *ask, struct mk_arena *a)
{
    struct compute_submit s = {.evidence.acl_fp = ask->acl_fp};
    struct mk_buf content = {0};

    compute_content_encode(&content, &ask->workload, &ask->registers);
    s.evidence.content = mk_arena_keep_bytes(a, &content);
    s.request = (struct compute_request){
        .workload = ask->stable_id,
        .pin = {true, compute_content_hash(s.evidence.content, &ask->acl_fp)},
        .duration_sec = ask->duration_sec,
        .settlement = ask->settlement};
    return s;
}

struct compute_renter *compute_renter_open(const struct compute_client *c,
                                           const struct compute_ask *ask,
                                           const struct compute_renter_options *o)
{
    struct compute_renter *r = mk_alloc(sizeof *r);

    r->client = *c;
    r->patience_ms = ask->patience_ms;
    r->call.cb = renter_answered;
    r->timer.cb = renter_step;
    if (o != NULL)
        r->options = *o;
    r->needs.avoid_unserved = true;
    r->submit = compute_submit_of(ask, &r->arena);
    renter_wake(r, 0);
    return r;
}

int compute_renter_need(struct compute_renter *r, const struct compute_needs *needs, bool required,
                        struct mk_fault *reterr)
{
    int rv = mk_validate(&compute_needs_type, needs, reterr);

    if (rv != 0)
        return rv;
    mk_datum_copy(&r->needs, &compute_needs_type, needs, &r->arena);
    r->needs_required = required;
    return 0;
}

int compute_renter_limit(struct compute_renter *r, const struct compute_limits *limits,
                         bool required, struct mk_fault *reterr)
{
    int rv = mk_validate(&compute_limits_type, limits, reterr);

    if (rv != 0)
        return rv;
    mk_datum_copy(&r->limits, &compute_limits_type, limits, &r->arena);
    r->limits_required = required && compute_is_limited(limits);
    return 0;
}

static bool renter_is_settled(void *arg)
{
    return ((struct compute_renter *)arg)->settled;
}

int compute_renter_wait(struct compute_renter *r, struct compute_rental *ret, uint32_t timeout_ms,
                        struct mk_fault *reterr)
{
    if (!r->settled && !mk_loop_run_until(r->client.loop, renter_is_settled, r, timeout_ms))
        return mk_fault_from(reterr, MK_ETIMEDOUT, &r->fault, "no grant has come yet%s%.300s",
                             r->fault.text[0] != '\0' ? ": " : "", r->fault.text);
    r->settled = false;
    if (r->status != 0)
        return mk_fault_from(reterr, r->status, &r->fault, "%s", r->fault.text);
    *ret = r->rental;
    return 0;
}

const struct mk_id *compute_renter_waiting(const struct compute_renter *r)
{
    return r->phase == RENTER_ASKING && r->open ? &r->id : NULL;
}

/* --- leaving ---------------------------------------------------------------------------------- */

static void renter_free(struct compute_renter *r)
{
    mk_buf_done(&r->withdrawal);
    mk_arena_done(&r->arena);
    mk_free(r);
}

static void renter_send_withdrawal(struct compute_renter *r)
{
    const struct mk_buf withdrawal = r->withdrawal;

    r->withdrawal = (struct mk_buf){0};
    r->status = compute_call_execute(&r->call, r->client.bond, withdrawal);
    mk_fault(&r->fault, 0, "%s", mk_strerror(r->status));
}

/* The answer to the request, and then that to the Withdraw. */
static void renter_left(struct compute_call *call, int status, const struct compute_report *report,
                        const struct mk_fault *fault)
{
    struct compute_renter *r = mk_container_of(call, struct compute_renter, call);

    (void)report;
    r->status = mk_fault(&r->fault, status, "%s", fault->text);
    if (r->withdrawal.n > 0 && status == MK_EREFUSED)
        r->status = 0; /* nothing is open */
    else if (r->withdrawal.n > 0 && status != MK_ECANCELED)
        renter_send_withdrawal(r);
    if (r->closed && r->call.flight == NULL)
        renter_free(r);
}

/* It signs at once, since the key may be gone after closing. */
static void renter_leave(struct compute_renter *r)
{
    struct compute_command command = {compute_command_Withdraw, .u.withdraw.requests = {&r->id, 1}};
    const bool asking = r->phase == RENTER_ASKING;
    struct mk_id module_id;

    if (r->phase == RENTER_LEAVING)
        return;
    r->phase = RENTER_LEAVING;
    r->status = 0;
    r->call.cb = renter_left;
    mk_timer_stop(&r->timer);
    mk_map_close(r->grants);
    if (!asking || r->call.flight == &compute_report_type)
        compute_call_cancel(&r->call);
    if (!asking)
        return;
    module_id = compute_module_id(&r->client);
    compute_command_sign(&command, &module_id, r->client.key);
    mk_encode(&r->withdrawal, &compute_command_type, &command);
    if (r->call.flight == NULL)
        renter_send_withdrawal(r);
}

static bool renter_has_left(void *arg)
{
    return ((struct compute_renter *)arg)->call.flight == NULL;
}

static int renter_check_not_granted(struct compute_renter *r, uint32_t timeout_ms,
                                    struct mk_fault *reterr)
{
    struct compute_report report;
    int rv =
        compute_report_wait(&r->client, &report, &(struct compute_query){.request = {true, r->id}},
                            timeout_ms, &r->arena, reterr);

    if (rv == 0 && report.jobs.n > 0 && report.jobs.v->phase >= compute_phase_Granted)
        return mk_fault(reterr, MK_EEXISTS, "request %s was granted before it could be withdrawn",
                        MK_HEX(&r->id));
    return rv;
}

int compute_renter_withdraw_wait(struct compute_renter *r, uint32_t timeout_ms,
                                 struct mk_fault *reterr)
{
    const bool asking = r->phase == RENTER_ASKING;
    uint64_t end_ns;

    renter_leave(r);
    if (!asking)
        return 0;
    end_ns = mk_now(r->client.loop) + timeout_ms * MK_MS;
    if (!renter_has_left(r) && !mk_loop_run_until(r->client.loop, renter_has_left, r, timeout_ms))
        r->status = mk_fault(&r->fault, MK_ETIMEDOUT, "the module does not answer");
    if (r->status != 0)
        return mk_fault_from(reterr, r->status, &r->fault,
                             "request %s may be granted until its deadline: %.250s", MK_HEX(&r->id),
                             r->fault.text);
    return renter_check_not_granted(
        r, (uint32_t)(mk_sub_sat(end_ns, mk_now(r->client.loop)) / MK_MS) + COMPUTE_POLL_MS,
        reterr);
}

void compute_renter_close(struct compute_renter *r)
{
    if (r == NULL)
        return;
    renter_leave(r);
    r->closed = true;
    if (r->call.flight == NULL)
        renter_free(r);
}

int compute_submit_and_await(const struct compute_client *c, struct compute_rental *ret,
                             const struct compute_ask *ask, uint32_t timeout_ms,
                             struct mk_fault *reterr)
{
    struct compute_renter *r = compute_renter_open(c, ask, NULL);
    int rv = compute_renter_wait(r, ret, timeout_ms, reterr);

    compute_renter_close(r);
    return rv;
}

/* --- one request with progress (renter.h) ----------------------------------------------------- */

static int renter_follow(struct compute_renter *r, struct compute_rental *ret, struct coa_tool *t,
                         bool quiet, struct mk_fault *reterr)
{
    const uint64_t end_ns = mk_now(r->client.loop) + (r->patience_ms + RENTER_EXPIRY_MS) * MK_MS;
    struct mk_fault fault;
    bool interrupted;
    int rv;

    do {
        rv = compute_renter_wait(r, ret, COMPUTE_POLL_MS, reterr);
        if (t != NULL && !quiet && compute_renter_waiting(r) != NULL) {
            coa_tool_note(t, "request %s waits for a provider; Ctrl-C withdraws it",
                          MK_HEX(&r->id));
            quiet = true;
        }
        interrupted = t != NULL && t->interrupted;
    } while (rv == MK_ETIMEDOUT && !interrupted && mk_now(r->client.loop) < end_ns);
    if (rv != MK_ETIMEDOUT)
        return rv;
    if (compute_renter_withdraw_wait(r, RENTER_WITHDRAW_MS, &fault) != 0 && t != NULL)
        coa_tool_note(t, "%s", fault.text);
    else if (interrupted)
        coa_tool_note(t, "the request is withdrawn");
    return interrupted ? MK_ECANCELED : rv;
}

int compute_rent_wait(const struct compute_rent *rent, struct compute_rental *ret,
                      const struct compute_renter_journal *journal, struct mk_fault *reterr)
{
    struct compute_renter *r = compute_renter_open(rent->client, &rent->ask, NULL);
    struct mk_fault fault;
    int rv = compute_renter_need(r, &rent->needs, rent->needs_required, &fault);

    if (journal != NULL)
        r->journal = *journal;
    if (rv == 0)
        rv = compute_renter_limit(r, &rent->limits, rent->limits_required, &fault);
    if (rv == 0)
        rv = renter_follow(r, ret, rent->tool, rent->quiet, &fault);
    compute_renter_close(r);
    if (rent->tool != NULL)
        coa_tool_note_clock(rent->tool, rent->client->bond);
    if (rv == MK_ENOTFOUND && rent->hint != NULL)
        return mk_fault_from(reterr, rv, &fault, "%s; %s", fault.text, rent->hint);
    return rv == 0 ? 0 : mk_fault_from(reterr, rv, &fault, "%s", fault.text);
}
