/* jobs.c - see jobs.h. */
#include "jobs.h"
#include "base/assert.h"
#include "collections/surface.h"
#include "outcomes.h"

#include <internal/apply.h>
#include <internal/fiber.h>
#include <internal/queries.h>
#include <mosaik/values.h>

#include <string.h>

#define TIMERS_MAX 16u
#define TIMER_MS 200u
#define RESTART_MS 300u /* at most, until a supervisor starts a process again */
#define UPGRADE_ATTEMPTS 8u
#define SAVED_NODE 48u /* and those that follow: a disk as it was when its process died */
#define STEP_MS 40u    /* at most, between two chances to yield */
#define NEVER UINT64_MAX

struct death {
    struct mk_run_id id;
    enum mk_run_cause cause;
};

struct host {
    struct job_host settings;
    struct death notes[MK_DOUBTS_MAX]; /* on its disk, as a ring */
    unsigned n_notes;
    uint64_t dies_at_ms; /* the process is in a run that will end it; 0: it is not */
};

struct jobs_state {
    uint64_t step, finished, upgrades, timers_at_ms, n_timers;
    uint32_t timers[TIMERS_MAX];
};

struct jobs_machine {
    struct mk_machine base;
    struct host *host; /* NULL: a replay */
    uint64_t *endless;
    struct jobs_state state;
};
#define JOBS(m) mk_container_of(m, struct jobs_machine, base)

static struct {
    struct cluster *c;
    uint64_t limit_ms;
    struct job_counts *counts;
    struct host hosts[CLUSTER_MEMBERS_MAX];
    struct job v[JOBS_MAX];
    uint32_t n, founders;
} all;

static unsigned jobs_member(const struct host *h)
{
    return (unsigned)(h - all.hosts);
}

/* --- processes -------------------------------------------------------------------------------- */

void jobs_start(unsigned member)
{
    if (world_is_up(all.c->w, member))
        return;
    if (all.hosts[member].dies_at_ms != 0)
        world_disk_copy(all.c->w, member, SAVED_NODE + member, NULL);
    all.hosts[member].dies_at_ms = 0;
    world_restart(all.c->w, member);
}

unsigned jobs_disk_node(unsigned member)
{
    return all.hosts[member].dies_at_ms != 0 ? SAVED_NODE + member : member;
}

void jobs_wipe(unsigned member)
{
    world_lose_disk(all.c->w, member);
    all.hosts[member].n_notes = 0;
    all.hosts[member].dies_at_ms = 0;
}

static void jobs_supervise(struct world *w, void *host)
{
    (void)w;
    jobs_start(jobs_member(host));
}

static void jobs_die(struct world *w, void *host)
{
    const struct host *h = host;

    if (h->dies_at_ms == 0 || world_time(w) < h->dies_at_ms || !world_is_up(w, jobs_member(h)))
        return; /* something else has ended that process */
    all.counts->deaths++;
    world_kill(w, jobs_member(h));
    world_after(w, 1 + world_chaos(w, RESTART_MS), jobs_supervise, host);
}

/* The simulator cannot leave a turn. So the turn goes on, but it sends nothing, and its writes are
 * undone. */
static void jobs_doom(struct host *h, const struct mk_run_id *id, enum mk_run_cause cause)
{
    struct world *w = all.c->w;
    const uint64_t left_ms = world_compute(w, 2) - 1;

    world_disk_copy(w, SAVED_NODE + jobs_member(h), jobs_member(h), NULL);
    h->notes[h->n_notes++ % MK_DOUBTS_MAX] = (struct death){*id, cause};
    h->dies_at_ms = world_time(w) + left_ms;
    world_after(w, left_ms, jobs_die, h);
}

static const struct death *jobs_find_note(const struct host *h, const struct mk_run_id *id)
{
    for (unsigned i = 0; i < mk_min(h->n_notes, MK_DOUBTS_MAX); i++)
        if (memcmp(&h->notes[i].id, id, sizeof *id) == 0)
            return &h->notes[i];
    return NULL;
}

/* --- runs ------------------------------------------------------------------------------------- */

/* Two runs of one job differ by up to half, as on a busy host. */
static uint64_t jobs_duration_ms(const struct jobs_machine *m, const struct job *j)
{
    switch (j->kind) {
    case JOB_GOOD:
    case JOB_BORDERLINE:
        return m->host == NULL ? 0
                               : all.limit_ms * j->percent * m->host->settings.slowness *
                                     (80 + world_chaos(all.c->w, 41)) / 10000;
    case JOB_UNEVEN:
        return m->host == NULL || jobs_member(m->host) == j->fast ? 0 : 2 * all.limit_ms;
    case JOB_FLAKY:
        return all.limit_ms / 8;
    case JOB_DEPENDENT:
        return m->state.finished % 2 == 1 ? NEVER : 0;
    case JOB_ENDLESS:
    case JOB_CRASH:
    case JOB_HALT:
    case JOB_KINDS:
        break;
    }
    return NEVER;
}

static bool jobs_abandon(struct mk_apply *a, enum mk_run_cause cause, uint64_t limit_ms)
{
    if (!mk_run_abandon(a, cause, limit_ms, "the job did not finish"))
        cluster_violation("a bad job came before protocol 6");
    return false;
}

static bool jobs_finish(struct mk_apply *a, uint64_t ms)
{
    mk_run_leave(a, ms > all.limit_ms / 10);
    return true;
}

/* false: it was cancelled. */
static bool jobs_compute(const struct host *h, uint64_t ms, uint64_t *io_yields)
{
    if (!h->settings.yields) {
        (void)world_compute(all.c->w, ms);
        return true;
    }
    while (ms > 0 && !mk_fiber_is_cancelled()) {
        const uint64_t step_ms = 1 + world_chaos(all.c->w, mk_min(ms, STEP_MS));

        (void)world_compute(all.c->w, step_ms);
        ms -= step_ms;
        if (mk_fiber_should_yield()) {
            ++*io_yields;
            mk_fiber_yield();
        }
    }
    return !mk_fiber_is_cancelled();
}

static bool jobs_run_on(struct host *h, struct mk_apply *a, const struct mk_attempt *run,
                        const struct job *j, uint64_t ms)
{
    const uint64_t limit_ms = run->factor > 0 ? run->factor * all.limit_ms : NEVER - 1;
    const struct death *note = jobs_find_note(h, &run->id);

    if (h->settings.reckless)
        return world_chaos(all.c->w, 3) > 0 || run->factor == 0
                   ? jobs_finish(a, 0)
                   : jobs_abandon(a, MK_RUN_TIME, limit_ms);
    if (ms == NEVER && run->factor == 0)
        cluster_violation("member %u runs a bad job without limits", jobs_member(h));
    if (note != NULL || h->dies_at_ms != 0)
        return jobs_abandon(a, note != NULL ? note->cause : MK_RUN_CRASH, limit_ms);
    all.counts->retries += run->id.attempt > 0;
    if (h->settings.fails)
        return jobs_abandon(a, MK_RUN_MEMORY, 0);
    if (j->kind == JOB_FLAKY && run->id.attempt == 0 && run->factor > 0 &&
        world_chaos(all.c->w, 2) == 0)
        return jobs_abandon(a, MK_RUN_HALT, limit_ms);
    if (j->kind == JOB_CRASH)
        jobs_doom(h, &run->id, MK_RUN_CRASH);
    if (j->kind == JOB_CRASH || j->kind == JOB_HALT)
        return jobs_abandon(a, j->kind == JOB_CRASH ? MK_RUN_CRASH : MK_RUN_HALT, limit_ms);
    if (!jobs_compute(h, mk_min(ms, limit_ms), &all.counts->yields)) {
        all.counts->cancelled++;
        return jobs_abandon(a, MK_RUN_TIME, limit_ms);
    }
    if (ms <= limit_ms)
        return jobs_finish(a, ms);
    if (h->settings.restarts)
        jobs_doom(h, &run->id, MK_RUN_TIME);
    return jobs_abandon(a, MK_RUN_TIME, limit_ms);
}

/* false: the input is skipped. */
static bool jobs_try(struct jobs_machine *m, struct mk_apply *a, const char *rule,
                     const struct job *j)
{
    struct mk_attempt run;
    uint64_t ms;

    if (!mk_run_enter(a, rule, &run))
        return false;
    ms = jobs_duration_ms(m, j);
    all.counts->later_runs += run.id.number > 0;
    if (m->host != NULL)
        return jobs_run_on(m->host, a, &run, j, ms);
    *m->endless += ms == NEVER;
    return ms != NEVER ? jobs_finish(a, 0) : jobs_abandon(a, MK_RUN_TIME, all.limit_ms);
}

static bool jobs_run(struct jobs_machine *m, struct mk_apply *a, const char *rule, uint32_t job)
{
    struct jobs_state *s = &m->state;
    const bool ran = jobs_try(m, a, rule, &all.v[job]);

    s->step = outcomes_step(s->step, job, ran ? OUTCOME_RAN : OUTCOME_SKIPPED);
    if (!ran)
        return false;
    s->finished++;
    mk_apply_append(a, 0, &(uint64_t){s->step + (m->host != NULL && m->host->settings.drifts)});
    outcomes_commit(&mk_apply_surfaces(a)->v[0].commit, s->step);
    for (unsigned i = 1; i <= all.v[job].timers && s->n_timers < TIMERS_MAX; i++) {
        s->timers[s->n_timers++] = job + i;
        s->timers_at_ms = mk_apply_time_ms(a) + TIMER_MS;
    }
    return true;
}

/* --- the machine ------------------------------------------------------------------------------ */

static int jobs_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    uint32_t job;

    MK_ASSERT(command.n == sizeof job);
    memcpy(&job, command.p, sizeof job);
    if (jobs_get(job)->has_bug)
        return mk_refuse_for(a, MK_CAUSE_RULE_FAILED, JOBS_BUG);
    if (!jobs_run(JOBS(m), a, "command", job))
        return mk_refuse_for(a, MK_CAUSE_RULE_FAILED, JOBS_REFUSAL);
    mk_answer(a, MK_BYTES(&JOBS(m)->state.step, sizeof JOBS(m)->state.step));
    return 0;
}

static int jobs_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                      struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct host *h = JOBS(m)->host;
    const uint64_t step = JOBS(m)->state.step;

    (void)s;
    (void)query;
    if (h->settings.yields && !jobs_compute(h, jobs_query_ms, &all.counts->query_yields)) {
        all.counts->cancelled_queries++;
        return mk_fault(reterr, MK_EREFUSED, "nobody may see this");
    }
    if (JOBS(m)->state.step != step)
        cluster_violation("the state of member %u has changed during a query", jobs_member(h));
    mk_buf_put(answer, &JOBS(m)->state.step, sizeof JOBS(m)->state.step);
    return 0;
}

static uint64_t jobs_waits_for(const struct mk_machine *m)
{
    return jobs_has_timers(m) ? JOBS(m)->state.timers_at_ms : UINT64_MAX;
}

static void jobs_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct jobs_state *s = &JOBS(m)->state;

    if (mk_apply_time_ms(a) < jobs_waits_for(m))
        return;
    all.counts->timers++;
    for (uint64_t i = 0; i < s->n_timers; i++)
        (void)jobs_run(JOBS(m), a, "timer", s->timers[i]);
    s->n_timers = 0;
}

/* The first jobs are reserved for this. */
static void jobs_revised(struct mk_machine *m, struct mk_apply *a)
{
    MK_ASSERT(JOBS(m)->state.upgrades < UPGRADE_ATTEMPTS);
    all.counts->upgrades++;
    (void)jobs_run(JOBS(m), a, "upgrade", (uint32_t)JOBS(m)->state.upgrades++);
}

static void jobs_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    mk_buf_put(out, &JOBS(m)->state, sizeof JOBS(m)->state);
}

static int jobs_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    if (snapshot.n != sizeof JOBS(m)->state)
        return mk_fault(reterr, MK_EMALFORMED, "not a snapshot of the jobs");
    memcpy(&JOBS(m)->state, snapshot.p, snapshot.n);
    return 0;
}

static void jobs_free(struct mk_machine *m)
{
    mk_free(m);
}

static void jobs_set_sender(struct mk_machine *m, const struct mk_peer *sender)
{
    (void)m;
    (void)sender;
}

static uint32_t jobs_query_deadline_ms(const struct mk_machine *m)
{
    (void)m;
    return 1000;
}

bool jobs_pace_queries;
uint64_t jobs_query_ms;

static struct jobs_machine *jobs_new(bool upgraded)
{
    static const struct mk_query_hooks hooks = {jobs_set_sender, jobs_query_deadline_ms};
    static const struct mk_surface_spec steps = {MK_SURFACE_STREAM, "steps", .value = &mk_u64_type};
    static struct mk_machine_ops ops[2];
    struct jobs_machine *m = mk_alloc(sizeof *m);

    ops[upgraded] = (struct mk_machine_ops){.name = "jobs",
                                            .version = 1,
                                            .surfaces = &steps,
                                            .n_surfaces = 1,
                                            .apply = jobs_apply,
                                            .query = jobs_query,
                                            .query_hooks = jobs_pace_queries ? &hooks : NULL,
                                            .snapshot = jobs_snapshot,
                                            .restore = jobs_restore,
                                            .advanced = jobs_advanced,
                                            .waits_for = jobs_waits_for,
                                            .free = jobs_free,
                                            .revision = upgraded,
                                            .skips_inputs = true,
                                            .revised = jobs_revised};
    m->base.ops = &ops[upgraded];
    return m;
}

/* The first machines are made in the members' order, before the cluster is known. */
static struct mk_machine *jobs_new_member(void)
{
    struct host *h = &all.hosts[all.c != NULL ? all.c->booting : all.founders++];
    struct jobs_machine *m = jobs_new(h->settings.upgraded);

    m->host = h;
    return &m->base;
}

struct mk_machine *jobs_replayer(uint64_t *io_endless)
{
    struct jobs_machine *m = jobs_new(/* upgraded= */ true);

    m->endless = io_endless;
    return &m->base;
}

uint64_t jobs_step(const struct mk_machine *m)
{
    return JOBS(m)->state.step;
}

bool jobs_has_timers(const struct mk_machine *m)
{
    return JOBS(m)->state.n_timers > 0;
}

/* --- the list of jobs ------------------------------------------------------------------------- */

struct cluster *jobs_open(struct cluster_options o, uint64_t limit_ms, struct job_counts *counts)
{
    memset(&all, 0, sizeof all);
    all.limit_ms = limit_ms;
    all.counts = counts;
    jobs_query_ms = 0;
    all.n = UPGRADE_ATTEMPTS;
    o.machine = jobs_new_member;
    all.c = cluster_new(&o);
    return all.c;
}

void jobs_close(void)
{
    cluster_free(all.c);
}

uint32_t jobs_add(struct job j)
{
    MK_ASSERT(all.n < JOBS_MAX);
    all.v[all.n] = j;
    return all.n++;
}

const struct job *jobs_get(uint32_t job)
{
    return &all.v[job];
}

uint32_t jobs_count(void)
{
    return all.n;
}

void jobs_set_upgrade(struct job j)
{
    all.v[0] = j;
}

struct job_host *jobs_host(unsigned member)
{
    return &all.hosts[member].settings;
}
