/* findings.c - what a driver says of its service's health (internal/findings.h). */
#include "node/node.h"
#include "node/status.h"

#include <internal/findings.h>
#include <internal/json.h>
#include <stdarg.h>
#include <stdio.h>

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

void mk_findings_put_status(json_t *io, const struct mk_host *h)
{
    struct mk_findings f = {h, NULL};

    if (h == NULL || h->driver == NULL || h->health == NULL || h->ended || !mk_host_founded(h) ||
        json_is_object(json_object_get(io, "retired")))
        return;
    f.list = json_array();
    h->health(h->driver, &f);
    json_object_set_new(io, "health", f.list);
}
