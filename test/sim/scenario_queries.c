/* Queries that run an author's code: a slow one runs once, many cannot stop writes, and each knows
 * its sender. */
#include "outsider.h"
#include "toy.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/requests/ask.h"
#include "group/requests/pacing.h"
#include "reader/client_int.h"
#include "state/revision.h"

#include <stdlib.h>
#include <string.h>

#define DEADLINE_MS 4000u
#define ELECTION_MS 1500u /* to notice a blocked member, elect another and certify a write */
#define SEEDS 6u
#define ATTACKERS 6u

/* The machine is the toy. A query "R MS" of the rule R takes MS, and these rules do more. */
enum {
    WHO = 'w',    /* notes its sender */
    CRASH = 'x',  /* ends the process, which restarts and then survives it */
    POISON = 'p', /* ends the process for good */
    KILLED = 'k', /* is harmless, but the process is killed during its first run */
    FROZEN = 'z', /* the same, and the process is stopped */
    TOY = 'g',
};

static struct scene {
    struct cluster *c;
    unsigned runs, n_slow;
    uint64_t busy_ms[CLUSTER_MEMBERS_MAX];
    unsigned crashed, member; /* bits; and that of the last run */
    bool has_sender;
    struct mk_peer sender;
    const struct mk_peer *present_sender;
} scene;
static struct mk_machine_ops toy_ops, paced_ops;

static unsigned member_of(const struct mk_machine *m)
{
    unsigned i = 0;

    while (cluster_group(scene.c, i) == NULL ||
           mk_state_own_machine(cluster_group(scene.c, i)->st) != m)
        i++;
    return i;
}

static void end_process(struct world *w, void *arg)
{
    const unsigned i = scene.member;

    if (*(const char *)arg == FROZEN) {
        world_pause(w, i);
        return;
    }
    world_kill(w, i);
    if (*(const char *)arg == CRASH) {
        scene.crashed |= 1u << i;
        world_restart(w, i);
    }
}

static int paced_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                       struct mk_buf *answer, struct mk_fault *reterr)
{
    static char rule;
    char text[32] = "";
    uint64_t ms;

    if (query.p[0] == TOY)
        return toy_ops.query(m, s, query, answer, reterr);
    if (query.p[0] == CRASH && (scene.crashed >> member_of(m) & 1) != 0)
        return mk_fault(reterr, MK_EREFUSED, "failed: it crashed");
    memcpy(text, query.p, mk_min(query.n, sizeof text - 1));
    assert_int_equal(mk_str_u64(&ms, mk_str_of(text + 2), UINT32_MAX), 0);
    ms = mk_min(ms, DEADLINE_MS);
    rule = text[0];
    scene.runs++;
    scene.n_slow += ms > 0;
    scene.member = member_of(m);
    scene.busy_ms[scene.member] += ms;
    scene.has_sender = scene.present_sender != NULL;
    if (scene.has_sender)
        scene.sender = *scene.present_sender;
    if (rule == CRASH || rule == POISON ||
        ((rule == KILLED || rule == FROZEN) && scene.runs == 1)) {
        world_after(scene.c->w, ms + 1, end_process, &rule);
        ms += 2;
    }
    world_compute(scene.c->w, ms);
    return ms >= DEADLINE_MS ? mk_fault(reterr, MK_EREFUSED, "failed: it expired") : 0;
}

static void paced_set_sender(struct mk_machine *m, const struct mk_peer *sender)
{
    (void)m;
    scene.present_sender = sender;
}

static uint32_t paced_deadline_ms(const struct mk_machine *m)
{
    (void)m;
    return DEADLINE_MS;
}

static struct mk_machine *paced_new(void)
{
    static const struct mk_query_hooks hooks = {paced_set_sender, paced_deadline_ms};
    struct mk_machine *m = toy_new();

    paced_ops = toy_ops = *m->ops;
    paced_ops.query = paced_query;
    paced_ops.query_hooks = &hooks;
    m->ops = &paced_ops;
    return m;
}

/* Odd seeds have four members and majority trust, and even ones three. */
static struct cluster *begin(struct cluster_options o)
{
    o.n = o.seed % 2 == 1 ? 4 : 3;
    o.trust = o.seed % 2 == 1 ? MK_TRUST_MAJORITY : MK_TRUST_ALL;
    o.machine = paced_new;
    scene = (struct scene){cluster_new(&o)};
    assert_true(cluster_until_ready(scene.c, 10000));
    world_run(scene.c->w, 2000);
    return scene.c;
}

static struct outsider *stranger(unsigned nth)
{
    static uint32_t n_keys;
    uint8_t seed[32] = {0x51};
    struct mk_key key;

    n_keys++;
    memcpy(seed + 1, &n_keys, sizeof n_keys);
    mk_key_from_seed(&key, seed);
    return outsider_on_node(scene.c, OUTSIDER_NODE + nth, &key, NULL, 0);
}

/* A stranger whose next call goes to this member. */
static struct outsider *stranger_at(unsigned member)
{
    struct outsider *x = stranger(0);

    world_run(scene.c->w, 100);
    assert_true(mk_chooser_prefer(&x->client->chooser, &scene.c->peers[member]));
    return x;
}

static void ask(struct outsider *x, const char *text, enum mk_read read, uint32_t timeout_ms)
{
    x->ended = false;
    x->call = (struct mk_call){.cb = outsider_call_cb};
    assert_int_equal(
        mk_client_query(x->client, &x->call, MK_BYTES(text, strlen(text)), read, timeout_ms), 0);
}

static int outcome(struct outsider *x)
{
    assert_true(world_run_until(scene.c->w, outsider_has_ended, x, 60000));
    return x->status;
}

static void end(struct outsider *x)
{
    outsider_free(x);
    cluster_free(scene.c);
}

/* At the leader and at a follower, weak and linearizable, under both trusts. */
static void expect(const char *query, int status, const char *text, unsigned runs)
{
    for (uint64_t seed = 0; seed < 8; seed++) {
        struct cluster *c = begin((struct cluster_options){.seed = 7300 + seed});
        struct outsider *x =
            stranger_at((seed & 2) != 0 ? cluster_follower(c) : (unsigned)cluster_leader(c));

        ask(x, query, (seed & 4) != 0 ? MK_READ_WEAK : MK_READ_LINEAR, 45000);
        assert_int_equal(outcome(x), status);
        assert_non_null(strstr(x->text, text));
        world_run(c->w, 12000);
        assert_int_equal(scene.runs, runs);
        end(x);
    }
}

static void test_a_slow_query_runs_once_and_is_answered(void **state)
{
    (void)state;
    expect("s 3000", 0, "", 1);
}

static bool ends_with_good_disks(void *x)
{
    for (unsigned i = 0; i < scene.c->n; i++)
        assert_false(cluster_warns(scene.c, i, "has not finished a write"));
    return outsider_has_ended(x);
}

/* A write that ends meanwhile is noticed only afterwards. */
static void test_a_slow_rule_is_not_blamed_on_the_disk(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 8; seed++) {
        struct cluster *c = begin((struct cluster_options){.seed = 7300 + seed, .clients = 1});
        const unsigned member = cluster_follower(c);
        struct outsider *x = stranger_at(member);

        world_disk_speed(c->w, member, 400000, 500000);
        cluster_workload(c, 4, 10);
        world_run(c->w, 1000);
        ask(x, "s 3000", MK_READ_WEAK, 45000);
        assert_true(world_run_until(c->w, ends_with_good_disks, x, 60000));
        cluster_workload_stop(c);
        end(x);
    }
}

static void test_an_expired_query_runs_once(void **state)
{
    (void)state;
    expect("s 99999", MK_EREFUSED, "it expired", 1);
}

static void test_a_query_that_ends_its_member_runs_once(void **state)
{
    (void)state;
    expect("x 0", MK_EREFUSED, "it crashed", 1);
    expect("x 1000", MK_EREFUSED, "it crashed", 1);
    expect("p 99999", MK_EREFUSED, "not repeated", 1);
}

static void test_a_query_takes_at_most_two_members_that_never_return(void **state)
{
    (void)state;
    expect("p 0", MK_EREFUSED, "not repeated", 2);
}

static void test_a_harmless_query_outlives_its_member(void **state)
{
    (void)state;
    expect("k 0", 0, "", 2);
    expect("z 0", 0, "", 2);
}

static void test_a_query_that_has_been_quick_fails_over_within_a_short_timeout(void **state)
{
    struct cluster *c = begin((struct cluster_options){.seed = 7310});
    struct outsider *x = stranger_at((unsigned)cluster_leader(c));

    (void)state;
    scene.runs = 1;
    ask(x, "z 0", MK_READ_LINEAR, 2000);
    assert_int_equal(outcome(x), 0);
    scene.runs = 0;
    ask(x, "z 0", MK_READ_LINEAR, 2000);
    assert_int_equal(outcome(x), 0);
    assert_int_equal(scene.runs, 2);
    end(x);
}

static void note_status(struct mk_call *call, int status, const struct mk_outcome *o,
                        const struct mk_fault *fault)
{
    (void)call;
    (void)o;
    (void)fault;
    scene.n_slow = status == 0 ? 100 : 200;
}

static void test_a_clients_other_calls_leave_the_blocked_member(void **state)
{
    struct cluster *c = begin((struct cluster_options){.seed = 7311});
    struct outsider *x = stranger_at((unsigned)cluster_leader(c));
    struct mk_call slow = {note_status};

    (void)state;
    assert_int_equal(mk_client_query(x->client, &slow, MK_BYTES("s 3900", 6), MK_READ_LINEAR, 9000),
                     0);
    world_run(c->w, 50);
    assert_int_equal(outsider_execute(x, "set a 1"), 0);
    assert_int_equal(outsider_query(x, "get a"), 0);
    assert_int_equal(scene.n_slow, 1);
    world_run(c->w, DEADLINE_MS);
    assert_int_equal(scene.n_slow, 100);
    end(x);
}

/* --- the sender ------------------------------------------------------------------------------- */

static void note_answer(struct mk_ask *x, int status, struct mk_bytes answer)
{
    (void)x;
    (void)status;
    (void)answer;
}

static void test_the_sender_is_the_peer_of_the_link(void **state)
{
    struct cluster *c = begin((struct cluster_options){.seed = 7321});
    struct mk_ask driver = {note_answer};

    (void)state;
    for (unsigned i = 0; i < 2 * c->n; i++) {
        struct outsider *x = stranger_at(i / 2);

        ask(x, "w 0", i % 2 == 0 ? MK_READ_WEAK : MK_READ_LINEAR, 5000);
        assert_int_equal(outcome(x), 0);
        assert_int_equal(scene.member, i / 2);
        assert_true(scene.has_sender && mk_peer_eq(&scene.sender, &x->key.peer));
        outsider_free(x);
    }
    assert_int_equal(mk_group_query(cluster_group(c, 1), &driver, MK_BYTES("w 0", 3)), 0);
    world_run(c->w, 100);
    assert_true(scene.has_sender && mk_peer_eq(&scene.sender, &c->peers[1]));
    cluster_free(c);
}

/* A liar that forwards a query names whom it likes as the sender. */
static void test_a_member_cannot_name_a_sender(void **state)
{
    struct cluster *c = begin((struct cluster_options){.seed = 7323});
    struct mk_group *liar = cluster_group(c, cluster_follower(c));
    struct mk_member_message msg = {mk_member_message_Forward};

    (void)state;
    msg.u.forward = (struct mk_forward){
        1, MK_READ_LINEAR, {.sender = c->client_keys[0].peer, .command = MK_BYTES("w 0", 3)}};
    assert_true(mk_member_send(mk_order_remote_hub(liar), &msg));
    world_run(c->w, 100);
    assert_int_equal(scene.runs, 1);
    assert_false(scene.has_sender);
    msg.u.forward.query = MK_FORWARD_ASK;
    assert_true(mk_member_send(mk_order_remote_hub(liar), &msg));
    world_run(c->w, 100);
    assert_true(scene.has_sender && mk_peer_eq(&scene.sender, mk_net_self(liar->net)));
    cluster_free(c);
}

static void test_reads_at_followers_are_linearizable(void **state)
{
    (void)state;
    for (uint64_t seed = 7330; seed < 7330 + 2 * SEEDS; seed += 2) {
        struct cluster *c = begin((struct cluster_options){.seed = seed, .clients = 4});
        const unsigned leader = (unsigned)cluster_leader(c);

        world_link(c->w, leader, cluster_follower(c), (struct world_link){20000, 25000});
        cluster_workload(c, 2, 10);
        world_run(c->w, 1500);
        world_isolate(c->w, leader);
        world_run(c->w, 1500);
        world_heal(c->w);
        cluster_workload_stop(c);
        world_run(c->w, 12000);
        assert_true(cluster_operations(c) > 100);
        cluster_check_history(c);
        cluster_free(c);
    }
}

/* --- floods ----------------------------------------------------------------------------------- */

/* Somebody who makes one call after another, and notes the longest. */
struct user {
    struct outsider *x;
    uint64_t since_ms, longest_ms;
    unsigned n;
};

static bool user_is_free(struct user *u)
{
    const uint64_t now = world_time(scene.c->w);

    if (u->n > 0 && !u->x->ended)
        return false;
    assert_int_equal(u->x->status, 0);
    u->longest_ms = mk_max(u->longest_ms, u->n > 0 ? now - u->since_ms : 0);
    u->since_ms = now;
    u->n++;
    return true;
}

static void user_write(struct user *u)
{
    u->x->ended = false;
    u->x->call = (struct mk_call){.cb = outsider_call_cb};
    assert_int_equal(mk_client_execute(u->x->client, &u->x->call, MK_BYTES("set a 1", 7),
                                       MK_WANT_CERTIFIED, 60000),
                     0);
}

/* Each query has a fresh key. They begin at random times, so that members block in turn. */
static void attack(struct outsider **io, unsigned nth)
{
    struct world *w = scene.c->w;
    char query[16];

    if ((*io != NULL && !(*io)->ended) || world_workload(w, 60) != 0)
        return;
    if (*io != NULL)
        outsider_free(*io);
    *io = stranger(nth);
    snprintf(query, sizeof query, "%c %u", world_workload(w, 2) == 0 ? 's' : 't',
             DEADLINE_MS + (unsigned)world_workload(w, 1000));
    ask(*io, query, world_workload(w, 4) == 0 ? MK_READ_LINEAR : MK_READ_WEAK, 10000);
}

static void flood(uint64_t seed)
{
    const uint64_t length_ms = 120000,
                   free_ms = UINT64_C(4) * DEADLINE_MS; /* two runs of two rules */
    struct cluster *c = begin((struct cluster_options){.seed = seed});
    struct outsider *attackers[ATTACKERS] = {0};
    struct user writer = {stranger(ATTACKERS)}, reader = {stranger(ATTACKERS + 1)};
    struct mk_ask driver = {note_answer};

    for (uint64_t ms = 0; ms < length_ms; ms += 100) {
        for (unsigned i = 0; i < ATTACKERS; i++)
            attack(&attackers[i], i);
        if (driver.impl == NULL)
            assert_int_equal(mk_group_query(cluster_group(c, 0), &driver, MK_BYTES("s 9999", 6)),
                             0);
        if (user_is_free(&writer))
            user_write(&writer);
        if (user_is_free(&reader))
            ask(reader.x, "w 0", MK_READ_LINEAR, 60000);
        world_run(c->w, 100);
    }
    print_message("# %u slow queries; %u writes, at most %u ms; %u reads, at most %u ms\n",
                  scene.n_slow, writer.n, (unsigned)writer.longest_ms, reader.n,
                  (unsigned)reader.longest_ms);
    assert_true(scene.n_slow >= 10);
    assert_true(writer.longest_ms <= DEADLINE_MS + ELECTION_MS);
    assert_true(writer.n > 500 && reader.n > 300);
    for (unsigned i = 0; i < c->n; i++)
        assert_true(scene.busy_ms[i] <= length_ms / 4 + free_ms);
    for (unsigned i = 0; i < ATTACKERS; i++)
        outsider_free(attackers[i]);
    outsider_free(reader.x);
    end(writer.x);
}

static void test_a_flood_of_slow_queries_leaves_writes_and_quick_queries(void **state)
{
    const char *wanted = getenv("QUERY_SEEDS");
    uint64_t n = SEEDS;

    (void)state;
    assert_true(wanted == NULL || mk_str_u64(&n, mk_str_of(wanted), UINT32_MAX) == 0);
    for (uint64_t i = 0; i < n; i++)
        flood(7406 + i);
}

static void test_a_resting_rule_serves_those_for_whom_it_was_quick(void **state)
{
    struct cluster *c = begin((struct cluster_options){.seed = 7340});
    struct outsider *x = stranger_at(0), *other = stranger(1);

    (void)state;
    for (unsigned i = 1; i < c->n; i++)
        world_kill(c->w, i);
    ask(x, "s 0", MK_READ_WEAK, 5000);
    assert_int_equal(outcome(x), 0);
    ask(other, "s 9999", MK_READ_WEAK, 9000);
    assert_int_equal(outcome(other), MK_EREFUSED);
    ask(other, "s 1", MK_READ_WEAK, 3000);
    assert_int_equal(outcome(other), MK_ETIMEDOUT);
    assert_non_null(strstr(other->text, "try again in"));
    ask(x, "s 2", MK_READ_WEAK, 1000);
    assert_int_equal(outcome(x), 0);
    /* Whoever abuses that ends it for all, until the debt is paid. */
    ask(x, "s 9999", MK_READ_WEAK, 9000);
    assert_int_equal(outcome(x), MK_EREFUSED);
    ask(other, "s 0", MK_READ_WEAK, 3000);
    assert_int_equal(outcome(other), MK_ETIMEDOUT);
    ask(other, "s 0", MK_READ_WEAK, 40000);
    assert_int_equal(outcome(other), 0);
    outsider_free(other);
    end(x);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_slow_query_runs_once_and_is_answered),
        cmocka_unit_test(test_a_slow_rule_is_not_blamed_on_the_disk),
        cmocka_unit_test(test_an_expired_query_runs_once),
        cmocka_unit_test(test_a_query_that_ends_its_member_runs_once),
        cmocka_unit_test(test_a_query_takes_at_most_two_members_that_never_return),
        cmocka_unit_test(test_a_harmless_query_outlives_its_member),
        cmocka_unit_test(test_a_query_that_has_been_quick_fails_over_within_a_short_timeout),
        cmocka_unit_test(test_a_clients_other_calls_leave_the_blocked_member),
        cmocka_unit_test(test_the_sender_is_the_peer_of_the_link),
        cmocka_unit_test(test_a_member_cannot_name_a_sender),
        cmocka_unit_test(test_reads_at_followers_are_linearizable),
        cmocka_unit_test(test_a_flood_of_slow_queries_leaves_writes_and_quick_queries),
        cmocka_unit_test(test_a_resting_rule_serves_those_for_whom_it_was_quick),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
