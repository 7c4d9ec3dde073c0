/* life.c - see life.h. */
#include "agent/life.h"
#include "compute/compute.h"
#include "kit/numbers.h"

#include <coalition/section.h>

#include <string.h>

#define VARIANTS_MAX 256u

MK_STRUCT_DEFINE(agent_bar, "AgentBar", AGENT_BAR_TABLE)
MK_SEQ_DEFINE(agent_values, mk_i64, VARIANTS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(agent_axis, "AgentAxis", AGENT_AXIS_TABLE)
MK_SEQ_DEFINE(agent_variants, agent_axis, VARIANTS_MAX, 0)
MK_STRUCT_DEFINE(agent_life, "AgentLife", AGENT_LIFE_TABLE)
MK_ENUM_DEFINE(agent_verdict, "TrialVerdict", AGENT_VERDICT_TABLE)
MK_STRUCT_DEFINE(agent_trial, "Trial", AGENT_TRIAL_TABLE)

const struct agent_life agent_life_defaults = {.window = COA_DAY_MS,
                                               .floor_bps = 5200,
                                               .over = 30,
                                               .grace = 365,
                                               .patience = 60,
                                               .share_bps = 2000,
                                               .fresh = 10 * COA_MINUTE_MS,
                                               .unread = 2,
                                               .beat = COA_DAY_MS,
                                               .linger = 10 * COA_SECOND_MS,
                                               .grant = 30 * COA_DAY_MS,
                                               .author_bps = 5000,
                                               .staged = 90,
                                               .bar = {.least = 60, .margin = 50, .strength = 270}};

int agent_check_amounts(struct coa_tree *table, const char *const *paths, struct mk_fault *reterr)
{
    for (; *paths != NULL; paths++) {
        const struct coa_tree *amount = coa_tree_at(table, *paths);
        const char *text = amount != NULL ? coa_tree_text(amount).p : NULL;

        if (text != NULL && text[0] != '\0' && text[strspn(text, "0123456789")] == '\0')
            return coa_tree_fail(
                amount, reterr,
                "%s is ambiguous; write %s for micro-dollars, or \"%s.00\" for dollars", *paths,
                text, text);
    }
    return 0;
}

static int life_shorten(struct coa_tree *table, struct mk_fault *reterr)
{
    (void)reterr;
    coa_tree_entries(table, "variants");
    return 0;
}

static int life_check(const void *value, struct mk_fault *reterr)
{
    const struct agent_life *l = value;
    const uint64_t most = COMPUTE_MICROUSD_MAX;
    const struct {
        const char *key;
        uint64_t value, least, most;
    } ranges[] = {{"window", l->window, 1, most},
                  {"over", l->over, 1, UINT16_MAX},
                  {"patience", l->patience, 1, UINT32_MAX},
                  {"unread", l->unread, 1, UINT32_MAX},
                  {"staged", l->staged, 1, UINT16_MAX},
                  {"least", l->bar.least, 2, UINT16_MAX},
                  {"floor_bps", l->floor_bps, 0, VOICE_BPS},
                  {"share_bps", l->share_bps, 0, VOICE_BPS},
                  {"author_bps", l->author_bps, 0, VOICE_BPS},
                  {"capital", l->capital, 0, most},
                  {"burn", l->burn, 0, most},
                  {"cost", l->cost, 0, most},
                  {"fresh", l->fresh, 0, most},
                  {"beat", l->beat, 0, most},
                  {"linger", l->linger, 0, most},
                  {"grant", l->grant, COA_SECOND_MS, COA_SECOND_MS * COMPUTE_DURATION_MAX}};

    for (size_t i = 0; i < MK_COUNT(ranges); i++) {
        if (ranges[i].value < ranges[i].least || ranges[i].value > ranges[i].most)
            return mk_fault(reterr, MK_EMALFORMED, "%s: %s must be %llu to %llu", ranges[i].key,
                            ranges[i].key, (unsigned long long)ranges[i].least,
                            (unsigned long long)ranges[i].most);
    }
    for (size_t i = 0, n = 1; i < l->variants.n; i++) {
        n *= l->variants.v[i].value.n;
        if (n > VARIANTS_MAX)
            return mk_fault(reterr, MK_EMALFORMED, "variants: at most %u combinations",
                            VARIANTS_MAX);
    }
    if (l->workload.n > 0 && l->grant <= 2 * l->window)
        return mk_fault(reterr, MK_EMALFORMED, "grant: a grant must last more than two windows");
    return 0;
}

int agent_life_read(struct agent_life *ret, const char *file, struct mk_bytes text,
                    struct mk_arena *a, struct mk_fault *reterr)
{
    static const struct coa_form form = {&agent_life_type, &agent_life_defaults,
                                         .shorten = life_shorten, .check = life_check};
    int rv = coa_read_section(ret, &form, file, text, "life", a, reterr);

    if (rv != MK_ENOTFOUND)
        return rv;
    *ret = agent_life_defaults;
    return 0;
}

void agent_tally_add(struct agent_tally *t, int32_t own, int32_t candidate)
{
    mk_i128_d difference = (mk_i128_d)candidate - own;

    t->questions++;
    t->own += own;
    t->candidate += candidate;
    t->squares += difference * difference;
}

static uint32_t life_strength(const struct agent_tally *t)
{
    mk_i128_d lead = t->candidate - t->own, variation = t->questions * t->squares - lead * lead;
    mk_i128_d scaled = 100 * lead * lead * (t->questions - 1);

    if (scaled == 0)
        return 0;
    return variation == 0 || scaled / variation > UINT32_MAX ? UINT32_MAX
                                                             : (uint32_t)(scaled / variation);
}

struct agent_trial agent_tally_judge(const struct agent_tally *t, const struct agent_bar *bar)
{
    struct agent_trial trial = {.questions = t->questions};

    if (t->questions == 0)
        return trial;
    trial.own_bps = (int32_t)(t->own / t->questions);
    trial.candidate_bps = (int32_t)(t->candidate / t->questions);
    trial.better_bps = (int32_t)((t->candidate - t->own) / t->questions);
    trial.strength = life_strength(t);
    if (t->questions < bar->least || trial.strength < bar->strength)
        return trial;
    if (t->candidate <= t->own)
        trial.verdict.tag = agent_verdict_Reject;
    else if (trial.better_bps >= bar->margin)
        trial.verdict.tag = agent_verdict_Adopt;
    return trial;
}
