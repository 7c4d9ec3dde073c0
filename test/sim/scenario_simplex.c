/* Committees whose log is ordered by Simplex: src/group/simplex. */
#include "cluster.h"
#include "crypto/verified.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"
#include "simplex/simplex_int.h"
#include "state/image.h"
#include "state/write_check.h"
#include "state/writes.h"
#include "toy.h"

#include <internal/fork.h>
#include <mosaik/replay.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define SOON_MS 10000u
#define LATER_MS 60000u

static struct cluster *founded(struct cluster_options o)
{
    struct cluster *c;

    o.n = o.n != 0 ? o.n : 4;
    o.trust = MK_TRUST_MAJORITY;
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, SOON_MS));
    assert_non_null(cluster_group(c, 0)->simplex);
    assert_true(cluster_write_many(c, o.clients > 0 ? 0 : 5)); /* clients use the same keys */
    assert_true(cluster_until_equal(c, SOON_MS));
    return c;
}

static void finish(struct cluster *c)
{
    assert_int_equal(cluster_set(c, "last", "write", LATER_MS), 0);
    assert_true(cluster_until_equal(c, LATER_MS));
    assert_true(cluster_until_certified(c, LATER_MS));
    cluster_check_durable(c);
    cluster_free(c);
}

static struct mk_sx *driver(struct cluster *c, unsigned i)
{
    return cluster_group(c, i)->simplex;
}

/* Member `other` as member i knows it. */
static struct mk_member *slot(struct cluster *c, unsigned i, unsigned other)
{
    return mk_member_of_peer(cluster_group(c, i), &c->peers[other]);
}

static void tell(struct cluster *c, unsigned from, unsigned to, struct mk_sx_message msg)
{
    assert_true(mk_sx_send(slot(c, from, to), &msg));
}

/* --- crashes ---------------------------------------------------------------------------------- */

static void any_one_member_may_be_down(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 5; n++) {
        struct cluster *c = founded((struct cluster_options){.seed = n, .n = n});

        for (unsigned i = 0; i < n; i++) {
            world_crash(c->w, i);
            assert_true(cluster_write_many(c, 2 * n));
            world_restart(c->w, i);
            assert_true(cluster_until_equal(c, LATER_MS));
        }
        finish(c);
    }
}

static void power_fails_on_all_at_each_step_of_a_write(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 120; steps += 3) {
        struct cluster *c =
            founded((struct cluster_options){.seed = steps, .snapshot_entries = 24});

        assert_int_equal(cluster_set(c, "before", "kept", SOON_MS), 0);
        assert_int_equal(cluster_command(c, 1, "set during open", 0), MK_ETIMEDOUT);
        for (unsigned i = 0; i < steps; i++)
            world_step(c->w);
        for (unsigned i = 0; i < c->n; i++)
            world_crash(c->w, i);
        for (unsigned i = 0; i < c->n; i++)
            world_restart(c->w, i);
        assert_true(cluster_write_many(c, 4));
        for (unsigned i = 0; i < c->n; i++)
            assert_int_equal(mk_sx_status(driver(c, i)).convicted, 0);
        finish(c);
    }
}

static void a_restarted_member_remembers_its_vote_to_skip(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 12});
    struct mk_simplex_status before;
    unsigned i;

    (void)state;
    world_run(c->w, SOON_MS);
    before = mk_sx_status(driver(c, 0));
    i = (before.leader + 1) % c->n;
    world_isolate(c->w, i);
    assert_int_equal(cluster_command(c, i, "set alone 1", 2000), MK_ETIMEDOUT);
    for (unsigned rewrites = 0; rewrites < 2; rewrites++) {
        const struct mk_simplex_view *v;

        world_crash(c->w, i);
        world_restart(c->w, i);
        world_run(c->w, 50);
        v = mk_simplex_view_find(driver(c, i)->current->core, before.view);
        assert_true(v != NULL && mk_simplex_has_voted(v, mk_simplex_kind_Skip));
        MK_ORDER_NOTIFY(cluster_group(c, i), MK_ORDER_LOG_PINNED);
        world_run(c->w, 50);
    }
    world_heal(c->w);
    finish(c);
}

static void no_vote_leaves_before_it_is_durable(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 13});
    uint64_t view;

    (void)state;
    world_run(c->w, SOON_MS);
    view = mk_sx_status(driver(c, 0)).view;
    for (unsigned i = 2; i < c->n; i++)
        world_disk_speed(c->w, i, 3000000, 3000001);
    assert_int_equal(cluster_command(c, 0, "set slow 1", 2500), MK_ETIMEDOUT);
    assert_int_equal(mk_sx_status(driver(c, 0)).view, view);
    finish(c);
}

static void a_member_that_missed_the_last_block_catches_up_and_all_rest(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 1});
    uint64_t view;

    (void)state;
    world_isolate(c->w, 3);
    for (unsigned i = 0; i < 3; i++)
        world_break(c->w, i, 3);
    assert_int_equal(cluster_set(c, "missed", "1", SOON_MS), 0);
    world_run(c->w, SOON_MS);
    world_heal(c->w);
    assert_true(cluster_until_equal(c, LATER_MS));
    world_run(c->w, SOON_MS);
    view = mk_sx_status(driver(c, 0)).view;
    world_run(c->w, LATER_MS);
    for (unsigned i = 0; i < c->n; i++) {
        assert_int_equal(mk_sx_status(driver(c, i)).view, view);
        assert_true(mk_order_is(cluster_group(c, i), MK_ORDER_IDLE));
        assert_false(driver(c, i)->reads.is_asking);
    }
    finish(c);
}

static void a_lost_disk_votes_only_after_its_seat(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 2});

    (void)state;
    world_kill(c->w, 2);
    world_kill(c->w, 3);
    cluster_lose_disk(c, 3);
    assert_int_equal(cluster_command(c, 0, "set too few", SOON_MS), MK_ETIMEDOUT);
    assert_string_equal(cluster_value(c, 3, "k4"), "4");
    assert_false(mk_sx_status(driver(c, 3)).voting);
    world_restart(c->w, 2);
    assert_true(cluster_until_state(c, 3, MK_GROUP_FOLLOWING, LATER_MS));
    world_kill(c->w, 1);
    assert_true(cluster_write_many(c, 5));
    world_restart(c->w, 1);
    finish(c);
}

/* --- queues and blocks ------------------------------------------------------------------------ */

static void the_largest_commands_pass_slow_links(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 14});
    static char command[MK_COMMAND_MAX] = "fill ";

    (void)state;
    memset(command + 5, 'x', sizeof command - 6);
    world_link(c->w, WORLD_ALL, WORLD_ALL, (struct world_link){20000, 25000, 0, 250000});
    for (unsigned i = 0; i < 8; i++) /* more than its queue takes */
        assert_int_equal(cluster_command(c, 1, command, 0), MK_ETIMEDOUT);
    assert_int_equal(cluster_command(c, 1, command, LATER_MS), 0);
    finish(c);
}

static void a_flood_fills_only_its_senders_queue(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 3});
    static uint8_t junk[100000] = {mk_logged_Write};
    uint64_t view;

    (void)state;
    for (unsigned to = 0; to < 3; to++) {
        const struct mk_sx_queue *q = &driver(c, to)->peers[3].queue;

        for (junk[2] = 0; junk[2] < 100; junk[2]++)
            mk_sx_queue_received(slot(c, to, 3), &(struct mk_sx_input){0, {junk, sizeof junk}});
        assert_in_range(q->bytes, MK_SX_QUEUE_BYTES, MK_SX_QUEUE_BYTES + sizeof junk);
    }
    view = mk_sx_status(driver(c, 0)).view;
    assert_int_equal(cluster_set(c, "honest", "1", SOON_MS), 0);
    assert_in_range(mk_sx_status(driver(c, 0)).view, view, view + c->n + 1);
    assert_true(driver(c, 0)->peers[3].queue.n > 0);
    finish(c);
}

/* Each input is only its tag. */
static bool is_valid_payload(const uint8_t *tags, size_t n, size_t cut)
{
    struct mk_buf payload = {0};
    bool is_valid;

    for (size_t i = 0; i < n; i++)
        mk_sx_payload_put(&payload, MK_BYTES(&tags[i], 1));
    is_valid = mk_sx_payload_is_valid(MK_BYTES(payload.p, payload.n - cut));
    mk_buf_done(&payload);
    return is_valid;
}

static void a_payload_that_breaks_a_rule_is_invalid(void **state)
{
    const uint8_t sorted[] = {mk_logged_Write, mk_logged_Statement, mk_logged_Changed};
    uint8_t many[MK_SX_WEIGHT_MAX + 1];

    (void)state;
    memset(many, mk_logged_Advance, sizeof many);
    assert_true(is_valid_payload(sorted, 3, 0));
    assert_true(is_valid_payload(many, sizeof many - 1, 0));
    assert_false(is_valid_payload(many, sizeof many, 0));
    assert_false(is_valid_payload(sorted, 3, 1));
    assert_false(is_valid_payload((uint8_t[]){mk_logged_Changed, mk_logged_Statement}, 2, 0));
    assert_false(is_valid_payload((uint8_t[]){mk_logged_Reconfigure, mk_logged_Write}, 2, 0));
    assert_false(is_valid_payload((uint8_t[]){mk_logged_Genesis}, 1, 0));
    assert_false(is_valid_payload((uint8_t[]){MK_SX_ANCHOR_TAG}, 1, 0));
}

/* --- snapshots -------------------------------------------------------------------------------- */

/* Member 3 is down, and the others no longer have the blocks that it lacks. */
static struct cluster *left_behind(uint64_t seed)
{
    struct cluster *c = founded((struct cluster_options){.seed = seed, .snapshot_entries = 40});

    world_kill(c->w, 3);
    assert_true(cluster_write_many(c, 80));
    world_run(c->w, SOON_MS);
    return c;
}

static void a_member_far_behind_installs_a_snapshot_and_votes(void **state)
{
    struct cluster *c = left_behind(4);

    (void)state;
    world_kill(c->w, 2);
    world_restart(c->w, 3);
    assert_int_equal(cluster_set(c, "needs", "3", LATER_MS), 0);
    world_restart(c->w, 2);
    assert_true(cluster_until_equal(c, LATER_MS));
    assert_true(cluster_until_certified(c, LATER_MS)); /* so the snapshot is durable */
    assert_true(cluster_group(c, 3)->snap_install.n_done > 0);
    world_crash(c->w, 3);
    world_restart(c->w, 3);
    finish(c);
}

static bool has_refused_the_block(void *c)
{
    return strstr(cluster_group(c, 3)->notices.doubt, "a false block") != NULL;
}

static void a_true_snapshot_with_a_false_block_or_tail_is_refused(void **state)
{
    (void)state;
    for (unsigned lie = 0; lie < 2; lie++) {
        struct cluster *c = left_behind(5);
        struct mk_sx_snapshot s;
        struct mk_buf pc = {0};

        assert_true(mk_sx_snapshot_stored(driver(c, 2), &s));
        if (lie == 0)
            s.block.view--;
        else
            s.tail = MK_BYTES("\0\0\0\0", 4);
        mk_encode(&pc, &mk_sx_snapshot_type, &s);
        assert_int_equal(mk_store_set_snapshot(cluster_group(c, 2)->disk, NULL, s.index,
                                               mk_buf_bytes(&pc), s.index + 1, false),
                         0);
        mk_buf_done(&pc);
        world_partition(c->w, 0x3);
        world_restart(c->w, 3);
        assert_true(world_run_until(c->w, has_refused_the_block, c, LATER_MS));
        assert_int_equal(cluster_group(c, 3)->snap_install.n_done, 0);
        world_heal(c->w);
        finish(c);
    }
}

static bool is_giving(void *c)
{
    return slot(c, 1, 3)->giving != NULL;
}

/* Member 0 greets with the seat of member 1, and offers nothing. */
static void a_false_seat_does_not_divert_a_transfer(void **state)
{
    struct cluster *c = left_behind(11);
    struct mk_group *liar = cluster_group(c, 0);
    const uint64_t index = driver(c, 0)->log.snapshot;

    (void)state;
    world_kill(c->w, 2);
    liar->found.raft_id = cluster_group(c, 1)->found.raft_id;
    assert_int_equal(
        mk_store_set_snapshot(liar->disk, NULL, index, MK_BYTES("", 1), index + 1, false), 0);
    world_restart(c->w, 3);
    assert_true(world_run_until(c->w, is_giving, c, LATER_MS));
    cluster_free(c);
}

static void a_huge_snapshot_needs_a_second_members_word(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 6});
    const struct mk_sx_message huge = {mk_sx_message_Snapshot, .u.snapshot.size = UINT64_C(1)
                                                                                  << 36};

    (void)state;
    for (unsigned from = 1; from <= 2; from++) {
        tell(c, from, 0, huge);
        world_run(c->w, 100);
        assert_int_equal(mk_sx_transfer_allows(driver(c, 0), slot(c, 0, 1), huge.u.snapshot.size),
                         from == 2);
    }
    finish(c);
}

/* --- reads ------------------------------------------------------------------------------------ */

static void reads_are_linearizable_beside_a_member_that_is_cut_off(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 7, .clients = 4});

    (void)state;
    cluster_workload(c, 3, 20);
    for (unsigned i = 0; i < c->n; i++) {
        const uint64_t side = 1u << i | 1u << c->n;

        world_run(c->w, 2000);
        world_partition(c->w, side);
        cluster_snatch(c, side);
        world_run(c->w, 2000);
        cluster_snatch(c, 0);
        world_heal(c->w);
    }
    cluster_workload_stop(c);
    world_run(c->w, SOON_MS);
    assert_true(cluster_operations(c) > 100);
    cluster_check_history(c);
    finish(c);
}

/* --- rosters ---------------------------------------------------------------------------------- */

struct epoch_wait {
    struct cluster *c;
    unsigned i;
    uint64_t epoch;
};

static bool orders_epoch(void *arg)
{
    const struct epoch_wait *w = arg;
    const struct mk_sx_instance *in = driver(w->c, w->i)->current;

    return in != NULL && in->roster.epoch == w->epoch;
}

static void until_epoch(struct cluster *c, unsigned i, uint64_t epoch)
{
    assert_true(world_run_until(c->w, orders_epoch, &(struct epoch_wait){c, i, epoch}, LATER_MS));
}

static void the_whole_roster_is_replaced_while_clients_write(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 8, .spares = 4, .clients = 2});
    const unsigned rosters[] = {0x1e, 0x3e, 0x1c, 0xe0};

    (void)state;
    cluster_workload(c, 3, 50);
    for (unsigned i = 0; i < MK_COUNT(rosters); i++) {
        assert_int_equal(cluster_propose(c, rosters[i]), 0);
        until_epoch(c, (unsigned)__builtin_ctz(rosters[i]), 2 + i);
        world_run(c->w, 3000);
        assert_int_equal(cluster_set(c, "after", "change", SOON_MS), 0);
    }
    cluster_workload_stop(c);
    world_run(c->w, SOON_MS);
    cluster_check_history(c);
    finish(c);
}

static bool has_a_draft(void *c)
{
    return mk_state_draft(cluster_group(c, 0)->st) != NULL;
}

/* Member 3 never returns, so the old roster has no vote to spare. */
static void power_fails_on_all_at_each_step_of_a_change(void **state)
{
    (void)state;
    for (unsigned steps = 0; steps < 400; steps += 9) {
        struct cluster *c = founded((struct cluster_options){.seed = steps, .spares = 1});

        world_kill(c->w, 3);
        assert_int_equal(cluster_propose(c, 0x17), 0);
        assert_true(world_run_until(c->w, has_a_draft, c, LATER_MS));
        for (unsigned i = 0; i < steps; i++)
            world_step(c->w);
        for (unsigned i = 0; i < c->n; i++) {
            if (i == 3)
                continue;
            world_crash(c->w, i);
            world_restart(c->w, i);
        }
        until_epoch(c, 4, 2);
        finish(c);
    }
}

static void a_changed_without_its_quorums_ends_nothing(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 9});
    struct mk_logged e = {mk_logged_Changed};

    (void)state;
    e.u.changed.roster =
        (struct mk_roster){c->deployment, 2, mk_roster_id(&c->roster), {c->peers, 3}};
    assert_int_equal(mk_order_submit(cluster_group(c, 3), &e, NULL), 0);
    assert_true(cluster_write_many(c, 8));
    assert_int_equal(driver(c, 3)->peers[3].queue.n, 0);
    assert_int_equal(driver(c, 0)->current->roster.epoch, 1);
    finish(c);
}

/* --- stored logs ------------------------------------------------------------------------------ */

/* The only case in which `restore` keeps a log. The lost views must not be decided again. */
static void a_lone_backup_among_empty_disks_finalizes_nothing(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 16});
    uint64_t last;

    (void)state;
    world_run(c->w, SOON_MS);
    last = mk_sx_last(driver(c, 0));
    world_disk_copy(c->w, c->n, 0, NULL);
    assert_true(cluster_write_many(c, 9));
    for (unsigned i = 0; i < c->n; i++)
        world_crash(c->w, i);
    cluster_restore(c, 0, c->n, ~0u, true);
    for (unsigned i = 1; i < c->n; i++)
        cluster_lose_disk(c, i);
    assert_int_equal(cluster_command(c, 0, "set k other", LATER_MS), MK_ETIMEDOUT);
    for (unsigned i = 0; i < c->n; i++)
        assert_int_equal(mk_sx_last(driver(c, i)), last);
    cluster_free(c);
}

static void all_members_return_from_backups(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 15, .snapshot_entries = 40});

    (void)state;
    for (unsigned i = 0; i < c->n; i++) { /* each of another time */
        assert_true(cluster_write_many(c, 9));
        world_run(c->w, 100);
        world_disk_copy(c->w, c->n + i, i, NULL);
    }
    for (unsigned i = 0; i < c->n; i++)
        world_crash(c->w, i);
    for (unsigned i = 0; i < c->n; i++)
        cluster_restore(c, i, c->n + i, ~0u, true);
    finish(c);
}

static struct world *forking;

/* A fork turns its own loop. NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl*): the linker's name
 */
void __wrap_mk_loop_turn(struct mk_env *e, uint32_t ms);
void __wrap_mk_loop_turn(struct mk_env *e, uint32_t ms)
{
    (void)e, (void)ms;
    assert_true(world_step(forking));
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl*) */

/* A fork has one member and the default trust, so Raft orders it. */
static void assert_forks(struct cluster *c, struct mk_replay *r)
{
    const struct mk_id id = mk_id_of_text(MK_STR("a fork"));
    const struct mk_roster alone = {id, 1, .peers = {c->peers, 1}};
    const struct mk_replay_options o = {
        .stable_id = id, .deployment = id, .roster = &alone, .machine = toy_new()};
    const uint64_t commits = mk_replay_content(r)->v[CLUSTER_MAP].index;
    struct mk_env *e = world_node(c->w, c->n);
    struct mk_replay *forked;

    forking = c->w;
    assert_int_equal(mk_replay_fork(r, e, &(struct mk_fork_options){id, {id, alone}}, NULL), 0);
    assert_int_equal(mk_replay_open(e, &forked, &o, NULL), 0);
    assert_int_equal(mk_replay_content(forked)->v[CLUSTER_MAP].index, commits);
    mk_replay_close(forked);
}

static void a_stored_log_replays_and_forks(void **state)
{
    struct cluster *c = left_behind(10);
    const struct mk_replay_options o = {.stable_id = c->stable_id,
                                        .deployment = c->deployment,
                                        .roster = &c->roster,
                                        .trust = cluster_trust(c),
                                        .machine = toy_new()};
    const struct mk_id hash = mk_image_hash(cluster_group(c, 0)->st, &(uint64_t){0});
    struct mk_id replayed;
    struct mk_replay *r;
    uint64_t index;

    (void)state;
    assert_int_equal(mk_replay_open(cluster_process(c, 0)->env, &r, &o, NULL), 0);
    mk_replay_position(r, &index, &replayed);
    assert_in_range(mk_replay_snapshot(r), 1, index - 1);
    assert_int_equal(index, mk_sx_last(driver(c, 0)));
    assert_memory_equal(&replayed, &hash, sizeof hash);
    assert_forks(c, r);
    mk_replay_close(r);
    cluster_free(c);
}

/* What all four owners sign to get the members from `first` to `last`. */
static struct mk_proposal signed_by_all(struct cluster *c, struct mk_peer_signature v[4],
                                        unsigned first, unsigned last)
{
    const struct mk_proposal p = {
        {c->deployment, 2, mk_roster_id(&c->roster), {c->peers + first, last - first + 1}}, {v, 4}};
    struct mk_buf m = {0};

    mk_proposal_message(&m, &p.roster);
    for (unsigned i = 0; i < 4; i++) {
        v[i].peer = c->peers[i];
        mk_sign(&c->keys[i], mk_buf_bytes(&m), &v[i].signature);
    }
    mk_buf_done(&m);
    return p;
}

/* The owners once asked for member 5, which has gone, and cancelled that. Member 0 is the hub. */
static void replayed_requests_do_not_keep_a_liar_on_the_roster(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 1, .spares = 2});
    struct mk_peer_signature v[3][4];
    const struct mk_proposal old[] = {signed_by_all(c, v[0], 0, 5), signed_by_all(c, v[1], 0, 3)};
    const struct mk_proposal wanted = signed_by_all(c, v[2], 1, 4);

    (void)state;
    world_kill(c->w, 5);
    world_run(c->w, LATER_MS);
    for (unsigned step = 0; mk_group_roster(cluster_group(c, 1))->epoch == 1; step++) {
        assert_true(step < 100);
        if (step == 4)
            assert_int_equal(mk_group_propose(cluster_group(c, 1), &wanted, NULL), 0);
        for (unsigned i = 1; i < 4; i++) { /* as a member, and as a client */
            tell(c, 0, i,
                 (struct mk_sx_message){mk_sx_message_Prepare, .u.prepare = old[step % 2]});
            (void)mk_group_propose(cluster_group(c, i), &old[step % 2], NULL);
        }
        world_run(c->w, 50);
        mk_sx_change_close(driver(c, 0));
    }
    assert_true(mk_rosters_are_equal(mk_group_roster(cluster_group(c, 1)), &wanted.roster));
    cluster_free(c);
}

/* --- costs ------------------------------------------------------------------------------------ */

static uint64_t syncs_of_all(struct cluster *c)
{
    struct mk_store_stats stats;
    uint64_t n = 0;

    for (unsigned i = 0; i < c->n; i++) {
        mk_store_stats(cluster_process(c, i)->store, &stats);
        n += stats.frames;
    }
    return n;
}

static void a_lone_write_takes_four_syncs(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 30});
    const uint64_t writes = 20;
    uint64_t before;

    (void)state;
    world_run(c->w, SOON_MS);
    before = syncs_of_all(c);
    for (unsigned i = 0; i < writes; i++) {
        assert_int_equal(cluster_command(c, 0, "add k", SOON_MS), 0);
        world_run(c->w, 50);
    }
    assert_in_range(syncs_of_all(c) - before, writes * c->n, 4 * (writes + 1) * c->n);
    finish(c);
}

static void nearby_members_make_few_blocks_under_load(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 31});
    uint64_t view;

    (void)state;
    world_link(c->w, WORLD_ALL, WORLD_ALL, (struct world_link){500, 600});
    world_run(c->w, SOON_MS);
    view = mk_sx_status(driver(c, 0)).view;
    for (unsigned ms = 0; ms < 200; ms++) {
        for (unsigned i = 0; i < c->n; i++)
            assert_int_equal(cluster_command(c, i, "add k", 0), MK_ETIMEDOUT);
        world_run(c->w, 1);
    }
    assert_in_range(mk_sx_status(driver(c, 0)).view - view, 4, 60);
    finish(c);
}

static void clock_readings_do_not_pile_up(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 33});

    (void)state;
    world_run(c->w, SOON_MS);
    world_isolate(c->w, 0);
    for (unsigned i = 0; i < 3; i++) {
        mk_time_want(cluster_group(c, 0));
        world_run(c->w, 1100);
    }
    assert_int_equal(driver(c, 0)->peers[cluster_group(c, 0)->members.self].queue.n, 1);
    world_heal(c->w);
    finish(c);
}

static void idle_members_notice_a_silent_link_without_polling(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 32});

    (void)state;
    world_run(c->w, SOON_MS);
    assert_int_equal(cluster_leader(c), 0);
    world_isolate(c->w, 0);
    world_run(c->w, 6000);
    assert_int_equal(cluster_leader(c), 1);
    assert_false(driver(c, 0)->was_available);
    for (unsigned i = 0; i < c->n; i++)
        assert_int_equal(driver(c, i)->deadline, UINT64_MAX);
    world_heal(c->w);
    world_run(c->w, SOON_MS);
    assert_true(driver(c, 0)->was_available);
    finish(c);
}

static void a_write_is_verified_before_it_is_ordered(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 33});
    const struct mk_id *deployment = &cluster_group(c, 0)->deployment;

    (void)state;
    for (unsigned forged = 0; forged < 2; forged++) {
        struct mk_write_command command = {.session = 1, .command = MK_BYTES("set a b", 7)};
        struct mk_logged e = {mk_logged_Write, .u.write = {.commands = {&command, 1}}};
        struct mk_write_check check;
        struct mk_buf pc = {0};
        struct mk_id name;
        bool is_good;

        mk_write_sign(&e.u.write, &c->keys[1], deployment);
        command.number += forged;
        check = mk_write_check_of(&e.u.write, deployment);
        name = mk_verified_name(&check.sender, MK_BYTES(check.message, sizeof check.message),
                                &check.signature);
        assert_false(mk_verified_find(&name, &is_good));
        mk_encode(&pc, &mk_logged_type, &e);
        mk_sx_queue_received(slot(c, 0, 1), &(struct mk_sx_input){0, mk_buf_bytes(&pc)});
        assert_true(mk_verified_find(&name, &is_good));
        assert_int_equal(is_good, !forged);
        mk_buf_done(&pc);
    }
    finish(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replayed_requests_do_not_keep_a_liar_on_the_roster),
        cmocka_unit_test(any_one_member_may_be_down),
        cmocka_unit_test(power_fails_on_all_at_each_step_of_a_write),
        cmocka_unit_test(a_restarted_member_remembers_its_vote_to_skip),
        cmocka_unit_test(no_vote_leaves_before_it_is_durable),
        cmocka_unit_test(a_member_that_missed_the_last_block_catches_up_and_all_rest),
        cmocka_unit_test(a_lone_write_takes_four_syncs),
        cmocka_unit_test(nearby_members_make_few_blocks_under_load),
        cmocka_unit_test(clock_readings_do_not_pile_up),
        cmocka_unit_test(idle_members_notice_a_silent_link_without_polling),
        cmocka_unit_test(a_lost_disk_votes_only_after_its_seat),
        cmocka_unit_test(the_largest_commands_pass_slow_links),
        cmocka_unit_test(a_flood_fills_only_its_senders_queue),
        cmocka_unit_test(a_write_is_verified_before_it_is_ordered),
        cmocka_unit_test(a_payload_that_breaks_a_rule_is_invalid),
        cmocka_unit_test(a_member_far_behind_installs_a_snapshot_and_votes),
        cmocka_unit_test(a_true_snapshot_with_a_false_block_or_tail_is_refused),
        cmocka_unit_test(a_false_seat_does_not_divert_a_transfer),
        cmocka_unit_test(a_huge_snapshot_needs_a_second_members_word),
        cmocka_unit_test(reads_are_linearizable_beside_a_member_that_is_cut_off),
        cmocka_unit_test(the_whole_roster_is_replaced_while_clients_write),
        cmocka_unit_test(power_fails_on_all_at_each_step_of_a_change),
        cmocka_unit_test(a_changed_without_its_quorums_ends_nothing),
        cmocka_unit_test(a_lone_backup_among_empty_disks_finalizes_nothing),
        cmocka_unit_test(all_members_return_from_backups),
        cmocka_unit_test(a_stored_log_replays_and_forks),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
