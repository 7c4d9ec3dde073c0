/* Commands, timers and upgrades at a stated capacity, on one replica. */
#include "code_bed.h"
#include "organism/testing.h"
#include "state/capacity.h"

#include <internal/levels.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static struct coa_test *t;
static struct mk_fault why;

static int send_as(const char *sender, struct mk_buf *command)
{
    const struct mk_peer peer = coa_test_peer(sender);
    struct mk_bytes answer;
    const int rv = mk_solo_execute(t->solo, &answer, &peer, mk_buf_bytes(command), &why);

    mk_buf_done(command);
    return rv;
}

static int state_capacity(const char *sender, uint64_t bytes)
{
    struct mk_buf command = {0};

    mk_capacity_put(&command, &(struct mk_capacity){bytes, bytes, MK_BOUND_BUDGET});
    return send_as(sender, &command);
}

static int open_replica(void **state)
{
    (void)state;
    bed_set_limit(UINT32_MAX);
    t = organism_test_new(organism_of(bed_service("AB")), NULL);
    assert_int_equal(coa_test_advance(t, COA_TEST_START_MS, &why), 0);
    assert_int_equal(state_capacity("member", 0), MK_EREFUSED);
    mk_solo_enter_level(t->solo, MK_PROTOCOL_CAPACITY);
    return state_capacity("member", 8000);
}

static int close_replica(void **state)
{
    (void)state;
    coa_test_close(t);
    bed_done();
    return 0;
}

static int run(const char *script)
{
    return coa_test_execute(t, NULL, "alice", BED_DO, &(struct bed_do){mk_str_of(script)}, &why);
}

static bool has_value(uint8_t key)
{
    return coa_get(coa_test_state(t), BED_VALUES, &key, NULL);
}

static void advance(uint64_t ms)
{
    assert_int_equal(coa_test_advance(t, ms, &why), 0);
}

static void restart(void)
{
    const struct mk_id before = mk_solo_hash(t->solo);
    struct mk_buf snapshot = {0};
    struct mk_id after;

    mk_solo_snapshot(t->solo, &snapshot);
    coa_test_close(t);
    t = organism_test_new(organism_of(bed_service("AB")), NULL);
    assert_int_equal(mk_solo_restore(t->solo, mk_buf_bytes(&snapshot), &why), 0);
    after = mk_solo_hash(t->solo);
    assert_true(mk_id_eq(&before, &after));
    mk_buf_done(&snapshot);
}

static void a_command_counts_by_what_it_would_add(void **state)
{
    (void)state;
    assert_int_equal(state_capacity("alice", UINT32_MAX), MK_EREFUSED);
    assert_int_equal(run("s1,8000"), MK_EREFUSED);
    assert_non_null(strstr(why.text, "has a budget"));
    assert_int_equal(run("a0,8000"), MK_EREFUSED);
    assert_int_equal(run("s1,6000"), 0);
    assert_int_equal(run("d1,0 s2,6500"), 0);
}

static void a_full_state_shrinks_and_upgrades(void **state)
{
    const struct coa_code_module next = bed_module('B');
    struct mk_buf approval = {0};

    (void)state;
    assert_int_equal(run("s1,3000 t2,9000"), 0);
    assert_int_equal(state_capacity("member", 0), 0);
    assert_int_equal(run("t3,1"), MK_EREFUSED);
    assert_int_equal(run("c2,0"), 0);
    assert_int_equal(run("d1,0"), 0);
    organism_code_put_approval(&approval, &next);
    assert_int_equal(send_as("member", &approval), 0);
    advance(1);
    assert_string_equal(bed_notes(mk_solo_surfaces(t->solo)), "A0 B1");
}

static void timers_wait_in_order_and_block_no_other(void **state)
{
    (void)state;
    assert_int_equal(run("s1,2000 s7,900 s8,900 s9,1700 t5,10 t3,20 t4,30 t2,40 t1,600000"), 0);
    advance(100);
    assert_int_equal(t->machine->waits.timers.n, 4);
    advance(COA_MINUTE_MS); /* a further attempt keeps the order */
    restart();
    assert_int_equal(run("d7,0"), 0);
    advance(1);
    assert_true(has_value(5) && !has_value(3));
    advance(600000); /* timer 1 shortens its value */
    assert_true(has_value(3) && !has_value(4));
    assert_int_equal(run("c4,0 d8,0 d9,0"), 0);
    advance(1);
    assert_true(has_value(2) && !has_value(4));
    assert_true(organism_waits_are_empty(&t->machine->waits));
    assert_int_equal(t->machine->timers.by_name.n, 0);
}

static void a_waiting_timer_is_tried_less_and_less_often(void **state)
{
    uint64_t due = 0;
    unsigned attempts = 0;

    (void)state;
    assert_int_equal(run("s1,7000 t2,10"), 0);
    for (unsigned minute = 0; minute < 60; minute++) {
        const uint64_t before = due;

        advance(COA_MINUTE_MS);
        due = organism_timers_time(&t->machine->timers, MK_BYTES("2", 1));
        attempts += due != before;
    }
    assert_in_range(attempts, 6, 8);
}

#define FILL_TABLE(F, S) F(S, mk_u64, count)
COA_STRUCT(fill, "Fill", FILL_TABLE)

static int fill_until(struct coa_context *c, const void *input)
{
    static const uint8_t zeros[50000];

    for (uint64_t n; (n = coa_count(c, 0)) < ((const struct fill *)input)->count;)
        coa_set(c, 0, &n, &MK_BYTES(zeros, sizeof zeros));
    assert_true(organism_run_of(c)->arena.used < 64U << 20);
    return 0;
}

static int shorten_all(struct coa_context *c, const void *input)
{
    static const uint8_t zeros[49000];

    (void)input;
    for (uint64_t n = 0; n < coa_count(c, 0); n++)
        coa_set(c, 0, &n, &MK_BYTES(zeros, sizeof zeros));
    return 0;
}

static void a_huge_run_ends_in_little_memory_and_may_shrink_the_state(void **state)
{
    static const struct mk_surface_spec specs[] = {
        {MK_SURFACE_MAP, "values", &mk_u64_type, &mk_blob_type}};
    static const struct coa_handler commands[] = {{"Fill", &fill_type, .rule = fill_until},
                                                  {"Shorten", .rule = shorten_all}};
    static const struct coa_organism huge = {
        .type = "huge", COA_SURFACES(specs), COA_COMMANDS(commands)};

    (void)state;
    coa_test_close(t);
    assert_int_equal(coa_test_open(&t, &huge, NULL, 0, &why), 0);
    mk_solo_enter_level(t->solo, MK_PROTOCOL_CAPACITY);
    assert_int_equal(coa_test_execute(t, NULL, "alice", 0, &(struct fill){500}, &why), 0);
    assert_int_equal(state_capacity("member", 0), 0);
    assert_int_equal(coa_test_execute(t, NULL, "alice", 0, &(struct fill){5000}, &why),
                     MK_EREFUSED);
    assert_non_null(strstr(why.text, "has a budget"));
    assert_int_equal(coa_test_execute(t, NULL, "alice", 1, NULL, &why), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_replica, close_replica)
    const struct CMUnitTest tests[] = {
        TEST(a_command_counts_by_what_it_would_add),
        TEST(a_huge_run_ends_in_little_memory_and_may_shrink_the_state),
        TEST(a_full_state_shrinks_and_upgrades),
        TEST(timers_wait_in_order_and_block_no_other),
        TEST(a_waiting_timer_is_tried_less_and_less_often),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
