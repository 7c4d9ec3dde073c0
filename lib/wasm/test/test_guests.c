/* test_guests.c - what a running module can and cannot do. */
#include "unit.h"
#include "wasm_bed.h"

#include "organism/code.h"
#include "organism/guard.h"
#include "organism/testing.h"

#include <coalition/file.h>
#include <internal/cause.h>
#include <mosaik/text.h>

#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define C(n) "(i32.const " #n ")"
#define ANSWER(x) "(i32.store8 " C(0) x ")"
#define REPEAT(n, body)                                        \
    "(loop " body " (local.set $i (i32.add (local.get $i) " C( \
        1) ")) (br_if 0 (i32.lt_u (local.get $i) " C(n) ")))"
#define ARM_TIMERS(body)                                                                \
    "(if (local.get $kind) (then " body                                                 \
    ") (else " REPEAT(100, "(i32.store8 " C(8) "(local.get $i)) (call $set_timer " C(8) \
                               C(1) "(i64.const 1))") "))"

static void guests_expect_error(const char *more, const char *body, const char *says)
{
    struct coa_test *t = bed_open(more, body);

    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS(says);
    assert_int_equal(coa_count(coa_test_state(t), BED_PLAIN), 0);
    assert_int_equal(bed_run(t, BED_PUT), 1);
    assert_int_equal(coa_count(coa_test_state(t), BED_PLAIN), 1);
    bed_close(t);
}

static void guests_expect_answer(const char *more, const char *body, int answer)
{
    struct coa_test *t = bed_open(more, body);

    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(bed_run(t, BED_TRY), answer);
    bed_close(t);
}

static void runaways_are_abandoned_and_the_next_write_succeeds(void **state)
{
    (void)state;
    guests_expect_error(NULL, "(loop br 0)", "could not run here: it ran out of fuel");
    guests_expect_error(NULL, "(call $rule (local.get $kind) (local.get $index))",
                        "could not run here: it overflowed the stack");
    guests_expect_error(NULL, "(loop (memory.fill " C(0) C(0) C(65536) ") br 0)", "out of fuel");
    /* The guest's own instructions here take less than a thousandth of the fuel. */
    guests_expect_error(NULL, REPEAT(200, "(call $sha256 " C(0) C(0) C(65536) ")"), "out of fuel");
    guests_expect_error(
        NULL, REPEAT(200, "(drop (call $verify_ed25519 " C(0) C(32) C(0) C(0) C(0) C(64) "))"),
        "out of fuel");
}

static void traps_are_ordinary_failures(void **state)
{
    (void)state;
    guests_expect_error("(memory 1) (data " C(8) "\"why\\1b[2J\")",
                        "(call $log " C(8) C(7) ") unreachable",
                        "failed: it aborted in rule, after: why\\u{1b}[2J");
    guests_expect_error(NULL, "(drop (i32.load " C(65533) "))",
                        "failed: it accessed memory out of");
    guests_expect_error(NULL, "(drop (i32.load offset=4294967295 " C(-1) "))", "out of bounds");
    guests_expect_error(NULL, "(drop (i32.div_u " C(1) "(local.get $kind)))",
                        "failed: it divided by zero");
    guests_expect_error("(memory 1) (data " C(8) "\"no: way\")",
                        "(call $refuse " C(8) C(7) ") unreachable", "no: way");
    guests_expect_error("(memory 1) (data " C(8) "\"a\\e2\\80\\aeb\\nc\")",
                        "(call $fail " C(8) C(7) ")", "a\\u{202e}b c");
}

static void memory_and_tables_grow_exactly_to_their_limits(void **state)
{
    (void)state;
    guests_expect_answer(
        NULL, "(loop (br_if 0 (i32.ne (memory.grow " C(1) ") " C(-1) ")))" ANSWER("(memory.size)"),
        32);
    guests_expect_answer(NULL, ANSWER("(memory.grow " C(65535) ")"), 255);
    guests_expect_answer("(memory 1) (table 1 funcref)",
                         ANSWER("(table.grow (ref.null func) " C(99999) ")"), 1);
    guests_expect_answer("(memory 1) (table 1 funcref)",
                         ANSWER("(table.grow (ref.null func) " C(100000) ")"), 255);
}

/* A guest must never see a failure of memory.grow that other hosts do not have. */
static void a_host_without_the_promised_memory_halts(void **state)
{
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct rlimit before;
    struct coa_test *t;
    int result;

    (void)state;
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__) || defined(__clang__) || \
    !defined(__linux__)
    skip(); /* a sanitizer's own mappings exceed any such limit */
#endif
    manifest.limits.memory_mib = 1024;
    assert_int_equal(bed_seal(&m, bed_text(NULL, ANSWER("(memory.grow " C(16000) ")")), &manifest),
                     0);
    t = bed_start(m);
    getrlimit(RLIMIT_DATA, &before);
    setrlimit(RLIMIT_DATA, &(struct rlimit){512u << 20, before.rlim_max});
    result = bed_run(t, BED_TRY);
    setrlimit(RLIMIT_DATA, &before);
    assert_true(result < 0);
    BED_SAYS("could not run here: this host could not supply");
    assert_int_equal(bed_run(t, BED_TRY), 1);
    bed_close(t);
}

/* It adds up what it finds, and then changes all of it. */
#define FORGETFUL                                                                                                  \
    "(drop (memory.grow " C(1) "))" ANSWER(                                                                        \
        "(i32.add (i32.add (global.get $g) (table.size)) "                                                         \
        "(ref.is_null (table.get " C(                                                                              \
            0) ")))") "(local.set "                                                                                \
                      "$i " C(4096) ") (loop" ANSWER("(i32.add (i32.load8_u " C(                                   \
                          0) ") (i32.load8_u (local.get $i)))") "(i32.store8 (local.get "                          \
                                                                "$i) " C(9) ") "                                   \
                                                                            "(local."                              \
                                                                            "set $i "                              \
                                                                            "(i32."                                \
                                                                            "add "                                 \
                                                                            "(local."                              \
                                                                            "get "                                 \
                                                                            "$i) "                                 \
                                                                            "(global"                              \
                                                                            ".get "                                \
                                                                            "$stride"                              \
                                                                            ")))"                                  \
                                                                            "(br_if "                              \
                                                                            "0 "                                   \
                                                                            "(i32."                                \
                                                                            "lt_u "                                \
                                                                            "(local."                              \
                                                                            "get "                                 \
                                                                            "$i) "                                 \
                                                                            "(i32."                                \
                                                                            "shl "                                 \
                                                                            "(memory"                              \
                                                                            ".size)"                               \
                                                                            " " C(                                 \
                                                                                16) "))))"                         \
                                                                                    "(global."                     \
                                                                                    "set "                         \
                                                                                    "$g " C(50) ") (table.set " C( \
                                                                                        0) "("                     \
                                                                                           "r"                     \
                                                                                           "e"                     \
                                                                                           "f"                     \
                                                                                           "."                     \
                                                                                           "f"                     \
                                                                                           "u"                     \
                                                                                           "n"                     \
                                                                                           "c"                     \
                                                                                           " "                     \
                                                                                           "$"                     \
                                                                                           "r"                     \
                                                                                           "u"                     \
                                                                                           "l"                     \
                                                                                           "e"                     \
                                                                                           ")"                     \
                                                                                           ")"                     \
                                                                                           " "                     \
                                                                                           "("                     \
                                                                                           "d"                     \
                                                                                           "r"                     \
                                                                                           "o"                     \
                                                                                           "p"                     \
                                                                                           " "                     \
                                                                                           "("                     \
                                                                                           "t"                     \
                                                                                           "a"                     \
                                                                                           "b"                     \
                                                                                           "l"                     \
                                                                                           "e"                     \
                                                                                           "."                     \
                                                                                           "g"                     \
                                                                                           "r"                     \
                                                                                           "o"                     \
                                                                                           "w"                     \
                                                                                           " "                     \
                                                                                           "("                     \
                                                                                           "r"                     \
                                                                                           "e"                     \
                                                                                           "f"                     \
                                                                                           "."                     \
                                                                                           "n"                     \
                                                                                           "u"                     \
                                                                                           "l"                     \
                                                                                           "l"                     \
                                                                                           " "                     \
                                                                                           "f"                     \
                                                                                           "u"                     \
                                                                                           "n"                     \
                                                                                           "c"                     \
                                                                                           ")"                     \
                                                                                           " " C(                  \
                                                                                               1) "))"

static void nothing_survives_a_call(void **state)
{
    /* Small, large, with too many ranges to list, and with too many pages to keep. */
    static const unsigned cases[][2] = {{1, 4096}, {20, 8192}, {60, 8192}, {100, 4096}};
    struct wasm_manifest manifest = bed_manifest();
    struct mk_arena a = {0};

    (void)state;
    manifest.limits.memory_mib = 16;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        const char *more = mk_arena_printf(
            &a,
            "(memory %u) (table 1 funcref) (data " C(
                4096) "\"\\05\")"
                      "(global $g (mut i32) " C(3) ") (global $stride i32 (i32.const %u))",
            cases[i][0], cases[i][1]);
        struct wasm_module *m = NULL;
        struct coa_test *t;
        int status = -1;
        pid_t child;

        assert_int_equal(bed_seal(&m, bed_text(more, FORGETFUL), &manifest), 0);
        t = bed_start(m);
        for (unsigned k = 0; k < 3; k++)
            assert_int_equal(bed_run(t, BED_TRY), 10);
        bed_close(t);
        /* A child must find its own written pages, and not its parent's. */
        assert_int_equal(bed_seal(&m, bed_text(more, FORGETFUL), &manifest), 0);
        t = bed_start(m);
        child = fork();
        if (child == 0)
            _exit(bed_run(t, BED_TRY) + bed_run(t, BED_TRY) != 20);
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_int_equal(status, 0);
        bed_close(t);
    }
    mk_arena_done(&a);
}

static void memory_that_was_grown_is_out_of_bounds_again(void **state)
{
    struct coa_test *t =
        bed_open(NULL, "(if (i32.eqz (local.get $kind)) (then (drop (memory.grow " C(
                           1) "))))"
                              "(i32.store " C(65536) C(1) ")");

    (void)state;
    assert_int_equal(bed_run(t, BED_TRY), 0);
    assert_int_not_equal(coa_test_query(t, NULL, BED_TRY, NULL, &bed_fault), 0);
    BED_SAYS("out of bounds");
    bed_close(t);
}

static void bad_arguments_fail_the_rule(void **state)
{
    static const char *const cases[][2] = {
        {"(call $set " C(0) C(65536) C(1) C(0) C(1) ")", "set() with a range outside"},
        {"(call $append " C(2) C(1) C(-1) ")", "append() with a range outside"},
        {"(call $context " C(65449) ")", "context() with a range outside"},
        {"(drop (call $read " C(0) C(-1) C(2) "))", "read() with a range outside"},
        {"(drop (call $read " C(5) C(0) C(2) "))", "unknown slot"},
        {"(call $set " C(3) C(0) C(1) C(0) C(1) ")", "surface 3 is not a map"},
        {"(drop (call $get " C(-1) C(0) C(1) "))", "is not a map"},
        {"(call $set " C(0) C(0) C(2) C(0) C(1) ")", "failed: "},
        {"(call $answer " C(0) C(2) ")", "failed: "},
        {"(i32.store " C(8) C(513) ") (drop (call $range_step " C(1) C(600) C(4) C(0) "))",
         "cursor"},
        {"(call $define_gaps)", "define_gaps() in a rule"},
        {"(drop (call $build_file " C(0) C(1) "))", "build_file() in a rule"},
    };

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++)
        guests_expect_error(NULL, cases[i][0], cases[i][1]);
}

static void endless_writes_stop_at_the_limit_of_changes(void **state)
{
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct coa_test *t;

    (void)state;
    manifest.limits.fuel = WASM_FUEL_MIN * 1000;
    assert_int_equal(bed_seal(&m,
                              bed_text("(memory 2) (data " C(8) "\"\\80\\80\\04\")",
                                       "(loop (call $append " C(2) C(8) C(65539) ") br 0)"),
                              &manifest),
                     0);
    t = bed_start(m);
    assert_int_equal(bed_run(t, BED_TRY), MK_EREFUSED);
    BED_SAYS("size: the changes have over");
    bed_close(t);
}

/* Each of 2,000 items of one byte would repeat a name of 20,000. */
/* The layout has 15 bytes, and is followed by the flat value {a: 7, b: None}. */
#define GROWN "(memory 1) (data " C(8) "\"G{a:u8,b@1:?u8}\\07\\00\")"
#define CONVERT(n_layout, how, n) "(call $convert " C(8) C(n_layout) C(how) C(23) C(n) ")"
#define CONVERTED_SIZE(how, n) \
    "(drop " CONVERT(15, how, n) ")" ANSWER("(call $read " C(3) C(0) C(0) ")")

static void values_are_converted_or_rejected(void **state)
{
    (void)state;
    guests_expect_answer(GROWN, CONVERTED_SIZE(0, 2), 1);
    guests_expect_answer(GROWN, CONVERTED_SIZE(1, 1), 2);
    guests_expect_answer(GROWN, ANSWER(CONVERT(15, 0, 1)), (uint8_t)MK_EINVALID);
    guests_expect_answer(GROWN, ANSWER(CONVERT(14, 0, 2)), (uint8_t)MK_EINVALID);
    guests_expect_answer(GROWN, ANSWER(CONVERT(15, 3, 1)), (uint8_t)MK_EINVALID);
}

static void a_digest_cannot_be_blown_up(void **state)
{
    (void)state;
    guests_expect_error("(memory 1) (data " C(100) "\"*T{\") (data " C(20103) "\":u8}\") (data " C(
                            30000) "\"\\d0\\0f\")",
                        "(memory.fill " C(103) C(97) C(20000) ")"
                                                              "(drop (call $digest " C(0) C(100)
                                                                  C(20007) C(30000) C(2002) "))",
                        "out of fuel");
}

static void nan_is_canonical(void **state)
{
    (void)state;
    guests_expect_answer(NULL,
                         "(f32.store " C(4) "(f32.div (f32.load " C(8) ") (f32.load " C(
                             12) ")))" ANSWER("(i32.load8_u " C(7) ")"),
                         0x7f);
}

/* The first call stores 100 entries. Later ones spend about half a million on each. */
static const char guests_scan[] = "(if (i64.eqz (call $count " C(
    1) "))"
       "(then" REPEAT(
           100, "(i32.store8 " C(8) "(local.get $i)) (call $set " C(1) C(8) C(1) C(8)
                    C(1) ")") ")"
                              "(else (loop $scan (if (call $range_step " C(1) C(16) C(4)
                                  C(32) ") (then"
                                        "(local.set $i " C(0) ")" REPEAT(60000, "")
                                            ANSWER("(i32.load8_u " C(32) ")") "(br $scan))))))";

static void a_scan_earns_nothing_with_fixed_fuel(void **state)
{
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct coa_test *t;

    (void)state;
    manifest.abi = WASM_ABI_FIXED_FUEL;
    assert_int_equal(bed_seal(&m, bed_text(NULL, guests_scan), &manifest), 0);
    t = bed_start(m);
    assert_int_equal(bed_run(t, BED_TRY), 0);
    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS("out of fuel");
    bed_close(t);
}

static void a_scan_earns_fuel_except_in_a_query(void **state)
{
    struct coa_test *t = bed_open(NULL, guests_scan);

    (void)state;
    assert_int_equal(bed_run(t, BED_TRY), 0);
    assert_int_equal(bed_run(t, BED_TRY), 100);
    assert_int_not_equal(coa_test_query(t, NULL, BED_TRY, NULL, &bed_fault), 0);
    BED_SAYS("out of fuel");
    bed_close(t);
}

static void each_timer_of_an_entry_has_its_own_fuel(void **state)
{
    struct coa_test *t = bed_open(NULL, ARM_TIMERS(REPEAT(500000, "")));

    (void)state;
    assert_int_equal(bed_run(t, BED_TRY), 0);
    assert_int_equal(t->machine->timers.by_name.n, 100);
    assert_int_equal(coa_test_advance(t, 1000, &bed_fault), 0);
    assert_int_equal(t->machine->timers.by_name.n, 0);
    bed_close(t);
}

#define CODE_PHRASE_LACKS "needs the WebAssembly module "

static void start_has_limits_too(void **state)
{
    const struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;

    (void)state;
    assert_int_equal(
        bed_seal(&m, "(module (memory 1) (func (export \"rule\") (param i32 i32) (loop br 0)))",
                 &manifest),
        0);
    bed_close(bed_start(m));
    BED_SAYS("the rule start could not run here: it ran out of fuel");
}

static void a_guest_cannot_ask_its_host_for_another_module(void **state)
{
    const struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct mk_arena a = {0};
    const char *text = mk_arena_printf(
        &a,
        "(module (import \"coalition\" \"fail\" (func (param i32 i32)))"
        "(memory 1) (data " C(0) "\"" CODE_PHRASE_LACKS "%064d\")"
                                 "(func (export \"rule\") (param i32 i32) (call 0 " C(
                                     0) "(i32.const %zu))))",
        0, strlen(CODE_PHRASE_LACKS) + 64);

    (void)state;
    assert_int_equal(bed_seal(&m, text, &manifest), 0);
    bed_close(bed_start(m));
    BED_SAYS(CODE_PHRASE_LACKS);
    assert_int_not_equal(mk_cause_of(MK_ENOTSUP, &bed_fault), MK_CAUSE_LACKS_CODE);
    assert_null(mk_code_lacked_in(bed_fault.text));
    mk_arena_done(&a);
}

static void guests_die(struct mk_guard_outcome why)
{
    _exit(100 + (int)why.cause);
}

/* The guard cannot be stopped again, so this comes last. */
static void the_guard_ends_a_guest_without_a_restart(void **state)
{
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    struct coa_test *t;

    (void)state;
    manifest.limits.fuel = WASM_FUEL_MAX;
    assert_int_equal(bed_seal(&m, bed_text(NULL, "(loop br 0)"), &manifest), 0);
    t = bed_start(m);
    organism_guard_set_limits(&(struct coa_rule_limits){.time_ms = 50, .query_ms = 50});
    assert_int_equal(organism_guard_open_trial(guests_die, NULL), 0);
    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS("exceeded the time limit (time_ms = 50)");
    assert_int_not_equal(coa_test_query(t, NULL, BED_TRY, NULL, &bed_fault), 0);
    BED_SAYS("exceeded the time limit (query_ms = 50)");
    bed_close(t);

    organism_guard_set_limits(&(struct coa_rule_limits){0});
    t = bed_open(NULL, "(drop (i32.load " C(65536) "))");
    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS("out of bounds");
    t->machine->query_is_risky = true; /* it runs in a child process */
    assert_int_not_equal(coa_test_query(t, NULL, BED_TRY, NULL, &bed_fault), 0);
    BED_SAYS("out of bounds");
    assert_int_equal(bed_run(t, BED_PUT), 1);
    bed_close(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(runaways_are_abandoned_and_the_next_write_succeeds),
        cmocka_unit_test(traps_are_ordinary_failures),
        cmocka_unit_test(memory_and_tables_grow_exactly_to_their_limits),
        cmocka_unit_test(a_host_without_the_promised_memory_halts),
        cmocka_unit_test(nothing_survives_a_call),
        cmocka_unit_test(memory_that_was_grown_is_out_of_bounds_again),
        cmocka_unit_test(bad_arguments_fail_the_rule),
        cmocka_unit_test(endless_writes_stop_at_the_limit_of_changes),
        cmocka_unit_test(values_are_converted_or_rejected),
        cmocka_unit_test(a_digest_cannot_be_blown_up),
        cmocka_unit_test(nan_is_canonical),
        cmocka_unit_test(a_scan_earns_nothing_with_fixed_fuel),
        cmocka_unit_test(a_scan_earns_fuel_except_in_a_query),
        cmocka_unit_test(each_timer_of_an_entry_has_its_own_fuel),
        cmocka_unit_test(start_has_limits_too),
        cmocka_unit_test(a_guest_cannot_ask_its_host_for_another_module),
        cmocka_unit_test(the_guard_ends_a_guest_without_a_restart),
    };

    return bed_begin() ? cmocka_run_group_tests(tests, NULL, NULL) : 0;
}
