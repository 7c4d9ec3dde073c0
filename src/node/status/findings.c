/* findings.c - what a driver says of its service's health (internal/findings.h), and what clients
 * have shown of the members' answers. */
#include "node/node.h"
#include "node/status.h"

#include <internal/findings.h>
#include <internal/json.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define MS_PER_MINUTE 60000u

struct mk_findings {
    const struct mk_host *host;
    json_t *list;
};

void mk_host_report_health(struct mk_host *h, mk_driver_health *health)
{
    h->health = health;
    h->health_since_ns = mk_now(h->of->env);
}

void mk_findings_add(struct mk_findings *f, enum mk_severity severity, const char *kind,
                     const char *next, const char *fmt, ...)
{
    char what[512];
    va_list args;

    va_start(args, fmt);
    vsnprintf(what, sizeof what, fmt, args);
    va_end(args);
    json_array_append_new(f->list,
                          json_pack("{s:s, s:s, s:o, s:o}", "kind", kind, "verdict",
                                    severity == MK_SEVERITY_PROBLEM ? "problem" : "warning", "what",
                                    mk_json_string(what), "next", mk_json_string(next)));
}

uint64_t mk_findings_idle_ms(const struct mk_findings *f, uint64_t last_ms)
{
    const struct mk_host *h = f->host;

    return mk_min(mk_sub_sat(mk_host_time_ms(h), last_ms),
                  (mk_now(h->of->env) - h->health_since_ns) / MK_MS);
}

static void findings_add_dissent(struct mk_findings *f, bool outvoted)
{
    uint64_t age_ms;
    const char *text = mk_group_dissent(f->host->group, outvoted, &age_ms);

    if (text == NULL)
        return;
    mk_findings_add(f, MK_SEVERITY_WARNING, outvoted ? "outvoted-answer" : "different-answers",
                    outvoted ? "ask that member's owner to run the same program as the others; "
                               "if it already does, a query reads a clock or a file"
                             : "keep queries from reading clocks or files, and compare the "
                               "owners' programs",
                    "%s, %" PRIu64 " min ago", text, age_ms / MS_PER_MINUTE);
}

void mk_findings_put_status(json_t *io, const struct mk_host *h)
{
    struct mk_findings f = {h, NULL};

    if (h == NULL || h->ended || !mk_host_founded(h) ||
        json_is_object(json_object_get(io, "retired")))
        return;
    f.list = json_array();
    if (h->group != NULL) {
        findings_add_dissent(&f, /* outvoted= */ true);
        findings_add_dissent(&f, /* outvoted= */ false);
    }
    if (h->driver != NULL && h->health != NULL)
        h->health(h->driver, &f);
    if (h->health != NULL || json_array_size(f.list) > 0)
        json_object_set(io, "health", f.list);
    json_decref(f.list);
}
