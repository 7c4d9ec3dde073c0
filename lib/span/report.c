/* report.c - what the frame tells `coalition status` and /metrics (driver.h). */
#include "span/driver.h"

#include <string.h>

#define GAPS_MAX 64u /* in one status; each member has its total */

enum { METRIC_LAG_COMMITS, METRIC_LAG_SECONDS, METRIC_DATA, METRIC_LOST };
static const struct mk_metric report_metrics[] = {SPAN_METRICS};

#define REPORT_UNKNOWN_NS (15 * MK_S) /* that a source may take to be found */

struct lag {
    char member[MK_ID_HEX];
    unsigned long long commits, ms;
};

static struct lag report_lag(const struct span_driver *d, const struct span_source *src)
{
    const struct span_waiting *oldest = span_source_next(src, NULL);
    struct lag lag = {.ms = oldest != NULL ? (mk_now(d->loop) - oldest->since_ns) / MK_MS : 0};

    mk_hex(lag.member, &d->span->seats[src->seat].member.stable_id, sizeof(struct mk_member_id));
    for (unsigned i = 0; i < SPAN_CITED_MAX; i++)
        lag.commits += mk_sub_sat(src->feeds[i].received, span_source_cursor(src, i).index);
    return lag;
}

static void report_member(const struct span_driver *d, const struct span_source *src,
                          struct mk_buf *json)
{
    const struct span_seat *seat = &d->span->seats[src->seat];
    struct mk_bond_status bond = {.state = MK_BOND_READY};
    const struct mk_member_id member = mk_member_id_of(&seat->member.stable_id);
    const uint64_t missing = span_missing_count(d->span, &member);
    struct lag lag = report_lag(d, src);
    const char *trouble;

    if (src->bond != NULL)
        mk_bond_status(src->bond, &bond);
    trouble = bond.state != MK_BOND_READY ? bond.text : src->trouble.text;
    mk_buf_printf(json, "{\"member\":\"%s\",\"role\":", lag.member);
    mk_print_json_str(json, mk_str_of(span_role_label(d->span, seat->member.role)));
    mk_buf_printf(json, ",\"state\":\"%s\",\"lag_commits\":%llu,\"lag_ms\":%llu",
                  span_seat_state(d->span, seat), lag.commits, lag.ms);
    if (missing > 0)
        mk_buf_printf(json, ",\"missing\":%llu", (unsigned long long)missing);
    if (bond.state == MK_BOND_RESOLVING && mk_now(d->loop) > src->opened_ns + REPORT_UNKNOWN_NS)
        mk_buf_put_str(json, ",\"not_found\":true");
    if (src->refused_version > 0) {
        mk_buf_printf(json, ",\"refused_version\":%llu", (unsigned long long)src->refused_version);
        trouble = "its operator has signed a Deployment that does not descend from its verified "
                  "roster, and that is not followed; see `coalition doctor`";
    }
    if (trouble[0] != '\0') {
        mk_buf_put_str(json, ",\"trouble\":");
        mk_print_json_str(json, mk_str_of(trouble));
    }
    mk_buf_put_u8(json, '}');
}

static void report_gaps(const struct span *s, struct mk_buf *json)
{
    size_t n = 0;

    mk_buf_put_str(json, ",\"gaps\":[");
    for (const struct span_missing *g = coa_table_oldest(&s->missing); g != NULL && n < GAPS_MAX;
         g = coa_table_newer(g)) {
        const struct span_seat *seat = span_seat_find(s, &g->member);
        const struct mk_surface_spec *spec =
            seat != NULL && g->surface < SPAN_CITED_MAX
                ? s->rules.cited[seat->member.role][g->surface].spec
                : NULL;
        char member[MK_ID_HEX];

        if (spec == NULL) /* only from a damaged snapshot */
            continue;
        mk_hex(member, &g->member, sizeof g->member);
        mk_buf_printf(json, "%s{\"member\":\"%s\",\"surface\":", n++ > 0 ? "," : "", member);
        mk_print_json_str(json, mk_str_of(spec->name));
        if (g->replaced)
            mk_buf_put_str(json, ",\"replaced\":true");
        mk_buf_printf(json, ",\"first\":%llu,\"last\":%llu,\"missing\":%llu}",
                      (unsigned long long)g->first, (unsigned long long)g->last,
                      (unsigned long long)g->count);
    }
    mk_buf_put_u8(json, ']');
}

void span_report_status(const struct mk_driver *driver, struct mk_buf *json)
{
    const struct span_driver *d = mk_container_of(driver, struct span_driver, driver);
    const struct span *s = d->span;

    mk_buf_printf(json, "\"cases\":%zu,\"lost\":%llu,\"data\":", s->n_cases,
                  (unsigned long long)s->progress.lost);
    mk_print_json(json, &span_counts_type, &s->progress.counts);
    mk_buf_put_str(json, ",\"members\":[");
    for (size_t i = 0; i < d->n_sources && i < s->n_seats; i++) {
        mk_buf_put_str(json, i > 0 ? "," : "");
        report_member(d, d->sources[i], json);
    }
    mk_buf_put_u8(json, ']');
    if (s->missing.n > 0)
        report_gaps(s, json);
}

void span_report_metrics(const struct mk_driver *driver, struct mk_metrics *out)
{
    const struct span_driver *d = mk_container_of(driver, struct span_driver, driver);
    const struct mk_surfaces *surfaces = mk_host_surfaces(d->host);
    const struct span *s = d->span;

    for (size_t i = 0; i < d->n_sources && i < s->n_seats; i++) {
        struct lag lag = report_lag(d, d->sources[i]);
        const char *member = lag.member;

        mk_metric_put(out, &report_metrics[METRIC_LAG_COMMITS], &member, lag.commits);
        mk_metric_put(out, &report_metrics[METRIC_LAG_SECONDS], &member, lag.ms / 1e3);
    }
    for (size_t i = 0; i < span_counts_type.n_fields; i++) {
        const struct mk_field *outcome = &span_counts_type.fields[i];
        uint64_t n;

        memcpy(&n, (const char *)&s->progress.counts + outcome->offset, sizeof n);
        mk_metric_put(out, &report_metrics[METRIC_DATA], &outcome->name, n);
    }
    mk_metric_put(out, &report_metrics[METRIC_LOST], NULL, s->progress.lost);
    if (s->rules.metrics != NULL && surfaces != NULL)
        s->rules.metrics(s->inner, surfaces, out);
}
