/* test_env.c - timers, tasks, work, entropy and signals of an env, both real and simulated. */
#include "env_fixture.h"

#define N_TIMERS 1000u

struct timers {
    struct mk_timer t[N_TIMERS];
    struct mk_env *e;
    unsigned fired, early, disorder;
    uint64_t last;
};

static struct timers *the_timers;

static void timers_cb(struct mk_timer *t)
{
    struct timers *ts = the_timers;

    ts->early += mk_now(ts->e) < t->at_ns;
    ts->disorder += t->at_ns < ts->last;
    ts->last = t->at_ns;
    ts->fired++;
}

static bool timers_all(void *arg)
{
    return ((struct timers *)arg)->fired == N_TIMERS / 2;
}

/* A thousand timers, half of them stopped: the rest fires in order and not early. */
static void timers_fire_in_order(void **state)
{
    struct fixture *f = *state;
    struct timers *ts = mk_alloc(sizeof(*ts));
    uint64_t now = mk_now(f->a);

    the_timers = ts;
    ts->e = f->a;
    for (unsigned i = 0; i < N_TIMERS; i++) {
        /* Half way the process loses its processor, so that some of the times have passed. */
        while (f->w == NULL && i == N_TIMERS / 2 && mk_clock(f->a) < now + 10 * MK_MS)
            ;
        ts->t[i].cb = timers_cb;
        mk_timer_start(f->a, &ts->t[i], now + (i * 7919 % 50 + 1) * MK_MS);
    }
    for (unsigned i = 0; i < N_TIMERS; i += 2) {
        mk_timer_stop(&ts->t[i]);
        mk_timer_stop(&ts->t[i]);
    }
    assert_int_equal(ts->fired, 0); /* never from inside the call */
    assert_true(fixture_run_until(f, timers_all, ts));
    assert_int_equal(ts->early, 0);
    assert_int_equal(ts->disorder, 0);
    for (unsigned i = 0; i < N_TIMERS; i++)
        assert_false(ts->t[i].armed);
    mk_free(ts);
}

struct moved {
    struct mk_timer t, past;
    struct mk_env *e;
    unsigned fired, past_fired;
    uint64_t at;
};

static void moved_cb(struct mk_timer *t)
{
    struct moved *m = mk_container_of(t, struct moved, t);

    m->fired++;
    m->at = mk_now(m->e);
}

/* Restarts itself in the past: the loop must go on turning. */
static void past_cb(struct mk_timer *t)
{
    struct moved *m = mk_container_of(t, struct moved, past);

    m->past_fired++;
    mk_timer_start(m->e, t, 0);
}

static bool moved_fired(void *arg)
{
    struct moved *m = arg;

    return m->fired > 0 && m->past_fired > 1;
}

static void timer_restart_moves_it(void **state)
{
    struct fixture *f = *state;
    struct moved m = {.t = {.cb = moved_cb}, .past = {.cb = past_cb}, .e = f->a};
    struct mk_timer zeroed = {0};
    uint64_t now = mk_now(f->a);

    mk_timer_stop(&zeroed);
    mk_timer_start(f->a, &m.t, now + 3600 * MK_S);
    mk_timer_start(f->a, &m.t, now + 3 * MK_MS);
    mk_timer_start(f->a, &m.past, 0);
    assert_true(fixture_run_until(f, moved_fired, &m));
    assert_int_equal(m.fired, 1);
    assert_in_range(m.at - now, 3 * MK_MS, 600 * MK_S); /* a busy machine is late, not by an hour */
    mk_timer_stop(&m.past);
}

struct tasks {
    struct mk_task a, b, c, canceled;
    struct mk_env *e;
    char order[8];
    size_t n;
};

static void task_a_cb(struct mk_task *t)
{
    struct tasks *ts = mk_container_of(t, struct tasks, a);

    ts->order[ts->n++] = 'a';
    mk_later(ts->e, &ts->c); /* after b, in the same turn */
    mk_later(ts->e, &ts->c);
}

static void task_b_cb(struct mk_task *t)
{
    struct tasks *ts = mk_container_of(t, struct tasks, b);

    ts->order[ts->n++] = 'b';
}

static void task_c_cb(struct mk_task *t)
{
    struct tasks *ts = mk_container_of(t, struct tasks, c);

    ts->order[ts->n++] = 'c';
}

static void task_canceled_cb(struct mk_task *t)
{
    struct tasks *ts = mk_container_of(t, struct tasks, canceled);

    ts->order[ts->n++] = 'x';
}

static bool tasks_ran(void *arg)
{
    return ((struct tasks *)arg)->n >= 3;
}

static void tasks_run_in_order(void **state)
{
    struct fixture *f = *state;
    struct tasks ts = {.a = {.cb = task_a_cb},
                       .b = {.cb = task_b_cb},
                       .c = {.cb = task_c_cb},
                       .canceled = {.cb = task_canceled_cb},
                       .e = f->a};

    mk_later(f->a, &ts.canceled);
    mk_later(f->a, &ts.a);
    mk_later(f->a, &ts.b);
    mk_later(f->a, &ts.a); /* queued already */
    mk_later_cancel(&ts.canceled);
    assert_int_equal(ts.n, 0);
    assert_true(fixture_run_until(f, tasks_ran, &ts));
    assert_string_equal(ts.order, "abc");
}

struct sum {
    struct mk_work work;
    uint64_t n, result;
    bool done;
};

static void sum_run(struct mk_work *w)
{
    struct sum *s = mk_container_of(w, struct sum, work);

    for (uint64_t i = 1; i <= s->n; i++)
        s->result += i;
}

static void sum_done(struct mk_work *w)
{
    mk_container_of(w, struct sum, work)->done = true;
}

static bool sums_done(void *arg)
{
    struct sum *s = arg;

    for (unsigned i = 0; i < 16; i++) {
        if (!s[i].done)
            return false;
    }
    return true;
}

static void work_runs_elsewhere(void **state)
{
    struct fixture *f = *state;
    struct sum s[16];

    for (unsigned i = 0; i < 16; i++) {
        s[i] = (struct sum){.work = {.run = sum_run, .done = sum_done}, .n = 1000 + i};
        mk_work_start(f->a, &s[i].work);
        assert_false(s[i].done);
    }
    assert_true(fixture_run_until(f, sums_done, s));
    for (unsigned i = 0; i < 16; i++)
        assert_int_equal(s[i].result, s[i].n * (s[i].n + 1) / 2);
}

/* Whether it waits, runs or has run: done() does not come, and its memory is ours again. */
static void work_is_called_back(void **state)
{
    struct fixture *f = *state;
    struct sum s[16] = {0}, after[16];

    mk_work_cancel(&s[0].work); /* never started */
    for (unsigned i = 0; i < 16; i++) {
        s[i] = (struct sum){.work = {.run = sum_run, .done = sum_done}, .n = 3000000};
        mk_work_start(f->a, &s[i].work);
    }
    for (unsigned i = 0; i < 16; i++) {
        mk_work_cancel(&s[i].work);
        assert_true(s[i].result == 0 || s[i].result == s[i].n * (s[i].n + 1) / 2);
        after[i] = s[i];
        memset(&s[i], 0, sizeof s[i]);
    }
    for (unsigned i = 0; i < 16; i++) {
        s[i] = (struct sum){.work = {.run = sum_run, .done = sum_done}, .n = 100 + i};
        mk_work_start(f->a, &s[i].work);
    }
    assert_true(fixture_run_until(f, sums_done, s));
    for (unsigned i = 0; i < 16; i++)
        assert_false(after[i].done);
    mk_work_cancel(&s[3].work); /* done already */
}

static void entropy_differs(void **state)
{
    struct fixture *f = *state;
    uint8_t a[32] = {0}, b[32] = {0};

    mk_entropy(f->a, a, sizeof(a));
    mk_entropy(f->b, b, sizeof(b));
    assert_memory_not_equal(a, b, sizeof(a));
    assert_true(mk_wall_ms(f->a) > 1600000000000ull);
}

static void at_once_cb(struct mk_timer *t)
{
    (void)t;
}

static bool at_once_fired(void *arg)
{
    return !((struct mk_timer *)arg)->armed;
}

/* A time that has come is not waited for: libuv's timers count whole milliseconds. */
static void real_timer_at_once(void **state)
{
    struct fixture *f = *state;
    struct mk_timer t = {.cb = at_once_cb};
    uint64_t took, least = UINT64_MAX;

    for (unsigned i = 0; i < 50; i++) {
        uint64_t begun = mk_now(f->a);

        mk_timer_start(f->a, &t, begun);
        assert_true(mk_loop_run_until(f->a, at_once_fired, &t, 20000));
        took = mk_now(f->a) - begun;
        least = took < least ? took : least;
    }
    assert_true(least < MK_MS / 4);
}

static void signal_cb(void *arg, int signo)
{
    *(int *)arg = signo;
}

static bool is_set(void *arg)
{
    return *(int *)arg != 0;
}

static void stop_cb(struct mk_task *t)
{
    mk_loop_stop(t->env);
}

static void real_signals_and_stop(void **state)
{
    struct fixture *f = *state;
    struct mk_task stop = {.cb = stop_cb};
    int got = 0;

    mk_loop_on_signal(f->a, signal_cb, &got);
    kill(getpid(), SIGTERM);
    assert_true(fixture_run_until(f, is_set, &got));
    assert_int_equal(got, SIGTERM);
    mk_later(f->a, &stop);
    mk_loop_run(f->a);
    mk_later(f->a, &stop); /* and again */
    mk_loop_run(f->a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        BOTH(timers_fire_in_order), BOTH(timer_restart_moves_it), BOTH(tasks_run_in_order),
        BOTH(work_runs_elsewhere),  BOTH(work_is_called_back),    BOTH(entropy_differs),
        REAL(real_timer_at_once),   REAL(real_signals_and_stop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
