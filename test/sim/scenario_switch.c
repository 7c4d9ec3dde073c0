/* When a committee switches from Raft to Simplex, and members that lose power or miss it.
 *
 *   scenario_switch [PATTERN]      SWITCH_STRIDE=1 cuts the power after every event of a switch */
#include "switch_bed.h"

#include "group/core/order.h"
#include "state/retirement.h"

#include <stdlib.h>
#include <string.h>

/* --- when ------------------------------------------------------------------------------------- */

static void a_quorum_is_enough(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 7; n += 2) {
        struct cluster *c = switch_on_raft((struct cluster_options){.seed = n, .n = n});

        world_crash(c->w, 0);
        switch_begin(c);
        UNTIL(c, switch_is_done(c, ~0u));
        world_restart(c->w, 0);
        switch_finish(c, ~0u, 2);
    }
}

static void an_older_newcomer_is_refused_and_a_current_one_joins(void **state)
{
    struct cluster *c =
        switch_on_raft((struct cluster_options){.seed = 1, .spares = 1, .old = 0x10});

    (void)state;
    switch_begin(c);
    UNTIL(c, switch_is_done(c, 0xf) && switch_leader(c) != NULL);
    assert_int_equal(cluster_propose(c, 0x1f), MK_EREFUSED);
    c->old = 0;
    switch_reboot(c, 0x10);
    world_run(c->w, SOON_MS);
    assert_int_equal(cluster_propose(c, 0x1f), 0);
    switch_finish(c, 0x1f, 3);
}

static void a_retired_committee_stays_on_raft(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 14});
    struct mk_peer_signature v[4];
    const struct mk_retire r = {{.effective_at.tag = mk_retirement_instant_AtSequence,
                                 .reason.tag = mk_retirement_reason_Retired},
                                {v, 4}};
    struct mk_buf m = {0};

    (void)state;
    mk_retire_message(&m, &c->deployment, &r.marker);
    for (unsigned i = 0; i < 4; i++) {
        v[i].peer = c->peers[i];
        mk_sign(&c->keys[i], mk_buf_bytes(&m), &v[i].signature);
    }
    mk_buf_done(&m);
    assert_int_equal(mk_group_retire(switch_leader(c), &r, NULL), 0);
    UNTIL(c, mk_state_retired(switch_leader(c)->st));
    cluster_allow_switch(c);
    world_run(c->w, LATER_MS);
    assert_null(switch_leader(c)->simplex);
    cluster_free(c);
}

/* One member becomes four, as a society's hosts do. */
static struct cluster *taking_the_trust(struct cluster_options o, unsigned roster)
{
    struct cluster *c;

    o.n = 1;
    o.spares = 3;
    c = cluster_new(&o);
    assert_int_equal(cluster_set(c, "before", "kept", SOON_MS), 0);
    world_run(c->w, 2000);
    assert_int_equal(cluster_propose_taking(c, roster, MK_TRUST_MAJORITY), 0);
    return c;
}

static void taking_the_trust_is_the_switch(void **state)
{
    (void)state;
    switch_finish(taking_the_trust((struct cluster_options){.seed = 1}, 0xf), 0xf, 2);
    switch_finish(taking_the_trust((struct cluster_options){.seed = 2}, 0xe), 0xe, 2);
}

/* --- power cuts ------------------------------------------------------------------------------- */

static unsigned stride(void)
{
    const char *setting = getenv("SWITCH_STRIDE");
    uint64_t n;

    return setting != NULL && mk_str_u64(&n, mk_str_of(setting), UINT16_MAX) == 0 ? (unsigned)n
                                                                                  : 23;
}

/* false: the switch has ended before so many events. */
static bool cut_after(struct cluster *c, unsigned events, unsigned victims)
{
    for (unsigned i = 0; i < events; i++)
        world_step(c->w);
    if (switch_is_done(c, ~0u))
        return false;
    switch_reboot(c, victims);
    return true;
}

static void power_fails_at_each_step_while_clients_write(void **state)
{
    (void)state;
    for (unsigned who = 0; who < 3; who++) {
        unsigned events = 0;

        for (bool was_cut = true; was_cut; events += stride()) {
            struct cluster *c = switch_on_raft((struct cluster_options){.seed = who, .clients = 2});
            unsigned first;

            cluster_workload(c, 3, 200);
            first = switch_begin(c);
            cluster_workload(c, 3, 20);
            was_cut = cut_after(c, events, who == 2 ? 0xf : 1u << (first + who) % 4);
            UNTIL(c, switch_is_done(c, ~0u));
            world_run(c->w, 200);
            cluster_workload_stop(c);
            UNTIL(c, cluster_workload_idle(c));
            assert_true(cluster_operations(c) > 5);
            cluster_check_history(c);
            switch_finish(c, 0xf, 2);
        }
        print_message("# %u events\n", events);
        assert_true(events > 100);
    }
}

static void power_fails_at_each_step_of_taking_the_trust(void **state)
{
    static const unsigned victims[] = {1, 2, 0xf};

    (void)state;
    for (unsigned who = 0; who < MK_COUNT(victims); who++) {
        bool was_cut = true;

        for (unsigned events = 0; was_cut; events += stride()) {
            struct cluster *c = taking_the_trust((struct cluster_options){.seed = who}, 0xf);

            UNTIL(c, mk_order_has_ended(cluster_group(c, 0)));
            was_cut = cut_after(c, events, victims[who]);
            switch_finish(c, 0xf, 2);
        }
    }
}

static void a_full_disk_only_delays_it(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 4});

    (void)state;
    switch_begin(c);
    for (unsigned i = 0; i < 2; i++)
        world_disk_fail(c->w, i, "snap", MK_ENOSPACE, 1);
    UNTIL(c, cluster_group(c, 3)->switched.proof != NULL);
    assert_true(mk_order_index(cluster_group(c, 0), MK_ORDER_SNAPSHOT) +
                    mk_order_index(cluster_group(c, 1), MK_ORDER_SNAPSHOT) >
                0);
    switch_finish(c, 0xf, 2);
}

/* --- members that miss it --------------------------------------------------------------------- */

enum absence { AWAY, AWAY_AFTER_ENTRY, WIPED, RESTORED, COPIED, ABSENCES };

static void a_member_returns_from_before_it(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 2 * ABSENCES; k++) {
        const enum absence how = k % ABSENCES;
        const bool grows = k >= ABSENCES;
        struct cluster *c = switch_on_raft((struct cluster_options){.seed = k, .spares = 1});
        const unsigned late = (switch_begin(c) + 1) % 4;

        world_disk_copy(c->w, BACKUP, late, NULL);
        UNTIL(c, how == AWAY               ? switch_leader(c)->prepare.change != NULL
                 : how == AWAY_AFTER_ENTRY ? mk_order_has_ended(cluster_group(c, late))
                                           : switch_is_done(c, 0xf));
        world_isolate(c->w, late);
        world_run(c->w, SOON_MS);
        world_crash(c->w, late);
        world_heal(c->w);
        UNTIL(c, switch_is_done(c, 0xf));
        assert_true(cluster_write_many(c, 5));
        if (grows)
            assert_int_equal(cluster_propose(c, 0x1f), 0);
        world_run(c->w, SOON_MS);
        if (how == WIPED)
            cluster_lose_disk(c, late);
        else if (how == RESTORED || how == COPIED)
            cluster_restore(c, late, BACKUP, 0x1f, /* marked= */ how == RESTORED);
        else
            world_restart(c->w, late);
        switch_finish(c, grows ? 0x1f : 0xf, grows ? 3 : 2);
    }
}

static void a_member_that_missed_it_may_be_needed_to_end_it(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 5});
    const unsigned first = switch_begin(c);

    (void)state;
    switch_leave_two(c, first);
    world_heal(c->w);
    UNTIL(c, switch_leader(c) != NULL);
    assert_int_equal(cluster_set(c, "without", "the leader", LATER_MS), 0);
    world_restart(c->w, first);
    switch_finish(c, 0xf, 2);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quorum_is_enough),
        cmocka_unit_test(an_older_newcomer_is_refused_and_a_current_one_joins),
        cmocka_unit_test(taking_the_trust_is_the_switch),
        cmocka_unit_test(power_fails_at_each_step_while_clients_write),
        cmocka_unit_test(power_fails_at_each_step_of_taking_the_trust),
        cmocka_unit_test(a_full_disk_only_delays_it),
        cmocka_unit_test(a_member_returns_from_before_it),
        cmocka_unit_test(a_member_that_missed_it_may_be_needed_to_end_it),
        cmocka_unit_test(a_retired_committee_stays_on_raft),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
