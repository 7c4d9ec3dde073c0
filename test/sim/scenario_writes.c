/* Signed commands and certified answers (spec/trust.md), with one member of four that lies. A lie
 * is told twice: with the rule that stops it, and with that rule left out. */
#include "base/planted.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/raft/raft_int.h"
#include "group/requests/exec.h"
#include "group/signed.h"
#include "readers.h"
#include "group/simplex/driver_int.h"
#include "raft_only.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define MINUTE_MS UINT64_C(60000)

static struct cluster *founded(uint64_t seed, unsigned clients)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = seed,
                                                              .n = 4,
                                                              .clients = clients,
                                                              .snapshot_entries = 64,
                                                              .trust = MK_TRUST_MAJORITY});

    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "a", "1", 3000), 0);
    assert_true(cluster_until_equal(c, 5000));
    return c;
}

static struct mk_group *leader_of(struct cluster *c)
{
    return cluster_group(c, (unsigned)cluster_leader(c));
}

static void cut(struct cluster *c, unsigned a, unsigned b)
{
    world_cut(c->w, a, b);
    world_cut(c->w, b, a);
}

static void reach_only(struct cluster *c, unsigned member)
{
    for (unsigned i = 0; i < c->n; i++)
        if (i != member)
            cut(c, READER_NODE, i);
}

static bool said(const struct reader *r, const char *part)
{
    for (unsigned i = 0; i < r->n_said && i < MK_COUNT(r->said); i++)
        if (strstr(r->said[i], part) != NULL)
            return true;
    return false;
}

/* Does the lie succeed? It must not, unless the rule is left out. */
static void tell(bool (*lie)(void), enum mk_planted without)
{
    assert_false(lie());
    if (!mk_plant(without))
        return;
    assert_true(lie());
    mk_plant(MK_PLANTED_NONE);
}

/* --- honest members ----------------------------------------------------------------------------
 */

static void test_a_turn_is_one_entry(void **state)
{
    struct cluster *c = founded(1, 0);
    struct reader *r = reader_new(c, READER_NODE);
    struct call x[MK_WRITE_COMMANDS_MAX];
    uint64_t before;

    (void)state;
    assert_int_equal(reader_execute(r, x, "set a 2", MK_WANT_CERTIFIED), 0);
    world_run(c->w, 1500);
    before = mk_state_index(leader_of(c)->st);
    for (size_t i = 0; i < MK_COUNT(x); i++)
        reader_start(r, &x[i], "add k", MK_WANT_CERTIFIED, 5000);
    for (size_t i = 0; i < MK_COUNT(x); i++) {
        char want[8];

        snprintf(want, sizeof want, "%zu", i + 1);
        assert_int_equal(reader_finish(r, &x[i]), 0);
        assert_string_equal(x[i].text, want);
    }
    /* Simplex also logs the block's header. */
    assert_int_equal(mk_state_index(leader_of(c)->st), before + 1 + world_uses_simplex());
    assert_int_equal(reader_execute(r, x, "nonsense x", MK_WANT_CERTIFIED), MK_EREFUSED);
    assert_non_null(strstr(x->text, "no such command"));
    assert_int_equal(reader_execute(r, x, "set a 3", MK_WANT_COMMITTED), 0);
    reader_free(r);
    cluster_free(c);
}

static void test_a_client_without_the_key(void **state)
{
    struct cluster *c = founded(2, 0);
    struct reader *r = reader_new(c, READER_NODE);
    struct call x;

    (void)state;
    mk_client_trust(r->client, &(struct mk_trust){0});
    assert_int_equal(reader_execute(r, &x, "set a 2", MK_WANT_CERTIFIED), MK_EREFUSED);
    assert_non_null(strstr(x.text, "add its `trust` line"));
    mk_client_trust(r->client, &r->component.trust);
    assert_int_equal(reader_execute(r, &x, "set a 2", MK_WANT_CERTIFIED), 0);
    reader_free(r);
    cluster_free(c);
}

static bool a_command_waits_for_the_founding(void *arg)
{
    struct cluster *c = arg;

    return cluster_leader(c) >= 0 && mk_state_founding(leader_of(c)->st) == NULL &&
           leader_of(c)->pending.table.n > 0;
}

/* The client's command waits at the leader only if it happened to ask that member first. */
static void test_the_first_leaders_own_command_begins_the_history(void **state)
{
    unsigned waited = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        struct cluster *c = cluster_new(&(struct cluster_options){.seed = seed, .n = 3});
        struct reader *r = reader_new(c, READER_NODE);
        struct call x;

        reader_start(r, &x, "set a client", MK_WANT_COMMITTED, 20000);
        if (world_run_until(c->w, a_command_waits_for_the_founding, c, 3000)) {
            const unsigned leader = (unsigned)cluster_leader(c);

            assert_int_equal(cluster_command(c, leader, "set a driver", 5000), 0);
            assert_int_equal(reader_finish(r, &x), 0);
            assert_string_equal(cluster_value(c, leader, "a"), "client");
            waited++;
        }
        reader_free(r);
        cluster_free(c);
    }
    assert_true(waited > 0);
}

/* The writer follows no surface, so only the answer to its command can bring the chain. The command
 * meets the change before, in and after the log. */
static void test_a_writer_goes_on_when_the_committee_takes_the_trust(void **state)
{
    static const unsigned after_ms[] = {0, 1, 2, 4, 8, 16, 32, 1000};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(after_ms); i++) {
        struct cluster *c = cluster_new(&(struct cluster_options){.seed = 40 + i, .n = 4});
        struct reader *r = reader_new(c, READER_NODE);
        struct call x;

        assert_true(cluster_until_ready(c, 10000));
        assert_true(mk_reader_raise_trust(r->memory, &(struct mk_trust){0})); /* as a bond does */
        assert_int_equal(reader_execute(r, &x, "set a 1", MK_WANT_CERTIFIED), 0);
        assert_int_equal(cluster_propose_taking(c, 0xf, MK_TRUST_MAJORITY), 0);
        world_run(c->w, after_ms[i]);
        assert_int_equal(reader_execute(r, &x, "set a 2", MK_WANT_COMMITTED), 0);
        world_run(c->w, 1000);
        assert_int_equal(reader_execute(r, &x, "set a 3", MK_WANT_COMMITTED), 0);
        assert_int_equal(mk_reader_trust(r->memory)->rule, MK_TRUST_MAJORITY);
        reader_free(r);
        cluster_free(c);
    }
}

/** Two founders, and two new members that vote but have never heard the follower. */
static struct cluster *grown_apart(bool new_ones_meet)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 5, .n = 2, .spares = 2});

    assert_true(cluster_until_ready(c, 10000));
    if (!new_ones_meet)
        cut(c, 2, 3);
    for (unsigned joins = 2; joins <= 3; joins++) {
        cut(c, 1 - (unsigned)cluster_leader(c), joins);
        assert_int_equal(cluster_propose(c, (2u << joins) - 1), 0);
        world_run(c->w, 1000);
        assert_true(cluster_until_settled(c, 10000));
    }
    return c;
}

static void heal_and_take_the_trust(struct cluster *c)
{
    world_heal(c->w);
    world_run(c->w, 2000);
    assert_int_equal(cluster_propose_taking(c, 0xf, MK_TRUST_MAJORITY), 0);
    world_run(c->w, 1000);
    assert_true(cluster_until_settled(c, 10000));
    assert_non_null(mk_group_change(leader_of(c), 4));
    assert_int_equal(cluster_set(c, "a", "1", 3000), 0);
    assert_true(cluster_until_certified(c, 10000));
}

/* The new members hear the follower only after the last head, and no other follows. */
static void test_an_idle_committee_that_has_grown_takes_the_trust(void **state)
{
    struct cluster *c = grown_apart(/* new_ones_meet= */ true);

    (void)state;
    heal_and_take_the_trust(c);
    cluster_free(c);
}

/* Under the trust only a quorum's seals could free the last new member, and two are too few. */
static void test_the_trust_is_refused_until_a_quorum_signs(void **state)
{
    struct cluster *c = grown_apart(/* new_ones_meet= */ false);

    (void)state;
    assert_true(cluster_group(c, 3)->rejoin.sign_wait);
    world_kill(c->w, 2);
    world_run(c->w, 100);
    assert_int_equal(cluster_propose_taking(c, 0xf, MK_TRUST_MAJORITY), MK_EREFUSED);
    world_restart(c->w, 2);
    heal_and_take_the_trust(c);
    cluster_free(c);
}

static void test_a_committee_without_the_key(void **state)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 3});
    struct reader *r = reader_new(c, READER_NODE);
    struct call x;

    (void)state;
    assert_true(cluster_until_ready(c, 10000));
    mk_client_trust(r->client, &(struct mk_trust){MK_TRUST_MAJORITY, 1});
    assert_int_equal(reader_execute(r, &x, "set a 2", MK_WANT_CERTIFIED), MK_EREFUSED);
    assert_non_null(strstr(x.text, "has not taken"));
    reader_free(r);
    cluster_free(c);
}

static void test_rest_and_wrong_clocks(void **state)
{
    struct cluster *c = founded(4, 0);
    struct reader *r = reader_new(c, READER_NODE);
    struct call x;

    (void)state;
    world_run(c->w, 11 * MINUTE_MS);
    assert_int_equal(reader_execute(r, &x, "set a 2", MK_WANT_CERTIFIED), 0);
    world_clock_jump(c->w, READER_NODE, 4 * MINUTE_MS);
    assert_int_equal(reader_execute(r, &x, "set a 3", MK_WANT_CERTIFIED), 0);
    world_clock_jump(c->w, READER_NODE, 4 * MINUTE_MS);
    assert_int_equal(reader_execute(r, &x, "set a fast", MK_WANT_CERTIFIED), 0);
    world_clock_jump(c->w, READER_NODE, -16 * (int64_t)MINUTE_MS);
    assert_int_equal(reader_execute(r, &x, "set b slow", MK_WANT_COMMITTED), 0);
    assert_true(cluster_until_equal(c, 5000));
    assert_string_equal(cluster_value(c, 0, "a"), "fast");
    assert_string_equal(cluster_value(c, 0, "b"), "slow");
    reader_free(r);
    cluster_free(c);
}

/* Its first end passes while the others write, so it is signed again. */
static void test_a_command_outlasts_its_end(void **state)
{
    struct cluster *c = founded(5, 0);
    struct reader *r = reader_new(c, READER_NODE);
    struct call x;

    (void)state;
    assert_int_equal(reader_execute(r, &x, "add k", MK_WANT_CERTIFIED), 0);
    world_isolate(c->w, READER_NODE);
    reader_start(r, &x, "add k", MK_WANT_CERTIFIED, 10 * MINUTE_MS);
    world_run(c->w, 6 * MINUTE_MS);
    assert_int_equal(cluster_set(c, "a", "2", 5000), 0);
    world_heal(c->w);
    assert_int_equal(reader_finish(r, &x), 0);
    assert_string_equal(x.text, "2");
    reader_free(r);
    cluster_free(c);
}

static void test_histories_through_crashes(void **state)
{
    struct cluster *c = founded(6, 3);

    (void)state;
    cluster_workload(c, 3, 20);
    for (unsigned i = 0; i < 4; i++) {
        unsigned victim;

        assert_true(cluster_until_ready(c, 10000));
        victim = i % 2 == 0 ? (unsigned)cluster_leader(c) : cluster_follower(c);
        world_crash(c->w, victim);
        world_run(c->w, 2000);
        world_restart(c->w, victim);
        world_run(c->w, 1000);
    }
    cluster_workload_stop(c);
    assert_true(cluster_until_equal(c, 10000));
    assert_true(cluster_operations(c) > 200);
    cluster_check_history(c);
    cluster_free(c);
}

/* --- another's name ----------------------------------------------------------------------------
 */

static void propose_forgery(struct mk_group *g, const struct mk_member_message *m)
{
    struct mk_logged e = {mk_logged_Execute, .u.execute = m->u.forward.execute};
    struct mk_buf pc = {0};

    if (m->tag == mk_member_message_Write)
        e = (struct mk_logged){mk_logged_Write, .u.write = m->u.write.write};
    mk_encode(&pc, &mk_logged_type, &e);
    assert_true(mk_sx_queue_own(g->simplex, mk_buf_bytes(&pc)));
    mk_buf_done(&pc);
}

static bool forges(enum mk_member_message_tag how)
{
    struct cluster *c = founded(10, 0);
    struct reader *victim = reader_new(c, READER_NODE);
    unsigned liar = cluster_follower(c);
    const struct mk_write_command command = {7, 1, mk_wall_ms(victim->env) + MINUTE_MS,
                                             MK_BYTES("set a forged", 12)};
    struct mk_member_message m = {how};
    struct call x;
    bool forged;

    assert_int_equal(reader_execute(victim, &x, "set a 2", MK_WANT_CERTIFIED), 0);
    if (how == mk_member_message_Forward) {
        m.u.forward.execute = (struct mk_execute){victim->key.peer, 7, 1, command.command};
    } else {
        m.u.write.write.commands = (struct mk_write_commands){&command, 1};
        mk_write_sign(&m.u.write.write, &c->keys[liar], &c->deployment);
        m.u.write.write.sender = victim->key.peer;
    }
    if (world_uses_simplex())
        propose_forgery(cluster_group(c, liar), &m);
    else
        assert_true(mk_member_send(mk_member_leader(cluster_group(c, liar)), &m));
    world_run(c->w, 500);
    forged = strcmp(cluster_value(c, (liar + 1) % c->n, "a"), "2") != 0;
    reader_free(victim);
    cluster_free(c);
    return forged;
}

static bool forges_an_execute(void)
{
    return forges(mk_member_message_Forward);
}

static bool forges_a_write(void)
{
    return forges(mk_member_message_Write);
}

static void test_a_member_uses_anothers_name(void **state)
{
    (void)state;
    if (world_uses_simplex()) /* an untrusted log refuses that kind before the planted bug */
        assert_false(forges_an_execute());
    else
        tell(forges_an_execute, MK_PLANTED_UNSIGNED_WRITE);
    tell(forges_a_write, MK_PLANTED_UNSIGNED_WRITE);
}

/* --- false answers -----------------------------------------------------------------------------
 */

static bool has_pending(void *arg)
{
    return !mk_list_empty(&((struct mk_group *)arg)->pending.all);
}

/* A follower that has served the reader well, and now keeps its commands from the others. */
static struct mk_group *keeps_commands(struct cluster *c, struct reader *r, unsigned liar)
{
    struct call x;

    reach_only(c, liar);
    assert_int_equal(reader_execute(r, &x, "set a 2", MK_WANT_CERTIFIED), 0);
    for (unsigned i = 0; i < c->n; i++) {
        if (i == liar)
            continue;
        world_break(c->w, liar, i);
        cut(c, liar, i);
    }
    return cluster_group(c, liar);
}

static void answers(struct cluster *c, struct mk_group *liar, unsigned step,
                    const struct mk_outcome *o)
{
    const struct mk_pending *p;
    const struct mk_waiter *w;
    struct mk_buf pc = {0};

    assert_true(world_run_until(c->w, has_pending, liar, 1000));
    p = mk_container_of(liar->pending.all.next, struct mk_pending, order);
    w = mk_container_of(p->waiters.next, struct mk_waiter, node);
    mk_encode(&pc, &mk_outcome_type, o);
    mk_exec_plain(w->client, w->id, step, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
    world_run(c->w, 100);
}

/* Is the caller told this, of a write that no other member has seen? */
static bool believed(unsigned step, const struct mk_outcome *o)
{
    struct cluster *c = founded(11, 0);
    struct reader *r = reader_new(c, READER_NODE);
    struct mk_group *liar = keeps_commands(c, r, cluster_follower(c));
    struct call x;
    bool told;

    reader_start(r, &x, "add k", MK_WANT_CERTIFIED, 50000);
    answers(c, liar, step, o);
    told = x.n > 0;
    if (!told) {
        assert_int_equal(said(r, "no certified receipt"), step == 2);
        world_heal(c->w);
        assert_int_equal(reader_finish(r, &x), 0);
        assert_string_equal(x.text, "1");
    }
    reader_free(r);
    cluster_free(c);
    return told;
}

static const struct mk_outcome success, refusal = {(uint32_t)-MK_EREFUSED, {"no", 2}};

static bool certifies_a_dropped_write(void)
{
    return believed(2, &success);
}

static bool certifies_a_refusal(void)
{
    return believed(2, &refusal);
}

static void test_a_member_answers_for_the_committee(void **state)
{
    (void)state;
    tell(certifies_a_dropped_write, MK_PLANTED_UNPROVEN_ANSWER);
    tell(certifies_a_refusal, MK_PLANTED_UNPROVEN_ANSWER);
    assert_false(believed(1, &success));
    assert_false(believed(1, &refusal));
    assert_false(believed(MK_EXEC_STEP_TURNED_AWAY, &refusal));
    /* In a new session it could be applied twice. */
    assert_false(believed(
        1, &(struct mk_outcome){(uint32_t)-MK_EUNKNOWN, mk_str_of(MK_SESSION_NEVER_APPLIED)}));
}

/* Without it the writer would believe a later proof of the state before its write. */
static void test_a_member_keeps_the_certificate_of_a_commit_back(void **state)
{
    struct cluster *c = founded(16, 0);
    struct reader *r = reader_new(c, READER_NODE);
    struct mk_group *liar = leader_of(c);
    struct call x;

    (void)state;
    reach_only(c, (unsigned)cluster_leader(c));
    assert_int_equal(reader_execute(r, &x, "set a 2", MK_WANT_CERTIFIED), 0);
    mk_list_each_of (struct mk_exec_conv, client, &liar->exec.clients, node)
        client->unshown[CLUSTER_MAP] = UINT64_MAX;
    assert_int_equal(reader_execute(r, &x, "set a 3", MK_WANT_CERTIFIED), 0);
    assert_true(said(r, "commits have no certificate"));
    reader_free(r);
    cluster_free(c);
}

/* --- fresh reads -------------------------------------------------------------------------------
 */

static void barrier_cb(struct mk_call *call, int status, const struct mk_outcome *o,
                       const struct mk_fault *fault)
{
    struct call *x = mk_container_of(call, struct call, call);

    (void)fault;
    x->n++;
    x->status = status;
    if (status == 0)
        snprintf(x->text, sizeof x->text, "%u", (unsigned)o->commits.v[0].index);
}

static int barrier(struct reader *r, const struct mk_id *surface, struct call *x, uint32_t ms)
{
    *x = (struct call){.call.cb = barrier_cb};
    assert_int_equal(mk_client_barrier(r->client, &x->call, surface, ms), 0);
    return reader_finish(r, x);
}

static void test_a_barrier_excludes_old_proofs(void **state)
{
    struct cluster *c = founded(12, 0);
    struct reader *r = reader_new(c, READER_NODE);
    const struct mk_id map = mk_surface_id(&cluster_surfaces[CLUSTER_MAP], &c->stable_id);
    const struct mk_id ticks = mk_surface_id(&cluster_surfaces[CLUSTER_TICKS], &c->stable_id);
    unsigned behind = cluster_follower(c);
    struct call x;

    (void)state;
    keeps_commands(c, r, behind);
    assert_int_equal(cluster_set(c, "a", "3", 3000), 0);
    assert_int_equal(reader_get(r, &x, "a", 0), 0);
    assert_string_equal(x.text, "2");
    assert_int_equal(barrier(r, &map, &x, 2000), MK_ETIMEDOUT);
    for (unsigned i = 0; i < c->n; i++) {
        world_mend(c->w, READER_NODE, i);
        world_mend(c->w, i, READER_NODE);
    }
    assert_int_equal(barrier(r, &map, &x, 30000), 0);
    assert_string_equal(x.text, "3");
    assert_int_equal(reader_get(r, &x, "a", 0), 0);
    assert_string_equal(x.text, "3");
    assert_int_equal(barrier(r, &ticks, &x, 5000), 0);
    assert_string_equal(x.text, "0");
    assert_int_equal(barrier(r, &c->deployment, &x, 5000), MK_EREFUSED);
    reader_free(r);
    cluster_free(c);
}

/* --- censorship --------------------------------------------------------------------------------
 */

static void ignore_cb(struct mk_submit *s, int status, const struct mk_outcome *o)
{
    (void)s;
    (void)status;
    (void)o;
}

/* The leader takes a follower's command for one that it has proposed, and never proposes it. */
static void test_a_leader_passes_a_command_over(void **state)
{
    struct cluster *c = founded(13, 0);
    unsigned victim = cluster_follower(c);
    struct mk_group *leader = leader_of(c);
    struct mk_submit submit = {ignore_cb};
    struct mk_pending *p;

    (void)state;
    for (unsigned i = 0; i < c->n; i++) {
        if (i != victim && cluster_group(c, i) != leader) {
            world_kill(c->w, i); /* two followers cannot elect another leader, and only warn */
            break;
        }
    }
    world_run(c->w, 1000);
    leader->batch.last = UINT64_MAX; /* so that it stays in the queue */
    assert_int_equal(mk_group_submit(cluster_group(c, victim), &submit, 9, 1, MK_BYTES("add k", 5)),
                     0);
    assert_true(world_run_until(c->w, has_pending, leader, 1000));
    p = mk_container_of(leader->pending.all.next, struct mk_pending, order);
    assert_int_equal(p->input.where, MK_INPUT_QUEUED);
    mk_list_del(&p->input.queue);
    p->input.where = MK_INPUT_PROPOSED;
    leader->batch.last = 0;
    world_run(c->w, 7000);
    assert_false(cluster_warns(c, victim, "passed over")); /* nothing later was logged */
    for (unsigned i = 0; i < 16; i++) {
        assert_int_equal(cluster_set(c, "a", "2", 3000), 0);
        world_run(c->w, 500);
    }
    assert_true(cluster_warns(c, victim, "passed over a command"));
    cluster_free(c);
}

static void test_a_leader_passes_a_clock_reading_over(void **state)
{
    struct cluster *c = founded(14, 0);
    unsigned victim = cluster_follower(c);

    (void)state;
    mk_member_of_peer(leader_of(c), &c->peers[victim])->advance_ns = UINT64_MAX / 2;
    mk_time_want(cluster_group(c, victim));
    for (unsigned i = 0; i < 16; i++) {
        assert_int_equal(cluster_set(c, "a", "2", 3000), 0);
        world_run(c->w, 500);
    }
    for (unsigned i = 0; i < c->n; i++)
        assert_int_equal(cluster_warns(c, i, "passed over a clock reading"), i == victim);
    cluster_free(c);
}

static void test_slow_disks_are_no_censorship(void **state)
{
    struct cluster *c = founded(15, 8);

    (void)state;
    for (unsigned i = 0; i < c->n; i++)
        world_disk_speed(c->w, i, 300000, 600000);
    cluster_workload(c, 3, 1);
    for (unsigned k = 0; k < 20; k++) {
        world_run(c->w, 1000);
        for (unsigned i = 0; i < c->n; i++)
            assert_false(cluster_warns(c, i, "passed over"));
    }
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_turn_is_one_entry),
        cmocka_unit_test(test_a_client_without_the_key),
        cmocka_unit_test(test_an_idle_committee_that_has_grown_takes_the_trust),
        cmocka_unit_test(test_the_trust_is_refused_until_a_quorum_signs),
        cmocka_unit_test(test_the_first_leaders_own_command_begins_the_history),
        cmocka_unit_test(test_a_writer_goes_on_when_the_committee_takes_the_trust),
        cmocka_unit_test(test_a_committee_without_the_key),
        cmocka_unit_test(test_rest_and_wrong_clocks),
        cmocka_unit_test(test_a_command_outlasts_its_end),
        cmocka_unit_test(test_histories_through_crashes),
        cmocka_unit_test(test_a_member_uses_anothers_name),
        cmocka_unit_test(test_a_member_answers_for_the_committee),
        cmocka_unit_test(test_a_member_keeps_the_certificate_of_a_commit_back),
        cmocka_unit_test(test_a_barrier_excludes_old_proofs),
        RAFT_ONLY(test_a_leader_passes_a_command_over),
        RAFT_ONLY(test_a_leader_passes_a_clock_reading_over),
        cmocka_unit_test(test_slow_disks_are_no_censorship),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
