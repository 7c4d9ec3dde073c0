/* An erased text leaves every member's disk by itself, whatever crashes meanwhile, and reaches no
 * new member or reader. */
#include "collections/surface.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"
#include "group/upkeep/purge.h"
#include "group/transport/replica.h"
#include "readers.h"
#include "sim_disk.h"
#include "toy.h"

#include <mosaik/erasure.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define SECRET "hunter2-hunter2"
#define SEEDS 6u
#define MINUTE_MS 60000u
#define POSTING_SESSION 1000000u

/* --- the machine: the toy, with "post TEXT" and "erase INDEX" --------------------------------- */

static const struct mk_machine_ops *toy_ops;

static void put_latest(struct mk_apply *a, struct mk_bytes text)
{
    assert_int_equal(mk_map_insert(a, CLUSTER_MAP, MK_BYTES("\1x", 2), text, NULL), 0);
    mk_stream_append(a, CLUSTER_TICKS, text);
}

static int poster_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const struct mk_bytes rest = MK_BYTES(command.p + 5, mk_sub_sat(command.n, 5));
    struct mk_bytes item;

    if (command.n > 5 && memcmp(command.p, "post ", 5) == 0) {
        put_latest(a, rest);
        mk_answer(a, rest);
        return 0;
    }
    if (command.n != 7 || memcmp(command.p, "erase ", 6) != 0)
        return toy_ops->apply(m, a, command);
    if (!mk_can_erase(a))
        return mk_refuse(a, "too old");
    if (mk_stream_get(mk_apply_surfaces(a), CLUSTER_TICKS, rest.p[1] - '0', &item) == 0)
        mk_erase_answers(a, item);
    put_latest(a, MK_BYTES("erased", 6));
    mk_stream_erase(a, CLUSTER_TICKS, rest.p[1] - '0');
    mk_map_erase_history(a, CLUSTER_MAP);
    return 0;
}

static struct mk_machine *poster_new(void)
{
    static struct mk_machine_ops ops;
    struct mk_machine *m = toy_new();

    toy_ops = m->ops;
    ops = *m->ops;
    ops.apply = poster_apply;
    m->ops = &ops;
    return m;
}

/* --- looking ---------------------------------------------------------------------------------- */

static bool has_secret(struct mk_bytes b)
{
    return b.n > 0 && memmem(b.p, b.n, SECRET, strlen(SECRET)) != NULL;
}

/* Also in a file that only a crash would bring back. */
static bool disk_has_secret(struct cluster *c, unsigned i)
{
    const struct sim_disk *d = sim_node_get(c->w, i)->disk;
    const struct sim_names *names[] = {&d->now, &d->durable};

    for (size_t k = 0; k < MK_COUNT(names); k++)
        for (size_t at = 0; at < names[k]->n; at++)
            if (has_secret(mk_buf_bytes(&names[k]->a[at].inode->data)))
                return true;
    return false;
}

static bool surfaces_have_secret(const struct mk_surfaces *s)
{
    struct mk_commit commit;

    for (const struct mk_surface *x = s->v; x < s->v + s->n; x++)
        for (uint64_t i = 1; i <= x->index; i++)
            if (mk_surface_commit_at(x, i, &commit) == 0 && has_secret(commit.payload))
                return true;
    return false;
}

struct member {
    struct cluster *c;
    unsigned i;
};

static bool says_purged(void *arg)
{
    const struct member *m = arg;
    struct mk_purge_status st = {0};

    if (cluster_group(m->c, m->i) != NULL)
        mk_purge_status(cluster_group(m->c, m->i), &st);
    return st.entry != 0 && !st.pending;
}

static void assert_purged(struct cluster *c, unsigned i)
{
    assert_true(world_run_until(c->w, says_purged, &(struct member){c, i}, MINUTE_MS));
    assert_false(disk_has_secret(c, i));
    assert_false(surfaces_have_secret(mk_group_surfaces(cluster_group(c, i))));
}

static void command(struct cluster *c, const char *text)
{
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_command(c, (unsigned)cluster_leader(c), text, 5000), 0);
}

static int post_secret(struct cluster *c, unsigned member)
{
    return cluster_command_as(c, member, POSTING_SESSION, 1, "post " SECRET, 5000, NULL);
}

/* The secret is item 2 of 3, and in the log and a snapshot of every member of the roster. */
static struct cluster *cluster_with_secret(struct cluster_options o)
{
    struct cluster *c;

    o.machine = poster_new;
    c = cluster_new(&o);
    command(c, "post first");
    world_run(c->w, 2000);
    assert_int_equal(post_secret(c, 0), 0);
    command(c, "post third");
    for (unsigned i = 0; i < c->roster.peers.n; i++)
        mk_group_snapshot(cluster_group(c, i));
    world_run(c->w, 2000);
    for (unsigned i = 0; i < c->roster.peers.n; i++)
        assert_true(disk_has_secret(c, i));
    return c;
}

/* --- tests ------------------------------------------------------------------------------------ */

static void crash_while_purging(struct cluster *c, unsigned n)
{
    char key[16];

    for (unsigned round = 0; round < 4; round++) {
        const unsigned victim = (unsigned)world_chaos(c->w, n);

        (void)snprintf(key, sizeof key, "k%u", round);
        assert_true(cluster_until_ready(c, 10000));
        assert_int_equal(cluster_set(c, key, "1", 5000), 0);
        world_run(c->w, 1900 + world_chaos(c->w, 800));
        world_crash(c->w, victim);
        world_restart(c->w, victim);
    }
}

static void test_every_disk_is_purged(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        const bool majority = seed % 2 == 0;
        const unsigned n = majority ? 4 : 3, away = n - 1;
        struct cluster *c = cluster_with_secret((struct cluster_options){
            .seed = seed, .n = n, .trust = majority ? MK_TRUST_MAJORITY : MK_TRUST_ALL});

        world_crash(c->w, away);
        command(c, "erase 2");
        if (seed > 2)
            crash_while_purging(c, away);
        for (unsigned i = 0; i < away; i++)
            assert_purged(c, i);
        assert_true(disk_has_secret(c, away));
        world_restart(c->w, away);
        assert_purged(c, away);
        for (unsigned i = 0; i < n; i++) {
            world_crash(c->w, i);
            world_restart(c->w, i);
        }
        assert_true(cluster_until_ready(c, 10000));
        assert_true(cluster_until_equal(c, 10000));
        cluster_check_durable(c);
        for (unsigned i = 0; i < n; i++) {
            const struct mk_surfaces *s = mk_group_surfaces(cluster_group(c, i));
            struct mk_bytes item;

            assert_purged(c, i);
            assert_true(mk_stream_is_erased(s, CLUSTER_TICKS, 2));
            assert_int_equal(mk_stream_get(s, CLUSTER_TICKS, 1, &item), 0);
            assert_memory_equal(item.p, "first", 5);
        }
        cluster_free(c);
    }
}

/* A member that hears nothing keeps its copy of the input, in a queue and perhaps in a block. */
static void test_simplex_never_logs_a_queued_copy_again(void **state)
{
    (void)state;
    world_use_simplex(true);
    for (unsigned writes = 0; writes < 4; writes++) { /* they decide who leads */
        const unsigned deaf = 0;
        struct cluster *c = cluster_with_secret(
            (struct cluster_options){.seed = 20, .n = 4, .trust = MK_TRUST_MAJORITY});

        assert_true(cluster_write_many(c, writes));
        for (unsigned i = 1; i < c->n; i++)
            world_cut(c->w, i, deaf);
        assert_int_equal(post_secret(c, deaf), MK_ETIMEDOUT);
        assert_int_equal(cluster_command(c, 1, "erase 2", MINUTE_MS), 0);
        world_run(c->w, MINUTE_MS);
        world_disk_speed(c->w, deaf, 100000, 100001); /* it leads before it has the snapshot */
        world_heal(c->w);
        for (unsigned i = 0; i < 300 && cluster_group(c, deaf)->snap_install.n_done == 0; i++) {
            assert_int_equal(cluster_command(c, 1, "set k v", MINUTE_MS), 0);
            world_run(c->w, 40);
        }
        assert_purged(c, deaf);
        assert_true(cluster_write_many(c, c->n));
        for (unsigned i = 0; i < c->n; i++)
            assert_purged(c, i);
        cluster_free(c);
    }
    world_use_simplex(false);
}

/* The leader's block reaches one other member. Both store it, and the leader crashes. A later
 * block then has the same text. */
static void skip_a_block_with_secret(struct cluster *c)
{
    const struct mk_simplex_status before = mk_sx_status(cluster_group(c, 0)->simplex);
    const unsigned leader = before.leader, voter = (leader + 2) % c->n;
    const struct mk_sx *x = cluster_group(c, voter)->simplex;
    struct mk_sx_header header;

    world_partition(c->w, 1u << leader | 1u << voter);
    assert_int_equal(cluster_command_as(c, leader, POSTING_SESSION, 1, "post " SECRET, 1000, NULL),
                     MK_ETIMEDOUT);
    assert_true(disk_has_secret(c, leader) && disk_has_secret(c, voter));
    assert_false(surfaces_have_secret(mk_group_surfaces(x->g)));
    world_crash(c->w, leader);
    for (unsigned i = 1; i < c->n; i++)
        world_break(c->w, leader, (leader + i) % c->n);
    /* A break may go unnoticed, and the leader's queue there holds a second post. */
    mk_member_drop(mk_member_of_peer(x->g, &c->peers[leader]), MK_CLOSE_SHUTDOWN, "");
    world_heal(c->w);
    assert_int_equal(post_secret(c, voter), 0);
    assert_true(x->current->tip.view > before.view);
    assert_int_equal(mk_sx_log_find(x, &header, x->current->roster.epoch, before.view), 0);
}

/* That leader returns before the erasure, right after it, or when the others have cut their logs.
 */
static void test_a_skipped_block_is_purged(void **state)
{
    (void)state;
    world_use_simplex(true);
    for (unsigned returns = 0; returns < 3; returns++) {
        struct cluster *c = cluster_new(&(struct cluster_options){
            .seed = 30 + returns, .n = 4, .trust = MK_TRUST_MAJORITY, .machine = poster_new});
        unsigned leader;

        command(c, "post first");
        world_run(c->w, 2000);
        leader = mk_sx_status(cluster_group(c, 0)->simplex).leader;
        skip_a_block_with_secret(c);
        if (returns == 0)
            world_restart(c->w, leader);
        world_run(c->w, 5000);
        assert_int_equal(
            mk_surface_index(mk_group_surfaces(cluster_group(c, leader ^ 1)), CLUSTER_TICKS), 2);
        command(c, "erase 2");
        world_run(c->w, returns == 2 ? MINUTE_MS : 0);
        if (returns > 0)
            world_restart(c->w, leader);
        for (unsigned round = 0; round < 2; round++) {
            for (unsigned i = 0; i < c->n; i++)
                assert_purged(c, i);
            assert_true(cluster_write_many(c, c->n));
        }
        cluster_free(c);
    }
    world_use_simplex(false);
}

static void test_a_retry_is_not_applied_again(void **state)
{
    struct cluster *c = cluster_with_secret((struct cluster_options){.seed = 7});

    (void)state;
    assert_int_equal(post_secret(c, 0), 0);
    command(c, "erase 2");
    assert_true(cluster_until_equal(c, 10000));
    assert_int_equal(post_secret(c, 0), MK_EUNKNOWN);
    assert_int_equal(mk_surface_index(mk_group_surfaces(cluster_group(c, 0)), CLUSTER_TICKS), 4);
    assert_purged(c, 0);
    cluster_free(c);
}

static void test_a_new_member_never_has_it(void **state)
{
    struct cluster *c = cluster_with_secret((struct cluster_options){.seed = 8, .spares = 1});

    (void)state;
    command(c, "erase 2");
    for (unsigned i = 0; i < 3; i++)
        assert_purged(c, i);
    assert_int_equal(cluster_propose(c, 0xf), 0);
    world_run(c->w, 100);
    assert_true(cluster_until_settled(c, 10000));
    assert_true(mk_stream_is_erased(mk_group_surfaces(cluster_group(c, 3)), CLUSTER_TICKS, 2));
    assert_false(disk_has_secret(c, 3));
    cluster_free(c);
}

static void test_a_burst_costs_few_snapshots(void **state)
{
    struct cluster *c = cluster_with_secret((struct cluster_options){.seed = 9});
    struct mk_group_snap_stats stats;

    (void)state;
    for (unsigned i = 0; i < 40; i++) {
        command(c, i < 39 ? "erase 1" : "erase 2");
        world_run(c->w, 250);
    }
    assert_purged(c, 0);
    mk_group_snap_stats(cluster_group(c, 0), &stats);
    assert_in_range(stats.taken, 2, 3);
    cluster_free(c);
}

static void test_a_replica_drops_it(void **state)
{
    static const struct mk_acl_composition open_acl;
    struct cluster *c = cluster_with_secret((struct cluster_options){.seed = 10});
    struct reader *own = reader_new(c, 40), *far;
    const struct mk_replica_options o = {&own->component, cluster_surfaces, 2, own->memory,
                                         &open_acl};
    struct mk_replica *replica;

    (void)state;
    assert_int_equal(mk_net_listen(own->net, "n40:7000", NULL), 0);
    assert_int_equal(mk_replica_open(own->env, own->net, &replica, &o), 0);
    world_run(c->w, 2000);
    command(c, "set k " SECRET);
    command(c, "remove k");
    world_run(c->w, 1000);
    assert_true(surfaces_have_secret(mk_replica_surfaces(replica)));
    command(c, "erase 2");
    world_run(c->w, 1000);
    assert_false(surfaces_have_secret(mk_replica_surfaces(replica)));
    far = reader_through(c, READER_NODE, &own->key.peer, "n40:7000");
    far->ticks = reader_follow(far, CLUSTER_TICKS);
    world_run(c->w, 2000);
    assert_int_equal(far->ticks_seen, 4);
    assert_int_equal(far->gaps, 0);
    reader_free(far);
    mk_replica_close(replica);
    reader_free(own);
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_disk_is_purged),
        cmocka_unit_test(test_a_retry_is_not_applied_again),
        cmocka_unit_test(test_a_new_member_never_has_it),
        cmocka_unit_test(test_a_burst_costs_few_snapshots),
        cmocka_unit_test(test_a_replica_drops_it),
        cmocka_unit_test(test_simplex_never_logs_a_queued_copy_again),
        cmocka_unit_test(test_a_skipped_block_is_purged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
