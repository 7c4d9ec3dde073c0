/* The switch to Simplex with lost disks and restored backups. */
#include "switch_bed.h"

#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/roster/ended.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/simplex/driver_int.h"

/* A former quorum can make a new disk believe that it has rejoined under Raft. */
static void a_disk_from_after_it_does_not_vote_at_once(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 16});
    struct mk_group *g;

    (void)state;
    switch_begin(c);
    world_run(c->w, SOON_MS);
    world_crash(c->w, 3);
    world_isolate(c->w, 3);
    cluster_lose_disk(c, 3);
    g = cluster_group(c, 3);
    UNTIL(c, g->found.named);
    mk_found_received(g, switch_slot(c, 3, 0), &cluster_group(c, 0)->found.founding);
    mk_rejoin_end(g);
    UNTIL(c, g->order.is_open);
    world_heal(c->w);
    UNTIL(c, g->simplex != NULL);
    assert_false(g->simplex->seat.is_admitted);
    switch_finish(c, 0xf, 2);
}

/* It hears only a liar, who leads it through the switch once more. */
static void a_restored_member_does_not_vote_at_once(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 17});

    (void)state;
    switch_begin(c);
    UNTIL(c, cluster_group(c, 3)->epoch.vouched != 0);
    world_disk_copy(c->w, BACKUP, 3, NULL);
    world_run(c->w, SOON_MS);
    world_crash(c->w, 3);
    world_isolate(c->w, 3);
    cluster_restore(c, 3, BACKUP, 0xf, /* marked= */ true);
    world_run(c->w, SOON_MS);
    assert_null(cluster_group(c, 3)->simplex);
    mk_switched_received(cluster_group(c, 3), cluster_group(c, 0)->switched.proof);
    world_run(c->w, 1000);
    switch_reboot(c, 8);
    assert_false(mk_sx_restart_allows_votes(cluster_group(c, 3)->simplex));
    world_heal(c->w);
    switch_finish(c, 0xf, 2);
}

/* Takes a backup now, and restores it after the switch. The member is left isolated. */
static struct mk_group *restore_later(struct cluster *c, unsigned i)
{
    world_disk_copy(c->w, BACKUP, i, NULL);
    world_run(c->w, SOON_MS);
    world_crash(c->w, i);
    world_isolate(c->w, i);
    cluster_restore(c, i, BACKUP, 0xf, /* marked= */ true);
    return cluster_group(c, i);
}

/* Three backups have the entry but not its snapshot. Member 3 shows them the change at once. */
static void backups_apply_their_last_copy_after_listening(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 22});
    unsigned continued = 0;

    (void)state;
    switch_begin(c);
    for (unsigned i = 0; i < 3; i++)
        UNTIL(c, mk_order_has_ended(cluster_group(c, i)));
    for (unsigned i = 0; i < 3; i++)
        world_disk_copy(c->w, BACKUP + i, i, NULL);
    UNTIL(c, cluster_group(c, 3)->simplex != NULL);
    for (unsigned i = 0; i < 3; i++)
        world_crash(c->w, i);
    for (unsigned i = 0; i < 3; i++) {
        cluster_restore(c, i, BACKUP + i, 0xf, /* marked= */ true);
        assert_false(mk_order_has_ended(cluster_group(c, i)));
    }
    for (unsigned i = 0; i < 3; i++) {
        UNTIL(c, cluster_group(c, i)->simplex != NULL);
        continued += world_disk_used(c->w, i, "diverged") == 0;
    }
    assert_true(continued > 0); /* their leader may leave Raft before all have heard the commit */
    switch_finish(c, 0xf, 2);
}

/* After a restart, only a Raft leader could make it apply the entry again. */
static void a_sealed_log_may_be_the_last_copy(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 24});
    const unsigned late = (switch_begin(c) + 1) % 4;
    const struct mk_group *g = cluster_group(c, late);

    (void)state;
    UNTIL(c, mk_order_has_ended(g) && g->seals.durable == mk_state_index(g->st));
    world_crash(c->w, late);
    world_run(c->w, SOON_MS);
    world_restart(c->w, late);
    UNTIL(c, cluster_group(c, late)->simplex != NULL);
    assert_true(world_disk_used(c->w, late, "diverged") > 0);
    switch_finish(c, 0xf, 2);
}

static void what_may_be_the_last_copy_is_set_aside(void **state)
{
    enum { UNCOMMITTED, STOPPED, NO_ROOM, WAYS };

    (void)state;
    for (unsigned how = 0; how < WAYS; how++) {
        struct cluster *c = switch_on_raft((struct cluster_options){.seed = 23});
        const unsigned first = switch_begin(c), late = (first + 1) % 4;
        struct mk_group *g = cluster_group(c, late);

        if (how == UNCOMMITTED)
            UNTIL(c, mk_ended_logged_epoch(g) == 2 &&
                         mk_order_index(g, MK_ORDER_DURABLE) == mk_order_index(g, MK_ORDER_LAST));
        g = restore_later(c, late);
        c->deceived = true;
        if (how != UNCOMMITTED) /* it then hears of the change only in `removal` */
            mk_group_fail(g, MK_ECONFLICT, "its leader has lied");
        world_heal(c->w);
        if (how == NO_ROOM) {
            c->may_fail = true;
            world_disk_fail(c->w, late, "diverged", MK_ENOSPACE, 1);
            UNTIL(c, mk_life_has_given_up(g));
            switch_reboot(c, 1u << late);
            g = cluster_group(c, late);
            assert_true(g->simplex == NULL && mk_order_index(g, MK_ORDER_LAST) > 0);
        }
        UNTIL(c, g->simplex != NULL);
        assert_true(world_disk_used(c->w, late, "diverged") > 0);
        c->deceived = false;
        switch_finish(c, 0xf, 2);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_from_after_it_does_not_vote_at_once),
        cmocka_unit_test(a_restored_member_does_not_vote_at_once),
        cmocka_unit_test(backups_apply_their_last_copy_after_listening),
        cmocka_unit_test(a_sealed_log_may_be_the_last_copy),
        cmocka_unit_test(what_may_be_the_last_copy_is_set_aside),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
