/* Upgrades of a committee's module, in the simulator. The modules are made up (code_bed.h). */
#include "cluster.h"
#include "code_bed.h"
#include "group/core/order.h"
#include "group/files/files.h"
#include "group/group_int.h"
#include "group/admin/code_in_force.h"
#include "group/requests/consent.h"
#include "group/roster/roster.h"
#include "group/upkeep/undecided.h"
#include "group/signed.h"
#include "state/runs.h"

#include <internal/fork.h>
#include <mosaik/replay.h>
#include <mosaik/roster.h>

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 300000u
#define QUIET_MS 5000u /* in which something must not happen */
#define COPY_NODE 32u
#define SEEDS 12u
#define LONG_SEEDS 500u
#define FOR_EACH(i, bits)                    \
    for (unsigned(i) = 0; (i) < c->n; (i)++) \
        if (((bits) >> (i)&1) != 0)

static struct cluster *c;
static const char *chains[CLUSTER_MEMBERS_MAX];
static uint64_t sessions;

/* What each member's map said after the entry before. */
static struct seen {
    uint64_t index;
    size_t n_periods, n_approvals;
    struct coa_code_approval approvals[MK_ROSTER_MAX];
} seen[CLUSTER_MEMBERS_MAX];

/* While these members lead, they propose only their own commands. The linker wraps the function. */
static unsigned censors, n_dropped;

unsigned real_take(struct mk_group *g, struct mk_blob **ret,
                   unsigned room) __asm__("__real_mk_pending_take");
unsigned censored_take(struct mk_group *g, struct mk_blob **ret,
                       unsigned room) __asm__("__wrap_mk_pending_take");

unsigned censored_take(struct mk_group *g, struct mk_blob **ret, unsigned room)
{
    mk_list_each_of (struct mk_pending, p, &g->commands.queue, input.queue) {
        if ((censors >> g->members.self & 1) != 0 && !mk_peer_eq(&p->sender, mk_net_self(g->net))) {
            mk_list_del(&p->input.queue);
            n_dropped++;
        }
    }
    return real_take(g, ret, room);
}

static struct mk_state *state_of(unsigned i)
{
    return cluster_group(c, i)->st;
}

static struct code_map map_of(struct mk_state *st, struct mk_arena *a)
{
    struct code_map map;

    assert_true(organism_code_read(&map, mk_state_machine(st), mk_state_surfaces(st), a));
    return map;
}

static const char *history_of(unsigned i)
{
    return bed_history(mk_state_machine(state_of(i)), mk_state_surfaces(state_of(i)));
}

/* --- invariants, after every entry on every member -------------------------------------------- */

static void check_quorum(struct mk_state *st, const struct seen *before,
                         const struct coa_code_module *m)
{
    size_t votes = 0;

    for (const struct coa_code_approval *x = before->approvals;
         x < before->approvals + before->n_approvals; x++)
        votes +=
            mk_roster_has(mk_state_roster(st), &x->member) && coa_code_module_eq(&x->module, m);
    if (votes < mk_trust_quorum(mk_state_trust(st), mk_state_roster(st)))
        cluster_violation("a module began with %zu approvals", votes);
}

static void check_entry(void *process, uint64_t index)
{
    const struct process *p = process;
    struct seen *before = &seen[p->i];
    struct mk_arena a = {0};
    struct code_map map;

    if (p->group == NULL)
        return;
    map = map_of(p->group->st, &a);
    if (map.n_periods > 1 && index == before->index + 1 && map.n_periods > before->n_periods)
        check_quorum(p->group->st, before, &map.periods[map.n_periods - 1].module);
    if (map.n_periods > 0 &&
        strchr(chains[p->i], map.periods[map.n_periods - 1].module.file.hash.b[0]) == NULL)
        cluster_violation("member %u goes on without the module in force", p->i);
    if (!bed_notes_match_map(mk_state_machine(p->group->st), mk_state_surfaces(p->group->st)))
        cluster_violation("on member %u another module has run than the code map names", p->i);
    *before = (struct seen){index, map.n_periods, map.approvals.n};
    for (size_t i = 0; i < map.approvals.n; i++)
        before->approvals[i] = map.approvals.v[i];
    mk_arena_done(&a);
}

/* --- waiting ---------------------------------------------------------------------------------- */

static void run_until(bool (*holds)(void *arg), void *arg)
{
    struct mk_group_status s;

    if (world_run_until(c->w, holds, arg, PATIENCE_MS))
        return;
    for (unsigned i = 0; i < c->n; i++) {
        if (cluster_group(c, i) == NULL)
            continue;
        cluster_status(c, i, &s);
        print_error("member %u with %s at %s: %s, applied %" PRIu64 " of %" PRIu64 ": %s\n", i,
                    chains[i], history_of(i), mk_group_state_name(s.state), s.applied, s.last,
                    s.why);
    }
    fail_msg("seed %" PRIu64 ", %u members, trust %d", c->o.seed, c->n, c->o.trust);
}

struct goal {
    unsigned members;
    const char *history;
    char failed; /* or 0 */
};

static char failure_of(unsigned i)
{
    struct mk_arena a = {0};
    const struct coa_code_opt_failure failure = map_of(state_of(i), &a).failure;

    mk_arena_done(&a);
    return (char)(failure.some ? failure.v.module.file.hash.b[0] : 0);
}

static bool is_reached(void *arg)
{
    const struct goal *goal = arg;
    struct mk_id first = MK_ZERO_ID;

    FOR_EACH(i, goal->members)
    {
        const struct mk_group *g = cluster_group(c, i);

        if (g == NULL || !g->order.is_open || g->life.state == MK_GROUP_FAILED ||
            mk_group_withholds(g) || mk_state_index(g->st) < mk_order_index(g, MK_ORDER_LAST) ||
            strcmp(history_of(i), goal->history) != 0 || failure_of(i) != goal->failed)
            return false;
    }
    FOR_EACH(i, goal->members)
    {
        const struct mk_id hash = mk_state_hash(state_of(i));

        if (!mk_id_is_zero(&first) && !mk_id_eq(&first, &hash))
            return false;
        first = hash;
    }
    return cluster_leader(c) >= 0 && (goal->members >> cluster_leader(c) & 1) != 0;
}

static void await(unsigned members, const char *history, char failed)
{
    run_until(is_reached, &(struct goal){members, history, failed});
}

static const char *why_stopped(unsigned i)
{
    const struct process *p = cluster_process(c, i);

    if (p == NULL)
        return NULL;
    if (p->group == NULL)
        return p->failed;
    return p->group->life.state == MK_GROUP_FAILED ? p->group->life.failure : NULL;
}

static bool has_stopped(void *member)
{
    const unsigned i = *(unsigned *)member;

    if (cluster_group(c, i) != NULL && cluster_warns(c, i, "is refused"))
        cluster_violation("member %u accuses an honest member", i);
    return why_stopped(i) != NULL;
}

static void await_stop(unsigned member, char module)
{
    struct mk_id lacked = {0};

    run_until(has_stopped, &member);
    if (!organism_code_lacked(why_stopped(member), &lacked) || lacked.b[0] != (uint8_t)module)
        fail_msg("member %u: %s", member, why_stopped(member));
}

/* --- acting ----------------------------------------------------------------------------------- */

struct sent {
    struct mk_submit submit;
    unsigned member;
    bool ended;
    int status;
};

static void sent_ended(struct mk_submit *s, int status, const struct mk_outcome *o)
{
    struct sent *x = mk_container_of(s, struct sent, submit);

    (void)o;
    x->ended = true;
    x->status = status;
}

static bool has_ended(void *sent)
{
    return ((struct sent *)sent)->ended;
}

/* A member may answer after the test has lost interest, so requests are never freed. */
static struct sent *send_command(unsigned member, struct mk_bytes command)
{
    static struct sent all[1024];
    struct sent *x = &all[++sessions % MK_COUNT(all)];

    *x = (struct sent){{sent_ended}, member};
    x->status = mk_group_submit(cluster_group(c, member), &x->submit, sessions, 1, command);
    x->ended = x->status != 0;
    return x;
}

static struct sent *send_approval(unsigned member, char letter)
{
    const struct coa_code_module module = bed_module(letter);
    struct mk_buf command = {0};
    struct sent *x;

    organism_code_put_approval(&command, letter != 0 ? &module : NULL);
    x = send_command(member, mk_buf_bytes(&command));
    mk_buf_done(&command);
    return x;
}

static void expect_done(struct sent *x)
{
    run_until(has_ended, x);
    assert_int_equal(x->status, 0);
}

/* The letter 0 withdraws. */
static void approve(unsigned members, char letter)
{
    FOR_EACH(i, members)
    expect_done(send_approval(i, letter));
}

static struct sent *send_note(unsigned member)
{
    return send_command(member, MK_BYTES(&(uint8_t){BED_NOTE}, 1));
}

static unsigned leader(void)
{
    assert_true(cluster_leader(c) >= 0);
    return (unsigned)cluster_leader(c);
}

static struct mk_machine *new_machine(void)
{
    return bed_machine(c != NULL ? chains[c->booting] : "A");
}

static void reopen(unsigned members, const char *chain)
{
    FOR_EACH(i, members)
    {
        world_kill(c->w, i);
        chains[i] = chain;
        world_restart(c->w, i);
    }
}

static unsigned found(struct cluster_options o)
{
    const unsigned all = (1u << o.n) - 1;

    for (unsigned i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        chains[i] = "A";
        seen[i] = (struct seen){0};
    }
    censors = n_dropped = 0;
    bed_set_limit(1u << 20);
    o.applied = check_entry;
    o.machine = new_machine;
    c = cluster_new(&o);
    await(all, "A", 0);
    expect_done(send_note(0));
    return all;
}

static void end(void)
{
    cluster_free(c);
    c = NULL;
    bed_done();
}

/* Four members, of which a quorum is three under both trusts. */
static unsigned found_four(unsigned seed, unsigned spares)
{
    return found((struct cluster_options){
        seed + 1, 4, spares, .trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY});
}

static void expect_no_change(unsigned members, const char *history, char failed)
{
    world_run(c->w, QUIET_MS);
    await(members, history, failed);
}

/* Returns the error of a replay of that member's disk, after comparing the states if it is 0. */
static int replay(unsigned member, const char *chain, struct mk_fault *reterr)
{
    const struct mk_replay_options o = {c->stable_id, c->deployment, &c->roster, bed_machine(chain),
                                        cluster_trust(c)};
    struct mk_replay *r = NULL;
    struct mk_id state, live = mk_state_hash(state_of(member));
    uint64_t index;
    int rv;

    world_kill(c->w, COPY_NODE);
    world_disk_copy(c->w, COPY_NODE, member, NULL);
    rv = mk_replay_open(world_node(c->w, COPY_NODE), &r, &o, reterr);
    if (rv != 0)
        return rv;
    mk_replay_position(r, &index, &state);
    mk_replay_close(r);
    assert_int_equal(index, mk_state_index(state_of(member)));
    assert_true(mk_id_eq(&state, &live));
    return 0;
}

/* --- scenarios -------------------------------------------------------------------------------- */

static void only_a_quorum_for_one_module_begins_it(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 0);

        reopen(all, "AB"); /* so all of them know the revision */
        expect_no_change(all, "A", 0);
        approve(0x3, 'B');
        approve(0x3, 'B');
        approve(0xc, 'R');
        expect_no_change(all, "A", 0);
        approve(0x1, 0);
        approve(0x4, 'B');
        expect_no_change(all, "A", 0);
        approve(0x8, 'B');
        await(all, "AB", 0);
        expect_done(send_note(0));
        await(all, "AB", 0);
        assert_string_equal(bed_notes(mk_state_surfaces(state_of(2))), "A0 A0 B1 B1");
        end();
    }
}

static void a_leader_cannot_force_a_revision(void **state)
{
    const unsigned all = found_four(1, 0);

    (void)state;
    reopen(0x7, "AB");
    await(all, "A", 0);
    (void)mk_order_submit(cluster_group(c, leader()),
                          &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("bed"), 1}},
                          NULL);
    (void)mk_order_submit(cluster_group(c, leader()),
                          &(struct mk_logged){mk_logged_Revise, .u.revise = {MK_STR("other"), 1}},
                          NULL);
    expect_done(send_note(0));
    expect_no_change(all, "A", 0);
    FOR_EACH(i, all)
    assert_int_equal(mk_state_machine(state_of(i))->revision, 0);
    end();
}

/* It may lead, and it may have been opened with a rival for the same revision. */
static void a_member_without_the_module_stops_and_resumes(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 8; seed++) {
        const unsigned all = found_four(seed, 0), odd = (leader() + seed / 2 % 2) % 4;
        const unsigned others = all & ~(1u << odd);
        struct mk_fault why;
        struct mk_id lacked;

        reopen(others, "AB");
        if (seed >= 4)
            reopen(1u << odd, "AR");
        await(all, "A", 0);
        while (seed / 2 % 2 == 0 && cluster_leader(c) != (int)odd) {
            (void)mk_group_transfer(cluster_group(c, leader()), &c->peers[odd]);
            expect_no_change(all, "A", 0);
        }
        approve(others, 'B');
        await_stop(odd, 'B');
        assert_true(mk_state_in_doubt(state_of(odd))); /* so it signs nothing */
        assert_true(cluster_group(c, odd)->recorded.own.index <
                    mk_state_doubt_index(state_of(odd)));
        await(others, "AB", 0);
        expect_done(send_note(leader()));
        await(others, "AB", 0);
        assert_int_equal(replay(leader(), "AB", &why), 0);
        assert_int_not_equal(replay(leader(), "AR", &why), 0);
        assert_int_not_equal(replay(leader(), "A", &why), 0);
        assert_true(organism_code_lacked(why.text, &lacked));
        reopen(1u << odd, chains[odd]);
        await_stop(odd, 'B');
        reopen(1u << odd, "AB");
        await(all, "AB", 0);
        world_kill(c->w, (odd + 1) % 4);
        expect_done(send_note(odd));
        end();
    }
}

static bool has_compacted(void *after)
{
    return cluster_leader(c) >= 0 &&
           !mk_order_entry(cluster_group(c, leader()), *(uint64_t *)after).exists;
}

static void a_snapshot_stops_a_member_without_an_accusation(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        const unsigned all = found(
            (struct cluster_options){seed + 1, 4, .snapshot_entries = 16,
                                     .trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY});
        uint64_t begun;

        world_kill(c->w, 3);
        reopen(0x7, "AB");
        await(0x7, "A", 0);
        approve(0x7, 'B');
        await(0x7, "AB", 0);
        begun = mk_state_index(state_of(0));
        while (!has_compacted(&begun))
            expect_done(send_note(0));
        reopen(0x8, seed < 2 ? "A" : "AR");
        await_stop(3, 'B');
        reopen(0x8, "AB");
        await(all, "AB", 0);
        mk_group_snapshot(cluster_group(c, 3));
        expect_no_change(all, "AB", 0);
        reopen(0x8, "A"); /* now the snapshot is its own */
        await_stop(3, 'B');
        end();
    }
}

static void after_a_failed_upgrade_all_members_go_on(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        const unsigned all = found_four(seed, 0);
        struct mk_fault why;

        reopen(0x7, "AF");
        await(all, "A", 0);
        approve(0x7, 'F');
        await(all, "A", 'F');
        expect_done(send_note(3));
        expect_no_change(all, "A", 'F');
        assert_int_equal(mk_state_n_skips(state_of(3)), 1);
        assert_int_equal(replay(seed, "A", &why), 0);
        reopen(all, "AB");
        await(all, "A", 'F');
        approve(0xe, 'B');
        await(all, "AB", 0);
        assert_string_equal(bed_notes(mk_state_surfaces(state_of(0))), "A0 A0 A0 B1");
        end();
    }
}

static bool has_retried(void *member)
{
    const struct mk_doubt *x = mk_state_doubt(state_of(*(unsigned *)member), 0);

    return why_stopped(*(unsigned *)member) != NULL || (x != NULL && x->attempt > 0);
}

/* The upgrade succeeds on one of five, and the vote is one short until the last member returns. */
static void a_member_without_the_module_outlasts_a_split_vote(void **state)
{
    const unsigned all = found((struct cluster_options){1, 5});
    unsigned odd = 4;

    (void)state;
    reopen(0x7, "AF");
    await(all, "A", 0);
    approve(0x3, 'F');
    world_kill(c->w, 0);
    world_kill(c->w, 3);
    bed_spare(mk_state_machine(state_of(1)));
    await(0x16, "A", 0);
    approve(0x4, 'F');
    run_until(has_retried, &odd);
    reopen(0x1, "AF");
    reopen(0x8, "A");
    await(all, "A", 'F');
    end();
}

/* Only one member has the result, so nobody says that the module is in force. */
static void a_late_member_replaces_a_lost_approver(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 0);

        reopen(0x7, "AB");
        await(all, "A", 0);
        approve(0x3, 'B');
        world_kill(c->w, 0);
        await(0xe, "A", 0);
        approve(0x4, 'B');
        world_run(c->w, 200000); /* its pauses between attempts have become long */
        assert_true(mk_state_in_doubt(state_of(3)) && why_stopped(3) == NULL);
        assert_int_equal(mk_state_n_skips(state_of(1)), 0);
        reopen(0x8, "AB");
        assert_true(world_run_until(c->w, is_reached, &(struct goal){0xe, "AB"}, 30000));
        expect_done(send_note(3));
        end();
    }
}

static void claim_in_force(unsigned liars, char letter)
{
    const struct coa_code_module module = bed_module(letter);
    struct mk_buf code = {0};

    mk_encode(&code, &coa_code_module_type, &module);
    for (unsigned again = 0; again < 2; again++) {
        FOR_EACH(i, liars)
        mk_member_send_all(cluster_group(c, i),
                           &(struct mk_member_message){mk_member_message_InForce,
                                                       .u.in_force = mk_buf_bytes(&code)});
    }
    mk_buf_done(&code);
    world_run(c->w, QUIET_MS);
}

/* A member acts on the claim only in doubt, into which a failing upgrade brings all. */
static void a_false_claim_of_a_minority_stops_nobody(void **state)
{
    (void)state;
    for (unsigned n = 4; n <= 5; n++) {
        const unsigned all = found((struct cluster_options){n, n, .trust = MK_TRUST_MAJORITY});

        reopen(all, "AF");
        await(all, "A", 0);
        claim_in_force(n == 4 ? 0x1 : 0x3, 'R');
        approve(all >> 1, 'F');
        await(all, "A", 'F');
        claim_in_force(0x7, 'R');
        assert_non_null(mk_code_in_force_lacked(cluster_group(c, 3)));
        end();
    }
}

static void a_claim_from_outside_the_roster_does_not_count(void **state)
{
    const struct coa_code_module module = bed_module('R');
    struct mk_member *stranger;
    struct mk_buf code = {0};
    struct mk_group *g;

    (void)state;
    reopen(found((struct cluster_options){4, 4, .trust = MK_TRUST_MAJORITY}), "AF");
    await(0xf, "A", 0);
    g = cluster_group(c, 3);
    stranger = mk_members_slot(g, &(struct mk_peer){{9}});
    mk_encode(&code, &coa_code_module_type, &module);
    mk_code_in_force_received(mk_members_slot(g, &c->peers[0]), mk_buf_bytes(&code));
    stranger->up = true;
    mk_code_in_force_received(stranger, mk_buf_bytes(&code));
    stranger->up = false;
    assert_null(mk_code_in_force_lacked(g));
    mk_code_in_force_received(mk_members_slot(g, &c->peers[1]), mk_buf_bytes(&code));
    assert_non_null(mk_code_in_force_lacked(g));
    mk_buf_done(&code);
    end();
}

static void a_leader_that_drops_approvals_is_replaced(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 0), others = all & ~(1u << leader());
        const unsigned odd = leader();

        reopen(others, "AB");
        await(all, "A", 0);
        while (cluster_leader(c) != (int)odd) {
            (void)mk_group_transfer(cluster_group(c, leader()), &c->peers[odd]);
            expect_no_change(all, "A", 0);
        }
        censors = 1u << odd; /* only Raft gives it that power */
        approve(others, 'B');
        assert_true(n_dropped > 0 || cluster_group(c, odd)->simplex != NULL);
        await(others, "AB", 0);
        end();
    }
}

static bool is_settled_in(void *epoch)
{
    return cluster_leader(c) >= 0 &&
           mk_group_roster(cluster_group(c, leader()))->epoch == *(uint64_t *)epoch &&
           mk_group_settled(cluster_group(c, leader()));
}

static void change_roster(unsigned members, uint64_t epoch)
{
    assert_int_equal(cluster_propose(c, members), 0);
    run_until(is_settled_in, &epoch);
}

static void approvals_follow_the_roster(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_four(seed, 1);

        reopen(0x1f, "AB");
        await(all, "A", 0);
        approve(0x3, 'B');
        change_roster(0x1e, 2);
        await(0x1e, "A", 0);
        approve(0x10, 'B');
        expect_no_change(0x1e, "A", 0); /* member 0 has left */
        change_roster(0x16, 3);
        await(0x16, "AB", 0); /* two of three */
        end();
    }
}

static void a_module_may_add_the_first_source(void **state)
{
    const unsigned all = found_four(1, 0);

    (void)state;
    reopen(0x7, "AS");
    expect_no_change(all, "A", 0);
    approve(0x7, 'S');
    await_stop(3, 'S');
    mk_group_snapshot(cluster_group(c, 0));
    expect_no_change(0x7, "AS", 0);
    reopen(all, "AS");
    await(all, "AS", 0);
    expect_done(send_note(3));
    end();
}

static void the_file_store_keeps_every_module(void **state)
{
    const unsigned all = found_four(0, 0);
    struct mk_filestore_status files;

    (void)state;
    reopen(all, "ABC");
    await(all, "A", 0);
    approve(0x7, 'B');
    await(all, "AB", 0);
    approve(0x7, 'C');
    expect_no_change(all, "ABC", 0);
    mk_filestore_status(mk_group_filestore(cluster_group(c, 3)), &files);
    assert_int_equal(files.files, 4); /* and an interpreter */
    end();
}

/* --- seeded faults ---------------------------------------------------------------------------- */

static void disturb(const char *wanted)
{
    const unsigned i = (unsigned)world_chaos(c->w, c->n);
    const bool runs = cluster_group(c, i) != NULL && why_stopped(i) == NULL;
    const uint64_t what = world_chaos(c->w, 20);

    if (what < 8 && runs) {
        send_approval(i, chains[i][strlen(chains[i]) - 1]);
    } else if (what < 12 && runs) {
        send_note(i);
    } else if (what == 12 && runs) {
        send_approval(i, 0);
    } else if (what == 13 && runs) {
        mk_group_snapshot(cluster_group(c, i));
    } else if (what == 14) {
        world_isolate(c->w, i);
    } else if (what == 15) {
        world_crash(c->w, i);
        world_restart(c->w, i);
    } else if (what == 16) {
        reopen(1u << i, wanted);
    } else {
        world_heal(c->w);
    }
    world_run(c->w, world_chaos(c->w, 600));
}

/* One member at most has the rival, so only the wanted module can get a quorum. */
static void live_through_faults(unsigned seed)
{
    const bool fails = seed % 3 == 0;
    const char *wanted = fails ? "AF" : "AB";
    const unsigned n = 3 + seed / 2 % 3;
    const unsigned all =
        found((struct cluster_options){seed, n, .snapshot_entries = 64,
                                       .trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY});

    reopen(all & ~1u, wanted);
    reopen(1u, seed % 4 == 0 ? "A" : "AR");
    for (unsigned step = 0; step < 60; step++)
        disturb(wanted);
    world_heal(c->w);
    reopen(all, wanted);
    do {
        FOR_EACH(i, all)
        if (cluster_group(c, i) != NULL)
            send_approval(i, wanted[1]);
    } while (!world_run_until(c->w, is_reached,
                              &(struct goal){all, fails ? "A" : "AB", fails ? 'F' : 0}, 30000) &&
             world_time(c->w) < PATIENCE_MS);
    await(all, fails ? "A" : "AB", fails ? 'F' : 0);
    expect_done(send_note(0));
    end();
}

static void upgrades_survive_crashes_and_partitions(void **state)
{
    const unsigned seeds = getenv("TEST_LONG") != NULL ? LONG_SEEDS : SEEDS;

    (void)state;
    for (unsigned seed = 1; seed <= seeds; seed++)
        live_through_faults(seed);
}

/* --- withdrawals ------------------------------------------------------------------------------ */

static void withdraw(unsigned members)
{
    FOR_EACH(i, members)
    mk_consent_set(cluster_group(c, i), 1);
}

/* On Raft for an even seed, else on Simplex. */
static unsigned found_with_b(unsigned seed)
{
    unsigned all;

    world_use_simplex(true);
    all = found_four(seed, 0);
    reopen(all, "AB");
    await(all, "A", 0);
    return all;
}

/* A has noted its start and the command of found(). B notes its upgrade and the one that waits. */
static void replace_before(struct sent *note, unsigned members)
{
    assert_false(world_run_until(c->w, has_ended, note, QUIET_MS));
    approve(members, 'B');
    expect_done(note);
    await(members, "AB", 0);
    assert_string_equal(bed_notes(mk_state_surfaces(state_of(note->member))), "A0 A0 B1 B1");
    end();
}

static void fill_queue(unsigned member)
{
    static uint8_t unknown[MK_COMMAND_MAX] = {99};

    for (size_t n = sizeof unknown; n > 0;)
        if (send_command(member, MK_BYTES(unknown, n))->status == MK_EFULL)
            n /= 2;
}

static void commands_wait_for_the_replacement_of_a_withdrawn_module(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 8; seed++) {
        const unsigned all = found_with_b(seed), first = leader();
        const unsigned pair = 1u << first | 1u << (first + 1) % 4;
        struct sent *note;

        withdraw(seed < 4 ? pair : all & ~pair);
        world_run(c->w, QUIET_MS);
        note = send_note((first + (seed & 2)) % 4);
        if (seed < 2)
            fill_queue(first);
        replace_before(note, all);
    }
}

static bool is_open(void *member)
{
    return cluster_group(c, *(unsigned *)member) != NULL;
}

static bool is_alone(void *member)
{
    const struct mk_group *g = cluster_group(c, *(unsigned *)member);

    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self && g->members.v[i]->up)
            return false;
    return true;
}

/* The quorum that returns needs that member, so on Raft its log wins. */
static void a_member_that_is_left_alone_logs_no_command(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_with_b(seed);
        unsigned first = leader();
        const unsigned pair = 1u << (first + 1) % 4 | 1u << (first + 2) % 4;
        struct sent *note;

        FOR_EACH(i, all & ~(1u << first))
        mk_life_stop(cluster_group(c, i), "its owner has withdrawn consent");
        run_until(is_alone, &first);
        note = send_note(first);
        world_run(c->w, QUIET_MS);
        FOR_EACH(i, pair)
        {
            reopen(1u << i, "AB");
            run_until(is_open, &i);
            withdraw(1u << i);
        }
        replace_before(note, pair | 1u << first);
    }
}

static void one_withdrawal_holds_no_command(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        const unsigned all = found_with_b(seed);

        withdraw(1u << (leader() + seed / 2) % 4);
        world_run(c->w, QUIET_MS);
        FOR_EACH(i, all)
        expect_done(send_note(i));
        end();
    }
}

/* One member ignores the withdrawals, so it relays and proposes its command. */
static void members_do_not_vote_for_a_liars_commands(void **state)
{
    const unsigned all = found_with_b(1), liar = (leader() + 1) % 4;

    (void)state;
    withdraw(all & ~(1u << liar | 1u << leader()));
    world_run(c->w, QUIET_MS);
    FOR_EACH(i, all)
    mk_consent_received(cluster_group(c, liar)->members.v[i], 0);
    replace_before(send_note(liar), all);
}

static int forget_cluster(void **state)
{
    (void)state;
    c = NULL; /* after a failure */
    world_use_simplex(false);
    return 0;
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, forget_cluster)
    const struct CMUnitTest tests[] = {
        TEST(only_a_quorum_for_one_module_begins_it),
        TEST(a_leader_cannot_force_a_revision),
        TEST(a_member_without_the_module_stops_and_resumes),
        TEST(a_snapshot_stops_a_member_without_an_accusation),
        TEST(after_a_failed_upgrade_all_members_go_on),
        TEST(a_member_without_the_module_outlasts_a_split_vote),
        TEST(a_late_member_replaces_a_lost_approver),
        TEST(a_false_claim_of_a_minority_stops_nobody),
        TEST(a_claim_from_outside_the_roster_does_not_count),
        TEST(a_leader_that_drops_approvals_is_replaced),
        TEST(approvals_follow_the_roster),
        TEST(commands_wait_for_the_replacement_of_a_withdrawn_module),
        TEST(a_member_that_is_left_alone_logs_no_command),
        TEST(one_withdrawal_holds_no_command),
        TEST(members_do_not_vote_for_a_liars_commands),
        TEST(a_module_may_add_the_first_source),
        TEST(the_file_store_keeps_every_module),
        TEST(upgrades_survive_crashes_and_partitions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
