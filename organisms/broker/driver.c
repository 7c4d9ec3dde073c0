/* driver.c - see driver.h. It sends no command of its own. */
#include "broker/driver.h"
#include "compute/compute.h"
#include "reputation/reputation.h"
#include "span/span.h"

#include <stdio.h>

#define DRIVER_OF(d) mk_container_of(d, struct broker_driver, driver)

enum { METRIC_ANSWERS, METRIC_SECONDS, METRIC_DISSENT, METRIC_COUPONS };
const struct mk_metric broker_metrics[] = {
    {"broker_answers_total", "outcome", "Results, by outcome.", true},
    {"broker_seconds", NULL, "Time from the start of a slot to an agreed answer.", false},
    {"broker_dissent_total", "worker", "Answers that too few other workers gave.", true},
    {"broker_coupons_total", "event", "Coupons sold and used.", true},
    SPAN_METRICS,
    {0}};

static void driver_metrics(const struct mk_driver *driver, struct mk_metrics *out)
{
    const struct broker_driver *d = DRIVER_OF(driver);
    const struct broker_totals *t = &d->machine->progress.totals;
    const struct {
        unsigned metric;
        const char *label;
        uint64_t value;
    } counts[] = {{METRIC_ANSWERS, "agreed", t->agreed}, {METRIC_ANSWERS, "split", t->split},
                  {METRIC_ANSWERS, "late", t->late},     {METRIC_ANSWERS, "declined", t->declined},
                  {METRIC_COUPONS, "sold", t->sold},     {METRIC_COUPONS, "used", t->used}};

    for (size_t i = 0; i < MK_COUNT(counts); i++)
        mk_metric_put(out, &broker_metrics[counts[i].metric], &counts[i].label, counts[i].value);
    for (uint8_t i = 0; i < d->machine->content.workers.n; i++) {
        char number[sizeof "255"];

        snprintf(number, sizeof number, "%u", i);
        mk_metric_put(out, &broker_metrics[METRIC_DISSENT], (const char *[]){number},
                      broker_account_of(d->machine, i).dissent);
    }
    mk_metric_took(out, &broker_metrics[METRIC_SECONDS], NULL, &d->took);
    d->frame->ops->metrics(d->frame, out);
}

static void driver_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct broker_driver *d = DRIVER_OF(driver);

    d->frame->ops->status(d->frame, json);
    mk_buf_put_str(json, ",\"totals\":");
    mk_print_json(json, &broker_totals_type, &d->machine->progress.totals);
}

/* Machine time moves only once a second, so each node times results by its own clock. */
static void driver_time(struct broker_driver *d, struct mk_bytes item)
{
    struct mk_arena arena = {0};
    struct broker_result r;

    if (mk_decode(&r, &broker_result_type, item, &arena, NULL) == 0 &&
        r.outcome.tag == broker_outcome_Agreed) {
        uint64_t began = lattice_time_ms(&d->clock, r.slot, d->clock.slot_ms),
                 now = mk_host_time_ms(d->host);

        if (d->started_ms <= began && began <= now)
            mk_took(&d->took, (now - began) * MK_MS);
    }
    mk_arena_done(&arena);
}

static void driver_changed(struct mk_driver *driver)
{
    struct broker_driver *d = DRIVER_OF(driver);
    const struct mk_surfaces *surfaces =
        mk_host_founded(d->host) ? mk_host_surfaces(d->host) : NULL;
    const uint64_t missed = span_machine_missed(d->framed);
    struct mk_bytes item;

    d->frame->ops->changed(d->frame);
    if (missed > d->missed)
        d->missed_ms = mk_host_time_ms(d->host);
    d->missed = missed;
    while (surfaces != NULL && d->clock.slot_ms > 0 &&
           d->timed < mk_surface_index(surfaces, BROKER_RESULTS))
        if (mk_stream_get(surfaces, BROKER_RESULTS, ++d->timed, &item) == 0)
            driver_time(d, item);
}

static void driver_ranked(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct broker_driver *d = mk_feed_owner(f);

    (void)index;
    (void)item;
    d->ranked_ms = mk_host_time_ms(d->host);
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    static const struct mk_feed_cbs ranks = {.item = driver_ranked};
    struct broker_driver *d = DRIVER_OF(driver);

    d->host = h;
    d->started_ms = d->ranked_ms = mk_host_time_ms(h);
    for (struct broker_peer *p = d->peers; p < d->peers + d->n_peers; p++) {
        int rv = lattice_source_bond(mk_host_network(h), &p->bond, &p->source, p->label, reterr);

        if (rv != 0)
            return rv;
    }
    if (d->compute != NULL) {
        mk_collection_open(d->compute->bond, &d->requests, &compute_surfaces[COMPUTE_REQUESTS],
                           NULL, NULL);
        mk_collection_open(d->compute->bond, &d->grants, &compute_surfaces[COMPUTE_GRANTS], NULL,
                           NULL);
    }
    if (d->reputation != NULL)
        mk_feed_open(d->reputation->bond, &d->ranks, &reputation_surfaces[REPUTATION_RANKS],
                     &(struct mk_feed_options){MK_FEED_NEWEST}, &ranks, d);
    mk_host_report_health(h, broker_health);
    return d->frame->ops->start(d->frame, h, reterr);
}

static void driver_stop(struct mk_driver *driver)
{
    struct broker_driver *d = DRIVER_OF(driver);

    d->frame->ops->stop(d->frame);
    mk_collection_close(d->requests);
    mk_collection_close(d->grants);
    mk_feed_close(d->ranks);
    for (size_t i = 0; i < d->n_peers; i++)
        mk_bond_close(d->peers[i].bond);
    mk_arena_done(&d->arena);
    mk_free(d);
}

static struct broker_peer *driver_watch(struct broker_driver *d, const struct coa_component *c)
{
    d->peers[d->n_peers] =
        (struct broker_peer){mk_arena_str(&d->arena, c->reference.label).p, broker_source_of(c)};
    return &d->peers[d->n_peers++];
}

static void driver_survey(struct broker_driver *d, const struct broker_parts *p)
{
    d->clock = ((const struct unseal_content *)p->unseal->organism->content)->clock;
    driver_watch(d, p->zipnet);
    driver_watch(d, p->unseal);
    driver_watch(d, p->market);
    driver_watch(d, p->broker);
    for (size_t i = 0; i < p->content->workers.n; i++)
        driver_watch(d, p->workers[i]);
    for (const struct coa_component *c = p->all; c < p->all + p->n_all; c++) {
        const struct coa_organism_file *f = c->organism;

        if (c->is_module && c->kind == COA_COMPUTE)
            d->compute = driver_watch(d, c);
        if (d->reputation == NULL && f != NULL && f->service == &reputation_service &&
            f->content != NULL) {
            const struct span_frame *frame = f->content;

            d->reputation = driver_watch(d, c);
            d->ranks_window_ms =
                frame->window *
                (frame->clock.tag == coa_clock_Tick ? frame->clock.u.tick.cadence_ms : 1);
        }
    }
}

int broker_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .metrics = driver_metrics,
                                             .page = broker_dashboard,
                                             .stop = driver_stop};
    struct broker_parts parts;
    struct broker_driver *d;

    (void)reterr;
    *ret = NULL;
    if (!s->member)
        return 0;
    d = mk_alloc(sizeof *d);
    *d = (struct broker_driver){{&ops},
                                span_driver_new(s->machine),
                                SOCIETY_OF(span_machine_inner(s->machine), broker_machine),
                                s->machine};
    if (s->coalition != NULL &&
        broker_parts_find(&parts, s->coalition, &s->stable_id, &d->arena, NULL) == 0)
        driver_survey(d, &parts);
    *ret = &d->driver;
    return 0;
}
