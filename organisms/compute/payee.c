/* payee.c - checks and claims payments (payee.h).
 *
 *     checking --> paid or unpaid --no longer reported--> its job --closed--> the payment --> claim
 *
 * One look at the chain, one query and one claim are under way at a time, each for any grant, so a
 * slow block holds up no check. Every claim follows a fresh look, which makes a retry safe.
 *
 * A closed grant is watched, ever less often, until a finalized block shows that nothing is left to
 * claim. Before that, an award may still arrive and a claim may be undone. */
#include "compute/payee.h"
#include "compute/bill.h"
#include "trouble.h"

#include <mosaik/map.h>
#include <mosaik/text.h>

#include <string.h>

#define PAYEE_CHECK_MS 500u
#define PAYEE_RETRY_MS 3000u
#define PAYEE_UNLISTED_MS 2000u /* without a report of it, a grant may have closed */
#define PAYEE_EARNED_MS 30000u
#define PAYEE_SEND_MS 30000u     /* then other claims get a turn */
#define PAYEE_PENDING_MS 600000u /* then a claim is cancelled, since later ones wait behind it */
#define PAYEE_PAUSE_MAX_MS 600000u
#define PAYEE_WATCH_MS 7200000u /* where only a reorganisation could make a claim due */
#define PAYEE_OF(p, member) mk_container_of(p, struct compute_payee, member)

/** What is read of the contract itself, in this order. */
enum payee_fact { PAYEE_TOKEN, PAYEE_UNITS, PAYEE_EARNED };

struct compute_payee {
    struct compute_payee_options options;
    struct compute_rail rail;
    struct mk_str schemes[COMPUTE_PAYEE_SCHEMES];
    struct mk_arena arena;
    struct mk_buf providers;      /* their party ids */
    struct compute_report report; /* the last one, without its jobs */
    struct mk_list bills;
    struct compute_bill *read, *asked, *claimed; /* whom the three below are for */
    struct evm_rpc rpc;
    struct compute_call call;
    struct evm_txmgr manager;
    enum payee_fact fact;
    bool reading; /* without `read`: the fact */
    bool searched, in_token, has_earned;
    uint64_t units;
    uint64_t earned, earned_ms;
    struct mk_fault trouble;
};

static uint64_t payee_ms(const struct compute_payee *p)
{
    return mk_now(p->options.client.loop) / MK_MS;
}

static void payee_trouble(struct compute_payee *p, const char *why)
{
    struct mk_fault text;

    mk_fault(&text, 0, "the rail: %.350s", why);
    if (coa_trouble_note(&p->trouble, text.text))
        p->options.event(p->options.owner, "trouble", NULL, text.text);
}

static struct compute_bill *payee_find(struct compute_payee *p, const struct mk_id *grant)
{
    mk_list_each_of (struct compute_bill, b, &p->bills, node) {
        if (mk_id_eq(&b->grant, grant))
            return b;
    }
    return NULL;
}

static struct compute_bill *payee_bill(struct compute_payee *p, const struct mk_id *grant,
                                       uint64_t valid_to)
{
    struct compute_bill *b = mk_alloc(sizeof *b);

    *b = (struct compute_bill){.grant = *grant,
                               .end_s =
                                   compute_rail_unix_s(&p->options.client, &p->report, valid_to),
                               .verdict = MK_EFULL,
                               .why = {"the rail has not answered"}};
    mk_list_add_tail(&p->bills, &b->node);
    return b;
}

static bool payee_is_listed(const struct compute_payee *p, const struct compute_bill *b)
{
    return b->listed_ms != 0 && payee_ms(p) < b->listed_ms + PAYEE_UNLISTED_MS;
}

static void payee_forget(struct compute_bill *b)
{
    mk_list_del(&b->node);
    mk_free(b);
}

/* --- before the start ------------------------------------------------------------------------- */

int compute_payee_verdict(struct compute_payee *p, const struct mk_id *grant,
                          struct mk_fault *reterr)
{
    const struct compute_bill *b = p != NULL ? payee_find(p, grant) : NULL;

    if (p == NULL || (b != NULL && b->verdict == 0))
        return 0;
    if (b == NULL || b->verdict == MK_EFULL)
        return mk_fault(reterr, MK_EFULL, "the provider waits for the payment");
    return mk_fault_from(reterr, MK_EREFUSED, &b->why, "unpaid: %.300s", b->why.text);
}

/* --- after the end ---------------------------------------------------------------------------- */

static void payee_enter(const struct compute_payee *p, struct compute_bill *b,
                        enum compute_bill_stage stage)
{
    if (b->stage != stage)
        b->stage_ms = payee_ms(p);
    b->stage = stage;
}

static void payee_put_off(const struct compute_payee *p, struct compute_bill *b, uint64_t least_ms)
{
    b->next_ms =
        payee_ms(p) + mk_max(least_ms, mk_min((payee_ms(p) - b->stage_ms) / 8, PAYEE_PAUSE_MAX_MS));
}

static void payee_noted(struct evm_txmgr *m, const char *text)
{
    struct compute_payee *p = PAYEE_OF(m, manager);

    if (p->claimed == NULL ||
        p->claimed->stage == COMPUTE_BILL_OWED) /* else it only fetches a receipt */
        payee_trouble(p, text);
}

static void payee_log_claim(struct compute_payee *p, struct compute_bill *b)
{
    char dollars[EVM_AMOUNT_TEXT], fee[EVM_AMOUNT_TEXT];
    struct mk_fault text;

    b->logged = p->manager.receipt.hash;
    p->earned_ms = 0;
    p->trouble.text[0] = '\0';
    mk_fault(&text, 0, "$%s", compute_dollars(b->due, dollars));
    p->options.event(p->options.owner, "claimed", &b->grant, text.text);
    mk_fault(&text, 0, "%s of the chain's coin, to claim $%s", evm_ether_text(p->manager.fee, fee),
             dollars);
    p->options.event(p->options.owner, "fee", &b->grant, text.text);
}

/* A claim is acknowledged only once it is final. Until then, repeating it after a stale read or a
 * reorganisation resumes the first transaction, and pays no second fee. */
static void payee_sent(struct evm_txmgr *m, int status, const struct mk_fault *fault)
{
    struct compute_payee *p = PAYEE_OF(m, manager);
    struct compute_bill *b = p->claimed;

    p->claimed = NULL;
    if (status == 0 && b->unconfirmed && !evm_word_eq(&b->logged, &m->receipt.hash))
        payee_log_claim(p, b);
    b->unconfirmed = status != 0 && m->pending;
    if (b->final) {
        evm_txmgr_acknowledge(m);
        payee_forget(b);
        return;
    }
    if (status == 0)
        payee_enter(p, b, COMPUTE_BILL_CLAIMED);
    else if (status == MK_ELIMIT)
        payee_trouble(p, "a claim waits for lower fees; see `claim_fee_gwei` in the rail file, and "
                         "the account's fee limits");
    else if (b->stage == COMPUTE_BILL_OWED)
        payee_trouble(p, m->pending ? "a claim is not mined yet" : fault->text);
    payee_put_off(p, b, status == 0 ? PAYEE_CHECK_MS : PAYEE_RETRY_MS);
}

static void payee_claim(struct compute_payee *p, struct compute_bill *b,
                        const struct compute_payment *paid)
{
    const struct evm_abi args[] = {evm_abi_word(b->settlement.v.b), evm_abi_word(b->grant.b),
                                   evm_abi_uint(mk_min(b->due, paid->price))};
    const uint64_t now_s = compute_rail_unix_s(&p->options.client, &p->report, p->report.now);
    struct mk_arena a = {0};
    struct evm_request request =
        compute_rail_transaction(&p->rail, COMPUTE_RAIL_CALL(COMPUTE_RAIL_CLAIM, args), &a);

    b->due = mk_min(b->due, paid->price);
    b->unconfirmed |= !paid->claimed;
    request.tx.timeout_ms = PAYEE_SEND_MS;
    request.max_fee = compute_bill_fee_limit(&p->rail, b, p->in_token ? 0 : p->units,
                                             mk_sub_sat(paid->deadline_s, now_s));
    request.expires_ms = mk_wall_ms(p->options.client.loop) + PAYEE_PENDING_MS;
    request.resume_only = paid->claimed;
    p->claimed = b;
    evm_txmgr_send(p->options.client.loop, &p->manager, &request);
    mk_arena_done(&a);
}

static void payee_saw_latest(struct compute_payee *p, struct compute_bill *b,
                             const struct compute_payment *paid)
{
    payee_enter(p, b, compute_bill_stage_of(&p->rail, b, paid));
    payee_put_off(p, b, PAYEE_CHECK_MS);
    if (b->stage == COMPUTE_BILL_OWED || (b->stage == COMPUTE_BILL_CLAIMED && b->unconfirmed)) {
        if (p->claimed == NULL)
            payee_claim(p, b, paid);
    } else if (b->stage != COMPUTE_BILL_UNAWARDED) {
        b->look_final = paid->deadline_s != 0;
        if (payee_ms(p) > b->stage_ms + (b->stage == COMPUTE_BILL_CLAIMED
                                             ? COMPUTE_RAIL_CLAIM_S * 1000ull
                                             : PAYEE_WATCH_MS))
            payee_forget(b); /* the chain may have no finalized block */
    }
}

/* paid is zero if the node has no finalized block with the contract. */
static void payee_saw_final(struct compute_payee *p, struct compute_bill *b,
                            const struct compute_payment *paid)
{
    const enum compute_bill_stage stage = compute_bill_stage_of(&p->rail, b, paid);

    b->look_final = false;
    payee_put_off(p, b, PAYEE_CHECK_MS);
    if (stage == COMPUTE_BILL_UNUSABLE && paid->deadline_s != 0) {
        payee_forget(b);
    } else if (stage == COMPUTE_BILL_CLAIMED && p->claimed == NULL) {
        b->final = true;
        payee_claim(p, b, paid);
    }
}

static void payee_answered(struct compute_call *call, int status,
                           const struct compute_report *report, const struct mk_fault *fault)
{
    struct compute_payee *p = PAYEE_OF(call, call);
    struct compute_bill *b = p->asked;

    (void)status; /* the owner's queries meet the same trouble, and report it */
    (void)fault;
    p->asked = NULL;
    b->next_ms = payee_ms(p) + PAYEE_RETRY_MS;
    if (report != NULL && report->jobs.n == 0) {
        payee_forget(b);
    } else if (report != NULL && report->jobs.v->phase == compute_phase_Closed) {
        b->closed = true;
        b->stage_ms = payee_ms(p);
        b->price = report->jobs.v->cost_microusd;
        b->due = compute_rail_due(report->jobs.v);
        b->next_ms = 0;
    }
}

/* --- looking at the chain --------------------------------------------------------------------- */

static bool payee_wants_look(const struct compute_payee *p, const struct compute_bill *b)
{
    return b->settlement.some && payee_ms(p) >= b->next_ms &&
           (b->closed
                ? p->fact == PAYEE_EARNED && (p->claimed == NULL || b->stage != COMPUTE_BILL_OWED)
                : payee_is_listed(p, b) && b->verdict == MK_EFULL);
}

static struct compute_bill *payee_next(struct compute_payee *p)
{
    struct compute_bill *next = NULL;

    mk_list_each_of (struct compute_bill, b, &p->bills, node) {
        if (b != p->asked && b != p->claimed && payee_wants_look(p, b) &&
            (next == NULL || compute_bill_goes_before(b, next)))
            next = b;
    }
    return next;
}

static void payee_look(struct compute_payee *p)
{
    static const char *const facts[] = {"token()", "units()", "earned(address)"};
    const bool fact = payee_ms(p) >= p->earned_ms;
    struct compute_bill *b = fact ? NULL : payee_next(p);
    struct evm_abi arg = evm_abi_address(&p->rail.account.address);
    struct compute_rail_call call = {facts[p->fact], &arg, p->fact == PAYEE_EARNED};
    const char *block = "latest";

    if (p->reading || (!fact && b == NULL))
        return;
    if (b != NULL) {
        arg = evm_abi_word(b->settlement.v.b);
        call = (struct compute_rail_call){"payments(bytes32)", &arg, 1};
        block = !b->closed ? p->rail.finality : b->look_final ? "finalized" : "latest";
    } else {
        p->earned_ms = payee_ms(p) + (p->has_earned ? PAYEE_EARNED_MS : PAYEE_RETRY_MS);
    }
    p->reading = true;
    p->read = b;
    p->rpc.retries = b == NULL || !b->look_final; /* some chains never answer that */
    compute_rail_read(p->options.client.loop, &p->rpc, &p->rail, call, block);
}

static int payee_learn(struct compute_payee *p, struct mk_bytes data)
{
    uint64_t number = 0;
    const int rv = evm_abi_get_u64(&number, data, 0);

    if (rv != 0 && p->fact != PAYEE_TOKEN)
        return rv;
    switch (p->fact) {
    case PAYEE_TOKEN:
        p->in_token = rv != 0 || number != 0;
        p->fact = PAYEE_UNITS;
        p->earned_ms = 0;
        break;
    case PAYEE_UNITS:
        p->units = number;
        p->fact = PAYEE_EARNED;
        p->earned_ms = 0;
        break;
    case PAYEE_EARNED:
        p->earned = number;
        p->has_earned = true;
        break;
    }
    return 0;
}

static void payee_looked(struct evm_rpc *rpc, int status, json_t *result,
                         const struct mk_fault *fault)
{
    struct compute_payee *p = PAYEE_OF(rpc, rpc);
    struct compute_bill *b = p->read;
    struct compute_payment paid = {0};
    struct mk_fault why = *fault;
    struct mk_buf data = {0};

    p->reading = false;
    p->read = NULL;
    if (status == 0)
        status = compute_rail_result(&p->rail, &data, result, &why);
    if (status == 0 && (b != NULL ? compute_payment_decode(&paid, mk_buf_bytes(&data))
                                  : payee_learn(p, mk_buf_bytes(&data))) != 0)
        status = mk_fault(&why, MK_EPROTOCOL, "`contract` is no rail; check the rail file");
    mk_buf_done(&data);
    if (b != NULL)
        b->next_ms = payee_ms(p) + (status == 0 ? PAYEE_CHECK_MS : PAYEE_RETRY_MS);
    if (b != NULL && b->look_final)
        payee_saw_final(p, b, &paid);
    else if (status != 0)
        payee_trouble(p, why.text);
    else if (b != NULL && b->closed)
        payee_saw_latest(p, b, &paid);
    else if (b != NULL)
        b->verdict = compute_bill_verify(&p->rail, b, &paid, &b->why);
    if (status == 0)
        payee_look(p);
}

/* --- turns ------------------------------------------------------------------------------------ */

static bool payee_is_too_late(const struct compute_payee *p, uint64_t end_s)
{
    return end_s + COMPUTE_RAIL_CLAIM_S <
           compute_rail_unix_s(&p->options.client, &p->report, p->report.now);
}

static bool payee_has_won(const struct compute_payee *p, const struct compute_grant *g)
{
    for (size_t at = 0; at < p->providers.n; at += sizeof g->provider)
        if (memcmp(p->providers.p + at, &g->provider, sizeof g->provider) == 0)
            return true;
    return false;
}

/* Finds the grants from before the start, of which those that have closed are in no report. */
static void payee_search(struct compute_payee *p, const struct mk_map *grants)
{
    struct mk_id cursor = {{0}};
    struct mk_bytes key, value;
    struct compute_grant g;

    p->searched = true;
    p->manager = (struct evm_txmgr){payee_sent, payee_noted};
    compute_rail_follow(p->options.client.loop, &p->manager, &p->rail);
    while (mk_map_each(grants, &cursor, &key, &value)) {
        if (mk_decode(&g, &compute_grant_type, value, NULL, NULL) == 0 && payee_has_won(p, &g) &&
            !payee_is_too_late(p,
                               compute_rail_unix_s(&p->options.client, &p->report, g.valid_to)) &&
            payee_find(p, &g.request_id) == NULL)
            payee_bill(p, &g.request_id, g.valid_to);
    }
}

void compute_payee_hear(struct compute_payee *p, const struct compute_report *report)
{
    if (p == NULL)
        return;
    p->report = (struct compute_report){report->now, report->unit_ms};
    for (const struct compute_job *job = report->jobs.v; job < report->jobs.v + report->jobs.n;
         job++) {
        struct compute_bill *b = payee_find(p, &job->id);

        if (b == NULL)
            b = payee_bill(p, &job->id, job->valid_to);
        if (b->listed_ms == 0) {
            b->since_ms = payee_ms(p);
            b->price = job->cost_microusd;
        }
        b->listed_ms = payee_ms(p);
    }
}

static void payee_tend(struct compute_payee *p, struct compute_bill *b,
                       const struct mk_map *requests)
{
    const uint64_t now = payee_ms(p);
    const bool listed = payee_is_listed(p, b);
    struct compute_request request;

    if (!b->settlement.some &&
        compute_map_read(requests, &request, &compute_request_type, &b->grant))
        b->settlement = (struct mk_opt_id){true, request.settlement};
    if (b->settlement.some && mk_id_is_zero(&b->settlement.v))
        b->verdict = mk_fault(&b->why, MK_EREFUSED, "this provider wants a payment; see --rail");
    if (listed && b->verdict == MK_EFULL && now >= b->since_ms + p->rail.patience_ms)
        b->verdict = MK_EREFUSED;
    if (now < b->next_ms)
        return;
    if (!listed && (payee_is_too_late(p, b->end_s) ||
                    (b->settlement.some && mk_id_is_zero(&b->settlement.v)))) {
        payee_forget(b);
        return;
    }
    if (!listed && !b->closed && p->asked == NULL &&
        compute_call_query(&p->call, &p->options.client,
                           &(struct compute_query){.request = {true, b->grant}}) == 0)
        p->asked = b;
}

void compute_payee_turn(struct compute_payee *p, const struct mk_map *requests,
                        const struct mk_map *grants)
{
    if (p == NULL || p->report.unit_ms == 0 || requests == NULL || grants == NULL ||
        !mk_map_synced(grants))
        return;
    if (!p->searched)
        payee_search(p, grants);
    mk_list_each_of (struct compute_bill, b, &p->bills, node) {
        if (b != p->read && b != p->asked && b != p->claimed)
            payee_tend(p, b, requests);
    }
    payee_look(p);
}

/* --- life cycle ------------------------------------------------------------------------------- */

int compute_payee_open(struct compute_payee **ret, const struct compute_payee_options *o,
                       struct mk_fault *reterr)
{
    struct compute_payee *p = mk_alloc(sizeof *p);
    int rv;

    *p = (struct compute_payee){*o, .rpc.done = payee_looked, .call.cb = payee_answered};
    mk_list_init(&p->bills);
    rv = compute_rail_load(o->client.loop, &p->rail, o->file, &p->arena, reterr);
    if (rv != 0) {
        compute_payee_close(p);
        return rv;
    }
    p->schemes[0] = mk_str_of(
        mk_arena_printf(&p->arena, COMPUTE_RAIL_PATIENCE "%u", p->rail.patience_ms / 1000));
    p->schemes[1] = compute_rail_scheme(&p->rail, &p->arena);
    *ret = p;
    return 0;
}

void compute_payee_add(struct compute_payee *p, const struct mk_peer *provider)
{
    const struct mk_member_id id = compute_party_id(provider);

    mk_buf_put(&p->providers, &id, sizeof id);
}

size_t compute_payee_schemes(const struct compute_payee *p,
                             struct mk_str out[COMPUTE_PAYEE_SCHEMES])
{
    memcpy(out, p->schemes, sizeof p->schemes);
    return COMPUTE_PAYEE_SCHEMES;
}

void compute_payee_reset(struct compute_payee *p)
{
    if (p == NULL)
        return;
    evm_rpc_cancel(&p->rpc);
    compute_call_cancel(&p->call);
    evm_txmgr_close(&p->manager);
    p->read = p->asked = p->claimed = NULL;
    p->reading = p->searched = false;
    p->earned_ms = 0;
    mk_list_each_of (struct compute_bill, b, &p->bills, node)
        payee_forget(b);
}

void compute_payee_close(struct compute_payee *p)
{
    if (p == NULL)
        return;
    compute_payee_reset(p);
    mk_buf_done(&p->providers);
    mk_arena_done(&p->arena);
    mk_wipe(p, sizeof *p);
    mk_free(p);
}

bool compute_payee_busy(const struct compute_payee *p)
{
    if (p == NULL)
        return false;
    mk_list_each_of (const struct compute_bill, b, &p->bills, node) {
        if (b->stage == COMPUTE_BILL_OWED ||
            (b->stage == COMPUTE_BILL_CLAIMED && strcmp(p->rail.finality, "latest") != 0))
            return true;
    }
    return false;
}

bool compute_payee_earned(const struct compute_payee *p, uint64_t *ret)
{
    if (p != NULL && p->has_earned)
        *ret = p->earned;
    return p != NULL && p->has_earned;
}
