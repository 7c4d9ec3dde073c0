/* driver.c - brings the pool and the outcome into the log, and says what this member's node makes
 * of the list. While there is no majority it builds again, since its node may have been behind. */
#include "atelier/executor.h"
#include "atelier/internal.h"

#include <internal/findings.h>
#include <mosaik/address.h>
#include <mosaik/files.h>
#include <mosaik/http_guard.h>

#include <inttypes.h>

#define RETRY_MS 150u

struct driver_input {
    struct lattice_input *items;
    struct lattice_proposal take;
};
struct atelier_driver {
    struct lattice_driver base;
    const struct atelier *machine;
    struct driver_input pools, outcomes, legs;
    struct lattice_proposal built;
    struct atelier_executor executor;
    struct atelier_beacon beacon;
    const char *account_path;
    uint64_t retry_ms, logged_slot, counted_slot;
    uint64_t left_out[ATELIER_WHYS];
};
#define DRIVER_OF(d) mk_container_of(d, struct atelier_driver, base)

static void driver_take(struct lattice_driver *d, struct driver_input *in, bool wanted_now)
{
    const struct lattice_item *item = lattice_input_newest(in->items);

    if (item != NULL && !lattice_is_over(d->machine, item->slot) &&
        (wanted_now || item->slot > d->machine->slot) && lattice_take_due(d, item) &&
        lattice_due(d, &in->take, item->slot, 0))
        lattice_propose(
            d, &in->take,
            &(struct atelier_command){atelier_command_Take, .u.take = {item->exhibit.pointer}},
            &item->exhibit, 1);
}

static void driver_ran(struct atelier_executor *x, const struct mk_fault *fault)
{
    struct atelier_driver *d = mk_container_of(x, struct atelier_driver, executor);
    const uint64_t slot = x->run.built.slot;

    lattice_wake(&d->base);
    if (!x->run.list.fixed)
        return;
    if (fault != NULL) {
        if (d->logged_slot != slot)
            mk_host_log(d->base.host, "slot %" PRIu64 ": cannot build: %s", slot, fault->text);
        d->logged_slot = slot;
        d->retry_ms = mk_host_time_ms(d->base.host) + RETRY_MS;
        return;
    }
    for (unsigned why = 0; why < ATELIER_WHYS && d->counted_slot != slot; why++)
        d->left_out[why] += x->run.left_out[why];
    d->counted_slot = slot;
    lattice_propose_signed(&d->base, &d->built, &atelier_built_type, &x->run.built);
}

static void driver_step(struct lattice_driver *base)
{
    struct atelier_driver *d = DRIVER_OF(base);
    const struct atelier_list l = atelier_list_of(d->machine);
    struct atelier_executor *x = &d->executor;

    driver_take(base, &d->pools, !l.fixed && !l.pool.some);
    driver_take(base, &d->outcomes, !l.fixed && !l.outcome.some);
    if (d->legs.items != NULL && lattice_is_revised(base->machine))
        driver_take(base, &d->legs, !l.fixed && atelier_wants_legs(d->machine));
    if (base->machine->over || x->run.list.slot != l.slot)
        atelier_executor_stop(x);
    if (x->running || atelier_list_len(&l) == 0 ||
        (x->beacon != NULL && !lattice_is_revised(base->machine)))
        return;
    /* Before the list is fixed, one run fetches the accounts ahead of time. */
    if (l.fixed ? lattice_reached(base, d->retry_ms) && lattice_due(base, &d->built, l.slot, 0)
                : x->run.list.slot != l.slot)
        atelier_executor_start(x, &l);
}

static void driver_health_without_chain(const struct mk_driver *driver, struct mk_findings *f)
{
    mk_findings_add(f, MK_SEVERITY_PROBLEM, "no-chain",
                    "each owner sets `rpc_url` in atelier's settings, and restarts the node",
                    "its blocks fit no chain, since no node of one checks them");
    lattice_health(driver, f);
}

static bool driver_is_trial(struct lattice_driver *base)
{
    return mk_http_is_loopback(mk_network_address(mk_host_network(base->host), &base->arena));
}

static int driver_start(struct lattice_driver *base, struct mk_fault *reterr)
{
    struct atelier_driver *d = DRIVER_OF(base);
    struct atelier_executor *x = &d->executor;
    int rv;

    x->loop = base->loop;
    if (x->rpc_url == NULL && !driver_is_trial(base))
        mk_host_report_health(base->host, driver_health_without_chain);
    if (x->beacon != NULL) {
        if (x->rpc_url == NULL)
            return mk_fault(reterr, MK_EINVALID, "`beacon_url` needs the setting rpc_url");
        d->beacon.loop = base->loop;
        d->beacon.slot_ms = base->clock.slot_ms;
        atelier_beacon_start(&d->beacon);
    }
    if (!x->content->payer)
        return 0;
    if (x->rpc_url == NULL || x->relay_url == NULL || d->account_path == NULL)
        return mk_fault(reterr, MK_EINVALID,
                        "`payer` needs the settings rpc_url, relay_url and account");
    rv = evm_account_load(base->loop, &x->payer, d->account_path, reterr);
    if (rv == 0 && !evm_address_eq(&x->payer.address, &x->content->fee_recipient))
        rv = mk_fault(reterr, MK_EINVALID, "%s is not the key of fee_recipient", d->account_path);
    return rv;
}

static void driver_stop(struct lattice_driver *base)
{
    struct atelier_executor *x = &DRIVER_OF(base)->executor;

    atelier_executor_stop(x);
    atelier_beacon_stop(&DRIVER_OF(base)->beacon);
    mk_wipe(&x->payer, sizeof x->payer);
}

const struct mk_metric atelier_metrics[] = {
    {"atelier_left_out_total", "why", "Transactions that this member left out of a block.", true},
    {"atelier_disagreed_total", NULL, "Built commands that differed from another member's.", true},
    {0},
};

static void driver_metrics(const struct lattice_driver *base, struct mk_metrics *m)
{
    const struct atelier_driver *d = DRIVER_OF(base);

    mk_metric_put(m, &atelier_metrics[0], (const char *[]){"invalid"}, d->machine->invalid);
    for (unsigned why = atelier_why_kept + 1; why < ATELIER_WHYS; why++)
        mk_metric_put(m, &atelier_metrics[0], &atelier_why_type.fields[why].name, d->left_out[why]);
    mk_metric_put(m, &atelier_metrics[1], NULL, d->machine->disagreed);
}

int atelier_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    static const struct lattice_driver_ops ops = {driver_start, driver_step, driver_stop,
                                                  driver_metrics};
    const struct atelier_settings *settings = s->settings;
    const struct atelier_content *c = s->content;
    struct atelier_driver *d;

    (void)reterr;
    if (!s->member)
        return 0;
    d = lattice_driver_new(sizeof *d, &ops, s, &c->clock, MK_STR(""));
    d->machine = lattice_machine_of(s->machine);
    d->base.stage_ms[0] = c->inputs_ms;
    d->base.stage_ms[1] = c->done_ms;
    d->pools.items = lattice_follow(&d->base, &c->unseal, &unseal_evidence, 1);
    d->outcomes.items = lattice_follow(&d->base, &c->offer, &offer_evidence, 1);
    if (c->routed)
        d->legs.items = lattice_follow(&d->base, &c->offer, &offer_routed_evidence, 1);
    d->executor = (struct atelier_executor){driver_ran, .content = &d->machine->content};
    if (settings->rpc_url.n > 0)
        d->executor.rpc_url = mk_arena_str(&d->base.arena, settings->rpc_url).p;
    if (settings->relay_url.n > 0)
        d->executor.relay_url = mk_arena_str(&d->base.arena, settings->relay_url).p;
    if (settings->beacon_url.n > 0) {
        d->beacon.url = mk_arena_str(&d->base.arena, settings->beacon_url).p;
        d->executor.beacon = &d->beacon;
    }
    if (settings->account.n > 0)
        d->account_path = mk_files_join(&d->base.arena, s->folder, settings->account);
    *ret = &d->base.driver;
    return 0;
}
