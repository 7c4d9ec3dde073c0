/* vectors.c - the section aggregates.kth of society.json. */
#include "judge.h"

#include "roll/roll.h"

static void roll_section(struct judge *j, json_t *c)
{
    struct mk_score cards[SPAN_DEPLOYMENTS_MAX] = {{0}}, agreed;
    size_t n = json_array_size(judge_list(j, c, "0"));

    if (n > SPAN_DEPLOYMENTS_MAX)
        judge_stop(j, c, "0", "a roll has fewer fabrics");
    for (size_t i = 0; i < n; i++)
        cards[i] =
            *(struct mk_score *)judge_datum(j, judge_item(j, c, "0", i), NULL, &mk_score_type);
    if (roll_agree(&agreed, cards, n, (unsigned)judge_unsigned(j, c, "1", UINT16_MAX))) {
        judge_same_integer(j, judge_list(j, c, "2"), "0", agreed.score_bps);
        judge_same_integer(j, judge_list(j, c, "2"), "1", agreed.valid_until_ms);
    } else {
        judge_same_json(j, c, "2", json_null());
    }
}
JUDGE_SECTION("aggregates.kth", NULL, roll_section)
