/* award.c - verifies a grant against the module's certified maps, and awards it (payer.h). */
#include "compute/payer.h"

#include <mosaik/map.h>
#include <mosaik/text.h>

#include <string.h>

#define AWARD_MODULE_MS 30000u
#define AWARD_EXPIRING "awardBefore(bytes32,bytes32,address,uint64,uint64,uint64)"

struct award_lookup {
    struct mk_map *map;
    const struct mk_id *key;
    struct mk_bytes value;
};

static bool award_is_found(void *arg)
{
    struct award_lookup *l = arg;

    return mk_map_synced(l->map) && mk_map_read(l->map, MK_ID_BYTES(l->key), &l->value) == 0;
}

/* A certified value, which the member that serves it may not have yet. */
static int award_certified(struct compute_payer *p, void *ret, const struct compute_client *c,
                           enum compute_surface surface, const struct mk_id *key)
{
    const struct mk_surface_spec *spec = &compute_surfaces[surface];
    struct mk_arena *a = &p->arena;
    struct award_lookup l = {.key = key};
    int rv = mk_map_open(c->bond, &l.map, spec, NULL, NULL);

    if (rv == 0 && !mk_loop_run_until(c->loop, award_is_found, &l, AWARD_MODULE_MS))
        rv = MK_ETIMEDOUT;
    if (rv == 0)
        rv = mk_decode(ret, spec->value,
                       MK_BYTES(mk_arena_copy(a, l.value.p, l.value.n), l.value.n), a, NULL);
    mk_map_close(l.map);
    return rv == 0 ? 0
                   : mk_fault(&p->fault, rv, "the module certifies no %s in `%s`; nothing is paid",
                              MK_HEX(key), spec->name);
}

/** What an award repeats of the module. */
struct award_terms {
    struct compute_request request;
    struct compute_grant grant;
    struct compute_card card;
    struct evm_address payee;
    uint64_t price, start_s, end_s;
    uint64_t now_s, now_ns; /* one moment, by the module's clock and by the loop's */
};

static bool award_terms_agree(const struct award_terms *x, const struct mk_id *id,
                              const struct mk_id *module_id, uint32_t unit_ms)
{
    const struct mk_id request_id = compute_request_id(&x->request, module_id);
    const struct mk_member_id winner = compute_party_id(&x->card.operator);

    return mk_id_eq(&request_id, id) && memcmp(&winner, &x->grant.provider, sizeof winner) == 0 &&
           x->grant.valid_from <= x->request.deadline &&
           x->grant.valid_to - x->grant.valid_from ==
               compute_units(x->request.duration_sec * 1000ull, unit_ms) &&
           compute_card_check(&x->card, module_id, NULL, UINT64_MAX, NULL) == 0;
}

static int award_running(struct compute_payer *p, struct compute_report *ret,
                         const struct compute_client *c, const struct mk_id *id,
                         const char *otherwise)
{
    const int rv = compute_report_wait(c, ret, &(struct compute_query){.request = {true, *id}},
                                       AWARD_MODULE_MS, &p->arena, &p->fault);

    if (rv != 0 || (ret->jobs.n > 0 && ret->jobs.v->phase == compute_phase_Granted))
        return rv;
    mk_fault(&p->fault, 0, "%s", otherwise);
    return MK_ENOTFOUND;
}

static int award_terms(struct compute_payer *p, struct award_terms *ret,
                       const struct compute_client *c, const struct mk_id *id)
{
    const struct mk_id module_id = compute_module_id(c);
    struct compute_report report;
    struct mk_id provider;
    int rv = award_running(p, &report, c, id, "no such grant is running; see `compute show`");

    if (rv != 0)
        return rv;
    provider = compute_provider_id(&report.jobs.v->provider_key);
    rv = award_certified(p, &ret->grant, c, COMPUTE_GRANTS, id);
    if (rv == 0)
        rv = award_certified(p, &ret->request, c, COMPUTE_REQUESTS, id);
    if (rv == 0)
        rv = award_certified(p, &ret->card, c, COMPUTE_PROVIDERS, &provider);
    if (rv != 0)
        return rv;
    if (!award_terms_agree(ret, id, &module_id, report.unit_ms))
        return mk_fault(&p->fault, MK_EREFUSED,
                        "request, grant and card do not agree, so nothing is paid");
    if (!compute_rail_payee(&p->rail, &ret->payee, &ret->card))
        return mk_fault(&p->fault, MK_ENOTSUP, "its provider takes no payment on this rail");
    ret->price = report.jobs.v->cost_microusd;
    ret->start_s = compute_rail_unix_s(c, &report, ret->grant.valid_from);
    ret->end_s = compute_rail_unix_s(c, &report, ret->grant.valid_to);
    ret->now_s = compute_rail_unix_s(c, &report, compute_now(c, &report));
    ret->now_ns = mk_now(p->loop);
    return 0;
}

/* The provider gets an eighth of its patience to see the award. Older cards do not state it. */
static uint64_t award_last_s(const struct compute_payer *p, const struct award_terms *x)
{
    const uint64_t patience_s = compute_rail_patience_s(&x->card);

    return mk_min(x->end_s, patience_s > 0 ? x->start_s + patience_s - patience_s / 8
                                           : x->now_s + p->rail.patience_ms / 1000);
}

/* A private chain's clock may be ahead of the module's, so the expiry counts from the later one. */
static int award_send(struct compute_payer *p, const struct award_terms *x, uint64_t block_s,
                      bool expiring)
{
    const uint64_t now_s = x->now_s + (mk_now(p->loop) - x->now_ns) / MK_S,
                   left_s = mk_sub_sat(award_last_s(p, x), now_s);
    const struct evm_abi args[] = {evm_abi_word(p->settlement.b),
                                   evm_abi_word(x->grant.request_id.b),
                                   evm_abi_address(&x->payee),
                                   evm_abi_uint(x->price),
                                   evm_abi_uint(x->end_s + COMPUTE_RAIL_CLAIM_S),
                                   evm_abi_uint(mk_max(now_s, block_s) + left_s)};
    struct evm_request request = compute_rail_transaction(
        &p->rail,
        expiring ? COMPUTE_RAIL_CALL(AWARD_EXPIRING, args)
                 : (struct compute_rail_call){COMPUTE_RAIL_AWARD, args, MK_COUNT(args) - 1},
        &p->arena);

    if (left_s == 0)
        return mk_fault(&p->fault, MK_ENOTFOUND,
                        "no award was mined while the provider waited, so the grant stays unpaid");
    request.name = mk_arena_printf(&p->arena, "award %.32s", MK_HEX(&x->grant.request_id));
    request.expires_ms = mk_wall_ms(p->loop) + left_s * 1000;
    return compute_payer_send(p, request);
}

static int award_try(struct compute_payer *p, const struct award_terms *x)
{
    char price[EVM_AMOUNT_TEXT], held[EVM_AMOUNT_TEXT];
    struct compute_payment paid;
    uint64_t block_s = 0;
    bool expiring = false;
    int rv = compute_payer_find(p, &paid, &p->settlement);

    if (rv != 0 || mk_id_eq(&paid.grant, &x->grant.request_id))
        return rv;
    if (!mk_id_is_zero(&paid.grant))
        return mk_fault(&p->fault, MK_ENOTFOUND, "the payment serves the request %s",
                        MK_HEX(&paid.grant));
    if (paid.held < x->price)
        return mk_fault(&p->fault, MK_ENOTFOUND,
                        "the price is $%s and the payment has $%s, so the grant stays unpaid",
                        compute_dollars(x->price, price), compute_dollars(paid.held, held));
    rv = compute_payer_supports(p, &expiring, AWARD_EXPIRING);
    if (rv == 0)
        rv = compute_payer_time(p, &block_s);
    return rv != 0 ? rv : award_send(p, x, block_s, expiring);
}

int compute_payer_award(struct compute_payer *p, uint64_t *ret_price,
                        const struct compute_client *c, const struct mk_id *grant)
{
    struct award_terms terms = {0};
    struct compute_report report = {0};
    unsigned tries = 0;
    int rv = award_terms(p, &terms, c, grant);

    if (rv != 0)
        return rv;
    p->settlement = terms.request.settlement;
    do
        rv = award_try(p, &terms);
    while (compute_payer_retries(p, rv, &tries));
    if (rv == 0)
        rv = award_running(
            p, &report, c, grant,
            "the award is mined, but the grant has ended; the provider's claim releases the money");
    if (rv == MK_ENOTFOUND && report.jobs.n > 0 && compute_rail_due(report.jobs.v) > 0)
        rv = 0; /* a short workload has already run */
    if (rv == 0)
        *ret_price = terms.price;
    return rv;
}
