/* duty.c - the pacing and the retries of a member's duties, and two of them: cosigning, archiving.
 */
#include "chronicle/member.h"

#include <mosaik/distrust.h>
#include <mosaik/roster.h>

#define DUTY_RETRY_MIN_NS (500 * MK_MS)
#define DUTY_RETRY_MAX_NS (32 * MK_S)
#define DUTY_COSIGN_PACE_NS (100 * MK_MS)
#define DUTY_ARCHIVE_PACE_NS MK_S

static void duty_fire(struct mk_timer *t)
{
    struct chronicle_duty *d = mk_container_of(t, struct chronicle_duty, timer);

    d->busy = d->due(d);
    if (d->busy)
        d->attempt(d);
}

void chronicle_duty_wake(struct chronicle_duty *d)
{
    if (d->busy || !d->due(d))
        return;
    d->busy = true;
    d->timer.cb = duty_fire;
    mk_timer_start(mk_host_loop(d->host), &d->timer, d->next_ns);
}

void chronicle_duty_end(struct chronicle_duty *d, int status, const struct mk_fault *fault)
{
    if (status != 0 && status != d->status)
        mk_host_log(d->host, "%s failed and will be retried: %s", d->name, fault->text);
    else if (status != d->status)
        mk_host_log(d->host, "%s works again", d->name);
    if (d->status == 0)
        d->retry_ns = DUTY_RETRY_MIN_NS;
    else if (d->retry_ns < DUTY_RETRY_MAX_NS)
        d->retry_ns *= 2;
    d->failures += status != 0;
    d->status = mk_fault(&d->fault, status, "%s", status != 0 ? fault->text : "");
    d->next_ns = mk_now(mk_host_loop(d->host)) + (status != 0 ? d->retry_ns : d->pace_ns);
    d->busy = false;
    chronicle_duty_wake(d);
}

void chronicle_duty_go_on(struct chronicle_duty *d)
{
    d->next_ns = mk_now(mk_host_loop(d->host)) + d->pace_ns;
    d->busy = false;
    chronicle_duty_wake(d);
}

void chronicle_duty_free(struct chronicle_duty *d)
{
    mk_timer_stop(&d->timer);
    if (d->cancel != NULL)
        d->cancel(d);
    mk_free(d);
}

/* --- cosigning -------------------------------------------------------------------------------- */

struct duty_cosigning {
    struct chronicle_duty duty;
    struct mk_exec exec;
    struct mk_sighting round;
    bool retired;
};

/** The change of the roster that the manifest lacks, or NULL. */
static const struct mk_roster_change *duty_next_change(const struct chronicle_duty *d)
{
    return mk_host_roster_change(d->host, chronicle_machine_roster(d->machine)->epoch + 1);
}

static const struct chronicle_round *duty_newest_round(const struct chronicle_duty *d)
{
    return d->machine->pending.epoch != 0 ? &d->machine->pending : &d->machine->published;
}

/** A cosignature outlives the log: on a history that the leader has shown to one member alone, it
 * would be that member's word for entries that were never written. */
static bool duty_round_is_sealed(const struct chronicle_duty *d, const struct chronicle_round *r)
{
    struct duty_cosigning *c = mk_container_of(d, struct duty_cosigning, duty);

    return mk_host_sealed(d->host, &c->round, MK_BYTES(&r->size, sizeof r->size));
}

static bool duty_cosign_due(const struct chronicle_duty *d)
{
    const struct chronicle_round *r = duty_newest_round(d);
    const struct mk_roster *roster = mk_host_roster(d->host);
    const struct mk_peer *self = mk_host_peer(d->host);

    if (r->epoch == 0 || !mk_roster_has(roster, self) ||
        mk_container_of(d, struct duty_cosigning, duty)->retired)
        return false;
    return r->epoch == roster->epoch ? !chronicle_round_has(r, self) && duty_round_is_sealed(d, r)
                                     : duty_next_change(d) != NULL;
}

static void duty_cosigned(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    struct duty_cosigning *c = mk_container_of(x, struct duty_cosigning, exec);

    (void)outcome;
    c->retired = status == MK_ERETIRED;
    if (status != MK_ECANCELED) /* MK_ESTALE: the other members were faster */
        chronicle_duty_end(&c->duty, status == MK_ESTALE || c->retired ? 0 : status, fault);
}

static struct chronicle_cosignature duty_cosignature(struct chronicle_duty *d)
{
    struct chronicle_cosignature c = {*mk_host_peer(d->host), duty_newest_round(d)->size,
                                      mk_host_time_ms(d->host) / 1000};
    struct mk_buf text = {0};

    chronicle_checkpoint_put(&text, &d->machine->log, c.size, NULL, 0);
    mk_host_cosign(d->host, c.unix_s, mk_buf_bytes(&text), &c.signature);
    mk_buf_done(&text);
    return c;
}

static void duty_cosign(struct chronicle_duty *d)
{
    struct duty_cosigning *c = mk_container_of(d, struct duty_cosigning, duty);
    const struct mk_roster_change *change = duty_next_change(d);
    struct chronicle_command command = {chronicle_command_Cosign};
    struct mk_fault fault;
    int rv;

    if (change != NULL)
        command = (struct chronicle_command){chronicle_command_Rotate, .u.rotate = *change};
    else
        command.u.cosign = duty_cosignature(d);
    rv = mk_host_execute_value(d->host, &c->exec, &chronicle_command_type, &command);
    if (rv != 0)
        duty_cosigned(&c->exec, mk_fault(&fault, rv, "%s", mk_strerror(rv)), NULL, &fault);
}

struct chronicle_duty *chronicle_cosigning_new(void)
{
    struct duty_cosigning *c = mk_alloc(sizeof *c);

    c->duty =
        (struct chronicle_duty){"cosigning", DUTY_COSIGN_PACE_NS, duty_cosign_due, duty_cosign};
    c->exec.cb = duty_cosigned;
    return &c->duty;
}

/* --- archiving -------------------------------------------------------------------------------- */

struct duty_archiving {
    struct chronicle_duty duty;
    struct chronicle_round planned, archived;
    struct mk_work work; /* owns the fields below while it runs */
    struct chronicle_archive archive;
    int status;
    struct mk_fault fault;
};

static bool duty_archive_due(const struct chronicle_duty *d)
{
    const struct chronicle_round *have = &mk_container_of(d, struct duty_archiving, duty)->archived;
    const struct chronicle_round *r = &d->machine->published;

    return r->epoch != 0 && (r->size != have->size || r->epoch != have->epoch || r->n != have->n);
}

static void duty_archive_run(struct mk_work *w)
{
    struct duty_archiving *a = mk_container_of(w, struct duty_archiving, work);

    a->status = chronicle_archive_write(&a->archive, &a->fault);
}

static int duty_archive_plan(struct duty_archiving *a)
{
    const struct chronicle_machine *m = a->duty.machine;
    struct mk_buf scratch = {0};
    int rv;

    a->planned = m->published;
    rv = chronicle_archive_plan(&a->archive, &m->log, a->planned.size,
                                chronicle_machine_file(m, MK_STR("checkpoint"), &scratch),
                                m->manifest_file, &a->fault);
    mk_buf_done(&scratch);
    return rv;
}

static void duty_archive_batch(struct duty_archiving *a)
{
    int rv = duty_archive_plan(a);

    if (rv == 0)
        mk_work_start(a->archive.loop, &a->work);
    else /* MK_ESTALE: a member that replays its log is behind its own archive for a while */
        chronicle_duty_end(&a->duty, rv == MK_ESTALE ? 0 : rv, &a->fault);
}

static void duty_archive_done(struct mk_work *w)
{
    struct duty_archiving *a = mk_container_of(w, struct duty_archiving, work);

    if (a->status == 0 && !a->archive.last) {
        duty_archive_batch(a);
        return;
    }
    if (a->status == 0)
        a->archived = a->planned;
    a->duty.entries = a->archive.size;
    chronicle_duty_end(&a->duty, a->status, &a->fault);
}

/* The folder is looked at each time, since its operator may have moved it away. */
static void duty_archive(struct chronicle_duty *d)
{
    struct duty_archiving *a = mk_container_of(d, struct duty_archiving, duty);
    int rv;

    a->archive.loop = mk_host_loop(d->host);
    rv = chronicle_archive_open(&a->archive, &a->fault);
    if (rv == 0)
        duty_archive_batch(a);
    else
        chronicle_duty_end(d, rv, &a->fault);
}

/* A member may be stopping for good, so it writes one last batch. */
static void duty_archive_cancel(struct chronicle_duty *d)
{
    struct duty_archiving *a = mk_container_of(d, struct duty_archiving, duty);

    mk_work_cancel(&a->work);
    mk_buf_done(&a->archive.batch);
    /* The member is closing; its next start writes what the archive lacks. */
    if (a->archive.loop != NULL && duty_archive_due(d) &&
        chronicle_archive_open(&a->archive, NULL) == 0 && duty_archive_plan(a) == 0)
        (void)chronicle_archive_write(&a->archive, NULL);
}

struct chronicle_duty *chronicle_archiving_new(const char *folder, unsigned flags)
{
    struct duty_archiving *a = mk_alloc(sizeof *a);

    a->duty = (struct chronicle_duty){"archiving", DUTY_ARCHIVE_PACE_NS, duty_archive_due,
                                      duty_archive, duty_archive_cancel};
    a->work = (struct mk_work){duty_archive_run, duty_archive_done};
    a->archive = (struct chronicle_archive){.folder = folder, .flags = flags};
    return &a->duty;
}
