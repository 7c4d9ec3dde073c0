/* test_publication.c - a new Chronicle begins with its publication, whenever the first writer
 * arrives. */
#include "sim_committee.h"
#include "unit.h"

#include "chronicle/member.h"
#include "node/node.h"

#define SEEDS 40u

extern const struct coa_service chronicle_service;

static const char coalition[] = "schema_version = 1\ninstance_name = 'x'\n[chronicle]\n"
                                "instance = 'x'\nacl = []\n";

static void race_with_the_founding(uint64_t seed, unsigned members, enum mk_trust_rule trust)
{
    struct world *w = world_new(seed);
    struct sim_committee *c =
        sim_committee_boot(w, &(struct sim_committee_options){&chronicle_service, coalition,
                                                              .members = members, .trust = trust});
    struct chronicle_command append = {
        .u.append = {{chronicle_kind_Other, .u.other = {MK_STR("t")}}}};
    const struct chronicle_machine *m;

    for (unsigned i = 0; i < members; i++) /* a slow disk lets the writer arrive earlier */
        world_disk_speed(w, c->first + i, 100, 200u << seed % 10);
    chronicle_draft_sign(&append.u.append, &c->example.start.deployment, &c->client);
    assert_int_equal(sim_committee_send(c, &chronicle_command_type, &append), 0);
    sim_committee_recover(c);
    m = mk_container_of(sim_committee_host(c, 0)->machine, struct chronicle_machine, machine);
    if (m->log.size != 2 || chronicle_log_entry(&m->log, 0).kind.tag != chronicle_kind_Published)
        fail_msg("seed %u: the log does not begin with one publication", (unsigned)seed);
    world_free(w);
    sim_committee_free(c);
}

static void test_one_member(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++)
        race_with_the_founding(seed, 1, MK_TRUST_ALL);
}

static void test_three_members(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++)
        race_with_the_founding(seed, 3, MK_TRUST_ALL);
}

static void test_members_that_trust_only_a_majority(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++)
        race_with_the_founding(seed, 3, MK_TRUST_MAJORITY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_member),
        cmocka_unit_test(test_three_members),
        cmocka_unit_test(test_members_that_trust_only_a_majority),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
