/* test_diagnostics.c - only the operator's signature gets a member's failures. */
#include "known_services.h"
#include "sim_committee.h"
#include "unit.h"

#include <coalition/organism.h>
#include <internal/queries.h>
#include <mosaik/text.h>

#include <string.h>

static int faulty_rule(struct coa_context *c, const void *input)
{
    (void)input;
    return coa_fail(c, "private");
}

static const struct mk_surface_spec surfaces[] = {{MK_SURFACE_STREAM, "items", NULL, &mk_u64_type}};
static const struct coa_handler commands[] = {{.name = "Fail", .rule = faulty_rule}};
static const struct coa_organism faulty = {
    .type = "faulty", COA_SURFACES(surfaces), COA_COMMANDS(commands)};

static int fetch(struct sim_committee *c, const struct mk_key *by)
{
    struct mk_buf json = {0};
    const int rv = mk_node_ask_failures(c->network, &json, c->hints[sim_committee_leader(c)],
                                        &c->reference.deployment, by, SIM_PATIENCE_MS, NULL);

    assert_int_equal(strstr(mk_buf_text(&json), "private") != NULL, rv == 0);
    mk_buf_done(&json);
    return rv;
}

static void test_only_the_operator_reads_failures(void **state)
{
    static const struct coa_service *services[2];
    struct sim_committee_options options = {
        .text = "schema_version = 1\nkind = 'organism'\nname = 'x'\n[content]\ntype = 'faulty'\n"};
    struct world *world = world_new(1);
    struct sim_committee *c;
    struct mk_key mismatched;

    (void)state;
    assert_int_equal(coa_organism_define(&services[0], &faulty, NULL), 0);
    assert_int_equal(coa_add_services(services, NULL), 0);
    options.service = services[0];
    c = sim_committee_open(world, &options);
    world_run(world, 5000);
    assert_int_equal(sim_committee_send(c, &mk_u8_type, &(uint8_t){0}), MK_EREFUSED);
    mismatched = c->client;
    mismatched.peer = c->operator_.peer;
    assert_int_equal(fetch(c, &c->operator_), 0);
    assert_int_equal(fetch(c, &c->client), MK_EREFUSED);
    assert_int_equal(fetch(c, &c->keys[0]), MK_EREFUSED);
    assert_int_equal(fetch(c, &mismatched), MK_EREFUSED);
    world_free(world);
    sim_committee_free(c);
    coa_organism_undefine(services[0]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_the_operator_reads_failures)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
