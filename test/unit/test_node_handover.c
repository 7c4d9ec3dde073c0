/* test_node_handover.c - what a reader with a directory keeps of a former operator. */
#include "node_bed.h"

#include <mosaik/describe.h>
#include <mosaik/handover.h>
#include <mosaik/text.h>

static const struct mk_id stable_id = {{1}}, deployment = {{2}};

static struct mk_key key_of(uint8_t seed)
{
    struct mk_key key;

    mk_key_from_seed(&key, (uint8_t[32]){seed});
    return key;
}

static void publish(struct bed *b, struct mk_deployment d, const struct mk_key *by)
{
    mk_deployment_sign(&d, by);
    assert_int_equal(mk_discovery_publish(b->net->discovery,
                                          mk_encode_in(&b->arena, &mk_deployment_type, &d), NULL),
                     0);
}

/* Each operator names itself as the committee, of one and the same deployment. */
static void deploy(struct bed *b, const struct mk_key *by, uint64_t version)
{
    publish(b,
            (struct mk_deployment){.stable_id = stable_id,
                                   .deployment = deployment,
                                   .version = version,
                                   .roster = {deployment, 1, .peers = {&by->peer, 1}}},
            by);
}

static struct mk_bond *bond_by(struct bed *b, const struct mk_key *pinned)
{
    const struct mk_reference r = {MK_STR("it"), stable_id, .operator_ = {true, pinned->peer}};
    struct mk_bond *bond;

    assert_int_equal(mk_bond_open(b->net, &bond, &r, NULL), 0);
    return bond;
}

static bool believes(struct mk_bond *bond, const struct mk_key *member)
{
    mk_bond_advance(bond);
    return bond->bound && mk_roster_has(mk_reader_roster(bond->memory, 1), &member->peer);
}

static void hand_over(struct bed *b, const struct mk_key *from, const struct mk_key *to)
{
    publish(b, mk_handover_statement(&stable_id, &to->peer), from);
    deploy(b, to, 1);
}

static void test_an_open_bond_leaves_the_former_operators_roster(void **state)
{
    const struct mk_key ann = key_of(1), ben = key_of(2);
    struct mk_bond *bond = bond_by(*state, &ann);

    deploy(*state, &ann, 9);
    assert_true(believes(bond, &ann));
    hand_over(*state, &ann, &ben);
    assert_true(believes(bond, &ben));
    mk_bond_close(bond);
}

static void test_the_former_operators_roster_is_not_recalled(void **state)
{
    const struct mk_key ann = key_of(1), ben = key_of(2);
    struct mk_bond *bond = bond_by(*state, &ann);

    deploy(*state, &ann, 9);
    assert_true(believes(bond, &ann));
    mk_bond_close(bond);
    hand_over(*state, &ann, &ben);
    bond = bond_by(*state, &ann);
    assert_true(believes(bond, &ben));
    mk_bond_close(bond);
}

/* A fetched config takes its committee from this record. */
static void test_the_record_is_the_present_operators(void **state)
{
    const struct mk_key ann = key_of(1), ben = key_of(2);
    struct mk_deployment d;
    struct mk_bond *bond;

    deploy(*state, &ann, 9);
    hand_over(*state, &ann, &ben);
    bond = bond_by(*state, &ann);
    assert_int_equal(mk_bond_record(bond, &d), 0);
    assert_true(mk_peer_eq(&d.operator, &ben.peer));
    mk_bond_close(bond);
}

/* A file that names the new key needs no statement. */
static void test_versions_count_for_each_operator(void **state)
{
    const struct mk_key ann = key_of(1), ben = key_of(2);
    struct bed *b = *state;
    struct mk_bond *bond;

    deploy(b, &ann, 9);
    mk_bond_close(bond_by(b, &ann));
    deploy(b, &ben, 1);
    bond = bond_by(b, &ben);
    assert_true(bond->bound);
    mk_bond_close(bond);

    mk_bond_close(b->bond);
    mk_network_close(b->net);
    open_net(b); /* which has heard nothing */
    deploy(b, &ann, 8);
    bond = bond_by(b, &ann);
    assert_false(bond->bound);
    mk_bond_close(bond);
}

static void test_a_version_that_the_first_release_stored_counts(void **state)
{
    const struct mk_key ann = key_of(1), ben = key_of(2);
    struct bed *b = *state;
    struct mk_bond *bond;

    assert_int_equal(mk_mkdir(b->loop, "versions"), 0);
    assert_int_equal(mk_file_store(b->loop,
                                   mk_arena_printf(&b->arena, "versions/%s", MK_HEX(&stable_id)),
                                   MK_BYTES("\x09\0\0\0\0\0\0\0", 8)),
                     0);
    deploy(b, &ann, 8);
    bond = bond_by(b, &ann);
    assert_false(bond->bound);
    hand_over(b, &ann, &ben);
    assert_true(believes(bond, &ben));
    mk_bond_close(bond);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        ON_A_NODE(test_an_open_bond_leaves_the_former_operators_roster),
        ON_A_NODE(test_the_former_operators_roster_is_not_recalled),
        ON_A_NODE(test_the_record_is_the_present_operators),
        ON_A_NODE(test_versions_count_for_each_operator),
        ON_A_NODE(test_a_version_that_the_first_release_stored_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
