/* driver.c - adds this seat's shares of the prices, and then of the winning bundle. It
 * also brings the routers' routes and the pools with shuffled bids into the log. */
#include "offer/internal.h"
#include "unseal/unseal.h"

#define POOLS_KEPT 2u

struct offer_driver {
    struct lattice_opener opener;
    struct {
        struct lattice_input *items;
        struct lattice_proposal take;
    } routers[OFFER_ROUTERS_MAX];
    struct lattice_input *pools;
    struct lattice_proposal take_pool;
    uint64_t examined_slot; /* whose pool was searched for bids, which is slow */
    bool has_bid;
};

static void driver_take_route(struct offer_driver *d, const struct offer *m, size_t router)
{
    struct lattice_driver *base = &d->opener.base;
    const struct lattice_item *item = NULL;

    while ((item = lattice_input_next(d->routers[router].items, item)) != NULL) {
        if (item->slot == m->base.slot && offer_route_is_ours(m, item->value))
            break;
    }
    if (item != NULL && lattice_take_due(base, item) &&
        lattice_due(base, &d->routers[router].take, item->slot, 0))
        lattice_propose_value(base, &d->routers[router].take, &offer_route_type,
                              &(struct offer_route){item->exhibit});
}

static void driver_take_pool(struct offer_driver *d, const struct offer *m)
{
    struct lattice_driver *base = &d->opener.base;
    const struct lattice_item *item = lattice_input_find(d->pools, m->base.slot);

    if (item == NULL)
        return;
    if (d->examined_slot != item->slot) {
        d->examined_slot = item->slot;
        d->has_bid = offer_pool_has_bid(m, item->value);
    }
    if (d->has_bid && lattice_take_due(base, item) &&
        lattice_due(base, &d->take_pool, item->slot, 0))
        lattice_propose_value(base, &d->take_pool, &offer_route_type,
                              &(struct offer_route){item->exhibit});
}

static void driver_step(struct lattice_driver *base)
{
    const struct offer *m = mk_container_of(base->machine, struct offer, base);

    lattice_opener_step(base);
    if (offer_pool_is_wanted(m))
        driver_take_pool(mk_container_of(base, struct offer_driver, opener.base), m);
    for (size_t i = 0; i < m->content.routers.n; i++) {
        if (offer_routes_wanted(m, &m->content.routers.v[i].stable_id))
            driver_take_route(mk_container_of(base, struct offer_driver, opener.base), m, i);
    }
}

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
    static const struct lattice_driver_ops ops = {lattice_opener_start, driver_step,
                                                  .metrics = driver_metrics};
    const struct lattice_settings *settings = s->settings;
    const struct offer_content *c = s->content;
    const struct offer *m = lattice_machine_of(s->machine);
    struct offer_driver *d;
    struct lattice_driver *base;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, settings->seat);
    d->opener.opening = &m->opening;
    base = &d->opener.base;
    base->stage_ms[0] = c->open_ms;
    base->stage_ms[1] = c->close_ms;
    base->stage_ms[2] = c->done_ms;
    for (size_t i = 0; i < c->routers.n; i++) {
        const struct lattice_source router = {c->routers.v[i].stable_id, MK_ZERO_ID,
                                              c->routers.v[i].operator};

        d->routers[i].items =
            lattice_follow(base, &router, &lattice_route_evidence, LATTICE_ROUTES_KEPT);
    }
    if (c->unseal.some)
        d->pools = lattice_follow(base, &c->unseal.v, &unseal_evidence, POOLS_KEPT);
    *ret = &base->driver;
    return 0;
}
