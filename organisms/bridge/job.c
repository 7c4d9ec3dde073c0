/* job.c - the life of one grant (shop.h).
 *
 *     waiting -> paying -> provisioning -> booting -> running -> ending -> done
 *        ^------------------- a refusal, or a lost machine --------'
 *
 * A booting or running machine is probed: `run` is asked for its usage, and when that is silent the
 * backend is asked whether the machine is still there. */
#include "bridge/shop.h"

#include <string.h>

#define JOB_MACHINES_MAX 3u
#define JOB_WORTH_PARTS 10u /* a lost machine is replaced while a tenth of the time is left */
#define JOB_METER_MS 10000u
#define JOB_PROBE_MS 250u
#define JOB_PROBE_PARTS 8u /* the pause between probes grows by an eighth of the silence */
#define JOB_TERMINATE_MS (2 * COA_MINUTE_MS)

const char *const bridge_phase_names[BRIDGE_JOB_PHASES] = {
    "waiting", "paying", "provisioning", "booting", "running", "ending", "done"};

static const struct bridge_settings *job_settings(const struct bridge_job *j)
{
    return &j->seller->shop->fleet.settings;
}

static struct bridge_site *job_site(const struct bridge_job *j)
{
    return j->place->depot->sweep.site;
}

static uint64_t job_now(const struct bridge_job *j)
{
    return bridge_ms(j->seller->shop);
}

static uint64_t job_left_ms(const struct bridge_job *j)
{
    return mk_sub_sat(j->grant.valid_to, bridge_module_ms(j->seller->shop));
}

static void job_enter(struct bridge_job *j, enum bridge_phase phase)
{
    j->phase = phase;
    j->since_ms = j->heard_ms = job_now(j);
    j->seller->ask_ms = 0;
    bridge_wake(j->seller->shop, 0);
}

static void job_call(struct bridge_job *j, const struct bridge_step *step, uint64_t limit_ms,
                     void (*done)(struct bridge_caller *c, enum bridge_next next))
{
    struct bridge_task task = {job_site(j),
                               step,
                               &j->order,
                               .guest_input = j->assignment,
                               .token_number = j->purchase.token_number,
                               .machine = j->machine};

    if (j->place->type != NULL)
        task.type = j->place->type->name;
    j->caller.done = done;
    bridge_caller_start(&j->caller, &task, mk_min(limit_ms, job_settings(j)->boot_ms));
}

/* Keeps what a task has learnt about the machine. */
static struct bridge_job *job_of_caller(struct bridge_caller *c)
{
    struct bridge_job *j = mk_container_of(c, struct bridge_job, caller);

    j->machine = c->task.machine;
    j->purchase.token_number = c->task.token_number;
    bridge_wake(j->seller->shop, 0);
    return j;
}

/* --- ending ----------------------------------------------------------------------------------- */

static void job_leave_place(struct bridge_job *j)
{
    bridge_place_take(j, NULL);
    j->machine = (struct bridge_machine){0};
    mk_hex(j->machine.grant, &j->grant.id, COMPUTE_NAME_DIGITS / 2);
    j->workload = BRIDGE_UNKNOWN;
    j->resumed = j->must_watch = j->silent = j->answered = false;
    job_enter(j, j->final ? BRIDGE_JOB_DONE : BRIDGE_JOB_WAITING);
}

static void job_terminated(struct bridge_caller *c, enum bridge_next next)
{
    struct bridge_job *j = job_of_caller(c);

    if (next == BRIDGE_GONE)
        bridge_purse_settle(j->seller->shop, &j->purchase);
    else
        bridge_event(j->seller->shop, "backend", j, "%s: a machine may be left for the sweep",
                     job_site(j)->label);
    job_leave_place(j);
}

static void job_terminate(struct bridge_job *j)
{
    /* Where no other machine is due, there is time to see a slow cloud stop its bill. */
    const uint64_t limit_ms = j->final && j->place->type != NULL ? UINT64_MAX : JOB_TERMINATE_MS;

    if (j->caller.busy)
        job_of_caller(&j->caller);
    j->inherited = false;
    job_enter(j, BRIDGE_JOB_ENDING);
    job_call(j, job_site(j)->backend->terminate, limit_ms, job_terminated);
}

void bridge_job_finish(struct bridge_job *j, const char *why)
{
    struct bridge_shop *s = j->seller->shop;

    if (j->final)
        return;
    j->final = true;
    bridge_event(s, "grant", j, "it ends: %s", why);
    if (j->phase == BRIDGE_JOB_PAYING && !j->resumed)
        bridge_purse_refund(s, &j->purchase);
    if (j->phase == BRIDGE_JOB_WAITING || (j->phase == BRIDGE_JOB_PAYING && !j->resumed))
        job_leave_place(j);
    else if (j->phase != BRIDGE_JOB_ENDING)
        job_terminate(j);
}

static void job_rest_place(struct bridge_job *j, const char *why)
{
    j->place->rest_until_ms = job_now(j) + job_settings(j)->rest_ms;
    mk_fault(&j->place->refusal, 0, "%s", why);
    bridge_event(j->seller->shop, "backend", j, "%s: a place rests: %s", job_site(j)->label, why);
}

/* The machine did not come up, or is lost. The next one has the next number. */
static void job_replace(struct bridge_job *j, const char *why)
{
    struct bridge_purchase *p = &j->purchase;

    if (j->phase != BRIDGE_JOB_RUNNING || j->place->type == NULL)
        job_rest_place(j, why);
    if (++p->failed == JOB_MACHINES_MAX ||
        job_left_ms(j) < (j->grant.valid_to - j->grant.valid_from) / JOB_WORTH_PARTS) {
        bridge_job_finish(j, why);
        return;
    }
    bridge_event(j->seller->shop, "grant", j, "it begins anew: %s", why);
    p->number++;
    p->served = false;
    p->carried = j->meter;
    job_terminate(j);
}

/* --- probing ---------------------------------------------------------------------------------- */

static void job_probe_in(struct bridge_job *j, uint64_t ms)
{
    j->probe_ms = job_now(j) + mk_min(ms, mk_min(JOB_METER_MS, job_settings(j)->log_every_ms));
}

static void job_probe_soon(struct bridge_job *j)
{
    job_probe_in(j, JOB_PROBE_MS + (job_now(j) - j->heard_ms) / JOB_PROBE_PARTS);
}

static void job_begin_running(struct bridge_job *j)
{
    if (!j->resumed)
        mk_took(&j->place->depot->boots, (job_now(j) - j->since_ms) * MK_MS);
    job_enter(j, BRIDGE_JOB_RUNNING);
    j->purchase.served = true;
    bridge_purse_put(j->seller->shop, &j->purchase);
    bridge_event(j->seller->shop, "grant", j, "it runs at %s", job_site(j)->label);
}

/* The runner's reason may quote the image, so the page gets only its first words. */
static void job_hear_end(struct bridge_job *j, struct mk_fault why)
{
    mk_host_log(j->seller->shop->host, "grant %.16s: the runner says: %s", j->machine.grant,
                why.text);
    why.text[strcspn(why.text, ":;")] = '\0';
    if (bridge_ended_itself(&why))
        bridge_job_finish(j, why.text);
    else
        job_replace(j, "its runner failed or was stopped");
}

static void job_hear_workload(struct bridge_job *j, const struct bridge_task *t)
{
    const struct compute_meter *before = &j->purchase.carried;

    j->workload = t->workload;
    j->guest = t->guest;
    j->silent = false;
    if (t->workload == BRIDGE_STARTING) {
        job_probe_soon(j);
        return;
    }
    j->heard_ms = job_now(j);
    j->meter =
        (struct compute_meter){before->cpu_ns + t->meter.cpu_ns, before->mib_ms + t->meter.mib_ms,
                               before->net_bytes + t->meter.net_bytes};
    j->metered_to = j->grant.valid_to - job_left_ms(j);
    job_probe_in(j, JOB_METER_MS);
    if (t->workload == BRIDGE_ENDED)
        job_hear_end(j, t->why);
    else if (j->phase != BRIDGE_JOB_RUNNING)
        job_begin_running(j);
}

static void job_probed(struct bridge_caller *c, enum bridge_next next)
{
    struct bridge_job *j = job_of_caller(c);
    /* A cloud that does not answer says nothing about its machine. A host has nobody to speak for
     * it. */
    const bool mute = j->silent && next == (j->place->type != NULL ? BRIDGE_UP : BRIDGE_LATE);

    if (c->task.workload != BRIDGE_UNKNOWN) {
        job_hear_workload(j, &c->task);
    } else if (next == BRIDGE_GONE && j->resumed && !j->purchase.served) {
        job_enter(j, BRIDGE_JOB_PAYING); /* it was paid for, and perhaps never asked for */
    } else if (next == BRIDGE_GONE) {
        job_replace(j, "its machine is gone");
    } else if (mute && job_now(j) >= j->heard_ms + job_settings(j)->boot_ms) {
        job_replace(j, "its machine is silent");
    } else if (next != BRIDGE_UP) {
        j->must_watch = c->task.step->ssh;
        j->silent |= c->task.step->ssh;
        job_probe_soon(j);
    }
}

static void job_probe(struct bridge_job *j)
{
    const struct bridge_backend *b = job_site(j)->backend;
    const bool over = job_left_ms(j) == 0;
    const bool watch = (j->must_watch && !over) || j->machine.address[0] == '\0';

    if (!over && job_now(j) < j->probe_ms) {
        bridge_wake(j->seller->shop, j->probe_ms - job_now(j));
    } else if (over && j->last_probe && (watch || j->caller.task.step->ssh)) {
        bridge_job_finish(j, "the grant is over");
    } else {
        j->last_probe = over;
        j->must_watch = false;
        job_call(j, watch ? b->watch : b->usage, BRIDGE_CALL_MS, job_probed);
    }
}

/* --- buying ----------------------------------------------------------------------------------- */

static void job_provisioned(struct bridge_caller *c, enum bridge_next next)
{
    struct bridge_job *j = job_of_caller(c);
    const struct mk_fault why = c->task.why;
    /* A host's words may be the runner's, which quote the image. */
    const bool explained = j->place->type != NULL && why.text[0] != '\0';
    struct mk_fault late;

    if (next == BRIDGE_UP) {
        j->phase = BRIDGE_JOB_BOOTING;
        j->probe_ms = 0;
        if (c->task.workload != BRIDGE_UNKNOWN)
            job_hear_workload(j, &c->task);
    } else if (next == BRIDGE_LATE || next == BRIDGE_GONE) {
        mk_fault(&late, 0, "its machine did not come up%s%.350s", explained ? "; " : "",
                 explained ? why.text : "");
        if (!c->task.made)
            bridge_purse_refund(j->seller->shop, &j->purchase);
        job_replace(j, late.text);
    } else if (c->task.made) {
        job_replace(j, why.text);
    } else {
        if (next == BRIDGE_ELSEWHERE)
            job_rest_place(j, why.text);
        j->refusals++;
        bridge_purse_refund(j->seller->shop, &j->purchase);
        job_terminate(j); /* something may be half made */
    }
}

static void job_buy(struct bridge_job *j)
{
    struct bridge_shop *s = j->seller->shop;
    struct bridge_purchase *p = &j->purchase;

    p->site = job_site(j)->id;
    p->served = false;
    p->type =
        j->place->type != NULL ? (uint8_t)(j->place->type - job_site(j)->account->types.v) : 0;
    p->token_number = (uint8_t)(p->type + BRIDGE_TYPES_MAX * p->failed);
    j->paid = bridge_purse_spend(s, p);
    job_enter(j, BRIDGE_JOB_PAYING);
}

/* The module frees a grant's capacity before its machine is gone. */
static bool job_expects_room(const struct bridge_job *j)
{
    mk_list_each_of (struct bridge_job, other, &j->seller->shop->jobs, node) {
        if (other->seller == j->seller && other->place != NULL &&
            (other->final || job_left_ms(other) == 0))
            return true;
    }
    return !bridge_places_searched(j->seller) || bridge_places_interrupted(j->seller);
}

static void job_wait(struct bridge_job *j)
{
    struct bridge_shop *s = j->seller->shop;
    struct mk_fault unpaid;
    const int verdict = compute_payee_verdict(s->payee, &j->grant.id, &unpaid);

    if (!j->ordered && bridge_inbox_stalled(s))
        j->since_ms = job_now(j);
    if (job_now(j) >= j->since_ms + job_settings(j)->patience_ms) {
        bridge_job_finish(j, j->ordered ? "nothing could be bought in time"
                                        : "the renter did not ask to start the workload in time");
    } else if (j->phase == BRIDGE_JOB_WAITING && verdict == MK_EREFUSED) {
        bridge_job_finish(j, unpaid.text);
    } else if (j->phase == BRIDGE_JOB_WAITING) {
        bridge_place_choose(j);
        if (j->ordered &&
            (j->refusals >= s->n_places || (j->place == NULL && !job_expects_room(j))))
            bridge_job_finish(j, "no place can serve it");
        else if (j->ordered && j->place != NULL && verdict == 0)
            job_buy(j);
    } else if (j->ordered && s->purse.durable >= j->paid) {
        j->resumed = false;
        job_enter(j, BRIDGE_JOB_PROVISIONING);
        job_call(j, job_site(j)->backend->provision, UINT64_MAX, job_provisioned);
    }
}

/* --- the whole -------------------------------------------------------------------------------- */

static void job_boot(struct bridge_job *j)
{
    if (job_now(j) < j->since_ms + job_settings(j)->boot_ms)
        job_probe(j);
    else if (j->workload == BRIDGE_STARTING)
        bridge_job_finish(j, "its image did not arrive in time");
    else
        job_replace(j, "its machine did not come up");
}

void bridge_job_turn(struct bridge_job *j)
{
    if (j->seller->shop->module_retired) {
        j->listed = false;
        bridge_job_finish(j, "the module has retired");
    }
    if (j->phase == BRIDGE_JOB_WAITING && j->inherited && !bridge_places_searched(j->seller))
        return;
    /* A full report may have left the grant out. */
    if (!j->listed && j->seller->n_jobs < COMPUTE_REPORT_JOBS_MAX)
        bridge_job_finish(j, "the module has closed it");
    if (j->phase < BRIDGE_JOB_RUNNING && job_left_ms(j) == 0)
        bridge_job_finish(j, "the grant is over");
    if (j->caller.busy)
        return;
    if (j->phase <= BRIDGE_JOB_PAYING) {
        job_wait(j);
    } else if (j->phase == BRIDGE_JOB_BOOTING) {
        job_boot(j);
    } else if (j->phase == BRIDGE_JOB_RUNNING) {
        job_probe(j);
    } else if (!j->listed) {
        bridge_purse_forget(j->seller->shop, &j->grant.id);
        bridge_job_free(j);
    }
}

static void job_resume(struct bridge_job *j, struct bridge_place *p)
{
    bridge_place_take(j, p);
    j->resumed = true;
    job_enter(j, j->purchase.served ? BRIDGE_JOB_RUNNING : BRIDGE_JOB_BOOTING);
    bridge_event(j->seller->shop, "grant", j, "it is taken up again at %s", job_site(j)->label);
}

void bridge_job_adopt(struct bridge_job *j, struct bridge_place *p, const struct bridge_machine *m)
{
    j->machine = *m;
    j->purchase.site = p->depot->sweep.site->id;
    j->purchase.carried = (struct compute_meter){0};
    job_resume(j, p);
    /* Nothing was paid here, so a machine that is gone is not asked for again. */
    j->resumed = false;
}

struct bridge_job *bridge_job_new(struct bridge_seller *seller, const struct compute_job *grant)
{
    struct bridge_shop *s = seller->shop;
    const struct bridge_purchase *kept = bridge_purse_find(s, &grant->id);
    struct bridge_place *place = kept != NULL ? bridge_place_find(s, kept->site, kept->type) : NULL;
    struct bridge_job *j = mk_alloc(sizeof *j);

    *j = (struct bridge_job){
        .seller = seller, .grant = *grant, .inherited = !seller->reported, .caller = {&s->fleet}};
    j->order = (struct compute_order){grant->id, .millicores = grant->millicores,
                                      .ram_mib = grant->ram_mib, .until = grant->valid_to / 1000};
    j->meter = (struct compute_meter){grant->used.cpu_core_seconds * MK_S,
                                      grant->used.ram_mib_seconds * 1000, grant->used.net_bytes};
    j->purchase = kept != NULL ? *kept
                               : (struct bridge_purchase){grant->id, grant->valid_to,
                                                          .carried = j->meter, .number = 1};
    j->paid = s->purse.version;
    mk_list_add_tail(&s->jobs, &j->node);
    job_leave_place(j);
    if (place != NULL) {
        job_resume(j, place);
    } else {
        bridge_place_choose(j);
        bridge_event(s, "grant", j, "it is cleared to %.*s", BRIDGE_TEXT(seller->stall->region));
    }
    return j;
}

struct bridge_job *bridge_job_of(struct bridge_shop *s, const struct mk_id *grant)
{
    mk_list_each_of (struct bridge_job, job, &s->jobs, node) {
        if (mk_id_eq(&job->grant.id, grant))
            return job;
    }
    return NULL;
}

void bridge_job_free(struct bridge_job *j)
{
    bridge_caller_stop(&j->caller);
    bridge_place_take(j, NULL);
    mk_list_del(&j->node);
    mk_buf_done(&j->logins);
    mk_arena_done(&j->arena);
    mk_wipe(j, sizeof *j);
    mk_free(j);
}
