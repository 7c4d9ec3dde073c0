/* test_year.c - a year of each service on the simulator's clock
 * (docs/development/testing.md, "The year").
 *
 *     test_year [SERVICE...]      YEAR_LONG=1 for a whole year; else a sample of twelve days
 *
 * Each day has a few seconds of ordinary use, and the rest is skipped. The four quarters have the
 * same calendar of mishaps, so the last can be compared with the second. The first is for warming
 * up. */
#include "cases.h"
#include "meter.h"

#include "group/group_int.h"
#include "node/node.h"

#include <inttypes.h>

#define YEAR_DAYS 365u
#define YEAR_QUARTER 91u
#define YEAR_SAMPLE 12u /* days, in which each mishap occurs once */
#define YEAR_USES 16u   /* a day */

/* Member 0 stays all year, and is the one that is measured. */
struct quarter {
    uint64_t state, disk; /* bytes: at its end, and at most */
    uint64_t steps, uses;
    struct mk_caps caps; /* at its end */
};

/* --- living ----------------------------------------------------------------------------------- */

static void year_set_clock(struct run *r, unsigned member, int64_t by_ms)
{
    world_kill(r->w, member);
    world_clock_jump(r->w, member, by_ms);
    sim_committee_recover(r->c);
}

static void year_mishaps(struct run *r)
{
    const unsigned day = r->day % YEAR_QUARTER, quarter = r->day / YEAR_QUARTER;
    const int64_t wrong_ms = (quarter % 2 == 0 ? 2 : -2) * (int64_t)COA_HOUR_MS;

    if (day == 2 && r->workload->careless != NULL)
        r->workload->careless(r);
    if (day == 4 || day == 7)
        year_set_clock(r, quarter % r->c->members, day == 4 ? wrong_ms : -wrong_ms);
    if (day % 30 == 8 && r->c->members > 1)
        sim_committee_replace(r->c, 1 + r->day / 30 % 2);
    if (day == 10) {
        sim_committee_strike(r->c, SIM_POWER_CUT);
        sim_committee_recover(r->c);
    }
}

/** The bytes of a snapshot, without the changes of the roster, which every committee keeps. */
static uint64_t year_weigh(struct run *r)
{
    struct mk_state *s = sim_committee_host(r->c, 0)->group->st;
    struct mk_buf snapshot = {0};
    uint64_t bytes;

    mk_state_snapshot(s, &snapshot);
    bytes = snapshot.n;
    mk_buf_done(&snapshot);
    for (uint64_t epoch = 2; epoch <= mk_state_roster(s)->epoch; epoch++)
        bytes -= mk_encoded_len(&mk_roster_change_type, mk_state_change(s, epoch));
    return bytes;
}

static uint64_t year_disk(struct run *r)
{
    const char *const *archives = r->workload->archives;
    uint64_t bytes = world_disk_used(r->w, 0, "");

    for (size_t i = 0; i < MK_COUNT(r->workload->archives) && archives[i] != NULL; i++)
        bytes -= world_disk_used(r->w, 0, archives[i]);
    return bytes;
}

static void year_day(struct run *r, struct quarter *q)
{
    const uint64_t ends_ms = world_time(r->w) + COA_DAY_MS;
    uint64_t before;

    r->c->hurried = false;
    year_mishaps(r);
    r->c->hurried = r->day % 7 != 0; /* members that differ go on differing */
    run_tidy(r);
    if (r->workload->daily != NULL)
        r->workload->daily(r);
    before = meter.steps;
    r->workload->use(r, YEAR_USES);
    q->steps += meter.steps - before;
    q->uses += YEAR_USES * r->c->members;
    run_tidy(r);
    run_pass(r, mk_sub_sat(ends_ms, world_time(r->w)));
    q->disk = mk_max(q->disk, year_disk(r));
    if (r->day % YEAR_QUARTER == YEAR_QUARTER - 1) {
        q->state = year_weigh(r);
        q->caps = run_caps(r);
    }
}

/* --- judging ---------------------------------------------------------------------------------- */

/** A cap that rolls and is still filling, so that the state is not yet at its size; or NULL. */
static const struct mk_cap *year_filling(const struct quarter *early, const struct quarter *late)
{
    for (unsigned i = 0; i < late->caps.n; i++) {
        const struct mk_cap *cap = &late->caps.v[i];

        if (cap->rolls && cap->used > early->caps.v[i].used + early->caps.v[i].used / 8)
            return cap;
    }
    return NULL;
}

/** A cap that refuses and would be full within ten years at this rate; or NULL. */
static const struct mk_cap *year_running_out(const struct quarter *early,
                                             const struct quarter *late)
{
    for (unsigned i = 0; i < late->caps.n; i++) {
        const struct mk_cap *cap = &late->caps.v[i];

        if (!cap->rolls &&
            cap->used + 20 * mk_sub_sat(cap->used, early->caps.v[i].used) > cap->allowed)
            return cap;
    }
    return NULL;
}

/* Numbers get longer, a table that grows costs its logarithm, and the disk holds two snapshots and
 * a log whose length depends on when the last was taken. A cost in proportion to the service's age
 * would more than double. */
static const char *year_verdict(const struct quarter *early, const struct quarter *late,
                                bool may_grow)
{
    const uint64_t growth = mk_sub_sat(late->state, early->state);

    if (year_running_out(early, late) != NULL)
        return "a cap that refuses keeps filling";
    if (growth > early->state / 50 + 2048 && !may_grow && year_filling(early, late) == NULL)
        return "the state keeps growing";
    if (late->disk > early->disk + early->disk / 8 + 3 * growth + METER_SEGMENT_BYTES)
        return "the disk keeps growing";
    if (late->steps * early->uses > (early->steps + early->steps / 5) * late->uses)
        return "the cost of an operation keeps growing";
    return NULL;
}

static void year_report(const struct run *r, const struct quarter *early,
                        const struct quarter *late)
{
    const struct mk_cap *cap = year_running_out(early, late);

    printf("# %s: state %" PRIu64 " to %" PRIu64 " KiB, disk %" PRIu64 " to %" PRIu64
           " KiB, %" PRIu64 " to %" PRIu64 " steps a use",
           r->workload->type, early->state >> 10, late->state >> 10, early->disk >> 10,
           late->disk >> 10, early->steps / early->uses, late->steps / late->uses);
    if (cap != NULL || (cap = year_filling(early, late)) != NULL)
        printf("; %s is at %" PRIu64 " of %" PRIu64, cap->name, cap->used, cap->allowed);
    if (r->workload->grows != NULL)
        printf("; it grows, since %s", r->workload->grows);
    printf("\n");
}

/** The first trouble of so many days; "" if there was none. */
static struct mk_fault year_live(const struct coa_service *s, const struct workload *w,
                                 unsigned days)
{
    struct quarter q[5] = {{0}};
    struct mk_fault trouble;
    struct run *r;

    meter.scaled = true;
    r = run_open(s, w, NULL, /* small= */ true);
    for (; r->day < days && run_is_well(r); r->day++)
        year_day(r, &q[mk_min(r->day / YEAR_QUARTER, 4)]);
    if (run_is_well(r) && days == YEAR_DAYS) {
        const char *verdict = year_verdict(&q[1], &q[3], w->grows != NULL);

        year_report(r, &q[1], &q[3]);
        run_expect(r, verdict == NULL, verdict);
    }
    trouble = r->trouble;
    run_close(r);
    meter_reset();
    return trouble;
}

static void test_a_year(void **state)
{
    const struct coa_service *s = *state;
    struct mk_fault trouble =
        year_live(s, workload_of(s), cases_are_long() ? YEAR_DAYS : YEAR_SAMPLE);

    if (trouble.text[0] != '\0')
        fail_msg("%s", trouble.text);
}

/* --- that it can fail ------------------------------------------------------------------------- */

static void test_the_first_release_is_wedged(void **state)
{
    static const char *const types[] = {"board", "market", "reputation"};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(types); i++) {
        const struct coa_service *s = coa_service_of(coa_services, mk_str_of(types[i]));
        struct mk_fault trouble;

        meter.unrevised = true;
        trouble = year_live(s, workload_of(s), YEAR_SAMPLE);
        printf("# at revision 0, %s\n", trouble.text);
        assert_non_null(strstr(trouble.text, "day 2: an honest write is refused"));
    }
}

static void test_growth_is_found(void **state)
{
    const struct quarter early = {100000, 2000000, 500, 10, {{{"rows", 100, 1000, true}}, 1}};
    struct quarter late = early;

    (void)state;
    assert_null(year_verdict(&early, &late, false));
    late.steps = 610;
    assert_non_null(strstr(year_verdict(&early, &late, false), "cost"));
    late.disk = 3500000;
    assert_non_null(strstr(year_verdict(&early, &late, false), "disk"));
    late = early;
    late.state = 115000;
    assert_non_null(strstr(year_verdict(&early, &late, false), "state"));
    late.caps.v[0].used = 200;
    assert_null(year_verdict(&early, &late, false));
    late.caps.v[0].rolls = false;
    assert_non_null(strstr(year_verdict(&early, &late, false), "refuses"));
}

int main(int argc, char **argv)
{
    const struct CMUnitTest controls[] = {
        cmocka_unit_test(test_the_first_release_is_wedged),
        cmocka_unit_test(test_growth_is_found),
    };

    return cases_run(argc, argv, test_a_year, /* all= */ false, controls, MK_COUNT(controls));
}
