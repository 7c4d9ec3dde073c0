/* recover.c - see recover.h. The survivor checks the conditions again (src/group/recover.c). */
#include "recover.h"

#include <stdio.h>

#define RECOVER_LOSS                                                                               \
    "every write that this member had not received, even if it was acknowledged and certified. "   \
    "Nobody can list these writes; check the newest ones with their writers. A write that timed "  \
    "out may take effect. A reader that remembers a lost write refuses the committee until it is " \
    "started again without its folder `readers`"

/* Raft's order of logs. */
static bool recover_newer(const json_t *a, const json_t *b)
{
    if (number_of(a, "last_term") != number_of(b, "last_term"))
        return number_of(a, "last_term") > number_of(b, "last_term");
    return number_of(a, "last") > number_of(b, "last");
}

int recover_choose(const struct health *h, const struct health_member **ret)
{
    const struct health_member *best = NULL;

    if (h->verdict.majority || h->verdict.with_log > h->n / 2)
        return complain(STATUS_CHECK, "a majority has its logs: the committee needs no recovery");
    for (const struct health_member *m = h->members; m < h->members + h->n; m++) {
        const json_t *has_log = json_object_get(m->component, "has_log");

        if (m->component == NULL)
            return complain(STATUS_TIMEOUT,
                            "%.16s does not answer, and may still have its log: start every member "
                            "with its own key, on an empty directory where the data is lost",
                            m->address.p);
        if (has_log == NULL)
            return complain(STATUS_CHECK, "%.16s runs a build without recovery: upgrade it first",
                            m->address.p);
        if (json_is_true(has_log) && (best == NULL || recover_newer(m->component, best->component)))
            best = m;
    }
    if (best == NULL)
        return complain(STATUS_CHECK, "no member has a log: bring the newest backup back with "
                                      "`coalition restore --accept-loss`");
    *ret = best;
    return 0;
}

json_t *recover_plan(const struct health_member *survivor)
{
    return json_pack("{s:s%, s:I, s:s}", "survivor", survivor->address.p, (size_t)64, "last",
                     (json_int_t)number_of(survivor->component, "last"), "may_be_lost",
                     RECOVER_LOSS);
}

void recover_print(const json_t *plan)
{
    printf("survivor: %s\nkept: its log, up to entry %lld; the other members are filled from it\n"
           "may be lost: %s\n",
           text_at(plan, "survivor"), number_of(plan, "last"), text_at(plan, "may_be_lost"));
    flush_output();
}
