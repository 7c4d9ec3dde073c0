/* The switch from Raft to Simplex, and the choice at a founding (spec/simplex.md).
 *
 *   scenario_switch [PATTERN]      SWITCH_STRIDE=1 cuts the power after every event of a switch */
#include "cluster.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/raft/frozen/ballot.h"
#include "group/raft/frozen/removal.h"
#include "group/raft/frozen/removal_int.h"
#include "group/raft/prepare.h"
#include "group/raft/raft_int.h"
#include "group/roster/diverged.h"
#include "group/core/hub_int.h"
#include "group/roster/ended.h"
#include "group/roster/reserved.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/simplex/driver_int.h"
#include "group/snapshots/snapshots.h"
#include "state/ordering.h"
#include "state/retirement.h"
#include "toy.h"

#include <internal/fork.h>
#include <mosaik/replay.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SOON_MS 10000u
#define LATER_MS 60000u
#define OLDER (MK_PROTOCOL_STATEMENTS - 1)
#define BACKUP 12u /* a node that is not in use */

#define UNTIL(c, condition)                                                    \
    for (const uint64_t end_ms = world_time((c)->w) + LATER_MS; !(condition);) \
    assert_true(world_step((c)->w) && world_time((c)->w) < end_ms)

/* Member 0 is an older host. */
static struct cluster *on_raft(struct cluster_options o)
{
    struct cluster *c;

    o.n = o.n != 0 ? o.n : 4;
    o.trust = MK_TRUST_MAJORITY;
    o.old |= 1;
    o.old_protocol = OLDER;
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, SOON_MS));
    assert_int_equal(cluster_set(c, "before", "kept", SOON_MS), 0);
    assert_true(cluster_until_certified(c, SOON_MS));
    assert_null(cluster_group(c, 1)->simplex);
    return c;
}

static void reboot(struct cluster *c, unsigned bits)
{
    for (unsigned i = 0; i < c->n; i++)
        if ((bits >> i & 1) != 0)
            world_crash(c->w, i);
    for (unsigned i = 0; i < c->n; i++)
        if ((bits >> i & 1) != 0)
            world_restart(c->w, i);
}

static struct mk_group *leader(struct cluster *c)
{
    return cluster_leader(c) >= 0 ? cluster_group(c, (unsigned)cluster_leader(c)) : NULL;
}

/* Upgrades the older host. Returns the leader, which is about to begin the switch. */
static unsigned upgrade(struct cluster *c)
{
    c->old &= ~1u;
    reboot(c, 1);
    UNTIL(c, leader(c) != NULL && leader(c)->prepare.change != NULL);
    return (unsigned)cluster_leader(c);
}

/* Of the members that are up. */
static bool have_switched(struct cluster *c, unsigned bits)
{
    for (unsigned i = 0; i < c->n; i++) {
        const struct mk_group *g = (bits >> i & 1) != 0 ? cluster_group(c, i) : NULL;

        if (g != NULL &&
            (g->simplex == NULL || mk_state_change(g->st, mk_switched_end(g).epoch + 1) == NULL))
            return false;
    }
    return true;
}

static void finish(struct cluster *c, unsigned roster, uint64_t epoch)
{
    for (unsigned i = 0; i < c->n; i++) {
        if ((roster >> i & 1) == 0)
            continue;
        UNTIL(c, cluster_group(c, i)->simplex != NULL &&
                     mk_sx_status(cluster_group(c, i)->simplex).voting);
    }
    UNTIL(c, leader(c) != NULL && leader(c)->simplex != NULL);
    assert_int_equal(cluster_set(c, "after", "written", LATER_MS), 0);
    assert_true(cluster_until_equal(c, LATER_MS));
    assert_true(cluster_until_certified(c, LATER_MS));
    UNTIL(c, leader(c) != NULL);
    assert_int_equal(mk_group_roster(leader(c))->epoch, epoch);
    cluster_check_durable(c);
    cluster_free(c);
}

static struct mk_member *slot(struct cluster *c, unsigned i, unsigned other)
{
    return mk_member_of_peer(cluster_group(c, i), &c->peers[other]);
}

/* --- when ------------------------------------------------------------------------------------- */

static void it_waits_for_the_last_older_host_and_cannot_go_back(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 7; n += 2) {
        struct cluster *c = on_raft((struct cluster_options){.seed = n, .n = n});

        world_run(c->w, SOON_MS);
        world_crash(c->w, 0);
        world_run(c->w, LATER_MS);
        assert_true(cluster_write_many(c, 3));
        assert_int_equal(mk_group_level(leader(c)), OLDER);
        world_restart(c->w, 0);
        upgrade(c);
        UNTIL(c, have_switched(c, ~0u));
        c->old = 1;
        reboot(c, 1);
        assert_non_null(strstr(cluster_process(c, 0)->failed, "works at protocol 7"));
        c->old = 0;
        reboot(c, 1);
        finish(c, ~0u, 2);
    }
}

static void an_older_newcomer_is_refused_and_a_current_one_joins(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 1, .spares = 1, .old = 0x10});

    (void)state;
    upgrade(c);
    UNTIL(c, have_switched(c, 0xf) && leader(c) != NULL);
    assert_int_equal(cluster_propose(c, 0x1f), MK_EREFUSED);
    c->old = 0;
    reboot(c, 0x10);
    world_run(c->w, SOON_MS);
    assert_int_equal(cluster_propose(c, 0x1f), 0);
    finish(c, 0x1f, 3);
}

static void a_retired_committee_stays_on_raft(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 14});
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
    assert_int_equal(mk_group_retire(leader(c), &r, NULL), 0);
    UNTIL(c, mk_state_retired(leader(c)->st));
    c->old = 0;
    reboot(c, 1);
    world_run(c->w, LATER_MS);
    assert_int_equal(mk_group_level(leader(c)), OLDER);
    cluster_free(c);
}

/* One member becomes four, as a society's hosts do. */
static struct cluster *taking_the_trust(struct cluster_options o, unsigned roster)
{
    struct cluster *c;

    o.n = 1;
    o.spares = 3;
    o.old_protocol = OLDER;
    c = cluster_new(&o);
    assert_int_equal(cluster_set(c, "before", "kept", SOON_MS), 0);
    world_run(c->w, 2000);
    assert_int_equal(cluster_propose_taking(c, roster, MK_TRUST_MAJORITY), 0);
    return c;
}

static void taking_the_trust_is_the_switch_unless_a_host_is_older(void **state)
{
    struct cluster *c;

    (void)state;
    finish(taking_the_trust((struct cluster_options){.seed = 1}, 0xf), 0xf, 2);
    finish(taking_the_trust((struct cluster_options){.seed = 2}, 0xe), 0xe, 2);
    c = taking_the_trust((struct cluster_options){.seed = 3, .old = 8}, 0xf);
    world_run(c->w, LATER_MS);
    assert_true(mk_state_tolerates_liars(cluster_group(c, 3)->st) && leader(c)->simplex == NULL);
    c->old = 0;
    reboot(c, 8);
    finish(c, 0xf, 3);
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
    if (have_switched(c, ~0u))
        return false;
    reboot(c, victims);
    return true;
}

static void power_fails_at_each_step_while_clients_write(void **state)
{
    (void)state;
    for (unsigned who = 0; who < 3; who++) {
        unsigned events = 0;

        for (bool was_cut = true; was_cut; events += stride()) {
            struct cluster *c = on_raft((struct cluster_options){.seed = who, .clients = 2});
            unsigned first;

            cluster_workload(c, 3, 200);
            first = upgrade(c);
            cluster_workload(c, 3, 20);
            was_cut = cut_after(c, events, who == 2 ? 0xf : 1u << (first + who) % 4);
            UNTIL(c, have_switched(c, ~0u));
            world_run(c->w, 200);
            cluster_workload_stop(c);
            UNTIL(c, cluster_workload_idle(c));
            assert_true(cluster_operations(c) > 5);
            cluster_check_history(c);
            finish(c, 0xf, 2);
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
            finish(c, 0xf, 2);
        }
    }
}

static void a_full_disk_only_delays_it(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 4});

    (void)state;
    upgrade(c);
    for (unsigned i = 0; i < 2; i++)
        world_disk_fail(c->w, i, "snap", MK_ENOSPACE, 1);
    UNTIL(c, cluster_group(c, 3)->switched.proof != NULL);
    assert_true(mk_order_index(cluster_group(c, 0), MK_ORDER_SNAPSHOT) +
                    mk_order_index(cluster_group(c, 1), MK_ORDER_SNAPSHOT) >
                0);
    finish(c, 0xf, 2);
}

/* --- members that miss it --------------------------------------------------------------------- */

enum absence { AWAY, AWAY_AFTER_ENTRY, WIPED, RESTORED, COPIED, ABSENCES };

static void a_member_returns_from_before_it(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 2 * ABSENCES; k++) {
        const enum absence how = k % ABSENCES;
        const bool grows = k >= ABSENCES;
        struct cluster *c = on_raft((struct cluster_options){.seed = k, .spares = 1});
        const unsigned late = (upgrade(c) + 1) % 4;

        world_disk_copy(c->w, BACKUP, late, NULL);
        UNTIL(c, how == AWAY               ? mk_group_level(leader(c)) > OLDER
                 : how == AWAY_AFTER_ENTRY ? mk_order_has_ended(cluster_group(c, late))
                                           : have_switched(c, 0xf));
        world_isolate(c->w, late);
        world_run(c->w, SOON_MS);
        world_crash(c->w, late);
        world_heal(c->w);
        UNTIL(c, have_switched(c, 0xf));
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
        finish(c, grows ? 0x1f : 0xf, grows ? 3 : 2);
    }
}

/* The leader signs the change and goes. Nothing commits until `late` has Raft's last state. */
static unsigned leave_two_on_simplex(struct cluster *c, unsigned first)
{
    const unsigned late = (first + 1) % 4, other = (first + 2) % 4;

    world_isolate(c->w, late);
    UNTIL(c, cluster_group(c, other)->simplex != NULL);
    world_crash(c->w, first);
    world_run(c->w, SOON_MS);
    assert_non_null(mk_state_draft(cluster_group(c, other)->st));
    return late;
}

static void a_member_that_missed_it_may_be_needed_to_end_it(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 5});
    const unsigned first = upgrade(c);

    (void)state;
    leave_two_on_simplex(c, first);
    world_heal(c->w);
    UNTIL(c, leader(c) != NULL);
    assert_int_equal(cluster_set(c, "without", "the leader", LATER_MS), 0);
    world_restart(c->w, first);
    finish(c, 0xf, 2);
}

/* --- liars ------------------------------------------------------------------------------------ */

static struct mk_logged switch_entry(const struct mk_group *g)
{
    return (struct mk_logged){mk_logged_Reconfigure,
                              .u.reconfigure.proposal = {mk_roster_renewed(mk_group_roster(g))}};
}

static void a_leader_can_change_nothing_else_with_it(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 6});
    struct mk_logged e = switch_entry(leader(c));

    (void)state;
    mk_level_propose(leader(c), &e); /* below its level */
    assert_true(cluster_write_many(c, 2));
    upgrade(c);
    UNTIL(c, mk_group_level(leader(c)) > OLDER);
    e = switch_entry(leader(c));
    assert_true(mk_switch_is_valid(leader(c)->st, &e.u.reconfigure, 0));
    e.u.reconfigure.proposal.roster.peers.n--;
    assert_false(mk_switch_is_valid(leader(c)->st, &e.u.reconfigure, 0));
    UNTIL(c, have_switched(c, ~0u) && leader(c) != NULL);
    e = switch_entry(leader(c));
    assert_int_equal(mk_order_submit(leader(c), &e, NULL), 0);
    finish(c, 0xf, 2);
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

    mk_level_propose(g, &(struct mk_logged){mk_logged_Level, .u.level = {OLDER + 1}});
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
    struct cluster *c = on_raft((struct cluster_options){.seed = 7});
    const unsigned first = upgrade(c);
    const uint64_t end = log_around_the_switch(c, leader(c)).index;

    (void)state;
    UNTIL(c, leader(c)->seals.durable == end);
    assert_true(mk_order_index(leader(c), MK_ORDER_DURABLE) > end);
    assert_replays_to(c, first, end);
    world_run(c->w, SOON_MS);
    assert_replays_to(c, first, mk_sx_last(cluster_group(c, first)->simplex));
    finish(c, 0xf, 2);
}

static void rafts_last_state_is_not_taken_with_a_block(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 8});
    const unsigned first = upgrade(c), giver = (first + 2) % 4;
    struct mk_sx_snapshot lie = log_around_the_switch(c, leader(c)), stored;
    const unsigned late = leave_two_on_simplex(c, first);

    (void)state;
    assert_true(mk_sx_snapshot_stored(cluster_group(c, giver)->simplex, &stored));
    lie.size = stored.size;
    lie.hash = stored.hash;
    world_mend(c->w, late, giver);
    world_mend(c->w, giver, late);
    UNTIL(c, cluster_group(c, late)->simplex != NULL && slot(c, late, giver)->up);
    mk_sx_transfer_offered(slot(c, late, giver), &lie);
    mk_group_wake(cluster_group(c, late));
    UNTIL(c, cluster_warns(c, late, "false block"));
    world_heal(c->w);
    world_restart(c->w, first);
    finish(c, 0xf, 2);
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
    struct cluster *c = on_raft((struct cluster_options){.seed = 9, .spares = 2, .old = 0x10});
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
    reboot(c, 0x10);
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
    finish(c, 0x1e, 3);
}

static void an_unserved_offer_does_not_delay_it(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 21});
    const unsigned first = upgrade(c);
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
    finish(c, 0xf, 2);
}

/* A lying leader can stop a member with a false log. After the switch, no removal would revive it.
 */
static void a_member_that_was_stopped_follows_it(void **state)
{
    (void)state;
    for (unsigned has_signed = 0; has_signed < 2; has_signed++) {
        struct cluster *c = on_raft((struct cluster_options){.seed = 15});
        const unsigned late = (upgrade(c) + 1) % 4;
        struct mk_group *g = cluster_group(c, late);

        c->deceived = true;
        UNTIL(c, has_signed ? g->epoch.vouched != 0 : mk_group_level(g) > OLDER);
        assert_null(g->simplex);
        mk_group_fail(g, MK_ECONFLICT, "its leader has lied");
        UNTIL(c, g->simplex != NULL);
        assert_int_equal(mk_state_index(g->st) != 0, has_signed);
        assert_int_equal(world_disk_used(c->w, late, "diverged") == 0, has_signed);
        c->deceived = false;
        finish(c, 0xf, 2);
    }
}

/* A former quorum can make a new disk believe that it has rejoined under Raft. */
static void a_disk_from_after_it_does_not_vote_at_once(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 16});
    struct mk_group *g;

    (void)state;
    upgrade(c);
    world_run(c->w, SOON_MS);
    world_crash(c->w, 3);
    world_isolate(c->w, 3);
    cluster_lose_disk(c, 3);
    g = cluster_group(c, 3);
    UNTIL(c, g->found.named);
    mk_found_received(g, slot(c, 3, 0), &cluster_group(c, 0)->found.founding);
    mk_rejoin_end(g);
    UNTIL(c, g->order.is_open);
    world_heal(c->w);
    UNTIL(c, g->simplex != NULL);
    assert_false(g->simplex->seat.is_admitted);
    finish(c, 0xf, 2);
}

/* It hears only a liar, who leads it through the switch once more. */
static void a_restored_member_does_not_vote_at_once(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 17});

    (void)state;
    upgrade(c);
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
    reboot(c, 8);
    assert_false(mk_sx_restart_allows_votes(cluster_group(c, 3)->simplex));
    world_heal(c->w);
    finish(c, 0xf, 2);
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
    struct cluster *c = on_raft((struct cluster_options){.seed = 22});
    unsigned continued = 0;

    (void)state;
    upgrade(c);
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
    finish(c, 0xf, 2);
}

/* After a restart, only a Raft leader could make it apply the entry again. */
static void a_sealed_log_may_be_the_last_copy(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 24});
    const unsigned late = (upgrade(c) + 1) % 4;
    const struct mk_group *g = cluster_group(c, late);

    (void)state;
    UNTIL(c, mk_order_has_ended(g) && g->seals.durable == mk_state_index(g->st));
    world_crash(c->w, late);
    world_run(c->w, SOON_MS);
    world_restart(c->w, late);
    UNTIL(c, cluster_group(c, late)->simplex != NULL);
    assert_true(world_disk_used(c->w, late, "diverged") > 0);
    finish(c, 0xf, 2);
}

static void what_may_be_the_last_copy_is_set_aside(void **state)
{
    enum { UNCOMMITTED, STOPPED, NO_ROOM, WAYS };

    (void)state;
    for (unsigned how = 0; how < WAYS; how++) {
        struct cluster *c = on_raft((struct cluster_options){.seed = 23});
        const unsigned first = upgrade(c), late = (first + 1) % 4;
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
            reboot(c, 1u << late);
            g = cluster_group(c, late);
            assert_true(g->simplex == NULL && mk_order_index(g, MK_ORDER_LAST) > 0);
        }
        UNTIL(c, g->simplex != NULL);
        assert_true(world_disk_used(c->w, late, "diverged") > 0);
        c->deceived = false;
        finish(c, 0xf, 2);
    }
}

static void an_outdated_seat_takes_no_vote_away(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 18});
    const unsigned first = upgrade(c), victim = (first + 1) % 4;
    struct mk_logged e = {
        mk_logged_SignedSeat,
        .u.signed_seat.seat = {c->peers[victim], cluster_group(c, victim)->found.raft_id, 77}};
    struct mk_buf m = {0};

    (void)state;
    mk_seat_message(&m, &c->deployment, 77);
    mk_sign(&c->keys[victim], mk_buf_bytes(&m), &e.u.signed_seat.signature);
    mk_buf_done(&m);
    mk_level_propose(leader(c), &(struct mk_logged){mk_logged_Level, .u.level = {OLDER + 1}});
    mk_level_propose(leader(c), &e);
    e = switch_entry(leader(c));
    mk_level_propose(leader(c), &e);
    leave_two_on_simplex(c, first);
    assert_int_equal(mk_state_seat(cluster_group(c, (first + 2) % 4)->st, &c->peers[victim]), 77);
    world_heal(c->w);
    UNTIL(c, have_switched(c, ~0u));
    world_restart(c->w, first);
    finish(c, 0xf, 2);
}

static void it_follows_a_forced_removal(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 10});

    (void)state;
    assert_true(cluster_remove(c, 0xe, 1, 0, LATER_MS));
    world_crash(c->w, 0);
    finish(c, 0xe, 3);
}

static void a_blank_member_leaves_a_false_founding(void **state)
{
    (void)state;
    for (unsigned k = 0; k < 4; k++) {
        const bool switched = k / 2 != 0;
        struct cluster *c = switched ? on_raft((struct cluster_options){.seed = k})
                                     : cluster_new(&(struct cluster_options){
                                           .seed = k, .n = 4, .trust = MK_TRUST_MAJORITY});
        struct mk_founding lie;
        uint64_t ids[4];

        if (switched)
            upgrade(c);
        world_run(c->w, SOON_MS);
        lie = cluster_group(c, 0)->found.founding;
        for (unsigned i = 0; i < 4; i++)
            ids[i] = k % 2 != 0 ? mk_seat_tagged(i + 1, MK_SEAT_SIMPLEX) : i + 1;
        lie.raft_ids.v = ids;
        mk_found_received(cluster_group(c, 2), slot(c, 2, 0), &lie);
        c->deceived = true;
        world_isolate(c->w, 3);
        reboot(c, 8);
        mk_diverged_note(cluster_group(c, 3), "it was restored from an earlier backup");
        UNTIL(c, cluster_group(c, 3)->found.named && !cluster_group(c, 3)->found.known);
        world_heal(c->w);
        mk_found_received(cluster_group(c, 3), slot(c, 3, 0), &lie);
        assert_int_equal(cluster_group(c, 3)->found.founding.raft_ids.v[0], ids[0]);
        world_run(c->w, SOON_MS);
        c->deceived = false;
        assert_int_equal(cluster_group(c, 2)->diverged.epoch, 0);
        finish(c, 0xf, switched ? 2 : 1);
    }
}

/* The switch is sealed but not certified, so the owners' order completes it. One member is down
 * from the decision on, and finds nobody left on Raft. */
static void a_forced_removal_completes_it(void **state)
{
    struct cluster *c = on_raft((struct cluster_options){.seed = 11, .n = 5});
    const unsigned liar = upgrade(c), late = (liar + 1) % 5;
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
    assert_true(have_switched(c, ~0u));
    world_heal(c->w);
    world_restart(c->w, late);
    world_restart(c->w, liar);
    finish(c, 0x1f, 2);
}

/* --- other groups of the same nodes ----------------------------------------------------------- */

static struct mk_id other_id(unsigned k)
{
    return mk_hash(MK_BYTES(&k, sizeof k));
}

static struct mk_group *open_other(struct cluster *c, unsigned i, unsigned k,
                                   struct mk_id stable_id)
{
    static const struct mk_acl_composition acl;
    const struct process *p = cluster_process(c, i);
    const struct mk_roster roster = {other_id(k), 1, .peers = c->roster.peers};
    const struct mk_group_options o = {.deployment = roster.deployment,
                                       .stable_id = stable_id,
                                       .roster = &roster,
                                       .trust = cluster_trust(c),
                                       .key = &c->keys[i],
                                       .machine = toy_new(),
                                       .acl = &acl,
                                       .switch_ms = p->group->options.switch_ms,
                                       .found = true};
    struct mk_group *g;

    assert_int_equal(mk_group_open(p->env, p->net, p->store, &g, &o, NULL), 0);
    return g;
}

static void a_node_leads_two_switches_at_a_time(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 12, .trust = MK_TRUST_MAJORITY});
    struct mk_group *v[3 * 24];
    uint64_t most = 0;

    (void)state;
    for (unsigned k = 0; k < MK_COUNT(v); k++) {
        v[k] = open_other(c, k % 3, k / 3, other_id(k / 3));
        v[k]->found.raft_id = k + 1; /* as an older host draws it */
        world_disk_speed(c->w, k % 3, 20000, 30000);
    }
    for (unsigned done = 0; done < MK_COUNT(v) / 3;) {
        unsigned busy = 0;

        assert_true(world_step(c->w) && world_time(c->w) < LATER_MS);
        done = 0;
        for (unsigned k = 0; k < MK_COUNT(v); k += 3) {
            busy += mk_order_has_ended(v[k]);
            done += mk_state_change(v[k]->st, 2) != NULL;
        }
        most = mk_max(most, busy);
    }
    assert_in_range(most, 2, 6);
    for (unsigned k = 0; k < MK_COUNT(v); k++)
        mk_group_close(v[k]);
    cluster_free(c);
}

/* Member 0 acts as if it had never left Raft: as a founder, or with a reserved seat. The last two
 * successors have a new stable id, as a rotated coalition's modules do. */
static void a_successor_does_not_fall_back_to_raft(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 13, .n = 4, .trust = MK_TRUST_MAJORITY});
    struct mk_group *hidden; /* from the liar's new groups, which would follow its ordering */

    (void)state;
    for (unsigned i = 0; i < 4; i++)
        mk_reserved_date_store(cluster_process(c, i)->env, cluster_process(c, i)->store);
    world_run(c->w, SOON_MS);
    hidden = cluster_group(c, 0);
    for (unsigned k = 0; k < 4; k++) {
        const bool reserved = k % 2 == 1;
        const struct mk_id next = other_id(k);
        struct mk_group *v[4];

        for (unsigned i = 0; i < 4; i++) {
            if (reserved)
                mk_reserved_allow(cluster_process(c, i)->env, cluster_process(c, i)->store, &next,
                                  world_wall_ms(c->w, i));
            v[i] = open_other(c, i, k, k < 2 ? c->stable_id : next);
        }
        mk_list_del(&hidden->hub.node);
        if (reserved)
            mk_found_take_reserved(v[0], 0, /* is_simplex= */ false);
        else
            v[0]->found.raft_id = 1;
        UNTIL(c, v[0]->drive.raft != NULL);
        mk_list_add_tail(&hidden->hub.joined->groups, &hidden->hub.node);
        world_run(c->w, SOON_MS);
        for (unsigned i = 1; i < 4; i++)
            assert_true(reserved ? v[i]->order.is_open &&
                                       mk_founding_is_tagged(&v[i]->found.founding, MK_SEAT_SIMPLEX)
                                 : !v[i]->found.known);
        for (unsigned i = 0; i < 4; i++)
            mk_group_close(v[i]);
    }
    cluster_free(c);
}

/* The liar holds its seat under the other ordering, and only member 1 sees that. */
static void a_liar_does_not_split_a_reserved_founding(void **state)
{
    (void)state;
    for (unsigned after_raft = 0; after_raft < 2; after_raft++) {
        struct cluster *c =
            cluster_new(&(struct cluster_options){.seed = 19, .n = 4, .trust = MK_TRUST_MAJORITY});
        const struct mk_id next = other_id(0);
        struct mk_group *v[4];

        cluster_group(c, 0)->found.raft_id = 1; /* so it is founded on Raft */
        for (unsigned i = 0; i < 4; i++)
            mk_reserved_date_store(cluster_process(c, i)->env, cluster_process(c, i)->store);
        world_run(c->w, 1000);
        world_cut(c->w, 0, 2);
        world_cut(c->w, 0, 3);
        for (unsigned i = 0; i < 4; i++) {
            mk_reserved_allow(cluster_process(c, i)->env, cluster_process(c, i)->store, &next,
                              world_wall_ms(c->w, i));
            v[i] = open_other(c, i, 0, after_raft ? c->stable_id : next);
        }
        mk_found_take_reserved(v[0], 0, /* is_simplex= */ after_raft);
        for (unsigned i = 1; i < 4; i++) {
            UNTIL(c, v[i]->found.known);
            assert_int_equal(v[i]->simplex == NULL, after_raft);
        }
        for (unsigned i = 0; i < 4; i++)
            mk_group_close(v[i]);
        cluster_free(c);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_waits_for_the_last_older_host_and_cannot_go_back),
        cmocka_unit_test(an_older_newcomer_is_refused_and_a_current_one_joins),
        cmocka_unit_test(taking_the_trust_is_the_switch_unless_a_host_is_older),
        cmocka_unit_test(power_fails_at_each_step_while_clients_write),
        cmocka_unit_test(power_fails_at_each_step_of_taking_the_trust),
        cmocka_unit_test(a_full_disk_only_delays_it),
        cmocka_unit_test(a_member_returns_from_before_it),
        cmocka_unit_test(a_member_that_missed_it_may_be_needed_to_end_it),
        cmocka_unit_test(a_leader_can_change_nothing_else_with_it),
        cmocka_unit_test(entries_after_it_are_void_also_in_a_replay),
        cmocka_unit_test(rafts_last_state_is_not_taken_with_a_block),
        cmocka_unit_test(a_false_switch_is_not_believed),
        cmocka_unit_test(a_member_that_was_stopped_follows_it),
        cmocka_unit_test(it_follows_a_forced_removal),
        cmocka_unit_test(a_blank_member_leaves_a_false_founding),
        cmocka_unit_test(a_forced_removal_completes_it),
        cmocka_unit_test(a_node_leads_two_switches_at_a_time),
        cmocka_unit_test(a_successor_does_not_fall_back_to_raft),
        cmocka_unit_test(a_retired_committee_stays_on_raft),
        cmocka_unit_test(a_disk_from_after_it_does_not_vote_at_once),
        cmocka_unit_test(a_restored_member_does_not_vote_at_once),
        cmocka_unit_test(an_outdated_seat_takes_no_vote_away),
        cmocka_unit_test(a_liar_does_not_split_a_reserved_founding),
        cmocka_unit_test(former_founders_cannot_forge_it),
        cmocka_unit_test(backups_apply_their_last_copy_after_listening),
        cmocka_unit_test(a_sealed_log_may_be_the_last_copy),
        cmocka_unit_test(what_may_be_the_last_copy_is_set_aside),
        cmocka_unit_test(an_unserved_offer_does_not_delay_it),
        cmocka_unit_test(former_founders_cannot_order_a_removal),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
