/* test_simplex_progress.c - that the Simplex core makes progress, and what that costs. Member
 * (v - 1) mod n leads view v. */
#include "simplex_steps.h"

static void a_write_takes_three_delays_and_two_syncs(void **state)
{
    struct sx_world *w = four(0);

    (void)state;
    w->messages = 0;
    for (unsigned i = 0; i < 100; i++) {
        assert_true(sx_commits(w, 1 + 3 + 2)); /* the leader proposes in the first tick */
        assert_true(sx_rests(w, 2));
    }
    assert_int_equal(w->messages, 100 * (3 + 12 + 12));
    assert_in_range(w->verifications, 100 * 16, 100 * 18);
    assert_int_equal(SX_COUNT(w->node[0].disk, struct mk_bytes), 100 * 6);
    assert_in_range(sx_status(&w->node[0]).views, 1, 6);
    assert_int_equal(sx_status(&w->node[0]).block_bytes, 0);
    done(w);
}

static void a_leader_without_a_link_is_skipped_until_it_returns(void **state)
{
    struct sx_world *w = four(0);
    uint64_t missed;

    (void)state;
    sx_stop(&w->node[0]);
    for (unsigned i = 0; i < 10; i++)
        assert_true(sx_commits(w, PROMPTLY));
    sx_start(&w->node[0]);
    commit_many(w, 2);
    missed = sx_status(&w->node[1]).missed[0];
    commit_many(w, 10);
    assert_int_equal(sx_status(&w->node[1]).missed[0], missed);
    done(w);
}

static void retired_members_only_serve_those_behind(void **state)
{
    struct sx_world *w = four(0);

    (void)state;
    w->node[3].liar = true; /* its link stays up */
    sx_stop(&w->node[3]);
    commit_many(w, 3);
    for (unsigned i = 0; i < 3; i++) {
        mk_simplex_retire(w->node[i].core);
        propose(&w->node[i], 4, sx_tip(&w->node[i]).ref);
        sx_give_vote(&w->node[i], 3, sx_vote(w, 3, SX_SKIP, VIEW(4)));
    }
    sx_start(&w->node[3]);
    sx_run(w, PROMPTLY);
    assert_int_equal(sx_tip(&w->node[3]).ref.view, 3);
    mk_simplex_retire(w->node[3].core);
    assert_true(sx_rests(w, 2 * SX_TIMEOUT));
    assert_int_equal(sx_view(w), 4);
    done(w);
}

static void a_leader_whose_votes_come_last_is_not_skipped(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    for (uint64_t view = 1; view <= 8; view++) {
        sx_give_cert(node, 1, sx_cert(node->w, 0xe, SX_SKIP, VIEW(view)));
        sx_give_vote(node, 0, sx_vote(node->w, 0, SX_SKIP, VIEW(view)));
    }
    assert_false(votes(node, SX_SKIP, 9));
    done(node->w);
}

static void a_certificate_is_passed_on_at_once(void **state)
{
    struct sx_world *w = four(0x1);

    (void)state;
    certify(&w->node[3], SX_SKIP, VIEW(1));
    sx_run(w, 2);
    assert_int_equal(sx_status(&w->node[1]).view, 2);
    done(w);
}

static void a_new_link_gets_the_proposal(void **state)
{
    struct sx_world *w = four(0);

    (void)state;
    w->loss = 100;
    assert_false(sx_commits(w, 2));
    sx_heal(w);
    sx_run(w, 6);
    assert_int_equal(sx_tip(&w->node[3]).ref.view, 1);
    done(w);
}

static void a_vote_to_skip_wakes_the_group_and_a_stale_one_is_answered(void **state)
{
    struct sx_world *w = four(0x8);
    struct mk_simplex_vote vote = sx_vote(w, 3, SX_SKIP, VIEW(1));

    (void)state;
    sx_give_vote(&w->node[0], 3, vote);
    assert_true(sx_rests(w, 2 * SX_TIMEOUT));
    assert_int_equal(sx_tip(&w->node[1]).ref.view, 1);
    w->messages = 0;
    sx_give_vote(&w->node[0], 3, vote);
    assert_true(sx_rests(w, 2));
    assert_int_equal(w->messages, 1);
    done(w);
}

static void an_empty_block_finalizes_those_that_fill_the_memory(void **state)
{
    struct sx_node *node = alone();
    struct mk_simplex_block empty = {.view = 2};

    (void)state;
    node->w->config.block_bytes = 1;
    restart(node);
    node->w->inputs++;
    propose(node, 3, GENESIS); /* a later leader's block takes no room from this one */
    empty.parent = propose(node, 1, GENESIS);
    certify(node, SX_NOTARIZE, empty.parent);
    sx_give_block(node, 1, empty);
    assert_true(votes(node, SX_NOTARIZE, 2));
    certify(node, SX_FINALIZE, sx_ref(node->w, empty));
    sx_run(node->w, 1);
    assert_int_equal(sx_tip(node).ref.view, 2);
    assert_true(sx_status(node).idle);
    done(node->w);
}

static void a_timeout_that_was_long_once_does_not_hold_a_fetch(void **state)
{
    struct sx_node *node = alone();
    struct sx_world *w = node->w;
    uint64_t messages;

    (void)state;
    certify(node, SX_FINALIZE, VIEW(20));
    mk_simplex_turn(node->core, &(struct mk_simplex_turn){w->now, 100 * SX_TIMEOUT});
    messages = w->messages;
    sx_run(w, SX_TIMEOUT + 1);
    assert_int_equal(w->messages, messages + 1);
    done(w);
}

static void a_leader_awaits_no_finalization_after_a_vote_to_skip(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    certify(node, SX_NOTARIZE, VIEW(3));
    assert_false(votes(node, SX_NOTARIZE, 4));
    assert_int_equal(sx_give_vote(node, 0, sx_vote(node->w, 0, SX_SKIP, VIEW(3))), 0);
    assert_true(votes(node, SX_NOTARIZE, 4));
    done(node->w);
}

static void a_blocked_leader_is_skipped_at_once(void **state)
{
    struct sx_node *node = alone();
    struct mk_simplex_turn t = {.timeout = SX_TIMEOUT, .waiting = true};

    (void)state;
    for (t.blocked = 2; t.blocked > 0; t.blocked--) {
        t.now = node->w->now;
        mk_simplex_turn(node->core, &t);
        assert_int_equal(votes(node, SX_SKIP, 1), t.blocked == 1);
    }
    done(node->w);
}

static void timeouts_double_until_a_slow_network_commits(void **state)
{
    struct sx_world *w = four(0x1);

    (void)state;
    w->jitter = SX_DELAY_MAX - 2;
    for (unsigned i = 0; i < 10; i++)
        assert_true(sx_commits(w, 100 * SX_TIMEOUT));
    done(w);
}

static void back_pressure_withholds_votes_except_for_empty_blocks(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    node->refuses = true;
    certify(node, SX_NOTARIZE, propose(node, 1, GENESIS));
    certify(node, SX_SKIP, VIEW(2));
    sx_give_block(node, 2,
                  (struct mk_simplex_block){3, mk_simplex_highest(node->core)->says.block});
    assert_true(votes(node, SX_NOTARIZE, 3));
    assert_false(votes(node, SX_NOTARIZE, 1));
    sx_heal(node->w);
    assert_true(votes(node, SX_FINALIZE, 1));
    done(node->w);
}

static void a_member_catches_up_with_a_busy_group_in_bounded_memory(void **state)
{
    struct sx_world *w = four(0);
    struct sx_node *behind = &w->node[3];

    (void)state;
    sx_stop(behind);
    w->busy = true;
    sx_run(w, 6000);
    assert_true(SX_COUNT(w->chain, struct mk_simplex_ref) > MK_SIMPLEX_CHAIN_MAX);
    w->config.block_bytes = 30000;
    sx_start(behind);
    for (unsigned tick = 0; tick < 5 * SX_TIMEOUT; tick++) {
        sx_run(w, 1);
        assert_in_range(sx_status(behind).block_bytes, 0, 2 * w->config.block_bytes);
    }
    assert_true(sx_commits(w, PROMPTLY));
    assert_in_range(w->loads, 1, 2 * SX_COUNT(w->chain, struct mk_simplex_ref));
    done(w);
}

static void a_member_that_cannot_fetch_stops_keeping_proposals(void **state)
{
    (void)state;
    for (size_t limit = 0; limit <= 1000; limit += 1000) {
        struct sx_node *node = alone();
        struct mk_simplex_ref tip = VIEW(1);

        node->w->config.block_bytes = limit;
        restart(node);
        for (uint64_t view = 5; view < 4000; view += 4) {
            tip = propose(node, view, tip);
            certify(node, SX_FINALIZE, tip);
            sx_run(node->w, 1);
        }
        assert_in_range(sx_status(node).block_bytes, 1, limit > 0 ? 2 * limit : 40000);
        done(node->w);
    }
}

static void the_largest_blocks_are_fetched_one_by_one(void **state)
{
    struct sx_world *w = four(0x3);
    struct mk_simplex_block b = {
        .payload = {mk_alloc(MK_SIMPLEX_PAYLOAD_MAX), MK_SIMPLEX_PAYLOAD_MAX}};

    (void)state;
    for (b.view = 1; b.view <= 2; b.view++) {
        sx_give_block(&w->node[2], (unsigned)b.view - 1, b);
        b.parent = sx_ref(w, b);
    }
    certify(&w->node[3], SX_FINALIZE, b.parent);
    assert_true(sx_rests(w, 6 * SX_TIMEOUT));
    assert_int_equal(sx_tip(&w->node[3]).ref.view, 2);
    mk_free((void *)b.payload.p);
    done(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_takes_three_delays_and_two_syncs),
        cmocka_unit_test(a_leader_without_a_link_is_skipped_until_it_returns),
        cmocka_unit_test(retired_members_only_serve_those_behind),
        cmocka_unit_test(a_leader_whose_votes_come_last_is_not_skipped),
        cmocka_unit_test(a_certificate_is_passed_on_at_once),
        cmocka_unit_test(a_new_link_gets_the_proposal),
        cmocka_unit_test(a_vote_to_skip_wakes_the_group_and_a_stale_one_is_answered),
        cmocka_unit_test(an_empty_block_finalizes_those_that_fill_the_memory),
        cmocka_unit_test(a_timeout_that_was_long_once_does_not_hold_a_fetch),
        cmocka_unit_test(a_leader_awaits_no_finalization_after_a_vote_to_skip),
        cmocka_unit_test(a_blocked_leader_is_skipped_at_once),
        cmocka_unit_test(timeouts_double_until_a_slow_network_commits),
        cmocka_unit_test(back_pressure_withholds_votes_except_for_empty_blocks),
        cmocka_unit_test(a_member_catches_up_with_a_busy_group_in_bounded_memory),
        cmocka_unit_test(a_member_that_cannot_fetch_stops_keeping_proposals),
        cmocka_unit_test(the_largest_blocks_are_fetched_one_by_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
