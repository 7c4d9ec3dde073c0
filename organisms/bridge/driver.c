/* driver.c - opens the shop while this member leads, and runs its turns (shop.h). */
#include "bridge/shop.h"
#include "sources/json.h"

#include <mosaik/files.h>
#include <mosaik/member.h>

#include <stdio.h>
#include <string.h>

#define DRIVER_OF(p, member) mk_container_of(p, struct bridge_shop, member)
#define DRIVER_TURN_MS 500u
#define DRIVER_RELOAD_MS 5000u
#define DRIVER_CLOCK_MS 15000u /* this machine's clock is believed this close to the module's */

uint64_t bridge_ms(const struct bridge_shop *s)
{
    return bridge_fleet_ms(&s->fleet);
}

uint64_t bridge_module_ms(const struct bridge_shop *s)
{
    const uint64_t theirs = s->module_ms + (bridge_ms(s) - s->module_at_ms),
                   ours = mk_wall_ms(s->fleet.loop);

    return ours > theirs && ours < theirs + DRIVER_CLOCK_MS ? ours : theirs;
}

void bridge_wake(struct bridge_shop *s, uint64_t in_ms)
{
    if (bridge_ms(s) + in_ms >= s->turn_ms)
        return;
    s->turn_ms = bridge_ms(s) + in_ms;
    mk_timer_start(s->fleet.loop, &s->timer, s->turn_ms * MK_MS);
}

bool bridge_retiring(const struct bridge_shop *s)
{
    return bridge_machine_closed(s->start.machine) || mk_host_marker(s->host).n > 0;
}

bool bridge_stands_back(const struct bridge_shop *s)
{
    return bridge_ms(s) < s->twin_until_ms;
}

void bridge_event(struct bridge_shop *s, const char *kind, const struct bridge_job *job,
                  const char *fmt, ...)
{
    char text[MK_FAULT_MAX];
    va_list arguments;

    va_start(arguments, fmt);
    vsnprintf(text, sizeof text, fmt, arguments);
    va_end(arguments);
    bridge_dashboard_send(s, kind, text);
    if (job != NULL)
        mk_host_log(s->host, "grant %.16s: %s", job->machine.grant, text);
    else
        mk_host_log(s->host, "%s", text);
}

/* --- following the module --------------------------------------------------------------------- */

static void driver_cleared(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct bridge_shop *s = mk_feed_owner(f);
    struct compute_clearing c;
    bool ours = false;

    (void)index;
    if (mk_decode(&c, &compute_clearing_type, item, NULL, NULL) != 0)
        return;
    for (size_t i = 0; i < s->content.stalls.n; i++) {
        if (memcmp(&c.winning_provider, &s->sellers[i].keys.provider, sizeof c.winning_provider) ==
            0) {
            s->sellers[i].ask_ms = 0;
            ours = true;
        }
    }
    for (size_t i = 0; !ours && i < s->content.stalls.n; i++)
        s->sellers[i].lost |= mk_str_eq(c.region, s->sellers[i].stall->region) &&
                              c.tdx_required == s->sellers[i].stall->tdx;
    bridge_wake(s, 0);
}

static void driver_clearings_ended(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    struct bridge_shop *s = mk_feed_owner(f);

    (void)fault; /* the sellers' queries meet the same trouble, and report it */
    s->module_retired |= status == MK_ERETIRED;
    s->clearings = NULL;
    mk_feed_close(f);
}

static void driver_map_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    (void)status;
    (void)fault;
    *(struct mk_map **)mk_map_owner(m) = NULL;
    mk_map_close(m);
}

static void driver_follow(struct bridge_shop *s)
{
    static const struct mk_feed_cbs feed = {.item = driver_cleared,
                                            .ended = driver_clearings_ended};
    static const struct mk_map_cbs map = {.ended = driver_map_ended};

    for (size_t i = 0; i < BRIDGE_MAPS; i++)
        if (s->maps[i] == NULL)
            mk_map_open(s->module, &s->maps[i], &compute_surfaces[i], &map, &s->maps[i]);
    for (size_t i = 0; i < s->content.stalls.n && s->attestations == NULL; i++)
        if (s->content.stalls.v[i].tdx)
            mk_map_open(s->module, &s->attestations, &compute_all_surfaces[COMPUTE_ATTESTATIONS],
                        &map, &s->attestations);
    if (s->clearings == NULL)
        mk_feed_open(s->module, &s->clearings, &compute_surfaces[COMPUTE_CLEARINGS],
                     &(struct mk_feed_options){MK_FEED_NEWEST}, &feed, s);
}

/* --- turns ------------------------------------------------------------------------------------ */

/* Forgets all that the next opening finds again. Machines run on. */
static void driver_put_down(struct bridge_shop *s)
{
    mk_list_each_of (struct bridge_job, j, &s->jobs, node)
        bridge_job_free(j);
    bridge_inbox_close(s);
    compute_payee_reset(s->payee);
    for (size_t i = 0; s->depots != NULL && i < s->fleet.n_sites; i++) {
        bridge_sweep_stop(&s->depots[i].sweep);
        s->depots[i].tried = false;
        s->depots[i].sweep_ms = 0;
    }
    for (size_t i = 0; i < s->content.stalls.n; i++)
        s->sellers[i].reported = false;
}

static void driver_set_open(struct bridge_shop *s, bool open)
{
    driver_put_down(s);
    s->open = open;
    s->purse.current = false;
    s->opened_ms = bridge_ms(s);
    for (size_t i = 0; i < s->content.stalls.n; i++) {
        compute_call_cancel(&s->sellers[i].call);
        s->sellers[i].dated = 0;
        s->sellers[i].idle_ms = s->opened_ms;
    }
}

/* After its own marker or the module's, the bridge only finishes what it has: its cards may be a
 * successor's by then. */
static bool driver_has_work(const struct bridge_shop *s)
{
    bool unfinished = !mk_list_empty(&s->jobs);

    if (!mk_host_founded(s->host) || !mk_host_leads(s->host))
        return false;
    for (size_t i = 0; i < s->content.stalls.n; i++)
        unfinished |= s->sellers[i].registered && !s->module_retired;
    unfinished |= compute_payee_busy(s->payee) && !s->module_retired;
    return (mk_host_marker(s->host).n == 0 && !s->module_retired) || (s->open && unfinished);
}

static void driver_serve(struct bridge_shop *s)
{
    if (bridge_ms(s) >= s->reload_ms) {
        s->reload_ms = bridge_ms(s) + DRIVER_RELOAD_MS;
        bridge_fleet_reload(&s->fleet);
        driver_follow(s);
    }
    if (bridge_stands_back(s))
        driver_put_down(s);
    if (!s->module_retired) /* a successor's machines would look like orphans */
        bridge_places_turn(s);
    bridge_inbox_turn(s);
    bridge_standing_turn(s);
    if (!bridge_stands_back(s))
        compute_payee_turn(s->payee, s->maps[COMPUTE_REQUESTS], s->maps[COMPUTE_GRANTS]);
    mk_list_each_of (struct bridge_job, j, &s->jobs, node)
        bridge_job_turn(j);
    for (size_t i = 0; i < s->content.stalls.n; i++)
        bridge_seller_turn(&s->sellers[i]);
}

static void driver_turn(struct mk_timer *t)
{
    struct bridge_shop *s = DRIVER_OF(t, timer);

    s->turn_ms = UINT64_MAX;
    if (driver_has_work(s) != s->open || !s->purse.current)
        driver_set_open(s, driver_has_work(s));
    bridge_purse_turn(s);
    if (s->open)
        bridge_wake(s, DRIVER_TURN_MS);
    if (s->purse.current)
        driver_serve(s);
}

static void driver_changed(struct mk_driver *d)
{
    bridge_wake(DRIVER_OF(d, driver), 0);
}

static void driver_warn(struct bridge_fleet *f, const struct bridge_site *site, const char *text)
{
    struct bridge_shop *s = DRIVER_OF(f, fleet);
    struct bridge_depot *d = &s->depots[site - f->sites];

    if (!d->reached && !d->sweep.busy &&
        site->closed_until_ms == 0) /* a new login deserves a try */
        d->sweep_ms = 0;
    bridge_event(s, "backend", NULL, "%s: %s", site->label, text);
}

/* --- life cycle ------------------------------------------------------------------------------- */

static int driver_bind(struct bridge_shop *s, struct mk_fault *reterr)
{
    struct mk_network *network = mk_host_network(s->host);
    struct mk_reference module;
    int rv = bridge_module_reference(&module, &s->content, s->start.coalition, &s->arena, reterr);

    if (rv == 0)
        rv = mk_bond_open(network, &s->module, &module, reterr);
    if (rv == 0 && s->content.shuffle.some)
        rv = lattice_source_bond(network, &s->inbox.shuffle, &s->content.shuffle.v, "zipnet",
                                 reterr);
    return rv;
}

static int driver_open_stalls(struct bridge_shop *s, struct mk_fault *reterr)
{
    for (size_t i = 0; i < s->content.stalls.n; i++) {
        struct bridge_seller *seller = &s->sellers[i];

        *seller =
            (struct bridge_seller){s, &s->content.stalls.v[i],
                                   .client = {s->fleet.loop, s->module, &seller->keys.operator_}};
        bridge_keys_of(&seller->keys, &s->fleet.secret, seller->stall);
        if (!mk_id_eq(&seller->keys.provider, &seller->stall->provider))
            return mk_fault(reterr, MK_EINVALID, "the listing %.*s was made with another `secret`",
                            BRIDGE_TEXT(seller->stall->region));
    }
    for (size_t i = 0; i < s->fleet.n_sites; i++)
        if (bridge_site_check(&s->fleet.sites[i], &s->content, reterr) != 0)
            return MK_EINVALID;
    bridge_places_open(s);
    return 0;
}

/* The page gets no single amount, which the chain would tie to a payer. */
static void driver_rail_said(void *owner, const char *event, const struct mk_id *grant,
                             const char *text)
{
    struct bridge_shop *s = owner;

    if (grant != NULL)
        mk_host_log(s->host, "grant %.16s: %s %s", MK_HEX(grant), event, text);
    else
        mk_host_log(s->host, "%s", text);
}

static int driver_open_rail(struct bridge_shop *s, struct mk_fault *reterr)
{
    const struct compute_payee_options o = {
        mk_files_join(&s->arena, s->start.folder, s->fleet.settings.rail.v),
        {s->fleet.loop, s->module},
        driver_rail_said,
        s};
    const int rv = compute_payee_open(&s->payee, &o, reterr);

    for (size_t i = 0; rv == 0 && i < s->content.stalls.n; i++)
        compute_payee_add(s->payee, &s->sellers[i].keys.operator_.peer);
    return rv;
}

static int driver_start(struct mk_driver *d, struct mk_host *h, struct mk_fault *reterr)
{
    struct bridge_shop *s = DRIVER_OF(d, driver);
    int rv =
        bridge_fleet_open(&s->fleet, mk_host_loop(h), s->start.settings, s->start.folder, reterr);

    s->host = h;
    s->fleet.warn = driver_warn;
    if (rv == 0)
        rv = driver_bind(s, reterr);
    if (rv == 0)
        rv = driver_open_stalls(s, reterr);
    if (rv == 0 && s->fleet.settings.rail.some)
        rv = driver_open_rail(s, reterr);
    if (rv == 0)
        rv = bridge_standing_open(s, reterr);
    if (rv == 0 && s->fleet.settings.dashboard.some)
        rv = bridge_dashboard_open(s, reterr);
    if (rv == 0)
        bridge_wake(s, 0);
    return rv;
}

static void driver_stop(struct mk_driver *d)
{
    struct bridge_shop *s = DRIVER_OF(d, driver);

    driver_put_down(s);
    mk_timer_stop(&s->timer);
    bridge_dashboard_close(s);
    bridge_standing_close(s);
    compute_payee_close(s->payee);
    for (size_t i = 0; i < s->content.stalls.n; i++) {
        compute_call_cancel(&s->sellers[i].call);
        mk_buf_done(&s->sellers[i].quote);
        bridge_attest_done(&s->sellers[i].attestor);
        mk_wipe(&s->sellers[i].keys, sizeof s->sellers[i].keys);
    }
    for (size_t i = 0; i < BRIDGE_MAPS; i++)
        mk_map_close(s->maps[i]);
    mk_map_close(s->attestations);
    mk_feed_close(s->clearings);
    mk_bond_close(s->inbox.shuffle);
    mk_bond_close(s->module);
    bridge_fleet_done(&s->fleet);
    mk_arena_done(&s->arena);
    mk_free(s);
}

static void driver_status(const struct mk_driver *d, struct mk_buf *json)
{
    struct mk_buf object = {0};

    web_put(&object, bridge_report(DRIVER_OF(d, driver)));
    mk_buf_put(json, object.p + 1, object.n - 2); /* without its braces */
    mk_buf_done(&object);
}

int bridge_driver_new(struct mk_driver **ret, const struct coa_start *start,
                      struct mk_fault *reterr)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = driver_status,
                                             .metrics = bridge_report_metrics,
                                             .caps = bridge_report_caps,
                                             .stop = driver_stop};
    const struct bridge_settings *settings = start->settings;
    struct bridge_shop *s;

    (void)reterr;
    *ret = NULL;
    if (!start->member || !settings->secret.some)
        return 0;
    s = mk_alloc(sizeof *s);
    s->driver.ops = &ops;
    s->start = *start;
    s->timer.cb = driver_turn;
    s->turn_ms = UINT64_MAX;
    mk_list_init(&s->jobs);
    mk_list_init(&s->inbox.early);
    mk_datum_copy(&s->content, &bridge_content_type, start->content, &s->arena);
    s->sellers = mk_arena_take(&s->arena, s->content.stalls.n * sizeof *s->sellers);
    *ret = &s->driver;
    return 0;
}
