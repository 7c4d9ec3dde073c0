/* rules.c - the machine on two replicas, and whole nodes under faults in the simulated world. */
#include "unit.h"

#include "node/node.h"
#include "randomness/internal.h"
#include "sim_committee.h"
#include "web/text.h"
#include "twins.h"

#define PERIOD_MS 1000u

static struct mk_arena arena;

/* The example, with this one source in place of its own. */
static const char *file_with(const char *scheme, const struct mk_type *type, const void *params)
{
    struct mk_buf text = {0}, encoded = {0};
    struct coa_example example;
    const char *kept;

    assert_int_equal(coa_example_open(&example, &randomness_service, NULL, NULL), 0);
    mk_encode(&encoded, type, params);
    mk_buf_printf(&text,
                  "%.*ssources = [{ scheme = \"%s\", provider = \"%040d\", params = \"%s\" }]\n",
                  (int)(strstr(example.text, "[[randomness") - example.text), example.text, scheme,
                  1, web_hex(mk_buf_bytes(&encoded), &arena));
    kept = mk_arena_str(&arena, (struct mk_str){(char *)text.p, text.n}).p;
    coa_example_done(&example);
    mk_buf_done(&text);
    mk_buf_done(&encoded);
    return kept;
}

static struct randomness_position position(struct twins *t)
{
    struct randomness_position at;
    struct mk_buf answer = {0};

    assert_int_equal(twins_query(t, MK_BYTES(NULL, 0), &answer), 0);
    assert_int_equal(mk_decode(&at, &randomness_position_type, mk_buf_bytes(&answer), NULL, NULL),
                     0);
    mk_buf_done(&answer);
    return at;
}

static int bring(struct twins *t, struct randomness_commit c)
{
    return twins_send(t, &t->stranger, &randomness_command_type,
                      &(struct randomness_command){randomness_command_CommitBeacon, .u.commit = c});
}

static int skip_round(struct twins *t, uint64_t round)
{
    return twins_send(
        t, &t->members[0], &randomness_command_type,
        &(struct randomness_command){randomness_command_Skipped, .u.skipped = {round}});
}

static struct randomness_commit proven(const struct mk_id *module, struct randomness_position at,
                                       unsigned source)
{
    struct mk_key provider, vrf;
    struct randomness_commit c;

    mk_key_from_seed(&provider, (const uint8_t[32]){[31] = (uint8_t)(source + 1)});
    randomness_vrf_key(&vrf, &provider);
    randomness_vrf_commit(&c, mk_arena_take(&arena, RANDOMNESS_VRF_PROOF_LEN), &vrf, module, &at);
    return c;
}

static void test_a_round_has_one_source_and_one_value(void **state)
{
    struct twins *t = twins_open(&randomness_service, NULL);
    const struct mk_id *module = &t->roster.deployment;
    struct randomness_commit right = proven(module, position(t), 1), chosen = right;

    (void)state;
    chosen.value.b[0] ^= 1;
    assert_int_equal(bring(t, chosen), MK_EREFUSED);
    assert_int_equal(bring(t, proven(module, position(t), 0)), MK_EREFUSED);
    assert_int_equal(bring(t, proven(&MK_ZERO_ID, position(t), 1)), MK_EREFUSED);
    assert_int_equal(bring(t, proven(module, (struct randomness_position){2, right.value}, 0)),
                     MK_EREFUSED);
    assert_int_equal(bring(t, right), 0);
    assert_int_equal(bring(t, right), MK_ESTALE);
    assert_int_equal(bring(t, proven(module, (struct randomness_position){2, chosen.value}, 0)),
                     MK_EREFUSED);
    assert_int_equal(bring(t, proven(module, position(t), 0)), 0);
    assert_true(twins_close(t));
}

static int audit(struct randomness_audit *a, struct randomness_commit c, uint64_t index)
{
    const struct randomness_tick tick = {c.round, .value = c.value, .proof = c.proof};

    return randomness_audit_tick(a, &tick, index, NULL);
}

static void test_a_reader_refuses_a_value_that_the_committee_chose(void **state)
{
    struct randomness_commit first, chosen, fourth;
    struct randomness_audit a = {0};
    struct coa_example example;

    (void)state;
    assert_int_equal(coa_example_open(&example, &randomness_service, NULL, NULL), 0);
    assert_int_equal(randomness_sources_init(&a.sources, &example.start, NULL), 0);
    chosen = first = proven(&a.sources.module, (struct randomness_position){1}, 1);
    fourth = proven(&a.sources.module, (struct randomness_position){4, first.value}, 0);
    chosen.value.b[0] ^= 1;
    assert_int_equal(audit(&a, chosen, 1), MK_ESIGNATURE);
    assert_int_equal(audit(&a, first, 1), 0);
    assert_int_equal(audit(&a, fourth, 2), 0);
    assert_true(a.proven && a.verified == 2 && a.skipped == 2);
    assert_int_equal(audit(&a, chosen, 9), 0); /* after a gap */
    assert_true(!a.proven && a.verified == 2);
    randomness_sources_done(&a.sources);
    coa_example_done(&example);
}

/* All that a dishonest majority has is the clock: it can skip, and still cannot choose a value. */
static void test_a_skip_takes_ten_periods_and_is_final(void **state)
{
    struct twins *t = twins_open(&randomness_service, NULL);
    struct randomness_commit late = proven(&t->roster.deployment, position(t), 1);

    (void)state;
    assert_int_equal(skip_round(t, 1), MK_EREFUSED);
    twins_advance(t, 1);
    twins_advance(t, RANDOMNESS_SKIP_PERIODS * PERIOD_MS - 1);
    assert_int_equal(skip_round(t, 1), MK_EREFUSED);
    twins_advance(t, 1);
    assert_int_equal(skip_round(t, 1), 0);
    assert_int_equal(skip_round(t, 2), MK_EREFUSED);
    assert_int_equal(bring(t, late), MK_ESTALE);
    late.round = 2;
    assert_int_equal(bring(t, late), MK_EREFUSED);
    assert_int_equal(bring(t, proven(&t->roster.deployment, position(t), 0)), 0);
    assert_true(twins_close(t));
}

static void test_a_real_round_of_quicknet(void **state)
{
    struct randomness_commit c = {.round = 1};
    struct randomness_chain chain;

    (void)state;
    randomness_chain_known(&chain, "quicknet", &arena);
    assert_int_equal(web_unhex(&c.proof,
                               MK_STR("30"
                                      "b55e7cb2d5c613ee0b2e28d6750aabbb78c39dcc96bd9d38"
                                      "c2c2e12198df95571de8e8e402a0cc48871c7089a2b3af4b"
                                      "00"),
                               &arena),
                     0);
    mk_sha256(c.value.b, MK_BYTES(c.proof.p + 1, c.proof.n - 2));
    for (chain.first = 1; chain.first <= 2; chain.first++) {
        struct twins *t = twins_open(&randomness_service,
                                     file_with("threshold-bls", &randomness_chain_type, &chain));

        assert_int_equal(bring(t, c), chain.first == 1 ? 0 : MK_EREFUSED);
        assert_true(twins_close(t));
    }
}

static int bring_quote(struct twins *t, uint8_t platform, uint8_t image, uint8_t claimed)
{
    struct randomness_position at = position(t);
    struct mk_emulator *emulator;
    struct mk_buf quote = {0};
    uint8_t data[64];
    int rv;

    assert_int_equal(mk_emulator_new(&emulator, (uint8_t[32]){platform},
                                     &(struct mk_measurements){.mr_td = {{image}}}, NULL),
                     0);
    randomness_report_data(data, &t->roster.deployment, &at, &(struct mk_b32){{1}});
    assert_int_equal(mk_emulator_quote(emulator, data, &quote, NULL), 0);
    rv = bring(t, (struct randomness_commit){at.round, {{claimed}}, mk_buf_bytes(&quote)});
    mk_emulator_free(emulator);
    mk_buf_done(&quote);
    return rv;
}

static void test_a_quote_binds_platform_image_and_value(void **state)
{
    struct randomness_enclave enclave = {.measurements.mr_td = {{1}}};
    struct mk_emulator *emulator;
    struct mk_buf root = {0};
    struct twins *t;

    (void)state;
    assert_int_equal(mk_emulator_new(&emulator, (uint8_t[32]){1}, &enclave.measurements, NULL), 0);
    mk_emulator_root(emulator, &root);
    enclave.root = mk_buf_bytes(&root);
    t = twins_open(&randomness_service,
                   file_with("tdx-attested", &randomness_enclave_type, &enclave));
    twins_advance(t, 1);
    assert_int_equal(bring_quote(t, 2, 1, 1), MK_EREFUSED);
    assert_int_equal(bring_quote(t, 1, 2, 1), MK_EREFUSED);
    assert_int_equal(bring_quote(t, 1, 1, 2), MK_EREFUSED);
    assert_int_equal(bring_quote(t, 1, 1, 1), 0);
    assert_true(twins_close(t));
    mk_emulator_free(emulator);
    mk_buf_done(&root);
}

/* --- in the simulated world ------------------------------------------------------------------- */

static uint64_t ticks(struct sim_committee *c)
{
    return mk_surface_index(sim_committee_surfaces(c), RANDOMNESS_BEACON);
}

static struct randomness_tick tick_at(struct sim_committee *c, uint64_t index)
{
    struct randomness_tick tick;
    struct mk_bytes item;

    assert_int_equal(mk_stream_get(sim_committee_surfaces(c), RANDOMNESS_BEACON, index, &item), 0);
    assert_int_equal(mk_decode(&tick, &randomness_tick_type, item, NULL, NULL), 0);
    return tick;
}

static void test_faults_neither_repeat_nor_skip_a_round(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= (getenv("TEST_LONG") != NULL ? 50 : 1); seed++) {
        struct world *w = world_new(seed);
        struct sim_committee *c =
            sim_committee_open(w, &(struct sim_committee_options){&randomness_service});
        struct randomness_position at = {.round = 1};

        for (unsigned fault = 0; fault < SIM_FAULTS; fault++) {
            uint64_t before;

            sim_committee_strike(c, fault);
            world_run(w, (fault == SIM_KILL_ALL || fault == SIM_ISOLATE_ALL ? 30 : 2) * PERIOD_MS);
            sim_committee_recover(c);
            before = ticks(c);
            world_run(w, 3 * PERIOD_MS + world_chaos(w, PERIOD_MS));
            assert_in_range(ticks(c) - before, 1, 5);
        }
        for (; at.round <= ticks(c); at.round++) {
            at.previous = proven(&c->reference.deployment, at, at.round % 2).value;
            assert_true(
                mk_secret_eq(tick_at(c, at.round).value.b, at.previous.b, sizeof at.previous));
        }
        world_free(w);
        sim_committee_free(c);
    }
}

static void test_another_module_is_mirrored_and_skipped_when_it_is_gone(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *other = sim_committee_open(
                             w, &(struct sim_committee_options){&randomness_service, .members = 1}),
                         *c;
    struct randomness_external params = {other->reference.deployment, other->reference.roster};
    struct randomness_command replay = {.tag = randomness_command_CommitBeacon};
    char settings[256], hex[MK_ID_HEX];

    (void)state;
    world_run(w, (getenv("TEST_LONG") != NULL ? 600 : 3) * PERIOD_MS);
    snprintf(settings, sizeof settings, "supply = [{ source = 0, stable_id = \"%s\" }]",
             mk_id_hex(&other->reference.stable_id, hex));
    c = sim_committee_open(w, &(struct sim_committee_options){
                                  &randomness_service,
                                  file_with("external", &randomness_external_type, &params),
                                  settings, 1, other});
    world_run(w, 8 * PERIOD_MS);
    assert_in_range(ticks(other) - ticks(c), 0, 1);
    assert_true(mk_secret_eq(tick_at(c, ticks(c)).value.b, tick_at(other, ticks(c)).value.b, 32));
    sim_committee_strike(other, SIM_KILL_ALL);
    world_run(w, 15 * PERIOD_MS);
    assert_int_equal(randomness_machine_position(sim_committee_host(c, 0)->machine)->skipped, 1);
    replay.u.commit = (struct randomness_commit){ticks(c) + 2, tick_at(c, ticks(c)).value,
                                                 tick_at(c, ticks(c)).proof};
    assert_int_equal(sim_committee_send(c, &randomness_command_type, &replay), MK_EREFUSED);
    assert_non_null(strstr(c->fault.text, "not that module's round"));
    world_free(w);
    sim_committee_free(c);
    sim_committee_free(other);
}

static void test_a_leader_that_skips_no_round_is_replaced(void **state)
{
    const struct mk_peer peer = sim_committee_operator().peer;
    const struct randomness_external absent = {{{1}}, {{{1}}, 1, .peers = {&peer, 1}}};
    struct sim_committee *c;
    struct mk_host *liar;

    (void)state;
    world_use_simplex(true);
    c = sim_committee_open(
        world_new(1),
        &(struct sim_committee_options){&randomness_service,
                                        file_with("external", &randomness_external_type, &absent),
                                        .trust = MK_TRUST_MAJORITY});
    liar = sim_committee_host(c, sim_committee_leader(c));
    sim_committee_stop_driver(c, sim_committee_leader(c));
    world_run(c->w, 4 * RANDOMNESS_SKIP_PERIODS * PERIOD_MS + 3000);
    assert_true(randomness_machine_position(liar->machine)->skipped > 0);
    world_free(c->w);
    sim_committee_free(c);
    world_use_simplex(false);
}

static void test_far_members_skip_no_round(void **state)
{
    struct world *w = world_new(1);
    struct sim_committee *c =
        sim_committee_open(w, &(struct sim_committee_options){&randomness_service});
    uint64_t before;

    (void)state;
    world_link(w, WORLD_ALL, WORLD_ALL, (struct world_link){.min_us = 150000, .mean_us = 152000});
    world_run(w, 20000);
    before = ticks(c);
    world_run(w, 20 * PERIOD_MS);
    assert_in_range(ticks(c) - before, 19, 21);
    assert_int_equal(randomness_machine_position(sim_committee_host(c, 0)->machine)->skipped, 0);
    world_free(w);
    sim_committee_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_round_has_one_source_and_one_value),
        cmocka_unit_test(test_a_reader_refuses_a_value_that_the_committee_chose),
        cmocka_unit_test(test_a_skip_takes_ten_periods_and_is_final),
        cmocka_unit_test(test_a_real_round_of_quicknet),
        cmocka_unit_test(test_a_quote_binds_platform_image_and_value),
        cmocka_unit_test(test_faults_neither_repeat_nor_skip_a_round),
        cmocka_unit_test(test_another_module_is_mirrored_and_skipped_when_it_is_gone),
        cmocka_unit_test(test_a_leader_that_skips_no_round_is_replaced),
        cmocka_unit_test(test_far_members_skip_no_round),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
