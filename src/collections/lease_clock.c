/* lease_clock.c - when a lease ends.
 *
 * Machine time is the median of the members' last logged clock readings, and members log one only
 * when somebody needs it. That has two consequences.
 *
 * At a grant or a keep-alive, machine time may be hours old, and its next step may lead to another
 * old reading. So the ttl does not run until machine time is a reading that was logged after the
 * renewal; until then the machine asks for time. A lease therefore ends late, never early.
 *
 * While the committee is down or has no majority, nobody can renew, and afterwards machine time
 * jumps over the deadlines. So the machine asks for a tick each second during the last
 * MK_LEASE_GRACE_MS before a deadline. A tick that is late shows an outage, after which every lease
 * has at least that long again. With no deadline that near, the committee may rest. */
#include "collections/leases.h"

#include <string.h>

#define TICK_MS 1000u /* members log their clocks no more often */
#define LATE_MS 2000u /* a tick may wait for that limit, and be lost once in an election */

static struct mk_lease_reading clock_reading(const struct mk_leases *t, uint64_t ms, uint64_t index)
{
    for (unsigned i = 0; i < MK_ROSTER_MAX; i++)
        if (t->readings[i].ms == ms)
            return t->readings[i];
    return (struct mk_lease_reading){ms, index};
}

/* Runs at every renewal, so a reading that is first seen after one was also logged after it. */
static void clock_observe(struct mk_leases *t, const struct mk_lease_moment *m)
{
    struct mk_lease_reading readings[MK_ROSTER_MAX];

    for (unsigned i = 0; i < MK_ROSTER_MAX; i++)
        readings[i] = clock_reading(t, m->readings[i], m->index);
    memcpy(t->readings, readings, sizeof readings);
}

void mk_leases_renew(struct mk_leases *t, struct mk_lease_record *l,
                     const struct mk_lease_moment *m)
{
    clock_observe(t, m);
    t->now.ms = m->time_ms;
    mk_leases_schedule(t, l, /* running= */ false, m->index);
}

static uint64_t clock_next_tick(const struct mk_leases *t)
{
    const struct mk_lease_record *l = mk_leases_first(t, /* running= */ true);
    uint64_t tick = mk_add_sat(t->now.ms, TICK_MS);

    if (l == NULL)
        return UINT64_MAX;
    if (l->at > mk_add_sat(tick, MK_LEASE_GRACE_MS))
        return l->at - MK_LEASE_GRACE_MS;
    /* A tick less than a second before the deadline would delay the one at the deadline. */
    return l->at < mk_add_sat(tick, TICK_MS / 2) ? l->at : tick;
}

uint64_t mk_leases_waits_for(const struct mk_leases *t)
{
    return mk_order_count(&t->renewed) > 0 ? mk_add_sat(t->now.ms, 1) : clock_next_tick(t);
}

static void clock_grant_grace(struct mk_leases *t, uint64_t time_ms)
{
    uint64_t least = mk_add_sat(time_ms, MK_LEASE_GRACE_MS);
    struct mk_lease_record *l;

    while ((l = mk_leases_first(t, /* running= */ true)) != NULL && l->at < least)
        mk_leases_schedule(t, l, /* running= */ true, least);
}

static void clock_start_renewed(struct mk_leases *t, struct mk_lease_reading now)
{
    bool jumped = now.ms > mk_add_sat(t->now.ms, TICK_MS + LATE_MS);
    struct mk_lease_record *l;

    while ((l = mk_leases_first(t, /* running= */ false)) != NULL && l->at < now.seen) {
        /* A short lease keeps time ticking once that has caught up with its grant. Before, a jump
         * is the end of a rest. */
        bool outage = jumped && l->ttl_ms < MK_LEASE_GRACE_MS && l->id < t->now.seen;

        mk_leases_schedule(t, l, /* running= */ true,
                           mk_add_sat(now.ms, outage ? MK_LEASE_GRACE_MS : l->ttl_ms));
    }
}

uint64_t mk_leases_advance(struct mk_leases *t, struct mk_surfaces *s,
                           const struct mk_lease_moment *m)
{
    struct mk_lease_reading now;

    if (mk_order_count(&t->by_id) == 0)
        return 0;
    clock_observe(t, m);
    now = clock_reading(t, m->time_ms, m->index);
    if (now.ms > mk_add_sat(clock_next_tick(t), LATE_MS))
        clock_grant_grace(t, now.ms);
    clock_start_renewed(t, now);
    t->now = now;
    return mk_leases_expire(t, s, now.ms);
}
