/* vectors.c - the sections of agents.json on an agent's life. live_prophet.py judges prophet's
 * figures, since its policy is Python. */
#include "agent/life.h"
#include "gateway/data/rules.h"
#include "judge.h"

#include "../../../test/sim/prng.h"

static void vectors_release(void *json)
{
    json_decref(json);
}

/* Applies a rule to the named members of a case. */
static json_t *vectors_apply(struct judge *j, const char *rule, json_t *c, const char *const *keys)
{
    json_t *result = door_rule(rule, c);

    judge_defer(j, vectors_release, result);
    for (; keys != NULL && *keys != NULL; keys++)
        judge_at(j, c, *keys);
    return result;
}

static void vectors_same(struct judge *j, json_t *c, json_t *got, const char *const *keys)
{
    for (; *keys != NULL; keys++)
        judge_same_json(j, c, *keys, json_incref(json_object_get(got, *keys)));
}
#define KEYS(...) ((const char *const[]){__VA_ARGS__, NULL})

static void vectors_scores(struct judge *j, json_t *c)
{
    json_t *in = json_pack("{s:[O],s:O}", "forecasts", judge_at(j, c, "p"), "outcome",
                           judge_at(j, c, "outcome"));

    judge_defer(j, vectors_release, in);
    judge_same_json(j, c, "score",
                    json_incref(json_array_get(vectors_apply(j, "scores", in, NULL), 0)));
}
JUDGE_SECTION("brier", "score", vectors_scores)

/* A case's `strength` is the result; the bar is the default one. */
static void vectors_verdict(struct judge *j, json_t *c)
{
    json_t *in =
        json_pack("{s:O,s:O,s:O,s:O,s:i}", "own", judge_at(j, c, "own"), "candidate",
                  judge_at(j, c, "candidate"), "least", judge_at(j, c, "least"), "margin",
                  judge_at(j, c, "margin"), "strength", (int)agent_life_defaults.bar.strength);

    judge_defer(j, vectors_release, in);
    vectors_same(j, c, vectors_apply(j, "verdict", in, NULL),
                 KEYS("questions", "better_bps", "strength", "verdict"));
}
JUDGE_SECTION("experiments", NULL, vectors_verdict)

/* By a candidate's true lead: how often it is adopted when scores differ by chance. */
static void vectors_odds(struct judge *j, json_t *section)
{
    enum { SEED = 7, TRIALS = 2000, NOISE = 3000 };
    const struct agent_bar *bar = &agent_life_defaults.bar;
    const char *lead;
    json_t *stated;

    json_object_foreach(section, lead, stated)
    {
        json_t *number = json_loads(lead, JSON_DECODE_ANY, NULL);
        int32_t own = NOISE - (int32_t)json_integer_value(number), adopted = 0;
        struct prng dice = {SEED};

        for (unsigned i = 0; i < TRIALS; i++) {
            struct agent_tally t = {0};

            while (t.questions < bar->least)
                agent_tally_add(&t, own,
                                (int32_t)((mk_u128_d)prng_next(&dice) * (2 * NOISE + 1) >> 64));
            adopted += agent_tally_judge(&t, bar).verdict.tag == agent_verdict_Adopt;
        }
        json_decref(number);
        judge_same_integer(j, section, lead, 1000 * adopted / TRIALS);
    }
}
JUDGE_SECTION("adopted in a thousand", NULL, vectors_odds)

static void vectors_life(struct judge *j, json_t *section)
{
    for (size_t r = 0; r < json_array_size(judge_list(j, section, "runs")); r++) {
        json_t *run = judge_item(j, section, "runs", r);
        json_t *in = json_pack("{s:O,s:{}}", "life", judge_at(j, section, "life"), "state");

        judge_defer(j, vectors_release, in);
        for (size_t w = 0; w < json_array_size(judge_list(j, run, "windows")); w++) {
            json_t *window = judge_item(j, run, "windows", w), *got;

            json_object_set(in, "seen", judge_at(j, window, "seen"));
            got = vectors_apply(j, "window", in, NULL);
            vectors_same(j, window, got, KEYS("may", "retire"));
            json_object_set(in, "state", json_object_get(got, "state"));
        }
    }
}
JUDGE_SECTION("life", "runs", vectors_life)

static void vectors_successor(struct judge *j, json_t *c)
{
    json_t *got =
        vectors_apply(j, "successor", c, KEYS("successor", "me", "running", "ranks", "gone"));

    judge_same_json(j, c, "marker", json_incref(got));
}
JUDGE_SECTION("successors", "marker", vectors_successor)
