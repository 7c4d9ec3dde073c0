/* A deployment hands its state to the next one: through crashes at each step, with absent and lying
 * members, and while a client with the first file writes and follows a feed. */
#include "carry_bed.h"
#include "group/group_int.h"

#include "collections/signatures.h"
#include "group/core/core.h"
#include "group/roster/carry.h"
#include "group/roster/carry_int.h"
#include "group/certificates/seals.h"
#include "node/client/carried.h"
#include "state/retirement.h"
#include "state/state_int.h"

#include <internal/carry.h>
#include <mosaik/consistency.h>
#include <mosaik/deployment.h>

#include <mosaik/map.h>
#include <mosaik/redeploy.h>
#include <mosaik/stored.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 60000u
#define THREE 7u
#define FOUR 15u

struct request {
    struct mk_exec exec;
    struct mk_get get;
    struct mk_wait wait;
    struct mk_buf value;
};

static void executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                     const struct mk_fault *fault)
{
    (void)outcome;
    (void)fault;
    mk_container_of(x, struct request, exec)->wait = (struct mk_wait){true, status};
}

static int execute_as(struct bed *b, struct bed_client *c, const char *command)
{
    struct request r = {.exec.cb = executed};

    assert_int_equal(mk_execute(c->bond, &r.exec, mk_str_bytes(mk_str_of(command)),
                                MK_STEP_CERTIFIED, PATIENCE_MS),
                     0);
    assert_true(world_run_until(b->w, mk_wait_done, &r.wait, UINT64_C(2) * PATIENCE_MS));
    return r.wait.status;
}

static void execute(struct bed *b, const char *command)
{
    assert_int_equal(execute_as(b, &b->client, command), 0);
}

static bool is_bound_to(const struct bed *b, const struct bed_client *c, unsigned deployment)
{
    const struct mk_id id = bed_reference(b, deployment).deployment;

    return mk_id_eq(&c->bond->component.deployment, &id);
}

static void test_three_carries_keep_everything_and_clients_follow(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new(1, 3, majority);
        struct mk_feed_cursor first, second;

        execute(b, "bulk 1");
        execute(b, "bulk 2");
        assert_true(mk_feed_cursor(b->client.feed, &first));
        bed_carry_all(b, 0, THREE);
        assert_true(mk_feed_cursor(b->client.feed, &second));
        bed_carry_all(b, 1, THREE);
        bed_carry_all(b, 2, THREE);
        assert_int_equal(mk_map_count(mk_group_surfaces(bed_group(b, 0, 3)), 0), 128);
        bed_check_new_client(b, BED_CLIENT + 1, 0, NULL);
        bed_check_new_client(b, BED_CLIENT + 2, 0, &second);
        for (unsigned i = 0; i < 3; i++) { /* all drop the old deployments */
            b->members[i].oldest = 3;
            bed_reboot(b, i);
        }
        bed_await_client(b, 3);
        bed_check(b, 3);
        bed_check_new_client(b, BED_CLIENT + 3, 0, &first);
        bed_check_new_client(b, BED_CLIENT + 4, 3, &first);
        bed_free(b);
    }
}

/* --- crashes ---------------------------------------------------------------------------------- */

enum step { PROPOSED, APPLIED, COPYING, DERIVED, SIGNED, STORING, STARTED, LOGGED, STEPS };

struct victim {
    struct bed *b;
    unsigned member;
    enum step step;
};

static bool has_reached(void *arg)
{
    const struct victim *v = arg;
    const struct mk_group *g = bed_group(v->b, v->member, 1);
    const struct mk_carry_progress *p = &g->carry->p;
    const struct mk_carry_steps steps = mk_group_ancestry(g);
    const bool reached[STEPS] = {true,
                                 mk_state_retired(bed_group(v->b, v->member, 0)->st),
                                 p->copy != NULL && !p->trial && p->copy->bytes > 0,
                                 p->copy != NULL && p->copy->info.size > 0,
                                 p->has_signed,
                                 g->found.known,
                                 g->drive.raft != NULL,
                                 steps.n > 0 && steps.v[0].carried.some};

    for (enum step step = v->step; step < STEPS; step++) {
        if (reached[step])
            return true;
    }
    return false;
}

static bool is_retired(void *b)
{
    return mk_state_retired(bed_group(b, 0, 0)->st);
}

/* victims 3: all at once, when member 0 has reached the step. */
static void crash_at(uint64_t seed, bool majority, unsigned victim, enum step step, bool power_cut)
{
    struct bed *b = bed_new(seed, 3, majority);
    const struct mk_reference next = bed_reference(b, 1);
    const struct mk_retirement_marker marker = mk_carry_marker(&next);

    bed_prepare(b, THREE);
    bed_carry(b, 0);
    assert_true(world_run_until(b->w, has_reached, &(struct victim){b, victim % 3, step}, 20000));
    for (unsigned i = 0; i < 3; i++) {
        if (i == victim || victim == 3)
            (power_cut ? world_crash : world_kill)(b->w, i);
    }
    b->client.writes = false;
    world_run(b->w, world_chaos(b->w, 2) * 1500);
    for (unsigned i = 0; i < 3; i++) {
        if (!world_is_up(b->w, i))
            world_restart(b->w, i);
    }
    for (unsigned tries = 0; !world_run_until(b->w, is_retired, b, 1000); tries++) {
        assert_true(tries < 30);
        (void)bed_retire(b, 0, &marker, 2); /* as `rotate` does, if the marker was lost */
    }
    bed_await_client(b, 1);
    bed_check(b, 1);
    for (unsigned i = 0; i < 3; i++) /* nobody had to fetch the state from another */
        assert_int_equal(bed_group(b, i, 1)->found.raft_id, bed_group(b, i, 0)->found.raft_id);
    bed_free(b);
}

static void test_each_member_is_killed_at_each_step(void **state)
{
    uint64_t seed = 100;

    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        for (unsigned victim = 0; victim <= 3; victim++) {
            for (enum step step = 0; step < STEPS; step++) {
                crash_at(seed++, majority, victim, step, /* power_cut= */ false);
                crash_at(seed++, majority, victim, step, /* power_cut= */ true);
            }
        }
    }
}

static void test_a_command_whose_answer_was_lost_is_applied_once(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 16; seed++) {
        struct bed *b = bed_new(seed, 3, seed % 2);
        const uint64_t *count = bed_counters(bed_group(b, 0, 0));

        bed_prepare(b, THREE);
        while (*count <= b->client.count)
            assert_true(world_step(b->w));
        world_isolate(b->w, BED_CLIENT);
        bed_carry(b, 0);
        for (unsigned i = 0; i < 3; i++)
            bed_await_voter(b, i, 1);
        for (unsigned i = 0; i < 3; i++) { /* so only the successor can give the first answer */
            b->members[i].oldest = 1;
            bed_reboot(b, i);
        }
        world_heal(b->w);
        bed_await_client(b, 1);
        bed_check(b, 1);
        bed_free(b);
    }
}

/* --- absent members and lost disks ------------------------------------------------------------ */

static void test_an_absent_member_takes_its_seat_later(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 8; how++) {
        const bool is_off = (how & 2) != 0, old_is_dropped = (how & 4) != 0;
        struct bed *b = bed_new(how, 4, how % 2);

        if (is_off)
            world_kill(b->w, 3);
        bed_await_client(b, 0);
        bed_carry_all(b, 0, THREE);
        for (unsigned i = 0; i < 3 && old_is_dropped; i++) {
            b->members[i].oldest = 1;
            bed_reboot(b, i);
        }
        world_run(b->w, 5000);
        bed_release(b, 3);
        if (is_off)
            world_restart(b->w, 3);
        bed_check(b, 1);
        world_kill(b->w, 0); /* now its vote and signature are needed */
        bed_await_client(b, 1);
        bed_check(b, 1);
        bed_free(b);
    }
}

static void assert_is_in_order(const struct mk_surfaces *s, size_t count)
{
    struct mk_range_cursor cursor = {0};
    struct mk_bytes key, value;
    char last[32] = "", text[32];

    for (; mk_map_range_next(s, 0, &(struct mk_range){0}, &cursor, &key, &value); count--) {
        snprintf(text, sizeof text, "%.*s", (int)key.n - 1, (const char *)key.p + 1);
        assert_true(strcmp(last, text) < 0);
        memcpy(last, text, sizeof last);
    }
    assert_int_equal(count, 0);
}

/* The successor's log begins after the carried state, so an empty disk must fetch a snapshot. */
static void test_an_ordered_map_is_carried_and_fetched_by_an_empty_member(void **state)
{
    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new_of(1, 3, majority, toy_new_ordered);
        struct mk_id hashes[3];

        execute(b, "bulk 2");
        execute(b, "bulk 10");
        bed_carry_all(b, 0, THREE);
        world_crash(b->w, 2);
        world_lose_disk(b->w, 2);
        b->members[2].oldest = 1;
        world_restart(b->w, 2);
        execute(b, "set bulk-10-5x new");
        bed_await_client(b, 1);
        bed_check(b, 1);
        world_run(b->w, 1000);
        assert_true(mk_consensus_snapshot(bed_group(b, 2, 1)->drive.raft) > 0);
        for (unsigned i = 0; i < 3; i++) {
            assert_is_in_order(mk_group_surfaces(bed_group(b, i, 1)), 129);
            hashes[i] = mk_trie_root(&bed_group(b, i, 1)->st->surfaces.v[0].map);
            assert_true(mk_id_eq(&hashes[i], &hashes[0]));
        }
        bed_free(b);
    }
}

static void test_no_raft_id_begins_twice(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 4; how++) {
        struct bed *b = bed_new(how, 3, how % 2);
        uint64_t used;

        bed_carry_all(b, 0, THREE);
        used = bed_group(b, 2, 1)->found.raft_id;
        world_crash(b->w, 2);
        if (how < 2) {
            b->members[2].loses_newest = true;
            world_restart(b->w, 2);
        } else { /* the old log is refilled first, so it has the marker again */
            world_lose_disk(b->w, 2);
            b->members[2].newest = 0;
            world_restart(b->w, 2);
            world_run(b->w, 10000);
            assert_true(mk_state_carries(bed_group(b, 2, 0)->st, NULL));
            bed_release(b, 2);
        }
        bed_check(b, 1);
        assert_int_not_equal(bed_group(b, 2, 1)->found.raft_id, used);
        bed_free(b);
    }
}

static void test_a_log_from_a_backup_does_not_vote_with_its_id_again(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);
    const struct mk_id old = bed_reference(b, 0).deployment;
    uint64_t used;

    (void)state;
    assert_int_equal(mk_stored_mark_old_log(world_node(b->w, 1), &old, NULL), 0);
    bed_reboot(b, 1); /* restored before the marker: that is forgotten once it has caught up */
    b->client.writes = false;
    bed_carry_all(b, 0, 3);
    world_run(b->w, 2000);
    assert_int_equal(mk_stored_mark_old_log(world_node(b->w, 2), &old, NULL), 0);
    used = bed_group(b, 2, 0)->found.raft_id;
    bed_reboot(b, 2);
    bed_release(b, 2);
    bed_check(b, 1);
    assert_int_not_equal(bed_group(b, 2, 1)->found.raft_id, used);
    bed_free(b);
}

static void test_a_member_without_room_is_not_ready(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);
    struct mk_carry_status s;

    (void)state;
    b->client.writes = false;
    world_disk_fail(b->w, 2, "snap/", MK_ENOSPACE, 1000);
    bed_release(b, 2);
    bed_prepare(b, 3);
    world_run(b->w, 1000);
    assert_true(mk_group_carry_status(bed_group(b, 2, 1), &s) && !s.ready);
    assert_non_null(strstr(s.why, "free some disk space"));
    bed_carry(b, 0);
    bed_await_client(b, 1);
    world_disk_fail(b->w, 2, NULL, 0, 0);
    bed_check(b, 1);
    bed_free(b);
}

static bool is_ready_with(struct bed *b, uint64_t used, uint64_t unused)
{
    struct mk_carry_status s;

    world_headroom(b->w, 2, (struct mk_headroom){used, unused, UINT64_MAX, UINT64_MAX});
    assert_true(mk_group_carry_status(bed_group(b, 2, 1), &s));
    assert_true(s.ready || strstr(s.why, "give it more memory") != NULL);
    return s.ready;
}

static void test_a_member_without_memory_is_not_ready_and_makes_no_copy(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);
    char command[32];

    (void)state;
    b->client.writes = false;
    for (unsigned i = 0; i < 200; i++) { /* about 50 kB */
        snprintf(command, sizeof command, "set k%u v", i);
        execute(b, command);
    }
    bed_prepare(b, THREE);
    assert_true(is_ready_with(b, 60000, 140000));
    assert_false(is_ready_with(b, 120000, 80000));   /* it would fit, and then refuse writes */
    assert_true(is_ready_with(b, 8000000, 2000000)); /* the copy makes no difference */
    assert_false(is_ready_with(b, 20000, 20000));
    bed_carry(b, 0);
    bed_await_client(b, 1);
    b->client.writes = false;
    world_run(b->w, 20000);
    assert_false(is_ready_with(b, 20000, 20000));
    world_headroom(b->w, 2, (struct mk_headroom){0, UINT64_MAX, UINT64_MAX, UINT64_MAX});
    bed_check(b, 1);
    bed_free(b);
}

/* --- false states ----------------------------------------------------------------------------- */

static void test_a_member_with_a_false_state_is_outvoted_and_refilled(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 6; how++) {
        const unsigned liar = how / 2;
        struct bed *b = bed_new(how, 3, how % 2);

        bed_prepare(b, THREE);
        bed_counters(bed_group(b, liar, 0))[1] = 666;
        bed_carry(b, 0);
        bed_await_client(b, 1);
        bed_check(b, 1);
        bed_free(b);
    }
}

/* A certificate of deployment 1 with a false state, signed by these keys. Lent from arena. */
static struct mk_carried forge(struct bed *b, const struct mk_key *const *keys, size_t n,
                               struct mk_arena *arena)
{
    static const uint64_t ids[] = {1, 2, 3, 4};
    const struct mk_reference old = bed_reference(b, 0), next = bed_reference(b, 1);
    struct mk_peer_signature *v = mk_arena_take(arena, n * sizeof *v);
    struct mk_carried c = {{.from = old.deployment,
                            .last_roster = mk_roster_id(&old.roster),
                            .founding = {next.deployment,
                                         next.roster,
                                         {ids, b->n},
                                         .default_operator = next.operator_},
                            .state = {{6}}},
                           {v}};
    struct mk_buf message = {0};

    mk_carry_message(&message, &c.carry);
    for (size_t i = 0; i < n; i++) {
        struct mk_signature signature;

        mk_sign(keys[i], mk_buf_bytes(&message), &signature);
        mk_signatures_insert(v, &c.signatures.n, &keys[i]->peer, &signature);
    }
    mk_buf_done(&message);
    return c;
}

/* With member 2 absent, member 3 lies and has the operator's key. */
static void test_a_liar_and_the_operator_convince_no_member_and_no_reader(void **state)
{
    struct bed *b = bed_new(1, 4, /* majority= */ true);
    const struct mk_reference next = bed_reference(b, 1);
    const struct mk_retirement_marker marker = mk_carry_marker(&next);
    struct mk_arena arena = {0};
    const struct mk_carried forged =
        forge(b, (const struct mk_key *[]){&b->keys[3], &b->operator_}, 2, &arena);
    const struct mk_carried vote = forge(b, (const struct mk_key *[]){&b->keys[3]}, 1, &arena);
    const struct mk_carry_step step = {forged.carry.from, .carried = {true, forged}};
    struct mk_group *liar;

    (void)state;
    b->client.writes = false;
    bed_prepare(b, FOUR);
    assert_int_equal(bed_retire(b, 0, &marker, 0), MK_EREFUSED);
    liar = bed_group(b, 3, 1);
    liar->st->ancestry.steps = (struct mk_carry_steps){&step, 1};
    mk_member_send_all(liar,
                       &(struct mk_member_message){mk_member_message_Carried, .u.carried = forged});
    mk_member_send_all(liar,
                       &(struct mk_member_message){mk_member_message_Carried, .u.carried = vote});
    mk_member_send_all(liar, &(struct mk_member_message){mk_member_message_Founding,
                                                         .u.founding = forged.carry.founding});
    assert_true(mk_carried_expect(b->client.bond));
    world_run(b->w, 15000);
    assert_true(is_bound_to(b, &b->client, 0));
    for (unsigned i = 0; i < 3; i++)
        assert_true(mk_carry_waits(bed_group(b, i, 1)));
    bed_counters(bed_group(b, 3, 0))[1] = 666;
    world_isolate(b->w, 3);
    world_run(b->w, 2000);
    bed_carry(b, 0);
    bed_await_client(b, 1);
    world_kill(b->w, 3);
    bed_check(b, 1);
    mk_arena_done(&arena);
    bed_free(b);
}

static void test_only_a_quorum_of_the_newest_roster_moves_a_reader(void **state)
{
    struct bed *b = bed_new(1, 4, /* majority= */ true);
    const struct mk_key *const keys[] = {&b->keys[0], &b->keys[1], &b->keys[2]};
    struct mk_roster roster = bed_reference(b, 0).roster;
    struct mk_arena arena = {0};
    const struct mk_carried two = forge(b, keys, 2, &arena), three = forge(b, keys, 3, &arena);
    struct mk_carried edited = three;

    (void)state;
    assert_int_equal(mk_carried_follows(&three, &roster, &b->trust, NULL), 0);
    assert_int_equal(mk_carried_follows(&two, &roster, &b->trust, NULL), MK_ESIGNATURE);
    edited.carry.state.b[0]++;
    assert_int_equal(mk_carried_follows(&edited, &roster, &b->trust, NULL), MK_ESIGNATURE);
    roster.epoch++; /* the signers may have left since */
    assert_int_equal(mk_carried_follows(&three, &roster, &b->trust, NULL), MK_ESIGNATURE);
    mk_arena_done(&arena);
    bed_free(b);
}

static void test_nobody_signs_before_the_marker_is_sealed(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    bed_check(b, 0);
    bed_prepare(b, THREE);
    mk_seals_pause(bed_group(b, 1, 0), true);
    mk_seals_pause(bed_group(b, 2, 0), true);
    bed_carry(b, 0);
    assert_true(world_run_until(b->w, is_retired, b, PATIENCE_MS));
    world_run(b->w, 3000);
    assert_false(bed_group(b, 0, 1)->carry->p.has_signed);
    mk_seals_pause(bed_group(b, 1, 0), false);
    bed_await_client(b, 1);
    bed_check(b, 1);
    bed_free(b);
}

/* --- the operator ----------------------------------------------------------------------------- */

static bool has_signed(void *b)
{
    return bed_group(b, 0, 1)->carry->p.has_signed;
}

static void test_a_release_cannot_make_the_successor_start_empty(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    bed_release(b, 0);
    bed_carry(b, 0);
    assert_true(world_run_until(b->w, has_signed, b, PATIENCE_MS));
    for (unsigned i = 0; i < 3; i++)
        b->members[i].founds_empty = true;
    b->members[0].oldest = 1; /* so only its own record tells the founder what it has signed */
    bed_reboot(b, 0);
    world_run(b->w, 1000);
    assert_true(mk_carry_waits(bed_group(b, 0, 1)));
    bed_release(b, 1);
    bed_release(b, 2);
    bed_await_client(b, 1);
    bed_check(b, 1);
    bed_free(b);
}

static void test_a_marker_does_not_capture_another_component(void **state)
{
    static const struct mk_acl_composition open_to_all;

    (void)state;
    for (unsigned same_stable_id = 0; same_stable_id < 2; same_stable_id++) {
        struct bed *b = bed_new(1, 3, /* majority= */ false);
        const struct mk_reference r = bed_reference(b, 1);
        const struct mk_component_options other = {
            .label = MK_STR_INIT("other"),
            .stable_id = same_stable_id ? r.stable_id : r.deployment,
            .deployment = r.deployment,
            .roster = &r.roster,
            .acl = &open_to_all,
            .machine = toy_new(),
            .trust = {same_stable_id ? MK_TRUST_MAJORITY : MK_TRUST_ALL, same_stable_id}};

        assert_int_equal(mk_node_add(b->members[0].node, &other, NULL), 0);
        bed_carry(b, 0);
        assert_true(world_run_until(b->w, is_retired, b, PATIENCE_MS));
        world_run(b->w, 1000);
        assert_false(mk_carry_waits(bed_group(b, 0, 1)));
        bed_free(b);
    }
}

static void test_a_marker_that_would_strand_the_state_is_refused(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);
    struct mk_reference wrong[5];
    struct mk_retirement_marker m;

    (void)state;
    bed_carry_all(b, 0, THREE);
    for (unsigned i = 0; i < MK_COUNT(wrong); i++)
        wrong[i] = bed_reference(b, i == 0 ? 0 : 2);
    wrong[1].roster.peers.n--;
    wrong[2].trust = (struct mk_trust){0};
    wrong[3].stable_id.b[1]++;
    for (unsigned i = 0; i < MK_COUNT(wrong); i++) {
        m = mk_carry_marker(&wrong[i]);
        m.effective_at.u.at_sequence.seq = i == 4 ? 100 : 0;
        assert_int_equal(bed_retire(b, 1, &m, 2), MK_EREFUSED);
    }
    bed_free(b);
}

/* --- readers ---------------------------------------------------------------------------------- */

static void looked_up(struct mk_get *g, int status, struct mk_bytes value,
                      const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct request *r = mk_container_of(g, struct request, get);

    (void)c;
    (void)fault;
    assert_int_equal(status, 0);
    mk_buf_put(&r->value, value.p, value.n);
    r->wait.done = true;
}

static bool is_synced(void *map)
{
    return mk_map_synced(map);
}

static void assert_value(struct bed *b, struct bed_client *c, bool whole_map, const char *expected)
{
    const struct mk_id surface = mk_surface_id(&cluster_surfaces[0], &c->bond->reference.stable_id);
    struct request r = {.get.cb = looked_up};
    struct mk_buf key = {0}, value = {0};
    struct mk_map *map = NULL;
    struct mk_bytes got;

    toy_text(&key, "k");
    toy_text(&value, expected);
    if (whole_map) {
        assert_int_equal(mk_map_open(c->bond, &map, &cluster_surfaces[0], NULL, NULL), 0);
        assert_true(world_run_until(b->w, is_synced, map, PATIENCE_MS));
        assert_int_equal(mk_map_read(map, mk_buf_bytes(&key), &got), 0);
    } else {
        assert_int_equal(
            mk_client_get(c->bond->client, &r.get, &surface, mk_buf_bytes(&key), 0, PATIENCE_MS),
            0);
        assert_true(world_run_until(b->w, mk_wait_done, &r.wait, PATIENCE_MS));
        got = mk_buf_bytes(&r.value);
    }
    assert_true(mk_bytes_eq(got, mk_buf_bytes(&value)));
    mk_map_close(map);
    mk_buf_done(&key);
    mk_buf_done(&value);
    mk_buf_done(&r.value);
}

static void test_the_old_file_never_gives_an_outdated_value(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    execute(b, "set k old");
    bed_carry_all(b, 0, THREE);
    execute(b, "set k new");
    for (unsigned whole_map = 0; whole_map < 2; whole_map++) {
        struct bed_client c;

        bed_client_open(b, &c, BED_CLIENT + 1 + whole_map, bed_reference(b, 0), NULL);
        mk_feed_close(c.feed);
        c.feed = NULL;
        assert_value(b, &c, whole_map, "new");
        bed_client_close(&c);
    }
    bed_free(b);
}

static void test_a_peer_that_only_the_successor_admits_can_use_the_old_file(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 4; how++) {
        struct bed *b = bed_new(how, 3, how % 2);
        const struct mk_acl_clause clauses[] = {
            {mk_acl_clause_PeerList, .u.peer_list = {{mk_network_peer(b->client.network), 1}}},
            {mk_acl_clause_GateReaders}};
        struct bed_client c;

        b->first_acl.clauses = (struct mk_acl_clauses){clauses, 1 + how / 2};
        for (unsigned i = 0; i < 3; i++)
            bed_reboot(b, i);
        bed_await_client(b, 0);
        bed_client_open(b, &c, BED_CLIENT + 1, bed_reference(b, 0), NULL);
        mk_feed_close(c.feed);
        c.feed = NULL;
        assert_int_equal(execute_as(b, &c, "set k early"), MK_EREFUSED);
        bed_carry_all(b, 0, THREE);
        world_run(b->w, 6000); /* until the client asks members that refused it again */
        assert_int_equal(execute_as(b, &c, "set k late"), 0);
        bed_client_close(&c);
        bed_check_new_client(b, BED_CLIENT + 2, 0, NULL);
        bed_free(b);
    }
}

/* Only the successor replaces lost hosts, so sooner or later the old deployment has no majority.
 * A member that restarts then never applies the marker again. */
static void test_the_old_file_needs_only_one_member_of_its_deployment(void **state)
{
    enum { COMMAND, QUERY, BARRIER, KINDS };

    (void)state;
    for (unsigned how = 0; how < 6; how++) {
        const bool majority = how % 2, restarts = how >= 2, refuses = how >= 4;
        struct bed *b = bed_new(1, 3, majority);
        const struct mk_acl_clause only_first = {
            mk_acl_clause_PeerList, .u.peer_list = {{mk_network_peer(b->client.network), 1}}};

        bed_carry_all(b, 0, THREE);
        for (unsigned i = 1; i < 3; i++) {
            b->members[i].oldest = 1;
            bed_reboot(b, i);
        }
        b->first_acl.clauses = (struct mk_acl_clauses){&only_first, refuses};
        b->members[0].oldest = refuses;
        if (restarts)
            bed_reboot(b, 0);
        if (refuses) /* the node finds the pair in either order */
            bed_open_late(b, 0, 0);
        bed_await_client(b, 1);
        for (unsigned kind = 0; kind < (majority ? KINDS : BARRIER); kind++) {
            const unsigned node = BED_CLIENT + 1 + kind;
            struct request q = {.exec.cb = executed};
            struct bed_client c;

            bed_client_open(b, &c, node, bed_reference(b, 0), NULL);
            for (unsigned i = 1; i < 3; i++) { /* they would say that they run another one */
                world_cut(b->w, node, i);
                world_cut(b->w, i, node);
            }
            mk_feed_close(c.feed);
            c.feed = NULL;
            assert_int_equal(
                kind == BARRIER ? mk_barrier(c.bond, &q.exec, &cluster_surfaces[0], PATIENCE_MS)
                : kind == QUERY
                    ? mk_bond_ask_newest(c.bond, &q.exec, &cluster_surfaces[0], PATIENCE_MS)
                    : mk_execute(c.bond, &q.exec, mk_str_bytes(MK_STR("set k v")),
                                 MK_STEP_CERTIFIED, PATIENCE_MS),
                0);
            assert_true(world_run_until(b->w, mk_wait_done, &q.wait, 1000));
            assert_int_equal(q.wait.status, 0);
            assert_true(is_bound_to(b, &c, 1));
            bed_client_close(&c);
        }
        bed_free(b);
    }
}

static void test_a_pinned_file_stays(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);
    struct mk_reference pinned = bed_reference(b, 0);
    struct bed_client c;

    (void)state;
    bed_carry_all(b, 0, THREE);
    pinned.content_hash = (struct mk_opt_id){true, pinned.deployed_content};
    bed_client_open(b, &c, BED_CLIENT + 1, pinned, NULL);
    assert_int_equal(execute_as(b, &c, "add 0"), MK_ERETIRED);
    assert_true(is_bound_to(b, &c, 0));
    bed_client_close(&c);
    bed_free(b);
}

static struct mk_buf record_of(const struct bed *b, unsigned deployment, uint64_t version)
{
    const struct mk_reference r = bed_reference(b, deployment);
    struct mk_deployment d = {r.stable_id, r.deployment, r.deployed_content,
                              version,     r.roster,     {r.addresses, r.n_addresses}};
    struct mk_buf record = {0};

    mk_deployment_sign(&d, &b->operator_);
    mk_encode(&record, &mk_deployment_type, &d);
    return record;
}

static void publish(struct bed *b, unsigned deployment)
{
    struct mk_buf record = record_of(b, deployment, deployment + 1);

    assert_int_equal(mk_network_publish(b->client.network, mk_buf_bytes(&record), NULL), 0);
    mk_buf_done(&record);
}

static bool knows_a_deployment(void *arg)
{
    const struct bed *b = arg;
    const struct mk_id stable_id = bed_reference(b, 0).stable_id;
    struct mk_deployment d;

    return mk_discovery_deployment(b->members[2].node->network->discovery, &d, &stable_id,
                                   &b->operator_.peer) == 0;
}

/* As when it first has to compile a module. The other Deployment is newer, or has its version. */
static void test_a_member_opens_after_its_node_has_heard_of_another_deployment(void **state)
{
    (void)state;
    for (unsigned version = 1; version <= 2; version++) {
        struct bed *b = bed_new(1, 3, /* majority= */ true);
        struct mk_buf record = record_of(b, 0, version);

        bed_carry_all(b, 0, THREE);
        publish(b, 1);
        b->members[2].oldest = 1;
        bed_reboot(b, 2);
        assert_true(world_run_until(b->w, knows_a_deployment, b, PATIENCE_MS));
        b->first_record = mk_buf_bytes(&record);
        bed_open_late(b, 2, 0);
        bed_await_voter(b, 2, 1);
        assert_non_null(bed_group(b, 2, 0));
        bed_free(b);
        mk_buf_done(&record);
    }
}

static void test_deployments_neither_cancel_calls_nor_move_a_client_back(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);

    (void)state;
    bed_prepare(b, THREE);
    world_pause(b->w, BED_CLIENT);
    bed_carry(b, 0);
    world_run(b->w, 1500);
    world_resume(b->w, BED_CLIENT);
    publish(b, 1); /* it comes before the client has heard of the marker */
    bed_await_client(b, 1);
    bed_carry_all(b, 1, THREE);
    bed_carry_all(b, 2, THREE);
    publish(b, 2);
    world_run(b->w, 100);
    assert_true(is_bound_to(b, &b->client, 3));
    bed_free(b);
}

struct citing {
    uint64_t last, wanted; /* items */
    struct mk_fault ended;
};

static void cite(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct citing *c = mk_evidence_feed_owner(feed);

    if (!e->marker)
        assert_int_equal(e->index, ++c->last);
}

static void cite_no_more(struct mk_evidence_feed *feed, int status, const struct mk_fault *fault)
{
    mk_fault(&((struct citing *)mk_evidence_feed_owner(feed))->ended, status, "%s", fault->text);
}

static bool has_cited(void *arg)
{
    const struct citing *c = arg;

    return c->last >= c->wanted || c->ended.text[0] != '\0';
}

static void test_an_evidence_feed_repeats_nothing_or_ends_with_advice(void **state)
{
    static const struct mk_evidence_feed_cbs cbs = {cite, .ended = cite_no_more};

    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new(1, 3, majority);
        const struct mk_reference first = bed_reference(b, 0);
        const struct mk_evidence_surface surface = {&cluster_surfaces[1]};
        struct citing c = {.wanted = b->client.items};
        struct mk_evidence_feed *feed;
        struct mk_bond *bond;

        assert_int_equal(mk_bond_open(b->client.network, &bond, &first, NULL), 0);
        mk_evidence_feed_open(bond, &feed, &surface, 0, NULL, &cbs, &c);
        assert_true(world_run_until(b->w, has_cited, &c, PATIENCE_MS));
        bed_carry_all(b, 0, THREE);
        publish(b, 1);
        c.wanted = b->client.items;
        assert_true(world_run_until(b->w, has_cited, &c, PATIENCE_MS));
        if (majority)
            assert_non_null(strstr(c.ended.text, "get that file or handshake"));
        else
            assert_int_equal(c.last, c.wanted);
        mk_evidence_feed_close(feed);
        mk_bond_close(bond);
        bed_free(b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_three_carries_keep_everything_and_clients_follow),
        cmocka_unit_test(test_a_command_whose_answer_was_lost_is_applied_once),
        cmocka_unit_test(test_an_absent_member_takes_its_seat_later),
        cmocka_unit_test(test_an_ordered_map_is_carried_and_fetched_by_an_empty_member),
        cmocka_unit_test(test_no_raft_id_begins_twice),
        cmocka_unit_test(test_a_log_from_a_backup_does_not_vote_with_its_id_again),
        cmocka_unit_test(test_a_member_without_room_is_not_ready),
        cmocka_unit_test(test_a_member_without_memory_is_not_ready_and_makes_no_copy),
        cmocka_unit_test(test_a_member_with_a_false_state_is_outvoted_and_refilled),
        cmocka_unit_test(test_a_liar_and_the_operator_convince_no_member_and_no_reader),
        cmocka_unit_test(test_only_a_quorum_of_the_newest_roster_moves_a_reader),
        cmocka_unit_test(test_nobody_signs_before_the_marker_is_sealed),
        cmocka_unit_test(test_a_release_cannot_make_the_successor_start_empty),
        cmocka_unit_test(test_a_marker_does_not_capture_another_component),
        cmocka_unit_test(test_a_marker_that_would_strand_the_state_is_refused),
        cmocka_unit_test(test_the_old_file_never_gives_an_outdated_value),
        cmocka_unit_test(test_a_peer_that_only_the_successor_admits_can_use_the_old_file),
        cmocka_unit_test(test_the_old_file_needs_only_one_member_of_its_deployment),
        cmocka_unit_test(test_a_pinned_file_stays),
        cmocka_unit_test(test_a_member_opens_after_its_node_has_heard_of_another_deployment),
        cmocka_unit_test(test_deployments_neither_cancel_calls_nor_move_a_client_back),
        cmocka_unit_test(test_an_evidence_feed_repeats_nothing_or_ends_with_advice),
        cmocka_unit_test(test_each_member_is_killed_at_each_step),
    };

    if (getenv("CARRY_ONLY") != NULL)
        cmocka_set_test_filter(getenv("CARRY_ONLY"));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
