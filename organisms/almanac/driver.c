/* driver.c - keeps the cadence. The leader opens each round with its own observation, the others
 * answer with theirs, and the leader closes a round that no majority has answered in time.
 *
 * A round is due one cadence after the previous one was due, however late that one ran, so delays
 * do not add up. The log carries the due time, so a new leader continues the same schedule. A round
 * opens without waiting for the one before, and observations are sent in batches, so the cadence
 * may be shorter than a commit takes.
 *
 * Where a minority may lie, only a majority closes a round, and each member keeps its own pace. */
#include "almanac/internal.h"

#include <internal/duties.h>
#include <internal/findings.h>
#include <mosaik/distrust.h>
#include <mosaik/distance.h>

#include <inttypes.h>

#define CATCH_UP_MS 10000u   /* the ticks of a longer outage are not made up */
#define AHEAD_MS 1000u       /* how far the leader opens rounds ahead of the last tick */
#define HICCUP_MS 100u       /* a shorter delay is made up at once */
#define DEADLINE_MIN_MS 250u /* a round stays open for half a cadence, within these bounds */
#define DEADLINE_MAX_MS 1000u
#define RETRY_MS 100u
#define MISSED_TICKS 3u  /* after so many and CATCH_UP_MS, it reports a problem */
#define CHECKED_MS 4000u /* the ticks of this time must come within half as long again */
#define PACE_SLACK 64u   /* a member's pace is faster than the cadence by one part in so many */
/* Over long paths, in round trips: a follower hears of a round, waits for its last command, and has
 * its observation committed; before that the leader's waited as well. */
#define DEADLINE_TRIPS 4u
#define AHEAD_TRIPS 6u

/** A leader's schedule, by the loop's clock. */
struct plan {
    uint64_t seq;   /* the round to open next */
    int64_t due_ns; /* may be before that clock began */
    uint64_t open_ns;
    uint64_t readings[ALMANAC_OPEN_MAX]; /* of rounds that the log lacks yet, by seq modulo that */
    uint64_t last_due_ms;
    uint64_t close_before, close_ns; /* at close_ns, close all rounds before close_before */
};

struct almanac_driver {
    struct mk_driver driver;
    struct mk_host *host;
    const struct almanac_rounds *rounds;
    uint32_t cadence_ms;
    struct mk_timer timer;
    uint64_t wake_ns;
    struct mk_exec exec;
    bool sending, retired, leads;
    uint64_t sent_end, retry_ns; /* rounds before sent_end are repeated only at retry_ns */
    struct plan plan;
    bool paced;        /* it has signed an observation, so its pace counts */
    uint64_t pace_seq; /* it may observe this round from pace_ns on */
    int64_t pace_ns;
    uint64_t ticked_seq, ticked_ms; /* `next`, and when it was first seen */
    uint64_t deadlines;
    struct mk_took lateness;
};
#define DRIVER_OF(d) mk_container_of(d, struct almanac_driver, driver)

static uint64_t driver_now(const struct almanac_driver *d)
{
    return mk_now(mk_host_loop(d->host));
}

static uint64_t driver_clamp(uint64_t value, uint64_t least, uint64_t most)
{
    return value < least ? least : value > most ? most : value;
}

/** True when that time has come; otherwise the driver will wake for it. */
static bool driver_reached(struct almanac_driver *d, uint64_t at_ns)
{
    if (at_ns > driver_now(d) && at_ns < d->wake_ns)
        d->wake_ns = at_ns;
    return at_ns <= driver_now(d);
}

/* --- the schedule ----------------------------------------------------------------------------- */

static void driver_schedule(struct almanac_driver *d, int64_t due_ns, uint64_t earliest_ns)
{
    d->plan.due_ns = due_ns;
    d->plan.open_ns = due_ns > (int64_t)earliest_ns ? (uint64_t)due_ns : earliest_ns;
}

/** Continues the schedule that the log has. If the last leader's clock was ahead of this one, the
 * wait is still at most one cadence. */
static void driver_take_over(struct almanac_driver *d)
{
    const uint64_t now_ms = mk_host_time_ms(d->host), last_ms = d->rounds->due_ms;
    const int64_t in_ms =
        (int64_t)d->cadence_ms - (now_ms > last_ms ? (int64_t)(now_ms - last_ms) : 0);

    d->plan = (struct plan){.seq = d->rounds->end};
    driver_schedule(d, (int64_t)driver_now(d) + in_ms * (int64_t)MK_MS, driver_now(d));
}

static void driver_open_rounds(struct almanac_driver *d)
{
    const uint64_t ahead = driver_clamp(
        mk_host_patience_ms(d->host, AHEAD_MS, AHEAD_TRIPS) / d->cadence_ms, 1, ALMANAC_OPEN_MAX);
    const uint64_t now = driver_now(d), cadence = d->cadence_ms * MK_MS;
    struct plan *p = &d->plan;

    while (p->seq - d->rounds->next < ahead && driver_reached(d, p->open_ns)) {
        const uint64_t ms = mk_host_time_ms(d->host);
        uint64_t late = now - (uint64_t)p->due_ns;

        if (late > CATCH_UP_MS * MK_MS)
            late = 0;
        mk_took(&d->lateness, late);
        p->readings[p->seq++ % ALMANAC_OPEN_MAX] = ms;
        p->last_due_ms = ms - late / MK_MS;
        /* Missed ticks come at twice the rate, so that a deadline in ticks leaves time to act. */
        driver_schedule(d, (int64_t)(now - late + cadence),
                        late < HICCUP_MS * MK_MS ? now : now + cadence / 2);
    }
}

/** Has the oldest round waited long enough for a majority? */
static bool driver_is_overdue(struct almanac_driver *d)
{
    struct plan *p = &d->plan;

    if (d->rounds->next >= p->close_before) {
        uint32_t ms = (uint32_t)driver_clamp(d->cadence_ms / 2, DEADLINE_MIN_MS, DEADLINE_MAX_MS);

        p->close_before = d->rounds->end;
        p->close_ns = driver_now(d) + mk_host_patience_ms(d->host, ms, DEADLINE_TRIPS) * MK_MS;
    }
    return d->rounds->next < p->close_before && driver_reached(d, p->close_ns);
}

/** The end of the rounds before `end` that this member may observe by now. Any member can open
 * rounds, so each limits what it signs by a token bucket: one round a cadence, and what an outage
 * of CATCH_UP_MS has missed. Rounds that closed without it count too, but leave it no debt. */
static uint64_t driver_pace(struct almanac_driver *d, uint64_t end)
{
    const int64_t cadence = (int64_t)(d->cadence_ms * MK_MS), step = cadence - cadence / PACE_SLACK;
    const int64_t now = (int64_t)driver_now(d), full = now - (int64_t)(CATCH_UP_MS * MK_MS);
    const int64_t closed = (int64_t)mk_min(mk_sub_sat(d->rounds->next, d->pace_seq), UINT16_MAX);
    int64_t at = d->paced ? d->pace_ns + closed * step : full;
    uint64_t seq = d->pace_seq = d->rounds->next;

    d->pace_ns = at = at < full ? full : at > now + step ? now + step : at;
    for (; seq < end && (at <= now || driver_reached(d, (uint64_t)at)); at += step)
        seq++;
    return seq;
}

/* --- commands --------------------------------------------------------------------------------- */

/** Sends this member's observations of the rounds from `first` to before `end`. */
static void driver_send(struct almanac_driver *d, enum almanac_command_tag tag, uint64_t first,
                        uint64_t end)
{
    struct almanac_observation v[ALMANAC_OPEN_MAX];
    struct almanac_command c = {.tag = tag};

    if (end <= d->sent_end && !driver_reached(d, d->retry_ns))
        return;
    for (uint64_t seq = first; seq < end; seq++) {
        const uint64_t ms = seq < d->rounds->end ? mk_host_time_ms(d->host)
                                                 : d->plan.readings[seq % ALMANAC_OPEN_MAX];
        const struct mk_b16 record = almanac_observation_record(seq, ms);

        v[seq - first] = (struct almanac_observation){*mk_host_peer(d->host), ms};
        mk_host_sign(d->host, ALMANAC_OBSERVATION_TAG, MK_ID_BYTES(&record),
                     &v[seq - first].signature);
    }
    if (tag == almanac_command_Tick)
        c.u.tick = (struct almanac_tick){first, {v, 1}};
    else
        c.u.observe = (struct almanac_report){first, d->plan.last_due_ms, {v, end - first}};
    d->deadlines += tag == almanac_command_Tick;
    d->sent_end = end;
    d->paced = mk_host_tolerates_liars(d->host);
    d->sending = mk_host_execute_value(d->host, &d->exec, &almanac_command_type, &c) == 0;
}

static void driver_send_next(struct almanac_driver *d)
{
    const struct almanac_rounds *r = d->rounds;
    const bool doubts = mk_host_tolerates_liars(d->host);
    uint64_t first = r->next, end = d->leads ? d->plan.seq : r->end;

    if (doubts)
        end = driver_pace(d, end);
    while (first < r->end && almanac_has_observed(r, first, mk_host_peer(d->host)))
        first++;
    if (d->leads && !doubts && driver_is_overdue(d))
        driver_send(d, almanac_command_Tick, r->next, r->next + 1);
    else if (first < end)
        driver_send(d, almanac_command_Observe, first, end);
}

/* Several at a time, or a leader could add the whole allowance for a commit to each tick. */
static void driver_expect_ticks(struct almanac_driver *d)
{
    const uint64_t ticks = driver_clamp(CHECKED_MS / d->cadence_ms, 1, ALMANAC_OPEN_MAX);

    mk_host_expect(d->host, 0, d->rounds->next / ticks, ticks * d->cadence_ms + CHECKED_MS / 2);
}

static void driver_changed(struct mk_driver *driver)
{
    struct almanac_driver *d = DRIVER_OF(driver);
    const bool led = d->leads;

    d->leads = mk_host_leads(d->host);
    if (d->retired || !mk_host_founded(d->host))
        return;
    if (d->ticked_seq != d->rounds->next)
        d->ticked_ms = mk_host_time_ms(d->host);
    d->ticked_seq = d->rounds->next;
    driver_expect_ticks(d);
    d->wake_ns = UINT64_MAX;
    if (d->leads && (!led || d->plan.seq < d->rounds->end))
        driver_take_over(d);
    if (d->leads)
        driver_open_rounds(d);
    if (!d->sending)
        driver_send_next(d);
    if (d->wake_ns != UINT64_MAX)
        mk_timer_start(mk_host_loop(d->host), &d->timer, d->wake_ns);
}

static void driver_timer_cb(struct mk_timer *t)
{
    driver_changed(&mk_container_of(t, struct almanac_driver, timer)->driver);
}

/* A refusal is normal: the round closed before this member's observation arrived. */
static void driver_sent_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct almanac_driver *d = mk_container_of(x, struct almanac_driver, exec);

    (void)outcome;
    (void)fault;
    d->sending = false;
    d->retired = status == MK_ERETIRED;
    /* A follower may get its answer before it has applied the command. */
    d->retry_ns = status == 0 && d->leads ? 0 : driver_now(d) + RETRY_MS * MK_MS;
    if (status != MK_ECANCELED)
        driver_changed(&d->driver);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void driver_health(const struct mk_driver *driver, struct mk_findings *f)
{
    const struct almanac_driver *d = DRIVER_OF(driver);
    const uint64_t idle_ms = mk_findings_idle_ms(f, d->ticked_ms);

    if (idle_ms > CATCH_UP_MS + (uint64_t)MISSED_TICKS * d->cadence_ms)
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "no-ticks",
                        "check that a majority of the hosts run, and that their clocks agree",
                        "it has published no tick for %llu s", idle_ms / COA_SECOND_MS);
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    struct almanac_driver *d = DRIVER_OF(driver);

    (void)reterr;
    d->host = h;
    mk_host_report_health(h, driver_health);
    mk_timer_start(mk_host_loop(h), &d->timer, 0);
    return 0;
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct almanac_driver *d = DRIVER_OF(driver);

    mk_buf_printf(json, "\"next_tick\":%" PRIu64 ",\"cadence_ms\":%" PRIu32, d->rounds->next,
                  d->cadence_ms);
}

const struct mk_metric almanac_metrics[] = {
    {"almanac_next_tick", NULL, "The number of the next tick.", false},
    {"almanac_deadlines_total", NULL, "Rounds that this member closed without a majority.", true},
    {"almanac_lateness_seconds", NULL, "How long after it was due this member opened a round.",
     false},
    {0},
};

static void driver_metrics(const struct mk_driver *driver, struct mk_metrics *m)
{
    const struct almanac_driver *d = DRIVER_OF(driver);

    mk_metric_put(m, &almanac_metrics[0], NULL, d->rounds->next);
    mk_metric_put(m, &almanac_metrics[1], NULL, d->deadlines);
    mk_metric_took(m, &almanac_metrics[2], NULL, &d->lateness);
}

static void driver_stop(struct mk_driver *driver)
{
    mk_timer_stop(&DRIVER_OF(driver)->timer);
    mk_free(DRIVER_OF(driver));
}

int almanac_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .stop = driver_stop,
                                             .metrics = driver_metrics};
    const struct coa_almanac_content *content = s->content;
    struct almanac_driver *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = mk_alloc(sizeof *d);
    d->driver.ops = &ops;
    d->rounds = almanac_rounds_of(s->machine);
    d->cadence_ms = content->cadence_ms;
    d->timer.cb = driver_timer_cb;
    d->exec.cb = driver_sent_cb;
    *ret = &d->driver;
    return 0;
}
