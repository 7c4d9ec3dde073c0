/* vectors.c - the sections aggregates.weigh and aggregates.swarm of society.json. */
#include "span/test/observers/vectors.h"

#include "swarm/swarm.h"

static void aggregates_weigh(struct judge *j, json_t *c)
{
    size_t n;
    uint64_t *weights = vectors_numbers(j, c, "0", SPAN_DEPLOYMENTS_MAX, &n);

    swarm_weigh(weights, n);
    vectors_same(j, c, "1", weights, n);
}
JUDGE_SECTION("aggregates.weigh", NULL, aggregates_weigh)

static void aggregates_swarm(struct judge *j, json_t *c)
{
    struct voice_probabilities forecasts[SPAN_DEPLOYMENTS_MAX];
    size_t n, outcomes = vectors_count(j, c, "3", VOICE_OUTCOMES_MAX);
    const uint64_t *weights = vectors_numbers(j, c, "2", SPAN_DEPLOYMENTS_MAX, &n);
    uint16_t p[VOICE_OUTCOMES_MAX];

    if (vectors_count(j, c, "1", n) == 0)
        judge_stop(j, c, "1", "there is no forecast");
    for (size_t i = 0; i < n; i++) {
        forecasts[i] = *(const struct voice_probabilities *)judge_datum(
            j, judge_item(j, c, "1", i), NULL, &voice_probabilities_type);
        if (forecasts[i].n != outcomes)
            judge_stop(j, c, "1", "the forecasts and the result differ in length");
    }
    swarm_combine(p,
                  mk_str_is(judge_text(j, c, "0"), "median") ? swarm_rule_Median : swarm_rule_Mean,
                  forecasts, weights, n);
    vectors_same(j, c, "3", p, outcomes);
}
JUDGE_SECTION("aggregates.swarm", NULL, aggregates_swarm)
