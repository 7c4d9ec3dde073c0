/* test_reuse.c - a call finds no trace of earlier ones, also on a reused instance and memory. */
#include "unit.h"
#include "wasm_bed.h"

#include "wasm/loaded.h"

#include <mosaik/text.h>

#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define ANSWER(x) "(i32.store8 (i32.const 0) " x ")"
#define TABLE "(memory 1) (table 2 funcref) (elem (i32.const 0) $rule) (elem $e func $rule)"
#define IS_EMPTY ANSWER("(ref.is_null (table.get (i32.const 1)))")
#define COUNTER "(memory 1) (global $g (mut i32) (i32.const 7))"
#define COUNT ANSWER("(global.get $g)") "(global.set $g (i32.const 9))"
#define ITEMS "(i32.wrap_i64 (call $count (i32.const 2)))"
#define APPEND "(call $append (i32.const 2) (i32.const 1) (i32.const 1))"

static const struct wasm_instance *reuse_instance(const struct coa_test *t)
{
    struct wasm_module *const *chain = NULL;

    assert_int_equal(wasm_service_chain(&t->organism->service, &chain), 1);
    return &wasm_loaded_of(chain[0])->instance;
}

static void reuse_expect(const char *more, const char *body, int answer, bool is_reused)
{
    struct coa_test *t = bed_open(more, body);

    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(bed_run(t, BED_TRY), answer);
    assert_int_equal(reuse_instance(t)->store != NULL, is_reused);
    bed_close(t);
}

static void globals_are_restored(void **state)
{
    (void)state;
    reuse_expect(COUNTER, COUNT, 7, true);
    reuse_expect("(memory 1) (global $g (mut i64) (i64.const 0x700000000))",
                 ANSWER("(i64.eq (global.get $g) (i64.const 0x700000000))") /* all its bits */
                 "(global.set $g (i64.const 0))",
                 1, true);
    reuse_expect(
        "(memory 1) (global $g (mut f32) (f32.const nan:0x1))",
        ANSWER("(i32.eq (i32.reinterpret_f32 (global.get $g)) (i32.const 0x7f800001))") "(global."
                                                                                        "set $g "
                                                                                        "(f32."
                                                                                        "const 0))",
        1, true);
    reuse_expect("(memory 1) (global $g (mut f64) (f64.const nan:0x1))",
                 ANSWER("(i64.eq (i64.reinterpret_f64 (global.get $g))"
                        " (i64.const 0x7ff0000000000001))") "(global.set $g (f64.const 0))",
                 1, true);
    reuse_expect("(memory 1) (global $g (mut funcref) (ref.null func))",
                 ANSWER("(ref.is_null (global.get $g))") "(global.set $g (ref.func $rule))", 1,
                 false);
}

static void too_many_globals_get_a_new_instance(void **state)
{
    struct mk_buf more = {0}, body = {0};

    (void)state;
    mk_buf_put_str(&more, "(memory 1)");
    for (unsigned i = 0; i <= WASM_EFFECTS_GLOBALS_MAX; i++) {
        mk_buf_put_str(&more, "(global (mut i32) (i32.const 1))");
        mk_buf_printf(
            &body,
            ANSWER("(i32.add (i32.load8_u (i32.const 0)) (global.get %u))") "(global.set %u "
                                                                            "(i32.const 9))",
            i, i);
        reuse_expect(mk_buf_text(&more), mk_buf_text(&body), (int)i + 1,
                     i < WASM_EFFECTS_GLOBALS_MAX);
    }
    mk_buf_done(&more);
    mk_buf_done(&body);
}

static void a_guest_cannot_offer_another_global_to_restore(void **state)
{
    (void)state;
    reuse_expect(COUNTER "(global (export \"coalition.0\") (mut i32) (i32.const 0))", COUNT, 7,
                 false);
}

static void changes_of_tables_and_segments_get_a_new_instance(void **state)
{
    static const char *const bodies[] = {
        IS_EMPTY "(table.set (i32.const 1) (ref.func $rule))",
        IS_EMPTY "(table.fill (i32.const 1) (ref.func $rule) (i32.const 1))",
        IS_EMPTY "(table.copy (i32.const 1) (i32.const 0) (i32.const 1))",
        IS_EMPTY "(table.init $e (i32.const 1) (i32.const 0) (i32.const 1))",
        ANSWER("(i32.eq (table.grow (ref.null func) (i32.const 1)) (i32.const 2))"),
        IS_EMPTY "(elem.drop $e)",
        "(memory.init $d (i32.const 0) (i32.const 0) (i32.const 1)) (data.drop $d)",
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(bodies); i++)
        reuse_expect(TABLE "(data $d \"\\01\")", bodies[i], 1, false);
}

/* Their operands hold 0x26, the opcode of table.set. Each is then followed by the real one. */
static void operands_are_told_from_instructions(void **state)
{
    static const char *const instructions[] = {
        "(drop (i32.const 0x26))",
        "(drop (i64.const 0x1326))",
        "(drop (f32.const 0x1.4c4c4cp-51))",
        "(drop (f64.const 0x1.6262626262626p-413))",
        "(i64.store32 offset=0x1326 (i32.const 0) (i64.load8_s offset=0x26 (i32.const 0)))",
        "(block (block (br_table 0 1 0 1 (i32.const 0))))",
        "(block (result i32 f64) (i32.const 0) (f64.const 0)) drop drop",
        "(drop (select (result funcref) (ref.null func) (ref.func $rule) (table.size)))",
        "(call_indirect (param i32 i32) (i32.const 3) (i32.const 0) (i32.const 0))",
        "(drop (i32.trunc_sat_f32_s (f32.const 0)))",
        "(drop (i64.extend32_s (i64.extend_i32_u (memory.grow (i32.const 0)))))",
        "(memory.init $d (i32.const 8) (i32.const 0) (i32.const 1))",
        "(memory.copy (i32.const 8) (i32.const 0) (memory.size))",
        "(memory.fill (i32.const 8) (i32.const 0) (i32.const 1))",
    };
    struct mk_arena a = {0};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(instructions); i++) {
        const char *body =
            mk_arena_printf(&a, IS_EMPTY "(i32.const 1) (ref.func $rule) %s", instructions[i]);

        reuse_expect(TABLE "(data $d \"\\01\")", mk_arena_printf(&a, "%s drop drop", body), 1,
                     true);
        reuse_expect(TABLE "(data $d \"\\01\")", mk_arena_printf(&a, "%s table.set", body), 1,
                     false);
    }
    mk_arena_done(&a);
}

static bool reuse_is_known(struct mk_bytes body)
{
    uint8_t code[32] = {1, (uint8_t)body.n};

    memcpy(code + 2, body.p, body.n);
    return wasm_effects_of(MK_BYTES(code, 2 + body.n)).only_globals;
}
#define IS_KNOWN(body) reuse_is_known(MK_BYTES(body, sizeof(body) - 1))

static void unknown_encodings_may_change_anything(void **state)
{
    (void)state;
    assert_true(IS_KNOWN("\x01\x01\x70\x02\x70\xd0\x70\x28\x02\x00\xfc\x87\x00\x0b"));
    assert_false(IS_KNOWN("\x01\x01\x63\x70\x0b"));     /* a local of (ref null func) */
    assert_false(IS_KNOWN("\x00\x02\x63\x70\x0b"));     /* such a block */
    assert_false(IS_KNOWN("\x00\x1c\x01\x63\x70\x0b")); /* such a select */
    assert_false(IS_KNOWN("\x00\xd0\x80\x00\x0b"));     /* ref.null of a type's index */
    assert_false(IS_KNOWN("\x00\x28\x42\x00\x00\x0b")); /* a load that names its memory */
    assert_false(IS_KNOWN("\x00\xfc\x89\x00\x00\x0b")); /* a padded data.drop */
    assert_false(IS_KNOWN("\x00\xfd\x00\x0b"));
    assert_false(IS_KNOWN("\x00\x41\x80"));
}

static void a_grown_memory_gets_a_new_instance(void **state)
{
    (void)state;
    reuse_expect(NULL, ANSWER("(memory.size)") "(drop (memory.grow (i32.const 1)))", 1, false);
}

static void a_trap_leaves_nothing(void **state)
{
    struct coa_test *t =
        bed_open(COUNTER, ANSWER("(i32.add (global.get $g) (i32.load8_u (i32.const "
                                 "50000)))") "(global.set $g (i32.const 9)) (i32.store8 "
                                             "(i32.const 50000) (i32.const 9))"
                                             "(if (i32.eqz (local.get $kind)) (then "
                                             "(i32.store (i32.const 65534) (i32.const "
                                             "-1))))");
    uint8_t answer = 0;

    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        assert_true(bed_run(t, BED_TRY) < 0);
        BED_SAYS("out of bounds");
        assert_null(reuse_instance(t)->store);
        assert_int_equal(coa_test_query(t, &answer, BED_TRY, NULL, &bed_fault), 0);
        assert_int_equal(answer, 7);
    }
    bed_close(t);
}

/* Each call answers whether the memory is clean from 4096 on. It then writes at a place that
 * depends on the number of the call. */
static struct coa_test *reuse_open_writer(unsigned pages, const char *write)
{
    struct mk_arena a = {0};
    struct coa_test *t = bed_open(
        mk_arena_printf(&a, "(memory %u)", pages),
        mk_arena_printf(
            &a,
            "(local.set $i (i32.const 4096))" ANSWER(
                "(i32.const 1)") "(loop (if (i64.ne (i64.load (local.get $i)) (i64.const 0))"
                                 "  (then " ANSWER(
                                     "(i32.const 0)") "))"
                                                      " (local.set $i (i32.add (local.get $i) "
                                                      "(i32.const 2048)))"
                                                      " (br_if 0 (i32.lt_u (local.get $i) "
                                                      "(i32.const %u))))"
                                                      "(local.set $i (i32.mul (i32.const 4096)"
                                                      " (i32.add (i32.const 1) (i32.rem_u " ITEMS
                                                      " (i32.const %u)))))"
                                                      "%s" APPEND,
            pages * WASM_PAGE_BYTES, pages * 16 - 2, write));

    mk_arena_done(&a);
    return t;
}

static void rarely_written_pages_are_restored(void **state)
{
    static const char *const writes[] = {
        "(i32.store8 (local.get $i) (i32.const 9))",
        "(i64.store offset=4092 (local.get $i) (i64.const -1))",
        "(memory.fill (local.get $i) (i32.const 9) (i32.const 8192))",
        "(call $sha256 (local.get $i) (i32.const 0) (i32.const 0))",
    };

    (void)state;
    for (size_t i = 0; i < 2 * MK_COUNT(writes); i++) {
        struct coa_test *t = reuse_open_writer(i % 2 != 0 ? 20 : 2, writes[i / 2]);
        unsigned listed = 0;

        for (unsigned k = 0; k < 600; k++) { /* the large one's list overflows and starts anew */
            assert_int_equal(bed_run(t, BED_TRY), 1);
            listed += reuse_instance(t)->memory.is_listed;
        }
        assert_true(listed > WASM_LISTED_PAGES_MAX);
        bed_close(t);
    }
}

static void the_list_of_pages_shrinks_again(void **state)
{
    (void)state;
    for (unsigned pages = 2; pages <= 3; pages++) {
        struct coa_test *t = reuse_open_writer(
            pages, "(if (i32.eqz " ITEMS ") (then (i32.store8 (i32.const 65536) (i32.const 9))))");
        const struct wasm_memory *m = &reuse_instance(t)->memory;

        assert_int_equal(bed_run(t, BED_TRY), 1);
        assert_int_equal(m->n_listed, 2);
        for (unsigned k = m->resets_left + 2; k > 0; k--)
            assert_int_equal(bed_run(t, BED_TRY), 1);
        assert_int_equal(m->n_listed, 1);
        bed_close(t);
    }
}

static void a_child_process_restores_its_own_pages(void **state)
{
    struct coa_test *t = reuse_open_writer(20, "(i32.store8 (local.get $i) (i32.const 9))");
    int status = -1, clean = 1;
    pid_t child;

    (void)state;
    assert_int_equal(bed_run(t, BED_TRY), 1);
    child = fork();
    for (unsigned k = 0; k < 2 * WASM_LISTED_PAGES_MAX; k++)
        clean &= bed_run(t, BED_TRY) == 1;
    if (child == 0)
        _exit(!clean);
    assert_true(clean);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    bed_close(t);
}

static void a_reused_instance_uses_the_same_fuel(void **state)
{
    const struct wasm_manifest manifest = bed_manifest();
    const enum wasm_export rule = WASM_EXPORT_RULE;
    struct wasm_module *m = NULL;
    struct wasm_loaded *l;
    uint64_t left[3];

    (void)state;
    assert_int_equal(
        bed_seal(&m,
                 "(module " TABLE "(elem (offset (i32.add (i32.const 0) (i32.const 1))) $rule)"
                 "(global funcref (ref.func $rule))"
                 "(func $rule (export \"rule\") (param i32 i32) (if (local.get 0) (then"
                 " (call_indirect (param i32 i32) (i32.const 0) (i32.const 0) (i32.const 0))))))",
                 &manifest),
        0);
    assert_int_equal(wasm_prepare(m, NULL), 0);
    l = wasm_loaded_of(m);
    for (size_t i = 0; i < MK_COUNT(left); i++) {
        struct wasm_call c = {{.fuel = 1000}, l->code, &l->outline.effects, &l->instance};

        assert_int_equal(l->instance.store != NULL, i > 0);
        assert_true(wasm_memory_open(&l->instance.memory, &l->outline, WASM_PAGE_BYTES));
        assert_int_equal(wasm_call(&c, &rule, 1, 1, 0), WASM_RETURNED);
        wasm_instance_reset(&l->instance);
        left[i] = c.host.fuel;
        assert_true(left[i] < 1000 && left[i] == left[0]);
    }
    wasm_module_release(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(globals_are_restored),
        cmocka_unit_test(too_many_globals_get_a_new_instance),
        cmocka_unit_test(a_guest_cannot_offer_another_global_to_restore),
        cmocka_unit_test(changes_of_tables_and_segments_get_a_new_instance),
        cmocka_unit_test(operands_are_told_from_instructions),
        cmocka_unit_test(unknown_encodings_may_change_anything),
        cmocka_unit_test(a_grown_memory_gets_a_new_instance),
        cmocka_unit_test(a_trap_leaves_nothing),
        cmocka_unit_test(rarely_written_pages_are_restored),
        cmocka_unit_test(the_list_of_pages_shrinks_again),
        cmocka_unit_test(a_child_process_restores_its_own_pages),
        cmocka_unit_test(a_reused_instance_uses_the_same_fuel),
    };

    return bed_begin() ? cmocka_run_group_tests(tests, NULL, NULL) : 0;
}
