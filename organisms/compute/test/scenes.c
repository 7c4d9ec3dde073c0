/* scenes.c - Compute as whole nodes in the simulated world. */
#include "bed.h"
#include "sim_committee.h"

#include "node/node.h"

#include <mosaik/clock.h>
#include <mosaik/proof.h>

#define SCENE_FILE                                                                                 \
    "schema_version = 1\ninstance_name = \"c\"\n[[organism]]\nrole = \"%s\"\nstable_id = \"%s\"\n" \
    "[compute]\ninstance = \"default\"\nacl = []\ncard_max_age = 9000000\n%s\n"
#define SEND(command) assert_int_equal(sim_committee_send(c, &compute_command_type, command), 0)

extern const struct coa_service almanac_service, collections_service;
static struct world *w;
static struct sim_committee *c, *other;
static enum mk_trust_rule trust;

static struct compute *scene_state(unsigned member)
{
    return COMPUTE_OF(sim_committee_host(c, member)->machine);
}

static uint64_t scene_now(void)
{
    return scene_state(sim_committee_leader(c))->progress.now;
}

static uint64_t scene_deadline(void)
{
    return compute_deadline_max(scene_state(sim_committee_leader(c)));
}

static void scene_open(const char *role, const char *keys)
{
    static char text[1024];
    char hex[MK_ID_HEX];

    snprintf(text, sizeof text, SCENE_FILE, role,
             mk_id_hex(other != NULL ? &other->reference.stable_id : &MK_UNIVERSE, hex), keys);
    c = sim_committee_open(
        w, &(struct sim_committee_options){&compute_service, text, .after = other, .trust = trust});
    bed_module = c->reference.deployment;
    world_run(w, 4000);
}

static void scene_close(void)
{
    world_free(w);
    sim_committee_free(c);
    if (other != NULL)
        sim_committee_free(other);
    other = NULL;
}

static uint8_t scene_winner(uint32_t seconds, struct compute_grant *ret)
{
    struct compute_command *r = bed_request(seconds, scene_deadline());

    SEND(r);
    world_run(w, 5000);
    return bed_winner(sim_committee_surfaces(c), r, ret);
}

static void scene_with_faults(uint64_t seed)
{
    enum { EACH = 3, ALL = EACH * SIM_FAULTS };
    struct compute_command *requests[ALL];
    struct compute_grant grants[ALL];
    int status[ALL], cores[ALL]; /* provider n has n cores */

    w = world_new(seed);
    scene_open("x", "");
    SEND(bed_card(1, 1, 5000, scene_now()));
    SEND(bed_card(2, 2, 5000, scene_now()));
    for (unsigned i = 0; i < ALL; i++) {
        requests[i] = bed_request(3 + (uint32_t)world_workload(w, 8), scene_deadline());
        sim_committee_post(c, &compute_command_type, requests[i], &status[i]);
        world_run(w, world_chaos(w, i % EACH == 0 ? 1000 : 8));
        if (i % EACH == EACH - 1) {
            sim_committee_strike(c, i / EACH);
            world_run(w, 3000);
            sim_committee_recover(c);
        }
    }
    world_run(w, 100000);
    assert_int_equal(mk_surface_index(sim_committee_surfaces(c), COMPUTE_CLEARINGS), ALL);
    for (unsigned i = 0; i < ALL; i++)
        cores[i] = bed_winner(sim_committee_surfaces(c), requests[i], &grants[i]);
    for (unsigned i = 0; i < ALL; i++) {
        unsigned held = 0;

        for (unsigned k = 0; k < ALL; k++)
            held += cores[k] == cores[i] && grants[k].valid_from <= grants[i].valid_from &&
                    grants[i].valid_from < grants[k].valid_to;
        assert_in_range(held, 1, cores[i]);
    }
    scene_close();
}

void test_faults_grant_no_capacity_twice(void **state)
{
    (void)state;
    for (uint64_t seed = getenv("TEST_LONG") != NULL ? 50 : 2; seed > 0; seed--)
        scene_with_faults(seed);
}

void test_a_long_queue_takes_several_rounds(void **state)
{
    struct compute_command *last = NULL;
    struct compute_grant grant;
    uint64_t woken_ms;
    int status;

    (void)state;
    w = world_new(1);
    scene_open("x", "");
    for (unsigned i = 0; i <= COMPUTE_ROUND_MAX; i++) {
        sim_committee_post(c, &compute_command_type, last = bed_request(60, scene_deadline()),
                           &status);
        if (i % 32 == 0)
            sim_committee_recover(c);
    }
    world_run(w, 300000); /* machine time stands still meanwhile */
    woken_ms = mk_wall_ms(world_node(w, 0));
    SEND(bed_card(1, 1000, 1, scene_now()));
    world_run(w, 3000);
    assert_int_equal(bed_winner(sim_committee_surfaces(c), last, &grant), 1);
    assert_in_range(grant.valid_from, woken_ms - 1000, woken_ms + 3000);
    scene_close();
}

/* A reputation that certifies whatever score it is sent: a peer, then pc(Score). */
static int scene_store_score(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    bool changed;

    (void)m;
    return mk_map_insert(a, 0, MK_BYTES(command.p, 32), MK_BYTES(command.p + 32, command.n - 32),
                         &changed);
}

static void scene_keep(struct mk_machine *m)
{
    (void)m;
}

static int scene_reputation(struct mk_machine **ret, const struct coa_start *s,
                            struct mk_fault *reterr)
{
    static const struct mk_machine_ops ops = {
        "scores", 1, &mk_scores_spec, 1, scene_store_score, .free = scene_keep};
    static struct mk_machine machine = {&ops};

    (void)s;
    (void)reterr;
    *ret = &machine;
    return 0;
}

#define SCENE_RATING_TABLE(F, S) F(S, mk_peer, peer) F(S, mk_score, score)
MK_STRUCT_DECLARE(scene_rating, SCENE_RATING_TABLE)
MK_STRUCT_DEFINE(scene_rating, "Rating", SCENE_RATING_TABLE)

static void scene_rate(uint8_t party, uint16_t score_bps)
{
    struct scene_rating r = {bed_key(party)->peer, {score_bps, UINT64_MAX}};

    assert_int_equal(sim_committee_send(other, &scene_rating_type, &r), 0);
    world_run(w, 100);
}

static struct mk_bytes scene_proof;

static void scene_proven(struct mk_proving *p, int status, struct mk_bytes proof,
                         const struct mk_fault *fault)
{
    (void)p, (void)fault;
    assert_int_equal(status, 0);
    scene_proof = MK_BYTES(mk_arena_copy(&bed_arena, proof.p, proof.n), proof.n);
}

/* Sends the proof of a provider's score as it is, and then with one bit of a signature changed. */
static void scene_forge_score(uint8_t party)
{
    struct compute_command command = {compute_command_Score};
    struct mk_proving proving = {.cb = scene_proven};
    struct mk_proof decoded;
    uint8_t *signature;

    mk_collection_prove(other->bond, &proving, &mk_scores_spec, MK_ID_BYTES(&bed_key(party)->peer),
                        0, 1000);
    world_run(w, 2000);
    command.u.score.proof = scene_proof;
    SEND(&command);
    assert_int_equal(mk_proof_decode(&decoded, scene_proof, &bed_arena, NULL), 0);
    signature = memmem(scene_proof.p, scene_proof.n, &decoded.certificate.signatures.v[0].signature,
                       sizeof(struct mk_signature));
    assert_non_null(signature);
    *signature ^= 1;
    assert_int_equal(sim_committee_send(c, &compute_command_type, &command), MK_EREFUSED);
    assert_non_null(strstr(c->fault.text, "signature"));
}

void test_scores_decide_at_clearing(void **state)
{
    struct coa_service reputation = collections_service;
    char keys[256], hex[MK_ID_HEX];

    (void)state;
    w = world_new(1);
    reputation.machine = scene_reputation;
    other = sim_committee_open(w, &(struct sim_committee_options){&reputation, .members = 1});
    snprintf(
        keys, sizeof keys,
        "provider_reputation = \"%s\"\nreputation_floor = 0.4\nclearing = \"reputation-weighted\"",
        mk_id_hex(&other->reference.stable_id, hex));
    scene_open("reputation", keys);
    scene_rate(1, 3999);
    SEND(bed_card(1, 9, 10, scene_now()));
    SEND(bed_card(2, 9, 1000, scene_now()));
    SEND(bed_card(3, 9, 1500, scene_now()));
    assert_int_equal(scene_winner(3600, NULL), 2);
    scene_rate(3, 7600);
    assert_int_equal(scene_winner(3600, NULL), 3);
    scene_rate(1, 4000);
    assert_int_equal(scene_winner(3600, NULL), 1);
    scene_forge_score(1);
    sim_committee_strike(other, SIM_KILL_ALL); /* known providers go on; a new one must wait */
    SEND(bed_card(4, 9, 1, scene_now()));
    assert_int_equal(scene_winner(3600, NULL), 1);
    scene_close();
}

void test_an_almanac_is_the_clock(void **state)
{
    struct compute_grant first, second;
    char keys[256], hex[MK_ID_HEX];

    (void)state;
    w = world_new(1);
    other =
        sim_committee_open(w, &(struct sim_committee_options){
                                  &almanac_service,
                                  "schema_version = 1\ninstance_name = \"a\"\n[almanac]\ninstance "
                                  "= \"a\"\nacl = []\ncadence_ms = 900\n",
                                  .members = 1});
    snprintf(keys, sizeof keys, "clock = { almanac = \"%s\", cadence_ms = 900 }",
             mk_id_hex(&other->reference.deployment, hex));
    scene_open("almanac", keys);
    SEND(bed_card(1, 1, 1, scene_now()));
    assert_int_equal(scene_winner(7, &first), 1);
    assert_in_range(first.valid_from, 1, 20);
    assert_int_equal(first.valid_to - first.valid_from, 8);
    assert_int_equal(scene_winner(7, &second), 1);
    assert_int_equal(second.valid_from, first.valid_to);
    scene_close();
}

/* The leader keeps its role while it works, and then only votes. */
static void scene_stop_leading_driver(void)
{
    const unsigned leader = sim_committee_leader(c);

    for (unsigned i = 0; i < 4; i++) {
        world_run(w, 4000);
        assert_int_equal(sim_committee_leader(c), leader);
    }
    sim_committee_stop_driver(c, leader);
}

static void scene_without_rounds_or_scores(void)
{
    struct coa_service reputation = collections_service;
    struct compute_command *r;
    char keys[256];

    w = world_new(1);
    reputation.machine = scene_reputation;
    other = sim_committee_open(w, &(struct sim_committee_options){&reputation, .members = 1});
    snprintf(keys, sizeof keys, "provider_reputation = \"%s\"\nreputation_floor = 0.4",
             MK_HEX(&other->reference.stable_id));
    scene_open("reputation", keys);
    scene_rate(1, 3999);
    SEND(bed_card(1, 9, 10, scene_now()));
    scene_stop_leading_driver();
    r = bed_request(3600, scene_deadline());
    SEND(r);
    world_run(w, 10000);
    assert_false(compute_round_due(scene_state(0)));
    scene_stop_leading_driver();
    sim_committee_wipe(c, (sim_committee_leader(c) + 2) % 3); /* which is honest again */
    scene_rate(1, 4000);
    world_run(w, 25000);
    assert_int_equal(bed_winner(sim_committee_surfaces(c), r, NULL), 1);
    scene_close();
}

static void scene_without_ticks(void)
{
    char keys[256];
    uint64_t before;

    w = world_new(1);
    other = sim_committee_open(w, &(struct sim_committee_options){&almanac_service, .members = 1});
    snprintf(keys, sizeof keys, "clock = { almanac = \"%s\", cadence_ms = 250 }",
             MK_HEX(&other->reference.deployment));
    scene_open("almanac", keys);
    scene_stop_leading_driver();
    before = scene_now();
    world_run(w, 10000);
    assert_in_range(scene_now() - before, 35, 45);
    scene_close();
}

void test_a_leader_that_leaves_out_work_is_replaced(void **state)
{
    (void)state;
    world_use_simplex(true);
    trust = MK_TRUST_MAJORITY;
    scene_without_rounds_or_scores();
    scene_without_ticks();
    trust = MK_TRUST_ALL;
    world_use_simplex(false);
}

struct tally {
    unsigned asked, granted, missed, refused;
    uint64_t valid_to;
};

static bool scene_approve(void *owner, struct mk_id *settlement)
{
    settlement->b[0] = (uint8_t)++((struct tally *)owner)->asked;
    return true;
}

static void scene_settled(void *owner, int status, const struct compute_rental *r,
                          const struct mk_fault *fault)
{
    struct tally *tally = owner;

    tally->missed += status == MK_ENOTFOUND;
    tally->refused += status == MK_EREFUSED && strstr(fault->text, "not what was granted") != NULL;
    if (status == 0) {
        assert_true(tally->granted++ == 0 || r->grant.valid_from <= tally->valid_to);
        tally->valid_to = r->grant.valid_to;
    }
}

static struct compute_renter *scene_rent(struct tally *tally, uint32_t renew_ms)
{
    struct compute_client client = {world_node(w, c->members), c->bond, &c->client};
    struct compute_ask ask = {
        .workload.min_cpu_millicores = 1000, .duration_sec = 20, .patience_ms = 5000};

    return compute_renter_open(
        &client, &ask,
        &(struct compute_renter_options){renew_ms, scene_approve, scene_settled, tally});
}

void test_top_up_leaves_no_gap_and_backs_off(void **state)
{
    struct compute_renter *renter;
    struct tally tally = {0};

    (void)state;
    w = world_new(1);
    scene_open("x", "");
    renter = scene_rent(&tally, 8000);
    world_run(w, 45000); /* it asks at about 0, 10, 25 and 50 s */
    assert_int_equal(tally.asked, 3);
    assert_int_equal(tally.missed, 3);
    SEND(bed_card(1, 2, 1, scene_now()));
    world_run(w, 18000);
    sim_committee_strike(c, SIM_KILL_LEADER);
    world_run(w, 32000);
    assert_in_range(tally.granted, 3, 5);
    assert_int_equal(tally.missed, 3);
    assert_int_equal(mk_map_count(sim_committee_surfaces(c), COMPUTE_REQUESTS), tally.asked);
    compute_renter_close(renter);
    scene_close();
}

/* revision.c shows that a request with such a nonce is refused without its needs. */
static void scene_expect_bound_needs(bool required)
{
    const struct compute_needs needs = {{&MK_STR("direct.v1"), 1}};
    struct compute_renter *renter;
    struct compute_request request;
    struct mk_arena arena = {0};
    struct mk_bytes key, value;
    struct tally tally = {0};

    renter = scene_rent(&tally, 0);
    assert_int_equal(compute_renter_need(renter, &needs, required, NULL), 0);
    world_run(w, 3000);
    assert_true(
        mk_map_next(sim_committee_surfaces(c), COMPUTE_REQUESTS, &(struct mk_id){0}, &key, &value));
    assert_int_equal(mk_decode(&request, &compute_request_type, value, &arena, NULL), 0);
    assert_int_equal(request.nonce >> 32, COMPUTE_LIMITED_NONCE >> 32);
    mk_arena_done(&arena);
    compute_renter_close(renter);
    scene_close();
}

void test_required_needs_cannot_be_left_out(void **state)
{
    (void)state;
    w = world_new(1);
    scene_open("x", "");
    scene_expect_bound_needs(/* required= */ true);
}

void test_under_majority_trust_no_needs_can_be_left_out(void **state)
{
    (void)state;
    w = world_new(1);
    c = sim_committee_open(
        w, &(struct sim_committee_options){&compute_service, .trust = MK_TRUST_MAJORITY});
    world_run(w, 4000);
    scene_expect_bound_needs(/* required= */ false);
}

void test_closing_withdraws_the_request(void **state)
{
    (void)state;
    for (uint64_t open_ms = 0; open_ms < 40; open_ms += 3) { /* some while it is on its way */
        struct compute_renter *renter;
        struct tally tally = {0};

        w = world_new(open_ms);
        scene_open("x", "");
        renter = scene_rent(&tally, 0);
        while (tally.asked == 0)
            world_run(w, 1);
        world_run(w, open_ms);
        compute_renter_close(renter);
        world_run(w, 500);
        assert_int_equal(scene_state(sim_committee_leader(c))->progress.expired, 1);
        SEND(bed_card(1, 1, 1, scene_now()));
        world_run(w, 4000);
        assert_int_equal(mk_map_count(sim_committee_surfaces(c), COMPUTE_GRANTS), 0);
        scene_close();
    }
}

void test_top_up_ignores_a_wrong_clock(void **state)
{
    static const int64_t errors_ms[] = {7200000, -7200000, 12000};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(errors_ms); i++) {
        struct compute_renter *renter;
        struct tally tally = {0};
        struct mk_fault warning;

        w = world_new(1);
        scene_open("x", "");
        SEND(bed_card(1, 64, 1, scene_now()));
        world_run(w, 600000); /* the module's time stands still */
        world_clock_jump(w, c->members, errors_ms[i]);
        renter = scene_rent(&tally, 8000);
        world_run(w, 60000); /* a grant every 12 s */
        assert_in_range(tally.granted, 4, 6);
        assert_int_equal(tally.missed, 0);
        assert_int_equal(mk_bond_clock_warning(c->bond, &warning), i < 2);
        compute_renter_close(renter);
        scene_close();
    }
}

void test_a_dishonest_majority_cannot_swap_the_image(void **state)
{
    struct compute_renter *renter;
    struct tally tally = {0};

    (void)state;
    w = world_new(1);
    scene_open("x", "");
    renter = scene_rent(&tally, 0);
    world_run(w, 1000);
    for (unsigned i = 0; i < c->members; i++)
        ((struct compute_entry *)coa_table_oldest(&scene_state(i)->entries))->content_hash.b[0] ^=
            1;
    SEND(bed_card(1, 1, 1, scene_now()));
    world_run(w, 5000);
    assert_int_equal(tally.refused, 1);
    assert_int_equal(tally.granted, 0);
    compute_renter_close(renter);
    scene_close();
}
