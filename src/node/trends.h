/* trends.h - named time series in fixed memory, for the charts of the operators' page.
 *
 * Each series keeps MK_TREND_POINTS points for each of three ranges: "5m", "1h" and "24h". A point
 * stands for all samples of its interval. Times are milliseconds of a monotonic clock. */
#ifndef NODE_TRENDS_H
#define NODE_TRENDS_H

#include <mosaik/bytes.h>

#include <internal/json.h>

#define MK_TRENDS_MAX 512u /* a further series waits until one has had no sample for 5 minutes */
#define MK_TREND_POINTS 150u
#define MK_TREND_STEP_MS 2000u /* of the shortest range */
#define MK_TREND_NAME_MAX 48u

enum mk_trend_kind {
    MK_TREND_PEAK, /* samples of a gauge; a point is the highest */
    MK_TREND_RATE, /* samples of a counter; a point is its mean increase a second */
};

/** All zero is empty. */
struct mk_trends {
    struct mk_trend *v[MK_TRENDS_MAX];
    size_t n;
};

void mk_trends_put(struct mk_trends *s, const char *name, enum mk_trend_kind kind, uint64_t now_ms,
                   uint64_t value);
/** {step_ms, series: {NAME: [points, oldest first; null: no sample]}}, given; NULL: no such range.
 */
json_t *mk_trends_json(const struct mk_trends *s, struct mk_str range, uint64_t now_ms);
void mk_trends_done(struct mk_trends *s);

#endif
