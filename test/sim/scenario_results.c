/* Members that restart with an edited rule (spec/committees.md, "Results").
 *
 * EDITED_SEEDS is the number of seeded lives, and EDITED_FROM the first. */
#include "base/planted.h"
#include "edited.h"
#include "hunt.h"
#include "group/skips/doubts.h"
#include "group/upkeep/warning.h"
#include "group/core/clocks.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "raft_only.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define ALL (~0u)
#define BACKUP_NODE 40u
#define NEVER_MS 600000u
#define LIFE_STEPS 14u

static const enum mk_trust_rule both_trusts[] = {MK_TRUST_ALL, MK_TRUST_MAJORITY};

static bool awaited; /* somebody waits at the leader for the certificate of each payment */

static int pay(struct cluster *c, unsigned amount, uint64_t ms)
{
    const int leader = cluster_leader(c);
    char command[32];

    if (awaited && leader >= 0)
        mk_heads_interest(cluster_group(c, (unsigned)leader), 0, 1);
    (void)snprintf(command, sizeof command, "pay %u", amount);
    return cluster_command(c, leader >= 0 ? (unsigned)leader : cluster_follower(c), command, ms);
}

static struct cluster *committee(uint64_t seed, unsigned n, enum mk_trust_rule trust)
{
    struct cluster *c = edited_new((struct cluster_options){.seed = seed, .n = n, .trust = trust});

    assert_true(cluster_until_ready(c, 10000));
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(pay(c, 1 + i, 5000), 0);
        assert_true(cluster_until_certified(c, 10000));
    }
    return c;
}

/* After a power cut of the members of the bits. */
static void restart(struct cluster *c, unsigned bits, bool edited)
{
    for (unsigned i = 0; i < c->n; i++)
        if ((bits >> i & 1) != 0)
            world_crash(c->w, i);
    for (unsigned i = 0; i < c->n; i++)
        if ((bits >> i & 1) != 0)
            edited_start(c, i, edited);
}

static bool says(struct cluster *c, unsigned i, const char *part)
{
    struct mk_group_status s;

    cluster_status(c, i, &s);
    return strstr(s.why, part) != NULL;
}

static bool has_stopped(struct cluster *c, unsigned i)
{
    return cluster_group(c, i)->life.state == MK_GROUP_FAILED;
}

/* A new payment is signed by a quorum, within ms. */
static bool certifies(struct cluster *c, uint64_t ms)
{
    const uint64_t before = edited_certified(), end = world_time(c->w) + ms;

    while (edited_certified() == before && world_time(c->w) < end) {
        (void)pay(c, 1, 1000);
        world_run(c->w, 300);
    }
    return edited_certified() > before;
}

static void assert_one_history(struct cluster *c)
{
    struct mk_group_difference d;

    assert_true(certifies(c, 30000));
    assert_true(cluster_until_certified(c, 30000));
    for (unsigned i = 0; i < c->n; i++) {
        assert_false(mk_group_difference(cluster_group(c, i), 0, &d));
        assert_null(cluster_group(c, i)->conflicts);
    }
    assert_false(edited_signed_twice());
}

/* --- a replay --------------------------------------------------------------------------------- */

static void an_edited_rule_stops_each_member_until_it_is_restored(void **state)
{
    static const struct cluster_options committees[] = {
        {.n = 1}, {.n = 3}, {.n = 4, .trust = MK_TRUST_MAJORITY}};

    (void)state;
    for (size_t k = 0; k < MK_COUNT(committees); k++) {
        struct cluster *c = committee(1, committees[k].n, committees[k].trust);
        unsigned stopped = 0;
        char named[96];

        assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
        (void)snprintf(named, sizeof named,
                       "entry %" PRIu64 " (rule pay) gives another result than this member has",
                       cluster_group(c, (unsigned)cluster_leader(c))->results.now.entry);
        assert_true(cluster_until_certified(c, 10000));
        assert_true(certifies(c, 10000));
        restart(c, ALL, /* edited= */ true);
        assert_false(certifies(c, 10000));
        for (unsigned i = 0; i < c->n; i++) {
            stopped += says(c, i, named) && says(c, i, "start the program that ran before");
            assert_int_equal(cluster_group(c, i)->heads.n_signed, 0);
        }
        assert_true(stopped > 0); /* the rest replay nothing without a leader */
        restart(c, ALL, /* edited= */ false);
        assert_one_history(c);
        edited_free(c);
    }
}

static void an_edit_that_changes_no_past_result_is_accepted(void **state)
{
    (void)state;
    for (size_t k = 0; k < MK_COUNT(both_trusts); k++) {
        struct cluster *c = committee(2, 4, both_trusts[k]);

        restart(c, ALL, /* edited= */ true);
        assert_true(cluster_until_ready(c, 10000));
        assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
        assert_one_history(c);
        edited_free(c);
    }
}

/* Leaves in the member's store what release 0.4.0 would have. */
static void forget_record(struct mk_group *g)
{
    struct mk_buf tips = {0};
    struct mk_bytes stored;

    mk_recorded_erase(g);
    mk_doubts_erase(g);
    assert_int_equal(mk_store_get(g->disk, &stored, "committed"), 0);
    mk_buf_put(&tips, stored.p, stored.n - 1);
    assert_int_equal(mk_store_put(g->disk, NULL, "committed", mk_buf_bytes(&tips)), 0);
    mk_buf_done(&tips);
}

static void a_log_of_an_earlier_release_is_checked_too(void **state)
{
    (void)state;
    for (size_t k = 0; k < MK_COUNT(both_trusts); k++) {
        struct cluster *c = committee(8, 4, both_trusts[k]);

        assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
        assert_true(cluster_until_certified(c, 10000));
        world_run(c->w, 5000); /* at rest, each member stores its commit index */
        for (unsigned i = 0; i < c->n; i++)
            forget_record(cluster_group(c, i));
        world_run(c->w, 100);
        restart(c, ALL, /* edited= */ true);
        assert_false(certifies(c, 10000));
        restart(c, ALL, /* edited= */ false);
        assert_one_history(c);
        edited_free(c);
    }
}

static bool has_certified_four(void *arg)
{
    (void)arg;
    return edited_certified() == 4;
}

/* The power fails in the very moment in which a quorum has signed. */
static bool a_certified_payment_is_rewritten(void)
{
    bool rewritten = false;

    for (uint64_t seed = 1; seed <= 8 && !rewritten; seed++) {
        struct cluster *c = committee(seed, 3, MK_TRUST_ALL);

        for (unsigned i = 0; i < c->n; i++)
            world_disk_speed(c->w, i, 20000, 30000);
        assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
        assert_true(world_run_until(c->w, has_certified_four, NULL, 5000));
        restart(c, ALL, /* edited= */ true);
        (void)certifies(c, 10000);
        rewritten = edited_certified_twice();
        edited_free(c);
    }
    return rewritten;
}

static void needs_rule(bool (*goes_wrong)(void), enum mk_planted without)
{
    bool went_wrong;

    assert_false(goes_wrong());
    if (!mk_plant(without))
        return;
    went_wrong = goes_wrong();
    mk_plant(MK_PLANTED_NONE);
    assert_true(went_wrong);
}

static void a_result_is_durable_before_it_is_signed(void **state)
{
    (void)state;
    needs_rule(a_certified_payment_is_rewritten, MK_PLANTED_UNCHECKED_REPLAY);
    needs_rule(a_certified_payment_is_rewritten, MK_PLANTED_UNSYNCED_RESULT);
}

/* A removal replays the log without a leader, and signs the heads that it finds. */
static void a_removal_signs_no_edited_history(void **state)
{
    struct cluster *c = committee(3, 4, MK_TRUST_MAJORITY);

    (void)state;
    assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
    assert_true(cluster_until_certified(c, 10000));
    c->o.election_ms = NEVER_MS;
    restart(c, ALL, /* edited= */ true);
    assert_false(cluster_remove(c, 0x7, 0x8, 0, 20000));
    assert_true(says(c, 0, "gives another result than this member has signed"));
    assert_false(edited_signed_twice());
    edited_free(c);
}

/* --- members that differ ---------------------------------------------------------------------- */

static bool a_split_has_no_way_back(void)
{
    bool stuck = false;

    for (size_t k = 0; k < MK_COUNT(both_trusts) && !stuck; k++) {
        struct cluster *c = committee(4, 4, both_trusts[k]);

        restart(c, 0xc, /* edited= */ true);
        assert_true(certifies(c, 20000));
        world_run(c->w, 5000); /* all four have compared a result, so they can name the entry */
        assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
        world_run(c->w, 2000);
        assert_false(certifies(c, 5000));
        for (unsigned i = 0; i < c->n && !MK_PLANTED(UNCOMPARED_RESULTS); i++) {
            assert_true(says(c, i, "the members' results differ at entry"));
            assert_true(says(c, i, "(rule pay)"));
            mk_group_snapshot(cluster_group(c, i)); /* it must not keep the wrong result */
        }
        world_run(c->w, 2000);
        restart(c, 0xc, /* edited= */ false);
        stuck = !certifies(c, 20000);
        if (!stuck)
            assert_one_history(c);
        edited_free(c);
    }
    return stuck;
}

static void a_split_signs_nothing_and_can_be_corrected(void **state)
{
    (void)state;
    needs_rule(a_split_has_no_way_back, MK_PLANTED_UNCOMPARED_RESULTS);
}

static void an_outvoted_member_stops_and_returns_without_blame(void **state)
{
    (void)state;
    for (size_t k = 0; k < MK_COUNT(both_trusts); k++) {
        struct cluster *c = committee(5, 4, both_trusts[k]);
        struct mk_group_difference d;

        restart(c, 0x8, /* edited= */ true);
        assert_true(cluster_until_equal(c, 20000));
        assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
        assert_true(cluster_until_equal(c, 20000));
        mk_group_snapshot(cluster_group(c, 3)); /* before the next mark shows the difference */
        assert_true(cluster_until_state(c, 3, MK_GROUP_FAILED, 10000));
        assert_true(says(c, 3, "(rule pay) gives another result here than on most members"));
        assert_true(certifies(c, 20000));
        assert_false(mk_group_writes_blocked(cluster_group(c, 3), (char[MK_REASON_MAX]){0}));
        assert_true(mk_group_difference(cluster_group(c, 0), 0, &d));
        assert_true(mk_peer_eq(&d.peer, &c->peers[3]));
        restart(c, 0x8, /* edited= */ false);
        assert_one_history(c);
        edited_free(c);
    }
}

/* Each member in turn loses its record, as if an operator took that for the remedy. */
static void wiping_members_in_turn_gives_an_edit_no_quorum(void **state)
{
    (void)state;
    for (size_t k = 0; k < MK_COUNT(both_trusts); k++) {
        struct cluster *c = committee(6, 4, both_trusts[k]);

        assert_int_equal(pay(c, EDITED_LARGE, 5000), 0);
        assert_true(cluster_until_certified(c, 10000));
        c->o.unfounded = true; /* else four empty members would begin a new history */
        for (unsigned i = 0; i < c->n; i++) {
            world_crash(c->w, i);
            world_lose_disk(c->w, i);
            edited_start(c, i, /* edited= */ true);
            for (unsigned round = 0; round < 20; round++) { /* a supervisor restarts them */
                (void)certifies(c, 1000);
                for (unsigned m = 0; m <= i; m++)
                    if (has_stopped(c, m))
                        restart(c, 1u << m, /* edited= */ true);
            }
        }
        assert_false(edited_signed_twice());
        edited_free(c);
    }
}

static void followers_need_no_links_to_each_other(void **state)
{
    struct cluster *c = committee(7, 5, MK_TRUST_ALL);
    const unsigned leader = (unsigned)cluster_leader(c);

    (void)state;
    for (unsigned a = 0; a < c->n; a++)
        for (unsigned b = 0; b < c->n; b++)
            if (a != leader && b != leader && a != b)
                world_cut(c->w, a, b);
    assert_true(certifies(c, 5000));
    edited_free(c);
}

/* --- seeded lives ----------------------------------------------------------------------------- */

struct life {
    struct cluster *c;
    int faulty; /* the one member whose disk may be replaced; -1: none */
    bool has_backup;
};

static void life_restart_some(struct life *l)
{
    struct world *w = l->c->w;
    const unsigned bits = world_chaos(w, 3) == 0 ? ALL : (unsigned)world_chaos(w, 1u << l->c->n);
    const uint64_t rules = world_chaos(w, 3); /* 2: each member has its own */

    for (unsigned i = 0; i < l->c->n; i++)
        if ((bits >> i & 1) != 0)
            (world_chaos(w, 2) == 0 ? world_crash : world_kill)(w, i);
    for (unsigned i = 0; i < l->c->n; i++)
        if ((bits >> i & 1) != 0)
            edited_start(l->c, i, (rules == 2 ? world_chaos(w, 2) : rules) == 1);
}

/* A disk that is put back counts as a Byzantine member, which only four or more may have. */
static void life_replace_disk(struct life *l)
{
    const unsigned i = (unsigned)l->faulty;
    struct world *w = l->c->w;

    if (!l->has_backup && l->c->o.trust != MK_TRUST_ALL) {
        world_disk_copy(w, BACKUP_NODE, i, NULL);
        l->has_backup = true;
        return;
    }
    world_crash(w, i);
    if (l->has_backup && world_chaos(w, 2) == 0)
        world_disk_copy(w, i, BACKUP_NODE, NULL);
    else
        world_lose_disk(w, i);
    edited_excuse(i);
    edited_start(l->c, i, world_chaos(w, 2) == 1);
}

static void life_step(struct life *l)
{
    struct world *w = l->c->w;
    const uint64_t kind = world_chaos(w, 8);

    for (uint64_t n = world_workload(w, 4); n > 0; n--)
        (void)pay(l->c, world_workload(w, 4) == 0 ? EDITED_LARGE : 1, 500);
    if (kind == 0 && l->c->o.spares == 0 && l->c->o.snapshot_entries > 0)
        (void)cluster_propose(l->c, (1u << l->c->n) - 1); /* a new epoch of the same members */
    for (uint64_t n = world_chaos(w, 2) == 0 ? world_chaos(w, 200) : 0; n > 0; n--)
        (void)world_step(w);
    if (kind == 1 && l->faulty >= 0)
        life_replace_disk(l);
    else if (kind <= 4)
        life_restart_some(l);
    world_run(w, world_chaos(w, 3) == 0 ? 0 : world_chaos(w, 2000));
}

/* A lost disk can leave too few members that one rule suits. So can snapshots: one member may hold
 * a payment of each rule in its log. */
static bool life_has_way_back(struct life *l)
{
    if (l->faulty >= 0 || l->c->o.snapshot_entries > 0)
        return true;
    for (unsigned edited = 0; edited < 2; edited++) {
        restart(l->c, ALL, edited == 1);
        if (certifies(l->c, 15000))
            return true;
    }
    return false;
}

/* NULL, or what went wrong. */
static const char *life_play(uint64_t seed, uint64_t *io_certified)
{
    static const unsigned sizes[] = {1, 3, 3, 4, 5};
    const bool trust = seed % 2 == 0;
    const unsigned n = trust ? 4 : sizes[seed / 2 % MK_COUNT(sizes)];
    struct life l = {
        edited_new((struct cluster_options){.seed = seed,
                                            .n = n,
                                            .trust = trust ? MK_TRUST_MAJORITY : MK_TRUST_ALL,
                                            .snapshot_entries = seed % 3 == 0 ? 16 : 0}),
        n > 1 && seed % 7 < 3 ? (int)(seed % n) : -1};
    const char *wrong = NULL;

    if (seed % 11 < 3)
        edited_hide_edits();
    assert_true(cluster_until_ready(l.c, 10000));
    for (unsigned i = 0; i < LIFE_STEPS; i++)
        life_step(&l);
    if (!life_has_way_back(&l))
        wrong = "neither rule brings the committee back";
    if (edited_signed_twice())
        wrong = "a member signed two histories";
    if (edited_certified_twice())
        wrong = "two histories are certified";
    *io_certified += edited_certified();
    edited_free(l.c);
    return wrong;
}

static void no_life_certifies_two_histories(void **state)
{
    const uint64_t from = hunt_env("EDITED_FROM", 1), n = hunt_env("EDITED_SEEDS", 60);
    uint64_t certified = 0;

    (void)state;
    for (uint64_t seed = from; seed < from + n; seed++) {
        const char *wrong = life_play(seed, &certified);

        if (wrong != NULL)
            fail_msg("%s; repeat it with EDITED_FROM=%" PRIu64 " EDITED_SEEDS=1", wrong, seed);
    }
    print_message("# %" PRIu64 " seeds certified %" PRIu64 " payments\n", n, certified);
    assert_true(n < 10 || certified > n);
}

static bool a_life_certifies_two_histories(void)
{
    uint64_t certified = 0;

    for (uint64_t seed = 1; seed <= 10; seed++)
        if (life_play(seed, &certified) != NULL && edited_certified_twice())
            return true;
    return false;
}

static void the_lives_find_an_unchecked_replay(void **state)
{
    (void)state;
    needs_rule(a_life_certifies_two_histories, MK_PLANTED_UNCHECKED_REPLAY);
}

/* Members then report with the commit, and sign in the turn in which the record is durable. */
static void the_same_holds_while_certificates_are_awaited(void **state)
{
    awaited = true;
    a_result_is_durable_before_it_is_signed(state);
    a_split_signs_nothing_and_can_be_corrected(state);
    for (unsigned odd = 0; odd < 3; odd++) {
        struct cluster *c = committee(9, 3, MK_TRUST_ALL);

        restart(c, 1u << odd, /* edited= */ true);
        assert_true(certifies(c, 20000));
        assert_true(cluster_until_equal(c, 20000));
        (void)pay(c, EDITED_LARGE, 5000);
        assert_true(cluster_until_state(c, odd, MK_GROUP_FAILED, 10000));
        restart(c, ALL, /* edited= */ false);
        assert_one_history(c);
        edited_free(c);
    }
    awaited = false;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_edited_rule_stops_each_member_until_it_is_restored),
        cmocka_unit_test(an_edit_that_changes_no_past_result_is_accepted),
        RAFT_ONLY(a_log_of_an_earlier_release_is_checked_too),
        cmocka_unit_test(a_result_is_durable_before_it_is_signed),
        cmocka_unit_test(a_removal_signs_no_edited_history),
        cmocka_unit_test(a_split_signs_nothing_and_can_be_corrected),
        cmocka_unit_test(an_outvoted_member_stops_and_returns_without_blame),
        cmocka_unit_test(wiping_members_in_turn_gives_an_edit_no_quorum),
        cmocka_unit_test(followers_need_no_links_to_each_other),
        cmocka_unit_test(no_life_certifies_two_histories),
        cmocka_unit_test(the_lives_find_an_unchecked_replay),
        cmocka_unit_test(the_same_holds_while_certificates_are_awaited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
