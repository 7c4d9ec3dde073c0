/* Recoveries of a committee that Simplex orders (docs/spec/simplex.md, "Recovery"). Member 0 is
 * the survivor. scenario_recovery.c has the checks of the owners' signatures. */
#include "checks.h"
#include "cluster.h"
#include "group/core/core.h"
#include "group/recovery/loss.h"
#include "group/simplex/driver_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 60000u
#define BACKUP 20u /* a node that is never started */

static struct cluster *c;

static struct mk_sx *driver_of(unsigned i)
{
    return cluster_group(c, i)->simplex;
}

static void write_certified(const char *key)
{
    assert_int_equal(cluster_set(c, key, "v", PATIENCE_MS), 0);
    assert_true(cluster_until_equal(c, PATIENCE_MS));
    assert_true(cluster_until_certified(c, PATIENCE_MS));
}

static void found(struct cluster_options o)
{
    o.trust = o.n > 5 ? MK_TRUST_TWO_THIRDS : MK_TRUST_MAJORITY;
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, PATIENCE_MS));
    world_on_step(c->w, NULL, NULL); /* the checkers allow no lost entry */
    assert_true(cluster_write_many(c, 20));
    write_certified("before");
    world_run(c->w, 500);
}

static void reboot(unsigned i)
{
    world_crash(c->w, i);
    world_restart(c->w, i);
}

static void wipe(unsigned first, unsigned end)
{
    checks_close(c);
    checks_open(c);
    world_on_step(c->w, NULL, NULL);
    for (unsigned i = first; i < end; i++) {
        world_crash(c->w, i);
        cluster_lose_disk(c, i);
    }
}

/* The first n members are the roster and sign `end`. Member `to` is told that they signed `shown`.
 */
static int show_recovery(unsigned n, unsigned to, const struct mk_log_end *end,
                         const struct mk_log_end *shown, struct mk_fault *reterr)
{
    uint64_t disks[MK_ROSTER_MAX];
    struct mk_peer_signature by[MK_ROSTER_MAX];
    const struct mk_recovery r = {c->deployment, c->peers[0], {disks, n}};
    struct mk_buf message = {0};

    for (unsigned i = 0; i < n; i++)
        disks[i] = mk_group_disk(cluster_group(c, i), &(bool){false});
    mk_loss_put_message(&message, &r, end);
    for (unsigned i = 0; i < n; i++) {
        by[i].peer = c->peers[i];
        mk_sign(&c->keys[i], mk_buf_bytes(&message), &by[i].signature);
    }
    mk_buf_done(&message);
    return mk_group_recover_by(cluster_group(c, to), &r, shown, &(struct mk_peer_signatures){by, n},
                               reterr);
}

/* `asked` has members as bits. With an end as a proposal does it, and otherwise as the command. */
static void recover_now(unsigned n, unsigned asked, const struct mk_log_end *end)
{
    struct mk_fault why;

    for (unsigned i = n; i-- > 0;)
        if ((asked >> i & 1) != 0 && show_recovery(n, i, end, end, &why) != 0)
            fail_msg("member %u: %s", i, why.text);
}

static void recover(unsigned n, unsigned asked)
{
    world_run(c->w, 6000);
    recover_now(n, asked, NULL);
}

static bool all_vote(void *arg)
{
    for (unsigned i = 0; i < *(unsigned *)arg; i++)
        if (!mk_sx_status(driver_of(i)).voting || !mk_group_settled(cluster_group(c, i)))
            return false;
    return cluster_leader(c) >= 0;
}

static void serves(unsigned n)
{
    assert_true(world_run_until(c->w, all_vote, &n, PATIENCE_MS));
    assert_true(cluster_write_many(c, 2));
    write_certified("after");
    for (unsigned i = 0; i < n; i++) {
        assert_string_equal(cluster_value(c, i, "before"), "v");
        assert_int_equal(mk_sx_status(driver_of(i)).convicted, 0);
    }
}

static void test_members_crash_during_a_recovery(void **state)
{
    static const unsigned sizes[] = {3, 4, 4, 5, 7};

    (void)state;
    for (uint64_t seed = 0; seed < 20; seed++) {
        const unsigned n = sizes[seed % MK_COUNT(sizes)];

        found((struct cluster_options){seed + 1, n, .snapshot_entries = seed % 2 * 16});
        wipe(1 + world_chaos(c->w, mk_sx_quorum(driver_of(0)->current) - 1), n);
        world_run(c->w, 1000);
        assert_int_equal(cluster_leader(c), -1);
        recover(n, ~0u);
        world_run(c->w, 17 * seed);
        for (unsigned i = 0; i < n; i++)
            if (world_chaos(c->w, 2) == 0)
                reboot(i);
        recover(n, ~0u);
        serves(n);
        cluster_free(c);
    }
}

static void test_later_disks_members_and_recoveries(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 4; seed++) {
        found((struct cluster_options){seed + 1, 4, 1, .snapshot_entries = seed % 2 * 16});
        wipe(1, 4);
        recover(4, ~0u);
        serves(4);
        wipe(0, 1);
        serves(4);
        assert_int_equal(cluster_propose(c, 0x1f), 0);
        serves(5);
        for (unsigned again = 0; again < 2; again++) {
            wipe(1, 5);
            recover(5, ~0u);
            serves(5);
        }
        for (unsigned i = 0; i < 5; i++)
            reboot(i);
        wipe(2, 3);
        serves(5);
        cluster_free(c);
    }
}

static void test_a_backup_returns_and_lost_votes_do_not_verify(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 2; seed++) {
        struct mk_arena arena = {0};
        struct mk_simplex_cert lost;
        struct mk_simplex_message replay = {.certs = {&lost, 1}};

        found((struct cluster_options){seed + 1, 4, .snapshot_entries = seed * 16});
        world_disk_copy(c->w, BACKUP, 0, NULL);
        for (unsigned again = 0; again < 2; again++) {
            for (unsigned i = 0; i < 30; i++)
                write_certified("lost");
            mk_datum_copy(&lost, &mk_simplex_cert_type,
                          mk_simplex_highest(driver_of(0)->current->core), &arena);
            world_crash(c->w, 0);
            wipe(1, 4);
            cluster_restore(c, 0, BACKUP, 0xf, /* marked= */ true);
            recover(4, ~0u);
            serves(4);
            assert_string_not_equal(cluster_value(c, 3, "lost"), "v");
            replay.instance = driver_of(3)->current->id;
            assert_int_equal(mk_simplex_receive(driver_of(3)->current->core, 0, &replay),
                             MK_EMALFORMED);
        }
        mk_arena_done(&arena);
        cluster_free(c);
    }
}

static void test_a_survivor_that_is_behind_catches_up_first(void **state)
{
    (void)state;
    found((struct cluster_options){1, 4});
    world_crash(c->w, 0);
    assert_int_equal(cluster_command(c, 1, "set late v", PATIENCE_MS), 0);
    wipe(2, 4);
    world_restart(c->w, 0);
    recover(4, ~0u);
    serves(4);
    assert_string_equal(cluster_value(c, 0, "late"), "v");
    cluster_free(c);
}

static bool is_changing(void *arg)
{
    (void)arg;
    return mk_state_draft(cluster_group(c, 0)->st) != NULL;
}

static void test_disks_are_lost_during_a_roster_change(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 8; seed++) {
        found((struct cluster_options){seed + 1, 4, 1, .snapshot_entries = seed % 2 * 16});
        assert_int_equal(cluster_propose(c, 0x1f), 0);
        assert_true(world_run_until(c->w, is_changing, NULL, PATIENCE_MS));
        world_run(c->w, 2 * seed);
        wipe(1, 4 + seed / 2 % 2);
        recover(5, ~0u);
        serves(5);
        cluster_free(c);
    }
}

static void test_disks_are_lost_while_a_dead_member_is_removed(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 4; seed++) {
        found((struct cluster_options){seed + 1, 4, .snapshot_entries = seed % 2 * 16});
        world_crash(c->w, 3);
        world_run(c->w, 30000);
        assert_int_equal(cluster_propose(c, 0x7), 0);
        assert_true(world_run_until(c->w, is_changing, NULL, PATIENCE_MS));
        world_run(c->w, 2 * seed);
        wipe(1, 3);
        recover(3, ~0u);
        serves(3);
        cluster_free(c);
    }
}

/* The liar says that it has begun a generation at that block. Does member 3 follow? */
static bool is_followed(unsigned liar, struct mk_simplex_ref base)
{
    struct mk_sx_message lie = {mk_sx_message_Report, .u.report = {driver_of(3)->restart.record}};
    struct mk_sx_restart *r = &lie.u.report.record;

    r->has_begun = true;
    r->generations.last = (struct mk_sx_generation){1, r->recovery, base};
    mk_sx_send_all(driver_of(liar), &lie);
    world_run(c->w, 2000);
    return !mk_id_eq(&driver_of(3)->current->id, &driver_of(3)->current->chain);
}

static void test_one_member_chooses_no_first_state(void **state)
{
    struct mk_simplex_ref tip;

    (void)state;
    found((struct cluster_options){1, 4});
    assert_false(is_followed(0, driver_of(1)->current->tip));
    wipe(2, 4);
    world_run(c->w, 6000);
    tip = driver_of(1)->current->tip;
    assert_false(is_followed(0, tip)); /* no owner has signed */
    recover(4, 0xe);
    assert_false(is_followed(1, tip)); /* it is not the survivor */
    reboot(1);
    world_run(c->w, 6000);
    assert_false(is_followed(0, (struct mk_simplex_ref){0}));
    assert_false(is_followed(0, (struct mk_simplex_ref){tip.view}));
    assert_false(is_followed(0, (struct mk_simplex_ref){tip.view + 1}));
    assert_true(is_followed(0, tip));
    cluster_free(c);
}

/* Returns the end of the only log that is left. */
static struct mk_log_end leave_sole_survivor(void)
{
    struct mk_simplex_ref tip;

    found((struct cluster_options){1, 4});
    wipe(1, 4);
    world_run(c->w, 6000);
    tip = driver_of(0)->current->tip;
    return (struct mk_log_end){mk_sx_last(driver_of(0)), tip.view, tip.hash};
}

static void test_a_sole_survivor_resumes_only_from_the_signed_end(void **state)
{
    (void)state;
    for (unsigned has_longer_end = 0; has_longer_end < 2; has_longer_end++) {
        struct mk_log_end end = leave_sole_survivor();
        const struct mk_simplex_ref other = {end.view + 1, {{1}}};

        end.view += has_longer_end ? 2 : 0; /* blocks that nobody has fetched */
        recover_now(4, 0xe, &end);
        world_run(c->w, 500);
        assert_false(is_followed(0, other));
        for (unsigned i = 1; i < 4; i++)
            reboot(i);
        world_run(c->w, 6000);
        assert_false(is_followed(0, other));
        assert_true(is_followed(0, (struct mk_simplex_ref){end.view, end.block}));
        cluster_free(c);
    }
}

static void test_signatures_of_an_end_count_for_no_other(void **state)
{
    const struct mk_log_end end = leave_sole_survivor(), other = {end.last, end.view + 1};

    (void)state;
    assert_int_equal(show_recovery(4, 3, &end, &other, NULL), MK_EREFUSED);
    assert_int_equal(show_recovery(4, 3, &end, NULL, NULL), MK_EREFUSED);
    assert_int_equal(show_recovery(4, 3, NULL, &end, NULL), MK_EREFUSED);
    cluster_free(c);
}

static void test_owners_can_sign_again_after_a_wrong_end(void **state)
{
    const struct mk_log_end end = leave_sole_survivor(), wrong = {end.last, end.view + 1};

    (void)state;
    recover_now(4, ~0u, &wrong);
    world_run(c->w, 6000);
    assert_false(driver_of(0)->restart.record.has_begun);
    recover_now(4, ~0u, &end);
    serves(4);
    cluster_free(c);
}

static void test_signatures_do_not_restart_a_committee_that_works(void **state)
{
    (void)state;
    found((struct cluster_options){1, 4});
    recover(4, ~0u);
    assert_false(is_followed(0, driver_of(1)->current->tip));
    assert_int_equal(mk_group_recover(cluster_group(c, 0), NULL), MK_EREFUSED);
    serves(4);
    cluster_free(c);
}

/* Member `to` gets a block so many views ahead, with a certificate from before the loss. */
static void certify_next(unsigned to, mk_simplex_kind_d kind, unsigned views)
{
    const struct mk_sx_instance *in = driver_of(to)->current;
    const struct mk_simplex_block b = {in->tip.view + views, in->tip};
    struct mk_signature v[3];
    const struct mk_simplex_cert cert = {{kind, mk_simplex_block_ref(&in->chain, &b)}, 0xe, {v, 3}};
    const struct mk_id digest = mk_simplex_digest(&in->id, &cert.says);
    const struct mk_simplex_message m = {
        in->id, {&cert, 1}, .body = {mk_simplex_body_Chain, .u.chain = {{&b, 1}}}};

    for (unsigned i = 0; i < 3; i++)
        mk_sign(&c->keys[i + 1], MK_ID_BYTES(&digest), &v[i]);
    for (unsigned i = 0; i < 2; i++) { /* it wants the block only after a turn */
        assert_int_equal(mk_simplex_receive(in->core, 3, &m), 0);
        MK_ORDER_NOTIFY(in->x->g, MK_ORDER_RESUMED);
        world_run(c->w, 20);
    }
}

static void test_reads_do_not_wait_for_a_lost_view(void **state)
{
    (void)state;
    found((struct cluster_options){1, 4});
    wipe(2, 4);
    for (unsigned i = 0; i < 2; i++)
        certify_next(i, mk_simplex_kind_Notarize, 20);
    reboot(0);
    reboot(1);
    recover(4, ~0u);
    serves(4);
    cluster_free(c);
}

static void test_a_late_finalization_splits_no_survivors(void **state)
{
    (void)state;
    found((struct cluster_options){1, 4});
    wipe(2, 4);
    recover(4, 0xe);
    recover(4, 0x1);
    world_cut(c->w, 0, 1);
    world_cut(c->w, 2, 1);
    world_cut(c->w, 3, 1);
    world_run(c->w, 300);
    assert_true(driver_of(0)->restart.record.has_begun);
    certify_next(1, mk_simplex_kind_Finalize, 1);
    world_heal(c->w);
    serves(4);
    cluster_free(c);
}

/* On its new links, member 1 gets no report for a while, since the others wait for their disks.
 * That does not show that they lack the recovery. */
static void test_new_links_release_no_late_finalization(void **state)
{
    (void)state;
    found((struct cluster_options){1, 4});
    wipe(2, 4);
    recover(4, 0xe);
    recover(4, 0x1);
    world_isolate(c->w, 1);
    world_run(c->w, 300);
    assert_true(driver_of(0)->restart.record.has_begun);
    for (unsigned i = 2; i < 4; i++)
        driver_of(i)->restart.lsn = UINT64_MAX;
    reboot(1);
    world_heal(c->w);
    world_run(c->w, 6000);
    certify_next(1, mk_simplex_kind_Finalize, 1);
    for (unsigned i = 2; i < 4; i++)
        driver_of(i)->restart.lsn = 1;
    serves(4);
    cluster_free(c);
}

/* Member 1 has the recovery first, so it still commits. The others hear of that too late. */
static void test_no_generation_begins_at_an_outdated_report(void **state)
{
    (void)state;
    found((struct cluster_options){1, 4});
    wipe(2, 4);
    recover(4, 0x2);
    world_run(c->w, 100);
    world_isolate(c->w, 1);
    certify_next(1, mk_simplex_kind_Finalize, 1);
    assert_true(driver_of(1)->current->tip.view > driver_of(0)->current->tip.view);
    recover_now(4, 0xd, NULL);
    world_run(c->w, 300);
    world_heal(c->w);
    recover(4, ~0u);
    serves(4);
    cluster_free(c);
}

/* The survivor sends that report to the members in `to`, as bits. */
static void report(unsigned to, struct mk_sx_report r)
{
    for (unsigned i = 1; i < 4; i++)
        if ((to >> i & 1) != 0)
            assert_true(mk_sx_send(mk_members_find(cluster_group(c, 0), &c->peers[i]),
                                   &(struct mk_sx_message){mk_sx_message_Report, .u.report = r}));
    world_run(c->w, 500);
}

/* All but the survivor verify a recovery. Returns the reports that it would send. */
static void await_survivor(struct mk_sx_report *ret_pending, struct mk_sx_report *ret_begun)
{
    found((struct cluster_options){1, 4});
    wipe(2, 4);
    recover(4, 0xe);
    world_run(c->w, 500);
    *ret_begun = *ret_pending = driver_of(1)->peers[cluster_group(c, 1)->members.self].report;
    ret_begun->record.has_begun = true;
    ret_begun->record.generations.last =
        (struct mk_sx_generation){1, ret_pending->record.recovery, ret_pending->tip};
}

static void test_nobody_votes_while_a_member_can_commit_in_the_old_instance(void **state)
{
    struct mk_sx_report pending, begun;

    (void)state;
    await_survivor(&pending, &begun);
    pending.tip.view++;
    report(0x2, pending);
    world_isolate(c->w, 1);
    certify_next(1, mk_simplex_kind_Finalize, 1);
    assert_int_equal(driver_of(1)->current->tip.view, pending.tip.view);
    memset(&begun.record.vote, 1, sizeof begun.record.vote);
    report(0xc, begun);
    assert_true(driver_of(3)->restart.record.has_begun);
    assert_memory_equal(&driver_of(3)->restart.record.vote, &pending.record.vote,
                        sizeof pending.record.vote);
    cluster_free(c);
}

static void test_a_survivor_cannot_keep_one_new_disk_out(void **state)
{
    struct mk_sx_report pending, begun;

    (void)state;
    await_survivor(&pending, &begun);
    pending.record.generations.last = (struct mk_sx_generation){1, {{7}}};
    report(0x8, pending);
    assert_int_equal(driver_of(3)->restart.record.generations.last.epoch, 0);
    report(0x6, begun);
    world_run(c->w, 2000);
    assert_true(mk_sx_status(driver_of(3)).voting);
    cluster_free(c);
}

static void test_a_needless_recovery_ends(void **state)
{
    (void)state;
    found((struct cluster_options){1, 4});
    world_run(c->w, 6000);
    for (unsigned i = 2; i < 4; i++) /* as their greetings may say */
        mk_members_find(cluster_group(c, 1), &c->peers[i])->sign_wait = true;
    recover(4, 0x2);
    world_run(c->w, 500);
    assert_false(mk_id_is_zero(&driver_of(0)->peers[1].report.record.recovery));
    write_certified("meanwhile");
    reboot(2);
    reboot(3);
    serves(4);
    assert_true(mk_id_is_zero(&driver_of(1)->restart.record.recovery));
    assert_true(mk_id_is_zero(&driver_of(0)->peers[1].report.record.recovery));
    cluster_free(c);
}

static bool survivor_votes(void *arg)
{
    (void)arg;
    return mk_sx_status(driver_of(0)).voting;
}

static void test_a_restored_member_votes_only_after_the_recovery(void **state)
{
    (void)state;
    for (unsigned restored = 1; restored <= 2; restored++) {
        found((struct cluster_options){1, 4});
        for (unsigned i = 0; i < restored; i++)
            world_disk_copy(c->w, BACKUP + i, i, NULL);
        write_certified("lost");
        for (unsigned i = 0; i < restored; i++)
            world_crash(c->w, i);
        wipe(restored, 4);
        for (unsigned i = 0; i < restored; i++)
            cluster_restore(c, i, BACKUP + i, 0xf, /* marked= */ true);
        assert_false(world_run_until(c->w, survivor_votes, NULL, 10000));
        reboot(0);
        assert_false(world_run_until(c->w, survivor_votes, NULL, 10000));
        recover(4, ~0u);
        serves(4);
        cluster_free(c);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_members_crash_during_a_recovery),
        cmocka_unit_test(test_later_disks_members_and_recoveries),
        cmocka_unit_test(test_a_backup_returns_and_lost_votes_do_not_verify),
        cmocka_unit_test(test_a_survivor_that_is_behind_catches_up_first),
        cmocka_unit_test(test_disks_are_lost_during_a_roster_change),
        cmocka_unit_test(test_disks_are_lost_while_a_dead_member_is_removed),
        cmocka_unit_test(test_one_member_chooses_no_first_state),
        cmocka_unit_test(test_a_sole_survivor_resumes_only_from_the_signed_end),
        cmocka_unit_test(test_signatures_of_an_end_count_for_no_other),
        cmocka_unit_test(test_owners_can_sign_again_after_a_wrong_end),
        cmocka_unit_test(test_signatures_do_not_restart_a_committee_that_works),
        cmocka_unit_test(test_reads_do_not_wait_for_a_lost_view),
        cmocka_unit_test(test_a_late_finalization_splits_no_survivors),
        cmocka_unit_test(test_new_links_release_no_late_finalization),
        cmocka_unit_test(test_no_generation_begins_at_an_outdated_report),
        cmocka_unit_test(test_nobody_votes_while_a_member_can_commit_in_the_old_instance),
        cmocka_unit_test(test_a_survivor_cannot_keep_one_new_disk_out),
        cmocka_unit_test(test_a_needless_recovery_ends),
        cmocka_unit_test(test_a_restored_member_votes_only_after_the_recovery),
    };

    world_use_simplex(true);
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
