/* health.c - why the oracle publishes no prices, for `status` and `doctor`.
 *
 * Rounds close even if every source is silent. So without rounds the hosts are at fault, and
 * without ticks the sources. */
#include "price-oracle/member.h"

#include <internal/findings.h>

#define HEALTH_GRACE_MS 10000u
#define HEALTH_ROUNDS 3u /* that may be missed, besides that time */

static uint64_t health_last_tick_ms(const struct mk_surfaces *s, unsigned pair)
{
    struct price_tick t;
    struct mk_bytes item;

    if (mk_stream_get(s, pair, mk_surface_index(s, pair), &item) != 0 ||
        mk_decode(&t, &price_tick_type, item, NULL, NULL) != 0)
        return 0;
    return t.timestamp_ms;
}

static void health_check_pairs(const struct price_oracle_member *m, struct mk_findings *f)
{
    const struct price_oracle_content *c = &m->machine->content;
    const char *first = NULL;
    unsigned silent = 0;

    for (unsigned i = 0; i < c->pairs.n; i++) {
        const uint64_t period_ms = (uint64_t)c->cadence_ms * c->pairs.v[i].every;

        if (mk_findings_idle_ms(f, health_last_tick_ms(mk_host_surfaces(m->host), i)) >
                HEALTH_GRACE_MS + HEALTH_ROUNDS * period_ms &&
            silent++ == 0)
            first = m->machine->ops.surfaces[i].name;
    }
    if (silent > 0)
        mk_findings_add(f, MK_SEVERITY_WARNING, "no-prices",
                        "try the sources with `coalition oracle read FILE --once`",
                        "it publishes no price of %s%s, because too few sources answer or agree",
                        first, silent > 1 ? " and other pairs" : "");
}

void price_oracle_health(const struct mk_driver *d, struct mk_findings *f)
{
    const struct price_oracle_member *m = mk_container_of(d, struct price_oracle_member, driver);
    const uint64_t cadence_ms = m->machine->content.cadence_ms;
    const uint64_t idle_ms = mk_findings_idle_ms(f, m->machine->progress.closed * cadence_ms);

    if (idle_ms > HEALTH_GRACE_MS + HEALTH_ROUNDS * cadence_ms)
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "no-rounds",
                        "check that a majority of the hosts run, that their clocks agree, and that "
                        "their logs show no error of `oracle read`",
                        "no round has closed for %llu s, so it publishes no prices",
                        idle_ms / COA_SECOND_MS);
    else
        health_check_pairs(m, f);
}
