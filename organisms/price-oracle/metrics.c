/* metrics.c - what a member states at /metrics. */
#include "price-oracle/member.h"

#include <mosaik/roster.h>
#include <stdio.h>

enum {
    QUOTE_AGE = SOURCES_METRICS_COUNT,
    ROUNDS,
    LATE,
    TICKS,
    STALE,
    SKIPPED,
    TICK_AGE,
    CONFIDENCE,
    LIGHT_HEAD_AGE,
    REPORTS_WAITING
};

const struct mk_metric price_oracle_metrics[] = {
    SOURCES_METRICS("oracle_"),
    [QUOTE_AGE] = {"oracle_quote_age_seconds", "source", "Age of the last quote observed.", false},
    [ROUNDS] = {"oracle_rounds_total", "end", "Rounds observed by all, a majority, or none.", true},
    [LATE] = {"oracle_late_total", NULL, "This member's observations that came too late.", true},
    [TICKS] = {"oracle_ticks_total", "pair", "Ticks published.", true},
    [STALE] = {"oracle_stale_total", NULL, "Ticks that were stale.", true},
    [SKIPPED] = {"oracle_skipped_total", NULL, "Ticks left out for too few sources.", true},
    [TICK_AGE] = {"oracle_tick_age_seconds", "pair", "Age of the last tick.", false},
    [CONFIDENCE] = {"oracle_confidence_bps", "pair", "Its confidence relative to its price.",
                    false},
    [LIGHT_HEAD_AGE] = {"oracle_light_head_age_seconds", NULL, "Age of the light client's header.",
                        false},
    [REPORTS_WAITING] = {"oracle_reports_waiting", NULL, "Reports without a majority of vouchers.",
                         false},
    {0},
};

static void metrics_put(struct mk_metrics *out, unsigned metric, const char *label, uint64_t value)
{
    mk_metric_put(out, &price_oracle_metrics[metric], label != NULL ? &label : NULL, value);
}

static void metrics_put_age(struct mk_metrics *out, unsigned metric, const char *label,
                            uint64_t then_ms, uint64_t now_ms)
{
    if (then_ms > 0)
        mk_metric_put(out, &price_oracle_metrics[metric], label != NULL ? &label : NULL,
                      (now_ms > then_ms ? now_ms - then_ms : 0) / 1e3);
}

static void metrics_put_pairs(const struct price_oracle_member *m, struct mk_metrics *out)
{
    const struct mk_surfaces *s = mk_host_surfaces(m->host);
    struct mk_arena arena = {0};
    uint64_t waiting = 0;

    for (unsigned pair = 0; pair < m->machine->content.pairs.n; pair++) {
        const char *name = m->machine->ops.surfaces[pair].name;
        struct price_oracle_report report;
        struct price_tick t;
        struct mk_bytes item;

        metrics_put(out, TICKS, name, mk_surface_index(s, pair));
        if (mk_stream_get(s, pair, mk_surface_index(s, pair), &item) != 0 ||
            mk_decode(&t, &price_tick_type, item, NULL, NULL) != 0)
            continue;
        metrics_put_age(out, TICK_AGE, name, t.timestamp_ms, mk_host_time_ms(m->host));
        metrics_put(out, CONFIDENCE, name,
                    (uint64_t)(t.confidence.mantissa * PRICE_ORACLE_BPS / t.price.mantissa));
        if (price_oracle_report_get(&report, m->machine, s, pair, &arena))
            waiting += report.vouchers.n < mk_roster_majority(mk_host_roster(m->host));
    }
    metrics_put(out, REPORTS_WAITING, NULL, waiting);
    mk_arena_done(&arena);
}

void price_oracle_put_metrics(const struct mk_driver *d, struct mk_metrics *out)
{
    const struct price_oracle_member *m = mk_container_of(d, struct price_oracle_member, driver);
    const struct price_oracle_progress *progress = &m->machine->progress;
    uint64_t now_ms = mk_host_time_ms(m->host);
    char source[24];

    sources_child_metrics(&m->child, out, price_oracle_metrics);
    for (size_t i = 0; i < m->machine->catalog.n; i++) {
        snprintf(source, sizeof source, "%zu", i);
        metrics_put_age(out, QUOTE_AGE, source, m->quoted_ms[i], now_ms);
    }
    metrics_put_age(out, LIGHT_HEAD_AGE, NULL, sources_child_count(&m->child, "light_head_ms"),
                    now_ms);
    metrics_put(out, ROUNDS, "all", progress->by_all);
    metrics_put(out, ROUNDS, "majority", progress->by_majority);
    metrics_put(out, ROUNDS, "none", progress->missed);
    metrics_put(out, LATE, NULL, m->late);
    metrics_put(out, STALE, NULL, progress->stale);
    metrics_put(out, SKIPPED, NULL, progress->skipped);
    if (mk_host_founded(m->host))
        metrics_put_pairs(m, out);
}
