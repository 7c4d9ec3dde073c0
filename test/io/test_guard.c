/* Which calls the guard reports as expensive. Their answers wait until a quorum has the result. */
#include <internal/guard.h>
#include <internal/os.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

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
    };

    (void)argc;
    if (mk_guard_start((const char *const *)argv, never_restart, NULL) != 0)
        return EXIT_FAILURE;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
