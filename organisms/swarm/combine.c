/* combine.c - the arithmetic of a swarm (swarm.h). */
#include "swarm/swarm.h"

#include "kit/numbers.h"

void swarm_weigh(uint64_t *io, size_t n)
{
    struct society_weighted skilled[SPAN_DEPLOYMENTS_MAX];
    uint64_t cap = 0;

    for (size_t i = 0; i < n; i++) {
        io[i] = io[i] > SOCIETY_NEUTRAL_BPS ? io[i] - SOCIETY_NEUTRAL_BPS : 0;
        skilled[i] = (struct society_weighted){io[i], io[i] > 0};
    }
    society_median(&cap, skilled, n);
    for (size_t i = 0; i < n; i++)
        io[i] = io[i] < cap ? io[i] : cap;
}

static bool combine_all_zero(const uint64_t *v, size_t n)
{
    while (n > 0 && v[n - 1] == 0)
        n--;
    return n == 0;
}

void swarm_combine(uint16_t ret[VOICE_OUTCOMES_MAX], unsigned rule,
                   const struct voice_probabilities *forecasts, const uint64_t *weights, size_t n)
{
    struct society_weighted said[SPAN_DEPLOYMENTS_MAX];
    uint64_t shares[VOICE_OUTCOMES_MAX] = {0};
    size_t outcomes = forecasts[0].n;
    bool alike = combine_all_zero(weights, n);

    for (size_t k = 0; k < outcomes; k++) {
        for (size_t i = 0; i < n; i++) {
            said[i] = (struct society_weighted){forecasts[i].v[k], alike ? 1 : weights[i]};
            shares[k] += said[i].value * said[i].weight;
        }
        if (rule == swarm_rule_Median)
            society_median(&shares[k], said, n);
    }
    if (combine_all_zero(shares, outcomes))
        for (size_t k = 0; k < outcomes; k++)
            shares[k] = 1;
    society_split(shares, SOCIETY_BPS, shares, outcomes);
    for (size_t k = 0; k < outcomes; k++)
        ret[k] = (uint16_t)shares[k];
}
