/* test_bridge.c - what goes wrong with letters, the module, disks and time, in the simulated world.
 */
#include "bed.h"
#include "twins.h"

#include "bridge/os.h"
#include "compute/courier.h"

#include <coalition/retirement.h>
#include <mosaik/redeploy.h>

#define CASE(name) static void name(__attribute__((unused)) void **state)
#define CLOSED(l) (bed_job(l)->phase == compute_phase_Closed)
#define STARTS (bed.hosts[0].starts + bed.hosts[1].starts)
#define RECEIPTS mk_surface_index(sim_committee_surfaces(bed.bridge), BRIDGE_RECEIPTS)
#define PRICE bed_card().declared_rates.v->core_hour_microusd
#define SOME_ID "'1111111111111111111111111111111111111111111111111111111111111111'"

static struct compute_letter served(uint32_t seconds)
{
    const struct compute_letter l = bed_rent(seconds);

    bed_post(l, &bed.requester);
    BED_UNTIL(bed_receipt(&l).number == 1);
    return l;
}

static void closes_unused(struct compute_letter l)
{
    BED_UNTIL(CLOSED(&l) && bed.hosts[0].n + bed.hosts[1].n == 0);
    assert_int_equal(bed_job(&l)->used.cpu_core_seconds, 0);
    assert_int_equal(bed_receipt(&l).number, 0);
}

static void is_dropped(struct compute_letter l, const struct mk_key *signer, const char *rule)
{
    bed_post(l, signer);
    BED_UNTIL(bed_refused(rule) == 1);
}

/* --- letters ---------------------------------------------------------------------------------- */

CASE(bad_letters_start_nothing)
{
    static const uint8_t small_order[COMPUTE_ITEM_SIZE];
    struct bridge_command post = {bridge_command_Post,
                                  .u.post = {{small_order, sizeof small_order}}};
    struct compute_letter l = bed_rent(600), content = l, reply = l, from = l;

    content.acl_fp.b[0]++;
    reply.reply = (struct mk_b32){{0}};
    from.from = (struct compute_opt_text){true, MK_STR("http://store/\nEND")};
    assert_int_equal(sim_committee_send(bed.bridge, &bridge_command_type, &post), 0);
    post.u.post.item.n--;
    assert_int_equal(sim_committee_send(bed.bridge, &bridge_command_type, &post), MK_EREFUSED);
    is_dropped(l, &bed.bridge->client, "letter: not its requester");
    is_dropped(content, &bed.requester, "content: not what was granted");
    is_dropped(reply, &bed.requester, "reply: a key of small order");
    is_dropped(from, &bed.requester, "from: not an http(s) URL");
    assert_int_equal(bed_refused("letter: not sealed to this bridge"), 1);
    closes_unused(l); /* after `patience` */
    is_dropped(l, &bed.requester, "letter: the grant is over");
    assert_int_equal(STARTS, 0);
}

CASE(only_a_new_login_key_gets_a_new_receipt)
{
    struct compute_letter first = served(600), second = first;

    second.ssh.b[0]++;
    for (unsigned i = 0; i < 5; i++)
        bed_post(first, &bed.requester);
    bed_post(second, &bed.requester);
    BED_UNTIL(bed_receipt(&first).number == 2);
    bed_post(first, &bed.requester);
    sim_committee_strike(bed.bridge, SIM_POWER_CUT);
    sim_committee_recover(bed.bridge);
    world_run(bed.w, 15000);
    assert_int_equal(RECEIPTS, 2);
    assert_int_equal(STARTS, 1);
}

static void forge(struct mk_http_server *s, struct mk_http_asked *a,
                  const struct mk_http_message *m)
{
    const struct compute_issuer stranger = {&MK_UNIVERSE, &bed.module->reference.deployment,
                                            &bed.bridge->client, MK_STR("first"), 22};
    struct compute_letter l;
    struct mk_buf item = {0};

    (void)s;
    assert_int_equal(compute_letter_open(&l, m->body, bed.stall.reply_secret.b, &bed.arena), 0);
    compute_receipt_issue(&item, &stranger, &(struct compute_login){l.grant, .dir = "", .verb = ""},
                          &l.reply);
    mk_http_answer(a, &(struct mk_http_message){.body = mk_buf_bytes(&item)}, false);
    mk_buf_done(&item);
}

static void put_off(struct mk_http_server *s, struct mk_http_asked *a,
                    const struct mk_http_message *m)
{
    (void)s;
    (void)m;
    mk_http_answer(a, &(struct mk_http_message){202}, false);
}

struct failure {
    int status;
    const char *words;
    bool came;
};

static void claimed(void *owner, int status, const struct compute_remote *login,
                    const struct mk_fault *fault)
{
    struct failure *expected = owner;

    assert_true(status == expected->status && login == NULL);
    assert_non_null(strstr(fault->text, expected->words));
    expected->came = true;
}

static void claim_fails(struct mk_http_server provider, uint64_t after_ms, struct failure expected)
{
    const struct compute_client client = {world_node(bed.w, 1), bed.module->bond, &bed.requester};
    struct compute_courier *courier;

    assert_int_equal(mk_http_listen(world_node(bed.w, 9), &provider, "n9:80", NULL), 0);
    assert_int_equal(compute_courier_open(&courier, &client, NULL, NULL), 0);
    bed_rival(COMPUTE_DIRECT_SCHEME "http://n9/");
    compute_courier_claim(
        courier, &(struct compute_claim){bed_rent(60).grant, &bed.ask, NULL, claimed, &expected});
    world_kill(bed.w, bed.bridge->first); /* it has no part in this */
    world_run(bed.w, after_ms);
    BED_UNTIL(expected.came);
    compute_courier_close(courier);
    mk_http_close(&provider);
}

CASE(a_forged_receipt_is_refused)
{
    claim_fails((struct mk_http_server){forge}, 0, (struct failure){MK_EREFUSED, "signature"});
}

CASE(a_provider_that_is_never_ready_is_given_up)
{
    claim_fails((struct mk_http_server){put_off}, 10 * COA_MINUTE_MS,
                (struct failure){MK_ETIMEDOUT, "did not come up"});
}

CASE(a_shuffle_without_rounds_is_waited_for)
{
    struct compute_letter l;

    bed_open(1, 0);
    bed.bridge = bed_bridge(bed.module, "bridge", 1,
                            "shuffle = { stable_id = " SOME_ID ", deployment = " SOME_ID
                            ", operator = " SOME_ID " }");
    BED_UNTIL(bed_card().schemes.n == 2);
    l = bed_rent(600);
    world_run(bed.w, 60000);
    assert_true(bed_state_is(bed.bridge, "the shuffle has no round") && !CLOSED(&l));
}

/* --- grants ----------------------------------------------------------------------------------- */

CASE(a_grant_runs_to_its_end_whatever_our_clock_says)
{
    const struct compute_letter l = served(100);
    struct compute_log log;
    struct mk_bytes item;

    world_clock_jump(bed.w, bed.bridge->first, 20 * COA_MINUTE_MS);
    BED_UNTIL(CLOSED(&l) && bed.hosts[0].n == 0);
    assert_int_equal(bed_job(&l)->logged_to, bed_job(&l)->valid_to);
    assert_in_range(bed_job(&l)->used.cpu_core_seconds, 49, 51);
    assert_int_equal(mk_stream_get(sim_committee_surfaces(bed.module), COMPUTE_LOGS, 3, &item), 0);
    assert_int_equal(mk_decode(&log, &compute_log_type, item, NULL, NULL), 0);
    assert_true(!log.final && log.evidence.some && log.evidence.v.clock == RECEIPTS);
    world_kill(bed.w, bed.bridge->first); /* an idle hour is cheap to simulate */
    world_run(bed.w, 59 * COA_MINUTE_MS);
    sim_committee_recover(bed.bridge);
    world_run(bed.w, 20000);
    assert_int_equal(bed_receipt(&l).number, 1);
    BED_UNTIL(mk_map_count(sim_committee_surfaces(bed.bridge), BRIDGE_RECEIPTS) == 0);
}

CASE(what_cannot_be_served_closes_without_use)
{
    struct compute_letter l = bed_rent(10); /* it ends while booting */

    bed.hosts[0].slow = true;
    bed_post(l, &bed.requester);
    closes_unused(l);
    bed.ask.workload.tdx = true;
    l = bed_rent(600);
    assert_int_equal(bed_job(&l)->phase, compute_phase_Expired);
    bed.ask.workload = (struct compute_workload){{{1}}, 1, 1}; /* too small for the runner */
    bed_post(l = bed_rent(600), &bed.requester);
    closes_unused(l);
    assert_int_equal(STARTS, 1);
}

CASE(a_host_that_falls_silent_is_replaced_and_swept_later)
{
    const struct compute_letter l = served(600);

    world_run(bed.w, 15000);
    bed.hosts[0].trouble = "ssh: Connection timed out";
    BED_UNTIL(bed.hosts[1].n == 1 && bed_receipt(&l).number == 2);
    assert_int_equal(bed_job(&l)->used.cpu_core_seconds, 5);
    bed.hosts[0].trouble = NULL;
    BED_UNTIL(bed.hosts[0].n == 0);
    assert_true(bed.hosts[1].n == 1 && mk_str_is(bed_receipt(&l).host, "second"));
}

CASE(a_machine_lost_in_the_last_tenth_is_not_replaced)
{
    const struct compute_letter l = served(150);

    world_run(bed.w, 136000);
    bed.hosts[0].n = 0;
    BED_UNTIL(CLOSED(&l));
    assert_true(STARTS == 1 && bed_job(&l)->logged_to < bed_job(&l)->valid_to);
}

CASE(a_log_begins_where_the_module_says)
{
    const struct compute_letter l = served(60);
    struct compute_command c = {compute_command_Log,
                                .u.log = {l.grant, .start = bed_job(&l)->valid_from,
                                          .end = bed_job(&l)->valid_from + 30000, .usage = {15}}};

    compute_command_sign(&c, &bed.module->reference.deployment, &bed.stall.operator_);
    assert_int_equal(sim_committee_send(bed.module, &compute_command_type, &c), 0);
    BED_UNTIL(CLOSED(&l));
    assert_in_range(bed_job(&l)->used.cpu_core_seconds, 29, 30);
}

CASE(the_price_follows_demand)
{
    struct compute_letter l;

    bed.ask.workload.min_cpu_millicores = 3500;
    served(45);
    l = served(45);
    BED_UNTIL(PRICE == 20400 && bed_card().capabilities.max_cpu_millicores == 7500);
    BED_UNTIL(CLOSED(&l));
    world_run(bed.w, 45000);
    assert_int_equal(PRICE, 20808);
    bed_rival("");
    bed_rent(10);
    BED_UNTIL(PRICE == 20392);
    assert_int_equal(bridge_seller_rank(bed_shop(bed.bridge)->sellers, PRICE), 2);
}

/* --- the bridge's own troubles ---------------------------------------------------------------- */

CASE(any_fault_leaves_one_machine_and_one_receipt)
{
    for (unsigned seed = 0; seed < 10 * SIM_FAULTS; seed += unit_stride()) {
        struct compute_letter l;

        bed_open(seed, seed % 2 == 0 ? 3 : 1);
        bed_post(l = bed_rent(600), &bed.requester);
        for (uint64_t steps = world_chaos(bed.w, 40); steps > 0; steps--)
            world_step(bed.w);
        sim_committee_strike(bed.bridge, seed / 10);
        world_run(bed.w, 5000);
        sim_committee_recover(bed.bridge);
        BED_UNTIL(bed_job(&l)->used.cpu_core_seconds > 0 && bed_receipt(&l).number == 1);
        assert_true(STARTS == 1 && bed.hosts[0].n == 1 && RECEIPTS == 1);
        bed_close(NULL);
    }
}

static unsigned change_leader(void)
{
    sim_committee_strike(bed.bridge, SIM_KILL_LEADER);
    sim_committee_leader(bed.bridge);
    sim_committee_recover(bed.bridge);
    return sim_committee_leader(bed.bridge);
}

CASE(a_returning_leader_keeps_the_machine_that_another_bought)
{
    for (unsigned old_survives = 2; old_survives-- > 0;) {
        struct compute_letter l;
        unsigned first;

        bed_open(1, 3);
        first = change_leader();
        l = served(3000);
        world_run(bed.w, 1000);
        change_leader();
        world_run(bed.w, 15000);
        bed.hosts[0].trouble = "ssh: Connection timed out";
        BED_UNTIL(bed_receipt(&l).number == 2);
        BED_UNTIL(change_leader() == first);
        bed.hosts[0].trouble = NULL;
        bed.hosts[0].n = old_survives;
        world_run(bed.w, 60000);
        assert_true(STARTS == 2 && bed.hosts[0].n == 0 && bed.hosts[1].n == 1 && RECEIPTS == 2);
        change_leader();
        world_run(bed.w, 1000);
        assert_int_equal(bed_shop(bed.bridge)->purse.spent.earned, bed_job(&l)->cost_microusd);
        bed_close(NULL);
    }
}

static bool is_paying(void *job)
{
    return ((struct bridge_job *)job)->phase == BRIDGE_JOB_PAYING;
}

CASE(nothing_is_bought_until_spent_is_written)
{
    struct compute_letter l;
    unsigned leader;

    bed_open(1, 3);
    l = served(600);
    leader = sim_committee_leader(bed.bridge);
    bed.hosts[0].n = 0;
    assert_true(world_run_until(bed.w, is_paying, bridge_job_of(bed_shop(bed.bridge), &l.grant),
                                SIM_PATIENCE_MS));
    for (unsigned i = 1; i < 3; i++)
        world_kill(bed.w, bed.bridge->first + (leader + i) % 3);
    world_run(bed.w, 20000);
    assert_int_equal(STARTS, 1);
    sim_committee_recover(bed.bridge);
    BED_UNTIL(bed_receipt(&l).number == 2);
    assert_int_equal(STARTS, 2);
}

CASE(no_orphan_is_ended_without_the_module)
{
    struct bed_host *h = &bed.hosts[0];

    world_isolate(bed.w, bed.module->first);
    h->workloads[h->n++] =
        (struct compute_status){{true, {{1}}}, .mark = {true, bed.stall.provider}};
    h->workloads[h->n++] = (struct compute_status){{true, {{2}}}};
    world_run(bed.w, 90000);
    assert_true(h->n == 2 && bed_state_is(bed.bridge, "the module cannot be read"));
    world_heal(bed.w);
    BED_UNTIL(bed_shop(bed.bridge)->orphans > 0);
    assert_true(h->n == 1 && !h->workloads[0].mark.some);
}

CASE(the_younger_of_two_bridges_stands_back)
{
    struct sim_committee *twin = bed_bridge(bed.bridge, "twin", 1, "");

    BED_UNTIL(bed_state_is(twin, "another bridge"));
    served(600);
    world_run(bed.w, 90000);
    assert_true(bed_state_is(twin, "another bridge") && bed_state_is(bed.bridge, "selling"));
    world_kill(bed.w, bed.bridge->first);
    BED_UNTIL(bed_shop(twin)->used.cpu_core_seconds > 0); /* taken up by its mark */
    assert_int_equal(STARTS, 1);
}

CASE(after_a_rotation_grants_end_and_cards_move)
{
    const struct mk_retirement_marker marker = coa_retired(coa_at_sequence(0));

    served(600);
    assert_int_equal(
        mk_host_retire(sim_committee_host(bed.module, 0), &marker, &bed.module->operator_, NULL),
        0);
    BED_UNTIL(bed.hosts[0].n == 0 && bed_state_is(bed.bridge, "the module has retired"));
    bed.module = bed_module(&(struct sim_committee){.first = 10}, 130000);
    bed.bridge = bed_bridge(bed.module, "bridge", 1, "");
    served(600);
    world_run(bed.w, 60000);
    assert_int_equal(bed.hosts[0].n, 1);
}

/* --- without a world -------------------------------------------------------------------------- */

CASE(strangers_neither_answer_nor_close)
{
    static const uint8_t item[COMPUTE_ITEM_SIZE];
    const struct bridge_command answer = {bridge_command_Answer,
                                          .u.answer = {MK_UNIVERSE, {item, sizeof item}}};
    const struct bridge_command drop = {bridge_command_Drop, .u.drop = {{&MK_UNIVERSE, 1}}};
    struct twins *t = twins_open(&bridge_service, NULL);
    struct bridge_command close = {bridge_command_Close, .u.close = {t->stranger.peer}};

    mk_sign_value(&bridge_close_type, &close.u.close, BRIDGE_CLOSE_TAG,
                  &t->example.start.deployment, &t->stranger);
    assert_int_equal(twins_send(t, &t->stranger, &bridge_command_type, &answer), MK_EREFUSED);
    assert_int_equal(twins_send(t, &t->members[0], &bridge_command_type, &answer), 0);
    assert_int_equal(twins_send(t, &t->stranger, &bridge_command_type, &drop), MK_EREFUSED);
    assert_int_equal(twins_send(t, &t->stranger, &bridge_command_type, &close), MK_EREFUSED);
    assert_true(twins_close(t));
}

CASE(only_a_member_that_knows_the_last_spend_makes_the_next)
{
    const struct bridge_command spend = {bridge_command_Spend, .u.spend = {.seq = 1}};
    struct twins *t = twins_open(&bridge_service, NULL);

    assert_int_equal(twins_send(t, &t->stranger, &bridge_command_type, &spend), MK_EREFUSED);
    assert_int_equal(twins_send(t, &t->members[0], &bridge_command_type, &spend), 0);
    assert_int_equal(twins_send(t, &t->members[0], &bridge_command_type, &spend), MK_EREFUSED);
    assert_true(twins_close(t));
}

static enum bridge_next refuse(struct bridge_task *t, unsigned status, const char *code,
                               uint32_t chance)
{
    const char *xml = bridge_format(
        t, "<Response><Errors><Error><Code>%s</Code></Error></Errors></Response>", code);
    const enum bridge_next next = bridge_task_hear(
        t, &(struct mk_http_message){status, .body = MK_BYTES(xml, strlen(xml))}, chance);

    t->wall_ms += t->wait_ms;
    return next;
}

CASE(a_late_refusal_of_the_old_login_closes_nothing)
{
    struct bridge_site site = {&bridge_aws};
    struct bridge_task t = {&site, bridge_aws.list};

    assert_int_equal(refuse(&t, 401, "AuthFailure", 0), BRIDGE_CLOSED);
    site.login_hash.b[0]++;
    assert_int_equal(refuse(&t, 401, "AuthFailure", 0), BRIDGE_AGAIN);
    bridge_task_done(&t);
}

CASE(retries_are_spread_and_bounded)
{
    struct bridge_site site = {&bridge_aws};
    struct bridge_task t = {&site, bridge_aws.watch, .machine = {.id = "i-1"}};
    unsigned calls = 0;

    while (refuse(&t, 400, "InvalidInstanceID.NotFound", 0) == BRIDGE_WAIT)
        assert_true(t.wait_ms > 0);
    assert_in_range(t.wall_ms, 60000, 65000);
    for (t.wall_ms = 0; t.wall_ms < 5 * COA_MINUTE_MS; calls++) {
        assert_int_equal(refuse(&t, 503, "RequestLimitExceeded", 2654435761u * calls),
                         BRIDGE_AGAIN);
        assert_in_range(t.wait_ms, 1, calls < 6 ? 1000u << calls : 60000);
    }
    assert_in_range(calls, 10, 25);
    bridge_task_hear(
        &t,
        &(struct mk_http_message){
            429, .fields = &(struct mk_http_field){MK_STR("retry-after"), MK_STR("77")}, 1},
        0);
    assert_int_equal(t.wait_ms, 77000);
    bridge_task_done(&t);
}

CASE(azure_may_list_our_groups_without_their_tags)
{
    struct bridge_site site = {&bridge_azure, .mark = "ours"};
    struct bridge_task t = {&site, bridge_azure.list};
    const char *list = bridge_format(&t,
                                     "{\"value\":[{\"name\":\"g-%040d\"},{\"name\":\"g-shop\"},"
                                     "{\"name\":\"g-%040d\",\"tags\":{\"owner\":\"another\"}}]}",
                                     1, 2);

    assert_int_equal(
        bridge_task_hear(&t, &(struct mk_http_message){200, .body = MK_BYTES(list, strlen(list))},
                         0),
        BRIDGE_UP);
    assert_int_equal(t.found.n, sizeof(struct bridge_machine));
    assert_string_equal(((struct bridge_machine *)t.found.p)->grant, bridge_format(&t, "%040d", 1));
    bridge_task_done(&t);
}

CASE(dates_of_all_three_clouds_are_read)
{
    assert_int_equal(bridge_date_parse("Fri, 15 Jan 2027 08:00:00 GMT"), 1800000000000);
    assert_int_equal(bridge_date_parse("2027-01-15T08:00:00.000Z"), 1800000000000);
    assert_int_equal(bridge_date_parse("2027-01-15T00:00:00.123-08:00"), 1800000000000);
    assert_int_equal(bridge_date_parse("2027-01-15"), 0);
}

static int open_bed(void **state)
{
    (void)state;
    bed_open(1, 1);
    return 0;
}

#define SCENE(name) cmocka_unit_test_setup_teardown(name, open_bed, bed_close)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        SCENE(bad_letters_start_nothing),
        SCENE(only_a_new_login_key_gets_a_new_receipt),
        SCENE(a_forged_receipt_is_refused),
        SCENE(a_provider_that_is_never_ready_is_given_up),
        cmocka_unit_test_teardown(a_shuffle_without_rounds_is_waited_for, bed_close),
        SCENE(a_grant_runs_to_its_end_whatever_our_clock_says),
        SCENE(what_cannot_be_served_closes_without_use),
        SCENE(a_host_that_falls_silent_is_replaced_and_swept_later),
        SCENE(a_machine_lost_in_the_last_tenth_is_not_replaced),
        SCENE(a_log_begins_where_the_module_says),
        SCENE(the_price_follows_demand),
        cmocka_unit_test(any_fault_leaves_one_machine_and_one_receipt),
        cmocka_unit_test(a_returning_leader_keeps_the_machine_that_another_bought),
        cmocka_unit_test_teardown(nothing_is_bought_until_spent_is_written, bed_close),
        SCENE(no_orphan_is_ended_without_the_module),
        SCENE(the_younger_of_two_bridges_stands_back),
        SCENE(after_a_rotation_grants_end_and_cards_move),
        cmocka_unit_test(strangers_neither_answer_nor_close),
        cmocka_unit_test(only_a_member_that_knows_the_last_spend_makes_the_next),
        cmocka_unit_test(a_late_refusal_of_the_old_login_closes_nothing),
        cmocka_unit_test(retries_are_spread_and_bounded),
        cmocka_unit_test(azure_may_list_our_groups_without_their_tags),
        cmocka_unit_test(dates_of_all_three_clouds_are_read),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
