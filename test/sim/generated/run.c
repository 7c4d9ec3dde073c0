/* run.c - see run.h.
 *
 *   founding --> a host misses much --> lies, while users work --> a host stops --> the effects
 *
 * The lies go on until the last call has ended, so only a failing run is long. */
#include "run.h"

#include "../promise.h"
#include "askers.h"
#include "counter.h"
#include "group/group_int.h"
#include "group/snapshots/snapshots.h"
#include "liar.h"
#include "users.h"
#include "verdict.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RUN_TICK_MS 50u
#define RUN_VERDICT_MS 2000u
#define RUN_WORK_MS 3000u
#define RUN_SETUP_MS 60000u
#define RUN_CATCH_UP_MAX_MS 240000u
#define RUN_STALL_MS 30000u /* after so long, the members must know of it */
#define RUN_BALLAST_KB 32u  /* of one command */
#define RUN_LAG_TICKS_MAX 128u

struct run run;

static struct {
    struct mk_buf log; /* the honest members' hash at each index */
    uint64_t owed_us[CLUSTER_MEMBERS_MAX];
} applied;

void run_note(const char *format, ...)
{
    va_list ap;

    if (!run.is_verbose)
        return;
    printf("# %7lld  ", (long long)(world_time(run.c->w) - run.lies_ms));
    va_start(ap, format);
    (void)vprintf(format, ap);
    va_end(ap);
    printf("\n");
    (void)fflush(stdout);
}

void run_fail(enum failure failure, const char *format, ...)
{
    va_list ap;

    va_start(ap, format);
    (void)vsnprintf(run.outcome->text, sizeof run.outcome->text, format, ap);
    va_end(ap);
    run.outcome->failure = run.lies_ms != 0 ? failure : FAILURE_setup;
    _exit(0);
}

/* --- hosts and bounds ------------------------------------------------------------------------- */

static void run_applied(void *process, uint64_t index)
{
    static const struct mk_id zero;
    const struct process *p = process;
    struct mk_log_point point;
    struct mk_id *known;

    applied.owed_us[p->i] += run.lies_ms != 0 ? run.plan->hosts[p->i].entry_us : 0;
    if (p->group == NULL)
        return;
    if (applied.owed_us[p->i] >= 1000)
        (void)world_compute(p->c->w, applied.owed_us[p->i] / 1000);
    applied.owed_us[p->i] %= 1000;
    if (plan_is_liar(run.plan, p->i))
        return;
    while (applied.log.n <= index * sizeof zero)
        mk_buf_put(&applied.log, &zero, sizeof zero);
    known = (struct mk_id *)(void *)applied.log.p + index;
    mk_state_point(p->group->st, /* with_state= */ false, &point);
    if (!mk_id_eq(known, &zero) && !mk_id_eq(known, &point.log))
        run_fail(FAILURE_fork, "member %u has another log at %llu", p->i,
                 (unsigned long long)index);
    *known = point.log;
    if (run.plan->has_askers)
        askers_note_entry(p->group, index);
}

static void run_link(unsigned a, const struct host *x, unsigned b, const struct host *y)
{
    const uint32_t us = x->distance_us + y->distance_us;
    const uint64_t kb_per_s = x->kb_per_s == 0 || y->kb_per_s == 0
                                  ? x->kb_per_s + y->kb_per_s
                                  : mk_min(x->kb_per_s, y->kb_per_s);
    const struct world_link path = {us, us + us / 20, 0, kb_per_s * 1000};

    world_link(run.c->w, a, b, path);
    world_link(run.c->w, b, a, path);
}

static void run_shape_hosts(void)
{
    const struct host *hosts = run.plan->hosts;

    for (unsigned i = 0; i < run.plan->n; i++) {
        world_disk_speed(run.c->w, i, hosts[i].sync_us * 9 / 10, hosts[i].sync_us);
        for (unsigned k = 0; k < i; k++)
            run_link(i, &hosts[i], k, &hosts[k]);
        for (unsigned k = 0; k < USERS + ASKERS; k++)
            run_link(i, &hosts[i], RUN_USERS_NODE + k, &plan_plain_host);
    }
}

/* Simplex's timeout, if every honest host had the slowest one's disk, processor, line and distance.
 * The processor and the line count with a burst of 64 entries and 16 KB. */
static uint64_t run_timeout_ms(void)
{
    uint64_t trip_us = 0, sync_us = 0, entry_us = 0, line_us = 0;

    for (unsigned i = 0; i < run.plan->n; i++) {
        const struct host *h = &run.plan->hosts[i];

        if (plan_is_liar(run.plan, i))
            continue;
        trip_us = mk_max(trip_us, 4 * (uint64_t)h->distance_us);
        sync_us = mk_max(sync_us, h->sync_us);
        entry_us = mk_max(entry_us, h->entry_us);
        line_us = mk_max(line_us, h->kb_per_s != 0 ? 16000000 / h->kb_per_s : 0);
    }
    return (mk_max(300000, 4 * trip_us) + 4 * sync_us + 64 * entry_us + line_us) / 1000;
}

/* The promise is for one round through the log. A call can need two: an admission and a write, or a
 * barrier and a look-up. */
static uint64_t run_bound_ms(void)
{
    return run_timeout_ms() * 2 * PROMISED_TIMEOUTS(plan_liars(run.plan));
}

/* A giver that is slow, or lies, loses its turn after a time that doubles from 5 s. The state grows
 * with any client's writes, so its present size counts. */
static uint64_t run_catch_up_ms(unsigned host)
{
    const uint64_t kb_per_s = run.plan->hosts[host].kb_per_s;
    uint64_t bytes = 0;

    for (unsigned i = 0; i < run.c->n; i++)
        if (run_honest(i) != NULL)
            bytes = mk_max(bytes, run_honest(i)->snap_take.bytes);
    return mk_min((UINT64_C(20000) << plan_liars(run.plan)) + 2 * run.bound_ms +
                      (kb_per_s != 0 ? 4 * bytes / kb_per_s : 0),
                  RUN_CATCH_UP_MAX_MS);
}

/* --- waiting ---------------------------------------------------------------------------------- */

static void run_tick(void)
{
    world_run(run.c->w, RUN_TICK_MS);
    for (unsigned i = 0; i < run.c->n; i++) {
        const struct mk_group *g = run_honest(i);

        if (g != NULL && g->life.state == MK_GROUP_FAILED)
            run_fail(FAILURE_stopped, "member %u has stopped: %s", i, g->life.failure);
    }
    if (run.lies_ms != 0 && (world_time(run.c->w) - run.lies_ms) % RUN_VERDICT_MS == 0) {
        verdict_note();
        verdict_check_accusations();
    }
    users_check_waits();
}

static void run_until_idle_or(uint64_t until_ms)
{
    while (!(users_are_idle() && askers_are_idle()) && world_time(run.c->w) < until_ms)
        run_tick();
}

static void run_until_idle(void)
{
    run_until_idle_or(UINT64_MAX);
}

static uint64_t run_highest_index(void)
{
    uint64_t highest = 0;

    for (unsigned i = 0; i < run.c->n; i++)
        if (run_honest(i) != NULL)
            highest = mk_max(highest, mk_state_index(run_honest(i)->st));
    return highest;
}

/* It has caught up once it has what the others had two timeouts ago. */
static void run_until_caught_up(unsigned host)
{
    const uint64_t lag = mk_min(2 * run_timeout_ms() / RUN_TICK_MS, RUN_LAG_TICKS_MAX);
    const uint64_t first = run_highest_index();
    uint64_t highest[RUN_LAG_TICKS_MAX];

    if (run_honest(host) == NULL)
        run_fail(FAILURE_stopped, "member %u does not start: %s", host,
                 cluster_process(run.c, host)->failed);
    for (uint64_t tick = 0;
         mk_state_index(run_honest(host)->st) < (tick < lag ? first : highest[tick % lag]);
         tick++) {
        if (tick * RUN_TICK_MS > run_catch_up_ms(host))
            run_fail(FAILURE_behind, "member %u is behind after %llu ms, and has fetched %llu KB",
                     host, (unsigned long long)run_catch_up_ms(host),
                     (unsigned long long)(run_honest(host)->snap_fetch.bytes >> 10));
        highest[tick % lag] = run_highest_index();
        run_tick();
    }
    run.whole_ms = world_time(run.c->w);
    run_note("member %u has caught up", host);
}

/* --- the phases ------------------------------------------------------------------------------- */

static struct mk_machine *run_new_machine(void)
{
    return counter_new(run.plan->has_askers, run.plan->is_paced);
}

static void run_work(uint64_t ms)
{
    users_work(ms);
    askers_work(ms);
}

static void run_begin_lies(void)
{
    run.lies_ms = world_time(run.c->w);
    run.bound_ms = run_bound_ms();
    run_note("the lies begin; a call may take %llu ms", (unsigned long long)run.bound_ms);
    mk_list_each_of (struct liar, l, &liars, node)
        floods_start(l);
}

/* The nodes have run for a while, so the members of a release take reserved seats. */
static void run_accept_release(void)
{
    world_run(run.c->w, 2000);
    run.c->release_ms = world_wall_ms(run.c->w, 0);
    world_run(run.c->w, 10);
    run.c->unaccepted = 0;
    for (unsigned i = 0; i < run.c->n; i++) {
        world_kill(run.c->w, i);
        world_restart(run.c->w, i);
    }
}

static void run_found(void)
{
    const struct plan *p = run.plan;

    world_use_simplex(true);
    run.c = cluster_new(
        &(struct cluster_options){.seed = p->seed,
                                  .n = p->n,
                                  .snapshot_entries = p->entries,
                                  .old = p->outdated,
                                  .release = p->is_early,
                                  .trust = p->n > 4 ? MK_TRUST_TWO_THIRDS : MK_TRUST_MAJORITY,
                                  .acl = p->has_acl ? users_acl(p->n) : NULL,
                                  .machine = run_new_machine,
                                  .applied = run_applied});
    world_hash_bytes(run.c->w, false);
    run_shape_hosts();
    if (p->is_early)
        run_accept_release();
    for (unsigned i = 0; i < p->n; i++) {
        struct mk_group *g = cluster_group(run.c, i);

        if (!plan_is_liar(p, i))
            continue;
        liar_take_plan(liar_open(g), p, i);
        if (p->is_early) {
            g->stating.claim_ns = UINT64_MAX;
            g->insist.has_stopped_waiting = true;
        }
    }
    if (p->is_early) {
        run_begin_lies();
        run.bound_ms = RUN_SETUP_MS;
    }
    if (!cluster_until_ready(run.c, RUN_SETUP_MS))
        run_fail(FAILURE_setup, "the committee is not founded");
    users_write(0);
    run_until_idle();
    if (p->is_early)
        run.bound_ms = run_bound_ms();
}

static bool run_logs_are_cut(void *index)
{
    for (unsigned i = 0; i < run.c->n; i++) {
        struct mk_group *g = cluster_group(run.c, i);

        if (g != NULL && mk_order_index(g, MK_ORDER_SNAPSHOT) <= *(uint64_t *)index)
            return false;
    }
    return true;
}

static void run_leave_behind(unsigned host)
{
    uint64_t index;

    world_kill(run.c->w, host);
    for (unsigned kb = 0; kb < run.plan->state_kb; kb += 2 * RUN_BALLAST_KB) {
        users_write(RUN_BALLAST_KB);
        run_until_idle();
    }
    index = run_highest_index();
    for (unsigned i = 0; i < run.c->n; i++)
        if (i != host)
            mk_snap_vacate(cluster_group(run.c, i));
    mk_group_snapshot(cluster_group(run.c, host == 0 ? 1 : 0));
    if (!world_run_until(run.c->w, run_logs_are_cut, &index, RUN_SETUP_MS))
        run_fail(FAILURE_setup, "the logs are not cut");
    world_restart(run.c->w, host);
}

/* The liars can now stall the committee. If they do, the members must say so. */
static void run_without(unsigned host)
{
    const uint64_t until_ms = world_time(run.c->w) + RUN_STALL_MS + run.bound_ms;
    const unsigned calls = run.outcome->calls;

    run_note("member %u stops", host);
    world_kill(run.c->w, host);
    run.whole_ms = UINT64_MAX;
    users_write(0);
    run_until_idle_or(until_ms - RUN_STALL_MS);
    verdict_probe();
    run_until_idle_or(until_ms);
    run.outcome->has_stalled = run.outcome->calls == calls;
    if (run.outcome->has_stalled)
        verdict_check_stall();
    world_restart(run.c->w, host);
    run_until_caught_up(host);
    run_until_idle();
}

/* The last writes come after all that the liars have kept. */
static void run_check_effects(void)
{
    uint64_t index;

    serving_relay_all();
    users_write(0);
    run_until_idle();
    index = run_highest_index();
    for (unsigned i = 0; i < run.c->n; i++)
        if (run_honest(i) != NULL && mk_state_index(run_honest(i)->st) == index)
            users_check_effects(i);
}

void run_play(const struct plan *p, struct outcome *ret, bool is_verbose)
{
    run = (struct run){p, ret, is_verbose, .bound_ms = RUN_SETUP_MS};
    run_found();
    if (p->returning != PLAN_NOBODY)
        run_leave_behind(p->returning);
    if (!p->is_early)
        run_begin_lies();
    if (p->returning != PLAN_NOBODY) {
        run.whole_ms = UINT64_MAX;
        run_work(RUN_WORK_MS);
        run_until_caught_up(p->returning);
    }
    run_work(p->returning != PLAN_NOBODY ? RUN_WORK_MS / 3 : RUN_WORK_MS);
    run_until_idle();
    if (p->stopping != PLAN_NOBODY)
        run_without(p->stopping);
    run_check_effects();
    run_note("the events have the hash %016llx", (unsigned long long)world_hash(run.c->w));
    ret->failure = FAILURE_none;
    _exit(0);
}
