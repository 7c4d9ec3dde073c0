/* test_simplex.c - scenarios for the Simplex core: public reports about other engines, each with
 * its source, and then the core's own guards. Member (v - 1) mod n leads view v. */
#include "simplex_steps.h"

/* --- public reports --------------------------------------------------------------------------- */

/* commonwarexyz/monorepo 1078, 4625 */
static void some_hold_the_notarization_and_some_the_skip(void **state)
{
    (void)state;
    for (unsigned notarized = 1; notarized < 7; notarized++) {
        struct sx_world *w = four(0x1);
        struct mk_simplex_block b = sx_block(w, 1, GENESIS);

        w->loss = 100;
        for (unsigned i = 1; i < 4; i++)
            sx_give_block(&w->node[i], 0, b);
        sx_run(w, SX_TIMEOUT + 4); /* each votes to notarize, and then to skip */
        for (unsigned i = 1; i < 4; i++)
            certify(&w->node[i], notarized >> (i - 1) & 1 ? SX_NOTARIZE : SX_SKIP, sx_ref(w, b));
        w->loss = 0;
        assert_true(sx_commits(w, PROMPTLY));
        assert_int_equal(sx_status(&w->node[3]).finalized.view, 2);
        done(w);
    }
}

/* commonwarexyz/monorepo 2695 */
static void a_notarization_after_a_vote_to_skip_ends_the_view(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    assert_false(sx_commits(node->w, SX_TIMEOUT));
    assert_true(votes(node, SX_SKIP, 1));
    certify(node, SX_NOTARIZE, VIEW(1));
    assert_int_equal(sx_status(node).view, 2);
    done(node->w);
}

/* commonwarexyz/monorepo 1233 */
static void bad_signatures_do_not_make_a_leader_active(void **state)
{
    struct sx_world *w = four(0x1);

    (void)state;
    commit_many(w, 4); /* more than n views */
    for (unsigned input = 0; input < 12; input++) {
        for (unsigned i = 1; i < 4; i++)
            assert_int_equal(sx_give_vote(&w->node[i], 0, sx_vote(w, 1, SX_SKIP, VIEW(sx_view(w)))),
                             MK_EMALFORMED);
        assert_true(sx_commits(w, PROMPTLY));
    }
    assert_true(sx_status(&w->node[1]).missed[0] >= 4);
    assert_int_equal(sx_status(&w->node[1]).missed[2], 0);
    done(w);
}

/* commonwarexyz/monorepo 733 */
static void any_roster_needs_exactly_its_quorum(void **state)
{
    (void)state;
    for (unsigned n = 1; n <= MK_SIMPLEX_MEMBERS_MAX; n++)
        for (unsigned quorum = n / 2 + 1; quorum <= n; quorum++) {
            struct sx_world *w = sx_new(n, quorum, 1);

            for (unsigned i = 1; i < quorum; i++)
                sx_start(&w->node[n - i]);
            assert_true(quorum == 1 || !sx_commits(w, 3 * SX_TIMEOUT));
            assert_true(sx_view(w) <= 1);
            sx_start(&w->node[n - quorum]);
            assert_true(sx_commits(w, 4 * SX_TIMEOUT));
            done(w);
        }
}

/* ava-labs/Simplex 280 */
static void repeated_votes_do_not_finalize_a_skipped_view(void **state)
{
    struct sx_node *node = alone();
    struct mk_simplex_ref block;

    (void)state;
    assert_false(sx_commits(node->w, 2 * SX_TIMEOUT));
    block = propose(node, 1, GENESIS);
    assert_true(votes(node, SX_NOTARIZE, 1));
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i < 3; i++)
            sx_give_vote(node, i, sx_vote(node->w, i, SX_NOTARIZE, block));
        assert_int_equal(sx_status(node).view, 2);
        assert_false(votes(node, SX_FINALIZE, 1));
        restart(node);
    }
    done(node->w);
}

/* ava-labs/Simplex 328; circlefin/malachite 850. Member 1 is silent, so each vote is needed. */
static void a_restart_at_each_step_repeats_the_stored_votes(void **state)
{
    (void)state;
    for (unsigned tick = 0; tick < 3 * SX_TIMEOUT; tick++)
        for (unsigned restarted = 1; restarted < 16; restarted++) {
            struct sx_world *w = four(0x2);

            w->busy = true;
            sx_run(w, tick);
            w->loss = 100;
            sx_run(w, 1);
            w->loss = 0;
            for (unsigned i = 0; i < 4; i++)
                if ((restarted >> i & 1) && !w->node[i].liar)
                    restart(&w->node[i]);
            assert_true(sx_commits(w, 8 * SX_TIMEOUT));
            done(w);
        }
}

/* ava-labs/Simplex 551 */
static void votes_of_the_old_epoch_do_not_count(void **state)
{
    struct sx_node *node = alone();
    struct mk_simplex_cert old = sx_cert(node->w, OTHERS, SX_NOTARIZE, propose(node, 1, GENESIS));
    struct mk_simplex_message m = {.instance = node->w->config.instance, .certs = {&old, 1}};

    (void)state;
    assert_int_equal(mk_simplex_receive(node->core, 0, &m), 0);
    assert_true(votes(node, SX_FINALIZE, 1));
    node->w->config.instance.b[0]++;
    node->sent_votes.n = 0;
    restart(node);
    assert_int_equal(mk_simplex_receive(node->core, 0, &m), MK_ESTALE);
    assert_int_equal(sx_give_cert(node, 0, old), MK_EMALFORMED);
    assert_false(votes(node, SX_NOTARIZE, 1));
    assert_int_equal(sx_status(node).view, 1);
    done(node->w);
}

static bool drops_finalization(const struct sx_node *from, const struct sx_node *to,
                               const struct mk_simplex_message *m)
{
    (void)from;
    return to->peer == 3 && m->votes.n > 0 && m->votes.v[0].says.kind == SX_FINALIZE;
}

/* ava-labs/Simplex 306 */
static void one_misses_the_last_finalization_and_all_fall_silent(void **state)
{
    struct sx_world *w = four(0);

    (void)state;
    w->drops = drops_finalization;
    assert_false(sx_commits(w, PROMPTLY));
    assert_true(sx_status(&w->node[0]).idle);
    w->drops = NULL;
    assert_true(sx_rests(w, 3 * SX_TIMEOUT));
    assert_int_equal(sx_tip(&w->node[3]).inputs, 1);
    done(w);
}

/* ava-labs/Simplex 541 */
static void thousands_of_blocks_and_votes_take_no_memory(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    propose(node, 2, GENESIS);
    for (uint64_t i = 0; i < 3000; i++) {
        propose(node, 1, GENESIS);
        sx_give_vote(node, 0, sx_vote(node->w, 0, SX_NOTARIZE, propose(node, 1 + 4 * i, GENESIS)));
    }
    assert_in_range(sx_status(node).views, 1, 5);
    assert_in_range(sx_status(node).block_bytes, 1, 1000);
    certify(node, SX_SKIP, VIEW(1));
    assert_true(votes(node, SX_NOTARIZE, 2));
    done(node->w);
}

/* ava-labs/Simplex 559 */
static void old_certified_blocks_do_not_hold_back_a_member(void **state)
{
    struct sx_world *w = four(0);
    struct sx_node *behind = &w->node[3];

    (void)state;
    sx_stop(behind);
    commit_many(w, 100);
    sx_start(behind);
    sx_run(w, 2);
    for (size_t i = 0; i < 90; i++) {
        struct sx_commit old = SX_ITEMS(w->node[0].chain, struct sx_commit)[i];

        certify(behind, SX_FINALIZE, old.ref);
        give_chain(behind, 0, old.block);
    }
    assert_in_range(sx_status(behind).views, 1, 10);
    assert_in_range(sx_status(behind).block_bytes, 0, 1000);
    commit_many(w, 1);
    done(w);
}

/* FISCO-BCOS 2211; CometBFT ASA-2025-001 */
static void nobody_follows_the_claim_of_a_far_view(void **state)
{
    struct sx_world *w = four(0x1);
    struct sx_node *node = &w->node[3];
    struct mk_simplex_cert moved = sx_cert(w, OTHERS, SX_FINALIZE, VIEW(1));

    (void)state;
    moved.says.block.view = 1000001;
    assert_int_equal(sx_give_cert(node, 0, moved), MK_EMALFORMED);
    assert_int_equal(sx_give_vote(node, 0, sx_vote(w, 0, SX_SKIP, moved.says.block)), 0);
    propose(node, 1000001, VIEW(1000000));
    assert_true(sx_rests(w, 1));
    assert_int_equal(sx_view(w), 1);
    commit_many(w, 1);
    done(w);
}

/* ava-labs/Simplex 544; CometBFT ASA-2025-002 */
static void a_wrong_or_misplaced_block_is_fetched_elsewhere(void **state)
{
    struct sx_node *node = alone();
    struct sx_world *w = node->w;
    struct mk_simplex_block first = sx_block(w, 1, GENESIS),
                            second = sx_block(w, 2, sx_ref(w, first));
    struct mk_simplex_block wrong[] = {{2, GENESIS, second.payload}, first};

    (void)state;
    propose(node, 2, GENESIS);
    certify(node, SX_FINALIZE, sx_ref(w, second));
    sx_run(w, 1);
    for (unsigned asked = 1; asked <= 2; asked++) {
        uint64_t messages = w->messages;

        give_chain(node, asked, wrong[asked - 1]);
        sx_run(w, 1);
        assert_int_equal(w->messages, messages + 1);
        assert_int_equal(node->chain.n, 0);
    }
    give_chain(node, 0, second);
    give_chain(node, 0, first);
    sx_run(w, 1);
    assert_int_equal(SX_COUNT(node->chain, struct sx_commit), 2);
    done(w);
}

/* 0xPolygon/polygon-edge 261. The links give no notice. */
static void writes_resume_soon_after_a_long_absence_of_the_quorum(void **state)
{
    struct sx_world *w = four(0);

    (void)state;
    w->node[2].group = w->node[3].group = 1;
    assert_false(sx_commits(w, 3600 * SX_TIMEOUT));
    assert_in_range(SX_COUNT(w->node[0].disk, struct mk_bytes), 1, 3);
    w->node[2].group = w->node[3].group = 0;
    assert_true(sx_commits(w, 2 * SX_TIMEOUT));
    done(w);
}

/* circlefin/malachite 956 */
static void a_liar_tells_each_member_something_else(void **state)
{
    struct sx_world *w = four(0x1);

    (void)state;
    w->busy = true;
    while (sx_status(&w->node[1]).committed.view < 40 && w->now < 40 * SX_TIMEOUT) {
        for (struct sx_node *to = w->node + 1; to < w->node + 4; to++) {
            struct mk_simplex_block b = sx_block(w, sx_view(w), sx_tip(to).ref);

            sx_give_block(to, 0, b);
            sx_give_vote(to, 0, sx_vote(w, 0, (mk_simplex_kind_d)sx_below(w, 3), sx_ref(w, b)));
        }
        sx_run(w, 1);
    }
    assert_int_equal(SX_COUNT(w->node[1].chain, struct sx_commit), 30);
    assert_int_equal(sx_status(&w->node[1]).convicted, 0x1);
    assert_int_equal(w->node[1].evidence, 1);
    done(w);
}

/* --- guards ----------------------------------------------------------------------------------- */

static void malformed_certificates_and_votes_are_refused(void **state)
{
    struct sx_node *node = alone();
    struct sx_world *w = node->w;
    struct mk_simplex_cert good = sx_cert(w, OTHERS, SX_NOTARIZE, VIEW(1));
    struct mk_simplex_cert bad[] = {
        {{SX_FINALIZE, VIEW(1)}, OTHERS, good.signatures},
        {{SX_NOTARIZE, {1, {{2}}}}, OTHERS, good.signatures},
        {good.says, 0x3, good.signatures},
        {good.says, 0xb, good.signatures},
        {good.says, OTHERS, {good.signatures.v, 2}},
        sx_cert(w, 0x3, SX_NOTARIZE, VIEW(1)),
        sx_cert(w, 0x13, SX_NOTARIZE, VIEW(1)),
        sx_cert(w, OTHERS, MK_SIMPLEX_KINDS, VIEW(1)),
        sx_cert(w, OTHERS, SX_SKIP, GENESIS),
        sx_cert(w, OTHERS, SX_SKIP, VIEW(UINT64_MAX)),
    };
    struct mk_simplex_vote vote = sx_vote(w, 0, SX_NOTARIZE, VIEW(1)), altered = vote;

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(sx_give_cert(node, 0, bad[i]), MK_EMALFORMED);
    assert_int_equal(sx_give_vote(node, 4, sx_vote(w, 4, SX_SKIP, VIEW(1))), MK_EMALFORMED);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(sx_give_vote(node, 0, vote), 0);
    altered.says.block.hash.b[0]++; /* a verified vote vouches for nothing else */
    vote.signature.b[0]++;
    assert_int_equal(sx_give_vote(node, 0, altered), MK_EMALFORMED);
    assert_int_equal(sx_give_vote(node, 0, vote), MK_EMALFORMED);
    assert_int_equal(sx_status(node).view, 1);
    done(w);
}

static void a_block_needs_its_leader_and_its_certificates(void **state)
{
    (void)state;
    for (unsigned last = 0; last < 2; last++) {
        struct sx_node *node = alone();
        struct sx_world *w = node->w;

        assert_int_equal(sx_give_block(node, 1, sx_block(w, 1, GENESIS)), MK_EMALFORMED);
        assert_int_equal(sx_give_block(node, 0, sx_block(w, 1, VIEW(1))), MK_EMALFORMED);
        propose(node, 2, (struct mk_simplex_ref){1, {{2}}});
        propose(node, 3, VIEW(1));
        certify(node, SX_NOTARIZE, VIEW(2));
        certify(node, last ? SX_NOTARIZE : SX_SKIP, VIEW(last ? 1 : 2));
        assert_false(votes(node, SX_NOTARIZE, 3));
        certify(node, last ? SX_SKIP : SX_NOTARIZE, VIEW(last ? 2 : 1));
        assert_true(votes(node, SX_NOTARIZE, 3));
        assert_false(votes(node, SX_NOTARIZE, 2));
        done(w);
    }
}

static void a_vote_is_neither_sent_nor_counted_before_its_sync(void **state)
{
    struct sx_node *node = alone();
    struct mk_simplex_ref block = propose(node, 1, GENESIS);

    (void)state;
    node->sync_at = UINT64_MAX;
    sx_run(node->w, 1);
    for (unsigned i = 0; i < 2; i++)
        sx_give_vote(node, i, sx_vote(node->w, i, SX_NOTARIZE, block));
    sx_heal(node->w);
    assert_false(votes(node, SX_NOTARIZE, 1));
    assert_int_equal(sx_status(node).view, 1);
    assert_int_equal(sx_record(node, 0).fact.tag, mk_simplex_fact_Block);
    sx_sync(node);
    assert_true(votes(node, SX_FINALIZE, 1));
    done(node->w);
}

/* The rule for a lost disk rests on this. */
static void no_vote_is_cast_up_to_the_finalized_view(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    certify(node, SX_NOTARIZE, VIEW(1));
    certify(node, SX_FINALIZE, propose(node, 2, VIEW(1)));
    assert_false(votes(node, SX_NOTARIZE, 2));
    done(node->w);
}

static void a_vote_to_skip_names_no_block(void **state)
{
    struct sx_node *node = alone();
    struct mk_simplex_vote vote = {.says = {SX_SKIP, VIEW(1)}};
    struct mk_id digest = mk_simplex_digest(&node->w->config.instance, &vote.says);

    (void)state;
    node->w->config.ops->sign(&node->w->node[0], &vote.signature, &digest);
    assert_int_equal(sx_give_vote(node, 0, vote), MK_EMALFORMED);
    done(node->w);
}

static void a_vote_after_its_certificate_is_still_evidence(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    sx_give_vote(node, 0, sx_vote(node->w, 0, SX_SKIP, VIEW(1)));
    sx_give_cert(node, 1, sx_cert(node->w, 0xe, SX_FINALIZE, VIEW(1)));
    sx_give_vote(node, 0, sx_vote(node->w, 0, SX_FINALIZE, VIEW(1)));
    assert_int_equal(sx_status(node).convicted, 0x1);
    done(node->w);
}

static void conflicting_certificates_stop_a_member_for_good(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    certify(node, SX_FINALIZE, VIEW(1));
    certify(node, SX_SKIP, VIEW(1));
    sx_run(node->w, 2);
    restart(node);
    propose(node, 2, VIEW(1));
    assert_false(votes(node, SX_NOTARIZE, 2));
    assert_true(sx_status(node).forked);
    assert_int_equal(sx_status(node).convicted, OTHERS);
    sx_free(node->w);
}

static void a_chain_without_the_committed_block_stops_a_member(void **state)
{
    struct sx_node *node = alone();

    (void)state;
    for (uint64_t view = 1; view <= 2; view++) {
        certify(node, SX_FINALIZE, propose(node, view, GENESIS));
        sx_run(node->w, 1);
        assert_int_equal(sx_status(node).forked, view == 2);
        assert_int_equal(sx_tip(node).ref.view, 1);
    }
    sx_free(node->w);
}

static void a_base_alone_gives_no_vote(void **state)
{
    struct sx_world *w = four(0);

    (void)state;
    commit_many(w, 2);
    sx_snapshot(&w->node[3]);
    w->node[3].durable = 0;
    restart(&w->node[3]);
    assert_false(sx_status(&w->node[3]).voting);
    assert_true(sx_rests(w, PROMPTLY));
    assert_true(sx_status(&w->node[3]).voting);
    done(w);
}

static void a_commit_without_its_records_is_corrupt(void **state)
{
    struct sx_world *w = four(0);

    (void)state;
    commit_many(w, 1);
    for (unsigned round = 0; round < 2; round++) {
        struct mk_simplex *s = mk_simplex_new(&w->config);
        int rv = 0;

        for (size_t i = 0; i < SX_COUNT(w->node[0].disk, struct mk_bytes); i++) {
            struct mk_simplex_record r = sx_record(&w->node[0], i);

            if (r.fact.tag != (round == 0 ? mk_simplex_fact_Block : mk_simplex_fact_Cert))
                rv = mk_simplex_restore(s, &r);
        }
        assert_int_equal(rv, MK_ECORRUPT);
        mk_simplex_free(s);
    }
    done(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(some_hold_the_notarization_and_some_the_skip),
        cmocka_unit_test(a_notarization_after_a_vote_to_skip_ends_the_view),
        cmocka_unit_test(bad_signatures_do_not_make_a_leader_active),
        cmocka_unit_test(any_roster_needs_exactly_its_quorum),
        cmocka_unit_test(repeated_votes_do_not_finalize_a_skipped_view),
        cmocka_unit_test(a_restart_at_each_step_repeats_the_stored_votes),
        cmocka_unit_test(votes_of_the_old_epoch_do_not_count),
        cmocka_unit_test(one_misses_the_last_finalization_and_all_fall_silent),
        cmocka_unit_test(thousands_of_blocks_and_votes_take_no_memory),
        cmocka_unit_test(old_certified_blocks_do_not_hold_back_a_member),
        cmocka_unit_test(nobody_follows_the_claim_of_a_far_view),
        cmocka_unit_test(a_wrong_or_misplaced_block_is_fetched_elsewhere),
        cmocka_unit_test(writes_resume_soon_after_a_long_absence_of_the_quorum),
        cmocka_unit_test(a_liar_tells_each_member_something_else),
        cmocka_unit_test(malformed_certificates_and_votes_are_refused),
        cmocka_unit_test(a_block_needs_its_leader_and_its_certificates),
        cmocka_unit_test(a_vote_is_neither_sent_nor_counted_before_its_sync),
        cmocka_unit_test(no_vote_is_cast_up_to_the_finalized_view),
        cmocka_unit_test(a_vote_to_skip_names_no_block),
        cmocka_unit_test(a_vote_after_its_certificate_is_still_evidence),
        cmocka_unit_test(conflicting_certificates_stop_a_member_for_good),
        cmocka_unit_test(a_chain_without_the_committed_block_stops_a_member),
        cmocka_unit_test(a_base_alone_gives_no_vote),
        cmocka_unit_test(a_commit_without_its_records_is_corrupt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
