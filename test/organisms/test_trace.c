/* test_trace.c - the trace of a write describes that write alone, also when a member lags. */
#include "sim_committee.h"
#include "unit.h"

#include "chronicle/member.h"

#include <jansson.h>

extern const struct coa_service chronicle_service;

static void append(struct sim_committee *c, uint64_t nonce)
{
    struct chronicle_command command = {
        .u.append = {{chronicle_kind_Other, .u.other = {MK_STR("t")}}, .author_nonce = nonce}};

    chronicle_draft_sign(&command.u.append, &c->example.start.deployment, &c->client);
    assert_int_equal(sim_committee_send(c, &chronicle_command_type, &command), 0);
}

static unsigned members_in_trace(struct sim_committee *c)
{
    struct mk_buf text = {0};
    unsigned count = 0;
    json_t *trace;

    mk_bond_trace_end(c->bond, SIM_PATIENCE_MS, &text);
    trace = json_loadb((const char *)text.p, text.n, 0, NULL);
    for (unsigned i = 0; i < c->members; i++) {
        json_t *steps;
        int index;

        assert_int_equal(
            json_unpack(json_array_get(trace, i), "{s:i,s:o}", "index", &index, "steps", &steps),
            0);
        assert_int_equal(index > 0, json_object_size(steps) > 0);
        count += index > 0;
    }
    json_decref(trace);
    mk_buf_done(&text);
    return count;
}

static void test_an_earlier_write_is_not_reported(void **state)
{
    const struct sim_committee_options options = {
        &chronicle_service,
        "schema_version = 1\ninstance_name = 'x'\n[chronicle]\ninstance = 'x'\nacl = []\n"};
    struct world *world = world_new(1);
    struct sim_committee *c;
    unsigned leader;

    (void)state;
    c = sim_committee_open(world, &options);
    mk_bond_trace_begin(c->bond, SIM_PATIENCE_MS);
    append(c, 1);
    assert_int_equal(members_in_trace(c), 3);

    leader = sim_committee_leader(c);
    world_cut(world, c->first + leader, c->first + (leader + 1) % c->members);
    append(c, 2);
    assert_int_equal(members_in_trace(c), 2);

    sim_committee_recover(c);
    assert_int_equal(members_in_trace(c), 3);
    world_free(world);
    sim_committee_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_an_earlier_write_is_not_reported)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
