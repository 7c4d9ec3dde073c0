/* The switch to Simplex beside dishonest members and forced removals. */
#include "switch_bed.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/raft/frozen/ballot.h"
#include "group/raft/frozen/removal.h"
#include "group/raft/frozen/removal_int.h"
#include "group/raft/prepare.h"
#include "group/raft/raft_int.h"
#include "group/roster/diverged.h"
#include "group/roster/ended.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/simplex/driver_int.h"
#include "group/snapshots/snapshots.h"
#include "state/ordering.h"
#include "toy.h"

#include <internal/fork.h>
#include <mosaik/replay.h>

#include <string.h>

static struct mk_logged switch_entry(const struct mk_group *g)
{
    return (struct mk_logged){mk_logged_Reconfigure,
                              .u.reconfigure.proposal = {mk_roster_renewed(mk_group_roster(g))}};
}

static void a_leader_can_change_nothing_else_with_it(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 6});
    struct mk_logged e;

    (void)state;
    switch_begin(c);
    e = switch_entry(switch_leader(c));
    assert_true(mk_switch_is_valid(switch_leader(c)->st, &e.u.reconfigure, 0));
    e.u.reconfigure.proposal.roster.peers.n--;
    assert_false(mk_switch_is_valid(switch_leader(c)->st, &e.u.reconfigure, 0));
    UNTIL(c, switch_is_done(c, ~0u) && switch_leader(c) != NULL);
    e = switch_entry(switch_leader(c));
    assert_int_equal(mk_order_submit(switch_leader(c), &e, NULL), 0);
    switch_finish(c, 0xf, 2);
}

static void assert_replays_to(struct cluster *c, unsigned i, uint64_t last)
{
    const struct mk_replay_options o = {.stable_id = c->stable_id,
                                        .deployment = c->deployment,
                                        .roster = &c->roster,
                                        .trust = cluster_trust(c),
                                        .machine = toy_new()};
    const struct mk_id hash = mk_group_state_hash(cluster_group(c, i));
    struct mk_id replayed;
    struct mk_replay *r;
    uint64_t index;

    assert_int_equal(mk_replay_open(cluster_process(c, i)->env, &r, &o, NULL), 0);
    mk_replay_position(r, &index, &replayed);
    assert_int_equal(index, last);
    assert_memory_equal(&replayed, &hash, sizeof hash);
    mk_replay_close(r);
}

/* The leader logs an anchor of its own before the switch, and another entry after it. */
static struct mk_sx_snapshot log_around_the_switch(struct cluster *c, struct mk_group *g)
{
    const struct mk_logged e = switch_entry(g);
    struct mk_sx_snapshot offer = {.block.view = 9};
    struct mk_buf anchor = {0};
    struct mk_blob *v[3];

    mk_prepare_close(g);
    world_run(c->w, 500);
    mk_sx_anchor_put(&anchor, &offer.block, offer.tail);
    v[0] = mk_blob_new(anchor.p, anchor.n);
    v[1] = mk_input_encode(&e);
    v[2] = mk_blob_new("", 1);
    offer.log = *mk_state_log_hash(g->st);
    offer.entry = mk_hash(MK_BYTES(v[1]->p, v[1]->n));
    assert_int_equal(mk_consensus_submit(g->drive.raft, &offer.index, v, 3, mk_drive_now_ms(g)), 0);
    assert_int_equal(offer.index++, mk_state_index(g->st) + 1);
    mk_group_wake(g);
    mk_buf_done(&anchor);
    return offer;
}

static void entries_after_it_are_void_also_in_a_replay(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 7});
    const unsigned first = switch_begin(c);
    const uint64_t end = log_around_the_switch(c, switch_leader(c)).index;

    (void)state;
    UNTIL(c, switch_leader(c)->seals.durable == end);
    assert_true(mk_order_index(switch_leader(c), MK_ORDER_DURABLE) > end);
    assert_replays_to(c, first, end);
    world_run(c->w, SOON_MS);
    assert_replays_to(c, first, mk_sx_last(cluster_group(c, first)->simplex));
    switch_finish(c, 0xf, 2);
}

static void rafts_last_state_is_not_taken_with_a_block(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 8});
    const unsigned first = switch_begin(c), giver = (first + 2) % 4;
    struct mk_sx_snapshot lie = log_around_the_switch(c, switch_leader(c)), stored;
    const unsigned late = switch_leave_two(c, first);

    (void)state;
    assert_true(mk_sx_snapshot_stored(cluster_group(c, giver)->simplex, &stored));
    lie.size = stored.size;
    lie.hash = stored.hash;
    world_mend(c->w, late, giver);
    world_mend(c->w, giver, late);
    UNTIL(c, cluster_group(c, late)->simplex != NULL && switch_slot(c, late, giver)->up);
    mk_sx_transfer_offered(switch_slot(c, late, giver), &lie);
    mk_group_wake(cluster_group(c, late));
    UNTIL(c, cluster_warns(c, late, "false block"));
    world_heal(c->w);
    world_restart(c->w, first);
    switch_finish(c, 0xf, 2);
}

/* A liar with the keys from `first_key` on signs a switch from `before`, and shows it to g. */
static void show_a_false_switch(struct cluster *c, struct mk_group *g, unsigned first_key,
                                struct mk_roster before)
{
    const struct mk_id a = mk_hash(mk_str_bytes(MK_STR("mosaik.simplex.v1"))), b = mk_log_surface();
    const bool is_sorted = mk_id_cmp(&a, &b) < 0;
    const struct mk_head heads[] = {{c->deployment, before.epoch, is_sorted ? a : b, 1},
                                    {c->deployment, before.epoch, is_sorted ? b : a, 1}};
    struct mk_switched s = {before, {.roster = mk_roster_renewed(&before), .heads = {heads, 2}}};
    struct mk_peer_signature v[MK_ROSTER_MAX];
    struct mk_buf m = {0};
    size_t n = 0;

    mk_roster_change_message(&m, &s.change);
    for (unsigned i = first_key; i < c->n; i++) {
        v[n].peer = c->peers[i];
        if (mk_roster_has(&before, &c->peers[i]))
            mk_sign(&c->keys[i], mk_buf_bytes(&m), &v[n++].signature);
    }
    mk_buf_done(&m);
    s.change.old = s.change.new = (struct mk_peer_signatures){v, n};
    assert_true(mk_change_switches(&s.change));
    mk_switched_received(g, &s);
    assert_null(g->switched.proof);
    if (first_key > 0)
        return;
    mk_removal_learn(g, &before, &s.change);
    assert_null(g->switched.proof);
    assert_false(mk_removal_is_change(g->removal, &before, &s.change));
}

static void a_false_switch_is_not_believed(void **state)
{
    static const unsigned rosters[] = {0x1b, 0x3a, 0x7, 0xf};
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 9, .spares = 2});
    struct mk_peer peers[MK_ROSTER_MAX];
    struct mk_roster former = c->roster;

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rosters); i++) {
        if (i == 0 || i == 3) { /* the liar's keys are a minority again, and were a quorum before */
            show_a_false_switch(c, cluster_group(c, 1), 3, former);
            show_a_false_switch(c, cluster_group(c, 1), 3,
                                (struct mk_roster){c->deployment, 1, .peers = {c->peers + 3, 3}});
        }
        former = *mk_group_roster(cluster_group(c, 1));
        former.peers.v = memcpy(peers, former.peers.v, former.peers.n * sizeof *peers);
        assert_int_equal(cluster_propose(c, rosters[i]), 0);
        world_run(c->w, SOON_MS);
    }
    cluster_free(c);
}

/* Until the change that takes the trust is certified, `removal` knows only the first roster. */
static struct cluster *restarted_without_founder(void)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 20, .n = 1, .spares = 4});

    assert_int_equal(cluster_set(c, "before", "kept", SOON_MS), 0);
    world_run(c->w, 2000);
    assert_int_equal(cluster_propose(c, 0xe), 0);
    world_run(c->w, SOON_MS);
    assert_int_equal(cluster_propose_taking(c, 0x1e, MK_TRUST_MAJORITY), 0);
    UNTIL(c, mk_order_has_ended(cluster_group(c, 4)));
    world_isolate(c->w, 4);
    world_run(c->w, 1000);
    switch_reboot(c, 0x10);
    assert_int_equal(mk_removal_roster(cluster_group(c, 4)->removal)->epoch, 1);
    return c;
}

static void former_founders_cannot_forge_it(void **state)
{
    struct cluster *c = restarted_without_founder();

    (void)state;
    show_a_false_switch(c, cluster_group(c, 4), 0, c->roster);
    cluster_free(c);
}

static void former_founders_cannot_order_a_removal(void **state)
{
    struct cluster *c = restarted_without_founder();
    struct mk_removal *r = cluster_group(c, 4)->removal;
    struct mk_peer_signature s = {c->peers[0]};
    struct mk_ballot b = {.order = {.point = {.deployment = c->deployment, .epoch = 1, .index = 1},
                                    .next = mk_roster_renewed(&c->roster)},
                          .signatures = {&s, 1}};

    (void)state;
    b.order.next.peers = mk_rosters_newest(r->g)->peers;
    b.order.wish = b.order.next;
    mk_ballot_sign(&b, &s.signature, MK_VOTE_ACCEPT, &c->keys[0]);
    mk_agree_offered(r, &b);
    assert_null(mk_removal_pending(r));
    world_heal(c->w);
    switch_finish(c, 0x1e, 3);
}

static void an_unserved_offer_does_not_delay_it(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 21});
    const unsigned first = switch_begin(c);
    struct mk_group *g = cluster_group(c, (first + 1) % 4);
    const struct mk_order_snapshot offer = {1000, {.size = 100}};
    const uint64_t from = cluster_group(c, first)->found.raft_id;

    (void)state;
    UNTIL(c, mk_ended_logged_epoch(g) == 2);
    mk_snap_fetch(g, &offer, from);
    assert_non_null(g->snap_fetch.running);
    UNTIL(c, g->snap_fetch.running == NULL);
    assert_true(mk_order_has_ended(g));
    mk_snap_fetch(g, &offer, from);
    assert_null(g->snap_fetch.running);
    switch_finish(c, 0xf, 2);
}

/* A lying leader can stop a member with a false log. After the switch, no removal would revive it.
 */
static void a_member_that_was_stopped_follows_it(void **state)
{
    (void)state;
    for (unsigned has_signed = 0; has_signed < 2; has_signed++) {
        struct cluster *c = switch_on_raft((struct cluster_options){.seed = 15});
        const unsigned late = (switch_begin(c) + 1) % 4;
        struct mk_group *g = cluster_group(c, late);

        c->deceived = true;
        UNTIL(c, !has_signed || g->epoch.vouched != 0);
        assert_null(g->simplex);
        mk_group_fail(g, MK_ECONFLICT, "its leader has lied");
        UNTIL(c, g->simplex != NULL);
        assert_int_equal(mk_state_index(g->st) != 0, has_signed);
        assert_int_equal(world_disk_used(c->w, late, "diverged") == 0, has_signed);
        c->deceived = false;
        switch_finish(c, 0xf, 2);
    }
}

static void an_outdated_seat_takes_no_vote_away(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 18});
    const unsigned first = switch_begin(c), victim = (first + 1) % 4;
    struct mk_logged e = {
        mk_logged_SignedSeat,
        .u.signed_seat.seat = {c->peers[victim], cluster_group(c, victim)->found.raft_id, 77}};
    struct mk_buf m = {0};

    (void)state;
    mk_seat_message(&m, &c->deployment, 77);
    mk_sign(&c->keys[victim], mk_buf_bytes(&m), &e.u.signed_seat.signature);
    mk_buf_done(&m);
    mk_level_propose(switch_leader(c), &e);
    e = switch_entry(switch_leader(c));
    mk_level_propose(switch_leader(c), &e);
    switch_leave_two(c, first);
    assert_int_equal(mk_state_seat(cluster_group(c, (first + 2) % 4)->st, &c->peers[victim]), 77);
    world_heal(c->w);
    UNTIL(c, switch_is_done(c, ~0u));
    world_restart(c->w, first);
    switch_finish(c, 0xf, 2);
}

static void it_follows_a_forced_removal(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 10});

    (void)state;
    assert_true(cluster_remove(c, 0xe, 1, 0, LATER_MS));
    cluster_allow_switch(c);
    world_crash(c->w, 0);
    switch_finish(c, 0xe, 3);
}

static void a_blank_member_leaves_a_false_founding(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 4; k++) {
        const bool switched = k / 2 != 0;
        struct cluster *c = switched ? switch_on_raft((struct cluster_options){.seed = k})
                                     : cluster_new(&(struct cluster_options){
                                           .seed = k, .n = 4, .trust = MK_TRUST_MAJORITY});
        struct mk_founding lie;
        uint64_t ids[4];

        if (switched)
            switch_begin(c);
        world_run(c->w, SOON_MS);
        lie = cluster_group(c, 0)->found.founding;
        for (unsigned i = 0; i < 4; i++)
            ids[i] = k % 2 != 0 ? mk_seat_tagged(i + 1, MK_SEAT_SIMPLEX) : i + 1;
        lie.raft_ids.v = ids;
        mk_found_received(cluster_group(c, 2), switch_slot(c, 2, 0), &lie);
        c->deceived = true;
        world_isolate(c->w, 3);
        switch_reboot(c, 8);
        mk_diverged_note(cluster_group(c, 3), "it was restored from an earlier backup");
        UNTIL(c, cluster_group(c, 3)->found.named && !cluster_group(c, 3)->found.known);
        world_heal(c->w);
        mk_found_received(cluster_group(c, 3), switch_slot(c, 3, 0), &lie);
        assert_int_equal(cluster_group(c, 3)->found.founding.raft_ids.v[0], ids[0]);
        world_run(c->w, SOON_MS);
        c->deceived = false;
        assert_int_equal(cluster_group(c, 2)->diverged.epoch, 0);
        switch_finish(c, 0xf, switched ? 2 : 1);
    }
}

/* The switch is sealed but not certified, so the owners' order completes it. One member is down
 * from the decision on, and finds nobody left on Raft. */
static void a_forced_removal_completes_it(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 11, .n = 5});
    const unsigned liar = switch_begin(c), late = (liar + 1) % 5;
    struct cluster_owner owners[5];

    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        cluster_group(c, i)->epoch.vouched = 2; /* so that nobody signs it in the ordinary way */
        owners[i] = (struct cluster_owner){i, 1u << liar, .epoch = 1};
    }
    world_run(c->w, 1000);
    assert_true(mk_order_has_ended(cluster_group(c, late)));
    world_crash(c->w, liar);
    for (unsigned step = 0; cluster_group(c, late)->order.is_open; step++) {
        assert_true(step < 10000);
        for (unsigned i = 0; i < 5; i++)
            if (i != liar && step % 100 == 0)
                (void)cluster_owner_ask(c, &owners[i], MK_REMOVAL_ASK);
        world_step(c->w);
    }
    world_isolate(c->w, late);
    world_run(c->w, SOON_MS);
    assert_null(cluster_group(c, late)->switched.proof);
    world_crash(c->w, late);
    assert_true(switch_is_done(c, ~0u));
    world_heal(c->w);
    world_restart(c->w, late);
    world_restart(c->w, liar);
    switch_finish(c, 0x1f, 2);
}

static void a_leader_that_never_begins_it_is_replaced(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 22});
    unsigned liar;

    (void)state;
    cluster_allow_switch(c);
    switch_reboot(c, 1);
    world_run(c->w, 1000);
    UNTIL(c, switch_leader(c) != NULL);
    liar = (unsigned)cluster_leader(c);
    switch_leader(c)->options.switch_ms = UINT32_MAX / 2;
    switch_leader(c)->switching.due_ns = 0;
    UNTIL(c, switch_is_done(c, ~0u));
    for (unsigned i = 0; i < c->n; i++)
        assert_true(i == liar || !cluster_warns(c, i, "kept a write"));
    switch_finish(c, 0xf, 2);
}

/* Too few sign while that member leads, as if it kept the entry from one and did not sign itself.
 */
static void a_leader_that_never_finishes_it_is_replaced(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 26});
    const unsigned liar = switch_begin(c), kept_out = (liar + 1) % 4;

    (void)state;
    cluster_group(c, liar)->epoch.vouched = cluster_group(c, kept_out)->epoch.vouched = 2;
    UNTIL(c, mk_switch_phase(cluster_group(c, kept_out)) == MK_SWITCH_STORED);
    UNTIL(c, cluster_leader(c) >= 0 && cluster_leader(c) != (int)liar);
    cluster_group(c, kept_out)->epoch.vouched = 0;
    mk_group_wake(cluster_group(c, kept_out));
    switch_finish(c, 0xf, 2);
}

/* It names a new disk, and then takes no entry. */
static void a_member_that_never_votes_does_not_prevent_it(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 23});
    struct mk_group *liar;

    (void)state;
    cluster_allow_switch(c);
    world_crash(c->w, 0);
    cluster_lose_disk(c, 0);
    UNTIL(c, cluster_group(c, 0)->order.is_open);
    liar = cluster_group(c, 0);
    liar->restored = (struct mk_restored_part){.listens = true, .until_ns = UINT64_MAX};
    UNTIL(c, switch_is_done(c, 0xe));
    switch_reboot(c, 1);
    switch_finish(c, 0xf, 2);
}

static void a_member_that_keeps_reconnecting_does_not_prevent_it(void **state)
{
    struct cluster *c = switch_on_raft((struct cluster_options){.seed = 24});

    (void)state;
    cluster_allow_switch(c);
    for (unsigned k = 0; !switch_is_done(c, 0xe); k++) {
        assert_true(k < 40);
        world_kill(c->w, 0);
        world_run(c->w, 200);
        world_restart(c->w, 0);
        world_run(c->w, 1500);
    }
    switch_finish(c, 0xf, 2);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_leader_can_change_nothing_else_with_it),
        cmocka_unit_test(entries_after_it_are_void_also_in_a_replay),
        cmocka_unit_test(rafts_last_state_is_not_taken_with_a_block),
        cmocka_unit_test(a_false_switch_is_not_believed),
        cmocka_unit_test(a_member_that_was_stopped_follows_it),
        cmocka_unit_test(it_follows_a_forced_removal),
        cmocka_unit_test(a_blank_member_leaves_a_false_founding),
        cmocka_unit_test(a_forced_removal_completes_it),
        cmocka_unit_test(an_outdated_seat_takes_no_vote_away),
        cmocka_unit_test(former_founders_cannot_forge_it),
        cmocka_unit_test(an_unserved_offer_does_not_delay_it),
        cmocka_unit_test(former_founders_cannot_order_a_removal),
        cmocka_unit_test(a_leader_that_never_begins_it_is_replaced),
        cmocka_unit_test(a_leader_that_never_finishes_it_is_replaced),
        cmocka_unit_test(a_member_that_never_votes_does_not_prevent_it),
        cmocka_unit_test(a_member_that_keeps_reconnecting_does_not_prevent_it),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
