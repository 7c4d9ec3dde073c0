/* places.c - what is free and what it costs, and the sweeps that compare this with the backends'
 * own lists (shop.h). */
#include "bridge/shop.h"
#include "trouble.h"

#include <string.h>

#define PLACES_RETRY_MS 10000u /* after a sweep that failed */
#define PLACES_DEPOT_OF(s) mk_container_of(s, struct bridge_depot, sweep)

/* --- room ------------------------------------------------------------------------------------- */

static struct bridge_size places_room(const struct bridge_place *p)
{
    const struct bridge_depot *d = p->depot;
    const struct bridge_host *h = d->sweep.site->host;
    const unsigned most =
        h != NULL ? h->ports.v[1] - h->ports.v[0] + 1u : d->sweep.site->account->machines;

    if (d->machines >= most)
        return (struct bridge_size){0};
    if (h == NULL)
        return (struct bridge_size){p->type->millicores, p->type->ram_mib};
    return (struct bridge_size){mk_sub_sat(h->millicores, d->used.millicores),
                                mk_sub_sat(h->ram_mib, d->used.ram_mib)};
}

/* As bridge_place_obstacle(), for a machine that runs that long. */
static const char *places_obstacle(const struct bridge_place *p, uint64_t ms)
{
    const struct bridge_shop *s = p->depot->seller->shop;
    const struct bridge_size room = places_room(p);

    if (bridge_ms(s) < p->depot->sweep.site->closed_until_ms)
        return "closed";
    if (!p->depot->reached)
        return "not reached";
    if (bridge_ms(s) < p->rest_until_ms)
        return "resting";
    if (room.millicores == 0 || room.ram_mib == 0)
        return "full";
    return ms <= bridge_purse_longest_ms(s, p) ? NULL : "capped";
}

const char *bridge_place_obstacle(const struct bridge_place *p)
{
    return places_obstacle(p, COA_HOUR_MS);
}

static bool places_fit(const struct bridge_place *p, const struct bridge_job *j)
{
    const struct bridge_measurements known = p->depot->sweep.site->account->mr_td;
    const uint64_t left_ms = mk_sub_sat(j->grant.valid_to, bridge_module_ms(j->seller->shop));
    const struct bridge_size room = places_room(p);
    bool measured = !j->mrtd.some;

    for (size_t i = 0; i < known.n; i++)
        measured |= memcmp(&known.v[i], &j->mrtd.v, sizeof j->mrtd.v) == 0;
    if (j->assignment.n > 0) /* the guest itself compares its registers */
        measured = p->depot->sweep.site->backend == &bridge_qemu;
    return measured && places_obstacle(p, left_ms) == NULL &&
           room.millicores >= j->order.millicores && room.ram_mib >= j->order.ram_mib;
}

/* The place of that job, or with NULL of the next grant. */
static struct bridge_place *places_next(const struct bridge_seller *seller,
                                        const struct bridge_job *j)
{
    const struct bridge_shop *s = seller->shop;
    struct bridge_offer pair[2]; /* the best so far, and its challenger */
    struct bridge_place *best = NULL;

    for (struct bridge_place *p = s->places; p < s->places + s->n_places; p++) {
        if (p->depot->seller != seller ||
            (j != NULL ? !places_fit(p, j) : bridge_place_obstacle(p) != NULL))
            continue;
        pair[1] = (struct bridge_offer){places_room(p)};
        if (best == NULL || bridge_offer_next(pair, 2, s->fleet.settings.least) == &pair[1]) {
            pair[0] = pair[1];
            best = p;
        }
    }
    return best;
}

bool bridge_places_offer(const struct bridge_seller *seller, struct bridge_offer *ret)
{
    const struct bridge_place *p = places_next(seller, NULL);
    const struct bridge_purse *purse = &seller->shop->purse;

    if (p == NULL || bridge_retiring(seller->shop) ||
        purse->spent.purchases.n == BRIDGE_MACHINES_MAX ||
        seller->n_jobs >= COMPUTE_REPORT_JOBS_MAX - 1)
        return false;
    *ret = (struct bridge_offer){places_room(p), p->rate};
    return true;
}

uint64_t bridge_places_longest_ms(const struct bridge_seller *seller)
{
    const struct bridge_place *p = places_next(seller, NULL);

    return p != NULL ? bridge_purse_longest_ms(seller->shop, p) : UINT64_MAX;
}

void bridge_place_take(struct bridge_job *j, struct bridge_place *p)
{
    if (j->place != NULL) {
        j->place->machines--;
        j->place->depot->machines--;
        j->place->depot->used.millicores -= j->order.millicores;
        j->place->depot->used.ram_mib -= j->order.ram_mib;
    }
    j->place = p;
    if (p != NULL) {
        p->machines++;
        p->depot->machines++;
        p->depot->used.millicores += j->order.millicores;
        p->depot->used.ram_mib += j->order.ram_mib;
    }
}

void bridge_place_choose(struct bridge_job *j)
{
    struct bridge_place *reserved = j->place;

    bridge_place_take(j, NULL);
    bridge_place_take(j, reserved != NULL && places_fit(reserved, j) ? reserved
                                                                     : places_next(j->seller, j));
}

struct bridge_place *bridge_place_find(struct bridge_shop *s, uint32_t site, unsigned type)
{
    for (struct bridge_place *p = s->places; p < s->places + s->n_places; p++)
        if (p->depot->sweep.site->id == site)
            return type < p->depot->sweep.site->account->types.n ? p + type : p;
    return NULL;
}

/* --- prices ----------------------------------------------------------------------------------- */

uint64_t bridge_places_busy_bps(const struct bridge_seller *seller)
{
    const struct bridge_shop *s = seller->shop;
    uint64_t all = 0, sold = 0;

    for (const struct bridge_depot *d = s->depots; d < s->depots + s->fleet.n_sites; d++) {
        const struct bridge_site *site = d->sweep.site;

        if (d->seller == seller && site->host != NULL) {
            all += site->host->millicores;
            sold += d->used.millicores;
        } else if (d->seller == seller) {
            all += (uint64_t)site->account->machines * site->account->types.v[0].millicores;
            sold += (uint64_t)d->machines * site->account->types.v[0].millicores;
        }
    }
    return all > 0 ? sold * COMPUTE_BPS / all : 0;
}

/* A host's `core` is the least that its operator asks, so no margin is added to it. */
static void places_reprice(struct bridge_place *p)
{
    const struct bridge_seller *seller = p->depot->seller;
    const struct bridge_site *site = p->depot->sweep.site;
    const uint64_t cost = p->type != NULL ? compute_units(p->type->hour * 1000, p->type->millicores)
                                          : site->host->core;
    struct bridge_rates rates = site->settings->rates;

    if (p->type == NULL)
        rates.margin_bps = 0;
    p->rate.core_hour_microusd = bridge_price_next(&rates, p->rate.core_hour_microusd, cost,
                                                   bridge_places_busy_bps(seller), seller->lost);
}

/* --- sweeps ----------------------------------------------------------------------------------- */

static bool places_wanted(struct bridge_sweep *sweep, const struct bridge_machine *m,
                          const struct compute_job *grant)
{
    struct bridge_depot *d = PLACES_DEPOT_OF(sweep);
    struct bridge_shop *s = d->seller->shop;
    struct bridge_job *j = NULL;

    mk_list_each_of (struct bridge_job, job, &s->jobs, node) {
        if (strcmp(job->machine.grant, m->grant) == 0)
            j = job;
    }
    if (j == NULL)
        return grant != NULL || s->module_retired;
    if (j->phase == BRIDGE_JOB_WAITING && j->inherited)
        bridge_job_adopt(j, bridge_place_find(s, sweep->site->id, 0), m);
    /* Only beside a machine that ran before the list was made is another one surely spare. */
    if (j->phase != BRIDGE_JOB_RUNNING || j->workload != BRIDGE_RUNNING ||
        j->since_ms >= d->swept_ms)
        return true;
    if (strcmp(j->machine.id, m->id) != 0)
        return false;
    j->seen_ms = bridge_ms(s);
    return true;
}

static void places_swept(struct bridge_sweep *sweep)
{
    struct bridge_depot *d = PLACES_DEPOT_OF(sweep);
    struct bridge_shop *s = d->seller->shop;
    struct bridge_site *site = sweep->site;
    const bool closed = bridge_ms(s) < site->closed_until_ms;

    d->tried = true;
    d->seller->ask_ms = 0;
    d->reached = sweep->judged;
    s->orphans += sweep->ended;
    if (sweep->ended > 0)
        bridge_event(s, "backend", NULL, "%s: orphans ended: %u", site->label, sweep->ended);
    if (!closed && coa_trouble_note(&site->trouble, sweep->why.text)) {
        bridge_event(s, "backend", NULL, "%s: %s", site->label,
                     sweep->why.text[0] != '\0' ? sweep->why.text : "it answers");
    }
    if (!closed && !sweep->judged && d->sweep_ms > bridge_ms(s) + PLACES_RETRY_MS)
        d->sweep_ms = bridge_ms(s) + PLACES_RETRY_MS;
    mk_list_each_of (struct bridge_job, j, &s->jobs, node) {
        /* A machine that the list lacks has lost its tags, or is gone. */
        if (sweep->judged && j->phase == BRIDGE_JOB_RUNNING && j->place->depot == d &&
            j->seen_ms < d->swept_ms)
            j->must_watch = true;
    }
    bridge_wake(s, 0);
}

bool bridge_places_searched(const struct bridge_seller *seller)
{
    const struct bridge_shop *s = seller->shop;

    for (const struct bridge_depot *d = s->depots; d < s->depots + s->fleet.n_sites; d++)
        if (d->seller == seller && !d->tried)
            return false;
    return true;
}

bool bridge_places_interrupted(const struct bridge_seller *seller)
{
    const struct bridge_shop *s = seller->shop;

    for (const struct bridge_depot *d = s->depots; d < s->depots + s->fleet.n_sites; d++)
        if (d->seller == seller && d->sweep.site->host == NULL && !d->reached &&
            bridge_ms(s) >= d->sweep.site->closed_until_ms)
            return true;
    return false;
}

void bridge_places_turn(struct bridge_shop *s)
{
    const uint64_t now = bridge_ms(s);

    for (struct bridge_depot *d = s->depots; d < s->depots + s->fleet.n_sites; d++) {
        if (d->seller->reported && !d->sweep.busy && now >= d->sweep_ms) {
            d->swept_ms = now;
            d->sweep_ms = now + s->fleet.settings.sweep_every_ms;
            bridge_sweep_start(&d->sweep, &s->fleet);
        }
    }
    if (now < s->price_ms)
        return;
    s->price_ms = now + s->fleet.settings.price_every_ms;
    for (size_t i = 0; i < s->n_places; i++)
        places_reprice(&s->places[i]);
    for (size_t i = 0; i < s->content.stalls.n; i++)
        s->sellers[i].lost = false;
}

void bridge_places_open(struct bridge_shop *s)
{
    const size_t n = s->fleet.n_sites;
    size_t most = n + 1;

    s->depots = mk_arena_take(&s->arena, (n + 1) * sizeof *s->depots);
    for (size_t i = 0; i < n; i++)
        most += s->fleet.sites[i].account->types.n;
    s->places = mk_arena_take(&s->arena, most * sizeof *s->places);
    for (size_t i = 0; i < n; i++) {
        struct bridge_site *site = &s->fleet.sites[i];
        struct bridge_depot *d = &s->depots[i];
        const struct mk_str kind = site->account->kind;

        d->seller =
            &s->sellers[bridge_stall_of(&s->content, &site->stall.provider) - s->content.stalls.v];
        d->sweep = (struct bridge_sweep){site, d->seller->client, places_wanted, places_swept};
        if (site->host != NULL)
            s->places[s->n_places++] = (struct bridge_place){d, NULL, {kind, 0, site->host->gib}};
        for (size_t k = 0; k < site->account->types.n; k++)
            s->places[s->n_places++] = (struct bridge_place){d, &site->account->types.v[k], {kind}};
    }
}
