/* Which calls the guard reports as expensive, and what counts against a call that pauses. */
#include <internal/guard.h>
#include <internal/os.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define LIMIT_MS 10000u

static const struct mk_guard_limits limits = {LIMIT_MS, 1u << 30, 1};

static void compute_for(void *ms)
{
    const uint64_t end_ns = mk_os_clock_ns() + *(const unsigned *)ms * UINT64_C(1000000);

    while (mk_os_clock_ns() < end_ns)
        continue;
}

static bool is_expensive(unsigned ms)
{
    const struct mk_guard_outcome outcome = mk_guard_call(&limits, compute_for, &ms);

    assert_int_equal(outcome.cause, MK_GUARD_FINISHED);
    return outcome.expensive;
}

/* A busy host may delay any one call, or the watchdog, so each case has several tries. */
static bool is_ever(bool expensive, unsigned ms)
{
    for (unsigned i = 0; i < 20; i++)
        if (is_expensive(ms) == expensive)
            return true;
    return false;
}

static void a_twentieth_of_the_limit_is_expensive(void **state)
{
    (void)state;
    assert_true(is_ever(/* expensive= */ true, LIMIT_MS / 20));
}

static void a_thousandth_is_not(void **state)
{
    (void)state;
    assert_true(is_ever(/* expensive= */ false, LIMIT_MS / 1000));
}

#define PARTS 100u
#define PART_BYTES (1u << 20)

/* In all, either kind of work is well over these limits. */
static const struct mk_guard_limits small = {200, PARTS *PART_BYTES / 2, 1, .forgives_load = true,
                                             .returns = true};
static void *volatile blocks[PARTS];
static unsigned n_blocks;

static void do_nothing(void) {}

static void use_time(void)
{
    compute_for(&(unsigned){8});
}

static void use_memory(void)
{
    void *block = mk_alloc(PART_BYTES);

    blocks[n_blocks++] = memset(block, 1, PART_BYTES);
}

static void make_another_call(void)
{
    (void)is_expensive(8);
}

struct parts {
    void (*own)(void), (*between)(void);
};

static void run_parts(void *parts)
{
    const struct parts *p = parts;

    for (unsigned i = 0; i < PARTS && mk_guard_expired() == MK_GUARD_FINISHED; i++) {
        p->own();
        mk_guard_pause(p->between);
    }
}

static enum mk_guard_cause end_of(struct parts p, uint64_t limit_ms)
{
    struct mk_guard_limits own = small;
    enum mk_guard_cause cause;

    own.ms = limit_ms;
    cause = mk_guard_call(&own, run_parts, &p).cause;
    while (n_blocks > 0)
        mk_free(blocks[--n_blocks]);
    return cause;
}

static void the_parts_of_a_call_add_up(void **state)
{
    (void)state;
    assert_int_equal(end_of((struct parts){use_time, make_another_call}, small.ms), MK_GUARD_TIME);
    assert_int_equal(end_of((struct parts){use_memory, do_nothing}, LIMIT_MS), MK_GUARD_MEMORY);
}

static void what_happens_in_a_pause_does_not_count(void **state)
{
    (void)state;
    assert_int_equal(end_of((struct parts){do_nothing, make_another_call}, small.ms),
                     MK_GUARD_FINISHED);
    assert_int_equal(end_of((struct parts){do_nothing, use_memory}, LIMIT_MS), MK_GUARD_FINISHED);
}

static void never_restart(struct mk_guard_outcome why)
{
    (void)why;
    _Exit(EXIT_FAILURE);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_twentieth_of_the_limit_is_expensive),
        cmocka_unit_test(a_thousandth_is_not),
        cmocka_unit_test(the_parts_of_a_call_add_up),
        cmocka_unit_test(what_happens_in_a_pause_does_not_count),
    };

    (void)argc;
    if (mk_guard_start((const char *const *)argv, never_restart, NULL) != 0)
        return EXIT_FAILURE;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
