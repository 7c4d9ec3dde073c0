/* report.c - the shop in sums, for `status`, the page and the metrics. Nothing here names a
 * requester, key, address, image or grant. */
#include "bridge/shop.h"

#include <mosaik/audience.h>
#include <mosaik/member.h>

#include <stdio.h>
#include <string.h>

enum {
    REPORT_GRANTS,
    REPORT_REFUSED,
    REPORT_CALLS,
    REPORT_BOOT,
    REPORT_MACHINES,
    REPORT_SPENT,
    REPORT_PRICE,
    REPORT_ORPHANS
};
const struct mk_metric bridge_metrics[] = {
    {"bridge_grants", "state", "Grants in each state.", false},
    {"bridge_refused_total", "rule", "Access requests that were dropped.", true},
    {"bridge_calls_total", "backend then", "Calls, by what followed from the answer.", true},
    {"bridge_boot_seconds", "backend", "Time from asking for a machine to its workload.", false},
    {"bridge_machines", "backend", "Machines that run or are reserved.", false},
    {"bridge_spent_microusd", "period", "What machines were bought for.", false},
    {"bridge_price_microusd", "region tdx", "The price of a core-hour on a listing's card.", false},
    {"bridge_orphans_total", NULL, "Machines without a grant that were ended.", true},
    {0},
};

static void report_number(json_t *object, const char *key, uint64_t value)
{
    json_object_set_new(object, key,
                        json_integer(value < INT64_MAX ? (json_int_t)value : INT64_MAX));
}

static uint64_t report_jobs(const struct bridge_shop *s, enum bridge_phase phase)
{
    uint64_t n = 0;

    mk_list_each_of (struct bridge_job, j, &s->jobs, node)
        n += j->phase == phase;
    return n;
}

static size_t report_places_in(const struct bridge_shop *s, const char *state)
{
    size_t n = 0;

    for (size_t i = 0; i < s->n_places; i++) {
        const char *obstacle = bridge_place_obstacle(&s->places[i]);

        n += strcmp(obstacle != NULL ? obstacle : "open", state) == 0;
    }
    return n;
}

/* Why no stall offers anything; NULL: one does. */
static const char *report_no_offer(const struct bridge_shop *s)
{
    struct bridge_offer offer;

    for (size_t i = 0; i < s->content.stalls.n; i++)
        if (bridge_places_offer(&s->sellers[i], &offer))
            return NULL;
    if (report_places_in(s, "closed") == s->n_places)
        return "nothing is for sale: every place is closed";
    if (report_places_in(s, "capped") == s->n_places)
        return "nothing is for sale: `cap` is reached";
    if (report_places_in(s, "full") == s->n_places || report_places_in(s, "open") > 0)
        return "nothing is for sale: sold out";
    return "nothing is for sale: no place is open";
}

static const char *report_state(const struct bridge_shop *s)
{
    if (s->module_retired)
        return "the module has retired; deploy a content that names its successor";
    if (!s->open)
        return mk_host_marker(s->host).n > 0 ? "retired" : "another member sells, or none leads";
    if (bridge_stands_back(s))
        return "stopped: another bridge has this secret";
    if (s->module_error != 0)
        return "the module cannot be read";
    if (!s->purse.current)
        return "it waits for its committee";
    if (bridge_retiring(s))
        return "retiring";
    if (s->n_places == 0)
        return "its settings have no backend";
    if (bridge_inbox_stalled(s))
        return "the shuffle has no round";
    return report_no_offer(s) != NULL ? report_no_offer(s) : "selling";
}

static json_t *report_stall(const struct bridge_seller *seller)
{
    const struct bridge_stall *stall = seller->stall;
    json_t *o = json_pack("{s:s%, s:b, s:b}", "region", stall->region.p, stall->region.n, "tdx",
                          stall->tdx, "registered", seller->registered);
    struct bridge_offer offer = {0};
    uint16_t score;

    if (bridge_standing_score(seller, &score))
        report_number(o, "score_bps", score);
    if (bridge_places_offer(seller, &offer)) {
        report_number(o, "price_microusd", offer.rate.core_hour_microusd);
        report_number(o, "rank", bridge_seller_rank(seller, offer.rate.core_hour_microusd));
    }
    report_number(o, "free_millicores", offer.size.millicores);
    report_number(o, "granted_millicores", seller->granted.millicores);
    report_number(o, "busy_bps", bridge_places_busy_bps(seller));
    return o;
}

static json_t *report_place(const struct bridge_place *p)
{
    const struct bridge_site *site = p->depot->sweep.site;
    const struct mk_str type = p->type != NULL ? p->type->name : MK_STR("");
    const char *obstacle = bridge_place_obstacle(p);
    const bool rests =
        site->trouble.text[0] == '\0' && bridge_ms(p->depot->seller->shop) < p->rest_until_ms;

    return json_pack("{s:s, s:s%, s:s, s:i, s:I, s:s}", "backend", site->label, "type", type.p,
                     type.n, "state", obstacle != NULL ? obstacle : "open", "machines",
                     (int)p->machines, "clock_off_s", (json_int_t)(site->skew_ms / 1000), "trouble",
                     rests ? p->refusal.text : site->trouble.text);
}

json_t *bridge_report(const struct bridge_shop *s)
{
    json_t *stalls = json_array(), *places = json_array(), *grants = json_object(),
           *refused = json_object();
    json_t *o = json_pack("{s:s, s:o, s:o, s:o, s:o}", "state", report_state(s), "stalls", stalls,
                          "places", places, "grants", grants, "refused", refused);
    uint64_t revenue;

    for (size_t i = 0; i < s->content.stalls.n; i++)
        json_array_append_new(stalls, report_stall(&s->sellers[i]));
    for (size_t i = 0; i < s->n_places; i++)
        json_array_append_new(places, report_place(&s->places[i]));
    for (unsigned i = 0; i < BRIDGE_JOB_PHASES; i++)
        report_number(grants, bridge_phase_names[i], report_jobs(s, i));
    for (size_t i = 0; i < BRIDGE_RULES_MAX && s->inbox.refused[i].count > 0; i++)
        report_number(refused, s->inbox.refused[i].rule.text, s->inbox.refused[i].count);
    report_number(o, "spent_day_microusd", s->purse.spent.today);
    report_number(o, "spent_month_microusd", s->purse.spent.this_month);
    report_number(o, "spent_microusd", s->purse.spent.total);
    report_number(o, "cap_day_microusd", s->fleet.settings.cap.v.day);
    report_number(o, "cap_month_microusd", s->fleet.settings.cap.v.month);
    report_number(o, "earned_microusd", s->purse.spent.earned);
    if (compute_payee_earned(s->payee, &revenue))
        report_number(o, "revenue_microusd", revenue);
    report_number(o, "receipt_readers", mk_host_readers(s->host, BRIDGE_RECEIPTS));
    report_number(o, "core_seconds", s->used.cpu_core_seconds);
    report_number(o, "mib_seconds", s->used.ram_mib_seconds);
    report_number(o, "net_bytes", s->used.net_bytes);
    report_number(o, "orphans", s->orphans);
    return o;
}

/* --- caps ------------------------------------------------------------------------------------- */

static void report_cloud_caps(const struct bridge_shop *s, struct mk_caps *io)
{
    static const char raise[] = "raise `cap`, or wait for grants to end";
    const struct bridge_period *day = &s->purse.budget.periods[BRIDGE_TODAY],
                               *month = &s->purse.budget.periods[BRIDGE_THIS_MONTH];
    struct mk_cap machines = {"cloud_machines", .remedy = "raise a backend's `machines`"};

    for (size_t i = 0; i < s->fleet.n_sites; i++) {
        if (s->fleet.sites[i].host == NULL) {
            machines.used += s->depots[i].machines;
            machines.allowed += s->fleet.sites[i].account->machines;
        }
    }
    if (machines.allowed == 0)
        return;
    mk_caps_put(io, machines);
    mk_caps_put(io, (struct mk_cap){"day_microusd", day->used, day->cap, .remedy = raise});
    mk_caps_put(io, (struct mk_cap){"month_microusd", month->used, month->cap, .remedy = raise});
}

/* Only the member that sells knows them. A place counts once it has been asked for its list. */
void bridge_report_caps(const struct mk_driver *d, struct mk_caps *io)
{
    static const char another[] = "wait for grants to end, or run another bridge";
    const struct bridge_shop *s = mk_container_of(d, struct bridge_shop, driver);
    struct mk_cap places = {"unavailable_places", .allowed = s->n_places,
                            .remedy = "see `state` and `trouble` of its places"};
    struct mk_cap grants = {"stall_grants", .allowed = COMPUTE_REPORT_JOBS_MAX - 1,
                            .remedy = another};

    if (!s->open || !s->purse.current || s->n_places == 0)
        return;
    for (size_t i = 0; i < s->n_places; i++)
        places.used += s->places[i].depot->tried && bridge_place_obstacle(&s->places[i]) != NULL;
    for (size_t i = 0; i < s->content.stalls.n; i++)
        grants.used = mk_max(grants.used, s->sellers[i].n_jobs);
    mk_caps_put(io, places);
    mk_caps_put(io, grants);
    mk_caps_put(io, (struct mk_cap){"machines", s->purse.spent.purchases.n, BRIDGE_MACHINES_MAX,
                                    .remedy = another});
    report_cloud_caps(s, io);
}

/* --- metrics ---------------------------------------------------------------------------------- */

static void report_put(struct mk_metrics *m, unsigned metric, const char *label, const char *second,
                       uint64_t value)
{
    mk_metric_put(m, &bridge_metrics[metric], (const char *[]){label, second}, value);
}

void bridge_report_metrics(const struct mk_driver *d, struct mk_metrics *m)
{
    const struct bridge_shop *s = mk_container_of(d, struct bridge_shop, driver);
    char region[MK_NAME_MAX + 1];
    struct bridge_offer offer;

    for (unsigned i = 0; i < BRIDGE_JOB_PHASES; i++)
        report_put(m, REPORT_GRANTS, bridge_phase_names[i], NULL, report_jobs(s, i));
    for (size_t i = 0; i < BRIDGE_RULES_MAX && s->inbox.refused[i].count > 0; i++)
        report_put(m, REPORT_REFUSED, s->inbox.refused[i].rule.text, NULL,
                   s->inbox.refused[i].count);
    for (size_t i = 0; i < s->fleet.n_sites; i++) {
        const char *label = s->fleet.sites[i].label;

        for (unsigned next = 0; next < BRIDGE_NEXTS; next++)
            report_put(m, REPORT_CALLS, label, bridge_next_names[next],
                       s->fleet.sites[i].calls[next]);
        report_put(m, REPORT_MACHINES, label, NULL, s->depots[i].machines);
        mk_metric_took(m, &bridge_metrics[REPORT_BOOT], &label, &s->depots[i].boots);
    }
    for (size_t i = 0; i < s->content.stalls.n; i++) {
        snprintf(region, sizeof region, "%.*s", BRIDGE_TEXT(s->sellers[i].stall->region));
        if (bridge_places_offer(&s->sellers[i], &offer))
            report_put(m, REPORT_PRICE, region, s->sellers[i].stall->tdx ? "true" : "false",
                       offer.rate.core_hour_microusd);
    }
    report_put(m, REPORT_SPENT, "day", NULL, s->purse.spent.today);
    report_put(m, REPORT_SPENT, "month", NULL, s->purse.spent.this_month);
    mk_metric_put(m, &bridge_metrics[REPORT_ORPHANS], NULL, s->orphans);
}
