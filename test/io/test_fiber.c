/* Fibers keep their registers and stacks apart, and foreign code gets the thread's stack. */
#include <internal/fiber.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define STEPS 100u

static bool always(struct mk_slice *s)
{
    (void)s;
    return true;
}

static struct mk_slice shortest = {always};

static void add_up(void *io)
{
    const double step = *(double *)io;
    double sum = 0;

    for (unsigned i = 0; i < STEPS && !mk_fiber_is_cancelled(); i++) {
        sum += step;
        if (mk_fiber_should_yield())
            mk_fiber_yield();
    }
    *(double *)io = sum;
}

static void calls_take_turns(void **state)
{
    double v[] = {1, 2, 3};
    struct mk_fiber *f[3];

    (void)state;
    for (unsigned i = 0; i < 3 * STEPS / 2; i++) {
        f[i % 3] =
            i < 3 ? mk_fiber_start(add_up, &v[i], &shortest) : mk_fiber_resume(f[i % 3], &shortest);
        assert_non_null(f[i % 3]);
    }
    assert_null(mk_fiber_resume(f[0], NULL));
    assert_null(mk_fiber_resume(f[2], NULL));
    mk_fiber_cancel(f[1]);
    assert_true(v[0] == STEPS && v[1] == STEPS && v[2] == 3 * STEPS);
    assert_null(mk_fiber_start(add_up, &v[0], NULL)); /* on the stack of the cancelled one */
    assert_true(v[0] == STEPS * STEPS);
}

static void note_frame(void *ret)
{
    *(uintptr_t *)ret = mk_fiber_should_yield() ? 0 : (uintptr_t)__builtin_frame_address(0);
}

static void note_frame_outside(void *ret)
{
    mk_fiber_call_outside(note_frame, ret);
}

static void a_call_outside_is_on_the_stack_of_the_thread(void **state)
{
    uintptr_t frame = 0;

    (void)state;
    assert_null(mk_fiber_start(note_frame_outside, &frame, &shortest));
    assert_in_range((uintptr_t)__builtin_frame_address(0) - frame, 1, 8192);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(calls_take_turns),
        cmocka_unit_test(a_call_outside_is_on_the_stack_of_the_thread),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
