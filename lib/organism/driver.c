/* driver.c - reports failed rules, and hosts the observer's and the author's drivers. */
#include "organism/driver.h"

#include <internal/cause.h>
#include <internal/json.h>
#include <internal/notice.h>
#include <mosaik/roster.h>

#include <inttypes.h>

#define POLL_GAP_MS 5000u
#define POLL_ENTRIES_PER_MS 10u
#define LOG_GAP_NS MK_S
#define RETRY_NS MK_S

struct organism_driver {
    struct mk_driver base;
    struct mk_host *host;
    struct organism_machine *machine;
    struct mk_driver *observer; /* or NULL */
    struct coa_io *io;          /* or NULL */
    struct mk_exec exec;
    uint64_t send_ns; /* not before; UINT64_MAX while exec is in flight */
    uint64_t n_logged, log_ns;
};
#define DRIVER_OF(d) mk_container_of(d, struct organism_driver, base)

const struct mk_metric organism_metrics[] = {
    {"rule_failures_total", NULL, "Inputs on which a rule of the organism failed.", true},
    {"rule_fuel_max", "rule",
     "The most fuel that one run of a WebAssembly module's rule has used."},
    SPAN_METRICS,
    {0}};

/* Anybody who knows a failing input can cause snapshots, so a large state takes them less often. */
static uint64_t driver_poll_gap_ms(const struct organism_driver *d)
{
    const struct mk_machine_ops *ops = d->machine->base.ops;
    uint64_t entries = 0;

    for (unsigned i = 0; i < ops->n_surfaces; i++)
        if (mk_surface_is_map(ops->surfaces[i].kind))
            entries += mk_map_count(mk_host_surfaces(d->host), i);
    return POLL_GAP_MS + entries / POLL_ENTRIES_PER_MS;
}

static void driver_compare_failures(struct organism_driver *d, uint64_t now_ns)
{
    const struct mk_peer *self = mk_host_peer(d->host);
    struct mk_buf command = {0};

    if (now_ns < d->send_ns || !d->machine->started)
        return;
    organism_failures_next(&d->machine->failures, &command, self,
                           mk_sub_sat(d->machine->time_ms, driver_poll_gap_ms(d)));
    if (command.n > 0 && mk_roster_has(mk_host_roster(d->host), self) &&
        mk_host_execute(d->host, &d->exec, mk_buf_bytes(&command)) == 0)
        d->send_ns = UINT64_MAX;
    mk_buf_done(&command);
}

static void driver_sent(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    struct organism_driver *d = mk_container_of(x, struct organism_driver, exec);
    const uint64_t now_ns = mk_now(mk_host_loop(d->host));

    (void)outcome;
    (void)fault;
    d->send_ns = status == 0 ? now_ns : now_ns + RETRY_NS;
    driver_compare_failures(d, now_ns);
}

/* A driver does not act while its member is in doubt, so the committee has decided by now. */
static void driver_log_upgrade(struct organism_driver *d)
{
    struct organism_machine *m = d->machine;

    if (m->failed_revision > m->base.revision) {
        struct mk_fault line;

        mk_fault(&line, 0, "the rule upgrade to revision %u failed: %s", m->failed_revision,
                 m->upgrade_error.text);
        mk_host_log(d->host, "%s", line.text);
        mk_host_notice(d->host, MK_NOTICE_RULE_FAILED, MK_CAUSE_RULE_FAILED, line.text);
        mk_host_log(d->host,
                    "revision %u stays in force; correct the program or the data, try it with "
                    "`coalition check upgrade`, and %s",
                    m->base.revision,
                    m->organism->n_modules > 0 ? "propose the upgrade again"
                                               : "restart the members one at a time");
    }
    m->failed_revision = 0;
}

/* Machine time moves every second after a rule has failed, so what is put off needs no timer. */
static void driver_changed(struct mk_driver *base)
{
    struct organism_driver *d = DRIVER_OF(base);
    const uint64_t now_ns = mk_now(mk_host_loop(d->host));

    if (d->machine->n_errors > d->n_logged && now_ns >= d->log_ns) {
        mk_host_log(d->host, "%s", d->machine->error.text);
        if (mk_fault_cause(&d->machine->error) == MK_CAUSE_RULE_FAILED)
            mk_host_notice(d->host,
                           d->machine->error_in_timer ? MK_NOTICE_TIMER_FAILED
                                                      : MK_NOTICE_RULE_FAILED,
                           MK_CAUSE_RULE_FAILED, d->machine->error.text);
        d->n_logged = d->machine->n_errors;
        d->log_ns = now_ns + LOG_GAP_NS;
    }
    driver_log_upgrade(d);
    driver_compare_failures(d, now_ns);
    if (d->observer != NULL)
        d->observer->ops->changed(d->observer);
    if (d->io != NULL)
        organism_io_changed(d->io, d->host);
}

static int driver_start(struct mk_driver *base, struct mk_host *h, struct mk_fault *reterr)
{
    struct organism_driver *d = DRIVER_OF(base);

    d->host = h;
    return d->observer != NULL ? d->observer->ops->start(d->observer, h, reterr) : 0;
}

/* The reason of a rule's failure may quote private data, and anybody may ask for the status. The
 * node takes the driver's `error` out of what it tells strangers. */
static void driver_status(const struct mk_driver *base, struct mk_buf *json)
{
    const struct organism_driver *d = DRIVER_OF(base);
    const struct organism_failures *f = &d->machine->failures;
    const char *error = d->io != NULL ? organism_io_failure(d->io) : NULL;
    const size_t before = json->n;

    if (d->observer != NULL)
        d->observer->ops->status(d->observer, json);
    if (f->count > 0)
        mk_buf_printf(json, "%s\"rule_failures\":%" PRIu64 ",\"failures_agreed\":%s",
                      json->n > before ? "," : "", f->count,
                      mk_id_eq(&f->hash, &f->settled) ? "true" : "false");
    if (f->last_ms > 0)
        mk_buf_printf(json, ",\"rule_failed_ms\":%" PRIu64, f->last_ms);
    if (!organism_waits_are_empty(&d->machine->waits)) {
        mk_buf_put_str(json, json->n > before ? "," : "");
        organism_waits_put_status(&d->machine->waits, json);
    }
    if (error != NULL) {
        json_t *text = mk_json_string(error);

        mk_buf_printf(json, "%s\"error\":", json->n > before ? "," : "");
        mk_json_dump(json, text, JSON_ENCODE_ANY);
        json_decref(text);
    }
}

static void driver_metrics(const struct mk_driver *base, struct mk_metrics *m)
{
    const struct organism_driver *d = DRIVER_OF(base);
    const struct organism_fuel *fuel = &d->machine->diagnostics.fuel;

    /* tidy: ok, a metric is not replicated */
    mk_metric_put(m, &organism_metrics[0], NULL, (double)d->machine->failures.count);
    for (size_t i = 0; i < fuel->n; i++)
        mk_metric_put(m, &organism_metrics[1], (const char *const[]){fuel->v[i].rule},
                      (double)fuel->v[i].most); /* tidy: ok, as above */
    if (d->observer != NULL)
        d->observer->ops->metrics(d->observer, m);
}

static void driver_stop(struct mk_driver *base)
{
    struct organism_driver *d = DRIVER_OF(base);

    if (d->io != NULL)
        organism_io_close(d->io);
    if (d->observer != NULL)
        d->observer->ops->stop(d->observer);
    mk_free(d);
}

int organism_driver_open(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .stop = driver_stop,
                                             .metrics = driver_metrics};
    struct organism_machine *m = organism_machine_of(mk_machine_innermost(s->machine));
    struct organism_driver d = {.base = {&ops}, .machine = m, .exec = {driver_sent}};

    if (!s->member) {
        *ret = NULL;
        return 0;
    }
    if (m->organism->author->driver != NULL && organism_io_open(&d.io, m, s->settings, reterr) != 0)
        return MK_EIO;
    if (m->organism->author->n_sources > 0)
        d.observer = span_driver_new(s->machine);
    *ret = mk_memdup(&d, sizeof d);
    return 0;
}
