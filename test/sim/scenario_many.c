/* A thousand groups in three processes, one log each: at rest, woken by one command, and when
 * the process dies that led some of them. They are quiet when they may be, and each answers when it
 * must. */
#include "many_bed.h"

#include "store/store.h"

#define MANY 1000u
#define SOME 60u

static uint64_t events_in(struct many *m, uint64_t ms)
{
    uint64_t before = world_events(m->w);

    world_run(m->w, ms);
    return world_events(m->w) - before;
}

static void a_thousand_rest_wake_and_lose_a_process(void **state)
{
    struct many *m = quiet(1, MANY);
    unsigned led[NODES] = {0};
    uint64_t *terms = mk_alloc(MANY * sizeof *terms);
    struct asked a;
    unsigned answered = 0, dead = 0, one;
    int *leaders = mk_alloc(MANY * sizeof *leaders);

    (void)state;
    /* At rest: beats between three processes, nothing for a group. */
    world_run(m->w, 1000);
    assert_in_range(events_in(m, 10000), 600, 4000);
    assert_true(all_quiet(m));

    /* One command wakes one group. */
    a.answered = &answered;
    one = 17;
    ask(m, (unsigned)leader_of(m, one), one, &a, "set a 1");
    world_run(m->w, 50);
    assert_int_equal(answered, 1);
    assert_int_equal(quiet_ones(m), NODES * (MANY - 1));
    assert_true(until(m, all_quiet, 5000));

    /* One process is killed: whatever it led has another leader soon, the rest keeps its own. */
    for (unsigned k = 0; k < MANY; k++) {
        leaders[k] = leader_of(m, k);
        terms[k] = term_of(m, k);
        led[leaders[k]]++;
    }
    for (unsigned i = 1; i < NODES; i++)
        if (led[i] > led[dead])
            dead = i;
    print_message("# leaders: %u %u %u\n", led[0], led[1], led[2]);
    world_kill(m->w, dead);
    assert_true(until(m, all_led, 3000));
    all_answer(m, 5000);
    for (unsigned k = 0; k < MANY; k++)
        if (leaders[k] != (int)dead) {
            assert_int_equal(leader_of(m, k), leaders[k]);
            assert_int_equal(term_of(m, k), terms[k]);
        }
    assert_true(until(m, all_quiet, 10000)); /* the two */
    world_restart(m->w, dead);
    assert_true(until(m, all_equal, 20000));
    assert_true(until(m, all_quiet, 20000));
    mk_free(terms);
    mk_free(leaders);
    many_free(m);
}

/* No link breaks: only the beats stop. */
static void a_silent_process_loses_what_it_led(void **state)
{
    struct many *m = quiet(2, SOME);
    uint64_t at;

    (void)state;
    world_run(m->w, 20000);
    for (unsigned i = 0; i < NODES; i++) {
        assert_true(all_quiet(m));
        at = world_time(m->w);
        world_pause(m->w, i);
        world_run(m->w, 1500);
        for (unsigned k = 0; k < m->n; k++) { /* who is stopped may think that it leads still */
            struct mk_group_status s, t;
            unsigned x = (i + 1) % NODES, y = (i + 2) % NODES;

            mk_group_glance(shop_of(m, x)->groups[k], &s);
            mk_group_glance(shop_of(m, y)->groups[k], &t);
            assert_true(s.state == MK_GROUP_LEADING || t.state == MK_GROUP_LEADING);
        }
        assert_true(world_time(m->w) - at <= 1600);
        world_resume(m->w, i);
        assert_true(until(m, all_equal, 20000));
        assert_true(until(m, all_quiet, 20000));
    }
    all_answer(m, 5000);
    many_free(m);
}

static void a_short_stop_costs_nobody_the_lead(void **state)
{
    struct many *m = quiet(3, SOME);
    uint64_t terms[SOME];

    (void)state;
    for (unsigned k = 0; k < SOME; k++)
        terms[k] = term_of(m, k);
    for (unsigned i = 0; i < NODES; i++) {
        world_pause(m->w, i);
        world_run(m->w, 150);
        world_resume(m->w, i);
        world_run(m->w, 1000);
    }
    assert_true(all_quiet(m));
    for (unsigned k = 0; k < SOME; k++)
        assert_int_equal(term_of(m, k), terms[k]);
    many_free(m);
}

/* Led, answering, alike, and then at rest. */
static void all_are_well(struct many *m)
{
    assert_true(until(m, all_led, 20000));
    all_answer(m, 20000);
    assert_true(until(m, all_equal, 20000));
    assert_true(until(m, all_quiet, 20000));
}

/* Of all at once. */
static void power_cut(struct many *m)
{
    for (unsigned i = 0; i < NODES; i++)
        world_crash(m->w, i);
    world_run(m->w, 1000);
    for (unsigned i = 0; i < NODES; i++)
        world_restart(m->w, i);
}

/* Where a thousand groups would have to be led anew, a process that has no processor for nearly
 * half a second is waited for; without that patience three quarters of them were led anew. */
static void a_crowd_is_patient_with_a_starved_process(void **state)
{
    struct many *m = quiet(32, MANY);
    uint64_t *terms = mk_alloc(MANY * sizeof *terms);
    unsigned others = 0;

    (void)state;
    for (unsigned k = 0; k < MANY; k++)
        terms[k] = term_of(m, k);
    for (unsigned i = 0; i < NODES; i++) {
        world_pause(m->w, i);
        world_run(m->w, 450);
        world_resume(m->w, i);
        assert_true(until(m, all_quiet, 20000));
    }
    assert_true(all_led(m));
    for (unsigned k = 0; k < MANY; k++)
        others += term_of(m, k) != terms[k];
    print_message("# %u of %u were led anew\n", others, MANY);
    assert_true(others < MANY / 10);
    mk_free(terms);
    many_free(m);
}

static void a_partition_heals(void **state)
{
    struct many *m = quiet(4, SOME);

    (void)state;
    for (unsigned i = 0; i < NODES; i++) {
        world_isolate(m->w, i);
        world_run(m->w, 3000);
        world_heal(m->w);
        all_are_well(m);
    }
    many_free(m);
}

/* One that hears and is not heard, and the other way round. */
static void a_one_way_cut_heals(void **state)
{
    struct many *m = quiet(5, SOME);

    (void)state;
    for (unsigned i = 0; i < NODES; i++) {
        world_cut(m->w, i, (i + 1) % NODES);
        world_run(m->w, 4000);
        world_heal(m->w);
        all_are_well(m);
    }
    many_free(m);
}

/* All lose power at once, and find each other again. */
static void a_power_cut_of_all(void **state)
{
    struct many *m = quiet(6, SOME);

    (void)state;
    all_answer(m, 5000);
    power_cut(m);
    assert_true(until(m, all_led, 20000));
    all_answer(m, 10000);
    assert_true(until(m, all_quiet, 20000));
    many_free(m);
}

/* Every group gets a write each millisecond, for 200. In how many does a follower of group 0
 * apply? */
static unsigned applies_under_load(struct many *m)
{
    const struct mk_group *g = shop_of(m, ((unsigned)leader_of(m, 0) + 1) % NODES)->groups[0];
    unsigned n = 200 * m->n, answered = 0, applies = 0;
    struct asked *a = mk_alloc(n * sizeof *a);

    for (unsigned i = 0; i < n;) {
        uint64_t before = mk_state_index(g->st);

        for (unsigned k = 0; k < m->n; k++, i++) {
            a[i].answered = &answered;
            ask(m, (unsigned)leader_of(m, k), k, &a[i], "set key value");
        }
        world_run(m->w, 1);
        applies += mk_state_index(g->st) > before;
    }
    world_run(m->w, 400);
    assert_int_equal(answered, n);
    assert_true(all_equal(m));
    mk_free(a);
    return applies;
}

/* Not where groups are few, nor while somebody waits for certificates. */
static void followers_of_many_busy_groups_apply_batches_together(void **state)
{
    struct many *few = quiet(7, 2), *m;

    (void)state;
    assert_in_range(applies_under_load(few), 30, 200);
    many_free(few);
    m = quiet(7, 10);
    assert_in_range(applies_under_load(m), 9, 15);
    mk_marks_interest(shop_of(m, (unsigned)leader_of(m, 0))->groups[0], 1);
    world_run(m->w, 400);
    assert_in_range(applies_under_load(m), 30, 200);
    many_free(m);
}

/* Of the process that has most. */
static size_t most_slots(struct many *m)
{
    struct mk_store_stats s;
    size_t most = 0;

    for (unsigned i = 0; i < NODES; i++) {
        mk_store_stats(shop_of(m, i)->store, &s);
        most = s.segments > most ? s.segments : most;
    }
    return most;
}

/* One group of many writes 300 MiB of log while the others rest, whose entries lie in the
 * first slots. */
static void who_rests_does_not_hold_the_log(void **state)
{
    struct many *m = many_new(8, MANY / unit_stride(), 200);
    char *command = mk_alloc(100000 + 32);
    unsigned answered = 0, n = 3000, done = 0, at = 0;
    struct asked *a = mk_alloc(n * sizeof *a);
    size_t most = 0;

    (void)state;
    assert_true(until(m, all_led, 20000));
    memset(command, 'x', 100000);
    memcpy(command, "set key ", 8);
    for (unsigned i = 0; i < n; i++) {
        /* now and then another one writes a little, into whatever slot is the newest */
        unsigned k = i % 50 == 49 ? 1 + i / 50 % (m->n - 1) : 0;

        a[i].answered = &answered;
        snprintf(command + 8, 16, "%07u", i);
        command[15] = 'x';
        ask(m, (unsigned)leader_of(m, k), k, &a[i], k == 0 ? command : "set little thing");
        for (done = answered; answered == done && at < 200000; at++)
            world_run(m->w, 1);
        if (most_slots(m) > most)
            most = most_slots(m);
    }
    assert_int_equal(answered, n);
    print_message("# %u groups rest, %u MiB written, %u slots of the log at most\n", m->n - 1,
                  n / 10, (unsigned)most);
    assert_true(most <= 32); /* of 4 MiB; 75 would be all */
    assert_true(until(m, all_equal, 10000));

    power_cut(m);
    assert_true(until(m, all_led, 20000));
    all_answer(m, 20000);
    assert_true(until(m, all_equal, 10000));
    mk_free(a);
    mk_free(command);
    many_free(m);
}

/* --- all at once ----------------------------------------------------------------------------- */

/* Lines that carry a few elections at a time, as processes without a processor do: were all groups
 * to ask for votes at once, the answers would come after the timeouts, and so for ever. */
static void all_are_elected_in_turn(void **state)
{
    struct many *m = many_new(31, 300, 0);

    (void)state;
    world_link(m->w, WORLD_ALL, WORLD_ALL, (struct world_link){300, 500, 0, 200000});
    assert_true(until(m, all_led, 20000));
    assert_true(until(m, all_quiet, 40000));
    for (unsigned i = 0; i < NODES; i++)
        world_kill(m->w, i);
    for (unsigned i = 0; i < NODES; i++)
        world_restart(m->w, i);
    assert_true(until(m, all_led, 20000));
    assert_true(until(m, all_quiet, 40000));
    all_answer(m, 15000);
    many_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_thousand_rest_wake_and_lose_a_process),
        cmocka_unit_test(a_silent_process_loses_what_it_led),
        cmocka_unit_test(a_short_stop_costs_nobody_the_lead),
        cmocka_unit_test(a_crowd_is_patient_with_a_starved_process),
        cmocka_unit_test(a_partition_heals),
        cmocka_unit_test(a_one_way_cut_heals),
        cmocka_unit_test(a_power_cut_of_all),
        cmocka_unit_test(followers_of_many_busy_groups_apply_batches_together),
        cmocka_unit_test(who_rests_does_not_hold_the_log),
        cmocka_unit_test(all_are_elected_in_turn),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
