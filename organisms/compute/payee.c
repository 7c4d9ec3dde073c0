/* payee.c - checks and claims payments (payee.h).
 *
 *     checking --> paid or unpaid --no longer reported--> its job --closed--> the payment --> claim
 *
 * One look at the chain, one query and one claim are under way at a time, each for any grant, so a
 * slow block holds up no check. Every claim follows a fresh look, which makes a retry safe. */
#include "compute/payee.h"
#include "trouble.h"

#include <mosaik/map.h>

#include <string.h>

#define PAYEE_CHECK_MS 500u
#define PAYEE_RETRY_MS 3000u
#define PAYEE_UNLISTED_MS 2000u /* without a report of it, a grant may have closed */
#define PAYEE_EARNED_MS 30000u
#define PAYEE_OF(p, member) mk_container_of(p, struct compute_payee, member)

/** One grant. */
struct payee_bill {
    struct mk_list node;
    struct mk_id grant;
    struct mk_opt_id settlement;
    uint64_t price, end_s;
    int verdict;
    struct mk_fault why;
    bool closed;
    uint64_t due; /* micro-dollars, once it is closed */
    uint64_t since_ms, listed_ms, next_ms;
};

struct compute_payee {
    struct compute_payee_options options;
    struct compute_rail rail;
    struct mk_str scheme;
    struct mk_arena arena;
    struct mk_buf providers;      /* their party ids */
    struct compute_report report; /* the last one, without its jobs */
    bool searched;
    struct mk_list bills;
    struct payee_bill *read, *asked, *claimed; /* whom the three below are for */
    struct evm_rpc rpc;
    struct compute_call call;
    struct evm_send send;
    bool reading; /* without `read`: the earnings */
    unsigned unmined;
    bool has_earned;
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

static struct payee_bill *payee_find(struct compute_payee *p, const struct mk_id *grant)
{
    mk_list_each_of (struct payee_bill, b, &p->bills, node) {
        if (mk_id_eq(&b->grant, grant))
            return b;
    }
    return NULL;
}

static struct payee_bill *payee_bill(struct compute_payee *p, const struct mk_id *grant,
                                     uint64_t valid_to)
{
    struct payee_bill *b = mk_alloc(sizeof *b);

    *b = (struct payee_bill){.grant = *grant,
                             .end_s = compute_rail_unix_s(&p->options.client, &p->report, valid_to),
                             .verdict = MK_EFULL,
                             .why = {"the rail has not answered"}};
    mk_list_add_tail(&p->bills, &b->node);
    return b;
}

static bool payee_is_listed(const struct compute_payee *p, const struct payee_bill *b)
{
    return b->listed_ms != 0 && payee_ms(p) < b->listed_ms + PAYEE_UNLISTED_MS;
}

static void payee_forget(struct payee_bill *b)
{
    mk_list_del(&b->node);
    mk_free(b);
}

/* --- before the start ------------------------------------------------------------------------- */

static int payee_judge(const struct compute_payee *p, const struct payee_bill *b,
                       const struct compute_payment *paid, struct mk_fault *reterr)
{
    if (paid->deadline_s == 0)
        return mk_fault(reterr, MK_EFULL, "its settlement is no payment on this rail");
    if (!mk_id_is_zero(&paid->grant) && !mk_id_eq(&paid->grant, &b->grant))
        return mk_fault(reterr, MK_EREFUSED, "its payment serves another request");
    if (paid->claimed || paid->held == 0 || paid->held < b->price)
        return mk_fault(reterr, MK_EREFUSED, "its payment does not cover the price");
    if (mk_id_is_zero(&paid->grant))
        return mk_fault(reterr, MK_EFULL, "its payment was not awarded; see `compute award`");
    if (!evm_address_eq(&paid->payee, &p->rail.account.address))
        return mk_fault(reterr, MK_EREFUSED, "its payment was awarded to another account");
    if (paid->price < b->price)
        return mk_fault(reterr, MK_EREFUSED, "less than the price was awarded");
    if (paid->deadline_s < b->end_s + COMPUTE_RAIL_CLAIM_S / 2)
        return mk_fault(reterr, MK_EREFUSED, "its payment leaves too little time to claim");
    return 0;
}

int compute_payee_verdict(struct compute_payee *p, const struct mk_id *grant,
                          struct mk_fault *reterr)
{
    const struct payee_bill *b = p != NULL ? payee_find(p, grant) : NULL;

    if (p == NULL || (b != NULL && b->verdict == 0))
        return 0;
    if (b == NULL || b->verdict == MK_EFULL)
        return mk_fault(reterr, MK_EFULL, "the provider waits for the payment");
    return mk_fault(reterr, MK_EREFUSED, "unpaid: %.300s", b->why.text);
}

/* --- after the end ---------------------------------------------------------------------------- */

static void payee_sent(struct evm_send *s, int status, const struct mk_fault *fault)
{
    struct compute_payee *p = PAYEE_OF(s, send);
    struct payee_bill *b = p->claimed;
    char dollars[EVM_AMOUNT_TEXT];
    struct mk_fault text;

    p->claimed = NULL;
    p->unmined = status == MK_ETIMEDOUT ? p->unmined + 1 : 0;
    if (status != 0) {
        b->next_ms = payee_ms(p) + PAYEE_RETRY_MS;
        payee_trouble(p, status == MK_ETIMEDOUT ? "a claim is not mined yet" : fault->text);
        return;
    }
    p->earned_ms = 0;
    p->trouble.text[0] = '\0';
    mk_fault(&text, 0, "$%s", compute_dollars(b->due, dollars));
    p->options.event(p->options.owner, "claimed", &b->grant, text.text);
    payee_forget(b);
}

/* A claim of nothing frees the payer's money at once. Only a whole award is worth that fee. */
static void payee_claim(struct compute_payee *p, struct payee_bill *b,
                        const struct compute_payment *paid)
{
    const struct evm_abi args[] = {evm_abi_word(b->settlement.v.b), evm_abi_word(b->grant.b),
                                   evm_abi_uint(mk_min(b->due, paid->price))};
    struct evm_send_options o;
    struct mk_arena a = {0};

    if (paid->claimed || paid->held == 0 || !mk_id_eq(&paid->grant, &b->grant) ||
        !evm_address_eq(&paid->payee, &p->rail.account.address) ||
        (b->due == 0 && paid->price < b->price)) {
        payee_forget(b);
        return;
    }
    o = compute_rail_transaction(
        &p->rail, (struct compute_rail_call){"claim(bytes32,bytes32,uint64)", args, MK_COUNT(args)},
        &a);
    o.replace = p->unmined;
    b->due = mk_min(b->due, paid->price);
    p->claimed = b;
    evm_send_start(p->options.client.loop, &p->send, &o);
    mk_arena_done(&a);
}

static void payee_answered(struct compute_call *call, int status,
                           const struct compute_report *report, const struct mk_fault *fault)
{
    struct compute_payee *p = PAYEE_OF(call, call);
    struct payee_bill *b = p->asked;

    (void)status; /* the owner's queries meet the same trouble, and report it */
    (void)fault;
    p->asked = NULL;
    b->next_ms = payee_ms(p) + PAYEE_RETRY_MS;
    if (report != NULL && report->jobs.n == 0) {
        payee_forget(b);
    } else if (report != NULL && report->jobs.v->phase == compute_phase_Closed) {
        b->closed = true;
        b->price = report->jobs.v->cost_microusd;
        b->due = compute_rail_due(report->jobs.v);
        b->next_ms = 0;
    }
}

/* --- looking at the chain --------------------------------------------------------------------- */

static bool payee_wants_look(const struct compute_payee *p, const struct payee_bill *b)
{
    return b->settlement.some && payee_ms(p) >= b->next_ms &&
           (b->closed ? p->claimed == NULL : payee_is_listed(p, b) && b->verdict == MK_EFULL);
}

/* A requester waits for a check, so checks go first, and of each kind the longest overdue. */
static struct payee_bill *payee_next(struct compute_payee *p)
{
    struct payee_bill *next = NULL;

    mk_list_each_of (struct payee_bill, b, &p->bills, node) {
        if (b != p->asked && payee_wants_look(p, b) &&
            (next == NULL ||
             (b->closed != next->closed ? next->closed : b->next_ms < next->next_ms)))
            next = b;
    }
    return next;
}

static void payee_look(struct compute_payee *p)
{
    const bool earnings = payee_ms(p) >= p->earned_ms;
    struct payee_bill *b = earnings ? NULL : payee_next(p);
    struct evm_abi arg;

    if (p->reading || (!earnings && b == NULL))
        return;
    if (earnings)
        p->earned_ms = payee_ms(p) + PAYEE_EARNED_MS;
    arg = earnings ? evm_abi_address(&p->rail.account.address) : evm_abi_word(b->settlement.v.b);
    p->reading = true;
    p->read = b;
    compute_rail_read(
        p->options.client.loop, &p->rpc, &p->rail,
        (struct compute_rail_call){earnings ? "earned(address)" : "payments(bytes32)", &arg, 1},
        earnings || b->closed ? "latest" : p->rail.finality);
}

static void payee_looked(struct evm_rpc *rpc, int status, json_t *result,
                         const struct mk_fault *fault)
{
    struct compute_payee *p = PAYEE_OF(rpc, rpc);
    struct payee_bill *b = p->read;
    struct compute_payment paid;
    struct mk_fault why = *fault;
    struct mk_buf data = {0};

    p->reading = false;
    p->read = NULL;
    if (status == 0)
        status = compute_rail_result(&p->rail, &data, result, &why);
    if (status == 0 && (b != NULL ? compute_payment_decode(&paid, mk_buf_bytes(&data))
                                  : evm_abi_get_u64(&p->earned, mk_buf_bytes(&data), 0)) != 0)
        status = mk_fault(&why, MK_EPROTOCOL, "`contract` is no rail; check the rail file");
    mk_buf_done(&data);
    if (b != NULL)
        b->next_ms = payee_ms(p) + (status == 0 ? PAYEE_CHECK_MS : PAYEE_RETRY_MS);
    if (status != 0)
        payee_trouble(p, why.text);
    else if (b == NULL)
        p->has_earned = true;
    else if (b->closed)
        payee_claim(p, b, &paid);
    else
        b->verdict = payee_judge(p, b, &paid, &b->why);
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
        struct payee_bill *b = payee_find(p, &job->id);

        if (b == NULL)
            b = payee_bill(p, &job->id, job->valid_to);
        if (b->listed_ms == 0) {
            b->since_ms = payee_ms(p);
            b->price = job->cost_microusd;
        }
        b->listed_ms = payee_ms(p);
    }
}

static void payee_tend(struct compute_payee *p, struct payee_bill *b, const struct mk_map *requests)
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
    mk_list_each_of (struct payee_bill, b, &p->bills, node) {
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

    *p = (struct compute_payee){*o, .rpc.done = payee_looked, .call.cb = payee_answered,
                                .send.done = payee_sent};
    mk_list_init(&p->bills);
    rv = compute_rail_load(o->client.loop, &p->rail, o->file, &p->arena, reterr);
    if (rv != 0) {
        compute_payee_close(p);
        return rv;
    }
    p->scheme = compute_rail_scheme(&p->rail, &p->arena);
    *ret = p;
    return 0;
}

void compute_payee_add(struct compute_payee *p, const struct mk_peer *provider)
{
    const struct mk_member_id id = compute_party_id(provider);

    mk_buf_put(&p->providers, &id, sizeof id);
}

struct mk_str compute_payee_scheme(const struct compute_payee *p)
{
    return p->scheme;
}

void compute_payee_reset(struct compute_payee *p)
{
    if (p == NULL)
        return;
    evm_rpc_cancel(&p->rpc);
    compute_call_cancel(&p->call);
    evm_send_cancel(&p->send);
    p->read = p->asked = p->claimed = NULL;
    p->reading = p->searched = false;
    p->earned_ms = 0;
    mk_list_each_of (struct payee_bill, b, &p->bills, node)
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
    return p != NULL && !mk_list_empty(&p->bills);
}

bool compute_payee_earned(const struct compute_payee *p, uint64_t *ret)
{
    if (p != NULL && p->has_earned)
        *ret = p->earned;
    return p != NULL && p->has_earned;
}
