/* purse.c - what was spent, and where each grant's machine was asked for.
 *
 * The committee has a purchase in its log before the request leaves. So neither a crash nor another
 * leader passes a cap or pays twice: whoever leads next repeats the very same request. A leader
 * begins by writing back what it has read, which the machine refuses if that was not the latest. */
#include "bridge/shop.h"

#include <mosaik/member.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

bool bridge_purse_affords(const struct bridge_shop *s, uint64_t *ret_cost,
                          const struct bridge_place *p, uint64_t ms)
{
    const struct bridge_cap *cap = &s->fleet.settings.cap.v;
    const struct bridge_spent *spent = &s->purse.spent;
    const uint64_t seconds = compute_units(ms, COA_SECOND_MS);

    *ret_cost = 0;
    return p->type == NULL ||
           (bridge_cost_within(ret_cost, seconds, p->type->hour, spent->today, cap->day) &&
            bridge_cost_within(ret_cost, seconds, p->type->hour, spent->this_month, cap->month));
}

void bridge_purse_spend(struct bridge_shop *s, struct bridge_purchase *io)
{
    struct bridge_spent *spent = &s->purse.spent;

    io->day = spent->day;
    spent->today += io->cost;
    spent->this_month += io->cost;
    spent->total += io->cost;
    if (io->cost > 0)
        bridge_event(s, "spend", NULL, "%" PRIu64 " micro-dollars are set aside", io->cost);
}

static bool purse_same_month(uint32_t day, uint32_t other)
{
    char one[MK_DATE_TEXT], two[MK_DATE_TEXT];

    return strncmp(mk_date_text(day * COA_DAY_MS / 1000, one),
                   mk_date_text(other * COA_DAY_MS / 1000, two), strlen("2026-01")) == 0;
}

void bridge_purse_refund(struct bridge_shop *s, struct bridge_purchase *io)
{
    struct bridge_spent *spent = &s->purse.spent;

    if (io->day == spent->day)
        spent->today -= io->cost;
    if (purse_same_month(io->day, spent->day))
        spent->this_month -= io->cost;
    spent->total -= io->cost;
    if (io->cost > 0)
        bridge_event(s, "spend", NULL, "%" PRIu64 " micro-dollars are free again", io->cost);
    io->cost = 0;
    io->site = 0;
    bridge_purse_put(s, io);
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

    if (kept == NULL && s->purse.spent.purchases.n == BRIDGE_MACHINES_MAX)
        return UINT64_MAX;
    if (kept == NULL)
        kept = &s->purse.purchases[s->purse.spent.purchases.n++];
    *kept = *p;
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

static void purse_begin_day(struct bridge_shop *s, uint32_t day)
{
    struct bridge_spent *spent = &s->purse.spent;

    if (!purse_same_month(day, spent->day))
        spent->this_month = 0;
    spent->today = 0;
    spent->day = day;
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

    if (!p->current && p->writing == 0)
        purse_read(p, s->start.machine);
    if (day > p->spent.day)
        purse_begin_day(s, day);
    if (s->open && !retired && p->writing == 0 && p->durable != p->version)
        purse_write(p, s->host);
}
