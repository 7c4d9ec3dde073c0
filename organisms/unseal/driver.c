/* driver.c - brings zipnet's newest broadcast into the log, and adds this seat's shares. */
#include "unseal/internal.h"

struct unseal_driver {
    struct lattice_opener opener;
    const struct unseal *machine;
    struct lattice_input *broadcasts;
    struct lattice_proposal take;
};
#define DRIVER_OF(d) mk_container_of(d, struct unseal_driver, opener.base)

static void driver_step(struct lattice_driver *base)
{
    struct unseal_driver *d = DRIVER_OF(base);
    const struct lattice_item *item = lattice_input_newest(d->broadcasts);

    lattice_opener_step(base);
    if (item != NULL && item->slot > base->machine->slot && lattice_take_due(base, item) &&
        lattice_due(base, &d->take, item->slot, 0)) {
        const struct unseal_command c = {unseal_command_Take, .u.take = {item->exhibit.pointer}};

        lattice_propose(base, &d->take, &c, &item->exhibit, 1);
    }
}

const struct mk_metric unseal_metrics[] = {
    {"unseal_void_total", NULL, "Messages that were no order of their slot, or repeated one.",
     true},
    {0},
};

static void driver_metrics(const struct lattice_driver *d, struct mk_metrics *m)
{
    mk_metric_put(m, &unseal_metrics[0], NULL, DRIVER_OF(d)->machine->voided);
}

int unseal_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {lattice_opener_start, driver_step,
                                                  .metrics = driver_metrics};
    const struct lattice_settings *settings = s->settings;
    const struct unseal_content *c = s->content;
    struct unseal_driver *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, settings->seat);
    d->machine = lattice_machine_of(s->machine);
    d->opener.opening = &d->machine->opening;
    d->broadcasts = lattice_follow(&d->opener.base, &c->zipnet, &zipnet_evidence, 1);
    d->opener.base.stage_ms[0] = c->done_ms;
    *ret = &d->opener.base.driver;
    return 0;
}
