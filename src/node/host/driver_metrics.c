/* driver_metrics.c - the metrics that drivers state (mosaik/driver.h).
 *
 * The format wants all samples of a metric under one head, while each driver states its own in any
 * order. So samples are gathered by name, and printed when every driver has been asked. */
#include "node/node.h"
#include "node/series.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static const struct {
    uint64_t us;
    const char *le;
} buckets[] = {{1000, "0.001"},  {2500, "0.0025"}, {5000, "0.005"},  {10000, "0.01"},
               {25000, "0.025"}, {50000, "0.05"},  {100000, "0.1"},  {250000, "0.25"},
               {500000, "0.5"},  {1000000, "1"},   {2500000, "2.5"}, {5000000, "5"},
               {10000000, "10"}, {0, "+Inf"}};
#define BUCKETS MK_COUNT(buckets)
_Static_assert(BUCKETS * sizeof(uint64_t) == sizeof((struct mk_took *)0)->n, "one bound a bucket");

struct metric_family {
    const char *name;
    struct mk_buf text;
};

struct mk_metrics {
    struct metric_family *families;
    size_t n;
    const struct mk_subject *component; /* whose driver is being asked */
};

static struct mk_buf *metric_family(struct mk_metrics *m, const struct mk_metric *of,
                                    const char *type)
{
    for (size_t i = 0; i < m->n; i++)
        if (strcmp(m->families[i].name, of->name) == 0)
            return &m->families[i].text;
    m->families = mk_realloc(m->families, (m->n + 1) * sizeof *m->families);
    m->families[m->n] = (struct metric_family){.name = of->name};
    mk_series_head(&m->families[m->n].text, of->name, type, of->help != NULL ? of->help : "");
    return &m->families[m->n++].text;
}

/** A sample's name and labels, without the closing brace. */
static void metric_begin(struct mk_buf *out, const struct mk_metrics *m, const struct mk_metric *of,
                         const char *suffix, const char *const *values)
{
    const char *name = of->labels != NULL ? of->labels : "";

    mk_buf_printf(out, MK_SERIES_PREFIX "%s%s{", of->name, suffix);
    mk_buf_put(out, m->component->labels.p, m->component->labels.n);
    for (size_t n; (n = strcspn(name, " ")) > 0; name += n + strspn(name + n, " ")) {
        MK_ASSERT(values != NULL && *values != NULL);
        mk_buf_put_u8(out, ',');
        mk_series_label(out, (struct mk_str){name, n}, mk_str_of(*values++));
    }
}

static void metric_end(struct mk_buf *out, double value)
{
    char text[32], *comma;

    if (!isfinite(value)) {
        mk_buf_printf(out, "} %s\n", isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf");
        return;
    }
    snprintf(text, sizeof text, "%.16g", value);
    if ((comma = strchr(text, ',')) != NULL) /* the locale of a program that embeds the node */
        *comma = '.';
    mk_buf_printf(out, "} %s\n", text);
}

void mk_metric_put(struct mk_metrics *m, const struct mk_metric *of, const char *const *labels,
                   double value)
{
    struct mk_buf *out = metric_family(m, of, of->counter ? "counter" : "gauge");

    metric_begin(out, m, of, "", labels);
    metric_end(out, value);
}

void mk_took(struct mk_took *t, uint64_t ns)
{
    size_t i = 0;

    while (i < BUCKETS - 1 && ns > buckets[i].us * 1000)
        i++;
    t->n[i]++;
    t->ns += ns;
}

void mk_metric_took(struct mk_metrics *m, const struct mk_metric *of, const char *const *labels,
                    const struct mk_took *t)
{
    struct mk_buf *out = metric_family(m, of, "histogram");
    uint64_t count = 0;

    for (size_t i = 0; i < BUCKETS; i++) {
        count += t->n[i];
        metric_begin(out, m, of, "_bucket", labels);
        mk_buf_printf(out, ",le=\"%s\"", buckets[i].le);
        metric_end(out, (double)count);
    }
    metric_begin(out, m, of, "_sum", labels);
    metric_end(out, (double)t->ns / MK_S);
    metric_begin(out, m, of, "_count", labels);
    metric_end(out, (double)count);
}

void mk_drivers_metrics(const struct mk_subjects *hosts, struct mk_buf *out)
{
    struct mk_metrics m = {0};

    for (size_t i = 0; i < hosts->n; i++) {
        const struct mk_host *h = hosts->v[i].of;

        m.component = &hosts->v[i];
        if (h->driver != NULL && h->driver->ops->metrics != NULL)
            h->driver->ops->metrics(h->driver, &m);
    }
    for (size_t i = 0; i < m.n; i++) {
        mk_buf_put(out, m.families[i].text.p, m.families[i].text.n);
        mk_buf_done(&m.families[i].text);
    }
    mk_free(m.families);
}
