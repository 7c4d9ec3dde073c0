/* test_limits.c - a module cannot use its layouts or the host's functions to get past a limit. */
#include "proof_bed.h"
#include "unit.h"
#include "wasm_bed.h"

#include "organism/guard.h"
#include "wasm/loaded.h"

#include <coalition/crypto.h>
#include <coalition/file.h>
#include <internal/anchor.h>
#include <mosaik/text.h>

#include <unistd.h>

#define EMPTY_MODULE "(module (memory 1) (func (export \"rule\") (param i32 i32)))"

static struct mk_arena arena;

/* In `text`, #N stands for (i32.const N). */
static const char *limits_wat(const char *text)
{
    struct mk_buf out = {0};

    for (const char *p = text; *p != '\0'; p++) {
        const int digits = *p == '#' ? (int)strspn(p + 1, "0123456789") : 0;

        if (digits > 0)
            mk_buf_printf(&out, "(i32.const %.*s)", digits, p + 1);
        else
            mk_buf_put(&out, p, 1);
        p += digits;
    }
    return mk_arena_keep(&arena, &out).p;
}

/* It counts in $i, from 0. */
static const char *limits_repeat(unsigned n, const char *body)
{
    return mk_arena_printf(&arena,
                           "(local.set $i #0) (loop %s (local.set $i (i32.add (local.get $i) #1))"
                           "(br_if 0 (i32.lt_u (local.get $i) #%u)))",
                           body, n);
}

static const char *limits_data(unsigned at, const void *p, size_t n)
{
    struct mk_buf out = {0};

    mk_buf_printf(&out, "(data #%u \"", at);
    for (size_t i = 0; i < n; i++)
        mk_buf_printf(&out, "\\%02x", ((const uint8_t *)p)[i]);
    mk_buf_put_str(&out, "\")");
    return mk_arena_keep(&arena, &out).p;
}

/* As bed_open(), with the highest limits, and with the node's defaults. */
static struct coa_test *limits_open(const char *data, const char *body)
{
    const char *more = limits_wat(mk_arena_printf(&arena, "(memory 1) %s", data));
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;

    manifest.limits.fuel = WASM_FUEL_MAX;
    manifest.limits.memory_mib = WASM_MEMORY_MIB_MAX;
    organism_guard_set_limits(&(struct coa_rule_limits){0});
    assert_int_equal(bed_seal(&m, bed_text(more, limits_wat(body)), &manifest), 0);
    return bed_start(m);
}

/* --- layouts ---------------------------------------------------------------------------------- */

/* A digest of this would follow the guest's 16 bytes as the address and length of host memory. */
static void two_variants_cannot_share_a_number(void **state)
{
    static const char layout[] = "E(A=0{a:[16]u8},B=0{a:bytes})";
    static const uint8_t secret = 42;
    const struct mk_bytes forged = MK_BYTES(&secret, 1);
    struct coa_test *t = limits_open(
        mk_arena_printf(&arena, "%s %s", limits_data(100, layout, strlen(layout)),
                        limits_data(201, &forged, sizeof forged)),
        mk_arena_printf(&arena, "(i32.store8 #0 (call $digest #300 #100 #%zu #200 #17))",
                        strlen(layout)));

    (void)state;
    assert_int_equal(bed_run(t, BED_TRY), (uint8_t)WASM_INVALID);
    bed_close(t);
}

static int limits_seal(const char *item, const char *content, const char *defaults)
{
    const struct wasm_surface surface = {MK_STR("s"), mk_str_of(item)};
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;
    int rv;

    manifest.definition.revision = 100;
    manifest.definition.surfaces = (struct wasm_surfaces){&surface, 1};
    manifest.definition.content = mk_str_of(content);
    manifest.definition.defaults = mk_str_of(defaults);
    rv = bed_seal(&m, EMPTY_MODULE, &manifest);
    wasm_module_release(m);
    return rv;
}

/* Each revision adds a field beside the list, and so a pass over all of its items' fields. */
static const char *limits_grown(unsigned revisions, unsigned fields)
{
    struct mk_buf out = {0};

    mk_buf_put_str(&out, "T{list:**{a:u8");
    for (unsigned i = 0; i < fields; i++)
        mk_buf_printf(&out, ",x%u@%u:?u8", i, revisions);
    mk_buf_put_str(&out, "}");
    for (unsigned i = 1; i <= revisions; i++)
        mk_buf_printf(&out, ",y%u@%u:?u8", i, i);
    mk_buf_put_str(&out, "}");
    return mk_arena_keep(&arena, &out).p;
}

static void types_that_are_slow_to_decode_are_refused(void **state)
{
    (void)state;
    assert_int_equal(limits_seal(limits_grown(64, 8), "", ""), 0);
    assert_int_equal(limits_seal(limits_grown(1, 400), "", ""), 0);
    assert_int_equal(limits_seal(limits_grown(64, 400), "", ""), MK_ELIMIT);
    BED_SAYS("too slow to decode");
}

static void defaults_cannot_be_blown_up(void **state)
{
    struct mk_buf text = {0};

    (void)state;
    assert_int_equal(limits_seal("u8", "C{a:*u8,b:*u8}", "{\"a\":[1]}"), 0);
    assert_int_not_equal(limits_seal("u8", "C{a:*u8,a:*u8}", "{\"a\":[1]}"), 0);
    BED_SAYS("two fields or variants are named a");
    for (unsigned i = 0; i < 1000; i++)
        mk_buf_put_str(&text, i == 0 ? "{\"a\":[0" : ",0");
    mk_buf_put_str(&text, "]}");
    assert_int_equal(limits_seal("u8", "C{a:*u8}", mk_buf_text(&text)), 0);
    assert_int_equal(limits_seal("u8", "C{a:*[131072]u8}", mk_buf_text(&text)), MK_ELIMIT);
    mk_buf_done(&text);
}

/* --- signatures and proofs -------------------------------------------------------------------- */

/* The answer has a bit for each check: both signatures, and both after the value has changed. */
static void a_guest_verifies_signatures(void **state)
{
    const uint8_t value = 7;
    const struct mk_id domain = {{1}};
    struct mk_signature typed, plain;
    struct coa_test *t;
    struct mk_key key;

    (void)state;
    coa_test_key(&key, "alice");
    typed = coa_sign(&key, &domain, &mk_u8_type, &value);
    mk_sign(&key, MK_BYTES(&value, 1), &plain);
    t = limits_open(
        mk_arena_printf(&arena,
                        "(data #8 \"u8\\07\\08\") %s %s %s %s"
                        "(func $both (param i32) (result i32) (i32.or"
                        " (call $verify #100 #200 #8 #2 (local.get 0) #1 #300 #64)"
                        " (i32.shl (call $verify_ed25519 #100 #32 (local.get 0) #1 #400 #64) #1)))",
                        limits_data(100, &key.peer, 32), limits_data(200, &domain, 32),
                        limits_data(300, &typed, 64), limits_data(400, &plain, 64)),
        "(i32.store8 #0 (i32.or (call $both #10) (i32.shl (call $both #11) #2)))");
    assert_int_equal(bed_run(t, BED_TRY), 3);
    bed_close(t);
}

/* The map has 9 under the key 3. The same proof says nothing about the key 4. */
static void a_guest_verifies_a_proof(void **state)
{
    struct mk_trust_anchor trusted = {.root.tag = mk_anchor_root_Committee};
    struct mk_buf proof = {0};
    struct proof_bed bed;
    struct mk_bytes anchor;
    struct mk_proof p;
    struct coa_test *t;

    (void)state;
    proof_bed_open(&bed);
    p = proof_bed_prove(&bed, 3, PROOF_EPOCHS);
    mk_proof_encode(&proof, &p);
    trusted.stable_id = bed.by_roster.stable_id;
    trusted.root.u.committee = bed.by_roster.roster;
    anchor = mk_encode_in(&arena, &mk_trust_anchor_type, &trusted);
    t = limits_open(mk_arena_printf(&arena,
                                    "(data #8 \"squaresu8>u8\\03\\04\") %s %s"
                                    "(func $check (param i32) (result i32) (call $verify_proof"
                                    " #100 #2000 #%zu #200 #%zu #8 #7 #15 #5 (local.get 0) #1 #0))",
                                    limits_data(200, anchor.p, anchor.n),
                                    limits_data(2000, proof.p, proof.n), proof.n, anchor.n),
                    "(if (i32.or (i32.eqz (call $check #21)) (call $check #20)) (then unreachable))"
                    "(drop (call $read #3 #0 #1))");
    assert_int_equal(bed_run(t, BED_TRY), 9);
    bed_close(t);
    mk_buf_done(&proof);
    proof_bed_close(&bed);
}

/* --- time and memory -------------------------------------------------------------------------- */

/* Setting a timer takes effect after the run, where nothing can interrupt it. */
static void one_run_cannot_set_timers_without_end(void **state)
{
    struct coa_test *t =
        limits_open("", limits_repeat(200001, "(call $set_timer #8 #1 (i64.const -1))"));

    (void)state;
    assert_int_equal(bed_run(t, BED_TRY), MK_EREFUSED);
    BED_SAYS("size: a rule may set timers 200000 times");
    bed_close(t);
}

static void a_small_host_does_not_supply_a_large_memory(void **state)
{
    struct coa_test *t = limits_open("", "(drop (memory.grow #100))");
    struct wasm_module *const *chain;
    struct wasm_memory *memory;

    (void)state;
    wasm_service_chain(&t->organism->service, &chain);
    memory = &wasm_loaded_of(chain[0])->instance.memory;
    assert_int_equal(memory->room, mk_guard_host_memory() / 2);
    memory->room = 1u << 20;
    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS("could not run here: this host could not supply");
    bed_close(t);
}

/* One attempt at Try, as a member makes it. Returns why it has failed, or an empty text. */
static const char *limits_attempt(struct coa_test *t, unsigned number, unsigned factor,
                                  uint64_t *ret_limit_ms)
{
    const struct mk_attempt attempt = {{.index = 1000, .attempt = number}, factor};
    struct organism_run r;

    organism_run_begin(&r, t->machine, mk_solo_surfaces(t->solo), ORGANISM_COMMAND);
    r.index = BED_TRY;
    organism_guard_entry(&(struct organism_call){&r, "Try", wasm_rule}, r.context.deployment,
                         &attempt);
    *ret_limit_ms = organism_guard_entry_ms(&r, &attempt);
    mk_fault(&bed_fault, 0, "%s", r.result == ORGANISM_OK ? "" : r.why);
    mk_arena_done(&r.arena);
    return bed_fault.text;
}

static void a_second_attempt_has_a_larger_stack(void **state)
{
    struct coa_test *t = limits_open("(func $down (param i32) (if (local.get 0) (then"
                                     " (call $down (i32.sub (local.get 0) #1)))))",
                                     "(call $down #70000)");
    uint64_t ms;

    (void)state;
    assert_string_equal(limits_attempt(t, 0, 1, &ms), ORGANISM_OUT_OF_STACK);
    assert_string_equal(limits_attempt(t, 1, 10, &ms), "");
    bed_close(t);
}

/* One member can make the others try again, by saying that it has answered. */
static void attempts_get_at_most_ten_times_the_time(void **state)
{
    struct coa_test *t = limits_open("", "");
    uint64_t first, third, completed;

    (void)state;
    limits_attempt(t, 0, 1, &first);
    limits_attempt(t, 2, 100, &third);
    limits_attempt(t, 0, 100, &completed);
    assert_int_equal(third, 10 * first);
    assert_int_equal(completed, 100 * first);
    bed_close(t);
}

/* --- chains ----------------------------------------------------------------------------------- */

static struct wasm_module *limits_module(uint16_t revision, const char *body)
{
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *m = NULL;

    manifest.definition.revision = revision;
    assert_int_equal(bed_seal(&m, bed_text(NULL, body), &manifest), 0);
    return m;
}

/* A later engine may refuse a module that the committee has long replaced. */
static void an_old_module_that_does_not_compile_fails_only_its_own_rules(void **state)
{
    struct wasm_module *chain[] = {limits_module(0, "(drop)"), limits_module(1, "")};
    const struct coa_service *service = NULL;
    struct coa_test *t;
    uint64_t ms;

    (void)state;
    assert_int_equal(wasm_service_new(&service, chain, 1, NULL), 0);
    assert_int_equal(wasm_service_prepare(service, NULL), MK_EMALFORMED);
    wasm_service_free(service);
    assert_int_equal(wasm_service_new(&service, chain, 2, NULL), 0);
    assert_int_equal(wasm_service_prepare(service, NULL), 0);
    t = organism_test_new(organism_of(service), "");
    assert_non_null(strstr(limits_attempt(t, 0, 1, &ms), "is not valid WebAssembly"));
    t->machine->base.revision = 1;
    assert_string_equal(limits_attempt(t, 0, 1, &ms), "");
    bed_close(t);
    wasm_module_release(chain[0]);
    wasm_module_release(chain[1]);
}

static void a_replaced_module_gives_up_its_memory(void **state)
{
    struct wasm_module *chain[] = {limits_module(0, ""), limits_module(1, "")};
    const struct coa_service *service = NULL;
    struct coa_test *t;
    uint64_t ms;

    (void)state;
    assert_int_equal(wasm_service_new(&service, chain, 2, NULL), 0);
    assert_int_equal(wasm_service_prepare(service, NULL), 0);
    t = organism_test_new(organism_of(service), "");
    assert_string_equal(limits_attempt(t, 0, 1, &ms), "");
    assert_non_null(wasm_loaded_of(chain[0])->instance.memory.base);
    t->machine->base.revision = 1;
    assert_string_equal(limits_attempt(t, 0, 1, &ms), "");
    assert_null(wasm_loaded_of(chain[0])->instance.memory.base);
    bed_close(t);
    wasm_module_release(chain[0]);
    wasm_module_release(chain[1]);
}

static void the_revisions_of_an_upgrade_share_the_limit_on_timers(void **state)
{
    const char *text = limits_wat(mk_arena_printf(
        &arena,
        "(module (import \"coalition\" \"set_timer\" (func $set_timer (param i32 i32 i64)))"
        " (memory 1) (func (export \"rule\") (param i32 i32) (local $i i32) %s))",
        limits_repeat(100001, "(call $set_timer #8 #1 (i64.const -1))")));
    struct wasm_manifest manifest = bed_manifest();
    struct wasm_module *chain[] = {limits_module(0, ""), NULL};
    const struct coa_service *service = NULL;
    struct coa_test *t;

    (void)state;
    manifest.definition.revision = 2;
    manifest.limits.fuel = WASM_FUEL_MAX;
    assert_int_equal(bed_seal(&chain[1], text, &manifest), 0);
    assert_int_equal(wasm_service_new(&service, chain, 2, NULL), 0);
    assert_int_equal(wasm_service_prepare(service, NULL), 0);
    organism_guard_set_limits(&(struct coa_rule_limits){0});
    t = organism_test_new(organism_of(service), "");
    assert_int_equal(coa_test_advance(t, COA_TEST_START_MS, &bed_fault), 0);
    assert_int_not_equal(coa_test_upgrade(t, &bed_fault), 0);
    BED_SAYS("size: a rule may set timers 200000 times");
    assert_int_equal(t->machine->base.revision, 0);
    bed_close(t);
    wasm_module_release(chain[0]);
    wasm_module_release(chain[1]);
}

/* --- under the guard, which cannot be stopped again ------------------------------------------- */

static void limits_die(struct mk_guard_outcome why)
{
    _exit(100 + (int)why.cause);
}

static int limits_start_guard(void **state)
{
    (void)state;
    return mk_guard_is_ready() ? 0 : organism_guard_open_trial(limits_die, NULL);
}

/* The first call stores 5,000 entries. The second scans them, and then computes. */
static void a_scan_earns_a_command_no_time(void **state)
{
    struct coa_test *t = limits_open(
        "", mk_arena_printf(
                &arena,
                "(if (i64.eqz (call $count #1)) (then %s) (else"
                " (loop (br_if 0 (call $range_step #1 #16 #4 #32))) %s))",
                limits_repeat(5000, "(i32.store8 #8 (i32.or (local.get $i) #128))"
                                    "(i32.store8 #9 (i32.add (i32.shr_u (local.get $i) #7) #1))"
                                    "(call $set #1 #8 #2 #8 #1)"),
                limits_repeat(1000000000, "")));

    (void)state;
    assert_int_equal(bed_run(t, BED_TRY), 0);
    organism_guard_set_limits(&(struct coa_rule_limits){.time_ms = 100});
    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS("exceeded the time limit");
    bed_close(t);
}

/* The guard restarts a process whose rule grows by 256 MiB over the limit before it returns. */
static void one_instruction_cannot_restart_the_process(void **state)
{
    struct coa_test *t =
        limits_open("", "(drop (memory.grow #8000)) (memory.fill #0 #1 #500000000) (loop br 0)");

    (void)state;
    organism_guard_set_limits(&(struct coa_rule_limits){.memory_mib = 1});
    assert_true(bed_run(t, BED_TRY) < 0);
    BED_SAYS("exceeded the memory limit");
    bed_close(t);
}

static int limits_read_late(struct coa_context *c, const void *ret_count)
{
    const uint8_t one = 1;

    coa_set(c, BED_PLAIN, &one, &one);
    while (mk_guard_expired() == MK_GUARD_FINISHED)
        continue;
    *(uint64_t *)(uintptr_t)ret_count = coa_count(c, BED_PLAIN);
    return 0;
}

/* The first read after millions of writes indexes them all, in one call of the host. */
static void indexing_changes_ends_at_the_limit(void **state)
{
    struct coa_test *t = limits_open("", "");
    struct organism_run r;
    uint64_t count = 1;

    (void)state;
    organism_guard_set_limits(&(struct coa_rule_limits){.time_ms = 20});
    organism_run_begin(&r, t->machine, mk_solo_surfaces(t->solo), ORGANISM_COMMAND);
    organism_guard_run(&(struct organism_call){&r, "late", limits_read_late, &count}, 1);
    assert_int_equal(r.result, ORGANISM_HALTED);
    assert_int_equal(count, 0);
    mk_arena_done(&r.arena);
    bed_close(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_variants_cannot_share_a_number),
        cmocka_unit_test(types_that_are_slow_to_decode_are_refused),
        cmocka_unit_test(defaults_cannot_be_blown_up),
        cmocka_unit_test(a_guest_verifies_signatures),
        cmocka_unit_test(a_guest_verifies_a_proof),
        cmocka_unit_test(one_run_cannot_set_timers_without_end),
        cmocka_unit_test(a_small_host_does_not_supply_a_large_memory),
        cmocka_unit_test(a_second_attempt_has_a_larger_stack),
        cmocka_unit_test(attempts_get_at_most_ten_times_the_time),
        cmocka_unit_test(an_old_module_that_does_not_compile_fails_only_its_own_rules),
        cmocka_unit_test(a_replaced_module_gives_up_its_memory),
        cmocka_unit_test(the_revisions_of_an_upgrade_share_the_limit_on_timers),
        cmocka_unit_test_setup(a_scan_earns_a_command_no_time, limits_start_guard),
        cmocka_unit_test_setup(indexing_changes_ends_at_the_limit, limits_start_guard),
        cmocka_unit_test_setup(one_instruction_cannot_restart_the_process, limits_start_guard),
    };

    return bed_begin() ? cmocka_run_group_tests(tests, NULL, NULL) : 0;
}
