/* scenario_proposals.c - how proposals travel between nodes, and their limits. */
#include "proposals_bed.h"

#include <mosaik/text.h>
#include <stdio.h>
#include <string.h>

/* --- transport -------------------------------------------------------------------------------- */

static void a_member_that_was_away_gets_content_updates_and_decisions(void **state)
{
    const struct mk_bytes content = bytes_of(MK_PROPOSAL_CONTENT_MAX, 1);
    const struct mk_bytes second = bytes_of(700000, 2), third = bytes_of(9, 3);
    struct mk_proposal_record r = proposal(&s.operator_, content), old;

    (void)state;
    world_crash(s.w, 2);
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), 0);
    world_crash(s.w, 0); /* it had answered, so it has stored */
    world_restart(s.w, 0);
    world_run(s.w, 10000);
    decide(1, &r, true);
    update(&r, 1, second);
    old = r;
    assert_int_equal(hand(1, &s.operator_, &r, content, second), 0);
    update(&r, 2, third);
    assert_int_equal(hand(0, &s.operator_, &r, content, third), 0);
    assert_int_equal(hand(0, &s.operator_, &old, content, second), 0);
    world_run(s.w, 3000);
    world_crash(s.w, 0);
    for (unsigned i = 0; i <= CLIENT; i++)
        world_clock_jump(s.w, i, 21 * (int64_t)MK_PROPOSAL_DAY_MS);
    world_restart(s.w, 2);
    world_run(s.w, 20000);
    assert_int_equal(view(2, &r).record.update.v.number, 2);
    assert_int_equal(view(2, &r).missing, 1);
    assert_content(2, &r, content);
    assert_content(2, &r, third);
    assert_true(world_disk_used(s.w, 1, "proposals") < content.n + second.n);

    for (unsigned i = 0; i <= CLIENT; i++)
        world_clock_jump(s.w, i, 10 * (int64_t)MK_PROPOSAL_DAY_MS);
    world_run(s.w, 5000);
    assert_int_equal(world_disk_used(s.w, 2, "proposals"), 0);
    assert_int_equal(hand(2, &s.operator_, &r, content, third), MK_ESTALE);
}

static void damaged_content_is_never_served_and_comes_again(void **state)
{
    const struct mk_bytes content = bytes_of(1000, 1), other = bytes_of(1000, 2);
    const struct mk_proposal_record r = proposal(&s.operator_, content);
    const struct mk_id hash = mk_proposal_hash(&r.header);
    struct mk_buf path = {0}, got = {0};

    (void)state;
    assert_int_equal(hand(0, &s.operator_, &r, other, NOTHING), MK_ECORRUPT);
    assert_false(has(0, &r));
    world_disk_fail(s.w, 0, "proposals", MK_ENOSPACE, 1);
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), MK_ENOSPACE);
    assert_false(has(0, &r));
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), 0);
    world_run(s.w, 1000);
    mk_buf_printf(&path, "proposals/%s.%s", MK_HEX(&hash), MK_HEX(&r.header.content.hash));
    world_disk_rot(s.w, 1, mk_buf_text(&path), 5);
    assert_int_equal(mk_proposals_read(host_at(1)->proposals, &got, &hash, &r.header.content),
                     MK_ECORRUPT);
    world_run(s.w, 5000);
    assert_content(1, &r, content);
    mk_buf_done(&path);
}

static void a_cancelled_proposal_ends_everywhere_for_good(void **state)
{
    const struct mk_bytes content = bytes_of(100000, 1);
    struct mk_proposal_record r = proposal(&s.operator_, content), cancelled = r;

    (void)state;
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), 0);
    mk_proposal_sign_update(&cancelled, (struct mk_proposal_update){1, true}, &s.operator_);
    assert_int_equal(hand(0, &s.operator_, &cancelled, NOTHING, NOTHING), 0);
    update(&r, 2, content);
    assert_int_equal(hand(0, &s.operator_, &r, content, content), 0);
    world_run(s.w, 3000);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_true(view(i, &r).ended);
        assert_int_equal(view(i, &r).state, MK_PROPOSAL_CANCELLED);
        assert_true(world_disk_used(s.w, i, "proposals") < content.n);
    }
}

static void restart_first(void)
{
    world_crash(s.w, 0);
    world_restart(s.w, 0);
    world_run(s.w, 3000);
}

/* The outcome imitates a failure, so only the stored state says that it is done. */
static void the_state_outlives_a_restart(void **state)
{
    const struct mk_proposal_record r = proposal(&s.operator_, NOTHING);
    const struct mk_id hash = mk_proposal_hash(&r.header);
    struct mk_env *e;

    (void)state;
    assert_int_equal(hand(0, &s.operator_, &r, NOTHING, NOTHING), 0);
    mk_proposals_report(host_at(0)->proposals, &hash, MK_PROPOSAL_READY, "in other words");
    assert_int_equal(view(0, &r).state, MK_PROPOSAL_READY);
    mk_proposals_end(host_at(0)->proposals, &hash, "not done: by halves");
    for (unsigned i = 0; i < 2; i++) {
        restart_first();
        assert_int_equal(view(0, &r).state, MK_PROPOSAL_DONE);
    }

    /* An earlier release has stored only the outcome. */
    e = host_at(0)->node->env;
    assert_int_equal(mk_unlink(e, mk_arena_printf(&s.arena, "proposals/%s.state", MK_HEX(&hash))),
                     0);
    assert_int_equal(mk_dir_sync(e, "proposals"), 0);
    restart_first();
    assert_int_equal(view(0, &r).state, MK_PROPOSAL_NOT_DONE);
}

/* --- strangers and liars ---------------------------------------------------------------------- */

static void nothing_can_be_forged(void **state)
{
    const struct mk_bytes content = bytes_of(10, 1);
    const struct mk_proposal_record real = proposal(&s.operator_, content);
    const struct mk_proposal_record other = proposal(&s.operator_, NOTHING);
    struct mk_proposal_record x = proposal(&s.stranger, NOTHING);
    struct mk_proposal_request list = {{true, {s.keys[0].peer}}, {mk_proposal_question_List}};
    struct mk_buf message = {0};

    (void)state;
    assert_int_equal(hand(0, &s.operator_, &real, content, NOTHING), 0);
    assert_int_equal(hand(0, &s.operator_, &other, NOTHING, NOTHING), 0);
    x.header.proposer = s.operator_.peer;
    assert_int_equal(offer_raw(0, x), MK_ESIGNATURE);
    x = real;
    mk_proposal_sign_update(&x, (struct mk_proposal_update){1, true}, &s.stranger);
    assert_int_equal(offer_raw(0, x), MK_ESIGNATURE);
    x = real;
    x.decisions = decide(0, &other, true).decisions;
    assert_int_equal(offer_raw(0, x), MK_ESIGNATURE);
    x = real;
    mk_proposal_decide(&x, &s.stranger, true, now_ms(), &s.arena);
    assert_int_equal(offer_raw(0, x), 0);
    assert_int_equal(view(0, &real).record.decisions.n, 0);

    mk_proposal_caller_message(&message, &s.keys[4].peer, &s.keys[0].peer); /* another link's */
    mk_sign(&s.keys[0], mk_buf_bytes(&message), &list.caller.v.signature);
    assert_int_equal(send_raw(0, &list), MK_ESIGNATURE);
    mk_buf_done(&message);
}

static void a_stranger_reads_nothing_and_stores_nothing(void **state)
{
    const struct mk_bytes content = bytes_of(10, 1);
    const struct mk_proposal_record real = proposal(&s.operator_, content);
    const struct mk_proposals_client c = client(0, NULL);
    const struct mk_id hash = mk_proposal_hash(&real.header);
    struct mk_proposal_record x = proposal(&s.stranger, content);
    struct mk_proposal_views all;
    struct mk_proposal_view v;
    struct mk_buf got = {0};

    (void)state;
    assert_int_equal(hand(0, NULL, &x, content, NOTHING), MK_EREFUSED);
    assert_int_equal(hand(0, NULL, &real, content, NOTHING), MK_EREFUSED);
    x = proposal(&s.keys[4], NOTHING);
    assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING), MK_EREFUSED);
    x = proposal(&s.stranger, NOTHING);
    assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING), 0);
    assert_false(view(0, &x).backed);
    world_run(s.w, 70000);
    assert_false(has(0, &x) || has(1, &x));
    assert_int_equal(world_disk_used(s.w, 0, "proposals"), 0);
    mk_proposal_sign_update(&x, (struct mk_proposal_update){1, false, real.header.content},
                            &s.stranger);
    assert_int_equal(offer_raw(0, x), MK_EMALFORMED);

    assert_int_equal(hand(0, &s.operator_, &real, content, NOTHING), 0);
    assert_int_equal(show(&v, 0, NULL, &real), MK_ENOTFOUND);
    assert_int_equal(mk_proposals_fetch(&c, &got, &hash, &real.header.content, NULL), MK_ENOTFOUND);
    assert_int_equal(mk_proposals_list(&c, &all, &s.arena, NULL), 0);
    assert_int_equal(all.n, 0);
}

static void nobody_crowds_out_another(void **state)
{
    const struct mk_proposal_record early = proposal(&s.keys[3], NOTHING);
    const struct mk_proposal_record late = proposal(&s.keys[4], NOTHING);
    struct mk_proposal_record x;
    struct mk_proposal_view v;

    (void)state;
    assert_int_equal(hand(0, &s.keys[3], &early, NOTHING, NOTHING), 0);
    for (unsigned i = 1; i <= MK_PROPOSAL_STRANGERS_MAX; i++) {
        x = proposal(&s.stranger, NOTHING);
        assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING),
                         i < MK_PROPOSAL_STRANGERS_MAX ? 0 : MK_EFULL);
    }
    assert_int_equal(show(&v, 0, NULL, &x), MK_ENOTFOUND); /* that makes no room */
    assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING), MK_EFULL);
    assert_true(has(0, &early));
    assert_int_equal(hand(0, &s.keys[4], &late, NOTHING, NOTHING), MK_EFULL);
    assert_int_equal(show(&v, 0, &s.keys[0], &late), MK_ENOTFOUND);
    assert_int_equal(hand(0, &s.keys[4], &late, NOTHING, NOTHING), 0);
    decide(0, &late, true);
    assert_true(view(1, &late).backed);

    for (unsigned i = 0; i <= MK_PROPOSAL_SPONSORED_MAX; i++) {
        x = proposal(&s.keys[2], NOTHING);
        assert_int_equal(hand(0, &s.keys[2], &x, NOTHING, NOTHING),
                         i < MK_PROPOSAL_SPONSORED_MAX ? 0 : MK_ELIMIT);
    }
    x = proposal(&s.operator_, NOTHING);
    assert_int_equal(hand(0, &s.operator_, &x, NOTHING, NOTHING), 0);
    x.header.expires_ms = now_ms() + 2 * MK_PROPOSAL_LIFE_MAX_MS;
    assert_int_equal(offer_raw(0, mk_proposal_sign(&x.header, &s.operator_)), MK_ELIMIT);
    assert_true(has(0, &late));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_A_SCENE(a_member_that_was_away_gets_content_updates_and_decisions),
        IN_A_SCENE(damaged_content_is_never_served_and_comes_again),
        IN_A_SCENE(a_cancelled_proposal_ends_everywhere_for_good),
        IN_A_SCENE(the_state_outlives_a_restart),
        IN_A_SCENE(nothing_can_be_forged),
        IN_A_SCENE(a_stranger_reads_nothing_and_stores_nothing),
        IN_A_SCENE(nobody_crowds_out_another),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
