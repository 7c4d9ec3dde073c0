/* Leases and transactions on a committee of nodes that rests, changes its leader, and crashes. */
#include "../unit/unit.h"
#include "shelf.h"

#include "collections/leases.h"
#include "node/request.h"

#define MAP (&shelf_specs[SHELF_MAP])
#define CELL (&shelf_specs[SHELF_CELL])
#define NO_KEY MK_BYTES(NULL, 0)
#define KEY MK_BYTES("\1", 1)
#define LATE_MS 2500u
#define AGENTS 3u

struct agent {
    struct mk_network *network;
    struct mk_bond *bond;
    struct mk_lease *lease;
    unsigned doubts;
    struct mk_exec exec;
    bool busy, succeeded;
    int status;
    struct mk_fault fault;
    uint64_t version, value; /* what the last step read */
};

static struct shelf *shelf;
static struct agent agents[AGENTS];

static int shelf_up(void **state)
{
    static uint64_t seed = 1100;

    (void)state;
    shelf = shelf_new(seed++);
    memset(agents, 0, sizeof agents);
    for (unsigned i = 0; i < AGENTS; i++)
        agents[i].network = shelf_agent(shelf, SHELF_MEMBERS + i, false, &agents[i].bond);
    return 0;
}

static int shelf_down(void **state)
{
    (void)state;
    for (struct agent *a = agents; a < agents + AGENTS; a++) {
        mk_network_close(a->network);
        assert_true(a->lease == NULL || mk_lease_state(a->lease) == MK_LEASE_ENDED);
        mk_lease_close(a->lease);
    }
    shelf_free(shelf);
    return 0;
}

static void agent_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct agent *a = mk_container_of(x, struct agent, exec);
    const struct mk_txn_step_result *last;
    struct mk_arena arena = {0};
    struct mk_txn_result r;

    a->busy = false;
    a->status = status;
    if (status != 0) {
        a->fault = *fault;
        return;
    }
    assert_int_equal(mk_decode(&r, &mk_txn_result_type, outcome->answer, &arena, NULL), 0);
    last = &r.steps.v[r.steps.n - 1];
    a->succeeded = r.succeeded;
    a->version = last->version;
    a->value = last->value.some ? shelf_value(last->value.v) : 0;
    mk_arena_done(&arena);
}

/* Either branch ends with reading KEY. Frees t. */
static void agent_send(struct agent *a, struct mk_txn *t)
{
    struct mk_buf command = {0};

    mk_txn_get(t, MK_TXN_THEN, MAP, KEY, true);
    mk_txn_get(t, MK_TXN_ELSE, MAP, KEY, true);
    assert_int_equal(mk_txn_command_put(&command, t, NULL), 0);
    a->exec.cb = agent_answered;
    a->busy = true;
    assert_int_equal(
        mk_execute(a->bond, &a->exec, mk_buf_bytes(&command), MK_STEP_CERTIFIED, 30000), 0);
    mk_buf_done(&command);
    mk_txn_free(t);
}

static bool agent_idle(void *arg)
{
    return !((struct agent *)arg)->busy;
}

static int agent_wait(struct agent *a)
{
    assert_true(world_run_until(shelf->w, agent_idle, a, 31000));
    return a->status;
}

static void agent_changed(struct mk_lease *l, void *owner)
{
    ((struct agent *)owner)->doubts += mk_lease_state(l) == MK_LEASE_IN_DOUBT;
}

static bool lease_held(void *arg)
{
    return mk_lease_state(arg) == MK_LEASE_HELD;
}

static bool lease_ended(void *arg)
{
    return mk_lease_state(arg) == MK_LEASE_ENDED;
}

/* Takes KEY and the cell under its lease, if KEY is free. */
static bool agent_lock(struct agent *a, uint32_t ttl_ms)
{
    struct mk_lease_options o = {.ttl_ms = ttl_ms, .changed = agent_changed, .owner = a};
    struct mk_txn *t = mk_txn_new();

    if (a->lease == NULL)
        a->lease = mk_lease_open(a->bond, &o);
    assert_true(world_run_until(shelf->w, lease_held, a->lease, 10000));
    mk_txn_if_absent(t, MAP, KEY);
    mk_txn_put(t, MK_TXN_THEN, MAP, KEY, KEY, mk_lease_id(a->lease));
    mk_txn_put(t, MK_TXN_THEN, CELL, NO_KEY, KEY, mk_lease_id(a->lease));
    agent_send(a, t);
    assert_int_equal(agent_wait(a), 0);
    return a->succeeded;
}

static void agent_forget(struct agent *a)
{
    mk_lease_close(a->lease);
    a->lease = NULL;
}

/* Map and cell are always written together, so no member may ever have one ahead of the other. */
static bool members_reach(void *version)
{
    bool all = true;

    for (struct shelf_member *m = shelf->members; m < shelf->members + SHELF_MEMBERS; m++) {
        const struct mk_surfaces *s = m->host != NULL ? mk_host_surfaces(m->host) : NULL;

        if (s == NULL)
            continue;
        assert_int_equal(mk_surface_index(s, SHELF_MAP), mk_surface_index(s, SHELF_CELL));
        all = all && mk_surface_index(s, SHELF_MAP) >= *(uint64_t *)version;
    }
    return all;
}

static bool reached_within(uint64_t version, uint64_t ms)
{
    return world_run_until(shelf->w, members_reach, &version, ms);
}

static void outage(unsigned members, uint64_t ms)
{
    for (unsigned i = 0; i < SHELF_MEMBERS; i++)
        if ((members >> i & 1) != 0)
            world_crash(shelf->w, i);
    world_run(shelf->w, ms);
    for (unsigned i = 0; i < SHELF_MEMBERS; i++)
        if ((members >> i & 1) != 0)
            world_restart(shelf->w, i);
}

/* Nobody reads, so machine time is old at the grant and nothing but the lease wakes the committee.
 */
static void test_a_lease_ends_on_time_at_rest(void **state)
{
    static const uint32_t ttls[] = {1000, 4500, 30000, 3000};

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        uint64_t asked;

        if (i == 3)
            world_crash(shelf->w, 2);
        world_run(shelf->w, 20000);
        asked = world_time(shelf->w);
        assert_true(agent_lock(agents, ttls[i]));
        agent_forget(agents);
        assert_true(reached_within(agents->version + 1, ttls[i] + LATE_MS));
        print_message("# ttl %u ms: ended after %u\n", ttls[i],
                      (unsigned)(world_time(shelf->w) - asked));
        assert_true(world_time(shelf->w) - asked >= ttls[i]);
    }
}

static void test_a_lease_outlives_each_member(void **state)
{
    (void)state;
    assert_true(agent_lock(agents, 5000));
    for (unsigned i = 0; i < SHELF_MEMBERS; i++) {
        outage(1u << i, 6000);
        assert_false(reached_within(2, 3000));
    }
    assert_int_equal(agents->doubts, 0);
    agent_forget(agents);
    assert_true(reached_within(2, 5000 + LATE_MS));
}

static void test_an_outage_ends_no_lease_of_a_living_holder(void **state)
{
    (void)state;
    assert_true(agent_lock(agents, 2000));
    for (unsigned i = 1; i <= 4; i++) {
        world_run(shelf->w, 2000 + world_chaos(shelf->w, 1000));
        outage(i % 2 != 0 ? 7 : 3, i < 3 ? 60000 : 4000);
        assert_int_equal(mk_lease_state(agents->lease), MK_LEASE_IN_DOUBT);
        assert_true(world_run_until(shelf->w, lease_held, agents->lease, 15000));
        assert_int_equal(agents->doubts, i);
    }
    assert_false(reached_within(2, 3000));
    agent_forget(agents);
    outage(7, 60000);
    assert_true(reached_within(2, MK_LEASE_GRACE_MS + 2 * LATE_MS));
}

static void test_a_holder_that_is_cut_off_doubts_before_the_next_one_leads(void **state)
{
    struct agent *first = &agents[0], *second = &agents[1];

    (void)state;
    assert_true(agent_lock(first, 3000));
    assert_false(agent_lock(second, 3000));
    world_isolate(shelf->w, SHELF_MEMBERS);
    assert_true(reached_within(2, 3000 + LATE_MS));
    assert_int_equal(first->doubts, 1);
    assert_true(agent_lock(second, 3000));
    assert_true(second->version > first->version);
    world_heal(shelf->w);
    assert_true(world_run_until(shelf->w, lease_ended, first->lease, 30000));
    assert_int_equal(mk_lease_wait(first->lease, 0, NULL), MK_ENOTFOUND);
}

static void agent_increment(struct agent *a)
{
    struct mk_txn *t = mk_txn_new();
    struct mk_buf b = {0};
    struct mk_bytes next = shelf_number(&b, a->value + 1);

    mk_txn_if(t, MAP, KEY, MK_TXN_KEY_VERSION, MK_TXN_EQUAL, a->version);
    mk_txn_put(t, MK_TXN_THEN, MAP, KEY, next, 0);
    mk_txn_put(t, MK_TXN_THEN, CELL, NO_KEY, next, 0);
    agent_send(a, t);
    mk_buf_done(&b);
}

static void test_of_rivals_one_wins_whoever_crashes(void **state)
{
    (void)state;
    world_run(shelf->w, 3000);
    for (uint64_t round = 1; round <= 25; round++) {
        unsigned winners = 0;

        for (unsigned i = 0; i < AGENTS; i++)
            agent_increment(&agents[i]);
        for (uint64_t events = world_chaos(shelf->w, 60); events > 0; events--)
            world_step(shelf->w);
        outage((unsigned)world_chaos(shelf->w, 8), 200);
        assert_true(reached_within(round, 30000));
        for (unsigned i = 0; i < AGENTS; i++) {
            assert_int_equal(agent_wait(&agents[i]), 0);
            assert_int_equal(agents[i].value, round);
            winners += agents[i].succeeded;
        }
        assert_int_equal(winners, 1);
    }
}

static void test_without_a_majority_the_outcome_is_called_unknown(void **state)
{
    (void)state;
    world_run(shelf->w, 3000);
    world_crash(shelf->w, 1);
    world_crash(shelf->w, 2);
    agent_increment(agents);
    assert_int_equal(agent_wait(agents), MK_ETIMEDOUT);
    assert_non_null(strstr(agents->fault.text, "unknown whether it was committed"));
}

int main(void)
{
#define ON_SHELF(test) cmocka_unit_test_setup_teardown(test, shelf_up, shelf_down)
    const struct CMUnitTest tests[] = {
        ON_SHELF(test_a_lease_ends_on_time_at_rest),
        ON_SHELF(test_a_lease_outlives_each_member),
        ON_SHELF(test_an_outage_ends_no_lease_of_a_living_holder),
        ON_SHELF(test_a_holder_that_is_cut_off_doubts_before_the_next_one_leads),
        ON_SHELF(test_of_rivals_one_wins_whoever_crashes),
        ON_SHELF(test_without_a_majority_the_outcome_is_called_unknown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
