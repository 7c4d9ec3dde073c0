/* rules.c - the rules of Compute's machine on two replicas, and the checks that readers make. */
#include "bed.h"
#include "twins.h"

#include "compute/access.h"

#include <mosaik/crypto.h>
#include <mosaik/deployment.h>

static struct twins *t;
static uint64_t rounds;

#define ACCEPTED(command) \
    assert_int_equal(twins_send(t, &t->stranger, &compute_command_type, command), 0)
#define REFUSED(command, text)                                                                \
    do {                                                                                      \
        assert_int_not_equal(twins_send(t, &t->stranger, &compute_command_type, command), 0); \
        assert_memory_equal(t->outcome.rule.p, text, strlen(text));                           \
    } while (0)
#define WINNER(request) bed_winner(twins_surfaces(t), request, NULL)

static int rules_open(void **state)
{
    (void)state;
    t = twins_open(&compute_service, NULL);
    bed_module = t->example.start.deployment;
    rounds = 0;
    twins_advance(t, 1);
    return 0;
}

static int rules_close(void **state)
{
    (void)state;
    return !twins_close(t);
}

static struct compute_command *rules_clear(uint64_t round)
{
    return bed_sign(0, (struct compute_command){compute_command_Clear, .u.clear = {round}});
}

/* Submits a request for ten seconds, and clears. */
static struct compute_command *rules_ask(uint64_t patience)
{
    struct compute_command *r = bed_request(10, t->now_ms + patience);

    ACCEPTED(r);
    ACCEPTED(rules_clear(++rounds));
    return r;
}

static uint8_t rules_next_winner(void)
{
    struct compute_command *r = rules_ask(0);

    return WINNER(r);
}

static struct compute_command *rules_log(uint8_t party, const struct compute_grant *g, int start,
                                         int end, bool final)
{
    return bed_sign(
        party, (struct compute_command){compute_command_Log,
                                        .u.log = {g->request_id, .start = g->valid_from + start,
                                                  .end = g->valid_from + end, .final = final}});
}

static void test_capacity_deadlines_and_card_age(void **state)
{
    struct compute_command *late, *patient;

    (void)state;
    ACCEPTED(bed_card(1, 1, 9000, t->now_ms));
    ACCEPTED(bed_card(2, 1, 3000, t->now_ms));
    assert_int_equal(rules_next_winner(), 2);
    assert_int_equal(rules_next_winner(), 1);
    late = rules_ask(9999);
    patient = rules_ask(10000);
    twins_advance(t, 9999);
    assert_int_equal(rules_next_winner(), 0);
    twins_advance(t, 1);
    ACCEPTED(late); /* its id is still known */
    assert_int_equal(t->outcome.commits.n, 0);
    REFUSED(rules_clear(rounds), "round");
    ACCEPTED(rules_clear(++rounds));
    assert_int_equal(WINNER(late), 0);
    assert_int_equal(WINNER(patient), 2);
    twins_advance(t, 110000);
    assert_int_equal(rules_next_winner(), 2);
    twins_advance(t, 1);
    assert_int_equal(rules_next_winner(), 0);
}

static void test_cards_and_deregistration_resist_replay(void **state)
{
    struct compute_command *card = bed_card(1, 1, 1, t->now_ms);
    struct compute_command *leave =
        bed_sign(1, (struct compute_command){compute_command_Deregister,
                                             .u.deregister.refreshed_at = t->now_ms});

    (void)state;
    REFUSED(bed_card(1, 1, 1, t->now_ms + 1), "refreshed_at");
    REFUSED(bed_card(1, 1, COMPUTE_MICROUSD_MAX + 1, 1), "declared_rates");
    REFUSED(bed_card(1, COMPUTE_SIZE_MAX, 1, 1), "capabilities");
    ACCEPTED(card);
    assert_int_equal(rules_next_winner(), 1);
    ACCEPTED(leave);
    REFUSED(card, "refreshed_at");
    twins_advance(t, 1);
    card->u.card.refreshed_at++;
    REFUSED(card, "signature");
    ACCEPTED(bed_sign(1, *card));
    assert_int_equal(rules_next_winner(), 0); /* the first grant still holds its core */
    REFUSED(leave, "refreshed_at");
    leave->u.deregister.refreshed_at++;
    REFUSED(leave, "signature");
    ACCEPTED(bed_sign(1, *leave));
    twins_advance(t, 10000);
    assert_int_equal(rules_next_winner(), 0);
}

static void test_a_card_goes_after_a_stale_month(void **state)
{
    struct compute_command *old = bed_card(1, 1, 1, t->now_ms);

    (void)state;
    ACCEPTED(old);
    twins_advance(t, 30 * COA_DAY_MS);
    ACCEPTED(bed_card(2, 1, 9, t->now_ms));
    assert_int_equal(mk_map_count(twins_surfaces(t), COMPUTE_PROVIDERS), 2);
    twins_advance(t, COA_DAY_MS);
    assert_int_equal(mk_map_count(twins_surfaces(t), COMPUTE_PROVIDERS), 1);
    ACCEPTED(old); /* a replay wins nothing */
    assert_int_equal(rules_next_winner(), 0);
    ACCEPTED(bed_card(1, 2, 1, t->now_ms));
    assert_int_equal(rules_next_winner(), 1);
}

static void test_requests_and_their_evidence(void **state)
{
    struct compute_command *r = bed_request(1, t->now_ms + COMPUTE_PATIENCE_MS_MAX);
    struct compute_evidence *e = &r->u.submit.evidence;

    (void)state;
    REFUSED(bed_request(1, t->now_ms - 1), "deadline");
    REFUSED(bed_request(COMPUTE_DURATION_MAX + 1, t->now_ms), "duration_sec");
    e->acl_fp.b[0] = 1;
    REFUSED(r, "pin");
    r->u.submit.request.pin.some = false;
    REFUSED(r, "signature");
    r->u.submit.request.requester.b[0] ^= 1;
    REFUSED(r, "requester");
    REFUSED(bed_sign(0, *r), "evidence: a request without");
    e->deployment = (struct mk_opt_deployment){true, {.roster = t->roster}};
    REFUSED(bed_sign(0, *r), "evidence: the Deployment is of another");
    e->deployment.v.content_hash = compute_content_hash(e->content, &e->acl_fp);
    mk_deployment_sign(&e->deployment.v, bed_key(1));
    REFUSED(bed_sign(0, *r), "evidence: the workload's operator");
    ACCEPTED(bed_sign(1, *r));
}

static void test_logs(void **state)
{
    struct compute_command *r;
    struct compute_grant g;

    (void)state;
    ACCEPTED(bed_card(1, 1, 1, t->now_ms));
    r = rules_ask(0);
    assert_int_equal(bed_winner(twins_surfaces(t), r, &g), 1);
    REFUSED(rules_log(2, &g, 0, 5, false), "provider");
    REFUSED(rules_log(1, &g, -1, 5, false), "window");
    REFUSED(rules_log(1, &g, 0, 10001, false), "window");
    REFUSED(rules_log(1, &g, 5, 5, false), "window");
    r = rules_log(1, &g, 0, 5, false);
    ACCEPTED(r);
    REFUSED(r, "window");
    r->u.log.usage.net_bytes++;
    REFUSED(r, "signature");
    ACCEPTED(rules_log(1, &g, 5, 5, true));
    REFUSED(rules_log(1, &g, 5, 6, false), "final");
    assert_int_equal(rules_next_winner(), 1);
}

static void test_readers_convict_forged_grants(void **state)
{
    struct compute_grant g = {0}, forged[6];
    struct compute_command *r;

    (void)state;
    ACCEPTED(bed_card(1, 1, 1, t->now_ms));
    r = rules_ask(0);
    bed_winner(twins_surfaces(t), r, &g);
    for (size_t i = 0; i < 6; i++)
        forged[i] = g;
    forged[0].request_id.b[0] ^= 1;
    forged[1].content_hash.b[0] ^= 1;
    forged[2].expected_mrtd.some = true;
    forged[3].valid_to++;
    forged[4].valid_to++;
    forged[4].valid_from++;
    forged[5].endpoint_hint = MK_STR("elsewhere");
    for (size_t i = 0; i < 6; i++)
        assert_int_equal(compute_grant_check(&forged[i], &r->u.submit, &bed_module, 1, NULL),
                         MK_EREFUSED);
    g.provider.b[0] ^= 1; /* the choice of the provider is what a majority is trusted with */
    assert_int_equal(compute_grant_check(&g, &r->u.submit, &bed_module, 1, NULL), 0);
    r->u.submit.request.settlement.b[0] ^= 1;
    g.request_id = compute_request_id(&r->u.submit.request, &bed_module);
    assert_int_equal(compute_grant_check(&g, &r->u.submit, &bed_module, 1, NULL), MK_EREFUSED);
}

static void test_receipts_are_checked(void **state)
{
    struct compute_receipt r = {.host = MK_STR("host\nPort 1"), .user = MK_STR("root")};
    const struct mk_peer *provider = &bed_key(1)->peer;
    struct mk_id secret = {{9}}, to;
    struct mk_buf item = {0};

    (void)state;
    mk_sign_value(&compute_receipt_type, &r, COMPUTE_RECEIPT_TAG, &bed_module, bed_key(1));
    assert_int_equal(compute_receipt_check(&r, &r.grant, provider, &bed_module, NULL), MK_EREFUSED);
    r.host = MK_STR("host");
    assert_int_equal(compute_receipt_check(&r, &r.grant, provider, &bed_module, NULL), MK_EREFUSED);
    mk_sign_value(&compute_receipt_type, &r, COMPUTE_RECEIPT_TAG, &bed_module, bed_key(1));
    assert_int_equal(compute_receipt_check(&r, &r.grant, provider, &bed_module, NULL), 0);
    assert_int_equal(compute_receipt_seal(&item, &r, MK_ZERO_ID.b, &secret), MK_EREFUSED);
    mk_x25519(to.b, secret.b, NULL);
    assert_int_equal(compute_receipt_seal(&item, &r, to.b, &secret), 0);
    assert_int_equal(compute_receipt_open(&r, mk_buf_bytes(&item), secret.b, &bed_arena), 0);
    assert_int_equal(compute_receipt_open(&r, MK_BYTES(item.p, item.n - 1), secret.b, &bed_arena),
                     MK_EMALFORMED);
    assert_int_equal(compute_receipt_open(&r, mk_buf_bytes(&item), to.b, &bed_arena),
                     MK_EMALFORMED);
    mk_buf_done(&item);
}

#define ON_TWINS(test) cmocka_unit_test_setup_teardown(test, rules_open, rules_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_TWINS(test_capacity_deadlines_and_card_age),
        ON_TWINS(test_cards_and_deregistration_resist_replay),
        ON_TWINS(test_a_card_goes_after_a_stale_month),
        ON_TWINS(test_requests_and_their_evidence),
        ON_TWINS(test_logs),
        ON_TWINS(test_readers_convict_forged_grants),
        cmocka_unit_test(test_receipts_are_checked),
        cmocka_unit_test(test_clearings_equal_brute_force),
        cmocka_unit_test(test_faults_grant_no_capacity_twice),
        cmocka_unit_test(test_scores_decide_at_clearing),
        cmocka_unit_test(test_a_leader_that_leaves_out_work_is_replaced),
        cmocka_unit_test(test_an_almanac_is_the_clock),
        cmocka_unit_test(test_top_up_leaves_no_gap_and_backs_off),
        cmocka_unit_test(test_top_up_ignores_a_wrong_clock),
        cmocka_unit_test(test_required_needs_cannot_be_left_out),
        cmocka_unit_test(test_under_majority_trust_no_needs_can_be_left_out),
        cmocka_unit_test(test_closing_withdraws_the_request),
        cmocka_unit_test(test_a_long_queue_takes_several_rounds),
        cmocka_unit_test(test_a_dishonest_majority_cannot_swap_the_image),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
