/* budget.c - see budget.h. */
#include "bridge/budget.h"

#include <internal/assert.h>
#include <mosaik/text.h>

#include <string.h>

#define BUDGET_HOUR_S 3600u
#define BUDGET_MONTH_DAYS_MAX 31u

static uint64_t budget_first_of_month(uint64_t day)
{
    char date[MK_DATE_TEXT];
    uint64_t of_month = 1;

    mk_date_text(day * COA_DAY_MS / COA_SECOND_MS, date);
    MK_MUST(mk_str_u64(&of_month, (struct mk_str){date + strlen("2026-01-"), 2},
                       BUDGET_MONTH_DAYS_MAX));
    return day + 1 - of_month;
}

void bridge_budget_init(struct bridge_budget *ret, const struct bridge_cap *cap,
                        const struct bridge_spent *spent)
{
    uint64_t from = spent->day, to;

    for (unsigned i = 0; i < BRIDGE_PERIODS; i++, from = to) {
        const bool month = i >= BRIDGE_THIS_MONTH;

        if (i == BRIDGE_THIS_MONTH)
            from = budget_first_of_month(spent->day);
        to = month ? budget_first_of_month(from + BUDGET_MONTH_DAYS_MAX) : from + 1;
        ret->periods[i] = (struct bridge_period){from * COA_DAY_MS, to * COA_DAY_MS,
                                                 month ? cap->month : cap->day};
    }
    ret->grant = cap->grant.some ? cap->grant.v : cap->day;
    ret->periods[BRIDGE_TODAY].used = spent->today;
    ret->periods[BRIDGE_THIS_MONTH].used = spent->this_month;
}

uint64_t bridge_period_cost(const struct bridge_period *p, uint64_t hour, uint64_t from_ms,
                            uint64_t to_ms)
{
    const uint64_t ms = mk_sub_sat(mk_min(to_ms, p->to_ms), mk_max(from_ms, p->from_ms));
    uint64_t cost;

    bridge_cost_within(&cost, compute_units(ms, COA_SECOND_MS), hour, 0, 0);
    return cost;
}

void bridge_budget_commit(struct bridge_budget *b, uint64_t hour, uint64_t until_ms)
{
    const uint64_t from_ms = b->periods[BRIDGE_TOMORROW].from_ms;

    for (struct bridge_period *p = b->periods; p < b->periods + BRIDGE_PERIODS; p++)
        p->used = mk_add_sat(p->used, bridge_period_cost(p, hour, from_ms, until_ms));
}

static uint64_t budget_buys_ms(uint64_t money, uint64_t hour)
{
    const mk_u128_d seconds = (mk_u128_d)money * BUDGET_HOUR_S / hour;

    return (seconds < UINT32_MAX ? (uint64_t)seconds : UINT32_MAX) * COA_SECOND_MS;
}

/* A machine's first and last day are rounded up by themselves, so a month keeps a second for that.
 */
uint64_t bridge_budget_longest_ms(const struct bridge_budget *b, uint64_t hour, uint64_t now_ms)
{
    uint64_t longest_ms = budget_buys_ms(b->grant, hour);

    for (unsigned i = 0; i < BRIDGE_PERIODS; i++) {
        const struct bridge_period *p = &b->periods[i];
        const uint64_t rounding =
            i >= BRIDGE_THIS_MONTH ? compute_units(hour, BUDGET_HOUR_S) + 1 : 0;
        const uint64_t left = mk_sub_sat(p->cap, mk_add_sat(p->used, rounding));

        if (bridge_period_cost(p, hour, now_ms, UINT64_MAX) > left)
            longest_ms =
                mk_min(longest_ms, mk_sub_sat(p->from_ms, now_ms) + budget_buys_ms(left, hour));
    }
    return longest_ms;
}
