/* driver.c - adds this seat's shares of the prices, and then of the winning bundle. */
#include "offer/internal.h"

struct offer_driver {
    struct lattice_driver base;
    const struct offer *machine;
    struct lattice_proposal shares;
};
#define DRIVER_OF(d) mk_container_of(d, struct offer_driver, base)

static void driver_step(struct lattice_driver *base)
{
    struct offer_driver *d = DRIVER_OF(base);

    lattice_opening_step(&d->machine->opening, base, &d->shares);
}

static int driver_start(struct lattice_driver *d, struct mk_fault *reterr)
{
    return lattice_opening_check_seat(&DRIVER_OF(d)->machine->opening, d, reterr);
}

const struct mk_metric offer_metrics[] = {
    {"offer_bids_total", NULL, "Bids that were taken, counting each version.", true},
    {0},
};

static void driver_metrics(const struct lattice_driver *d, struct mk_metrics *m)
{
    mk_metric_put(m, &offer_metrics[0], NULL, DRIVER_OF(d)->machine->taken);
}

int offer_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {driver_start, driver_step,
                                                  .metrics = driver_metrics};
    const struct lattice_settings *settings = s->settings;
    const struct offer_content *c = s->content;
    struct offer_driver *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, settings->seat);
    d->machine = lattice_machine_of(s->machine);
    d->base.stage_ms[0] = c->open_ms;
    d->base.stage_ms[1] = c->close_ms;
    d->base.stage_ms[2] = c->done_ms;
    *ret = &d->base.driver;
    return 0;
}
