/* vectors.c - the section aggregates.watchdog of society.json. */
#include "judge.h"

#include "watchdog/watchdog.h"

static void watchdog_section(struct judge *j, json_t *c)
{
    uint32_t v[5];

    for (size_t i = 0; i < sizeof v / sizeof v[0]; i++)
        v[i] = (uint32_t)judge_unsigned(j, judge_item(j, c, "0", i), NULL, UINT32_MAX);
    judge_same_integer(
        j, c, "1",
        watchdog_judge(&(struct watchdog_report){.commits = v[0], .cites = v[1], .readers = v[2]},
                       v[3], v[4]));
}
JUDGE_SECTION("aggregates.watchdog", NULL, watchdog_section)
