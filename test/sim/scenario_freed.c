/* When a node deletes a retired copy, each reason for which it does not, and what remains. */
#include "carry_bed.h"

#include "group/certificates/conflicts.h"
#include "group/group_int.h"
#include "group/roster/carry.h"
#include "node/host/freeing.h"
#include "node/host/tombstones.h"
#include "node/proof/ancestry.h"
#include "state/state_int.h"

#include <internal/evidence.h>
#include <internal/freed.h>
#include <mosaik/excerpt.h>
#include <mosaik/replay.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define THREE 7u

static bool frees(struct bed *b, unsigned member, unsigned deployment, uint64_t grace_ms)
{
    const struct mk_id id = bed_reference(b, deployment).deployment;

    return mk_node_free_carried(b->members[member].node, &id, (struct mk_freeing){grace_ms});
}

static void test_a_copy_is_freed_only_after_all_have_moved_and_the_grace(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    bed_prepare(b, 3);
    assert_false(frees(b, 0, 0, 0));
    bed_carry(b, 0);
    bed_await_client(b, 1);
    bed_check(b, 1);
    assert_false(frees(b, 0, 0, 0));
    world_run(b->w, 20000);
    bed_release(b, 2);
    bed_check(b, 1);
    world_run(b->w, 1000);
    assert_false(frees(b, 0, 0, 10000));
    world_run(b->w, 5000);
    assert_false(frees(b, 0, 0, 10000));
    bed_reboot(b, 0);
    world_run(b->w, 5000);
    assert_true(frees(b, 0, 0, 10000));
    assert_false(frees(b, 0, 1, 0));
    bed_free(b);
}

static void test_a_copy_is_freed_only_for_a_certified_and_whole_successor(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);
    struct mk_opt_carried *held, good;
    struct mk_host *next;

    (void)state;
    bed_carry_all(b, 0, THREE);
    world_run(b->w, 2000);
    held = (struct mk_opt_carried *)&mk_group_ancestry(bed_group(b, 0, 1)).v[0].carried;
    good = *held;
    held->some = false;
    assert_false(frees(b, 0, 0, 0));
    *held = good;
    held->v.signatures.n = 1;
    assert_false(frees(b, 0, 0, 0));
    *held = good;
    next = mk_node_host_of(b->members[0].node, &bed_group(b, 0, 1)->deployment);
    next->stable_id.b[0] ^= 1;
    assert_false(frees(b, 0, 0, 0));
    next->stable_id.b[0] ^= 1;
    assert_true(frees(b, 0, 0, 0));
    assert_int_equal(mk_store_set_damage(bed_group(b, 1, 1)->disk, NULL, "a bit has turned"), 0);
    assert_false(frees(b, 1, 0, 0));
    bed_free(b);
}

static void test_copies_are_freed_through_crashes_and_the_first_file_still_works(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 8; seed++) {
        struct bed *b = bed_new(seed, 3, seed % 2);

        for (unsigned d = 0; d < 3; d++) {
            bed_carry_all(b, d, THREE);
            for (unsigned i = 0; i < 3; i++) {
                world_run(b->w, 2000);
                assert_true(frees(b, i, d, 0));
                world_run(b->w, (uint64_t)(seed / 2) * i);
                world_crash(b->w, i);
                world_restart(b->w, i);
                world_run(b->w, 3000);
                assert_true(frees(b, i, d, 0));
                assert_null(bed_group(b, i, d));
            }
        }
        b->members[1].loses_newest = true;
        bed_reboot(b, 1);
        bed_await_client(b, 3);
        bed_check(b, 3);
        bed_check_new_client(b, BED_CLIENT + 1, 0, NULL);
        bed_free(b);
    }
}

static struct bed *carried(void)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    bed_carry_all(b, 0, THREE);
    world_run(b->w, 2000);
    return b;
}

static void pass_time(struct bed *b, uint64_t ms)
{
    for (unsigned i = 0; i < b->n; i++)
        world_clock_jump(b->w, i, (int64_t)ms);
    world_clock_jump(b->w, BED_CLIENT, (int64_t)ms);
    world_run(b->w, 100);
}

static void test_an_absent_member_delays_it_for_a_week_and_can_still_return(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    world_kill(b->w, 2);
    bed_carry_all(b, 0, 3);
    assert_false(frees(b, 0, 0, 0) || frees(b, 1, 0, 0));
    pass_time(b, MK_FREED_ABSENT_MS - 5000);
    assert_false(frees(b, 0, 0, 0));
    pass_time(b, 5000);
    assert_true(frees(b, 0, 0, 0) && frees(b, 1, 0, 0));
    world_restart(b->w, 2);
    bed_release(b, 2);
    bed_await_voter(b, 2, 1);
    bed_check(b, 1);
    world_run(b->w, 2000);
    assert_true(frees(b, 2, 0, 0));
    bed_free(b);
}

static void test_a_copy_stays_while_its_successor_has_no_leader(void **state)
{
    struct bed *b = carried();

    (void)state;
    world_kill(b->w, 2);
    world_run(b->w, 5000);
    assert_false(frees(b, 0, 0, 0));
    world_kill(b->w, 1);
    world_run(b->w, 10000);
    pass_time(b, MK_FREED_ABSENT_MS);
    assert_false(frees(b, 0, 0, 0));
    world_restart(b->w, 1);
    world_run(b->w, 10000);
    assert_true(frees(b, 0, 0, 0));
    bed_free(b);
}

static void test_a_copy_stays_while_its_successor_may_skip_an_input(void **state)
{
    struct bed *b = carried();
    uint64_t *ran_at = &bed_group(b, 0, 1)->st->runs.ran_at;

    (void)state;
    *ran_at = UINT64_MAX;
    assert_false(frees(b, 0, 0, 0));
    *ran_at = 0;
    assert_true(frees(b, 0, 0, 0));
    bed_free(b);
}

static void test_a_copy_with_evidence_of_a_conflict_stays(void **state)
{
    struct bed *b = carried();
    struct mk_group *old = bed_group(b, 0, 0);
    const struct mk_certificate *real;
    struct mk_peer_signature by[2];
    struct mk_certificate other;

    (void)state;
    assert_int_equal(mk_group_certificate(old, &mk_group_surfaces(old)->v[0].id, &real), 0);
    other = (struct mk_certificate){real->head, {by, 2}};
    other.head.commit.b[0] ^= 1;
    for (unsigned i = 0; i < 2; i++) {
        by[i].peer = b->peers[i + 1];
        mk_head_sign(&b->keys[i + 1], &other.head, &by[i].signature);
    }
    mk_conflicts_submit(old, real, &other);
    assert_false(frees(b, 0, 0, 0));
    assert_true(frees(b, 1, 0, 0));
    bed_free(b);
}

/* --- logs that are kept ----------------------------------------------------------------------- */

static bool deletes(struct bed *b, unsigned member, unsigned deployment)
{
    const struct mk_id id = bed_reference(b, deployment).deployment;

    return mk_node_free_carried(b->members[member].node, &id,
                                (struct mk_freeing){0, MK_FREED_LOG_MS, MK_FREED_LOG_BYTES});
}

static int replays(struct bed *b, unsigned member, unsigned deployment)
{
    const struct mk_reference r = bed_reference(b, deployment);
    const struct mk_replay_options o = {r.stable_id, r.deployment, &r.roster, toy_new(), r.trust};
    struct mk_replay *replay = NULL;
    int rv;

    world_run(b->w, 500);
    rv = mk_replay_open(world_node(b->w, member), &replay, &o, NULL);
    assert_true(rv != 0 || mk_replay_marker(replay).n > 0);
    mk_replay_close(replay);
    return rv;
}

static int fail_on_entry(void *arg, const struct mk_store_entry *e)
{
    (void)arg;
    (void)e;
    return MK_EINVALID;
}

static void test_a_kept_log_takes_no_memory_and_lasts_a_day_through_crashes(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        struct bed *b = bed_new(seed, 3, seed % 2);
        const struct mk_id id = bed_reference(b, 0).deployment;

        bed_carry_all(b, 0, THREE);
        for (unsigned i = 0; i < 3; i++) {
            world_run(b->w, 2000);
            assert_false(deletes(b, i, 0));
            assert_null(bed_group(b, i, 0));
            world_run(b->w, (uint64_t)(seed / 2) * i);
            world_crash(b->w, i);
            world_restart(b->w, i);
            world_run(b->w, 3000);
            assert_false(deletes(b, i, 0));
            assert_null(bed_group(b, i, 0));
            assert_int_equal(replays(b, i, 0), 0);
        }
        bed_reboot(b, 0);
        world_run(b->w, 3000);
        assert_int_equal(
            mk_store_each_entry(mk_store_find(b->members[0].node->store, &id), fail_on_entry, NULL),
            0);
        pass_time(b, MK_FREED_LOG_MS - 60000);
        assert_false(deletes(b, 0, 0));
        pass_time(b, 60000);
        assert_true(deletes(b, 0, 0));
        assert_int_equal(replays(b, 0, 0), MK_ENOTFOUND);
        bed_reboot(b, 0);
        world_run(b->w, 3000);
        assert_null(bed_group(b, 0, 0));
        bed_check_new_client(b, BED_CLIENT + 1, 0, NULL);
        bed_free(b);
    }
}

static void test_a_kept_log_goes_once_the_next_rotation_is_done_or_needs_its_room(void **state)
{
    struct bed *b = carried();

    (void)state;
    assert_false(deletes(b, 0, 0) || deletes(b, 1, 0));
    world_disk_fail(b->w, 1, "snap/", MK_ENOSPACE, 1000);
    for (unsigned i = 0; i < 3; i++)
        bed_release(b, i);
    world_run(b->w, 3000);
    assert_false(deletes(b, 0, 0));
    assert_true(deletes(b, 1, 0));
    world_disk_fail(b->w, 1, "snap/", MK_ENOSPACE, 0);
    world_run(b->w, 10000);
    bed_carry(b, 1);
    bed_await_client(b, 2);
    bed_check(b, 2);
    world_run(b->w, 2000);
    assert_true(deletes(b, 0, 0) && deletes(b, 2, 0));
    assert_false(deletes(b, 0, 1));
    assert_int_equal(replays(b, 0, 1), 0);
    bed_free(b);
}

static void test_a_log_with_a_large_snapshot_is_not_kept(void **state)
{
    struct bed *b = carried();
    const struct mk_id id = bed_reference(b, 1).deployment;

    (void)state;
    bed_carry_all(b, 1, THREE);
    bed_reboot(b, 1);
    world_run(b->w, 5000);
    for (unsigned i = 0; i < 3; i++) {
        const bool fits = i == 2;
        const struct mk_freeing when = {0, MK_FREED_LOG_MS,
                                        bed_group(b, i, 1)->snap_take.bytes - !fits};

        assert_int_equal(mk_node_free_carried(b->members[i].node, &id, when), !fits);
        assert_int_equal(replays(b, i, 1), fits ? 0 : MK_ENOTFOUND);
    }
    bed_check_new_client(b, BED_CLIENT + 1, 0, NULL);
    bed_free(b);
}

static void note_erasure(struct mk_group *g)
{
    g->st->surfaces.erased_at = g->st->index;
}

static void test_a_kept_log_outlasts_an_outage_but_no_erasure(void **state)
{
    struct bed *b = carried();

    (void)state;
    note_erasure(bed_group(b, 2, 0)); /* which that member has not purged yet */
    assert_true(deletes(b, 2, 0));
    assert_false(deletes(b, 0, 0));
    world_kill(b->w, 1);
    world_kill(b->w, 2);
    world_run(b->w, 10000);
    pass_time(b, MK_FREED_LOG_MS);
    assert_false(deletes(b, 0, 0));
    note_erasure(bed_group(b, 0, 1));
    assert_true(deletes(b, 0, 0));
    bed_free(b);
}

/* --- tombstones ------------------------------------------------------------------------------- */

static struct mk_bond *pinned_bond(struct bed *b)
{
    struct mk_reference first = bed_reference(b, 0);
    struct mk_bond *bond;

    first.content_hash = (struct mk_opt_id){true, first.deployed_content};
    assert_int_equal(mk_bond_open(b->client.network, &bond, &first, NULL), 0);
    return bond;
}

struct look {
    struct mk_get get;
    struct mk_wait wait;
};

static void looked(struct mk_get *g, int status, struct mk_bytes value,
                   const struct mk_certificate *c, const struct mk_fault *fault)
{
    (void)value;
    (void)c;
    (void)fault;
    mk_container_of(g, struct look, get)->wait = (struct mk_wait){true, status};
}

static int look_up(struct bed *b, struct mk_bond *bond)
{
    const struct mk_id map = mk_surface_id(&cluster_surfaces[0], &bond->reference.stable_id);
    struct look x = {.get.cb = looked};

    assert_int_equal(mk_client_get(bond->client, &x.get, &map, MK_BYTES("", 1), 0, 5000), 0);
    assert_true(world_run_until(b->w, mk_wait_done, &x.wait, 10000));
    return x.wait.status;
}

static void note_marker(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    ((struct mk_wait *)mk_evidence_feed_owner(feed))->done = e->marker;
}

static void note_end(struct mk_evidence_feed *feed, int status, const struct mk_fault *fault)
{
    (void)feed;
    (void)fault;
    assert_int_equal(status, MK_ERETIRED);
}

static void test_a_reader_delays_it_for_a_minute_and_then_still_gets_the_marker(void **state)
{
    static const struct mk_evidence_feed_cbs cbs = {note_marker, .ended = note_end};
    struct bed *b = carried();
    struct mk_bond *bond = pinned_bond(b);

    (void)state;
    assert_int_equal(look_up(b, bond), MK_ERETIRED);
    assert_int_equal(frees(b, 0, 0, 0) + frees(b, 1, 0, 0) + frees(b, 2, 0, 0), 2);
    pass_time(b, MK_FREED_READERS_MS);
    assert_true(frees(b, 0, 0, 0) && frees(b, 1, 0, 0) && frees(b, 2, 0, 0));
    assert_int_equal(look_up(b, bond), MK_ERETIRED);
    for (unsigned i = 0; i < 2; i++) {
        const struct mk_evidence_surface surface = {&cluster_surfaces[i]};
        struct mk_evidence_feed *feed;
        struct mk_wait wait = {0};

        mk_evidence_feed_open(bond, &feed, &surface, MK_EVIDENCE_NEWEST, &MK_ZERO_ID, &cbs, &wait);
        assert_true(world_run_until(b->w, mk_wait_done, &wait, 5000));
        mk_evidence_feed_close(feed);
    }
    mk_bond_close(bond);
    bed_free(b);
}

struct write {
    struct mk_exec exec;
    struct mk_wait wait;
};

static void written(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                    const struct mk_fault *fault)
{
    (void)outcome;
    (void)fault;
    mk_container_of(x, struct write, exec)->wait = (struct mk_wait){true, status};
}

static void write_begin(struct mk_bond *bond, struct write *w, uint32_t timeout_ms)
{
    *w = (struct write){.exec.cb = written};
    assert_int_equal(
        mk_execute(bond, &w->exec, mk_str_bytes(MK_STR("add 0")), MK_STEP_CERTIFIED, timeout_ms),
        0);
}

static int write_end(struct bed *b, struct write *w)
{
    assert_true(world_run_until(b->w, mk_wait_done, &w->wait, 120000));
    return w->wait.status;
}

/* The client hears nothing from when its command is applied until the copies are gone. */
static int write_across_freeing(struct bed *b, struct mk_bond *bond)
{
    struct write w;

    bed_prepare(b, THREE);
    bed_check(b, 0);
    write_begin(bond, &w, 120000);
    while (*bed_counters(bed_group(b, 0, 0)) <= b->client.count)
        assert_true(world_step(b->w));
    world_isolate(b->w, BED_CLIENT);
    bed_carry(b, 0);
    world_run(b->w, 60000);
    assert_true(frees(b, 0, 0, 0) && frees(b, 1, 0, 0) && frees(b, 2, 0, 0));
    world_run(b->w, 1000);
    for (unsigned i = 0; i < 3; i++)
        bed_reboot(b, i);
    assert_false(w.wait.done);
    world_heal(b->w);
    return write_end(b, &w);
}

static void test_only_a_command_that_was_not_applied_is_called_retired(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new(1, 3, majority);
        struct mk_bond *bond = pinned_bond(b);
        struct write late;

        assert_int_equal(write_across_freeing(b, bond), MK_ETIMEDOUT);
        for (unsigned i = 0; i < 3; i++) {
            write_begin(bond, &late, 10000);
            assert_int_equal(write_end(b, &late), MK_ERETIRED);
        }
        mk_bond_close(bond);
        bed_free(b);
    }
}

static void test_a_client_that_follows_gets_its_lost_answer(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new(1, 3, majority);
        const struct mk_reference first = bed_reference(b, 0);
        struct mk_bond *bond;

        assert_int_equal(mk_bond_open(b->client.network, &bond, &first, NULL), 0);
        assert_int_equal(write_across_freeing(b, bond), 0);
        assert_int_equal(*bed_counters(bed_group(b, 0, 1)), b->client.count + 1);
        mk_bond_close(bond);
        bed_free(b);
    }
}

struct fetch {
    struct mk_excerpt_fetch request;
    struct mk_wait wait;
    struct mk_excerpt excerpt;
    struct mk_arena *arena;
};

static void fetched(struct mk_excerpt_fetch *request, int status, const struct mk_excerpt *excerpt,
                    const struct mk_fault *fault)
{
    struct fetch *f = mk_container_of(request, struct fetch, request);

    (void)fault;
    assert_int_equal(status, 0);
    mk_datum_copy(&f->excerpt, &mk_excerpt_type, excerpt, f->arena);
    f->wait.done = true;
}

/* By a new reader with the first file. */
static struct mk_excerpt excerpt_from(struct bed *b, uint64_t index, struct mk_arena *arena)
{
    struct mk_reference first = bed_reference(b, 0);
    struct fetch f = {.request.cb = fetched, .arena = arena};
    struct mk_bond *bond;

    first.spans_rotations = true;
    assert_int_equal(mk_bond_open(b->client.network, &bond, &first, NULL), 0);
    assert_int_equal(
        mk_excerpt_fetch(bond, &f.request, &cluster_surfaces[1], &first.deployment, index, 20000),
        0);
    assert_true(world_run_until(b->w, mk_wait_done, &f.wait, 30000));
    mk_bond_close(bond);
    return f.excerpt;
}

static void test_the_first_and_the_last_file_verify_each_others_excerpts(void **state)
{
    const struct mk_surface_spec *ticks = &cluster_surfaces[1];
    struct bed *b = bed_new(1, 3, /* majority= */ true);
    struct mk_reference first = bed_reference(b, 0), last = bed_reference(b, 2);
    struct mk_arena arena = {0};
    struct mk_excerpt early = excerpt_from(b, 2, &arena), late;

    (void)state;
    for (unsigned d = 0; d < 2; d++) {
        bed_carry_all(b, d, THREE);
        assert_int_equal(excerpt_from(b, b->client.count, &arena).first, b->client.count);
        world_run(b->w, 2000);
        assert_true(frees(b, 0, d, 0) && frees(b, 1, d, 0) && frees(b, 2, d, 0));
    }
    late = excerpt_from(b, 2, &arena);
    assert_int_equal(late.first, 2);
    assert_true(mk_bytes_eq(early.items.v[0], late.items.v[0]));
    assert_int_equal(mk_excerpt_check(&late, ticks, &first, NULL), MK_EREFUSED);
    first.spans_rotations = last.spans_rotations = true;
    assert_int_equal(mk_excerpt_check(&late, ticks, &first, NULL), 0);
    assert_int_equal(mk_excerpt_check(&early, ticks, &last, NULL), MK_EREFUSED);
    last.ancestry = mk_encode_in(
        &arena, &mk_ancestors_type,
        &(struct mk_ancestors){{true, first.roster}, mk_group_ancestry(bed_group(b, 0, 2))});
    assert_int_equal(mk_excerpt_check(&early, ticks, &last, NULL), 0);
    mk_arena_done(&arena);
    bed_free(b);
}

/* Its successor starts empty. */
static struct bed *retired(uint64_t grace_ms)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);
    const struct mk_reference next = bed_reference(b, 1);
    struct mk_retirement_marker m = mk_carry_marker(&next);

    bed_check(b, 0);
    mk_feed_close(b->client.feed);
    b->client.feed = NULL;
    for (unsigned i = 0; i < 3; i++) {
        b->members[i].founds_empty = true;
        bed_release(b, i);
    }
    m.replacement.v.coalition.some = false;
    m.effective_at = (struct mk_retirement_instant){
        mk_retirement_instant_AtTimestamp, .u.at_timestamp = {world_wall_ms(b->w, 0) + grace_ms}};
    assert_int_equal(bed_retire(b, 0, &m, 2), 0);
    world_run(b->w, 3000);
    mk_node_keep_history(b->members[0].node);
    return b;
}

static void test_data_that_exists_nowhere_else_stays(void **state)
{
    struct bed *b = retired(0);
    const struct mk_id old = bed_reference(b, 0).deployment;

    (void)state;
    pass_time(b, MK_FREED_RETIRED_MS);
    assert_true(mk_node_successor_of(b->members[0].node, &(struct mk_id){{0}}, &old));
    assert_false(frees(b, 0, 0, 0));
    assert_false(mk_node_free_retired(b->members[0].node, &old));
    world_run(b->w, MK_FREED_MARKED_MS); /* which that call has begun */
    assert_false(mk_node_free_retired(b->members[0].node, &old));
    bed_free(b);
}

static void test_an_abandoned_copy_stays_during_its_grace_or_if_it_was_carried(void **state)
{
    struct bed *b = retired(60000);
    struct mk_id id = bed_reference(b, 0).deployment;

    (void)state;
    assert_false(mk_node_free_abandoned(b->members[0].node, &id));
    world_run(b->w, 60000);
    assert_true(mk_node_free_abandoned(b->members[0].node, &id));
    bed_free(b);
    b = carried();
    id = bed_reference(b, 0).deployment;
    assert_false(mk_node_free_abandoned(b->members[0].node, &id));
    bed_free(b);
}

static bool is_believed(struct bed *b, struct mk_tombstone t, struct mk_roster known)
{
    struct mk_trust trust = b->trust;

    return mk_tombstones_follow((struct mk_tombstones){&t, 1}, &known, &trust) != NULL;
}

static void test_only_a_quorums_tombstone_counts_and_only_for_its_members(void **state)
{
    struct bed *b = retired(0);
    struct mk_roster first = bed_reference(b, 0).roster, next = bed_reference(b, 1).roster;
    struct mk_arena arena = {0};
    const struct mk_tombstone *real =
        mk_tombstone_of(b->members[0].node, &first.deployment, &arena);
    struct mk_last_head head = real->heads.v[0];
    struct mk_tombstone t = *real;
    struct mk_node *later = b->members[1].node;

    (void)state;
    assert_true(is_believed(b, t, first) && mk_tombstone_leads_to(&t, &next));
    assert_false(is_believed(b, t, next) || mk_tombstone_leads_to(&t, &first));
    t.marker.replacement.v.deployment.v.b[0] ^= 1;
    assert_false(is_believed(b, t, first));
    t = *real;
    head.certificate.signatures.n = 1;
    t.heads = (struct mk_last_heads){&head, 1};
    assert_false(is_believed(b, t, first));

    mk_host_close(mk_node_host_of(later, &first.deployment));
    mk_tombstones_take(mk_node_host_of(later, &next.deployment), (struct mk_tombstones){&t, 1});
    assert_null(mk_tombstone_of(later, &first.deployment, &arena));
    mk_tombstones_take(mk_node_host_of(later, &next.deployment), (struct mk_tombstones){real, 1});
    assert_non_null(mk_tombstone_of(later, &first.deployment, &arena));

    t.changes =
        (struct mk_carry_changes){&(struct mk_roster_change){.roster.peers = {b->peers, 1}}, 1};
    assert_false(mk_tombstone_leads_to(&t, &next)); /* most of them have left */
    next.peers.n = 1;
    assert_false(mk_tombstone_leads_to(real, &next));
    mk_arena_done(&arena);
    bed_free(b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_copy_is_freed_only_after_all_have_moved_and_the_grace),
        cmocka_unit_test(test_a_copy_is_freed_only_for_a_certified_and_whole_successor),
        cmocka_unit_test(test_copies_are_freed_through_crashes_and_the_first_file_still_works),
        cmocka_unit_test(test_an_absent_member_delays_it_for_a_week_and_can_still_return),
        cmocka_unit_test(test_a_copy_stays_while_its_successor_has_no_leader),
        cmocka_unit_test(test_a_copy_stays_while_its_successor_may_skip_an_input),
        cmocka_unit_test(test_a_copy_with_evidence_of_a_conflict_stays),
        cmocka_unit_test(test_a_kept_log_takes_no_memory_and_lasts_a_day_through_crashes),
        cmocka_unit_test(test_a_kept_log_goes_once_the_next_rotation_is_done_or_needs_its_room),
        cmocka_unit_test(test_a_log_with_a_large_snapshot_is_not_kept),
        cmocka_unit_test(test_a_kept_log_outlasts_an_outage_but_no_erasure),
        cmocka_unit_test(test_a_reader_delays_it_for_a_minute_and_then_still_gets_the_marker),
        cmocka_unit_test(test_only_a_command_that_was_not_applied_is_called_retired),
        cmocka_unit_test(test_a_client_that_follows_gets_its_lost_answer),
        cmocka_unit_test(test_the_first_and_the_last_file_verify_each_others_excerpts),
        cmocka_unit_test(test_data_that_exists_nowhere_else_stays),
        cmocka_unit_test(test_an_abandoned_copy_stays_during_its_grace_or_if_it_was_carried),
        cmocka_unit_test(test_only_a_quorums_tombstone_counts_and_only_for_its_members),
    };

    return cmocka_run_group_tests_name("freed", tests, NULL, NULL);
}
