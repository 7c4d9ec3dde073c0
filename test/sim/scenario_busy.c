/* Commands that come faster than an author's rules run (group/requests/throttle.h). */
#include "outsider.h"
#include "toy.h"

#include "group/core/order.h"
#include "group/requests/pending.h"

#include <internal/queries.h>

#include <stdio.h>
#include <string.h>

#define SLOW_MS UINT64_C(100)
#define WRITES 8U
#define CALLS_MAX 1024U
#define CALLERS_MAX 24U
#define COMMANDS_MAX (1U << 16)

/* A command is the letter of its rule and a serial number. */
enum { SLOW = 'S', REFUSES = 'R', QUICK = 'Q' };

struct loop {
    struct mk_call call;
    struct outsider *by;
    char rule;
    unsigned serial, answers;
};

static struct scene {
    struct cluster *c;
    struct outsider *callers[CALLERS_MAX];
    struct loop loops[CALLS_MAX];
    unsigned n_callers, n_loops, n_open, serial, n_answers, n_busy;
    uint32_t timeout_ms;
    bool stops;
    uint8_t runs[COMMANDS_MAX]; /* on all members together */
    bool is_answered[COMMANDS_MAX];
    uint64_t backlog; /* the most entries that a member had yet to apply */
} scene;

static int rules_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    uint64_t serial;

    (void)m;
    assert_int_equal(
        mk_str_u64(&serial, mk_bytes_str(MK_BYTES(command.p + 1, command.n - 1)), COMMANDS_MAX - 1),
        0);
    scene.runs[serial]++;
    if (command.p[0] != QUICK)
        world_compute(scene.c->w, SLOW_MS);
    return command.p[0] == REFUSES ? mk_refuse(a, "no") : 0;
}

static struct mk_machine *rules_new(void)
{
    static const struct mk_query_hooks hooks = {0}; /* they mark an author's machine */
    static struct mk_machine_ops ops;
    struct mk_machine *m = toy_new();

    ops = *m->ops;
    ops.apply = rules_apply;
    ops.query_hooks = &hooks;
    m->ops = &ops;
    return m;
}

static struct mk_key key_of(unsigned nth)
{
    const uint8_t seed[32] = {0x52, (uint8_t)nth};
    struct mk_key key;

    mk_key_from_seed(&key, seed);
    return key;
}

/* Odd seeds have four members and majority trust, and even ones three. */
static void begin(struct cluster_options o)
{
    o.n = o.seed % 2 == 1 ? 4 : 3;
    o.trust = o.seed % 2 == 1 ? MK_TRUST_MAJORITY : MK_TRUST_ALL;
    o.machine = rules_new;
    scene = (struct scene){cluster_new(&o), .timeout_ms = 120000};
    assert_true(cluster_until_ready(scene.c, 10000));
    world_run(scene.c->w, 2000);
}

static struct outsider *caller(void)
{
    const unsigned i = scene.n_callers++;
    const struct mk_key key = key_of(i);

    scene.callers[i] = outsider_on_node(scene.c, OUTSIDER_NODE + i, &key, NULL, 0);
    return scene.callers[i];
}

static unsigned execute(struct outsider *x, struct mk_call *call, char rule, uint32_t timeout_ms)
{
    char text[16];

    (void)snprintf(text, sizeof text, "%c%u", rule, ++scene.serial);
    assert_int_equal(mk_client_execute(x->client, call, MK_BYTES(text, strlen(text)),
                                       MK_WANT_COMMITTED, timeout_ms),
                     0);
    return scene.serial;
}

static void loop_cb(struct mk_call *call, int status, const struct mk_outcome *outcome,
                    const struct mk_fault *fault)
{
    struct loop *l = mk_container_of(call, struct loop, call);

    (void)outcome;
    if (status == MK_ETIMEDOUT && strstr(fault->text, "busy:") != NULL) {
        assert_non_null(strstr(fault->text, "unknown whether it was committed"));
        scene.n_busy++;
    } else if (status != MK_ETIMEDOUT) {
        assert_int_equal(status, l->rule == REFUSES ? MK_EREFUSED : 0);
        scene.is_answered[l->serial] = true;
        scene.n_answers++;
        l->answers++;
    }
    if (scene.stops)
        scene.n_open--;
    else
        l->serial = execute(l->by, call, l->rule, scene.timeout_ms);
}

/* x keeps n more calls open. */
static void flood(struct outsider *x, char rule, unsigned n)
{
    for (unsigned i = 0; i < n; i++, scene.n_open++) {
        struct loop *l = &scene.loops[scene.n_loops++];

        *l = (struct loop){{.cb = loop_cb}, x, rule};
        l->serial = execute(x, &l->call, rule, scene.timeout_ms);
    }
}

static bool note_backlog(void *arg)
{
    (void)arg;
    for (unsigned i = 0; i < scene.c->n; i++) {
        const struct mk_group *g = cluster_group(scene.c, i);

        scene.backlog =
            mk_max(scene.backlog, mk_order_index(g, MK_ORDER_LAST) - mk_state_index(g->st));
    }
    return false;
}

static uint64_t mean_write_ms(struct outsider *x, char rule)
{
    uint64_t total_ms = 0;

    for (unsigned i = 0; i < WRITES; i++) {
        const uint64_t began_ns = mk_now(x->env);

        x->ended = false;
        x->call = (struct mk_call){.cb = outsider_call_cb};
        execute(x, &x->call, rule, 60000);
        assert_true(world_run_until(scene.c->w, outsider_has_ended, x, 61000));
        assert_int_equal(x->status, 0);
        total_ms += (mk_now(x->env) - began_ns) / MK_MS;
    }
    print_message("# a write took %u ms on average\n", (unsigned)(total_ms / WRITES));
    return total_ms / WRITES;
}

static bool has_no_calls(void *arg)
{
    (void)arg;
    return scene.n_open == 0;
}

/* Little work outlasts its callers, no command has run twice, and no leader is accused. */
static void end(void)
{
    scene.stops = true;
    assert_true(world_run_until(scene.c->w, has_no_calls, NULL, scene.timeout_ms + 1000));
    world_run(scene.c->w, 4000);
    assert_int_equal(cluster_command(scene.c, 0, "Q0", 1000), 0);
    assert_true(cluster_until_equal(scene.c, 1000));
    for (unsigned i = 1; i <= scene.serial; i++)
        if (scene.is_answered[i] || scene.runs[i] > 0)
            assert_int_equal(scene.runs[i], scene.c->n);
    for (unsigned i = 0; i < scene.c->n; i++) {
        assert_false(cluster_warns(scene.c, i, "kept a write out"));
        assert_false(cluster_warns(scene.c, i, "has passed over"));
    }
    for (unsigned i = 0; i < scene.n_callers; i++)
        outsider_free(scene.callers[i]);
    cluster_free(scene.c);
}

static void test_callers_that_give_up_leave_no_backlog(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 4; seed++) {
        begin((struct cluster_options){.seed = 9500 + seed});
        scene.timeout_ms = 3000;
        for (unsigned i = 0; i < CALLERS_MAX; i++)
            flood(caller(), seed < 2 ? SLOW : REFUSES, 2);
        world_run_until(scene.c->w, note_backlog, NULL, 20000);
        assert_in_range(scene.backlog, 1, 24);
        assert_true(scene.n_busy > 0 && scene.n_answers >= 50);
        end();
    }
}

static void test_patient_callers_are_all_served_at_the_rate_of_the_rule(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 2; seed++) {
        begin((struct cluster_options){.seed = 9510 + seed});
        for (unsigned i = 0; i < CALLERS_MAX; i++)
            flood(caller(), SLOW, 1);
        world_run(scene.c->w, 300 * SLOW_MS);
        assert_in_range(scene.n_answers, 200, 300);
        for (unsigned i = 0; i < scene.n_loops; i++)
            assert_in_range(scene.loops[i].answers, 3, 50);
        end();
    }
}

static void test_a_flooding_caller_delays_only_itself(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 4; seed++) {
        begin((struct cluster_options){.seed = 9520 + seed});
        flood(caller(), seed < 2 ? SLOW : REFUSES, 300);
        world_run(scene.c->w, 15000);
        assert_in_range(mean_write_ms(caller(), SLOW), SLOW_MS, 15 * SLOW_MS);
        end();
    }
}

/* Its window stays full, and its callers take their commands to the others. */
static void test_a_member_that_stops_holds_up_nobody(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 4; seed++) {
        unsigned member;

        begin((struct cluster_options){.seed = 9550 + seed});
        member = seed < 2 ? (unsigned)cluster_leader(scene.c) : cluster_follower(scene.c);
        for (unsigned i = 0; i < CALLERS_MAX; i++)
            flood(caller(), SLOW, 1);
        world_run(scene.c->w, 4000);
        world_pause(scene.c->w, member);
        scene.n_answers = 0;
        world_run(scene.c->w, 100 * SLOW_MS);
        assert_in_range(scene.n_answers, 35, 100 + CALLERS_MAX);
        world_resume(scene.c->w, member);
        scene.n_answers = 0;
        world_run(scene.c->w, 100 * SLOW_MS); /* it is far behind now */
        assert_in_range(scene.n_answers, 35, 100 + CALLERS_MAX);
        scene.stops = true;
        world_run(scene.c->w, 200 * SLOW_MS);
        end();
    }
}

static void test_the_operator_and_drivers_do_not_wait_for_their_turn(void **state)
{
    const struct mk_key key = key_of(CALLERS_MAX - 1);

    (void)state;
    for (uint64_t seed = 0; seed < 2; seed++) {
        begin((struct cluster_options){.seed = 9530 + seed, .operator_ = &key.peer});
        for (unsigned i = 0; i + 1 < CALLERS_MAX; i++)
            flood(caller(), SLOW, 1);
        world_run(scene.c->w, 8000);
        assert_in_range(mean_write_ms(caller(), SLOW), SLOW_MS, 15 * SLOW_MS);
        for (unsigned i = 0; i < scene.c->n; i++)
            assert_int_equal(cluster_command(scene.c, i, "S0", 20 * SLOW_MS), 0);
        end();
    }
}

static bool holds_a_command_back(void *arg)
{
    (void)arg;
    for (unsigned i = 0; i < scene.c->n; i++) {
        mk_list_each_of (struct mk_pending, p, &cluster_group(scene.c, i)->pending.all, order) {
            if (p->throttled.queue != NULL)
                return true;
        }
    }
    return false;
}

static void test_quick_commands_wait_only_until_their_rule_is_timed(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 2; seed++) {
        begin((struct cluster_options){.seed = 9540 + seed});
        for (unsigned i = 0; i < scene.c->n; i++)
            world_disk_speed(scene.c->w, i, 40000, 40000);
        flood(caller(), QUICK, 128);
        world_run(scene.c->w, 1500);
        scene.n_answers = 0;
        assert_false(world_run_until(scene.c->w, holds_a_command_back, NULL, 2500));
        assert_true(scene.n_answers > 1000);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_callers_that_give_up_leave_no_backlog),
        cmocka_unit_test(test_patient_callers_are_all_served_at_the_rate_of_the_rule),
        cmocka_unit_test(test_a_flooding_caller_delays_only_itself),
        cmocka_unit_test(test_a_member_that_stops_holds_up_nobody),
        cmocka_unit_test(test_the_operator_and_drivers_do_not_wait_for_their_turn),
        cmocka_unit_test(test_quick_commands_wait_only_until_their_rule_is_timed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
