/* status_health.c - see status_health.h. */
#include "status_health.h"
#include "host_names.h"
#include "json_values.h"
#include "names.h"
#include "target.h"

#include <string.h>

#define FINDINGS_MAX 16u /* that are read of one member */

static const json_t *findings_get(const struct health *h, unsigned member, size_t i)
{
    return i < FINDINGS_MAX ? json_array_get(json_object_get(h->reports.v[member], "health"), i)
                            : NULL;
}

static const json_t *findings_of_kind(const json_t *list, const char *kind)
{
    for (size_t i = 0; i < json_array_size(list); i++)
        if (strcmp(text_at(json_array_get(list, i), "kind"), kind) == 0)
            return json_array_get(list, i);
    return NULL;
}

static size_t findings_count(const json_t *list, const char *key, const char *text)
{
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(list); i++)
        n += strcmp(text_at(json_array_get(list, i), key), text) == 0;
    return n;
}

/* The index of the report whose advice most of the others share. */
static size_t findings_most_common(const json_t *reports)
{
    const json_t *f;
    size_t i, best = 0, most = 0;

    json_array_foreach(reports, i, f)
    {
        const size_t n = findings_count(reports, "next", text_at(f, "next"));

        best = n > most ? i : best;
        most = mk_max(n, most);
    }
    return best;
}

/* Others may confirm that something is wrong, and not what a liar advises for it. */
static json_t *findings_advice(const json_t *reports, const json_t *f, const char *by,
                               size_t needed)
{
    if (json_array_size(reports) < needed)
        return json_string("that host's owner should read its log");
    if (findings_count(reports, "next", text_at(f, "next")) < needed)
        return json_sprintf("%.16s advises, but too few others do: %s", by, shown_at(f, "next"));
    return json_string(shown_at(f, "next"));
}

static json_t *findings_merge(const struct health *h, const char *kind, size_t needed)
{
    json_t *reports = json_array(), *by = json_array(), *merged;
    const char *reporter;
    const json_t *f;
    size_t chosen;
    bool confirmed;

    for (unsigned m = 0; m < h->n; m++) {
        f = findings_of_kind(json_object_get(h->reports.v[m], "health"), kind);
        if (f != NULL) {
            json_array_append(reports, (json_t *)f);
            json_array_append_new(by, json_id(&h->verdict.members[m].peer));
        }
    }
    chosen = findings_most_common(reports);
    f = json_array_get(reports, chosen);
    reporter = json_string_value(json_array_get(by, chosen));
    confirmed = json_array_size(reports) >= needed;
    merged = json_pack(
        "{s:s, s:s, s:o, s:o, s:o, s:b}", "kind", kind, "verdict",
        findings_count(reports, "verdict", "problem") >= needed ? "problem" : "warning", "what",
        confirmed
            ? json_string(shown_at(f, "what"))
            : json_sprintf("only %.16s%s reports: %s", reporter,
                           json_array_size(by) > 1 ? " with a minority" : "", shown_at(f, "what")),
        "next", findings_advice(reports, f, reporter, needed), "reported_by", by, "confirmed",
        confirmed);
    json_decref(reports);
    return merged;
}

/* A member speaks only of itself here, and often only the leader's driver works. So nobody has to
 * confirm it. Members with the same error share a finding. */
static void findings_add_driver(json_t *io, const struct health *h, unsigned member)
{
    const json_t *driver = json_object_get(h->reports.v[member], "driver");
    json_t *by;

    if (text_at(driver, "error")[0] == '\0')
        return;
    by = json_array();
    for (unsigned m = 0; m < h->n; m++) {
        if (strcmp(text_at(json_object_get(h->reports.v[m], "driver"), "error"),
                   text_at(driver, "error")) != 0)
            continue;
        if (m < member) {
            json_decref(by);
            return;
        }
        json_array_append_new(by, json_id(&h->verdict.members[m].peer));
    }
    json_array_append_new(io, json_pack("{s:s, s:s, s:o, s:s, s:o, s:b}", "kind", "driver-failed",
                                        "verdict", "problem", "what",
                                        json_sprintf("the driver fails on %.16s%s: %s",
                                                     MK_HEX(&h->verdict.members[member].peer),
                                                     json_array_size(by) > 1 ? " and others" : "",
                                                     shown_at(driver, "error")),
                                        "next", STATUS_DRIVER_ADVICE, "reported_by", by,
                                        "confirmed", true));
}

json_t *status_health_of(const struct health *h, const struct mk_trust *trust)
{
    const bool doubts = trust->rule != MK_TRUST_ALL || mk_reports_say_simplex(&h->reports);
    const size_t needed = doubts && h->n > 1 ? mk_max(2u, (h->n + 1) / 2) : 1;
    json_t *all = json_array();
    const json_t *f;

    for (unsigned m = 0; m < h->n; m++)
        for (size_t i = 0; (f = findings_get(h, m, i)) != NULL; i++)
            if (findings_of_kind(all, text_at(f, "kind")) == NULL)
                json_array_append_new(all, findings_merge(h, text_at(f, "kind"), needed));
    for (unsigned m = 0; m < h->n; m++)
        findings_add_driver(all, h, m);
    return all;
}

void status_print_health(const char *indent, const json_t *o, const char *path)
{
    const json_t *f;
    size_t i;

    json_array_foreach(json_object_get(o, "health"), i, f)
    {
        print_named("%s%s: %s; %s\n", indent, shown_at(f, "verdict"), shown_at(f, "what"),
                    target_fill(shown_at(f, "next"), path));
    }
}
