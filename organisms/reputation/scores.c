/* scores.c - the arithmetic of the rules (reputation.h). */
#include "reputation/reputation.h"

#include "kit/numbers.h"

#include <string.h>

#define MEAN_UNIT ((mk_i128_d)1 << 20)
#define ELO_POINT 10000u
#define ELO_K 32
#define ELO_DECADE 400u /* points that make the odds tenfold */
#define ELO_FRACTION_BITS 16u
#define LOG2_OF_TEN 14267572527u /* in units of 2^-32 */
#define TRUST_STEPS 16u
#define RANKED_MIN 3u

int32_t reputation_brier(const struct voice_probabilities *p, unsigned outcome)
{
    int64_t k = (int64_t)p->n, squares = 0;

    for (size_t i = 0; i < p->n; i++) {
        int64_t miss = i == outcome ? SOCIETY_BPS - p->v[i] : p->v[i];

        squares += miss * miss;
    }
    return (int32_t)(SOCIETY_BPS -
                     SOCIETY_NEUTRAL_BPS * k * squares / ((k - 1) * SOCIETY_BPS * SOCIETY_BPS));
}

int32_t reputation_log(const struct voice_probabilities *p, unsigned outcome)
{
    int64_t loss =
        (int64_t)society_log2q(SOCIETY_BPS) - society_log2q(p->v[outcome] > 0 ? p->v[outcome] : 1);

    return (int32_t)(SOCIETY_BPS - SOCIETY_NEUTRAL_BPS * loss / society_log2q(p->n));
}

int32_t reputation_served(uint64_t from, uint64_t to, uint64_t used)
{
    return used >= to - from ? SOCIETY_BPS : (int32_t)((mk_u128_d)SOCIETY_BPS * used / (to - from));
}

uint16_t reputation_elo_expected(int64_t a, int64_t b)
{
    uint64_t points = (a > b ? (uint64_t)a - (uint64_t)b : (uint64_t)b - (uint64_t)a) / ELO_POINT;
    uint64_t odds =
        society_keep(points * LOG2_OF_TEN >> ELO_FRACTION_BITS, ELO_DECADE << ELO_FRACTION_BITS);
    uint64_t of_higher = SOCIETY_BPS * SOCIETY_ONE / (SOCIETY_ONE + odds);

    return (uint16_t)(a > b ? of_higher : SOCIETY_BPS - of_higher);
}

void reputation_elo_play(int64_t *a, int64_t *b, uint16_t a_bps)
{
    int step = ELO_K * (a_bps - reputation_elo_expected(*a, *b));

    *a += step;
    *b -= step;
}

void reputation_mean_add(struct reputation_mean *m, int32_t sample, uint32_t weight)
{
    m->round_sum += (int64_t)sample * weight;
    m->round_weight += weight;
}

int32_t reputation_mean_close(struct reputation_mean *m, uint32_t half_life)
{
    int64_t fresh = m->round_weight > 0 ? m->round_sum / m->round_weight : SOCIETY_NEUTRAL_BPS;

    *m = (struct reputation_mean){society_fade(m->sum, 1, half_life) + m->round_sum * MEAN_UNIT,
                                  society_fade(m->weight, 1, half_life) +
                                      m->round_weight * MEAN_UNIT};
    return (int32_t)fresh;
}

uint16_t reputation_mean_score(const struct reputation_mean *m, uint16_t prior_bps,
                               uint16_t prior_weight)
{
    mk_i128_d prior = prior_weight * MEAN_UNIT, score = prior_bps;

    if (m->weight + prior > 0)
        score = (m->sum + prior_bps * prior) / (m->weight + prior);
    return (uint16_t)(score < 0 ? 0 : score > SOCIETY_BPS ? SOCIETY_BPS : score);
}

/* Each member passes its trust on to those it rated; who rated nobody returns it to the seeds. */
static void scores_trust_flow(uint64_t *ret, const uint64_t *trust, const uint64_t *seeded,
                              const struct reputation_graph *g)
{
    mk_u128_d given[REPUTATION_SUBJECTS_MAX] = {0};
    uint64_t unspent = 0;

    for (size_t i = 0; i < g->n_edges; i++)
        given[g->edges[i].from] += g->edges[i].weight;
    for (size_t i = 0; i < g->n; i++)
        unspent += given[i] == 0 ? trust[i] : 0;
    society_split(ret, unspent, seeded, g->n);
    for (size_t i = 0; i < g->n_edges; i++) {
        const struct reputation_edge *e = &g->edges[i];

        if (e->weight > 0)
            ret[e->to] += (uint64_t)((mk_u128_d)trust[e->from] * e->weight / given[e->from]);
    }
}

void reputation_trust(uint64_t *ret_trust, uint16_t *ret_scores, const struct reputation_graph *g,
                      uint16_t seed_bps)
{
    uint64_t seeded[REPUTATION_SUBJECTS_MAX], received[REPUTATION_SUBJECTS_MAX], most = 1;

    society_split(seeded, SOCIETY_ONE, g->seeds, g->n);
    memcpy(ret_trust, seeded, g->n * sizeof *seeded);
    for (unsigned step = 0; step < TRUST_STEPS; step++) {
        scores_trust_flow(received, ret_trust, seeded, g);
        for (size_t i = 0; i < g->n; i++)
            ret_trust[i] = received[i] * (uint64_t)(SOCIETY_BPS - seed_bps) / SOCIETY_BPS +
                           seeded[i] * seed_bps / SOCIETY_BPS;
    }
    for (size_t i = 0; i < g->n; i++)
        most = ret_trust[i] > most ? ret_trust[i] : most;
    for (size_t i = 0; i < g->n; i++)
        ret_scores[i] = (uint16_t)(ret_trust[i] * SOCIETY_BPS / most);
}

uint16_t reputation_rank(const uint16_t *scores, size_t n, size_t i)
{
    unsigned ranked = 0, higher = 0;

    for (size_t k = 0; k < n; k++) {
        ranked += scores[k] != REPUTATION_UNRANKED;
        higher += scores[k] != REPUTATION_UNRANKED && scores[k] > scores[i];
    }
    return scores[i] != REPUTATION_UNRANKED && ranked >= RANKED_MIN ? (uint16_t)(1 + higher) : 0;
}
