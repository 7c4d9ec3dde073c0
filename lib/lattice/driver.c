/* driver.c - see driver.h. */
#include "lattice/driver.h"

#include <internal/findings.h>
#include <mosaik/files.h>

#include <inttypes.h>

#define AGAIN_MS 300u             /* a follower may be answered before it has applied its command */
#define SLEEP_MAX_MS 1000u        /* the node's time may be corrected meanwhile */
#define COMMIT LATTICE_STAGES_MAX /* the place in `took` after the stages */

#define DRIVER_OF(d) mk_container_of(d, struct lattice_driver, driver)

void lattice_wake(struct lattice_driver *d)
{
    if (d->loop != NULL)
        mk_later(d->loop, &d->task);
}

bool lattice_reached(struct lattice_driver *d, uint64_t at_ms)
{
    if (mk_host_time_ms(d->host) >= at_ms)
        return true;
    d->alarm_ms = mk_min(d->alarm_ms, at_ms);
    return false;
}

void lattice_sign(struct lattice_driver *d, const struct mk_type *t, void *record)
{
    lattice_record_sign((struct lattice_signer){.network = mk_host_network(d->host)},
                        d->machine->rules->name, &d->machine->deployment, t, record);
}

/* --- proposals -------------------------------------------------------------------------------- */

bool lattice_due(struct lattice_driver *d, struct lattice_proposal *p, uint64_t slot, uint64_t step)
{
    if (p->sending || (p->slot == slot && p->step == step && !lattice_reached(d, p->again_ms)))
        return false;
    p->slot = slot;
    p->step = step;
    p->again_ms = 0;
    return true;
}

static void driver_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct lattice_proposal *p = mk_container_of(x, struct lattice_proposal, exec);

    mk_fault_from(&p->fault, status, fault, "%s",
                  fault != NULL ? fault->text : mk_strerror(status));
    p->commit = (struct mk_commit_ref){0};
    if (status == 0 && outcome->commits.n > 0)
        p->commit = outcome->commits.v[0];
    p->sending = false;
    p->status = status;
    p->again_ms = mk_host_time_ms(p->driver->host) + AGAIN_MS;
    p->driver->retired |= status == MK_ERETIRED;
    lattice_wake(p->driver);
}

static void driver_send(struct lattice_driver *d, struct lattice_proposal *p,
                        struct mk_bytes command, const struct mk_exhibit *evidence, size_t n)
{
    struct mk_buf wrapped = {0};
    int rv;

    if (d->machine->n_sources > 0) {
        mk_evidenced_put(&wrapped, command, evidence, n);
        command = mk_buf_bytes(&wrapped);
    }
    p->driver = d;
    p->exec.cb = driver_answered;
    p->sending = true;
    rv = mk_host_execute(d->host, &p->exec, command);
    if (rv != 0)
        driver_answered(&p->exec, rv, NULL, NULL);
    mk_buf_done(&wrapped);
}

void lattice_propose(struct lattice_driver *d, struct lattice_proposal *p, const void *command,
                     const struct mk_exhibit *evidence, size_t n)
{
    struct mk_buf b = {0};

    mk_encode(&b, d->machine->rules->command, command);
    driver_send(d, p, mk_buf_bytes(&b), evidence, n);
    mk_buf_done(&b);
}

void lattice_propose_value(struct lattice_driver *d, struct lattice_proposal *p,
                           const struct mk_type *t, const void *value)
{
    struct mk_buf b = {0};
    unsigned tag = 0;

    while (d->machine->rules->command->fields[tag].type != t)
        tag++;
    mk_put_varint(&b, tag);
    mk_encode(&b, t, value);
    driver_send(d, p, mk_buf_bytes(&b), NULL, 0);
    mk_buf_done(&b);
}

void lattice_propose_signed(struct lattice_driver *d, struct lattice_proposal *p,
                            const struct mk_type *t, void *record)
{
    lattice_sign(d, t, record);
    lattice_propose_value(d, p, t, record);
}

/* --- stages ----------------------------------------------------------------------------------- */

static void driver_turn(struct lattice_driver *d)
{
    struct lattice_turn turn = {
        lattice_slot_at(&d->clock, mk_host_time_ms(d->host), d->stage_ms[0])};

    lattice_reached(d, lattice_time_ms(&d->clock, turn.slot + 1, d->stage_ms[0]));
    while (turn.stage + 1u < d->machine->rules->n_stages &&
           lattice_reached(d, lattice_time_ms(&d->clock, turn.slot, d->stage_ms[turn.stage + 1])))
        turn.stage++;
    if (lattice_needs_turn(d->machine, mk_host_peer(d->host), turn.slot, turn.stage) &&
        lattice_due(d, &d->turn, turn.slot, turn.stage))
        lattice_propose_signed(d, &d->turn, &lattice_turn_type, &turn);
}

static void driver_time_stages(struct lattice_driver *d)
{
    const struct lattice_machine *m = d->machine;
    const uint64_t now_ms = mk_host_time_ms(d->host);
    const uint64_t began_ms = lattice_time_ms(&d->clock, m->slot, d->clock.slot_ms);

    /* A member that replays its log passes through old slots, which say nothing about speed. */
    if (now_ms < began_ms || now_ms - began_ms > 2ull * d->clock.slot_ms)
        return;
    for (unsigned i = 0; i <= COMMIT; i++) {
        if (d->timed[i] < m->slot && (i == COMMIT ? m->over : i < m->stages)) {
            d->timed[i] = m->slot;
            mk_took(&d->took[i], (now_ms - began_ms) * MK_MS);
        }
    }
}

static void driver_run(struct mk_task *t)
{
    struct lattice_driver *d = mk_container_of(t, struct lattice_driver, task);
    const uint64_t now_ms = mk_host_time_ms(d->host);

    if (d->retired)
        return;
    d->alarm_ms = now_ms + SLEEP_MAX_MS;
    lattice_inputs_sync(d);
    if (mk_host_founded(d->host)) {
        d->ops->step(d);
        if (d->machine->rules->n_stages > 0 && mk_host_bond(d->host) == NULL) {
            driver_turn(d);
            driver_time_stages(d);
        }
    }
    mk_timer_start(d->loop, &d->timer, mk_now(d->loop) + (d->alarm_ms - now_ms) * MK_MS);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static void driver_alarm(struct mk_timer *t)
{
    lattice_wake(mk_container_of(t, struct lattice_driver, timer));
}

static void driver_changed(struct mk_driver *driver)
{
    lattice_wake(DRIVER_OF(driver));
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    struct lattice_driver *d = DRIVER_OF(driver);
    int rv = 0;

    d->host = h;
    mk_host_page_alias(h, "lattice");
    d->loop = mk_host_loop(h);
    lattice_keepalive(mk_host_network(h), &d->clock);
    if (d->seat_path != NULL)
        rv = lattice_seat_read(d->loop, &d->seat, d->seat_path, d->machine->rules->name, reterr);
    if (rv == 0 && d->machine->rules->n_stages > 0 && mk_host_bond(h) == NULL)
        mk_host_report_health(h, lattice_health); /* `start` may replace it */
    if (rv == 0 && d->ops->start != NULL)
        rv = d->ops->start(d, reterr);
    if (rv == 0)
        lattice_wake(d);
    return rv;
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct lattice_driver *d = DRIVER_OF(driver);

    mk_buf_printf(json, "\"slot\":%" PRIu64 ",\"seat\":%u",
                  lattice_slot_at(&d->clock, mk_host_time_ms(d->host), d->clock.slot_ms),
                  d->seat.number);
}

const struct mk_metric lattice_metrics[] = {
    {"lattice_slots_total", "organism cause", "Slots that have ended, by their cause.", true},
    {"lattice_stage_seconds", "organism stage",
     "Time from the start of a slot to each of its stages and to its commit.", false},
    {0},
};

static void driver_metrics(const struct mk_driver *driver, struct mk_metrics *m)
{
    static const char *const stages[] = {"0", "1", "2", "commit"};
    const struct lattice_driver *d = DRIVER_OF(driver);
    const char *name = d->machine->rules->name;

    for (unsigned i = 0; i < LATTICE_CAUSES && mk_host_bond(d->host) == NULL; i++)
        mk_metric_put(m, &lattice_metrics[0], (const char *[]){name, lattice_cause_name(i)},
                      d->machine->ended[i]);
    for (unsigned i = 0; i <= COMMIT; i++) {
        if (d->timed[i] != 0)
            mk_metric_took(m, &lattice_metrics[1], (const char *[]){name, stages[i]}, &d->took[i]);
    }
    if (d->ops->metrics != NULL)
        d->ops->metrics(d, m);
}

static bool driver_page(struct mk_driver *driver, struct mk_str path, struct mk_buf *ret)
{
    return lattice_page(DRIVER_OF(driver), path, ret);
}

static void driver_stop(struct mk_driver *driver)
{
    struct lattice_driver *d = DRIVER_OF(driver);

    if (d->ops->stop != NULL)
        d->ops->stop(d);
    lattice_inputs_close(d);
    mk_timer_stop(&d->timer);
    mk_later_cancel(&d->task);
    mk_arena_done(&d->arena);
    mk_wipe(&d->seat, sizeof d->seat);
    mk_free(d);
}

void *lattice_driver_new(size_t size, const struct lattice_driver_ops *ops,
                         const struct coa_start *s, const struct lattice_clock *clock,
                         struct mk_str seat)
{
    static const struct mk_driver_ops common = {.start = driver_start,
                                                .changed = driver_changed,
                                                .status = driver_status,
                                                .stop = driver_stop,
                                                .metrics = driver_metrics,
                                                .page = driver_page};
    struct lattice_driver *d = mk_alloc(size);

    d->driver.ops = &common;
    d->ops = ops;
    d->machine = lattice_machine_of(s->machine);
    d->clock = *clock;
    d->lattice = s->organism != NULL ? lattice_name_of(s->organism->name, &d->arena) : "";
    d->seat_path = seat.n > 0 ? mk_files_join(&d->arena, s->folder, seat) : NULL;
    d->task.cb = driver_run;
    d->timer.cb = driver_alarm;
    mk_list_init(&d->inputs);
    return d;
}
