/* rail_file.c - the defaults of a rail's file. */
#include "unit.h"
#include "world.h"

#include "compute/rail.h"

#include <mosaik/files.h>

#define ACCOUNT "1111111111111111111111111111111111111111111111111111111111111111"
#define RAIL                                         \
    "url = \"http://node\"\naccount = \"account\"\n" \
    "contract = \"0x2222222222222222222222222222222222222222\"\n"

static uint64_t test_claim_fee(const char *text)
{
    struct world *world = world_new(1);
    struct mk_env *e = world_node(world, 0);
    struct mk_arena arena = {0};
    struct compute_rail rail;

    assert_int_equal(
        mk_files_write(e, "/account", MK_FILES_SECRET, mk_str_bytes(MK_STR(ACCOUNT)), NULL), 0);
    assert_int_equal(mk_files_write(e, "/rail.toml", 0, mk_str_bytes(mk_str_of(text)), NULL), 0);
    assert_int_equal(compute_rail_load(e, &rail, "/rail.toml", &arena, NULL), 0);
    mk_arena_done(&arena);
    world_free(world);
    return rail.claim_fee_gwei;
}

static void test_the_default_claim_fee_is_for_ether(void **state)
{
    (void)state;
    assert_int_equal(test_claim_fee(RAIL "chain_id = 1\n"), 500000);
    assert_int_equal(test_claim_fee(RAIL "chain_id = 137\n"), UINT64_MAX);
    assert_int_equal(test_claim_fee(RAIL "chain_id = 137\nclaim_fee_gwei = 7\n"), 7);
    assert_int_equal(test_claim_fee(RAIL "chain_id = 137\ncoin_price = \"0.50\"\n"), 500000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_the_default_claim_fee_is_for_ether)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
