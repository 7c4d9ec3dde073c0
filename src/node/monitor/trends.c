/* trends.c - see trends.h. Each range is a ring, in which a point names its interval. So a point of
 * an earlier lap reads as a gap, and nothing has to be cleared when time passes without samples. */
#include "node/trends.h"

#include <stdio.h>
#include <string.h>

#define ABANDONED_MS (MK_TREND_POINTS * MK_TREND_STEP_MS)

static const struct {
    const char *name;
    uint32_t step_ms;
} ranges[] = {{"5m", MK_TREND_STEP_MS},
              {"1h", 3600000 / MK_TREND_POINTS},
              {"24h", 24 * 3600000 / MK_TREND_POINTS}};
#define RANGES MK_COUNT(ranges)

struct point {
    uint32_t interval; /* time / step */
    uint32_t samples;
    float value;
};

struct mk_trend {
    char name[MK_TREND_NAME_MAX];
    uint64_t last, last_ms; /* the previous sample */
    struct point points[RANGES][MK_TREND_POINTS];
};

/** The series of that name, which may be new; NULL: there is no room. */
static struct mk_trend *trends_find(struct mk_trends *s, const char *name, uint64_t now_ms)
{
    struct mk_trend *t = NULL;

    for (size_t i = 0; i < s->n; i++) {
        if (strcmp(s->v[i]->name, name) == 0)
            return s->v[i];
        if (now_ms - s->v[i]->last_ms > ABANDONED_MS)
            t = s->v[i];
    }
    if (s->n < MK_TRENDS_MAX)
        t = s->v[s->n++] = mk_alloc(sizeof *t);
    if (t != NULL) {
        *t = (struct mk_trend){.last_ms = now_ms};
        snprintf(t->name, sizeof t->name, "%s", name);
    }
    return t;
}

static void trends_record(struct mk_trend *t, enum mk_trend_kind kind, uint64_t now_ms, float value)
{
    for (size_t r = 0; r < RANGES; r++) {
        uint32_t interval = (uint32_t)(now_ms / ranges[r].step_ms);
        struct point *p = &t->points[r][interval % MK_TREND_POINTS];

        if (p->interval != interval)
            *p = (struct point){.interval = interval};
        p->samples++;
        if (kind == MK_TREND_RATE)
            p->value += (value - p->value) / (float)p->samples;
        else if (value > p->value)
            p->value = value;
    }
}

void mk_trends_put(struct mk_trends *s, const char *name, enum mk_trend_kind kind, uint64_t now_ms,
                   uint64_t value)
{
    struct mk_trend *t = trends_find(s, name, now_ms);

    if (t == NULL)
        return;
    if (kind == MK_TREND_PEAK)
        trends_record(t, kind, now_ms, (float)value);
    else if (now_ms > t->last_ms && value >= t->last)
        trends_record(t, kind, now_ms,
                      1000 * (float)(value - t->last) / (float)(now_ms - t->last_ms));
    t->last = value;
    t->last_ms = now_ms;
}

static json_t *trends_points(const struct point *ring, uint32_t newest)
{
    json_t *list = json_array();

    for (uint32_t age = MK_TREND_POINTS; age-- > 0;) {
        const struct point *p = &ring[(newest - age) % MK_TREND_POINTS];
        bool sampled = p->samples > 0 && p->interval == newest - age;

        json_array_append_new(list, sampled ? json_real(p->value) : json_null());
    }
    return list;
}

json_t *mk_trends_json(const struct mk_trends *s, struct mk_str range, uint64_t now_ms)
{
    json_t *series;
    size_t r = 0;

    while (r < RANGES && !mk_str_is(range, ranges[r].name))
        r++;
    if (r == RANGES)
        return NULL;
    series = json_object();
    for (size_t i = 0; i < s->n; i++)
        json_object_set_new(
            series, s->v[i]->name,
            trends_points(s->v[i]->points[r], (uint32_t)(now_ms / ranges[r].step_ms)));
    return json_pack("{s:i, s:o}", "step_ms", (int)ranges[r].step_ms, "series", series);
}

void mk_trends_done(struct mk_trends *s)
{
    while (s->n > 0)
        mk_free(s->v[--s->n]);
}
