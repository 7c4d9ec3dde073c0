/* dashboard.c - the on-call page: sums only, never a request or a peer (driver.h).
 *
 * It is gathered as {section: {row: {value, advice?}}}, which is /broker.json. The page shows the
 * same without a script. A row with advice is red, and its advice begins with a heading of
 * RUNBOOK.md. */
#include "broker/driver.h"
#include "broker/model.h"
#include "web/json.h"

#include <mosaik/member.h>
#include <mosaik/roster.h>
#include <stdio.h>
#include <string.h>

#define RUNBOOK " (organisms/broker/RUNBOOK.md)"
#define LAG_MS 5000
#define FAILED_SLOTS 3u
#define RECENT_MS (5 * COA_MINUTE_MS)
#define RANKS_WINDOWS 3u
#define TOLERATED_PERCENT 5u /* of a worker's answers that may dissent or be missing */

static const char head[] =
    "<!doctype html><html lang=en><meta charset=utf-8><meta http-equiv=refresh content=5>\n"
    "<meta name=viewport content='width=device-width,initial-scale=1'><title>Broker</title>\n"
    "<meta http-equiv=Content-Security-Policy content=\"default-src 'none'; style-src "
    "'unsafe-inline'\">\n"
    "<style>:root{color-scheme:light dark}\n"
    "body{font:15px/1.4 system-ui,sans-serif;max-width:72rem;margin:auto;padding:1rem}\n"
    "main{columns:20rem}h2{font-size:1rem;margin:0 0 .4rem}\n"
    "section{break-inside:avoid;border:1px solid #8886;border-radius:6px;padding:.8rem;margin:0 0 "
    "1rem}\n"
    "section p{margin:0;padding:.2rem .4rem}b{float:right}small{display:block}\n"
    ".red{background:#b3261e;color:#fff}</style>\n";

struct dashboard {
    const struct broker_driver *driver;
    uint64_t now_ms;
    json_t *sections, *rows;
    unsigned problems;
};

static void dashboard_section(struct dashboard *b, const char *title)
{
    b->rows = json_object();
    json_object_set_new(b->sections, title, b->rows);
}

static void dashboard_check(struct dashboard *b, const char *name, uint64_t value, bool red,
                            const char *advice)
{
    json_object_set_new(
        b->rows, name,
        json_pack("{s:I,s:s*}", "value", (json_int_t)value, "advice", red ? advice : NULL));
    b->problems += red;
}

static void dashboard_row(struct dashboard *b, const char *name, uint64_t value)
{
    dashboard_check(b, name, value, false, NULL);
}

/* --- sections --------------------------------------------------------------------------------- */

static void dashboard_totals(struct dashboard *b)
{
    const struct broker_progress *p = &b->driver->machine->progress;

    dashboard_section(b, "Answers");
    dashboard_row(b, "agreed", p->totals.agreed);
    dashboard_check(b, "split", p->totals.split, b->now_ms < p->split_ms + RECENT_MS,
                    "Workers disagree: check that the model is deterministic on these machines.");
    dashboard_check(b, "late", p->totals.late, b->now_ms < p->late_ms + RECENT_MS,
                    "Answers are late: start the missing workers, or give the model more time.");
    dashboard_row(b, "declined", p->totals.declined);
    dashboard_section(b, "Coupons");
    dashboard_check(b, "commits missed", b->driver->missed,
                    b->driver->missed > 0 && b->now_ms < b->driver->missed_ms + COA_HOUR_MS,
                    "Commits were missed: look for buyers who have paid and got no coupons.");
    dashboard_row(b, "sold", p->totals.sold);
    dashboard_check(b, "used", p->totals.used, p->totals.used > p->totals.sold,
                    "More coupons are used than were sold: replace the mint.");
}

static void dashboard_timing(struct dashboard *b)
{
    static const char *const last_buckets[] = {"up to 1 s", "up to 2.5 s", "up to 5 s",
                                               "up to 10 s", "longer"};
    const struct broker_driver *d = b->driver;
    const size_t buckets = MK_COUNT(d->took.n), first = buckets - MK_COUNT(last_buckets);
    const uint64_t slot = lattice_slot_at(&d->clock, b->now_ms, 0),
                   opened = d->machine->progress.opened_slot;
    uint64_t count = 0;

    dashboard_section(b, "Time to an answer");
    for (size_t i = 0; i < buckets; i++) {
        count += d->took.n[i];
        if (i >= first) {
            dashboard_row(b, last_buckets[i - first], count);
            count = 0;
        }
    }
    dashboard_section(b, "Slots");
    dashboard_check(b, "since the last pool", mk_sub_sat(slot, opened),
                    slot >= opened + FAILED_SLOTS,
                    "Slots fail: `coalition lattice slot FILE` names what is missing.");
}

static void dashboard_committees(struct dashboard *b)
{
    const struct broker_driver *d = b->driver;

    dashboard_section(b, "Committee members reached");
    for (const struct broker_peer *p = d->peers; p < d->peers + d->n_peers; p++) {
        const struct mk_roster *roster;
        struct mk_bond_status s;
        unsigned reached;

        mk_bond_status(p->bond, &s);
        roster = s.members > 0 ? mk_bond_roster(p->bond, s.epoch) : NULL;
        /* A member has no link to itself. */
        reached = s.linked + (roster != NULL && mk_roster_has(roster, mk_host_peer(d->host)));
        dashboard_check(b, p->label, reached, s.members == 0 || reached < s.members,
                        "A member is down: `coalition status FILE` names it; start it again.");
    }
}

/* Its role in the coalition, or else its id. */
static const char *dashboard_label(const struct broker_driver *d, const char *member)
{
    for (size_t i = 0; i < d->n_peers; i++)
        if (strncmp(MK_HEX(&d->peers[i].source.stable_id), member, strlen(member)) == 0)
            return d->peers[i].label;
    return member;
}

static void dashboard_lags(struct dashboard *b)
{
    const struct mk_driver *frame = b->driver->frame;
    struct mk_buf text = {0};
    json_t *status, *member;
    size_t i;

    mk_buf_put_u8(&text, '{');
    frame->ops->status(frame, &text);
    mk_buf_put_u8(&text, '}');
    status = json_loadb((const char *)text.p, text.n, 0, NULL);
    dashboard_section(b, "Lag in ms");
    json_array_foreach(json_object_get(status, "members"), i, member)
    {
        uint64_t ms = web_get_number(member, "lag_ms");

        dashboard_check(b, dashboard_label(b->driver, web_get_text(member, "member")), ms,
                        ms > LAG_MS,
                        "The broker lags: check its majority, its disks and its load.");
    }
    json_decref(status);
    mk_buf_done(&text);
}

static void dashboard_worker(struct dashboard *b, struct broker_account a)
{
    const uint64_t tolerated = (a.agreed + a.dissent + a.missed) * TOLERATED_PERCENT / 100;
    char title[sizeof "Worker 255"];

    snprintf(title, sizeof title, "Worker %u", a.worker);
    dashboard_section(b, title);
    dashboard_row(b, "agreed", a.agreed);
    dashboard_check(b, "dissent", a.dissent, a.dissent > tolerated,
                    "Workers disagree: compare its model with the others', or dismiss it.");
    dashboard_check(b, "missed", a.missed, a.missed > tolerated,
                    "Answers are late: read this worker's log.");
}

static void dashboard_size(struct dashboard *b, const char *name, struct mk_collection *c)
{
    const struct mk_view *view = mk_collection_view(c);

    if (view != NULL)
        dashboard_row(b, name, mk_view_count(view));
}

static void dashboard_gather(struct dashboard *b)
{
    const struct broker_driver *d = b->driver;

    dashboard_totals(b);
    if (d->n_peers > 0) {
        dashboard_timing(b);
        dashboard_committees(b);
    }
    dashboard_lags(b);
    for (size_t i = 0; i < d->machine->content.workers.n; i++)
        dashboard_worker(b, broker_account_of(d->machine, i));
    if (d->compute != NULL) {
        dashboard_section(b, "Compute");
        dashboard_size(b, "requests", d->requests);
        dashboard_size(b, "grants", d->grants);
    }
    if (d->reputation != NULL) {
        uint64_t age_ms = b->now_ms - d->ranked_ms;

        dashboard_section(b, "Reputation");
        dashboard_check(b, "seconds without new ranks", age_ms / COA_SECOND_MS,
                        age_ms > RANKS_WINDOWS * d->ranks_window_ms,
                        "Ranks are old: check the reputation with `coalition status FILE`.");
    }
}

/* --- output ----------------------------------------------------------------------------------- */

static void dashboard_put_row(struct mk_buf *out, const char *name, const json_t *row)
{
    const char *advice = json_string_value(json_object_get(row, "advice"));

    mk_buf_put_str(out, advice != NULL ? "<p class=red>" : "<p>");
    for (; *name != '\0'; name++)
        mk_buf_printf(out, strchr("<>&", *name) != NULL ? "&#%d;" : "%c", *name);
    mk_buf_printf(out, " <b>%" JSON_INTEGER_FORMAT "</b><small>%s</small></p>\n",
                  json_integer_value(json_object_get(row, "value")), advice != NULL ? advice : "");
}

static void dashboard_put_page(struct mk_buf *out, const struct dashboard *b, const char *model)
{
    const char *title, *name;
    json_t *rows, *row;

    mk_buf_printf(out, "%s<h1>Broker: %s</h1><p>Model %s</p><main>\n", head,
                  b->problems > 0 ? "needs attention" : "healthy", model);
    json_object_foreach(b->sections, title, rows)
    {
        mk_buf_printf(out, "<section><h2>%s</h2>\n", title);
        json_object_foreach(rows, name, row)
        {
            dashboard_put_row(out, name, row);
        }
        mk_buf_put_str(out, "</section>\n");
    }
    mk_buf_put_str(out, "</main></html>\n");
}

static void dashboard_put_json(struct mk_buf *out, const struct dashboard *b, const char *model)
{
    web_put(out, json_pack("{s:s, s:i, s:O}", "model", model, "problems", (int)b->problems,
                           "sections", b->sections));
    mk_buf_put_u8(out, '\n');
}

void broker_health(const struct mk_driver *driver, struct mk_findings *f)
{
    const struct broker_driver *d = mk_container_of(driver, struct broker_driver, driver);
    const struct broker_progress *p = &d->machine->progress;
    const uint64_t now_ms = mk_host_time_ms(d->host);

    if (p->totals.used > p->totals.sold)
        mk_findings_add(f, MK_SEVERITY_PROBLEM, "forged-coupons", "replace the mint" RUNBOOK,
                        "more coupons are used than were sold");
    if (now_ms < p->late_ms + RECENT_MS)
        mk_findings_add(f, MK_SEVERITY_WARNING, "late-answers",
                        "start the missing workers, or give the model more time" RUNBOOK,
                        "an answer was late in the last five minutes");
    if (now_ms < p->split_ms + RECENT_MS)
        mk_findings_add(f, MK_SEVERITY_WARNING, "split-answers",
                        "check that the model is deterministic" RUNBOOK,
                        "its workers disagreed in the last five minutes");
}

bool broker_dashboard(struct mk_driver *driver, struct mk_str path, struct mk_buf *ret)
{
    const struct broker_driver *d = mk_container_of(driver, struct broker_driver, driver);
    const struct mk_id *id = &d->machine->content.model;
    const char *model;
    struct dashboard b = {d, mk_host_time_ms(d->host)};
    char hex[MK_ID_HEX];

    path = mk_str_cut(&path, '?');
    if (path.n > 0 && !mk_str_is(path, ".json"))
        return false;
    model = broker_model_is_toy(id) ? BROKER_TOY_NOTICE : mk_id_hex(id, hex);
    b.sections = json_object();
    dashboard_gather(&b);
    (path.n > 0 ? dashboard_put_json : dashboard_put_page)(ret, &b, model);
    json_decref(b.sections);
    return true;
}
