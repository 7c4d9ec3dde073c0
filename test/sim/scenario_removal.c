/* Removing a liar without a leader (spec/trust.md, "Removal"). */
#include "base/planted.h"
#include "group/group_int.h"
#include "group/recovery/forced.h"
#include "base/protocol.h"
#include "removal_bed.h"
#include "raft_only.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define FOUR 0xfu
#define UNKNOWN_LEVEL (MK_PROTOCOL_NEWEST + 1)
#define CRASH_SEEDS 2u
#define SPARE 4u

static void test_a_leader_is_removed_while_it_leads(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 1});

    (void)state;
    t.r->map = reader_follow(t.r, CLUSTER_MAP);
    remove_liar(&t);
    assert_true(reader_until_caught_up(t.r, PATIENCE_MS));
    assert_int_equal(mk_reader_epoch(t.r->memory), 2);
    for (unsigned i = 0; i < 4; i++) {
        world_crash(t.c->w, i);
        world_restart(t.c->w, i);
    }
    goes_on(&t, t.honest);
    bed_done(&t);
}

static void test_each_member_was_given_another_log(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 2});

    (void)state;
    give_each_another_log(&t);
    is_stuck(&t);
    remove_liar(&t);
    bed_done(&t);
}

static void test_an_unknown_level_stopped_every_member(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 3});
    struct mk_logged e = {.tag = mk_logged_Level, .u.level = {UNKNOWN_LEVEL}};
    struct mk_group_status s;

    (void)state;
    liar_falls_silent(&t);
    for (unsigned i = 0; i < 4; i++) {
        if (i == t.liar)
            continue;
        log_to(&t, i, &e, 0);
        cluster_status(t.c, i, &s);
        assert_true(s.state == MK_GROUP_FAILED && s.removable);
    }
    remove_liar(&t);
    bed_done(&t);
}

static void test_the_liar_made_itself_the_only_voter(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 4});
    struct mk_configuration alone = {1, {{liar_of(&t)->found.raft_id, MK_SERVER_VOTER}}};
    struct mk_buf b = {0};

    (void)state;
    liar_falls_silent(&t);
    mk_configuration_encode(&alone, &b);
    for (unsigned i = 0; i < 4; i++)
        if (i != t.liar)
            append_to(&t, i, MK_ENTRY_CHANGE, mk_buf_bytes(&b), 0);
    mk_buf_done(&b);
    is_stuck(&t);
    remove_liar(&t);
    bed_done(&t);
}

/* Terms so far apart that no member believes another. */
static void test_the_liar_ran_up_the_terms(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 5});
    struct mk_logged e = {.tag = mk_logged_Check};

    (void)state;
    liar_falls_silent(&t);
    for (unsigned k = 0; k < 6; k++)
        log_to(&t, k < 2 ? t.a : t.b, &e, 1ull << 32);
    is_stuck(&t);
    remove_liar(&t);
    bed_done(&t);
}

/* --- members that lack the log ---------------------------------------------------------------- */

/* Its signature is needed, and the others have cut the entries that it lacks. */
static void test_a_signer_fetches_snapshot_and_entries(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 6, .snapshot_entries = 16});

    (void)state;
    world_crash(t.c->w, t.a);
    assert_int_equal(cluster_command(t.c, t.liar, "bulk 1", 5000), 0);
    assert_int_equal(cluster_command(t.c, t.liar, "bulk 2", 5000), 0);
    write_certified(&t, 40);
    world_run(t.c->w, 200);
    liar_falls_silent(&t);
    for (unsigned i = 0; i < 4; i++)
        if (i != t.liar && i != t.a)
            log_to(&t, i, &(struct mk_logged){.tag = mk_logged_Level, .u.level = {UNKNOWN_LEVEL}},
                   0);
    world_restart(t.c->w, t.a);
    remove_liar(&t);
    bed_done(&t);
}

/* The member with the lowest point must not decide where the log ends. */
static bool keeps_certified_writes(void)
{
    struct bed t = bed_of((struct cluster_options){.seed = 7});
    struct cluster_owner v[3] = {{t.a, BIT(t.liar)}, {t.b, BIT(t.liar)}, {t.d, BIT(t.liar)}};
    bool kept;

    world_crash(t.c->w, t.a);
    write_certified(&t, 2);
    liar_falls_silent(&t);
    log_to(&t, t.b, &(struct mk_logged){.tag = mk_logged_Level, .u.level = {UNKNOWN_LEVEL}}, 0);
    log_to(&t, t.d, &(struct mk_logged){.tag = mk_logged_Level, .u.level = {UNKNOWN_LEVEL}}, 0);
    world_restart(t.c->w, t.a);
    world_on_step(t.c->w, NULL, NULL);
    for (unsigned k = 0; k < 600 && v[0].step != MK_REMOVAL_DONE; k++) {
        cluster_owner_ask(t.c, &v[k % 3], MK_REMOVAL_ASK);
        world_run(t.c->w, 20);
    }
    assert_int_equal(v[0].step, MK_REMOVAL_DONE);
    kept = has_writes(&t, t.a);
    bed_done(&t);
    return kept;
}

static void needs_rule(bool (*holds)(void), enum mk_planted without)
{
    assert_true(holds());
    if (world_uses_simplex() || !mk_plant(without)) /* they are bugs of Raft's removal */
        return;
    assert_false(holds());
    mk_plant(MK_PLANTED_NONE);
}

static void test_no_order_drops_a_certified_write(void **state)
{
    (void)state;
    needs_rule(keeps_certified_writes, MK_PLANTED_LOW_ORDER);
}

/* Of five, one is away with the liar's log and term. It returns at once, or an epoch later. */
static bool returns(uint64_t seed, bool later)
{
    struct bed t = bed_of((struct cluster_options){.seed = seed, .n = 5, .spares = 1});
    unsigned members = t.honest;
    bool back;

    liar_falls_silent(&t);
    for (unsigned k = 0; k < 20; k++)
        log_to(&t, t.a, &(struct mk_logged){.tag = mk_logged_Check, .u.check = {k}},
               k == 0 ? 99 : 0);
    world_crash(t.c->w, t.a);
    assert_true(cluster_remove(t.c, t.honest & ~BIT(t.a), BIT(t.liar), 0, PATIENCE_MS));
    write_certified(&t, 2);
    if (later) {
        members |= BIT(5);
        assert_true(cluster_remove(t.c, t.honest & ~BIT(t.a), 0, BIT(5), PATIENCE_MS));
        write_certified(&t, 2);
    }
    world_restart(t.c->w, t.a);
    back = votes(&t, members, PATIENCE_MS);
    if (back) {
        world_crash(t.c->w, t.b); /* so that its signature is needed */
        if (later)
            world_crash(t.c->w, t.d);
        write_certified(&t, 1);
    }
    bed_done(&t);
    return back;
}

static void test_a_member_that_was_away_returns(void **state)
{
    (void)state;
    assert_true(returns(8, false));
    assert_true(returns(9, true));
}

static unsigned refuse(struct mk_service *s, struct mk_conv *c, struct mk_bytes first,
                       char detail[MK_REASON_MAX])
{
    (void)s;
    (void)c;
    (void)first;
    detail[0] = 0;
    return MK_CLOSE_REFUSED;
}

/* A member that missed the removal, and hears nothing of it, sends a term of the old Raft. */
static bool terms_stay_apart(void)
{
    struct bed t = bed_of((struct cluster_options){.seed = 10, .n = 5});
    struct mk_service *deaf = mk_net_served(cluster_process(t.c, t.a)->net, "removal");
    struct mk_group_status s;

    deaf->accept = refuse;
    liar_falls_silent(&t);
    assert_true(cluster_remove(t.c, t.honest & ~BIT(t.a), BIT(t.liar), 0, PATIENCE_MS));
    world_on_step(t.c->w, NULL, NULL);
    world_run(t.c->w, 3000);
    t.liar = t.a;
    log_to(&t, t.b, &(struct mk_logged){.tag = mk_logged_Check}, 1000);
    cluster_status(t.c, t.b, &s);
    bed_done(&t);
    return s.term < 1000;
}

static void test_raft_is_spoken_within_one_generation(void **state)
{
    (void)state;
    needs_rule(terms_stay_apart, MK_PLANTED_MIXED_GENERATIONS);
}

/* --- rosters ---------------------------------------------------------------------------------- */

static void test_a_replacement_joins_and_a_lost_disk_is_refilled(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 11, .spares = 1});

    (void)state;
    give_each_another_log(&t);
    assert_true(cluster_remove(t.c, t.honest, BIT(t.liar), BIT(SPARE), PATIENCE_MS));
    goes_on(&t, t.honest | BIT(SPARE));
    world_crash(t.c->w, t.a);
    write_certified(&t, 1);
    cluster_lose_disk(t.c, t.a);
    goes_on(&t, t.honest | BIT(SPARE));
    bed_done(&t);
}

/* The second newcomer cannot verify the removal's order, which is two rosters old. */
static void test_members_are_added_after_a_removal(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 21, .spares = 2});
    unsigned members = t.honest;

    (void)state;
    remove_liar(&t);
    for (unsigned spare = SPARE; spare < SPARE + 2; spare++) {
        members |= BIT(spare);
        assert_int_equal(cluster_propose(t.c, members), 0);
        assert_true(votes(&t, members, PATIENCE_MS));
        goes_on(&t, members);
    }
    bed_done(&t);
}

static void test_the_same_members_begin_a_new_epoch(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 12});

    (void)state;
    assert_true(cluster_remove(t.c, t.honest, 0, 0, PATIENCE_MS));
    goes_on(&t, FOUR);
    assert_int_equal(mk_group_roster(cluster_group(t.c, t.liar))->epoch, 2);
    bed_done(&t);
}

static bool has_applied_a_propose(void *arg)
{
    struct bed *t = arg;

    return mk_state_draft(cluster_group(t->c, t->liar)->st) != NULL;
}

static bool has_sealed_a_propose(void *arg)
{
    struct bed *t = arg;
    const struct mk_group *g = cluster_group(t->c, t->a);

    return g->seals.sealed.point.index == mk_state_change_index(g->st);
}

/* The liar stops the committee in the middle of replacing another member, and would stay. So the
 * new peer's owner is needed for the second order. */
static void test_a_sealed_propose_is_completed_first(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 13, .spares = 1});
    unsigned stay = BIT(t.a) | BIT(t.b) | BIT(SPARE);
    struct mk_logged stop = {.tag = mk_logged_Level, .u.level = {UNKNOWN_LEVEL}};
    struct cluster_owner v[3] = {{t.a, BIT(t.liar)}, {t.b, BIT(t.liar)}, {t.d, BIT(t.liar)}};

    (void)state;
    assert_int_equal(cluster_propose(t.c, stay | BIT(t.liar)), 0);
    assert_true(world_run_until(t.c->w, has_applied_a_propose, &t, 5000));
    world_pause(t.c->w, SPARE);
    assert_true(world_run_until(t.c->w, has_sealed_a_propose, &t, 5000));
    world_run(t.c->w, 50);
    liar_falls_silent(&t);
    log_to(&t, t.a, &stop, 0);
    log_to(&t, t.b, &stop, 0);
    world_resume(t.c->w, SPARE);
    for (unsigned k = 0; k < 600 && cluster_owner_ask(t.c, &v[k % 3], MK_REMOVAL_ASK) == 0; k++)
        world_run(t.c->w, 20);
    assert_non_null(strstr(v[2].note.text, "not on the roster of epoch 2"));
    assert_true(cluster_remove(t.c, stay, BIT(t.liar), 0, PATIENCE_MS));
    goes_on(&t, stay);
    assert_int_equal(mk_group_roster(cluster_group(t.c, t.a))->epoch, 3);
    bed_done(&t);
}

/* Each member stops as soon as its new Raft runs. true: all have. */
static bool stop_the_restarted(void *arg)
{
    struct bed *t = arg;
    unsigned stopped = 0;

    for (unsigned i = 0; i < t->c->n; i++) {
        struct mk_group *g = cluster_group(t->c, i);

        if (g == NULL || mk_removal_generation(g) == 0 || g->drive.raft == NULL)
            continue;
        mk_group_fail(g, MK_ECORRUPT, "a liar broke its consensus");
        stopped |= BIT(i);
    }
    return stopped == t->honest;
}

/* Seven, of which five sign. Nothing is sealed after the first removal, so the second begins at the
 * change itself. */
static void test_a_second_liar_stops_the_new_epoch_at_once(void **state)
{
    struct bed t =
        bed_of((struct cluster_options){.seed = 14, .n = 7, .trust = MK_TRUST_TWO_THIRDS});
    struct cluster_owner v[7];
    unsigned rest = t.honest & ~BIT(t.b);

    (void)state;
    give_each_another_log(&t);
    for (unsigned i = 0; i < 7; i++)
        v[i] = (struct cluster_owner){i, BIT(t.liar)};
    t.c->may_fail = true;
    for (unsigned k = 0; !world_run_until(t.c->w, stop_the_restarted, &t, 20); k++) {
        assert_in_range(k, 0, 1500);
        cluster_owner_ask(t.c, &v[k % 7], MK_REMOVAL_ASK);
    }
    assert_int_equal(cluster_group(t.c, t.a)->seals.sealed.point.index, 0);
    assert_true(cluster_remove(t.c, rest, BIT(t.b), 0, PATIENCE_MS));
    goes_on(&t, rest);
    bed_done(&t);
}

/* --- owners ----------------------------------------------------------------------------------- */

static void ask_all(struct bed *t, struct cluster_owner *v, unsigned n, unsigned times)
{
    for (unsigned k = 0; k < n * times; k++) {
        assert_int_equal(cluster_owner_ask(t->c, &v[k % n], MK_REMOVAL_ASK), 0);
        world_run(t->c->w, 10);
    }
}

static void test_too_few_owners_change_nothing(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 15});
    struct cluster_owner v[3] = {{t.a, BIT(t.liar), .declines = true},
                                 {t.b, BIT(t.liar), .declines = true},
                                 {t.d, BIT(t.liar), .declines = true}};
    struct cluster_owner wrong = {t.a, BIT(t.liar) | BIT(t.b)};

    (void)state;
    assert_int_equal(cluster_owner_ask(t.c, &wrong, MK_REMOVAL_ASK), MK_EREFUSED);
    ask_all(&t, v, 2, 4);
    assert_int_equal(v[0].step, MK_REMOVAL_GATHERING);
    write_certified(&t, 1);
    ask_all(&t, v, 3, 4);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(v[i].step, MK_REMOVAL_PROPOSED);
        assert_true(mk_id_eq(&v[i].order, &v[0].order));
    }
    if (world_uses_simplex())
        write_certified(&t, 1); /* no member pauses */
    else
        is_stuck(&t);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(cluster_owner_ask(t.c, &v[i], MK_REMOVAL_WITHDRAW), 0);
    goes_on(&t, FOUR);
    assert_int_equal(mk_group_roster(cluster_group(t.c, t.a))->epoch, 1);
    bed_done(&t);
}

/* One owner confirms and the others decline. Later they all want another roster. */
static bool stays_paused(void)
{
    struct bed t = bed_of((struct cluster_options){.seed = 16, .spares = 1});
    struct cluster_owner v[3] = {{t.a, BIT(t.liar)},
                                 {t.b, BIT(t.liar), .declines = true},
                                 {t.d, BIT(t.liar), .declines = true}};
    uint64_t sealed;
    bool paused;

    ask_all(&t, v, 3, 5);
    assert_int_equal(v[0].step, MK_REMOVAL_CONFIRMED);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(cluster_owner_ask(t.c, &v[i], MK_REMOVAL_WITHDRAW), 0);
    sealed = cluster_group(t.c, t.a)->seals.own.index;
    world_crash(t.c->w, t.a);
    world_restart(t.c->w, t.a);
    write_certified(&t, 2);
    world_run(t.c->w, 2000);
    paused = cluster_group(t.c, t.a)->seals.own.index == sealed;
    assert_true(cluster_remove(t.c, t.honest, BIT(t.liar), BIT(SPARE), PATIENCE_MS));
    goes_on(&t, t.honest | BIT(SPARE));
    bed_done(&t);
    return paused;
}

static void test_a_confirmation_outlasts_a_crash_and_yields_to_a_later_round(void **state)
{
    (void)state;
    needs_rule(stays_paused, MK_PLANTED_FORGOTTEN_ROUND);
}

static void test_a_request_needs_the_members_key_and_the_trust(void **state)
{
    struct bed t = bed_of((struct cluster_options){.seed = 17});
    struct cluster *plain = cluster_new(&(struct cluster_options){.seed = 17});
    struct mk_removal_request request = {t.c->deployment, MK_REMOVAL_ASK};
    struct cluster_owner owner = {0};
    struct mk_removal_progress p;
    struct mk_signature signature;
    struct mk_arena arena = {0};
    struct mk_buf m = {0};

    (void)state;
    mk_removal_request_message(&m, &request);
    mk_sign(&t.c->keys[t.liar], mk_buf_bytes(&m), &signature);
    assert_int_equal(
        mk_group_remove(cluster_group(t.c, t.a), &p, &request, &signature, &arena, NULL),
        MK_EREFUSED);
    assert_true(cluster_until_ready(plain, 10000));
    assert_int_equal(cluster_owner_ask(plain, &owner, MK_REMOVAL_ASK), MK_EREFUSED);
    mk_buf_done(&m);
    cluster_free(plain);
    bed_done(&t);
}

/* --- crashes ---------------------------------------------------------------------------------- */

/* How far a member has come, by what it would lose or keep in a crash. */
static unsigned stage_of(struct bed *t, unsigned i)
{
    const struct mk_removal *r = cluster_group(t->c, i)->removal;

    if (r->record.generation != 0)
        return r->restart.step == MK_RESTART_STORED ? 8 : r->g->seals.paused ? 9 : 10;
    if (r->record.decision.some)
        return 4 + (unsigned)r->restart.step;
    return r->record.lock.some ? 3 : r->record.confirmed.some ? 2 : r->holds ? 1 : 0;
}

struct crashing {
    struct bed *t;
    unsigned member, stage;
};

static bool is_at_stage(void *arg)
{
    const struct crashing *x = arg;

    return stage_of(x->t, x->member) >= x->stage;
}

static void crash_at(unsigned stage, bool all, uint64_t seed)
{
    struct bed t = bed_of((struct cluster_options){.seed = seed, .snapshot_entries = seed % 2 * 8});
    struct cluster_owner v[3] = {{t.a, BIT(t.liar)}, {t.b, BIT(t.liar)}, {t.d, BIT(t.liar)}};
    struct crashing x = {&t, v[seed % 3].i, stage};

    world_crash(t.c->w, t.a); /* it will have to fetch */
    write_certified(&t, 2);
    liar_falls_silent(&t);
    log_to(&t, t.b, &(struct mk_logged){.tag = mk_logged_Check, .u.check = {1}}, 0);
    log_to(&t, t.d, &(struct mk_logged){.tag = mk_logged_Check, .u.check = {2}}, 0);
    world_restart(t.c->w, t.a);
    for (unsigned k = 0; !world_run_until(t.c->w, is_at_stage, &x, 20); k++) {
        assert_in_range(k, 0, 1500);
        cluster_owner_ask(t.c, &v[k % 3], MK_REMOVAL_ASK);
    }
    for (unsigned k = world_chaos(t.c->w, 2) * world_chaos(t.c->w, 12); k > 0; k--)
        world_step(t.c->w);
    for (unsigned k = 0; k < 3; k++) {
        if (!all && v[k].i != x.member)
            continue;
        world_crash(t.c->w, v[k].i);
        world_restart(t.c->w, v[k].i);
    }
    remove_liar(&t);
    bed_done(&t);
}

static void test_one_or_all_crash_at_each_step(void **state)
{
    (void)state;
    for (unsigned stage = 1; stage <= 10; stage++)
        for (unsigned k = 0; k < 2 * CRASH_SEEDS; k++)
            crash_at(stage, k >= CRASH_SEEDS, 1000 * stage + k);
}

static void test_all_crash_at_any_time(void **state)
{
    (void)state;
    for (unsigned ms = 60; ms < 1800; ms += ms < 1200 ? 570 : 190) {
        struct bed t = bed_of((struct cluster_options){.seed = ms});
        struct cluster_owner v[3] = {{t.a, BIT(t.liar)}, {t.b, BIT(t.liar)}, {t.d, BIT(t.liar)}};

        liar_falls_silent(&t);
        ask_all(&t, v, 3, 3);
        world_run(t.c->w, ms - 60);
        for (unsigned k = 0; k < 3; k++) {
            world_crash(t.c->w, v[k].i);
            world_restart(t.c->w, v[k].i);
        }
        remove_liar(&t);
        bed_done(&t);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_leader_is_removed_while_it_leads),
        RAFT_ONLY(test_each_member_was_given_another_log),
        RAFT_ONLY(test_an_unknown_level_stopped_every_member),
        RAFT_ONLY(test_the_liar_made_itself_the_only_voter),
        RAFT_ONLY(test_the_liar_ran_up_the_terms),
        cmocka_unit_test(test_a_signer_fetches_snapshot_and_entries),
        cmocka_unit_test(test_no_order_drops_a_certified_write),
        cmocka_unit_test(test_a_member_that_was_away_returns),
        RAFT_ONLY(test_raft_is_spoken_within_one_generation),
        cmocka_unit_test(test_a_replacement_joins_and_a_lost_disk_is_refilled),
        cmocka_unit_test(test_members_are_added_after_a_removal),
        cmocka_unit_test(test_the_same_members_begin_a_new_epoch),
        cmocka_unit_test(test_a_sealed_propose_is_completed_first),
        RAFT_ONLY(test_a_second_liar_stops_the_new_epoch_at_once),
        cmocka_unit_test(test_too_few_owners_change_nothing),
        RAFT_ONLY(test_a_confirmation_outlasts_a_crash_and_yields_to_a_later_round),
        cmocka_unit_test(test_a_request_needs_the_members_key_and_the_trust),
        RAFT_ONLY(test_one_or_all_crash_at_each_step),
        cmocka_unit_test(test_all_crash_at_any_time),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
