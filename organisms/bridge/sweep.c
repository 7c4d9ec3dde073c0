/* sweep.c - ends machines that bear our mark and have no grant (fleet.h). Nothing is ended on half
 * a list, or without the module's whole answer. */
#include "bridge/fleet.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define SWEEP_OF(p, member) mk_container_of(p, struct bridge_sweep, member)
#define SWEEP_LIST_MS (2 * BRIDGE_CALL_MS)

static void sweep_finish(struct bridge_sweep *s)
{
    bridge_sweep_stop(s);
    if (s->done != NULL)
        s->done(s);
}

static void sweep_fail(struct bridge_sweep *s, const char *what, const char *why)
{
    mk_fault(&s->why, 0, "%s: %.350s", what, why);
    sweep_finish(s);
}

static void sweep_end_next(struct bridge_sweep *s)
{
    struct bridge_task task = {s->site, s->site->backend->terminate};

    if (s->machines.n == 0) {
        sweep_finish(s);
        return;
    }
    s->machines.n -= sizeof task.machine;
    memcpy(&task.machine, s->machines.p + s->machines.n, sizeof task.machine);
    bridge_caller_start(&s->caller, &task, s->site->settings->boot_ms);
}

static void sweep_ended(struct bridge_caller *c, enum bridge_next next)
{
    struct bridge_sweep *s = SWEEP_OF(c, caller);

    if (next == BRIDGE_GONE)
        s->ended++;
    else
        mk_fault_from(&s->why, 0, &c->task.why, "an orphan is still there: %.300s",
                      c->task.why.text);
    sweep_end_next(s);
}

static bool sweep_spares(struct bridge_sweep *s, const struct bridge_machine *m,
                         struct compute_jobs jobs)
{
    char name[BRIDGE_NAME_TEXT];

    for (size_t i = 0; i < jobs.n; i++) {
        mk_hex(name, &jobs.v[i].id, COMPUTE_NAME_DIGITS / 2);
        if (strcmp(name, m->grant) == 0)
            return s->wanted(s, m, &jobs.v[i]);
    }
    return jobs.n == COMPUTE_REPORT_JOBS_MAX || s->wanted(s, m, NULL) ||
           m->created_ms + s->site->settings->boot_ms > bridge_task_now_ms(&s->caller.task);
}

static int sweep_age_order(const void *a, const void *b)
{
    const struct bridge_machine *x = a, *y = b;

    return (x->created_ms > y->created_ms) - (x->created_ms < y->created_ms);
}

static void sweep_reported(struct compute_call *call, int status,
                           const struct compute_report *report, const struct mk_fault *fault)
{
    struct bridge_sweep *s = SWEEP_OF(call, call);
    struct bridge_machine *found = (void *)s->caller.task.found.p;

    (void)fault; /* it names peers, which the page must not show */
    if (status != 0) {
        sweep_fail(s, "the module cannot be read", mk_strerror(status));
        return;
    }
    s->judged = true;
    s->listed = (unsigned)(s->caller.task.found.n / sizeof *found);
    if (s->listed > 0)
        mk_sort(found, s->listed, sizeof *found, sweep_age_order);
    for (size_t i = 0; i < s->listed; i++)
        if (!sweep_spares(s, &found[i], report->jobs))
            mk_buf_put(&s->machines, &found[i], sizeof found[i]);
    s->caller.done = sweep_ended;
    sweep_end_next(s);
}

static void sweep_listed(struct bridge_caller *c, enum bridge_next next)
{
    struct bridge_sweep *s = SWEEP_OF(c, caller);
    const struct compute_query query = {.provider = {true, s->client.key->peer}};

    if (next != BRIDGE_UP)
        sweep_fail(s, "no whole list", c->task.why.text);
    else if (compute_call_query(&s->call, &s->client, &query) != 0)
        sweep_reported(&s->call, MK_EUNREACHABLE, NULL, NULL);
}

void bridge_sweep_start(struct bridge_sweep *s, struct bridge_fleet *f)
{
    s->busy = true;
    s->judged = false;
    s->listed = s->ended = 0;
    s->why.text[0] = '\0';
    s->call.cb = sweep_reported;
    s->caller.fleet = f;
    s->caller.done = sweep_listed;
    bridge_caller_start(&s->caller, &(struct bridge_task){s->site, s->site->backend->list},
                        SWEEP_LIST_MS);
}

void bridge_sweep_stop(struct bridge_sweep *s)
{
    bridge_caller_stop(&s->caller);
    compute_call_cancel(&s->call);
    mk_buf_done(&s->machines);
    s->busy = false;
}
