/* driver.c - adds this seat's shares of the prices, and then of the winning bundle. */
#include "offer/internal.h"

const struct mk_metric offer_metrics[] = {
    {"offer_bids_total", NULL, "Bids that were taken, counting each version.", true},
    {0},
};

static void driver_metrics(const struct lattice_driver *d, struct mk_metrics *m)
{
    mk_metric_put(m, &offer_metrics[0], NULL,
                  mk_container_of(d->machine, struct offer, base)->taken);
}

int offer_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {lattice_opener_start, lattice_opener_step,
                                                  .metrics = driver_metrics};
    const struct lattice_settings *settings = s->settings;
    const struct offer_content *c = s->content;
    const struct offer *m = lattice_machine_of(s->machine);
    struct lattice_opener *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, settings->seat);
    d->opening = &m->opening;
    d->base.stage_ms[0] = c->open_ms;
    d->base.stage_ms[1] = c->close_ms;
    d->base.stage_ms[2] = c->done_ms;
    *ret = &d->base.driver;
    return 0;
}
