/* driver.c - offers each recent candidate to each endpoint, and proposes the answers. */
#include "relay/driver.h"

#include <mosaik/files.h>

#include <mosaik/text.h>

#define DRIVER_OF(d) mk_container_of(d, struct relay_driver, base)

/** Should this member say now that the slot's block was taken? */
static bool driver_may_accept(struct relay_driver *d, uint64_t slot)
{
    const struct lattice_backlog *slots = &d->machine->slots;

    return coa_table_find(&slots->open, &slot) != NULL &&
           !lattice_has_voted(&slots->votes, slot, mk_host_peer(d->base.host)) &&
           lattice_due(&d->base, &d->recent[slot % RELAY_RECENT].acceptance, slot, 0);
}

static void driver_offer(struct relay_driver *d, const struct lattice_item *item)
{
    const struct relay_command take = {relay_command_Take, .u.take = {item->exhibit.pointer}};
    const struct lattice_item *block = lattice_input_find(d->blocks, item->slot);
    const struct lattice_backlog *slots = &d->machine->slots;
    const bool open = coa_table_find(&slots->open, &item->slot) != NULL;
    struct relay_slot *s = &d->recent[item->slot % RELAY_RECENT];

    if (block == NULL || (!open && !lattice_backlog_is_new(slots, item->slot)))
        return;
    if (!open && lattice_take_due(&d->base, item) && lattice_due(&d->base, &s->take, item->slot, 0))
        lattice_propose(&d->base, &s->take, &take, &item->exhibit, 1);
    if (relay_builder_proposal(d, item->slot) != NULL && driver_may_accept(d, item->slot))
        lattice_propose_signed(&d->base, &s->acceptance, &relay_proposal_type, &s->proposal);
    for (size_t i = 0; i < d->n_endpoints; i++) {
        const struct relay_command *acceptance =
            relay_exchange_step(d, &s->exchanges[i], &d->endpoints[i], item, block->value);

        if (acceptance != NULL && driver_may_accept(d, item->slot))
            lattice_propose(&d->base, &s->acceptance, acceptance, NULL, 0);
    }
}

static void driver_step(struct lattice_driver *base)
{
    struct relay_driver *d = DRIVER_OF(base);
    const struct lattice_item *item = NULL;

    relay_beacon_step(&d->beacon);
    while ((item = lattice_input_next(d->candidates, item)) != NULL) {
        if (lattice_input_newest(d->candidates)->slot - item->slot < RELAY_RECENT)
            driver_offer(d, item);
    }
}

/* --- life cycle ------------------------------------------------------------------------------- */

static int driver_start(struct lattice_driver *base, struct mk_fault *reterr)
{
    struct relay_driver *d = DRIVER_OF(base);
    struct evm_account file = {0};
    int rv = 0;

    if (d->n_endpoints == 0 && d->beacon.url == NULL)
        mk_host_log(base->host, "without the setting `endpoints`, it offers blocks to nobody");
    if (d->machine->content.policy.tag != relay_policy_MevBoost)
        return d->builder.address == NULL && d->beacon.url == NULL
                   ? 0
                   : mk_fault(reterr, MK_EINVALID,
                              "`listen` and `beacon_url` need the policy mev-boost");
    if (d->bls_path == NULL) {
        mk_host_secret(base->host, "relay.bls", 0, file.key);
        mk_scalar_reduce(&mk_bls_g1, &d->bls, MK_BYTES(file.key, sizeof file.key));
    } else {
        /* The file has the form of an account's, and every BLS key is a valid one of those. */
        rv = evm_account_load(base->loop, &file, d->bls_path, reterr);
        if (rv == 0 && mk_scalar_decode(&mk_bls_g1, &d->bls, file.key) != 0)
            rv = mk_fault(reterr, MK_EINVALID, "%s: too large for a BLS key", d->bls_path);
    }
    mk_wipe(&file, sizeof file);
    return rv == 0 && d->builder.address != NULL ? relay_builder_start(d, reterr) : rv;
}

static void driver_stop(struct lattice_driver *base)
{
    struct relay_driver *d = DRIVER_OF(base);

    for (size_t i = 0; i < RELAY_RECENT; i++) {
        for (size_t k = 0; k < d->n_endpoints; k++)
            mk_http_cancel(&d->recent[i].exchanges[k].call);
    }
    relay_builder_stop(&d->builder);
    relay_beacon_stop(&d->beacon);
    mk_wipe(&d->bls, sizeof d->bls);
}

const struct mk_metric relay_metrics[] = {
    {"relay_sent_total", "endpoint status", "Blocks that were posted, by the class of the answer.",
     true},
    {0},
};

static void driver_metrics(const struct lattice_driver *base, struct mk_metrics *m)
{
    static const char *const classes[RELAY_STATUS_CLASSES] = {"none", "1xx", "2xx",
                                                              "3xx",  "4xx", "5xx"};
    const struct relay_driver *d = DRIVER_OF(base);

    for (const struct relay_endpoint *e = d->endpoints; e < d->endpoints + d->n_endpoints; e++) {
        for (size_t k = 0; k < RELAY_STATUS_CLASSES; k++)
            mk_metric_put(m, &relay_metrics[0], (const char *[]){e->name, classes[k]}, e->sent[k]);
    }
}

int relay_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {driver_start, driver_step, driver_stop,
                                                  driver_metrics};
    const struct relay_settings *settings = s->settings;
    const struct relay_content *c = s->content;
    struct relay_driver *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, MK_STR(""));
    d->machine = lattice_machine_of(s->machine);
    d->candidates = lattice_follow(&d->base, &c->atelier, &atelier_evidence, RELAY_RECENT);
    d->blocks = lattice_follow(&d->base, &c->atelier, &atelier_block_evidence, RELAY_RECENT);
    d->fee_recipient = settings->fee_recipient;
    d->n_endpoints = settings->endpoints.n;
    for (size_t i = 0; i < d->n_endpoints; i++) {
        d->endpoints[i].url = mk_arena_str(&d->base.arena, settings->endpoints.v[i]).p;
        d->endpoints[i].name = mk_arena_printf(&d->base.arena, "%zu", i + 1);
    }
    for (size_t i = 0; i < RELAY_RECENT; i++)
        d->recent[i].exchanges =
            mk_arena_take(&d->base.arena, d->n_endpoints * sizeof(struct relay_exchange));
    d->beacon.driver = &d->base;
    if (settings->beacon_url.n > 0)
        d->beacon.url = mk_arena_str(&d->base.arena, settings->beacon_url).p;
    if (settings->listen.n > 0)
        d->builder.address = mk_arena_str(&d->base.arena, settings->listen).p;
    if (settings->bls.n > 0)
        d->bls_path = mk_files_join(&d->base.arena, s->folder, settings->bls);
    *ret = &d->base.driver;
    return 0;
}
