/* Slow, censoring and flooding leaders (docs/explanation/leaders.md). The faulty leader is the real
 * member, with mk_pending_take() wrapped by the linker. */
#include "consensus/wire.h"
#include "group/core/core.h"
#include "group/raft/raft_int.h"
#include "group/raft/frozen/intake.h"
#include "group/raft/leader_checks.h"
#include "group/signed.h"
#include "readers.h"
#include "raft_only.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define SEEDS 6u /* both trust settings with three, four and five members */
#define MIB (UINT64_C(1) << 20)

static struct {
    unsigned members; /* bits */
    struct mk_peer victim;
    bool throttles; /* every leader proposes one command at a time */
} faults;

unsigned real_take(struct mk_group *g, struct mk_blob **ret,
                   unsigned room) __asm__("__real_mk_pending_take");
unsigned faulty_take(struct mk_group *g, struct mk_blob **ret,
                     unsigned room) __asm__("__wrap_mk_pending_take");

unsigned faulty_take(struct mk_group *g, struct mk_blob **ret, unsigned room)
{
    mk_list_each_of (struct mk_pending, p, &g->commands.queue, input.queue) {
        if ((faults.members >> g->members.self & 1) != 0 && mk_peer_eq(&p->sender, &faults.victim))
            mk_list_del(&p->input.queue);
    }
    return real_take(g, ret, faults.throttles && room > 0 ? 1 : room);
}

static struct cluster *founded_with(struct cluster_options o)
{
    struct cluster *c;

    memset(&faults, 0, sizeof faults);
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "a", "1", 3000), 0);
    assert_true(cluster_until_equal(c, 5000));
    return c;
}

static struct cluster *founded(unsigned seed)
{
    return founded_with(
        (struct cluster_options){.seed = seed + 1,
                                 .n = 3 + seed % 3,
                                 .trust = seed % 2 != 0 ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
}

static unsigned leader_of(struct cluster *c)
{
    assert_true(cluster_until_ready(c, 10000));
    return (unsigned)cluster_leader(c);
}

static uint64_t term_of(struct cluster *c)
{
    return mk_consensus_term(cluster_group(c, leader_of(c))->drive.raft);
}

/* The mean time of a certified write, in ns. Every write must succeed. */
static uint64_t write_for(struct reader *r, uint64_t ms)
{
    uint64_t end = world_time(r->c->w) + ms, sum = 0, n = 0;
    struct call x;

    do {
        uint64_t began = world_time_ns(r->c->w);

        reader_start(r, &x, "add k", MK_WANT_CERTIFIED, 9000);
        assert_int_equal(reader_finish(r, &x), 0);
        sum += world_time_ns(r->c->w) - began;
        n++;
        world_run(r->c->w, 200);
    } while (world_time(r->c->w) < end);
    return sum / n;
}

static struct reader *writer_new(struct cluster *c)
{
    struct reader *r = reader_new(c, READER_NODE);

    faults.victim = *mk_net_self(r->net);
    write_for(r, 1000);
    return r;
}

/* Nobody is ever evicted. */
static void finish(struct reader *r)
{
    struct cluster *c = r->c;

    assert_int_equal(mk_group_roster(cluster_group(c, leader_of(c)))->epoch, c->roster.epoch);
    reader_free(r);
    cluster_free(c);
}

static void set_sync_ms(struct cluster *c, unsigned i, uint32_t ms)
{
    world_disk_speed(c->w, i, 900 * ms, 1000 * ms);
}

/* --- disks ----------------------------------------------------------------------------------- */

static void test_a_slow_disk_loses_the_lead(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct cluster *c = founded(seed);
        struct reader *r = writer_new(c);
        uint64_t usual = write_for(r, 2000);
        unsigned slow = leader_of(c);

        set_sync_ms(c, slow, 100);
        write_for(r, 8000);
        assert_int_not_equal(leader_of(c), slow);
        assert_in_range(write_for(r, 2000), 0, 2 * usual);
        for (unsigned i = 0; i < c->n; i++)
            assert_int_equal(cluster_warns(c, i, "disk"), i == slow);
        set_sync_ms(c, slow, 1);
        write_for(r, 2000);
        assert_false(cluster_warns(c, slow, "disk"));
        finish(r);
    }
}

static void test_the_lead_stays_without_a_faster_quorum(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct cluster *c = founded(seed);
        struct reader *r = writer_new(c);
        uint64_t term = term_of(c);

        for (unsigned i = 0; i < c->n; i++)
            world_disk_speed(c->w, i, 20000, 80000);
        write_for(r, 20000);
        set_sync_ms(c, cluster_follower(c), 1);
        write_for(r, 10000);
        assert_int_equal(term_of(c), term);
        finish(r);
    }
}

static void test_hand_overs_slow_down_if_every_leader_is_slow(void **state)
{
    struct cluster *c = founded(0);
    struct reader *r = writer_new(c);
    uint64_t term = term_of(c);

    (void)state;
    for (unsigned s = 0; s < 200; s++) {
        for (unsigned i = 0; i < c->n; i++)
            set_sync_ms(c, i, i == leader_of(c) ? 100 : 1);
        write_for(r, 900);
    }
    assert_in_range(term_of(c) - term, 3, 15);
    finish(r);
}

static void test_one_slow_disk_stops_no_write(void **state)
{
    struct cluster *c = founded(1);
    struct reader *r = writer_new(c);

    (void)state;
    set_sync_ms(c, leader_of(c), 100);
    write_for(r, 8000);
    assert_in_range(write_for(r, 2000), 0, 100 * MK_MS);
    finish(r);
}

static void test_a_hanging_disk_is_named(void **state)
{
    struct cluster *c = founded(world_uses_simplex() ? 1 : 0); /* 1 has the trust */
    struct reader *r = writer_new(c);
    unsigned hangs = cluster_follower(c);

    (void)state;
    set_sync_ms(c, hangs, 60000);
    write_for(r, 3000);
    assert_true(cluster_warns(c, hangs, "has not finished a write"));
    finish(r);
}

/* --- censorship ------------------------------------------------------------------------------ */

static void test_a_censor_loses_the_lead(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2 * SEEDS; seed++) {
        struct cluster *c = founded_with(
            (struct cluster_options){.seed = seed + 1,
                                     .n = 3 + seed % 3,
                                     .clients = seed / SEEDS,
                                     .trust = seed % 2 != 0 ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
        struct reader *r = writer_new(c);
        unsigned censor = leader_of(c);
        uint64_t usual, term;

        cluster_workload(c, 3, 200);
        usual = write_for(r, 2000);
        faults.members = 1u << censor;
        write_for(r, 8000);
        assert_in_range(write_for(r, 2000), 0, 2 * usual);
        assert_true(cluster_warns(c, leader_of(c), "kept a write out"));
        term = term_of(c);
        assert_int_equal(mk_group_transfer(cluster_group(c, censor), &c->peers[censor]), 0);
        write_for(r, 1000);
        assert_int_equal(term_of(c), term);
        finish(r);
    }
}

/* Of the two that are left, only the barred member has the whole log. */
static void test_a_bar_ends_if_nobody_else_can_lead(void **state)
{
    struct cluster *c = founded(0);
    struct reader *r = writer_new(c);
    unsigned censor = leader_of(c), next;

    (void)state;
    faults.members = 1u << censor;
    write_for(r, 8000);
    faults.members = 0;
    next = leader_of(c);
    world_cut(c->w, next, 3 - next - censor);
    assert_int_equal(cluster_set(c, "a", "2", 1000), 0);
    world_kill(c->w, next);
    assert_int_equal(leader_of(c), censor);
    finish(r);
}

static void test_one_member_cannot_depose_a_leader(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct cluster *c = founded(seed);
        struct mk_group *g = cluster_group(c, cluster_follower(c));
        struct mk_member_message complaint = {mk_member_message_Complaint,
                                              .u.complaint = c->peers[leader_of(c)]};
        struct mk_write_command command = {7, 1, 1, MK_BYTES("add k", 5)};
        const struct mk_logged invented[] = {
            {mk_logged_Write, .u.write.commands = {&command, 1}},
            {mk_logged_Write, .u.write = {.commands = {&command, 1}, .barrier = true}},
            {mk_logged_Execute, .u.execute = {c->peers[0], 7, 1, command.command}},
            {mk_logged_Check}};
        uint64_t term = term_of(c);

        for (unsigned s = 0; s < 8 * MK_COUNT(invented); s++) {
            struct mk_member_message overdue = {mk_member_message_Overdue};
            struct mk_buf pc = {0};

            mk_encode(&pc, &mk_logged_type, &invented[s / 8]);
            overdue.u.overdue = mk_buf_bytes(&pc);
            mk_member_send_all(g, &complaint);
            for (unsigned i = 0; i < g->members.n; i++)
                if (g->members.v[i] != mk_member_leader(g))
                    mk_member_send(g->members.v[i], &overdue);
            mk_buf_done(&pc);
            world_run(c->w, 1000);
        }
        assert_int_equal(term_of(c), term);
        cluster_free(c);
    }
}

static void ignore_cb(struct mk_submit *s, int status, const struct mk_outcome *o)
{
    (void)s, (void)status, (void)o;
}

/* The last write, a follower's, joins a queue of fifteen seconds. */
static void test_a_long_queue_is_no_censorship(void **state)
{
    static struct mk_submit submits[300];

    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        struct cluster *c = founded(seed);
        uint64_t term = term_of(c);

        faults.throttles = true;
        for (unsigned i = 0; i < c->n; i++)
            set_sync_ms(c, i, 50);
        for (unsigned i = 0; i < MK_COUNT(submits); i++) {
            unsigned at = i + 1 < MK_COUNT(submits) ? leader_of(c) : cluster_follower(c);

            submits[i] = (struct mk_submit){ignore_cb};
            assert_int_equal(mk_group_submit(cluster_group(c, at), &submits[i], 1000 + i, 1,
                                             MK_BYTES("add k", 5)),
                             0);
        }
        world_run(c->w, 12000);
        assert_int_equal(term_of(c), term);
        cluster_free(c);
    }
}

/* --- storage --------------------------------------------------------------------------------- */

/* Member `to` receives this as if the leader had sent it. */
static void inject(struct mk_group *to, struct mk_message m, const struct mk_log *log)
{
    struct mk_buf b = {0};

    m.term = mk_consensus_term(to->drive.raft);
    mk_message_encode(&m, log, &b);
    mk_drive_received(to, mk_member_leader(to), mk_buf_bytes(&b));
    mk_buf_done(&b);
}

/* How many bytes g takes of so many in new entries. */
static uint64_t flood(struct mk_group *g, uint64_t bytes)
{
    struct mk_entry e = {mk_consensus_term(g->drive.raft), MK_ENTRY_COMMAND, mk_blob_take(MIB / 2)};
    uint64_t before = mk_consensus_last(g->drive.raft);

    memset(e.blob->p, 0, e.blob->n);
    for (uint64_t sent = 0; sent < bytes; sent += e.blob->n) {
        uint64_t last = mk_consensus_last(g->drive.raft);

        inject(
            g,
            (struct mk_message){.kind = MK_MSG_APPEND, .index = last, .index_term = e.term, .n = 1},
            &(struct mk_log){.first = last + 1, .e = &e, .n = 1});
    }
    mk_blob_unref(e.blob);
    return (mk_consensus_last(g->drive.raft) - before) * (MIB / 2);
}

static struct mk_member *bystander_of(struct mk_group *g)
{
    unsigned i = 0;

    while (i == g->members.self || g->members.v[i] == mk_member_leader(g))
        i++;
    return g->members.v[i];
}

static void test_unsealed_entries_are_bounded(void **state)
{
    struct cluster *c = founded(1);
    struct mk_group *g = cluster_group(c, cluster_follower(c));
    const struct mk_disk_report ahead = {.sealed = 1000};

    (void)state;
    mk_reports_received(mk_member_leader(g), &ahead);
    assert_in_range(flood(g, MK_INTAKE_LOG_BYTES + 8 * MIB), MK_INTAKE_LOG_BYTES,
                    MK_INTAKE_LOG_BYTES + 2 * MIB);
    mk_reports_received(bystander_of(g), &ahead);
    assert_int_equal(flood(g, 4 * MIB), 4 * MIB);
    cluster_free(c);
}

static bool is_fetching(void *arg)
{
    return ((struct mk_group *)arg)->snap_fetch.running != NULL;
}

static bool fetches(struct cluster *c, struct mk_group *g, uint64_t bytes)
{
    struct mk_snapshot_meta meta;

    assert_int_equal(mk_consensus_describe(g->drive.raft, &meta, g->order.committed), 0);
    meta.index += 1000;
    mk_snap_name(&meta, &(struct mk_snap_info){.size = bytes});
    inject(g, (struct mk_message){.kind = MK_MSG_INSTALL, .snapshot = &meta}, NULL);
    return world_run_until(c->w, is_fetching, g, 3000);
}

static void test_snapshots_are_bounded(void **state)
{
    struct cluster *c = founded(1);
    struct mk_group *g = cluster_group(c, cluster_follower(c));

    (void)state;
    cluster_group(c, leader_of(c))->snap_take.bytes = 1024 * MIB;
    for (unsigned i = 0; i < 3; i++)
        assert_false(fetches(c, g, 1024 * MIB));
    assert_true(cluster_warns(c, g->members.self, "far larger"));
    cluster_group(c, bystander_of(g)->i)->snap_take.bytes = 1024 * MIB;
    assert_false(fetches(c, g, 1024 * MIB)); /* it asks */
    assert_true(fetches(c, g, 1024 * MIB));
    cluster_free(c);
}

static void test_the_only_copy_is_not_refused(void **state)
{
    struct cluster *c = founded(3);
    struct mk_group *g = cluster_group(c, cluster_follower(c));

    (void)state;
    assert_false(fetches(c, g, 1024 * MIB));
    world_kill(c->w, bystander_of(g)->i);
    world_run(c->w, 1000);
    assert_true(fetches(c, g, 1024 * MIB));
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RAFT_ONLY(test_a_slow_disk_loses_the_lead),
        RAFT_ONLY(test_the_lead_stays_without_a_faster_quorum),
        cmocka_unit_test(test_hand_overs_slow_down_if_every_leader_is_slow),
        cmocka_unit_test(test_one_slow_disk_stops_no_write),
        cmocka_unit_test(test_a_hanging_disk_is_named),
        RAFT_ONLY(test_a_censor_loses_the_lead),
        cmocka_unit_test(test_a_bar_ends_if_nobody_else_can_lead),
        RAFT_ONLY(test_one_member_cannot_depose_a_leader),
        RAFT_ONLY(test_a_long_queue_is_no_censorship),
        RAFT_ONLY(test_unsealed_entries_are_bounded),
        RAFT_ONLY(test_snapshots_are_bounded),
        RAFT_ONLY(test_the_only_copy_is_not_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
