/* clock.c - a committee's time as a bond estimates it (mosaik/clock.h).
 *
 * Any machine time plus what has passed since it came is a lower bound of the present. It is a
 * close one only if it was fresh, and the first that an idle committee shows may be hours old. So
 * the wall clock is judged only by a machine time that has kept pace with the monotonic clock for a
 * while. The verdict holds until the next such time, or until the wall clock agrees again. */
#include "node/clock.h"

#include "node/network.h"
#include "node/request.h"

#include <mosaik/feed.h>
#include <mosaik/map.h>

#include <inttypes.h>

#define CLOCK_PACE_MS 10000 /* by which two machine times may differ in age and still keep pace */
/* A committee that wakes up may pass through old times, one for each member, within a second. */
#define CLOCK_STEADY_NS (2 * MK_S)
/* A monotonic clock that is fast by less than this part does not carry the estimate away. */
#define CLOCK_RATE_PART 8u
#define CLOCK_DELAY_MS 60000u /* by which a congested link may delay certificates */

static int64_t clock_gap(uint64_t a, uint64_t b)
{
    return a >= b ? (int64_t)mk_min(a - b, INT64_MAX / 2) : -(int64_t)mk_min(b - a, INT64_MAX / 2);
}

static bool clock_agrees(int64_t ahead_ms)
{
    return ahead_ms >= -(int64_t)MK_CLOCK_BEHIND_MS && ahead_ms <= (int64_t)MK_CLOCK_AHEAD_MS;
}

static bool clock_is_near(int64_t gap_ms)
{
    return gap_ms >= -CLOCK_PACE_MS && gap_ms <= CLOCK_PACE_MS;
}

/* A committee that is ahead of its clocks does not count the time for which it was down. So the
 * estimate must come down to a machine time that runs steadily below it. */
static bool clock_runs_lower(struct mk_estimate *e, uint64_t machine_ms, uint64_t mono_ns)
{
    const uint64_t passed_ms = mk_sub_sat(mono_ns, e->low_ns) / MK_MS;
    const uint64_t moved_ms = machine_ms - e->low_ms;

    if (e->low_ms != 0 && passed_ms < CLOCK_STEADY_NS / MK_MS)
        return false;
    if (e->low_ms != 0 && moved_ms >= passed_ms / 2 && moved_ms <= passed_ms + CLOCK_PACE_MS)
        return true;
    e->low_ms = machine_ms;
    e->low_ns = mono_ns;
    return false;
}

void mk_estimate_note(struct mk_estimate *e, uint64_t machine_ms, uint64_t mono_ns,
                      uint64_t wall_ms)
{
    const uint64_t passed_ms = mk_sub_sat(mono_ns, e->base_ns) / MK_MS;
    const uint64_t expected_ms = mk_add_sat(e->base_ms, passed_ms);
    const bool low = clock_gap(expected_ms, machine_ms) >
                     (machine_ms >= wall_ms ? CLOCK_PACE_MS : (int64_t)CLOCK_DELAY_MS);
    const bool paced = e->newest_ms != 0 && clock_is_near(clock_gap(machine_ms, expected_ms));

    if (machine_ms <= e->newest_ms)
        return;
    if (!low || e->newest_ms == 0) {
        e->low_ms = 0;
    } else if (clock_runs_lower(e, machine_ms, mono_ns)) {
        *e = (struct mk_estimate){.newest_ms = machine_ms,
                                  .base_ms = machine_ms,
                                  .base_ns = mono_ns,
                                  .steady_ns = e->low_ns,
                                  .ahead_ms = clock_gap(wall_ms, machine_ms)};
        return;
    }
    if (e->newest_ms == 0 || machine_ms >= expected_ms - passed_ms / CLOCK_RATE_PART) {
        e->base_ms = machine_ms;
        e->base_ns = mono_ns;
    }
    e->newest_ms = machine_ms;
    if (!paced)
        e->steady_ns = mono_ns;
    else if (mono_ns >= e->steady_ns + CLOCK_STEADY_NS)
        e->ahead_ms = clock_gap(wall_ms, mk_estimate_read(e, mono_ns, wall_ms).least_ms);
}

struct mk_time mk_estimate_read(const struct mk_estimate *e, uint64_t mono_ns, uint64_t wall_ms)
{
    const uint64_t least_ms =
        mk_max(mk_add_sat(e->base_ms, mk_sub_sat(mono_ns, e->base_ns) / MK_MS), e->newest_ms);
    const int64_t ahead_ms = clock_gap(wall_ms, least_ms);

    if (e->newest_ms == 0)
        return (struct mk_time){wall_ms};
    if (clock_agrees(ahead_ms))
        return (struct mk_time){mk_max(wall_ms, least_ms), least_ms, .sure = true};
    if (clock_agrees(e->ahead_ms)) /* no verdict; but a lower bound convicts a slow clock */
        return (struct mk_time){mk_max(wall_ms, least_ms), least_ms, ahead_ms < 0 ? ahead_ms : 0};
    return (struct mk_time){least_ms, least_ms, ahead_ms,
                            e->low_ms == 0 && clock_is_near(ahead_ms - e->ahead_ms)};
}

/* --- of a bond -------------------------------------------------------------------------------- */

void mk_bond_time_note(struct mk_bond *b, uint64_t machine_ms)
{
    struct mk_env *e = b->network->env;

    if (machine_ms > b->time.newest_ms)
        mk_estimate_note(&b->time, machine_ms, mk_clock(e), mk_wall_ms(e));
}

struct mk_time mk_bond_time(const struct mk_bond *b)
{
    struct mk_env *e = b->network->env;
    struct mk_time t = mk_estimate_read(&b->time, mk_clock(e), mk_wall_ms(e));

    if (b->reference.n_through > 0 && t.ahead_ms >= 0)
        return (struct mk_time){mk_max(mk_wall_ms(e), t.least_ms), t.least_ms, .sure = true};
    return t;
}

bool mk_bond_clock_warning(const struct mk_bond *b, struct mk_fault *ret)
{
    const int64_t ahead_ms = mk_bond_time(b).ahead_ms;

    if (ahead_ms == 0)
        return false;
    mk_fault(ret, 0,
             "this host's clock is %" PRId64 " s %s the committee of %.*s; set the clock, and "
             "check its time zone",
             ((ahead_ms > 0 ? ahead_ms : -ahead_ms) + 500) / 1000,
             ahead_ms > 0 ? "ahead of" : "behind", (int)b->reference.label.n, b->reference.label.p);
    return true;
}

/* --- waiting ---------------------------------------------------------------------------------- */

struct clock_wait {
    struct mk_bond *bond;
    int ended; /* how the surface that is followed has ended; 0: it has not */
    struct mk_fault why;
};

static bool clock_wait_is_over(void *arg)
{
    const struct clock_wait *w = arg;

    return w->ended != 0 || mk_bond_time(w->bond).sure;
}

static void clock_wait_end(struct clock_wait *w, int status, const struct mk_fault *fault)
{
    w->ended = mk_fault_from(&w->why, status, fault, "%s",
                             fault != NULL ? fault->text : mk_strerror(status));
}

static void clock_skip_item(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    (void)f;
    (void)index;
    (void)item;
}

static void clock_feed_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    clock_wait_end(mk_feed_owner(f), status, fault);
}

static void clock_map_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    clock_wait_end(mk_map_owner(m), status, fault);
}

static int clock_follow(struct clock_wait *w, const struct mk_surface_spec *spec,
                        uint32_t timeout_ms)
{
    static const struct mk_feed_cbs feed_cbs = {.item = clock_skip_item, .ended = clock_feed_ended};
    static const struct mk_map_cbs map_cbs = {.ended = clock_map_ended};
    struct mk_feed *feed = NULL;
    struct mk_map *map = NULL;
    int rv = spec->kind == MK_SURFACE_STREAM
                 ? mk_feed_open(w->bond, &feed, spec, &(struct mk_feed_options){MK_FEED_NEWEST},
                                &feed_cbs, w)
                 : mk_map_open(w->bond, &map, spec, &map_cbs, w);

    if (rv != 0)
        clock_wait_end(w, rv, NULL);
    else if (!mk_loop_run_until(w->bond->network->env, clock_wait_is_over, w, timeout_ms))
        w->ended =
            mk_fault(&w->why, MK_ETIMEDOUT,
                     "its time stands still, so it may lack a majority; see `coalition status`");
    mk_feed_close(feed);
    mk_map_close(map);
    return mk_bond_time(w->bond).sure ? 0 : w->ended;
}

int mk_bond_time_wait(struct mk_bond *b, struct mk_time *ret, const struct mk_surface_spec *spec,
                      uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_env *e = b->network->env;
    const uint64_t deadline_ns = mk_clock(e) + timeout_ms * MK_MS;
    struct clock_wait w = {b};
    int rv = clock_wait_is_over(&w) ? 0 : mk_bond_wait(b, timeout_ms, reterr);

    if (rv != 0)
        return rv;
    if (!clock_wait_is_over(&w))
        rv = clock_follow(&w, spec, mk_request_left(e, deadline_ns) + 1);
    if (rv != 0 && rv != MK_EREFUSED) /* a writer that may not read has only its wall clock */
        return mk_fault_from(reterr, rv, &w.why, "%.*s: %.300s", (int)b->reference.label.n,
                             b->reference.label.p, w.why.text);
    *ret = mk_bond_time(b);
    return 0;
}
