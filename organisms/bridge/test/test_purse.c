/* test_purse.c - what a bridge counts against its caps, and when it stops selling. The cloud is a
 * function in the simulated world, whose machines boot for ever. */
#include "bed.h"

#include <mosaik/text.h>

#include <string.h>

#define CASE(name) static void name(__attribute__((unused)) void **state)
#define SPENT bed_shop(bed.bridge)->purse.spent
#define HOUR 100000u
#define DAY (24 * HOUR)
#define MINUTE (HOUR / 60)
#define DAY_S 86400u
#define INSTANCE                                                                        \
    "<instancesSet><item><instanceId>i</instanceId><instanceState><name>pending</name>" \
    "</instanceState></item></instancesSet>"

static struct {
    struct mk_http_server server;
    unsigned status; /* of every answer, unless it is 0 */
} cloud;

static void cloud_answer(struct mk_http_server *s, struct mk_http_asked *a,
                         const struct mk_http_message *m)
{
    const char *xml = cloud.status != 0 ? "<Response/>"
                                        : "<Response>" INSTANCE "<reservationSet><item>" INSTANCE
                                          "</item></reservationSet></Response>";

    (void)s;
    (void)m;
    mk_http_answer(a,
                   &(struct mk_http_message){cloud.status != 0 ? cloud.status : 200,
                                             .body = MK_BYTES(xml, strlen(xml))},
                   false);
}

/* Moves the module's clock to that hour of the next day. */
static void pass_midnight(unsigned hour)
{
    const uint64_t now_ms = bridge_module_ms(bed_shop(bed.bridge));
    const uint64_t then_ms = (now_ms / COA_DAY_MS + 1) * COA_DAY_MS + hour * COA_HOUR_MS;

    world_clock_jump(bed.w, bed.module->first, (int64_t)(then_ms - now_ms));
    BED_UNTIL(bed_card().refreshed_at >= then_ms);
}

static int open_cloud(void **state)
{
    (void)state;
    bed_open(1, 0);
    cloud.server = (struct mk_http_server){cloud_answer};
    cloud.status = 0;
    assert_int_equal(mk_http_listen(world_node(bed.w, 9), &cloud.server, "n9:80", NULL), 0);
    bed.settings =
        "secret = 'secret'\ndeny = []\ncap = { day = '5', month = '200', grant = '100' }\nboot = "
        "'1d'\n"
        "card_every = '10s'\nsweep_every = '20s'\nrunner = { url = 'http://n9/', sha256 = '"
        "1111111111111111111111111111111111111111111111111111111111111111' }\n"
        "[[backend]]\nkind = 'aws'\nendpoint = 'http://n9'\nregion = 'home'\nlogin = 'login'\n"
        "machines = 5\nplace = { image = 'i', subnet = 's', security_group = 'g' }\n"
        "types = [{ name = 't', millicores = 2000, ram_mib = 4096, hour = '0.1' }]\n";
    bed.bridge = bed_bridge(bed.module, "bridge", 1, "");
    BED_UNTIL(bed_card().declared_rates.n > 0);
    pass_midnight(12);
    return 0;
}

static int close_cloud(void **state)
{
    mk_http_close(&cloud.server);
    return bed_close(state);
}

static struct compute_letter bought(uint32_t seconds)
{
    const struct compute_letter l = bed_rent(seconds);
    const struct bridge_job *j;

    bed_post(l, &bed.requester);
    BED_UNTIL((j = bridge_job_of(bed_shop(bed.bridge), &l.grant)) != NULL && j->caller.task.made);
    return l;
}

static void end_early(const struct compute_letter *l)
{
    const uint64_t at = bed_job(l)->logged_to;
    struct compute_command c = {compute_command_Log,
                                .u.log = {l->grant, .start = at, .end = at, .final = true}};

    compute_command_sign(&c, &bed.module->reference.deployment, &bed.stall.operator_);
    /* The first try finds that the clock has ended the client's session. */
    BED_UNTIL(sim_committee_send(bed.module, &compute_command_type, &c) == 0);
    BED_UNTIL(bridge_job_of(bed_shop(bed.bridge), &l->grant) == NULL);
}

static struct mk_cap cap_named(const char *name)
{
    const struct mk_driver *d = &bed_shop(bed.bridge)->driver;
    struct mk_caps caps = {0};

    d->ops->caps(d, &caps);
    while (caps.n > 0 && strcmp(caps.v[caps.n - 1].name, name) != 0)
        caps.n--;
    assert_true(caps.n > 0);
    return caps.v[caps.n - 1];
}

CASE(a_grant_is_counted_day_by_day_and_only_while_it_runs)
{
    const struct compute_letter month = bought(30 * DAY_S);

    assert_in_range(SPENT.today, DAY / 2 - MINUTE, DAY / 2);
    pass_midnight(6);
    assert_int_equal(SPENT.today, DAY);
    sim_committee_strike(bed.bridge, SIM_POWER_CUT);
    sim_committee_recover(bed.bridge);
    BED_UNTIL(bed_state_is(bed.bridge, "selling"));
    assert_int_equal(cap_named("day_microusd").used, DAY);
    assert_in_range(SPENT.total, DAY * 3 / 2 - MINUTE, DAY * 3 / 2);
    end_early(&month);
    assert_in_range(SPENT.today, DAY / 4, DAY / 4 + 3 * MINUTE);
    pass_midnight(6);
    assert_int_equal(SPENT.today, 0);
    assert_in_range(SPENT.total, DAY * 3 / 4 - MINUTE, DAY * 3 / 4 + 3 * MINUTE);
}

CASE(the_card_states_the_longest_grant_that_the_caps_allow)
{
    struct compute_letter first, longer;

    assert_true(mk_str_is(bed_card().schemes.v[1], "max_duration_sec 3600000"));
    first = bought(30 * DAY_S);
    bought(30 * DAY_S);
    /* The rest of today, and two hours of tomorrow, less the moments that have passed. */
    BED_UNTIL(mk_str_is(bed_card().schemes.v[1], "max_duration_sec 46800"));
    longer = bed_rent(46801);
    assert_int_equal(bed_job(&longer)->phase, compute_phase_Expired);
    bought(46800);
    pass_midnight(0);
    assert_in_range(SPENT.today, 2 * DAY + HOUR, 5000000);
    assert_true(bed_state_is(bed.bridge, "`cap` is reached"));
    assert_true(cap_named("day_microusd").used > cap_named("day_microusd").allowed * 9 / 10);
    end_early(&first);
    BED_UNTIL(bed_card().declared_rates.n > 0);
}

CASE(a_cloud_that_gives_no_list_is_not_for_sale)
{
    const struct compute_letter waiting = bed_rent(3600);

    cloud.status = 503;
    BED_UNTIL(bed_card().declared_rates.n == 0);
    assert_true(bed_state_is(bed.bridge, "no place is open"));
    bed_post(waiting, &bed.requester);
    world_run(bed.w, 5000);
    cloud.status = 0;
    BED_UNTIL(SPENT.today > 0);
    assert_int_equal(cap_named("unavailable_places").used, 0);
    cloud.status = 401;
    BED_UNTIL(bed_state_is(bed.bridge, "every place is closed"));
    assert_int_equal(cap_named("unavailable_places").used, cap_named("unavailable_places").allowed);
}

/* --- without a world -------------------------------------------------------------------------- */

static uint64_t draw(uint64_t *seed, uint64_t below)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (*seed >> 20) % below;
}

/* Buys machines for as long as the budget allows each, and adds up every day by itself. */
CASE(no_day_and_no_month_passes_its_cap)
{
    enum { DAYS = 200, MACHINES = 6 };

    for (uint64_t i = 0, seed = 1; i < 500; i++) {
        const struct bridge_cap cap = {
            draw(&seed, 20 * DAY), draw(&seed, 400 * DAY), {true, UINT64_MAX}};
        const uint64_t now_ms = (20000 + draw(&seed, 800)) * COA_DAY_MS + draw(&seed, COA_DAY_MS);
        struct bridge_spent spent = {.day = (uint32_t)(now_ms / COA_DAY_MS)};
        uint64_t days[DAYS] = {0}, month = 0;
        struct bridge_budget b;
        char date[MK_DATE_TEXT];

        bridge_budget_init(&b, &cap, &spent);
        for (unsigned m = 0; m < MACHINES; m++) {
            const uint64_t hour = 1000 + draw(&seed, 8 * HOUR);
            const uint64_t until_ms = now_ms + mk_min(bridge_budget_longest_ms(&b, hour, now_ms),
                                                      draw(&seed, COMPUTE_DURATION_MAX * 1000ull));
            const uint64_t today =
                bridge_period_cost(&b.periods[BRIDGE_TODAY], hour, now_ms, until_ms);

            for (uint64_t d = 0, from_ms = spent.day * COA_DAY_MS; d < DAYS;
                 d++, from_ms += COA_DAY_MS)
                days[d] += bridge_period_cost(
                    &(struct bridge_period){from_ms, from_ms + COA_DAY_MS}, hour, now_ms, until_ms);
            b.periods[BRIDGE_TODAY].used += today;
            b.periods[BRIDGE_THIS_MONTH].used += today;
            bridge_budget_commit(&b, hour, until_ms);
        }
        for (uint64_t d = 0; d < DAYS; d++) {
            month = strstr(mk_date_text((spent.day + d) * DAY_S, date), "-01T") != NULL ? 0 : month;
            month += days[d];
            assert_true(days[d] <= cap.day && month <= cap.month);
        }
    }
}

CASE(one_grant_costs_at_most_the_cap_of_a_day_unless_more_is_stated)
{
    struct bridge_budget b;

    bridge_budget_init(&b, &(struct bridge_cap){50000000, 900000000}, &(struct bridge_spent){0});
    assert_int_equal(bridge_budget_longest_ms(&b, HOUR, 0), 500 * COA_HOUR_MS);
}

#define SCENE(name) cmocka_unit_test_setup_teardown(name, open_cloud, close_cloud)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SCENE(a_grant_is_counted_day_by_day_and_only_while_it_runs),
        SCENE(the_card_states_the_longest_grant_that_the_caps_allow),
        SCENE(a_cloud_that_gives_no_list_is_not_for_sale),
        cmocka_unit_test(one_grant_costs_at_most_the_cap_of_a_day_unless_more_is_stated),
        cmocka_unit_test(no_day_and_no_month_passes_its_cap),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
