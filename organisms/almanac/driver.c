/* driver.c - keeps the cadence. The leader opens each round with its own observation, the others
 * answer with theirs, and the leader closes a round that no majority has answered in time.
 *
 * A round is due one cadence after the previous one was due, however late that one ran, so delays
 * do not add up. The log carries the due time, so a new leader continues the same schedule. */
#include "almanac/internal.h"

#include <inttypes.h>

#define CATCH_UP_MS 10000u   /* the ticks of a longer outage are not made up */
#define DEADLINE_MIN_MS 250u /* a round stays open for half a cadence, within these bounds */
#define DEADLINE_MAX_MS 1000u
#define RETRY_MS 100u

struct almanac_driver {
    struct mk_driver driver;
    struct mk_host *host;
    const struct almanac_round *round;
    uint32_t cadence_ms;
    struct mk_timer timer;
    struct mk_exec exec;
    bool sending, retired;
    uint64_t sent_seq, retry_ns;
    /* While this member leads: its plan for one round, by the loop's clock. */
    bool planned;
    uint64_t planned_seq;
    int64_t due_ns; /* may be before that clock began */
    uint64_t open_ns, close_ns;
    uint64_t deadlines;
    struct mk_took lateness;
};
#define DRIVER_OF(d) mk_container_of(d, struct almanac_driver, driver)

static uint64_t driver_now(const struct almanac_driver *d)
{
    return mk_now(mk_host_loop(d->host));
}

/** True when that time has come; otherwise the timer is set for it. */
static bool driver_reached(struct almanac_driver *d, uint64_t at_ns)
{
    if (driver_now(d) >= at_ns)
        return true;
    mk_timer_start(mk_host_loop(d->host), &d->timer, at_ns);
    return false;
}

static void driver_send(struct almanac_driver *d, enum almanac_command_tag tag)
{
    struct almanac_observation o = {*mk_host_peer(d->host), mk_host_time_ms(d->host)};
    struct mk_b16 record = almanac_observation_record(d->round->seq, o.unix_ms);
    int64_t late_ms = d->planned ? ((int64_t)driver_now(d) - d->due_ns) / (int64_t)MK_MS : 0;
    struct almanac_command c = {.tag = tag};
    struct mk_buf command = {0};

    mk_host_sign(d->host, ALMANAC_OBSERVATION_TAG, MK_BYTES(record.b, sizeof record.b),
                 &o.signature);
    if (tag == almanac_command_Tick)
        c.u.tick = (struct almanac_tick){d->round->seq, {&o, 1}};
    else
        c.u.observe = (struct almanac_report){d->round->seq, o.unix_ms - (uint64_t)late_ms, o};
    mk_encode(&command, &almanac_command_type, &c);
    d->sent_seq = d->round->seq;
    d->sending = mk_host_execute(d->host, &d->exec, mk_buf_bytes(&command)) == 0;
    mk_buf_done(&command);
}

/** When the present round is due, going by the log. If the last leader's clock was ahead of this
 * one, the wait is still at most one cadence. */
static int64_t driver_inherited_due(const struct almanac_driver *d)
{
    uint64_t now_ms = mk_host_time_ms(d->host), last_ms = d->round->due_ms;
    int64_t ago_ms = now_ms > last_ms ? (int64_t)(now_ms - last_ms) : 0;
    int64_t in_ms = (d->round->n_seen == 0 ? (int64_t)d->cadence_ms : 0) - ago_ms;

    return (int64_t)driver_now(d) + (last_ms != 0 ? in_ms * (int64_t)MK_MS : 0);
}

static void driver_plan(struct almanac_driver *d)
{
    const int64_t now = (int64_t)driver_now(d), cadence = (int64_t)(d->cadence_ms * MK_MS);
    const bool continues = d->planned && d->round->seq == d->planned_seq + 1;
    /* Missed ticks are made up at twice the rate, so that a deadline in ticks leaves time to act.
     */
    const int64_t earliest = continues ? (int64_t)d->open_ns + cadence / 2 : now;

    d->due_ns = continues ? d->due_ns + cadence : driver_inherited_due(d);
    if (now - d->due_ns > (int64_t)(CATCH_UP_MS * MK_MS))
        d->due_ns = now;
    d->open_ns = (uint64_t)(d->due_ns > earliest ? d->due_ns : earliest);
    d->close_ns = 0;
    d->planned_seq = d->round->seq;
    d->planned = true;
}

static void driver_open_round(struct almanac_driver *d)
{
    if (!driver_reached(d, d->open_ns))
        return;
    d->open_ns = driver_now(d);
    mk_took(&d->lateness, (uint64_t)((int64_t)d->open_ns - d->due_ns));
    driver_send(d, almanac_command_Observe);
}

static void driver_close_round(struct almanac_driver *d)
{
    uint32_t wait_ms = d->cadence_ms / 2;

    if (wait_ms < DEADLINE_MIN_MS)
        wait_ms = DEADLINE_MIN_MS;
    if (wait_ms > DEADLINE_MAX_MS)
        wait_ms = DEADLINE_MAX_MS;
    if (d->close_ns == 0)
        d->close_ns = driver_now(d) + wait_ms * MK_MS;
    if (!driver_reached(d, d->close_ns))
        return;
    d->deadlines++;
    driver_send(d, almanac_command_Tick);
}

static void driver_changed(struct mk_driver *driver)
{
    struct almanac_driver *d = DRIVER_OF(driver);
    const bool leads = mk_host_leads(d->host), open = d->round->n_seen > 0;

    if (!leads)
        d->planned = false;
    else if (!d->planned || d->planned_seq != d->round->seq)
        driver_plan(d);
    if (d->sending || d->retired || !mk_host_founded(d->host))
        return;
    if (d->sent_seq == d->round->seq && !driver_reached(d, d->retry_ns))
        return;
    if (open && !almanac_round_has(d->round, mk_host_peer(d->host)))
        driver_send(d, almanac_command_Observe);
    else if (leads && open)
        driver_close_round(d);
    else if (leads)
        driver_open_round(d);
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
    d->retry_ns = status == 0 && d->planned ? 0 : driver_now(d) + RETRY_MS * MK_MS;
    if (status != MK_ECANCELED)
        driver_changed(&d->driver);
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    struct almanac_driver *d = DRIVER_OF(driver);

    (void)reterr;
    d->host = h;
    mk_timer_start(mk_host_loop(h), &d->timer, 0);
    return 0;
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct almanac_driver *d = DRIVER_OF(driver);

    mk_buf_printf(json, "\"next_tick\":%" PRIu64 ",\"cadence_ms\":%" PRIu32, d->round->seq,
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

    mk_metric_put(m, &almanac_metrics[0], NULL, d->round->seq);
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
    d->round = almanac_round_of(s->machine);
    d->cadence_ms = content->cadence_ms;
    d->timer.cb = driver_timer_cb;
    d->exec.cb = driver_sent_cb;
    *ret = &d->driver;
    return 0;
}
