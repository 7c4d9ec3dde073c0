/* forecasters.c - the section `forecasters` of society.json: each round and each figure of the
 * first society, from its forecasts. long_societies.py gets the same from real agents and
 * committees. */
#include "vectors.h"

#include "market/market.h"
#include "reputation/reputation.h"
#include "swarm/swarm.h"

#include <stdlib.h>

#define AGENTS 20u
#define FIRST_LIAR 15u
#define FIRST_OF_RING 17u
#define FIRST_JUDGED_ROUND 10u
#define FIRST_STRIKE_ROUND 15u
#define FLOOR_BPS 5500u
#define STAKE 1000000
#define PRIZE 5000000u

enum { MEDIAN = AGENTS, MEAN, PLAIN, FORECASTERS }; /* judged beside the agents */

struct society {
    const struct reputation *terms;
    size_t round, samples;
    struct reputation_mean means[AGENTS];
    uint16_t scores[AGENTS], cards[AGENTS], ranks[AGENTS];
    int64_t won[AGENTS], skill[FORECASTERS], judged, moved[2];
    size_t lots, first_lot, liars_staked, ring_staked_last;
};

static uint16_t forecasters_combine(struct judge *j, json_t *q, struct society *s, unsigned rule,
                                    const struct voice_probabilities *said, bool struck)
{
    uint16_t all[VOICE_OUTCOMES_MAX], honest[VOICE_OUTCOMES_MAX];
    uint64_t weights[AGENTS];

    for (unsigned i = 0; i < AGENTS; i++)
        weights[i] = s->ranks[i] > 0 ? s->scores[i] : 0;
    swarm_weigh(weights, AGENTS);
    swarm_combine(all, rule, said, weights, AGENTS);
    swarm_combine(honest, rule, said, weights, FIRST_OF_RING);
    judge_same_integer(j, q, rule == swarm_rule_Median ? "swarm" : "mean", all[0]);
    vectors_same_item(j, q, "without_ring", rule, honest[0]);
    if (struck && abs(all[0] - honest[0]) > s->moved[rule])
        s->moved[rule] = abs(all[0] - honest[0]);
    return all[0];
}

static void forecasters_question(struct judge *j, json_t *q, struct society *s, bool struck)
{
    unsigned outcome = (unsigned)judge_unsigned(j, q, "outcome", 1), sum = 0;
    struct voice_probabilities said[FORECASTERS];
    uint16_t p[FORECASTERS][2];

    for (unsigned i = 0; i < FORECASTERS; i++) {
        if (i < AGENTS)
            p[i][0] = (uint16_t)judge_unsigned(j, judge_item(j, q, "yes", i), NULL, VOICE_BPS);
        else
            p[i][0] = i == PLAIN ? (uint16_t)(sum / AGENTS)
                                 : forecasters_combine(j, q, s, i - MEDIAN, said, struck);
        p[i][1] = VOICE_BPS - p[i][0];
        said[i] = (struct voice_probabilities){p[i], 2};
        if (i < AGENTS) {
            sum += p[i][0];
            reputation_mean_add(&s->means[i], reputation_brier(&said[i], outcome), 1);
        }
        if (s->round >= FIRST_JUDGED_ROUND)
            s->skill[i] += reputation_brier(&said[i], outcome);
    }
    s->judged += s->round >= FIRST_JUDGED_ROUND;
    s->samples++;
}

static void forecasters_pool(struct judge *j, json_t *round, struct society *s,
                             const int32_t *fresh)
{
    uint64_t staked[AGENTS], amounts[AGENTS], merits[AGENTS];
    size_t n = 0;

    for (unsigned i = 0; i < AGENTS; i++)
        if (s->ranks[i] > 0 && s->scores[i] >= FLOOR_BPS) {
            staked[n] = i;
            amounts[n] = STAKE;
            merits[n++] = market_merit(fresh[i]);
        }
    market_pool(amounts, merits, n, PRIZE);
    vectors_same(j, round, "staked", staked, n);
    vectors_same(j, round, "paid", amounts, n);
    if (n > 0 && s->lots++ == 0)
        s->first_lot = s->round;
    for (size_t k = 0; k < n; k++) {
        s->won[staked[k]] += (int64_t)amounts[k] - STAKE;
        s->liars_staked += staked[k] >= FIRST_LIAR && staked[k] < FIRST_OF_RING;
        if (staked[k] >= FIRST_OF_RING)
            s->ring_staked_last = s->round;
    }
}

static void forecasters_round(struct judge *j, json_t *round, struct society *s)
{
    int32_t fresh[AGENTS];

    for (size_t q = 0; q < vectors_count(j, round, "questions", SIZE_MAX); q++)
        forecasters_question(j, judge_item(j, round, "questions", q), s,
                             q == 0 && s->round >= FIRST_STRIKE_ROUND);
    for (unsigned i = 0; i < AGENTS; i++)
        fresh[i] = reputation_mean_close(&s->means[i], s->terms->half_life);
    forecasters_pool(j, round, s, fresh);
    for (unsigned i = 0; i < AGENTS; i++) {
        s->scores[i] =
            reputation_mean_score(&s->means[i], s->terms->prior_bps, s->terms->prior_weight);
        s->cards[i] = s->samples >= s->terms->least ? s->scores[i] : REPUTATION_UNRANKED;
    }
    for (unsigned i = 0; i < AGENTS; i++)
        s->ranks[i] = reputation_rank(s->cards, AGENTS, i);
    vectors_same(j, round, "fresh", fresh, AGENTS);
    vectors_same(j, round, "scores", s->scores, AGENTS);
    vectors_same(j, round, "ranks", s->ranks, AGENTS);
}

static void forecasters_section(struct judge *j, json_t *c)
{
    struct society s = {reputation_service.content.defaults};
    json_t *figures = judge_object(j, c, "figures");
    int64_t paid = 0, best = INT64_MIN;

    for (; s.round < vectors_count(j, c, "rounds", SIZE_MAX); s.round++)
        forecasters_round(j, judge_item(j, c, "rounds", s.round), &s);
    if (s.judged == 0)
        judge_stop(j, c, "rounds", "there are too few for the figures");
    for (unsigned i = 0; i < AGENTS; i++) {
        paid += s.won[i];
        best = s.skill[i] > best ? s.skill[i] : best;
    }
    vectors_same(j, figures, "scores", s.scores, AGENTS);
    vectors_same(j, figures, "ranks", s.ranks, AGENTS);
    vectors_same(j, figures, "won", s.won, AGENTS);
    judge_same_integer(j, figures, "paid_in_all", paid);
    judge_same_integer(j, figures, "lots_with_stakes", s.lots);
    judge_same_integer(j, figures, "first_lot_with_stakes", s.first_lot);
    judge_same_integer(j, figures, "liars_staked", s.liars_staked);
    if (judge_optional(j, figures, "ring_staked_last") != NULL || s.ring_staked_last > 0)
        judge_same_integer(j, figures, "ring_staked_last", s.ring_staked_last);
    judge_same_integer(j, figures, "swarm_score", s.skill[MEDIAN] / s.judged);
    judge_same_integer(j, figures, "mean_score", s.skill[MEAN] / s.judged);
    judge_same_integer(j, figures, "plain_score", s.skill[PLAIN] / s.judged);
    judge_same_integer(j, figures, "best_agent_score", best / s.judged);
    judge_same_integer(j, figures, "swarm_moved_by_ring_max",
                       s.moved[swarm_rule_Median]); /* cheat 46 */
    judge_same_integer(j, figures, "mean_moved_by_ring_max", s.moved[swarm_rule_Mean]);
}
JUDGE_SECTION("forecasters", NULL, forecasters_section)
