/* test_yields.c - a module's rule can be suspended anywhere, without any effect on its result. */
#include "unit.h"
#include "wasm_bed.h"

#include "organism/guard.h"
#include "wasm/loaded.h"

#include <coalition/file.h>
#include <internal/fiber.h>

#include <pthread.h>
#include <stdlib.h>

#define REPEAT(n, body)                                                    \
    "(loop " body " (local.set $i (i32.add (local.get $i) (i32.const 1)))" \
    " (br_if 0 (i32.lt_u (local.get $i) (i32.const " #n "))))"
#define INCREMENT "(i32.store (i32.const 0) (i32.add (i32.load (i32.const 0)) (i32.const 1)))"
#define LONG_RULE REPEAT(524295, INCREMENT)
#define LONG_ANSWER 7

struct call {
    struct coa_test *t;
    int answer;
    struct mk_fiber *fiber;
};

static bool yields_always(struct mk_slice *s)
{
    (void)s;
    return true;
}

static struct mk_slice shortest = {yields_always};

static void yields_run(void *call)
{
    struct call *c = call;

    c->answer = bed_run(c->t, BED_TRY);
}

static void yields_begin(struct call *ret, struct coa_test *t)
{
    ret->t = t;
    ret->fiber = mk_fiber_start(yields_run, ret, &shortest);
    assert_non_null(ret->fiber);
}

/* Returns the number of slices. */
static unsigned yields_finish(struct mk_fiber *f)
{
    unsigned n = 0;

    for (; f != NULL; n++)
        f = mk_fiber_resume(f, &shortest);
    return n;
}

/* Each import restarts the engine's count of fuel. */
static void a_loop_yields_with_and_without_imports(void **state)
{
    const char *const rules[] = {LONG_RULE,
                                 REPEAT(4103, INCREMENT "(drop (call $count (i32.const 0)))")};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(rules); i++) {
        struct call c;

        yields_begin(&c, bed_open(NULL, rules[i]));
        assert_in_range(yields_finish(c.fiber), 30, 500);
        assert_int_equal(c.answer, LONG_ANSWER);
        bed_close(c.t);
    }
}

static void two_deployments_of_a_module_run_at_once(void **state)
{
    static const max_align_t no_content;
    struct coa_test *t = bed_open(NULL, LONG_RULE);
    struct coa_test *other = organism_test_new(t->organism, &no_content);
    struct call a, b;

    (void)state;
    yields_begin(&a, t);
    assert_int_equal(coa_test_advance(other, COA_TEST_START_MS, NULL), 0);
    yields_begin(&b, other);
    while (a.fiber != NULL && b.fiber != NULL) {
        a.fiber = mk_fiber_resume(a.fiber, &shortest);
        b.fiber = mk_fiber_resume(b.fiber, &shortest);
    }
    (void)yields_finish(a.fiber != NULL ? a.fiber : b.fiber);
    assert_int_equal(a.answer, LONG_ANSWER);
    assert_int_equal(b.answer, LONG_ANSWER);
    coa_test_close(other);
    bed_close(t);
}

static void a_cancelled_rule_leaves_no_trace(void **state)
{
    struct call c;

    (void)state;
    yields_begin(&c, bed_open(NULL, LONG_RULE));
    mk_fiber_cancel(c.fiber);
    assert_true(c.answer < 0);
    assert_int_equal(c.t->machine->n_errors, 0);
    assert_int_equal(bed_run(c.t, BED_TRY), LONG_ANSWER);
    bed_close(c.t);
}

static void *yields_finish_on_thread(void *fiber)
{
    (void)yields_finish(fiber);
    return NULL;
}

/* The threads of a Python program take turns at running one loop. */
static void a_rule_continues_and_traps_on_another_thread(void **state)
{
    pthread_t thread;
    struct call c;

    (void)state;
    yields_begin(&c, bed_open(NULL, LONG_RULE "(drop (call $count (i32.const 0))) unreachable"));
    assert_int_equal(pthread_create(&thread, NULL, yields_finish_on_thread, c.fiber), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    BED_SAYS("it aborted");
    bed_close(c.t);
}

static void yields_call_rule(void *call)
{
    (void)wasm_call(call, &(enum wasm_export){WASM_EXPORT_RULE}, 1, ORGANISM_TIMER, 0);
}

static uint64_t yields_fuel_of(const char *body)
{
    const struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct wasm_loaded *l;
    struct wasm_call c;

    assert_int_equal(bed_seal(&m, bed_text(NULL, body), &manifest), 0);
    assert_int_equal(wasm_prepare(m, NULL), 0);
    l = wasm_loaded_of(m);
    c = (struct wasm_call){{.fuel = WASM_FUEL_MAX}, l->code, &l->outline.effects, &l->instance};
    assert_true(wasm_memory_open(&l->instance.memory, &l->outline, WASM_PAGE_BYTES));
    (void)yields_finish(mk_fiber_start(yields_call_rule, &c, &shortest));
    wasm_module_release(m);
    return WASM_FUEL_MAX - c.host.fuel;
}

static void yielding_costs_no_fuel(void **state)
{
    (void)state;
    assert_int_equal(yields_fuel_of(REPEAT(1000001, "")) - yields_fuel_of(REPEAT(1, "")), 8000000);
}

static void yields_never_restart(struct mk_guard_outcome why)
{
    (void)why;
    _Exit(EXIT_FAILURE);
}

/* The watchdog changes the epoch of the engine, which both rules share. */
static void a_time_limit_ends_only_its_own_rule(void **state)
{
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct call waiting, endless;
    struct coa_test *t;

    (void)state;
    manifest.limits.fuel = WASM_FUEL_MAX;
    assert_int_equal(bed_seal(&m, bed_text(NULL, "(loop br 0)"), &manifest), 0);
    t = bed_start(m);
    assert_int_equal(organism_guard_open_trial(yields_never_restart, NULL), 0);
    yields_begin(&waiting, bed_open(NULL, LONG_RULE));
    organism_guard_set_limits(&(struct coa_rule_limits){.time_ms = 20});
    yields_begin(&endless, t);
    (void)yields_finish(endless.fiber);
    BED_SAYS("time limit");
    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS("time limit");
    (void)yields_finish(waiting.fiber);
    assert_int_equal(waiting.answer, LONG_ANSWER);
    bed_close(waiting.t);
    bed_close(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_loop_yields_with_and_without_imports),
        cmocka_unit_test(two_deployments_of_a_module_run_at_once),
        cmocka_unit_test(a_cancelled_rule_leaves_no_trace),
        cmocka_unit_test(a_rule_continues_and_traps_on_another_thread),
        cmocka_unit_test(yielding_costs_no_fuel),
        cmocka_unit_test(a_time_limit_ends_only_its_own_rule),
    };

    return bed_begin() ? cmocka_run_group_tests(tests, NULL, NULL) : 0;
}
