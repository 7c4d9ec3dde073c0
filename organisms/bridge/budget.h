/* budget.h - what the caps leave for one more machine. Pure.
 *
 * A machine is counted one UTC day at a time, so a long grant takes from each day's cap only what
 * it costs on that day. It may be bought only if it also fits into every later day and month, next
 * to the machines that will still run then. Times are unix ms, and money is micro-dollars. */
#ifndef ORGANISMS_BRIDGE_BUDGET_H
#define ORGANISMS_BRIDGE_BUDGET_H

#include "bridge/settings.h"

/* No machine begins later than today, so no day costs more than tomorrow. The longest grant reaches
 * into an eighth month. */
enum { BRIDGE_TODAY, BRIDGE_TOMORROW, BRIDGE_THIS_MONTH, BRIDGE_PERIODS = BRIDGE_THIS_MONTH + 8 };

struct bridge_budget {
    struct bridge_period {
        uint64_t from_ms, to_ms;
        uint64_t cap, used;
    } periods[BRIDGE_PERIODS];
    uint64_t grant; /* the most that one may cost */
};

/** Begins with what has been counted, which is all up to the end of spent->day. */
void bridge_budget_init(struct bridge_budget *ret, const struct bridge_cap *cap,
                        const struct bridge_spent *spent);
/** Adds what a machine of that hourly price will cost after today. */
void bridge_budget_commit(struct bridge_budget *b, uint64_t hour, uint64_t until_ms);
/** How long one more machine may run from now on; hour is not 0. */
uint64_t bridge_budget_longest_ms(const struct bridge_budget *b, uint64_t hour, uint64_t now_ms);
/** What a machine that runs from from_ms to to_ms costs within the period, rounded up. */
uint64_t bridge_period_cost(const struct bridge_period *p, uint64_t hour, uint64_t from_ms,
                            uint64_t to_ms);

#endif
