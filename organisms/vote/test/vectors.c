/* vectors.c - the section aggregates.vote of society.json. */
#include "judge.h"

#include "vote/vote.h"

static void vote_section(struct judge *j, json_t *c)
{
    size_t n = json_array_size(judge_list(j, c, "0"));
    uint32_t *labels = mk_arena_take(judge_arena(j), (n + 1) * sizeof *labels);
    struct vote_label label;

    for (size_t i = 0; i < n; i++)
        labels[i] = (uint32_t)judge_unsigned(j, judge_item(j, c, "0", i), NULL, UINT32_MAX);
    label = vote_decide(labels, n, (unsigned)judge_unsigned(j, c, "1", UINT16_MAX),
                        (unsigned)judge_unsigned(j, c, "2", UINT16_MAX));
    judge_same_json(j, c, "3", label.some ? json_integer(label.v) : json_null());
}
JUDGE_SECTION("aggregates.vote", NULL, vote_section)
