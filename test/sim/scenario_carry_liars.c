/* Neither a lying member nor the operator can change or lose a state that is carried. */
#include "carry_steps.h"
#include "state/statements.h"

/* --- false states ----------------------------------------------------------------------------- */

static void test_a_member_with_a_false_state_is_outvoted_and_refilled(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 6; how++) {
        const unsigned liar = how / 2;
        struct bed *b = bed_new(how, 3, how % 2);

        bed_prepare(b, THREE);
        bed_counters(bed_group(b, liar, 0))[1] = 666;
        bed_carry(b, 0);
        bed_await_client(b, 1);
        bed_check(b, 1);
        bed_free(b);
    }
}

/* A certificate of deployment 1 with a false state, signed by these keys. Lent from arena. */
static struct mk_carried forge(struct bed *b, const struct mk_key *const *keys, size_t n,
                               struct mk_arena *arena)
{
    static const uint64_t ids[] = {1, 2, 3, 4};
    const struct mk_reference old = bed_reference(b, 0), next = bed_reference(b, 1);
    struct mk_peer_signature *v = mk_arena_take(arena, n * sizeof *v);
    struct mk_carried c = {{.from = old.deployment,
                            .last_roster = mk_roster_id(&old.roster),
                            .founding = {next.deployment,
                                         next.roster,
                                         {ids, b->n},
                                         .default_operator = next.operator_},
                            .state = {{6}}},
                           {v}};
    struct mk_buf message = {0};

    mk_carry_message(&message, &c.carry);
    for (size_t i = 0; i < n; i++) {
        struct mk_signature signature;

        mk_sign(keys[i], mk_buf_bytes(&message), &signature);
        mk_signatures_insert(v, &c.signatures.n, &keys[i]->peer, &signature);
    }
    mk_buf_done(&message);
    return c;
}

/* With member 2 absent, member 3 lies and has the operator's key. */
static void test_a_liar_and_the_operator_convince_no_member_and_no_reader(void **state)
{
    struct bed *b = bed_new(1, 4, /* majority= */ true);
    const struct mk_reference next = bed_reference(b, 1);
    const struct mk_retirement_marker marker = mk_carry_marker(&next);
    struct mk_arena arena = {0};
    const struct mk_carried forged =
        forge(b, (const struct mk_key *[]){&b->keys[3], &b->operator_}, 2, &arena);
    const struct mk_carried vote = forge(b, (const struct mk_key *[]){&b->keys[3]}, 1, &arena);
    const struct mk_carry_step step = {forged.carry.from, .carried = {true, forged}};
    struct mk_group *liar;

    (void)state;
    b->client.writes = false;
    bed_prepare(b, FOUR);
    assert_int_equal(bed_retire(b, 0, &marker, 0), MK_EREFUSED);
    liar = bed_group(b, 3, 1);
    liar->st->ancestry.steps = (struct mk_carry_steps){&step, 1};
    mk_member_send_all(liar,
                       &(struct mk_member_message){mk_member_message_Carried, .u.carried = forged});
    mk_member_send_all(liar,
                       &(struct mk_member_message){mk_member_message_Carried, .u.carried = vote});
    mk_member_send_all(liar, &(struct mk_member_message){mk_member_message_Founding,
                                                         .u.founding = forged.carry.founding});
    assert_true(mk_carried_expect(b->client.bond));
    world_run(b->w, 15000);
    assert_true(is_bound_to(b, &b->client, 0));
    for (unsigned i = 0; i < 3; i++)
        assert_true(mk_carry_waits(bed_group(b, i, 1)));
    bed_counters(bed_group(b, 3, 0))[1] = 666;
    world_isolate(b->w, 3);
    world_run(b->w, 2000);
    bed_carry(b, 0);
    bed_await_client(b, 1);
    world_kill(b->w, 3);
    bed_check(b, 1);
    mk_arena_done(&arena);
    bed_free(b);
}

static void test_only_a_quorum_of_the_newest_roster_moves_a_reader(void **state)
{
    struct bed *b = bed_new(1, 4, /* majority= */ true);
    const struct mk_key *const keys[] = {&b->keys[0], &b->keys[1], &b->keys[2]};
    struct mk_roster roster = bed_reference(b, 0).roster;
    struct mk_arena arena = {0};
    const struct mk_carried two = forge(b, keys, 2, &arena), three = forge(b, keys, 3, &arena);
    struct mk_carried edited = three;

    (void)state;
    assert_int_equal(mk_carried_follows(&three, &roster, &b->trust, NULL), 0);
    assert_int_equal(mk_carried_follows(&two, &roster, &b->trust, NULL), MK_ESIGNATURE);
    edited.carry.state.b[0]++;
    assert_int_equal(mk_carried_follows(&edited, &roster, &b->trust, NULL), MK_ESIGNATURE);
    roster.epoch++; /* the signers may have left since */
    assert_int_equal(mk_carried_follows(&three, &roster, &b->trust, NULL), MK_ESIGNATURE);
    mk_arena_done(&arena);
    bed_free(b);
}

static void test_nobody_signs_before_the_marker_is_sealed(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    bed_check(b, 0);
    bed_prepare(b, THREE);
    mk_seals_pause(bed_group(b, 1, 0), true);
    mk_seals_pause(bed_group(b, 2, 0), true);
    bed_carry(b, 0);
    assert_true(world_run_until(b->w, is_retired, b, PATIENCE_MS));
    world_run(b->w, 3000);
    assert_false(bed_group(b, 0, 1)->carry->p.has_signed);
    mk_seals_pause(bed_group(b, 1, 0), false);
    bed_await_client(b, 1);
    bed_check(b, 1);
    bed_free(b);
}

/* --- the operator ----------------------------------------------------------------------------- */

static bool has_signed(void *b)
{
    return bed_group(b, 0, 1)->carry->p.has_signed;
}

static void test_a_release_cannot_make_the_successor_start_empty(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    bed_release(b, 0);
    bed_carry(b, 0);
    assert_true(world_run_until(b->w, has_signed, b, PATIENCE_MS));
    for (unsigned i = 0; i < 3; i++)
        b->members[i].founds_empty = true;
    b->members[0].oldest = 1; /* so only its own record tells the founder what it has signed */
    bed_reboot(b, 0);
    world_run(b->w, 1000);
    assert_true(mk_carry_waits(bed_group(b, 0, 1)));
    bed_release(b, 1);
    bed_release(b, 2);
    bed_await_client(b, 1);
    bed_check(b, 1);
    bed_free(b);
}

static void test_a_marker_does_not_capture_another_component(void **state)
{
    static const struct mk_acl_composition open_to_all;

    (void)state;
    for (unsigned same_stable_id = 0; same_stable_id < 2; same_stable_id++) {
        struct bed *b = bed_new(1, 3, /* majority= */ false);
        const struct mk_reference r = bed_reference(b, 1);
        const struct mk_component_options other = {
            .label = MK_STR_INIT("other"),
            .stable_id = same_stable_id ? r.stable_id : r.deployment,
            .deployment = r.deployment,
            .roster = &r.roster,
            .acl = &open_to_all,
            .machine = toy_new(),
            .trust = {same_stable_id ? MK_TRUST_MAJORITY : MK_TRUST_ALL, same_stable_id}};

        assert_int_equal(mk_node_add(b->members[0].node, &other, NULL), 0);
        bed_carry(b, 0);
        assert_true(world_run_until(b->w, is_retired, b, PATIENCE_MS));
        world_run(b->w, 1000);
        assert_false(mk_carry_waits(bed_group(b, 0, 1)));
        bed_free(b);
    }
}

static void test_a_marker_that_would_strand_the_state_is_refused(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);
    struct mk_reference wrong[5];
    struct mk_retirement_marker m;

    (void)state;
    bed_carry_all(b, 0, THREE);
    for (unsigned i = 0; i < MK_COUNT(wrong); i++)
        wrong[i] = bed_reference(b, i == 0 ? 0 : 2);
    wrong[1].roster.peers.n--;
    wrong[2].trust = (struct mk_trust){0};
    wrong[3].stable_id.b[1]++;
    for (unsigned i = 0; i < MK_COUNT(wrong); i++) {
        m = mk_carry_marker(&wrong[i]);
        m.effective_at.u.at_sequence.seq = i == 4 ? 100 : 0;
        assert_int_equal(bed_retire(b, 1, &m, 2), MK_EREFUSED);
    }
    bed_free(b);
}

/* Only Simplex logs such a seat. The liar then leaves, so the successor needs its victim's vote. */
static void test_a_copied_seat_does_not_keep_the_state_back(void **state)
{
    struct mk_logged copy;
    struct mk_group *victim;
    struct bed *b;

    (void)state;
    b = bed_new(1, 4, /* majority= */ true);
    bed_prepare(b, FOUR);
    world_kill(b->w, 3);
    victim = bed_group(b, 1, 0);
    copy = mk_statement_seat(victim->st, &b->keys[3], victim->found.raft_id);
    assert_int_equal(mk_order_submit(victim, &copy, NULL), 0);
    world_run(b->w, 2000);
    assert_int_equal(mk_state_seat(victim->st, &b->peers[3]), victim->found.raft_id);
    bed_carry(b, 0);
    bed_await_client(b, 1);
    bed_check(b, 1);
    victim = bed_group(b, 1, 1);
    assert_int_not_equal(mk_state_seat(victim->st, &b->peers[3]), victim->found.raft_id);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_member_with_a_false_state_is_outvoted_and_refilled),
        cmocka_unit_test(test_a_liar_and_the_operator_convince_no_member_and_no_reader),
        cmocka_unit_test(test_only_a_quorum_of_the_newest_roster_moves_a_reader),
        cmocka_unit_test(test_nobody_signs_before_the_marker_is_sealed),
        cmocka_unit_test(test_a_release_cannot_make_the_successor_start_empty),
        cmocka_unit_test(test_a_marker_does_not_capture_another_component),
        cmocka_unit_test(test_a_marker_that_would_strand_the_state_is_refused),
        cmocka_unit_test(test_a_copied_seat_does_not_keep_the_state_back),
    };

    if (getenv("CARRY_ONLY") != NULL)
        cmocka_set_test_filter(getenv("CARRY_ONLY"));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
