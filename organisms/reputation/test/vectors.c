/* vectors.c - the section `scores` of society.json. */
#include "span/test/observers/vectors.h"

#include "reputation/reputation.h"

static void scores_forecast(struct judge *j, json_t *c,
                            int32_t (*rule)(const struct voice_probabilities *p, unsigned outcome))
{
    const struct voice_probabilities *p = judge_datum(j, c, "0", &voice_probabilities_type);

    if (voice_check(VOICE_FORECASTS, &(struct voice_forecast){.p = *p}, NULL) != 0)
        judge_stop(j, c, "0", "it is no forecast");
    judge_same_integer(j, c, "2", rule(p, (unsigned)judge_unsigned(j, c, "1", p->n - 1)));
}

static void scores_brier(struct judge *j, json_t *c)
{
    scores_forecast(j, c, reputation_brier);
}
JUDGE_SECTION("scores.brier", NULL, scores_brier)

static void scores_log(struct judge *j, json_t *c)
{
    scores_forecast(j, c, reputation_log);
}
JUDGE_SECTION("scores.log", NULL, scores_log)

static void scores_elo(struct judge *j, json_t *c)
{
    int64_t ratings[] = {(int64_t)judge_integer(j, c, "0"), (int64_t)judge_integer(j, c, "1")};

    reputation_elo_play(&ratings[0], &ratings[1], (uint16_t)judge_unsigned(j, c, "2", VOICE_BPS));
    vectors_same(j, c, "3", ratings, 2);
}
JUDGE_SECTION("scores.elo", NULL, scores_elo)

static void scores_mean(struct judge *j, json_t *c)
{
    size_t rounds = vectors_count(j, c, "rounds", SIZE_MAX);
    struct reputation_mean mean = {0};

    vectors_count(j, c, "scores", rounds);
    for (size_t r = 0; r < rounds; r++) {
        json_t *round = judge_item(j, c, "rounds", r);

        for (size_t i = 0; i < vectors_count(j, round, NULL, SIZE_MAX); i++) {
            json_t *sample = judge_item(j, round, NULL, i);

            reputation_mean_add(&mean, (int32_t)judge_integer(j, sample, "0"),
                                (uint32_t)judge_unsigned(j, sample, "1", UINT16_MAX));
        }
        reputation_mean_close(&mean, (uint32_t)vectors_positive(j, c, "half_life", UINT32_MAX));
        vectors_same_item(
            j, c, "scores", r,
            reputation_mean_score(&mean, (uint16_t)judge_unsigned(j, c, "prior", VOICE_BPS),
                                  (uint16_t)judge_unsigned(j, c, "weight", UINT16_MAX)));
    }
}
JUDGE_SECTION("scores.mean", NULL, scores_mean)

static void scores_trust(struct judge *j, json_t *c)
{
    struct reputation_graph g = {vectors_positive(j, c, "members", REPUTATION_SUBJECTS_MAX),
                                 .n_edges = vectors_count(j, c, "edges", SIZE_MAX)};
    struct reputation_edge *edges = mk_arena_take(judge_arena(j), g.n_edges * sizeof *edges);
    uint64_t trust[REPUTATION_SUBJECTS_MAX];
    uint16_t scores[REPUTATION_SUBJECTS_MAX];

    for (size_t i = 0; i < g.n_edges; i++) {
        json_t *e = judge_item(j, c, "edges", i);

        edges[i] = (struct reputation_edge){judge_unsigned(j, e, "0", g.n - 1),
                                            judge_unsigned(j, e, "1", g.n - 1),
                                            judge_unsigned(j, e, "2", UINT64_MAX)};
    }
    g.edges = edges;
    for (size_t i = 0; i < vectors_count(j, c, "seeds", g.n); i++)
        g.seeds[judge_unsigned(j, judge_item(j, c, "seeds", i), NULL, g.n - 1)] = 1;
    reputation_trust(trust, scores, &g, (uint16_t)judge_unsigned(j, c, "seed_bps", VOICE_BPS));
    vectors_same(j, c, "trust", trust, g.n);
    vectors_same(j, c, "scores", scores, g.n);
}
JUDGE_SECTION("scores.trust", NULL, scores_trust)

static void scores_ranks(struct judge *j, json_t *c)
{
    size_t n = vectors_count(j, c, "0", REPUTATION_SUBJECTS_MAX);
    uint16_t scores[REPUTATION_SUBJECTS_MAX];

    for (size_t i = 0; i < n; i++) {
        json_t *score = json_array_get(judge_list(j, c, "0"), i);

        scores[i] = json_is_null(score) ? REPUTATION_UNRANKED
                                        : (uint16_t)judge_unsigned(j, score, NULL, VOICE_BPS);
    }
    vectors_count(j, c, "1", n);
    for (size_t i = 0; i < n; i++)
        vectors_same_item(j, c, "1", i, reputation_rank(scores, n, i));
}
JUDGE_SECTION("scores.ranks", NULL, scores_ranks)

static void scores_served(struct judge *j, json_t *c)
{
    uint64_t to = vectors_positive(j, c, "1", UINT64_MAX), used = 0;

    for (size_t i = 0; i < vectors_count(j, c, "2", SIZE_MAX); i++) {
        json_t *log = judge_item(j, c, "2", i);
        uint64_t end = judge_unsigned(j, log, "1", to), start = judge_unsigned(j, log, "0", end);

        used += json_is_true(judge_at(j, log, "2")) ? end - start : 0;
    }
    judge_same_integer(j, c, "3", reputation_served(judge_unsigned(j, c, "0", to - 1), to, used));
}
JUDGE_SECTION("scores.served", NULL, scores_served)
