/* What mk_group_health() says of four members, of which some are slow, silent or do not sign. */
#include "lies.h"

#include "../sim/readers.h"
#include "base/planted.h"
#include "group/certificates/stall.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/simplex/driver_int.h"
#include "reader/client_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define N 4u
#define SLOW 2u
#define LIAR 3u
#define WRITERS_MAX 16u
#define NAMED_MS UINT64_C(6000) /* until a missing signature counts */

enum fault {
    NONE,
    NO_HEADS,
    NO_MAP_HEADS, /* it signs the receipts */
    NO_SEALS,
    NO_RESULTS,
    BAD_HEADS,
    BAD_SEALS,
    OTHER_HEADS, /* well signed, but of a time that nobody else has */
    NO_CORE,     /* no votes and no blocks */
    NOTHING      /* it only answers pings */
};

static struct {
    struct cluster *c;
    struct reader *r[WRITERS_MAX];
    struct mk_env *liars[N];
    enum fault fault;
    struct call calls[WRITERS_MAX];
} bed;

/* --- the liar --------------------------------------------------------------------------------- */

static enum fault fault_of(const struct mk_group *g)
{
    for (unsigned i = 0; i < N; i++)
        if (bed.liars[i] == g->env)
            return bed.fault;
    return NONE;
}

static bool alter_heads(struct mk_group *g, struct mk_head_signatures *io, struct mk_arena *arena)
{
    struct mk_head_signature *v = mk_arena_copy(arena, io->v, io->n * sizeof *v);
    const enum fault f = fault_of(g);

    for (size_t i = 0; i < io->n; i++) {
        if (f == BAD_HEADS)
            v[i].signature.b[0] ^= 1;
        if (f == OTHER_HEADS) {
            v[i].head.time_ms++;
            mk_head_sign(g->key, &v[i].head, &v[i].signature);
        }
    }
    io->v = v;
    return f != NO_HEADS && (f != NO_MAP_HEADS || io->n == 0 ||
                             !mk_id_eq(&v->head.surface, &mk_state_surface(g->st, 0)->id));
}

/* false: it is not sent. */
static bool alter(struct mk_group *g, struct mk_member_message *io, struct mk_arena *arena)
{
    const enum fault f = fault_of(g);

    if (f == NONE || f == NOTHING)
        return f == NONE;
    if (io->tag == mk_member_message_Signatures)
        return alter_heads(g, &io->u.signatures, arena);
    if (io->tag == mk_member_message_Seals && f == BAD_SEALS) {
        struct mk_log_seal *v = mk_arena_copy(arena, io->u.seals.v, io->u.seals.n * sizeof *v);

        for (size_t i = 0; i < io->u.seals.n; i++)
            v[i].signature.b[0] ^= 1;
        io->u.seals.v = v;
    }
    if (io->tag == mk_member_message_Simplex)
        return f != NO_CORE || io->u.simplex.p[0] != mk_sx_message_Core;
    return !(io->tag == mk_member_message_Seals && f == NO_SEALS) &&
           !(io->tag == mk_member_message_Result && f == NO_RESULTS);
}

REPLACE(bool, mk_member_send, struct mk_member *m, const struct mk_member_message *msg)
{
    struct mk_member_message copy = *msg;
    struct mk_arena arena = {0};
    const bool sent = alter(m->g, &copy, &arena) ? __real_mk_member_send(m, &copy) : m->up;

    mk_arena_done(&arena);
    return sent;
}

REPLACE(void, mk_member_send_late, struct mk_member *m, const struct mk_member_message *msg)
{
    struct mk_member_message copy = *msg;
    struct mk_arena arena = {0};

    if (alter(m->g, &copy, &arena))
        __real_mk_member_send_late(m, &copy);
    mk_arena_done(&arena);
}

REPLACE(void, mk_member_send_all, struct mk_group *g, const struct mk_member_message *msg)
{
    struct mk_member_message copy = *msg;
    struct mk_arena arena = {0};

    if (alter(g, &copy, &arena))
        __real_mk_member_send_all(g, &copy);
    mk_arena_done(&arena);
}

/* --- helpers ---------------------------------------------------------------------------------- */

static struct mk_group *member(unsigned i)
{
    return cluster_group(bed.c, i);
}

static void set_sync_ms(unsigned i, uint32_t ms)
{
    world_disk_speed(bed.c->w, i, ms * 900, ms * 1000);
}

static void begin(uint32_t rtt_ms)
{
    memset(&bed, 0, sizeof bed);
    bed.c = cluster_new(&(struct cluster_options){
        .seed = 1, .n = N, .trust = MK_TRUST_MAJORITY, .snapshot_entries = 65536});
    world_link(bed.c->w, WORLD_ALL, WORLD_ALL, (struct world_link){rtt_ms * 500, rtt_ms * 510});
    for (unsigned i = 0; i < N; i++)
        world_disk_speed(bed.c->w, i, 270, 300);
    assert_true(cluster_until_ready(bed.c, 60000));
    world_run(bed.c->w, 10000);
    world_on_step(bed.c->w, NULL, NULL); /* it would ask for certificates */
    for (unsigned i = 0; i < WRITERS_MAX; i++)
        bed.r[i] = reader_new(bed.c, READER_NODE + i);
    world_run(bed.c->w, 3000);
    for (unsigned i = 0; i < WRITERS_MAX; i++)
        (void)mk_chooser_prefer(&bed.r[i]->client->chooser, &bed.c->peers[i % 2]);
}

static void end(void)
{
    bed.fault = NONE;
    for (unsigned i = 0; i < WRITERS_MAX; i++)
        reader_free(bed.r[i]);
    cluster_free(bed.c);
}

static void misbehave(unsigned liars, enum fault f)
{
    for (unsigned i = 0; i < N; i++)
        bed.liars[i] = (liars >> i & 1) != 0 ? member(i)->env : NULL;
    bed.fault = f;
}

/* Keeps that many certified writes under way. Returns how many have succeeded. */
static unsigned write_for(uint64_t ms, unsigned writers)
{
    const uint64_t began = world_time(bed.c->w);
    unsigned done = 0;
    char command[48];

    for (uint64_t now = began; now < began + ms; now = world_time(bed.c->w)) {
        for (unsigned i = 0; i < writers; i++) {
            /* Some pause, so that blocks wait for them. */
            if (now > began && (bed.calls[i].n == 0 || now % (1 + i % 4 * 3) != 0))
                continue;
            if (now > began)
                assert_int_equal(bed.calls[i].status, 0);
            done += now > began;
            (void)snprintf(command, sizeof command, "set k%u %llu", i, (unsigned long long)now);
            reader_start(bed.r[i], &bed.calls[i], command, MK_WANT_CERTIFIED, 20000);
        }
        world_run(bed.c->w, 1);
    }
    for (unsigned i = 0; i < writers; i++)
        assert_int_equal(reader_finish(bed.r[i], &bed.calls[i]), 0);
    return done;
}

static struct mk_group_health health_at(unsigned i)
{
    struct mk_group_health h;

    mk_group_health(member(i), &h);
    return h;
}

static struct mk_member_health seen_by(unsigned observer, unsigned i)
{
    const struct mk_group_health h = health_at(observer);
    size_t at = 0;

    while (!mk_peer_eq(&h.members[at].peer, &bed.c->peers[i]))
        assert_true(++at < h.n);
    return h.members[at];
}

/* A letter for each member: fine, late, quiet, unsigning, flooding. Members 0 and 1 must both see
 * that. */
static void expect(bool is_stalled, const char *conduct)
{
    for (unsigned observer = 0; observer < 2; observer++) {
        char seen[N + 1] = "";

        for (unsigned i = 0; i < N; i++)
            seen[i] = ".lquf"[seen_by(observer, i).conduct];
        assert_string_equal(seen, conduct);
        assert_int_equal(health_at(observer).is_stalled, is_stalled);
    }
}

static void probe_all(void)
{
    for (unsigned i = 0; i < N; i++)
        if (member(i) != NULL)
            mk_group_probe(member(i));
}

/* Returns the ms until member 0's has ended. No stall may show meanwhile. */
static uint64_t probe(void)
{
    const uint64_t began = world_time(bed.c->w);

    probe_all();
    assert_true(health_at(0).is_probing);
    while (health_at(0).is_probing) {
        assert_false(health_at(0).is_stalled);
        world_run(bed.c->w, 1);
    }
    return world_time(bed.c->w) - began;
}

/* --- probes ----------------------------------------------------------------------------------- */

static void a_probe_is_quick_and_changes_no_data(void **state)
{
    uint64_t commits, entries;

    (void)state;
    begin(1);
    (void)write_for(20, 1);
    world_run(bed.c->w, 600000);
    commits = mk_state_surface(member(0)->st, 0)->index;
    assert_in_range(probe(), 1, 20);
    world_run(bed.c->w, 100);
    entries = mk_state_index(member(0)->st);
    probe_all(); /* too soon */
    world_run(bed.c->w, 60000);
    assert_int_equal(mk_state_index(member(0)->st), entries);
    assert_int_equal(mk_state_surface(member(0)->st, 0)->index, commits);
    expect(false, "....");
    end();
}

static void slow_disks_and_long_links_raise_no_alarm(void **state)
{
    (void)state;
    begin(300);
    for (unsigned i = 0; i < N; i++)
        set_sync_ms(i, 200);
    for (unsigned round = 0; round < 10; round++) {
        (void)write_for(3000, round % 2 == 0 ? 1 : WRITERS_MAX);
        assert_in_range(probe(), 1, MK_STALL_MS / 2);
        expect(false, "....");
    }
    end();
}

/* Nobody writes, so only the probe can show it. It adds one barrier, however long that lasts. */
static void a_probe_finds_each_kind_of_stall(void **state)
{
    static const enum fault faults[] = {NO_HEADS,  NO_SEALS,  NO_RESULTS,
                                        BAD_HEADS, BAD_SEALS, OTHER_HEADS};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(faults); i++) {
        const struct mk_surface *receipts;
        struct mk_stall stall;
        uint64_t before;

        begin(1);
        receipts = mk_state_surface(member(0)->st, mk_state_surfaces(member(0)->st)->n);
        misbehave(0xc, faults[i]);
        probe_all();
        world_run(bed.c->w, MK_STALL_MS + 100);
        expect(true, "..uu");
        assert_true(mk_group_stall(member(0), &stall) && stall.n_unsigning == 2);
        before = receipts->index;
        world_run(bed.c->w, 120000);
        assert_true(health_at(0).is_stalled);
        assert_int_equal(receipts->index, before);
        bed.fault = NONE;
        for (unsigned k = SLOW; k < N; k++) {
            world_kill(bed.c->w, k);
            world_restart(bed.c->w, k);
        }
        world_run(bed.c->w, 3000);
        assert_in_range(probe(), 1, 100);
        world_run(bed.c->w, 100);
        expect(false, "....");
        end();
    }
}

/* No entry is committed, so no certificate is overdue. */
static void a_stall_of_the_ordering_shows(void **state)
{
    (void)state;
    for (unsigned probes = 0; probes < 2; probes++) {
        begin(1);
        (void)write_for(20, 1);
        misbehave(0xc, NO_CORE);
        if (probes)
            probe_all();
        else
            reader_start(bed.r[0], &bed.calls[0], "set k v", MK_WANT_CERTIFIED, 20000);
        world_run(bed.c->w, MK_STALL_MS + 1000);
        assert_true(health_at(0).is_stalled);
        world_run(bed.c->w, MK_STALL_MS);
        end();
    }
}

/* A refused command commits to no surface. */
static void uncertified_receipts_are_a_stall(void **state)
{
    (void)state;
    begin(1);
    (void)write_for(20, 1);
    misbehave(0xc, NO_HEADS);
    assert_int_equal(reader_execute(bed.r[0], &bed.calls[0], "nonsense", MK_WANT_COMMITTED),
                     MK_EREFUSED);
    world_run(bed.c->w, 100);
    assert_false(health_at(1).is_stalled);
    world_run(bed.c->w, MK_STALL_MS + 100);
    assert_true(health_at(1).is_stalled);
    end();
}

/* --- conduct ---------------------------------------------------------------------------------- */

static void one_that_does_not_sign_is_named(void **state)
{
    (void)state;
    for (enum fault f = NO_HEADS; f <= OTHER_HEADS; f++) {
        begin(1);
        misbehave(1u << LIAR, f);
        for (unsigned ms = 0; ms < NAMED_MS; ms += 500) {
            (void)write_for(20, 2);
            world_run(bed.c->w, 480);
        }
        expect(false, "...u");
        assert_int_equal(seen_by(0, LIAR).is_invalid, f == BAD_HEADS || f == BAD_SEALS);
        bed.fault = NONE;
        (void)probe();
        world_run(bed.c->w, 100);
        expect(false, "....");
        end();
    }
}

static void a_slow_member_is_told_from_one_that_does_not_sign(void **state)
{
    (void)state;
    begin(4);
    set_sync_ms(SLOW, 200);
    (void)write_for(NAMED_MS, 2);
    expect(false, "..l.");
    assert_in_range(seen_by(0, SLOW).late_ms, 200, 1500);
    assert_in_range(seen_by(0, SLOW).sync_ms, 120, 300);
    misbehave(1u << LIAR, NO_HEADS);
    (void)write_for(NAMED_MS, 1);
    expect(false, "..lu");
    for (unsigned i = 0; i < SLOW; i++)
        assert_int_equal(seen_by(SLOW, i).conduct, MK_CONDUCT_FINE);
    end();
}

/* The liar relays inputs that the state refuses. */
static void flood_for(uint64_t ms)
{
    const unsigned every_ms = 20;
    static const uint8_t zeros[250 << 10];

    for (uint64_t at = 0; at < ms; at += every_ms) {
        struct mk_write_command c = {world_time(bed.c->w), 1, 0, MK_BYTES(zeros, sizeof zeros)};
        struct mk_buf pc = {0};

        mk_encode(&pc, &mk_logged_type, &(struct mk_logged){mk_logged_Write, .u.write = {{&c, 1}}});
        (void)mk_sx_queue_own(member(LIAR)->simplex, mk_buf_bytes(&pc));
        mk_group_wake(member(LIAR));
        mk_buf_done(&pc);
        world_run(bed.c->w, every_ms);
    }
}

static void one_that_floods_is_named(void **state)
{
    (void)state;
    begin(1);
    flood_for(3000);
    expect(false, "...f");
    end();
}

/* Without pacing, the fast members order more than the slow one can ever sign in time. */
static void a_stall_beside_a_slow_member_names_only_the_liar(void **state)
{
    const uint64_t ms = MK_STALL_MS + 2000;
    struct mk_stall stall;

    (void)state;
    begin(4);
    set_sync_ms(SLOW, 100);
    misbehave(1u << LIAR, NO_HEADS);
    assert_true(mk_plant(MK_PLANTED_UNPACED_ORDER));
    for (uint64_t at = 0; at < ms; at++) {
        if (at == 1000)
            probe_all();
        if (at == 0 || bed.calls[0].n > 0)
            reader_start(bed.r[0], &bed.calls[0], "set k v", MK_WANT_COMMITTED, 20000);
        if (at == 0 || bed.calls[1].n > 0)
            reader_start(bed.r[1], &bed.calls[1], "set k w", MK_WANT_COMMITTED, 20000);
        world_run(bed.c->w, 1);
    }
    (void)mk_plant(MK_PLANTED_NONE);
    expect(true, "..lu");
    assert_true(mk_group_stall(member(0), &stall) && stall.n_unsigning == 1);
    world_run(bed.c->w, 3000);
    expect(false, "..lu");
    end();
}

/* Its blocks come after the timeout of the three others. */
static void a_far_member_that_loses_its_turns_is_slow(void **state)
{
    struct mk_order_turns t;

    (void)state;
    begin(1);
    for (unsigned i = 0; i < N; i++) {
        world_link(bed.c->w, i, SLOW, (struct world_link){200000, 201000});
        world_link(bed.c->w, SLOW, i, (struct world_link){200000, 201000});
    }
    world_run(bed.c->w, 30000);
    (void)write_for(5000, 2);
    t = mk_sx_standing(mk_members_find(member(0), &bed.c->peers[SLOW])).turns;
    assert_true(mk_order_turns_are_failing(t));
    expect(false, "..l.");
    end();
}

static void silence_is_no_refusal(void **state)
{
    (void)state;
    begin(1);
    misbehave(1u << LIAR, NOTHING);
    (void)write_for(1000, 1);
    world_run(bed.c->w, NAMED_MS);
    expect(false, "...q");
    world_kill(bed.c->w, LIAR);
    world_run(bed.c->w, NAMED_MS);
    expect(false, "...q");
    end();
}

static void never_blamed_for(uint64_t ms, unsigned i)
{
    for (uint64_t at = 0; at < ms; at += 100) {
        world_run(bed.c->w, 100);
        for (unsigned k = 0; k < N; k++) {
            assert_int_not_equal(seen_by(k, i).conduct, MK_CONDUCT_UNSIGNING);
            assert_int_not_equal(seen_by(i, k).conduct, MK_CONDUCT_UNSIGNING);
        }
    }
}

/* It never signs the heads that a snapshot has brought it past. */
static void a_member_that_returns_is_not_blamed(void **state)
{
    (void)state;
    begin(1);
    world_kill(bed.c->w, SLOW);
    (void)write_for(200, 2);
    for (unsigned k = 0; k < 2; k++) {
        mk_group_snapshot(member(0));
        world_run(bed.c->w, 30000);
    }
    world_restart(bed.c->w, SLOW);
    (void)write_for(100, 2);
    never_blamed_for(3 * NAMED_MS, SLOW);
    expect(false, "....");
    world_pause(bed.c->w, SLOW);
    (void)write_for(2500, 1);
    world_resume(bed.c->w, SLOW);
    never_blamed_for(3 * NAMED_MS, SLOW);
    set_sync_ms(SLOW, 3000);
    (void)write_for(100, 1);
    never_blamed_for(5 * NAMED_MS, SLOW);
    end();
}

static void a_restart_is_no_slowness(void **state)
{
    (void)state;
    begin(1);
    (void)write_for(100, 2);
    world_kill(bed.c->w, SLOW);
    (void)write_for(3000, 2);
    world_restart(bed.c->w, SLOW);
    world_run(bed.c->w, 1000);
    expect(false, "....");
    end();
}

/* Its votes are never durable in time, but it needs no disk to propose. */
static void a_slow_disk_keeps_its_turns_and_delays_nobody(void **state)
{
    static const uint32_t sync_ms[] = {20, 100};
    unsigned healthy;

    (void)state;
    begin(1);
    healthy = write_for(500, WRITERS_MAX);
    end();
    for (size_t i = 0; i < MK_COUNT(sync_ms); i++) {
        struct mk_order_turns t;
        unsigned done;

        begin(1);
        set_sync_ms(SLOW, sync_ms[i]);
        (void)write_for(1500, WRITERS_MAX);
        done = write_for(500, WRITERS_MAX);
        printf("# syncs of %u ms: %u writes, and %u without\n", sync_ms[i], done, healthy);
        assert_in_range(done, healthy * 95 / 100, UINT32_MAX);
        t = mk_sx_standing(mk_members_find(member(0), &bed.c->peers[SLOW])).turns;
        assert_in_range(t.missed, 0, t.total / 10);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_probe_is_quick_and_changes_no_data),
        cmocka_unit_test(slow_disks_and_long_links_raise_no_alarm),
        cmocka_unit_test(a_probe_finds_each_kind_of_stall),
        cmocka_unit_test(a_stall_of_the_ordering_shows),
        cmocka_unit_test(uncertified_receipts_are_a_stall),
        cmocka_unit_test(one_that_does_not_sign_is_named),
        cmocka_unit_test(a_slow_member_is_told_from_one_that_does_not_sign),
        cmocka_unit_test(one_that_floods_is_named),
        cmocka_unit_test(a_stall_beside_a_slow_member_names_only_the_liar),
        cmocka_unit_test(a_far_member_that_loses_its_turns_is_slow),
        cmocka_unit_test(silence_is_no_refusal),
        cmocka_unit_test(a_member_that_returns_is_not_blamed),
        cmocka_unit_test(a_restart_is_no_slowness),
        cmocka_unit_test(a_slow_disk_keeps_its_turns_and_delays_nobody),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
