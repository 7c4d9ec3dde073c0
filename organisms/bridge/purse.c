/* purse.c - what was spent, and where each grant's machine was asked for.
 *
 * The committee has a purchase in its log before the request leaves. So neither a crash nor another
 * leader passes a cap or pays twice: whoever leads next repeats the very same request. A leader
 * begins by writing back what it has read, which the machine refuses if that was not the latest.
 *
 * A machine is counted until the end of the day, and again when the next day begins (budget.h). */
#include "bridge/shop.h"

#include <mosaik/member.h>

#include <inttypes.h>

/* 0 for metal, and for a purchase without a machine. */
static uint64_t purse_hour(struct bridge_shop *s, const struct bridge_purchase *p)
{
    const struct bridge_place *place = p->site != 0 ? bridge_place_find(s, p->site, p->type) : NULL;

    return place != NULL && place->type != NULL ? place->type->hour : 0;
}

static void purse_plan(struct bridge_shop *s)
{
    struct bridge_purse *p = &s->purse;

    bridge_budget_init(&p->budget, &s->fleet.settings.cap.v, &p->spent);
    for (size_t i = 0; i < p->spent.purchases.n; i++)
        bridge_budget_commit(&p->budget, purse_hour(s, &p->purchases[i]), p->purchases[i].valid_to);
}

uint64_t bridge_purse_longest_ms(const struct bridge_shop *s, const struct bridge_place *p)
{
    return p->type != NULL
               ? bridge_budget_longest_ms(&s->purse.budget, p->type->hour, bridge_module_ms(s))
               : UINT64_MAX;
}

static uint64_t purse_rest_of_day(struct bridge_shop *s, const struct bridge_purchase *p)
{
    return bridge_period_cost(&s->purse.budget.periods[BRIDGE_TODAY], purse_hour(s, p),
                              bridge_module_ms(s), p->valid_to);
}

uint64_t bridge_purse_spend(struct bridge_shop *s, const struct bridge_purchase *p)
{
    struct bridge_spent *spent = &s->purse.spent;
    const uint64_t version = bridge_purse_put(s, p);
    struct bridge_purchase *kept = bridge_purse_find(s, &p->grant);

    if (kept == NULL)
        return version;
    kept->day = spent->day;
    kept->cost = purse_rest_of_day(s, p);
    spent->today += kept->cost;
    spent->this_month += kept->cost;
    spent->total += kept->cost;
    purse_plan(s);
    if (kept->cost > 0)
        bridge_event(s, "spend", NULL, "%" PRIu64 " micro-dollars are set aside", kept->cost);
    return version;
}

static void purse_give_back(struct bridge_shop *s, struct bridge_purchase *io, uint64_t most)
{
    struct bridge_purchase *kept = bridge_purse_find(s, &io->grant);
    struct bridge_spent *spent = &s->purse.spent;

    if (kept != NULL && kept->day == spent->day && kept->cost > 0 && most > 0) {
        const uint64_t amount = mk_min(kept->cost, most);

        spent->today -= amount;
        spent->this_month -= amount;
        spent->total -= amount;
        bridge_event(s, "spend", NULL, "%" PRIu64 " micro-dollars are free again", amount);
    }
    if (kept != NULL)
        kept->cost = 0;
    io->site = 0;
    bridge_purse_put(s, io);
}

void bridge_purse_refund(struct bridge_shop *s, struct bridge_purchase *io)
{
    purse_give_back(s, io, UINT64_MAX);
}

void bridge_purse_settle(struct bridge_shop *s, struct bridge_purchase *io)
{
    if (purse_hour(s, io) > 0)
        purse_give_back(s, io, purse_rest_of_day(s, io));
}

struct bridge_purchase *bridge_purse_find(struct bridge_shop *s, const struct mk_id *grant)
{
    for (size_t i = 0; i < s->purse.spent.purchases.n; i++)
        if (mk_id_eq(&s->purse.purchases[i].grant, grant))
            return &s->purse.purchases[i];
    return NULL;
}

uint64_t bridge_purse_put(struct bridge_shop *s, const struct bridge_purchase *p)
{
    struct bridge_purchase *kept = bridge_purse_find(s, &p->grant);
    struct bridge_purchase next = *p;

    if (kept == NULL && s->purse.spent.purchases.n == BRIDGE_MACHINES_MAX)
        return UINT64_MAX;
    next.cost = kept != NULL ? kept->cost : 0;
    next.day = kept != NULL ? kept->day : 0;
    if (kept == NULL)
        kept = &s->purse.purchases[s->purse.spent.purchases.n++];
    *kept = next;
    purse_plan(s);
    bridge_wake(s, 0);
    return ++s->purse.version;
}

void bridge_purse_forget(struct bridge_shop *s, const struct mk_id *grant)
{
    struct bridge_purchase *kept = bridge_purse_find(s, grant);

    if (kept == NULL)
        return;
    *kept = s->purse.purchases[--s->purse.spent.purchases.n];
    s->purse.version++;
    purse_plan(s);
}

static void purse_read(struct bridge_purse *p, const struct mk_machine *machine)
{
    p->spent = bridge_machine_spent(machine);
    for (size_t i = 0; i < p->spent.purchases.n; i++)
        p->purchases[i] = p->spent.purchases.v[i];
    p->spent.purchases.v = p->purchases;
    p->version++;
}

static void purse_written(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    struct bridge_shop *s = mk_container_of(x, struct bridge_shop, purse.exec);
    struct bridge_purse *p = &s->purse;

    (void)outcome;
    (void)fault;
    if (status == 0) {
        p->durable = p->writing;
        bridge_wake(s, 0);
    }
    p->current = s->open && (status == 0 || status == MK_ERETIRED);
    p->writing = 0;
}

static void purse_write(struct bridge_purse *p, struct mk_host *host)
{
    int rv;

    p->writing = p->version;
    p->spent.seq++;
    p->exec.cb = purse_written;
    rv = mk_host_execute_value(host, &p->exec, &bridge_command_type,
                               &(struct bridge_command){bridge_command_Spend, .u.spend = p->spent});
    if (rv != 0)
        purse_written(&p->exec, rv, NULL, NULL);
}

/* Also counts the days on which no member has led. */
static void purse_begin_day(struct bridge_shop *s, uint32_t day)
{
    struct bridge_spent *spent = &s->purse.spent;
    const struct bridge_period *periods = s->purse.budget.periods;
    const struct bridge_period uncounted = {(spent->day + 1) * COA_DAY_MS, (day + 1) * COA_DAY_MS};

    if (day * COA_DAY_MS >= periods[BRIDGE_THIS_MONTH].to_ms)
        spent->this_month = 0;
    spent->today = 0;
    spent->day = day;
    purse_plan(s);
    for (struct bridge_purchase *p = s->purse.purchases;
         p < s->purse.purchases + spent->purchases.n; p++) {
        const uint64_t hour = purse_hour(s, p);

        p->day = day;
        p->cost = bridge_period_cost(&periods[BRIDGE_TODAY], hour, 0, p->valid_to);
        spent->today += p->cost;
        spent->this_month +=
            bridge_period_cost(&periods[BRIDGE_THIS_MONTH], hour, uncounted.from_ms,
                               mk_min(p->valid_to, uncounted.to_ms));
        spent->total += bridge_period_cost(&uncounted, hour, 0, p->valid_to);
    }
    purse_plan(s);
    /* A crash just after a final log leaves a purchase that no job will claim. */
    for (size_t i = spent->purchases.n; i-- > 0;)
        if (spent->purchases.v[i].valid_to / COA_DAY_MS + 1 < day)
            bridge_purse_forget(s, &spent->purchases.v[i].grant);
}

void bridge_purse_turn(struct bridge_shop *s)
{
    const uint32_t day = (uint32_t)(s->module_ms / COA_DAY_MS);
    struct bridge_purse *p = &s->purse;
    const bool retired = p->current && mk_host_marker(s->host).n > 0;

    if (!p->current && p->writing == 0) {
        purse_read(p, s->start.machine);
        purse_plan(s);
    }
    if (day > p->spent.day)
        purse_begin_day(s, day);
    if (s->open && !retired && p->writing == 0 && p->durable != p->version)
        purse_write(p, s->host);
}
