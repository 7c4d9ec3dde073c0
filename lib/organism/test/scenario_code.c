/* Upgrades of a committee's module, in the simulator. The modules are made up (code_bed.h). */
#include "code_cluster.h"
#include "group/core/order.h"
#include "group/files/files.h"
#include "group/admin/code_in_force.h"
#include "group/roster/roster.h"
#include "group/upkeep/undecided.h"
#include "group/signed.h"
#include "state/runs.h"

#include <internal/code_hooks.h>
#include <internal/fork.h>
#include <mosaik/replay.h>
#include <mosaik/roster.h>

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define COPY_NODE 32u
#define SEEDS 12u
#define LONG_SEEDS 500u

static void expect_no_change(unsigned members, const char *history, char failed)
{
    world_run(c->w, QUIET_MS);
    await(members, history, failed);
}

/* Returns the error of a replay of that member's disk, after comparing the states if it is 0. */
static int replay(unsigned member, const char *chain, struct mk_fault *reterr)
{
    const struct mk_replay_options o = {c->stable_id, c->deployment, &c->roster, bed_machine(chain),
                                        cluster_trust(c)};
    struct mk_replay *r = NULL;
    struct mk_id state, live = mk_state_hash(state_of(member));
    uint64_t index;
    int rv;

    world_kill(c->w, COPY_NODE);
    world_disk_copy(c->w, COPY_NODE, member, NULL);
    rv = mk_replay_open(world_node(c->w, COPY_NODE), &r, &o, reterr);
    if (rv != 0)
        return rv;
    mk_replay_position(r, &index, &state);
    mk_replay_close(r);
    assert_int_equal(index, mk_state_index(state_of(member)));
    assert_true(mk_id_eq(&state, &live));
    return 0;
}

/* --- scenarios -------------------------------------------------------------------------------- */

static void only_a_quorum_for_one_module_begins_it(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 0);

        reopen(all, "AB"); /* so all of them know the revision */
        expect_no_change(all, "A", 0);
        approve(0x3, 'B');
        approve(0x3, 'B');
        approve(0xc, 'R');
        expect_no_change(all, "A", 0);
        approve(0x1, 0);
        approve(0x4, 'B');
        expect_no_change(all, "A", 0);
        approve(0x8, 'B');
        await(all, "AB", 0);
        expect_done(send_note(0));
        await(all, "AB", 0);
        assert_string_equal(bed_notes(mk_state_surfaces(state_of(2))), "A0 A0 B1 B1");
        finish();
    }
}

static void a_leader_cannot_force_a_revision(void **state)
{
    const unsigned all = found_four(1, 0);

    (void)state;
    reopen(0x7, "AB");
    await(all, "A", 0);
    (void)mk_order_submit(cluster_group(c, leader()),
                          &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("bed"), 1}},
                          NULL);
    (void)mk_order_submit(cluster_group(c, leader()),
                          &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("other"), 1}},
                          NULL);
    expect_done(send_note(0));
    expect_no_change(all, "A", 0);
    FOR_EACH(i, all)
    assert_int_equal(mk_state_machine(state_of(i))->revision, 0);
    finish();
}

/* It may lead, and it may have been opened with a rival for the same revision. */
static void a_member_without_the_module_stops_and_resumes(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 8; seed++) {
        const unsigned all = found_four(seed, 0), odd = (leader() + seed / 2 % 2) % 4;
        const unsigned others = all & ~(1u << odd);
        struct mk_fault why;
        struct mk_id lacked;

        reopen(others, "AB");
        if (seed >= 4)
            reopen(1u << odd, "AR");
        await(all, "A", 0);
        while (seed / 2 % 2 == 0 && cluster_leader(c) != (int)odd) {
            (void)mk_group_transfer(cluster_group(c, leader()), &c->peers[odd]);
            expect_no_change(all, "A", 0);
        }
        approve(others, 'B');
        await_stop(odd, 'B');
        assert_true(mk_state_in_doubt(state_of(odd))); /* so it signs nothing */
        assert_true(cluster_group(c, odd)->recorded.own.index <
                    mk_state_doubt_index(state_of(odd)));
        await(others, "AB", 0);
        expect_done(send_note(leader()));
        await(others, "AB", 0);
        assert_int_equal(replay(leader(), "AB", &why), 0);
        assert_int_not_equal(replay(leader(), "AR", &why), 0);
        assert_int_not_equal(replay(leader(), "A", &why), 0);
        lacked = mk_fault_lacked_module(&why);
        assert_false(mk_id_is_zero(&lacked));
        reopen(1u << odd, chains[odd]);
        await_stop(odd, 'B');
        reopen(1u << odd, "AB");
        await(all, "AB", 0);
        world_kill(c->w, (odd + 1) % 4);
        expect_done(send_note(odd));
        finish();
    }
}

static bool has_compacted(void *after)
{
    return cluster_leader(c) >= 0 &&
           !mk_order_entry(cluster_group(c, leader()), *(uint64_t *)after).exists;
}

static void a_snapshot_stops_a_member_without_an_accusation(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        const unsigned all = found(
            (struct cluster_options){seed + 1, 4, .snapshot_entries = 16,
                                     .trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY});
        uint64_t begun;

        world_kill(c->w, 3);
        reopen(0x7, "AB");
        await(0x7, "A", 0);
        approve(0x7, 'B');
        await(0x7, "AB", 0);
        begun = mk_state_index(state_of(0));
        while (!has_compacted(&begun))
            expect_done(send_note(0));
        reopen(0x8, seed < 2 ? "A" : "AR");
        await_stop(3, 'B');
        reopen(0x8, "AB");
        await(all, "AB", 0);
        mk_group_snapshot(cluster_group(c, 3));
        expect_no_change(all, "AB", 0);
        reopen(0x8, "A"); /* now the snapshot is its own */
        await_stop(3, 'B');
        finish();
    }
}

static void after_a_failed_upgrade_all_members_go_on(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        const unsigned all = found_four(seed, 0);
        struct mk_fault why;

        reopen(0x7, "AF");
        await(all, "A", 0);
        approve(0x7, 'F');
        await(all, "A", 'F');
        expect_done(send_note(3));
        expect_no_change(all, "A", 'F');
        assert_int_equal(mk_state_n_skips(state_of(3)), 1);
        assert_int_equal(replay(seed, "A", &why), 0);
        reopen(all, "AB");
        await(all, "A", 'F');
        approve(0xe, 'B');
        await(all, "AB", 0);
        assert_string_equal(bed_notes(mk_state_surfaces(state_of(0))), "A0 A0 A0 B1");
        finish();
    }
}

static bool has_retried(void *member)
{
    const struct mk_doubt *x = mk_state_doubt(state_of(*(unsigned *)member), 0);

    return why_stopped(*(unsigned *)member) != NULL || (x != NULL && x->attempt > 0);
}

/* The upgrade succeeds on one of five, and the vote is one short until the last member returns. */
static void a_member_without_the_module_outlasts_a_split_vote(void **state)
{
    const unsigned all = found((struct cluster_options){1, 5});
    unsigned odd = 4;

    (void)state;
    reopen(0x7, "AF");
    await(all, "A", 0);
    approve(0x3, 'F');
    world_kill(c->w, 0);
    world_kill(c->w, 3);
    bed_spare(mk_state_machine(state_of(1)));
    await(0x16, "A", 0);
    approve(0x4, 'F');
    run_until(has_retried, &odd);
    reopen(0x1, "AF");
    reopen(0x8, "A");
    await(all, "A", 'F');
    finish();
}

/* Only one member has the result, so nobody says that the module is in force. */
static void a_late_member_replaces_a_lost_approver(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 0);

        reopen(0x7, "AB");
        await(all, "A", 0);
        approve(0x3, 'B');
        world_kill(c->w, 0);
        await(0xe, "A", 0);
        approve(0x4, 'B');
        world_run(c->w, 200000); /* its pauses between attempts have become long */
        assert_true(mk_state_in_doubt(state_of(3)) && why_stopped(3) == NULL);
        assert_int_equal(mk_state_n_skips(state_of(1)), 0);
        reopen(0x8, "AB");
        assert_true(world_run_until(c->w, is_reached, &(struct goal){0xe, "AB"}, 30000));
        expect_done(send_note(3));
        finish();
    }
}

static void claim_in_force(unsigned liars, char letter)
{
    const struct coa_code_module module = bed_module(letter);
    struct mk_buf code = {0};

    mk_encode(&code, &coa_code_module_type, &module);
    for (unsigned again = 0; again < 2; again++) {
        FOR_EACH(i, liars)
        mk_member_send_all(cluster_group(c, i),
                           &(struct mk_member_message){mk_member_message_InForce,
                                                       .u.in_force = mk_buf_bytes(&code)});
    }
    mk_buf_done(&code);
    world_run(c->w, QUIET_MS);
}

/* A member acts on the claim only in doubt, into which a failing upgrade brings all. */
static void a_false_claim_of_a_minority_stops_nobody(void **state)
{
    (void)state;
    for (unsigned n = 4; n <= 5; n++) {
        const unsigned all = found((struct cluster_options){n, n, .trust = MK_TRUST_MAJORITY});

        reopen(all, "AF");
        await(all, "A", 0);
        claim_in_force(n == 4 ? 0x1 : 0x3, 'R');
        approve(all >> 1, 'F');
        await(all, "A", 'F');
        claim_in_force(0x7, 'R');
        assert_non_null(mk_code_in_force_lacked(cluster_group(c, 3)));
        finish();
    }
}

static void a_claim_from_outside_the_roster_does_not_count(void **state)
{
    const struct coa_code_module module = bed_module('R');
    struct mk_member *stranger;
    struct mk_buf code = {0};
    struct mk_group *g;

    (void)state;
    reopen(found((struct cluster_options){4, 4, .trust = MK_TRUST_MAJORITY}), "AF");
    await(0xf, "A", 0);
    g = cluster_group(c, 3);
    stranger = mk_members_slot(g, &(struct mk_peer){{9}});
    mk_encode(&code, &coa_code_module_type, &module);
    mk_code_in_force_received(mk_members_slot(g, &c->peers[0]), mk_buf_bytes(&code));
    stranger->up = true;
    mk_code_in_force_received(stranger, mk_buf_bytes(&code));
    stranger->up = false;
    assert_null(mk_code_in_force_lacked(g));
    mk_code_in_force_received(mk_members_slot(g, &c->peers[1]), mk_buf_bytes(&code));
    assert_non_null(mk_code_in_force_lacked(g));
    mk_buf_done(&code);
    finish();
}

static void a_leader_that_drops_approvals_is_replaced(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 0), others = all & ~(1u << leader());
        const unsigned odd = leader();

        reopen(others, "AB");
        await(all, "A", 0);
        while (cluster_leader(c) != (int)odd) {
            (void)mk_group_transfer(cluster_group(c, leader()), &c->peers[odd]);
            expect_no_change(all, "A", 0);
        }
        censors = 1u << odd; /* only Raft gives it that power */
        approve(others, 'B');
        assert_true(n_dropped > 0 || cluster_group(c, odd)->simplex != NULL);
        await(others, "AB", 0);
        finish();
    }
}

static bool is_settled_in(void *epoch)
{
    return cluster_leader(c) >= 0 &&
           mk_group_roster(cluster_group(c, leader()))->epoch == *(uint64_t *)epoch &&
           mk_group_settled(cluster_group(c, leader()));
}

static void change_roster(unsigned members, uint64_t epoch)
{
    assert_int_equal(cluster_propose(c, members), 0);
    run_until(is_settled_in, &epoch);
}

static void approvals_follow_the_roster(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 1);

        reopen(0x1f, "AB");
        await(all, "A", 0);
        approve(0x3, 'B');
        change_roster(0x1e, 2);
        await(0x1e, "A", 0);
        approve(0x10, 'B');
        expect_no_change(0x1e, "A", 0); /* member 0 has left */
        change_roster(0x16, 3);
        await(0x16, "AB", 0); /* two of three */
        finish();
    }
}

static void a_module_may_add_the_first_source(void **state)
{
    const unsigned all = found_four(1, 0);

    (void)state;
    reopen(0x7, "AS");
    expect_no_change(all, "A", 0);
    approve(0x7, 'S');
    await_stop(3, 'S');
    mk_group_snapshot(cluster_group(c, 0));
    expect_no_change(0x7, "AS", 0);
    reopen(all, "AS");
    await(all, "AS", 0);
    expect_done(send_note(3));
    finish();
}

static void the_file_store_keeps_every_module(void **state)
{
    const unsigned all = found_four(0, 0);
    struct mk_filestore_status files;

    (void)state;
    reopen(all, "ABC");
    await(all, "A", 0);
    approve(0x7, 'B');
    await(all, "AB", 0);
    approve(0x7, 'C');
    expect_no_change(all, "ABC", 0);
    mk_filestore_status(mk_group_filestore(cluster_group(c, 3)), &files);
    assert_int_equal(files.files, 4); /* and an interpreter */
    finish();
}

/* --- seeded faults ---------------------------------------------------------------------------- */

static void disturb(const char *wanted)
{
    const unsigned i = (unsigned)world_chaos(c->w, c->n);
    const bool runs = cluster_group(c, i) != NULL && why_stopped(i) == NULL;
    const uint64_t what = world_chaos(c->w, 20);

    if (what < 8 && runs) {
        send_approval(i, chains[i][strlen(chains[i]) - 1]);
    } else if (what < 12 && runs) {
        send_note(i);
    } else if (what == 12 && runs) {
        send_approval(i, 0);
    } else if (what == 13 && runs) {
        mk_group_snapshot(cluster_group(c, i));
    } else if (what == 14) {
        world_isolate(c->w, i);
    } else if (what == 15) {
        world_crash(c->w, i);
        world_restart(c->w, i);
    } else if (what == 16) {
        reopen(1u << i, wanted);
    } else {
        world_heal(c->w);
    }
    world_run(c->w, world_chaos(c->w, 600));
}

/* One member at most has the rival, so only the wanted module can get a quorum. */
static void live_through_faults(unsigned seed)
{
    const bool fails = seed % 3 == 0;
    const char *wanted = fails ? "AF" : "AB";
    const unsigned n = 3 + seed / 2 % 3;
    const unsigned all =
        found((struct cluster_options){seed, n, .snapshot_entries = 64,
                                       .trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY});

    reopen(all & ~1u, wanted);
    reopen(1u, seed % 4 == 0 ? "A" : "AR");
    for (unsigned step = 0; step < 60; step++)
        disturb(wanted);
    world_heal(c->w);
    reopen(all, wanted);
    do {
        FOR_EACH(i, all)
        if (cluster_group(c, i) != NULL)
            send_approval(i, wanted[1]);
    } while (!world_run_until(c->w, is_reached,
                              &(struct goal){all, fails ? "A" : "AB", fails ? 'F' : 0}, 30000) &&
             world_time(c->w) < PATIENCE_MS);
    await(all, fails ? "A" : "AB", fails ? 'F' : 0);
    expect_done(send_note(0));
    finish();
}

static void upgrades_survive_crashes_and_partitions(void **state)
{
    const unsigned seeds = getenv("TEST_LONG") != NULL ? LONG_SEEDS : SEEDS;

    (void)state;
    for (unsigned seed = 1; seed <= seeds; seed++)
        live_through_faults(seed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CODE_TEST(only_a_quorum_for_one_module_begins_it),
        CODE_TEST(a_leader_cannot_force_a_revision),
        CODE_TEST(a_member_without_the_module_stops_and_resumes),
        CODE_TEST(a_snapshot_stops_a_member_without_an_accusation),
        CODE_TEST(after_a_failed_upgrade_all_members_go_on),
        CODE_TEST(a_member_without_the_module_outlasts_a_split_vote),
        CODE_TEST(a_late_member_replaces_a_lost_approver),
        CODE_TEST(a_false_claim_of_a_minority_stops_nobody),
        CODE_TEST(a_claim_from_outside_the_roster_does_not_count),
        CODE_TEST(a_leader_that_drops_approvals_is_replaced),
        CODE_TEST(approvals_follow_the_roster),
        CODE_TEST(a_module_may_add_the_first_source),
        CODE_TEST(the_file_store_keeps_every_module),
        CODE_TEST(upgrades_survive_crashes_and_partitions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
