/* test_duties.c - services on Simplex whose leading member votes, but runs no driver. */
#include "unit.h"

#include "almanac/internal.h"
#include "chronicle/member.h"
#include "node/node.h"
#include "sim_committee.h"

extern const struct coa_service chronicle_service;

static struct sim_committee *boot(const struct coa_service *service)
{
    return sim_committee_boot(world_new(1), &(struct sim_committee_options){
                                                service, .members = 4, .trust = MK_TRUST_MAJORITY});
}

static void assert_leader_stays(struct sim_committee *c, unsigned seconds)
{
    const unsigned leader = sim_committee_leader(c);

    for (unsigned i = 0; i < seconds; i++) {
        world_run(c->w, 1000);
        assert_int_equal(sim_committee_leader(c), leader);
    }
}

static void finish(struct sim_committee *c)
{
    world_free(c->w);
    sim_committee_free(c);
}

static void test_the_almanac_keeps_ticking(void **state)
{
    struct sim_committee *c = boot(&almanac_service);
    uint64_t before;

    (void)state;
    sim_committee_stop_driver(c, sim_committee_leader(c));
    world_run(c->w, 10000);
    before = mk_surface_index(sim_committee_surfaces(c), ALMANAC_TICKS);
    assert_leader_stays(c, 12);
    assert_true(mk_surface_index(sim_committee_surfaces(c), ALMANAC_TICKS) >= before + 46);
    finish(c);
}

static void test_the_chronicle_records_its_publication_once(void **state)
{
    struct sim_committee *c = boot(&chronicle_service);
    const struct chronicle_machine *m;

    (void)state;
    sim_committee_stop_driver(c, 0);
    m = mk_container_of(sim_committee_host(c, 0)->machine, struct chronicle_machine, machine);
    world_run(c->w, 30000);
    assert_int_equal(m->log.size, 0);
    world_run(c->w, 40000);
    assert_leader_stays(c, 70);
    assert_int_equal(m->log.size, 1);
    finish(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_almanac_keeps_ticking),
        cmocka_unit_test(test_the_chronicle_records_its_publication_once),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
